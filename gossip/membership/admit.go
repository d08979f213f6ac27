package membership

import (
	"cmp"
	"slices"
	"time"

	"hearsay/store"
)

// requestJoin asks the last proposer first, so that newcomers do not make members compete.
func (r *Membership) requestJoin(peers []store.NodeID) {
	members := slices.DeleteFunc(slices.Clone(peers), func(id store.NodeID) bool { return !r.hardState.Epoch.hasMember(id) })
	if len(members) == 0 {
		r.due = never // until ObservePeer
		return
	}
	proposer := r.hardState.Epoch.Proposer
	if r.lastAsked == proposer || !slices.Contains(members, proposer) {
		proposer = members[r.rand("sponsor", uint64(r.now), 0)%uint64(len(members))]
	}
	r.lastAsked = proposer
	r.send(Message{Step: JoinRequest, Newcomer: r.self}, proposer)
	r.due = r.now + r.retryDelay()
}

func (r *Membership) receiveJoinRequest(from store.NodeID, m *Message) {
	if !r.IsMember() {
		return
	}
	if r.hardState.Epoch.hasMember(from) {
		r.send(Message{Step: Decided, Value: r.hardState.Epoch}, from)
		return
	}
	if _, removed := r.hardState.Epoch.findRemoved(from); removed {
		return // it learns that, and starts as a new node
	}
	i, waits := r.findNewcomer(from)
	if !waits {
		if len(r.hardState.Epoch.Members)+len(r.newcomers) >= r.cfg.MaxMembers {
			return
		}
		r.newcomers = slices.Insert(r.newcomers, i, newcomer{})
	}
	r.newcomers[i] = newcomer{m.Newcomer, r.now}
	r.newcomers[i].Node = from
	r.lastSeen[from] = r.now
	r.tickSoon()
}

// tickSoon makes Tick run earlier if members should change. Any other ballot would only compete.
func (r *Membership) tickSoon() {
	if (r.proposal == nil || r.mayPropose(r.proposal)) && r.wantsNewEpoch() {
		r.due = min(r.due, r.now+r.cfg.BatchDelay)
	}
}

// newcomer asks one member after another to join. Only the last one admits it, because several
// ballots would compete.
type newcomer struct {
	Member
	askedAt time.Duration // Reading.Mono
}

func (r *Membership) findNewcomer(id store.NodeID) (int, bool) {
	return slices.BinarySearchFunc(r.newcomers, id, func(m newcomer, id store.NodeID) int { return cmp.Compare(m.Node, id) })
}

// admissible returns the newcomers that are up, with free names and clocks that agree.
func (r *Membership) admissible(removals []store.NodeID) []Member {
	if len(r.newcomers) == 0 {
		return nil
	}
	members := without(r.hardState.Epoch.Members, removals)
	var admit []Member
	for _, n := range r.newcomers {
		taken := func(m Member) bool { return m.Node == n.Node || n.replaces(m) }
		if !r.silent(n.Node) && r.owner.ClocksAgree(n.Node) && !slices.ContainsFunc(members, taken) && !slices.ContainsFunc(admit, taken) {
			admit = append(admit, n.Member)
		}
	}
	return admit
}

// Namesake returns the member whose place m would take. While it is up, m cannot join.
func (e *Epoch) Namesake(m Member) (Member, bool) {
	i := slices.IndexFunc(e.Members, func(o Member) bool { return o.Node != m.Node && m.replaces(o) })
	if i < 0 {
		return Member{}, false
	}
	return e.Members[i], true
}

func (m Member) replaces(o Member) bool {
	return m.Name != "" && m.Name == o.Name && m.Region == o.Region
}
