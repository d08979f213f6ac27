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
	"strings"
	"sync"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/scenario"
)

var (
	reseed = flag.Bool("reseed", false, "search again for the mutants that their recorded seeds do not find, and write README.md")
	update = flag.Bool("update", false, "like -reseed, and also shrink the failures")
)

const (
	maxSeeds      = 200
	maxChurnSeeds = 2000 // these runs are much shorter
	maxShrinkRuns = 2000
)

// seeds returns how many seeds a search for m tries.
func (m *mutant) seeds() uint64 {
	if m.flags == "--churn" {
		return maxChurnSeeds
	}
	return maxSeeds
}

// TestMutants runs 'hearsay sim explore' for every mutant until it reports the expected violation.
// It starts at the seed in README.md, and leaves the mutants that no seed finds to TestNamedTests.
// With -reseed or -update it searches for those mutants too, and rewrites README.md.
func TestMutants(t *testing.T) {
	testenv.LongOnly(t, "builds the program and runs it for every mutant")
	mutants, recorded := load(t)
	program := build(t, writeOverlay(t, mutants), "build", "hearsay/cmd/hearsay")
	type run struct {
		seed  uint64
		flags string
	}
	var mu sync.Mutex
	runs := map[run]bool{}
	table := maps.Clone(recorded)
	rewrite := *reseed || *update
	t.Run("bugs", func(t *testing.T) {
		for _, m := range mutants {
			if d, listed := recorded[m.name]; listed && !d.found() && !rewrite {
				continue
			}
			t.Run(m.name, func(t *testing.T) {
				t.Parallel()
				var d detection
				if rewrite {
					d = search(t, program, m, recorded[m.name])
				} else {
					d = confirm(t, program, m, max(recorded[m.name].seed, 1))
				}
				mu.Lock()
				defer mu.Unlock()
				if d.found() {
					runs[run{seed: d.seed, flags: m.flags}] = true
				}
				if rewrite {
					table[m.name] = d
					if err := os.WriteFile(tablePath, []byte(formatTable(mutants, table)), 0o644); err != nil {
						t.Error(err)
					}
				}
			})
		}
	})
	for r := range runs {
		if d := explore(t, program, "", r.flags, r.seed, 1, 0); d != nil {
			t.Errorf("seed %d also fails with %s without a mutant: %s", r.seed, r.flags, d.message)
		}
	}
}

// confirm checks that the seeds still find m, starting at its recorded seed.
func confirm(t *testing.T, program string, m *mutant, seed uint64) detection {
	t.Helper()
	d := findSeed(t, program, m, seed, m.seeds())
	if d == nil {
		t.Fatalf("%s\nnone of the %d seeds from %d on violates %s; if seeds have changed their meaning, run this test with -reseed",
			m.message, m.seeds(), seed, m.violates)
	}
	if d.seed != seed {
		t.Logf("the recorded seed %d misses it, and seed %d finds it; -reseed records that", seed, d.seed)
	}
	return *d
}

// search returns the new row of m in README.md. It keeps the old seed if that still finds m, and
// otherwise tries all seeds from the first. Unless -update is set, it keeps the old shrunk failure.
func search(t *testing.T, program string, m *mutant, old detection) detection {
	t.Helper()
	var d *detection
	if old.found() {
		d = findSeed(t, program, m, old.seed, 1)
	}
	if d == nil {
		d = findSeed(t, program, m, 1, m.seeds())
	}
	switch {
	case d == nil && m.test.name == "":
		t.Fatalf("%s\nnone of the first %d seeds violates %s; "+
			"add the missing situation or check to the simulator, or name a test in bugs/%s.diff",
			m.message, m.seeds(), m.violates, m.name)
	case d == nil:
		return detection{}
	case *update:
		return *explore(t, program, m.name, m.flags, d.seed, 1, maxShrinkRuns)
	}
	old.seed = d.seed
	return old
}

// TestNamedTests checks that every test that a mutant names fails with that mutant, and passes
// without it.
func TestNamedTests(t *testing.T) {
	testenv.LongOnly(t, "builds the tests of several packages")
	mutants, _ := load(t)
	replace := writeOverlay(t, mutants)
	programs := map[string]string{} // by directory
	for _, m := range mutants {
		if m.test.name == "" {
			continue
		}
		if programs[m.test.dir] == "" {
			programs[m.test.dir] = build(t, replace, "test", "-c", "-vet=off", "hearsay/"+m.test.dir)
		}
		t.Run(m.name, func(t *testing.T) {
			for _, tt := range []struct{ mutant, want string }{{"", "PASS"}, {m.name, "FAIL"}} {
				cmd := exec.CommandContext(t.Context(), programs[m.test.dir], "-test.v", "-test.run", "^"+m.test.name+"$")
				cmd.Dir = filepath.Join("../../..", m.test.dir)
				cmd.Env = append(os.Environ(), mutantVariable+"="+tt.mutant, testenv.LongVariable+"=1")
				// The exit code would not tell a test that passes from one that does not exist.
				if out, err := cmd.CombinedOutput(); !bytes.Contains(out, fmt.Appendf(nil, "--- %s: %s (", tt.want, m.test.name)) {
					t.Errorf("%s=%s: want %s of %s in %s, got error %v and:\n%s",
						mutantVariable, tt.mutant, tt.want, m.test.name, m.test.dir, err, out)
				}
			}
		})
	}
}

// README.md lists every mutant as its file describes it. A mutant that no seed finds names a test.
func TestTableListsAllMutants(t *testing.T) {
	mutants, table := load(t)
	for _, m := range mutants {
		switch d, listed := table[m.name]; {
		case !listed:
			t.Errorf("%s lacks %s; run go test ./sim/internal/mutants -update -run /bugs/%[2]s", tablePath, m.name)
		case !d.found() && m.test.name == "":
			t.Errorf("no seed finds %s, so bugs/%[1]s.diff must name a test that does", m.name)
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
	m := medians(load(t))
	for _, tt := range []struct {
		what         string
		median, most int
	}{
		{"faults", m.faults, 5},
		{"operations", m.operations, 10},
		{"nodes", m.machines, 5},
		{"runs to shrink", m.shrinkRuns, maxShrinkRuns},
		{"seconds to shrink", m.seconds, 60},
	} {
		if tt.median > tt.most {
			t.Errorf("the median number of %s is %d, want at most %d", tt.what, tt.median, tt.most)
		}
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

// findSeed returns the first seed of a range at which m causes the expected violation, or nil if
// there is none. Other violations may come first.
func findSeed(t *testing.T, program string, m *mutant, first, seeds uint64) *detection {
	t.Helper()
	for seed := first; seed < first+seeds; {
		d := explore(t, program, m.name, m.flags, seed, first+seeds-seed, 0)
		if d == nil {
			break
		}
		if d.failure == m.violates {
			return d
		}
		t.Logf("seed %d violates %s: %s", d.seed, d.failure, d.message)
		seed = d.seed + 1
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
	if err := testenv.TrackSource("hearsay/..."); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "program")
	args = append([]string{command, "-overlay", replace, "-o", program}, args...)
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("build with the mutants: %v\n%s", err, out)
	}
	return program
}

// A detection is a failure that a mutant causes. The zero value means that no seed finds the
// mutant.
type detection struct {
	failure, message             string
	seed                         uint64
	faults, operations, machines int // after shrinking
	shrinkRuns, seconds          int // runs to shrink, and seconds of one core
}

func (d detection) found() bool  { return d.seed > 0 }
func (d detection) shrunk() bool { return d.shrinkRuns > 0 }

var tookRuns = regexp.MustCompile(`in ([0-9]+) runs\n`)

// explore runs seeds with a mutant, or with none if mutant is empty, until one fails. It shrinks
// that failure in up to runs runs. It returns nil if no seed fails.
func explore(t *testing.T, program, mutant, flags string, first, seeds uint64, runs int) *detection {
	t.Helper()
	keep := t.TempDir()
	cmd := exec.CommandContext(t.Context(), program, "sim", "explore", "--keep", keep, "--jobs", "1",
		"--first-seed", fmt.Sprint(first), "--seeds", fmt.Sprint(seeds), "--runs", fmt.Sprint(runs))
	cmd.Args = append(cmd.Args, strings.Fields(flags)...)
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

	if flags == "--calm" || flags == "--churn" {
		keep = filepath.Join(keep, strings.TrimPrefix(flags, "--"))
	}
	paths, err := filepath.Glob(filepath.Join(keep, "*", "plan.yaml"))
	if err != nil || len(paths) != 1 {
		const tailBytes = 4000
		t.Fatalf("explore wrote %d plans, want 1:\n%s\n%s", len(paths), out, stderr.Bytes()[max(0, stderr.Len()-tailBytes):])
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
	d := &detection{
		failure:    p.Failure,
		message:    p.Message,
		seed:       p.Seed,
		faults:     len(p.Faults),
		operations: len(p.Only),
		machines:   p.Nodes - len(p.Absent),
		seconds:    int(took.Seconds()),
	}
	if match := tookRuns.FindSubmatch(out); match != nil {
		d.shrinkRuns, _ = strconv.Atoi(string(match[1]))
	}
	return d
}
