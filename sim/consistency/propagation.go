package consistency

// arrivals calls visit when a node first holds an acknowledged write or a newer one, by key and
// time. after is the time since the acknowledgement in nanoseconds.
func (x *Index) arrivals(visit func(slot, node uint32, after int64)) {
	holds := make([]uint32, len(x.h.nodes.values)) // by node: its newest slot of the key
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

// A PropagationLatency tells how soon writes made in From were visible in To. It has one value for
// each write and each node of To, except the writer's node. A newer version counts too.
type PropagationLatency struct {
	From, To string
	Time     Histogram // nanoseconds
}

// PropagationLatencies returns the latencies for all pairs of regions, in order.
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

// A Propagation tells how many nodes hold a write over time, over all acknowledged writes.
type Propagation struct {
	Writes uint64
	Nodes  int
	Points []PropagationPoint // ascending; nothing changes after the last
}

// A PropagationPoint describes the moment After, in nanoseconds since the acknowledgement.
type PropagationPoint struct {
	After int64
	// By is the minimum number of nodes that hold the write or a newer one: for 50, 90, 99 and 100
	// % of the writes.
	By [4]int
}

// Propagation measures how writes spread. It includes the node that took the write.
func (x *Index) Propagation() Propagation {
	result := Propagation{Nodes: len(x.h.nodes.values)}
	for slot, acked := range x.acked {
		if x.writer[slot] != none && acked < never {
			result.Writes++
		}
	}
	held := make([]int, len(x.writer))                         // by slot: the nodes so far
	reached := make([][visibilityCells]uint64, result.Nodes+1) // by number of nodes: the writes that reached it, by time
	last := -1
	x.arrivals(func(slot, _ uint32, after int64) {
		held[slot]++
		cell := visibilityCell(after)
		reached[held[slot]][cell]++
		last = max(last, cell)
	})
	writes := make([]uint64, result.Nodes+1) // that have reached this number of nodes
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
