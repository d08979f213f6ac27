package scenario_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
	"hearsay/sim/scenario"
)

// small begins a scenario with the nodes a-1, a-2 and b-1. It has six lines.
const small = `scenario: v1
name: small
topology:
  regions:
    - {id: a, at: [50, 8], nodes: 2}
    - {id: b, at: [40, -74], nodes: 1}
`

// variedToken gives a scenario one variant without bookmarks and one with them. It has two lines.
const variedToken = `vary: {token: [none, rw]}
workload: {session: {token: "${token}"}}
`

func parse(t *testing.T, text string) *scenario.File {
	t.Helper()
	f, err := scenario.Parse([]byte(text))
	if err != nil {
		t.Fatalf("Parse: %v, of\n%s", err, text)
	}
	return f
}

func firstCase(t *testing.T, text string) *scenario.Case {
	t.Helper()
	f := parse(t, text)
	c, err := f.Case(f.Variants[0], f.Seeds.From)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The flag --variant narrows Variants. Conditions on the other variants must remain valid.
func TestNarrowedVariants(t *testing.T) {
	f := parse(t, small+variedToken+"assert: [{always: causal, when: {token: rw}}]\n")
	f.Variants = f.Variants[:1]
	if _, err := f.Case(f.Variants[0], 1); err != nil {
		t.Error(err)
	}
}

func TestBlockStyle(t *testing.T) {
	f, err := scenario.Parse([]byte(small + "faults:\nassert:\n  - expect: availability\n    ge: 99%\n"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := f.Case(nil, 1)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.Asserts[0].Text, "expect: availability, ge: 99%"; got != want || len(c.Config.Faults) > 0 {
		t.Errorf("the assertion is %q with %d faults, want %q with none", got, len(c.Config.Faults), want)
	}
}

func TestTooLong(t *testing.T) {
	text := small + "doc: " + strings.Repeat("x", scenario.MaxBytes)
	if _, err := scenario.Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), "1 MiB") {
		t.Errorf("Parse of more than 1 MiB = %v, want an error that names the limit", err)
	}
	if _, err := scenario.Parse([]byte(text[:scenario.MaxBytes])); err != nil {
		t.Errorf("Parse of 1 MiB = %v, want none", err)
	}
}

// No text makes Parse panic, and every error has a position.
func FuzzParse(f *testing.F) {
	f.Add(small + "store:\nworkload: {weights: {a: 1}, keys: {count: \"swarm(1..9)\"}}\nassert: {always: causal, by: node}\n")
	f.Add(small + `vary: {v: [1s, 2s]}
faults: [{do: net.cut, link: a -> b, for: "${v}"}]
swarm: {plan: [{do: proc.crash, count: 1..3}]}
`)
	f.Add(small + "script: {steps: [{at: 1s, who: Ann, do: get, key: k}, ~]}\n")
	f.Fuzz(func(t *testing.T, text string) {
		_, err := scenario.Parse([]byte(text))
		if _, ok := errors.AsType[*scenario.Error](err); err != nil && !ok {
			t.Errorf("Parse = %v, want an error with a position", err)
		}
	})
}

// Paths are the keys of draws. A change of a path would change the runs of existing files.
func TestPathsKeyDraws(t *testing.T) {
	const wide = `"swarm(1..1000)"`
	c := firstCase(t, small+"workload: [{sessions: "+wide+"}, {sessions: "+wide+"}]\nfaults: {do: clock.drift, on: all, ppm: "+wide+"}\n")
	for path, got := range map[string]int{
		"workload.sessions": c.Config.Workloads[1].Sessions,
		"faults[0].ppm":     int(c.Config.Faults[0].Spec.(fault.ClockDrift).Rate),
	} {
		if want := 1 + int(sim.Rand(1, "scenario "+path)%1000); got != want {
			t.Errorf("%s is %d, want %d", path, got, want)
		}
	}
}

func TestSwarmIsDrawnBySeed(t *testing.T) {
	f := parse(t, small+`network: {loss: {p: "swarm(0..30%)"}}
workload: {keys: {count: "swarm(10..500)", popularity: "swarm(uniform|zipf(0.8..1.3))"}}
`)
	losses := map[int]bool{}
	keys := map[int]bool{}
	popular := 0
	for seed := range uint64(50) {
		c, err := f.Case(nil, seed)
		if err != nil {
			t.Fatal(err)
		}
		again, _ := f.Case(nil, seed)
		loss := c.Config.Network.Losses.PerMillion
		count := c.Config.Workloads[0].Keys
		if loss < 0 || loss > 300_000 || count < 10 || count > 500 {
			t.Fatalf("seed %d: loss %d per million and %d keys, want at most 300000 and 10 to 500", seed, loss, count)
		}
		if again.Config.Network.Losses.PerMillion != loss || again.Config.Workloads[0].Keys != count {
			t.Fatalf("seed %d: the second draw differs", seed)
		}
		if c.Config.Workloads[0].Popularity != nil {
			popular++
		}
		losses[loss] = true
		keys[count] = true
	}
	if len(losses) < 30 || len(keys) < 30 || popular < 10 || popular > 40 {
		t.Errorf("50 seeds draw %d different losses, %d numbers of keys, and zipf %d times; want most to differ, and zipf in half",
			len(losses), len(keys), popular)
	}
}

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
	given := firstCase(t, small+"network: {matrix_rtt_ms: {a-b: [100, 120, 200]}}\n").Config.Network.Paths
	if got, want := given[0][1].Least, 49*time.Millisecond; got != want || given[1][0].Least != want {
		t.Errorf("a round trip of 100 ms has one-way delays of %v and %v, want %v", got, given[1][0].Least, want)
	}
}

// Each item of "faults" expands to the expected faults, on the machines that it selects.
func TestFaults(t *testing.T) {
	const topology = `scenario: v1
name: x
time: {warmup: 10s, run: 30s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}]}
faults:
  - {at: 5s, for: 2s, `
	for _, tt := range []struct{ text, want string }{
		{"do: net.cut, link: 'a -> b'}", "15s net.cut from 0, 1, 2 to 3, 4 for 2s"},
		{"do: net.cut, link: 'a-1 <-> region:b'}", "15s net.cut from 0 to 3, 4 for 2s; 15s net.cut from 3, 4 to 0 for 2s"},
		{"do: net.cut, link: 'node:a-2 -> all'}", "15s net.cut from 1 to 0, 2, 3, 4 for 2s"},
		{"do: net.cut, link: 'all -> b'}", "15s net.cut from 0, 1, 2 to 3, 4 for 2s"},
		{"do: net.loss, p: 30%, link: 'a <-> region:a'}", "15s net.loss p=30% from 0, 1, 2 to 0, 1, 2 for 2s"},
		{"do: net.cut, on: 'region:b'}", "15s net.cut from 3, 4 to 0, 1, 2 for 2s; 15s net.cut from 0, 1, 2 to 3, 4 for 2s"},
		{"do: net.loss, p: 30%}", "15s net.loss p=30% on all links for 2s"},
		{"do: net.partition, groups: [[a-1, b], a-2, [a-3]]}", "15s net.partition between (0, 3, 4) and 1 and 2 for 2s"},
		{"do: net.partition, groups: [b, 'all_but(b)']}", "15s net.partition between (3, 4) and (0, 1, 2) for 2s"},
		{"do: net.isolate, on: b}", "15s net.isolate on 3, 4 for 2s"},
		{"do: net.bandwidth, rate: 2Mbit, on: b}", "15s net.bandwidth rate=2Mbit on 3, 4 for 2s"},
		{"do: net.dup, p: 5%}", "15s net.dup p=5% on all links for 2s"},
		{"do: net.reorder, p: 5%, window: 200ms}", "15s net.reorder p=5% window=200ms on all links for 2s"},
		{"do: net.loss, p: 30%, link: 'a-1 -> b'}", "15s net.loss p=30% from 0 to 3, 4 for 2s"},
		{"do: net.corrupt, p: 1%, on: a-1}", "15s net.corrupt p=1% on 0 for 2s"},
		{
			"do: net.delay, by: 200ms, jitter: 10%, link: 'a <-> b-1'}",
			"15s net.delay by=200ms jitter=10% from 0, 1, 2 to 3 for 2s; 15s net.delay by=200ms jitter=10% from 3 to 0, 1, 2 for 2s",
		},
		{"do: net.clog, link: 'a -> b'}", "15s net.clog from 0, 1, 2 to 3, 4 for 2s"},
		{"do: net.half_open, on: region:b}", "15s net.half_open on 3, 4 for 2s"},
		{"do: proc.slow, on: a-1, by: 5ms}", "15s proc.slow by=5ms on 0 for 2s"},
		{"do: disk.stall, on: a-1}", "15s disk.stall on 0 for 2s"},
		{"do: clock.drift, on: a-1, ppm: -500}", "15s clock.drift ppm=-500 on 0 for 2s"},
		{"do: member.join, on: b-2}", "0s member.join on 4 for 15s"},
		{"do: proc.crash, on: b-2, restart_after: 7s}", "15s proc.crash on 4 for 7s"},
		{"do: proc.pause, on: 'all_but(region:a)'}", "15s proc.pause on 3, 4 for 2s"},
		{"do: proc.suspend, on: a-1}", "15s proc.suspend on 0 for 2s"},
		{"do: proc.wipe, on: 'node:b-1'}", "15s proc.wipe on 3 for 2s"},
		{"do: proc.wipe, on: 'node:b-1', init: true}", "15s proc.wipe init=true on 3 for 2s"},
		{"do: disk.slow, on: all, by: 50ms}", "15s disk.slow by=50ms on 0, 1, 2, 3, 4 for 2s"},
		{"do: disk.full, on: a-1}", "15s disk.full on 0 for 2s"},
		{"do: disk.fsync_fail, on: a-1}", "15s disk.fsync_fail on 0 for 2s"},
		{"do: clock.step, on: a-1, by: -800ms}", "15s clock.step by=-800ms on 0 for 2s"},
		{"do: member.forget, on: a-1, by: b-1}", "15s member.forget on 0 by 3 for 2s"},
		{"do: member.leave, on: a-1}", "15s member.leave on 0 for 2s"},
		{"do: member.suspect, on: a-1, by: region:b}", "15s member.suspect on 0 by 3, 4 for 2s"},
		{"every: 10s, until: 20s, do: proc.pause, on: a-1}", "15s proc.pause on 0 for 2s; 25s proc.pause on 0 for 2s"},
	} {
		var got []string
		for _, f := range firstCase(t, topology+tt.text+"\n").Config.Faults {
			got = append(got, f.String())
		}
		if text := strings.Join(got, "; "); text != tt.want {
			t.Errorf("%s is %q, want %q", tt.text, text, tt.want)
		}
	}
	for selector, want := range map[string]int{"minority": 2, "majority": 3, "random(4)": 4, "random(40%)": 2} {
		f := parse(t, topology+fmt.Sprintf("do: proc.pause, on: '%s'}\n", selector))
		differ := map[string]bool{}
		for seed := range uint64(30) {
			c, err := f.Case(nil, seed)
			if err != nil {
				t.Fatal(err)
			}
			if got := len(c.Config.Faults[0].On); got != want {
				t.Errorf("%s of 5 nodes selects %d, want %d", selector, got, want)
			}
			differ[fmt.Sprint(c.Config.Faults[0].On)] = true
		}
		if len(differ) < 3 {
			t.Errorf("%s selects %d different sets of nodes in 30 seeds, want at least 3", selector, len(differ))
		}
	}
}

// Each shape cuts the expected links.
func TestShapes(t *testing.T) {
	const (
		nodes = 7
		head  = "scenario: v1\nname: x\ntopology: {generate: {regions: 2, nodes: 7}}\n"
	)
	for shape, want := range map[string]string{ // sorted: from how many others each machine receives
		"halves": "2 2 2 3 3 3 3", "isolate": "0 5 5 5 5 5 5", "bridge": "3 3 3 3 3 3 6", "one-way": "3 3 3 3 6 6 6",
	} {
		c := firstCase(t, head+"faults: [{do: net.cut, shape: "+shape+"}]\n")
		senders := countSenders(c.Config.Faults, nodes)
		var counts []string
		for _, n := range slices.Sorted(slices.Values(senders)) {
			counts = append(counts, fmt.Sprint(n))
		}
		if got := strings.Join(counts, " "); got != want {
			t.Errorf("%s: machines receive from %s others, want %s", shape, got, want)
		}
	}
	ring := firstCase(t, head+"faults: [{do: net.cut, shape: ring}]\n")
	for machine, n := range countSenders(ring.Config.Faults, nodes) {
		if n+1 <= nodes/2 || n == nodes-1 {
			t.Errorf("in a ring of %d, machine %d receives from %d others, want a majority but not all", nodes, machine, n)
		}
	}
}

// countSenders returns from how many others each machine can receive.
func countSenders(cuts []sim.Fault, nodes int) []int {
	senders := make([]int, nodes)
	for to := range nodes {
		for from := range nodes {
			cut := slices.ContainsFunc(cuts, func(f sim.Fault) bool { return f.BlocksLink(from, to) })
			if from != to && !cut {
				senders[to]++
			}
		}
	}
	return senders
}

// Each seed draws its own plan.
func TestSwarmPlan(t *testing.T) {
	f := parse(t, `scenario: v1
name: x
time: {warmup: 10s, run: 40s}
topology: {generate: {regions: 2, nodes: 10}}
swarm:
  enable: {each_fault_p: 0.5}
  plan:
    - {do: net.cut, count: 1..3, for: 1s..9s, shape: [halves, ring, one-way]}
    - {do: proc.crash, count: 1..20, restart_after: 1s..60s}
    - {do: clock.step, count: 0..5, by: -5s..5s}
`)
	with := map[string]int{}
	plans := map[string]bool{}
	for seed := range uint64(60) {
		c, err := f.Case(nil, seed)
		if err != nil {
			t.Fatal(err)
		}
		kinds := map[string]bool{}
		for _, f := range c.Config.Faults {
			kinds[f.Spec.Kind().Name] = true
			step, _ := f.Spec.(fault.ClockStep)
			if f.At < 10*time.Second || f.At > 50*time.Second || step.By.Abs() > 5*time.Second {
				t.Errorf("seed %d has %v, outside its ranges", seed, &f)
			}
		}
		for kind := range kinds {
			with[kind]++
		}
		plans[fmt.Sprint(c.Config.Faults)] = true
	}
	if cuts, crashes := with["net.cut"], with["proc.crash"]; cuts < 15 || cuts > 45 || crashes < 15 || crashes > 45 || len(plans) < 40 {
		t.Errorf("of 60 seeds, %d have cuts, %d have crashes, and %d differ; want half, half, and most", cuts, crashes, len(plans))
	}
}

// After the run the core is healed, and every other node has a permanent fault.
func TestCoreIsHealed(t *testing.T) {
	c := firstCase(t, `scenario: v1
name: x
time: {warmup: 2s, run: 8s}
topology: {generate: {regions: 2, nodes: 10}}
swarm: {then: {heal: {core: random(60%)}, demand: {within: 20s}}}
`)
	broken := map[int]bool{}
	for _, f := range c.Config.Faults {
		if f.At < c.Config.For && f.At+f.For > c.Config.For+c.Config.Settle {
			for _, set := range [][]int{f.On, f.From, f.To, f.By} {
				if len(set) == 1 {
					broken[set[0]] = true
				}
			}
		}
	}
	if len(c.Config.Core) != 6 || len(broken) != 4 || c.Config.Settle != 20*time.Second {
		t.Errorf("of 10 machines, %v are healed and %v stay broken, with %v to converge; want 6, the other 4, and 20s",
			c.Config.Core, broken, c.Config.Settle)
	}
	for _, m := range c.Config.Core {
		if broken[m] {
			t.Errorf("machine %d is in the core but stays broken", m)
		}
	}
	if v := sim.Must(c.Run(nil)).Result.Violation; v != nil {
		t.Errorf("got the violation %v, want none", v)
	}
}

func TestRun(t *testing.T) {
	f := parse(t, small+`time: {warmup: 4s, run: 6s}
vary: {token: [none, causal]}
workload:
  sessions: 10
  arrival: {rate: 1000/s}
  roam: {every: 200ms}
  session: {token: "${token}"}
assert:
  - {always: contract}
  - {always: causal, when: {token: causal}}
  - {never: causal, when: {token: none}}
  - {sometimes: read_your_writes.violated, when: {token: none}}
  - {sometimes: event.batch_applied}
  - {sometimes: event.replica_mismatch}
  - {expect: availability, ge: 98%}
  - {expect: messages_per_write, le: 1}
  - {measure: propagation, quantile: 50%}
`)
	if len(f.Variants) != 2 {
		t.Fatalf("%d variants, want 2", len(f.Variants))
	}
	for i, want := range []string{
		"contract true, causal true, read_your_writes.violated true, event.batch_applied true, " +
			"event.replica_mismatch false, availability true, messages_per_write false, propagation true",
		"contract true, causal true, event.batch_applied true, " +
			"event.replica_mismatch false, availability true, messages_per_write false, propagation true",
	} {
		c, err := f.Case(f.Variants[i], f.Seeds.From)
		if err != nil {
			t.Fatal(err)
		}
		r, err := c.Run(nil)
		if err != nil {
			t.Fatal(err)
		}
		var got, message []string
		for _, v := range r.Verdicts {
			got = append(got, fmt.Sprint(v.Assertion.Subject, " ", v.Holds))
			message = append(message, v.Assertion.Text+": "+v.Message)
		}
		if text := strings.Join(got, ", "); text != want {
			t.Errorf("%v: verdicts are\n%s, want\n%s:\n%s", f.Variants[i], text, want, strings.Join(message, "\n"))
		}
		if r.Code() != scenario.Expectation {
			t.Errorf("%v: code %d with more than one message for each write, want %d", f.Variants[i], r.Code(), scenario.Expectation)
		}
	}
}

// Assertions can select nodes, times and fault-free periods, and repeat for each region, node or
// time after a write.
func TestScopes(t *testing.T) {
	c := firstCase(t, `scenario: v1
name: x
time: {warmup: 2s, run: 10s, settle: 30s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}]}
workload: {sessions: 20, arrival: {rate: 400/s}}
faults: [{id: full, at: 3s, for: 3s, do: disk.full, on: "region:a"}]
assert:
  - {expect: availability, kind: put, le: 95%}
  - {expect: availability, kind: put, except: full, ge: 99%}
  - {expect: availability, kind: put, on: "region:b", ge: 99%}
  - {expect: availability, kind: put, after: 3s, within: 3s, on: "region:a", le: 5%}
  - {expect: availability, kind: put, by: region, ge: 99%}
  - {expect: latency, kind: get, quantile: 50%, le: 0s}
  - {expect: latency, kind: put, quantile: 10%, ge: 100us, le: 1s}
  - {measure: t_visibility, at: [100ms, 500ms], by: [region_pair]}
  - {measure: stale_reads, by: node}
  - {always: convergence, within: 20s}
  - {always: convergence, within: 1ns}
  - {always: no_lost_acked_write, scope: region}
  - {expect: furthest_behind, ge: 3s, le: 9s}
  - {measure: messages_per_second}
`)
	r, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	if r.Result.Violation != nil {
		t.Fatal(r.Result.Violation)
	}
	var fails []string
	for _, v := range r.Verdicts {
		if !v.Holds {
			fails = append(fails, v.Assertion.Text)
		}
	}
	want := []string{"{expect: availability, kind: put, by: region, ge: 99%}", "{always: convergence, within: 1ns}"}
	if !slices.Equal(fails, want) {
		t.Errorf("failed: %q, want %q; %s", fails, want, r.Summary())
	}
	for _, line := range []string{"a: ", "b -> a: 100ms ", "a-3: ", "; 500ms 100.00 %, of "} {
		if !strings.Contains(r.Summary(), line) {
			t.Errorf("no line has %q in %s", line, r.Summary())
		}
	}
}

// Recording a history does not change the run.
func TestRecordingChangesNothing(t *testing.T) {
	c := firstCase(t, small+"time: {warmup: 1s, run: 3s}\n")
	want := engine.Run(c.Config, invariant.All()).Digest
	r, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	if r.Result.Digest != want {
		t.Errorf("digest %v with recording, %v without", r.Result.Digest, want)
	}
}

// All shipped scenarios are valid, and README.md lists them.
func TestShipped(t *testing.T) {
	files, err := filepath.Glob("../examples/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios: %v", len(files), err)
	}
	index, err := os.ReadFile("../examples/README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		f, err := scenario.Parse(text)
		if err != nil {
			t.Errorf("%s:%v", file, err)
			continue
		}
		if want := f.Name + ".yaml"; filepath.Base(file) != want || f.Doc == "" {
			t.Errorf("%s has the name %s and the doc %q, want the file's name and a question", file, f.Name, f.Doc)
		}
		if line := fmt.Sprintf("\n| [%s](%s.yaml) | %s |\n", f.Name, f.Name, f.Doc); !strings.Contains(string(index), line) {
			t.Errorf("missing line in sim/examples/README.md:%s", line)
		}
	}
}

// The list of events is complete.
func TestEvents(t *testing.T) {
	named := regexp.MustCompile(`EventName\(\) string\s+\{ return "(\w+)" \}`)
	count := 0
	for _, folder := range []string{"gossip", "gossip/compare", "node"} {
		files, err := filepath.Glob("../../" + folder + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, event := range named.FindAllStringSubmatch(string(text), -1) {
				count++
				if err := scenario.CheckEvent(event[1]); err != nil {
					t.Errorf("%s has the event %s: %v", file, event[1], err)
				}
			}
		}
	}
	all := scenario.CheckEvent("")
	if n := strings.Count(all.Error(), ",") + 1; count != n {
		t.Errorf("nodes have %d events, the list has %d: %v", count, n, all)
	}
}

// The fields place and weights decide in which regions sessions start.
func TestWeights(t *testing.T) {
	for text, want := range map[string][]int{
		"place: evenly":  {1, 1},
		"place: by-node": {2, 1},
		"place: by-region-weight, weights: {b: 3}": {0, 3},
	} {
		if got := firstCase(t, small+"workload: {"+text+"}\n").Config.Workloads[0].Weights; !slices.Equal(got, want) {
			t.Errorf("%s: weights are %v, want %v", text, got, want)
		}
	}
}

func TestUnits(t *testing.T) {
	c := firstCase(t, small+`network: {bandwidth: {inter_region: 2.5Mbit, queue: 1.5KiB}, loss: {p: 0.01%}}
workload: {values: {bytes: 3kB}}
`)
	if n := c.Config.Network; n.Rate != 312_500 || n.Queue != 1536 || n.Losses.PerMillion != 100 {
		t.Errorf("2.5Mbit, 1.5KiB and 0.01%% are %d B/s, %d B and %d per million; want 312500, 1536 and 100",
			n.Rate, n.Queue, n.Losses.PerMillion)
	}
	if got := c.Config.Workloads[0].Size[0].Value; got != 3000 {
		t.Errorf("3kB are %d bytes, want 3000", got)
	}
}

// A machine that has not joined yet does not count for furthest_behind.
func TestJoiningNodeHasNoLag(t *testing.T) {
	r := run(t, small+`time: {warmup: 1s, run: 6s}
workload: {arrival: {rate: 10/s}}
faults: [{at: 0s, for: 3s, do: member.join, on: a-2}]
assert: [{expect: furthest_behind, le: 10s}]
`)
	if r.Code() != scenario.Passed {
		t.Errorf("want a pass: %s", r.Summary())
	}
}

// Injected clock faults do not violate hlc_bounded.
func TestInjectedClockFaults(t *testing.T) {
	for _, fault := range []string{"do: clock.drift, ppm: 100000", "do: clock.step, by: 5s"} {
		r := run(t, small+`time: {warmup: 2s, run: 15s}
faults: [{for: 14s, on: a-1, `+fault+`}]
assert: [{always: hlc_bounded}]
`)
		if r.Code() != scenario.Passed || r.Report.Finding(consistency.HLCBounded).Checked == 0 {
			t.Errorf("%s: want hlc_bounded to be checked and to hold: %s", fault, r.Summary())
		}
	}
}

// Under random faults, clients have the guarantees that their responses state. The session guarantees start
// afresh for a session that has lost its bookmark.
func TestGuaranteesInChaos(t *testing.T) {
	lost := uint64(0)
	checked := map[consistency.Property]uint64{}
	for seed := uint64(0); seed < 12 || (lost == 0 && seed < 200); seed++ { // few seeds lose a bookmark
		c := &scenario.Case{Config: sim.Config{Seed: seed, Nodes: 6, For: 20 * time.Second}}
		r, err := c.Run(nil)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if r.Result.Violation != nil {
			t.Fatalf("seed %d: %v", seed, r.Result.Violation)
		}
		lost += r.Result.Stats.BookmarksLost
		for _, p := range []consistency.Property{
			consistency.ReadYourWrites, consistency.MonotonicReads, consistency.MonotonicWrites, consistency.WritesFollowReads,
			consistency.Causal, consistency.RegionReadYourWrites, consistency.HonestStaleness,
			consistency.NoThinAirReads, consistency.SessionTokens, consistency.Convergence,
		} {
			f := r.Report.Finding(p)
			checked[p] += f.Checked
			if !f.Holds() {
				t.Errorf("seed %d, with %d bookmarks lost: %s", seed, r.Result.Stats.BookmarksLost, f.Message)
			}
		}
	}
	for p, n := range checked {
		if n < 500 {
			t.Errorf("%s was checked %d times, want at least 500", p, n)
		}
	}
	if lost == 0 {
		t.Error("no bookmark was lost")
	}
}

// A region that was cut off may show deleted values for a while. Only a scenario that asserts
// no_resurrection forbids that.
func TestLateDeleteIsNoResurrection(t *testing.T) {
	for asserted, holds := range map[string]bool{"contract": true, "no_resurrection": false} {
		r := run(t, small+`time: {run: 12s}
store: {bound: 4s}
workload: {arrival: {rate: 50/s}, keys: {count: 50}, mix: {get: 70%, put: 15%, delete: 15%}}
faults: [{at: 1s, for: 10s, do: net.cut, on: "region:b"}]
assert: [{always: `+asserted+`}]
`)
		if f := r.Report.Finding(consistency.NoResurrection); f.Holds() != holds {
			t.Errorf("always: %s: %d of %d reads return a deleted value, want none: %t; %s",
				asserted, f.Violations, f.Checked, holds, f.Message)
		}
	}
}

// A write from a wrong clock gets a new version, and is not lost.
func TestReissuedWriteIsNotLost(t *testing.T) {
	r := run(t, strings.Replace(small, "nodes: 2", "nodes: 3", 1)+`time: {warmup: 2s, run: 15s, settle: 60s}
workload: {sessions: 10, keys: {count: 500000}, mix: {put: 100%}}
faults:
  - {at: 2s, for: 6s, do: clock.step, on: a-2, by: 1h}
  - {at: 2s, for: 6s, do: clock.step, on: a-3, by: 1h}
assert: [{always: no_lost_acked_write}]
`)
	if r.Code() != scenario.Passed {
		t.Errorf("want a pass: %s", r.Summary())
	}
}

// A verdict explains why operations failed, and distinguishes that from having no operations.
func TestVerdictsSayWhy(t *testing.T) {
	r := run(t, small+`time: {warmup: 2s, run: 10s}
store: {bound: 2s}
workload: {sessions: 20, arrival: {rate: 400/s}, mix: {get: 50%, put: 50%}}
faults:
  - {at: 1s, for: 5s, do: disk.full, on: "region:a"}
  - {at: 1s, for: 7s, do: net.cut, on: "region:b"}
assert:
  - {expect: availability, kind: put, on: "region:a", ge: 99%}
  - {measure: latency, kind: put, on: "region:a", after: 2s, within: 1s}
  - {measure: latency, kind: delete}
  - {measure: t_visibility, at: 1h}
  - {always: bounded_staleness}
`)
	for i, want := range []string{
		`^[\d.]+ %, of \d+; \d+ times: not ready: its disk is full, so it rejects writes until space is freed$`,
		`^more than 2s, of \d+, of which \d+ failed; \d+ times: not ready: its disk is full`,
		`^no such operation$`,
		`^it needs 20 reads`,
		`; the read is [\d.]+s stale and misses \d+ acknowledged writes$`,
	} {
		if v := r.Verdicts[i]; !regexp.MustCompile(want).MatchString(v.Message) {
			t.Errorf("%s: message %q, want %s", v.Assertion.Text, v.Message, want)
		}
	}
}

// One fault forgets all nodes of a region. If the cluster refuses that, the summary says so.
func TestForgetRegion(t *testing.T) {
	const islands = `scenario: v1
name: x
time: {warmup: 2s, run: 30s, settle: 60s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}, {id: c, at: [1, 103], nodes: 2}]}
workload: {arrival: {rate: 5/s}}
faults:
  - {at: 1s, for: 25s, do: net.cut, on: "region:c"}
`
	baseline := run(t, islands)
	for fault, want := range map[string]string{
		`on: "region:c", by: a-1`: "",
		`on: "region:b", by: c-1`: "  refused     after 15s, b-1, b-2, requested from c-1: cannot forget ",
	} {
		r := run(t, islands+"  - {at: 15s, do: member.forget, "+fault+"}\n")
		if r.Result.Violation != nil {
			t.Fatalf("%s: %v", fault, r.Result.Violation)
		}
		epochs := r.Result.Stats.Count("epoch_adopted")
		before := baseline.Result.Stats.Count("epoch_adopted")
		if (epochs > before) != (want == "") {
			t.Errorf("%s: %d epochs were adopted, %d without the fault", fault, epochs, before)
		}
		if got := r.Summary(); !strings.Contains(got, want) || (want == "" && strings.Contains(got, "refused")) {
			t.Errorf("%s: summary\n%s\nwant %q", fault, got, want)
		}
	}
}

// If a client had no bookmark, a violated session guarantee says so.
func TestNeedsBookmark(t *testing.T) {
	for token, want := range map[string]bool{"none": true, "rw": false} {
		r := run(t, small+`time: {warmup: 4s, run: 6s}
workload: {sessions: 10, arrival: {rate: 1000/s}, roam: {every: 200ms}, session: {token: `+token+`}}
assert: [{always: read_your_writes}, {always: convergence}]
`)
		v := r.Verdicts[0]
		advises := strings.Contains(v.Note, "workload: {session: {token: rw}}")
		if v.Holds == want || advises != want || !strings.HasSuffix(v.Message, v.Note) || r.Verdicts[1].Note != "" {
			t.Errorf("token: %s: holds: %v, note %q in message %q; want a violation with advice: %t",
				token, v.Holds, v.Note, v.Message, want)
		}
	}
}

// A workload sends requests only between from and until.
func TestWorkloadWindow(t *testing.T) {
	r := run(t, small+`time: {warmup: 1s, run: 6s}
workload: [{until: 2s, mix: {put: 100%}}, {from: 4s, mix: {get: 100%}}]
`)
	var count [2]int
	for i := range r.History.Len() {
		op := r.History.Op(uint32(i))
		workload := 0
		least := time.Second
		most := 3 * time.Second
		if op.Kind == consistency.Get {
			workload = 1
			least = 5 * time.Second
			most = 7 * time.Second
		}
		count[workload]++
		if op.Invoked < least || op.Invoked >= most {
			t.Errorf("workload %d sends a request at %v, want %v to %v", workload, op.Invoked, least, most)
		}
	}
	if min(count[0], count[1]) < 10 {
		t.Errorf("%v operations, want at least 10 of each workload", count)
	}
}

// With failover, clients leave a node that is down or hangs.
func TestFailover(t *testing.T) {
	for _, fault := range []string{"proc.crash", "proc.pause"} {
		for failover, want := range map[string]scenario.Code{"0s": scenario.Expectation, "200ms": scenario.Passed} {
			r := run(t, small+`time: {warmup: 2s, run: 10s}
workload: {weights: {a: 1}, arrival: {rate: 100/s}, session: {failover: `+failover+`}}
faults: [{for: 8s, on: a-1, do: `+fault+`}]
assert:
  - {expect: availability, kind: get, ge: 90%}
`)
			if r.Code() != want {
				t.Errorf("%s, failover: %s: code %v, want %v; %s", fault, failover, r.Code(), want, r.Summary())
			}
		}
	}
}

// The metric ready is the time until a node first responds.
func TestReady(t *testing.T) {
	r := run(t, small+`time: {warmup: 2s, run: 10s}
workload: {sessions: 20, arrival: {rate: 100/s}}
faults: [{at: 1s, do: proc.crash, on: a-1, restart_after: 4s}]
assert:
  - {expect: ready, on: a-1, after: 2s, ge: 2.9s, le: 6s}
  - {expect: ready, on: a-1, after: 2s, within: 1s, ge: 0.8s}
  - {expect: ready, on: a-2, after: 2s, le: 2s}
`)
	if r.Code() != scenario.Passed {
		t.Errorf("want a pass: %s", r.Summary())
	}
}

// A fault without a duration lasts a second, with a warning.
func TestFaultWithoutFor(t *testing.T) {
	for fault, want := range map[string]string{
		"do: net.loss, p: 5%":                        "7:11: faults[0] has no for, so it lasts 1s",
		"do: proc.crash, on: a-1":                    "7:11: faults[0] has no restart_after, so it lasts 1s",
		"do: proc.crash, on: a-1, restart_after: 4s": "",
		"do: net.loss, p: 5%, for: 1s":               "",
		"do: member.forget, on: a-1, by: b-1":        "",
		"at: 5s, do: member.join, on: a-2":           "",
	} {
		var notes []string
		for _, n := range parse(t, small+"faults: [{"+fault+"}]\n").Notes {
			notes = append(notes, n.Error())
		}
		if got := strings.Join(notes, "; "); got != want {
			t.Errorf("%s: notes %q, want %q", fault, got, want)
		}
	}
}

// A single counting client loses nothing. Several lose concurrent increments, even with bookmarks.
func TestCounter(t *testing.T) {
	lost := func(workload string) (float64, uint64) {
		r := run(t, small+`time: {warmup: 2s, run: 10s}
workload: {counter: true, keys: {count: 1}, arrival: {model: closed, think: 20ms}, `+workload+`}
assert: [{measure: lost_increments}, {always: contract}]
`)
		if r.Code() != scenario.Passed {
			t.Fatal(r.Summary())
		}
		f := r.Verdicts[0].Measurements[0]
		return f.Value, f.Of
	}
	if share, of := lost("sessions: 1"); share != 0 || of < 100 {
		t.Errorf("one session loses %v of %d increments, want none of at least 100", share, of)
	}
	for _, token := range []string{"none", "rw"} {
		if share, of := lost("sessions: 6, session: {token: " + token + "}"); share < 0.3 || share >= 1 || of < 300 {
			t.Errorf("token: %s: six sessions lose %v of %d increments, want between a third and all", token, share, of)
		}
	}
}

// docs/scenarios.md mentions every name.
func TestReference(t *testing.T) {
	text, err := os.ReadFile("../../docs/scenarios.md")
	if err != nil {
		t.Fatal(err)
	}
	// Errors list all valid names.
	const unknown = "xxxxxxxxxxxxxxxx"
	for _, format := range []string{
		"faults: [{do: net.cut, %s: 1}]",
		"assert: [{measure: %s}]",
		"assert: [{always: %s}]",
		"%s: 1",
		"workload: {%s: 1}",
		"store: {%s: 1}",
		"network: {%s: 1}",
		"time: {%s: 1}",
	} {
		wrong := fmt.Sprintf(format, unknown)
		_, err := scenario.Parse([]byte(small + wrong + "\n"))
		if err == nil {
			t.Fatalf("no error for %s", wrong)
		}
		_, list, found := strings.Cut(err.Error(), ", want ")
		names := regexp.MustCompile(`[a-z_]+(\.[a-z_]+)?`).FindAllString(strings.Replace(list, " or ", ", ", 1), -1)
		if !found || len(names) < 3 {
			t.Errorf("%s: %v, want a list of all names", wrong, err)
		}
		for _, name := range names {
			if !regexp.MustCompile("`[^`\n]*\\b" + regexp.QuoteMeta(name) + "\\b[^`\n]*`").Match(text) {
				t.Errorf("docs/scenarios.md lacks %s", name)
			}
		}
	}
}

// A scenario can use every fault of package fault, and the engine implements or refuses each of them.
func TestEveryFaultRuns(t *testing.T) {
	for _, spec := range fault.Specs() {
		kind := spec.Kind()
		t.Run(kind.Name, func(t *testing.T) {
			fields := "on: a-2"
			switch {
			case kind.Target == fault.NodesBy:
				fields += ", by: a-1"
			case fault.Is[fault.ClusterLoseMajority](spec):
				fields = "on: a"
			case fault.Is[fault.NetPartition](spec):
				fields = "groups: [[a], [b]]"
			}
			for _, p := range fault.Params(spec) {
				if p.Unit != fault.UnitBool {
					fields += ", " + p.Name + ": " + p.Unit.Example()
				}
			}
			c := firstCase(t, `scenario: v1
name: x
time: {warmup: 2s, run: 3s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}]}
faults: [{at: 1s, for: 1s, do: `+kind.Name+", "+fields+"}]\n")
			if kind.IsClient() {
				run, err := c.Run(nil)
				if err != nil {
					t.Fatal(err)
				}
				if why := run.Unchecked(); !strings.Contains(why, "-- COMMAND") {
					t.Errorf("the run is unchecked because of %q, want a refusal of the fault", why)
				}
				return
			}
			if fault.Is[fault.DiskBitRot](spec) && testing.Short() {
				t.Skip("simulates the minutes until a scrub finds the damage")
			}
			r := engine.Run(c.Config, invariant.All())
			if r.Stats.Faults[kind.Name] == 0 {
				t.Errorf("the run had the faults %v, want %s", r.Stats.Faults, kind.Name)
			}
			if r.Violation != nil && !fault.Is[fault.DiskBitRot](spec) {
				t.Error(r.Violation)
			}
		})
	}
}
