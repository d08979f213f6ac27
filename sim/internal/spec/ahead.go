package spec

import (
	"fmt"
	"math/bits"
)

// An AheadClause is one rule for handling members whose clocks ran far ahead.
type AheadClause uint32

// The clauses of Ahead. A future timestamp is one that comes from a clock that was far ahead. A
// node has stopped if it no longer serves clients because it stores such a timestamp. Removing a
// member takes a ballot, in which each remaining member reports which writes of the removed members
// it has. The cutoff is the set of those writes, which the cluster keeps.
const (
	// RejectAhead says that a node rejects timestamps that are too far ahead of its own clock.
	RejectAhead AheadClause = 1 << iota
	// StopAhead says that a node that stores a future timestamp stops serving reads and writes.
	StopAhead
	// QuietAhead says that a stopped node does not send future timestamps to peers.
	QuietAhead
	// StayStopped says that a stopped node does not resume merely because real time has caught up.
	StayStopped
	// AllGoOn says that if all members have stopped, they resume once real time has caught up.
	AllGoOn
	// MarkEnds says that a node that stopped because its own clock was behind resumes when the clock is
	// corrected.
	MarkEnds
	// AllTogether says that all stopped members are removed together, in a single ballot.
	AllTogether
	// RemovedVote says that the members that are being removed vote too.
	RemovedVote
	// LeaveOne says that at least one member remains.
	LeaveOne
	// SameClock says that a ballot requires the clocks of all members to agree.
	SameClock
	// FetchValid says that the remaining members first fetch the valid writes of those being removed.
	FetchValid
	// CleanDonor says that a new member's snapshot comes from a member that has not stopped.
	CleanDonor
	// RejectAfterReport says that once a member has listed its writes for a removal, it rejects further
	// writes of the members being removed.
	RejectAfterReport
	// RemovedKeepArchive says that a removed member's data is archived.
	RemovedKeepArchive
)

// AllAheadClauses is the complete protocol.
const AllAheadClauses = RemovedKeepArchive<<1 - 1

const (
	clockRight uint8 = iota
	clockAhead
	clockBehind
)

const (
	aheadNodes  = 3
	aheadWrites = 4
)

// AheadBounds limits the state space of Ahead.
type AheadBounds struct {
	Writes  int // at most 4
	Ahead   int // how many clocks may run ahead for a while
	Behind  int // how many clocks may run behind
	Ballots int
	Removes int  // how many epochs may remove members; at most 2
	Again   bool // whether a clock may go wrong after another has been corrected
}

// Ahead models three members and one key, with clocks that are temporarily off by an hour. A
// timestamp is either roughly correct or an hour ahead. Within each of these two groups, timestamps
// follow real time, because Replication already covers small skews.
type Ahead struct {
	On     AheadClause
	Bounds AheadBounds
}

type aheadWrite struct {
	node, epoch uint8
	fromAhead   bool // its timestamp came from a clock that was an hour ahead, or it was written after real time had caught up
	clocksRight bool // all clocks were correct when it was written
}

type aheadNode struct {
	clock  uint8
	marked bool // the node issued or accepted a future timestamp while its clock was wrong
	// stopCause is 0 if the node is running. It is 1 if the node stopped while its clock was
	// correct, and 2 if it stopped while its clock was behind.
	stopCause     uint8
	has           uint8
	archive       uint8 // the writes that it archived when it was removed
	shows         uint8 // the write that a read at this node returns, numbered from 1; 0 for none
	epoch         uint8
	needsSnapshot bool
	rejects       uint8
}

type aheadEpoch struct{ removed, cutoff uint8 }

// An AheadState is a state of Ahead.
type AheadState struct {
	nodes   [aheadNodes]aheadNode
	writes  [aheadWrites]aheadWrite
	count   uint8
	passed  bool // whether real time has caught up with the future timestamps
	epochs  [3]aheadEpoch
	epoch   uint8
	members uint8
	// These fields describe the ballot that is in progress, if running is true. clock is the state
	// of the proposer's clock. The others are bit sets: removing has the members to be removed,
	// reported has the remaining members that have listed their writes, vote has the members that
	// have voted for their own removal, and cutoff has the writes that will be kept.
	running                         bool
	clock, removing, reported, vote uint8
	cutoff                          uint8
	jumps, lags, ballots            uint8
	wrongRemoval                    bool // a member without a future timestamp was removed
	clockCorrected                  bool
	lostValid                       bool // a write with a correct timestamp was discarded
}

// Start implements System.
func (m Ahead) Start() AheadState { return AheadState{members: 1<<aheadNodes - 1} }

func (m Ahead) has(c AheadClause) bool { return m.On&c != 0 }

// above reports whether write a has a greater timestamp than write b. Writes are numbered from 1,
// and 0 means none.
func (s *AheadState) above(a, b uint8) bool {
	if a == 0 || b == 0 {
		return b == 0 && a != 0
	}
	if x, y := s.writes[a-1].fromAhead, s.writes[b-1].fromAhead; x != y {
		return x
	}
	return a > b
}

// writerRemoved reports whether the writer of w was removed after the write, by the given epoch or
// an earlier one.
func (s *AheadState) writerRemoved(w, epoch uint8) bool {
	x := &s.writes[w-1]
	for e := x.epoch + 1; e <= epoch; e++ {
		if s.epochs[e].removed>>x.node&1 != 0 {
			return true
		}
	}
	return false
}

func (s *AheadState) isDiscarded(w, epoch uint8) bool {
	return s.writerRemoved(w, epoch) && s.epochs[epoch].cutoff&bit(w) == 0
}

func (s *AheadState) clocksRight() bool {
	for n := range s.nodes {
		if s.nodes[n].clock != clockRight {
			return false
		}
	}
	return true
}

// validWrite returns a bit set that contains the write which a read at node n returns. The set is
// empty if there is no such write or if it has a future timestamp.
func (s *AheadState) validWrite(n uint8) uint8 {
	if w := s.nodes[n].shows; w != 0 && !s.writes[w-1].fromAhead {
		return bit(w)
	}
	return 0
}

func (s *AheadState) writesFromAhead() uint8 {
	set := uint8(0)
	for w := range s.count {
		if s.writes[w].fromAhead {
			set |= bit(w + 1)
		}
	}
	return set
}

func (m Ahead) rejects(s *AheadState, n, w uint8) bool {
	node := &s.nodes[n]
	return node.rejects>>s.writes[w-1].node&1 != 0 || (node.rejects != 0 && s.writerRemoved(w, node.epoch)) || s.isDiscarded(w, node.epoch)
}

func (s *AheadState) clocksAgree() bool {
	seen := uint8(0)
	for n := range s.nodes {
		if s.members>>n&1 != 0 {
			seen |= 1 << s.nodes[n].clock
		}
	}
	return seen&(seen-1) == 0
}

func (s *AheadState) heldByRemaining() uint8 {
	set := uint8(0)
	for n := range s.nodes {
		if (s.members&^s.removing)>>n&1 != 0 {
			set |= s.nodes[n].has
		}
	}
	return set
}

func (m Ahead) updateStop(s *AheadState, n uint8) {
	node := &s.nodes[n]
	if node.needsSnapshot {
		return
	}
	if node.clock == clockRight && ((node.stopCause == 2 && m.has(MarkEnds)) || (node.stopCause != 0 && s.passed && !m.has(StayStopped))) {
		node.stopCause = 0
	}
	switch {
	case node.stopCause != 0:
	case node.clock == clockRight && node.marked && !s.passed:
		node.stopCause = 1
	case node.clock == clockBehind && (node.marked || node.has != 0):
		node.stopCause = 2
	}
}

// Steps implements System.
func (m Ahead) Steps(s *AheadState, found func(*AheadState, Step)) {
	yield := func(next *AheadState, step Step) {
		for n := range uint8(aheadNodes) {
			m.updateStop(next, n)
		}
		found(next, step)
	}
	for n := range uint8(aheadNodes) {
		m.clockSteps(s, n, yield)
		m.writeSteps(s, n, yield)
		m.ballotSteps(s, n, yield)
	}
	if s.clocksRight() && !s.passed && s.jumps > 0 {
		next := *s
		next.passed = true
		yield(&next, Step{Text: "an hour passes", External: true})
	}
	if s.running && s.reported == s.members&^s.removing &&
		bits.OnesCount8(s.reported|s.vote)*2 > bits.OnesCount8(s.members) && int(s.epoch) < m.Bounds.Removes {
		next := *s
		next.epoch++
		next.epochs[next.epoch] = aheadEpoch{removed: s.removing, cutoff: s.cutoff}
		next.members &^= s.removing
		for n := range uint8(aheadNodes) {
			next.wrongRemoval = next.wrongRemoval || (s.removing>>n&1 != 0 && !s.nodes[n].marked)
			next.lostValid = next.lostValid || (!m.Bounds.Again && s.removing>>n&1 != 0 && s.validWrite(n)&^s.heldByRemaining() != 0)
		}
		next.endBallot()
		yield(&next, Step{Text: "the removal of {set} is decided", Arg: s.removing})
	}
}

func (s *AheadState) endBallot() {
	s.running = false
	s.clock = 0
	s.removing = 0
	s.reported = 0
	s.vote = 0
	s.cutoff = 0
}

func (m Ahead) clockSteps(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	node := &s.nodes[n]
	if node.clock != clockRight {
		next := *s
		next.nodes[n].clock = clockRight
		next.clockCorrected = !m.Bounds.Again
		yield(&next, Step{Text: "the clock of {node} is corrected", Node: n})
		return
	}
	if s.clockCorrected {
		return
	}
	if int(s.jumps) < m.Bounds.Ahead && !s.passed {
		next := *s
		next.jumps++
		next.nodes[n].clock = clockAhead
		next.nodes[n].marked = true
		yield(&next, Step{Text: "the clock of {node} jumps an hour ahead", Node: n, External: true})
	}
	if int(s.lags) < m.Bounds.Behind {
		next := *s
		next.lags++
		next.nodes[n].clock = clockBehind
		yield(&next, Step{Text: "the clock of {node} falls an hour behind", Node: n, External: true})
	}
}

func (s *AheadState) updateShown(n uint8) {
	node := &s.nodes[n]
	node.shows = 0
	for w := uint8(1); w <= s.count; w++ {
		if node.has&bit(w) != 0 && s.above(w, node.shows) {
			node.shows = w
		}
	}
}

func (m Ahead) stopped(s *AheadState, n uint8) bool {
	return s.nodes[n].needsSnapshot || (s.nodes[n].stopCause != 0 && m.has(StopAhead))
}

func (m Ahead) writeSteps(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	node := &s.nodes[n]
	if node.needsSnapshot {
		return
	}
	if int(s.count) < m.Bounds.Writes && node.clock != clockBehind && !m.stopped(s, n) {
		next := *s
		next.count++
		next.writes[s.count] = aheadWrite{node: n, epoch: node.epoch, fromAhead: node.marked || s.passed, clocksRight: s.clocksRight()}
		next.nodes[n].has |= bit(next.count)
		next.updateShown(n)
		yield(&next, Step{Text: "{node} accepts write {arg}", Node: n, Arg: next.count, External: true})
	}
	for w := uint8(1); w <= s.count; w++ {
		if node.has&bit(w) != 0 || m.stopped(s, n) {
			continue
		}
		x := &s.writes[w-1]
		ahead := node.clock == clockBehind || (node.clock == clockRight && x.fromAhead && !s.passed)
		if m.rejects(s, n, w) || (m.has(RejectAhead) && ahead) {
			continue
		}
		for p := range uint8(aheadNodes) {
			peer := &s.nodes[p]
			if p == n || peer.needsSnapshot || peer.has&bit(w) == 0 || (peer.stopCause != 0 && x.fromAhead && m.has(QuietAhead)) {
				continue
			}
			next := *s
			own := &next.nodes[n]
			own.has |= bit(w)
			own.marked = own.marked || (x.fromAhead && !s.passed)
			next.updateShown(n)
			yield(&next, Step{Text: "{node} gets write {arg} from {peer}", Node: n, Peer: p, Arg: w})
			break
		}
	}
}

// ballotSteps yields the steps in which node n takes part in removing the stopped members, or
// rejoins after its own removal.
func (m Ahead) ballotSteps(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	node := &s.nodes[n]
	if node.epoch < s.epoch {
		next := *s
		own := &next.nodes[n]
		own.epoch++
		own.rejects = 0
		if s.epochs[own.epoch].removed>>n&1 != 0 {
			if m.has(RemovedKeepArchive) {
				own.archive |= own.has
			}
			own.has = 0
			own.shows = 0
			own.needsSnapshot = true
			own.stopCause = 0
			own.marked = own.clock == clockAhead
		}
		yield(&next, Step{Text: "{node} adopts epoch {arg}", Node: n, Arg: own.epoch})
		return
	}
	if node.needsSnapshot {
		for p := range uint8(aheadNodes) {
			peer := &s.nodes[p]
			if p == n || peer.needsSnapshot || s.running || s.members>>p&1 == 0 || peer.epoch != s.epoch ||
				(peer.stopCause != 0 && m.has(CleanDonor)) || node.clock != clockRight {
				continue
			}
			next := *s
			own := &next.nodes[n]
			own.needsSnapshot = false
			own.has = peer.has
			own.shows = peer.shows
			own.marked = peer.marked
			next.members |= 1 << n
			yield(&next, Step{Text: "{node} returns as a new member, with a snapshot from {peer}", Node: n, Peer: p})
		}
		return
	}
	stopped := uint8(0)
	for k := range uint8(aheadNodes) {
		if s.members>>k&1 != 0 && s.nodes[k].stopCause != 0 {
			stopped |= 1 << k
		}
	}
	if stopped != 0 && stopped == s.members && s.passed && s.clocksRight() && m.has(AllGoOn) {
		next := *s
		for k := range next.nodes {
			next.nodes[k].marked = false
			next.nodes[k].stopCause = 0
		}
		next.endBallot()
		yield(&next, Step{Text: "all members resume"})
	}
	if s.members>>n&1 == 0 {
		return
	}
	if int(s.ballots) < m.Bounds.Ballots && int(s.epoch) < m.Bounds.Removes && (s.clocksAgree() || !m.has(SameClock)) {
		for removing := uint8(1); removing <= stopped; removing++ {
			if removing&^stopped != 0 || (m.has(AllTogether) && removing != stopped) ||
				(!m.has(AllTogether) && bits.OnesCount8(removing) != 1) ||
				(removing == s.members && m.has(LeaveOne)) || (s.running && s.removing == removing && s.clock == node.clock) {
				continue
			}
			next := *s
			next.endBallot()
			next.ballots++
			next.running = true
			next.removing = removing
			next.clock = node.clock
			yield(&next, Step{Text: "{node} proposes to remove {set}", Node: n, Arg: removing})
		}
	}
	if !s.running || (s.reported|s.vote)>>n&1 != 0 || (m.has(SameClock) && !s.clocksAgree()) {
		return
	}
	next := *s
	if s.removing>>n&1 != 0 {
		if m.has(RemovedVote) && node.stopCause != 0 {
			next.vote |= 1 << n
			next.nodes[n].stopCause = 1
			yield(&next, Step{Text: "{node} votes for its removal", Node: n})
		}
		return
	}
	for k := range uint8(aheadNodes) {
		missing := s.validWrite(k) &^ node.has
		if s.removing>>k&1 != 0 && m.has(FetchValid) && missing != 0 && !m.rejects(s, n, uint8(bits.Len8(missing))) {
			return
		}
	}
	next.reported |= 1 << n
	for w := uint8(1); w <= s.count; w++ {
		if node.has&bit(w) != 0 && !s.isDiscarded(w, s.epoch) && (s.removing>>s.writes[w-1].node&1 != 0 || s.writerRemoved(w, s.epoch)) {
			next.cutoff |= bit(w)
		}
	}
	if m.has(RejectAfterReport) {
		next.nodes[n].rejects |= s.removing
	}
	yield(&next, Step{Text: "{node} reports", Node: n})
}

// Violation implements System.
func (m Ahead) Violation(s *AheadState) (invariant, how string) {
	held := uint8(0)
	marked, clean := false, false
	for n := range uint8(aheadNodes) {
		node := &s.nodes[n]
		held |= node.has | node.archive
		marked = marked || node.stopCause != 0 || node.needsSnapshot
		clean = clean || (node.stopCause == 0 && !node.needsSnapshot)
		if m.stopped(s, n) {
			continue
		}
		if node.shows != 0 && s.isDiscarded(node.shows, node.epoch) {
			return "DiscardedHidden", fmt.Sprintf("%s shows write %d, which was discarded", name(n), node.shows)
		}
		for w := node.shows + 1; w <= s.count && node.shows != 0; w++ {
			if node.has&bit(w) != 0 && s.writes[w-1].clocksRight {
				return "LastWriterWins", fmt.Sprintf("%s shows write %d although it received write %d, "+
					"which was made later while all clocks were correct", name(n), node.shows, w)
			}
		}
	}
	if held != 1<<s.count-1 {
		return "Durability", "an acknowledged write is neither at a member nor in an archive"
	}
	if s.members == 0 {
		return "MemberLeft", "no member is left"
	}
	if !s.passed && s.epochs[s.epoch].cutoff&s.writesFromAhead() != 0 {
		return "NoWait", "a cutoff includes a write that nodes with correct clocks reject until the hour has passed"
	}
	if !s.passed && int(s.jumps) < aheadNodes && s.lags == 0 {
		all := true
		for n := range uint8(aheadNodes) {
			all = all && (s.members>>n&1 == 0 || s.nodes[n].stopCause != 0)
		}
		if all {
			return "NoWait", "all members have stopped although one clock was always correct"
		}
	}
	if s.lostValid {
		return "ValidKept", "a write with a correct timestamp was discarded although a member held it"
	}
	if s.wrongRemoval {
		return "UnmarkedStay", "a member without a future timestamp was removed"
	}
	if s.clocksRight() && marked && (clean || s.passed) && int(s.ballots) < m.Bounds.Ballots && int(s.epoch) < m.Bounds.Removes {
		stuck := true
		m.Steps(s, func(_ *AheadState, step Step) { stuck = stuck && step.External })
		if stuck {
			return "Progress", "a member has stopped or was removed, and no step lets it return"
		}
	}
	return "", ""
}

// Interchangeable implements System.
func (m Ahead) Interchangeable() int { return aheadNodes }

// Rename implements System.
func (m Ahead) Rename(s *AheadState, to renaming) AheadState {
	t := *s
	for n := range s.nodes {
		t.nodes[to[n]] = s.nodes[n]
		t.nodes[to[n]].rejects = to.set(s.nodes[n].rejects)
	}
	for i := range s.count {
		t.writes[i].node = to[s.writes[i].node]
	}
	for i := range t.epochs {
		t.epochs[i].removed = to.set(s.epochs[i].removed)
	}
	t.members, t.removing, t.reported, t.vote = to.set(s.members), to.set(s.removing), to.set(s.reported), to.set(s.vote)
	return t
}

// Describe implements System.
func (m Ahead) Describe(_, _ *AheadState, step Step) string { return step.String() }
