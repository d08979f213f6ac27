package scenario_test

import (
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
	"hearsay/sim/scenario"
)

// BenchmarkCities simulates a node in each of 330 cities and 100 writes a second. One op is 2 s of
// virtual time.
func BenchmarkCities(b *testing.B) {
	const begin, span = 3 * time.Second, 2 * time.Second
	f, err := scenario.Parse([]byte(`
scenario: v1
name: cities
doc: How long does it take to simulate a second of a worldwide cluster?
time: {warmup: 2s, run: 3s}
topology: {generate: {regions: 330}}
workload: {sessions: 1000, arrival: {rate: 200/s}, keys: {count: 10000, popularity: zipf(0.9)}, mix: {get: 50%, put: 50%, delete: 0%}}
`))
	if err != nil {
		b.Fatal(err)
	}
	b.StopTimer()
	var applied uint64
	for i := range b.N {
		c, err := f.Case(f.Variants[0], uint64(i))
		if err != nil {
			b.Fatal(err)
		}
		w := engine.New(c.Config, invariant.All(), sim.Hooks{})
		for w.Now() < begin && w.Step() {
		}
		before := w.Result().Stats.Applied
		b.StartTimer()
		for w.Now() < begin+span && w.Step() {
		}
		b.StopTimer()
		if v := w.Result().Violation; v != nil {
			b.Fatal(v)
		}
		applied += w.Result().Stats.Applied - before
	}
	b.ReportMetric(float64(applied)/b.Elapsed().Seconds(), "applies/s")
	b.ReportMetric(float64(b.N)*span.Seconds()/b.Elapsed().Seconds(), "x-real-time")
}
