package explore_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/explore"
	"hearsay/sim/invariant"
	"hearsay/sim/scenario"
)

// stale expects more than hearsay guarantees: sessions without bookmarks read their own writes in
// other regions.
const stale = `scenario: v1
name: stale
seeds: {from: 1, count: 3}
time: {warmup: 4s, run: 4s}
vary: {token: [causal, none]}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [40, -74], nodes: 2}]}
workload: {sessions: 10, arrival: {rate: 400/s}, keys: {count: 5}, roam: {every: 200ms}, session: {token: "${token}"}}
faults: [{at: 1s, for: 2s, do: proc.pause, on: a-1}]
assert: [{always: read_your_writes}]
`

// Explore finds the failure and shrinks it. Its plan fails in the same way.
func TestExplore(t *testing.T) {
	f, err := scenario.Parse([]byte(stale))
	if err != nil {
		t.Fatal(err)
	}
	out, err := explore.Explore(explore.ScenarioSpace(f, stale), explore.Options{Jobs: 2, Shrink: 400})
	if err != nil || len(out.Failures) != 1 {
		t.Fatalf("Explore = %+v, %v; want one failure", out, err)
	}
	got := out.Failures[0]
	if got.Seed != 1 || got.Case.Variant.String() != "token=none" || got.Shrunk.Failure != "read_your_writes" {
		t.Errorf("found %s with seed %d and %v, want read_your_writes with seed 1 and token=none",
			got.Shrunk.Failure, got.Seed, got.Case.Variant)
	}
	if to := got.Shrunk.To; to.Faults != 0 || to.Operations > 4 || to.Machines > 3 {
		t.Errorf("shrunk to %+v in %d runs, want no fault, a write and a read, two or three machines", to, got.Shrunk.Runs)
	}
	c, err := got.Plan.Case()
	if err != nil {
		t.Fatal(err)
	}
	if failure, _ := c.Fails(c.Config); failure != "read_your_writes" {
		t.Errorf("the plan fails with %q, want read_your_writes", failure)
	}
	if r := engine.Run(c.Config, invariant.All()); r.Digest.String() != got.Plan.Digest {
		t.Errorf("the plan's run has digest %v, want %s", r.Digest, got.Plan.Digest)
	}
}

// Explore finds the lowest seed for any number of jobs.
func TestExploreFindsTheLeast(t *testing.T) {
	short := func(fails func(seed uint64) bool) explore.Space {
		return explore.Space{First: 10, Seeds: 20, Cases: 1, Case: func(seed uint64, _ int) (*scenario.Case, error) {
			c := &scenario.Case{Config: sim.Config{Seed: seed, Nodes: 3, For: 100 * time.Millisecond, Settle: 20 * time.Second}}
			if fails(seed) {
				c.Config.Settle = time.Millisecond // too short to converge
			}
			return c, nil
		}}
	}
	for _, jobs := range []int{1, 4} {
		out, err := explore.Explore(short(func(seed uint64) bool { return seed == 13 || seed == 15 }), explore.Options{Jobs: jobs})
		if err != nil || len(out.Failures) != 1 || out.Failures[0].Seed != 13 || out.Failures[0].Plan.Failure != "Convergence" {
			t.Errorf("%d jobs: found %+v, %v; want Convergence with seed 13", jobs, out, err)
		}
		out, err = explore.Explore(short(func(uint64) bool { return false }), explore.Options{Jobs: jobs})
		if err != nil || len(out.Failures) != 0 || out.Runs != 20 || out.Events == 0 {
			t.Errorf("%d jobs without a failure: found %+v, %v; want 20 runs", jobs, out, err)
		}
	}
	wrong := errors.New("no such case")
	broken := explore.Space{Seeds: 1, Cases: 1, Case: func(uint64, int) (*scenario.Case, error) { return nil, wrong }}
	if _, err := explore.Explore(broken, explore.Options{}); !errors.Is(err, wrong) {
		t.Errorf("Explore = %v, want the error of Case", err)
	}
}

// Explore shrinks the failure of the lowest seed, even if another is found first.
func TestExploreShrinksTheLeast(t *testing.T) {
	f, err := scenario.Parse([]byte(strings.Replace(stale, "[causal, none]", "none", 1)))
	if err != nil {
		t.Fatal(err)
	}
	inOrder, err := explore.Explore(explore.ScenarioSpace(f, ""), explore.Options{Jobs: 1, Shrink: 1})
	if err != nil {
		t.Fatal(err)
	}
	space := explore.ScenarioSpace(f, "")
	others := make(chan struct{})
	read := space.Case
	release := sync.OnceFunc(func() { close(others) })
	space.Case = func(seed uint64, n int) (*scenario.Case, error) {
		if seed == space.First {
			<-others
		}
		return read(seed, n)
	}
	late, err := explore.Explore(space, explore.Options{Jobs: 2, Shrink: 1, Progress: func(explore.Progress) { release() }})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := late.Failures[0].Shrunk, inOrder.Failures[0].Shrunk; got.At != want.At || got.From != want.From || got.To != want.To {
		t.Errorf("if found last, the lowest seed is shrunk from %+v to %+v, want from %+v to %+v", got.From, got.To, want.From, want.To)
	}
}

// Explore groups equal failures, and still finds the others.
func TestExploreTellsFailuresApart(t *testing.T) {
	space := explore.Space{First: 1, Seeds: 100, Cases: 1, Case: func(seed uint64, _ int) (*scenario.Case, error) {
		crash := func(sim.Step) {
			if seed%10 == 3 {
				panic(fmt.Sprintf("node %d is out of step", seed))
			}
			panic(fmt.Sprintf("node %d is out of memory", seed))
		}
		return &scenario.Case{Config: sim.Config{Seed: seed, Nodes: 3, For: 100 * time.Millisecond}, Trace: crash}, nil
	}}
	for _, tt := range []struct {
		failures int
		want     string // for each distinct failure, its first seed and its number of cases
	}{
		{failures: 1, want: "1:1"},
		{failures: 2, want: "1:2 3:1"},
		{failures: 3, want: "1:90 3:10"},
	} {
		for _, jobs := range []int{1, 4} {
			out, err := explore.Explore(space, explore.Options{Jobs: jobs, Failures: tt.failures})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, f := range out.Failures {
				got = append(got, fmt.Sprintf("%d:%d", f.Seed, f.Cases))
			}
			if text := strings.Join(got, " "); text != tt.want {
				t.Errorf("%d kinds, %d jobs: found %s, want %s", tt.failures, jobs, text, tt.want)
			}
		}
	}
}

// Missing has the sometimes assertions that never held.
func TestExploreMisses(t *testing.T) {
	f, err := scenario.Parse([]byte(strings.Replace(stale, "assert: [{always: read_your_writes}]", `assert:
  - {sometimes: event.batch_applied}
  - {sometimes: event.replica_mismatch}
  - {sometimes: read_your_writes.violated, when: {token: none}}
  - {sometimes: monotonic_reads.violated, when: {token: causal}}`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	out, err := explore.Explore(explore.ScenarioSpace(f, ""), explore.Options{Jobs: 2})
	want := []string{"{sometimes: event.replica_mismatch}", "{sometimes: monotonic_reads.violated, when: {token: causal}}"}
	if err != nil || len(out.Failures) > 0 || !slices.Equal(out.Missing, want) {
		t.Errorf("Missing = %q of %+v, %v; want %q", out.Missing, out, err, want)
	}
}

// Panics and nondeterministic runs are failures too.
func TestExploreCrashes(t *testing.T) {
	for _, tt := range []struct {
		want  string
		times int64 // how often the run panics
	}{
		{want: scenario.Crash, times: math.MaxInt64},
		{want: scenario.Nondeterminism, times: 1},
	} {
		var steps atomic.Int64
		crash := func(sim.Step) {
			if steps.Add(1) <= tt.times {
				panic("out of order")
			}
		}
		out, err := explore.Explore(explore.Space{Seeds: 1, Cases: 1, Case: func(uint64, int) (*scenario.Case, error) {
			return &scenario.Case{Config: sim.Config{Nodes: 3, For: 100 * time.Millisecond}, Trace: crash}, nil
		}}, explore.Options{Shrink: 10})
		if err != nil || len(out.Failures) != 1 || out.Failures[0].Plan.Failure != tt.want {
			t.Errorf("a run that panics %d times: found %+v, %v; want %s", tt.times, out, err, tt.want)
		}
		if tt.want == scenario.Crash && !strings.Contains(out.Failures[0].Plan.Message, "out of order") {
			t.Errorf("message %q, want the reason of the panic", out.Failures[0].Plan.Message)
		}
	}
}
