package engine_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// testWorkload is a workload of two regions whose sessions ask ten times a second.
func testWorkload() sim.Workload {
	return sim.Workload{
		Sessions: 40, Weights: []int{3, 1},
		Interval: uniform(0, int64(200*time.Millisecond)),
		Keys:     4, Popularity: []uint64{1, 2, 3, 100},
		Mix: sim.OperationMix{Get: 700, Put: 250, Delete: 50}, Size: uniform(10, 100),
	}
}

// runWorkloads runs loads on six machines in two regions, and returns all operations, ordered by
// session and then by time.
func runWorkloads(t *testing.T, loads ...sim.Workload) []consistency.Op {
	t.Helper()
	var all []consistency.Op
	cfg := sim.Config{Seed: 3, Nodes: 6, Regions: 2, For: 10 * time.Second, Workloads: loads, Faults: []sim.Fault{}}
	var hooks sim.Hooks
	hooks.Record = func(r consistency.Op) { all = append(all, r) }
	runPassingWith(t, cfg, hooks)
	slices.SortStableFunc(all, func(a, b consistency.Op) int { return a.Session - b.Session })
	return all
}

// regionOf returns the region in which an operation of runWorkloads was served.
func regionOf(op consistency.Op) uint32 { return op.Node % 2 }

func TestWorkloadHasItsRateAndProportions(t *testing.T) {
	all := runWorkloads(t, testWorkload())
	if len(all) < 3800 || len(all) > 4200 {
		t.Errorf("40 sessions at 10 operations a second did %d in 10 s, want about 4000", len(all))
	}
	var writes, east, hot, done int
	for _, r := range all {
		if r.Kind != consistency.Get {
			writes++
		}
		if regionOf(r) == 0 {
			east++
		}
		if r.Key == "key-3" {
			hot++
		}
		if r.Outcome == consistency.OK {
			done++
		}
	}
	for _, c := range []struct {
		what        string
		n           int
		least, most int // percent
	}{
		{"are writes", writes, 27, 33},
		{"go to the region of weight 3", east, 55, 95},
		{"use the most popular key", hot, 95, 99},
		{"succeed", done, 95, 100},
	} {
		if got := c.n * 100; got < c.least*len(all) || got > c.most*len(all) {
			t.Errorf("%d of %d operations %s, want %d to %d%%", c.n, len(all), c.what, c.least, c.most)
		}
	}
}

// All workloads share one key space, so one reads what another writes.
func TestWorkloadsShareKeys(t *testing.T) {
	writers, readers := testWorkload(), testWorkload()
	writers.Mix = sim.OperationMix{Put: 1000}
	readers.Mix = sim.OperationMix{Get: 1000}
	var read, found int
	for _, r := range runWorkloads(t, writers, readers) {
		if r.Kind == consistency.Get && r.Outcome == consistency.OK {
			read++
			if r.Version != (store.Version{}) {
				found++
			}
		}
	}
	if read == 0 {
		t.Fatal("no read succeeded")
	}
	if found*2 < read {
		t.Errorf("%d of %d reads found what others write, want most", found, read)
	}
}

// countStaleReads counts the reads that missed an earlier write of their session.
func countStaleReads(all []consistency.Op) int {
	n := 0
	wrote := map[string]store.Version{}
	for i, r := range all {
		if i > 0 && all[i-1].Session != r.Session {
			clear(wrote)
		}
		if r.Outcome != consistency.OK {
			continue
		}
		own := wrote[r.Key]
		ownWasCollected := r.Version == store.Version{} && r.CollectedThrough.Compare(own.Timestamp) >= 0
		if r.Kind != consistency.Get {
			wrote[r.Key] = r.Version
		} else if r.Version.Compare(own) < 0 && !ownWasCollected {
			n++
		}
	}
	return n
}

// A client that roams without a bookmark may miss its own writes, and with one does not.
func TestBookmarkKeepsOwnWrites(t *testing.T) {
	workload := testWorkload()
	workload.Weights = []int{1, 1}
	workload.Roam = uniform(int64(100*time.Millisecond), int64(500*time.Millisecond))
	workload.Interval = uniform(0, int64(20*time.Millisecond))
	workload.Sessions = 4
	if n := countStaleReads(runWorkloads(t, workload)); n == 0 {
		t.Error("without bookmarks every roaming session saw its own writes, want some stale reads")
	}
	workload.Bookmark = true
	if n := countStaleReads(runWorkloads(t, workload)); n != 0 {
		t.Errorf("with bookmarks %d reads missed what their session had written", n)
	}
}

// A session that roams near goes to another node each time, and never leaves its region.
func TestRoamNear(t *testing.T) {
	workload := testWorkload()
	workload.Near = true
	workload.Sticky = true
	workload.Roam = uniform(int64(time.Second), int64(time.Second))
	all := runWorkloads(t, workload)
	moves := make([]int, workload.Sessions)
	// Each session moves at its own point of every second, which is after earliest and no later
	// than latest.
	earliest := make([]time.Duration, workload.Sessions)
	latest := slices.Repeat([]time.Duration{time.Minute}, workload.Sessions)
	for i := 1; i < len(all); i++ {
		a, b := all[i-1], all[i]
		if a.Session != b.Session {
			continue
		}
		if regionOf(a) != regionOf(b) {
			t.Fatalf("session %d went from machine %d to %d, which is in another region", a.Session, a.Node, b.Node)
		}
		if s := a.Session; a.Node != b.Node {
			sinceFirst := time.Duration(moves[s]) * time.Second
			earliest[s] = max(earliest[s], a.Invoked-sinceFirst)
			latest[s] = min(latest[s], b.Invoked-sinceFirst)
			moves[s]++
		}
	}
	for s, count := range moves {
		if count < 9 || count > 10 || earliest[s] >= latest[s] {
			t.Errorf("session %d moved %d times in 10 s, first between %v and %v, want once each second", s, count, earliest[s], latest[s])
		}
	}
}

// A session in a closed loop waits for its interval after each response.
func TestClosedLoopWorkload(t *testing.T) {
	workload := testWorkload()
	workload.ClosedLoop = true
	workload.Sticky = true
	workload.Sessions = 6
	workload.Interval = uniform(int64(100*time.Millisecond), int64(100*time.Millisecond))
	all := runWorkloads(t, workload)
	for i := 1; i < len(all); i++ {
		a, b := all[i-1], all[i]
		if a.Session != b.Session {
			continue
		}
		if think := b.Invoked - a.Returned; think < 100*time.Millisecond || think > 101*time.Millisecond {
			t.Fatalf("session %d asked %v after its answer, want 100ms", a.Session, think)
		}
		if a.Node != b.Node {
			t.Fatalf("session %d is sticky, but asked machines %d and %d", a.Session, a.Node, b.Node)
		}
	}
}

// Machine 2 gets the writes of machine 0 late, through machine 1, but those of machine 1 at once. A
// session that has read at machine 1 may depend on both, and then has to wait at machine 2.
func TestSessionsFollowWhatTheyRead(t *testing.T) {
	var waited uint64
	for seed := range uint64(4) {
		cut := sim.Fault{ID: 1, Spec: fault.NetCut{}, At: 500 * time.Millisecond, For: 5 * time.Second, From: []int{0}, To: []int{2}}
		r := runPassing(t, sim.Config{
			Seed: seed, Nodes: 3, Regions: 3, For: 6 * time.Second, Pace: 30 * time.Millisecond, Sessions: 12,
			Faults: []sim.Fault{cut},
		})
		waited += r.Stats.SessionsWaited
	}
	if waited == 0 {
		t.Error("no session had to wait")
	}
}

// uniform returns a distribution in which all values between least and most are equally likely.
func uniform(least, most int64) sim.Distribution {
	return sim.Distribution{{Below: 0, Value: least}, {Below: sim.Certain, Value: most}}
}
