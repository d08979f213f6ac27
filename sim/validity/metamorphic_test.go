package validity

import (
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"text/template"

	"gonum.org/v1/gonum/stat"

	"hearsay/sim/scenario"
)

// This is a metamorphic test (Chen et al., "Metamorphic Testing: A Review of Challenges and
// Opportunities", 2018). It needs no formula: it words the same experiment in another way, and
// expects the same results.

var metamorphic = flag.Bool("metamorphic", false, "run TestMetricsIgnoreWhatShouldNotMatter, as make validity does")

// A wording has the choices that the author of a scenario makes without meaning to change the
// experiment.
type wording struct {
	Europe, America, Asia string // the ids of three regions
	Reversed              bool   // the file lists them in the opposite order
	Warmup                int    // seconds
	Idle, Quiet           int    // seconds of the run without clients, before and after the experiment
	Sessions              int
	Joins                 bool // the nodes form the cluster during the warmup, instead of starting as its members
}

var usualWording = wording{Europe: "eu-central", America: "new-york", Asia: "ap-northeast", Warmup: 8, Quiet: 2, Sessions: 90}

// At returns a time of the experiment, which lasts 20 s, as a time of the run.
func (w wording) At(seconds int) string { return fmt.Sprintf("%ds", w.Idle+seconds) }

// Clients returns the fields that every workload has.
func (w wording) Clients() string {
	return fmt.Sprintf("from: %s, until: %s, sessions: %d", w.At(0), w.At(20), w.Sessions)
}

// Think returns the pause with which the sessions of a closed loop make 90 requests a second.
func (w wording) Think() string { return fmt.Sprintf("%ds", w.Sessions/90) }

// header returns the beginning of a scenario. It has three regions of three nodes, unless the
// experiment has its own topology.
func (w wording) header(experiment string) string {
	header := fmt.Sprintf(`scenario: v1
name: metamorphic
time: {formed: %v, warmup: %ds, run: %s, settle: 60s}
`, !w.Joins, w.Warmup, w.At(20+w.Quiet))
	if strings.Contains(experiment, "topology:") {
		return header
	}
	regions := []string{w.Europe, w.America, w.Asia}
	if w.Reversed {
		slices.Reverse(regions)
	}
	const topology = "topology: {regions: [{id: %s, nodes: 3}, {id: %s, nodes: 3}, {id: %s, nodes: 3}]}\n"
	return header + fmt.Sprintf(topology, regions[0], regions[1], regions[2])
}

// overTheWholeRun lists the metrics that include the time without clients, unless an assertion
// selects a period.
var overTheWholeRun = []string{
	"messages_per_second", "bytes_per_second", "wan_messages_per_second", "wan_bytes_per_second",
	"messages_per_write", "bytes_per_write", "alarm_time", "furthest_behind",
}

// countNodeIDs lists the metrics that include the IDs of nodes, which begin with the names of their
// regions.
var countNodeIDs = []string{"bytes_per_second", "wan_bytes_per_second", "bytes_per_write", "wan_bytes_per_write", "wan_bytes_ratio"}

// countHedges lists the metrics that are 0 unless a batch is sent twice. A node of a formed cluster
// has not measured the round trip to a region without a neighbor, so it hedges its first write if
// that region is very distant.
var countHedges = []string{"push_redundancy", "redundant_per_write"}

var rewordings = []struct {
	name   string
	change func(*wording)
	except []string // the metrics that may change
}{
	{name: "other names", change: func(w *wording) { w.Europe, w.America, w.Asia = "frankfurt", "ewr", "tokyo" }, except: countNodeIDs},
	{name: "another order", change: func(w *wording) { w.Reversed = true }},
	{name: "a longer quiet end", change: func(w *wording) { w.Quiet += 30 }},
	{name: "a longer warmup", change: func(w *wording) { w.Warmup += 7 }},
	{name: "a later start", change: func(w *wording) { w.Idle += 13 }},
	{name: "more sessions", change: func(w *wording) { w.Sessions *= 10 }},
	{name: "a cluster that joins", change: func(w *wording) { w.Joins = true }},
}

// rewordedExperiments are templates for a wording.
var rewordedExperiments = map[string]string{
	"packet loss": `network: {loss: {p: 2%}}
workload: { {{.Clients}}, arrival: {rate: 90/s}, keys: {count: 10}}`,

	"a closed loop": `workload: { {{.Clients}}, arrival: {model: closed, think: {{.Think}} }, keys: {count: 10}}`,

	"counters in a partition": `store: {bound: 4s}
workload: { {{.Clients}}, arrival: {rate: 30/s}, keys: {count: 20}, counter: true}
faults: [{at: {{.At 5}}, for: 10s, do: net.isolate, on: {{.Asia}} }]`,

	"flows in a partition": `workload: { {{.Clients}}, arrival: {rate: 30/s}, keys: {count: 400},
  steps: [{do: get}, {if: not_found, do: put, outcome: {ok: Registered}}]}
faults: [{at: {{.At 5}}, for: 10s, do: net.isolate, on: {{.Asia}} }]`,

	"a backlog": `network: {bandwidth: {inter_region: 800Kbit}}
workload: { {{.Clients}}, weights: { {{.Europe}}: 1}, arrival: {rate: 10/s}, keys: {count: 100000}, values: {bytes: 8kB}, mix: {put: 100%}}
faults: [{at: {{.At 5}}, for: 15s, do: net.isolate, on: {{.Europe}} }]`,

	"a failover": `workload: { {{.Clients}}, weights: { {{.Europe}}: 1}, arrival: {rate: 40/s}, session: {failover: 200ms, failback: 5s}}
faults: [{at: {{.At 5}}, for: 12s, do: proc.crash, on: {{.Europe}} }]`,

	"a lost batch": `store: {propagation: batched, bound: 20s}
workload: { {{.Clients}}, arrival: {rate: 60/s}}
faults: [{at: {{.At 11}}, for: 2s, do: proc.wipe, on: {{.Asia}} }]`,

	"a cache": `store: {profile: workers-kv}
workload: { {{.Clients}}, arrival: {rate: 90/s}, keys: {count: 30}}`,

	"an epidemic": `store: {strategy: demers k=2 interval=300ms}
workload: { {{.Clients}}, arrival: {rate: 20/s}, write: local}`,
}

// wideExperiment has more regions than a node has neighbors in, and a region with more nodes than a
// node has neighbors there.
const wideExperiment = `topology: {generate: {regions: 18, nodes: 30, per_region: zipf(1.5)}}
workload: { {{.Clients}}, place: by-node, arrival: {rate: 10/s}}`

func TestMetricsIgnoreWhatShouldNotMatter(t *testing.T) {
	if !*metamorphic {
		t.Skip("makes hundreds of runs; use make validity")
	}
	compared := map[string]bool{} // the metrics that had a value other than 0
	for name, text := range rewordedExperiments {
		t.Run(name, func(t *testing.T) {
			usual := measureAll(t, text, usualWording)
			for _, rewording := range rewordings {
				w := usualWording
				rewording.change(&w)
				wantAlike(t, rewording.name, measureAll(t, text, w), usual, rewording.except)
			}
			for q, values := range usual {
				compared[q.metric] = compared[q.metric] || stat.Mean(values, nil) > 0
			}
		})
	}
	for _, metric := range scenario.MetricNames() {
		if !compared[metric] {
			t.Errorf("no experiment has a value for %s", metric)
		}
	}
}

// Among many nodes, a node that joins meets peers that it will never send a regular status.
func TestJoiningShouldNotMatter(t *testing.T) {
	if !*metamorphic {
		t.Skip("makes two dozen runs of 30 nodes; use make validity")
	}
	formed := usualWording
	formed.Warmup = 20 // long enough for 30 nodes to join
	joins := formed
	joins.Joins = true
	wantAlike(t, "a cluster that joins", measureAll(t, wideExperiment, joins), measureAll(t, wideExperiment, formed), countHedges)
}

// wantAlike compares the results of an experiment after the named change with the usual ones,
// except for some metrics.
func wantAlike(t *testing.T, change string, changed, usual map[quantity]seedValues, except []string) {
	t.Helper()
	for q, got := range changed {
		if want := usual[q]; !got.isLike(want) && !slices.Contains(except, q.metric) {
			t.Errorf("with %s, %s %s is %v instead of %v", change, q.metric, q.part, got, want)
		}
	}
}

// Region b reads each key before and after region a changes it, so every second read is stale. Each
// case exceeds one of the limits with which a real node protects its memory and its disk.
func TestSizeOfValuesShouldNotMatter(t *testing.T) {
	for name, tt := range map[string]struct {
		keys, bytes int
		secondRead  int // seconds
		slow        bool
	}{
		"small values":                                 {keys: 600, bytes: 100, secondRead: 5},
		"over 32 MiB in the cache":                     {keys: 600, bytes: 60_000, secondRead: 5},
		"over 128 MiB of overwritten values":           {keys: 150, bytes: 1_000_000, secondRead: 5, slow: true},
		"a large value that is cached for a long time": {keys: 1, bytes: 100_000, secondRead: 700},
	} {
		t.Run(name, func(t *testing.T) {
			if tt.slow && !*metamorphic {
				t.Skip("replicates 150 MB; use make validity")
			}
			var before, change, after strings.Builder
			for key := range tt.keys {
				fmt.Fprintf(&before, "0,b,get,%d,%d\n", key, tt.bytes)
				fmt.Fprintf(&change, "2,a,put,%d,100\n", key)
				fmt.Fprintf(&after, "%d,b,get,%d,\n", tt.secondRead, key)
			}
			c := replayCase(t, far+`store: {profile: workers-kv}
workload: {replay: log.csv, keys: {preload: true}, cache_ttl: 15m}
assert: [{expect: stale_reads, ge: 50%, le: 50%}]`, logHeader+before.String()+change.String()+after.String())
			wantCode(t, runCase(t, c), scenario.Passed)
		})
	}
}

func TestDependentMetricsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/validity.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## What should not matter")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, metric := range slices.Concat(overTheWholeRun, countNodeIDs, countHedges) {
		if !strings.Contains(section, "`"+metric+"`") {
			t.Errorf("docs/validity.md does not say what %s depends on", metric)
		}
	}
}

// A quantity is a metric at one time or quantile.
type quantity struct{ metric, part string }

const metamorphicSeeds = 12

// measureAll runs an experiment with each seed, and measures every metric.
func measureAll(t *testing.T, experiment string, w wording) map[quantity]seedValues {
	t.Helper()
	var text strings.Builder
	text.WriteString(w.header(experiment))
	if err := template.Must(template.New("").Parse(experiment)).Execute(&text, w); err != nil {
		t.Fatal(err)
	}
	text.WriteString("\nassert:\n")
	for _, metric := range scenario.MetricNames() {
		var fields string
		switch {
		case metric == "lost_updates" && !strings.Contains(experiment, "counter"):
			continue // other clients write a key that they have read only by chance
		case metric == "flows", metric == "duplicates", metric == "time_until":
			if !strings.Contains(experiment, "outcome") {
				continue
			}
			fields = ", outcome: Registered"
		case metric == "t_visibility":
			fields = ", at: [50ms, 1s]"
		case metric == "latency", metric == "staleness", metric == "propagation", metric == "push_time":
			fields = ", quantile: [50%, 90%]"
		case slices.Contains(overTheWholeRun, metric):
			fields = ", after: " + w.At(0) + ", within: 20s"
		}
		fmt.Fprintf(&text, "  - {measure: %s%s}\n", metric, fields)
	}

	f := parse(t, text.String())
	all := map[quantity]seedValues{}
	for seed := range uint64(metamorphicSeeds) {
		r := runCase(t, mustCase(t, f, nil, seed))
		wantCode(t, r, scenario.Passed)
		for _, v := range r.Verdicts {
			for _, m := range v.Measurements {
				q := quantity{metric: v.Assertion.Subject, part: m.Name}
				values := all[q]
				if m.Of > 0 && !m.Censored { // a lower bound grows with the run
					values = append(values, m.Value)
				}
				all[q] = values
			}
		}
	}
	return all
}

// seedValues has a value for each seed that could measure a quantity.
type seedValues []float64

func (v seedValues) standardError() float64 { return stat.StdErr(stat.StdDev(v, nil), float64(len(v))) }

// isLike reports whether two means are equal within their noise. The test makes over a thousand
// comparisons, so it allows four standard errors of the difference, and 1 % for the metrics that
// have no noise.
func (v seedValues) isLike(other seedValues) bool {
	if min(len(v), len(other)) < metamorphicSeeds/3 { // too few for a mean, which must then not be easy to get in the other wording
		return max(len(v), len(other)) < metamorphicSeeds
	}
	a, b := stat.Mean(v, nil), stat.Mean(other, nil)
	return math.Abs(a-b) <= 4*math.Hypot(v.standardError(), other.standardError())+0.01*max(a, b)
}

func (v seedValues) String() string {
	return fmt.Sprintf("%.4g ± %.2g (%d seeds)", stat.Mean(v, nil), v.standardError(), len(v))
}
