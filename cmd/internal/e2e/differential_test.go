package e2e

import (
	"flag"
	"maps"
	"slices"
	"testing"
)

var (
	operations = flag.Int("operations", 1500, "random calls of TestDifferential")
	seed       = flag.Uint("seed", 1, "seed of the random calls of TestDifferential")
)

// TestDifferential compares hearsay with Miniflare's own KV, as one Worker sees them.
func TestDifferential(t *testing.T) {
	t.Parallel()
	api := startNode(t)
	p := newProject(t, current.install(t), api)
	var report struct {
		Differences []string
		Outcomes    map[string]int
	}
	w := p.serve(t, "node", "miniflare.mjs", "differential.mjs", toJSON(t, object{"KV": api}))
	w.post(t, object{"seed": *seed, "operations": *operations}, &report)
	for _, d := range report.Differences {
		t.Errorf("-seed=%d, %.2000s", *seed, d)
	}
	for _, outcome := range slices.Sorted(maps.Keys(report.Outcomes)) {
		t.Logf("%6d %s", report.Outcomes[outcome], outcome)
	}
	for _, call := range []string{"put", "delete", "list", "get", "getWithMetadata", "bulk get", "bulk getWithMetadata"} {
		if !t.Failed() && (report.Outcomes[call+" answered"] == 0 || report.Outcomes[call+" refused"] == 0) {
			t.Errorf("%s was not both answered and refused: raise -operations", call)
		}
	}
}
