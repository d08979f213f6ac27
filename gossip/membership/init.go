package membership

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"hearsay/store"
)

// This file creates a cluster.
//
// A node creates a cluster only when an operator asks it to, and only after it has claimed itself
// and a set of other nodes. A node grants one claim at a time and keeps the grant on disk, so two
// attempts that have a node in common cannot both succeed.
//
// A grant never expires, because the claimant may have created the cluster just before it became
// unreachable. The claimed node instead repeats its grant until the claimant responds, either with
// the cluster or with a release. These grants have nothing to do with leases.

var (
	// ErrClusterExists is the result of Init if the node belongs to a cluster, or learns of one.
	ErrClusterExists = errors.New("the cluster already exists")
	// ErrInit is wrapped by the result of Init if no cluster was created. Init may be repeated.
	ErrInit = errors.New("no cluster was created")
	// ErrUnanswered is wrapped together with ErrInit if a node has not responded to its claim.
	ErrUnanswered = errors.New("no response")
)

// claimInterval is the time after which claims and grants are sent again.
const claimInterval = 200 * time.Millisecond

// An initAttempt tracks a call of Init until InitResult reports its outcome.
type initAttempt struct {
	nodes    []store.NodeID // the other nodes, which must each agree to this attempt and no other (a claim)
	deadline time.Duration
	// claim identifies the current round of claims, and is zero between rounds. A round ends
	// permanently when it yields to a rival, and the next one starts no earlier than nextRound.
	claim     Ballot
	nextRound time.Duration
	granted   []store.NodeID // the nodes that have granted the claim of this round
	rival     store.NodeID   // the last node whose competing Init blocked this one, if any

	done   bool
	result error
}

// Init starts to create a cluster with this node as its only member, provided that all of nodes
// grant a claim within Config.InitTimeout. InitResult reports the outcome. Init must not be called
// again before then.
func (m *Membership) Init(now time.Duration, nodes []store.NodeID) {
	m.advanceTo(now)
	others := slices.Compact(slices.Sorted(slices.Values(nodes)))
	others = slices.DeleteFunc(others, func(id store.NodeID) bool { return id == m.self.Node })
	m.init = &initAttempt{nodes: others, deadline: now + m.cfg.InitTimeout}
	if m.hardState.Epoch.Number > 0 {
		m.finishInit(ErrClusterExists)
		return
	}
	m.due = now
}

// InitResult reports, once, that Init has ended. The error is nil if this node created the cluster.
// Otherwise it is ErrClusterExists or wraps ErrInit.
func (m *Membership) InitResult() (done bool, err error) {
	attempt := m.init
	if attempt == nil || !attempt.done {
		return false, nil
	}
	m.init = nil
	return true, attempt.result
}

// Bootstrap creates a cluster of the given members without claiming any node. It does nothing if
// this node already knows a cluster. If no members are given, this node is the only one. Nodes that
// bootstrap together must pass the same members, sorted by node.
func (m *Membership) Bootstrap(members ...Member) {
	if m.hardState.Epoch.Number > 0 {
		return
	}
	if len(members) == 0 {
		self := m.self
		self.Since = m.owner.NextTimestamp()
		members = []Member{self}
	}
	e := Epoch{Number: 1, Cluster: nonceOf(members), Members: members, Proposer: members[0].Node}
	e.setGrantors(&Epoch{}, &proposal{})
	m.adopt(e)
}

// nonceOf derives a cluster identity from the members alone, so that nodes which bootstrap together
// get the same one.
func nonceOf(members []Member) uint64 {
	h := fnv.New64a()
	for _, member := range members {
		h.Write([]byte(member.Node))
		h.Write([]byte(member.Since.String()))
	}
	return max(1, h.Sum64())
}

// ownClaim returns the claim of this node's current round, or zero.
func (m *Membership) ownClaim() Ballot {
	if m.init == nil {
		return Ballot{}
	}
	return m.init.claim
}

// tickInit is Tick for a node that knows no cluster.
func (m *Membership) tickInit() {
	m.due = never
	held := m.hardState.Claim
	if held != (Ballot{}) {
		m.send(Message{Step: ClaimGranted, Ballot: held}, held.Node)
		m.due = m.now + claimInterval
	}
	attempt := m.init
	if attempt == nil || attempt.done {
		return
	}
	m.due = m.now + claimInterval
	switch {
	case m.now >= attempt.deadline:
		m.finishInit(attempt.failure())
		return
	case held != (Ballot{}):
		attempt.rival = held.Node
		return
	case m.now < attempt.nextRound:
		return
	case attempt.claim == (Ballot{}):
		attempt.claim = Ballot{Round: m.rand("claim", uint64(m.owner.Wall()), uint64(m.now)), Node: m.self.Node}
	}
	if missing := attempt.missing(); len(missing) > 0 {
		m.send(Message{Step: Claim, Ballot: attempt.claim}, missing...)
	}
	m.createIfGranted()
}

// missing returns the nodes that have not granted the claim of this round.
func (attempt *initAttempt) missing() []store.NodeID {
	return slices.DeleteFunc(slices.Clone(attempt.nodes), func(id store.NodeID) bool { return slices.Contains(attempt.granted, id) })
}

// failure returns the result of an attempt that has timed out.
func (attempt *initAttempt) failure() error {
	if attempt.rival != "" {
		return fmt.Errorf("%w: an init on node %s has claimed some of the nodes, and may have created the cluster: "+
			"try again, and start that node if it is down; if its disk is lost, restart the waiting nodes on empty directories",
			ErrInit, attempt.rival)
	}
	return fmt.Errorf("%w: %w from node %v", ErrInit, ErrUnanswered, attempt.missing())
}

func (m *Membership) createIfGranted() {
	if len(m.init.missing()) == 0 {
		m.finishInit(nil)
		m.Bootstrap()
	}
}

// finishInit ends the attempt, if there is one. The nodes that granted its claim are told when they
// next repeat their grants.
func (m *Membership) finishInit(result error) {
	if attempt := m.init; attempt != nil && !attempt.done {
		*attempt = initAttempt{done: true, result: result}
	}
}

// yieldTo ends the current round of claims if rival has priority, that is, a lower ID. Otherwise
// two attempts could deadlock, each holding a node that the other one needs.
func (m *Membership) yieldTo(rival store.NodeID) {
	attempt := m.init
	if rival != m.self.Node {
		attempt.rival = rival
	}
	if rival < m.self.Node {
		attempt.claim = Ballot{}
		attempt.granted = nil
		attempt.nextRound = m.now + m.cfg.RetryTimeout
	}
}

// receiveClaimStep handles the four messages about claims.
func (m *Membership) receiveClaimStep(from store.NodeID, msg *Message) {
	if m.hardState.Epoch.Number > 0 {
		m.AnnounceEpoch(from)
		return
	}
	current := msg.Ballot != (Ballot{}) && msg.Ballot == m.ownClaim()
	switch {
	case msg.Step == Claim && msg.Ballot.Node == from:
		m.receiveClaim(from, msg.Ballot)
	case msg.Step == ClaimGranted && current:
		m.init.granted = insert(m.init.granted, from)
		m.createIfGranted()
	case msg.Step == ClaimGranted:
		m.send(Message{Step: ClaimReleased, Ballot: msg.Ballot}, from)
	case msg.Step == ClaimRefused && current:
		m.yieldTo(msg.Accepted.Node)
	case msg.Step == ClaimReleased && msg.Ballot == m.hardState.Claim && msg.Ballot.Node == from:
		m.hardState.Claim = Ballot{}
		m.dirty = true
	}
}

func (m *Membership) receiveClaim(from store.NodeID, claim Ballot) {
	if m.ownClaim() != (Ballot{}) {
		m.yieldTo(from)
	}
	holder := m.ownClaim()
	if holder == (Ballot{}) {
		holder = m.hardState.Claim
	}
	if holder != (Ballot{}) && holder != claim {
		m.send(Message{Step: ClaimRefused, Ballot: claim, Accepted: holder}, from)
		return
	}
	m.hardState.Claim = claim
	m.dirty = true
	m.due = m.now // tickInit sends the grant
}
