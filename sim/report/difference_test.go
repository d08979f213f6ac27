package report

import (
	"math"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// The hours of sleep that two drugs added for ten patients, from Student, "The probable error of a
// mean", Biometrika, 1908. R has them as the data set sleep, and its paired t.test gives the
// interval below. The intervals of the two drugs overlap.
func TestDifferenceOfStudentsPatients(t *testing.T) {
	var p pairs
	for seed, hours := range [][2]float64{
		{0.7, 1.9}, {-1.6, 0.8}, {-0.2, 1.1}, {-1.2, 0.1}, {-0.1, -0.1}, {3.4, 4.4}, {3.7, 5.5}, {0.8, 1.6}, {0, 4.6}, {2, 3.4},
	} {
		for variant, value := range hours {
			p.add(scenario.Measurement{Value: value}, variant, uint64(seed))
		}
	}
	d := p.difference("", 10)
	if math.Abs(d.Interval.Low-0.7001142) > 1e-6 || math.Abs(d.Interval.High-2.4598858) > 1e-6 || d.Text != "+1.58 ± 0.88" {
		t.Errorf("the difference is %+v, want 0.7001142 to 2.4598858", d)
	}
}

func TestDifferenceNeedsExactValuesUnderTheSameSeeds(t *testing.T) {
	var p pairs
	add := func(variant int, seed uint64, value float64) {
		p.add(scenario.Measurement{Value: value}, variant, seed)
	}
	add(0, 1, 0.5)
	add(1, 1, 0.25)
	add(0, 2, 0.9)
	add(1, 3, 0.1)
	if d := p.difference("share", 3); d != nil {
		t.Errorf("one pair has the difference %+v", d)
	}
	add(0, 4, 0.75)
	add(1, 4, 0.5)
	if got, want := p.difference("share", 4).Text, "-25.0 ± 0.0 points (2 of 4 seeds)"; got != want {
		t.Errorf("the difference is %s, want %s", got, want)
	}
	add(0, 5, 0.7)
	p.add(scenario.Measurement{Value: 2, Censored: true}, 1, 5)
	if d := p.difference("share", 5); d != nil {
		t.Errorf("a lower bound has the difference %+v", d)
	}
}

const twoLags = `scenario: v1
name: "<b>lag</b>"
seeds: 2
time: {formed: true, run: 2s}
vary: {lag: [100ms, 1s], from: ["a*b"]}
topology: {regions: [fra, nyc]}
workload: {name: "${from}", keys: 2}
faults: [{do: net.delay, by: "${lag}", on: nyc}]
assert: [{measure: stale_reads}]
`

func TestOnlyTwoVariantsHaveADifference(t *testing.T) {
	for text, want := range map[string]bool{
		twoLags: true,
		strings.Replace(twoLags, "seeds: 2", "seeds: 1", 1): false,
		strings.Replace(twoLags, "1s]", "1s, 2s]", 1):       false,
	} {
		s := reportOfFile(text).Summarize()
		for _, shown := range []string{s.String(), s.Markdown()} {
			if strings.Contains(shown, " points") != want || strings.Contains(shown, "A difference is") != want {
				t.Errorf("want a difference: %t, in\n%s", want, shown)
			}
		}
	}
}

func TestTablesHaveParametersAsNumbers(t *testing.T) {
	r := reportOfFile(twoLags)
	s := r.Summarize()
	last := func(table *Table, columns int) string {
		header, row := table.Rows[0], table.Rows[1]
		return strings.Join(header[len(header)-columns:], ",") + " " + strings.Join(row[len(row)-columns:], ",")
	}
	if got, want := last(s.Table(s.Metrics), 1), "lag_s 0.1"; got != want {
		t.Errorf("the summary ends with %s, want %s", got, want)
	}
	for _, table := range r.Tables()[:2] {
		if got, want := last(table, 3), "lag,from,lag_s 100ms,a*b,0.1"; got != want {
			t.Errorf("the table %s ends with %s, want %s", table.Name, got, want)
		}
	}
}

func TestTextStaysTextInMarkdown(t *testing.T) {
	for text, want := range map[string]string{
		"user:<id>:__meta__":      `user:\<id>:\_\_meta\_\_`,
		"[a](b) ![c][d] [plain]":  `[a\]\(b) ![c\]\[d] [plain]`,
		"a|b\n# *c* `d` &amp; \\": "a\\|b \\# \\*c\\* \\`d\\` \\&amp; \\\\",
		"stale_reads > 2 s":       "stale_reads > 2 s",
	} {
		if got := escape(text); got != want {
			t.Errorf("escape(%q) = %s, want %s", text, got, want)
		}
	}
	if shown, _, _ := strings.Cut(reportOfFile(twoLags).Summarize().Markdown(), "<details>"); strings.Contains(shown, " <b>") || strings.Contains(shown, "a*b") {
		t.Errorf("the name or a variant is markup in\n%s", shown)
	}
}
