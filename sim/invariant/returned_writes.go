package invariant

import (
	"bytes"
	"slices"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// A node that is removed for its clock brings its discarded writes back (Durability). Such a write
// replaces what its node showed, and nothing that came later in true time (LastWriterWins,
// NoResurrection). Its TTL ends in true time (Expiration). The second rule holds for the backup of
// a forgotten node too.
//
// The checks go by the order in which the simulator saw nodes accept writes, and by what their
// disks held then. They use neither timestamps nor causal contexts to tell which write is later.

// An acceptance is what the simulator saw when a node gave a write its version.
type acceptance struct {
	order    int // counts all accepted writes
	at       time.Duration
	machine  int
	replaced store.Version // what the machine had for the key
}

// A returnDebt lists the discarded writes that a machine has yet to merge.
type returnDebt struct {
	entries []*store.Entry
	// keepsFiles is set while the machine exchanges only its store, after a removal.
	keepsFiles bool
}

// Archived records the writes that the next node of m must bring back.
func (c *checker) Archived(m sim.Machine) {
	debt := &c.debts[m.Index()]
	debt.keepsFiles = true
	c.restores.removals[m.ID()] = removal{
		at:          c.cluster.Now(),
		clockError:  (trueTime(m.Clock().Wall) - c.cluster.Now()).Abs(),
		restartedAt: c.restores.restartedAt[m.Index()],
	}
	epoch := savedState(m).Membership.Epoch
	if !c.state[m.Index()].fenced || c.wasRemovedOnRequest(m) {
		return
	}
	for _, e := range c.entries(m.Disk()) {
		if epoch.IsDiscarded(e.Version.Origin, e.Seq) {
			debt.entries = append(debt.entries, e)
		}
	}
}

// wasRemovedOnRequest reports whether an operator may have removed the node of m before the other
// members knew that it was fenced.
func (c *checker) wasRemovedOnRequest(m sim.Machine) bool {
	removed, _ := c.epoch.WasRemoved(m.ID())
	faults := c.cluster.FaultsSince(c.state[m.Index()].diskSince)
	asked := hasHit[fault.MemberForget](faults, m) || hasHit[fault.MemberLeave](faults, m) || hasHit[fault.MemberInterruptDrain](faults, m)
	return asked && !removed.Offline
}

// A removal describes when a removed node archived its store.
type removal struct {
	at          time.Duration
	clockError  time.Duration // of its wall clock, in either direction
	restartedAt time.Duration // when its machine last restarted before that
}

// dropDebt forgets the writes whose file m has lost with its disk.
func (c *checker) dropDebt(m sim.Machine) {
	debt := &c.debts[m.Index()]
	if !debt.keepsFiles {
		debt.entries = nil
	}
	debt.keepsFiles = false
}

// settleDebt records that m has acknowledged or skipped w.
func (c *checker) settleDebt(m sim.Machine, w *sim.ClientWrite) {
	if w.Source != nil && w.Source.Returns {
		debt := &c.debts[m.Index()]
		debt.entries = slices.DeleteFunc(debt.entries, func(e *store.Entry) bool { return e.Version == w.Source.Version })
	}
}

// checkDebts checks, at the end of a run, that every machine has merged what it had to.
func (c *checker) checkDebts() {
	for _, m := range c.cluster.Machines() {
		if owed := c.debts[m.Index()].entries; len(owed) > 0 {
			c.violated(sim.Durability, m, "has not brought back %s, which was discarded when it was removed for its clock",
				c.describe(owed[0]))
		}
	}
}

// cameLater reports whether the content of v was written after the discarded write of s, in true
// time. The content of an invented backup has no true time.
func (h *restoreHistory) cameLater(v store.Version, s *sim.Source) bool {
	return h.acceptances[h.written(v)].order > h.acceptances[s.Version].order
}

// hadReplaced reports whether the discarded write of key with version w replaced the content of v
// on its node, either itself or through other discarded writes.
func (c *checker) hadReplaced(key store.Key, w, v store.Version) bool {
	h := &c.restores
	for {
		w = h.acceptances[w].replaced
		if id := c.keyHistory(key).id(w); id.seq == 0 || !c.isDiscarded(id) {
			return v.Compare(w) <= 0
		}
		if h.written(v) == w {
			return true
		}
	}
}

// returnedOutOfOrder reports whether v brought back a write of an earlier node of the same machine,
// although the write of s had been made by then.
func (h *restoreHistory) returnedOutOfOrder(v store.Version, s *sim.Source) bool {
	if r := h.restored[v]; r == nil || !r.returns || !s.Returns {
		return false
	}
	earlier, later, returned := h.acceptances[h.written(v)], h.acceptances[s.Version], h.acceptances[v]
	sameMachine := earlier.machine == later.machine && returned.machine == later.machine
	return sameMachine && earlier.order < later.order && later.order < returned.order
}

// mayHaveForgottenSince reports whether the cluster may have garbage collected a deletion that
// followed the discarded write of s. It must not do so within GCMinAge of the writer's removal.
func (c *checker) mayHaveForgottenSince(s *sim.Source) bool {
	removed, listed := c.epoch.WasRemoved(s.Version.Origin.Node)
	latestClock := max(c.cluster.Now(), c.latestWall) + c.cfg.MaxSkew
	return !listed || latestClock-trueTime(removed.MaxTimestamp.Wall) >= c.cfg.GCMinAge
}

// checkReturned checks that w, which m has accepted, repeats the discarded write of its source.
func (c *checker) checkReturned(m sim.Machine, w *sim.ClientWrite) {
	c.stats.ReturnedWrites++
	first := c.issued[c.writes[w.Source.Version].id]
	sameContent := !first.Delete && bytes.Equal(w.Value, first.Value) && bytes.Equal(w.Metadata, first.Metadata)
	if first.Key != w.Key || (!w.Delete && !sameContent) || (w.Delete && !first.Delete && first.Expires == 0) {
		c.violated(sim.Durability, m, "brings back the write %v of %v with another content", w.Source.Version, w.Key)
	}
	if first.Delete || (first.Expires == 0 && w.Expires == 0) {
		return
	}

	expires := trueTime(first.Expires * int64(time.Second))
	var allowed, uncounted time.Duration
	if first.TTL != 0 {
		accepted := c.restores.acceptances[w.Source.Version]
		removal, archived := c.restores.removals[w.Source.Version.Origin.Node]
		if !archived || accepted.machine != m.Index() || hasHit[fault.ClockDrift](c.cluster.FaultsSince(accepted.at), m) {
			return // a node cannot tell how much of a drift came after the write
		}
		if removal.restartedAt > accepted.at || hasHit[fault.ProcSuspend](c.cluster.FaultsSince(accepted.at), m) {
			uncounted = removal.at - accepted.at // its monotonic clock has missed some of this time
		}
		expires = min(expires, accepted.at+time.Duration(first.TTL)*time.Second)
		allowed = c.tolerance() + time.Second + removal.clockError // expiration times are whole seconds
	}

	c.stats.ReturnedExpirations++
	off := trueTime(w.Expires*int64(time.Second)) - expires
	if w.Delete { // the node takes the value for expired, as it would in a read
		off = min(0, c.cluster.Now()+c.state[m.Index()].clock.ahead+clockDrift-expires)
	}
	if off < -allowed || off > allowed+uncounted {
		c.violated(sim.Expiration, m, "brings back the write %v of %v with an expiration time that is off by %v", w.Source.Version, w.Key, off)
	}
}
