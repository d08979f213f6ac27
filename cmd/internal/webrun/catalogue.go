package webrun

import (
	"net/http"
	"slices"
	"strings"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/examples"
	"hearsay/sim/scenario"
)

// A catalogue is what the page offers.
type catalogue struct {
	Examples []examples.Example `json:"examples"`
	Faults   []snippet          `json:"faults"`
	Metrics  []snippet          `json:"metrics"`
	// WhyNoCluster says why Examples has no scenario for this cluster, and is empty if it has one.
	WhyNoCluster string `json:"whyNoCluster,omitempty"`
}

// A snippet is an item for the faults or the assertions of a scenario.
type snippet struct {
	Line  string `json:"line"`
	About string `json:"about"`
}

// faultLines select their nodes without a name, so that they fit every scenario with several nodes.
var faultLines = []string{
	"{at: 5s, for: 10s, do: net.isolate, on: random(1)}",
	"{at: 5s, for: 10s, do: net.cut, link: \"random(1) -> all\"}",
	"{at: 5s, for: 10s, do: net.delay, by: 500ms, on: all}",
	"{at: 5s, for: 10s, do: net.loss, p: 10%, on: all}",
	"{at: 5s, for: 10s, do: net.bandwidth, rate: 100Kbit, on: all}",
	"{at: 5s, for: 10s, do: proc.crash, on: random(1)}",
	"{at: 5s, for: 10s, do: proc.pause, on: random(1)}",
	"{at: 5s, for: 10s, do: disk.slow, by: 100ms, on: random(1)}",
	"{at: 5s, for: 10s, do: disk.full, on: random(1)}",
	"{at: 5s, for: 10s, do: clock.step, by: 200ms, on: random(1)}",
}

var metricLines = []string{
	"{measure: availability}",
	"{measure: availability, every: 2s}",
	"{measure: latency, kind: get, quantile: [p50, p99]}",
	"{measure: latency, kind: put, quantile: [p50, p99]}",
	"{measure: propagation, quantile: [p50, p99]}",
	"{measure: stale_reads, by: region, every: 2s}",
	"{measure: staleness, quantile: max}",
	"{measure: conflicts}",
	"{measure: no_lww_inversion.violated}",
	"{measure: converged}",
	"{measure: bytes_per_write}",
}

// The topic of the scenarios that are not examples.
const ownTopic = "Your own question"

// newCatalogue returns the part of the catalogue that does not depend on the cluster. The snippets
// get the summaries of the faults and the labels of the metrics.
func newCatalogue(template string) (c catalogue) {
	own := examples.Example{
		Name:     "my-scenario",
		Topic:    ownTopic,
		Question: "One of three regions is cut off. The comments of this scenario explain each section, so begin your own with it.",
		Text:     template,
	}
	c.Examples = append([]examples.Example{own}, examples.All()...)

	const header = "scenario: v1\nname: snippets\ntopology: {regions: [us-east, eu-west]}\n"
	read := func(text string) *scenario.Case {
		return sim.Must(sim.Must(scenario.Parse([]byte(header+text))).Case(nil, 1))
	}
	for _, line := range faultLines {
		_, rest, _ := strings.Cut(line, "do: ")
		name, _, _ := strings.Cut(rest, ",")
		c.Faults = append(c.Faults, snippet{Line: line, About: fault.Lookup(name).Kind().Summary})
	}
	for _, line := range metricLines {
		c.Metrics = append(c.Metrics, snippet{Line: line, About: read("assert: " + line).Asserts[0].Label})
	}
	return c
}

func (s *Server) serveCatalogue(w http.ResponseWriter, r *http.Request) {
	c := s.catalogue()
	if own, err := scenarioFor(r.Context(), gatewayAt(r)); err != nil {
		c.WhyNoCluster = err.Error()
	} else {
		c.Examples = slices.Concat([]examples.Example{own}, c.Examples)
	}
	writeJSON(w, c)
}
