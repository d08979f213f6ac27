package validity

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
)

// This file tests the promise "One degraded link" of docs/guarantees.md. It judges each run by its
// history alone: every acknowledged write must be on every node within the bound. None of the
// allowances of `always: contract` applies, and only slowStarts has a slower write.

// A linkShape is a cluster, and the link in it that is degraded.
type linkShape struct {
	name    string
	regions map[string]int // the nodes of each
	link    string
}

var threeRegionsOfTwo = map[string]int{"us-east": 2, "eu-west": 2, "ap-northeast": 2}

var linkShapes = []linkShape{
	{"between regions", threeRegionsOfTwo, "us-east <-> eu-west"},
	{"between lone nodes", map[string]int{"us-east": 1, "eu-west": 1, "ap-northeast": 1}, "us-east <-> eu-west"},
	{"beside long links", map[string]int{"us-east": 1, "ap-southeast": 1, "af-south": 1}, "us-east <-> ap-southeast"},
	{"to one of three", map[string]int{"us-east": 1, "eu-west": 3}, "us-east <-> eu-west-3"},
	{"to one of two from afar", map[string]int{"af-south": 1, "ap-northeast": 2}, "af-south -> ap-northeast-2"},
	{"from one of three", map[string]int{"us-east": 3, "eu-west": 1}, "us-east-1 -> eu-west"},
	{"from one of two", map[string]int{"us-east": 2, "eu-west": 2}, "us-east-1 -> eu-west"},
	{"from one of two to six", map[string]int{"us-east": 2, "eu-west": 6}, "us-east-1 <-> eu-west"},
	{"inside a region of three", map[string]int{"us-east": 3, "eu-west": 1}, "us-east-1 <-> us-east-2"},
	{"inside a region of two", threeRegionsOfTwo, "us-east-1 <-> us-east-2"},
	{"inside one of two regions", map[string]int{"ap-northeast": 2, "eu-west": 2}, "eu-west-1 <-> eu-west-2"},
	{"inside the only region of two", map[string]int{"ap-northeast": 1, "eu-west": 2}, "eu-west-1 -> eu-west-2"},
}

// degradations has the faults for each bound. Long bounds need long runs, so they get fewer.
var degradations = map[time.Duration][]string{
	5 * time.Second: {
		"net.cut", "net.clog", "net.bandwidth, rate: 64Kbit", "net.bandwidth, rate: 256Kbit",
		"net.loss, p: 25%", "net.loss, p: 50%", "net.delay, by: 2s, jitter: 50%", "net.delay, by: 8s",
	},
	10 * time.Second: {"net.bandwidth, rate: 64Kbit", "net.loss, p: 50%", "net.delay, by: 8s"},
	time.Minute:      {"net.bandwidth, rate: 64Kbit"},
}

// slowStarts has the cases that need a part of the eight round trips by which a value of 200 kB
// extends any bound, each with its limit. In this one, the write waits for an exchange, the news of
// it needs a detour too, and the value then takes four round trips of 0.36 s.
var slowStarts = map[string]time.Duration{"to one of two from afar net.loss, p: 50% 5s 200kB batched": 6 * time.Second}

// A linkCase is one run, in which each node writes 60 kB a second to new keys.
type linkCase struct {
	shape       linkShape
	fault       string
	bound       time.Duration
	kilobytes   int // of each value
	propagation string
}

func linkCases() (all []linkCase) {
	for _, shape := range linkShapes {
		for bound, faults := range degradations {
			for _, fault := range faults {
				for _, kilobytes := range []int{20, 200} {
					for _, propagation := range []string{"immediate", "batched"} {
						all = append(all, linkCase{shape: shape, fault: fault, bound: bound, kilobytes: kilobytes, propagation: propagation})
					}
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b linkCase) int { return strings.Compare(a.String(), b.String()) })
	return all
}

func (c linkCase) String() string {
	return fmt.Sprintf("%s %s %v %dkB %s", c.shape.name, c.fault, c.bound, c.kilobytes, c.propagation)
}

func (c linkCase) scenario() string {
	var regions []string
	nodes := 0
	for id, size := range c.shape.regions {
		regions = append(regions, fmt.Sprintf("{id: %s, nodes: %d}", id, size))
		nodes += size
	}
	slices.Sort(regions)
	lasts := c.bound*4/3 + 10*time.Second
	return fmt.Sprintf(`scenario: v1
name: one-link
time: {formed: true, warmup: 9s, run: %v, settle: 200s}
topology: {regions: [%s]}
store: {bound: %v, propagation: %s}
workload: {sessions: %d, place: by-node, arrival: {rate: %g/s}, keys: {count: 1000000}, mix: {put: 100%%}, values: {bytes: %dkB}, write: local}
faults: [{at: 2s, for: %v, link: "%s", do: %s}]
assert: [{always: contract}, {expect: propagation, quantile: 100%%, le: %v}]`,
		lasts+2*time.Second, strings.Join(regions, ", "), c.bound, c.propagation,
		4*nodes, float64(60*nodes)/float64(c.kilobytes), c.kilobytes, lasts, c.shape.link, c.fault, max(c.bound, slowStarts[c.String()]))
}

func (c linkCase) test(t *testing.T) {
	t.Parallel()
	r := mustHold(t, c.scenario())
	if slowest := measured(r, 1); slowest.Of < 5 || slowest.Missing > 0 {
		t.Errorf("the run measured %d writes, of which %d did not arrive", slowest.Of, slowest.Missing)
	}
	if _, isListed := slowStarts[c.String()]; isListed && measured(r, 1).Value <= c.bound.Seconds() {
		t.Error("the slowest write is within the bound: delete the case from slowStarts")
	}
	if t.Failed() {
		t.Log(c.scenario())
	}
}

func TestOneDegradedLinkKeepsTheBound(t *testing.T) {
	testenv.LongOnly(t, "simulates about 600 scenarios")
	for _, c := range linkCases() {
		t.Run(c.String(), c.test)
	}
}

// Each of these cases depends on another kind of detour.
func TestSomeDegradedLinksKeepTheBound(t *testing.T) {
	all := linkCases()
	for _, name := range []string{
		"between regions net.bandwidth, rate: 64Kbit 5s 20kB immediate",
		"between lone nodes net.bandwidth, rate: 64Kbit 5s 200kB batched",
		"to one of two from afar net.delay, by: 8s 5s 20kB immediate",
		"from one of two net.loss, p: 50% 5s 20kB immediate",
		"inside one of two regions net.bandwidth, rate: 256Kbit 5s 200kB immediate",
		"inside the only region of two net.bandwidth, rate: 256Kbit 5s 20kB immediate",
	} {
		i := slices.IndexFunc(all, func(c linkCase) bool { return c.String() == name })
		if i < 0 {
			t.Fatalf("there is no case %q", name)
		}
		t.Run(name, all[i].test)
	}
}

// The writes of a wait of 10 s, or a single value, need more than 3 s on the healthy link too.
func TestFastDetourOutlastsItsTry(t *testing.T) {
	const text = `scenario: v1
name: long-detour
time: {run: 40s}
topology: {regions: [af-south, {id: ap-northeast, nodes: 2}]}
network: {bandwidth: {inter_region: 4Mbit}}
workload: {from: 3s, until: 30s, sessions: 1, weights: {af-south: 1}, arrival: {model: closed, think: %s}, keys: {count: 100000},
  mix: {put: 100%%}, values: {bytes: %s}}
faults: [{at: 2s, for: 38s, link: "af-south -> ap-northeast-2", do: net.bandwidth, rate: 128Kbit}]
assert: [{always: contract}, {expect: propagation, quantile: 100%%, ge: 10s, le: 22s}]`
	for size, think := range map[string]string{"200kB": "1s", "4MB": "14s"} {
		t.Run(size, func(t *testing.T) { mustHold(t, fmt.Sprintf(text, think, size)) })
	}
}

// The detour carries one and a half times the writes, so writes are late on it too. A node that
// takes it for the slow path returns to the thin link, where the slowest write takes 40 s.
func TestNodeStaysOnANarrowDetour(t *testing.T) {
	const text = `scenario: v1
name: narrow-detour
time: {formed: true, warmup: 9s, run: 90s, settle: 200s}
topology: {regions: [us-east, eu-west, ap-northeast]}
store: {bound: 20s}
network: {bandwidth: {inter_region: 1200Kbit}}
workload: {sessions: 24, weights: {us-east: 1}, arrival: {rate: 2/s}, keys: {count: 1000000}, mix: {put: 100%%}, values: {bytes: 50kB}, write: local}
faults: [{at: 2s, for: 88s, link: "us-east <-> eu-west", do: net.bandwidth, rate: %s}]
assert: [{always: contract}, {expect: propagation, quantile: 100%%, ge: 5s, le: 20s}]`
	for _, rate := range []string{"64Kbit", "600Kbit"} {
		t.Run(rate, func(t *testing.T) { mustHold(t, fmt.Sprintf(text, rate)) })
	}
}

// A node turns to the third region by itself just before a write becomes late.
func TestNodeDoesNotBlameItsNewSource(t *testing.T) {
	mustHold(t, `scenario: v1
name: new-source
time: {formed: true, warmup: 9s, run: 30s, settle: 200s}
topology: {regions: [{id: ap-southeast, nodes: 2}, eu-central, {id: ap-northeast, nodes: 3}]}
store: {bound: 5s, propagation: batched}
workload: {sessions: 24, weights: {ap-southeast: 1}, arrival: {rate: 3/s}, keys: {count: 1000000}, mix: {put: 100%}, values: {bytes: 70kB}, write: local}
faults: [{at: 2s, for: 28s, link: "ap-southeast <-> eu-central", do: net.loss, p: 70%}]
assert: [{always: contract}, {expect: propagation, quantile: 100%, le: 5s}]`)
}

// In these clusters the healthy links are long, so writes of the third region are late on them, and
// a try may lead over the degraded link. That depends on the timing of the writes, so each case has
// several seeds. The first ones failed once.
func TestNeedlessTryKeepsTheBound(t *testing.T) {
	const text = `scenario: v1
name: needless-try
time: {formed: true, warmup: 9s, run: 24s, settle: 200s}
topology: {regions: [{id: %[1]s, nodes: %[4]d}, {id: %[2]s, nodes: %[4]d}, {id: %[3]s, nodes: %[4]d}]}
store: {%[5]s}
workload: {sessions: 30, keys: {count: 100000}, mix: {put: 100%%}, write: local, %[6]s}
faults: [{at: 2s, for: 21s, %[7]s}]
assert: {always: contract}`
	further := uint64(0)
	if testenv.Long() {
		further = 20
	}
	const batched = "bound: 5s, propagation: batched"
	for _, c := range []struct {
		name            string
		regions         [3]string
		nodes           int // in each region
		store, workload string
		fault           string
		seed            uint64
	}{
		{
			name: "lone nodes with batches", regions: [3]string{"us-east", "ap-southeast", "af-south"}, nodes: 1, store: batched,
			workload: "arrival: 4/s, values: 100kB", fault: `link: "us-east <-> ap-southeast", do: net.bandwidth, rate: 64Kbit`, seed: 3,
		},
		{
			name: "lone nodes", regions: [3]string{"us-east", "ap-southeast", "af-south"}, nodes: 1, store: "bound: 5s",
			workload: "arrival: 3/s, values: 200kB", fault: `link: "us-east <-> ap-southeast", do: net.bandwidth, rate: 64Kbit`, seed: 2,
		},
		{
			name: "the row comes over the thin link", regions: [3]string{"us-west", "ap-northeast", "af-south"}, nodes: 2,
			store:    "bound: 6s, propagation: batched",
			workload: "arrival: 4/s, values: 200kB", fault: `link: "us-west -> ap-northeast", do: net.bandwidth, rate: 48Kbit`, seed: 902,
		},
		{
			name: "a neighbor brings the first value", regions: [3]string{"ap-northeast", "ap-south", "af-south"}, nodes: 2, store: batched,
			workload: "arrival: 4/s, values: 200kB", fault: `link: "ap-northeast <-> ap-south", do: net.bandwidth, rate: 48Kbit`, seed: 1005,
		},
		{
			name: "a lossy try is faster than a slow start", regions: [3]string{"af-south", "ap-south", "ap-southeast"}, nodes: 2, store: batched,
			workload: "arrival: 2/s, values: 200kB", fault: `link: "af-south -> ap-south", do: net.loss, p: 50%`, seed: 1201,
		},
		{
			name: "small values are first asked for over a link that hangs", regions: [3]string{"us-west", "ap-south", "af-south"}, nodes: 2,
			store:    batched,
			workload: "arrival: 2/s, values: 30kB", fault: `link: "us-west -> ap-south", do: net.clog`, seed: 1757,
		},
	} {
		for seed := c.seed; seed <= c.seed+further; seed++ {
			t.Run(fmt.Sprintf("%s, seed %d", c.name, seed), func(t *testing.T) {
				t.Parallel()
				scenario := fmt.Sprintf(text, c.regions[0], c.regions[1], c.regions[2], c.nodes, c.store, c.workload, c.fault)
				mustHold(t, fmt.Sprintf("%s\nseeds: {from: %d}", scenario, seed))
			})
		}
	}
}

// A third region that was asked for a row may answer only with rows that the node has by then. If
// the node took that region for silent, the slowest write would take over 6 s.
func TestLateAnswerOfAThirdRegionCounts(t *testing.T) {
	mustHold(t, `scenario: v1
name: rewritten
time: {formed: true, warmup: 5s, run: 20s, settle: 200s}
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}, {id: ap-northeast, nodes: 2}]}
store: {bound: 5s}
workload: {mix: {put: 100%}, write: local, arrival: 3/s, values: 500kB, keys: 2}
faults: [{at: 0s, do: net.bandwidth, rate: 64Kbit, link: "us-east <-> eu-west"}]
assert: [{always: contract}, {expect: propagation, quantile: 100%, le: 5s}]`)
}

// Even the shortest promised bound leaves a healthy cluster alone.
func TestHealthyClusterTakesNoDetour(t *testing.T) {
	for _, propagation := range []string{"immediate", "batched"} {
		mustHold(t, `scenario: v1
name: healthy
time: {formed: true, warmup: 9s, run: 15s}
topology: {regions: [{id: us-east, nodes: 3}, {id: eu-west, nodes: 2}, ap-northeast]}
store: {bound: 5s, propagation: `+propagation+`}
workload: {arrival: {rate: 20/s}, keys: {count: 1000000}, mix: {put: 100%}, values: {bytes: 10kB}}
assert: [{expect: event.detour_tried, le: 0}, {expect: event.silent_member_asked, le: 0}]`)
	}
}
