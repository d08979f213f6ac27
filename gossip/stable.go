package gossip

import "hearsay/clock"

// SavedProgress is how complete a node was. It survives a restart.
type SavedProgress struct {
	// Resolved is the node's resolved timestamp when that last passed a GC step. No stable
	// timestamp that counts the node's reports is above it.
	Resolved clock.Timestamp
	Stable   clock.Timestamp
	// NeedsSnapshot says that others have collected what the node has not seen.
	NeedsSnapshot bool
}

// Stable returns the timestamp up to which every member holds all; zero if that is unknown.
func (e *Engine) Stable() clock.Timestamp { return e.progress.Stable() }

// receiveFacts takes in what p says of itself and of the cluster. Its resolved timestamp counts for
// the stable one if p is a member. Its stable timestamp holds here too, once this node follows the
// epoch over which it counts.
func (e *Engine) receiveFacts(p *peer, s *Status) {
	e.followEpoch()
	f := s.Facts
	if f.Stable.Compare(p.held.stable) > 0 {
		p.held.stable, p.held.prunable = f.Stable, true
	}
	if f.Stopped && !p.stopped {
		e.donorStopped(p.ID)
	}
	p.stopped = f.Stopped
	if p.needsSnapshot != f.NeedsSnapshot {
		p.needsSnapshot, e.status.neighborsStale = f.NeedsSnapshot, true
	}
	if p.memberIndex >= 0 && f.Epoch <= e.progress.epoch { // else its resolved timestamp may count over other members
		e.progress.HasResolved(p.memberIndex, f.Resolved)
	}
	if f.Epoch == e.progress.epoch {
		e.progress.Count(s.StableVotes)
	}
	switch {
	case f.Epoch > e.membership.Epoch().Number || p.held.stable.Compare(e.Stable()) <= 0 || e.NeedsSnapshot():
	case e.Resolved().Compare(p.held.stable) >= 0:
		e.setStable(p.held.stable)
	case e.cfg.Sweep > 0:
		e.requireSnapshot()
	}
}

// advanceStable makes the least resolved timestamp of all members the stable one, in whole steps
// and not younger than GCMinAge. A node that is no member, or needs a snapshot, has no part in it.
func (e *Engine) advanceStable(now clock.Reading) {
	if !e.isMember() || e.NeedsSnapshot() {
		return
	}
	oldest := clock.Timestamp{Wall: max(0, now.Wall-int64(e.cfg.GCMinAge))}
	if e.progress.Stabilize(oldest, int64(e.cfg.GCStep)) {
		e.stableRaised()
	}
}

// gcSteps returns how many whole steps of GCStep are below t.
func (e *Engine) gcSteps(t clock.Timestamp) int64 { return t.Wall / int64(e.cfg.GCStep) }

// setStable takes over a stable timestamp that others found.
func (e *Engine) setStable(stable clock.Timestamp) {
	e.progress.SetStable(stable)
	e.stableRaised()
}

func (e *Engine) stableRaised() {
	e.status.stableRound, e.progress.vectorMoved = e.status.round, true // this node holds all of the origins that are removed
	e.removeOrigins()
	e.replica.Observe(StableAdvanced{Stable: e.Stable()})
	e.saveProgress()
}

// Recovering reports whether the cluster is being recovered, and this node may still lack writes that
// a survivor had.
func (e *Engine) Recovering() bool {
	return e.membership.Recovering() || e.membership.IsMember() && e.Resolved().Compare(e.membership.Epoch().Recovery.Timestamp) < 0
}

// saveProgress makes the replica remember the progress, in the open step, if it changed enough.
func (e *Engine) saveProgress() {
	recovered := e.membership.Epoch().Recovery.Timestamp
	completed := e.progress.saved.Resolved.Compare(recovered) < 0 && e.Resolved().Compare(recovered) >= 0
	if !completed && e.Stable() == e.progress.saved.Stable && e.gcSteps(e.Resolved()) == e.gcSteps(e.progress.saved.Resolved) && e.NeedsSnapshot() == e.progress.saved.NeedsSnapshot {
		return
	}
	e.progress.saved = SavedProgress{Resolved: e.Resolved(), Stable: e.Stable(), NeedsSnapshot: e.NeedsSnapshot()}
	e.replica.SaveProgress(e.progress.saved)
}
