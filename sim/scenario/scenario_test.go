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

const small = `scenario: v1
name: small
topology:
  regions:
    - {id: a, at: [50, 8], nodes: 2}
    - {id: b, at: [40, -74], nodes: 1}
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
	f := parse(t, small+"vary: {token: [none, rw]}\nworkload: {session: {token: \"${token}\"}}\nassert: [{always: causal, when: {token: rw}}]\n")
	f.Variants = f.Variants[:1]
	if _, err := f.Case(f.Variants[0], 1); err != nil {
		t.Error(err)
	}
}

// An error has its line and column, and a suggestion if possible.
func TestErrors(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{"nothing", "", "1:1: a scenario starts with"},
		{"no YAML", "scenario: [", "1:11: "},
		{"another version", "scenario: v2\nname: x\n", `1:11: scenario is "v2", want v1`},
		{"a plan", "plan: v1\nscenario: |\n  ${token}\n", "1:1: this file is a plan"},
		{"no name", "scenario: v1\n", "needs a name"},
		{"a field misspelt", small + "assrt: []\n", "7:1: the file takes no assrt, did you mean assert?"},
		{"a field outdented", small + "rate: 5/s\n", "7:1: the file takes no rate, want scenario, name"},
		{"a long field outdented", small + "session: {}\n", "7:1: the file takes no session, want scenario, name"},
		{"two letters swapped", small + "itme: {}\n", "did you mean time?"},
		{"a field twice", small + "network: {transport: stream, transport: datagram}\n", "transport"},
		{"no regions", "scenario: v1\nname: x\ntopology: {}\n", "topology has 0 regions, want 1 to 400"},
		{"a region twice", small + "    - {id: a, nodes: 1}\n", "7:8: duplicate region a"},
		{"a region nowhere", strings.Replace(small, "at: [40, -74], ", "", 1), "unknown distance between a and b"},
		{"a place of one number", strings.Replace(small, "[40, -74]", "[40]", 1), "6:20: a place has 1 numbers"},
		{"no place on earth", strings.Replace(small, "[40, -74]", "[400, -74]", 1), "6:20: latitude is 400, want -90 to 90"},
		{"a time without a unit", small + "time: {run: 30}\n", `7:13: time.run is "30", want a time like 200ms`},
		{"an unknown word", small + "network: {transport: steam}\n", `7:22: network.transport is "steam", want stream or datagram, did you mean stream?`},
		{"shares that do not add up", small + "workload: {mix: {get: 70%, put: 20%}}\n", "add up to 90.0%"},
		{"regions of two kinds", "scenario: v1\nname: x\ntopology: {generate: {regions: 3}, regions: [{id: a}]}\n", "3:23: topology has both regions and generate, want one"},
		{"an unknown distribution", small + "workload: {arrival: {model: closed, think: gauss(5ms)}}\n", "want a time like 200ms, 1.5s or 10m, uniform(a..b)"},
		{"an unknown variable", small + "workload: {session: {token: \"${token}\"}}\n", "7:29: workload.session.token uses ${token}, which is not in vary"},
		{"an unknown fault", small + "faults: [{do: net.cutt, link: \"a -> b\"}]\n", `7:15: faults[0] has do: "net.cutt", did you mean net.cut?`},
		{"an unknown field of a fault", small + "faults: [{do: proc.pause, on: all, by: 5s}]\n", "7:36: faults[0] takes no by"},
		{"an unknown field in a swarm", small + "swarm: {plan: [{do: net.clog, count: 0, share: 0.5}]}\n", "7:41: swarm.plan[0] takes no share"},
		{"an unknown metric", small + "assert: [{measure: msgs}]\n", "there is no metric msgs"},
		{"an unknown scope", small + "assert: [{always: no_lost_acked_write, scope: core}]\n", `7:47: assert[0].scope is "core", want all or region`},
		{"a fault without a target", small + "faults: [{do: proc.pause}]\n", "faults[0] needs on, for example on: node:a-1"},
		{"an unknown node", small + "faults: [{do: proc.pause, on: \"node:c-1\"}]\n", `7:31: faults[0] has on "node:c-1", want a node like node:a-1`},
		{"a link without an arrow", small + "faults: [{do: net.cut, link: a}]\n", "want one like"},
		{"a shape and a link", small + "faults: [{do: net.cut, shape: halves, link: 'a -> b'}]\n", "7:31: faults[0] has both link and shape"},
		{"a ring of three nodes", small + "faults: [{do: net.cut, shape: ring}]\n", "7:31: faults[0]: a ring needs at least 5 nodes"},
		{"a range outside swarm", small + "faults: [{do: proc.pause, on: all, for: 1s..5s}]\n", `7:41: faults[0].for is "1s..5s", want a time like 200ms`},
		{"an unknown fault in a swarm", small + "swarm: {plan: [{do: net.clogg, count: 0..2}]}\n", `7:21: swarm.plan[0] has do: "net.clogg", did you mean net.clog?`},
		{"too many faults", small + "faults: [{do: proc.pause, on: all, every: 1ms, until: 1h}]\n", "repeats 3600000 times"},
		{"an unknown property", small + "assert: [{always: read_your_write}]\n", "7:19: there is no property read_your_write, did you mean read_your_writes?"},
		{"another unknown property", small + "assert: [{always: ttl}]\n", "7:19: there is no property ttl"},
		{"a promise as a property", small + "assert: [{always: Durability}]\n", "7:19: there is no property Durability: contract stands for all guarantees"},
		{"a share without its sign", small + "assert: [{expect: availability, le: 5}]\n", "7:37: assert[0].le is 5, want 0% to 100%"},
		{"a blank value", small + "assert:\n  - always:\n", "assert[0].always is empty, want the name"},
		{"a tab", small + "time:\n\trun: 5s\n", "the same indentation, by spaces"},
		{"an expect without a bound", small + "assert: [{expect: staleness}]\n", "expect: staleness needs ge or le"},
		{"two faults with one id", small + "faults: [{id: x, do: net.loss, p: 1%}, {id: x, do: net.dup, p: 1%}]\n", "7:45: duplicate fault id x"},
		{"an unknown fault in except", small + "assert: [{always: causal, except: glass}]\n", "7:35: unknown fault id glass"},
		{"an unknown fault in except, without any ids", small + "faults: [{do: net.loss, p: 1%}]\nassert: [{always: causal, except: glass}]\n", "8:35: unknown fault id glass"},
		{"an empty place", strings.Replace(small, "[40, -74]", "[]", 1), "6:19: topology.regions[1].at is empty, want at least one value"},
		{"an empty round trip", small + "network: {matrix_rtt_ms: {a-b: []}}\n", "7:32: network.matrix_rtt_ms.a-b is empty"},
		{"an empty list of moments", small + "assert: [{expect: t_visibility, at: [], ge: 1%}]\n", "7:37: assert[0].at is empty"},
		{"an empty condition", small + "vary: {token: [none, rw]}\nworkload: {session: {token: \"${token}\"}}\nassert: [{always: causal, when: {token: []}}]\n", "9:41: assert[0].when.token is empty"},
		{"all but all", small + "faults: [{do: proc.wipe, on: all_but(all)}]\n", `7:30: faults[0] has on "all_but(all)", which selects no node`},
		{"a cut around all nodes", small + "faults: [{do: net.cut, on: all}]\n", "7:28: faults[0] affects traffic with the other nodes, but on selects all nodes"},
		{"both nodes and a link", small + "faults: [{do: net.loss, p: 1%, link: 'a -> b', on: a-1}]\n", "7:48: faults[0] takes no on"},
		{"a loss without a share", small + "faults: [{do: net.loss}]\n", "7:11: faults[0] needs p, for example p: 5%"},
		{"too small a loss", small + "faults: [{do: net.drop, p: 0.05%}]\n", "7:28: faults[0].p is 0.05%, want 0.1% to 100%"},
		{"a clock step without an amount", small + "faults: [{do: clock.step, on: a-1}]\n", "7:11: faults[0] needs by, for example by: 50ms"},
		{"a slow disk without a delay", small + "faults: [{do: disk.slow, on: a-1, by: 0s}]\n", "7:39: faults[0].by is 0s, want 1ns to 1h"},
		{"a repeated fault without an end", small + "faults: [{do: proc.pause, on: a-1, every: 5s}]\n", "7:11: faults[0] needs both every and until"},
		{"disks of half the nodes", strings.Replace(small, "nodes: 1", "nodes: 2", 1) + "faults: [{do: proc.wipe, on: random(2)}]\n", "7:30: faults[0] wipes 2 of 4 nodes, want less than half"},
		{"a scope of contract", small + "assert: [{always: contract, on: a-1}]\n", "7:29: assert[0] takes no on"},
		{"pairs of regions for another metric", small + "assert: [{measure: staleness, by: region_pair}]\n", "7:35: staleness has no pairs of regions"},
		{"roaming between nodes without sticky sessions", small + "workload: {session: {sticky: false}, roam: {to: other_node}}\n", "7:49: workload.roam.to is other_node, which needs session: {sticky: true}"},
		{"a workload that ends before it begins", small + "workload: {from: 5s, until: 4s}\n", "7:29: workload ends at 4s, but begins at 5s"},
		{"too late a failover", small + "workload: {session: {failover: 3s}}\n", "7:32: workload.session.failover is 3s, want 0s to 2s"},
		{"an assertion without a verb", small + "assert: [{property: causal}]\n", "needs always"},
		{"an unknown variable in when", small + "assert: [{always: causal, when: {token: rw}}]\n", "7:34: when uses token"},
		{"a misspelt topology", strings.Replace(small, "topology", "toplogy", 1), "3:1: the file takes no toplogy, did you mean topology?"},
		{"an unknown operation", small + "workload: {mix: {read: 90%, put: 10%}}\n", "7:18: workload.mix takes no read"},
		{"a value instead of fields", small + "workload: {keys: 10}\n", "7:18: workload.keys is 10, want fields: count or popularity"},
		{"no sessions", small + "workload: {weights: {a: 0}}\n", "7:22: workload.weights has no weight above 0"},
		{"an unused variable", small + "vary: {token: [none, rw]}\n", "7:8: vary lists token, but the file never uses ${token}"},
		{"too many nodes", strings.Replace(small, "nodes: 2", "nodes: 2000", 1), "nodes is 2000, want 1 to 1000"},
		{"too low a rate", small + "network: {bandwidth: {inter_region: 0.001Mbit}}\n", "want 0.008Mbit to 1000000Mbit"},
		{"descending percentiles", small + "network: {matrix_rtt_ms: {a-b: [100, 80, 200]}}\n", "7:33: p50, p99 and p99.9 are 100ms, 80ms and 200ms"},
		{"a distribution of one number", small + "workload: {values: {bytes: lognormal(200)}}\n", "want a size like 256KiB or 4kB, uniform"},
		{"a fault after the end", small + "time: {run: 10s}\nfaults: [{at: 10s, do: proc.pause, on: all}]\n", "8:15: faults[0] begins at 10s, but the run ends after 10s"},
		{"a fault without do", small + "faults: [{on: all}]\n", "faults[0] has no do, want net.cut"},
		{"a fault without its group", small + "faults: [{do: crash, on: all}]\n", "did you mean proc.crash?"},
		{"an unknown event", small + "assert: [{sometimes: event.pull_snt}]\n", "7:22: there is no event pull_snt, did you mean pull_sent?"},
		{"expect with a property", small + "assert: [{expect: causal, ge: 1}]\n", "7:19: causal is a property: use always"},
		{"a mix for counters", small + "workload: {counter: true, mix: {get: 100%}}\n", "7:33: workload.mix has no effect with counter: each session reads and writes in turn"},
		{"an empty value", small + "time:\n  run:\n", `time.run is "", want a time`},
		{"two values", small + "time: {run: [1s, 2s]}\n", "7:13: time.run has several values, want one"},
		{"a number as a name", small + "time: {1: 5s}\n", "7:8: time takes no 1, want warmup, run, settle or formed"},
		{"the first of many unknown fields", small + "network: {geo: {flor: 1ms, a: 1, b: 1, c: 1, d: 1}}\n", "7:17: network.geo takes no flor, did you mean floor?"},
		{"a misspelt required field", small + "faults: [{do: proc.pause, onn: all}]\n", "7:27: faults[0] takes no onn, did you mean on?"},
		{"a field of another model", small + "network: {loss: {p_bad: 1%}}\n", "7:18: network.loss takes no p_bad, want model or p"},
		{"an anchor", small + "time: {run: &t 5s, settle: *t}\n", "7:13: the file cannot have YAML anchors"},
		{"the most brackets", small + "time: " + strings.Repeat("[", 100) + strings.Repeat("]", 100), "7:7: time "},
		{"too many brackets", small + "time: " + strings.Repeat("[", 1000), "7:107: the values are nested too deeply"},
		{"too many dashes", small + "faults:\n" + strings.Repeat("- ", 1000), "8:101: the values are nested too deeply"},
		{"a step after the end", small + "time: {run: 1s}\nscript: {steps: [{at: 1s, who: Ann, do: get, key: k}]}\n", "8:23: script.steps[0].at is 1s, but the run ends after 1s: make time.run longer"},
		{"a step before the warmup", small + "script: {steps: [{at: -6s, who: Ann, do: get, key: k}]}\n", "7:23: script.steps[0].at is -6s, but the warmup begins at -5s: make time.warmup longer"},
		{"a merge key", small + "time: {<<: {run: 5s}}\n", "7:8: time takes no <<"},
		{"no core", small + "swarm: {then: {demand: {within: 5s}}}\n", "7:16: swarm.then needs heal"},
		{"a sigma that overflows", small + "workload: {values: {bytes: \"lognormal(1kB, 1000)\"}}\n", "7:28: workload.values.bytes has the sigma 1000, want 0 to 5"},
		{"a value that is too large", small + "workload: {values: {bytes: 30MB}}\n", "7:28: workload.values.bytes is 30MB, want 0KiB to 25600KiB"},
		{"a descending range", small + "workload: {values: {ttl: uniform(5s..1s)}}\n", "7:26: workload.values.ttl is uniform(5s..1s), want the smaller value first"},
		{"too many nodes", strings.Replace(small, "nodes: 2", "nodes: 1000", 1), "4:3: topology has 1001 nodes in all regions together, want at most 1000"},
		{"a city misspelt", "scenario: v1\nname: x\ntopology: {regions: [tokyo, frankfrut]}\n", "did you mean frankfurt?"},
		{"a link to itself", small + "faults: [{do: net.cut, for: 1s, link: a-1 -> a-1}]\n", "leads from a-1 to itself"},
		{"a fault without a duration", small + "faults: [{do: net.cut, on: a, for: 0s}]\n", "faults[0].for is 0s"},
		{"an unknown workload", small + "workload: {name: readers}\nassert: [{measure: latency, workload: raeders}]\n", "did you mean readers?"},
		{"workloads without names", small + "assert: [{measure: latency, by: workload}]\n", "needs a name for every workload"},
		{"two workloads with one name", small + "workload: [{name: a}, {name: a}]\n", "duplicate workload a"},
		{"too many nodes together", strings.Replace(small, "nodes: 2", "nodes: 1000", 1), "4:3: topology has 1001 nodes"},
		{"too many sessions together", small + "workload:\n" + strings.Repeat("  - {sessions: 100000}\n", 11), "18:6: the workloads have 1100000 sessions"},
		{"no time to run", small + "time: {run: 0s}\n", "7:13: time.run is 0s, want 1ms to"},
		{"no time to settle", small + "time: {settle: 0s}\n", "7:16: time.settle is 0s, want 1ms to"},
		{"too long a run", small + "time: {run: 24h}\n", "7:13: time.warmup and time.run add up to 24h0m5s"},
		{"too small a bound", small + "store: {bound: 1ms}\n", "7:16: store.bound is 1ms, want"},
		{"too large a skew", small + "store: {max_skew: 1h}\n", "7:19: store.max_skew is 1h, want 1ms to 1m"},
		{"too long a sync interval", small + "store: {sync_interval: 1h}\n", "7:24: store.sync_interval is 1h, want 0s to"},
		{"a bound too short for batches", small + "store: {bound: 3s, propagation: batched}\n", "7:16: store.bound is 3s, want at least 4s"},
		{"batches of rumors", small + "store: {strategy: pull, propagation: batched}\n", "batched propagation needs relay"},
		{"no status interval", small + "store: {status_interval: 0s}\n", "7:26: store.status_interval is 0s, want 1ms to"},
		{"no step of collection", small + "store: {gc_step: 0s}\n", "7:18: store.gc_step is 0s, want 1ms to"},
		{"too slow a network", small + "network: {geo: {floor: 2m}}\n", "7:24: network delays a message from a to b by"},
		{"a first step that follows", small + "script: {steps: [{after: 1s, who: Ann, do: get, key: k}]}\n", "7:19: script.steps[0] is the first step, so it needs at"},
		{"too long a key", small + "script: {steps: [{at: 1s, who: Ann, do: get, key: " + strings.Repeat("k", 101) + "}]}\n", "7:51: script.steps[0] has a key of 101 bytes"},
		{"a variable without quotes", small + "vary: {x: [1s]}\nfaults: [{do: proc.pause, on: all, for: ${x}}]\n", `a variable needs quotes: "${x}"`},
		{"a condition that never applies", small + "vary: {token: [none, rw]}\nworkload: {session: {token: \"${token}\"}}\nassert: [{always: causal, when: {token: wr}}]\n", `9:41: assert[0].when.token is "wr", so it never applies`},
		{"more faults than a run can have", small + "faults: [{do: net.cut, link: a <-> b, for: 1ms, every: 1ms, until: 6s}]\n", "7:11: faults[0] brings the run to more than 10000 faults"},
		{"durability with broken nodes", small + "swarm: {then: {heal: {core: majority}}}\nassert: [{always: no_lost_acked_write}]\n", "8:11: no_lost_acked_write cannot be checked with swarm.then"},
		{"a repeated variant", small + "vary: {a: [1, 2, 1]}\n", "7:18: vary.a lists 1 twice"},
		{"too fine a quantile", small + "assert: [{expect: latency, quantile: 99.99%, le: 1s}]\n", "is 99.99%, want a multiple of 0.1%"},
		{"too many variants", small + "vary: {a: [1,2,3,4,5,6,7,8,9], b: [1,2,3,4,5,6,7,8]}\n", "vary has 72 combinations"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := scenario.Parse([]byte(tt.text))
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Parse = %v, want an error with %q, of\n%s", err, tt.want, tt.text)
			}
		})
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
	f.Add(small + "vary: {v: [1s, 2s]}\nfaults: [{do: net.cut, link: a -> b, for: \"${v}\"}]\nswarm: {plan: [{do: proc.crash, count: 1..3}]}\n")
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
	for path, got := range map[string]int{"workload.sessions": c.Config.Workloads[1].Sessions, "faults[0].ppm": int(c.Config.Faults[0].Spec.(fault.ClockDrift).Rate)} {
		if want := 1 + int(sim.Rand(1, "scenario "+path)%1000); got != want {
			t.Errorf("%s is %d, want %d", path, got, want)
		}
	}
}

func TestSwarmIsDrawnBySeed(t *testing.T) {
	f := parse(t, small+"network: {loss: {p: \"swarm(0..30%)\"}}\nworkload: {keys: {count: \"swarm(10..500)\", popularity: \"swarm(uniform|zipf(0.8..1.3))\"}}\n")
	losses := map[int]bool{}
	keys := map[int]bool{}
	popular := 0
	for seed := range uint64(50) {
		c, err := f.Case(nil, seed)
		if err != nil {
			t.Fatal(err)
		}
		again, _ := f.Case(nil, seed)
		l, n := c.Config.Network.Losses.PerMillion, c.Config.Workloads[0].Keys
		if l < 0 || l > 300_000 || n < 10 || n > 500 {
			t.Fatalf("seed %d: loss %d per million and %d keys, want at most 300000 and 10 to 500", seed, l, n)
		}
		if again.Config.Network.Losses.PerMillion != l || again.Config.Workloads[0].Keys != n {
			t.Fatalf("seed %d: the second draw differs", seed)
		}
		if c.Config.Workloads[0].Popularity != nil {
			popular++
		}
		losses[l], keys[n] = true, true
	}
	if len(losses) < 30 || len(keys) < 30 || popular < 10 || popular > 40 {
		t.Errorf("50 seeds draw %d different losses, %d numbers of keys, and zipf %d times; want most to differ, and zipf in half", len(losses), len(keys), popular)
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

// Every action and selector, with the resulting faults.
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
		{"do: net.delay, by: 200ms, jitter: 10%, link: 'a <-> b-1'}", "15s net.delay by=200ms jitter=10% from 0, 1, 2 to 3 for 2s; 15s net.delay by=200ms jitter=10% from 3 to 0, 1, 2 for 2s"},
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
			t.Errorf("%s always selects the same nodes", selector)
		}
	}
}

// Each shape cuts the expected links.
func TestShapes(t *testing.T) {
	const nodes = 7
	for shape, want := range map[string]string{ // sorted: from how many others each machine receives
		"halves": "2 2 2 3 3 3 3", "isolate": "0 5 5 5 5 5 5", "bridge": "3 3 3 3 3 3 6", "one-way": "3 3 3 3 6 6 6",
	} {
		c := firstCase(t, "scenario: v1\nname: x\ntopology: {generate: {regions: 2, nodes: 7}}\nfaults: [{do: net.cut, shape: "+shape+"}]\n")
		senders := countSenders(c.Config.Faults, nodes)
		var counts []string
		for _, n := range slices.Sorted(slices.Values(senders)) {
			counts = append(counts, fmt.Sprint(n))
		}
		if got := strings.Join(counts, " "); got != want {
			t.Errorf("%s: machines receive from %s others, want %s", shape, got, want)
		}
	}
	ring := firstCase(t, "scenario: v1\nname: x\ntopology: {generate: {regions: 2, nodes: 7}}\nfaults: [{do: net.cut, shape: ring}]\n")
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
			if f.At < 10*time.Second || f.At > 50*time.Second || (fault.Is[fault.ClockStep](f.Spec) && f.Spec.(fault.ClockStep).By.Abs() > 5*time.Second) {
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
		t.Errorf("of 10 machines, %v are healed and %v stay broken, with %v to converge; want 6, the other 4, and 20s", c.Config.Core, broken, c.Config.Settle)
	}
	for _, m := range c.Config.Core {
		if broken[m] {
			t.Errorf("machine %d is in the core but stays broken", m)
		}
	}
	r, err := c.Run(nil)
	if err != nil || r.Result.Violation != nil {
		t.Errorf("violation %v, error %v", r.Result.Violation, err)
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
		"contract true, causal true, read_your_writes.violated true, event.batch_applied true, event.replica_mismatch false, availability true, messages_per_write false, propagation true",
		"contract true, causal true, event.batch_applied true, event.replica_mismatch false, availability true, messages_per_write false, propagation true",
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
// moment.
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
	if err != nil || r.Result.Violation != nil {
		t.Fatal(r.Result.Violation, err)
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

// Sessions start where weights say.
func TestWeights(t *testing.T) {
	for text, want := range map[string][]int{"place: evenly": {1, 1}, "place: by-node": {2, 1}, "place: by-region-weight, weights: {b: 3}": {0, 3}} {
		if got := firstCase(t, small+"workload: {"+text+"}\n").Config.Workloads[0].Weights; !slices.Equal(got, want) {
			t.Errorf("%s: weights are %v, want %v", text, got, want)
		}
	}
}

func TestUnits(t *testing.T) {
	c := firstCase(t, small+"network: {bandwidth: {inter_region: 2.5Mbit, queue: 1.5KiB}, loss: {p: 0.01%}}\nworkload: {values: {bytes: 3kB}}\n")
	if n := c.Config.Network; n.Rate != 312_500 || n.Queue != 1536 || n.Losses.PerMillion != 100 {
		t.Errorf("2.5Mbit, 1.5KiB and 0.01%% are %d B/s, %d B and %d per million; want 312500, 1536 and 100", n.Rate, n.Queue, n.Losses.PerMillion)
	}
	if got := c.Config.Workloads[0].Size[0].Value; got != 3000 {
		t.Errorf("3kB are %d bytes, want 3000", got)
	}
}

// A machine that has not joined yet does not count for furthest_behind.
func TestJoiningNodeHasNoLag(t *testing.T) {
	r, err := firstCase(t, small+`time: {warmup: 1s, run: 6s}
workload: {arrival: {rate: 10/s}}
faults: [{at: 0s, for: 3s, do: member.join, on: a-2}]
assert: [{expect: furthest_behind, le: 10s}]
`).Run(nil)
	if err != nil || r.Code() != scenario.Passed {
		t.Errorf("%v, %v", err, r.Summary())
	}
}

// Injected clock faults do not violate hlc_bounded.
func TestInjectedClockFaults(t *testing.T) {
	for _, fault := range []string{"do: clock.drift, ppm: 100000", "do: clock.step, by: 5s"} {
		r, err := firstCase(t, small+`time: {warmup: 2s, run: 15s}
faults: [{for: 14s, on: a-1, `+fault+`}]
assert: [{always: hlc_bounded}]
`).Run(nil)
		if err != nil || r.Code() != scenario.Passed || r.Report.Finding(consistency.HLCBounded).Checked == 0 {
			t.Errorf("%s: %v, %s", fault, err, r.Summary())
		}
	}
}

// Clients always have the guarantees that their answers state. A session that lost its bookmark
// starts without any.
func TestGuaranteesInChaos(t *testing.T) {
	lost := uint64(0)
	checked := map[consistency.Property]uint64{}
	for seed := uint64(0); seed < 12 || (lost == 0 && seed < 200); seed++ { // few seeds lose a bookmark
		c := &scenario.Case{Config: sim.Config{Seed: seed, Nodes: 6, For: 20 * time.Second}}
		r, err := c.Run(nil)
		if err != nil || r.Result.Violation != nil {
			t.Fatalf("seed %d: %v, %v", seed, err, r.Result.Violation)
		}
		lost += r.Result.Stats.BookmarksLost
		for _, p := range []consistency.Property{
			consistency.ReadYourWrites, consistency.MonotonicReads, consistency.MonotonicWrites, consistency.WritesFollowReads,
			consistency.Causal, consistency.RegionReadYourWrites, consistency.HonestStaleness,
			consistency.NoThinAirReads, consistency.SessionTokens, consistency.Convergence,
		} {
			f := r.Report.Finding(p)
			if checked[p] += f.Checked; !f.Holds() {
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
		r, err := firstCase(t, small+`time: {run: 12s}
store: {bound: 4s}
workload: {arrival: {rate: 50/s}, keys: {count: 50}, mix: {get: 70%, put: 15%, delete: 15%}}
faults: [{at: 1s, for: 10s, do: net.cut, on: "region:b"}]
assert: [{always: `+asserted+`}]
`).Run(nil)
		if err != nil {
			t.Fatal(err)
		}
		if f := r.Report.Finding(consistency.NoResurrection); f.Holds() != holds {
			t.Errorf("always: %s: %d of %d resurrected, %s", asserted, f.Violations, f.Checked, f.Message)
		}
	}
}

// A write from a wrong clock gets a new version, and is not lost.
func TestReissuedWriteIsNotLost(t *testing.T) {
	r, err := firstCase(t, strings.Replace(small, "nodes: 2", "nodes: 3", 1)+`time: {warmup: 2s, run: 15s, settle: 60s}
workload: {sessions: 10, keys: {count: 500000}, mix: {put: 100%}}
faults:
  - {at: 2s, for: 6s, do: clock.step, on: a-2, by: 1h}
  - {at: 2s, for: 6s, do: clock.step, on: a-3, by: 1h}
assert: [{always: no_lost_acked_write}]
`).Run(nil)
	if err != nil || r.Code() != scenario.Passed {
		t.Errorf("%v, %v", err, r.Summary())
	}
}

// A verdict explains missing answers, and tells no operations from no answers.
func TestVerdictsSayWhy(t *testing.T) {
	r, err := firstCase(t, small+`time: {warmup: 2s, run: 10s}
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
`).Run(nil)
	if err != nil {
		t.Fatal(err)
	}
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

// One call forgets all nodes of a region. The summary has refused calls.
func TestForgetRegion(t *testing.T) {
	const islands = `scenario: v1
name: x
time: {warmup: 2s, run: 30s, settle: 60s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}, {id: c, at: [1, 103], nodes: 2}]}
workload: {arrival: {rate: 5/s}}
faults:
  - {at: 1s, for: 25s, do: net.cut, on: "region:c"}
`
	baseline, err := firstCase(t, islands).Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	for fault, want := range map[string]string{
		`on: "region:c", by: a-1`: "",
		`on: "region:b", by: c-1`: "  refused     after 15s, b-1, b-2, requested from c-1: cannot forget ",
	} {
		r, err := firstCase(t, islands+"  - {at: 15s, do: member.forget, "+fault+"}\n").Run(nil)
		if err != nil || r.Result.Violation != nil {
			t.Fatalf("%s: %v, %v", fault, err, r.Result.Violation)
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
		r, err := firstCase(t, small+`time: {warmup: 4s, run: 6s}
workload: {sessions: 10, arrival: {rate: 1000/s}, roam: {every: 200ms}, session: {token: `+token+`}}
assert: [{always: read_your_writes}, {always: convergence}]
`).Run(nil)
		if err != nil {
			t.Fatal(err)
		}
		v := r.Verdicts[0]
		if v.Holds == want || strings.Contains(v.Note, "workload: {session: {token: rw}}") != want || !strings.HasSuffix(v.Message, v.Note) || r.Verdicts[1].Note != "" {
			t.Errorf("token: %s: holds: %v, note %q in message %q", token, v.Holds, v.Note, v.Message)
		}
	}
}

// A workload asks between from and until.
func TestWorkloadWindow(t *testing.T) {
	r, err := firstCase(t, small+`time: {warmup: 1s, run: 6s}
workload: [{until: 2s, mix: {put: 100%}}, {from: 4s, mix: {get: 100%}}]
`).Run(nil)
	if err != nil {
		t.Fatal(err)
	}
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
		if at := time.Duration(op.Invoked); at < least || at >= most {
			t.Errorf("workload %d asks at %v, want %v to %v", workload, at, least, most)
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
			r, err := firstCase(t, small+`time: {warmup: 2s, run: 10s}
workload: {weights: {a: 1}, arrival: {rate: 100/s}, session: {failover: `+failover+`}}
faults: [{for: 8s, on: a-1, do: `+fault+`}]
assert:
  - {expect: availability, kind: get, ge: 90%}
`).Run(nil)
			if err != nil || r.Code() != want {
				t.Errorf("%s, failover: %s: %v, code %v, want %v; %s", fault, failover, err, r.Code(), want, r.Summary())
			}
		}
	}
}

// A node that does not answer in time is not ready.
func TestReady(t *testing.T) {
	r, err := firstCase(t, small+`time: {warmup: 2s, run: 10s}
workload: {sessions: 20, arrival: {rate: 100/s}}
faults: [{at: 1s, do: proc.crash, on: a-1, restart_after: 4s}]
assert:
  - {expect: ready, on: a-1, after: 2s, ge: 2.9s, le: 6s}
  - {expect: ready, on: a-1, after: 2s, within: 1s, ge: 0.8s}
  - {expect: ready, on: a-2, after: 2s, le: 2s}
`).Run(nil)
	if err != nil || r.Code() != scenario.Passed {
		t.Errorf("%v, %s", err, r.Summary())
	}
}

// A fault without a duration lasts a second, with a warning.
func TestFaultWithoutFor(t *testing.T) {
	for fault, want := range map[string]string{
		"do: net.loss, p: 5%": "7:11: faults[0] has no for, so it lasts 1s", "do: proc.crash, on: a-1": "7:11: faults[0] has no restart_after, so it lasts 1s",
		"do: proc.crash, on: a-1, restart_after: 4s": "", "do: net.loss, p: 5%, for: 1s": "", "do: member.forget, on: a-1, by: b-1": "", "at: 5s, do: member.join, on: a-2": "",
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
		r, err := firstCase(t, small+`time: {warmup: 2s, run: 10s}
workload: {counter: true, keys: {count: 1}, arrival: {model: closed, think: 20ms}, `+workload+`}
assert: [{measure: lost_increments}, {always: contract}]
`).Run(nil)
		if err != nil || r.Code() != scenario.Passed {
			t.Fatal(err, r.Summary())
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
	for _, wrong := range []string{"faults: [{do: net.cut, xxxxxxxxxxxxxxxx: 1}]", "assert: [{measure: xxxxxxxxxxxxxxxxxxxxx}]", "assert: [{always: xxxxxxxxxxxxxxxxxxxxx}]",
		"xxxxxxxxxxxxxxxx: 1", "workload: {xxxxxxxxxxxxxxxx: 1}", "store: {xxxxxxxxxxxxxxxx: 1}", "network: {xxxxxxxxxxxxxxxx: 1}", "time: {xxxxxxxxxxxxxxxx: 1}"} {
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
				t.Errorf("the run had the faults %v", r.Stats.Faults)
			}
			if r.Violation != nil && !fault.Is[fault.DiskBitRot](spec) {
				t.Error(r.Violation)
			}
		})
	}
}
