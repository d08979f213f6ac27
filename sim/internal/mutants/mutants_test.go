package mutants_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"testing"

	"hearsay/sim/scenario"
)

var (
	reseed = flag.Bool("reseed", false, "search again for the mutants that their recorded seeds do not find, and write README.md")
	update = flag.Bool("update", false, "like -reseed, and also shrink the failures")
)

const (
	maxSeeds      = 200
	maxShrinkRuns = 2000
)

// TestMutants runs 'hearsay sim explore' for every mutant until it reports the expected violation.
// It starts at the seed in README.md, and leaves the mutants that no seed finds to TestNamedTests.
// With -reseed or -update it searches for those mutants too, and rewrites README.md.
func TestMutants(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program and runs it for every mutant")
	}
	mutants, recorded := load(t)
	program := build(t, writeOverlay(t, mutants), "build", "hearsay/cmd/hearsay")
	type run struct {
		seed    uint64
		profile string
	}
	var mu sync.Mutex
	runs := map[run]bool{}
	table := maps.Clone(recorded)
	rewrite := *reseed || *update
	t.Run("bugs", func(t *testing.T) {
		for _, b := range mutants {
			if f, listed := recorded[b.name]; listed && !f.found() && !rewrite {
				continue
			}
			t.Run(b.name, func(t *testing.T) {
				t.Parallel()
				var f detection
				if rewrite {
					f = search(t, program, b, recorded[b.name])
				} else {
					f = confirm(t, program, b, max(recorded[b.name].seed, 1))
				}
				mu.Lock()
				defer mu.Unlock()
				if f.found() {
					runs[run{f.seed, b.profile}] = true
				}
				if rewrite {
					table[b.name] = f
					if err := os.WriteFile(tablePath, []byte(formatTable(mutants, table)), 0o644); err != nil {
						t.Error(err)
					}
				}
			})
		}
	})
	for r := range runs {
		if f := explore(t, program, "", r.profile, r.seed, 1, 0); f != nil {
			t.Errorf("seed %d also fails under %s without a mutant: %s", r.seed, r.profile, f.message)
		}
	}
}

// confirm checks that the seeds still find b, starting at its recorded seed.
func confirm(t *testing.T, program string, b *mutant, seed uint64) detection {
	t.Helper()
	f := killMutant(t, program, b, seed, maxSeeds)
	if f == nil {
		t.Fatalf("%s\nnone of the %d seeds from %d on violates %s; if seeds have changed their meaning, run this test with -reseed",
			b.message, maxSeeds, seed, b.violates)
	}
	return *f
}

// search returns the new row of b in README.md. It keeps the old seed if that still finds b, and
// otherwise tries all seeds from the first. Unless -update is set, it keeps the old shrunk failure.
func search(t *testing.T, program string, b *mutant, old detection) detection {
	t.Helper()
	var f *detection
	if old.found() {
		f = killMutant(t, program, b, old.seed, 1)
	}
	if f == nil {
		f = killMutant(t, program, b, 1, maxSeeds)
	}
	switch {
	case f == nil && b.test.name == "":
		t.Fatalf("%s\nnone of the first %d seeds violates %s; add the missing situation or check to the simulator, or name a test in bugs/%s.diff",
			b.message, maxSeeds, b.violates, b.name)
	case f == nil:
		return detection{}
	case *update:
		return *explore(t, program, b.name, b.profile, f.seed, 1, maxShrinkRuns)
	}
	old.seed = f.seed
	return old
}

// TestNamedTests checks that every test that a mutant names fails with that mutant, and passes
// without it.
func TestNamedTests(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the tests of several packages")
	}
	mutants, _ := load(t)
	replace := writeOverlay(t, mutants)
	programs := map[string]string{} // by directory
	for _, b := range mutants {
		if b.test.name == "" {
			continue
		}
		if programs[b.test.dir] == "" {
			programs[b.test.dir] = build(t, replace, "test", "-c", "-vet=off", "hearsay/"+b.test.dir)
		}
		t.Run(b.name, func(t *testing.T) {
			for _, tt := range []struct{ mutant, want string }{{"", "PASS"}, {b.name, "FAIL"}} {
				cmd := exec.CommandContext(t.Context(), programs[b.test.dir], "-test.v", "-test.run", "^"+b.test.name+"$")
				cmd.Dir = filepath.Join("../../..", b.test.dir)
				cmd.Env = append(os.Environ(), mutantVariable+"="+tt.mutant)
				// The exit code would not tell a test that passes from one that does not exist.
				if out, err := cmd.CombinedOutput(); !bytes.Contains(out, fmt.Appendf(nil, "--- %s: %s (", tt.want, b.test.name)) {
					t.Errorf("%s=%s: want %s of %s in %s, got error %v and:\n%s", mutantVariable, tt.mutant, tt.want, b.test.name, b.test.dir, err, out)
				}
			}
		})
	}
}

// README.md lists every mutant as its file describes it. A mutant that no seed finds names a test.
func TestTableListsAllMutants(t *testing.T) {
	mutants, table := load(t)
	for _, b := range mutants {
		switch f, listed := table[b.name]; {
		case !listed:
			t.Errorf("%s lacks %s; run go test ./sim/internal/mutants -update -run /bugs/%[2]s", tablePath, b.name)
		case !f.found() && b.test.name == "":
			t.Errorf("no seed finds %s, so bugs/%[1]s.diff must name a test that does", b.name)
		}
	}
	text, err := os.ReadFile(tablePath)
	if err != nil {
		t.Fatal(err)
	}
	if string(text) != formatTable(mutants, table) {
		t.Errorf("%s does not match the files in bugs; run go test ./sim/internal/mutants -reseed", tablePath)
	}
}

// Every mutant matches the present code. This test is fast, so a change to a mutated line fails at
// once.
func TestMutantsApply(t *testing.T) {
	mutants, _ := load(t)
	writeOverlay(t, mutants)
}

// Small failures are easier to understand.
func TestShrunkFailuresAreSmall(t *testing.T) {
	if m := medians(load(t)); m.faults > 5 || m.operations > 10 || m.machines > 5 || m.shrinkRuns > 2000 || m.seconds > 60 {
		t.Errorf("medians: %d faults, %d operations, %d nodes, %d runs, %d s; want at most 5, 10, 5, 2000 and 60",
			m.faults, m.operations, m.machines, m.shrinkRuns, m.seconds)
	}
}

// load returns all mutants, and their rows in README.md by name.
func load(t *testing.T) ([]*mutant, map[string]detection) {
	t.Helper()
	mutants, err := readMutants()
	if err != nil {
		t.Fatal(err)
	}
	table, err := readTable()
	if err != nil {
		t.Fatal(err)
	}
	return mutants, table
}

// killMutant returns the first seed of a range at which b causes the expected violation, or nil if
// there is none. Other violations may come first.
func killMutant(t *testing.T, program string, b *mutant, first, seeds uint64) *detection {
	t.Helper()
	for seed := first; seed < first+seeds; {
		f := explore(t, program, b.name, b.profile, seed, first+seeds-seed, 0)
		if f == nil {
			break
		}
		if f.failure == b.violates {
			return f
		}
		t.Logf("seed %d violates %s: %s", f.seed, f.failure, f.message)
		seed = f.seed + 1
	}
	return nil
}

// writeOverlay returns the file for go build -overlay that adds the mutants.
func writeOverlay(t *testing.T, mutants []*mutant) string {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	replace, err := overlay(root, t.TempDir(), mutants)
	if err != nil {
		t.Fatal(err)
	}
	return replace
}

// build runs go build or go test -c with the overlay replace, and returns the path of the program.
func build(t *testing.T, replace, command string, args ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "program")
	args = append([]string{command, "-overlay", replace, "-o", program}, args...)
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("build with the mutants: %v\n%s", err, out)
	}
	return program
}

// A detection is a failure that a mutant causes. The zero value means that no seed finds the mutant.
type detection struct {
	failure, message             string
	seed                         uint64
	faults, operations, machines int // after shrinking
	shrinkRuns, seconds          int // runs to shrink, and seconds of one core
}

func (f detection) found() bool  { return f.seed > 0 }
func (f detection) shrunk() bool { return f.shrinkRuns > 0 }

var tookRuns = regexp.MustCompile(`in ([0-9]+) runs\n`)

// explore runs seeds with a mutant until one fails, and shrinks it. It returns nil if none fails.
func explore(t *testing.T, program, mutant, profile string, first, seeds uint64, runs int) *detection {
	t.Helper()
	keep := t.TempDir()
	cmd := exec.CommandContext(t.Context(), program, "sim", "explore", "--keep", keep, "--jobs", "1", "--profile", profile, "--strategy", "relay",
		"--first-seed", fmt.Sprint(first), "--seeds", fmt.Sprint(seeds), "--runs", fmt.Sprint(runs))
	cmd.Env = append(os.Environ(), mutantVariable+"="+mutant)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err == nil {
		return nil
	}
	if _, ran := errors.AsType[*exec.ExitError](err); !ran {
		t.Fatal(err)
	}
	paths, err := filepath.Glob(filepath.Join(keep, "*", "plan.yaml"))
	if err != nil || len(paths) != 1 {
		t.Fatalf("explore wrote %d plans, want 1:\n%s\n%s", len(paths), out, stderr.Bytes()[max(0, stderr.Len()-4000):])
	}
	text, err := os.ReadFile(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	p, err := scenario.ParsePlan(text)
	if err != nil {
		t.Fatal(err)
	}
	took := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	f := &detection{seconds: int(took.Seconds()), failure: p.Failure, message: p.Message, seed: p.Seed, faults: len(p.Faults), operations: len(p.Only), machines: p.Nodes - len(p.Absent)}
	if m := tookRuns.FindSubmatch(out); m != nil {
		f.shrinkRuns, _ = strconv.Atoi(string(m[1]))
	}
	return f
}
