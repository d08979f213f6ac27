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
	// window is the length of the intervals in which readings are grouped. A reading is used for
	// one to two windows.
	window = 10 * time.Second
	// maxLate is the longest that the least delayed reading of a window is assumed to have been in
	// flight, on top of one round trip. Delays of 0.6s have been measured in busy clusters with
	// correct clocks.
	maxLate = 1250 * time.Millisecond
	// minReadings is how many readings of a peer are needed, because the first may have been
	// delayed. A single reading suffices if it is off by farSkew, which no delay explains.
	minReadings = 2
	farSkew     = 30 * time.Second
)

// usualClocks is the initial capacity of a list with an element for each clock. A constant capacity
// keeps the list on the stack unless the cluster is larger.
const usualClocks = 64

// An RTT returns the round-trip time to a peer, or 0 if it has not been measured.
type RTT func(store.NodeID) time.Duration

// A Table stores readings of the peers' wall clocks. Network delay makes a peer's clock appear to
// be behind, so the reading that is furthest ahead is the most accurate.
type Table struct {
	unknownRTT time.Duration
	clocks     []peerClock // sorted by node
	agreement  agreement
}

// NewTable returns an empty table. It assumes that every round trip may take at least unknownRTT.
func NewTable(unknownRTT time.Duration) *Table { return &Table{unknownRTT: unknownRTT} }

// A peerClock has the recent readings of one peer's wall clock.
type peerClock struct {
	node store.NodeID
	// current and previous are the best readings of this window and of the one before. Each is
	// stored as the peer's wall time minus the local Reading.Mono, so that readings from different
	// times are comparable.
	current, previous int64

	since    time.Duration // Reading.Mono at which this window began
	readings int           // the number of readings, capped at minReadings
}

func (t *Table) find(id store.NodeID) (int, bool) {
	return slices.BinarySearchFunc(t.clocks, id, func(c peerClock, id store.NodeID) int { return cmp.Compare(c.node, id) })
}

// Add records that a message from the peer id, which arrives at now, was sent when the peer's clock
// showed wall.
func (t *Table) Add(now clock.Reading, id store.NodeID, wall int64) {
	i, known := t.find(id)
	if !known {
		t.clocks = slices.Insert(t.clocks, i, peerClock{node: id})
	}
	if t.clocks[i].add(now, wall) {
		t.agreement = agreement{}
	}
}

// NeedsProbe reports whether a reading is so far behind that it would count against the local
// clock, although a slow link or disk could explain it. Such a reading must not be added. The
// caller asks the peer for its clock instead, and passes the response to AddProbe.
func (t *Table) NeedsProbe(now clock.Reading, wall int64) bool {
	behind := time.Duration(now.Wall - wall)
	return t.unknownRTT+maxLate < behind && behind < farSkew
}

// AddProbe is like Add, for the response to a request that was sent at the Reading.Mono sent.
//
// The peer read its clock after that moment, so the clock now shows at most wall plus the round
// trip (Cristian, "Probabilistic Clock Synchronization", 1989). However slow the link is, a correct
// clock therefore does not seem behind. An upper bound cannot prove that a clock is ahead, so the
// reading is capped at the local clock.
func (t *Table) AddProbe(now clock.Reading, id store.NodeID, sent time.Duration, wall int64) {
	roundTrip := int64(now.Mono - sent)
	if roundTrip < 0 {
		return // an earlier process has sent the request
	}
	behind := max(now.Wall-wall-roundTrip, 0)
	t.Add(now, id, now.Wall-behind)
}

// Remove forgets the readings of a peer.
func (t *Table) Remove(id store.NodeID) {
	if i, known := t.find(id); known {
		t.clocks = slices.Delete(t.clocks, i, i+1)
		t.agreement = agreement{}
	}
}

// Len returns how many peers have readings.
func (t *Table) Len() int { return len(t.clocks) }

// Has reports whether the peer id has a reading.
func (t *Table) Has(id store.NodeID) bool {
	_, known := t.find(id)
	return known
}

// add records a reading and reports whether it changed the estimate. A clock that was set far back
// begins a new window, because its earlier readings would hide the correction until the window
// ends.
func (c *peerClock) add(now clock.Reading, wall int64) bool {
	old := *c
	shown := wall - int64(now.Mono)
	setBack := shown <= c.current-int64(farSkew)
	switch {
	case c.readings == 0:
		c.previous = shown
		c.current = shown
		c.since = now.Mono
	case now.Mono-c.since >= window, setBack:
		c.previous = c.current
		c.current = shown
		c.since = now.Mono
	default:
		c.current = max(c.current, shown)
	}
	c.readings = min(c.readings+1, minReadings)
	return *c != old
}

func (c *peerClock) expired(now clock.Reading) bool { return now.Mono-c.since > 2*window }

// offset returns a conservative estimate of how far the clock c is ahead of the local clock, which
// is negative if c is behind. reading is one of the readings of c. offset reports false if there
// are too few recent readings.
func (t *Table) offset(c *peerClock, reading int64, now clock.Reading, rtt RTT) (time.Duration, bool) {
	if c.expired(now) {
		return 0, false
	}
	least := time.Duration(reading + int64(now.Mono) - now.Wall)
	switch {
	case c.readings < minReadings && least.Abs() < farSkew:
		return 0, false
	case least >= -(t.unknownRTT + maxLate): // any delay explains this, so the round-trip time is not needed
		return max(least, 0), true
	}
	return min(least+max(rtt(c.node), t.unknownRTT)+maxLate, 0), true
}

// RecentOffset returns a conservative estimate of how far the clock of the peer id is ahead of the
// local clock, which is negative if it is behind. It uses only the current window, so that it
// notices a corrected clock quickly. It reports false if there are too few recent readings.
func (t *Table) RecentOffset(now clock.Reading, id store.NodeID, rtt time.Duration) (time.Duration, bool) {
	i, known := t.find(id)
	if !known {
		return 0, false
	}
	return t.offset(&t.clocks[i], t.clocks[i].current, now, func(store.NodeID) time.Duration { return rtt })
}

// Skew returns the result of Median, or 0 if the difference is at most within.
func (t *Table) Skew(now clock.Reading, within time.Duration, rtt RTT) time.Duration {
	if t.agreement.holds(now, within) {
		return 0
	}
	skew, until := t.Median(now, rtt)
	if skew.Abs() <= within {
		t.agreement = agreement{within: within, start: now.Wall - int64(now.Mono), until: until}
		return 0
	}
	return skew
}

// Median returns a conservative estimate of how far the median of all wall clocks, including the
// local one, is ahead of the local clock. It is negative if the median is behind. With an even
// number of clocks, the middle clock that is nearer to the local one is used, so that a single peer
// cannot overrule this node. until is the Reading.Mono at which the first peer's readings expire.
func (t *Table) Median(now clock.Reading, rtt RTT) (skew, until time.Duration) {
	until = math.MaxInt64
	offsets := make([]time.Duration, 1, usualClocks) // the first offset is that of the local clock
	for i := range t.clocks {
		c := &t.clocks[i]
		if offset, known := t.offset(c, max(c.current, c.previous), now, rtt); known {
			offsets = append(offsets, offset)
		}
		if !c.expired(now) {
			until = min(until, c.since+2*window)
		}
	}
	slices.Sort(offsets)
	low, high := offsets[(len(offsets)-1)/2], offsets[len(offsets)/2]
	if high.Abs() <= low.Abs() {
		return high, until
	}
	return low, until
}

// An agreement caches the fact that Skew is 0, until the table or the local clock changes. A node
// calls Skew several times in each step and may have a thousand peers.
type agreement struct {
	within time.Duration
	start  int64         // the local wall time at Reading.Mono 0
	until  time.Duration // Reading.Mono at which the first peer's readings expire
}

func (a *agreement) holds(now clock.Reading, within time.Duration) bool {
	moved := time.Duration(now.Wall - int64(now.Mono) - a.start)
	return a.within == within && now.Mono < a.until && moved.Abs() < time.Millisecond
}
