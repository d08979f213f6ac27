package lease_test

import (
	"testing"
	"time"

	"hearsay/gossip/lease"
	"hearsay/store"
)

// twoNodes is a region whose messages take no time. a has rounds, and b only answers.
type twoNodes struct {
	a, b *lease.Group
	deaf bool // b receives nothing
}

func newTwoNodes(grantors ...store.NodeID) *twoNodes {
	newGroup := func(id store.NodeID) *lease.Group {
		holders := lease.HolderSet{ID: lease.ID{Number: 1}, Nodes: []store.NodeID{"a", "b"}}
		g := lease.New(id, lease.DefaultConfig(), lease.HardState{Holders: holders}, at(0), zeroRand)
		g.Configure(1, holders.Nodes, grantors)
		return g
	}
	return &twoNodes{a: newGroup("a"), b: newGroup("b")}
}

// round runs a round of a, and returns its request and the reply, or nil.
func (p *twoNodes) round(now, interval time.Duration) (request, reply *lease.Message) {
	deliver := func(from, to *lease.Group, fromID, toID store.NodeID) (last *lease.Message) {
		for _, e := range from.TakeMessages(nil, coversNothing) {
			if e.To == toID {
				last = &e.Message
				if !p.deaf {
					to.Receive(at(now), fromID, last)
				}
			}
		}
		return last
	}
	p.b.Tick(at(now))
	deliver(p.b, p.a, "b", "a")
	p.a.BeginRound(now, interval)
	p.a.Tick(at(now))
	request = deliver(p.a, p.b, "a", "b")
	reply = deliver(p.b, p.a, "b", "a")
	p.a.TakeMessages(nil, coversNothing)
	return request, reply
}

const roundInterval = 200 * time.Millisecond

func TestRenewalsShareTheStepOfARound(t *testing.T) {
	p := newTwoNodes("a", "b")
	if request, _ := p.round(0, roundInterval); request.CanWait {
		t.Error("the request of a node without a lease can wait")
	}
	for now := roundInterval; now < 3*time.Second; now += roundInterval {
		request, reply := p.round(now, roundInterval)
		if request == nil || !request.CanWait || !reply.CanWait {
			t.Fatalf("at %v the request is %+v and the reply %+v, want two that can wait", now, request, reply)
		}
		if next := p.a.NextTick(); next < now+roundInterval {
			t.Fatalf("at %v the next tick is at %v, before the next round", now, next)
		}
	}
}

func TestRenewalOfALeaseNearItsEndCannotWait(t *testing.T) {
	p := newTwoNodes("a", "b")
	p.round(0, roundInterval)
	p.deaf = true
	for i, want := range []bool{true, true, false} {
		now := time.Duration(i+1) * roundInterval
		if request, _ := p.round(now, roundInterval); request.CanWait != want {
			t.Errorf("%v after the last grant, the request is %+v, want CanWait = %t", now, request, want)
		}
	}
}

func TestRenewalsCannotWaitForLongRoundsOrATiebreaker(t *testing.T) {
	for name, tt := range map[string]struct {
		nodes    *twoNodes
		interval time.Duration
	}{
		"long rounds":  {newTwoNodes("a", "b"), roundInterval + time.Millisecond},
		"a tiebreaker": {newTwoNodes("a", "b", "far"), roundInterval},
	} {
		tt.nodes.round(0, tt.interval)
		tt.nodes.round(tt.interval, tt.interval)
		if request, _ := tt.nodes.round(3*tt.interval, tt.interval); request == nil || request.CanWait {
			t.Errorf("with %s, the request is %+v, want one that cannot wait", name, request)
		}
	}
}
