package gossip_test

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// lastVia returns how the last log batch came to s.
func (s *site) lastVia(t *testing.T) gossip.Via {
	t.Helper()
	if len(s.replica.vias) == 0 {
		t.Fatalf("no log batch came to %s", s.peer.ID)
	}
	return s.replica.vias[len(s.replica.vias)-1]
}

func TestBatchesHaveVia(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "b1", "b2")
	a := n.sites[0]
	relay := relayOf(n, a)
	other := n.site("b1")
	if relay == other {
		other = n.site("b2")
	}
	if got, want := n.site("a2").lastVia(t), (gossip.Via{From: "a1", Path: gossip.PathFresh}); got != want {
		t.Errorf("in the writer's region, the batch arrived as %+v, want %+v", got, want)
	}
	if got, want := relay.lastVia(t), (gossip.Via{From: "a1", Path: gossip.PathFresh}); got != want {
		t.Errorf("at the relay, the batch arrived as %+v, want %+v", got, want)
	}
	if got, want := other.lastVia(t), (gossip.Via{From: relay.peer.ID, Path: gossip.PathRelay}); got != want {
		t.Errorf("in the relay's region, the batch arrived as %+v, want %+v", got, want)
	}

	a2 := n.site("a2")
	n.lose = func(from, to store.NodeID, m gossip.Message) bool { return to == "a2" && isLogBatch(m) }
	n.write(a, "lost", 10)
	n.settle()
	n.lose = nil
	n.write(a, "ahead", 10)
	n.settle()
	var ahead bool
	for _, via := range a2.replica.vias {
		ahead = ahead || (via.OutOfOrder && via.Path == gossip.PathFresh)
	}
	if !ahead {
		t.Errorf("batches arrived at a2 as %+v, want one push above the gap", a2.replica.vias)
	}
	n.run(time.Second)
	n.covers(a2, a.origin, 3)
	if got := a2.lastVia(t); got.Path != gossip.PathPull || got.OutOfOrder {
		t.Errorf("the lost write arrived at a2 as %+v, want it pulled", got)
	}
}
