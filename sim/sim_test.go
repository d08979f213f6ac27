package sim_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
)

var (
	seeds     = flag.Int("seeds", 40, "how many seeds TestSeeds runs")
	firstSeed = flag.Uint64("first-seed", 1, "the first of them")
)

// seedConfig returns the run of TestSeeds for a seed. It sets only the fields that the replay command
// can pass.
func seedConfig(seed uint64) sim.Config {
	sizes := [...]int{6, 7, 8, 9, 3, 4, 5, 6, 7, 8, 3, 4, 5, 6, 9, 3, 4, 5, 12, 20}
	nodes := sizes[seed%uint64(len(sizes))]
	switch seed % 200 { // large clusters are slow, so few seeds have them
	case 130:
		nodes = 30
	case 160:
		nodes = 60
	}
	return sim.Config{Seed: seed, Nodes: nodes, For: 20 * time.Second, Strategy: sim.RandomStrategy(seed)}
}

func TestSeeds(t *testing.T) {
	if *seeds < 1 {
		t.Fatalf("-seeds is %d, want at least 1", *seeds)
	}
	if testing.Short() {
		*seeds = min(*seeds, 5)
	}
	all := sim.Stats{Faults: map[string]uint64{}, NodeEvents: map[string]uint64{}}
	for i := range uint64(*seeds) {
		r := runTwice(t, seedConfig(*firstSeed+i))
		if r.Violation != nil {
			t.Errorf("%v\nreplay: %s", r.Violation, r.Command())
		}
		for name, n := range r.Stats.Faults {
			all.Faults[name] += n
		}
		for name, n := range r.Stats.NodeEvents {
			all.NodeEvents[name] += n
		}
		all.RolledBack += r.Stats.RolledBack
		all.FailedSyncs += r.Stats.FailedSyncs
		all.StepsSurvived += r.Stats.StepsSurvived
		all.StepsLost += r.Stats.StepsLost
		all.ReadsDuringCommit += r.Stats.ReadsDuringCommit
		all.Duplicated += r.Stats.Duplicated
		all.LostInNetwork += r.Stats.LostInNetwork
		all.LostAtDownNode += r.Stats.LostAtDownNode
		all.Deduplicated += r.Stats.Deduplicated
		all.Conflicts += r.Stats.Conflicts
		all.LargeValues += r.Stats.LargeValues
		all.Chunks += r.Stats.Chunks
		all.SessionsServed += r.Stats.SessionsServed
		all.SessionsWaited += r.Stats.SessionsWaited
		all.SessionsRefused += r.Stats.SessionsRefused
		all.SessionsTimedOut += r.Stats.SessionsTimedOut
		all.RegionWrites += r.Stats.RegionWrites
		all.RegionReads += r.Stats.RegionReads
	}
	if *seeds < 40 {
		return // too few to expect everything
	}

	// The seeds only test the situations that occur in them.
	for _, spec := range sim.RandomFaults() {
		if name := spec.Kind().Name; all.Faults[name] == 0 {
			t.Errorf("no seed had the fault %s", name)
		}
	}
	for _, sometimes := range []struct {
		what string
		n    uint64
	}{
		{"a crash left an open step on the disk", all.StepsSurvived},
		{"a crash lost an open step", all.StepsLost},
		{"a crash undid writes that were not synced", all.RolledBack},
		{"a commit failed", all.FailedSyncs},
		{"a read ran while its node waited for the disk", all.ReadsDuringCommit},
		{"a message was repeated", all.Duplicated},
		{"a message was lost on the way", all.LostInNetwork},
		{"a message reached a machine that was down", all.LostAtDownNode},
		{"a write was recognized as a retry", all.Deduplicated},
		{"a write fell back to local", all.Count("write_downgraded")},
		{"a write did not reach the level that it required", all.Count("write_unconfirmed")},
		{"a conflict was resolved", all.Conflicts},
		{"a large value was put", all.LargeValues},
		{"a chunk was fetched", all.Chunks},
		{"a fetch failed", all.Count("fetch_failed")},
		{"a session was served", all.SessionsServed},
		{"a session had to wait", all.SessionsWaited},
		{"a session was refused", all.SessionsRefused},
		{"a session got no response", all.SessionsTimedOut},
		{"a write was acknowledged region", all.RegionWrites},
		{"a read had the consistency region", all.RegionReads},
	} {
		if sometimes.n == 0 {
			t.Errorf("there was no seed in which %s", sometimes.what)
		}
	}
}

// TestProfileSeeds runs a tenth of the seeds under each profile.
func TestProfileSeeds(t *testing.T) {
	for _, p := range []profile.Profile{profile.WorkersKV, profile.Adversarial} {
		var stale uint64
		for i := range uint64(max(*seeds/10, 3)) {
			cfg := seedConfig(*firstSeed + i)
			cfg.Profile = p
			r := runTwice(t, cfg)
			if r.Violation != nil {
				t.Errorf("%v\nreplay: %s", r.Violation, r.Command())
			}
			stale += r.Stats.StaleReads
		}
		if stale == 0 {
			t.Errorf("no read under %v was stale", p)
		}
	}
}

var update = flag.Bool("update", false, "rewrite the golden digests")

const (
	goldenSeeds = 10
	goldenPath  = "testdata/digests.txt"
)

// TestGolden pins the runs of some seeds. Two runs in one process may be equal and yet differ from
// those of another platform, Go version or commit.
func TestGolden(t *testing.T) {
	var got strings.Builder
	for seed := range uint64(goldenSeeds) {
		r := engine.Run(sim.Config{Seed: seed, Nodes: 6, For: 10 * time.Second}, invariant.All())
		if r.Violation != nil {
			t.Errorf("%v\nreplay: %s", r.Violation, r.Command())
		}
		fmt.Fprintf(&got, "%v after %d events of %s\n", r.Digest, r.Events, r.Command())
	}
	if *update {
		if err := os.WriteFile(goldenPath, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(goldenPath)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the seeds now give different runs. If that is intended, record the new digests:\n"+
			"\tgo test ./sim -run '^TestGolden$' -update\n"+
			"If only this platform differs, the simulator is not deterministic. Got\n%swant\n%s", got.String(), want)
	}
}

func TestValidate(t *testing.T) {
	tests := []struct {
		name string
		cfg  sim.Config
		want string // what the error names, empty for none
	}{
		{"defaults", sim.Config{}, ""},
		{"too few nodes", sim.Config{Nodes: sim.MinNodes - 1}, "Nodes"},
		{"the minimum of nodes", sim.Config{Nodes: sim.MinNodes}, ""},
		{"too many nodes", sim.Config{Nodes: sim.MaxNodes + 1}, "Nodes"},
		{"more regions than nodes", sim.Config{Nodes: 3, Regions: 4}, "Regions"},
		{"a negative duration", sim.Config{For: -1}, "For"},
		{"a negative commit time", sim.Config{CommitTimes: sim.Distribution{{Value: -9}, {Below: sim.Certain}}}, "CommitTimes"},
		{"an incomplete distribution", sim.Config{CommitTimes: sim.Distribution{{Value: 9}}}, "CommitTimes"},
		{"too few keys", sim.Config{Keys: 1}, "Keys"},
		{"an unknown machine", sim.Config{Nodes: 3, Faults: []sim.Fault{{Spec: fault.ProcCrash{}, On: []int{3}}}}, "machine 3"},
		{"a wipe without machines", sim.Config{Faults: []sim.Fault{{Spec: fault.ProcWipe{}}}}, "proc.wipe affects nodes"},
		{"a loss on all links", sim.Config{Faults: []sim.Fault{{Spec: fault.NetDrop{Probability: 0.1}}}}, ""},
		{"a fault that ends before it begins", sim.Config{Faults: []sim.Fault{{ID: 5, Spec: fault.NetCut{}, For: -1}}}, "negative"},
		{"a fault without a spec", sim.Config{Faults: []sim.Fault{{}}}, "Spec"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			err := tt.cfg.Validate()
			if tt.want == "" {
				if err != nil {
					t.Errorf("Validate() = %v, want nil", err)
				}
			} else if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Validate() = %v, want an error that names %q", err, tt.want)
			}
		})
	}
}

func TestPlanFollowsSeed(t *testing.T) {
	cfg := seedConfig(7)
	for _, f := range cfg.Plan() {
		if f.At < 0 || f.For <= 0 || f.At+f.For > cfg.For {
			t.Errorf("%v: does not lie within %v", &f, cfg.For)
		}
	}
	drawn := engine.Run(cfg, invariant.All())
	given := cfg
	given.Faults = cfg.Plan()
	if d := drawn.Compare(engine.Run(given, invariant.All())); d != nil {
		t.Errorf("the seed's plan gives a different run than the seed: %v", d)
	}
	other := cfg
	other.Seed++
	if drawn.Compare(engine.Run(other, invariant.All())) == nil {
		t.Error("two seeds give the same run")
	}
}

func TestCounters(t *testing.T) {
	r := runTwice(t, sim.Config{Seed: 3, For: 8 * time.Second})
	if got, want := r.Command(), "hearsay sim run --seed 3 --nodes 6 --for 8s"; got != want {
		t.Errorf("the command is %q, want %q", got, want)
	}
	report := r.Counters(2 * time.Second)
	for _, want := range []string{r.Digest.String(), "times real time"} {
		if !strings.Contains(report, want) {
			t.Errorf("report lacks %q:\n%s", want, report)
		}
	}
	if again := r.Counters(2 * time.Second); again != report {
		t.Error("two reports of one result differ")
	}
}

func TestCompare(t *testing.T) {
	run := func(digest sim.Digest, events uint64, checkpoints ...sim.Digest) *sim.Result {
		return &sim.Result{Digest: digest, Events: events, Checkpoints: checkpoints}
	}
	a := run(9, 9000, 1, 2)
	tests := []struct {
		name        string
		b           *sim.Result
		from, until uint64
	}{
		{"before the first checkpoint", run(9, 9000, 8, 2), 0, 4096},
		{"before the second checkpoint", run(9, 9000, 1, 8), 4096, 8192},
		{"after the last checkpoint", run(8, 9000, 1, 2), 8192, 9000},
		{"one is longer", run(8, 12500, 1, 2, 3), 8192, 12500},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := a.Compare(tt.b)
			if d == nil || d.From != tt.from || d.Until != tt.until {
				t.Errorf("Compare = %v, want a difference between %d and %d", d, tt.from, tt.until)
			}
		})
	}
	if d := a.Compare(run(9, 9000, 1, 2)); d != nil {
		t.Errorf("Compare of equal runs = %v, want nil", d)
	}
}

func TestRandIsKeyed(t *testing.T) {
	tests := []struct {
		name    string
		seed    uint64
		purpose string
		ids     []uint64
	}{
		{"the first", 1, "delay", []uint64{1, 2}},
		{"another seed", 2, "delay", []uint64{1, 2}},
		{"another purpose", 1, "lost", []uint64{1, 2}},
		{"ids the other way round", 1, "delay", []uint64{2, 1}},
		{"one id less", 1, "delay", []uint64{1}},
		{"one id more", 1, "delay", []uint64{1, 2, 0}},
		{"no ids", 1, "delay", nil},
	}
	seen := map[uint64]string{}
	for _, tt := range tests {
		x := sim.Rand(tt.seed, tt.purpose, tt.ids...)
		if y := sim.Rand(tt.seed, tt.purpose, tt.ids...); y != x {
			t.Errorf("%s: drawn twice, got %x and %x", tt.name, x, y)
		}
		if other, ok := seen[x]; ok {
			t.Errorf("%s draws the same as %s", tt.name, other)
		}
		seen[x] = tt.name
	}
}

// A seed only gives the same run on every platform if Rand does not change.
func TestRandIsStable(t *testing.T) {
	if got, want := sim.Rand(1, "delay", 2, 3), uint64(0x8b20e83b7e241938); got != want {
		t.Errorf("Rand(1, delay, 2, 3) = %#x, want %#x: every seed now gives a different run", got, want)
	}
}

func TestOutcomes(t *testing.T) {
	const most = 1<<64 - 1
	if got := sim.Below(0, 10); got != 0 {
		t.Errorf("sim.Below(0, 10) = %d, want 0", got)
	}
	if got := sim.Below(most, 10); got != 9 {
		t.Errorf("sim.Below(greatest draw, 10) = %d, want 9", got)
	}
	if sim.Happens(0, 0) {
		t.Error("sim.Happens(0, 0) = true, want false")
	}
	if !sim.Happens(most, 1000) {
		t.Error("sim.Happens(greatest draw, 1000) = false, want true")
	}
	if got := sim.Between(most, time.Second, 2*time.Second); got != 2*time.Second {
		t.Errorf("sim.Between(greatest draw, 1 s, 2 s) = %v, want 2 s", got)
	}
}

func TestDistribution(t *testing.T) {
	tab := sim.Distribution{{0, 10}, {32768, 20}, {65536, 120}}
	for _, tt := range []struct {
		share uint64 // of 65536
		want  int64
	}{{0, 10}, {16384, 15}, {32768, 20}, {49152, 70}, {65535, 119}} {
		if got := tab.Sample(tt.share << 48); got != tt.want {
			t.Errorf("quantile %d/65536 = %d, want %d", tt.share, got, tt.want)
		}
	}
}

func TestTopologyIsValidated(t *testing.T) {
	path := sim.Path{Least: time.Millisecond, Jitter: sim.Distribution{{0, 0}, {65536, 0}}}
	slow := sim.Path{Least: time.Hour}
	topology := &sim.Topology{Regions: []string{"here", "there"}, Home: []int{0, 0, 1}}
	network := &sim.Network{Paths: [][]sim.Path{{path, path}, {path, path}}}
	for _, tt := range []struct {
		name     string
		topology *sim.Topology
		network  *sim.Network
		want     string
	}{
		{"without a network", topology, nil, "set both"},
		{"without a topology", nil, network, "set both"},
		{"a path too long", topology, &sim.Network{Paths: [][]sim.Path{{path, path}, {path, slow}}}, "region 1 to 1 takes 1h"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			err := sim.Config{Topology: tt.topology, Network: tt.network}.Validate()
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Validate() = %v, want an error that contains %q", err, tt.want)
			}
		})
	}
}

// runTwice runs cfg twice, and fails the test if the two runs differ.
func runTwice(t *testing.T, cfg sim.Config) *sim.Result {
	t.Helper()
	a := engine.Run(cfg, invariant.All())
	b := engine.Run(cfg, invariant.All())
	if d := a.Compare(b); d != nil {
		t.Errorf("%v\nreplay: %s", d, a.Command())
	}
	return a
}

func TestSomeSeedsBatch(t *testing.T) {
	count := map[sim.Propagation]int{}
	for seed := range uint64(1000) {
		count[sim.Config{Seed: seed}.Complete().Propagation]++
	}
	if count[sim.Batched] < 150 || count[sim.Mixed] < 70 || count[sim.Immediate] < 600 {
		t.Errorf("1,000 seeds have the modes %v, want about 200 batched and 100 mixed", count)
	}
}

func TestSomeSeedsHaveThinLinks(t *testing.T) {
	thin := 0
	for seed := range uint64(800) {
		rate := sim.Config{Seed: seed, Regions: 3}.Complete().Network.Rate
		if rate > 0 {
			thin++
		}
		shrunk := sim.Config{Seed: seed, Regions: 3, Faults: []sim.Fault{}, Absent: []int{0}, NoJitter: true}
		if got := shrunk.Complete().Network.Rate; got != rate {
			t.Errorf("seed %d: shrinking changes the bandwidth from %d to %d", seed, rate, got)
		}
	}
	if thin < 70 || thin > 130 {
		t.Errorf("%d of 800 seeds have thin links, want about 100", thin)
	}
}
