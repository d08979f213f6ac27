package plot

import (
	"image/color"
	"math"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// This file has the marks that accompany the values of a plot: their intervals, and their expected
// limits.

// offAxis is a coordinate below the start of a logarithmic axis. No metric is negative.
const offAxis = -1

// project returns the position of v on the canvas, or on its edge for a coordinate that is offAxis.
func project(c draw.Canvas, p *plot.Plot, v plotter.XY) vg.Point {
	toX, toY := p.Transforms(&c)
	at := vg.Point{X: c.Min.X - p.Y.Padding, Y: c.Min.Y - p.X.Padding}
	if v.X != offAxis || !isLogarithmic(p.X) {
		at.X = toX(v.X)
	}
	if v.Y != offAxis || !isLogarithmic(p.Y) {
		at.Y = toY(v.Y)
	}
	return at
}

func isLogarithmic(a plot.Axis) bool { return a.Scale == plot.LogScale{} }

// An errorBar implements plot.Plotter and plot.DataRanger. An end that is offAxis has no cap.
type errorBar struct {
	low, high plotter.XY
	color     color.Color
	capWidth  vg.Length // only for a vertical bar
}

func (b errorBar) Plot(c draw.Canvas, p *plot.Plot) {
	style := draw.LineStyle{Color: b.color, Width: 1}
	c.StrokeLines(style, []vg.Point{project(c, p, b.low), project(c, p, b.high)})
	for _, end := range []plotter.XY{b.low, b.high} {
		if at := project(c, p, end); b.capWidth > 0 && end.Y != offAxis {
			c.StrokeLine2(style, at.X-b.capWidth/2, at.Y, at.X+b.capWidth/2, at.Y)
		}
	}
}

func (b errorBar) DataRange() (xmin, xmax, ymin, ymax float64) {
	xmin, ymin = b.low.X, b.low.Y
	if xmin == offAxis {
		xmin = b.high.X
	}
	if ymin == offAxis {
		ymin = b.high.Y
	}
	return xmin, b.high.X, ymin, b.high.Y
}

// limits implements plot.Plotter, plot.DataRanger and plot.Thumbnailer. It draws the values that a
// scenario expects.
type limits struct {
	lines  []limitLine
	points int // with or without a limit
}

type limitLine struct{ from, to, y float64 }

// limitOverhang is how far a limit extends beyond its point, unless it applies to all points.
const limitOverhang vg.Length = 12

var limitStyle = draw.LineStyle{Color: ink, Width: 1, Dashes: []vg.Length{4, 2}}

// add adds the limits of a point, which covers the x axis between from and to.
func (l *limits) add(p point, y valueAxis, from, to float64) {
	l.points++
	for _, limit := range []*float64{p.Least, p.Most} {
		if limit != nil && (*limit > 0 || !y.log) {
			l.lines = append(l.lines, limitLine{from: from, to: to, y: *limit * y.factor})
		}
	}
}

func (l *limits) addTo(s *sheet) {
	if l.lines != nil {
		s.Add(l)
		s.addToLegend("expected limit", l)
	}
}

func (l *limits) Plot(c draw.Canvas, p *plot.Plot) {
	toX, toY := p.Transforms(&c)
	for _, same := range groupBy(l.lines, func(line limitLine) float64 { return line.y }) {
		y := toY(same[0].y)
		if len(same) >= l.points {
			c.StrokeLine2(limitStyle, c.Min.X, y, c.Max.X, y)
			continue
		}
		for _, line := range slices.Compact(same) {
			left, right := toX(line.from), toX(line.to)
			if left == right {
				left = max(left-limitOverhang, c.Min.X)
				right += limitOverhang
			}
			c.StrokeLine2(limitStyle, left, y, right, y)
		}
	}
}

func (l *limits) DataRange() (xmin, xmax, ymin, ymax float64) {
	ymin, ymax = math.Inf(1), math.Inf(-1)
	for _, line := range l.lines {
		ymin = min(ymin, line.y)
		ymax = max(ymax, line.y)
	}
	return l.lines[0].from, l.lines[0].to, ymin, ymax
}

func (l *limits) Thumbnail(c *draw.Canvas) {
	c.StrokeLine2(limitStyle, c.Min.X, c.Center().Y, c.Max.X, c.Center().Y)
}
