// Package clockcheck detects wrong wall clocks. A [Table] estimates how far the local clock is from
// the clocks of the peers, and [Rejections] lists the nodes whose timestamps are too far in the
// future.
//
// A Table keeps each peer's best reading of the last 10 to 20 seconds. Network delay makes a peer's
// clock appear to be behind, so the Table uses only the offset that the readings prove: a peer
// counts as behind only by the amount that a round trip plus 1.25 seconds cannot explain. The skew
// is the median of these offsets, including 0 for the local clock, so a single peer cannot overrule
// a node.
//
// A degraded link can delay every message by more than that. A reading that is behind by up to 30
// seconds is therefore replaced by a probe, which measures its own round trip; see
// [Table.AddProbe].
package clockcheck
