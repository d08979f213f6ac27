package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
	"golang.org/x/text/number"
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
)

// english formats numbers with thousands separators.
var english = message.NewPrinter(language.English)

func threeDigits(v float64) string {
	return english.Sprint(number.Decimal(v, number.Precision(3), number.MaxFractionDigits(3)))
}

// table returns a Markdown table with a row for each metric, and for each further baseline of it.
func table(results []result) string {
	var b strings.Builder
	b.WriteString("| Measurement | hearsay | Baseline | Its value | Ratio | Range of the ratio |\n|---|--:|---|--:|--:|--:|\n")
	for _, r := range results {
		title := r.title
		value := threeDigits(median(r.series[0].values))
		if len(r.series) == 1 {
			fmt.Fprintf(&b, "| %s | %s | | | | |\n", title, value)
		}
		for _, baseline := range r.series[1:] {
			ratio := "|" // a count of zero has none
			if ratios := r.series[0].ratios(baseline); !slices.Contains(baseline.values, 0) {
				ratio = fmt.Sprintf("%.2f | %.2f–%.2f", median(ratios), slices.Min(ratios), slices.Max(ratios))
			}
			fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", title, value, baseline.name, threeDigits(median(baseline.values)), ratio)
			title = "" // only the first row of a metric has these cells
			value = ""
		}
	}
	return b.String()
}

// save writes table.md, runs.tsv and an SVG file for each figure to dir.
func save(dir string, results []result) error {
	runs := []byte("measurement\tcontender\tround\tvalue\n")
	figures := map[*figure][]result{}
	for _, r := range results {
		for _, s := range r.series {
			for round, v := range s.values {
				runs = fmt.Appendf(runs, "%s\t%s\t%d\t%g\n", r.title, s.name, round+1, v)
			}
		}
		if r.figure != nil {
			figures[r.figure] = append(figures[r.figure], r)
		}
	}
	err := errors.Join(
		os.WriteFile(filepath.Join(dir, "table.md"), []byte(table(results)), 0o644),
		os.WriteFile(filepath.Join(dir, "runs.tsv"), runs, 0o644),
	)
	for f, points := range figures {
		err = errors.Join(err, f.save(dir, points))
	}
	return err
}

// A figure is a plot of one quantity of hearsay over a size.
type figure struct {
	file, title    string
	xLabel, yLabel string
}

// save draws the medians of the results, with bars from the lowest to the highest value.
func (f *figure) save(dir string, results []result) error {
	plot.DefaultFont = font.Font{Typeface: "Liberation", Variant: "Sans"}
	p := plot.New()
	p.Title.Text = f.title
	p.X.Label.Text = f.xLabel + " (log scale)"
	p.Y.Label.Text = f.yLabel
	p.Title.Padding = 8
	p.Add(plotter.NewGrid())

	var points plotutil.ErrorPoints
	for _, r := range results {
		values := r.series[0].values
		mid := median(values)
		points.XYs = append(points.XYs, plotter.XY{X: float64(r.x), Y: mid})
		points.YErrors = append(points.YErrors, struct{ Low, High float64 }{mid - slices.Min(values), slices.Max(values) - mid})
	}
	line, dots, err := plotter.NewLinePoints(points)
	if err != nil {
		return err
	}
	bars, err := plotter.NewYErrorBars(points)
	if err != nil {
		return err
	}
	blue := plotutil.DarkColors[2]
	line.Color = blue
	dots.Color = blue
	bars.Color = blue
	line.Width = 1.5
	p.Add(line, dots, bars)

	var ticks plot.ConstantTicks
	for _, r := range results {
		ticks = append(ticks, plot.Tick{Value: float64(r.x), Label: english.Sprint(r.x)})
	}
	const xMargin, yMargin = 1.2, 1.1 // the factors by which the axes extend beyond the points
	p.X.Scale = plot.LogScale{}
	p.X.Tick.Marker = ticks
	p.X.Min /= xMargin
	p.X.Max *= xMargin
	p.Y.Min = 0
	p.Y.Max *= yMargin
	return p.Save(5*vg.Inch, 3.2*vg.Inch, filepath.Join(dir, f.file))
}
