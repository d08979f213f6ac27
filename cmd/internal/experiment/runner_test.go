package experiment

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"hearsay/sim/explore"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// An interrupter is a Display that interrupts a Runner after some runs.
type interrupter struct {
	runsLeft  int
	interrupt context.CancelFunc
	answer    Answer
}

func (*interrupter) Begin(string, string, uint64) {}
func (*interrupter) End()                         {}
func (*interrupter) Shrinking(explore.Progress)   {}
func (*interrupter) Notef(string, ...any)         {}

func (i *interrupter) Running(*scenario.Case, time.Duration) {
	if i.runsLeft == 0 {
		i.interrupt()
	}
}

func (i *interrupter) Finished(*scenario.Run, *report.Run, time.Duration) error {
	i.runsLeft--
	return nil
}

func (i *interrupter) Answer(a Answer) error {
	i.answer = a
	return nil
}

// fourVariants returns a job of four runs.
func fourVariants(assertion string) *Job {
	return &Job{Path: "four.yaml", Seeds: scenario.Seeds{From: 1, Count: 1}, Scenario: `scenario: v1
name: four
time: {run: 1s}
topology: {regions: [us-east, eu-west]}
vary: {sessions: [4, 6], keys: [1, 2]}
workload: {sessions: "${sessions}", keys: {count: "${keys}"}, arrival: {rate: 100/s}}
assert: [{measure: stale_reads}, ` + assertion + "]"}
}

func TestInterruptedJobReportsItsFinishedRuns(t *testing.T) {
	for _, tt := range []struct {
		assertion string
		finished  int
		want      string
	}{
		{"{always: contract}", 0, ""},
		{"{always: contract}", 3, "Incomplete: interrupted after 3 of 4 runs."},
		{"{sometimes: event.disk_full}", 1, "Incomplete: interrupted after 1 of 4 runs."},
		{"{always: linearizable}", 1, "Incomplete: interrupted after 1 of 4 runs, and already failed: a guarantee or an assertion was violated."},
		{"{always: convergence}", 4, "Passed in 4 runs."},
	} {
		ctx, interrupt := context.WithCancel(t.Context())
		display := &interrupter{runsLeft: tt.finished, interrupt: interrupt}
		r := &Runner{ReportPath: filepath.Join(t.TempDir(), "r.html"), Display: display}
		if err := PrepareReport(r.ReportPath); err != nil {
			t.Fatal(err)
		}
		if err := r.RunJob(ctx, fourVariants(tt.assertion)); isInterruption(err) != (tt.finished < 4) {
			t.Errorf("%s after %d runs: RunJob returns %v", tt.assertion, tt.finished, err)
		}
		got := ""
		if display.answer.Report != "" {
			got = display.answer.Verdict
		}
		if got != tt.want {
			t.Errorf("%s after %d runs: the report says %q, want %q", tt.assertion, tt.finished, got, tt.want)
		}
	}
}

// A shard must be complete, so Kubernetes has to repeat one whose pod was evicted.
func TestInterruptedShardFails(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	r := &Runner{Display: &interrupter{runsLeft: 1, interrupt: interrupt}}
	job := fourVariants("{always: contract}")
	w, err := NewShardWriter(job, Whole)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.RunShard(ctx, job, Whole, w); !isInterruption(err) {
		t.Errorf("RunShard returns %v, want an interruption", err)
	}
}
