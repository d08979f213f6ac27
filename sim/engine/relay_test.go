package engine_test

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/generate"
	"hearsay/sim/scenario"
)

// fiveRegions returns five regions of four nodes. Their clients write so seldom that each write is
// a batch of its own. The nodes are initial members, because a new one takes a snapshot first and
// relays nothing.
func fiveRegions(faults ...sim.Fault) sim.Config {
	return sim.Config{
		Start: sim.StartAsMembers, Nodes: 20, Regions: 5, For: 10 * time.Second, Pace: time.Second, Links: sim.Streams,
		Propagation: sim.Immediate, MaxValue: 512, Faults: append([]sim.Fault{}, faults...),
	}
}

// propagation runs cfg, and returns its counters and the time that each write took to reach every
// node.
func propagation(t testing.TB, cfg sim.Config) (sim.Stats, *consistency.Samples) {
	t.Helper()
	r, err := (&scenario.Case{Config: generate.Random(cfg)}).Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	if r.Result.Violation != nil {
		t.Fatal(r.Result.Violation)
	}
	// Nodes hold their first writes back until they have compared their clocks.
	started := consistency.Scope{From: int64(time.Second)}
	return r.Result.Stats, r.Index.Within(started).Propagation("", consistency.Million)
}

// quantile returns the time within which permille/1000 of the samples lie.
func quantile(times *consistency.Samples, permille int64) time.Duration {
	return time.Duration(times.Quantile(1000 * permille).Worst)
}

// otherRegions is the number of regions to which a write in fiveRegions must cross.
const otherRegions = 4

// crossings returns the number of writes in a run, and of the batches that crossed between regions.
// A fresh batch is the first attempt, and the extra ones are hedges and responses to pulls.
func crossings(t *testing.T, s *sim.Stats) (writes, fresh, extra uint64) {
	t.Helper()
	writes = s.Count("write_accepted")
	if writes == 0 {
		t.Fatal("no write was accepted")
	}
	fresh = s.Count("wan_batch_sent")
	extra = s.Count("wan_hedge_sent") + s.Count("wan_pull_served")
	t.Logf("%.2f crossings for each write", float64(fresh)/float64(writes))
	return writes, fresh, extra
}

func TestWriteCrossesOnceToEachRegion(t *testing.T) {
	s := runPassing(t, fiveRegions()).Stats
	writes, fresh, extra := crossings(t, &s)
	if want := otherRegions * writes; fresh != want {
		t.Errorf("%d writes crossed %d times in fresh batches, want %d: once to each other region", writes, fresh, want)
	}
	// A long delay may look like a loss, but that is rare.
	if extra*20 > writes {
		t.Errorf("%d extra batches crossed for %d writes although nothing was lost, want at most 5%%", extra, writes)
	}
}

func TestLossAddsFewCrossings(t *testing.T) {
	s := runPassing(t, fiveRegions(sim.Fault{ID: 1, Spec: fault.NetDrop{Probability: 0.01}, For: 10 * time.Second})).Stats
	writes, fresh, extra := crossings(t, &s)
	if fresh*10 > 41*writes {
		t.Errorf("%d writes crossed %d times in fresh batches at 1%% loss, want at most 4.1 each", writes, fresh)
	}
	if extra == 0 || extra*5 > writes {
		t.Errorf("%d extra batches crossed for %d writes at 1%% loss, want some, but at most 20%%", extra, writes)
	}
}

// For two seconds one machine receives nothing from other regions, and no node suspects it. The
// writes that it should have relayed arrive in time through another node.
func TestIsolatedRelay(t *testing.T) {
	const relay = 4 // in sa-east, the furthest region
	var remote []int
	for i := range 20 {
		if i%5 != relay%5 {
			remote = append(remote, i)
		}
	}
	s, times := propagation(t, fiveRegions(
		sim.Fault{ID: 1, Spec: fault.NetCut{}, At: 3 * time.Second, For: 2 * time.Second, From: remote, To: []int{relay}},
		sim.Fault{ID: 2, Spec: fault.NetCut{}, At: 7 * time.Second, For: 2 * time.Second, From: remote, To: []int{relay}},
	))
	if s.Count("wan_hedge_sent") < 5 {
		t.Errorf("%d batches were hedged, want at least 5", s.Count("wan_hedge_sent"))
	}
	// Its region is 129 ms from the furthest other one. The limit is a round trip and a half, 20 ms
	// until the hedge leaves, half a round trip until it arrives, and the tail of links and disks.
	const limit = 2*258*time.Millisecond + 20*time.Millisecond + 100*time.Millisecond
	if got := quantile(times, 1000); got > limit {
		t.Errorf("the slowest write was everywhere after %v, want %v at most", got, limit)
	}
}

// withoutJitter returns five regions of four nodes on links with their median delays.
func withoutJitter(faults ...sim.Fault) sim.Config {
	cfg := fiveRegions(faults...)
	cfg.NoJitter = true
	cfg.For = 30 * time.Second
	cfg.Pace = 500 * time.Millisecond
	return cfg
}

// maxOneWayDelay is the largest delay between two of five regions, each way.
const maxOneWayDelay = 129025 * time.Microsecond

func TestWriteIsEverywhereAfterOneWay(t *testing.T) {
	s, times := propagation(t, withoutJitter())
	const limit = maxOneWayDelay + 4*time.Millisecond
	if got := quantile(times, 990); got > limit {
		t.Errorf("99%% of %d writes are everywhere after %v, want %v at most", times.Count(), got, limit)
	}
	if writes, fresh, _ := crossings(t, &s); fresh > otherRegions*writes {
		t.Errorf("%d writes crossed %d times, want %d at most", writes, fresh, otherRegions*writes)
	}
}

// A lost message costs a round trip and a quarter of a second at most.
func TestLostMessageCostsARoundTrip(t *testing.T) {
	_, times := propagation(t, withoutJitter(sim.Fault{ID: 1, Spec: fault.NetDrop{Probability: 0.01}, For: 30 * time.Second}))
	const limit = maxOneWayDelay + 4*time.Millisecond + 2*maxOneWayDelay + 250*time.Millisecond
	if got := quantile(times, 990); got > limit {
		t.Errorf("at 1%% loss, 99%% of %d writes are everywhere after %v, want %v at most", times.Count(), got, limit)
	}
}
