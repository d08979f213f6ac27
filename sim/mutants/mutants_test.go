package mutants_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"testing"

	"hearsay/sim/plan"
)

var update = flag.Bool("update", false, "start at the first seed, shrink the failures, and write README.md")

const maxSeeds = 200

// TestMutants runs 'hearsay sim explore' for every mutant until it reports the expected violation.
// It starts with the seed in README.md, or with -update at the first.
func TestMutants(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program and runs it for every mutant")
	}
	mutants, err := readMutants()
	if err != nil {
		t.Fatal(err)
	}
	known, err := readTable()
	if err != nil {
		t.Fatal(err)
	}
	program := build(t, mutants)
	var mu sync.Mutex
	type run struct {
		seed    uint64
		profile string
	}
	runs := map[run]bool{}
	t.Run("bugs", func(t *testing.T) {
		for _, b := range mutants {
			t.Run(b.name, func(t *testing.T) {
				t.Parallel()
				first := max(known[b.name].seed, 1)
				if *update {
					first = 1
				}
				f := killMutant(t, program, b, first)
				if *update {
					f = explore(t, program, b.name, b.profile, f.seed, 1, 2000)
				}
				mu.Lock()
				defer mu.Unlock()
				runs[run{f.seed, b.profile}] = true
				if *update {
					known[b.name] = *f
					if err := writeTable(mutants, known); err != nil {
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

// Every mutant matches the present code. This test is fast, so a change to a mutated line fails at
// once.
func TestMutantsApply(t *testing.T) {
	mutants, err := readMutants()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := overlay("../..", t.TempDir(), mutants); err != nil {
		t.Error(err)
	}
}

// Small failures are easier to understand.
func TestShrunkFailuresAreSmall(t *testing.T) {
	known, err := readTable()
	if err != nil {
		t.Fatal(err)
	}
	if m := medians(known); m.faults > 5 || m.operations > 10 || m.machines > 5 || m.shrinkRuns > 2000 || m.seconds > 60 {
		t.Errorf("medians: %d faults, %d operations, %d nodes, %d runs, %d s; want at most 5, 10, 5, 2000 and 60",
			m.faults, m.operations, m.machines, m.shrinkRuns, m.seconds)
	}
}

// killMutant returns the first seed at which b causes the expected violation. Other violations may
// come first.
func killMutant(t *testing.T, program string, b *mutant, first uint64) *detection {
	t.Helper()
	for seed := first; seed < first+maxSeeds; {
		f := explore(t, program, b.name, b.profile, seed, first+maxSeeds-seed, 0)
		if f == nil {
			break
		}
		if f.failure == b.violates {
			return f
		}
		t.Logf("seed %d violates %s: %s", f.seed, f.failure, f.message)
		seed = f.seed + 1
	}
	t.Fatalf("%s\nno seed from %d on violates %s, tried %d", b.message, first, b.violates, maxSeeds)
	return nil
}

func build(t *testing.T, mutants []*mutant) string {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	replace, err := overlay(root, dir, mutants)
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "hearsay")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-overlay", replace, "-o", program, "hearsay/cmd/hearsay").CombinedOutput(); err != nil {
		t.Fatalf("build with the mutants: %v\n%s", err, out)
	}
	return program
}

type detection struct {
	failure, message             string
	seed                         uint64
	faults, operations, machines int // after shrinking
	shrinkRuns, seconds          int // runs to shrink, and seconds of one core
}

var tookRuns = regexp.MustCompile(`in ([0-9]+) runs\n`)

// explore runs seeds with a mutant until one fails, and shrinks it. It returns nil if none fails.
func explore(t *testing.T, program, mutant, profile string, first, seeds uint64, runs int) *detection {
	t.Helper()
	keep := t.TempDir()
	cmd := exec.CommandContext(t.Context(), program, "sim", "explore", "--keep", keep, "--jobs", "1", "--profile", profile,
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
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	took := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	f := &detection{seconds: int(took.Seconds()), failure: p.Failure, message: p.Message, seed: p.Seed, faults: len(p.Faults), operations: len(p.Operations), machines: p.Nodes - len(p.Absent)}
	if m := tookRuns.FindSubmatch(out); m != nil {
		f.shrinkRuns, _ = strconv.Atoi(string(m[1]))
	}
	return f
}
