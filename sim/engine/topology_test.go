package engine

import (
	"strings"
	"testing"
	"time"

	"hearsay/sim"
)

const twoRegionsDelay = 10 * time.Millisecond

// twoRegions returns a network of two machines in two regions, which are always twoRegionsDelay
// apart.
func twoRegions() *network {
	path := sim.Path{Least: twoRegionsDelay, Jitter: always(0)}
	return &network{Network: &sim.Network{Paths: [][]sim.Path{{path, path}, {path, path}}}, seed: 1, regions: []int{0, 1}}
}

func TestLosses(t *testing.T) {
	tests := []struct {
		name        string
		loss        int
		least, most int // of all messages that arrive
	}{
		{"none", 0, messages, messages},
		{"a tenth", 100_000, messages * 88 / 100, messages * 92 / 100},
		{"all", 1_000_000, 0, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := twoRegions()
			n.Loss = tt.loss
			arrive := 0
			for id := range uint64(messages) {
				arrive += n.randomDelivery(link{0, 1}, sim.Mix(id), time.Duration(id)*time.Second, 0).copies
			}
			if arrive < tt.least || arrive > tt.most {
				t.Errorf("of %d messages %d arrive, want %d to %d", messages, arrive, tt.least, tt.most)
			}
		})
	}
}

func TestLossSparesLinksWithinARegion(t *testing.T) {
	n := twoRegions()
	n.regions = []int{0, 0}
	n.Loss = million
	if copies := n.randomDelivery(link{0, 1}, 1, 0, 0).copies; copies != 1 {
		t.Errorf("a message arrives %d times, want once", copies)
	}
}

// A stream loses hardly anything, and takes longer for it.
func TestStreamsRetransmit(t *testing.T) {
	n := twoRegions()
	useStreams(n)
	n.Loss = 100_000
	const firstTimeout = 200 * time.Millisecond
	var once, late int
	for id := range uint64(messages) {
		d := n.randomDelivery(link{0, 1}, sim.Mix(id), 0, 0)
		if d.copies != 1 {
			t.Fatalf("message %d arrives %d times on a stream that loses a tenth, want once", id, d.copies)
		}
		switch d.delay {
		case twoRegionsDelay:
			once++
		case twoRegionsDelay + firstTimeout:
			late++
		}
	}
	if once < messages*88/100 || once > messages*92/100 {
		t.Errorf("%d of %d messages arrive at once, want about 90%%", once, messages)
	}
	if late < messages*8/100 || late > messages*10/100 {
		t.Errorf("%d of %d messages arrive after one retransmission, want about 9%%", late, messages)
	}
}

func TestRunWithCustomTopology(t *testing.T) {
	path := sim.Path{Least: time.Millisecond, Jitter: always(0)}
	r := run(sim.Config{
		Seed: 1, For: 4 * time.Second, Links: sim.Streams,
		Topology: &sim.Topology{Regions: []string{"here", "there"}, Home: []int{0, 0, 0, 1}},
		Network:  &sim.Network{Paths: [][]sim.Path{{path, path}, {path, path}}},
	})
	if r.Violation != nil {
		t.Fatal(r.Violation)
	}
	if got, want := r.Counters(0), "4 nodes: here 3, there 1; links are streams"; !strings.Contains(got, want) {
		t.Errorf("the report lacks %q:\n%s", want, got)
	}
}
