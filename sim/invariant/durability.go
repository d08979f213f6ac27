package invariant

import (
	"slices"

	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// Durability (C6): an acknowledged write survives crashes, and nothing is sent before it is durable.
// A write that was acknowledged local may be lost until the next sync.

// An ackedWrite is what a machine has acknowledged.
type ackedWrite struct {
	key     store.Key
	version store.Version
	local   bool
}

// noteAck notes what m owes from now on, and what its region does.
func (c *checker) noteAck(m sim.Machine, key store.Key, r node.Reply) {
	l, h := &c.state[m.Index()], c.keyHistory(key)
	l.acked = append(l.acked, ackedWrite{key, r.Version, r.Ack == node.AckLocal})
	h.acks = append(h.acks, r.Version)
	h.maxAcked = later(h.maxAcked, r.Version)
	if w := c.writes[r.Version]; w.Local { // a retry may go further than the first try
		w.Outcome, w.Returned, w.Local = consistency.OK, int64(c.cluster.Now()), r.Ack == node.AckLocal
	}
	if r.Ack != node.AckLocal {
		c.regionAcknowledged(m, h, r)
	}
	if r.Ack == node.AckRegion {
		c.checkGrantorsHold(m, r.Version, r.Seq)
	}
}

// checkAck checks that a write is as durable as its acknowledgement says.
func (c *checker) checkAck(m sim.Machine, r node.Reply) {
	if !c.isSynced(r.Version.Origin, r.Seq) && (r.Ack != node.AckLocal || c.cfg.SyncInterval <= sim.SyncAlways) {
		c.violated(sim.Durability, m, "acknowledges write %d of %v as %v, which is not synced", r.Seq, r.Version.Origin, r.Ack)
	}
	if r.Ack != node.AckAll {
		return
	}
	if other := c.memberWithout(m.Node().Progress().Members, r.Version.Origin, r.Seq); other != nil {
		c.violated(sim.Durability, m, "acknowledges write %d of %v as %v, which %s does not hold synced", r.Seq, r.Version.Origin, r.Ack, other.ID())
	}
}

// Synced notes what the disk of m holds for good, once a step is over.
func (c *checker) Synced(m sim.Machine) {
	if m.Disk().Unsynced() {
		c.stats.Unsynced++
		return
	}
	l := &c.state[m.Index()]
	if sameVector(l.syncedVector, l.vector) {
		return
	}
	l.syncedVector = l.vector
	for _, dot := range l.vector.Of(m.ID()) {
		s := c.originLog(dot.Origin)
		s.synced = max(s.synced, dot.Seq)
	}
}

// isSynced reports whether write seq of origin is on its disk for good.
func (c *checker) isSynced(origin store.Origin, seq uint64) bool {
	s := c.originLogs[origin]
	return s != nil && seq <= s.synced
}

// checkKeepsAcked checks that m has come back with all that it had acknowledged.
func (c *checker) checkKeepsAcked(m sim.Machine) {
	for _, a := range c.state[m.Index()].acked {
		if e, ok := c.holds(m, a.key, a.version); !ok {
			c.violatedMissing(sim.Durability, m, missingWrite(m, a.key, a.version, e), "came back from a crash with %s for %v, whose write %v it had acknowledged", describe(e), a.key, a.version)
		}
	}
}

// checkDurability checks at the end that every machine holds every acknowledged write, or what
// supersedes it.
func (c *checker) checkDurability() {
	if m, x := c.missingAcked(c.cluster.Machines()); x != nil {
		c.violatedMissing(sim.Durability, m, x, "lacks the write %v of %v, which was acknowledged, and holds %v", x.Version, x.Key, x.Found)
	}
}

// missingAcked returns the first of machines that lacks an acknowledged write, and that write.
func (c *checker) missingAcked(machines []sim.Machine) (sim.Machine, *sim.MissingWrite) {
	for _, m := range machines {
		for _, h := range c.histories {
			if e, ok := c.holds(m, h.key, h.maxAcked); !ok && !h.maxAcked.Timestamp.IsZero() {
				return m, missingWrite(m, h.key, h.maxAcked, e)
			}
		}
	}
	return nil, nil
}

// checkNotLeaving checks that no request of m to be removed is pending, because the removal could discard w.
func (c *checker) checkNotLeaving(m sim.Machine, w *sim.ClientWrite) {
	if from := m.Votes().Leave; from > m.Node().Epoch().Number && !m.DiskInDoubt() {
		c.violated(sim.Durability, m, "accepts a write to %v, although it has asked to be removed in epoch %d", w.Key, from)
	}
}

// Left checks that m is no longer a member, and that every acknowledged write that it holds is held
// elsewhere too.
func (c *checker) Left(m sim.Machine) {
	if _, member := c.epoch.Member(m.ID()); member {
		c.violated(sim.Durability, m, "is reported to have left the cluster, but is a member of epoch %d", c.epoch.Number)
	}
	for _, h := range c.histories {
		for _, v := range h.acks {
			if _, held := c.holds(m, h.key, v); !held || c.isDiscarded(h.id(v)) {
				continue // a discarded write goes into a backup
			}
			if !slices.ContainsFunc(c.cluster.Machines(), func(other sim.Machine) bool { _, ok := c.holds(other, h.key, v); return other != m && ok }) {
				c.violated(sim.Durability, m, "has left the cluster with write %v of %v, which was acknowledged and no other machine holds", v, h.key)
			}
		}
	}
}

// checkCutoff checks the cutoff of a removed member: it keeps what the members that stay hold, and
// discards the rest. A write that a wrong clock stamped is held by none of them.
func (c *checker) checkCutoff(m sim.Machine, before *membership.Epoch, removed membership.Removed) {
	lost := slices.ContainsFunc(c.epoch.Members, func(m membership.Member) bool { return c.isLost(m.Node) })
	for _, t := range c.timeline.writes {
		if t.Origin.Node != removed.Node || c.writes[t.Version].farAhead {
			continue
		}
		shown, held := false, false
		for _, other := range c.cluster.Machines() {
			_, stays := c.epoch.Member(other.ID())
			_, was := before.Member(other.ID())
			if stays && was {
				shows, has := c.showsOrHolds(other, t)
				shown, held = shown || shows, held || has
			}
		}
		if discarded := c.isDiscarded(t); discarded && shown || !discarded && !held && !lost {
			c.violated(sim.Durability, m, "takes over epoch %d, which discards write %d of %v: %v; members that stay hold it: %v", c.epoch.Number, t.seq, t.Origin, discarded, held)
		}
	}
}

// showsOrHolds reports whether m covers t, and whether it holds t or what supersedes it, be it above
// a gap.
func (c *checker) showsOrHolds(m sim.Machine, t writeID) (shows, holds bool) {
	if c.hasShown(m, t.Origin, t.seq) {
		return true, true
	}
	known := c.findWrite(t.Origin, t.seq)
	early, err := m.Disk().RowsAboveGaps(t.Origin.Node, gossip.DefaultConfig().MaxRows)
	if err != nil || known == nil || !slices.ContainsFunc(early, func(r store.LogRow) bool { return r.Origin == t.Origin && r.Seq == t.seq }) {
		return false, false
	}
	e, holds := holdsOnDisk(m, known.key.key, t.Version)
	return holds && e.Version == t.Version, holds
}

// missingWrite says that m has found under key, nil for nothing, and not v.
func missingWrite(m sim.Machine, key store.Key, v store.Version, found *store.Entry) *sim.MissingWrite {
	return &sim.MissingWrite{Machine: m.Index(), Key: key, Version: v, Found: versionOf(found), Session: sim.NoSession}
}
