package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"hearsay/sim/scenario"
)

// A Difference is the mean over the seeds of a metric's value in the second of two variants, minus
// that in the first. The variants share their seeds, so much of their noise cancels, and the
// interval can exclude 0 although those of the two variants overlap.
type Difference struct {
	Mean     float64  `json:"mean"`
	Interval Interval `json:"interval"` // with 95 % confidence
	Seeds    int      `json:"seeds"`
	Text     string   `json:"text"` // such as "+1.12 ± 0.70 points"
}

// pairs accumulates a Difference. The runs of a seed arrive together, in the order of the variants.
type pairs struct {
	first       *scenario.Measurement // of the first variant under seed, or nil
	seed        uint64
	differences sample
}

func (p *pairs) add(m scenario.Measurement, variant int, seed uint64) {
	switch {
	case variant == 0:
		p.first, p.seed = &m, seed
	case variant == 1 && p.first != nil && p.seed == seed:
		difference := scenario.Measurement{Value: m.Value - p.first.Value, Censored: m.Censored || p.first.Censored}
		p.differences = p.differences.with(difference)
	}
}

// difference returns nil if a value was only a lower bound. The other seeds alone would hide the
// worst runs. seeds is how many were run.
func (p *pairs) difference(unit string, seeds int) *Difference {
	s := p.differences
	if s.n < 2 || s.censored {
		return nil
	}
	margin := s.margin()
	d := &Difference{Mean: s.mean, Interval: Interval{Low: s.mean - margin, High: s.mean + margin}, Seeds: s.n}
	d.Text = formatDifference(s.mean, margin, unit)
	if s.n < seeds {
		d.Text += fmt.Sprintf(" (%d of %d seeds)", s.n, seeds)
	}
	return d
}

// formatDifference shows three significant digits of the mean or the margin, whichever is greater.
func formatDifference(mean, margin float64, unit string) string {
	greater := max(math.Abs(mean), margin)
	if greater == 0 {
		return "0"
	}
	name, factor := Scale(greater, unit)
	if unit == "share" {
		name = "points"
	}
	decimals := decimalsFor(greater * factor)
	return strings.TrimSpace(fmt.Sprintf("%+.*f ± %s %s", decimals, mean*factor, strconv.FormatFloat(margin*factor, 'f', decimals, 64), name))
}

func hasDifference(m Metric) bool { return m.Difference != nil }

func (s *Summary) hasDifferences() bool { return slices.ContainsFunc(s.Metrics, hasDifference) }

// differenceRow returns the last row of a table of metrics with a row for each variant.
func (s *Summary) differenceRow(metrics []Metric) []string {
	row := make([]string, len(s.parameters()))
	row[0] = "difference"
	for _, m := range metrics {
		switch {
		case hasDifference(m):
			row = append(row, m.Difference.Text)
		case slices.ContainsFunc(s.OverTime, func(period Metric) bool { return period.Title() == m.Title() }):
			row = append(row, "") // the column has only the range of the periods
		default:
			row = append(row, "unknown")
		}
	}
	return row
}
