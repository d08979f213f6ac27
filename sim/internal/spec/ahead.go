package spec

import (
	"fmt"
	"math/bits"
)

// An AheadClause is one rule for handling members whose clocks ran far ahead.
type AheadClause uint32

// The clauses of Ahead. A future timestamp is one that comes from a clock that was far ahead. A
// node that stores such a timestamp serves no clients until real time has caught up, and is fenced
// until a minute before that. Removing a fenced member takes a ballot, in which each remaining
// member reports which writes of the removed members it has. The cutoff is the set of those writes,
// which the cluster keeps.
const (
	// RejectAhead says that a node rejects timestamps that are too far ahead of its own clock.
	RejectAhead AheadClause = 1 << iota
	// FenceAhead says that a node that stores a future timestamp stops serving reads and writes.
	FenceAhead
	// QuietAhead says that a fenced node does not send future timestamps to peers.
	QuietAhead
	// FenceEnds says that each node lifts its own fence once real time is within a minute of its
	// timestamps.
	FenceEnds
	// RemovalInTime says that a ballot ends within that minute, before the members that it removes
	// accept writes again.
	RemovalInTime
	// WaitTogether says that a member which waits for its own clock removes nobody.
	WaitTogether
	// MarkEnds says that a node that was fenced because its own clock was behind resumes when the
	// clock is corrected.
	MarkEnds
	// AllTogether says that all fenced members are removed together, in a single ballot.
	AllTogether
	// RemovedVote says that the members that are being removed vote too.
	RemovedVote
	// SameClock says that a ballot requires the clocks of all members to agree.
	SameClock
	// FetchValid says that the remaining members first fetch the valid writes of those being
	// removed.
	FetchValid
	// RejectAfterReport says that once a member has listed its writes for a removal, it rejects
	// further writes of the members being removed.
	RejectAfterReport
	// RemovedKeepArchive says that a removed member's data is archived.
	RemovedKeepArchive
)

// AllAheadClauses is the complete protocol.
const AllAheadClauses = RemovedKeepArchive<<1 - 1

// The states of a clock.
const (
	clockRight uint8 = iota
	clockAhead
	clockBehind
)

// A fenceCause says whether and why a node is fenced.
type fenceCause uint8

const (
	notFenced    fenceCause = iota
	fencedAhead             // it stores a future timestamp according to a correct clock
	fencedBehind            // it was fenced while its clock was behind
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
	clock         uint8
	hasFuture     bool // the node issued or accepted a future timestamp while its clock was wrong
	fenceCause    fenceCause
	has           uint8 // the set of writes that it stores
	archive       uint8 // the writes that it archived when it was removed
	shows         uint8 // the write that a read at this node returns, numbered from 1; 0 for none
	epoch         uint8
	needsSnapshot bool
	rejects       uint8 // the set of members whose writes it rejects until the next epoch
}

func (n *aheadNode) isFenced() bool { return n.fenceCause != notFenced }

type aheadEpoch struct {
	removed uint8 // a set of nodes
	cutoff  uint8 // a set of writes
}

// An AheadState is a state of Ahead.
type AheadState struct {
	nodes      [aheadNodes]aheadNode
	writes     [aheadWrites]aheadWrite
	count      uint8
	lastMinute bool // whether real time has come within a minute of the future timestamps
	hourPassed bool // whether real time has caught up with the future timestamps
	epochs     [3]aheadEpoch
	epoch      uint8
	members    uint8

	// These fields describe the ballot that is in progress, if running is true.
	running  bool
	clock    uint8 // the state of the proposer's clock
	removing uint8 // the set of members to be removed
	reported uint8 // the set of remaining members that have listed their writes
	vote     uint8 // the set of members that have voted for their own removal
	cutoff   uint8 // the set of writes that will be kept

	jumps, lags, ballots uint8 // counted against AheadBounds.Ahead, Behind and Ballots
	wrongRemoval         bool  // a member without a future timestamp was removed
	futileRemoval        bool  // a ballot began although all members had to wait anyway
	clockCorrected       bool
	lostValid            bool // a write with a correct timestamp was discarded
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
		if contains(s.epochs[e].removed, x.node) {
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

// rejects reports whether node n rejects write w because of a removal.
func (m Ahead) rejects(s *AheadState, n, w uint8) bool {
	node := &s.nodes[n]
	hasReported := node.rejects != 0
	return contains(node.rejects, s.writes[w-1].node) ||
		(hasReported && s.writerRemoved(w, node.epoch)) ||
		s.isDiscarded(w, node.epoch)
}

func (s *AheadState) clocksAgree() bool {
	seen := uint8(0)
	for n := range s.nodes {
		if contains(s.members, n) {
			seen |= 1 << s.nodes[n].clock
		}
	}
	return bits.OnesCount8(seen) <= 1
}

// heldByRemaining returns the set of writes that the members which the ballot does not remove have.
func (s *AheadState) heldByRemaining() uint8 {
	set := uint8(0)
	for n := range s.nodes {
		if contains(s.members&^s.removing, n) {
			set |= s.nodes[n].has
		}
	}
	return set
}

// updateFence fences or resumes node n, according to its clock and its writes.
func (m Ahead) updateFence(s *AheadState, n uint8) {
	node := &s.nodes[n]
	if node.needsSnapshot {
		return
	}
	if node.clock == clockRight && node.fenceCause == fencedBehind && m.has(MarkEnds) {
		node.fenceCause = notFenced
	}
	switch {
	case node.isFenced():
	case node.clock == clockRight && node.hasFuture && !s.lastMinute:
		node.fenceCause = fencedAhead
	case node.clock == clockBehind && (node.hasFuture || node.has != 0):
		node.fenceCause = fencedBehind
	}
}

// Steps implements System.
func (m Ahead) Steps(s *AheadState, found func(*AheadState, Step)) {
	yield := func(next *AheadState, step Step) {
		for n := range uint8(aheadNodes) {
			m.updateFence(next, n)
		}
		found(next, step)
	}
	for n := range uint8(aheadNodes) {
		m.clockSteps(s, n, yield)
		m.liftFence(s, n, yield)
		m.writeSteps(s, n, yield)
		m.ballotSteps(s, n, yield)
	}
	m.timeSteps(s, yield)
	m.decide(s, yield)
}

// timeSteps yields the steps in which real time approaches the future timestamps. Every node lifts
// its fence within the last minute.
func (m Ahead) timeSteps(s *AheadState, yield func(*AheadState, Step)) {
	if !s.clocksRight() || s.hourPassed || s.jumps == 0 {
		return
	}
	next := *s
	switch {
	case !s.lastMinute:
		next.lastMinute = true
		yield(&next, Step{Text: "59 minutes pass", External: true})
	case s.running && m.has(RemovalInTime):
	case s.fencedMembers() == 0 || !m.has(FenceEnds):
		next.hourPassed = true
		yield(&next, Step{Text: "the last minute passes", External: true})
	}
}

// decide yields the step that ends the ballot with a new epoch, if all remaining members have
// reported and a majority has taken part.
func (m Ahead) decide(s *AheadState, yield func(*AheadState, Step)) {
	allReported := s.reported == s.members&^s.removing
	majority := 2*bits.OnesCount8(s.reported|s.vote) > bits.OnesCount8(s.members)
	if !s.running || !allReported || !majority || int(s.epoch) >= m.Bounds.Removes {
		return
	}
	next := *s
	next.epoch++
	next.epochs[next.epoch] = aheadEpoch{removed: s.removing, cutoff: s.cutoff}
	next.members &^= s.removing
	for n := range uint8(aheadNodes) {
		if !contains(s.removing, n) {
			continue
		}
		if !s.nodes[n].hasFuture {
			next.wrongRemoval = true
		}
		if !m.Bounds.Again && s.validWrite(n)&^s.heldByRemaining() != 0 {
			next.lostValid = true
		}
	}
	next.endBallot()
	yield(&next, Step{Text: "the removal of {set} is decided", Arg: s.removing})
}

// mayBallot reports whether the bounds allow another ballot.
func (m Ahead) mayBallot(s *AheadState) bool {
	return int(s.ballots) < m.Bounds.Ballots && int(s.epoch) < m.Bounds.Removes
}

func (s *AheadState) endBallot() {
	s.running = false
	s.clock = 0
	s.removing = 0
	s.reported = 0
	s.vote = 0
	s.cutoff = 0
}

// clockSteps yields the steps in which the clock of node n goes wrong or is corrected.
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
	if int(s.jumps) < m.Bounds.Ahead && !s.lastMinute {
		next := *s
		next.jumps++
		next.nodes[n].clock = clockAhead
		next.nodes[n].hasFuture = true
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

// refusesClients reports whether node n serves neither reads nor writes.
func (m Ahead) refusesClients(s *AheadState, n uint8) bool {
	isAhead := s.nodes[n].isFenced() || contains(s.waiting(), n)
	return s.nodes[n].needsSnapshot || (isAhead && m.has(FenceAhead))
}

// waiting returns the set of nodes whose timestamps are ahead of their correct clocks.
func (s *AheadState) waiting() uint8 {
	var set uint8
	for n := range s.nodes {
		if s.nodes[n].hasFuture && s.nodes[n].clock == clockRight && !s.hourPassed {
			set |= 1 << n
		}
	}
	return set
}

// writeSteps yields the steps in which node n accepts a write or receives one from a peer.
func (m Ahead) writeSteps(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	node := &s.nodes[n]
	if node.needsSnapshot {
		return
	}
	if int(s.count) < m.Bounds.Writes && node.clock != clockBehind && !m.refusesClients(s, n) {
		next := *s
		next.count++
		next.writes[s.count] = aheadWrite{
			node:        n,
			epoch:       node.epoch,
			fromAhead:   node.hasFuture || s.hourPassed,
			clocksRight: s.clocksRight(),
		}
		next.nodes[n].has |= bit(next.count)
		next.updateShown(n)
		yield(&next, Step{Text: "{node} accepts write {arg}", Node: n, Arg: next.count, External: true})
	}
	for w := uint8(1); w <= s.count; w++ {
		if node.has&bit(w) != 0 || m.refusesClients(s, n) {
			continue
		}
		fromAhead := s.writes[w-1].fromAhead
		seemsAhead := node.clock == clockBehind || (node.clock == clockRight && fromAhead && !s.hourPassed)
		if m.rejects(s, n, w) || (m.has(RejectAhead) && seemsAhead) {
			continue
		}
		for p := range uint8(aheadNodes) {
			peer := &s.nodes[p]
			withholds := peer.isFenced() && fromAhead && m.has(QuietAhead)
			if p == n || peer.needsSnapshot || peer.has&bit(w) == 0 || withholds {
				continue
			}
			next := *s
			own := &next.nodes[n]
			own.has |= bit(w)
			own.hasFuture = own.hasFuture || (fromAhead && !s.hourPassed)
			next.updateShown(n)
			yield(&next, Step{Text: "{node} gets write {arg} from {peer}", Node: n, Peer: p, Arg: w})
			break
		}
	}
}

// ballotSteps yields the steps in which node n takes part in removing the fenced members, or
// rejoins after its own removal.
func (m Ahead) ballotSteps(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	node := &s.nodes[n]
	switch {
	case node.epoch < s.epoch:
		m.adoptEpoch(s, n, yield)
	case node.needsSnapshot:
		m.rejoin(s, n, yield)
	default:
		if contains(s.members, n) && (s.clocksAgree() || !m.has(SameClock)) {
			m.propose(s, n, yield)
			m.respond(s, n, yield)
		}
	}
}

// adoptEpoch yields the step in which node n adopts its next epoch, which may have removed it.
func (m Ahead) adoptEpoch(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	next := *s
	own := &next.nodes[n]
	own.epoch++
	own.rejects = 0
	if contains(s.epochs[own.epoch].removed, n) {
		if m.has(RemovedKeepArchive) {
			own.archive |= own.has
		}
		own.has = 0
		own.shows = 0
		own.needsSnapshot = true
		own.fenceCause = notFenced
		own.hasFuture = own.clock == clockAhead
	}
	yield(&next, Step{Text: "{node} adopts epoch {arg}", Node: n, Arg: own.epoch})
}

// rejoin yields the steps in which the removed node n becomes a member again, one for each donor.
func (m Ahead) rejoin(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	if s.running || s.nodes[n].clock != clockRight {
		return
	}
	for p := range uint8(aheadNodes) {
		peer := &s.nodes[p]
		isCurrent := contains(s.members, p) && peer.epoch == s.epoch && !peer.needsSnapshot
		if p == n || !isCurrent {
			continue
		}
		next := *s
		own := &next.nodes[n]
		own.needsSnapshot = false
		own.has = peer.has
		own.shows = peer.shows
		own.hasFuture = peer.hasFuture
		next.members |= 1 << n
		yield(&next, Step{Text: "{node} returns as a new member, with a snapshot from {peer}", Node: n, Peer: p})
	}
}

// fencedMembers returns the set of members that are fenced.
func (s *AheadState) fencedMembers() uint8 {
	var set uint8
	for n := range uint8(aheadNodes) {
		if contains(s.members, n) && s.nodes[n].isFenced() {
			set |= 1 << n
		}
	}
	return set
}

// liftFence yields the step in which node n finds its lead short enough to wait for. The other
// nodes may still be fenced, and its removal may be under way.
func (m Ahead) liftFence(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	if s.nodes[n].fenceCause != fencedAhead || s.nodes[n].clock != clockRight || !s.lastMinute || !m.has(FenceEnds) {
		return
	}
	next := *s
	next.nodes[n].fenceCause = notFenced
	yield(&next, Step{Text: "{node} lifts its fence", Node: n})
}

// propose yields the steps in which node n starts a ballot to remove fenced members.
func (m Ahead) propose(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	if !m.mayBallot(s) {
		return
	}
	clock := s.nodes[n].clock
	fenced := s.fencedMembers()
	if m.has(WaitTogether) && contains(s.waiting(), n) {
		return
	}
	for removing := uint8(1); removing <= fenced; removing++ {
		switch {
		case removing&^fenced != 0,
			m.has(AllTogether) && removing != fenced,
			!m.has(AllTogether) && bits.OnesCount8(removing) != 1,
			contains(removing, n),
			s.running && s.removing == removing && s.clock == clock: // the same ballot is in progress
			continue
		}
		next := *s
		next.endBallot()
		next.ballots++
		next.running = true
		next.removing = removing
		next.clock = clock
		next.futileRemoval = s.members&^s.waiting() == 0
		yield(&next, Step{Text: "{node} proposes to remove {set}", Node: n, Arg: removing})
	}
}

// respond yields the step in which node n votes for its own removal, or reports which writes of the
// members to be removed it has.
func (m Ahead) respond(s *AheadState, n uint8, yield func(*AheadState, Step)) {
	if !s.running || contains(s.reported|s.vote, n) {
		return
	}
	node := &s.nodes[n]
	next := *s
	if contains(s.removing, n) {
		if m.has(RemovedVote) {
			next.vote |= 1 << n
			yield(&next, Step{Text: "{node} votes for its removal", Node: n})
		}
		return
	}

	for k := range uint8(aheadNodes) {
		missing := s.validWrite(k) &^ node.has
		if contains(s.removing, k) && m.has(FetchValid) && missing != 0 && !m.rejects(s, n, newest(missing)) {
			return // n must fetch that write first
		}
	}
	next.reported |= 1 << n
	for w := uint8(1); w <= s.count; w++ {
		ofRemoved := contains(s.removing, s.writes[w-1].node) || s.writerRemoved(w, s.epoch)
		if ofRemoved && node.has&bit(w) != 0 && !s.isDiscarded(w, s.epoch) {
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
	var held uint8
	var someOut, someServe bool // whether a node is fenced or was removed, and whether one has not
	for n := range uint8(aheadNodes) {
		node := &s.nodes[n]
		held |= node.has | node.archive
		out := node.isFenced() || node.needsSnapshot
		someOut = someOut || out
		someServe = someServe || !out
		if m.refusesClients(s, n) {
			continue
		}
		if node.shows != 0 && s.isDiscarded(node.shows, node.epoch) {
			return "DiscardedHidden", fmt.Sprintf("%s shows write %d, which was discarded", name(n), node.shows)
		}
		for w := node.shows + 1; w <= s.count && node.shows != 0; w++ {
			// A future write that no removal has discarded wins once its time has come.
			if node.has&bit(w) != 0 && s.writes[w-1].clocksRight && !s.hourPassed {
				return "LastWriterWins", fmt.Sprintf("%s shows write %d although it received write %d, "+
					"which was made later while all clocks were correct", name(n), node.shows, w)
			}
		}
	}

	if allWrites := uint8(1<<s.count - 1); held != allWrites {
		return "Durability", "an acknowledged write is neither at a member nor in an archive"
	}
	if s.members == 0 {
		return "MemberLeft", "no member is left"
	}
	if !s.lastMinute && s.epochs[s.epoch].cutoff&s.writesFromAhead() != 0 {
		return "NoWait", "a cutoff includes a write that nodes with correct clocks reject until the hour has passed"
	}
	oneAlwaysRight := int(s.jumps) < aheadNodes && s.lags == 0
	if !s.hourPassed && oneAlwaysRight && s.fencedMembers() == s.members {
		return "NoWait", "all members are fenced although one clock was always correct"
	}
	if s.lostValid {
		return "ValidKept", "a write with a correct timestamp was discarded although a member held it"
	}
	if s.futileRemoval {
		return "TogetherStay", "a member is to be removed although the timestamps of all members are ahead"
	}
	if s.wrongRemoval {
		return "UnmarkedStay", "a member without a future timestamp was removed"
	}
	if s.clocksRight() && someOut && (someServe || s.hourPassed) && m.mayBallot(s) {
		stuck := true
		m.Steps(s, func(_ *AheadState, step Step) { stuck = stuck && step.External })
		if stuck {
			return "Progress", "a member is fenced or was removed, and no step lets it return"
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
	t.members = to.set(s.members)
	t.removing = to.set(s.removing)
	t.reported = to.set(s.reported)
	t.vote = to.set(s.vote)
	return t
}

// Describe implements System.
func (m Ahead) Describe(_, _ *AheadState, step Step) string { return step.String() }
