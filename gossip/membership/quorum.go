package membership

import (
	"maps"
	"slices"
	"sort"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A grantor that is cut off must stop before the others replace it. So it regularly asks all
// members for a later epoch. It grants nothing without a majority of answers within half the
// horizon. The others replace it after the whole horizon. A member that has reported its silence
// answers it no more.

type quorum struct {
	nonce    uint64                         // drawn, to ignore answers to an earlier process
	answered map[store.NodeID]clock.Reading // when each member was sent what it answered last
	since    clock.Reading                  // a majority has answered requests sent since
	round    time.Duration                  // members without an answer since are asked again
	due      time.Duration
}

// A horizon has quorumRounds rounds. A missing answer is requested again after quorumRetry.
const (
	quorumRounds = 16
	quorumRetry  = 200 * time.Millisecond
)

// HasQuorum reports whether a majority answered within half the horizon. It also checks the wall
// clock, because the monotonic one stops while the machine is suspended.
func (r *Membership) HasQuorum(now clock.Reading) bool {
	since, half := r.quorum.since, r.cfg.Horizon/2
	return since.Wall > 0 && now.Mono-max(since.Mono, r.startedAt) < half && time.Duration(now.Wall-since.Wall).Abs() < half
}

func (r *Membership) checkQuorum(peers func() []store.NodeID) {
	q, now := &r.quorum, clock.Reading{Wall: r.owner.Wall(), Mono: r.now}
	switch {
	case r.now < q.due:
		return
	case !r.isGrantor():
		q.due = never // until the next epoch
		return
	case q.answered == nil:
		q.answered, q.round = map[store.NodeID]clock.Reading{}, r.now
		q.nonce = r.rand("quorum life", uint64(now.Wall), uint64(now.Mono)) >> 1 // so that it never overflows
	}
	q.due = r.now + quorumRetry
	m := Message{Step: CheckQuorum, Number: r.hardState.Epoch.Number + 1, Ballot: Ballot{Round: q.nonce + uint64(now.Mono)}, Timestamp: clock.Timestamp{Wall: now.Wall}}
	var ask []store.NodeID
	for _, id := range peers() {
		if last, answered := q.answered[id]; r.hardState.Epoch.hasMember(id) && (!answered || last.Mono < q.round) {
			ask = append(ask, id)
		}
	}
	if len(ask) > 0 {
		r.send(m, ask...)
	}
	r.receiveCheckQuorum(r.self.Node, &m)
}

func (r *Membership) isGrantor() bool {
	return slices.ContainsFunc(r.hardState.Epoch.GrantorSets, func(g GrantorSet) bool { return slices.Contains(g.Grantors, r.self.Node) })
}

// receiveCheckQuorum answers, unless this node may have helped to replace the grantor.
func (r *Membership) receiveCheckQuorum(from store.NodeID, m *Message) {
	switch {
	case m.Number <= r.hardState.Epoch.Number:
		r.send(Message{Step: Decided, Value: r.hardState.Epoch}, from)
		return
	case r.hardState.Value.Number >= m.Number || r.RejectsWrites(from):
		return
	}
	r.markSeen(from)
	reply := Message{Step: QuorumAck, Number: m.Number, Ballot: m.Ballot, Timestamp: m.Timestamp}
	if from == r.self.Node {
		r.receiveQuorumAck(from, &reply)
		return
	}
	r.send(reply, from)
}

func (r *Membership) receiveQuorumAck(from store.NodeID, m *Message) {
	q := &r.quorum
	requestedAt := clock.Reading{Wall: m.Timestamp.Wall, Mono: time.Duration(m.Ballot.Round - q.nonce)}
	if q.answered == nil || !r.hardState.Epoch.hasMember(from) || requestedAt.Mono < r.startedAt || requestedAt.Mono > r.now || requestedAt.Mono < q.answered[from].Mono {
		return
	}
	q.answered[from] = requestedAt
	if q.since.Mono < q.round || q.since.Wall == 0 {
		r.countQuorum()
	}
}

// countQuorum finds since when a majority has answered.
func (r *Membership) countQuorum() {
	q, e := &r.quorum, &r.hardState.Epoch
	if len(q.answered) < e.majority() { // it has only members
		return
	}
	requestedAt := make([]clock.Reading, 0, len(q.answered))
	for _, m := range e.Members {
		if at, answered := q.answered[m.Node]; answered {
			requestedAt = append(requestedAt, at)
		}
	}
	sort.SliceStable(requestedAt, func(i, j int) bool { return requestedAt[i].Mono > requestedAt[j].Mono })
	q.since = requestedAt[e.majority()-1]
	r.hardState.QuorumAt, r.dirty = q.since.Wall, true
	if q.since.Mono >= q.round {
		q.round = q.since.Mono + r.cfg.Horizon/quorumRounds
		q.due = q.round
	}
}

// resetQuorum counts the members of a new epoch, and asks those that have not answered.
func (r *Membership) resetQuorum() {
	q := &r.quorum
	maps.DeleteFunc(q.answered, func(id store.NodeID, _ clock.Reading) bool { return !r.hardState.Epoch.hasMember(id) })
	q.since, q.round, q.due = clock.Reading{}, r.startedAt, r.now
	r.hardState.QuorumAt = 0
	r.countQuorum()
}
