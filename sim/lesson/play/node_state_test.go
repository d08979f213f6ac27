package play_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/sim/engine"
	"hearsay/sim/invariant"
	"hearsay/sim/lesson/play"
)

func readingAt(r *play.Recording, node int, at play.Millis) (last play.Reading) {
	for _, reading := range r.NodeStates[node].Readings {
		if reading.At <= at {
			last = reading
		}
	}
	return last
}

func entryAt(r *play.Recording, node int, key string, at play.Millis) (last play.Entry) {
	for _, e := range r.NodeStates[node].Entries {
		if e.At <= at && e.Key == key {
			last = e
		}
	}
	return last
}

// vectorAt returns the sequence numbers in the version vector of node, by node and incarnation.
func vectorAt(r *play.Recording, node int, at play.Millis) map[[2]int]uint64 {
	vector := map[[2]int]uint64{}
	for _, d := range r.NodeStates[node].Vector {
		if d.At <= at {
			vector[[2]int{d.Node, d.Incarnation}] = d.Seq
		}
	}
	return vector
}

func TestLookingInsideChangesNothing(t *testing.T) {
	l := loadLesson("the-photo")
	q := play.Request{Seed: 3, Actions: randomActions(l, 3)}
	cfg, err := l.Config(&l.Settings[0], q)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := playIn(t, l, q).Digest, engine.Run(cfg, invariant.All()).Digest.String(); got != want {
		t.Errorf("the digest is %s, and %s without the recorder", got, want)
	}
}

func TestHybridClockOutlastsAWallClockThatJumpsBack(t *testing.T) {
	r := mustPlay(t,
		play.Action{Do: "clock.step", At: 500, Node: tokyo, By: -200},
		play.Action{Do: "put", At: 501, Node: tokyo, Key: "k", Value: "x"},
	)
	before, after := readingAt(r, tokyo, 499), readingAt(r, tokyo, 500)
	if jump := after.Wall - after.At - (before.Wall - before.At); after.At != 500 || math.Abs(float64(jump+200)) > 1 {
		t.Errorf("the wall clock jumps by %v at %v, want -200 ms at 500 ms", jump, after.At)
	}
	e := entryAt(r, tokyo, "k", 600)
	now := readingAt(r, tokyo, e.At)
	if e.Timestamp.Wall <= now.Wall || e.Timestamp.Logical == 0 || now.Hybrid.Wall < e.Timestamp.Wall {
		t.Errorf("the entry is %+v at the wall clock %v and the hybrid clock %+v, want a timestamp between the two",
			e, now.Wall, now.Hybrid)
	}
}

func TestRestartBeginsAnIncarnation(t *testing.T) {
	r := mustPlay(t,
		play.Action{Do: "proc.crash", At: 500, For: new(play.Millis(100))},
		play.Action{Do: "put", At: 4000, Key: "k", Value: "x"},
	)
	if got := vectorAt(r, tokyo, r.Duration); len(got) != 2 || got[[2]int{virginia, 0}] != 2 || got[[2]int{virginia, 1}] != 1 {
		t.Errorf("the vector is %v, want 2 writes of Virginia's first incarnation and 1 of its second", got)
	}
	if got := readingAt(r, virginia, 550); got.Hybrid != nil || got.Staleness != nil || got.Heard != nil {
		t.Errorf("without power, Virginia has %+v, want only a wall clock", got)
	}
}

func TestStalenessFollowsTheSilentNode(t *testing.T) {
	r := mustPlay(t, play.Action{Do: "net.isolate", At: 500, Node: tokyo})
	got := readingAt(r, virginia, 3000)
	silent := got.Wall - *got.Heard[tokyo]
	if silent < 2000 || got.Wall-*got.Heard[frankfurt] > 1000 || math.Abs(float64(*got.Staleness-silent-500)) > 1 {
		t.Errorf("at %v, Virginia has heard from Frankfurt up to %v and from Tokyo up to %v, and is %v stale; "+
			"want the age of Tokyo's silence plus 500 ms",
			got.Wall, *got.Heard[frankfurt], *got.Heard[tokyo], *got.Staleness)
	}
}

func TestCrashLosesTheUnsyncedEntry(t *testing.T) {
	r := playIn(t, loadLesson("the-receipt"), play.Request{Seed: 1})
	crash := r.Faults[slices.IndexFunc(r.Faults, func(f play.Fault) bool { return f.Do == "proc.crash" })].At
	if e := entryAt(r, virginia, "bill", crash-0.001); r.Operations[e.Write].Value != "paid" || !e.Unsynced {
		t.Errorf("before the crash Virginia has %+v, want the unsynced write", e)
	}
	if e := entryAt(r, virginia, "bill", crash); r.Operations[e.Write].Value != "unpaid" || e.Unsynced {
		t.Errorf("after the crash Virginia has %+v, want the older, synced write", e)
	}
	if before, after := vectorAt(r, virginia, crash-0.001), vectorAt(r, virginia, crash); before[[2]int{}] != 2 || after[[2]int{}] != 1 {
		t.Errorf("the vector goes from %v to %v, want 2 and then 1", before, after)
	}
}

func TestTombstoneStaysUntilItIsStable(t *testing.T) {
	l := *loadLesson("break-it")
	l.Settings = slices.Clone(l.Settings)
	l.Settings[0].Config.GCMinAge = 500 * time.Millisecond
	l.Settings[0].Config.Timing.GCStep = 500 * time.Millisecond
	key := l.Keys[0]
	r := playIn(t, &l, play.Request{Seed: 1, Actions: []play.Action{{Do: "delete", At: 500, Key: key}}})
	tombstone := entryAt(r, tokyo, key, 800)
	gone := entryAt(r, tokyo, key, r.Duration)
	if !tombstone.Tombstone || readingAt(r, tokyo, 800).Stable.Wall >= tombstone.Timestamp.Wall {
		t.Errorf("at first Tokyo has %+v, want a tombstone that is not stable yet", tombstone)
	}
	if gone.Write != -1 || readingAt(r, tokyo, gone.At).Stable.Wall < tombstone.Timestamp.Wall {
		t.Errorf("in the end Tokyo has %+v, want no entry once the tombstone is stable", gone)
	}
	v := valueAt(r, tokyo, r.Duration)
	blamesCollection := strings.HasSuffix(v.Why, "Tokyo has removed its tombstone.") && !strings.Contains(v.Why, "power")
	if v.At != gone.At || v.Stale || !blamesCollection {
		t.Errorf("Tokyo shows %+v, want the collection of the tombstone as the reason", v)
	}
}

func TestCacheKeepsNotFoundUntilALocalWrite(t *testing.T) {
	put := play.Action{Do: "put", At: 1500, Node: tokyo, Key: "photo", Value: "dog.jpg"}
	r := playIn(t, loadLesson("the-photo"), play.Request{Seed: 1, Setting: "cache", Actions: []play.Action{put}})
	cache := r.NodeStates[tokyo].Cache
	if len(cache) != 2 || len(r.NodeStates[virginia].Cache) != 0 {
		t.Fatalf("the caches are %+v and %+v, want two changes in Tokyo and none in Virginia", cache, r.NodeStates[virginia].Cache)
	}
	if c := cache[0]; c.At != r.Operations[0].Returned || c.Write != -1 || (c.Until-c.At).String() != "60.0 s" {
		t.Errorf("the read caches %+v, want “not found” for a minute", c)
	}
	if c := cache[1]; c.At < 1500 || c.Until != c.At {
		t.Errorf("the write leaves %+v, want it to drop the cached response", c)
	}
}

func TestBookmarkNamesWhatAPersonHasSeen(t *testing.T) {
	if got := mustPlay(t).Bookmarks; len(got) != 0 {
		t.Errorf("got the bookmarks %+v, want none without a session", got)
	}
	r := mustPlay(t, play.Action{Do: "get", At: 900, Person: 1, Node: tokyo, Key: loadLesson("break-it").Keys[0], Model: "causal"})
	if len(r.Bookmarks) != 1 {
		t.Fatalf("got the bookmarks %+v, want one", r.Bookmarks)
	}
	if b := r.Bookmarks[0]; b.At != 900 || b.Person != 1 || len(b.Writes) != 1 || r.Operations[b.Writes[0]].Value != "new" {
		t.Fatalf("got the bookmark %+v, want one that names the write which the person has read", b)
	}
	if d := r.Bookmarks[0].Dots[0]; d.Node != virginia || d.Seq != 2 {
		t.Errorf("the dot is %+v, want Virginia's second write", d)
	}
}

func TestReadingsOfALongRunAreBounded(t *testing.T) {
	const share = 12_000 / 3 / 3 // maxHeard, shared by three nodes whose readings have three timestamps each
	r := mustPlay(t, play.Action{Do: "put", At: play.MaxTime, For: new(play.MaxTime), Key: "k", Value: "x"})
	for node, state := range r.NodeStates {
		if most := share + int(r.Duration/250) + 2; state.Sparse == nil || len(state.Readings) <= share || len(state.Readings) > most {
			t.Errorf("node %d has %d readings, want %d to %d", node, len(state.Readings), share+1, most)
		}
		if e := entryAt(r, node, "k", r.Duration); readingAt(r, node, e.At).Hybrid.Wall < e.Timestamp.Wall {
			t.Errorf("the clock of node %d is behind its entry %+v", node, e)
		}
	}
	if state := mustPlay(t).NodeStates[tokyo]; state.Sparse != nil || state.Readings[0].At >= 0 || state.Readings[1].At < 0 {
		t.Errorf("a short run has %+v, want every reading, and only one before time 0", state)
	}
}
