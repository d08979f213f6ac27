// Package compare finds entries that a faulty disk or program has lost or changed. Version vectors
// cannot reveal such damage, so two nodes compare hashes of their entries, as in a Merkle tree. The
// package only reports a difference, because two hashes cannot say which node is wrong.
//
// The nodes take turns. Each divides a range of buckets into sixteen parts and sends their
// checksums, and the other descends into one part that differs:
//
//	node a                                node b
//	  │ ── Sums of 16 parts ────────────▶ │
//	  │ ◀── Sums within one part ──────── │
//	  │ ── Sums of 16 buckets ──────────▶ │
//	  │ ◀── Check of one bucket ───────── │
//	  │ ── CheckReply ──────────────────▶ │
//
// Identical replicas end the comparison after the first message. A write in flight must not look
// like damage, so both nodes must have the same epoch and stable timestamp and must have finished
// garbage collection, and a bucket is skipped if it has an entry newer than [Message.Through].
//
// Both nodes remember a bucket that differs, and check it again in every interval. If it still
// differs a whole interval later, they report a [Mismatch]. The mismatch ends when the bucket is
// equal again, or when one of the nodes is no longer a member.
//
// The sums come from the stored digests, which do not change when a disk loses an entry. Each node
// therefore also scrubs its replica: it rereads a few buckets in every interval, and corrects a
// digest that contradicts them. That is evidence against the node's own disk; see
// [Comparer.Damaged].
package compare
