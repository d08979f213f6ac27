package report_test

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
	"hearsay/sim/web"
)

const small = `scenario: v1
name: small
doc: Is it small?
time: {warmup: 4s, run: 6s}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [40, -74], nodes: 2}]}
workload: {sessions: 10, arrival: {rate: 200/s}, keys: {count: 5}, roam: {every: 1s}}
faults: [{at: 1s, for: 2s, do: net.cut, link: "region:a <-> region:b"}]
assert: [{always: contract}, {always: convergence}, {measure: propagation}]
`

func run(t *testing.T, seed uint64) *scenario.Run {
	t.Helper()
	return runScenario(t, small, seed)
}

func runScenario(t *testing.T, text string, seed uint64) *scenario.Run {
	t.Helper()
	f, err := scenario.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	c, err := f.Case(nil, seed)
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

// Every section of a report has the same numbers as the run.
func TestMeasurements(t *testing.T) {
	r := run(t, 1)
	made := newReport("small", r)
	text, err := made.JSON()
	if err != nil {
		t.Fatal(err)
	}
	var read report.Report
	if err := json.Unmarshal(text, &read); err != nil {
		t.Fatal(err)
	}
	got := read.Runs[0]
	stats := &r.Result.Stats
	if got.Outcome != "passed" || got.Digest != r.Result.Digest.String() || len(got.Verdicts) != 3 {
		t.Errorf("outcome %s, digest %s, %d verdicts; want passed, %v, 3", got.Outcome, got.Digest, len(got.Verdicts), r.Result.Digest)
	}

	operations := uint64(0)
	for _, b := range got.Timeline.Buckets {
		operations += uint64(b.Outcomes[0] + b.Outcomes[1] + b.Outcomes[2])
	}
	var reads, fresh uint64
	for _, p := range got.Freshness.Overall.Points {
		reads += p.Reads
		fresh += p.Fresh
	}
	missed := uint64(0)
	if len(got.Staleness.Missed) > 0 {
		missed = got.Staleness.Missed[0][1]
	}
	var byPair, byClass, byRegions uint64
	for _, p := range got.Freshness.Pairs {
		byPair += p.Reads
	}
	for _, f := range got.Traffic.ByClass {
		byClass += f.Bytes
	}
	for _, f := range got.Traffic.ByRegions {
		byRegions += f.Bytes
	}
	for _, tt := range []struct {
		name      string
		got, want uint64
	}{
		{"operations in the timeline", operations, uint64(r.History.Len())},
		{"reads by pair", byPair, reads},
		{"stale reads by age", got.Staleness.Older[0], r.Report.Staleness.Stale},
		{"stale reads by what they missed", missed, r.Report.Staleness.Stale},
		{"bytes by class", byClass, stats.Traffic().Bytes},
		{"bytes by regions", byRegions, stats.Traffic().Bytes},
		{"nodes with the slowest write at the end", uint64(got.Propagation.Points[len(got.Propagation.Points)-1][4]), 4},
		{"faults", uint64(len(got.Timeline.Faults)), 1},
	} {
		if tt.got != tt.want || tt.want == 0 {
			t.Errorf("%s: %d, want %d", tt.name, tt.got, tt.want)
		}
	}
	// A read that misses the latest write is stale, and so are some others.
	if stale := r.Report.Staleness.Stale; reads-fresh > stale {
		t.Errorf("%d reads are not fresh, but only %d are stale", reads-fresh, stale)
	}
	// The two sides do not hear from each other for two seconds.
	most := 0.0
	for _, b := range got.Timeline.Buckets {
		if slowest := b.ResolvedLag[1]; slowest != nil {
			most = max(most, *slowest)
		}
	}
	if most < 1.8 || most > 4 {
		t.Errorf("the largest lag is %v s, want about 2, the length of the partition", most)
	}
	if f := got.Timeline.Faults[0]; f.From != 1 || f.To != 3 || f.What != "between a and b" {
		t.Errorf("first fault %+v, want one between a and b, lasting from 1 to 3 s", f)
	}

	for _, table := range made.Tables() {
		if header, last := table.Rows[0], table.Rows[len(table.Rows)-1]; len(last) != len(header) {
			t.Errorf("table %s has the columns %q, but the row %q", table.Name, header, last)
		}
	}
	rows := made.Tables()[0].Rows
	i := slices.IndexFunc(rows, func(row []string) bool { return row[2] == "converged" })
	if want := r.Result.Converged.Seconds(); i < 0 || rows[i][3] != fmt.Sprint(want) {
		t.Errorf("converged: row %d of %v, want %v", i, rows, want)
	}
	markdown := made.Summarize().Markdown()
	if !strings.Contains(markdown, "**Passed.**") || !strings.Contains(markdown, "- ✓ All nodes are equal at the end") {
		t.Errorf("Markdown lacks the verdict: %s", markdown)
	}
}

// An aborted run has only the faults up to its end.
func TestAbortedRun(t *testing.T) {
	r := run(t, 1)
	result := *r.Result
	r.Result = &result
	result.At = 5500 * time.Millisecond
	result.Config.Faults = append(slices.Clone(result.Config.Faults),
		sim.Fault{Spec: fault.DiskSlow{By: 51644057}, On: []int{0}, At: 4500 * time.Millisecond, For: time.Second},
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
	r := run(t, 2)
	r.Verdicts[1].Holds = false
	made := newReport("small", slices.Repeat([]*scenario.Run{r}, 1001)...)
	const want = "**Failed in 1001 of 1001 runs"
	if text := made.Summarize().Markdown(); !strings.Contains(text, want) || made.OmittedFailed != 1 {
		t.Errorf("%d failed runs are omitted, and Markdown is %q; want 1 and %s", made.OmittedFailed, text, want)
	}
}

// The HTML report contains the JSON and loads nothing. It stays small for any number of runs, and
// never drops a failed run in favor of one that passed.
func TestPage(t *testing.T) {
	r := run(t, 2)
	failing := *r
	failing.Verdicts = slices.Clone(r.Verdicts)
	failing.Verdicts[1].Holds = false
	const runs = 1100
	made := newReport("</script><b>small", append(slices.Repeat([]*scenario.Run{r}, runs-1), &failing)...)
	if last := made.Runs[len(made.Runs)-1]; last.Outcome != "safety" || last.Timeline == nil || len(made.Runs)+made.Omitted != runs {
		t.Errorf("%d runs and %d omitted, the last one %s; want %d in total, and the failed one last",
			len(made.Runs), made.Omitted, last.Outcome, runs)
	}
	if text, want := made.Summarize().Markdown(), "**Failed in 1 of 1100 runs"; !strings.Contains(text, want) {
		t.Errorf("Markdown starts with %q, want %s", text[:80], want)
	}
	want, err := made.JSON()
	if err != nil {
		t.Fatal(err)
	}
	html, err := web.Report(want)
	if err != nil {
		t.Fatal(err)
	}
	if most := 2_000_000; len(html) > most {
		t.Errorf("the page has %d bytes, want at most %d", len(html), most)
	}
	for _, way := range []string{"src=\"http", "href=\"http", "@import", "url(http", "fetch(", "<b>small"} {
		if bytes.Contains(html, []byte(way)) {
			t.Errorf("the page contains %s", way)
		}
	}
	_, rest, _ := strings.Cut(string(html), `id="data">`)
	packed, _, _ := strings.Cut(rest, "<")
	data, err := io.ReadAll(flate.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed))))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(data, want) {
		t.Errorf("the page has %d bytes of data that differ from the %d of the JSON", len(data), len(want))
	}
}

// The report explains why operations failed. It distinguishes a violated guarantee from an assertion
// that needs more than hearsay guarantees.
func TestReasons(t *testing.T) {
	text := strings.NewReplacer(`do: net.cut, link: "region:a <-> region:b"`, `do: proc.crash, on: a-1, restart_after: 2s`,
		"{always: contract}", "{always: read_your_writes}, {measure: availability}").Replace(small)
	r := runScenario(t, text, 1)
	made := newReport("small", r)
	got := made.Runs[0]
	if got.Outcome != "unpromised" || !strings.Contains(got.Verdicts[0].Note, "{token: rw}") {
		t.Errorf("outcome %s, verdict %+v; want unpromised, and the advice to use a bookmark", got.Outcome, got.Verdicts[0])
	}
	missing := uint64(0)
	for _, refusal := range got.Refusals {
		missing += refusal.Count
	}
	availability := got.Measurements[0]
	want := uint64(float64(availability.Of)*(1-availability.Value) + 0.5)
	if missing != want || want == 0 || got.Refusals[0].Reason != "the node is down" {
		t.Errorf("%d failed operations have a reason, want %d, mostly that a node is down: %+v", missing, want, got.Refusals)
	}
	if text := r.Summary(); !strings.Contains(text, "in a: the node is down\n") {
		t.Errorf("the text of the run lacks the reason: %s", text)
	}
}
