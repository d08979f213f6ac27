package gossip_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// batchesFrom returns the receivers of the log batches that from has sent, in order.
func batchesFrom(n *net, from store.NodeID) []store.NodeID {
	var to []store.NodeID
	for _, m := range n.sent {
		if m.From == from && isLogBatch(m.Message) {
			to = append(to, m.To)
		}
	}
	return to
}

// inRegion returns those of ids that are in the region of that name.
func inRegion(ids []store.NodeID, name string) []store.NodeID {
	var in []store.NodeID
	for _, id := range ids {
		if regionOf(id) == name {
			in = append(in, id)
		}
	}
	return in
}

// relayOf makes the site a write a key, and returns the site that relayed the write in region b.
func relayOf(n *net, a *site) *site {
	n.t.Helper()
	n.sent = nil
	n.write(a, "first", 10)
	n.settle()
	to := inRegion(batchesFrom(n, a.peer.ID), "b")
	if len(to) != 1 {
		n.t.Fatalf("%s sent batches to %v of region b, want to one relay", a.peer.ID, to)
	}
	return n.site(to[0])
}

func TestBatchCrossesOnceToEachRegion(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "b1", "b2", "b3", "c1", "c2", "c3")
	a := n.sites[0]
	n.sent = nil
	n.write(a, "k", 10)
	n.settle()
	n.checkCoveredByAll(a.origin, 1)
	to := batchesFrom(n, "a1")
	if len(to) != 3 || !slices.Contains(to, "a2") {
		t.Fatalf("a1 sent batches to %v, want to a2, one of region b and one of region c", to)
	}
	for _, region := range []string{"b", "c"} {
		relay := inRegion(to, region)
		if len(relay) != 1 {
			t.Fatalf("a1 sent batches to %v of region %s, want to one", relay, region)
		}
		if forwarded := batchesFrom(n, relay[0]); len(forwarded) != 2 || len(inRegion(forwarded, region)) != 2 {
			t.Errorf("%s forwarded the batch to %v, want to the other two nodes of region %s", relay[0], forwarded, region)
		}
	}
	if got := batchesFrom(n, "a2"); len(got) != 0 {
		t.Errorf("a2 forwarded a batch from its own region to %v, want no forwarding", got)
	}
	if got := a.replica.count("wan_batch_sent"); got != 2 {
		t.Errorf("a1 counted %d batches to other regions, want 2", got)
	}
}

func TestWritersShareRelays(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3", "a4", "a5", "a6", "a7", "a8", "b1", "b2", "b3", "b4")
	writers := map[store.NodeID]int{}
	for _, a := range n.sites[:8] {
		writers[relayOf(n, a).peer.ID]++
	}
	for relay, count := range writers {
		if count > 5 {
			t.Errorf("%s relays for %d of 8 writers, want the load shared by 4: %v", relay, count, writers)
		}
	}
}

func TestRelayStaysWhenAnotherNodeJoins(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3", "a4", "a5", "a6", "b1", "b2", "b3")
	before := map[store.NodeID]store.NodeID{}
	for _, a := range n.sites[:6] {
		before[a.peer.ID] = relayOf(n, a).peer.ID
	}
	n.join("b4")
	n.settle()
	for _, a := range n.sites[:6] {
		if now := relayOf(n, a).peer.ID; now != before[a.peer.ID] && now != "b4" {
			t.Errorf("relay of %s went from %s to %s when b4 joined, want it unchanged or b4", a.peer.ID, before[a.peer.ID], now)
		}
	}
}

// relayTimeout returns how long a writer waits for a relay that is oneWay away; see Config.Hedge.
func relayTimeout(cfg gossip.Config, oneWay time.Duration) time.Duration {
	roundTrip := 2 * oneWay
	return roundTrip*3/2 + cfg.Hedge
}

// otherThan returns the first site of region b that is not the relay.
func otherThan(n *net, relay *site) *site {
	if relay.peer.ID == "b1" {
		return n.site("b2")
	}
	return n.site("b1")
}

func TestSilentRelayIsHedged(t *testing.T) {
	cfg := gossip.DefaultConfig()
	n := newNet(t, cfg)
	const oneWay = 50 * time.Millisecond
	n.delay = wanDelay(oneWay)
	n.form("a1", "b1", "b2", "b3")
	n.run(time.Second) // pings measure the round trip
	a := n.sites[0]
	n.sent = nil
	n.write(a, "k", 10)
	n.settle()
	n.run(time.Second)
	silent := n.site(batchesFrom(n, "a1")[0])
	n.lose = isolate(silent.peer.ID)
	n.sent = nil
	n.write(a, "k", 10)
	n.settle()
	n.run(relayTimeout(cfg, oneWay) - timeStep)
	if got := batchesFrom(n, "a1"); len(got) != 1 {
		t.Fatalf("batches went to %v before the relay timed out, want only to the relay", got)
	}
	n.run(2*timeStep + oneWay)
	for _, s := range n.sites[1:] {
		if s != silent {
			n.checkCovered(s, a.origin, 2)
		}
	}
	n.checkEvents(a, "relay_timed_out", 1)
	n.checkEvents(a, "wan_hedge_sent", 1)

	// No write waits for that relay again while it is silent.
	n.sent = nil
	n.write(a, "k", 10)
	n.settle()
	n.run(oneWay)
	if got := batchesFrom(n, "a1"); len(got) != 1 || got[0] == silent.peer.ID {
		t.Errorf("after %s timed out, batches went to %v, want to one other node", silent.peer.ID, got)
	}

	n.lose = nil
	n.run(2 * time.Second)
	n.checkCovered(silent, a.origin, 3)
	n.sent = nil
	n.write(a, "k", 10)
	n.settle()
	if got := batchesFrom(n, "a1"); !slices.Equal(got, []store.NodeID{silent.peer.ID}) {
		t.Errorf("with %s back, batches went to %v, want only to that node, as before", silent.peer.ID, got)
	}
}

// An overloaded relay that makes progress does not time out, because hedges would only add work.
func TestSlowRelayDoesNotTimeOut(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "b2")
	a := n.sites[0]
	answer := 10 * time.Millisecond
	n.delay = func(from, to store.NodeID, m gossip.Message) time.Duration {
		if to == "a1" {
			return answer
		}
		return 0
	}
	for range 40 { // each answer takes longer than the one before
		n.write(a, "k", 10)
		n.settle()
		n.run(10 * time.Millisecond)
		answer += 10 * time.Millisecond
	}
	if got := a.replica.count("relay_timed_out"); got != 0 {
		t.Errorf("%d relays timed out while they confirmed something every 20 ms, want 0", got)
	}
	n.run(time.Second)
	n.checkCoveredByAll(a.origin, 40)
}

func TestNoHedgeForReceivedRows(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	n.delay = wanDelay(400 * time.Millisecond) // the relay's timeout leaves time for a round of statuses
	n.form("a1", "b1", "b2")
	n.run(2 * time.Second)
	a := n.sites[0]
	relay := relayOf(n, a).peer.ID
	n.run(time.Second)
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool { return from == relay && to == "a1" }
	n.write(a, "k", 10)
	n.settle()
	n.run(2 * time.Second) // the other node's status names the write
	n.checkEvents(a, "relay_timed_out", 1)
	n.checkEvents(a, "wan_hedge_sent", 0)
}

func TestRelayDoesNotSendWhatAPeerHas(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "b2", "b3")
	a := n.sites[0]
	relay := relayOf(n, a)
	holder := otherThan(n, relay)
	n.delay = wanDelay(50 * time.Millisecond)
	n.write(a, "k", 10)
	n.settle()
	n.deliver(holder.peer.ID, relay.peer.ID, &gossip.Status{Vector: store.VersionVector{{Origin: a.origin, Seq: 2}}})
	n.sent = nil
	n.run(60 * time.Millisecond)
	if got := batchesFrom(n, relay.peer.ID); len(got) != 1 || got[0] == holder.peer.ID {
		t.Errorf("%s forwarded the batch to %v, want one node other than %s, which has the write", relay.peer.ID, got, holder.peer.ID)
	}
}

func TestDisconnectedRelayIsHedgedAtOnce(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "b2", "b3")
	a := n.sites[0]
	relay := relayOf(n, a)
	n.lose = isolate(relay.peer.ID)
	for i := range 3 {
		n.write(a, fmt.Sprint(i), 10)
		n.settle()
	}
	a.PeerDown(n.now, relay.peer.ID)
	n.settle() // no time passes
	for _, s := range n.sites[1:] {
		if s != relay {
			n.checkCovered(s, a.origin, 4)
		}
	}
	if got := a.replica.count("wan_hedge_sent"); got != 1 {
		t.Errorf("the hedge of 3 batches took %d messages, want 1 because their rows are consecutive", got)
	}
}

// A relay pulls a lost batch for its whole region.
func TestGapAtRelayIsFilledForItsRegion(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "b2", "b3")
	a := n.sites[0]
	relay := relayOf(n, a)
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool { return from == "a1" && isLogBatch(m) }
	n.write(a, "lost", 10)
	n.settle()
	n.lose = nil
	n.sent = nil
	n.write(a, "next", 10)
	n.settle() // no time passes
	n.checkCoveredByAll(a.origin, 3)
	for _, s := range n.sites[1:] {
		want := 0
		if s == relay {
			want = 1
		}
		if got := pulls(n, s.peer.ID); len(got) != want {
			t.Errorf("%s pulled from %v, want %d pulls: %s relays", s.peer.ID, got, want, relay.peer.ID)
		}
	}
}

// After a partition each missing row crosses to a region once, and reaches each node there once.
func TestHealedRegionPullsOnce(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxBatchBytes = 2000
	cfg.MaxWindow = 10_000 // so that catching up takes a while

	n := newNet(t, cfg)
	n.delay = wanDelay(150 * time.Millisecond)
	n.form("a1", "a2", "a3", "b1", "b2", "b3", "b4") // no region needs a tiebreaker
	n.run(2 * time.Second)
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool { return regionOf(from) != regionOf(to) }
	const rows = 100
	for i := range rows {
		for _, a := range n.sites[:2] {
			n.write(a, fmt.Sprint(a.peer.ID, i), 1000)
		}
		n.run(10 * time.Millisecond)
	}
	n.run(time.Second)
	n.lose = nil
	n.sent = nil
	n.run(10 * time.Second)

	var crossed, forwarded int
	for _, m := range n.sent {
		batch, ok := m.Message.(*gossip.LogBatch)
		switch {
		case ok && regionOf(m.From) != regionOf(m.To):
			crossed += len(batch.Rows)
		case ok:
			forwarded += len(batch.Rows)
		}
	}
	for _, a := range n.sites[:2] {
		n.checkCoveredByAll(a.origin, rows)
	}
	if crossed != 2*rows {
		t.Errorf("%d rows crossed to region b, want each of %d once", crossed, 2*rows)
	}
	if want := 3 * 2 * rows; forwarded != want {
		t.Errorf("%d rows were forwarded in region b, want %d: each row once to 3 nodes", forwarded, want)
	}
}

// The relay is silent, and the writer sends no hedge. The other nodes of the region wait for a
// while, and then pull the write themselves.
func TestRegionWithoutItsRelayPullsItself(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.Hedge = time.Hour
	n := newNet(t, cfg, "a1", "b1", "b2", "b3")
	a := n.sites[0]
	relay := relayOf(n, a)
	n.lose = isolate(relay.peer.ID)
	n.write(a, "k", 10)
	n.settle()
	n.run(4 * time.Second) // by then the writer sends its status to another node
	for _, s := range n.sites[1:] {
		if s != relay {
			n.checkCovered(s, a.origin, 2)
		}
	}
}

func TestAnswerNamesOnlyReceivedOrigins(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "b2", "c1")
	for i := range 10 {
		n.write(n.sites[1+i%3], fmt.Sprint(i), 10) // changes other origins at the relay
	}
	n.settle()
	a := n.sites[0]
	n.sent = nil
	n.write(a, "k", 10)
	n.settle()
	answers := 0
	for _, m := range n.sent {
		s, ok := m.Message.(*gossip.Status)
		if !ok {
			continue
		}
		answers++
		if m.To != "a1" {
			t.Errorf("%s sent a status to %s, want only answers to the writer", m.From, m.To)
		}
		if want := (store.VersionVector{{Origin: a.origin, Seq: 1}}); !slices.Equal(s.Vector, want) {
			t.Errorf("%s answered with the vector %v, want only the dot of the batch, %v", m.From, s.Vector, want)
		}
		if s.Full || s.Progress != nil {
			t.Errorf("%s sent %+v, want a short answer", m.From, s)
		}
		if s.RequestFull || s.RequestAnswer {
			t.Errorf("%s sent %+v, want no request", m.From, s)
		}
	}
	if answers != 2 {
		t.Errorf("%d statuses followed a write, want 2: the answers of the relays of regions b and c", answers)
	}
}

func TestRelayKeepsToMaxWindow(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxWindow = 10_000
	n := newNet(t, cfg, "a1", "b1", "b2")
	a := n.sites[0]
	relay := relayOf(n, a)
	slow := otherThan(n, relay)
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool {
		return from == slow.peer.ID || (to == slow.peer.ID && from == "a1")
	}
	n.sent = nil
	const valueSize = 1000
	for i := range 100 {
		n.write(a, fmt.Sprint(i), valueSize)
		n.settle()
	}
	bytes := 0
	for _, m := range n.sent {
		if batch, ok := m.Message.(*gossip.LogBatch); ok && m.To == slow.peer.ID {
			bytes += batch.Size()
		}
	}
	if limit := cfg.MaxWindow + 2*valueSize; bytes > limit || bytes < cfg.MaxWindow/2 {
		t.Errorf("%d bytes were forwarded without a confirmation, want %d to %d", bytes, cfg.MaxWindow/2, limit)
	}
	n.lose = nil
	n.run(2 * time.Second)
	n.checkCoveredByAll(a.origin, 101)
}

func TestRelayedOriginsAreBounded(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxOrigins = 2
	n := newNet(t, cfg, "a1", "a2", "a3", "b1", "b2")
	b := n.site("b1")
	n.lose = func(from, to store.NodeID, m gossip.Message) bool { return regionOf(to) == "a" } // gaps stay
	row := func(seq uint64, o store.Origin) *gossip.LogBatch {
		e := &store.Entry{Key: keyOf(string(o.Node)), Version: store.Version{Origin: o}, Seq: seq}
		return &gossip.LogBatch{Origin: o, From: seq - 1, Rows: []gossip.BatchRow{{}}, Entries: []*store.Entry{e}}
	}
	for _, a := range n.sites[:3] {
		n.deliver(a.peer.ID, "b1", row(2, a.origin)) // row 1 is missing
	}
	n.settle()
	for _, a := range n.sites[:3] {
		n.deliver(a.peer.ID, "b1", row(1, a.origin))
	}
	n.settle()
	// b1 forwarded the rows above each gap at once.
	if got := b.replica.count("batch_relayed") - 3; got != cfg.MaxOrigins {
		t.Errorf("b1 forwarded %d of 3 filled gaps, want %d, the most that it remembers", got, cfg.MaxOrigins)
	}
}

// A relay forwards the rows that it pulls, whatever peer they come from.
func TestRelayForwardsWhatItPulls(t *testing.T) {
	cfg := gossip.DefaultConfig()
	n := newNet(t, cfg, "a1", "a2", "a3", "a4", "b1", "b2", "b3")
	a := n.sites[0]
	relay := relayOf(n, a)
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool { return from == "a1" && regionOf(to) == "b" }
	n.write(a, "k", 10)
	n.settle()
	n.run(cfg.StatusInterval) // another writer with the same relay names the write
	n.sent = nil
	n.run(cfg.Grace)
	n.checkCoveredByAll(a.origin, 2)
	if got := batchesFrom(n, relay.peer.ID); len(got) != 2 {
		t.Errorf("%s forwarded the pulled rows to %v, want to the other two nodes of region b", relay.peer.ID, got)
	}
}

// A pull from a peer that is itself behind ends at the last row that this peer has.
func TestPullFromPeerThatIsBehindDoesNotTimeOut(t *testing.T) {
	cfg := gossip.DefaultConfig()
	n := newNet(t, cfg, "a1", "b1", "b2")
	a := n.sites[0]
	relay := relayOf(n, a)
	behind := otherThan(n, relay)
	n.lose = func(from, to store.NodeID, m gossip.Message) bool { return to == behind.peer.ID && isLogBatch(m) }
	n.write(a, "k", 10)
	n.settle()
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		return (from == "a1" && isLogBatch(m)) || (from == relay.peer.ID && to == "a1")
	}
	n.write(a, "k", 10) // only a has it, and all know that
	n.run(cfg.StatusInterval)
	n.checkCovered(behind, a.origin, 2)
	n.run(cfg.StatusInterval)
	if got := behind.replica.count("pull_timed_out"); got != 0 {
		t.Errorf("%d pulls from %s timed out, want 0: it sent all it had", got, relay.peer.ID)
	}
}

func TestEngineWakesWhenRelayTimesOut(t *testing.T) {
	cfg := gossip.DefaultConfig()
	n := newNet(t, cfg)
	const oneWay = 10 * time.Millisecond
	n.delay = wanDelay(oneWay)
	n.form("a1", "b1", "b2")
	a := n.sites[0]
	relayOf(n, a)
	n.run(2 * oneWay) // the answer measures the round trip
	n.lose = isolate("a1")
	n.write(a, "k", 10)
	n.settle()
	late := n.now.Mono + relayTimeout(cfg, oneWay)
	for n.now.Mono < late {
		next := a.NextTick()
		if next == late {
			return
		}
		n.run(max(next-n.now.Mono, time.Millisecond)) // a status is due first
	}
	t.Errorf("NextTick never returned %v, the time at which the relay times out", late)
}

// A region that was unreachable gets the most recent writes together with the next one. If it
// pulled them in order, they would arrive only after everything else that it missed.
func TestLatestWritesGoFirst(t *testing.T) {
	for _, tt := range []struct {
		name string
		cut  bool // the connection breaks; otherwise the window fills up
	}{
		{"the connection broke", true},
		{"the window was full", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newNet(t, gossip.DefaultConfig(), "a1", "b1")
			a, b := n.sites[0], n.sites[1]
			n.delay = func(_, _ store.NodeID, _ gossip.Message) time.Duration { return time.Second }
			unreachable := true
			n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
				_, pull := m.(*gossip.Pull)
				return pull || unreachable
			}
			if tt.cut {
				a.PeerDown(n.now, "b1")
				b.PeerDown(n.now, "a1")
			}
			for i := range 100 {
				n.write(a, fmt.Sprint(i), 1000)
				n.run(10 * time.Millisecond)
			}
			n.run(3 * time.Second)
			unreachable = false
			if tt.cut {
				n.connect(a)
				n.connect(b)
			}
			n.run(3 * time.Second)
			n.write(a, "next", 1000)
			n.run(2 * time.Second)
			for name, want := range map[string]bool{"50": false, "90": true, "99": true, "next": true} {
				if got := b.replica.entries[keyOf(name)] != nil; got != want {
					t.Errorf("b1 has %s: %v, want %v", name, got, want)
				}
			}
		})
	}
}
