package membership

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A partitioned grantor must stop granting before the others replace it. Each grantor therefore
// regularly asks all members whether there is a later epoch, and grants nothing unless a majority has
// responded within half of Config.Horizon. The others replace it only after the whole of that time. Once
// a member has promised a ballot that removes the grantor, it no longer responds.

// A quorum records when a majority last confirmed that there is no later epoch.
type quorum struct {
	nonce    uint64                         // random, so that responses to an earlier process are ignored
	answered map[store.NodeID]clock.Reading // for each member, the time of the last request that it answered
	since    clock.Reading                  // a majority has answered requests that were sent at or after this time
	round    time.Duration                  // the start of the current round; members that have not answered since are asked again
	due      time.Duration
}

// Config.Horizon is divided into quorumRounds rounds. Within a round, an unanswered request is
// repeated after quorumRetry.
const (
	quorumRounds = 16
	quorumRetry  = 200 * time.Millisecond
)

// HasQuorum reports whether a majority has responded within half of Config.Horizon. It checks the
// wall clock too, because the monotonic clock stops while the machine is suspended.
func (m *Membership) HasQuorum(now clock.Reading) bool {
	since := m.quorum.since
	monoAge := now.Mono - max(since.Mono, m.startedAt)
	wallAge := time.Duration(now.Wall - since.Wall).Abs()
	return since.Wall > 0 && max(monoAge, wallAge) < m.cfg.Horizon/2
}

// checkQuorum asks the members that have not answered in this round, if this node is a grantor and a request is due.
func (m *Membership) checkQuorum(peers func() []store.NodeID) {
	q := &m.quorum
	now := clock.Reading{Wall: m.owner.Wall(), Mono: m.now}
	if m.now < q.round && !m.HasQuorum(now) { // the quorum has lapsed by the wall clock, as after a long sleep
		q.round = m.now
		q.due = m.now
	}
	switch {
	case m.now < q.due:
		return
	case !m.isGrantor():
		q.due = never // until the next epoch
		return
	case q.answered == nil:
		q.answered = map[store.NodeID]clock.Reading{}
		q.round = m.now
		q.nonce = m.rand("quorum life", uint64(now.Wall), uint64(now.Mono)) >> 1 // halved so that a ballot's round never overflows
	}

	// A QuorumAck echoes Ballot and Timestamp, so those two fields carry the time of the request.
	q.due = m.now + quorumRetry
	msg := Message{
		Step:      CheckQuorum,
		Number:    m.hardState.Epoch.Number + 1,
		Ballot:    Ballot{Round: q.nonce + uint64(now.Mono)},
		Timestamp: clock.Timestamp{Wall: now.Wall},
	}
	var ask []store.NodeID
	for _, id := range peers() {
		if last, answered := q.answered[id]; m.hardState.Epoch.hasMember(id) && (!answered || last.Mono < q.round) {
			ask = append(ask, id)
		}
	}
	if len(ask) > 0 {
		m.send(msg, ask...)
	}
	m.receiveCheckQuorum(m.self.Node, &msg)
}

func (m *Membership) isGrantor() bool {
	return slices.ContainsFunc(m.hardState.Epoch.GrantorSets, func(set GrantorSet) bool {
		return slices.Contains(set.Grantors, m.self.Node)
	})
}

// receiveCheckQuorum responds to a grantor, unless this node may already have helped to replace it.
func (m *Membership) receiveCheckQuorum(from store.NodeID, msg *Message) {
	switch {
	case msg.Number <= m.hardState.Epoch.Number:
		m.repeatEpoch(from)
		return
	case m.hardState.Value.Number >= msg.Number || m.RejectsWrites(from):
		return
	}
	m.markSeen(from)
	reply := Message{Step: QuorumAck, Number: msg.Number, Ballot: msg.Ballot, Timestamp: msg.Timestamp}
	if from == m.self.Node {
		m.receiveQuorumAck(from, &reply)
		return
	}
	m.send(reply, from)
}

func (m *Membership) receiveQuorumAck(from store.NodeID, msg *Message) {
	q := &m.quorum
	requestedAt := clock.Reading{Wall: msg.Timestamp.Wall, Mono: time.Duration(msg.Ballot.Round - q.nonce)}
	sentByThisProcess := m.startedAt <= requestedAt.Mono && requestedAt.Mono <= m.now
	outdated := requestedAt.Mono < q.answered[from].Mono
	if q.answered == nil || !m.hardState.Epoch.hasMember(from) || !sentByThisProcess || outdated {
		return
	}
	q.answered[from] = requestedAt
	if q.since.Mono < q.round || q.since.Wall == 0 {
		m.countQuorum()
	}
}

// countQuorum updates the time since which a majority has responded.
func (m *Membership) countQuorum() {
	q := &m.quorum
	e := &m.hardState.Epoch
	if len(q.answered) < e.majority() { // answered contains only members
		return
	}
	requestedAt := make([]clock.Reading, 0, len(q.answered))
	for _, member := range e.Members {
		if at, answered := q.answered[member.Node]; answered {
			requestedAt = append(requestedAt, at)
		}
	}
	slices.SortStableFunc(requestedAt, func(a, b clock.Reading) int { return cmp.Compare(b.Mono, a.Mono) }) // newest first
	q.since = requestedAt[e.majority()-1]
	m.hardState.QuorumAt = q.since.Wall
	m.dirty = true
	if q.since.Mono >= q.round {
		q.round = q.since.Mono + m.cfg.Horizon/quorumRounds
		q.due = q.round
	}
}

// resetQuorum recounts the responses for the members of a new epoch, and asks those that have not
// responded.
func (m *Membership) resetQuorum() {
	q := &m.quorum
	maps.DeleteFunc(q.answered, func(id store.NodeID, _ clock.Reading) bool { return !m.hardState.Epoch.hasMember(id) })
	q.since = clock.Reading{}
	q.round = m.startedAt
	q.due = m.now
	m.hardState.QuorumAt = 0
	m.countQuorum()
}
