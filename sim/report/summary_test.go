package report

import (
	"math"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// The quantiles of Student's t are from the NIST/SEMATECH e-Handbook of Statistical Methods,
// section 1.3.6.7.2, for 1, 2, 9, 30 and 100 degrees of freedom.
func TestConfidenceInterval(t *testing.T) {
	for n, quantile := range map[int]float64{2: 12.706, 3: 4.303, 10: 2.262, 31: 2.042, 101: 1.984} {
		const first = 1e6 // large, so that a formula that loses precision fails
		var s sample
		for i := range n {
			s = s.with(scenario.Measurement{Value: first + float64(i)})
		}
		// The sample variance of n consecutive integers is n(n+1)/12.
		e := s.estimate("")
		standardError := math.Sqrt(float64(n+1) / 12)
		margin := (e.Interval.High - e.Interval.Low) / 2
		if want := first + float64(n-1)/2; math.Abs(e.Mean-want) > 1e-6 {
			t.Errorf("%d values: the mean is %v, want %v", n, e.Mean, want)
		}
		if got := margin / standardError; math.Abs(got-quantile) > 0.001 {
			t.Errorf("%d values: the margin is %v standard errors, want %v", n, got, quantile)
		}
	}
}

func TestOneValueHasNoInterval(t *testing.T) {
	if e := (sample{}).with(scenario.Measurement{Value: 3}).estimate(""); e.Interval != nil || e.Text != "3" {
		t.Errorf("one value gives %+v, want no interval", e)
	}
}

// The margin of two values is 12.706 times half their distance.
func TestIntervalHasOnlyPossibleValues(t *testing.T) {
	for _, tt := range []struct {
		a, b, low, high float64
		unit, text      string
	}{
		{a: 0, b: 1, unit: "share", low: 0, high: 1, text: "50.0 % (0.0 to 100.0)"},
		{a: 0.94, b: 0.96, unit: "share", low: 0.82294, high: 1, text: "95.0 % (82.3 to 100.0)"},
		{a: 0.49, b: 0.51, unit: "share", low: 0.37294, high: 0.62706, text: "50.0 ± 12.7 %"},
		{a: 1, b: 3, unit: "s", low: 0, high: 14.706, text: "2.00 s (0.00 to 14.71)"},
	} {
		e := sample{}.with(scenario.Measurement{Value: tt.a}).with(scenario.Measurement{Value: tt.b}).estimate(tt.unit)
		if math.Abs(e.Interval.Low-tt.low) > 0.001 || math.Abs(e.Interval.High-tt.high) > 0.001 {
			t.Errorf("%v and %v give the interval %+v, want %v to %v", tt.a, tt.b, *e.Interval, tt.low, tt.high)
		}
		if e.Text != tt.text {
			t.Errorf("%v and %v give the text %q, want %q", tt.a, tt.b, e.Text, tt.text)
		}
	}
}

func TestFormatEstimate(t *testing.T) {
	for _, tt := range []struct {
		mean, margin float64
		unit, want   string
	}{
		{0.03412, 0.00196, "s", "34.1 ± 2.0 ms"},
		{7.0799, 0.5, "s", "7.08 ± 0.50 s"},
		{0, 0, "s", "0 ± 0 ms"},
		{1676.2, 31, "B", "1.68 ± 0.03 kB"},
		{9, 0, "", "9 ± 0"},
		{1234.5, 7, "", "1234 ± 7"},
		{1, 0, "share", "100 ± 0 %"},
		{0.99996, 0.00002, "share", "99.9960 ± 0.0020 %"},
		{0.00001, 0, "share", "0.0010 ± 0.0000 %"},
	} {
		if got := formatEstimate(tt.mean, &tt.margin, tt.unit); got != tt.want {
			t.Errorf("%v ± %v %s is %q, want %q", tt.mean, tt.margin, tt.unit, got, tt.want)
		}
	}
}

func TestSummaryText(t *testing.T) {
	r := &Report{Name: "x", Question: "How long?", Scenario: "…"}
	for seed, value := range []float64{0.010, 0.012, 0.014} {
		for _, loss := range []string{"0%", "5%"} {
			run := &Run{Seed: uint64(seed), Variant: scenario.Variant{{Name: "loss", Value: loss}}, Outcome: "passed"}
			m := scenario.Measurement{Value: value, Unit: "s", Of: 1}
			if loss == "5%" {
				m.Value = 10 * value
				m.Of = uint64(seed) // the first seed has nothing to measure
			}
			measure := Verdict{Verb: "measure", Metric: "Time until a write is on every node", Holds: true}
			measure.Measurements = []scenario.Measurement{m}
			expect := measure // of the same metric, which must not count twice
			expect.Verb = "expect"
			expect.Text = "e"
			expect.Label = "Time: at most 130ms"
			expect.Holds = m.Value < 0.13
			expect.Message = "140ms"
			run.Verdicts = []Verdict{measure, expect}
			if !expect.Holds {
				run.Outcome = "expectation"
				run.Code = scenario.Expectation
			}
			r.Add(run)
		}
	}
	got := r.Summarize().String()
	for _, line := range []string{
		"x\nHow long?\n\n             Time until a write is on\nloss         every node\n----------   ----------------------------\n",
		"0%           12.0 ± 5.0 ms\n5%           130 ± 127 ms (2 of 3 seeds)\ndifference   +117 ± 114 ms (2 of 3 seeds)\n\nMeans over 3 seeds",
		"✗ Time: at most 130ms [140ms; fails in 1 of 6 runs, with loss=5%]",
		`Note: "Time until a write is on every node" has values that were not measured`,
		"Seed 2, loss=5%: ", "Failed in 1 of 6 runs: a metric is out of range.",
	} {
		if !strings.Contains(got, line) {
			t.Errorf("want\n%s\nin\n%s", line, got)
		}
	}
}

// A wide table is split, and each part has the variants.
func TestWideTable(t *testing.T) {
	rows := [][]string{{"loss"}, {"5%"}}
	for range 12 {
		rows[0] = append(rows[0], "A long name of a metric")
		rows[1] = append(rows[1], "value")
	}
	values := 0
	for _, table := range fit(rows, 1, lineWidth) {
		last := table[len(table)-1]
		values += strings.Count(last, "value")
		if rule := table[len(table)-2]; width(rule) > lineWidth {
			t.Errorf("the table is wider than %d columns:\n%s", lineWidth, strings.Join(table, "\n"))
		}
		if !strings.HasPrefix(last, "5% ") {
			t.Errorf("the row %q does not begin with the variant", last)
		}
	}
	if values != 12 {
		t.Errorf("the tables have %d of 12 values", values)
	}
}

// A shard is a Report of the runs from some number on; see Report.Add. Wherever a shard begins, it
// keeps the details of every run for which the whole report does.
func TestShardsKeepEnoughDetails(t *testing.T) {
	// The details grow from run to run, so that they reach maxDetail after about 28 runs, well
	// before MaxDetailed.
	detailBytes := func(run int) int { return maxDetail / 400 * (run % 40) }
	const runsPerFailure = 13
	hasDetails := func(from int) map[int]bool {
		r := &Report{Detailed: max(MaxDetailed-from, 0)}
		has := map[int]bool{}
		for i := from; i < 100; i++ {
			run := &Run{Details: Details{Keys: []Key{{Name: strings.Repeat("k", detailBytes(i))}}}}
			if (i+1)%runsPerFailure == 0 {
				run.Code = scenario.Safety
			}
			r.Add(run)
			has[i] = run.Keys != nil
		}
		return has
	}

	whole := hasDetails(0)
	const lastDetailedFailure = maxDetailedFailures*runsPerFailure - 1
	for run, want := range map[int]bool{
		20:                                   true,  // within the size limit
		MaxDetailed - 1:                      false, // beyond it
		lastDetailedFailure:                  true,
		lastDetailedFailure + runsPerFailure: false,
	} {
		if whole[run] != want {
			t.Fatalf("the whole report has details for run %d: %t, want %t", run, whole[run], want)
		}
	}
	for _, from := range []int{10, 30, 60} {
		for i, has := range hasDetails(from) {
			if whole[i] && !has {
				t.Errorf("a shard that begins with run %d has no details for run %d", from, i)
			}
		}
	}
}

func TestSummaryAccountsForEverySample(t *testing.T) {
	complete := scenario.Measurement{Value: 1, Unit: "s", Of: 10}
	bound := scenario.Measurement{Value: 3, Unit: "s", Of: 10, Missing: 7, Fate: "never arrived", Censored: true}
	for want, runs := range map[string][]scenario.Measurement{
		`"Time" has values that were not measured: no such write`: {complete, {NotMeasured: "no such write"}},
		"Time   not measured":            {{NotMeasured: "only the simulator can measure this"}},
		"1 ± 0 s (1 of 20 failed)":       {complete, {Value: 1, Of: 10, Missing: 1, Fate: "failed"}},
		"> 3 s (14 of 20 never arrived)": {bound, bound},

		"> 2 s (lowest seed: 1 s; 7 of 20 never arrived)": {complete, bound},
	} {
		r := &Report{}
		for _, m := range runs {
			r.Add(&Run{Verdicts: []Verdict{{Verb: "measure", Metric: "Time", Measurements: []scenario.Measurement{m}}}})
		}
		if got := r.Summarize().String(); !strings.Contains(got, want) {
			t.Errorf("the summary lacks %q:\n%s", want, got)
		}
	}
}
