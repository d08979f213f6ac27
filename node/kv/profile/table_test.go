package profile_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/kv/profile"
	"hearsay/store"
	"hearsay/store/memstore"
)

// The writers are the table's own node, another node of its region, and a node of another region.
const self, near, far store.NodeID = "self", "near", "far"

// A replica simulates the node that owns a table.
type replica struct {
	t      *testing.T
	table  *profile.Table
	disk   *memstore.Store
	view   node.ReadView
	now    clock.Reading
	lag    time.Duration // staleness of subsequent views
	silent bool          // a member is silent, so that only the region staleness stays at lag

	resolved clock.Reading // when the resolved timestamp was current
}

func newReplica(t *testing.T, cfg profile.Config) *replica {
	n := node.DefaultConfig()
	n.Region = "here"
	r := &replica{t: t, disk: memstore.New(), now: clock.Reading{Wall: int64(20_000 * 24 * time.Hour)}}
	r.table = profile.NewTable(cfg, n, r.disk)
	r.wait(0)
	return r
}

func (r *replica) check(errs ...error) {
	r.t.Helper()
	if err := errors.Join(errs...); err != nil {
		r.t.Fatal(err)
	}
}

// wait lets d pass, and publishes a view.
func (r *replica) wait(d time.Duration) {
	r.now.Wall += int64(d)
	r.now.Mono += d
	entries, err := r.disk.Snapshot()
	vector, vectorErr := r.disk.VersionVector()
	acked := clock.Reading{Wall: r.now.Wall - int64(r.lag), Mono: r.now.Mono - r.lag}
	if !r.silent {
		r.resolved = acked
	}
	r.view = node.ReadView{
		Entries:  entries,
		Vector:   vector,
		Resolved: clock.Timestamp{Wall: clock.TimeOf(r.resolved.Wall)},
		Currency: node.NewCurrency(r.resolved, acked),
		Wall:     r.now.Wall,
		Clock:    r.now,
		Epoch: membership.Epoch{Members: []membership.Member{
			{Node: far, Region: "there"},
			{Node: near, Region: "here"},
			{Node: self, Region: "here"},
		}},
	}
	r.check(err, vectorErr, r.table.Advance(new(r.view)))
}

// receive applies a write that was made age ago, and publishes a view. That takes a nanosecond,
// which the tests subtract from their waits where the exact time matters.
func (r *replica) receive(from store.NodeID, age time.Duration, w node.Write) {
	v := store.Version{Timestamp: clock.Timestamp{Wall: clock.TimeOf(r.now.Wall).Add(-age)}, Origin: store.Origin{Node: from}}
	e := &store.Entry{
		Key:       w.Key,
		Value:     w.Value,
		Manifest:  w.Manifest,
		Tombstone: w.Delete,
		Version:   v,
		Seq:       r.view.Vector.At(v.Origin) + 1,
	}
	b := r.disk.NewBatch()
	if old, _ := b.Get(e.Key); e.Supersedes(old) {
		r.check(b.Put(e))
		if from == self {
			r.table.Observe(node.WriteAccepted{Key: e.Key, Version: v})
		} else {
			r.table.Arrived(node.Arrival{Key: e.Key, Version: v})
		}
	}
	row := store.Row{Seq: e.Seq, Key: e.Key, Timestamp: v.Timestamp}
	r.check(b.Log(v.Origin, row), b.SetSeq(v.Origin, e.Seq), b.Commit(true), b.Close())
	r.wait(1)
}

func key(name string) store.Key { return store.Key{Namespace: "ns", Name: name} }

func put(name, value string) node.Write { return node.Write{Key: key(name), Value: []byte(value)} }

func (r *replica) reader() *profile.Reader {
	access := func(f func(*profile.Table) error) error { return f(r.table) }
	return r.table.Settings().NewReader(access, profile.Request{Namespace: "ns", Now: r.now})
}

// get returns the value that reader shows, empty for none.
func (r *replica) get(reader *profile.Reader, name string) string {
	e, err := reader.Get(key(name))
	if errors.Is(err, store.ErrNotFound) {
		return ""
	}
	r.check(err)
	return string(e.Value)
}

// getWithStaleness gets a key, and returns its value, the staleness of the response, and the
// reader.
func (r *replica) getWithStaleness(name string) (string, time.Duration, *profile.Reader) {
	reader := r.reader()
	view := r.view
	value := r.get(reader, name)
	reader.Amend(&view)
	stale, _ := view.Staleness(r.now)
	return value, stale, reader
}

// want gets a key and checks its value, which is empty for none. Under WorkersKV, this also caches
// the result.
func (r *replica) want(name, value string) {
	r.t.Helper()
	if got := r.get(r.reader(), name); got != value {
		r.t.Errorf("at %v, %s is %.20q, want %.20q", r.now.Mono, name, got, value)
	}
}

// wantList lists the namespace in pages of one key, and compares the concatenated names.
func (r *replica) wantList(want string) {
	r.t.Helper()
	view := r.view
	got := ""
	view.Entries = r.reader()
	for next := key(""); next != (store.Key{}); {
		live, after, err := node.Scan(r.now, &view, next, key("z"), 1)
		r.check(err)
		for _, e := range live {
			got += e.Key.Name
		}
		next = after
	}
	if got != want {
		r.t.Errorf("at %v, the list is %q, want %q", r.now.Mono, got, want)
	}
}

func eachProfile(t *testing.T, test func(*testing.T, *replica)) {
	for _, p := range []profile.Profile{profile.WorkersKV, profile.Adversarial} {
		t.Run(p.String(), func(t *testing.T) { test(t, newReplica(t, profile.Config{Default: p})) })
	}
}

func TestResponseStatesTheAgeOfItsPin(t *testing.T) {
	eachProfile(t, func(t *testing.T, r *replica) {
		r.want("k", "")
		r.receive(far, 0, put("k", "new"))
		r.wait(29*time.Second - 1)
		got, stale, reader := r.getWithStaleness("k")
		if got != "" {
			t.Errorf("k is %q, want the write to be hidden", got)
		}
		if stale != 29*time.Second {
			t.Errorf("the staleness is %v, want 29s", stale)
		}
		if len(reader.Stale) != 1 {
			t.Errorf("the stale reads are %v, want one", reader.Stale)
		}
		r.wait(31 * time.Second)
		r.want("k", "new")
	})
}

func TestAgeEndsShortCachesAndHiding(t *testing.T) {
	eachProfile(t, func(_ *testing.T, r *replica) {
		r.want("k", "")
		r.receive(far, 0, put("k", "new"))
		r.want("k", "")
		r.table.Age(time.Minute)
		r.want("k", "new")
		r.wantList("k")
	})
}

func TestCachedListsWhatGetsRepeat(t *testing.T) {
	r := newReplica(t, profile.Config{Default: profile.WorkersKV})
	r.receive(near, 0, put("there", "v"))
	r.want("absent", "")
	r.wait(10 * time.Second)
	r.want("there", "v")
	got := r.table.Cached(r.now)
	if len(got) != 2 {
		t.Fatalf("the cache has %+v, want two reads", got)
	}
	if want := (profile.CachedRead{Key: key("absent"), Left: 50 * time.Second}); got[0] != want {
		t.Errorf("the oldest read is %+v, want %+v", got[0], want)
	}
	if value := string(got[1].Entry.Value); value != "v" {
		t.Errorf("the newest read has the value %q, want v", value)
	}

	later := clock.Reading{Wall: r.now.Wall + int64(50*time.Second), Mono: r.now.Mono + 50*time.Second}
	if got := r.table.Cached(later); len(got) != 1 {
		t.Errorf("after 50 s the cache has %+v, want one read", got)
	}
	if got := r.table.Cached(r.now); len(got) != 2 {
		t.Errorf("asking about a later time changed the cache to %+v", got)
	}
}

func TestAgeShortensLongCaches(t *testing.T) {
	r := newReplica(t, profile.Config{Default: profile.WorkersKV})
	get := func() string {
		reader := r.reader()
		reader.CacheTTL = 2 * time.Minute
		return r.get(reader, "k")
	}
	get() // caches the absence of k
	r.receive(far, 0, put("k", "new"))
	for minutes, want := range []string{"", "", "new"} {
		if got := get(); got != want {
			t.Errorf("after aging by %d minutes, k is %q, want %q", minutes, got, want)
		}
		r.table.Age(time.Minute)
	}
}

func TestOwnWriteRevealsEvenIfItLoses(t *testing.T) {
	eachProfile(t, func(_ *testing.T, r *replica) {
		r.want("k", "")
		r.receive(far, 0, put("k", "winner"))
		r.want("k", "")
		r.receive(near, time.Second, put("k", "loser"))
		r.want("k", "winner")
	})
}

func TestOwnWritesWithoutLogRevealAllGets(t *testing.T) {
	eachProfile(t, func(_ *testing.T, r *replica) {
		r.want("k", "")
		r.receive(far, 0, put("k", "new"))
		b := r.disk.NewBatch()
		origin := store.Origin{Node: near}
		r.check(b.Trim(origin, 5), b.SetSeq(origin, 5), b.Commit(true), b.Close())
		r.wait(0)
		r.want("k", "new")
		r.wantList("")
	})
}

// The table does not follow the logs while its node installs a snapshot, so it cannot know which
// keys its region wrote in that time. It has to drop all pins.
func TestOwnWriteInASnapshotReveals(t *testing.T) {
	eachProfile(t, func(_ *testing.T, r *replica) {
		r.want("k", "")
		r.receive(far, 0, put("k", "far"))
		during := r.view
		during.NeedsSnapshot = true
		r.check(r.table.Advance(&during))
		r.receive(near, 0, put("k", "own"))
		r.want("k", "own")
	})
}

func TestListsLag(t *testing.T) {
	for _, writer := range []store.NodeID{self, near, far} {
		t.Run(string(writer), func(t *testing.T) {
			eachProfile(t, func(_ *testing.T, r *replica) {
				r.receive(near, time.Minute, put("b", "v"))
				r.receive(writer, 0, put("a", "v"))
				r.receive(writer, 0, node.Write{Key: key("b"), Delete: true})
				r.wait(29 * time.Second)
				r.wantList("b")
				r.wait(31 * time.Second)
				r.wantList("a")
			})
		})
	}
}

func TestGetShowsOwnWriteThatListsLack(t *testing.T) {
	eachProfile(t, func(_ *testing.T, r *replica) {
		r.want("k", "")
		r.receive(far, 0, put("k", "far"))
		r.receive(self, 0, put("k", "own"))
		r.want("k", "own")
		r.wantList("")
	})
}

func TestListLagEndsAtThePropagationBound(t *testing.T) {
	eachProfile(t, func(_ *testing.T, r *replica) {
		r.lag = 50 * time.Second
		r.wait(0)
		r.receive(self, 0, put("k", "v"))
		r.wait(9 * time.Second)
		r.wantList("")
		r.wait(time.Second)
		r.wantList("k")
	})
}

func TestHidingEndsAtThePropagationBound(t *testing.T) {
	r := newReplica(t, profile.Config{Default: profile.Adversarial})
	r.lag = 50 * time.Second
	r.wait(0)
	r.receive(far, 0, put("k", "new"))
	r.wait(9 * time.Second)
	r.want("k", "")
	r.wait(time.Second)
	r.want("k", "new")
}

func TestSeedDecidesHowLongAWriteIsHidden(t *testing.T) {
	hiddenFor := func(seed uint64, start time.Duration) (seconds int) {
		r := newReplica(t, profile.Config{Default: profile.Adversarial, Seed: seed})
		r.wait(start)
		r.receive(far, 0, put("k", "v"))
		for r.get(r.reader(), "k") == "" && seconds < 100 {
			r.wait(time.Second)
			seconds++
		}
		return seconds
	}
	seen := map[int]bool{}
	for seed := range uint64(50) {
		first, again := hiddenFor(seed, 0), hiddenFor(seed, time.Hour)
		seen[first] = true
		if first < 30 || first > 60 {
			t.Errorf("seed %d hides the write for %d s, want 30 to 60", seed, first)
		}
		if again != first {
			t.Errorf("seed %d hides the write for %d s, but an hour later for %d s", seed, first, again)
		}
	}
	if len(seen) < 15 {
		t.Errorf("50 seeds give %d durations, want at least 15", len(seen))
	}
}

func TestFirstReadMissesAWriteForAFewSeconds(t *testing.T) {
	const keys = 2000
	// missed returns how many of the keys a first get misses at the given age of their writes.
	missed := func(age time.Duration) (n int) {
		r := newReplica(t, profile.Config{Default: profile.WorkersKV})
		for i := range keys {
			r.receive(far, age, put(fmt.Sprint(i), "v"))
			if r.get(r.reader(), fmt.Sprint(i)) == "" {
				n++
			}
		}
		return n
	}
	for _, tt := range []struct {
		age         time.Duration
		least, most int
	}{
		{0, keys, keys},
		{650 * time.Millisecond, keys * 45 / 100, keys * 55 / 100}, // the median
		{4380 * time.Millisecond, keys / 200, keys * 3 / 200},      // the 99th percentile
		{profile.MaxReplicationDelay, 0, 0},
	} {
		if got := missed(tt.age); got < tt.least || got > tt.most {
			t.Errorf("after %v, first reads miss %d of %d writes, want %d to %d", tt.age, got, keys, tt.least, tt.most)
		}
	}
}

func TestFirstReadThatMissesAWriteIsCached(t *testing.T) {
	r := newReplica(t, profile.Config{Default: profile.WorkersKV})
	r.receive(near, time.Minute, put("k", "old"))
	r.lag = 5 * time.Second
	r.wait(0)
	r.lag = 0
	r.receive(far, 0, put("k", "new"))
	r.want("k", "old")
	r.wait(time.Minute - 1)
	got, stale, reader := r.getWithStaleness("k")
	if got != "old" || reader.CacheStatus != "HIT" {
		t.Errorf("got %q as a %s, want the old value as a HIT", got, reader.CacheStatus)
	}
	if want := time.Minute + 5*time.Second; stale != want {
		t.Errorf("the staleness is %v, want %v, the time in the cache plus the lag of the view", stale, want)
	}
	r.wait(1)
	r.want("k", "new")
}

func TestFullTableEvictsTheOldest(t *testing.T) {
	eachProfile(t, func(t *testing.T, r *replica) {
		const room = 31 // number of values of this size that fit, with their overhead
		old := strings.Repeat("x", profile.MaxBytes/(room+1))
		for round := range 2 {
			before := r.table.Evictions()
			for i := range room + 1 {
				if got := r.table.Evictions(); got != before {
					t.Fatalf("round %d: %d evictions with %d pins, want none before the table is full", round, got-before, i)
				}
				name := fmt.Sprint(round, i)
				r.receive(near, time.Minute, put(name, old))
				r.want(name, old)
				r.receive(far, 0, put(name, "new"))
			}
			if r.table.Evictions() == before {
				t.Errorf("round %d: no eviction was counted", round)
			}
			reader := r.reader()
			for i := 1; i <= room; i++ {
				if r.get(reader, fmt.Sprint(round, i)) != old {
					t.Errorf("round %d: key %d is not pinned", round, i)
				}
			}
			if len(reader.Stale) != profile.MaxStaleReads {
				t.Errorf("%d stale reads are listed, want %d", len(reader.Stale), profile.MaxStaleReads)
			}
			r.want(fmt.Sprint(round, 0), "new")
			r.wait(time.Minute) // makes room
		}
		counted := r.table.Evictions()
		r.table.Age(time.Minute)
		if r.table.Evictions() != counted {
			t.Errorf("Age changed the count of evictions from %d to %d", counted, r.table.Evictions())
		}
	})
}

// docs/guarantees.md describes this: each value stays for 30 to 60 s, and is then replaced by the
// newest one.
func TestAdversarialShowsABusyKeyInJumps(t *testing.T) {
	r := newReplica(t, profile.Config{Default: profile.Adversarial})
	shown := ""
	since := 0
	jumps := 0
	for second := range 200 {
		newest := fmt.Sprint(second)
		r.receive(far, 0, put("k", newest))
		r.wait(time.Second - 1)
		if got := r.get(r.reader(), "k"); got != shown {
			if got != newest {
				t.Errorf("the key jumps to %s, want the newest value %s", got, newest)
			}
			if lasted := second + 1 - since; lasted < 30 || lasted > 60 {
				t.Errorf("the key jumps after %d s, want 30 to 60", lasted)
			}
			shown = got
			since = second + 1
			jumps++
		}
	}
	if jumps < 3 {
		t.Errorf("the key changed %d times in 200 s, want at least 3", jumps)
	}
}

func TestChangeOfProfileRevealsItsNamespace(t *testing.T) {
	eachProfile(t, func(_ *testing.T, r *replica) {
		r.want("k", "")
		r.receive(far, 0, put("k", "new"))
		r.receive(far, 0, profile.Set("other", profile.Fast))
		r.want("k", "")
		r.receive(far, 0, profile.Set("ns", profile.Fast))
		r.receive(far, 0, profile.Unset("ns"))
		r.want("k", "new")
		r.wantList("k")
	})
}

func TestFlags(t *testing.T) {
	type flag interface {
		fmt.Stringer
		Set(string) error
	}
	for _, tt := range []struct {
		flag       flag
		text, want string // want is empty for an error
	}{
		{new(profile.Profile), "workers-kv", "workers-kv"},
		{new(profile.Profile), "slow", ""},
		{new(profile.OwnWrites), "unpromised", "unpromised"},
		{new(profile.OwnWrites), "true", ""},
		{new(profile.Quota), "free", "reads=100000,writes=1000,deletes=1000,lists=1000"},
		{new(profile.Quota), "lists=2,reads=1", "reads=1,lists=2"},
		{new(profile.Quota), "reads=0", ""},
		{new(profile.Quota), "gets=1", ""},
	} {
		switch err := tt.flag.Set(tt.text); {
		case tt.want == "":
			if err == nil {
				t.Errorf("Set(%q) succeeds, want an error", tt.text)
			}
		case err != nil:
			t.Errorf("Set(%q) = %v", tt.text, err)
		case tt.flag.String() != tt.want:
			t.Errorf("Set(%q) gives %q, want %q", tt.text, tt.flag, tt.want)
		}
	}
}

func TestEvictedLargeValueIsNotServed(t *testing.T) {
	eachProfile(t, func(t *testing.T, r *replica) {
		large := &store.Manifest{Upload: store.Upload{Number: 1}, Size: 1 << 20, ChunkBytes: 1 << 20, Hashes: make([]store.Hash, 1)}
		r.receive(self, 0, node.Write{Key: key("k"), Manifest: large})
		r.want("k", "") // the entry of a large value has no inline value
		r.receive(far, 0, put("k", "new"))
		r.want("k", "")
		r.view.Evicted = []store.Upload{large.Upload}
		r.check(r.table.Advance(new(r.view)))
		r.want("k", "new")
	})
}

func TestPeekAgreesWithAGetAndChangesNothing(t *testing.T) {
	peek := func(r *replica) string {
		e, pinned := r.table.Peek(r.now, key("k"))
		if !pinned {
			e, _ = r.disk.Get(key("k"))
		}
		return string(e.Value)
	}
	for _, p := range []profile.Profile{profile.WorkersKV, profile.Adversarial} {
		r := newReplica(t, profile.Config{Default: p})
		r.receive(near, 0, put("k", "old"))
		r.want("k", "old")
		r.receive(far, 0, put("k", "new"))
		seen := map[string]bool{}
		for range 70 {
			value := peek(r)
			seen[value] = true
			r.want("k", value)
			r.wait(time.Second)
		}
		if !seen["old"] || !seen["new"] {
			t.Errorf("%v has shown only %v", p, seen)
		}
	}

	r := newReplica(t, profile.Config{Default: profile.WorkersKV, Quota: profile.Quota{profile.Reads: 1}})
	r.receive(near, 0, put("k", "old"))
	peek(r)
	r.receive(far, 0, put("k", "new"))
	r.wait(profile.MaxReplicationDelay)
	r.want("k", "new") // neither from a cache nor beyond the quota
}

// A member is silent for two minutes, during which a value is cached. Then the member returns, and
// its writes may be missing from that value although the node has them.
func TestCachedReadKeepsBothFiguresOfStaleness(t *testing.T) {
	r := newReplica(t, profile.Config{Default: profile.WorkersKV})
	r.silent = true
	r.wait(2 * time.Minute)
	r.want("k", "")
	r.silent = false
	r.wait(10 * time.Second)

	reader := r.reader()
	view := r.view
	r.get(reader, "k")
	reader.Amend(&view)
	stale, _ := view.Staleness(r.now)
	ofRegion, _ := view.RegionStaleness(r.now)
	if stale != 130*time.Second || ofRegion != 10*time.Second {
		t.Errorf("the staleness is %v and the region staleness %v, want 2m10s and 10s", stale, ofRegion)
	}
}

func TestWritesStayHiddenWhileAMemberIsSilent(t *testing.T) {
	r := newReplica(t, profile.Config{Default: profile.Adversarial})
	r.silent = true
	r.wait(2 * time.Minute)
	r.receive(far, 0, put("k", "new"))
	r.want("k", "")
}
