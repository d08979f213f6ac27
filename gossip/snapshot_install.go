package gossip

import (
	"math"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/snapshot"
	"hearsay/store"
)

// A snapshotInstall is the snapshot that this node takes because logs do not help: the others have
// trimmed theirs past what it lacks. Pages are merged as they come. No other file uses its fields.
//
// A snapshot is required if others have also collected what this node has not seen. This is so for
// a new member, a restored backup, and a node whose resolved timestamp is below the stable one.
// What such a node holds may be deleted long since, so it takes and gives nothing else until it has
// the snapshot. That survives a restart.
type snapshotInstall struct {
	required  bool
	truncated store.Dot // rows that no log has any more; zero if required
	since     time.Duration

	donor       store.NodeID // empty while there is none
	pages       snapshot.Pages
	due         time.Duration // when to ask again
	tries       int           // since the last page
	pausedUntil time.Duration // the first page waits until then

	loaded  bool      // the entries of the first page are merged …
	cleared store.Key // … and up to here the replica has lost what the donor lacks
	entries uint64    // merged so far
}

// SnapshotProgress is how far a snapshot is.
type SnapshotProgress struct {
	// Required says that what this node holds may be deleted long since: others have collected what
	// it has not seen.
	Required bool
	Donor    store.NodeID // empty while there is none
	Entries  uint64       // merged so far
	Total    uint64       // about as many as there will be, 0 if that is unknown
	For      time.Duration
}

// SnapshotProgress returns how far this node is with its snapshot, and false if it takes none.
func (e *Engine) SnapshotProgress() (SnapshotProgress, bool) {
	s := e.snapshot
	if s == nil {
		return SnapshotProgress{}, false
	}
	return SnapshotProgress{Required: s.required, Donor: s.donor, Entries: s.entries, Total: s.pages.Total(), For: e.now.Mono - s.since}, true
}

// NeedsSnapshot reports whether others have collected what this node has not seen.
func (e *Engine) NeedsSnapshot() bool { return e.snapshot != nil && e.snapshot.required }

// snapshotCovers reports whether the snapshot that this node takes brings write seq of an origin.
// An origin that it does not name, and that began below the stable timestamp, was removed at the
// donor.
func (e *Engine) snapshotCovers(o store.Origin, seq uint64) bool {
	covered, named := e.snapshot.pages.Vector().Find(o)
	return seq <= covered || !named && beganBelow(o, e.snapshot.pages.Stable())
}

// requireSnapshot makes this node send and take no entries until it has a snapshot.
func (e *Engine) requireSnapshot() {
	if e.NeedsSnapshot() {
		return
	}
	if e.snapshot == nil {
		e.snapshot = &snapshotInstall{since: e.now.Mono}
	}
	e.snapshot.required, e.snapshot.truncated = true, store.Dot{}
	e.discardIncomplete()
	e.gaps, e.relays.forwards = nil, nil
	e.progress.DropVotes()
	for _, p := range e.peers.all {
		p.serving.cursors = nil
	}
	e.replica.Observe(SnapshotNeeded{Required: true})
	e.saveProgress()
}

// tickSnapshot merges the pages that have come, and asks for the others.
func (e *Engine) tickSnapshot(now clock.Reading) {
	s := e.snapshot
	if s == nil || e.readOnly || now.Mono < s.nextTick() {
		return
	}
	switch {
	case !s.required && e.appliedThrough(s.truncated.Origin) >= s.truncated.Seq:
		e.endSnapshot(now) // a peer came that had the rows
	case s.pages.First() != nil:
		e.mergePage(now)
	case s.pages.Complete():
		e.installSnapshot(now)
	default:
		e.chooseDonor(now)
	}
}

// nextSnapshot returns when tickSnapshot has work to do, or limit if that is earlier.
func (e *Engine) nextSnapshot(limit time.Duration) time.Duration {
	if e.snapshot == nil || e.readOnly {
		return limit
	}
	return min(limit, e.snapshot.nextTick())
}

func (s *snapshotInstall) nextTick() time.Duration {
	if s.pages.First() != nil {
		return s.pausedUntil
	}
	return s.due
}

// maxTries is how often a donor is asked for a page until another one is.
const maxTries = 4

// chooseDonor asks for the next page: the same donor if that may just be slow, then another that
// can go on, then any, from the first page on.
func (e *Engine) chooseDonor(now clock.Reading) {
	s := e.snapshot
	s.due = now.Mono + e.cfg.StatusInterval
	if !e.isMember() {
		return // the stable timestamp does not wait for this node
	}
	if p := e.peer(s.donor); p != nil && s.tries < maxTries && !p.stopped && e.canDonate(p) {
		if s.pages.HasEarly() || s.tries > 1 {
			e.restartRequest(now, p) // a page was lost
		} else {
			e.requestPages(now, p)
		}
		return
	}
	p := e.nearestDonor(s.donor)
	if p == nil && s.pages.Begun() {
		// A donor whose stream broke comes back, and takes a while to say what it holds.
		if s.tries++; s.tries < 2*maxTries {
			return
		}
		e.restartSnapshot()
		p = e.nearestDonor(s.donor)
	}
	if p == nil {
		s.donor = ""
		return
	}
	s.donor, s.tries = p.ID, 0
	e.restartRequest(now, p)
}

// canDonate reports whether p can give the snapshot, or the rest of it.
func (e *Engine) canDonate(p *peer) bool {
	s := e.snapshot
	return p.memberIndex >= 0 && !p.needsSnapshot && p.holds(s.truncated.Origin, s.truncated.Seq) && p.holdsAll(s.pages.Vector())
}

// nearestDonor returns the nearest peer that can give the snapshot, nil if there is none. Members
// that have stopped come last, because they may be the only ones that have the data.
func (e *Engine) nearestDonor(failed store.NodeID) *peer {
	e.followEpoch()
	self := store.Origin{Node: e.self.ID}
	if p := e.nearest(self, failed, func(p *peer) bool { return !p.stopped && e.canDonate(p) }); p != nil {
		return p
	}
	return e.nearest(self, failed, e.canDonate)
}

// donorStopped looks for another donor. What the node id stamped ahead of the cluster's clocks
// counts nowhere.
func (e *Engine) donorStopped(id store.NodeID) {
	if e.snapshot != nil && e.snapshot.donor == id {
		e.discardIncomplete()
	}
}

// restartSnapshot forgets how far the snapshot is. The entries that it brought stay, because they
// are right.
func (e *Engine) restartSnapshot() {
	s := e.snapshot
	if s == nil {
		return
	}
	s.pages.Restart()
	*s = snapshotInstall{required: s.required, truncated: s.truncated, since: s.since, donor: s.donor, pages: s.pages}
	e.forgetSnapshotValues()
}

// restartRequest makes p begin with the page that is due.
func (e *Engine) restartRequest(now clock.Reading, p *peer) {
	s := e.snapshot
	s.pages.Renew(e.rand("scan", uint64(now.Wall), s.pages.Number()))
	e.requestPages(now, p)
}

// requestPages asks p for the page that is due, and those after it, with more patience each time.
func (e *Engine) requestPages(now clock.Reading, p *peer) {
	s := e.snapshot
	s.tries++
	s.due, p.pull.sentAt = now.Mono+time.Duration(s.tries)*e.pullTimeout(p), now.Mono
	e.send(p, s.pages.Request(p.pull.meter.begin(e.cfg.Credit)))
}

func (e *Engine) receiveSnapshotPage(now clock.Reading, p *peer, m *snapshot.Page) {
	s := e.snapshot
	if s == nil || p.ID != s.donor || !s.pages.IsDue(m) {
		return
	}
	for ; m != nil; m = s.pages.NextEarly() {
		e.acceptPage(now, p, m)
	}
}

// acceptPage takes in the page that is due, from p.
func (e *Engine) acceptPage(now clock.Reading, p *peer, m *snapshot.Page) {
	s := e.snapshot
	if !s.pages.Begun() {
		if len(m.Vector) > e.cfg.MaxOrigins {
			e.replica.Observe(MessageRefused{From: p.ID, Why: "snapshot of more origins than the bound"})
			return
		}
		if m.Facts.Epoch > e.membership.Epoch().Number {
			return // its resolved timestamp counts over members that are not known here yet
		}
		if e.Resolved().Compare(m.Facts.Stable) < 0 && !s.required {
			e.requireSnapshot()
			return
		}
	}
	if !s.pages.Accept(m) {
		e.replica.Observe(SnapshotRestarted{From: p.ID, Entries: s.entries})
		e.restartSnapshot()
		s.due = now.Mono + e.cfg.StatusInterval
		return
	}
	s.tries, s.due = 0, now.Mono+e.pullTimeout(p)
	p.measurePull(now)
}

// mergePage merges a bounded part of the first page that has come.
func (e *Engine) mergePage(now clock.Reading) {
	s := e.snapshot
	m := s.pages.First()
	if !s.loaded && !e.loadPage(now, m) {
		return
	}
	if s.required {
		s.cleared = e.replica.Clear(s.cleared, m, s.pages.Resolved(), e.cfg.Sweep)
		if s.cleared != m.Next {
			return
		}
	}
	s.pages.Merged()
	s.loaded, s.due = false, now.Mono
	if p := e.peer(s.donor); p != nil {
		e.renewCredit(now, p, m.Size())
		if !s.pages.Complete() {
			s.due += e.pullTimeout(p) // it was not idle meanwhile
		}
	}
}

// loadPage merges the entries of m. It reports false if m has to wait.
func (e *Engine) loadPage(now clock.Reading, m *snapshot.Page) (loaded bool) {
	s := e.snapshot
	if e.downloadsFull() && slices.ContainsFunc(m.Entries, func(en *store.Entry) bool { return en.Manifest != nil }) {
		s.pausedUntil = now.Mono + fullPause
		e.giveUpSnapshotValues(now)
		return false
	}
	via := Via{From: s.donor, Path: PathSnapshot}
	var incomplete []bool
	pause := e.cfg.StatusInterval // a write of a member that is being removed waits for the next epoch
	if !slices.ContainsFunc(m.Entries, e.RejectsEntry) {
		incomplete, pause = e.replica.Load(now, m.Entries, via)
	}
	if pause > 0 {
		s.pages.Rewind() // because the donor may write its keys again until then
		s.due = now.Mono + min(pause, maxPause)
		return false
	}
	for i, en := range m.Entries {
		if incomplete[i] {
			e.applied.awaitSnapshotValue(en)
			e.downloadFrom(now, en, via, false)
		}
	}
	s.entries += uint64(len(m.Entries))
	s.loaded, s.cleared = true, m.From
	return true
}

// awaitsSnapshotValues reports whether the snapshot waits for large values.
func (e *Engine) awaitsSnapshotValues() bool {
	_, awaits := e.applied.firstWait(store.Origin{})
	return awaits
}

func (e *Engine) forgetSnapshotValues() { e.applied.endWaits(store.Origin{}, math.MaxUint64) }

// giveUpSnapshotValues restarts the snapshot if none of its large values gets on.
func (e *Engine) giveUpSnapshotValues(now clock.Reading) {
	if e.awaitsSnapshotValues() && e.downloadsStalled(now) {
		e.replica.Observe(SnapshotRestarted{From: e.snapshot.donor, Entries: e.snapshot.entries})
		e.discardIncomplete()
	}
}

// installSnapshot takes over what the donor held before the first page, once all large values are
// complete.
func (e *Engine) installSnapshot(now clock.Reading) {
	s := e.snapshot
	vector := e.upToCutoffs(s.pages.Vector())
	if e.awaitsSnapshotValues() || slices.ContainsFunc(vector, func(m store.Dot) bool { return e.membership.RejectsWrites(m.Origin.Node) }) {
		s.due = now.Mono + e.cfg.StatusInterval
		e.giveUpSnapshotValues(now)
		return
	}
	for _, m := range vector {
		if m.Origin == e.own.origin || e.OriginRemoved(m.Origin) {
			continue
		}
		if s.required || m.Seq > e.replica.VersionVector().At(m.Origin) {
			// Rows up to there are not all here, or name keys that were cleared.
			e.trim(m.Origin, m.Seq)
		}
		e.applied.endWaits(m.Origin, m.Seq)
		e.advanceApplied(m.Origin, m.Seq)
	}
	e.progress.Install(s.pages.Resolved())
	e.replica.Observe(SnapshotInstalled{From: s.donor, Entries: s.entries, Took: now.Mono - s.since})
	if s.pages.Stable().Compare(e.Stable()) > 0 {
		e.setStable(s.pages.Stable())
	}
	e.endSnapshot(now)
	e.saveProgress()
}

// endSnapshot notes the gaps again that no log could fill, and that the snapshot did not.
func (e *Engine) endSnapshot(now clock.Reading) {
	e.forgetSnapshotValues()
	e.snapshot = nil
	for _, p := range e.peers.all {
		p.held.truncated = nil // or no log would be asked for what is still missing
		for _, m := range p.held.vector {
			e.noteGapAt(now, p, m)
		}
	}
}

// receiveLogTruncated takes a snapshot, because the log of a peer does not have rows any more for
// which it was asked. Meanwhile other peers are asked, whose logs may reach further back.
func (e *Engine) receiveLogTruncated(now clock.Reading, p *peer, m *LogTruncated) {
	if e.NeedsSnapshot() {
		return
	}
	for _, g := range m.Vector {
		l := e.gapOf(g.Origin)
		if l == nil || g.Seq <= e.appliedThrough(g.Origin) {
			continue
		}
		p.held.truncated.Set(g.Origin, g.Seq)
		if e.snapshot == nil {
			e.snapshot = &snapshotInstall{truncated: g, since: now.Mono}
			e.replica.Observe(SnapshotNeeded{})
		}
		if l.source == p.ID { // else another was asked meanwhile
			l.source, l.due = "", now.Mono
		}
	}
}
