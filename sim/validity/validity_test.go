package validity

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// These tests compare each metric with a value that was worked out on paper.
// sim/validity/README.md explains the formulas, and shows the tables that the tests print with -v.

const (
	// split has a partition for half of its run, which is long enough to neglect the time to
	// reconnect.
	split = far + `time: {formed: true, run: 400s}
faults: [{at: 100s, for: 200s, do: net.cut, link: "a <-> b"}]
`
	delay    = 0.1    // seconds that a message takes in far
	syncTime = 0.0005 // seconds
)

// triangle returns a scenario whose primary is in a, whose writers are in b, and whose readers are
// in c.
func triangle(route string) string {
	return `scenario: v1
name: validity
topology: {regions: [{id: a, at: [0, 0]}, {id: b, at: [0, 1]}, {id: c, at: [1, 0]}]}
network: {matrix_rtt_ms: {a-b: 90, a-c: 150, b-c: 230}}
time: {formed: true, run: 400s}
faults: [{at: 300s, for: 100s, do: net.cut, on: b}]
workload:
  - {sessions: 500, weights: {b: 1}, arrival: {rate: 4/s}, keys: {count: 1}, counter: true, session: {route: ` + route + `}}
  - {sessions: 500, weights: {c: 1}, arrival: {rate: 20/s}, keys: {count: 1}, mix: {get: 100%}, session: {route: ` + route + `}}`
}

// An experiment is a scenario with the predicted values of its metrics.
type experiment struct {
	name, scenario string
	faulty         bool // it has a fault or an overload
	predictions    []prediction
}

type prediction struct {
	metric, formula string
	want            float64
	tolerance       float64 // relative, or absolute if want is 0
}

func predict(metric, formula string, want, tolerance float64) prediction {
	return prediction{metric: metric, formula: formula, want: want, tolerance: tolerance}
}

// staler returns the probability that a read is more than s seconds stale, if each node writes its
// key at the rate mu. That takes a remote write with an age between s and the delay, and no later
// local one.
func staler(mu, s float64) float64 { return math.Exp(-mu*s) * (1 - math.Exp(-2*mu*(delay-s))) / 2 }

func stalenessQuantile(mu, q float64) (s float64) {
	for staler(mu, s) > 1-q {
		s += 1e-5
	}
	return s
}

// missedOwnWrites returns the probability that a client's last write is younger than the delay, and
// that it has since moved an odd number of times. It writes at the rate mu, and moves at rate m.
func missedOwnWrites(mu, m float64) float64 {
	return (1-math.Exp(-mu*delay))/2 - mu/(mu+2*m)*(1-math.Exp(-(mu+2*m)*delay))/2
}

func zipfStaleReads(keys int, exponent, writesPerNode float64) (stale float64) {
	total := 0.0
	for k := range keys {
		total += math.Pow(float64(k+1), -exponent)
	}
	for k := range keys {
		p := math.Pow(float64(k+1), -exponent) / total
		stale += p * staler(p*writesPerNode, 0)
	}
	return stale
}

// cachedStaleReads returns the fraction of stale reads behind a cache with a TTL in seconds, for
// the rates of "Cache TTLs".
func cachedStaleReads(ttl float64) float64 {
	const lambda, mu, hidden = 0.5, 1.0 / 60, 1.0
	freshHits := lambda * (1 - math.Exp(-mu*ttl)) / mu
	return 1 - math.Exp(-mu*hidden)*(1+freshHits)/(1+lambda*ttl)
}

var experiments = []experiment{{
	name: "Reads and writes",
	scenario: far + `time: {formed: true, run: 200s}
workload: {sessions: 50, arrival: {rate: 400/s}, keys: {count: 10}, mix: {get: 90%, put: 10%}}`,
	predictions: []prediction{
		predict("availability", "1", 1, 0),
		predict("latency, kind: get, quantile: 99%", "0", 0, 0),
		predict("latency, kind: put, quantile: 50%", "s", syncTime, 0),
		predict("propagation, quantile: 50%", "d + s", delay+syncTime, 0.001),
		predict("propagation, nodes: 50%, quantile: 50%", "s", syncTime, 0),
		predict("stale_reads", "S(0)", staler(2, 0), 0.05),
		predict("staleness, quantile: 90%", "S(x) = 0.1", stalenessQuantile(2, 0.9), 0.08),
		predict("t_visibility, at: 20ms", "1/2", 0.5, 0.05),
		predict("t_visibility, at: 99ms", "1/2", 0.5, 0.1),
		predict("t_visibility, at: 102ms", "1", 1, 0),
		predict("conflicts", "1 − exp(−μd)", 1-math.Exp(-2*delay), 0.06),
		predict("no_lww_inversion.violated", "0", 0, 0),
		predict("late_writes", "0", 0, 0),
		predict("alarm_time", "0", 0, 0),
		predict("event.write_accepted, within: 100s", "40/s · 100 s", 4000, 0.05),
	},
}, {
	name: "Keys of their own",
	scenario: far + `time: {formed: true, run: 200s}
workload: {sessions: 20, arrival: 200/s, keys: {own: true}, mix: {get: 50%, put: 50%}, roam: exp(200ms)}`,
	predictions: []prediction{predict("read_your_writes.violated", "M", missedOwnWrites(5, 5), 0.08)},
}, {
	name: "Popular keys",
	scenario: far + `time: {formed: true, run: 60s}
workload: {sessions: 50, arrival: {rate: 200/s}, keys: {count: 1000, popularity: zipf(0.99)}, mix: {get: 50%, put: 50%}}`,
	predictions: []prediction{predict("stale_reads", "Σ p · S(0), with μ = p · 50/s", zipfStaleReads(1000, 0.99, 50), 0.1)},
}, {
	name: "A cache",
	scenario: far + `time: {formed: true, run: 160m, settle: 70s}
store: {profile: workers-kv}
workload:
  - {weights: {a: 1}, arrival: {rate: 0.4/s}, keys: {count: 40}, mix: {put: 100%}}
  - {weights: {b: 1}, arrival: {rate: 20/s}, keys: {count: 40}, mix: {get: 100%}}`,
	predictions: []prediction{
		predict("t_visibility, at: 30s", "(t + 2 s) / 62 s", 32.0/62, 0.1),
		predict("t_visibility, at: 52s", "(t + 2 s) / 62 s", 54.0/62, 0.06),
		predict("t_visibility, at: 62s", "1", 1, 0.01),
		predict("propagation, quantile: 50%", "62 s / 2 − 3 s", 28, 0.08),
		predict("propagation, quantile: 90%", "0.9 · 62 s − 3 s", 52.8, 0.04),
	},
}, {
	name: "Hidden writes",
	scenario: far + `time: {formed: true, run: 40m}
store: {profile: adversarial}
workload:
  - {weights: {a: 1}, arrival: {rate: 0.1/s}, keys: {count: 100}, mix: {put: 100%}}
  - {weights: {b: 1}, arrival: {rate: 50/s}, keys: {count: 100}, mix: {get: 100%}}`,
	predictions: []prediction{
		predict("propagation, quantile: 50%", "45 s − 2 s", 43, 0.07),
		predict("propagation, quantile: 90%", "57 s − 2 s", 55, 0.04),
		predict("late_writes", "0", 0, 0),
	},
}, {
	name: "A replica that lags", faulty: true,
	scenario: far + `time: {formed: true, run: 20m}
faults: [{do: net.delay, by: 300ms, on: b, only_replication: true}]
workload: {sessions: 1, weights: {b: 1}, arrival: {think: exp(200ms)}, keys: 1, mix: {get: 50%, put: 50%},
  session: {route: primary-writes, primary: a-1}}`,
	predictions: []prediction{
		predict("read_your_writes.violated", "1 − exp(−L / 400 ms)", 1-math.Exp(-0.75), 0.06),
		predict("latency, kind: put, quantile: 50%", "2d + s", 2*delay+syncTime, 0.001),
	},
}, {
	name: "Flows in a partition", faulty: true,
	scenario: split + `workload:
  - arrival: 20/s
    steps: [{do: put}, {after: 1s, node: other_region, do: get, retry: not_found, tries: 40, outcome: {found: F, not_found: G}}]
  - {from: 100s, until: 300s, arrival: 20/s, keys: 4000, steps: [{do: get}, {if: not_found, do: put, outcome: {ok: R}}]}`,
	predictions: []prediction{
		predict("flows, outcome: G", "160 s / 360 s", 160.0/360, 0.04),
		predict("time_until, outcome: F, within: 90s, quantile: 99%", "1 s", 1, 0.001),
		predict("time_until, outcome: F, after: 270s, within: 10s, quantile: 50%", "25 s + r + 0.5 s", 27.5, 0.05),
		predict("duplicates, outcome: R", "(1 − exp(−1/2)) / 2", (1-math.Exp(-0.5))/2, 0.08),
	},
}, {
	name: "Cache TTLs",
	scenario: `scenario: v1
name: validity
topology: {regions: [fra, ams, lon, cdg]}
time: {formed: true, run: 906s}
store: {profile: workers-kv}
workload:
  - {weights: {fra: 1}, arrival: {rate: 2/s}, keys: {count: 120}, mix: {put: 100%}}
  - {name: 30s, weights: {ams: 1}, arrival: {rate: 60/s}, keys: {count: 120}, mix: {get: 100%}, cache_ttl: 30s}
  - {name: 60s, weights: {lon: 1}, arrival: {rate: 60/s}, keys: {count: 120}, mix: {get: 100%}}
  - {name: 300s, weights: {cdg: 1}, arrival: {rate: 60/s}, keys: {count: 120}, mix: {get: 100%}, cache_ttl: 300s}`,
	predictions: []prediction{
		predict("stale_reads, workload: 30s", "C(30 s)", cachedStaleReads(30), 0.06),
		predict("stale_reads, workload: 60s", "C(60 s)", cachedStaleReads(60), 0.06),
		predict("stale_reads, workload: 300s", "C(300 s)", cachedStaleReads(300), 0.04),
		predict("cache_hits, workload: 30s", "λT / (1 + λT)", 15.0/16, 0.003),
		predict("cache_hits, workload: 300s", "λT / (1 + λT)", 150.0/151, 0.003),
	},
}, {
	name: "A cache in a crash", faulty: true,
	scenario: far + `time: {formed: true, run: 256s}
store: {profile: workers-kv}
faults: [{at: 64s, for: 64s, do: proc.crash, on: b}]
workload: {arrival: {rate: 40/s}, keys: {count: 40}, mix: {get: 100%}, cache_ttl: 30s}`,
	predictions: []prediction{
		predict("cache_hits, on: a", "λT / (1 + λT)", 15.0/16, 0.01),
		predict("cache_hits, on: b", "3/4 · λT / (1 + λT)", 0.75*15/16, 0.03),
	},
}, {
	name: "Counters",
	scenario: far + `time: {formed: true, run: 200s}
workload: {sessions: 50, arrival: {rate: 50/s}, keys: {count: 50}, counter: true}`,
	predictions: []prediction{
		predict("lost_updates", "S(0)", staler(0.5, 0), 0.1),
		predict("lost_increments", "≈ μd", 0.5*delay, 0.15),
	},
}, {
	name: "A queue", faulty: true,
	scenario: far + `time: {formed: true, run: 30m}
workload: {sessions: 1, arrival: {rate: 2.5/s}, mix: {put: 100%}, write: all}`,
	predictions: []prediction{
		predict("latency, quantile: 40%", "D = 2d + 2s", 0.201, 0.01),
		predict("latency, quantile: 75%", "D + ln(0.75 / (1 − λD)) / λ", 0.201+math.Log(0.75/(1-2.5*0.201))/2.5, 0.05),
	},
}, {
	name: "A partition", faulty: true,
	scenario: split + `workload: {arrival: {rate: 50/s}, keys: {count: 10}, mix: {get: 80%, put: 20%}}`,
	predictions: []prediction{
		predict("propagation, quantile: 75%", "P − 0.25 R", 100, 0.06),
		predict("propagation, quantile: 99%", "P − 0.01 R", 196, 0.02),
		predict("propagation, quantile: 50%, after: 310s", "d + s", delay+syncTime, 0.001),
		predict("late_writes", "10/s · (P − B)", 1400, 0.08),
		predict("lateness, quantile: 100%", "P − B", 140, 0.02),
		predict("alarm_time", "(P − B) / R", 0.35, 0.02),
		predict("alarm_time, after: 130s, within: 60s", "1/2", 0.5, 0.04),
		predict("furthest_behind, quantile: 75%", "P − 0.25 R", 100, 0.04),
		predict("stale_reads, after: 100s, within: 200s", "1/2", 0.5, 0.05),
		predict("t_visibility, at: 1s", "1 − P / 2R", 0.75, 0.05),
		predict("conflicts, after: 100s, within: 200s", "1 − 1 / μP", 0.99, 0.01),
		predict("residue", "P / 2R", 0.25, 0.06),
	},
}, {
	name: "A partition with one writer", faulty: true,
	scenario: split + `workload:
  - {weights: {a: 1}, arrival: {rate: 5/s}, keys: {count: 1}, mix: {put: 100%}, write: local}
  - {keys: {count: 1}, mix: {get: 100%}}`,
	predictions: []prediction{
		predict("staleness, quantile: 75%, on: b", "P − 0.25 R", 100, 0.08),
		predict("staleness, quantile: 100%, on: a", "0", 0, 0),
		predict("propagation, quantile: 100%, from: a, on: b", "P", 200, 0.02),
		predict("conflicts", "0", 0, 0),
	},
}, {
	name: "Counters in a partition", faulty: true,
	scenario: split + `workload: {arrival: {rate: 10/s}, keys: {count: 10}, counter: true}`,
	predictions: []prediction{
		predict("lost_updates, after: 100s, within: 200s", "1/2", 0.5, 0.06),
		predict("lost_increments, after: 100s, within: 200s", "1/2", 0.5, 0.06),
	},
}, {
	name: "Writes that wait for a partition", faulty: true,
	scenario: split + `workload: {sessions: 10, arrival: {rate: 20/s}, mix: {put: 100%}, write: all}`,
	predictions: []prediction{
		predict("availability", "1 − P / R", 0.5, 0.04),
		predict("availability, after: 100s, within: 198s", "0", 0, 0),
	},
}, {
	name: "A crash", faulty: true,
	scenario: far + `time: {formed: true, run: 200s}
faults: [{at: 50s, for: 100s, do: proc.crash, on: b}]
workload: {arrival: {rate: 40/s}, mix: {get: 100%}}`,
	predictions: []prediction{
		predict("availability", "3/4", 0.75, 0.03),
		predict("ready, after: 50s", "100 s", 100, 0.03),
	},
}, {
	name: "A failover", faulty: true,
	scenario: far + `time: {formed: true, run: 200s}
faults: [{at: 50s, for: 100s, do: proc.crash, on: b}]
workload:
  {sessions: 100, weights: {b: 1}, arrival: {rate: 50/s}, mix: {get: 100%}, session: {failover: 100ms, failback: 8s}}`,
	predictions: []prediction{
		predict("availability, after: 60s, within: 90s", "1 − n / (ΛF + n)", 1-1.0/(50*8+1), 0.0005),
		predict("latency, quantile: 40%, after: 60s, within: 90s", "2d", 2*delay, 0),
		predict("latency, quantile: 100%, after: 160s", "0", 0, 0),
	},
}, {
	name: "Read replicas", faulty: true,
	scenario: triangle("primary-writes"),
	predictions: []prediction{
		predict("latency, kind: get, quantile: 50%, on: c, within: 299s", "0", 0, 0),
		predict("latency, kind: put, quantile: 50%, on: b, within: 299s", "2b + 0.5 ms", 0.09+syncTime, 0.0001),
		predict("stale_reads, on: c, within: 299s", "1 − exp(−λ(c − b))", 1-math.Exp(-4*0.03), 0.15),
		predict("lost_updates, within: 299s", "1 − exp(−2λb)", 1-math.Exp(-4*0.09), 0.15),
		predict("conflicts", "0", 0, 0),
		predict("availability, after: 300s, within: 99s", "(ρ + λ) / (ρ + 2λ)", 24.0/28, 0.03),
	},
}, {
	name: "A single primary", faulty: true,
	scenario: triangle("primary"),
	predictions: []prediction{
		predict("latency, kind: get, quantile: 50%, on: c, within: 299s", "2c", 0.15, 0.0001),
		predict("stale_reads", "0", 0, 0),
		predict("lost_updates, within: 299s", "1 − exp(−2λb)", 1-math.Exp(-4*0.09), 0.15),
		predict("availability, after: 300s, within: 99s", "ρ / (ρ + λ)", 20.0/24, 0.03),
	},
}, {
	name: "The latency of quorums",
	scenario: `scenario: v1
name: validity
time: {formed: true, warmup: 3s, run: 20s}
topology: {regions: [a, b, c, d, e]}
network: {matrix_rtt_ms: {a-b: 70, a-c: 90, a-d: 150, a-e: 120, b-c: 140, b-d: 220, b-e: 180, c-d: 100, c-e: 170, d-e: 260}}
workload:
  - {name: two, sessions: 300, weights: {a: 1}, read: 2, write: 2}
  - {name: three, sessions: 300, weights: {a: 1}, read: quorum, write: quorum}
  - {name: five, sessions: 300, weights: {a: 1}, read: 5, write: 5}
  - {name: abd, sessions: 300, weights: {a: 1}, read: quorum, write: quorum, write_back: true, read_first: true}`,
	predictions: []prediction{
		predict("latency, kind: get, quantile: 50%, workload: two", "r₂", 0.07, 0.0001),
		predict("latency, kind: get, quantile: 50%, workload: three", "r₃", 0.09, 0.0001),
		predict("latency, kind: get, quantile: 50%, workload: five", "r₅", 0.15, 0.0001),
		predict("latency, kind: put, quantile: 50%, workload: two", "r₂ + 2s", 0.07+2*syncTime, 0.02),
		predict("latency, kind: put, quantile: 50%, workload: three", "r₃ + 2s", 0.09+2*syncTime, 0.02),
		predict("latency, kind: put, quantile: 50%, workload: five", "r₅ + 2s", 0.15+2*syncTime, 0.02),
		predict("latency, kind: get, quantile: 50%, workload: abd", "r₃", 0.09, 0.0001),
		predict("latency, kind: put, quantile: 50%, workload: abd", "2r₃ + 2s", 0.18+2*syncTime, 0.02),
	},
}, {
	name: "Quorums that need not overlap",
	scenario: `scenario: v1
name: validity
time: {formed: true, warmup: 20s, run: 120s}
topology: {regions: [{id: a, at: [9, 9]}, {id: b, at: [9, 9]}, {id: c, at: [9, 9]}, {id: d, at: [9, 9]}, {id: e, at: [9, 9]}]}
network: {geo: {floor: 1ms}, jitter: {median: 20%, sigma: 0.5}}
store: {propagation: batched}
workload:
  - {sessions: 500, arrival: 10/s, keys: 1, mix: {put: 100%}, write: 1}
  - {name: r1, sessions: 500, arrival: 40/s, keys: 1, mix: {get: 100%}, read: 1}
  - {name: r2, sessions: 500, arrival: 40/s, keys: 1, mix: {get: 100%}, read: 2}
  - {name: r3, sessions: 500, arrival: 40/s, keys: 1, mix: {get: 100%}, read: 3}
  - {name: r4, sessions: 500, arrival: 40/s, keys: 1, mix: {get: 100%}, read: 4}
  - {name: r5, sessions: 500, arrival: 40/s, keys: 1, mix: {get: 100%}, read: 5}`,
	predictions: []prediction{
		predict("stale_reads, workload: r1", "C(4, 1) / C(5, 1)", 0.8, 0.05),
		predict("stale_reads, workload: r2", "C(4, 2) / C(5, 2)", 0.6, 0.05),
		predict("stale_reads, workload: r3", "C(4, 3) / C(5, 3)", 0.4, 0.06),
		predict("stale_reads, workload: r4", "C(4, 4) / C(5, 4)", 0.2, 0.1),
		predict("stale_reads, workload: r5", "0", 0, 0),
	},
}, {
	name: "A lost region", faulty: true,
	scenario: `scenario: v1
name: validity
topology: {regions: [{id: a, at: [0, 0], nodes: 2}, {id: b, at: [0, 1], nodes: 3}]}
network: {matrix_rtt_ms: {a-b: 200}}
time: {formed: true, run: 60s}
faults: [{at: 10s, for: 25s, do: net.isolate, on: a}, {at: 30s, for: 5s, do: proc.wipe, on: a}]
workload: {arrival: {rate: 100/s}, keys: {count: 3}, mix: {put: 100%}}`,
	predictions: []prediction{
		predict("recovery_point", "P − 1 / λ", 20-0.02, 0.005),
		predict("recovery_point, after: 25s", "5 s − 1 / λ", 5-0.02, 0.02),
		predict("recovery_point, on: b", "0", 0, 0),
	},
}, {
	name: "Pushes during a partition", faulty: true,
	scenario: split + `store: {strategy: demers k=3 interval=1s}
workload: {arrival: {rate: 3/s}, mix: {put: 100%}, write: local}`,
	predictions: []prediction{
		predict("push_time, nodes: 100%, quantile: 50%, within: 90s", "T / 2 + T / 4 + d", 0.75+delay, 0.1),
		predict("push_time, nodes: 100%, quantile: 50%, after: 100s, within: 200s", "P / 2", 100, 0.15),
		predict("push_redundancy, within: 90s", "2k", 6, 0.01),
		predict("signals_per_write, after: 10s, within: 80s", "2k + 1", 7, 0.05),
		predict("signals_per_write, after: 110s, within: 100s", "0", 0, 0),
	},
}, {
	name: "A wrong clock", faulty: true,
	scenario: far + `time: {formed: true, run: 200s}
faults: [{at: 0s, for: 200s, do: clock.step, on: a, by: 50ms}]
workload: {sessions: 40, arrival: {rate: 40/s}, keys: {count: 5}, mix: {put: 100%}}`,
	predictions: []prediction{predict("no_lww_inversion.violated", "(1 − exp(−μ · 50 ms)) / 2", (1-math.Exp(-4*0.05))/2, 0.1)},
}, {
	name: "An overloaded link", faulty: true,
	scenario: pair + `network: {matrix_rtt_ms: {a-b: 200}, bandwidth: {inter_region: 800Kbit}}
time: {formed: true, run: 40s, settle: 60s}
workload:
  {sessions: 1, weights: {a: 1}, arrival: {model: closed, think: 99.5ms}, keys: {count: 1000000}, values: {bytes: 20kB}, mix: {put: 100%}}`,
	predictions: []prediction{
		predict("ideal_drain_time", "8 MB / C", 80, 0.01),
		predict("ideal_drain_time, within: 10s", "2 MB / C", 20, 0.02),
		predict("drain_time", "8 MB / C", 80, 0.1),
		predict("drain_ratio", "1", 1, 0.1),
		predict("converged", "8 MB / C − 40 s", 40, 0.15),
		predict("propagation, quantile: 50%", "(8 MB / C − 40 s) / 2", 20, 0.15),
		predict("bytes_per_second, after: 5s, within: 30s", "C / 2", 50_000, 0.06),
		predict("wan_bytes_per_second, after: 5s, within: 30s", "C / 2", 50_000, 0.06),
		predict("bytes_per_write", "20 kB", 20_000, 0.03),
		predict("wan_bytes_per_write", "20 kB", 20_000, 0.03),
		predict("wan_bytes_ratio", "1", 1, 0.03),
		predict("wan_bytes_ratio, within: 30s", "1", 1, 0.05),
		predict("wan_crossings_per_write", "1", 1, 0.03),
		predict("redundant_per_write", "0", 0, 0.03),
	},
}, {
	name: "Counting messages", faulty: true,
	scenario: split + `store: {status_interval: 1s, compare_interval: 1h}
workload: {sessions: 1, from: 50s, weights: {a: 1}, arrival: {model: closed, think: 999.5ms}, mix: {put: 100%}, write: local}`,
	predictions: []prediction{
		predict("messages_per_second, after: 10s, within: 40s", "1 status + 1/5 answer", 1.2, 0.04),
		predict("wan_messages_per_second, after: 10s, within: 40s", "1 status + 1/5 answer", 1.2, 0.04),
		predict("data_messages_per_write, after: 50s, within: 40s", "1 batch", 1, 0.03),
		predict("messages_per_write, after: 50s, within: 40s", "1 batch + 1 receipt + 2 · 1.2", 4.4, 0.04),
		predict("data_messages_per_write, after: 110s, within: 100s", "0", 0, 0),
		predict("messages_per_write, after: 110s, within: 100s", "0", 0, 0),
		predict("messages_per_second, after: 110s, within: 100s", "0", 0, 0),
	},
}}

func TestMetricsMatchTheory(t *testing.T) {
	testenv.LongOnly(t, "simulates long runs, for narrow tolerances")
	for _, e := range experiments {
		t.Run(e.name, func(t *testing.T) {
			text := e.scenario + "\nassert:\n"
			for _, p := range e.predictions {
				text += "  - {measure: " + p.metric + "}\n"
			}
			r := run(t, text)
			if r.Code() != scenario.Passed {
				t.Fatal(r.Summary())
			}
			table := ""
			for i, p := range e.predictions {
				got := measured(r, i)
				allowed := p.tolerance
				if p.want != 0 {
					allowed *= p.want
				}
				hasValue := got.Of > 0 && !got.Censored
				if !hasValue || math.Abs(got.Value-p.want) > allowed {
					t.Errorf("%s is %s, want %s = %.4g ± %.2g", p.metric, r.Verdicts[i].Message, p.formula, p.want, allowed)
				}
				want := scenario.Measurement{Value: p.want, Unit: got.Unit, Of: 1}
				table += fmt.Sprintf("\n| `%s` | %s | %s | %s |",
					p.metric, p.formula, report.FormatMeasurement(want), report.FormatMeasurement(got))
			}
			t.Log(table)
		})
	}
}

// A write that is made during a partition arrives when the partition ends.
func TestMetricOverTimeMatchesTheory(t *testing.T) {
	r := run(t, far+`time: {formed: true, run: 100s}
faults: [{at: 20s, for: 60s, do: net.cut, link: "a <-> b"}]
workload: {arrival: {rate: 50/s}, mix: {put: 100%}}
assert: [{measure: propagation, quantile: 50%, every: 10s}]`)
	periods := r.Verdicts[0].Measurements
	if len(periods) != 10 {
		t.Fatalf("%d periods, want 10", len(periods))
	}
	table := ""
	for _, got := range periods {
		want := delay + syncTime
		tolerance := 0.001
		if middle := (got.Period.From + got.Period.To) / 2; middle > 20 && middle < 80 {
			want = 80 - middle
			tolerance = 2 // the nodes take up to 1.5 s to find each other
		}
		if got.Of == 0 || math.Abs(got.Value-want) > tolerance {
			t.Errorf("from %v, the median is %s, want %.4g s", got.Period, report.FormatMeasurement(got), want)
		}
		table += fmt.Sprintf("\n| %v | %.3g s | %s |", got.Period, want, report.FormatMeasurement(got))
	}
	t.Log(table)
}

func TestEveryMetricIsValidated(t *testing.T) {
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	validated := map[string]bool{}
	for _, e := range experiments {
		for _, p := range e.predictions {
			name, _, _ := strings.Cut(p.metric, ",")
			validated[name] = validated[name] || e.faulty
			if !strings.Contains(string(page), fmt.Sprintf("| `%s` | %s |", p.metric, p.formula)) {
				t.Errorf("sim/validity/README.md lacks the row for %s in %q", p.metric, e.name)
			}
		}
	}
	for _, name := range scenario.MetricNames() {
		if !validated[name] {
			t.Errorf("no experiment predicts %s under a fault or an overload", name)
		}
	}
}
