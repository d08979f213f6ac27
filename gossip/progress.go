package gossip

import (
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/store"
)

// MemberProgress says how current a node is with the writes of one member.
type MemberProgress struct {
	Node   store.NodeID
	Region string
	Name   string // an optional human-readable name
	// AckedThrough is a timestamp such that the node has every write that the member acknowledged
	// `region` before it. It is zero if unknown.
	AckedThrough clock.Timestamp
}

// progressMembership is the part of the membership that limits which timestamps may be closed.
type progressMembership interface {
	epochSource
	Admitting() bool
	MinTimestamp() (clock.Timestamp, bool)
}

// A progressTracker maintains the closed, resolved and stable timestamps. It decides which reports of
// peers are valid for this node, feeds them to a progress.Table, and saves the results.
//
// The tracker's epoch can briefly lag behind the membership's; see Engine.followEpoch.
type progressTracker struct {
	*progress.Table
	self       store.NodeID
	cfg        *Config
	replica    ProgressSaver
	membership progressMembership
	peers      *peerSet

	epoch          uint64
	cutoffsReached bool                             // this node has all surviving writes of removed members
	pending        map[store.NodeID]*progress.Claim // at most one for each peer; see MergeReport
	vectorMoved    bool                             // since the pending reports were last checked
	heard          bool                             // see HeardFromMember
	saved          SavedProgress
}

func newProgressTracker(self store.NodeID, cfg *Config, replica ProgressSaver, membership progressMembership, peers *peerSet, saved SavedProgress) *progressTracker {
	return &progressTracker{
		Table: progress.New(saved.Resolved, saved.Stable), self: self, cfg: cfg, replica: replica, membership: membership, peers: peers,
		pending: map[store.NodeID]*progress.Claim{}, saved: saved,
	}
}

// EpochNumber returns the number of the epoch that the tracker follows.
func (t *progressTracker) EpochNumber() uint64 { return t.epoch }

// IsMember reports whether this node is a member of the epoch that the tracker follows.
func (t *progressTracker) IsMember() bool { return t.Self() >= 0 }

// SetEpoch moves the tracker to a new epoch.
func (t *progressTracker) SetEpoch(epoch *membership.Epoch) {
	t.SetMembers(epoch.Members, t.self)
	t.epoch, t.cutoffsReached = epoch.Number, len(epoch.Removed) == 0
	if len(epoch.Removed) > 0 {
		clear(t.pending) // they may be waiting for writes that are now discarded
	}
}

// CutoffsReached reports whether this node has all surviving writes of removed members.
func (t *progressTracker) CutoffsReached() bool { return t.cutoffsReached }

// SetCutoffsReached sets the value of CutoffsReached.
func (t *progressTracker) SetCutoffsReached(reached bool) {
	t.cutoffsReached = reached
	t.Recheck()
}

// RemovePeer drops the pending report of a peer that has disconnected.
func (t *progressTracker) RemovePeer(p *peer) { delete(t.pending, p.ID) }

// HeardFromMember implements Engine.StatusReceived.
func (t *progressTracker) HeardFromMember() bool { return t.heard }

// ByMember implements Engine.Progress.
func (t *progressTracker) ByMember() []MemberProgress {
	all := make([]MemberProgress, len(t.Members()))
	for i, member := range t.Members() {
		all[i] = MemberProgress{Node: member.Node, Region: member.Region, Name: member.Name, AckedThrough: t.Acked(i)}
	}
	return all
}

// ClosedBy returns the timestamp that the node id is known to have closed, or zero if there is none.
// The timestamp of a member's admission counts as closed, but ClosedBy does not return it, because the
// member never closed it itself.
func (t *progressTracker) ClosedBy(id store.NodeID) clock.Timestamp {
	i := t.Index(id)
	if i < 0 {
		return clock.Timestamp{}
	}
	closed := clock.Later(t.Complete(i), t.Resolved()) // Resolved may date from before a restart
	if closed.Compare(t.Members()[i].Since) <= 0 {
		return clock.Timestamp{}
	}
	return closed
}

// EverResolved returns the highest resolved timestamp that this node has reached or saved.
func (t *progressTracker) EverResolved() clock.Timestamp {
	return clock.Later(t.Resolved(), t.saved.Resolved)
}

// CloseNext closes the node's next timestamp. Before the boot check has passed and while a new member
// is being admitted, the node must not make that promise, and the timestamp serves only as the
// reference point of its reports.
func (t *progressTracker) CloseNext(hlc Clock, passedBootCheck bool) {
	allowed := passedBootCheck && !t.membership.Admitting()
	var next clock.Timestamp
	if allowed {
		next = hlc.Close()
	} else {
		next = hlc.NextTimestamp() // Close would raise the bound by which an old disk is recognized
	}
	if limit, exists := t.membership.MinTimestamp(); exists && next.Compare(limit) > 0 {
		next = limit
	}
	t.Close(next, allowed)
}

// NoteStatus counts the resolved timestamp and the votes in a status towards the stable timestamp. The
// resolved timestamp of a later epoch is ignored, because it may refer to other members.
func (t *progressTracker) NoteStatus(p *peer, status *Status) {
	if p.memberIndex >= 0 && status.Facts.Epoch <= t.epoch {
		t.HasResolved(p.memberIndex, status.Facts.Resolved)
		t.heard = true
	}
	if status.Facts.Epoch == t.epoch {
		t.Count(status.StableVotes)
	}
}

// MergeReport merges the progress report in a status from p. missing is the part of p's version vector
// that this node has not reached.
//
// A busy peer is always ahead when its status arrives, so a report with missing rows stays pending
// until they arrive. A newer report replaces it only if the same rows are missing.
func (t *progressTracker) MergeReport(p *peer, status *Status, missing store.VersionVector) {
	claim := progress.Claim{Sender: p.memberIndex, Epoch: status.Facts.Epoch, Resolved: status.Facts.Resolved, Report: status.Progress, Missing: missing}
	t.Merge(&claim, t.epoch)
	if len(missing) == 0 {
		return
	}
	if old := t.pending[p.ID]; old == nil || slices.Equal(missing, old.Missing) {
		t.pending[p.ID] = new(claim)
	}
}

// NoteVectorMoved makes the next AdvanceResolved check the pending reports.
func (t *progressTracker) NoteVectorMoved() { t.vectorMoved = true }

// AdvanceResolved raises the resolved timestamp as far as the received rows allow. It stays put while
// the node needs a snapshot, because the node may lack writes of origins that its peers have removed.
func (t *progressTracker) AdvanceResolved(mode mode, coverage *coverage) {
	if len(t.pending) > 0 && t.vectorMoved {
		for _, p := range t.peers.All() {
			t.recheckReport(p.ID, coverage)
		}
	}
	t.vectorMoved = false
	if !mode.needsSnapshot {
		t.Resolve(t.cutoffsReached)
	}
}

// recheckReport merges the parts of a pending report whose rows have arrived.
func (t *progressTracker) recheckReport(id store.NodeID, coverage *coverage) {
	claim := t.pending[id]
	if claim == nil {
		return
	}
	before := len(claim.Missing)
	claim.Missing = slices.DeleteFunc(claim.Missing, func(dot store.Dot) bool { return coverage.Holds(dot.Origin, dot.Seq) })
	if len(claim.Missing) == before {
		return
	}
	t.Merge(claim, t.epoch)
	if len(claim.Missing) == 0 {
		delete(t.pending, id)
	}
}

// AdvanceStable raises the stable timestamp to the lowest resolved timestamp of any member, rounded
// down to Config.GCStep and at least Config.GCMinAge old. It reports whether the timestamp rose.
func (t *progressTracker) AdvanceStable(now clock.Reading, mode mode) bool {
	latest := clock.Timestamp{Wall: max(0, now.Wall-int64(t.cfg.GCMinAge))}
	return mode.votesOnStable() && t.Stabilize(latest, int64(t.cfg.GCStep))
}

// Save writes the progress in the open step if it has changed significantly. The resolved timestamp is
// saved only when it crosses a multiple of Config.GCStep or completes a recovery.
func (t *progressTracker) Save(mode mode) {
	current := SavedProgress{Resolved: t.Resolved(), Stable: t.Stable(), NeedsSnapshot: mode.needsSnapshot}
	recovery, step := t.membership.Epoch().Recovery.Timestamp, int64(t.cfg.GCStep)
	recovered := t.saved.Resolved.Compare(recovery) < 0 && current.Resolved.Compare(recovery) >= 0
	crossedStep := current.Resolved.Wall/step != t.saved.Resolved.Wall/step
	if recovered || crossedStep || current.Stable != t.saved.Stable || current.NeedsSnapshot != t.saved.NeedsSnapshot {
		t.saved = current
		t.replica.SaveProgress(current)
	}
}
