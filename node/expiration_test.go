package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/store"
)

// The clock of a cluster of one is a day ahead for a moment. Once the clock is corrected, values do
// not expire early, and the write with the future timestamp does not trigger the rate limit.
func TestCorrectedClockIsTrusted(t *testing.T) {
	disk := bootstrapped(t, "a")
	n := open(t, "a", disk)
	w := put("k", "v")
	w.Expires = 3600
	w.MinInterval = time.Second
	ahead := at(10)
	ahead.Wall += int64(24 * time.Hour)
	write(t, n, ahead, w)
	if err := n.Write(at(20), 2, w); err != nil {
		t.Errorf("a rate-limited write 10 s after the previous one: %v", err)
	}
	if got := value(t, at(21), commit(t, n).ReadView, "k"); got != "v" {
		t.Errorf("k = %q an hour before it expires, want v", got)
	}
	n = open(t, "a", disk)
	if got := value(t, at(31), step(t, n, at(30)).ReadView, "k"); got != "v" {
		t.Errorf("k = %q after a restart, want v", got)
	}
}

func TestValuesExpireWhileClockIsSetBack(t *testing.T) {
	p := formedPair(t)
	w := put("k", "v")
	w.Expires = p.now.Wall/nanosPerSecond + 5
	p.write("b", w)
	p.run(time.Second)
	p.partitioned = true
	p.now.Wall -= int64(time.Minute)

	p.run(2 * time.Second)
	if got := value(t, p.now, p.views["b"], "k"); got != "v" {
		t.Errorf("k = %q 2 s before its expiration, want v", got)
	}
	p.run(4 * time.Second)
	if got := value(t, p.now, p.views["b"], "k"); got != absent {
		t.Errorf("k = %q 2 s after its expiration, want it absent", got)
	}
}

// The wall time on disk says when the node last ran, even if the node is partitioned and restarts
// in quick succession.
func TestSavedWallFollowsTheClock(t *testing.T) {
	p := formedPair(t)
	p.partitioned = true
	for _, runs := range []time.Duration{3 * time.Second, 10 * time.Second, 100 * time.Millisecond, 100 * time.Millisecond, time.Second} {
		p.run(runs)
		p.start("b")
		if lead := time.Duration(p.nodes["b"].SavedWall() - p.now.Wall); lead < 0 || lead > time.Second {
			t.Errorf("after running for %v, the saved wall time is %v ahead, want 0 to 1s", runs, lead)
		}
	}
}

func TestWrongClockMarksReadsStale(t *testing.T) {
	p := formedPair(t)
	view := *p.views["a"]
	view.ClockSkewed = true
	if view.LeaseValid(p.now) {
		t.Error("a read is marked region although the clock is known to be wrong")
	}
}

// The rate limit applies to a write whose timestamp is as far ahead as that of a correct clock can
// be.
func TestRateLimitAllowsForSkew(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	w := put("k", "v")
	w.MinInterval = time.Second
	write(t, n, at(11), w)
	if err := n.Write(clock.Reading{Wall: 10 * nanosPerSecond, Mono: 11 * time.Second}, 2, w); !errors.Is(err, node.ErrTooSoon) {
		t.Errorf("Write = %v, want ErrTooSoon", err)
	}
}

// A cluster of one keeps the timestamps that it took from a clock that was a day ahead. Its clients
// must not suffer from that.
func TestClusterOfOneWithTimestampsAhead(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	ahead := at(10)
	ahead.Wall += int64(24 * time.Hour)
	n.Prepare(ahead, nil)
	write(t, n, ahead, put("k", "1"))
	n.Prepare(at(20), nil)
	out := write(t, n, at(20), put("k", "2"))
	stale, known := out.ReadView.Staleness(at(20))
	if !known {
		t.Error("the staleness is unknown")
	}
	if stale < 0 || stale > time.Second {
		t.Errorf("Staleness = %v, want 0 to 1s", stale)
	}

	// The node accepts a bookmark with its own timestamps.
	view, reads := out.ReadView.TrackReads(store.Bookmark{})
	value(t, at(20), view, "k") // adds the entry to the bookmark
	w := put("k", "3")
	w.Bookmark = reads.Bookmark
	if err := out.ReadView.CheckBookmark(at(20), w.Bookmark); err != nil {
		t.Errorf("a read with the node's own bookmark: %v", err)
	}
	if got := value(t, at(21), write(t, n, at(21), w).ReadView, "k"); got != "3" {
		t.Errorf("k = %q after a write with that bookmark, want 3", got)
	}

	// It still refuses a bookmark that it cannot have issued.
	w.Bookmark = store.Bookmark{Through: clock.Timestamp{Wall: ahead.Wall + int64(time.Hour)}}
	if err := out.ReadView.CheckBookmark(at(22), w.Bookmark); !errors.Is(err, node.ErrBookmarkAhead) {
		t.Errorf("a read with a bookmark that is further ahead = %v, want ErrBookmarkAhead", err)
	}
	if err := n.Write(at(22), 2, w); !errors.Is(err, node.ErrBookmarkAhead) {
		t.Errorf("a write with a bookmark that is further ahead = %v, want ErrBookmarkAhead", err)
	}
}
