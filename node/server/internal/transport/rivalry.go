package transport

import (
	"slices"
	"time"
)

// A rivalry remembers the clusters that were live at the seeds at the same time, so that a restart
// of one does not make an empty node join another.
type rivalry struct {
	timeout time.Duration // see Config.RivalTimeout
	rivals  []rival       // none, or at least two
}

type rival struct {
	ForeignNode
	silentSince time.Time // the first of a series of failed requests, or zero
}

// observe takes the clusters that are live after a request to seed has ended. Only a request to a
// rival's own seed can remove it, because time in which nobody asked is no evidence of silence.
func (r *rivalry) observe(now time.Time, seed string, live []ForeignNode) {
	var next []rival
	for _, foreign := range live {
		next = append(next, rival{ForeignNode: foreign})
	}
	for _, old := range r.rivals {
		switch {
		case slices.ContainsFunc(live, func(foreign ForeignNode) bool { return foreign.Cluster == old.Cluster }):
			continue // it is in next already
		case len(live) == 0: // this node may be the one that is cut off
			old.silentSince = time.Time{}
		case old.silentSince.IsZero():
			old.silentSince = now
		case old.Addr == seed && now.Sub(old.silentSince) >= r.timeout:
			continue // it counts as switched off
		}
		next = append(next, old)
	}
	if len(next) < 2 {
		next = nil
	}
	r.rivals = next
}

func (r *rivalry) list() (nodes []ForeignNode) {
	for _, one := range r.rivals {
		nodes = append(nodes, one.ForeignNode)
	}
	return nodes
}
