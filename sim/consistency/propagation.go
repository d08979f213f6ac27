package consistency

// arrivals calls visit for each acknowledged write and each node, at the point when the node first
// has that write or a newer one. The calls are ordered by key, then by time. The argument after is
// the time since the acknowledgement, in nanoseconds.
func (x *Index) arrivals(visit func(slot, node uint32, after int64)) {
	holds := make([]uint32, len(x.h.nodes.values)) // by node: the slot of the newest version of the key that it has
	for key, applied := range x.appliedKey {
		for node := range holds {
			holds[node] = x.base[key]
		}
		for _, i := range applied {
			node, at := x.h.applied[i].Node, x.h.applied[i].At
			for ; holds[node] < x.applied[i]; holds[node]++ {
				if slot := holds[node] + 1; x.acked[slot] < never {
					visit(slot, node, max(at-x.acked[slot], 0))
				}
			}
		}
	}
}

// A PropagationLatency is the distribution of the time that writes made in region From took to
// become visible in region To. It has one value for each write and each node in To, except the node
// that accepted the write. A write also counts as visible when a newer version is.
type PropagationLatency struct {
	From, To string
	Time     Histogram // nanoseconds
}

// PropagationLatencies returns the latencies for every pair of regions that has any, in the order
// in which the regions were added to the history.
func (x *Index) PropagationLatencies() []PropagationLatency {
	h, regions := x.h, x.h.regions.values
	times := make([]Histogram, len(regions)*len(regions))
	x.arrivals(func(slot, node uint32, after int64) {
		if writer := x.write(slot).Node; writer != node {
			times[int(h.regionOf[writer])*len(regions)+int(h.regionOf[node])].Add(after)
		}
	})
	var latencies []PropagationLatency
	for i, t := range times {
		if t.Count() > 0 {
			latencies = append(latencies, PropagationLatency{regions[i/len(regions)], regions[i%len(regions)], t})
		}
	}
	return latencies
}

// A Propagation describes how the number of nodes that have a write grows over time, aggregated
// over all acknowledged writes.
type Propagation struct {
	Writes uint64
	Nodes  int
	Points []PropagationPoint // in order of time; nothing changes after the last point
}

// A PropagationPoint describes how far writes had spread at the time After, in nanoseconds since
// their acknowledgement.
type PropagationPoint struct {
	After int64
	// By has the number of nodes that at least 50 %, 90 %, 99 % and 100 % of the writes had
	// reached, in that order. A write has also reached a node if the node has a newer version.
	By [4]int
}

// Propagation measures how writes spread. The counts include the node that accepted the write.
func (x *Index) Propagation() Propagation {
	result := Propagation{Nodes: len(x.h.nodes.values)}
	for slot, acked := range x.acked {
		if x.writer[slot] != none && acked < never {
			result.Writes++
		}
	}
	held := make([]int, len(x.writer))                         // by slot: the number of nodes reached so far
	reached := make([][visibilityCells]uint64, result.Nodes+1) // reached[n][cell] counts the writes that reached their nth node in that time interval
	last := -1
	x.arrivals(func(slot, _ uint32, after int64) {
		held[slot]++
		cell := visibilityCell(after)
		reached[held[slot]][cell]++
		last = max(last, cell)
	})
	writes := make([]uint64, result.Nodes+1) // writes[n] counts the writes that have reached n nodes so far
	for cell := range last + 1 {
		p := PropagationPoint{After: cellStart(cell + 1)}
		for number := range writes {
			writes[number] += reached[number][cell]
			for i, permille := range [...]uint64{500, 900, 990, 1000} {
				if writes[number]*1000 >= result.Writes*permille {
					p.By[i] = number
				}
			}
		}
		result.Points = append(result.Points, p)
	}
	return result
}
