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
	yAxisWidth    vg.Length = 25 // roughly
)

// colors starts with the colors of the report's other charts. Series also differ in their shapes,
// for readers who cannot tell the colors apart.
var (
	colors = []color.NRGBA{
		{R: 0x0b, G: 0x6e, B: 0x6e, A: 0xff}, // teal
		{R: 0xd9, G: 0x73, B: 0x0d, A: 0xff}, // orange
		{R: 0x35, G: 0x66, B: 0xc9, A: 0xff}, // blue
		{R: 0xb0, G: 0x30, B: 0x8c, A: 0xff}, // magenta
		{R: 0x7a, G: 0x7f, B: 0x1f, A: 0xff}, // olive
		{R: 0x6b, G: 0x72, B: 0x80, A: 0xff}, // gray
		{R: 0xb7, G: 0x24, B: 0x1c, A: 0xff}, // red
		{R: 0x3f, G: 0xa9, B: 0xd6, A: 0xff}, // light blue
	}
	shapes = []draw.GlyphDrawer{
		draw.CircleGlyph{}, draw.BoxGlyph{}, draw.PyramidGlyph{},
		draw.RingGlyph{}, draw.SquareGlyph{}, draw.TriangleGlyph{}, draw.CrossGlyph{},
	}
	ink  = color.Gray{Y: 0x22}
	soft = color.Gray{Y: 0x60}
)

// The sizes of the marks of a series, in points.
const (
	seriesWidth vg.Length = 1.4
	glyphRadius vg.Length = 2.8
)

// The widths of bars, as fractions of the distance between two ticks.
const (
	barGroupWidth = 0.8 // of all series together
	maxBarWidth   = 0.5
)

// dodge is the fraction of the x axis by which neighboring series are shifted apart, so that their
// error bars do not hide each other.
const dodge = 0.008

// widerFont is the room that is left for text on systems that substitute a wider font.
const widerFont = 1.15

// The values on a logarithmic axis span at least these ratios.
const (
	logRatioX        = 8
	logRatioY        = 50
	neverLogarithmic = math.MaxFloat64
)

// maxLabeledBars is the number of bars that have room for their values.
const maxLabeledBars = 6

func sans(size vg.Length) font.Font {
	return font.Font{Typeface: "Liberation", Variant: "Sans", Size: size}
}

// svg draws the figure, which belongs to s.
func (f *figure) svg(s *report.Summary) (string, error) {
	if f.x == "" {
		return f.overTime(s)
	}
	sheet := newSheet(height)
	x := f.xAxis(s.Units[f.x])
	series := split(f.points, f.others)
	bars := x.named && !f.curve
	labeled := x.named && len(f.points) <= maxLabeledBars
	logRatio := float64(logRatioY)
	if labeled {
		logRatio = neverLogarithmic // the labels show the small values
	}
	y := f.valueAxis(bars, logRatio)

	var expected limits
	for i, points := range series {
		var data errorPoints
		barWidth := min(barGroupWidth/float64(len(series)), maxBarWidth)
		fromMiddle := float64(i) - float64(len(series)-1)/2 // in series
		var shift float64
		switch {
		case bars:
			shift = fromMiddle * barWidth
		case y.intervals:
			shift = fromMiddle * dodge * (slices.Max(x.positions) - slices.Min(x.positions))
		}
		for _, pt := range points {
			at := x.positions[slices.Index(x.values, pt.value(f.x))] + shift
			low, high := y.interval(pt)
			label := pt.label(labeled)
			if pt.Censored && !labeled && len(series) > 1 {
				label = ">" // the words of neighboring series would overlap
			}
			data = append(data, errorPoint{x: at, y: pt.Mean * y.factor, low: low, high: high, label: label})
			expected.add(pt, y, at, at)
		}
		slices.SortStableFunc(data, func(a, b errorPoint) int { return cmp.Compare(a.x, b.x) })
		if !bars || y.log { // a bar starts at 0, which a logarithmic axis lacks
			barWidth = 0
		}
		thumbnails, err := addSeries(sheet.Plot, data, i, !bars, barWidth)
		if err != nil {
			return "", err
		}
		if len(series) > 1 {
			sheet.addToLegend(points[0].name(f.others), thumbnails...)
		}
	}

	expected.addTo(sheet)
	y.apply(&sheet.Y)
	sheet.drawLabels(f.title, y.unit)
	x.apply(&sheet.X, sheet.area.Size().X-yAxisWidth)
	return sheet.svg()
}

// wrap breaks a title into lines that fit a side of the figure with the given length.
func wrap(title string, style draw.TextStyle, side vg.Length) (text string) {
	// A wider font extends only the right end of a centered line, so both ends need the extra room.
	const allowance = 2*widerFont - 1
	for _, word := range strings.Fields(title) {
		if allowance*style.Width(text+" "+word) > side {
			text += "\n" + word
		} else {
			text = strings.TrimSpace(text + " " + word)
		}
	}
	return text
}

// An errorPoint is a point whose error bar reaches from low to high.
type errorPoint struct {
	x, y, low, high float64
	label           string // drawn above the point, unless it is empty
}

// errorPoints implements plotter.XYer.
type errorPoints []errorPoint

func (e errorPoints) Len() int                { return len(e) }
func (e errorPoints) XY(i int) (x, y float64) { return e[i].x, e[i].y }

// addSeries adds series number i to p, as dots that are either joined by a line or, unless barWidth
// is 0, stand on bars. It returns what the legend shows for the series.
func addSeries(p *plot.Plot, data errorPoints, i int, joined bool, barWidth float64) ([]plot.Thumbnailer, error) {
	line, dots, err := plotter.NewLinePoints(data)
	if err != nil {
		return nil, err
	}
	hue := colors[i%len(colors)]
	line.Color = hue
	line.Width = seriesWidth
	dots.GlyphStyle = draw.GlyphStyle{Color: hue, Radius: glyphRadius, Shape: shapes[i%len(shapes)]}
	thumbnails := []plot.Thumbnailer{dots}
	if joined {
		p.Add(line)
		thumbnails = []plot.Thumbnailer{line, dots}
	} else if barWidth > 0 {
		for _, d := range data {
			const reach = 0.45 // leaves a gap between neighboring bars
			left, right := d.x-reach*barWidth, d.x+reach*barWidth
			bar, err := plotter.NewPolygon(plotter.XYs{{X: left}, {X: left, Y: d.y}, {X: right, Y: d.y}, {X: right}})
			if err != nil {
				return nil, err
			}
			bar.Color = color.NRGBA{R: hue.R, G: hue.G, B: hue.B, A: 0x55}
			bar.LineStyle.Width = 0
			p.Add(bar)
			thumbnails = []plot.Thumbnailer{bar, dots}
		}
	}
	for _, d := range data {
		if d.low < d.high {
			p.Add(errorBar{low: plotter.XY{X: d.x, Y: d.low}, high: plotter.XY{X: d.x, Y: d.high}, color: hue, capWidth: 6})
		}
	}
	p.Add(dots)
	return thumbnails, addLabels(p, data)
}

// label returns the text above a point. A lower bound always has one, because it would otherwise
// pass for a measured value.
func (p point) label(withValue bool) string {
	var words []string
	if withValue {
		words = append(words, report.FormatMeasurement(scenario.Measurement{Value: p.Mean, Unit: p.metric.Unit, Of: 1}))
	}
	if p.Censored {
		words = append(words, "or more")
	}
	return strings.Join(words, " ")
}

func addLabels(p *plot.Plot, data errorPoints) error {
	for _, d := range data {
		if d.label == "" {
			continue
		}
		label, err := plotter.NewLabels(plotter.XYLabels{XYs: plotter.XYs{{X: d.x, Y: d.high}}, Labels: []string{d.label}})
		if err != nil {
			return err
		}
		label.TextStyle[0].Font = sans(8)
		label.TextStyle[0].XAlign = draw.XCenter
		label.Offset.Y = 5
		p.Add(label)
	}
	return nil
}

// An xAxis has a tick for each value of a dimension.
type xAxis struct {
	label     string
	values    []string  // as in the scenario, such as "5ms"
	ticks     []string  // the same without the unit, if that is in the label
	positions []float64 // of the values; their logarithms on a logarithmic axis
	named     bool      // the values are not numbers
}

// xAxis returns the x axis of f. plainUnit is the unit of those values that have no suffix.
func (f *figure) xAxis(plainUnit string) xAxis {
	x := xAxis{label: strings.ReplaceAll(f.x, "_", " "), values: values(f.points, f.x)}
	x.ticks = x.values
	x.positions, _ = scenario.Magnitudes(x.values)
	if x.positions == nil {
		x.named = true
		if len(x.values) > scenario.MaxListedParts {
			x.sortByValue(f)
		}
		for i := range x.values {
			x.positions = append(x.positions, float64(i))
		}
		return x
	}
	var remarks []string
	if numbers, unit := cutUnit(x.values, plainUnit); unit != "" {
		x.ticks = numbers
		remarks = append(remarks, unit)
	}
	if logs := logPositions(x.positions); logs != nil {
		if slices.Contains(x.positions, 0) {
			remarks = append(remarks, "log scale above 0")
		} else {
			remarks = append(remarks, "log scale")
		}
		x.positions = logs
	}
	x.label = withRemarks(x.label, remarks)
	return x
}

// sortByValue orders many names by their highest estimates, and labels only the two ends.
func (x *xAxis) sortByValue(f *figure) {
	highest := map[string]float64{}
	for _, p := range f.points {
		highest[p.value(f.x)] = max(highest[p.value(f.x)], p.Mean)
	}
	slices.SortStableFunc(x.values, func(a, b string) int { return cmp.Compare(highest[a], highest[b]) })
	x.ticks = slices.Clone(x.values)
	clear(x.ticks[1 : len(x.ticks)-1])
	x.label = withRemarks(x.label, []string{strconv.Itoa(len(x.values)) + ", sorted by value"})
}

// cutUnit returns values without their suffix, and the name of the unit that the suffix stands for.
// If the suffixes differ, as in 500ms and 2s, the name is empty.
func cutUnit(values []string, plainUnit string) (numbers []string, unit string) {
	suffixOf := func(value string) string { return strings.TrimLeft(value, "+-.0123456789") }
	suffix := suffixOf(values[0])
	for _, value := range values {
		if suffixOf(value) != suffix {
			return nil, ""
		}
		numbers = append(numbers, strings.TrimSuffix(value, suffix))
	}
	return numbers, unitName(cmp.Or(suffix, plainUnit))
}

// unitName spells out the symbol of a unit.
func unitName(symbol string) string {
	names := map[string]string{
		"h": "hours", "m": "minutes", "s": "seconds", "ms": "milliseconds", "us": "microseconds",
		"%": "percent", "B": "bytes", "/s": "per second", "Kbit": "kbit/s", "kbit": "kbit/s", "Mbit": "Mbit/s", "Gbit": "Gbit/s",
	}
	return cmp.Or(names[symbol], symbol)
}

func withRemarks(label string, remarks []string) string {
	if remarks == nil {
		return label
	}
	return label + " (" + strings.Join(remarks, "; ") + ")"
}

// logPositions returns the positions of numbers on a logarithmic axis, or nil if a linear axis
// suits them better. Zero lies one average step before the smallest positive number.
func logPositions(numbers []float64) (logs []float64) {
	positive := slices.DeleteFunc(slices.Clone(numbers), func(v float64) bool { return v <= 0 })
	if len(positive) < 3 || slices.Min(numbers) < 0 || slices.Max(positive) < logRatioX*slices.Min(positive) {
		return nil
	}
	first := math.Log(slices.Min(positive))
	last := math.Log(slices.Max(positive))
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
	sorted := slices.Sorted(slices.Values(positions))
	gap := math.Inf(1)
	for i, next := range sorted[1:] {
		gap = min(gap, next-sorted[i])
	}
	return gap / (sorted[len(sorted)-1] - sorted[0])
}

// apply sets up a, which has about the given length. Numbers that would overlap lose their labels,
// and names that would overlap are slanted.
func (x xAxis) apply(a *plot.Axis, length vg.Length) {
	a.Label.Text = x.label
	var ticks []plot.Tick
	for i, value := range x.ticks {
		if value != "" || !x.named {
			ticks = append(ticks, plot.Tick{Value: x.positions[i], Label: value})
		}
	}
	slices.SortStableFunc(ticks, func(a, b plot.Tick) int { return cmp.Compare(a.Value, b.Value) })
	a.Tick.Marker = plot.ConstantTicks(ticks)
	if x.named {
		a.Min, a.Max = -0.5, float64(len(x.values))-0.5
	}

	end := vg.Length(math.Inf(-1)) // of the previous label
	for i, t := range ticks {
		at := length * vg.Length(a.Norm(t.Value))
		half := widerFont*a.Tick.Label.Width(t.Label)/2 + 2
		switch {
		case at-half >= end:
			end = at + half
		case x.named:
			a.Tick.Label.Rotation = math.Pi / 4
			a.Tick.Label.XAlign = draw.XRight
			a.Tick.Label.YAlign = draw.YCenter
		default:
			ticks[i].Label = ""
		}
	}
}

// A valueAxis converts estimates to the unit in which they are drawn.
type valueAxis struct {
	unit                         string // with remarks, such as "log scale"
	factor                       float64
	floor                        float64 // an error bar that reaches below this value runs off the axis
	runsOff                      bool    // some error bar does
	log, startsAtZero, intervals bool
}

// nearlyAll is the share above which an axis no longer starts at zero.
const nearlyAll = 0.8

// The greatest numbers of steps between the ticks of a linear axis, before its ends are rounded.
const (
	valueSteps = 6
	timeSteps  = 8
)

// valueAxis returns an axis that is logarithmic if the values span at least logRatio.
func (f *figure) valueAxis(bars bool, logRatio float64) valueAxis {
	least := math.Inf(1)
	most := 0.0
	intervals := false
	for _, p := range f.points {
		least = min(least, p.Mean)
		most = max(most, p.Mean)
		intervals = intervals || p.Interval != nil
	}
	y := valueAxis{startsAtZero: true, intervals: intervals}
	y.unit, y.factor = report.Scale(most, f.unit)
	y.unit = cmp.Or(unitName(y.unit), "number")

	var remarks []string
	if intervals {
		remarks = append(remarks, "mean, 95 % interval")
	}
	switch {
	case least > 0 && most >= logRatio*least:
		y.log = true
		y.startsAtZero = false
		y.floor = least * y.factor / 2
		y.runsOff = slices.ContainsFunc(f.points, func(p point) bool { return p.Interval != nil && p.Interval.Low < least/2 })
		remarks = append(remarks, "log scale")
	case !bars && f.unit == "share" && least > nearlyAll && least < most: // such as an availability
		y.startsAtZero = false
	}
	y.unit = withRemarks(y.unit, remarks)
	return y
}

// interval returns the ends of a point's error bar. The low end may be offAxis.
func (y valueAxis) interval(p point) (low, high float64) {
	if p.Interval == nil {
		return p.Mean * y.factor, p.Mean * y.factor
	}
	if p.Interval.Low*y.factor < y.floor {
		return offAxis, p.Interval.High * y.factor
	}
	return p.Interval.Low * y.factor, p.Interval.High * y.factor
}

// apply sets up a, after all data has been added to its plot. The range ends at round numbers.
func (y valueAxis) apply(a *plot.Axis) {
	var ticks []plot.Tick
	add := func(v float64) { ticks = append(ticks, tick(v)) }
	if y.startsAtZero {
		a.Min = 0
	}
	if y.runsOff {
		a.Min = min(a.Min, y.floor)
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
		step := roundStep((a.Max - a.Min) / valueSteps)
		for i := math.Floor(a.Min / step); i <= math.Ceil(a.Max/step); i++ {
			add(i * step)
		}
	}
	for i := range ticks {
		ticks[i].Label += " " // a gap before the mark
	}
	a.Min = min(a.Min, ticks[0].Value)
	a.Max = max(a.Max, ticks[len(ticks)-1].Value)
	a.Tick.Marker = plot.ConstantTicks(ticks)
}

func tick(v float64) plot.Tick {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 12, 64), 64) // removes the error of 3*0.1
	return plot.Tick{Value: rounded, Label: strconv.FormatFloat(rounded, 'f', -1, 64)}
}

// evenTicks returns ticks at round numbers between least and most.
func evenTicks(least, most float64) (ticks []plot.Tick) {
	step := roundStep((most - least) / timeSteps)
	for i := math.Ceil(least / step); i <= math.Floor(most/step); i++ {
		ticks = append(ticks, tick(i*step))
	}
	return ticks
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
