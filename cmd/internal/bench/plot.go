package bench

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// Plot returns an SVG plot of the latencies by percentile. Both axes are
// logarithmic, so that the tail is visible.
func (r *Result) Plot() string {
	const width, height, left, bottom = 720.0, 400.0, 60.0, 40.0
	least, most := math.Inf(1), 1.0
	for _, l := range []*Latencies{r.Gets, r.Puts} {
		if l.TotalCount() > 0 {
			least, most = min(least, float64(l.Min())), max(most, float64(l.Max()))
		}
	}
	if math.IsInf(least, 1) {
		least = 1
	}
	low, high := math.Floor(math.Log10(least)), math.Ceil(math.Log10(most*1.01))
	// The x axis shows the percentiles 0, 90, 99, 99.9 and so on at equal
	// distances, up to this many nines.
	const nines = 5.0
	x := func(percent float64) float64 {
		return left + (width-left-20)*min(-math.Log10(max(1-percent/100, 1e-9))/nines, 1)
	}
	y := func(micros float64) float64 {
		return height - bottom - (height-bottom-20)*(math.Log10(max(micros, 1))-low)/(high-low)
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %g %g" font-family="sans-serif" font-size="12">`+"\n", width, height)
	fmt.Fprintf(&b, `<title>Latency by percentile</title><rect width="%g" height="%g" fill="white"/>`+"\n", width, height)
	for _, percent := range []float64{0, 90, 99, 99.9, 99.99, 99.999} {
		fmt.Fprintf(&b, `<path d="M%.1f 20V%g" stroke="#ddd"/><text x="%.1f" y="%g" text-anchor="middle">%g %%</text>`+"\n", x(percent), height-bottom, x(percent), height-bottom+18, percent)
	}
	for power := low; power <= high; power++ {
		at := y(math.Pow(10, power))
		label := time.Duration(math.Pow(10, power)) * time.Microsecond
		fmt.Fprintf(&b, `<path d="M%g %.1fH%g" stroke="#ddd"/><text x="%g" y="%.1f" text-anchor="end">%v</text>`+"\n", left, at, width-20, left-6, at+4, label)
	}
	for i, line := range []struct {
		name, color string
		of          *Latencies
	}{{"get", "#0a6cbd", r.Gets}, {"put", "#c2410c", r.Puts}} {
		if line.of.TotalCount() == 0 {
			continue
		}
		var points []string
		for step := 0.0; step <= nines; step += 0.05 {
			percent := 100 * (1 - math.Pow(10, -step))
			points = append(points, fmt.Sprintf("%.1f,%.1f", x(percent), y(float64(line.of.ValueAtQuantile(percent)))))
		}
		fmt.Fprintf(&b, `<polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>`+"\n", strings.Join(points, " "), line.color)
		fmt.Fprintf(&b, `<text x="%g" y="%d" fill="%s">%s</text>`+"\n", left+12, 36+16*i, line.color, line.name)
	}
	b.WriteString("</svg>\n")
	return b.String()
}
