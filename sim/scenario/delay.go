package scenario

import (
	"cmp"
	"time"

	"hearsay/sim"
	"hearsay/sim/internal/geo"
)

// This file turns distances and round trips into the delays of messages.

// An estimate derives delays from distances.
type estimate struct {
	perMillisecond float64 // kilometers in a millisecond, one way, in fiber
	inflation      float64 // how much longer real routes are than the direct distance; 0 means geo.Inflation
	minDelay       time.Duration
	jitter         sim.Distribution
}

// path returns the delays between two places. The README of package geo has the formula.
func (g *estimate) path(a, b geo.Place) sim.Path {
	light := geo.Kilometers(a, b) / g.perMillisecond // one way, in milliseconds
	k := cmp.Or(g.inflation, geo.Inflation(a, b))
	const access = 2.5 // milliseconds that the access networks add, one way
	delay := max(access+float64(k*light), light)
	least := time.Duration(delay*thousand) * time.Microsecond
	return sim.Path{Least: max(least, g.minDelay), Jitter: g.jitter}
}

// Percentiles, as values of sim.Quantile.Below.
const (
	belowP50  = 32768
	belowP95  = 62259
	belowP99  = 64881
	belowP999 = 65470
)

// backbone returns the jitter between regions in a scenario with "noise: true", in thousandths of
// the delay. Up to the 95th percentile it follows the median pair of Azure's regions in 2026, and
// above that it follows AWS in 2013.
func backbone() sim.Distribution {
	return sim.Distribution{
		{Below: 0, Value: 0},
		{Below: belowP50, Value: 10},
		{Below: belowP95, Value: 60},
		{Below: belowP99, Value: 250},
		{Below: belowP999, Value: 1000},
		{Below: sim.Certain, Value: 3000},
	}
}

// oneWay returns the delays in one direction.
func oneWay(p geo.Percentiles) sim.Path {
	if p.P50 == p.P999 {
		return sim.Path{Least: p.P50 / 2, Jitter: constant(0)}
	}
	least := p.P50 / 2 * 98 / 100 // the fastest message takes 2% less than the median
	over := func(rtt time.Duration) int64 { return int64(max(rtt/2-least, 0) * thousand / max(least, 1)) }
	return sim.Path{Least: least, Jitter: sim.Distribution{
		{Below: 0, Value: 0},
		{Below: belowP50, Value: over(p.P50)},
		{Below: belowP99, Value: over(p.P99)},
		{Below: belowP999, Value: over(p.P999)},
		{Below: sim.Certain, Value: over(p.Most)},
	}}
}
