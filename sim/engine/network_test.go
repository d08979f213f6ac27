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

// testNetwork returns a network of datagrams between the first three default regions. home has the
// region of each machine.
func testNetwork(home ...int) *network {
	return &network{Network: newDefaultNetwork(3), seed: 1, regions: home}
}

// useStreams turns the links of n into streams.
func useStreams(n *network) {
	n.lastArrival = make([]time.Duration, len(n.regions)*len(n.regions))
	n.heldUntil = map[*sim.Fault]time.Duration{}
}

func TestNetworkFaults(t *testing.T) {
	there, back := link{0, 1}, link{1, 0}
	inside := link{1, 3}  // within one region
	region := []int{1, 3} // the machines of that region
	cut := sim.Fault{Spec: fault.NetCut{}, From: []int{0}, To: []int{1}}
	isolation := sim.Fault{Spec: fault.NetIsolate{}, On: region}
	partition := sim.Fault{Spec: fault.NetPartition{}, Groups: [][]int{{0, 2}, region}}
	halfOpen := sim.Fault{Spec: fault.NetHalfOpen{}, From: []int{0}, To: []int{1}}
	halfOpenBorder := sim.Fault{Spec: fault.NetHalfOpen{}, On: region}
	tenthLost := fault.NetDrop{Probability: 0.1}
	tests := []struct {
		name        string
		fault       sim.Fault
		link        link
		least, most int // copies that arrive
	}{
		{"a fault that loses nothing", sim.Fault{Spec: fault.NetDelay{By: time.Millisecond}}, there, messages, messages},
		{"cut one way, that way", cut, there, 0, 0},
		{"cut one way, the other", cut, back, messages, messages},
		{"region cut, into it", isolation, there, 0, 0},
		{"region cut, out of it", isolation, back, 0, 0},
		{"region cut, inside", isolation, inside, messages, messages},
		{"partition, there", partition, there, 0, 0},
		{"partition, back", partition, back, 0, 0},
		{"partition, inside", partition, inside, messages, messages},
		{"partition of others", sim.Fault{Spec: fault.NetPartition{}, Groups: [][]int{{2}, region}}, there, messages, messages},
		{"reset", sim.Fault{Spec: fault.NetReset{}}, there, 0, 0},
		{"half open, that way", halfOpen, there, 0, 0},
		{"half open, the other", halfOpen, back, messages, messages},
		{"half open at a border, inside", halfOpenBorder, inside, messages, messages},
		{"half open at a border, across", halfOpenBorder, back, 0, 0},
		{"loss on another link", sim.Fault{Spec: tenthLost, From: []int{1}, To: []int{0}}, there, messages, messages},
		{"a tenth lost", sim.Fault{Spec: tenthLost}, there, messages * 88 / 100, messages * 92 / 100},
		{"a tenth duplicated", sim.Fault{Spec: fault.NetDup{Probability: 0.1}}, there, messages * 108 / 100, messages * 112 / 100},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := testNetwork(0, 1, 2, 1)
			n.beginFault(&tt.fault)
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

// addedDelays returns by how much f delays each of many messages from machine 0 to machine 1.
func addedDelays(f *sim.Fault) []time.Duration {
	n := testNetwork(0, 1)
	n.healAt = time.Hour
	before := deliveries(n, link{0, 1})
	n.beginFault(f)
	var added []time.Duration
	for i, d := range deliveries(n, link{0, 1}) {
		added = append(added, d.delay-before[i].delay)
	}
	return added
}

func TestClogHoldsMessagesUntilItEnds(t *testing.T) {
	clog := &sim.Fault{Spec: fault.NetClog{}, For: 7 * time.Second, On: []int{0}}
	for i, got := range addedDelays(clog) {
		if got != clog.For {
			t.Fatalf("message %d is held for %v, want %v", i, got, clog.For)
		}
	}
}

func TestHealingEndsAClog(t *testing.T) {
	n := testNetwork(0, 1)
	n.healAt = time.Hour
	n.beginFault(&sim.Fault{Spec: fault.NetClog{}, For: 2 * n.healAt})
	if got := n.randomDelivery(link{0, 1}, 1, 0, 0).delay; got > n.healAt+time.Second {
		t.Errorf("a clog holds a message for %v, want no longer than until the healing", got)
	}
}

func TestDelayAffectsEveryMessage(t *testing.T) {
	delay := &sim.Fault{Spec: fault.NetDelay{By: time.Second, Jitter: 0.1}, From: []int{0}, To: []int{1}}
	for i, got := range addedDelays(delay) {
		if got < 900*time.Millisecond || got > 1100*time.Millisecond {
			t.Fatalf("message %d is delayed by %v, want 1s ± 10%%", i, got)
		}
	}
}

func TestReordering(t *testing.T) {
	overtaken := func(n *network) int {
		count := 0
		var latest time.Duration
		for i, d := range deliveries(n, link{0, 1}) {
			arrival := time.Duration(i)*20*time.Millisecond + d.delay
			if arrival < latest {
				count++
			}
			latest = max(latest, arrival)
		}
		return count
	}
	n := testNetwork(0, 1)
	if got := overtaken(n); got > messages/10 {
		t.Errorf("without a fault, %d of %d messages are overtaken, want few", got, messages)
	}
	n.faults = []*sim.Fault{{Spec: fault.NetReorder{Probability: 0.2, Window: time.Second}}}
	if got := overtaken(n); got < messages/2 {
		t.Errorf("with the fault, %d of %d messages are overtaken, want most", got, messages)
	}
}

func TestStreamsKeepOrder(t *testing.T) {
	n := testNetwork(0, 1)
	useStreams(n)
	n.faults = []*sim.Fault{{Spec: fault.NetReorder{Probability: 0.2, Window: time.Second}}}
	var last time.Duration
	for i, d := range deliveries(n, link{0, 1}) {
		alone := time.Duration(i)*20*time.Millisecond + d.delay
		at := n.reserveArrival(link{0, 1}, alone)
		if i > 0 && at <= last {
			t.Fatalf("message %d arrives at %v, want it after the previous one at %v", i, at, last)
		}
		if at < alone {
			t.Fatalf("message %d arrives at %v, earlier than the %v that it would take alone", i, at, alone)
		}
		last = at
	}
	if other := n.reserveArrival(link{1, 0}, time.Millisecond); other != time.Millisecond {
		t.Errorf("a message the other way waits until %v", other)
	}
}

// Removing a fault must not change the deliveries of the messages that it did not affect.
func TestFaultChangesOnlyItsMessages(t *testing.T) {
	loss := &sim.Fault{ID: 1, Spec: fault.NetDrop{Probability: 0.3}}
	other := &sim.Fault{ID: 2, Spec: fault.NetDrop{Probability: 0.3}}
	n := testNetwork(0, 1)
	n.faults = []*sim.Fault{loss, other}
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
	n := testNetwork(0, 1, 0)
	for _, tt := range []struct {
		link link
		base time.Duration // half of the round trip in package latency, or between two zones
	}{
		{link{0, 1}, 46535 * time.Microsecond},
		{link{1, 0}, 46305 * time.Microsecond},
		{link{0, 2}, 380 * time.Microsecond},
	} {
		var all []time.Duration
		for _, d := range deliveries(n, tt.link) {
			all = append(all, d.delay)
		}
		slices.Sort(all)
		if least := all[0]; least < tt.base {
			t.Errorf("the least delay on %v is %v, want at least %v", tt.link, least, tt.base)
		}
		if median := all[messages/2]; median > tt.base*103/100 {
			t.Errorf("the median delay on %v is %v, want at most 3%% above %v", tt.link, median, tt.base)
		}
		if most := all[messages-1]; most < tt.base*3/2 {
			t.Errorf("the longest delay on %v is %v, want a tail of at least 50%% above %v", tt.link, most, tt.base)
		}
	}
}

// Each message takes a second at the rate of the fault.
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
		if got := n.randomDelivery(tt.link, uint64(i), 0, 1000).delay - cfg.Network.Paths[0][0].Least; got != tt.wait {
			t.Errorf("message %d waits %v, want %v", i, got, tt.wait)
		}
	}
}

func TestRetransmissionSucceedsAfterTheFault(t *testing.T) {
	n := newNetwork(config{sim.Config{Nodes: 3, Regions: 1, Links: sim.Streams}.Complete()})
	n.beginFault(&sim.Fault{Spec: fault.NetLoss{Probability: 1}, For: time.Second})
	delay, lost := n.randomLoss(link{0, 1}, 1, 0)
	if lost {
		t.Fatal("the message is lost")
	}
	if want := (200 + 400 + 800) * time.Millisecond; delay != want {
		t.Errorf("the message is delayed by %v, want three doubling timeouts, which take %v", delay, want)
	}
}
