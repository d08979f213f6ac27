//go:build unix

package scenario_test

import (
	"fmt"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

// An experimentSize has the dimensions in which an experiment can grow.
type experimentSize struct {
	run, partition time.Duration
	period         time.Duration // of a point in the plots
	rate           int           // of reads of the popular key, per second; the other rates are in proportion
	keys           int
	sessions       int
	valueBytes     int
	regions        int
}

// text returns a scenario of this size. One region updates a popular key that all regions read,
// including the one that is cut off. Other clients do everything, everywhere.
func (s experimentSize) text() string {
	cities := []string{"tokyo", "fra", "nyc", "syd", "gru", "sin", "lhr", "sjc", "jnb", "bom", "ord", "mad"}[:s.regions]
	lines := []string{
		"scenario: v1",
		"name: growth",
		fmt.Sprintf("time: {formed: true, run: %.0fs}", s.run.Seconds()),
		fmt.Sprintf("topology: {regions: [{id: %s}]}", strings.Join(cities, "}, {id: ")),
		"workload:",
		fmt.Sprintf("- {arrival: {rate: %d/s}, keys: {count: 1}, mix: {get: 100%%}}", s.rate),
		fmt.Sprintf("- {arrival: {rate: %d/s}, keys: {count: 1}, mix: {put: 100%%},", s.rate/10),
		"   place: by-region-weight, weights: {fra: 1}}",
		fmt.Sprintf("- arrival: {rate: %d/s}", s.rate/4),
		fmt.Sprintf("  sessions: %d", s.sessions),
		fmt.Sprintf("  keys: {count: %d}", s.keys),
		fmt.Sprintf("  values: {bytes: %d}", s.valueBytes),
		"  mix: {get: 70%, put: 20%, delete: 5%, list: 5%}",
		"  session: {bookmark: read-your-writes}",
		"assert:",
		"- {always: contract}",
	}
	for _, metric := range []string{"availability", "latency", "stale_reads", "lost_updates", "propagation", "conflicts"} {
		lines = append(lines, fmt.Sprintf("- {measure: %s, by: region, every: %v}", metric, s.period))
	}
	if s.partition > 0 {
		const fault = "faults: [{at: 5s, for: %.0fs, do: net.partition, groups: [%s, [%s]]}]"
		lines = append(lines, fmt.Sprintf(fault, s.partition.Seconds(), cities[0], strings.Join(cities[1:], ", ")))
	}
	return strings.Join(lines, "\n")
}

// BenchmarkGrowth quadruples one dimension of an experiment at a time, and reports the factors by
// which the CPU time and the allocated memory grow. Fix the cause of a factor above 6, or state it
// in docs/benchmarks.md.
func BenchmarkGrowth(b *testing.B) {
	dimensions := []struct {
		name  string
		scale func(s *experimentSize, factor int)
	}{
		{name: "run", scale: func(s *experimentSize, factor int) {
			s.run *= time.Duration(factor)
			s.partition *= time.Duration(factor)
		}},
		{name: "fault", scale: func(s *experimentSize, factor int) { s.partition = s.partition / 4 * time.Duration(factor) }},
		{name: "requests", scale: func(s *experimentSize, factor int) { s.rate *= factor }},
		{name: "keys", scale: func(s *experimentSize, factor int) { s.keys *= factor }},
		{name: "sessions", scale: func(s *experimentSize, factor int) { s.sessions *= factor }},
		{name: "values", scale: func(s *experimentSize, factor int) { s.valueBytes *= factor }},
		{name: "points", scale: func(s *experimentSize, factor int) { s.period /= time.Duration(factor) }},
		{name: "regions", scale: func(s *experimentSize, factor int) { s.regions *= factor }},
	}
	for _, d := range dimensions {
		for _, partition := range []time.Duration{0, 88 * time.Second} {
			before := experimentSize{
				run:        100 * time.Second,
				partition:  partition,
				period:     4 * time.Second,
				rate:       120,
				keys:       1000,
				sessions:   200,
				valueBytes: 8000,
				regions:    3,
			}
			after := before
			d.scale(&before, 1)
			d.scale(&after, 4)
			if before != after { // without a partition, there is no fault to lengthen
				b.Run(fmt.Sprintf("%s/partition=%t", d.name, partition > 0), func(b *testing.B) { reportGrowth(b, before, after) })
			}
		}
	}
}

func reportGrowth(b *testing.B, before, after experimentSize) {
	var from, to resourceUse
	for b.Loop() {
		from.addRun(b, before)
		to.addRun(b, after)
	}
	b.ReportMetric(to.cpu.Seconds()/from.cpu.Seconds(), "x-cpu")
	b.ReportMetric(float64(to.allocatedBytes)/float64(from.allocatedBytes), "x-memory")
	b.ReportMetric(to.cpu.Seconds()/float64(b.N), "cpu-s/large-run")
}

type resourceUse struct {
	cpu            time.Duration
	allocatedBytes uint64
}

// addRun runs an experiment, and adds its cost to u.
func (u *resourceUse) addRun(b *testing.B, size experimentSize) {
	file := sim.Must(scenario.Parse([]byte(size.text())))
	c := sim.Must(file.Case(nil, 1))
	runtime.GC() // so that this run does not pay for the previous one
	start := usedSoFar(b)
	r := sim.Must(c.Run(nil))
	end := usedSoFar(b)
	if !r.Verdicts[0].Holds {
		b.Fatal(r.Summary())
	}
	u.cpu += end.cpu - start.cpu
	u.allocatedBytes += end.allocatedBytes - start.allocatedBytes
}

// usedSoFar returns what this process has used since it started.
func usedSoFar(b *testing.B) resourceUse {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	return resourceUse{cpu: time.Duration(usage.Utime.Nano() + usage.Stime.Nano()), allocatedBytes: memory.TotalAlloc}
}
