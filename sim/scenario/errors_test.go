package scenario_test

import (
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// An error has its line and column, and a suggestion if possible.
func TestErrors(t *testing.T) {
	tests := []struct{ name, text, want string }{{
		name: "an empty file",
		text: "",
		want: "1:1: a scenario starts with",
	}, {
		name: "invalid YAML",
		text: "scenario: [",
		want: "1:11: ",
	}, {
		name: "another version",
		text: "scenario: v2\nname: x\n",
		want: `1:11: scenario is "v2", want v1`,
	}, {
		name: "a plan",
		text: "plan: v1\nscenario: |\n  ${bookmark}\n",
		want: "1:1: this file is a plan",
	}, {
		name: "no name",
		text: "scenario: v1\n",
		want: "needs a name",
	}, {
		name: "a misspelled field",
		text: small + "assrt: []\n",
		want: "7:1: the file takes no assrt, did you mean assert?",
	}, {
		name: "a field that lacks its indentation",
		text: small + "rate: 5/s\n",
		want: "7:1: the file takes no rate, want scenario, name",
	}, {
		name: "a field that only resembles another",
		text: small + "session: {}\n",
		want: "7:1: the file takes no session, want scenario, name",
	}, {
		name: "two letters swapped",
		text: small + "itme: {}\n",
		want: "did you mean time?",
	}, {
		name: "a field twice",
		text: small + "network: {transport: stream, transport: datagram}\n",
		want: "transport",
	}, {
		name: "no regions",
		text: "scenario: v1\nname: x\ntopology: {}\n",
		want: "topology has 0 regions, want 1 to 400",
	}, {
		name: "a region twice",
		text: small + "    - {id: a, nodes: 1}\n",
		want: "7:8: duplicate region a",
	}, {
		name: "a region without a location",
		text: strings.Replace(small, "at: [40, -74], ", "", 1),
		want: "unknown distance between a and b",
	}, {
		name: "a place of one number",
		text: strings.Replace(small, "[40, -74]", "[40]", 1),
		want: "6:20: a place has 1 numbers",
	}, {
		name: "a latitude out of range",
		text: strings.Replace(small, "[40, -74]", "[400, -74]", 1),
		want: "6:20: latitude is 400, want -90 to 90",
	}, {
		name: "a time without a unit",
		text: small + "time: {run: 30}\n",
		want: `7:13: time.run is "30", want a time like 200ms`,
	}, {
		name: "an unknown word",
		text: small + "network: {transport: steam}\n",
		want: `7:22: network.transport is "steam", want stream or datagram, did you mean stream?`,
	}, {
		name: "shares that do not add up",
		text: small + "workload: {mix: {get: 70%, put: 20%}}\n",
		want: "add up to 90.0%",
	}, {
		name: "regions of two kinds",
		text: "scenario: v1\nname: x\ntopology: {generate: {regions: 3}, regions: [{id: a}]}\n",
		want: "3:23: topology has both regions and generate, want one",
	}, {
		name: "an unknown distribution",
		text: small + "workload: {arrival: {model: closed, think: gauss(5ms)}}\n",
		want: "want a time like 200ms, 1.5s or 10m, uniform(a..b)",
	}, {
		name: "an unknown variable",
		text: small + "workload: {session: {bookmark: \"${bookmark}\"}}\n",
		want: "7:32: workload.session.bookmark uses ${bookmark}, which is not in vary",
	}, {
		name: "an unknown fault",
		text: small + "faults: [{do: net.cutt, link: \"a -> b\"}]\n",
		want: `7:15: faults[0] has do: "net.cutt", did you mean net.cut?`,
	}, {
		name: "an unknown field of a fault",
		text: small + "faults: [{do: proc.pause, on: all, by: 5s}]\n",
		want: "7:36: faults[0] takes no by",
	}, {
		name: "an unknown field in a swarm",
		text: small + "swarm: {plan: [{do: net.clog, count: 0, share: 0.5}]}\n",
		want: "7:41: swarm.plan[0] takes no share",
	}, {
		name: "an unknown metric",
		text: small + "assert: [{measure: msgs}]\n",
		want: "there is no metric msgs",
	}, {
		name: "an unknown scope",
		text: small + "assert: [{always: no_lost_acked_write, scope: core}]\n",
		want: `7:47: assert[0].scope is "core", want all or region`,
	}, {
		name: "a fault without a target",
		text: small + "faults: [{do: proc.pause}]\n",
		want: "faults[0] needs on, for example on: node:a-1",
	}, {
		name: "an unknown node",
		text: small + "faults: [{do: proc.pause, on: \"node:c-1\"}]\n",
		want: `7:31: faults[0] has on "node:c-1", want a node like node:a-1`,
	}, {
		name: "a link without an arrow",
		text: small + "faults: [{do: net.cut, link: a}]\n",
		want: "want one like",
	}, {
		name: "a shape and a link",
		text: small + "faults: [{do: net.cut, shape: halves, link: 'a -> b'}]\n",
		want: "7:31: faults[0] has both link and shape",
	}, {
		name: "a ring of three nodes",
		text: small + "faults: [{do: net.cut, shape: ring}]\n",
		want: "7:31: faults[0]: a ring needs at least 5 nodes",
	}, {
		name: "a range outside swarm",
		text: small + "faults: [{do: proc.pause, on: all, for: 1s..5s}]\n",
		want: `7:41: faults[0].for is "1s..5s", want a time like 200ms`,
	}, {
		name: "an unknown fault in a swarm",
		text: small + "swarm: {plan: [{do: net.clogg, count: 0..2}]}\n",
		want: `7:21: swarm.plan[0] has do: "net.clogg", did you mean net.clog?`,
	}, {
		name: "too many faults",
		text: small + "faults: [{do: proc.pause, on: all, every: 1ms, until: 1h}]\n",
		want: "repeats 3600000 times",
	}, {
		name: "an unknown property",
		text: small + "assert: [{always: read_your_write}]\n",
		want: "7:19: there is no property read_your_write, did you mean read_your_writes?",
	}, {
		name: "another unknown property",
		text: small + "assert: [{always: ttl}]\n",
		want: "7:19: there is no property ttl",
	}, {
		name: "a guarantee as a property",
		text: small + "assert: [{always: Durability}]\n",
		want: "7:19: there is no property Durability: contract stands for all guarantees",
	}, {
		name: "a share without a percent sign",
		text: small + "assert: [{expect: availability, le: 5}]\n",
		want: "7:37: assert[0].le is 5, want 0% to 100%",
	}, {
		name: "a blank value",
		text: small + "assert:\n  - always:\n",
		want: "assert[0].always is empty, want the name",
	}, {
		name: "a tab",
		text: small + "time:\n\trun: 5s\n",
		want: "the same indentation, by spaces",
	}, {
		name: "an expect without a bound",
		text: small + "assert: [{expect: staleness}]\n",
		want: "expect: staleness needs ge or le",
	}, {
		name: "two faults with one id",
		text: small + "faults: [{id: x, do: net.loss, p: 1%}, {id: x, do: net.dup, p: 1%}]\n",
		want: "7:45: duplicate fault id x",
	}, {
		name: "an unknown fault in except",
		text: small + "assert: [{always: causal, except: glass}]\n",
		want: "7:35: unknown fault id glass",
	}, {
		name: "an unknown fault in except, without any ids",
		text: small + "faults: [{do: net.loss, p: 1%}]\nassert: [{always: causal, except: glass}]\n",
		want: "8:35: unknown fault id glass",
	}, {
		name: "an empty place",
		text: strings.Replace(small, "[40, -74]", "[]", 1),
		want: "6:19: topology.regions[1].at is empty, want at least one value",
	}, {
		name: "an empty round trip",
		text: small + "network: {matrix_rtt_ms: {a-b: []}}\n",
		want: "7:32: network.matrix_rtt_ms.a-b is empty",
	}, {
		name: "an empty list of times",
		text: small + "assert: [{expect: t_visibility, at: [], ge: 1%}]\n",
		want: "7:37: assert[0].at is empty",
	}, {
		name: "an empty condition",
		text: small + variedBookmark + "assert: [{always: causal, when: {bookmark: []}}]\n",
		want: "9:44: assert[0].when.bookmark is empty",
	}, {
		name: "all but all",
		text: small + "faults: [{do: proc.wipe, on: all_but(all)}]\n",
		want: `7:30: faults[0] has on "all_but(all)", which selects no node`,
	}, {
		name: "a cut around all nodes",
		text: small + "faults: [{do: net.cut, on: all}]\n",
		want: "7:28: faults[0] affects traffic with the other nodes, but on selects all nodes",
	}, {
		name: "both nodes and a link",
		text: small + "faults: [{do: net.loss, p: 1%, link: 'a -> b', on: a-1}]\n",
		want: "7:48: faults[0] takes no on",
	}, {
		name: "a loss without a share",
		text: small + "faults: [{do: net.loss}]\n",
		want: "7:11: faults[0] needs p, for example p: 5%",
	}, {
		name: "too small a loss",
		text: small + "faults: [{do: net.drop, p: 0.05%}]\n",
		want: "7:28: faults[0].p is 0.05%, want 0.1% to 100%",
	}, {
		name: "a clock step without an amount",
		text: small + "faults: [{do: clock.step, on: a-1}]\n",
		want: "7:11: faults[0] needs by, for example by: 50ms",
	}, {
		name: "a slow disk without a delay",
		text: small + "faults: [{do: disk.slow, on: a-1, by: 0s}]\n",
		want: "7:39: faults[0].by is 0s, want 1ns to 1h",
	}, {
		name: "a repeated fault without an end",
		text: small + "faults: [{do: proc.pause, on: a-1, every: 5s}]\n",
		want: "7:11: faults[0] needs both every and until",
	}, {
		name: "wiping half of the nodes",
		text: strings.Replace(small, "nodes: 1", "nodes: 2", 1) + "faults: [{do: proc.wipe, on: random(2)}]\n",
		want: "7:30: faults[0] wipes 2 of 4 nodes, want less than half",
	}, {
		name: "a scope for the contract",
		text: small + "assert: [{always: contract, on: a-1}]\n",
		want: "7:29: assert[0] takes no on",
	}, {
		name: "pairs of regions for another metric",
		text: small + "assert: [{measure: staleness, by: region_pair}]\n",
		want: "7:35: staleness has no pairs of regions",
	}, {
		name: "roaming between nodes without sticky sessions",
		text: small + "workload: {session: {sticky: false}, roam: {to: other_node}}\n",
		want: "7:49: workload.roam.to is other_node, which needs session: {sticky: true}",
	}, {
		name: "a workload that ends before it begins",
		text: small + "workload: {from: 5s, until: 4s}\n",
		want: "7:29: workload ends at 4s, but begins at 5s",
	}, {
		name: "too late a failover",
		text: small + "workload: {session: {failover: 3s}}\n",
		want: "7:32: workload.session.failover is 3s, want 0s to 2s",
	}, {
		name: "an assertion without a verb",
		text: small + "assert: [{property: causal}]\n",
		want: "needs always",
	}, {
		name: "an unknown variable in when",
		text: small + "assert: [{always: causal, when: {bookmark: read-your-writes}}]\n",
		want: "7:34: when uses bookmark",
	}, {
		name: "a misspelled topology",
		text: strings.Replace(small, "topology", "toplogy", 1),
		want: "3:1: the file takes no toplogy, did you mean topology?",
	}, {
		name: "an unknown operation",
		text: small + "workload: {mix: {read: 90%, put: 10%}}\n",
		want: "7:18: workload.mix takes no read",
	}, {
		name: "a value instead of fields",
		text: small + "workload: {mix: 10}\n",
		want: "7:17: workload.mix is 10, want fields: get, put, delete or list",
	}, {
		name: "only weights of zero",
		text: small + "workload: {weights: {a: 0}}\n",
		want: "7:22: workload.weights has no weight above 0",
	}, {
		name: "an unused variable",
		text: small + "vary: {bookmark: [none, read-your-writes]}\n",
		want: "7:8: vary lists bookmark, but the file never uses ${bookmark}",
	}, {
		name: "too many nodes in one region",
		text: strings.Replace(small, "nodes: 2", "nodes: 2000", 1),
		want: "nodes is 2000, want 1 to 1000",
	}, {
		name: "too low a rate",
		text: small + "network: {bandwidth: {inter_region: 0.001Mbit}}\n",
		want: "want 0.008Mbit to 1000000Mbit",
	}, {
		name: "descending percentiles",
		text: small + "network: {matrix_rtt_ms: {a-b: [100, 80, 200]}}\n",
		want: "7:33: p50, p99 and p99.9 are 100ms, 80ms and 200ms",
	}, {
		name: "a distribution of one number",
		text: small + "workload: {values: {bytes: lognormal(200)}}\n",
		want: "want a size like 256KiB or 4kB, uniform",
	}, {
		name: "a fault after the end",
		text: small + "time: {run: 10s}\nfaults: [{at: 10s, do: proc.pause, on: all}]\n",
		want: "8:15: faults[0] begins at 10s, but the run ends after 10s",
	}, {
		name: "a fault without do",
		text: small + "faults: [{on: all}]\n",
		want: "faults[0] has no do, want net.cut",
	}, {
		name: "a fault without its prefix",
		text: small + "faults: [{do: crash, on: all}]\n",
		want: "did you mean proc.crash?",
	}, {
		name: "an unknown event",
		text: small + "assert: [{sometimes: event.pull_snt}]\n",
		want: "7:22: there is no event pull_snt, did you mean pull_sent?",
	}, {
		name: "expect with a property",
		text: small + "assert: [{expect: causal, ge: 1}]\n",
		want: "7:19: causal is a property: use always",
	}, {
		name: "a mix for counters",
		text: small + "workload: {counter: true, mix: {get: 100%}}\n",
		want: "7:33: workload.mix has no effect with counter: each session reads and writes in turn",
	}, {
		name: "an empty value",
		text: small + "time:\n  run:\n",
		want: `time.run is "", want a time`,
	}, {
		name: "two values",
		text: small + "time: {run: [1s, 2s]}\n",
		want: "7:13: time.run has several values, want one",
	}, {
		name: "a number as a name",
		text: small + "time: {1: 5s}\n",
		want: "7:8: time takes no 1, want warmup, run, settle or formed",
	}, {
		name: "the first of many unknown fields",
		text: small + "network: {geo: {flor: 1ms, a: 1, b: 1, c: 1, d: 1}}\n",
		want: "7:17: network.geo takes no flor, did you mean floor?",
	}, {
		name: "a misspelled required field",
		text: small + "faults: [{do: proc.pause, onn: all}]\n",
		want: "7:27: faults[0] takes no onn, did you mean on?",
	}, {
		name: "losses in bursts",
		text: small + "network: {loss: {model: gilbert-elliott, p_bad: 1%}}\n",
		want: "7:25: network.loss.model can only be iid, for independent losses; for bursts, repeat a fault",
	}, {
		name: "an anchor",
		text: small + "time: {run: &t 5s, settle: *t}\n",
		want: "7:13: the file cannot have YAML anchors",
	}, {
		name: "brackets up to the limit",
		text: small + "time: " + strings.Repeat("[", 100) + strings.Repeat("]", 100),
		want: "7:7: time ",
	}, {
		name: "too many brackets",
		text: small + "time: " + strings.Repeat("[", 1000),
		want: "7:107: the values are nested too deeply",
	}, {
		name: "too many dashes",
		text: small + "faults:\n" + strings.Repeat("- ", 1000),
		want: "8:101: the values are nested too deeply",
	}, {
		name: "a step after the end",
		text: small + "time: {run: 1s}\nscript: {steps: [{at: 1s, who: Ann, do: get, key: k}]}\n",
		want: "8:23: script.steps[0].at is 1s, but the run ends after 1s: make time.run longer",
	}, {
		name: "a step before the warmup",
		text: small + "script: {steps: [{at: -6s, who: Ann, do: get, key: k}]}\n",
		want: "7:23: script.steps[0].at is -6s, but the warmup begins at -5s: make time.warmup longer",
	}, {
		name: "a merge key",
		text: small + "time: {<<: {run: 5s}}\n",
		want: "7:8: time takes no <<",
	}, {
		name: "swarm.then without heal",
		text: small + "swarm: {then: {demand: {within: 5s}}}\n",
		want: "7:16: swarm.then needs heal",
	}, {
		name: "a sigma that overflows",
		text: small + "workload: {values: {bytes: \"lognormal(1kB, 1000)\"}}\n",
		want: "7:28: workload.values.bytes has the sigma 1000, want 0 to 5",
	}, {
		name: "a value that is too large",
		text: small + "workload: {values: {bytes: 30MB}}\n",
		want: "7:28: workload.values.bytes is 30MB, want 0KiB to 25600KiB",
	}, {
		name: "a descending range",
		text: small + "workload: {values: {ttl: uniform(5s..1s)}}\n",
		want: "7:26: workload.values.ttl is uniform(5s..1s), want the smaller value first",
	}, {
		name: "too many nodes in all regions together",
		text: strings.Replace(small, "nodes: 2", "nodes: 1000", 1),
		want: "4:3: topology has 1001 nodes in all regions together, want at most 1000",
	}, {
		name: "a misspelled city",
		text: "scenario: v1\nname: x\ntopology: {regions: [tokyo, frankfrut]}\n",
		want: "did you mean frankfurt?",
	}, {
		name: "a link to itself",
		text: small + "faults: [{do: net.cut, for: 1s, link: a-1 -> a-1}]\n",
		want: "leads from a-1 to itself",
	}, {
		name: "a fault with a duration of zero",
		text: small + "faults: [{do: net.cut, on: a, for: 0s}]\n",
		want: "faults[0].for is 0s",
	}, {
		name: "an unknown workload",
		text: small + "workload: {name: readers}\nassert: [{measure: latency, workload: raeders}]\n",
		want: "did you mean readers?",
	}, {
		name: "workloads without names",
		text: small + "assert: [{measure: latency, by: workload}]\n",
		want: "needs a name for every workload",
	}, {
		name: "two workloads with one name",
		text: small + "workload: [{name: a}, {name: a}]\n",
		want: "duplicate workload a",
	}, {
		name: "too many sessions together",
		text: small + "workload:\n" + strings.Repeat("  - {sessions: 100000}\n", 11),
		want: "18:6: the workloads have 1100000 sessions",
	}, {
		name: "no time to run",
		text: small + "time: {run: 0s}\n",
		want: "7:13: time.run is 0s, want 1ms to",
	}, {
		name: "no time to settle",
		text: small + "time: {settle: 0s}\n",
		want: "7:16: time.settle is 0s, want 1ms to",
	}, {
		name: "too long a run",
		text: small + "time: {run: 24h}\n",
		want: "7:13: time.warmup and time.run add up to 24h0m5s",
	}, {
		name: "too small a bound",
		text: small + "store: {bound: 1ms}\n",
		want: "7:16: store.bound is 1ms, want",
	}, {
		name: "too large a skew",
		text: small + "store: {max_skew: 1h}\n",
		want: "7:19: store.max_skew is 1h, want 1ms to 1m",
	}, {
		name: "too long a sync interval",
		text: small + "store: {sync_interval: 1h}\n",
		want: "7:24: store.sync_interval is 1h, want 0s to",
	}, {
		name: "a bound too short for batches",
		text: small + "store: {bound: 3s, propagation: batched}\n",
		want: "7:16: store.bound is 3s, want at least 4s",
	}, {
		name: "batching with another strategy than relay",
		text: small + "store: {strategy: pull, propagation: batched}\n",
		want: "batched propagation needs relay",
	}, {
		name: "no status interval",
		text: small + "store: {status_interval: 0s}\n",
		want: "7:26: store.status_interval is 0s, want 1ms to",
	}, {
		name: "a gc_step of zero",
		text: small + "store: {gc_step: 0s}\n",
		want: "7:18: store.gc_step is 0s, want 1ms to",
	}, {
		name: "too slow a network",
		text: small + "network: {geo: {floor: 2m}}\n",
		want: "7:24: network delays a message from a to b by",
	}, {
		name: "a first step with after",
		text: small + "script: {steps: [{after: 1s, who: Ann, do: get, key: k}]}\n",
		want: "7:19: script.steps[0] is the first step, so it needs at",
	}, {
		name: "too long a key",
		text: small + "script: {steps: [{at: 1s, who: Ann, do: get, key: " + strings.Repeat("k", 101) + "}]}\n",
		want: "7:51: script.steps[0] has a key of 101 bytes",
	}, {
		name: "a variable without quotes",
		text: small + "vary: {x: [1s]}\nfaults: [{do: proc.pause, on: all, for: ${x}}]\n",
		want: `a variable needs quotes: "${x}"`,
	}, {
		name: "a condition that never applies",
		text: small + variedBookmark + "assert: [{always: causal, when: {bookmark: wr}}]\n",
		want: `9:44: assert[0].when.bookmark is "wr", so it never applies`,
	}, {
		name: "more faults than a run can have",
		text: small + "faults: [{do: net.cut, link: a <-> b, for: 1ms, every: 1ms, until: 6s}]\n",
		want: "7:11: faults[0] brings the run to more than 10000 faults",
	}, {
		name: "durability with broken nodes",
		text: small + "swarm: {then: {heal: {core: majority}}}\nassert: [{always: no_lost_acked_write}]\n",
		want: "8:11: no_lost_acked_write cannot be checked with swarm.then",
	}, {
		name: "a repeated variant",
		text: small + "vary: {a: [1, 2, 1]}\n",
		want: "7:18: vary.a lists 1 twice",
	}, {
		name: "too fine a quantile",
		text: small + "assert: [{expect: latency, quantile: 99.99%, le: 1s}]\n",
		want: "is 99.99%, want a multiple of 0.1%",
	}, {
		name: "too many variants",
		text: small + "vary: {a: [1,2,3,4,5,6,7,8,9], b: [1,2,3,4,5,6,7,8]}\n",
		want: "vary has 72 combinations",
	}}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := scenario.Parse([]byte(tt.text))
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Parse = %v, want an error with %q, of\n%s", err, tt.want, tt.text)
			}
		})
	}
}
