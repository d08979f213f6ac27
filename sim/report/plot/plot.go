// Package plot draws the metrics of a report's summary over the parameters that its scenario
// varies, as SVG images with error bars.
//
// A figure has the metrics with one label. Its dimensions are the varied parameters, followed by
// the parts of the metric, such as regions or quantiles. The first dimension whose values are
// numbers becomes the x axis, and the estimates are then joined by lines. If there is none, the
// first dimension is used, and the estimates are bars. The other dimensions become series, or
// separate figures if there would be too many series.
//
// The x axis is logarithmic if that spreads its values more evenly, as for 8, 16, 32 and 64. The y
// axis is logarithmic if the estimates span decades, unless it has a few bars, which are labeled
// with their values.
//
// A metric that is measured over time has the time on its x axis, and all of its dimensions form
// series; see overTime.
//
// The curves of a summary always have their times or quantiles on the x axis, and a line for each
// variant.
//
// A scenario that measures both a time and bytes also gets a plot of one against the other; see
// tradeoff.
package plot

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// maxFigures limits the size of a report. The tables have the metrics that get no figure.
const maxFigures = 32

// All returns the plots of a summary. A metric that has only one value gets none.
func All(s *report.Summary) ([]report.Plot, error) {
	metrics := s.Metrics
	if len(metrics) == 0 && len(s.OverTime) == 0 {
		metrics = s.Others
	}
	asked := layOutAll(s, slices.Concat(s.OverTime, metrics), false)
	curves := slices.DeleteFunc(layOutAll(s, s.Curves, true), (*figure).isZeroTime)
	var plots []report.Plot
	for _, f := range slices.Concat(asked, curves) {
		svg, err := f.svg(s)
		if err != nil {
			return nil, fmt.Errorf("plot %q: %w", f.title, err)
		}
		name := fileName(f.title)
		if f.curve {
			name = "curve-" + name
		}
		if slices.ContainsFunc(plots, func(p report.Plot) bool { return p.Name == name }) {
			name += fmt.Sprintf("-%d", len(plots)+1)
		}
		csv := string(s.Table(f.metrics()).CSV())
		plots = append(plots, report.Plot{Name: name, Title: f.title, SVG: svg, CSV: csv, Curve: f.curve})
	}

	if t := newTradeoff(s); t != nil {
		svg, err := t.svg()
		if err != nil {
			return nil, fmt.Errorf("plot %q: %w", tradeoffTitle, err)
		}
		csv := string(s.Table(t.metrics()).CSV())
		plots = append(plots, report.Plot{Name: fileName(tradeoffTitle), Title: tradeoffTitle, SVG: svg, CSV: csv})
	}
	return plots, nil
}

var notInFileName = regexp.MustCompile(`[^\pL\pN]+`)

func fileName(title string) string {
	const maxLength = 100
	name := strings.ToLower(strings.ReplaceAll(title, "'", ""))
	name = notInFileName.ReplaceAllString(name, "-")
	return strings.Trim(strings.ToValidUTF8(name[:min(len(name), maxLength)], ""), "-")
}

// A point is the estimate of a metric in one variant.
type point struct {
	*report.Estimate
	metric  *report.Metric
	variant int
	at      scenario.Variant // the point's value in each dimension
}

// coordinates returns point.at. A parameter that has the name of a part, such as quantile, stays a
// dimension of its own.
func coordinates(parameters, part scenario.Variant) scenario.Variant {
	at := slices.Concat(parameters, part)
	for i, parameter := range parameters {
		if slices.ContainsFunc(part, func(s scenario.Setting) bool { return s.Name == parameter.Name }) {
			at[i].Name = "vary." + parameter.Name
		}
	}
	return at
}

// value returns the point's value in a dimension.
func (p point) value(dimension string) string {
	if i := slices.IndexFunc(p.at, func(s scenario.Setting) bool { return s.Name == dimension }); i >= 0 {
		return p.at[i].Value
	}
	return ""
}

// name describes the point's place in the given dimensions, as in "bookmark = read-your-writes,
// p99".
func (p point) name(dimensions []string) string {
	var words []string
	for _, d := range dimensions {
		if slices.ContainsFunc(p.metric.Part, func(s scenario.Setting) bool { return s.Name == d }) {
			words = append(words, p.value(d)) // the value of a part explains itself
		} else {
			words = append(words, d+" = "+p.value(d))
		}
	}
	return strings.Join(words, ", ")
}

// A figure is the content of one plot.
type figure struct {
	title, unit string
	x           string   // the dimension on the x axis, or empty for the time
	others      []string // the dimensions that form the series
	points      []point
	curve       bool // see report.Plot
}

// isZeroTime reports whether f shows times that are all 0, as the latency of simulated reads
// usually is.
func (f *figure) isZeroTime() bool {
	return f.unit == "s" && !slices.ContainsFunc(f.points, func(p point) bool { return p.Mean != 0 })
}

// layOutAll returns the first maxFigures figures of some metrics of s. curve says whether these are
// s.Curves.
func layOutAll(s *report.Summary, metrics []report.Metric, curve bool) (figures []*figure) {
	for _, same := range groupBy(metrics, func(m report.Metric) string { return m.Label }) {
		figures = append(figures, layOut(s, same, curve)...)
	}
	return figures[:min(len(figures), maxFigures)]
}

// layOut returns the figures for metrics that have the same label.
func layOut(s *report.Summary, metrics []report.Metric, curve bool) (figures []*figure) {
	var points []point
	var dimensions []string
	for i := range metrics {
		for variant, e := range metrics[i].Estimates {
			if e == nil {
				continue
			}
			at := coordinates(s.Variants[variant].Settings, metrics[i].Part)
			p := point{Estimate: e, metric: &metrics[i], variant: variant, at: at}
			points = append(points, p)
			for _, setting := range p.at {
				if !slices.Contains(dimensions, setting.Name) {
					dimensions = append(dimensions, setting.Name)
				}
			}
		}
	}
	dimensions = slices.DeleteFunc(dimensions, func(d string) bool { return len(values(points, d)) < 2 })

	x := ""
	rest := dimensions
	switch {
	case len(points) > 0 && !metrics[0].Period.IsZero(): // the time is on the x axis
	case len(dimensions) == 0:
		return nil
	case curve:
		x = metrics[0].Part[0].Name
		rest = slices.DeleteFunc(dimensions, func(d string) bool { return d == x })
	default:
		isNumeric := func(d string) bool {
			sizes, _ := scenario.Magnitudes(values(points, d))
			return sizes != nil
		}
		i := max(slices.IndexFunc(dimensions, isNumeric), 0)
		x = dimensions[i]
		rest = slices.Concat(dimensions[:i], dimensions[i+1:])
	}

	n := len(rest) // the first n of the remaining dimensions form series, and the others figures
	for n > 1 && len(split(points, rest[:n])) > len(colors) {
		n--
	}
	for _, part := range split(points, rest[n:]) {
		title := strings.TrimSuffix(metrics[0].Label+", "+part[0].name(rest[n:]), ", ")
		figures = append(figures, &figure{title: title, unit: metrics[0].Unit, x: x, others: rest[:n], points: part, curve: curve})
	}
	return figures
}

// metrics returns the figure's metrics, with only the estimates that it shows.
func (f *figure) metrics() (all []report.Metric) {
	for _, same := range groupBy(f.points, func(p point) *report.Metric { return p.metric }) {
		m := *same[0].metric
		m.Estimates = make([]*report.Estimate, len(m.Estimates))
		for _, p := range same {
			m.Estimates[p.variant] = p.Estimate
		}
		all = append(all, m)
	}
	return all
}

// values returns the distinct values of a dimension.
func values(points []point, dimension string) (all []string) {
	for _, same := range split(points, []string{dimension}) {
		all = append(all, same[0].value(dimension))
	}
	return all
}

// split groups the points that agree in all of the given dimensions.
func split(points []point, dimensions []string) [][]point {
	return groupBy(points, func(p point) string { return p.name(dimensions) })
}

// groupBy groups the items with equal keys, in the order of their first appearance.
func groupBy[T any, K comparable](items []T, key func(T) K) (groups [][]T) {
	index := map[K]int{}
	for _, item := range items {
		i, known := index[key(item)]
		if !known {
			i = len(groups)
			groups = append(groups, nil)
			index[key(item)] = i
		}
		groups[i] = append(groups[i], item)
	}
	return groups
}
