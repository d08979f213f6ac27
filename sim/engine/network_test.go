package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// messages is how many messages a test draws from.
const messages = 10_000

// deliveries draws the deliveries of many messages on l.
func deliveries(n *network, l link) []delivery {
	var all []delivery
	for id := range uint64(messages) {
		all = append(all, n.randomDelivery(l, sim.Mix(id), 0, 0))
	}
	return all
}

func copies(deliveries []delivery) int {
	sum := 0
	for _, d := range deliveries {
		sum += d.copies
	}
	return sum
}

func TestNetworkFaults(t *testing.T) {
	there, back := link{0, 1}, link{1, 0}
	inside := link{1, 3} // within one region
	tests := []struct {
		name        string
		fault       sim.Fault
		link        link
		least, most int // copies that arrive
	}{
		{"none", sim.Fault{Spec: fault.ClockNudge{}}, there, messages, messages},
		{"cut one way, that way", sim.Fault{Spec: fault.NetCut{}, From: []int{0}, To: []int{1}}, there, 0, 0},
		{"cut one way, the other", sim.Fault{Spec: fault.NetCut{}, From: []int{0}, To: []int{1}}, back, messages, messages},
		{"region cut, into it", sim.Fault{Spec: fault.NetIsolate{}, On: []int{1, 3}}, there, 0, 0},
		{"region cut, out of it", sim.Fault{Spec: fault.NetIsolate{}, On: []int{1, 3}}, back, 0, 0},
		{"partition, there", sim.Fault{Spec: fault.NetPartition{}, Groups: [][]int{{0, 2}, {1, 3}}}, there, 0, 0},
		{"partition, back", sim.Fault{Spec: fault.NetPartition{}, Groups: [][]int{{0, 2}, {1, 3}}}, back, 0, 0},
		{"partition, inside", sim.Fault{Spec: fault.NetPartition{}, Groups: [][]int{{0, 2}, {1, 3}}}, inside, messages, messages},
		{"partition of others", sim.Fault{Spec: fault.NetPartition{}, Groups: [][]int{{2}, {1, 3}}}, there, messages, messages},
		{"reset", sim.Fault{Spec: fault.NetReset{}}, there, 0, 0},
		{"region cut, inside", sim.Fault{Spec: fault.NetIsolate{}, On: []int{1, 3}}, inside, messages, messages},
		{"half open, that way", sim.Fault{Spec: fault.NetHalfOpen{}, From: []int{0}, To: []int{1}}, there, 0, 0},
		{"half open, the other", sim.Fault{Spec: fault.NetHalfOpen{}, From: []int{0}, To: []int{1}}, back, messages, messages},
		{"half open at a border, inside", sim.Fault{Spec: fault.NetHalfOpen{}, On: []int{1, 3}}, inside, messages, messages},
		{"half open at a border, across", sim.Fault{Spec: fault.NetHalfOpen{}, On: []int{1, 3}}, back, 0, 0},
		{"loss on another link", sim.Fault{Spec: fault.NetDrop{Probability: 0.1}, From: []int{1}, To: []int{0}}, there, messages, messages},
		{"a tenth lost", sim.Fault{Spec: fault.NetDrop{Probability: 0.1}}, there, messages * 88 / 100, messages * 92 / 100},
		{"a tenth duplicated", sim.Fault{Spec: fault.NetDup{Probability: 0.1}}, there, messages * 108 / 100, messages * 112 / 100},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := &network{Network: newDefaultNetwork(3), seed: 1, regions: []int{0, 1, 2, 1}, faults: []*sim.Fault{&tt.fault}}
			if got := copies(deliveries(n, tt.link)); got < tt.least || got > tt.most {
				t.Errorf("of %d messages %d copies arrive, want %d to %d", messages, got, tt.least, tt.most)
			}
			n.endFault(&tt.fault)
			if got := copies(deliveries(n, tt.link)); got != messages {
				t.Errorf("after the fault %d copies of %d messages arrive", got, messages)
			}
		})
	}
}

// The messages that net.clog holds back arrive when it ends, and net.delay adds to the delay of every message.
func TestLateMessages(t *testing.T) {
	l := link{0, 1}
	n := &network{Network: newDefaultNetwork(3), seed: 1, regions: []int{0, 1}, healAt: time.Hour}
	before := deliveries(n, l)
	n.faults = []*sim.Fault{{Spec: fault.NetClog{}, At: 0, For: 7 * time.Second, On: []int{0}}}
	clogged := deliveries(n, l)
	n.faults = []*sim.Fault{{Spec: fault.NetDelay{By: time.Second, Jitter: 0.1}, From: []int{0}, To: []int{1}}}
	delayed := deliveries(n, l)
	for i, d := range before {
		if got, want := clogged[i].delays[0], d.delays[0]+7*time.Second; got != want {
			t.Fatalf("message %d arrives after %v through a clog of 7 s, want %v", i, got, want)
		}
		if got := delayed[i].delays[0] - d.delays[0]; got < 900*time.Millisecond || got > 1100*time.Millisecond {
			t.Fatalf("message %d is delayed by %v, want 1s ± 10%%", i, got)
		}
	}
	n.faults = []*sim.Fault{{Spec: fault.NetClog{}, At: 0, For: 2 * time.Hour}}
	if got := n.randomDelivery(l, 1, 0, 0).delays[0]; got > time.Hour+time.Second {
		t.Errorf("a clog holds a message for %v, want no longer than until the healing", got)
	}
}

func TestReordering(t *testing.T) {
	overtaken := func(n *network) int {
		count := 0
		var latest time.Duration
		for i, d := range deliveries(n, link{0, 1}) {
			arrival := time.Duration(i)*20*time.Millisecond + d.delays[0]
			if arrival < latest {
				count++
			}
			latest = max(latest, arrival)
		}
		return count
	}
	n := &network{Network: newDefaultNetwork(3), seed: 1, regions: []int{0, 1}}
	baseline := overtaken(n)
	n.faults = []*sim.Fault{{Spec: fault.NetReorder{Probability: 0.2, Window: time.Second}}}
	if got := overtaken(n); got < messages/2 || baseline > messages/10 {
		t.Errorf("of %d messages %d are overtaken, and %d without the fault; want most and few", messages, got, baseline)
	}
}

func TestStreamsKeepOrder(t *testing.T) {
	n := &network{Network: newDefaultNetwork(3), seed: 1, regions: []int{0, 1}, lastArrival: make([]time.Duration, 4)}
	n.faults = []*sim.Fault{{Spec: fault.NetReorder{Probability: 0.2, Window: time.Second}}}
	var last time.Duration
	for i, d := range deliveries(n, link{0, 1}) {
		alone := time.Duration(i)*20*time.Millisecond + d.delays[0]
		at := n.arrival(link{0, 1}, alone)
		if (at <= last && i > 0) || at < alone {
			t.Fatalf("message %d arrives at %v, the one before it at %v, alone at %v", i, at, last, alone)
		}
		last = at
	}
	if other := n.arrival(link{1, 0}, time.Millisecond); other != time.Millisecond {
		t.Errorf("a message the other way waits until %v", other)
	}
}

// Removing a fault must not change the deliveries of the messages that it did not affect.
func TestFaultChangesOnlyItsMessages(t *testing.T) {
	loss := &sim.Fault{ID: 1, Spec: fault.NetDrop{Probability: 0.3}}
	other := &sim.Fault{ID: 2, Spec: fault.NetDrop{Probability: 0.3}}
	n := &network{Network: newDefaultNetwork(3), seed: 1, regions: []int{0, 1}, faults: []*sim.Fault{loss, other}}
	both := deliveries(n, link{0, 1})
	n.endFault(other)
	one := deliveries(n, link{0, 1})
	for i, d := range both {
		if d.copies > 0 && d != one[i] {
			t.Fatalf("message %d: %+v under both faults, %+v under one", i, d, one[i])
		}
	}
	n.faults = []*sim.Fault{other}
	if second := deliveries(n, link{0, 1}); slices.Equal(one, second) {
		t.Error("two faults lose the same messages")
	}
}

func TestDelayFollowsTheRegions(t *testing.T) {
	n := &network{Network: newDefaultNetwork(3), seed: 1, regions: []int{0, 1, 0}}
	for _, tt := range []struct {
		link link
		want time.Duration
	}{{link{0, 1}, 46535 * time.Microsecond}, {link{1, 0}, 46305 * time.Microsecond}, {link{0, 2}, 380 * time.Microsecond}} {
		var all []time.Duration
		for _, d := range deliveries(n, tt.link) {
			all = append(all, d.delays[0])
		}
		slices.Sort(all)
		if all[0] < tt.want || all[messages/2] > tt.want*103/100 || all[messages-1] < tt.want*3/2 {
			t.Errorf("delay on %v: least %v, median %v, most %v, want %v with a short jitter and a tail",
				tt.link, all[0], all[messages/2], all[messages-1], tt.want)
		}
	}
}

func TestBandwidthFaultQueuesEachSender(t *testing.T) {
	cfg := sim.Config{Nodes: 3, Regions: 1, For: time.Minute, NoJitter: true}.Complete()
	n := newNetwork(config{cfg})
	n.faults = []*sim.Fault{{Spec: fault.NetBandwidth{Rate: 1000}, For: 2500 * time.Millisecond}}
	for i, tt := range []struct {
		link link
		wait time.Duration
	}{
		{link{0, 1}, time.Second},
		{link{0, 2}, 2 * time.Second},
		{link{1, 0}, time.Second},
		{link{0, 1}, 2500 * time.Millisecond}, // the fault ends
	} {
		if got := n.randomDelivery(tt.link, uint64(i), 0, 1000).delays[0] - cfg.Network.Paths[0][0].Least; got != tt.wait {
			t.Errorf("message %d waits %v, want %v", i, got, tt.wait)
		}
	}
}

func TestRetransmissionSucceedsAfterTheFault(t *testing.T) {
	n := newNetwork(config{sim.Config{Nodes: 3, Regions: 1, Links: sim.Streams}.Complete()})
	n.beginFault(&sim.Fault{Spec: fault.NetLoss{Probability: 1}, For: time.Second})
	if delay, lost := n.randomLoss(link{0, 1}, 1, 0); lost || delay != (200+400+800)*time.Millisecond {
		t.Errorf("the message is delayed by %v (lost: %v), want three timeouts", delay, lost)
	}
}
