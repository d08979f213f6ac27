package consistency

import (
	"strings"
	"time"
)

// ResponseClaims checks the two guarantees that the response to a read can claim. If the response
// claims RegionReadYourWrites, the read must see every write that its region acknowledged before
// the read began. If the response states a staleness, HonestStaleness requires the read to be no
// staler than that. Writes that only one node had when they were acknowledged count only for the
// staleness, and not if the client asked for the region staleness.
func (x *Index) ResponseClaims() []Finding {
	h := x.h
	region := Finding{Property: RegionReadYourWrites}
	honest := Finding{Property: HonestStaleness}
	owed := x.owedWrites()
	newest := make([]uint32, len(h.regions.values)) // by region: the slot of the newest version that it has acknowledged
	for key := range uint32(len(h.keys.values)) {
		for r := range newest {
			newest[r] = x.base[key]
		}
		ended := x.returned[key]
		for _, op := range x.invoked[key] {
			began := h.ops[op].Invoked
			slot := x.slot[op]
			if h.ops[op].Kind.IsWrite() {
				continue
			}
			for ; len(ended) > 0 && h.ops[ended[0]].Returned < began; ended = ended[1:] {
				if w := ended[0]; x.isReplicated(w) {
					r := h.regionOf[h.ops[w].Node]
					newest[r] = max(newest[r], x.slot[w])
				}
			}

			if !x.inScope(op) {
				continue
			}
			if h.ops[op].Region {
				x.addCase(&region, op)
				if expected := newest[h.regionOf[h.ops[op].Node]]; slot < expected {
					x.addViolation(&region, op, expected, ackedInRegion, nil)
				}
			}
			// The guarantee does not hold if clocks exceed the maximum skew.
			if h.ops[op].Staleness > 0 && len(x.o.SkewedNodes) == 0 {
				x.addCase(&honest, op)
				by := owed.firstMissed(op)
				claimed := h.ops[op].Staleness
				stale := began - x.ackedAt(by)
				if stale > claimed && x.addViolation(&honest, op, by, ackedBefore, nil) {
					honest.Message += "; the response claims a staleness of at most " +
						formatDuration(claimed) + " but is " + formatDuration(stale) + " stale"
				}
			}
		}
	}
	return []Finding{region, honest}
}

// isReplicated reports whether op is a write that was on more than one node when it was
// acknowledged.
func (x *Index) isReplicated(op uint32) bool {
	return x.h.ops[op].Kind.IsWrite() && !x.h.ops[op].Local && x.acked[x.slot[op]] < never
}

// formatDuration rounds a duration to three decimal places, and omits trailing units that are zero.
func formatDuration(nanoseconds int64) string {
	d := time.Duration(nanoseconds)
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond} {
		if d.Abs() >= unit {
			return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.Round(unit / 1000).String())
		}
	}
	return d.String()
}
