package scenario_test

import (
	"testing"
	"time"

	"hearsay/sim/scenario"
)

func TestTopologies(t *testing.T) {
	for _, tt := range []struct {
		text           string
		regions, nodes int
	}{
		{"regions: [{id: a, at: [1, 1], nodes: 3}]", 1, 3},
		{"generate: {regions: 12, nodes: 200, per_region: zipf(0.6)}", 12, 200},
		{"generate: {regions: 5, nodes: 20}", 5, 20},
		{"generate: {regions: 30}", 30, 30},
	} {
		c := firstCase(t, "scenario: v1\nname: x\ntopology: {"+tt.text+"}\n")
		if r, n := len(c.Config.Topology.Regions), len(c.Config.Topology.Home); r != tt.regions || n != tt.nodes {
			t.Errorf("%s: %d regions and %d nodes, want %d and %d", tt.text, r, n, tt.regions, tt.nodes)
		}
	}
}

// Delays between cities follow from their distance, and exceed those of light.
func TestGeography(t *testing.T) {
	c := firstCase(t, `scenario: v1
name: x
topology:
  regions:
    - {id: frankfurt, at: [50.11, 8.68], nodes: 1}
    - {id: tokyo, at: [35.68, 139.65], nodes: 1}
    - {id: sydney, at: [-33.87, 151.21], nodes: 1}
`)
	// The distance is 9,340 km. AWS measured 234 ms.
	there := c.Config.Network.Paths[0][1]
	back := c.Config.Network.Paths[1][0]
	if least, most := 150*time.Millisecond, 280*time.Millisecond; there.Least+back.Least < least || there.Least+back.Least > most {
		t.Errorf("Frankfurt to Tokyo and back takes %v, want %v to %v", there.Least+back.Least, least, most)
	}
	if there.Least != back.Least {
		t.Errorf("there takes %v and back %v, want the same", there.Least, back.Least)
	}
}

// The fastest message takes 2 % less than half of the median round trip.
func TestMatrixAppliesToBothDirections(t *testing.T) {
	given := firstCase(t, small+"network: {matrix_rtt_ms: {a-b: [100, 120, 200]}}\n").Config.Network.Paths
	if got, want := given[0][1].Least, 49*time.Millisecond; got != want || given[1][0].Least != want {
		t.Errorf("a round trip of 100 ms has one-way delays of %v and %v, want %v", got, given[1][0].Least, want)
	}
}

// Regions can be named instead of located.
func TestNamedRegions(t *testing.T) {
	for regions, want := range map[string]struct{ least, most float64 }{ // the median time to reach every node, in seconds
		"us-east, eu-west":                     {0.034, 0.045}, // half of the measured round trip of 69.6 ms
		"frankfurt, syd":                       {0.090, 0.250},
		"eu-central, {id: b, at: [50.1, 8.7]}": {0.001, 0.015},
	} {
		r := run(t, `scenario: v1
name: x
time: {run: 3s}
topology: {regions: [`+regions+`]}
assert: [{measure: propagation, quantile: 50%}, {always: contract}]
`)
		wantCode(t, r, scenario.Passed)
		if got := measured(r, 0).Value; got < want.least || got > want.most {
			t.Errorf("%s: the propagation takes %v s, want %v to %v", regions, got, want.least, want.most)
		}
	}
}

func TestOneNodeIsLinearizable(t *testing.T) {
	r := run(t, `scenario: v1
name: x
time: {run: 3s}
topology: {regions: [tokyo]}
assert: [{always: linearizable}]
`)
	wantCode(t, r, scenario.Passed)
}
