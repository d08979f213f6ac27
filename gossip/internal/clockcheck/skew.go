// Package clockcheck finds out how far this machine's wall clock is from those of its peers, and
// which nodes give timestamps that no right clock can give.
package clockcheck

import (
	"cmp"
	"math"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

const (
	// window is how long a reading counts, at least. At most it counts twice as long.
	window = 10 * time.Second
	// maxLate is how much longer than a round trip the best reading of a window may have been
	// under way. Busy clusters with correct clocks have shown 0.6 s.
	maxLate = 1250 * time.Millisecond
	// minReadings is how many readings of a peer are needed: the first may be late. A reading
	// that is off by farSkew counts alone, because none is that late.
	minReadings = 2
	farSkew     = 30 * time.Second
)

// An RTT returns the round trip to a peer, 0 if none was measured.
type RTT func(store.NodeID) time.Duration

// A Table has the readings of the peers' wall clocks. A late reading shows an early time, so the
// latest time that a peer has shown is nearest to the truth.
type Table struct {
	unknownRTT time.Duration
	clocks     []peerClock // sorted by node
	agreement  agreement
}

// NewTable returns a table without readings. No round trip is taken to be shorter than unknownRTT.
func NewTable(unknownRTT time.Duration) *Table { return &Table{unknownRTT: unknownRTT} }

type peerClock struct {
	node     store.NodeID
	latest   [2]int64      // wall time at Reading.Mono 0, in this window and in the last one
	since    time.Duration // Reading.Mono at which this window began
	readings int           // up to minReadings
}

func (t *Table) find(id store.NodeID) (int, bool) {
	return slices.BinarySearchFunc(t.clocks, id, func(c peerClock, id store.NodeID) int { return cmp.Compare(c.node, id) })
}

// Add notes that a message from the peer id, which arrives at now, was sent at the peer's wall
// time.
func (t *Table) Add(now clock.Reading, id store.NodeID, wall int64) {
	i, known := t.find(id)
	if !known {
		t.clocks = slices.Insert(t.clocks, i, peerClock{node: id})
	}
	if t.clocks[i].add(now, wall) {
		t.agreement = agreement{}
	}
}

// Remove forgets the readings of a peer.
func (t *Table) Remove(id store.NodeID) {
	if i, known := t.find(id); known {
		t.clocks, t.agreement = slices.Delete(t.clocks, i, i+1), agreement{}
	}
}

// Len returns how many peers have readings.
func (t *Table) Len() int { return len(t.clocks) }

// Has reports whether the peer id has a reading.
func (t *Table) Has(id store.NodeID) bool {
	_, known := t.find(id)
	return known
}

// add reports whether the reading says anything new.
func (c *peerClock) add(now clock.Reading, wall int64) bool {
	old := *c
	shown := wall - int64(now.Mono)
	switch {
	case c.readings == 0:
		c.latest, c.since = [2]int64{shown, shown}, now.Mono
	case now.Mono-c.since >= window:
		c.latest, c.since = [2]int64{shown, c.latest[0]}, now.Mono
	default:
		c.latest[0] = max(c.latest[0], shown)
	}
	c.readings = min(c.readings+1, minReadings)
	return *c != old
}

func (c *peerClock) expired(now clock.Reading) bool { return now.Mono-c.since > 2*window }

// offset returns the least by which the peer's clock is ahead of this machine's, negative if it is
// behind. Latest was under way for no longer than late. It reports false if too little is known.
func (c *peerClock) offset(latest int64, now clock.Reading, late time.Duration) (time.Duration, bool) {
	if c.expired(now) {
		return 0, false
	}
	least := time.Duration(latest + int64(now.Mono) - now.Wall)
	switch {
	case c.readings < minReadings && least.Abs() < farSkew:
		return 0, false
	case least > 0:
		return least, true
	case least+late < 0:
		return least + late, true
	}
	return 0, true
}

func (t *Table) maxDelay(rtt time.Duration) time.Duration { return max(rtt, t.unknownRTT) + maxLate }

// RecentOffset returns the least by which the clock of the peer id is ahead of this machine's, by
// the readings of the present window: a clock that was set right does not count as ahead for
// another one. It is negative if the peer is behind. It reports false if too little is known.
func (t *Table) RecentOffset(now clock.Reading, id store.NodeID, rtt time.Duration) (time.Duration, bool) {
	i, known := t.find(id)
	if !known {
		return 0, false
	}
	return t.clocks[i].offset(t.clocks[i].latest[0], now, t.maxDelay(rtt))
}

// Skew returns the least by which the median of all wall clocks, this machine's among them, is
// ahead of this machine's; negative if it is behind. Of two in the middle the nearer one counts, so
// that one peer alone does not overrule this machine. Skew is 0 if it is no more than within.
func (t *Table) Skew(now clock.Reading, within time.Duration, rtt RTT) time.Duration {
	if t.agreement.holds(now, within) {
		return 0
	}
	until := time.Duration(math.MaxInt64)
	offsets := []time.Duration{0}
	for i := range t.clocks {
		c := &t.clocks[i]
		if offset, known := c.offset(max(c.latest[0], c.latest[1]), now, t.maxDelay(rtt(c.node))); known {
			offsets = append(offsets, offset)
		}
		if !c.expired(now) {
			until = min(until, c.since+2*window)
		}
	}
	slices.Sort(offsets)
	skew, high := offsets[(len(offsets)-1)/2], offsets[len(offsets)/2]
	if high.Abs() <= skew.Abs() {
		skew = high
	}
	if skew.Abs() <= within {
		t.agreement = agreement{within: within, start: now.Wall - int64(now.Mono), until: until}
		return 0
	}
	return skew
}

// An agreement says that Skew is 0 until the table or this machine's clock changes. A node asks for
// Skew several times in each step, and may have a thousand peers.
type agreement struct {
	within time.Duration
	start  int64         // this machine's wall time at Reading.Mono 0
	until  time.Duration // Reading.Mono at which the first peer's readings expire
}

func (a *agreement) holds(now clock.Reading, within time.Duration) bool {
	moved := time.Duration(now.Wall - int64(now.Mono) - a.start)
	return a.within == within && now.Mono < a.until && moved.Abs() < time.Millisecond
}
