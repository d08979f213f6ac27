package scenario_test

import (
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"hearsay/sim/scenario"
)

// BenchmarkMemory reports by how much the live heap grows for each request of
// writes-with-bookmarks. It extends that scenario to four minutes, and fits a line through many
// samples, because slices grow in steps and the checker forgets in rounds.
func BenchmarkMemory(b *testing.B) {
	const (
		from, to, interval = 30 * time.Second, 240 * time.Second, 3 * time.Second
		requestsPerSecond  = 1000
	)
	text, err := os.ReadFile("../../cmd/hearsay/testdata/speed/writes-with-bookmarks.yaml")
	if err != nil {
		b.Fatal(err)
	}
	f, err := scenario.Parse([]byte(strings.Replace(string(text), "run: 60s", "run: "+to.String(), 1)))
	if err != nil {
		b.Fatal(err)
	}
	c, err := f.Case(f.Variants[0], 1)
	if err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		var n, x, y, xx, xy float64 // the sums for least squares
		next := from
		run, err := c.Run(func(now time.Duration) error {
			if now < next || now > to {
				return nil
			}
			next += interval
			runtime.GC()
			var stats runtime.MemStats
			runtime.ReadMemStats(&stats)
			requests, bytes := now.Seconds()*requestsPerSecond, float64(stats.HeapAlloc)
			n, x, y, xx, xy = n+1, x+requests, y+bytes, xx+requests*requests, xy+requests*bytes
			return nil
		})
		if err != nil {
			b.Fatal(err)
		}
		if v := run.Result.Violation; v != nil {
			b.Fatal(v)
		}
		if got, want := float64(run.History.Len()), to.Seconds()*requestsPerSecond; got < 0.99*want || got > 1.01*want {
			b.Fatalf("the run had %v requests, want about %v", got, want)
		}
		b.ReportMetric((n*xy-x*y)/(n*xx-x*x), "live-B/request")
	}
}
