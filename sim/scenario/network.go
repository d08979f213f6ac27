package scenario

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"hearsay/node/wan/latency"
	"hearsay/sim"
	"hearsay/sim/internal/geo"
	"hearsay/sim/yamlfile"
)

// This file reads the field network.

// Bounds and defaults of a network.
const (
	minBandwidth  = 1000     // bytes per second
	maxBandwidth  = 1e12 / 8 // bytes per second
	defaultQueue  = 256 << 10
	maxQueue      = 1 << 30
	lightInFiber  = 199_860 // meters per millisecond
	lightInVacuum = 300_000 // meters per millisecond
	maxInflation  = 10
)

func (r *reader) network(s *networkSpec, regions []region, noise bool) (*sim.Network, sim.Links) {
	var used delaySources
	interRegion := r.interRegion(s, regions, r.jitter(s.Jitter, noise), &used)
	inside := r.intraRegion(s.IntraRegion, noise)
	n := &sim.Network{
		Loss:  r.loss(s.Loss),
		Rate:  r.number(s.Bandwidth.InterRegion, rate, 0, minBandwidth, maxBandwidth),
		Queue: r.number(s.Bandwidth.Queue, size, defaultQueue, 0, maxQueue),
	}
	for i, from := range regions {
		var paths []sim.Path
		for j, to := range regions {
			path := oneWay(inside)
			if i != j {
				path = interRegion(from, to)
			}
			if path.Least > sim.MaxDelay {
				r.fail(cmp.Or(s.Geo.Floor, s.IntraRegion, from.node),
					"network delays a message from %s to %s by %v, want at most %v", from.Code, to.Code, path.Least, sim.MaxDelay)
			}
			paths = append(paths, path)
		}
		n.Paths = append(n.Paths, paths)
	}
	r.checkNetworkEffects(s, regions, used)
	if r.choice(s.Transport, "stream", "datagram") == "datagram" {
		return n, sim.Datagrams
	}
	return n, sim.Streams
}

// delaySources says which fields of network have determined a delay between regions.
type delaySources struct{ preset, geo, jitter bool }

// checkNetworkEffects finds the fields of s that change nothing, given the others.
func (r *reader) checkNetworkEffects(s *networkSpec, regions []region, used delaySources) {
	formula := cmp.Or(s.Geo.KmPerMs, s.Geo.Inflation, s.Geo.Floor)
	if len(regions) == 1 {
		r.noEffect(cmp.Or(s.Loss, s.Bandwidth.InterRegion), "with one region: use the faults net.loss and net.bandwidth")
		r.noEffect(cmp.Or(s.Preset, formula, s.Jitter), "with one region: use intra_region")
	}
	if !hasRegionOfSeveral(regions) {
		r.noEffect(s.IntraRegion, "while each region has one node")
	}
	if s.Bandwidth.InterRegion == nil {
		r.noEffect(s.Bandwidth.Queue, "without inter_region")
	}
	if !used.preset {
		r.noEffect(s.Preset, "because matrix_rtt_ms has every pair of regions")
	}
	if !used.geo {
		r.noEffect(formula, "because preset or matrix_rtt_ms gives every delay")
	}
	if !used.jitter {
		r.noEffect(s.Jitter, "on the delays of matrix_rtt_ms and wan/aws-2013: give the matrix [p50, p99, p99.9] instead")
	}
}

func hasRegionOfSeveral(regions []region) bool {
	return slices.ContainsFunc(regions, func(r region) bool { return r.nodes > 1 })
}

// interRegion returns a function that gives the delays between two regions. It prefers the file's
// matrix to measured round trips, and those to an estimate from the distance, and records its
// choices in used.
func (r *reader) interRegion(s *networkSpec, regions []region, jitter sim.Distribution, used *delaySources) func(from, to region) sim.Path {
	matrix := r.matrix(s.Matrix, regions)
	preset := r.choice(s.Preset, "", "wan/aws", "wan/aws-2013")
	g := estimate{
		perMillisecond: float64(r.number(s.Geo.KmPerMs, thousandths, lightInFiber, thousand, lightInVacuum)) / thousand,
		inflation:      float64(r.number(s.Geo.Inflation, thousandths, 0, 0, maxInflation*thousand)) / thousand,
		minDelay:       r.duration(s.Geo.Floor, 0),
		jitter:         jitter,
	}
	measuredAs := map[string]string{} // by the id of a region
	for _, region := range regions {
		measuredAs[region.Code] = geo.MeasuredRegion(region.Place)
		if preset == "wan/aws" && slices.Contains(latency.Regions(), region.Code) {
			measuredAs[region.Code] = region.Code // a lesson may draw it elsewhere on the map
		}
	}
	hasOwnFormula := cmp.Or(s.Geo.KmPerMs, s.Geo.Inflation, s.Geo.Floor) != nil
	return func(from, to region) sim.Path {
		if p, ok := matrix[[2]string{from.Code, to.Code}]; ok {
			return oneWay(p)
		}
		*used = delaySources{preset: true, geo: preset == "", jitter: preset != "wan/aws-2013"}
		switch rtt, measured := latency.RTT(measuredAs[from.Code], measuredAs[to.Code]); {
		case preset == "wan/aws", preset == "" && measured && !hasOwnFormula:
			if !measured {
				unknown := from
				if measuredAs[from.Code] != "" {
					unknown = to
				}
				r.fail(unknown.node, "wan/aws has no delay between %s and %s; its regions are %s",
					from.Code, to.Code, strings.Join(latency.Regions(), ", "))
			}
			return sim.Path{Least: rtt / 2, Jitter: g.jitter}
		case preset == "wan/aws-2013":
			return r.path2013(from, to)
		case !from.known || !to.known:
			unknown := from
			if from.known {
				unknown = to
			}
			r.fail(unknown.node, "unknown distance between %s and %s: give %s a location with at: "+
				"[latitude, longitude], give network.matrix_rtt_ms a file of measured round trips, "+
				"or name the region after a large city, an airport code or one of %s%s",
				from.Code, to.Code, unknown.Code, strings.Join(latency.Regions(), ", "),
				suggestPlace(unknown.Code))
			return sim.Path{}
		}
		return g.path(from.Place, to.Place)
	}
}

// path2013 returns the delays of the preset wan/aws-2013.
func (r *reader) path2013(from, to region) sim.Path {
	rtt, ok := geo.RoundTrip2013(from.Place, to.Place)
	if !ok || !from.known || !to.known {
		r.fail(from.node,
			"wan/aws-2013 does not have both %s and %s, only Virginia, Oregon, California, Ireland, Singapore, Tokyo, Sydney and Sao Paulo",
			from.Code, to.Code)
		return sim.Path{}
	}
	return oneWay(rtt)
}

// intraRegion reads the round trips within a region. The default is the median of geo.WithinRegion,
// and a scenario with "noise: true" also gets its tail.
func (r *reader) intraRegion(n object[percentilesSpec], noise bool) geo.Percentiles {
	if n == nil && noise {
		return geo.WithinRegion
	}
	s := r.decode[percentilesSpec](n)
	p50 := r.duration(s.P50, geo.WithinRegion.P50)
	p99 := r.duration(s.P99, p50)
	return r.ascending(n, p50, p99, r.duration(s.P999, p99))
}

// ascending returns the given percentiles, and reports an error at n if they are out of order.
func (r *reader) ascending(n ast.Node, p50, p99, p999 time.Duration) geo.Percentiles {
	if p50 > p99 || p99 > p999 {
		r.fail(n, "p50, p99 and p99.9 are %v, %v and %v, want an ascending order", p50, p99, p999)
	}
	return geo.Percentiles{P50: p50, P99: p99, P999: p999, Most: 2 * p999}
}

// jitter reads the distribution of extra delay, which is log-normal with an optional tail. The
// result is in thousandths of the base delay.
func (r *reader) jitter(n object[jitterSpec], noise bool) sim.Distribution {
	if n == nil && noise {
		return backbone()
	}
	permille := func(n share, otherwise int64) int64 {
		return r.number(n, millionths, thousand*otherwise, 0, 100*million) / thousand
	}
	s := r.decode[jitterSpec](n)
	median := permille(s.Median, 0)
	t := constant(median)
	if sigma := r.number(s.Sigma, thousandths, 0, 0, 3*thousand); sigma > 0 {
		r.require(n, "median", "10%")
		t = lognormal(median, sigma)
	}
	if s.Tail == nil {
		return t
	}
	tail := r.decode[tailSpec](s.Tail)
	const (
		defaultShare = million / thousand // 0.1%
		defaultUpTo  = 4 * thousand       // four times the base delay
	)
	from := uint64(sim.Certain - sim.Certain*r.share(tail.P, defaultShare)/million)
	draw := min(from, sim.Certain-1) << drawShift
	start := sim.Quantile{Below: from, Value: t.Sample(draw)}
	end := sim.Quantile{Below: sim.Certain, Value: permille(tail.UpTo, defaultUpTo)}
	t = slices.DeleteFunc(t, func(q sim.Quantile) bool { return q.Below >= from })
	return append(t, start, end)
}

// loss reads how many packets in a million are lost between regions.
func (r *reader) loss(n object[lossSpec]) int {
	if model := yamlfile.Lookup(n, "model"); model != nil && r.text(model) != "iid" {
		r.reject(model, "can only be iid, for independent losses; for bursts, repeat a fault, "+
			"such as {do: net.loss, p: 80%%, for: 1s, every: 5s, until: 30s}")
	}
	return int(r.share(r.decode[lossSpec](n).P, 0))
}
