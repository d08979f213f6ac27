package webrun

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml"

	"hearsay/cmd/internal/live"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/examples"
	"hearsay/sim/scenario"
)

// This file finds the lines that the page offers for a scenario.

// snippets are items for the lists faults and assert of one scenario.
type snippets struct {
	Faults  []snippet `json:"faults"`
	Metrics []snippet `json:"metrics"`
}

type snippet struct {
	Line  string `json:"line"`
	About string `json:"about"`
}

// faultFields select their nodes without a name, so that they fit any topology with several nodes.
var faultFields = []string{
	"net.isolate, on: random(1)",
	`net.cut, link: "random(1) -> all"`,
	"net.delay, by: 500ms, on: all",
	"net.loss, p: 10%, on: all",
	"net.bandwidth, rate: 100Kbit, on: all",
	"proc.crash, on: random(1)",
	"proc.pause, on: random(1)",
	"disk.slow, by: 100ms, on: random(1)",
	"disk.full, on: random(1)",
	"clock.step, by: 200ms, on: random(1)",
}

const readLatency = "latency, kind: get, quantile: [p50, p99]"

// mayRead reports false if a run certainly has no get.
func mayRead(cfg sim.Config) bool {
	reads := func(w sim.Workload) bool { return w.Gets() }
	return len(cfg.Workloads) == 0 || len(cfg.Script) > 0 || slices.ContainsFunc(cfg.Workloads, reads)
}

// metricFields returns some ways to ask for each metric. The first that fits a scenario is offered.
func metricFields(period string) [][]string {
	return [][]string{
		{"availability"},
		{"availability, every: " + period},
		{readLatency},
		{"latency, kind: put, quantile: [p50, p99]"},
		{"propagation, quantile: [p50, p99]"},
		{"stale_reads, by: region, every: " + period, "stale_reads, every: " + period},
		{"staleness, quantile: max"},
		{"conflicts"},
		{"no_lww_inversion.violated"},
		{"converged"},
		{"bytes_per_write"},
	}
}

func (s *Server) serveSnippets(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	all := s.catalogue().Examples
	oneProcess := false
	if name == thisCluster {
		own, _ := scenarioFor(r.Context(), gatewayAt(r)) // the catalogue says why there is none
		all = []examples.Example{own}
		endpoints, err := gatewayAt(r).Endpoints(r.Context())
		oneProcess = err == nil && !endpoints.Processes
	}
	i := slices.IndexFunc(all, func(e examples.Example) bool { return e.Name == name })
	if i < 0 {
		http.NotFound(w, r)
		return
	}
	run, _ := time.ParseDuration(r.FormValue("run")) // the user may be typing it
	offered, err := snippetsFor(all[i].Text, run, oneProcess)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	writeJSON(w, offered)
}

// snippetsFor returns the lines that the parser accepts in a built-in scenario, with times that fit
// its length. If run is positive, the faults also fit a run that the user has shortened to that. If
// the scenario is meant for a cluster in one process, they must work there too.
func snippetsFor(text string, run time.Duration, oneProcess bool) (snippets, error) {
	dir, err := newRunDir()
	if err != nil {
		return snippets{}, err
	}
	defer os.RemoveAll(dir)
	c, err := firstCase([]byte(text), dir)
	if err != nil {
		return snippets{}, err
	}
	if run <= 0 || run > c.Config.For {
		run = c.Config.For
	}

	offered := snippets{Faults: []snippet{}, Metrics: []snippet{}}
	for _, fields := range faultFields {
		name, _, _ := strings.Cut(fields, ",")
		spec := fault.Lookup(name)
		if oneProcess && !live.WorksInOneProcess(spec) {
			continue
		}
		line := fmt.Sprintf("{at: %s, for: %s, do: %s}", roughly(run/6), roughly(run/3), fields)
		if _, err := caseWith(text, dir, "faults", line); err == nil {
			offered.Faults = append(offered.Faults, snippet{Line: line, About: spec.Kind().Summary})
		}
	}
	for _, ways := range metricFields(roughly(c.Config.For / 15)) {
		if isOfReads := ways[0] == readLatency || strings.HasPrefix(ways[0], "stale"); isOfReads && !mayRead(c.Config) {
			continue
		}
		for _, fields := range ways {
			line := "{measure: " + fields + "}"
			if c, err := caseWith(text, dir, "assert", line); err == nil {
				offered.Metrics = append(offered.Metrics, snippet{Line: line, About: c.Asserts[0].Label})
				break
			}
		}
	}
	return offered, nil
}

// roughly returns the greatest of the durations 1, 2, 5, 10, 20 ms and so on that is at most d.
func roughly(d time.Duration) string {
	found := time.Millisecond
	for unit := time.Millisecond; unit <= d; unit *= 10 {
		for _, factor := range []time.Duration{1, 2, 5} {
			if factor*unit <= d {
				found = factor * unit
			}
		}
	}
	return fault.FormatDuration(found)
}

// caseWith reads a scenario with one more item at the start of one of its lists.
func caseWith(text, dir, list, line string) (*scenario.Case, error) {
	var fields map[string]any
	var item any
	if err := yaml.UnmarshalWithOptions([]byte(line), &item, yaml.UseOrderedMap()); err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal([]byte(text), &fields); err != nil {
		return nil, err
	}
	others, isList := fields[list].([]any)
	if !isList && fields[list] != nil {
		others = []any{fields[list]}
	}
	fields[list] = append([]any{item}, others...)
	changed, err := yaml.Marshal(fields)
	if err != nil {
		return nil, err
	}
	return firstCase(changed, dir)
}

// firstCase reads all variants of a built-in scenario, and returns the first under its first seed.
// dir has the logs of the examples.
func firstCase(text []byte, dir string) (*scenario.Case, error) {
	f, err := scenario.ParseWith(text, scenario.Logs{Dir: dir})
	if err != nil {
		return nil, err
	}
	return f.Case(f.Variants[0], f.Seeds.From)
}
