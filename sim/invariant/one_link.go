package invariant

import (
	"slices"
	"time"

	"hearsay/sim"
)

// This file has the conditions under which one degraded link may cost no more than the bound, as
// gossip/DESIGN.md states them.

const (
	// The shortest bound that is promised, in time, in status intervals, and in maximum skews.
	leastPromisedBound  = 5 * time.Second
	leastPromisedRounds = 25
	leastPromisedSkews  = 5
	// longestDetourWait limits the quarter of the bound for which writes pile up before a detour.
	longestDetourWait = 10 * time.Second
)

// promisedChain returns a healthy chain that brings the write a to m, if the only faults in g
// degrade a single link. Such a chain gets no time for a detour, so the bound itself applies.
func (c *checker) promisedChain(g graph, a *ack, m sim.Machine) (route chain, promised bool) {
	bound := c.cfg.PropagationBound
	if bound < max(leastPromisedBound, leastPromisedRounds*c.cfg.StatusInterval, leastPromisedSkews*c.cfg.MaxSkew) {
		return chain{}, false
	}
	if !c.isOneLink(g.faults) {
		return chain{}, false
	}

	writer, reader := c.cluster.Machine(a.Origin.Node).Index(), m.Index()
	var longestLink time.Duration
	for via := range g.unfit {
		if via == reader || g.link(via, reader).quality != healthy || g.link(writer, via).quality != healthy {
			continue
		}
		// The node may choose any of these chains, so the longest one counts.
		first, second := c.roundTrip(writer, via), c.roundTrip(via, reader)
		route = chain{links: 2, roundTrip: max(route.roundTrip, first+second)}
		longestLink = max(longestLink, first, second)
	}

	// The writes that have piled up must cross in half of the bound. That takes a round trip to ask
	// for a status, one to pull, and one for each doubling of the congestion window.
	roundTrips := 2 + doublings(c.writtenBefore(a, min(bound/4, longestDetourWait)))
	return route, route.links > 0 && time.Duration(roundTrips)*longestLink <= bound/2
}

// isOneLink reports whether all faults affect only the link between the same two ends, each of
// which is a region or some of its nodes.
func (c *checker) isOneLink(faults []*sim.Fault) bool {
	home := c.cfg.Topology.Home
	isEnd := func(machines []int) bool {
		return len(machines) > 0 && !slices.ContainsFunc(machines, func(m int) bool { return home[m] != home[machines[0]] })
	}
	for _, f := range faults {
		first := faults[0]
		sameWay := slices.Equal(f.From, first.From) && slices.Equal(f.To, first.To)
		wayBack := slices.Equal(f.From, first.To) && slices.Equal(f.To, first.From)
		if !isEnd(f.From) || !isEnd(f.To) || (!sameWay && !wayBack) {
			return false
		}
	}
	return true
}
