package plot

import (
	"math"
	"slices"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"hearsay/sim/report"
)

// A tradeoff is a plot of speed against cost, with a dot for each variant.
type tradeoff struct {
	cost, time figure // with the same variants in the same order
}

const (
	tradeoffTitle            = "Speed against cost"
	tradeoffHeight vg.Length = 330
)

// maxDots is the number of names that a tradeoff has room for.
const maxDots = 14

// newTradeoff returns the plot of the first metric that is a time against the first one in bytes.
// It leaves out the variants that lack either value or have only a lower bound, and returns nil
// unless at least two remain.
func newTradeoff(s *report.Summary) *tradeoff {
	cost := slices.IndexFunc(s.Metrics, func(m report.Metric) bool { return m.Unit == "B" })
	time := slices.IndexFunc(s.Metrics, func(m report.Metric) bool { return m.Unit == "s" })
	if cost < 0 || time < 0 {
		return nil
	}
	t := &tradeoff{cost: figure{unit: "B"}, time: figure{unit: "s"}}
	for i, v := range s.Variants {
		x := point{Estimate: s.Metrics[cost].Estimates[i], metric: &s.Metrics[cost], variant: i, at: v.Settings}
		y := point{Estimate: s.Metrics[time].Estimates[i], metric: &s.Metrics[time], variant: i, at: v.Settings}
		if x.Estimate != nil && y.Estimate != nil && !x.Censored && !y.Censored {
			t.cost.points = append(t.cost.points, x)
			t.time.points = append(t.time.points, y)
		}
	}
	if n := len(t.time.points); n < 2 || n > maxDots {
		return nil
	}
	return t
}

func (t *tradeoff) metrics() []report.Metric {
	return slices.Concat(t.cost.metrics(), t.time.metrics())
}

func (t *tradeoff) svg() (string, error) {
	sheet := newSheet(tradeoffHeight)
	x := t.cost.valueAxis(false, logRatioX)
	y := t.time.valueAxis(false, logRatioY)
	var dots namedDots
	for i, time := range t.time.points {
		cost := t.cost.points[i]
		dot := namedDot{x: cost.Mean * x.factor, y: time.Mean * y.factor, name: strings.Join(time.at.Values(), ", ")}
		dots = append(dots, dot)
		pale := colors[i%len(colors)]
		pale.A = 0x48 // names must stay readable on top of the intervals
		low, high := y.interval(time)
		left, right := x.interval(cost)
		sheet.Add(errorBar{low: plotter.XY{X: left, Y: dot.y}, high: plotter.XY{X: right, Y: dot.y}, color: pale})
		sheet.Add(errorBar{low: plotter.XY{X: dot.x, Y: low}, high: plotter.XY{X: dot.x, Y: high}, color: pale})
	}
	sheet.Add(dots)
	x.apply(&sheet.X)
	y.apply(&sheet.Y)
	sheet.X.Label.Text = wrap(t.cost.points[0].metric.Title()+", "+x.unit, sheet.X.Label.TextStyle, width-6*margin)
	sheet.drawLabels(tradeoffTitle, t.time.points[0].metric.Title(), y.unit)
	return sheet.svg()
}

type namedDot struct {
	x, y float64
	name string
}

// namedDots implements plot.Plotter. Each dot is a ring, which hides no other dot, with a line to
// its name.
type namedDots []namedDot

const (
	dotRadius vg.Length = 3
	nameGap   vg.Length = 9 // between the center of a dot and its name
)

func (dots namedDots) Plot(c draw.Canvas, p *plot.Plot) {
	toX, toY := p.Transforms(&c)
	var centers []vg.Point
	var taken []vg.Rectangle
	for _, dot := range dots {
		center := vg.Point{X: toX(dot.x), Y: toY(dot.y)}
		corner := vg.Point{X: dotRadius, Y: dotRadius}
		centers = append(centers, center)
		taken = append(taken, vg.Rectangle{Min: center.Sub(corner), Max: center.Add(corner)})
	}
	for i, center := range centers {
		name := dots[i].name
		hue := colors[i%len(colors)]
		style := draw.TextStyle{Color: hue, Font: sans(9), YAlign: draw.YCenter, Handler: p.TextHandler}
		box := placeName(center, vg.Point{X: widerFont * style.Width(name), Y: style.Height(name) + 2}, c.Rectangle, taken)
		taken = append(taken, box)
		anchor := vg.Point{X: box.Min.X, Y: (box.Min.Y + box.Max.Y) / 2}
		if anchor.X < center.X {
			anchor.X = box.Max.X
			style.XAlign = draw.XRight
		}
		c.FillText(style, anchor, name)
		lineEnd := anchor.X - (anchor.X-center.X)/5 // stops short of the name
		c.StrokeLine2(draw.LineStyle{Color: hue, Width: 0.5}, center.X, center.Y, lineEnd, anchor.Y)

		var ring vg.Path
		ring.Move(center.Add(vg.Point{X: dotRadius}))
		ring.Arc(center, dotRadius, 0, 2*math.Pi)
		c.SetLineStyle(draw.LineStyle{Color: hue, Width: seriesWidth})
		c.Stroke(ring)
	}
}

// placeName returns the box of the given size that is closest to dot, lies in area and overlaps
// none of taken. If there is no such box, it returns the one to the right of dot.
func placeName(dot, size vg.Point, area vg.Rectangle, taken []vg.Rectangle) vg.Rectangle {
	boxAt := func(right vg.Length, linesUp int) vg.Rectangle {
		corner := dot.Add(vg.Point{X: right, Y: (vg.Length(linesUp) - 0.5) * size.Y})
		return vg.Rectangle{Min: corner, Max: corner.Add(size)}
	}
	left := -nameGap - size.X
	for lines := range 2 * maxDots {
		candidates := []vg.Rectangle{boxAt(nameGap, lines), boxAt(left, lines), boxAt(nameGap, -lines), boxAt(left, -lines)}
		for _, box := range candidates {
			if contains(area, box) && !slices.ContainsFunc(taken, func(other vg.Rectangle) bool { return overlap(box, other) }) {
				return box
			}
		}
	}
	return boxAt(nameGap, 0)
}

func contains(outer, inner vg.Rectangle) bool {
	return outer.Min.X <= inner.Min.X && inner.Max.X <= outer.Max.X && outer.Min.Y <= inner.Min.Y && inner.Max.Y <= outer.Max.Y
}

func overlap(a, b vg.Rectangle) bool {
	return a.Min.X < b.Max.X && b.Min.X < a.Max.X && a.Min.Y < b.Max.Y && b.Min.Y < a.Max.Y
}
