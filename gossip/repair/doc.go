// Package repair finds and repairs entries that a faulty disk or program has lost or changed. Version
// vectors cannot reveal such damage, so two nodes compare hashes of their entries, as in a Merkle tree.
// It is not a public API.
//
// The nodes take turns. Each divides a range of key hashes into sixteen parts and sends their
// checksums, and the other descends into one part that differs:
//
//	node a                                node b
//	  │ ── Sums of 16 parts ────────────▶ │
//	  │ ◀── Sums within one part ──────── │
//	  │ ── Sums of 16 buckets ──────────▶ │
//	  │ ◀── Sums within one bucket ────── │
//	  │ ── Items, one for each entry ───▶ │
//	  │ ◀── Differences, and requests ─── │
//	  │ ── Differences ─────────────────▶ │
//
// Identical replicas end the comparison after the first message. A write in flight must not look like
// damage, so both nodes must have the same epoch and stable timestamp and must have finished garbage
// collection, and a bucket is skipped if it has an entry newer than [Message.Through].
//
// Each node also checks a few of its own buckets against their stored digests. A bucket that
// contradicts its digest is bad: it takes the peer's entries, and drops the stable entries that the
// peer has collected. In any other bucket the newer version wins, and entries at or below the stable
// timestamp are left alone.
package repair
