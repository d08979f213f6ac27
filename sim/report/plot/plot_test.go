package plot

import (
	"encoding/xml"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"gonum.org/v1/plot/vg"

	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// summary returns a summary with one metric, for variants such as "a=1 b=x". Variant i has the
// estimate mean(i) ± margin, or no interval if margin is nil.
func summary(mean func(i int) float64, margin *float64, variants ...string) *report.Summary {
	s := &report.Summary{Metrics: []report.Metric{{Label: "A <metric>", Unit: "s"}}}
	for i, text := range variants {
		var v report.Variant
		for _, setting := range strings.Fields(text) {
			name, value, _ := strings.Cut(setting, "=")
			v.Settings = append(v.Settings, scenario.Setting{Name: name, Value: value})
		}
		s.Variants = append(s.Variants, v)
		e := &report.Estimate{Mean: mean(i), Seeds: 3}
		if margin != nil {
			e.Interval = &report.Interval{Low: max(e.Mean-*margin, 0), High: e.Mean + *margin}
		}
		s.Metrics[0].Estimates = append(s.Metrics[0].Estimates, e)
	}
	return s
}

// means returns a function that gives each variant one of the values.
func means(values ...float64) func(int) float64 { return func(i int) float64 { return values[i] } }

func rising(i int) float64 { return 0.01 * float64(1+i) }

// mustPlot returns the plots of s, and checks their number.
func mustPlot(t *testing.T, s *report.Summary, want int) []report.Plot {
	t.Helper()
	plots, err := All(s)
	if err != nil {
		t.Fatal(err)
	}
	if len(plots) != want {
		t.Fatalf("got %d plots, want %d", len(plots), want)
	}
	return plots
}

// drawn parses the only plot of s. It returns the x coordinate of each text's left edge, and the
// number of shapes.
func drawn(t *testing.T, s *report.Summary) (texts map[string]float64, paths int) {
	t.Helper()
	plots := mustPlot(t, s, 1)
	var svg struct {
		Paths []struct{} `xml:"g>path"`
		Texts []struct {
			X    float64 `xml:"x,attr"`
			Text string  `xml:",chardata"`
		} `xml:"g>text"`
	}
	if err := xml.Unmarshal([]byte(plots[0].SVG), &svg); err != nil {
		t.Fatalf("%v in %s", err, plots[0].SVG)
	}
	if strings.Contains(plots[0].SVG, "NaN") {
		t.Fatalf("the plot has a NaN: %s", plots[0].SVG)
	}
	texts = map[string]float64{}
	for _, text := range svg.Texts {
		texts[text.Text] = text.X
	}
	return texts, len(svg.Paths)
}

func TestXAxis(t *testing.T) {
	for values, want := range map[string]float64{ // where the second value lies between the others
		"1 2 5": 0.25, "500ms 1.00s 2.50s": 0.25, "60s 2m 5m": 0.25, "5 2 1": 0.75,
		"1ms 1.0s 1000s": 0.5, // logarithmic
		"aa bb dd":       0.5,
	} {
		v := strings.Fields(values)
		x, _ := drawn(t, summary(rising, nil, "p="+v[0], "p="+v[1], "p="+v[2]))
		if got := (x[v[1]] - x[v[0]]) / (x[v[2]] - x[v[0]]); !(want-0.03 < got && got < want+0.03) {
			t.Errorf("%s: the second value is at %.2f of the axis, want %.2f", values, got, want)
		}
	}
}

func TestLogarithmicXAxis(t *testing.T) {
	for values, label := range map[string]string{
		"8 16 32 64 128":       "n (log scale)",
		"0s 1ms 10ms 100ms 1s": "n (log scale above 0)",
		"10 40 70 100":         "n",
		"0% 2% 5% 10%":         "n (percent)",
		"1s 2s 4s 8s":          "n (seconds; log scale)",
		"-1s 1s 10s 100s":      "n (seconds)",
	} {
		var variants []string
		for _, value := range strings.Fields(values) {
			variants = append(variants, "n="+value)
		}
		requireTexts(t, summary(rising, nil, variants...), label)
	}
}

func TestPlainNumbersGetTheUnitOfTheirField(t *testing.T) {
	s := summary(rising, nil, "round_trip=10", "round_trip=20")
	s.Units = map[string]string{"round_trip": "ms"}
	requireTexts(t, s, "round trip (milliseconds)")
}

// requireTexts fails the test unless the only plot of s has all of the given texts.
func requireTexts(t *testing.T, s *report.Summary, want ...string) {
	t.Helper()
	texts, _ := drawn(t, s)
	for _, text := range want {
		if _, ok := texts[text]; !ok {
			t.Errorf("the plot lacks %q: %v", text, texts)
		}
	}
}

func TestFewBarsShowTheirValues(t *testing.T) {
	s := summary(means(0.035, 9.6), nil, "p=a", "p=b")
	s.Metrics[0].Estimates[1].Censored = true
	requireTexts(t, s, "35 ms", "9.60 s or more", "0 ")
}

func TestExpectedLimitIsDrawn(t *testing.T) {
	s := summary(rising, nil, "p=1", "p=2")
	s.Metrics[0].Estimates[0].Most = new(0.5)
	requireTexts(t, s, "expected limit", "500 ") // the axis reaches the limit
}

func TestOverTime(t *testing.T) {
	s := summary(rising, new(0.001), "mode=a", "mode=b")
	for _, from := range []float64{0, 10, 30} {
		m := s.Metrics[0]
		m.Period = scenario.Period{From: from, To: from + 10}
		s.OverTime = append(s.OverTime, m)
	}
	s.Metrics = nil
	s.Variants[1].Faults = []report.Fault{{Kind: "proc.crash", What: "on tokyo", From: 20, To: 30}}
	requireTexts(t, s, "time since the workload started (seconds)", "40", "mode = a", "mode = b", "outage on tokyo (varies)")
	if x, _ := drawn(t, s); x["outage on tokyo (varies)"] < x["20"] || x["outage on tokyo (varies)"] > x["25"] {
		t.Errorf("the name of the fault does not begin at 20 s: %v", x)
	}
}

func TestYAxisHasAUnitAndDoesNotRepeatTheTitle(t *testing.T) {
	for unit, name := range map[string]string{"": "number", "s": "milliseconds", "share": "percent", "B": "bytes"} {
		s := summary(means(0.001, 0.3), new(0.0001), "p=1", "p=2")
		s.Metrics[0].Label = "Cost"
		s.Metrics[0].Unit = unit
		svg := mustPlot(t, s, 1)[0].SVG
		if n := strings.Count(svg, ">Cost<"); n != 1 {
			t.Errorf("unit %q: the title appears %d times, want once", unit, n)
		}
		if label := name + " (mean, 95 % interval; log scale)"; !strings.Contains(svg, ">"+label+"<") {
			t.Errorf("unit %q: the plot lacks the label %q", unit, label)
		}
	}
}

func TestSeries(t *testing.T) {
	s := summary(rising, nil, "strategy=relay loss=0%", "strategy=relay loss=5%", "strategy=pull loss=0%", "strategy=pull loss=5%")
	requireTexts(t, s, "A <metric>", "loss (percent)", "5", "strategy = relay", "strategy = pull")
}

func TestErrorBars(t *testing.T) {
	_, without := drawn(t, summary(rising, nil, "p=1", "p=2"))
	if _, with := drawn(t, summary(rising, new(0.0001), "p=1", "p=2")); with < without+2*3 {
		t.Errorf("%d shapes with intervals and %d without, want a line and two caps more for each point", with, without)
	}
}

func TestErrorBarRunsOffALogarithmicAxis(t *testing.T) {
	s := summary(means(0.002, 0.3), new(0.0009), "p=1", "p=2")
	s.Metrics[0].Estimates[1].Interval.Low = 0.001
	_, capped := drawn(t, s)
	s.Metrics[0].Estimates[1].Interval.Low = 0
	if _, open := drawn(t, s); open != capped-1 {
		t.Errorf("%d shapes if an interval reaches 0, and %d otherwise, want one cap less", open, capped)
	}
}

func TestLogAxisHasFullHeight(t *testing.T) {
	svg := mustPlot(t, summary(means(0.001, 0.3), new(0.0001), "p=1", "p=2"), 1)[0].SVG
	if !strings.Contains(svg, ">milliseconds (mean, 95 % interval; log scale)<") {
		t.Fatalf("the plot lacks the label of the y axis: %s", svg)
	}
	top := regexp.MustCompile(`y="-([0-9.]+)"[^>]*>1000 <`).FindStringSubmatch(svg)
	if top == nil {
		t.Fatalf("the plot lacks the tick for 1000 ms: %s", svg)
	}
	if y, err := strconv.ParseFloat(top[1], 64); err != nil || y < 0.8*float64(height) {
		t.Errorf("the top tick is at %s of %v points, want it just below the title", top[1], height)
	}
}

func TestExtremeValues(t *testing.T) {
	for _, mean := range []func(int) float64{
		func(int) float64 { return 0 },
		func(i int) float64 { return float64(i) * 1e-9 },
		means(0.001, 100), // logarithmic, with an interval that reaches below 0
	} {
		for _, margin := range []*float64{nil, new(0.0), new(5.0)} {
			drawn(t, summary(mean, margin, "p=1", "p=2"))
			drawn(t, summary(mean, margin, "p=a", "p=b"))
			drawn(t, summary(mean, margin, "p=1s", "p=1000ms"))
		}
	}
}

func TestSingleValueHasNoPlot(t *testing.T) { mustPlot(t, summary(rising, nil, ""), 0) }

// The 12 combinations of a and b are more than there are colors, so each value of b gets its own
// plot.
func TestTooManySeriesBecomeSeveralPlots(t *testing.T) {
	var variants []string
	for b := range 3 {
		for a := range 4 {
			for x := range 2 {
				variants = append(variants, fmt.Sprintf("x=%d a=a%d b=b%d", x, a, b))
			}
		}
	}
	checkUniqueNames(t, mustPlot(t, summary(rising, nil, variants...), 3))
}

func TestNumberOfPlotsIsLimited(t *testing.T) {
	s := summary(rising, nil, "p=1", "p=2")
	for i := range maxFigures {
		label := "A metric" + strings.Repeat("!", i) // all labels give the same file name
		s.Metrics = append(s.Metrics, report.Metric{Label: label, Estimates: s.Metrics[0].Estimates})
	}
	checkUniqueNames(t, mustPlot(t, s, maxFigures))
}

func checkUniqueNames(t *testing.T, plots []report.Plot) {
	t.Helper()
	seen := map[string]bool{}
	for _, p := range plots {
		if seen[p.Name] {
			t.Errorf("several plots have the name %s", p.Name)
		}
		seen[p.Name] = true
	}
}

func TestSpeedAgainstCost(t *testing.T) {
	s := summary(rising, new(0.001), "strategy=relay", "strategy=serf", "strategy=pull")
	s.Metrics[0].Estimates[2].Censored = true
	s.Metrics = append(s.Metrics, report.Metric{Label: "Cost", Unit: "B", Estimates: s.Metrics[0].Estimates})
	both := mustPlot(t, s, 3)[2] // it follows the plot of each metric
	if both.Name != "speed-against-cost" {
		t.Fatalf("the last plot is %s, want speed-against-cost", both.Name)
	}
	if !strings.Contains(both.SVG, ">serf<") {
		t.Errorf("serf has no dot in %s", both.SVG)
	}
	if strings.Contains(both.SVG, ">pull<") {
		t.Errorf("pull has only a lower bound, but has a dot in %s", both.SVG)
	}
}

func TestNamesOfEqualDotsDoNotOverlap(t *testing.T) {
	area := vg.Rectangle{Max: vg.Point{X: 300, Y: 220}}
	var taken []vg.Rectangle
	for i := range maxDots {
		box := placeName(area.Max, vg.Point{X: 80, Y: 12}, area, taken)
		if box.Max.X > area.Max.X || box.Max.Y > area.Max.Y {
			t.Errorf("name %d is at %v, want it within %v", i, box, area)
		}
		if i > 0 && box.Max.Y > taken[i-1].Min.Y {
			t.Errorf("name %d is at %v, want it below the previous one at %v", i, box, taken[i-1])
		}
		taken = append(taken, box)
	}
}

func TestLowerBoundIsMarked(t *testing.T) {
	for _, censored := range []bool{false, true} {
		s := summary(rising, nil, "a=1", "a=2")
		s.Metrics[0].Estimates[1].Censored = censored
		texts, _ := drawn(t, s)
		if _, marked := texts["or more"]; marked != censored {
			t.Errorf("censored: %v, but marked: %v", censored, marked)
		}
	}
}

// The parameter is numeric, and has the name of the curve's own dimension.
func TestCurveHasALineForEachVariant(t *testing.T) {
	s := summary(rising, nil, "quantile=1", "quantile=2")
	for _, quantile := range []string{"p50", "max"} {
		point := s.Metrics[0]
		point.Part = scenario.Variant{{Name: "quantile", Value: quantile}}
		s.Curves = append(s.Curves, point)
	}
	s.Metrics = nil
	texts, _ := drawn(t, s)
	for _, want := range []string{"p50", "max", "vary.quantile = 1", "vary.quantile = 2"} {
		if _, found := texts[want]; !found {
			t.Errorf("%q is missing from %v", want, texts)
		}
	}
}

func TestManyNamesAreSortedByValue(t *testing.T) {
	var variants []string
	for i := range 30 {
		variants = append(variants, fmt.Sprintf("city=c%d", i))
	}
	falling := func(i int) float64 { return float64(100 - i) }
	texts, _ := drawn(t, summary(falling, nil, variants...))
	if _, labeled := texts["c15"]; labeled || texts["c29"] == 0 || texts["c29"] >= texts["c0"] {
		t.Errorf("the texts are %v, want c29 on the left, c0 on the right, and no other name", texts)
	}
}

func TestPlotIsXMLWhateverItsLabels(t *testing.T) {
	drawn(t, summary(rising, nil, "name=bell\a", "name=escape\x1b", "name=\uffff"))
}
