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
// A node creates a cluster only when an operator asks it to, and only after it has claimed itself and
// a set of other nodes. A node grants one claim at a time and keeps the grant on disk, so two attempts
// that have a node in common cannot both succeed.
//
// A grant never expires, because the claimant may have created the cluster just before it became
// unreachable. The grantor instead repeats the grant until the claimant responds, either with the
// cluster or with a release.

var (
	// ErrClusterExists is the result of Init if the node belongs to a cluster, or learns of one.
	ErrClusterExists = errors.New("the cluster already exists")
	// ErrInit is wrapped by the result of Init if no cluster was created. Init may be repeated.
	ErrInit = errors.New("no cluster was created")
)

// claimInterval is the time after which claims and grants are sent again.
const claimInterval = 200 * time.Millisecond

// An initAttempt is a call of Init that has no result yet, or whose result was not collected.
type initAttempt struct {
	nodes    []store.NodeID // to be claimed, without this node
	deadline time.Duration
	// claim identifies the present round of claims, and is zero between rounds. A round ends
	// permanently when it yields to a rival, and the next one starts no earlier than nextRound.
	claim     Ballot
	nextRound time.Duration
	granted   []store.NodeID // in this round
	rival     store.NodeID   // the last claimant that was in the way, if any

	done   bool
	result error
}

// Init starts to create a cluster with this node as its only member, provided that all of nodes grant
// a claim within Config.InitTimeout. InitResult reports the outcome. Init must not be called again
// before then.
func (r *Membership) Init(now time.Duration, nodes []store.NodeID) {
	r.advanceTo(now)
	others := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(nodes))), func(id store.NodeID) bool { return id == r.self.Node })
	r.init = &initAttempt{nodes: others, deadline: now + r.cfg.InitTimeout}
	if r.hardState.Epoch.Number > 0 {
		r.finishInit(ErrClusterExists)
		return
	}
	r.due = now
}

// InitResult reports, once, that Init has ended. The error is nil if this node created the cluster.
// Otherwise it is ErrClusterExists or wraps ErrInit.
func (r *Membership) InitResult() (done bool, err error) {
	a := r.init
	if a == nil || !a.done {
		return false, nil
	}
	r.init = nil
	return true, a.result
}

// Bootstrap creates a cluster of members without claiming anything, unless this node knows a cluster.
// Without members, this node is the only one. Nodes that bootstrap together pass equal members, sorted
// by node.
func (r *Membership) Bootstrap(members ...Member) {
	if r.hardState.Epoch.Number > 0 {
		return
	}
	if len(members) == 0 {
		self := r.self
		self.Since = r.owner.NextTimestamp()
		members = []Member{self}
	}
	e := Epoch{Number: 1, Cluster: nonceOf(members), Members: members, Proposer: members[0].Node}
	e.setGrantors(&Epoch{}, &proposal{}, 0)
	r.adopt(e)
}

// nonceOf depends on members only, so nodes that bootstrap together get the same nonce.
func nonceOf(members []Member) uint64 {
	h := fnv.New64a()
	for _, m := range members {
		h.Write([]byte(m.Node))
		h.Write([]byte(m.Since.String()))
	}
	return max(1, h.Sum64())
}

// ownClaim returns the claim of this node's present round, or zero.
func (r *Membership) ownClaim() Ballot {
	if r.init == nil {
		return Ballot{}
	}
	return r.init.claim
}

// tickInit is Tick for a node that knows no cluster.
func (r *Membership) tickInit() {
	r.due = never
	held := r.hardState.Claim
	if held != (Ballot{}) {
		r.send(Message{Step: ClaimGranted, Ballot: held}, held.Node)
		r.due = r.now + claimInterval
	}
	a := r.init
	if a == nil || a.done {
		return
	}
	r.due = r.now + claimInterval
	switch {
	case r.now >= a.deadline:
		r.finishInit(a.failure())
		return
	case held != (Ballot{}):
		a.rival = held.Node
		return
	case r.now < a.nextRound:
		return
	case a.claim == (Ballot{}):
		a.claim = Ballot{Round: r.rand("claim", uint64(r.owner.Wall()), uint64(r.now)), Node: r.self.Node}
	}
	if missing := a.missing(); len(missing) > 0 {
		r.send(Message{Step: Claim, Ballot: a.claim}, missing...)
	}
	r.createIfGranted()
}

func (a *initAttempt) missing() []store.NodeID {
	return slices.DeleteFunc(slices.Clone(a.nodes), func(id store.NodeID) bool { return slices.Contains(a.granted, id) })
}

func (a *initAttempt) failure() error {
	if a.rival != "" {
		return fmt.Errorf("%w: an init on node %s has claimed some of the nodes, and may have created the cluster: "+
			"try again, and start that node if it is down; if its disk is lost, restart the waiting nodes on empty directories", ErrInit, a.rival)
	}
	return fmt.Errorf("%w: no response from node %v: check that all nodes reach each other's peer ports", ErrInit, a.missing())
}

func (r *Membership) createIfGranted() {
	if len(r.init.missing()) == 0 {
		r.finishInit(nil)
		r.Bootstrap()
	}
}

// finishInit ends the attempt, if there is one. The grantors learn of that when they repeat their grants.
func (r *Membership) finishInit(result error) {
	if a := r.init; a != nil && !a.done {
		*a = initAttempt{done: true, result: result}
	}
}

// yieldTo ends the present round of claims if rival has priority, which the smaller id has. Otherwise
// two attempts could each hold a node that the other one needs.
func (r *Membership) yieldTo(rival store.NodeID) {
	a := r.init
	if rival != r.self.Node {
		a.rival = rival
	}
	if rival < r.self.Node {
		a.claim, a.granted, a.nextRound = Ballot{}, nil, r.now+r.cfg.RetryTimeout
	}
}

// receiveClaimStep handles the four messages about claims.
func (r *Membership) receiveClaimStep(from store.NodeID, m *Message) {
	if r.hardState.Epoch.Number > 0 {
		r.AnnounceEpoch(from)
		return
	}
	current := m.Ballot != (Ballot{}) && m.Ballot == r.ownClaim()
	switch {
	case m.Step == Claim && m.Ballot.Node == from:
		r.receiveClaim(from, m.Ballot)
	case m.Step == ClaimGranted && current:
		r.init.granted = insert(r.init.granted, from)
		r.createIfGranted()
	case m.Step == ClaimGranted:
		r.send(Message{Step: ClaimReleased, Ballot: m.Ballot}, from)
	case m.Step == ClaimRefused && current:
		r.yieldTo(m.Accepted.Node)
	case m.Step == ClaimReleased && m.Ballot == r.hardState.Claim && m.Ballot.Node == from:
		r.hardState.Claim, r.dirty = Ballot{}, true
	}
}

func (r *Membership) receiveClaim(from store.NodeID, claim Ballot) {
	if r.ownClaim() != (Ballot{}) {
		r.yieldTo(from)
	}
	holder := r.ownClaim()
	if holder == (Ballot{}) {
		holder = r.hardState.Claim
	}
	if holder != (Ballot{}) && holder != claim {
		r.send(Message{Step: ClaimRefused, Ballot: claim, Accepted: holder}, from)
		return
	}
	r.hardState.Claim, r.dirty = claim, true
	r.due = r.now // tickInit sends the grant
}
