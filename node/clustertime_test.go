package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/store"
)

const (
	day     = 24 * time.Hour
	century = 100 * 365 * day
)

// lead returns how far the timestamp of a new write at a node is ahead of the true time.
func (p *pair) lead(id store.NodeID) time.Duration {
	p.t.Helper()
	written := clock.TimeOf(p.now.Wall)
	w := put("k", "v")
	w.Ack = node.AckLocal
	ticket := p.write(id, w)
	p.run(20 * time.Millisecond)
	return p.replies[ticket].Version.Timestamp.Wall.Sub(written)
}

func (p *pair) wantLead(id store.NodeID, want time.Duration) {
	p.t.Helper()
	if got := p.lead(id); (got - want).Abs() > time.Second {
		p.t.Errorf("the timestamps of %s lead by %v, want %v", id, got, want)
	}
}

// leadBy gives the cluster a lead, with a clock that is ahead for a moment behind a partition.
func (p *pair) leadBy(by time.Duration) {
	p.isolate("b")
	p.offsets["b"] = by
	p.run(10 * time.Millisecond)
	p.offsets["b"] = 0
	p.run(10 * time.Millisecond)
	p.connect()
	p.run(500 * time.Millisecond)
}

func TestLeadWearsOffInTwiceItsSize(t *testing.T) {
	p := formedPair(t)
	p.leadBy(2 * time.Minute)
	for _, want := range []time.Duration{2 * time.Minute, time.Minute, 0, 0} {
		for _, id := range p.ids {
			p.wantLead(id, want)
			if got := p.views[id].LeadAt(p.now); (got - want).Abs() > time.Second {
				t.Errorf("%s reports a lead of %v, want %v", id, got, want)
			}
		}
		p.run(2 * time.Minute)
	}
}

func TestLeadCountsADowntime(t *testing.T) {
	p := formedPair(t)
	p.leadBy(time.Hour)
	p.isolate("a")
	p.now.Wall += int64(20 * time.Minute)
	p.start("a")
	p.run(6 * time.Second)
	p.wantLead("a", 50*time.Minute-3*time.Second)
}

// All machines start without a battery, and learn the time a little later.
func TestCorrectionOfClocksThatWereBehindCausesNoLead(t *testing.T) {
	for name, restarts := range map[string]bool{"while the nodes run": false, "while they are down": true} {
		t.Run(name, func(t *testing.T) {
			p := formedPair(t, func(p *pair) { p.now.Wall += int64(century / 2) })
			setClocks := func(offset time.Duration, restart bool, runFor time.Duration) {
				p.offsets["a"], p.offsets["b"] = offset, offset
				if restart {
					p.start("a")
					p.start("b")
					p.connect()
				}
				p.run(runFor)
			}
			setClocks(-century/2, true, 11*time.Minute)
			setClocks(0, restarts, 3*time.Second)
			p.wantLead("a", 0)
			p.wantStaleness("a", 0)
		})
	}
}

func TestOneClockLeadsByAtMostThirtyDays(t *testing.T) {
	p := formedPair(t, withThird)
	p.isolate("b")
	for _, offset := range []time.Duration{century, century, century + 40*day} {
		p.offsets["b"] = offset
		p.run(time.Second)
		p.start("b")
		p.run(6 * time.Second)
		if lead := p.lead("b"); lead > 30*day || lead < 30*day-2*time.Hour {
			t.Errorf("a clock that is a century ahead gives timestamps a lead of %v, want about 30 days", lead)
		}
	}
}

// The honest twin of that limit: the whole cluster really has been off for a year.
func TestMajorityMovesTheTimeByAnyAmount(t *testing.T) {
	p := formedPair(t, withThird)
	p.now.Wall += int64(365 * day)
	for _, id := range p.ids {
		p.start(id)
	}
	p.connect()
	p.isolate("c")
	p.run(6 * time.Second)
	p.wantLead("a", 0)
}

func TestRestartsCauseNoLead(t *testing.T) {
	p := formedPair(t)
	for range 10 {
		p.start("b")
		p.connect()
		p.run(300 * time.Millisecond)
	}
	if lead := p.lead("a"); lead > 0 {
		t.Errorf("after ten quick restarts of its peer, the timestamps of a lead by %v", lead)
	}
}

func TestBookmarkCausesNoLead(t *testing.T) {
	p := formedPair(t)
	p.leadBy(time.Hour)
	p.write("a", put("k", "v"))
	p.run(time.Second)
	view, reads := p.views["b"].TrackReads(store.Bookmark{})
	value(t, p.now, view, "k")
	w := put("k", "w")
	w.Bookmark = reads.Bookmark
	p.write("b", w)

	w.Bookmark = store.Bookmark{Through: clock.Timestamp{Wall: clock.TimeOf(p.now.Wall).Add(2 * time.Hour)}}
	if err := p.nodes["b"].Write(p.now, 99, w); !errors.Is(err, node.ErrBookmarkBehind) {
		t.Errorf("a write with a bookmark that no node has issued = %v, want ErrBookmarkBehind", err)
	}
}

func TestRateLimitCountsTrueSecondsDuringALead(t *testing.T) {
	p := formedPair(t)
	p.leadBy(time.Hour)
	w := put("k", "v")
	w.MinInterval = time.Second
	p.write("a", w)
	p.run(900 * time.Millisecond)
	if err := p.nodes["a"].Write(p.now, 99, w); !errors.Is(err, node.ErrTooSoon) {
		t.Errorf("a second write after 0.9 s = %v, want ErrTooSoon", err)
	}
	p.run(200 * time.Millisecond)
	p.write("a", w)
}

// The clocks are stepped one after the other, so a node first sees the lead while its own clock is
// ahead.
func TestWritesAreDatedAfterAllClocksWereAhead(t *testing.T) {
	p := formedPair(t)
	for _, offset := range []time.Duration{time.Hour, 0} {
		for _, id := range p.ids {
			p.offsets[id] = offset
			p.run(20 * time.Millisecond)
		}
		p.run(6 * time.Second)
	}
	ticket := p.write("a", put("k", "v"))
	p.run(10 * time.Second)
	for _, id := range p.ids {
		if got := p.views[id].Age(p.replies[ticket].Version.Timestamp, p.now); (got - 10*time.Second).Abs() > time.Second {
			t.Errorf("%s gives the write an age of %v, want 10s", id, got)
		}
	}
}

// A backup waits until the timestamp of each member is younger than its request.
func TestMaxAgeDuringALead(t *testing.T) {
	p := formedPair(t, withThird)
	p.isolate("c")
	p.run(10 * time.Second)
	silent := p.views["a"].Resolved
	p.offsets["c"] = time.Hour
	p.run(10 * time.Millisecond)
	p.offsets["c"] = 0
	w := put("k", "v")
	w.Ack = node.AckLocal
	p.run(10 * time.Millisecond)
	ticket := p.write("c", w)
	p.run(10 * time.Second)
	p.connect()
	p.run(time.Second)

	written := p.replies[ticket].Version.Timestamp
	if got, known := p.views["a"].MaxAge(written, p.now); !known || (got-11*time.Second).Abs() > time.Second {
		t.Errorf("MaxAge = %v, %t for a write from before a learned of the lead, want 11s", got, known)
	}
	if got, known := p.views["a"].MaxAge(silent, p.now); !known || got < 21*time.Second {
		t.Errorf("MaxAge = %v, %t for a timestamp from before the lead, want at least 21s", got, known)
	}
}
