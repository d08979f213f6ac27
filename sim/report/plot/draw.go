package plot

import (
	"cmp"
	"image/color"
	"math"
	"slices"
	"strconv"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// The size of a figure, in points.
const (
	width, height vg.Length = 420, 270
	margin        vg.Length = 10
)

// colors starts with the colors of the report's other charts. Series also differ in their shapes,
// for readers who cannot tell the colors apart.
var (
	colors = []color.NRGBA{
		{0x0b, 0x6e, 0x6e, 0xff}, {0xd9, 0x73, 0x0d, 0xff}, {0x35, 0x66, 0xc9, 0xff}, {0xb0, 0x30, 0x8c, 0xff},
		{0x7a, 0x7f, 0x1f, 0xff}, {0x6b, 0x72, 0x80, 0xff}, {0xb7, 0x24, 0x1c, 0xff}, {0x3f, 0xa9, 0xd6, 0xff},
	}
	shapes = []draw.GlyphDrawer{draw.CircleGlyph{}, draw.BoxGlyph{}, draw.PyramidGlyph{},
		draw.RingGlyph{}, draw.SquareGlyph{}, draw.TriangleGlyph{}, draw.CrossGlyph{}}
	ink  = color.Gray{0x22}
	soft = color.Gray{0x60}
)

// dodge is the fraction of the x axis by which neighboring series are shifted apart, so that their
// error bars do not hide each other.
const dodge = 0.008

// widerFont is the room that is left for text on systems that substitute a wider font.
const widerFont = 1.15

// The values on a logarithmic axis span at least these ratios.
const logRatioX, logRatioY = 8, 50

func sans(size vg.Length) font.Font {
	return font.Font{Typeface: "Liberation", Variant: "Sans", Size: size}
}

// svg draws the figure.
func (f *figure) svg() (string, error) {
	sheet := newSheet(height)
	x := f.xAxis()
	y := f.valueAxis(x.named, logRatioY)
	series := split(f.points, f.others)
	for i, points := range series {
		var data errorPoints
		barWidth := min(0.8/float64(len(series)), 0.5)
		for _, pt := range points {
			at := x.positions[slices.Index(x.values, pt.value(f.x))]
			switch offset := float64(i) - float64(len(series)-1)/2; {
			case x.named:
				at += offset * barWidth
			case y.intervals:
				at += offset * dodge * (slices.Max(x.positions) - slices.Min(x.positions))
			}
			low, high := y.interval(pt)
			data = append(data, errorPoint{x: at, y: pt.Mean * y.factor, low: low, high: high, censored: pt.Censored})
		}
		slices.SortStableFunc(data, func(a, b errorPoint) int { return cmp.Compare(a.x, b.x) })
		if !x.named || y.log { // a bar starts at 0, which a logarithmic axis lacks
			barWidth = 0
		}
		thumbnails, err := addSeries(sheet.Plot, data, i, !x.named, barWidth)
		if err != nil {
			return "", err
		}
		sheet.legend.Add(points[0].name(f.others), thumbnails...)
	}
	y.apply(&sheet.Y)
	sheet.drawLabels(f.title, f.points[0].metric.Label, y.unit)
	if len(series) > 1 {
		sheet.drawLegend()
	}
	x.apply(&sheet.X, sheet.area.Size().X-25) // the y axis takes about 25 points
	return sheet.svg()
}

// wrap breaks a title into lines that fit a side of the figure with the given length.
func wrap(title string, style draw.TextStyle, side vg.Length) (text string) {
	for _, word := range strings.Fields(title) {
		if widerFont*style.Width(text+" "+word) > side-2*margin {
			text += "\n" + word
		} else {
			text = strings.TrimSpace(text + " " + word)
		}
	}
	return text
}

type errorPoint struct {
	x, y, low, high float64
	censored        bool // y is only a lower bound
}

// errorPoints implements plotter.XYer and plotter.YErrorer.
type errorPoints []errorPoint

func (e errorPoints) Len() int                        { return len(e) }
func (e errorPoints) XY(i int) (x, y float64)         { return e[i].x, e[i].y }
func (e errorPoints) YError(i int) (down, up float64) { return e[i].y - e[i].low, e[i].high - e[i].y }

// addSeries adds series number i to p, as dots that are either joined by a line or, unless barWidth is 0,
// stand on bars. It returns what the legend shows for the series.
func addSeries(p *plot.Plot, data errorPoints, i int, joined bool, barWidth float64) ([]plot.Thumbnailer, error) {
	line, dots, err := plotter.NewLinePoints(data)
	if err != nil {
		return nil, err
	}
	errorBars, err := plotter.NewYErrorBars(data)
	if err != nil {
		return nil, err
	}
	hue := colors[i%len(colors)]
	line.Color, line.Width = hue, 1.4
	dots.GlyphStyle = draw.GlyphStyle{Color: hue, Radius: 2.8, Shape: shapes[i%len(shapes)]}
	errorBars.Color, errorBars.Width, errorBars.CapWidth = hue, 1, 6
	thumbnails := []plot.Thumbnailer{dots}
	if joined {
		p.Add(line)
		thumbnails = []plot.Thumbnailer{line, dots}
	} else if barWidth > 0 {
		for _, d := range data {
			left, right := d.x-0.45*barWidth, d.x+0.45*barWidth
			bar, err := plotter.NewPolygon(plotter.XYs{{X: left}, {X: left, Y: d.y}, {X: right, Y: d.y}, {X: right}})
			if err != nil {
				return nil, err
			}
			bar.Color, bar.LineStyle.Width = color.NRGBA{hue.R, hue.G, hue.B, 0x55}, 0
			p.Add(bar)
			thumbnails = []plot.Thumbnailer{bar, dots}
		}
	}
	if slices.ContainsFunc(data, func(d errorPoint) bool { return d.low < d.high }) {
		p.Add(errorBars)
	}
	p.Add(dots)
	return thumbnails, markLowerBounds(p, data)
}

// markLowerBounds labels the points that would otherwise pass for measured values.
func markLowerBounds(p *plot.Plot, data errorPoints) error {
	for _, d := range data {
		if !d.censored {
			continue
		}
		label, err := plotter.NewLabels(plotter.XYLabels{XYs: plotter.XYs{{X: d.x, Y: d.y}}, Labels: []string{"or more"}})
		if err != nil {
			return err
		}
		label.TextStyle[0].Font, label.TextStyle[0].XAlign = sans(8), draw.XCenter
		label.Offset.Y = 5
		p.Add(label)
	}
	return nil
}

// An xAxis has a tick for each value of a dimension. The values include their units, as in "5ms".
type xAxis struct {
	label     string
	values    []string
	positions []float64 // of the values; their logarithms on a logarithmic axis
	named     bool      // the values are not numbers
}

func (f *figure) xAxis() xAxis {
	x := xAxis{label: f.x, values: values(f.points, f.x)}
	x.positions = scenario.Magnitudes(x.values)
	if x.positions == nil {
		x.named = true
		for i := range x.values {
			x.positions = append(x.positions, float64(i))
		}
	} else if logs := logPositions(x.positions); logs != nil {
		if slices.Contains(x.positions, 0) {
			x.label += " (log scale above 0)"
		} else {
			x.label += " (log scale)"
		}
		x.positions = logs
	}
	return x
}

// logPositions returns the positions of numbers on a logarithmic axis, or nil if a linear axis suits them
// better. Zero lies one average step before the smallest positive number.
func logPositions(numbers []float64) (logs []float64) {
	positive := slices.DeleteFunc(slices.Clone(numbers), func(v float64) bool { return v <= 0 })
	if len(positive) < 3 || slices.Min(numbers) < 0 || slices.Max(positive) < logRatioX*slices.Min(positive) {
		return nil
	}
	first, last := math.Log(slices.Min(positive)), math.Log(slices.Max(positive))
	zero := first - (last-first)/float64(len(positive)-1)
	for _, v := range numbers {
		logs = append(logs, max(math.Log(v), zero))
	}
	if narrowestGap(logs) <= narrowestGap(numbers) {
		return nil
	}
	return logs
}

// narrowestGap returns the least distance between two positions, as a fraction of their range.
func narrowestGap(positions []float64) float64 {
	sorted, gap := slices.Sorted(slices.Values(positions)), math.Inf(1)
	for i, next := range sorted[1:] {
		gap = min(gap, next-sorted[i])
	}
	return gap / (sorted[len(sorted)-1] - sorted[0])
}

// apply sets up a, which has about the given length. Numbers that would overlap lose their labels, and
// names that would overlap are slanted.
func (x xAxis) apply(a *plot.Axis, length vg.Length) {
	a.Label.Text = x.label
	var ticks []plot.Tick
	for i, value := range x.values {
		ticks = append(ticks, plot.Tick{Value: x.positions[i], Label: value})
	}
	slices.SortStableFunc(ticks, func(a, b plot.Tick) int { return cmp.Compare(a.Value, b.Value) })
	a.Tick.Marker = plot.ConstantTicks(ticks)
	if x.named {
		a.Min, a.Max = -0.5, float64(len(x.values))-0.5
	}
	end := vg.Length(math.Inf(-1)) // of the previous label
	for i, t := range ticks {
		at, half := length*vg.Length(a.Norm(t.Value)), widerFont*a.Tick.Label.Width(t.Label)/2+2
		switch {
		case at-half >= end:
			end = at + half
		case x.named:
			a.Tick.Label.Rotation, a.Tick.Label.XAlign, a.Tick.Label.YAlign = math.Pi/4, draw.XRight, draw.YCenter
		default:
			ticks[i].Label = ""
		}
	}
}

// A valueAxis converts estimates to the unit in which they are drawn.
type valueAxis struct {
	unit                         string // with remarks, such as "log scale"
	factor                       float64
	floor                        float64 // error bars are cut off at this value
	log, startsAtZero, intervals bool
}

// valueAxis returns an axis that is logarithmic if the values span at least logRatio.
func (f *figure) valueAxis(bars bool, logRatio float64) valueAxis {
	least, most, intervals := math.Inf(1), 0.0, false
	for _, p := range f.points {
		least, most, intervals = min(least, p.Mean), max(most, p.Mean), intervals || p.Interval != nil
	}
	y := valueAxis{startsAtZero: true, intervals: intervals}
	y.unit, y.factor = report.Scale(most, f.unit)
	y.unit = cmp.Or(map[string]string{"s": "seconds", "ms": "milliseconds", "%": "percent", "B": "bytes", "": "number"}[y.unit], y.unit)
	var remarks []string
	if intervals {
		remarks = append(remarks, "mean, 95 % interval")
	}
	switch {
	case least > 0 && most >= logRatio*least:
		y.log, y.startsAtZero, y.floor = true, false, least*y.factor/2
		remarks = append(remarks, "log scale")
	case !bars && f.unit == "share" && least > 0.8 && least < most: // such as an availability
		y.startsAtZero = false
	}
	if remarks != nil {
		y.unit += " (" + strings.Join(remarks, "; ") + ")"
	}
	return y
}

// interval returns the ends of a point's error bar.
func (y valueAxis) interval(p point) (low, high float64) {
	if p.Interval == nil {
		return p.Mean * y.factor, p.Mean * y.factor
	}
	return max(p.Interval.Low*y.factor, y.floor), p.Interval.High * y.factor
}

// apply sets up a, after all data has been added to its plot. The range ends at round numbers.
func (y valueAxis) apply(a *plot.Axis) {
	var ticks []plot.Tick
	add := func(v float64) {
		rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 12, 64), 64) // removes the error of 3*0.1
		ticks = append(ticks, plot.Tick{Value: rounded, Label: strconv.FormatFloat(rounded, 'f', -1, 64) + " "})
	}
	if y.startsAtZero {
		a.Min = 0
	}
	if a.Max == a.Min {
		a.Max++
	}
	switch {
	case y.log && a.Max < logRatioY*a.Min: // powers of ten would be too few
		a.Scale = plot.LogScale{}
		v := 1 / roundStep(1/a.Min) // rounds down
		for ; v < a.Max; v = roundStep(1.5 * v) {
			add(v)
		}
		add(v)
	case y.log:
		a.Scale = plot.LogScale{}
		for exponent := math.Floor(math.Log10(a.Min)); exponent <= math.Ceil(math.Log10(a.Max)); exponent++ {
			add(math.Pow(10, exponent))
		}
	default:
		step := roundStep((a.Max - a.Min) / 6)
		for i := math.Floor(a.Min / step); i <= math.Ceil(a.Max/step); i++ {
			add(i * step)
		}
	}
	a.Min, a.Max = min(a.Min, ticks[0].Value), max(a.Max, ticks[len(ticks)-1].Value)
	a.Tick.Marker = plot.ConstantTicks(ticks)
}

// roundStep returns the smallest of 1, 2 and 5 times a power of ten that is not below least.
func roundStep(least float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(least)))
	for _, digit := range []float64{1, 2, 5} {
		if digit*power >= least {
			return digit * power
		}
	}
	return 10 * power
}
