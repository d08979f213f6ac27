package sim_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/sim"
)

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
	const interval = sim.CheckpointInterval
	a := run(9, 9000, 1, 2)
	tests := []struct {
		name        string
		b           *sim.Result
		from, until uint64
	}{
		{"before the first checkpoint", run(9, 9000, 8, 2), 0, interval},
		{"before the second checkpoint", run(9, 9000, 1, 8), interval, 2 * interval},
		{"after the last checkpoint", run(8, 9000, 1, 2), 2 * interval, 9000},
		{"one is longer", run(8, 12500, 1, 2, 3), 2 * interval, 12500},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := a.Compare(tt.b)
			if d == nil {
				t.Fatal("Compare finds no difference")
			}
			if d.From != tt.from || d.Until != tt.until {
				t.Errorf("Compare = %v, want a difference between %d and %d", d, tt.from, tt.until)
			}
		})
	}
	if d := a.Compare(run(9, 9000, 1, 2)); d != nil {
		t.Errorf("Compare of equal runs = %v, want nil", d)
	}
}
