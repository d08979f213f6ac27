package report

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"regexp"

	"hearsay/sim/scenario"
)

// A Table is one aspect of a report in tabular form. Except in the summary, each row starts with
// the seed and the variant of its run.
type Table struct {
	Name string
	Rows [][]string // the first row has the names of the columns
}

// The web app has the same patterns in sim/web/src/report/csv.ts.
var (
	plainNumber = regexp.MustCompile(`^[-+]?(\d+\.?\d*(e[-+]?\d+)?|Inf)$`)
	control     = regexp.MustCompile(`\p{Cc}`)
	// In many locales, a spreadsheet also starts a new cell after a semicolon.
	formulaStart = regexp.MustCompile(`(^|;)([ "]*[-+=@])`)
)

// CSV encodes t according to RFC 4180, but with Unix line endings. Text that a spreadsheet would
// take for a formula gets a leading apostrophe.
func (t *Table) CSV() []byte {
	rows := make([][]string, len(t.Rows))
	for i, row := range t.Rows {
		for _, cell := range row {
			if !plainNumber.MatchString(cell) {
				cell = control.ReplaceAllString(cell, " ")
				cell = formulaStart.ReplaceAllString(cell, "$1'$2")
			}
			rows[i] = append(rows[i], cell)
		}
	}
	var b bytes.Buffer
	if err := csv.NewWriter(&b).WriteAll(rows); err != nil {
		panic("report: write to memory: " + err.Error())
	}
	return b.Bytes()
}

func newTable(name string, columns ...string) *Table {
	return &Table{Name: name, Rows: [][]string{append([]string{"seed", "variant"}, columns...)}}
}

func (t *Table) add(run *Run, fields ...any) {
	row := []string{fmt.Sprint(run.Seed), run.Variant.String()}
	for _, f := range fields {
		row = append(row, fmt.Sprint(f))
	}
	t.Rows = append(t.Rows, row)
}

// addMetrics adds a row for each metric of run, under the title that it has in the summary.
func (t *Table) addMetrics(run *Run) {
	added := map[string]bool{}
	add := func(label string, m scenario.Measurement) {
		metric := Metric{Label: label, Part: m.Part}
		if title := metric.Title(); m.Of > 0 && !added[title] {
			added[title] = true
			t.add(run, title, m.Value, m.Unit, m.Of, m.Missing, m.Censored)
		}
	}
	for _, v := range run.Verdicts {
		if v.Metric == "" || v.isOverTime() {
			continue
		}
		for _, m := range v.Measurements {
			add(v.Metric, m)
		}
	}
	for _, m := range run.Measurements {
		add(m.Description, m)
	}
}

// Tables returns the data of all runs. Times are in seconds.
func (r *Report) Tables() []*Table {
	measurements := newTable("metrics", "metric", "value", "unit", "of", "missing", "censored")
	properties := newTable("properties", "property", "violations", "checked")
	refusals := newTable("refusals", "operation", "region", "reason", "count")
	traffic := newTable("traffic", "class", "from", "to", "messages", "bytes")

	for _, run := range r.Runs {
		measurements.addMetrics(run)
		for _, p := range run.Properties {
			properties.add(run, p.Name, p.Violations, p.Checked)
		}
		for _, refusal := range run.Refusals {
			refusals.add(run, refusal.Kind, refusal.Region, refusal.Reason, refusal.Count)
		}
		if run.Traffic == nil {
			continue
		}
		for _, f := range append(run.Traffic.ByClass, run.Traffic.ByRegions...) {
			traffic.add(run, f.Class, f.From, f.To, f.Messages, f.Bytes)
		}
	}
	return []*Table{measurements, properties, refusals, traffic}
}
