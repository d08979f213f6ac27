package explain_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/sim/explore/explain"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// Sessions without bookmarks move faster than writes travel, so they miss their own writes.
const roaming = `scenario: v1
name: roaming
noise: true
time: {warmup: 4s, run: 1s}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [40, -74], nodes: 2}]}
workload: {sessions: 10, arrival: {rate: 400/s}, keys: {count: 5}, roam: {every: 200ms}}
assert: [{always: ASSERTED}]
`

func newCase(t *testing.T, asserted string) *scenario.Case {
	t.Helper()
	return caseOf(t, strings.Replace(roaming, "ASSERTED", asserted, 1))
}

func caseOf(t *testing.T, text string) *scenario.Case {
	t.Helper()
	f, err := scenario.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	c, err := f.Case(f.Variants[0], 1)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func mustExplain(t *testing.T, c *scenario.Case) *explain.Explanation {
	t.Helper()
	s, err := explain.Explain(c)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestReadBeforeTheWriteArrives(t *testing.T) {
	s := mustExplain(t, newCase(t, "read_your_writes"))
	sentence := regexp.MustCompile(`^At \S+ s session \d+ read key-\d+ on [ab]-\d and found .*, ` +
		`but the session had (written|deleted) key-\d+ on [ab]-\d at .* s\. .* too late\.$`)
	if s.Failure != "read_your_writes" {
		t.Errorf("the failure is %s, want read_your_writes", s.Failure)
	}
	if !sentence.MatchString(s.Sentence) {
		t.Errorf("got  %s\nwant %s", s.Sentence, sentence)
	}

	d := s.Diagram
	notes := map[string]int{}
	for _, n := range d.Notes {
		notes[n.Kind]++
	}
	if len(d.Nodes) < 1 || len(d.Nodes) > 5 {
		t.Errorf("the diagram has %d nodes, want 1 to 5", len(d.Nodes))
	}
	if len(d.Messages) > 30 {
		t.Errorf("the diagram has %d messages, want at most 30", len(d.Messages))
	}
	if notes["wrote"] != 1 || notes["wrong"] != 1 {
		t.Fatalf("the notes are %+v, want one write and one failure", d.Notes)
	}
	write := d.Notes[0]
	failure := d.Notes[slices.IndexFunc(d.Notes, func(n report.DiagramNote) bool { return n.Kind == "wrong" })]
	if write.Kind != "wrote" || write.Client == "" {
		t.Errorf("the first note is %+v, want the write of a session", write)
	}
	if failure.Client != write.Client {
		t.Errorf("%s reads, want the writer, %s", failure.Client, write.Client)
	}
	isLate := func(m report.DiagramMessage) bool { return m.To == failure.Node && m.Arrives > failure.At }
	if !slices.ContainsFunc(d.Messages, isLate) {
		t.Errorf("the messages are %+v, want one that arrives after the read, %+v", d.Messages, failure)
	}
}

func TestPassingRunHasNoExplanation(t *testing.T) {
	if _, err := explain.Explain(newCase(t, "no_thin_air_reads")); !errors.Is(err, explain.ErrPassed) {
		t.Errorf("for a run that passes: %v, want %v", err, explain.ErrPassed)
	}
}

// The sentence for a lost write names the machine that had it.
func TestLostWrite(t *testing.T) {
	c := caseOf(t, `scenario: v1
name: lazy
time: {warmup: 4s, run: 2s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
store: {sync_interval: 200ms}
workload: {sessions: 30, arrival: {rate: 1000/s}, keys: {count: 5000}, mix: {put: 100%}, write: local}
faults: [{at: 1s, do: proc.crash, on: all, restart_after: 200ms, abrupt: true}]
assert: [{always: no_lost_acked_write}]
`)
	s := mustExplain(t, c)
	sentence := regexp.MustCompile(`^At \S+ s (a-\d) still showed .* had written \S+ on (a-\d) at .*\. ` +
		`a-\d had the newer value from \S+ s on and lost it after \S+ m?s because of the fault "proc.crash" \(1\.000 s to 1\.200 s\)\.$`)
	if m := sentence.FindStringSubmatch(s.Sentence); m == nil || m[1] != m[2] {
		t.Errorf("got  %s\nwant %s, with the same machine twice", s.Sentence, sentence)
	}
}

// The sentence and the diagram show the fault that delayed the write.
func TestClog(t *testing.T) {
	text := strings.NewReplacer("ASSERTED", "read_your_writes", "count: 5", "count: 50").Replace(roaming)
	s := mustExplain(t, caseOf(t, text+`faults: [{for: 1s, do: net.clog, on: "region:a"}]`))
	if want := `, delayed by the fault "net.clog" (0.000 s to 1.000 s), and arrived `; !strings.Contains(s.Sentence, want) {
		t.Errorf("got  %s\nwant …%s…", s.Sentence, want)
	}
	if !slices.ContainsFunc(s.Diagram.Faults, func(p report.DiagramPeriod) bool { return p.Label == "net.clog" }) {
		t.Errorf("the diagram has the faults %+v, want net.clog", s.Diagram.Faults)
	}
}

// The sentence has the node's reason to reject a write.
func TestRefusedWrite(t *testing.T) {
	c := caseOf(t, `scenario: v1
name: forget
time: {warmup: 4s, run: 2s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}]}
# Clients stay in one region and think for longer than a write travels there, so they miss only
# writes of the node that is being removed.
workload:
  {sessions: 60, weights: {a: 1}, arrival: {model: closed, think: uniform(30ms..40ms)}, keys: {count: 10},
   mix: {get: 70%, put: 30%}, roam: {every: 30ms, to: other_node}, write: local}
faults: [{at: 500ms, do: member.forget, on: a-1, by: b-1}]
assert: [{always: read_your_writes, after: 500ms}]
`)
	rejected := regexp.MustCompile(` arrived from a-1 at \S+ s, but \S+ rejected it: log batch is from a node that is being removed\. ` +
		`The run had the fault "member.forget" `)
	const seeds = 30 // a write is rejected only in a short part of the removal
	for seed := range uint64(seeds) {
		seeded := *c
		seeded.Config.Seed = seed
		switch s, err := explain.Explain(&seeded); {
		case errors.Is(err, explain.ErrPassed):
		case err != nil:
			t.Fatal(err)
		case rejected.MatchString(s.Sentence):
			return
		default:
			t.Logf("seed %d: %s", seed, s.Sentence)
		}
	}
	t.Errorf("none of %d seeds has a sentence about a rejected write", seeds)
}

// The failure is certain at its own time, and less likely before.
func TestFailureChances(t *testing.T) {
	c := newCase(t, "read_your_writes")
	s := mustExplain(t, c)
	chances := explain.FailureChances(c, s, explain.Options{Runs: 4, Moments: 3, Jobs: 2})
	first, last := chances[0], chances[len(chances)-1]
	if first.From != -c.Config.Warmup {
		t.Errorf("the first estimate is for %v, want the start of the warmup", first.From)
	}
	if want := s.At - c.Config.Warmup; last.From != want {
		t.Errorf("the last estimate is for %v, want the time of the failure, %v", last.From, want)
	}
	if last.Failed != last.Runs {
		t.Errorf("at the time of the failure, %d of %d runs fail, want all", last.Failed, last.Runs)
	}
}

func TestTurningPoint(t *testing.T) {
	const s = time.Second
	for _, tt := range []struct {
		name   string
		from   []time.Duration
		failed []int  // of 50 runs
		want   string // a regular expression
	}{
		{"a sudden rise", []time.Duration{0, s, 3 * s, 4 * s}, []int{1, 2, 48, 50}, `between 1\.000 s and 3\.000 s`},
		{"a slow rise", []time.Duration{0, s, 2 * s, 3 * s}, []int{41, 43, 48, 50}, `No single moment.*82 %`},
		{"a rise from the start", []time.Duration{-5 * s, 2 * s, 3 * s}, []int{1, 48, 50}, `unavoidable before 2\.000 s\.`},
		{"a rise within one moment", []time.Duration{s, s + 1}, []int{1, 50}, `unavoidable at 1\.000 s\.`},
	} {
		var chances []explain.FailureChance
		for i, from := range tt.from {
			chances = append(chances, explain.FailureChance{From: from, Failed: tt.failed[i], Runs: 50})
		}
		if got := explain.TurningPoint(chances); !regexp.MustCompile(tt.want).MatchString(got) {
			t.Errorf("%s: got %q, want %s", tt.name, got, tt.want)
		}
	}
}

// All times in an explanation count from the start of the workload.
func TestTimesExcludeTheWarmup(t *testing.T) {
	c := newCase(t, "read_your_writes")
	s := mustExplain(t, c)
	chances := explain.FailureChances(c, s, explain.Options{Runs: 1, Moments: 2, Jobs: 1})
	text := fmt.Sprintf("%s %.3f s", s.Sentence, chances[1].From.Seconds())
	for _, n := range s.Diagram.Notes {
		text += fmt.Sprintf(" %.3f s %s", n.At, n.Text)
	}
	moments := regexp.MustCompile(`\b\d+\.\d{3} s`).FindAllString(text, -1)
	for _, moment := range moments {
		if moment >= "1.100 s" { // the workload lasts 1 s, and the warmup 4 s
			t.Errorf("found the time %s, want at most 1.1 s: %s", moment, s.Sentence)
		}
	}
	if len(moments) < 5 {
		t.Errorf("found only %d times in %q, want at least 5", len(moments), text)
	}
	if chances[0].From != -c.Config.Warmup {
		t.Errorf("the run starts at %v, want %v", chances[0].From, -c.Config.Warmup)
	}
}
