package invariant

import (
	"sort"
	"time"

	"hearsay/sim"
)

// clockLead returns how much later than the truth m may date a timestamp, if that tells m that it
// has the write a and all others until the claimed time. The writer issues such timestamps, or its
// region does in its place. The region of m may have issued one before the writer joined. The clock
// of a third region counts only up to twice the maximum skew, because nodes notice a greater lead.
// A lead of the cluster time is no excuse.
func (c *checker) clockLead(m sim.Machine, a *ack, claimed time.Duration) time.Duration {
	from := c.leadsFrom(claimed)
	inRegion := func(of sim.Machine) time.Duration { return c.regionLeads[c.cfg.Topology.Home[of.Index()]].since(from) }
	recent := min(c.leads.since(from), max(inRegion(c.cluster.Machine(a.Origin.Node)), inRegion(m))+2*c.cfg.MaxSkew)
	return max(recent, c.unnoticedLead(stampTime(a.Timestamp.Wall)-a.at))
}

// unnoticedLead returns the lead of a timestamp if the skew of correct clocks could explain it, and
// otherwise 0. Nodes must allow for a greater lead by themselves.
func (c *checker) unnoticedLead(ahead time.Duration) time.Duration {
	if ahead > c.tolerance() {
		return 0
	}
	return ahead
}

// leadsFrom returns the time from which the leads of clocks count for a timestamp that claims the
// given time. A wrong clock stops counting clockMemory after its correction.
func (c *checker) leadsFrom(claimed time.Duration) time.Duration {
	return min(claimed, c.cluster.Now()) - clockMemory
}

// noteLead records that the clock of m is ahead of the true time.
func (c *checker) noteLead(m sim.Machine, by time.Duration) {
	c.leads.add(c.cluster.Now(), by)
	c.regionLeads[c.cfg.Topology.Home[m.Index()]].add(c.cluster.Now(), by)
}

// A leadHistory records how far the wall clocks have been ahead of the true time. It
// keeps only the leads that exceed all later ones, so the times ascend and the leads descend.
type leadHistory []lead

type lead struct{ at, by time.Duration }

func (h *leadHistory) add(now, by time.Duration) {
	by = (by + time.Millisecond - 1).Truncate(time.Millisecond) // otherwise a drifting clock would add an element in each step
	kept := len(*h)
	for kept > 0 && (*h)[kept-1].by <= by {
		kept--
	}
	*h = append((*h)[:kept], lead{at: now, by: by})
}

// since returns the greatest lead at or after the given time, or 0 if no clock was ahead.
func (h *leadHistory) since(from time.Duration) time.Duration {
	i := sort.Search(len(*h), func(i int) bool { return (*h)[i].at >= from })
	if i == len(*h) {
		return 0
	}
	return max((*h)[i].by, 0)
}
