package clockcheck_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/clockcheck"
	"hearsay/store"
)

type peerList []store.NodeID

func (p *peerList) Len() int            { return len(*p) }
func (p *peerList) IDs() []store.NodeID { return slices.Clone(*p) }

const (
	self store.NodeID = "self"
	tick              = 100 * time.Millisecond // also the round trip of a probe
)

// A voter is a node with the neighbors a and b, which send their clocks every 3 s, and with four
// distant peers, which only answer probes.
type voter struct {
	table   *clockcheck.Table
	peers   peerList
	now     time.Duration
	ahead   map[store.NodeID]time.Duration // the errors of the clocks
	deaf    bool                           // no message arrives
	pending []store.NodeID                 // the peers that were asked in the last tick
	probes  int
}

var distant = []store.NodeID{"c", "d", "e", "f"}

// newVoter returns a node that has run for a minute among correct clocks.
func newVoter() *voter {
	v := &voter{peers: append(peerList{"a", "b"}, distant...), ahead: map[store.NodeID]time.Duration{}}
	v.table = clockcheck.NewTable(&v.peers, tolerated, unknownRTT)
	v.run(time.Minute)
	return v
}

func (v *voter) clock(id store.NodeID) clock.Reading {
	return clock.Reading{Mono: v.now, Wall: at(v.now + v.ahead[id]).Wall}
}

func (v *voter) step(by time.Duration, ids ...store.NodeID) {
	for _, id := range ids {
		v.ahead[id] += by
	}
}

func (v *voter) disconnect(ids ...store.NodeID) {
	for _, id := range ids {
		v.table.Remove(id)
		v.peers = slices.DeleteFunc(v.peers, func(p store.NodeID) bool { return p == id })
	}
}

// run lets d pass, and returns for how much of it the local clock was outvoted.
func (v *voter) run(d time.Duration) (outvoted time.Duration) {
	for range d / tick {
		v.now += tick
		now := v.clock(self)
		var asked []store.NodeID
		for _, id := range v.peers {
			if slices.Contains(v.pending, id) && !v.deaf {
				v.table.AddProbe(now, id, v.now-tick, v.clock(id).Wall)
			}
			sendsStatus := !slices.Contains(distant, id) && v.now%(3*time.Second) == 0 && !v.deaf
			if sendsStatus && v.table.Add(now, id, v.clock(id).Wall) {
				asked = append(asked, id)
			}
		}
		v.pending = slices.Concat(asked, v.table.Poll(now, false))
		v.probes += len(v.pending)
		if v.table.Skew(now) != 0 {
			outvoted += tick
		}
	}
	return outvoted
}

func TestWhoIsOutvoted(t *testing.T) {
	const throughout = time.Minute
	for _, tt := range []struct {
		name   string
		change func(v *voter)
		want   time.Duration // for how much of the next minute
	}{
		{"the clock is set back by the tolerance", func(v *voter) { v.step(-tolerated, self) }, 0},
		{"the clock is set back by just more", func(v *voter) { v.step(-tolerated-time.Millisecond, self) }, throughout},
		{"the clock jumps ahead by 1.8 s", func(v *voter) { v.step(1800*time.Millisecond, self) }, 0},
		{"the clock jumps ahead by just more", func(v *voter) { v.step(1810*time.Millisecond, self) }, throughout},
		{"all clocks are set back", func(v *voter) { v.step(-400*time.Millisecond, append(v.peers.IDs(), self)...) }, tick},
		{"all clocks jump ahead", func(v *voter) { v.step(time.Hour, append(v.peers.IDs(), self)...) }, tick},
		{"the region jumps ahead", func(v *voter) { v.step(time.Hour, self, "a", "b") }, throughout},
		{"the region is set back", func(v *voter) { v.step(-time.Hour, self, "a", "b") }, throughout},
		{"only the neighbors jump ahead", func(v *voter) { v.step(time.Hour, "a", "b") }, 0},
		{"the region jumps ahead, and its neighbors report before the others", func(v *voter) {
			v.run(3*time.Second - tick)
			v.step(time.Hour, self, "a", "b")
		}, throughout},
		{"the region jumps ahead and is then cut off", func(v *voter) {
			v.step(time.Hour, self, "a", "b")
			v.run(2 * tick)
			v.disconnect(distant...)
		}, throughout},
		{"a clock that had jumped is corrected in a partition", func(v *voter) {
			v.step(time.Hour, self)
			v.run(time.Second)
			v.disconnect(v.peers.IDs()...)
			v.step(-time.Hour, self)
		}, 0},
		{"the remaining peers follow a clock that had jumped", func(v *voter) {
			v.step(time.Hour, self)
			v.run(time.Second)
			v.disconnect(distant...)
			v.run(4 * time.Second)
			v.step(time.Hour, "a", "b")
			v.run(4 * time.Second)
		}, 0},
		{"the others are set back, and then cut off", func(v *voter) {
			v.step(-time.Hour, v.peers...)
			v.run(5 * time.Second)
			v.disconnect(v.peers.IDs()...)
		}, 0},
		{"the machine wakes without a network", func(v *voter) {
			sent := v.clock(self)
			v.step(time.Hour, append(v.peers.IDs(), self)...) // its monotonic clock has stood still
			v.deaf = true
			v.run(tick)
			v.table.AddProbe(v.clock(self), "a", sent.Mono, sent.Wall) // it was waiting in the socket
			v.disconnect(v.peers.IDs()...)
		}, 0},
		{"the machine wakes, and its peers stay connected but silent", func(v *voter) {
			v.step(time.Hour, self)
			v.deaf = true
		}, 20 * time.Second},
	} {
		v := newVoter()
		tt.change(v)
		if got := v.run(time.Minute); got != tt.want {
			t.Errorf("%s: outvoted for %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestPollsAreBounded(t *testing.T) {
	v := newVoter()
	if v.probes != 0 {
		t.Errorf("%d probes among correct clocks, want none", v.probes)
	}

	v.step(-time.Hour, self)
	v.run(time.Minute)
	const polls = 3 + 20 // three in quick succession, and then one every 3 s
	if want := polls * len(v.peers); v.probes != want {
		t.Errorf("%d probes in a minute with a wrong clock, want %d", v.probes, want)
	}

	v.step(time.Hour, self)
	v.probes = 0
	v.run(time.Minute)
	if v.probes != 0 {
		t.Errorf("%d probes after the correction, want none", v.probes)
	}
}

func TestPauseFollowsAPollAtTimeZero(t *testing.T) {
	table := clockcheck.NewTable(&peerList{"a", "b"}, tolerated, unknownRTT)
	start := clock.Reading{Wall: at(0).Wall}
	table.Add(start, "a", at(time.Minute).Wall)
	if asked := table.Poll(start, false); len(asked) == 0 {
		t.Fatal("a disputed clock starts no poll")
	}
	if asked := table.Poll(start, false); len(asked) > 0 {
		t.Errorf("%v are asked twice in the same instant", asked)
	}
}
