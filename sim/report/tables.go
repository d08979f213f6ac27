package report

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"hearsay/sim/scenario"
)

// A Table is one aspect of a report in tabular form. Except in the summary, each row starts with
// the seed and the variant of its run, and ends with a column for each parameter.
type Table struct {
	Name string
	Rows [][]string // the first row has the names of the columns

	parameters parameterColumns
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

func formatCell(v float64) string { return strconv.FormatFloat(v, 'g', 9, 64) }

// Table returns metrics, which belong to s, with a row for each metric and variant. Times are in
// seconds, and low and high are the limits of the 95 % confidence interval. If a metric has a
// period, the columns from and to follow. The last columns have the parameters as numbers.
func (s *Summary) Table(metrics []Metric) *Table {
	numeric := numericParameters(s.Variants)
	columns := []string{"metric", "part", "unit", "seeds", "mean", "low", "high", "samples", "missing", "censored"}
	overTime := slices.ContainsFunc(metrics, func(m Metric) bool { return !m.Period.IsZero() })
	if overTime {
		columns = append(columns, "from", "to")
	}
	columns = append(namesBeside(columns, s.parameters()), columns...)
	t := &Table{Name: "summary", Rows: [][]string{append(columns, namesBeside(columns, numeric.names())...)}}
	for _, m := range metrics {
		for i, e := range m.Estimates {
			if e == nil {
				continue
			}
			var low, high string
			if e.Interval != nil {
				low, high = formatCell(e.Interval.Low), formatCell(e.Interval.High)
			}
			part := strings.Join(m.Part.Values(), " ")
			row := append(s.Variants[i].Settings.Values(), m.Label, part, m.Unit, strconv.Itoa(e.Seeds), formatCell(e.Mean), low, high)
			row = append(row, fmt.Sprint(e.Samples), fmt.Sprint(e.Missing), fmt.Sprint(e.Censored))
			if !m.Period.IsZero() {
				row = append(row, formatCell(m.Period.From), formatCell(m.Period.To))
			} else if overTime {
				row = append(row, "", "")
			}
			t.Rows = append(t.Rows, append(row, numeric.cells(s.Variants[i].Settings)...))
		}
	}
	return t
}

// A parameterColumn shows one of the parameters that a scenario varies.
type parameterColumn struct {
	name  string
	index int               // of the parameter in a variant
	cells map[string]string // by the value of the parameter
}

type parameterColumns []parameterColumn

// textParameters returns a column for each parameter, with its values as the file has them.
func textParameters(variants []Variant) (columns parameterColumns) {
	for _, v := range variants {
		for i, setting := range v.Settings {
			if i == len(columns) {
				columns = append(columns, parameterColumn{name: setting.Name, index: i, cells: map[string]string{}})
			}
			columns[i].cells[setting.Value] = setting.Value
		}
	}
	return columns
}

// numericParameters returns a column for each parameter whose values are numbers with a unit, so
// that a spreadsheet can plot them. The name of such a column ends with the unit, as in lag_s.
func numericParameters(variants []Variant) (columns parameterColumns) {
	for _, c := range textParameters(variants) {
		values := slices.Sorted(maps.Keys(c.cells))
		numbers, unit := scenario.Magnitudes(values)
		if unit == "" {
			continue
		}
		c.name += "_" + unit
		for i, value := range values {
			c.cells[value] = formatCell(numbers[i])
		}
		columns = append(columns, c)
	}
	return columns
}

func (columns parameterColumns) names() (all []string) {
	for _, c := range columns {
		all = append(all, c.name)
	}
	return all
}

func (columns parameterColumns) cells(v scenario.Variant) (all []string) {
	for _, c := range columns {
		all = append(all, c.cells[v[c.index].Value])
	}
	return all
}

// namesBeside returns the names of columns for parameters. They differ from the other columns and
// from each other, because a program that finds columns by name would get the wrong one.
func namesBeside(others, parameters []string) (names []string) {
	for _, name := range parameters {
		for slices.Contains(others, name) || slices.Contains(names, name) {
			name = "vary_" + name
		}
		names = append(names, name)
	}
	return names
}

func (r *Report) newTable(name string, columns ...string) *Table {
	parameters := slices.Concat(textParameters(r.tally.variants), numericParameters(r.tally.variants))
	header := slices.Concat([]string{"seed", "variant"}, columns)
	header = append(header, namesBeside(header, parameters.names())...)
	return &Table{Name: name, Rows: [][]string{header}, parameters: parameters}
}

func (t *Table) add(run *Run, fields ...any) {
	row := []string{fmt.Sprint(run.Seed), run.Variant.String()}
	for _, f := range fields {
		row = append(row, fmt.Sprint(f))
	}
	t.Rows = append(t.Rows, append(row, t.parameters.cells(run.Variant)...))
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
	measurements := r.newTable("metrics", "metric", "value", "unit", "of", "missing", "censored")
	properties := r.newTable("properties", "property", "violations", "checked")
	refusals := r.newTable("refusals", "operation", "region", "reason", "count")
	traffic := r.newTable("traffic", "class", "from", "to", "messages", "bytes")

	for _, run := range r.Runs {
		measurements.addMetrics(run)
		for _, p := range run.Properties {
			properties.add(run, p.Name, p.Violations, p.Checked)
		}
		for _, refusal := range run.Refusals {
			refusals.add(run, refusal.Kind, refusal.Region, refusal.Reason.Error(), refusal.Count)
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
