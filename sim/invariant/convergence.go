package invariant

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// Convergence (C2): when the network heals, all replicas become equal.

// Probe checks the replicas once all is healed.
func (c *checker) Probe(late bool) sim.Agreement {
	c.checkBuckets()
	c.noteLeases()
	whole := c.cfg.Core == nil
	d, agreement := c.difference(), sim.Different
	if d == nil {
		agreement = sim.Equal
		if !c.converged && whole {
			c.checkDurability()
		}
		c.converged = true
		if whole {
			d = c.leftover()
		}
	}
	if d == nil {
		agreement = sim.Settled
		if whole {
			c.checkSweep()
		}
		if c.violation == nil {
			c.judgeClients()
		}
	} else if late {
		promise := sim.Convergence
		if c.converged {
			promise = sim.BoundedResources
		}
		_, missing := c.missingAcked(append([]sim.Machine{d.machine}, c.cluster.Machines()...))
		c.violatedMissing(promise, d.machine, missing, "%v after all was healed, %s", c.cluster.Now()-c.cfg.For, d.message)
	}
	return agreement
}

// noteLeases records which machines have their region lease. A network that loses messages by
// itself never heals, so some lease of a large cluster is always being renewed late. There it is
// enough that each machine has had its lease at some time since the healing.
func (c *checker) noteLeases() {
	lossy := c.cfg.Network.Losses.PerMillion > 0 || c.cfg.Network.Losses.Bad > 0
	for _, m := range c.cluster.Machines() {
		state, view := &c.state[m.Index()], m.ReadView()
		state.leased = lossy && state.leased || view != nil && view.LeaseValid(m.Clock())
	}
}

// A difference says why the replicas are not equal yet.
type difference struct {
	machine sim.Machine
	message string
}

func differs(m sim.Machine, format string, args ...any) *difference {
	return &difference{m, string(m.ID()) + " " + fmt.Sprintf(format, args...)}
}

// difference returns nil if all machines have answered their clients, hold equal version vectors
// and live entries, and know that they miss nothing of the time before the healing. With a core only
// that has to be equal.
func (c *checker) difference() *difference {
	machines := c.cluster.Machines()
	if c.cfg.Core != nil {
		machines = slices.DeleteFunc(slices.Clone(machines), func(m sim.Machine) bool { return !slices.Contains(c.cfg.Core, m.Index()) })
	}
	for _, m := range machines {
		if d := c.notReady(m); d != nil {
			return d
		}
		if d := c.vectorDifference(m, machines[0]); d != nil {
			return d
		}
	}
	for _, m := range machines {
		if d := c.discardedEntry(m); d != nil && c.cfg.Core == nil {
			return d
		}
		if d := c.entryDifference(m, machines[0]); d != nil {
			return d
		}
	}
	return nil
}

// notReady returns what m cannot do yet, nil if it does all that a healthy machine does.
func (c *checker) notReady(m sim.Machine) *difference {
	view := m.ReadView()
	if m.Node() == nil || view == nil {
		return differs(m, "is not up")
	}
	if c.cfg.Core != nil {
		return nil // it may need the machines that stay broken for a resolved timestamp, and for a lease
	}
	if view.NotReady != nil {
		return differs(m, "takes no writes: %v", view.NotReady)
	}
	if end := sim.RunStart + int64(c.cfg.For); view.Resolved.Wall < end {
		return differs(m, "cannot tell that it misses nothing of the last %v before the healing", time.Duration(end-view.Resolved.Wall))
	}
	if !c.state[m.Index()].leased {
		return differs(m, "does not answer region")
	}
	if n := m.Pending(); n > 0 {
		return differs(m, "owes %d replies", n)
	}
	return c.unserved(m)
}

// discardedEntry returns a discarded write that m holds, live or not, nil if there is none.
func (c *checker) discardedEntry(m sim.Machine) *difference {
	for _, e := range c.entries(m.ReadView().Entries) {
		if c.isDiscarded(idOf(e)) {
			return differs(m, "holds %s, which was discarded", describe(e))
		}
	}
	return nil
}

// vectorDifference returns how one of a and b is behind the other, nil if neither is.
func (c *checker) vectorDifference(a, b sim.Machine) *difference {
	for _, pair := range [][2]sim.Machine{{a, b}, {b, a}} {
		m, other := pair[0], pair[1]
		for _, dot := range other.ReadView().Vector {
			if !c.coveredBy(m, dot.Origin, dot.Seq) {
				return differs(m, "holds %v up to %d, %s up to %d", dot.Origin, m.ReadView().Vector.At(dot.Origin), other.ID(), dot.Seq)
			}
		}
	}
	return nil
}

// entryDifference returns the first key under which m and other do not show the same.
func (c *checker) entryDifference(m, other sim.Machine) *difference {
	// A nil stands for the end of each list.
	a, b := append(c.live(m), nil), append(c.live(other), nil)
	for i := 0; a[i] != nil || b[i] != nil; i++ {
		if x, y := a[i], b[i]; x == nil || y == nil || !sameEntry(x, y) {
			return differs(m, "shows %s where %s shows %s", describe(x), other.ID(), describe(y))
		}
	}
	return nil
}

// live returns the entries of m that are live now by the true time.
func (c *checker) live(m sim.Machine) []*store.Entry {
	wall := sim.RunStart + int64(c.cluster.Now())
	return slices.DeleteFunc(c.entries(m.ReadView().Entries), func(e *store.Entry) bool { return !e.Live(wall) })
}

// unserved returns whose bookmark m does not serve, nil if it serves all.
func (c *checker) unserved(m sim.Machine) *difference {
	for session := range c.sessions {
		bookmark, err := c.cluster.Bookmark(session)
		if err == nil {
			err = m.ReadView().CheckBookmark(m.Clock(), bookmark)
		}
		switch {
		case c.namesDiscarded(bookmark) && !errors.Is(err, node.ErrBookmarkLost):
			return differs(m, "does not tell session %d that its bookmark is lost, but %v", session, err)
		case err != nil && !(errors.Is(err, node.ErrBookmarkLost) && (c.namesDiscarded(bookmark) || c.isRolledBack(bookmark))):
			return differs(m, "does not serve session %d: %v", session, err)
		}
	}
	return nil
}
