package report

import (
	"cmp"
	"fmt"
	"slices"

	"hearsay/sim/scenario"
)

// extremes shortens the metrics that have a value for each of many regions or nodes, so that they
// fit on a screen. Of each it keeps the lowest part, the median and the highest few, and says so in
// their titles.
func extremes(metrics []Metric) (shown []Metric) {
	series := map[string][]Metric{}
	for _, m := range metrics {
		series[m.seriesName()] = append(series[m.seriesName()], m)
	}
	for _, m := range metrics {
		switch parts := series[m.seriesName()]; {
		case len(parts) <= scenario.MaxListedParts:
			shown = append(shown, m)
		case slices.Equal(m.Part, parts[0].Part):
			shown = append(shown, extremesOf(parts)...)
		}
	}
	return shown
}

// seriesName is equal for the metrics that differ only in their first part, which is that of the
// field "by" if there is one.
func (m *Metric) seriesName() string {
	rest := Metric{Label: m.Label, Part: m.Part[min(len(m.Part), 1):]}
	return rest.Title()
}

func extremesOf(parts []Metric) (shown []Metric) {
	add := func(m Metric, rank string) {
		m.Part = slices.Clone(m.Part)
		m.Part[0].Value += " (" + rank + ")"
		shown = append(shown, m)
	}
	measured := slices.DeleteFunc(slices.Clone(parts), Metric.hasNoEstimate)
	slices.SortStableFunc(measured, func(a, b Metric) int { return cmp.Compare(a.highestMean(), b.highestMean()) })
	const highest = 3
	n := len(measured)
	for i, m := range measured {
		switch {
		case i == 0:
			add(m, fmt.Sprintf("lowest of %d", n))
		case i == n-1:
			add(m, "highest")
		case i == (n-1)/2:
			add(m, "median")
		case i >= n-highest:
			add(m, fmt.Sprintf("%d of %d", i+1, n))
		}
	}
	if i := slices.IndexFunc(parts, Metric.hasNoEstimate); i >= 0 {
		add(parts[i], fmt.Sprintf("one of %d", len(parts)-n))
	}
	return shown
}

// highestMean returns the greatest value of m in any variant.
func (m *Metric) highestMean() (highest float64) {
	for _, e := range m.Estimates {
		if e != nil {
			highest = max(highest, e.Mean)
		}
	}
	return highest
}
