// Package progress computes how up to date a node is.
//
// Each member regularly closes a timestamp, which is a promise never to write at or below it again
// (as with CockroachDB's closed timestamps). Nodes tell each other up to which closed timestamp
// they have each member's writes. A [Table] derives two timestamps from these reports:
//
//   - The resolved timestamp is the minimum over all members. The node has every write at or below
//     it, so reads use it to state their staleness.
//   - The stable timestamp is the minimum of all members' resolved timestamps. Every member has
//     every write at or below it, so it is the limit for garbage collection. Such a write can still
//     arrive, in a snapshot or a late batch. A node that has adopted the stable timestamp drops it,
//     because the tombstone that superseded it may be gone.
//
// For example, a node that has a's writes up to 9, b's up to 7 and c's up to 8 has resolved 7. If
// the other two nodes have resolved 6 and 8, the stable timestamp can rise to 6.
//
// A silent member closes no timestamps, so it holds back the resolved timestamp of every node. A
// lease holder in its region still has all writes that the member has acknowledged at level
// `region`. The holder vouches for the member by saying so in its reports, which keeps
// [Table.AckedThrough] rising on all nodes.
//
// # Invariants
//
//   - Neither timestamp ever decreases.
//   - A peer's report about a member counts only if this node has all writes of that member which
//     the peer has. The Table's owner checks that, and passes the result in [Claim.Missing].
//   - A [Report] rounds timestamps down, so it never claims more than its sender knows.
//   - A node promises only the timestamps that it was allowed to close.
//   - A lease holder may vouch for the silent members of its region, but vouching never counts for
//     a majority of the cluster.
package progress
