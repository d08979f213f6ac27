package consistency

import (
	"cmp"
	"slices"
)

// TimesToReach returns, for each version that the given number of nodes have applied, the time from
// the first node's AddApplied until that many had it. The first node is the writer.
func (h *History) TimesToReach(nodes int) *Histogram {
	type reach struct {
		first int64
		nodes []uint32
	}
	applied := slices.Clone(h.applied)
	slices.SortStableFunc(applied, func(a, b heldVersion) int { return cmp.Compare(a.At, b.At) })
	times, byVersion := &Histogram{Digits: 3}, map[version]*reach{}
	for _, a := range applied {
		r := byVersion[a.Version]
		if r == nil {
			r = &reach{first: a.At}
			byVersion[a.Version] = r
		}
		// A node that loses its disk applies a version twice.
		if len(r.nodes) < nodes && !slices.Contains(r.nodes, a.Node) {
			if r.nodes = append(r.nodes, a.Node); len(r.nodes) == nodes {
				times.Add(a.At - r.first)
			}
		}
	}
	return times
}
