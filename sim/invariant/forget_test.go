package invariant

import (
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/node/kv/profile"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/engine"
	"hearsay/sim/generate"
	"hearsay/store"
	"hearsay/store/memstore"
)

// forgettingFrom returns a checker that forgets once it has that many writes.
func forgettingFrom(writes int) *checker {
	c := newChecker()
	c.forgetting.minWrites = writes
	return c
}

// countOps returns how often each operation is in the clients' history of c.
func countOps(c *checker) map[consistency.Op]int {
	counts := map[consistency.Op]int{}
	for _, op := range c.clients.assemble(c.cfg.Topology).Ops() {
		counts[op]++
	}
	return counts
}

// One checker keeps everything. The other forgets as early as it may, and refers to the history of
// the run.
func TestForgettingAndSharingChangeNoResult(t *testing.T) {
	seeds := uint64(3)
	if testenv.Long() {
		seeds = 60
	}
	forgot := map[string]int{}
	var ops, copies int
	for seed := range seeds {
		cfg := sim.Config{Seed: seed, Nodes: 3 + int(seed%2), For: 45 * time.Second, Keys: 8}
		if seed%3 == 0 {
			cfg.Profile = profile.WorkersKV
		}
		cfg = generate.Random(cfg)
		cfg.Faults = slices.DeleteFunc(cfg.Faults, func(f sim.Fault) bool { return !keepsDisks(f) })
		if seed%3 == 1 {
			network := *cfg.Complete().Network
			network.Rate = 1 << 20
			cfg.Network = &network
		}
		cfg.Faults = append(cfg.Faults, sim.Fault{ID: 1000, Spec: fault.ProcCrash{}, At: 42 * time.Second, For: time.Second, On: []int{0}})

		keeping, forgetful := forgettingFrom(math.MaxInt), forgettingFrom(1)
		history := &consistency.History{}
		want := engine.Run(cfg, keeping)
		got := engine.New(cfg, forgetful, sim.Hooks{Record: history.Add, History: history}).Run()
		if want.Violation != nil || got.Violation != nil {
			t.Errorf("seed %d: the violation is %v, and %v with forgetting; want none", seed, want.Violation, got.Violation)
			continue
		}
		if d := want.Compare(got); d != nil || !reflect.DeepEqual(want.Stats, got.Stats) {
			t.Errorf("seed %d: the statistics are %+v, want %+v (divergence: %v)", seed, got.Stats, want.Stats, d)
		}
		if !maps.Equal(countOps(keeping), countOps(forgetful)) {
			t.Errorf("seed %d: the checkers have different histories of the clients", seed)
		}

		ops += len(forgetful.clients.notes)
		copies += forgetful.clients.own.Len()
		forgot[[]string{"a cache", "limited bandwidth", "neither"}[seed%3]] += len(keeping.writes) - len(forgetful.writes)
	}
	t.Logf("forgotten versions: %v; %d of %d operations were copied", forgot, copies, ops)
	for kind, n := range forgot {
		if n == 0 {
			t.Errorf("the checker forgot nothing in the runs with %s", kind)
		}
	}
	if copies == ops {
		t.Error("the checker never referred to the history of the run")
	}
}

// forgetfulRun returns a checker that is in the middle of a healthy run, and an entry that it has
// forgotten.
func forgetfulRun(t *testing.T) (*checker, *store.Entry) {
	t.Helper()
	c := forgettingFrom(1)
	cfg := sim.Config{
		Seed: 1, Nodes: 3, For: 30 * time.Second, Keys: 4, Profile: profile.Fast, GCMinAge: generate.RealGCAge, Faults: []sim.Fault{},
	}
	w := engine.New(generate.Random(cfg), c, sim.Hooks{})
	var seen []*store.Entry
	for w.Now() < 15*time.Second && w.Step() {
		for _, h := range c.histories {
			if e := h.recent; len(e) > 0 && !slices.Contains(seen, e[0]) && w.Now() < 3*time.Second {
				seen = append(seen, e[0])
			}
		}
	}
	if c.violation != nil {
		t.Fatal(c.violation)
	}
	for _, e := range seen {
		if row, _ := c.forgottenWrite(e.Version); row != nil && !e.Tombstone && e.Expires == 0 && e.Manifest == nil {
			return c, e
		}
	}
	t.Fatal("the checker has forgotten no value")
	return nil, nil
}

// An onlyEntry is a snapshot whose scans find one entry.
type onlyEntry struct {
	store.Snapshot
	entry *store.Entry
}

func (s onlyEntry) Scan(_, _ store.Key, _ int) ([]*store.Entry, error) {
	return []*store.Entry{s.entry}, nil
}

func TestViolationsWithForgottenVersions(t *testing.T) {
	show := func(m sim.Machine, e *store.Entry) { m.ReadView().Entries = replacedEntry{m.ReadView().Entries, e} }
	tests := []struct {
		name, invariant string
		harm            func(t *testing.T, c *checker, m sim.Machine, old *store.Entry)
	}{
		{"a read of it", sim.CompletePrefix, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			show(m, old)
			c.ReadEnded(m, readNow(c, m, old.Key), old)
			c.SessionRead(m, 0, old.Key, old)
		}},
		{"a message that brings it back", sim.NoResurrection, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			c.entriesReceived(m, []*store.Entry{old})
			show(m, old)
			c.StepEnded(m, true)
		}},
		{"a snapshot that brings it back", sim.NoResurrection, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			m.ReadView().Entries = onlyEntry{m.ReadView().Entries, old}
			c.state[m.Index()].needsSnapshot = true
			c.checkStable(m)
		}},
		{"a message that has it under another key", sim.UniqueWrites, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			moved := *old
			moved.Key = justAfter(old.Key)
			c.entriesReceived(m, []*store.Entry{&moved})
		}},
		{"a cache that still has it", sim.PropagationBound, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			c.Answered(m, &sim.Answer{Key: old.Key, Now: m.Clock(), Entry: old, Live: true, Claims: m.ReadView(), List: true})
		}},
		{"a cache that predates it", sim.PropagationBound, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			c.Answered(m, &sim.Answer{Key: old.Key, Now: m.Clock(), Claims: m.ReadView(), List: true})
		}},
		{"a conflict that it wins", sim.ConflictsReported, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			c.conflictResolved(m, node.ConflictResolved{Key: old.Key, Winner: old.Version, Uncertain: true})
		}},
		{"another acknowledgement of it", sim.Durability, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			w := &sim.ClientWrite{Write: node.Write{Key: old.Key}, Version: old.Version}
			c.Replied(m, w, node.Reply{Version: old.Version, Seq: old.Seq, Ack: node.AckLocal})
		}},
		{"a restart without its key", sim.Durability, func(_ *testing.T, c *checker, _ sim.Machine, old *store.Entry) {
			writer := c.cluster.Machine(old.Version.Origin.Node)
			state := &c.state[writer.Index()]
			state.acked = slices.DeleteFunc(state.acked, func(a ackedWrite) bool { return a.key != old.Key || c.writes[a.version] != nil })
			c.checkKeepsAcked(&harmedMachine{Machine: writer, disk: memstore.New()})
		}},
		{"a version vector that no longer covers it", sim.UniqueWrites, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			m.ReadView().Vector = m.ReadView().Vector.Clone()
			m.ReadView().Vector.Reset(old.Version.Origin, old.Seq-1)
			c.StepEnded(m, true)
		}},
		{"a session that reads backwards to it", sim.SessionOrder, func(_ *testing.T, c *checker, m sim.Machine, old *store.Entry) {
			sessionReads(c, m, 0, old.Key, shows(m, old.Key))
			sessionReads(c, m, 0, old.Key, old)
			c.checkClients()
		}},
		{"a disk that is replaced without a fault", forgetfulChecker, func(_ *testing.T, c *checker, m sim.Machine, _ *store.Entry) {
			c.DiskReplaced(m)
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c, old := forgetfulRun(t)
			tt.harm(t, c, c.cluster.Machines()[0], old)
			if c.violation == nil || c.violation.Invariant != tt.invariant {
				t.Errorf("the violation is %v, want one of %s", c.violation, tt.invariant)
			}
		})
	}
}

func TestForgottenVersionMayArriveAgain(t *testing.T) {
	c, old := forgetfulRun(t)
	m := c.cluster.Machines()[0]
	c.entriesReceived(m, []*store.Entry{old})
	conflict := node.ConflictResolved{Key: old.Key, Loser: old.Version, Winner: shows(m, old.Key).Version, Uncertain: true}
	c.conflictResolved(m, conflict)
	conflicts := c.stats.Conflicts
	c.conflictResolved(m, conflict)
	if c.stats.Conflicts != conflicts {
		t.Error("a conflict was counted twice")
	}
	converge(t, c)
}

func TestUnsyncedWriteStaysKnownToSafeCollection(t *testing.T) {
	c, _ := forgetfulRun(t)
	m := c.cluster.Machines()[0]
	unsynced := c.timeline.writes[0]
	other := &c.state[1]
	other.stable = clock.Timestamp{}
	other.syncedVector = nil
	c.forgetting.settled = 0
	for range 3 {
		c.cluster = laterCluster{c.cluster, time.Minute}
		c.tryForgetting()
	}

	m.ReadView().Stable = unsynced.Timestamp
	c.checkStableEverywhere(m)
	if c.violation == nil || c.violation.Invariant != sim.SafeCollection {
		t.Errorf("the violation is %v, want one of SafeCollection", c.violation)
	}
}

func TestNothingIsForgottenBeforeARestore(t *testing.T) {
	restore := sim.Fault{ID: 1, Spec: fault.ClusterRestoreBackup{}, At: time.Second, For: 14 * time.Second, On: []int{0}}
	c := forgettingFrom(1)
	r := engine.Run(generate.Random(sim.Config{Seed: 1, Nodes: 3, For: 20 * time.Second, Keys: 4, Faults: []sim.Fault{restore}}), c)
	if r.Violation != nil || c.forgetting.rounds > 0 {
		t.Errorf("the violation is %v after %d rounds of forgetting, want neither", r.Violation, c.forgetting.rounds)
	}
}
