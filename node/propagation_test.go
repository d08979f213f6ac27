package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/node"
	"hearsay/store/memstore"
)

// A boundWatcher records a node's events about its propagation bound.
type boundWatcher struct {
	*node.Node
	events []string
}

func newBoundWatcher(t *testing.T, bootstrap bool) *boundWatcher {
	t.Helper()
	w := &boundWatcher{}
	cfg := config("a")
	cfg.Bootstrap = bootstrap
	cfg.PropagationBound = 10 * time.Second
	cfg.Observe = func(e node.Event) {
		switch e := e.(type) {
		case node.PropagationBoundExceeded:
			w.events = append(w.events, fmt.Sprintf("exceeded %v by %s", e.Bound, e.Laggard))
		case node.PropagationBoundMet:
			w.events = append(w.events, fmt.Sprintf("met after %v", e.After))
		}
	}
	n, err := node.New(cfg, memstore.New())
	if err != nil {
		t.Fatalf("New: %v", err)
	}
	w.Node = n
	return w
}

// step runs a step at s seconds after the epoch. It checks the events so far,
// and the time since which the bound has been exceeded.
func (w *boundWatcher) step(t *testing.T, s, late int64, events string) {
	t.Helper()
	w.Prepare(at(s), nil)
	flush(t, w.Node)
	if got := strings.Join(w.events, ", "); got != events {
		t.Errorf("by second %d the events are %q, want %q", s, got, events)
	}
	if got := w.Progress().LateSince; got != late*second {
		t.Errorf("at second %d late since second %v, want %d", s, time.Duration(got).Seconds(), late)
	}
}

// admitMember adds b to the cluster of a, and returns the number of the new
// epoch.
func (w *boundWatcher) admitMember(t *testing.T, s int64) uint64 {
	t.Helper()
	w.Apply(at(s), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	join := membership.Message{Step: membership.JoinRequest, Newcomer: membership.Member{Node: "b", Region: "r"}}
	w.Apply(at(s), node.Received{From: "b", Message: &gossip.MembershipMessage{Message: join}})
	w.Prepare(at(s+1), nil)
	flush(t, w.Node)
	p := w.Progress()
	if len(p.Members) != 2 {
		t.Fatalf("members are %v, want a and b", p.Members)
	}
	return p.Epoch
}

// statusClosing returns a status in which b, which writes nothing and knows nothing of a, closes second s.
func statusClosing(epoch uint64, s int64) *gossip.Status {
	closed := &progress.Report{Closed: clock.Timestamp{Wall: s * second}, Lags: []byte{0x0f}}
	return &gossip.Status{Hash: gossip.HashVector(nil), Facts: gossip.Facts{Epoch: epoch}, Progress: closed}
}

func TestPropagationBoundEvents(t *testing.T) {
	w := newBoundWatcher(t, true)
	w.step(t, 100, 0, "")
	epoch := w.admitMember(t, 101)
	w.Apply(at(103), node.Received{From: "b", Message: statusClosing(epoch, 103)})
	w.step(t, 103, 0, "")
	w.step(t, 113, 0, "") // at the bound
	w.step(t, 114, 113, "exceeded 10s by b")
	w.step(t, 120, 113, "exceeded 10s by b")
	w.Apply(at(121), node.Received{From: "b", Message: statusClosing(epoch, 121)})
	w.step(t, 121, 0, "exceeded 10s by b, met after 8s")
	w.step(t, 131, 0, "exceeded 10s by b, met after 8s")
	w.step(t, 132, 131, "exceeded 10s by b, met after 8s, exceeded 10s by b")
}

// A node without a cluster does not know its staleness, and exceeds the bound.
func TestUnadmittedNodeExceedsBound(t *testing.T) {
	w := newBoundWatcher(t, false)
	w.step(t, 100, 0, "")
	w.step(t, 110, 0, "")
	w.step(t, 111, 110, "exceeded 10s by ")
}
