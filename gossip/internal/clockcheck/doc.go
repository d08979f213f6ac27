// Package clockcheck detects wrong wall clocks. A [Table] estimates how far the local clock is from
// the clocks of the peers, and [Rejections] lists the nodes whose timestamps are too far in the
// future.
//
// A Table keeps an interval for each peer's clock, because a message may have been delayed, and
// uses only the offset that this interval proves. The skew is the median of these offsets,
// including 0 for the local clock, so a single peer cannot overrule a node.
//
// Each status gives the lower end of the interval, and the highest of the last 10 to 20 seconds
// counts. If a status seems at most a round trip plus 1.25 seconds late, that delay gives the upper
// end. A degraded link can delay every message by more, so any other status causes a probe, which
// measures its own round trip; see [Table.Add]. A peer has no say until it has an upper end, so a
// node that has reason to doubt its clock asks [Table.MayBeAhead].
package clockcheck
