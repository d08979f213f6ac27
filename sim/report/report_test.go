package report_test

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
	"hearsay/sim/web"
)

// small has four nodes in two regions, which are partitioned from 1 s to 3 s.
const small = `scenario: v1
name: small
doc: Is it small?
time: {warmup: 4s, run: 6s}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [40, -74], nodes: 2}]}
workload: {sessions: 10, arrival: {rate: 200/s}, keys: {count: 5}, roam: {every: 1s}}
faults: [{at: 1s, for: 2s, do: net.cut, link: "region:a <-> region:b"}]
assert: [{always: contract}, {always: convergence}, {measure: propagation}]
`

func runScenario(t *testing.T, text string, seed uint64) *scenario.Run {
	t.Helper()
	f, err := scenario.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return runVariant(t, f, nil, seed)
}

func runVariant(t *testing.T, f *scenario.File, v scenario.Variant, seed uint64) *scenario.Run {
	t.Helper()
	c, err := f.Case(v, seed)
	if err != nil {
		t.Fatal(err)
	}
	r, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// newReport returns a report with the given runs.
func newReport(name string, runs ...*scenario.Run) *report.Report {
	r := &report.Report{Format: report.Format, Name: name, Detailed: report.MaxDetailed}
	for _, run := range runs {
		r.Add(r.Analyze(run, time.Second))
	}
	r.Summarize()
	return r
}

// Every section of a report has the same numbers as the run. The subtests share one simulation.
func TestReportMatchesItsRun(t *testing.T) {
	run := runScenario(t, small, 1)
	made := newReport("small", run)
	text, err := made.JSON()
	if err != nil {
		t.Fatal(err)
	}
	var decoded report.Report
	if err := json.Unmarshal(text, &decoded); err != nil {
		t.Fatal(err)
	}
	got := decoded.Runs[0]

	t.Run("outcome", func(t *testing.T) { checkOutcome(t, got, run) })
	t.Run("timeline", func(t *testing.T) { checkTimeline(t, got.Timeline, run) })
	t.Run("traffic", func(t *testing.T) { checkTraffic(t, got.Traffic, run) })
	t.Run("tables", func(t *testing.T) { checkTables(t, made.Tables(), run) })
	t.Run("Markdown", func(t *testing.T) {
		markdown := made.Summarize().Markdown()
		for _, want := range []string{"**Passed.**", "- ✓ All nodes are equal at the end"} {
			if !strings.Contains(markdown, want) {
				t.Errorf("%q is missing from:\n%s", want, markdown)
			}
		}
	})
}

// checkCount compares two counts, and fails if they agree only because the run had nothing to
// count.
func checkCount(t *testing.T, what string, got, want uint64) {
	t.Helper()
	if want == 0 {
		t.Errorf("the run has no %s", what)
	}
	if got != want {
		t.Errorf("the report has %d %s, want %d", got, what, want)
	}
}

func checkOutcome(t *testing.T, got *report.Run, run *scenario.Run) {
	if got.Outcome != "passed" {
		t.Errorf("the outcome is %s, want passed", got.Outcome)
	}
	if want := run.Result.Digest.String(); got.Digest != want {
		t.Errorf("the digest is %s, want %s", got.Digest, want)
	}
	if len(got.Verdicts) != 3 {
		t.Errorf("got %d verdicts, want one for each of the 3 assertions", len(got.Verdicts))
	}
}

func checkTimeline(t *testing.T, got *report.Timeline, run *scenario.Run) {
	var operations uint64
	var largestLag float64
	for _, b := range got.Buckets {
		for _, n := range b.Outcomes {
			operations += uint64(n)
		}
		if lag := b.ResolvedLag[report.SlowestNode]; lag != nil {
			largestLag = max(largestLag, *lag)
		}
	}
	checkCount(t, "operations", operations, uint64(run.History.Len()))
	if largestLag < 1.8 || largestLag > 4 {
		t.Errorf("the largest lag is %v s, want about 2, the length of the partition", largestLag)
	}
	want := []report.Fault{{Kind: "net.partition", From: 1, To: 3, What: "between a and b"}}
	if !slices.Equal(got.Faults, want) {
		t.Errorf("the faults are %+v, want %+v", got.Faults, want)
	}
}

func checkTraffic(t *testing.T, got *report.Traffic, run *scenario.Run) {
	total := func(flows []report.Flow) (sum uint64) {
		for _, f := range flows {
			sum += f.Bytes
		}
		return sum
	}
	want := run.Result.Stats.Traffic().Bytes
	checkCount(t, "bytes by class", total(got.ByClass), want)
	checkCount(t, "bytes by regions", total(got.ByRegions), want)
}

func checkTables(t *testing.T, tables []*report.Table, run *scenario.Run) {
	for _, table := range tables {
		if header, last := table.Rows[0], table.Rows[len(table.Rows)-1]; len(last) != len(header) {
			t.Errorf("table %s has the columns %q, but the row %q", table.Name, header, last)
		}
	}

	metrics := tables[0].Rows
	name := slices.Index(metrics[0], "metric")
	value := slices.Index(metrics[0], "value")
	if asked := "Time until a write is on every node, p99"; metrics[1][name] != asked {
		t.Errorf("%q is missing from %q", asked, metrics)
	}
	i := slices.IndexFunc(metrics, func(row []string) bool { return row[name] == "Time to converge after the faults" })
	if i < 0 {
		t.Fatalf("the metric converged is missing from %q", metrics)
	}
	if got, want := metrics[i][value], fmt.Sprint(run.Metric("converged", 0).Value); got != want {
		t.Errorf("converged is %s, want %s", got, want)
	}
}

// Region a writes until 6 s, and is cut off from 5 s on, so the share of fresh reads falls with the
// time since the write.
func TestCurvesHaveTheValuesOfTheMetrics(t *testing.T) {
	const text = `scenario: v1
name: falling
time: {formed: true, run: 20s}
topology: {regions: [a, b]}
network: {matrix_rtt_ms: {a-b: 20}}
workload:
  - {weights: {a: 1}, until: 6s, arrival: {rate: 40/s}, keys: {count: 4}, mix: {put: 100%}}
  - {weights: {b: 1}, arrival: {rate: 200/s}, keys: {count: 4}, mix: {get: 100%}}
faults: [{at: 5s, for: 15s, do: net.isolate, on: a}]
assert:
  - {measure: t_visibility, at: [50ms, 5s]}
  - {measure: staleness, quantile: [50%, 100%]}
  - {measure: propagation, quantile: [50%, 90%]}
  - {measure: latency, kind: put}`
	s := newReport("falling", runScenario(t, text, 1), runScenario(t, text, 2)).Summary
	if early, late := s.Metrics[0].Estimates[0].Mean, s.Metrics[1].Estimates[0].Mean; early < 0.6 || late != 0 {
		t.Errorf("the shares of fresh reads are %g and %g, want about 5/6 and 0", early, late)
	}
	for _, m := range s.Metrics {
		i := slices.IndexFunc(s.Curves, func(point report.Metric) bool { return point.Title() == m.Title() })
		if i < 0 {
			t.Errorf("no curve has %s", m.Title())
		} else if got, want := s.Curves[i].Estimates[0].Text, m.Estimates[0].Text; got != want {
			t.Errorf("%s is %s on its curve, and %s in the table", m.Title(), got, want)
		}
	}
}

// Some requests fail, and others wait for a round trip to another region.
func TestDetailsHaveTheValuesOfTheMetrics(t *testing.T) {
	run := runScenario(t, `scenario: v1
name: failover
time: {formed: true, run: 10s}
topology: {regions: [a, b]}
network: {matrix_rtt_ms: {a-b: 100}}
workload: {sessions: 50, arrival: {rate: 50/s}, keys: {count: 4}, session: {failover: 50ms, failback: 200ms}}
faults: [{at: 2s, for: 5s, do: proc.crash, on: a}]
assert:
  - {measure: latency, kind: put, quantile: 95%, every: 1s}
  - {measure: availability, every: 1s}
  - {measure: bytes_per_write}`, 1)
	got := newReport("failover", run).Runs[0]
	check := func(what string, shown float64, metric scenario.Measurement) {
		if math.Abs(shown-metric.Value) > 0.001 {
			t.Errorf("%s is %g in the details, but the metric is %+v", what, shown, metric)
		}
	}
	for i, b := range got.Timeline.Buckets {
		const p95 = 1
		check("the latency", *b.Writes[p95], run.Verdicts[0].Measurements[i])
		requests := b.Outcomes[consistency.OK] + b.Outcomes[consistency.Fail] + b.Outcomes[consistency.Info]
		check("the availability", float64(b.Outcomes[consistency.OK])/float64(requests), run.Verdicts[1].Measurements[i])
	}
	const latency = 1 // in a dot
	if !slices.ContainsFunc(got.Timeline.Dots, func(dot [4]float64) bool { return dot[latency] == 0.1 }) {
		t.Error("no dot shows the round trip of a read after the failover")
	}
	var perWrite float64
	for _, f := range got.Traffic.ByClass {
		perWrite += float64(f.Bytes) / float64(got.Traffic.Writes)
	}
	check("the traffic", perWrite, run.Verdicts[2].Measurements[0])
}

// An aborted run has only the faults up to its end.
func TestAbortedRun(t *testing.T) {
	r := runScenario(t, small, 1)
	result := *r.Result
	r.Result = &result
	result.At = 5500 * time.Millisecond                         // during the slow disk, and before the crash
	const slowBy = 51*time.Millisecond + 644057*time.Nanosecond // not round, like the parameters of random faults
	result.Config.Faults = append(slices.Clone(result.Config.Faults),
		sim.Fault{Spec: fault.DiskSlow{By: slowBy}, On: []int{0}, At: 4500 * time.Millisecond, For: time.Second},
		sim.Fault{Spec: fault.ProcCrash{}, At: 6 * time.Second, For: time.Second},
	)
	made := newReport("small", r)
	got := made.Runs[0]
	var faults []string
	for _, f := range got.Timeline.Faults {
		faults = append(faults, f.Kind+" "+f.What)
	}
	if want := []string{"net.partition between a and b", "disk.slow by=51.644057ms on a-1"}; !slices.Equal(faults, want) {
		t.Errorf("faults %q, want %q", faults, want)
	}
}

func TestOmittedRunsMayHaveFailed(t *testing.T) {
	r := runScenario(t, small, 2)
	r.Verdicts[1].Holds = false
	const runs = report.MaxRuns + 1
	made := newReport("small", slices.Repeat([]*scenario.Run{r}, runs)...)
	if made.OmittedFailed != 1 {
		t.Errorf("%d failed runs are omitted, want 1", made.OmittedFailed)
	}
	want := fmt.Sprintf("**Failed in %d of %d runs", runs, runs)
	if text := made.Summarize().Markdown(); !strings.Contains(text, want) {
		t.Errorf("%q is missing from:\n%s", want, text)
	}
}

// The report has more runs than it can keep, of which only the last fails. Its name is an attempt
// to inject HTML.
func TestPageOfManyRuns(t *testing.T) {
	passing := runScenario(t, small, 2)
	failing := *passing
	failing.Verdicts = slices.Clone(passing.Verdicts)
	failing.Verdicts[1].Holds = false
	const runs = report.MaxRuns + 100
	made := newReport("</script><b>small", append(slices.Repeat([]*scenario.Run{passing}, runs-1), &failing)...)
	text, err := made.JSON()
	if err != nil {
		t.Fatal(err)
	}
	html, err := web.Report(text)
	if err != nil {
		t.Fatal(err)
	}

	t.Run("keeps the failed run", func(t *testing.T) {
		last := made.Runs[len(made.Runs)-1]
		if last.Outcome != "safety" {
			t.Errorf("the last run has the outcome %s, want safety", last.Outcome)
		}
		if last.Timeline == nil {
			t.Error("the last run has no charts")
		}
	})
	t.Run("counts the omitted runs", func(t *testing.T) {
		if len(made.Runs)+made.Omitted != runs {
			t.Errorf("%d runs are kept and %d omitted, want %d in total", len(made.Runs), made.Omitted, runs)
		}
		want := fmt.Sprintf("**Failed in 1 of %d runs", runs)
		if markdown := made.Summarize().Markdown(); !strings.Contains(markdown, want) {
			t.Errorf("%q is missing from:\n%s", want, markdown)
		}
	})
	t.Run("stays small", func(t *testing.T) {
		if most := 2_000_000; len(html) > most {
			t.Errorf("the page has %d bytes, want at most %d", len(html), most)
		}
	})
	t.Run("loads nothing and escapes the name", func(t *testing.T) {
		for _, forbidden := range []string{`src="http`, `href="http`, "@import", "url(http", "fetch(", "<b>small"} {
			if bytes.Contains(html, []byte(forbidden)) {
				t.Errorf("the page contains %s", forbidden)
			}
		}
	})
	t.Run("contains the JSON", func(t *testing.T) {
		_, rest, _ := strings.Cut(string(html), `id="data">`)
		packed, _, _ := strings.Cut(rest, "<")
		data, err := io.ReadAll(flate.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed))))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(data, text) {
			t.Errorf("the page has %d bytes of data that differ from the %d of the JSON", len(data), len(text))
		}
	})
}

// A node crashes, and the scenario asserts read-your-writes for clients without bookmarks.
func TestReportExplainsFailures(t *testing.T) {
	text := strings.NewReplacer(
		`do: net.cut, link: "region:a <-> region:b"`, `do: proc.crash, on: a-1`,
		"every: 1s", "every: 50ms", // clients often move before their writes arrive
		"{always: contract}", "{always: read_your_writes}, {measure: availability}",
	).Replace(small)
	r := runScenario(t, text, 1)
	got := newReport("small", r).Runs[0]

	t.Run("an assertion that needs more than hearsay guarantees", func(t *testing.T) {
		if got.Outcome != "unpromised" {
			t.Errorf("the outcome is %s, want unpromised", got.Outcome)
		}
		if note := got.Verdicts[0].Note; !strings.Contains(note, "{bookmark: read-your-writes}") {
			t.Errorf("the note is %q, want the advice to use a bookmark", note)
		}
	})
	t.Run("failed operations", func(t *testing.T) {
		var explained uint64
		for _, refusal := range got.Refusals {
			explained += refusal.Count
		}
		availability := got.Measurements[0]
		failed := math.Round(float64(availability.Of) * (1 - availability.Value))
		checkCount(t, "failed operations with a reason", explained, uint64(failed))
		if reason := got.Refusals[0].Reason; reason != "the node is down" {
			t.Errorf("the most frequent reason is %q, want that the node is down", reason)
		}
		if summary := r.Summary(); !strings.Contains(summary, "in a: the node is down\n") {
			t.Errorf("the summary of the run lacks the reason: %s", summary)
		}
	})
}

func TestOneNoteSumsTheLateWritesOfAllRuns(t *testing.T) {
	const text = `scenario: v1
name: late
time: {run: 10s}
store: {bound: 4s}
topology: {regions: [fra, nyc]}
script: {steps: [{at: 1s, who: ann, do: put, key: k, value: v, node: fra-1}]}
assert: {always: contract}
`
	const cut = "faults: [{for: 9s, do: net.isolate, on: fra}]"
	r := newReport("late", runScenario(t, text+cut, 1), runScenario(t, text, 2), runScenario(t, text+cut, 3))
	const want = "in 2 of the 3 runs, a total of 2 of 2 acknowledged writes did not reach every node within the propagation bound, " +
		"which holds only where nodes and links work"
	if got := r.Summarize().Notes; len(got) != 1 || got[0] != want {
		t.Errorf("the notes are %q, want only %q", got, want)
	}
}

func TestOneSeedAtRiskIsEnough(t *testing.T) {
	const head = "scenario: v1\nname: x\ntime: {run: 4s}\ntopology: {regions: [fra, nyc]}\n"
	const ownWrites = "assert: {always: read_your_writes}\n"
	for _, tt := range []struct {
		name, text string
		want       scenario.Code
	}{
		{name: "few clients read their own write", text: ownWrites + "workload: {sessions: 20, keys: {count: 40}}"},
		{name: "a short period often has no request", text: "assert: {expect: latency, within: 30ms, le: 1s}"},
		{
			name: "no seed of one variant is at risk",
			text: ownWrites + "vary: {n: [1, 1000000]}\nworkload: {sessions: 20, keys: {count: '${n}'}}",
			want: scenario.Coverage,
		},
		{
			name: "all reads fail in some seeds",
			text: "faults: {do: proc.crash, on: random(1)}\nassert: {expect: staleness, on: fra, le: 500ms}\nworkload: {keys: {count: 1}}",
			want: scenario.Coverage,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f, err := scenario.Parse([]byte(head + tt.text))
			if err != nil {
				t.Fatal(err)
			}
			var runs []*scenario.Run
			byCode := map[scenario.Code]int{}
			for _, v := range f.Variants {
				for seed := range uint64(8) {
					r := runVariant(t, f, v, seed)
					runs = append(runs, r)
					byCode[r.Code()]++
				}
			}
			if byCode[scenario.Passed] == 0 || byCode[scenario.Coverage] == 0 {
				t.Fatalf("the runs have the codes %v, want some that pass and some that are not checked", byCode)
			}

			status, failed := report.Holds, 0
			if tt.want != scenario.Passed {
				status, failed = report.NotChecked, byCode[scenario.Coverage]
			}
			s := newReport("x", runs...).Summary
			if s.Code != tt.want || s.Checks[0].Status != status || s.Failed != failed {
				t.Errorf("code %d, %+v, %d runs failed; want %d, %q and %d", s.Code, s.Checks[0], s.Failed, tt.want, status, failed)
			}
		})
	}
}

// A plot over time shades these faults.
func TestVariantHasTheFaultsThatItsSeedsHaveAtTheSameTime(t *testing.T) {
	const text = `
scenario: v1
name: x
time: 10s
topology: {regions: [fra, nyc, tokyo]}
faults:
  - {at: 1s, for: 1s, do: net.isolate, on: random(1)}
  - {at: 3s, for: 1s, do: proc.crash, on: tokyo}
swarm: {enable: {each_fault_p: 100%}, plan: [{do: proc.pause, count: 1, for: 1s}]}
assert: {measure: stale_reads, every: 2s}
`
	var runs []*scenario.Run
	for seed := range uint64(5) {
		runs = append(runs, runScenario(t, text, seed+1))
	}
	var got []string
	for _, f := range newReport("x", runs...).Summary.Variants[0].Faults {
		got = append(got, f.PlainName())
	}
	if want := []string{"isolation (differs between seeds)", "outage on tokyo-1"}; !slices.Equal(got, want) {
		t.Errorf("the faults are %q, want %q", got, want)
	}
}
