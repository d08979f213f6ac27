package report

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

// reportOf runs each variant of a short scenario in three regions.
func reportOf(text string) *Report {
	return reportOfFile("scenario: v1\nname: x\ntime: 10s\ntopology: {regions: [fra, nyc, tokyo]}\n" + text)
}

func reportOfFile(text string) *Report {
	f := sim.Must(scenario.Parse([]byte(text)))
	r := &Report{Name: f.Name, Detailed: MaxDetailed}
	for seed := range f.Seeds.Count {
		for _, v := range f.Variants {
			run := sim.Must(sim.Must(f.Case(v, f.Seeds.From+seed)).Run(nil))
			r.Add(r.Analyze(run, 0))
		}
	}
	r.Summarize()
	return r
}

// Each region makes a third of the writes, and a node needs a second to start.
func TestSummarySaysThatManyWritesFailed(t *testing.T) {
	const (
		puts   = "workload: {arrival: 100/s, mix: {put: 100%}}\n"
		mixed  = "workload: {arrival: 200/s, mix: {get: 20%, put: 40%, delete: 40%}}\n"
		down   = "faults: {do: proc.crash, on: tokyo}\n"
		asks   = "assert: {measure: conflicts}\n"
		sweep  = `faults: {for: "${x}", do: proc.crash, on: tokyo}`
		aThird = `^3\d\.\d % of the writes failed, .* the node is down$`
		none   = `^$`
	)
	for _, tt := range []struct{ name, text, want string }{
		{"puts fail", puts + down + asks, aThird},
		{"deletes fail", strings.Replace(puts, "put", "delete", 1) + down + asks, aThird},
		{"increments fail at their reads", "workload: {arrival: 100/s, counter: true}\n" + down + asks, aThird},
		{"under a tenth fail", puts + asks + "vary: {x: [1s]}\n" + sweep, none},
		{"two variants lose more", puts + asks + "vary: {x: [0s, 8s, 4s]}\n" + sweep, `^(2[7-9]|3[0-3]).* with x=8s, the worst of 2 [^\n]*$`},
		{"the file measures them", puts + down + "assert: {measure: availability, by: region}", none},
		{"it measures puts beside deletes", mixed + down + "assert: {measure: availability, kind: put}", none},
		{"it measures only reads", mixed + down + "assert: {measure: availability, kind: get}", aThird},
		{"it measures another region", puts + down + "assert: {measure: availability, on: fra}", aThird},
		{"it asserts a property", puts + down + "assert: {always: no_lww_inversion}", aThird},
		{"it measures the latency of all requests", mixed + down + "assert: {measure: latency}", aThird},
		{"it measures that of puts", mixed + down + "assert: {measure: latency, kind: put}", none},
		{"it asks nothing", puts + down, aThird},
	} {
		if got := strings.Join(reportOf(tt.text).Summary.Notes, "\n"); !regexp.MustCompile(tt.want).MatchString(got) {
			t.Errorf("%s: the notes are %q, want %s", tt.name, got, tt.want)
		}
	}
}

func TestOnlyCountersShowLostUpdatesUnasked(t *testing.T) {
	for text, want := range map[string]bool{"workload: {keys: 3}": false, "workload: {counter: true}": true} {
		if got := strings.Contains(reportOf(text).Summary.String(), "Lost updates"); got != want {
			t.Errorf("%s shows lost updates: %t, want %t", text, got, want)
		}
	}
}

func TestRunsHaveTheMetricsOfTheSummaryOnce(t *testing.T) {
	r := reportOf("assert: [{measure: conflicts, after: 2s}, {measure: stale_reads}, {measure: propagation, quantile: [p50, max]}]")
	var got, want []string
	for _, row := range r.Tables()[0].Rows[1:] {
		got = append(got, row[2])
	}
	for _, m := range slices.Concat(r.Summary.Metrics, r.Summary.Others) {
		want = append(want, m.Title())
	}
	if !slices.Equal(got, want) {
		t.Errorf("the table has %q, want %q", got, want)
	}
}

func TestSummaryFitsTheTerminal(t *testing.T) {
	const asserts = `assert:
  - {always: read_your_writes}
  - {expect: stale_reads, by: region, after: 2s, within: 5s, le: 0}
  - {measure: propagation, quantile: [p50, max]}
`
	for _, text := range []string{
		"workload: {keys: 3, roam: 1s}\nfaults: {for: 1m, do: proc.crash, on: tokyo}\n",
		"vary: {keys: [1, 3]}\nworkload: {keys: '${keys}'}\n",
	} {
		s := reportOf(text + asserts).Summary
		for _, columns := range []int{60, 80, 120} {
			got := s.Text(columns)
			for line := range strings.SplitSeq(got, "\n") {
				if width(line) > columns {
					t.Errorf("%q is wider than %d columns", line, columns)
				}
			}
			for _, m := range s.Metrics {
				if e := m.Estimates[0]; e != nil && !strings.Contains(got, e.Text) {
					t.Errorf("%s is broken in\n%s", e.Text, got)
				}
			}
			if len(s.Variants) == 1 && !slices.Equal(strings.Fields(got), strings.Fields(s.String())) {
				t.Errorf("the words of\n%s\ndiffer from those of\n%s", got, s)
			}
		}
	}
}
