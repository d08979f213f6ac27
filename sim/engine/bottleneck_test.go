package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// A testLink is a world with machines 0 and 2 in one region and 1 and 3 in another, whose link carries a byte each
// microsecond. Only the network runs, and the test sends the messages.
type testLink struct {
	*World
	arrivals map[gossip.Message]time.Duration
	lost     []gossip.Message
	resets   int
}

func newTestLink(links sim.Links, queue int64) *testLink {
	l := &testLink{arrivals: map[gossip.Message]time.Duration{}}
	paths := [][]sim.Path{{{}, {}}, {{}, {}}}
	l.World = newWorldWith(sim.Config{
		Topology: &sim.Topology{Regions: []string{"a", "b"}, Home: []int{0, 1, 0, 1}},
		Network:  &sim.Network{Paths: paths, Rate: 1_000_000, Queue: queue},
		Links:    links, NoJitter: true, Faults: []sim.Fault{},
	}, sim.Hooks{
		Trace: func(s sim.Step) {
			switch s.Kind {
			case sim.Sent:
				l.arrivals[s.Payload.(gossip.Message)] = (s.At + s.Delay).Truncate(time.Microsecond)
			case sim.Lost:
				l.lost = append(l.lost, s.Payload.(gossip.Message))
			}
		},
	})
	return l
}

func (l *testLink) sendMessage(from, to, size int, m gossip.Message) gossip.Message {
	l.links.offer(outgoing{link: link{from, to}, message: m, packet: packet{size: size}})
	return m
}

func (l *testLink) send(from, to, size int) gossip.Message {
	return l.sendMessage(from, to, size, &gossip.LogBatch{})
}

func (l *testLink) runUntil(end time.Duration) {
	for len(l.queue.heap) > 0 && l.queue.heap[0].at <= end {
		e := l.queue.pop()
		l.now = e.at
		if e.kind == sim.StreamReset {
			l.resets++
		}
		if e.kind == sim.LinkReady || e.kind == sim.StreamReset {
			l.dispatch(&e)
		}
	}
	l.now = end
}

func TestFullQueue(t *testing.T) {
	for links, want := range map[sim.Links][]time.Duration{sim.Datagrams: {1, 2, 3, 4, 0, 0}, sim.Streams: {1, 2, 3, 4, 5, 6}} {
		l := newTestLink(links, 4000)
		var sent []gossip.Message
		for range want {
			sent = append(sent, l.send(0, 1, 1000))
		}
		l.runUntil(time.Second)
		for i, m := range sent {
			if l.arrivals[m] != want[i]*time.Millisecond || slices.Contains(l.lost, m) != (want[i] == 0) {
				t.Errorf("links %v: message %d arrives at %v, want %d ms, where 0 means lost", links, i, l.arrivals[m], want[i])
			}
		}
	}
}

// All links from one region to another share a queue. The opposite direction has its own, and a region has none.
func TestRegionsShareRate(t *testing.T) {
	l := newTestLink(sim.Streams, 0)
	for _, tt := range []struct {
		link link
		want time.Duration
	}{{link{0, 1}, 1}, {link{0, 3}, 2}, {link{2, 1}, 3}, {link{1, 0}, 1}, {link{3, 2}, 2}, {link{0, 2}, 0}} {
		got, ok := l.arrivals[l.send(tt.link.from, tt.link.to, 1000)]
		if !ok || got != tt.want*time.Millisecond {
			t.Errorf("the message on %v arrives at %v, want %d ms", tt.link, got, tt.want)
		}
	}
}

func TestBacklogDelaysOthersByTheQueue(t *testing.T) {
	for _, queue := range []int64{10_000, 100_000, 1_000_000} {
		l := newTestLink(sim.Streams, queue)
		backlog := l.sendMessage(0, 1, 4_000_000, &gossip.Chunk{})
		l.runUntil(time.Second)
		others := []gossip.Message{l.send(2, 3, 100), l.send(0, 1, 100)}
		behind := l.sendMessage(0, 1, 100, &gossip.Chunk{})
		l.runUntil(time.Minute)
		full := time.Duration(queue) * time.Microsecond
		for _, m := range others {
			if waited := l.arrivals[m] - time.Second; waited < full*9/10 || waited > full*12/10 {
				t.Errorf("another connection waits %v, want about the %v of the queue", waited, full)
			}
		}
		if got, want := l.arrivals[behind], 4_000_300*time.Microsecond; got != want || got < l.arrivals[backlog] {
			t.Errorf("the last byte arrives at %v, want %v, which leaves the link neither idle nor overloaded", got, want)
		}
	}
}

// Connections get equal shares, whatever the sizes of their messages.
func TestStreamsShareEqually(t *testing.T) {
	l := newTestLink(sim.Streams, 10_000)
	l.send(0, 1, 5_000_000)
	var last gossip.Message
	for range 5000 {
		last = l.send(2, 3, 200)
	}
	l.runUntil(time.Minute)
	if got := l.arrivals[last]; got < 1980*time.Millisecond || got > 2020*time.Millisecond {
		t.Errorf("1 MB arrives after %v, want 2s at half of the rate", got)
	}
}

func TestFullSendBuffer(t *testing.T) {
	l := newTestLink(sim.Streams, 10_000)
	first := l.send(0, 1, maxBufferedBytes-1)
	last := l.send(0, 1, 1)
	status := l.sendMessage(0, 1, 1, &gossip.Status{})
	for range maxBufferedChunks {
		l.sendMessage(0, 1, 1000, &gossip.Chunk{})
	}
	chunk := l.sendMessage(0, 1, 1000, &gossip.Chunk{})
	l.runUntil(0)
	if !slices.Equal(l.lost, []gossip.Message{status, chunk}) || l.resets > 0 {
		t.Fatalf("%d messages are lost and %d streams break, want only the loss of a status and a chunk", len(l.lost), l.resets)
	}
	other := l.send(2, 3, 1000)
	excess := l.send(0, 1, 1)
	l.runUntil(time.Minute)
	for i, m := range []gossip.Message{first, last, excess} {
		if !slices.Contains(l.lost, m) {
			t.Errorf("message %d of the broken stream is not lost", i)
		}
	}
	if _, ok := l.arrivals[other]; !ok || l.resets != 1 {
		t.Errorf("%d streams break, and the message of another stream arrives: %v; want 1 and true", l.resets, ok)
	}
	if l.fleet.machines[0].inbox.peerNews(1) < 0 {
		t.Error("the sender does not learn that its stream has broken")
	}
}

func TestBrokenConnectionLosesItsBuffer(t *testing.T) {
	crash := &sim.Fault{Spec: fault.ProcCrash{}}
	for name, breakIt := range map[string]func(*World){
		"the sender stops":   func(w *World) { w.supervisor.stop(w.fleet.machines[0], crash) },
		"the receiver stops": func(w *World) { w.supervisor.stop(w.fleet.machines[1], crash) },
		"the peer is down":   func(w *World) { w.connections.disconnectPeer(w.fleet.machines[0], 1) },
		"a cut": func(w *World) {
			w.injector.networkFaults.impair(&sim.Fault{Spec: fault.NetCut{}, From: []int{1}, To: []int{0}})
		},
	} {
		l := newTestLink(sim.Streams, 10_000)
		buffered := l.send(0, 1, 1_000_000)
		other := l.send(2, 3, 100_000)
		breakIt(l.World)
		l.runUntil(time.Minute)
		if !slices.Equal(l.lost, []gossip.Message{buffered}) || l.arrivals[other] > 110*time.Millisecond {
			t.Errorf("%s: %d messages are lost, want 1; another stream needs %v for 100ms of data", name, len(l.lost), l.arrivals[other])
		}
	}
}

func TestWorkloadsHaveRealSizes(t *testing.T) {
	for size, chunks := range map[int64]uint64{store.MaxInline - valuePrefix: 0, 5*store.ChunkBytes - valuePrefix: 5} {
		r := run(sim.Config{
			Seed: 1, Nodes: 3, Regions: 1, For: 3 * time.Second, Start: sim.StartAsMembers, Faults: []sim.Fault{},
			Workloads: []sim.Workload{{
				Sessions: 1, Weights: []int{1}, Interval: always(int64(2 * time.Second)), Keys: 1,
				Mix: sim.OperationMix{Put: 1000}, Size: always(size),
			}},
		})
		if r.Violation != nil {
			t.Fatal(r.Violation)
		}
		if s := r.Stats; s.Writes != 1 || s.Chunks != 2*chunks || s.SentBytes < uint64(2*size) {
			t.Errorf("%d writes of %d bytes reach two nodes in %d chunks and %d bytes, want 1 write and %d chunks",
				s.Writes, size, s.Chunks, s.SentBytes, 2*chunks)
		}
	}
}
