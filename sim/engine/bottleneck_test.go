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

// A testLink is a world with machines 0 and 2 in one region and 1 and 3 in another, whose link
// carries a byte each microsecond. Only the network runs, and the test sends the messages.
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

// sendMessage sends m as if its encoding had size bytes, and returns m.
func (l *testLink) sendMessage(from, to, size int, m gossip.Message) gossip.Message {
	l.links.offer(&outgoing{link: link{from, to}, message: m, packet: packet{size: size}})
	return m
}

// send is like sendMessage, for a new log batch.
func (l *testLink) send(from, to, size int) gossip.Message {
	return l.sendMessage(from, to, size, &gossip.LogBatch{})
}

// runUntil processes the events of the link up to the time end, and discards all other events.
func (l *testLink) runUntil(end time.Duration) {
	for l.queue.peek() != nil && l.queue.peek().at <= end {
		e := l.queue.pop()
		l.now = e.at
		if e.kind == sim.StreamReset {
			l.resets++
		}
		if e.kind == sim.LinkReady || e.kind == sim.StreamReset {
			l.dispatch(e)
		}
	}
	l.now = end
}

// Six messages of a millisecond each meet a queue that has room for four.
func TestFullQueueLosesDatagramsAndDelaysStreams(t *testing.T) {
	const size, sent, room = 1000, 6, 4
	for links, arrive := range map[sim.Links]int{sim.Datagrams: room, sim.Streams: sent} {
		t.Run(string(links), func(t *testing.T) {
			l := newTestLink(links, room*size)
			var all []gossip.Message
			for range sent {
				all = append(all, l.send(0, 1, size))
			}
			l.runUntil(time.Second)

			for i, m := range all[:arrive] {
				if got, want := l.arrivals[m], time.Duration(i+1)*time.Millisecond; got != want {
					t.Errorf("message %d arrives at %v, want %v", i, got, want)
				}
			}
			if len(l.arrivals) != arrive {
				t.Errorf("%d messages arrive, want %d", len(l.arrivals), arrive)
			}
			if !slices.Equal(l.lost, all[arrive:]) {
				t.Errorf("%d messages are lost, want the last %d", len(l.lost), sent-arrive)
			}
		})
	}
}

// All links from one region to another share a queue. The opposite direction has its own, and a
// region has none.
func TestRegionsShareRate(t *testing.T) {
	l := newTestLink(sim.Streams, 0)
	for _, tt := range []struct {
		link link
		want time.Duration
	}{
		{link{0, 1}, time.Millisecond},
		{link{0, 3}, 2 * time.Millisecond},
		{link{2, 1}, 3 * time.Millisecond},
		{link{1, 0}, time.Millisecond},
		{link{3, 2}, 2 * time.Millisecond},
		{link{0, 2}, 0},
	} {
		m := l.send(tt.link.from, tt.link.to, 1000)
		if got, ok := l.arrivals[m]; !ok {
			t.Errorf("the message on %v does not arrive", tt.link)
		} else if got != tt.want {
			t.Errorf("the message on %v arrives at %v, want %v", tt.link, got, tt.want)
		}
	}
}

// A backlog in one send buffer delays other connections only by the time of a full queue. Chunks
// have a connection of their own, even between the same two machines.
func TestBacklogDelaysOthersByTheQueue(t *testing.T) {
	for _, queue := range []int64{10_000, 100_000, 1_000_000} {
		l := newTestLink(sim.Streams, queue)
		const large, small = 4_000_000, 100
		backlog := l.sendMessage(0, 1, large, &gossip.Chunk{})
		l.runUntil(time.Second)
		others := []gossip.Message{l.send(2, 3, small), l.send(0, 1, small)}
		behind := l.sendMessage(0, 1, small, &gossip.Chunk{})
		l.runUntil(time.Minute)
		full := time.Duration(queue) * time.Microsecond
		for _, m := range others {
			if waited := l.arrivals[m] - time.Second; waited < full*9/10 || waited > full*12/10 {
				t.Errorf("another connection waits %v, want about the %v of the queue", waited, full)
			}
		}
		if got, want := l.arrivals[behind], (large+3*small)*time.Microsecond; got != want {
			t.Errorf("the last byte arrives at %v, want %v, which leaves the link neither idle nor overloaded", got, want)
		}
		if l.arrivals[behind] < l.arrivals[backlog] {
			t.Error("a chunk overtakes the backlog of its own connection")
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

// A full send buffer drops statuses and chunks. Any other message breaks the stream.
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
	if !slices.Equal(l.lost, []gossip.Message{status, chunk}) {
		t.Fatalf("%d messages are lost, want the status and the last chunk", len(l.lost))
	}
	if l.resets > 0 {
		t.Fatalf("%d streams break because of a status and a chunk, want none", l.resets)
	}

	other := l.send(2, 3, 1000)
	excess := l.send(0, 1, 1)
	l.runUntil(time.Minute)
	for i, m := range []gossip.Message{first, last, excess} {
		if !slices.Contains(l.lost, m) {
			t.Errorf("message %d of the broken stream is not lost", i)
		}
	}
	if l.resets != 1 {
		t.Errorf("%d streams break, want 1", l.resets)
	}
	if _, ok := l.arrivals[other]; !ok {
		t.Error("the message of another stream does not arrive")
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
		if !slices.Equal(l.lost, []gossip.Message{buffered}) {
			t.Errorf("%s: %d messages are lost, want only the buffered one", name, len(l.lost))
		}
		if got := l.arrivals[other]; got > 110*time.Millisecond {
			t.Errorf("%s: another stream needs %v for 100ms of data", name, got)
		}
	}
}

// The values of a workload travel in chunks only above the limit of real nodes, and the chunks have
// their real size.
func TestWorkloadsHaveRealSizes(t *testing.T) {
	const receivers = 2
	for size, chunks := range map[int64]uint64{store.MaxInline - valuePrefix: 0, 5*store.ChunkBytes - valuePrefix: 5} {
		r := run(sim.Config{
			Seed: 1, Nodes: 1 + receivers, Regions: 1, For: 3 * time.Second, Start: sim.StartAsMembers, Faults: []sim.Fault{},
			Workloads: []sim.Workload{{
				Sessions: 1, Weights: []int{1}, Interval: always(int64(2 * time.Second)), Keys: 1,
				Mix: sim.OperationMix{Put: 1000}, Size: always(size),
			}},
		})
		if r.Violation != nil {
			t.Fatal(r.Violation)
		}
		if r.Stats.Writes != 1 {
			t.Fatalf("the workload made %d writes, want 1", r.Stats.Writes)
		}
		if got, want := r.Stats.Chunks, receivers*chunks; got != want {
			t.Errorf("a value of %d bytes took %d chunks, want %d", size, got, want)
		}
		if got, want := r.Stats.SentBytes, uint64(receivers*size); got < want {
			t.Errorf("a value of %d bytes took %d bytes of traffic, want at least %d", size, got, want)
		}
	}
}
