package experiment

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"

	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// A listener is a Display that keeps the answer and the notes.
type listener struct {
	interrupter
	notes []string
}

func (*listener) Running(*scenario.Case, time.Duration) {}

func (l *listener) Notef(format string, args ...any) {
	l.notes = append(l.notes, fmt.Sprintf(format, args...))
}

// runnerWithRoom returns a runner with eight jobs, whose runs may keep the given number of MiB.
func runnerWithRoom(t *testing.T, mib uint64) (*Runner, *listener) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "r.html")
	if err := PrepareReport(path); err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	display := &listener{}
	return &Runner{Jobs: 8, Memory: 2 * (liveHeap() + mib<<20), ReportPath: path, Display: display}, display
}

// largeRuns returns a job whose clients write a megabyte of new values each second.
func largeRuns(seeds uint64, lengths string) *Job {
	return &Job{Path: "large.yaml", Seeds: scenario.Seeds{From: 1, Count: seeds}, Scenario: `scenario: v1
name: large
vary: {length: ` + lengths + `}
time: "${length}"
topology: {regions: [us-east, eu-west]}
workload: {arrival: 500/s, keys: 1000000, values: 2kB, mix: {put: 100%}}`}
}

func TestRunsThatFitOneAtATimeGiveTheSameResults(t *testing.T) {
	answers := map[string]bool{}
	for mib, wantNote := range map[uint64]bool{48: true, 4096: false} {
		r, display := runnerWithRoom(t, mib)
		if err := r.RunJob(t.Context(), largeRuns(8, "[5s]")); err != nil {
			t.Fatal(err)
		}
		if (display.notes != nil) != wantNote {
			t.Errorf("with %d MiB the notes are %q, want one about fewer jobs: %t", mib, display.notes, wantNote)
		}
		answers[display.answer.Summary.String()] = true
	}
	if len(answers) != 1 {
		t.Errorf("the answers differ: %v", answers)
	}
}

func wantTooLarge(t *testing.T, err error, answer Answer, runs int) {
	t.Helper()
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Code != scenario.Coverage || !strings.Contains(e.Error(), "s of 600 s: shorten time.run") {
		t.Errorf("the error is %v, want a run that is not checked, with its progress and advice", err)
	}
	if runs > 0 && (answer.Report == "" || answer.Runs != runs || !strings.HasPrefix(answer.Verdict, "Not checked")) {
		t.Errorf("the answer is %v, want a report of %d runs that is not checked", answer, runs)
	}
}

func TestRunThatDoesNotFitIsNotChecked(t *testing.T) {
	for lengths, finished := range map[string]int{"[10m]": 0, "[1s, 2s, 10m]": 2} {
		r, display := runnerWithRoom(t, 32)
		err := r.RunJob(t.Context(), largeRuns(1, lengths))
		wantTooLarge(t, err, display.answer, finished)
	}
}

func TestShardThatDoesNotFitLeavesTheVerdictToTheMerge(t *testing.T) {
	r, display := runnerWithRoom(t, 32)
	job := largeRuns(2, "[1s, 10m, 2s]")
	var printed bytes.Buffer
	for i := range 2 {
		shard := Shard{Index: i, Count: 2}
		w := sim.Must(NewShardWriter(job, shard))
		if _, _, err := r.RunShard(t.Context(), job, shard, w); err != nil {
			t.Fatalf("shard %v fails, so it would be repeated: %v", shard, err)
		}
		sim.Must(w.WriteTo(&printed))
	}
	err := r.Merge(t.Context(), sim.Must(ReadShards(&printed)))
	wantTooLarge(t, err, display.answer, 2)
}

// A historyWatcher notes whether the history of the first run is still in memory when the runs end.
type historyWatcher struct {
	listener
	first weak.Pointer[consistency.History]
	kept  bool
}

func (w *historyWatcher) Finished(run *scenario.Run, _ *report.Run, _ time.Duration) error {
	w.first = cmp.Or(w.first, weak.Make(run.History))
	return nil
}

func (w *historyWatcher) End() {
	runtime.GC()
	w.kept = w.first.Value() != nil
}

func TestHistoryOfTheReportGivesWayToALaterRun(t *testing.T) {
	histories := map[string]bool{}
	for lengths, wantKept := range map[string]bool{"[1s, 2s]": true, "[1s, 10m]": false} {
		r, _ := runnerWithRoom(t, 32)
		watcher := &historyWatcher{}
		r.Display = watcher
		if err := r.RunJob(t.Context(), largeRuns(1, lengths)); watcher.kept != wantKept {
			t.Errorf("%s ends with the error %v, and keeps the first history: %t, want %t", lengths, err, watcher.kept, wantKept)
		}
		histories[string(sim.Must(os.ReadFile(filepath.Join(dataDir(r.ReportPath), HistoryFile))))] = true
	}
	if len(histories) != 1 {
		t.Error("the report has another history after repeating its run")
	}
}
