package explore

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

var (
	seeds     = flag.Uint64("seeds", 8, "how many seeds TestFullSpeedSeeds runs")
	firstSeed = flag.Uint64("first-seed", 1, "the first of them")
)

// A run of TestFullSpeedSeeds has faults until faultsEnd, and is examined from checkFrom until its
// end. The slowest recovery is that from a lost majority of wideTopology, whose regions then regain
// one grantor every 3 s.
const (
	faultsEnd = 18 * time.Second
	checkFrom = faultsEnd + 20*time.Second
	checkFor  = 4 * time.Second
)

// localTime is what a write may take apart from its way between regions: the syncs, and a hop
// within a region.
const localTime = 5 * time.Millisecond

// wideTopology has more regions than a node has neighbors in, a region with more nodes than a node
// has neighbors there, and regions of two nodes, which need a tiebreaker. Every fourth seed uses
// it.
const wideTopology = "{generate: {regions: 18, nodes: 30, per_region: zipf(1.5)}}"

// Pulls repair whatever pushes miss, well within the bound, so a cluster can stay slow for good
// without violating a guarantee. This test gives a cluster the faults of a calm run, and soon
// afterwards demands the speed of one that never had any. It has no excuses, so its links have no
// jitter and keep messages in order. A status that overtook its batch would rightly cause a pull.
func TestFullSpeedSeeds(t *testing.T) {
	count := *seeds
	if count == 0 {
		t.Fatal("-seeds is 0, want at least 1")
	}
	if !testenv.Long() {
		count = min(count, 4)
	}
	for i := range count {
		seed := *firstSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			text := fullSpeedScenario(t, seed)
			checkFullSpeed(t, mustCase(t, text, seed))
			if t.Failed() {
				t.Logf("replay: go test ./sim/explore -run FullSpeedSeeds -first-seed %d -seeds 1\n"+
					"or give this scenario to 'hearsay sim run --trace':\n%s", seed, text)
			}
		})
	}
}

func TestFullSpeedScenariosAreValid(t *testing.T) {
	for seed := range uint64(200) {
		mustCase(t, fullSpeedScenario(t, seed), seed)
	}
}

// checkFullSpeed runs c, whose assertions must hold and whose nodes must need no repair from
// checkFrom on.
func checkFullSpeed(t *testing.T, c *scenario.Case) {
	t.Helper()
	repairs := map[string]int{} // by the type of the message
	c.Trace = func(s sim.Step) {
		isExamined := c.Config.For-checkFor <= s.At && s.At < c.Config.For
		if isExamined && s.Kind == sim.Sent && !isRoutine(s.Payload) {
			repairs[fmt.Sprintf("%T", s.Payload)]++
		}
	}
	r, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(repairs) > 0 {
		t.Errorf("long after the faults, nodes still send %v", repairs)
	}
	for _, v := range r.Verdicts {
		if !v.Holds {
			t.Errorf("%s: %s", v.Assertion.Text, v.Message)
		}
	}
}

// isRoutine reports whether a cluster sends such a message although nothing has gone wrong.
func isRoutine(message any) bool {
	switch m := message.(type) {
	case *gossip.LogBatch:
		return m.Kind == gossip.FreshBatch
	case *gossip.Status, *gossip.Mark, *gossip.Echo, *gossip.LeaseMessage, *gossip.Comparison:
		return true
	}
	return false
}

// fullSpeedScenario returns the text of the scenario of a seed.
func fullSpeedScenario(t *testing.T, seed uint64) string {
	t.Helper()
	d := draw(seed).part("full speed", 0)
	topology := wideTopology
	if seed%4 != 0 {
		topology = fmt.Sprintf("{regions: [%s]}", new(calmRun).drawRegions(d))
	}

	var text strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&text, format+"\n", args...) }
	line("scenario: v1")
	line("name: full-speed-%d", seed)
	line("seeds: {from: %d}", seed)
	line("time: {run: %v}", checkFrom+checkFor)
	line("topology: %s", topology)
	line("store: {%s}", pick(d, "store", "", "gc_min_age: 2s, gc_step: 1s"))
	cfg := mustCase(t, text.String(), seed).Config.Complete()
	layout := layoutOf(&cfg)

	// Every node writes. In half of the seeds the clients pause after the faults, because their
	// writes correct some of what nodes remember.
	clients := fmt.Sprintf("sessions: %d, place: by-node, arrival: {model: closed, think: 2s}, mix: {put: 100%%}", cfg.Nodes)
	line("workload:")
	line("  - {%s, until: %v}", clients, pick(d, "clients pause at", faultsEnd, checkFrom))
	line("  - {%s, from: %v}", clients, checkFrom)

	r := &calmRun{
		bound:         cfg.PropagationBound,
		run:           faultsEnd,
		regions:       cfg.Topology.Regions,
		nodes:         cfg.NodeIDs(),
		largestRegion: layout.RegionSize,
	}
	if faults := r.drawFaults(d); faults != nil {
		line("faults:\n  - %s", strings.Join(faults, "\n  - "))
	}

	line("assert:")
	line("  - {always: contract}")
	expect := func(metric string, most time.Duration) {
		line("  - {expect: %s, quantile: 100%%, le: %v, after: %v, within: %v}", metric, most, checkFrom, checkFor)
	}
	expect("propagation", layout.Latency+localTime)
	expect("latency", localTime)
	expect("furthest_behind", layout.ProgressDelay(cfg.StatusInterval)+cfg.StatusInterval) // a status waits for a step
	return text.String()
}

// layoutOf returns the true layout of a run, whatever its nodes believe.
func layoutOf(cfg *sim.Config) gossip.Layout {
	layout := gossip.Layout{Regions: cfg.Regions}
	for from := range cfg.Regions {
		layout.RegionSize = max(layout.RegionSize, len(cfg.Topology.Machines(from)))
		for to := range cfg.Regions {
			layout.Latency = max(layout.Latency, cfg.Network.MedianDelay(from, to))
		}
	}
	return layout
}

func mustCase(t *testing.T, text string, seed uint64) *scenario.Case {
	t.Helper()
	c, err := parseCase(text, seed)
	if err != nil {
		t.Fatal(err)
	}
	return c
}
