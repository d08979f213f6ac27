package validity

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
)

// This file compares the propagation under each network and disk fault with that of a plain stream,
// which sends every write at once and delivers it in order. The stream follows docs/faults.md, and
// shares no code with the simulator. With -v, TestCostOfFaults prints the table of
// sim/validity/README.md.

// The course of each run. The times in this file are in seconds from the beginning of the fault.
const (
	sweepOneWay   = 0.035
	sweepFault    = 40.0 // the length of a fault, unless that is its strength
	sweepMeasured = 35.0 // later writes would profit from the end of the fault
	sweepSeeds    = 3
	// The mean of sweepSeeds is off by a fifth in some cases, so more seeds decide a surprise.
	decidingSeeds = 30
)

// mostCrossings limits how often a write is sent to the other region, on average in each run. A
// plain stream sends it twice if half of the messages are lost.
const mostCrossings = 3

// A sweepLoad is what each writing node writes.
type sweepLoad struct {
	name      string
	perSecond float64
	bytes     float64
}

var (
	lowLoad  = sweepLoad{name: "low", perSecond: 2, bytes: 100}
	highLoad = sweepLoad{name: "high", perSecond: 10, bytes: 5000}
)

// A streamWrite is a write on the plain stream.
type streamWrite struct {
	at, bytes float64
	previous  float64 // when the write before it left the fault behind
	rand      *rand.Rand
}

// A strength is a fault with its parameters.
type strength struct {
	do    string
	lasts float64                   // 0 for sweepFault
	delay func(streamWrite) float64 // what the fault adds to a write that is alone on the stream
}

func (s strength) kind() string { return strings.Split(s.do, ",")[0] }

func (s strength) String() string {
	if s.lasts > 0 {
		return fmt.Sprintf("%s, for: %gs", s.do, s.lasts)
	}
	return s.do
}

// period returns the length of the fault, and for how long its writes are measured.
func (s strength) period() (lasts, within float64) {
	if s.lasts > 0 {
		return s.lasts, s.lasts
	}
	return sweepFault, sweepMeasured
}

func delayed(by, jitterPercent float64) strength {
	return strength{
		do:    fmt.Sprintf("net.delay, by: %gs, jitter: %g%%", by, jitterPercent),
		delay: func(w streamWrite) float64 { return by + by*jitterPercent/100*(2*w.rand.Float64()-1) },
	}
}

// lossy is a fault after which the stream retransmits, with a timeout that doubles from 0.2 to 3 s.
func lossy(kind string, percent float64) strength {
	return strength{do: fmt.Sprintf("%s, p: %g%%", kind, percent), delay: func(w streamWrite) (waited float64) {
		for timeout := 0.2; 100*w.rand.Float64() < percent; timeout = min(2*timeout, 3) {
			waited += timeout
		}
		return waited
	}}
}

func reordered(percent, window float64) strength {
	return strength{do: fmt.Sprintf("net.reorder, p: %g%%, window: %gs", percent, window), delay: func(w streamWrite) float64 {
		if 100*w.rand.Float64() >= percent {
			return 0
		}
		return window * w.rand.Float64()
	}}
}

func duplicated(percent float64) strength {
	return strength{do: fmt.Sprintf("net.dup, p: %g%%", percent), delay: func(streamWrite) float64 { return 0 }}
}

func throttled(kilobits float64) strength {
	return strength{do: fmt.Sprintf("net.bandwidth, rate: %gKbit", kilobits), delay: func(w streamWrite) float64 {
		sent := max(w.at, w.previous) + 8*w.bytes/(1000*kilobits)
		return min(sent, sweepFault) - w.at
	}}
}

// slowDisk makes a write wait for the rest of the sync in progress, and then for its own.
func slowDisk(by float64) strength {
	return strength{
		do:    fmt.Sprintf("disk.slow, by: %gs", by),
		delay: func(w streamWrite) float64 { return by*float64(int(w.at/by)+2) - w.at },
	}
}

func blocked(kind string, lasts float64) strength {
	return strength{do: kind, lasts: lasts, delay: func(w streamWrite) float64 { return lasts - w.at }}
}

func strengths() []strength {
	all := []strength{
		delayed(0.1, 0), delayed(0.1, 100), delayed(0.3, 0), delayed(0.3, 100),
		delayed(1, 0), delayed(1, 10), delayed(1, 50), delayed(1, 100),
		delayed(3, 0), delayed(3, 50), delayed(5, 0),
		lossy("net.loss", 1), lossy("net.loss", 5), lossy("net.loss", 10), lossy("net.loss", 25), lossy("net.loss", 50),
		lossy("net.drop", 1), lossy("net.drop", 10), lossy("net.drop", 25), lossy("net.drop", 50),
		lossy("net.corrupt", 1), lossy("net.corrupt", 10),
		reordered(25, 0.1), reordered(5, 1), reordered(25, 1), reordered(25, 3),
		duplicated(10), duplicated(100),
		throttled(10000), throttled(1000), throttled(512), throttled(256), throttled(64),
		slowDisk(0.01), slowDisk(0.1), slowDisk(0.3), slowDisk(1), slowDisk(3),
	}
	for _, kind := range []string{
		"net.cut", "net.isolate", "net.partition", "net.reset", "net.half_open", "net.clog", "disk.stall", "disk.full", "disk.fsync_fail",
	} {
		all = append(all, blocked(kind, 2), blocked(kind, 20))
	}
	return all
}

// A faultCost is the median and the longest propagation of some writes.
type faultCost struct{ median, slowest float64 }

func (c faultCost) String() string { return fmt.Sprintf("%.2f, %.1f", c.median, c.slowest) }

func (c faultCost) exceeds(limit faultCost) bool {
	return c.median > limit.median || c.slowest > limit.slowest
}

// meanCost returns the mean over the given number of seeds.
func meanCost(seeds int, cost func(seed uint64) faultCost) (mean faultCost) {
	for seed := range uint64(seeds) {
		c := cost(seed + 1)
		mean.median += c.median / float64(seeds)
		mean.slowest += c.slowest / float64(seeds)
	}
	return mean
}

// writers returns the number of nodes that write, and their regions. Nodes with faulty disks only
// receive, because their own writes would fail.
func (s strength) writers() (nodes int, weights string) {
	if strings.HasPrefix(s.do, "disk.") {
		return 2, "{a: 1}"
	}
	return 4, "{a: 1, b: 1}"
}

// onPlainStreams returns the cost of s if each writer has a plain stream to the other region.
func (s strength) onPlainStreams(load sweepLoad) faultCost {
	_, within := s.period()
	writers, _ := s.writers()
	return meanCost(100, func(seed uint64) faultCost {
		random := rand.New(rand.NewPCG(seed, 0))
		var took []float64
		for range writers {
			w := streamWrite{at: random.Float64() / load.perSecond, bytes: load.bytes, rand: random}
			for ; w.at < within; w.at += random.ExpFloat64() / load.perSecond {
				w.previous = max(w.previous, w.at+s.delay(w))
				took = append(took, w.previous+sweepOneWay-w.at)
			}
		}
		slices.Sort(took)
		return faultCost{median: took[len(took)/2], slowest: took[len(took)-1]}
	})
}

// simulated returns the cost of s in a cluster, in which the contract must hold.
func (s strength) simulated(t *testing.T, load sweepLoad, seeds int) faultCost {
	lasts, within := s.period()
	writers, weights := s.writers()
	target := "on: b"
	if fault.Lookup(s.kind()).Kind().Target == fault.Groups {
		target = "groups: [a, b]"
	}
	return meanCost(seeds, func(seed uint64) faultCost {
		r := mustHold(t, fmt.Sprintf(`scenario: v1
name: fault-cost
seeds: {from: %d}
time: {formed: true, warmup: 3s, run: %gs, settle: 120s}
topology: {regions: [{id: a, nodes: 2}, {id: b, nodes: 2}]}
network: {matrix_rtt_ms: {a-b: %g}}
workload: {sessions: 40, weights: %s, arrival: {rate: %g/s}, values: {bytes: %g}, keys: {count: 1000000}, mix: {put: 100%%}, write: local}
faults: [{at: 3s, for: %gs, %s, do: %s}]
assert:
  - {measure: propagation, quantile: 50%%, after: 3s, within: %[10]gs}
  - {measure: propagation, quantile: 100%%, after: 3s, within: %[10]gs}
  - {expect: wan_crossings_per_write, le: %[11]d}
  - {always: contract}`,
			seed, lasts+5, 2000*sweepOneWay, weights, load.perSecond*float64(writers), load.bytes, lasts, target, s.do, within, mostCrossings))
		if m := measured(r, 1); m.Of == 0 || m.Missing > 0 {
			t.Fatalf("seed %d measured %d writes, of which %d did not arrive", seed, m.Of, m.Missing)
		}
		return faultCost{median: measured(r, 0).Value, slowest: measured(r, 1).Value}
	})
}

// limit returns what s may cost, given its cost on plain streams.
//
// After an outage, nodes have to connect again and to grow their windows for the backlog. Under the
// other faults, the slowest writes are those that wait for the first echoes or for a pull.
func (s strength) limit(plain faultCost) faultCost {
	const recovery = 3
	if s.lasts > 0 {
		return faultCost{median: plain.median + recovery, slowest: plain.slowest + recovery}
	}
	return faultCost{median: 2*plain.median + 0.25, slowest: 4*plain.slowest + 1}
}

// beyondLimit lists the cases that exceed their limits, with a ceiling of about one and a half
// times their measured cost. README.md gives the reasons.
var beyondLimit = map[string]faultCost{
	"high net.delay, by: 1s, jitter: 50%":  {median: 2, slowest: 14},
	"high net.delay, by: 1s, jitter: 100%": {median: 3, slowest: 22},
	"low net.loss, p: 50%":                 {median: 6.5, slowest: 18},
	"low net.reorder, p: 25%, window: 1s":  {median: 0.6, slowest: 1.5},
	"low net.reorder, p: 25%, window: 3s":  {median: 2.5, slowest: 4.5},
}

// check tests s under a load, and returns its cells of the table.
func (s strength) check(t *testing.T, load sweepLoad) string {
	plain := s.onPlainStreams(load)
	limit := s.limit(plain)
	ceiling, isKnown := beyondLimit[load.name+" "+s.String()]
	if !isKnown {
		ceiling = limit
	}
	got := s.simulated(t, load, sweepSeeds)
	if got.exceeds(ceiling) || (isKnown && !got.exceeds(limit)) {
		got = s.simulated(t, load, decidingSeeds)
	}
	switch {
	case got.exceeds(ceiling):
		t.Errorf("at the %s rate, the median and the slowest write take %v s, want at most %v s", load.name, got, ceiling)
	case isKnown && !got.exceeds(limit):
		t.Errorf("at the %s rate, %v s is within the limit of %v s: delete the case from beyondLimit", load.name, got, limit)
	}
	if got.exceeds(limit) {
		return fmt.Sprintf("%v | **%v**", plain, got)
	}
	return fmt.Sprintf("%v | %v", plain, got)
}

func TestCostOfFaults(t *testing.T) {
	testenv.LongOnly(t, "simulates about 300 scenarios")
	rows := make([]string, len(strengths()))
	t.Cleanup(func() { t.Log("\n" + strings.Join(rows, "\n")) })
	for i, s := range strengths() {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			rows[i] = fmt.Sprintf("| `%v` | %s | %s |", s, s.check(t, lowLoad), s.check(t, highLoad))
		})
	}
}

func TestCostOfSomeFaults(t *testing.T) {
	for _, s := range []strength{delayed(1, 50), delayed(3, 0), lossy("net.loss", 25), slowDisk(1)} {
		t.Run(s.String(), func(t *testing.T) { s.check(t, highLoad) })
	}
}

func TestEveryFaultHasACost(t *testing.T) {
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	// These faults do nothing to the writes on a stream.
	swept := map[string]bool{"disk.bit_rot": true, "net.lease_loss": true, "net.snapshot_loss": true, "net.epoch_loss": true}
	for _, s := range strengths() {
		swept[s.kind()] = true
		if !strings.Contains(string(page), fmt.Sprintf("| `%v` | %v |", s, s.onPlainStreams(lowLoad))) {
			t.Errorf("sim/validity/README.md lacks the row for %v", s)
		}
	}
	for _, spec := range fault.Specs() {
		kind := spec.Kind()
		delaysWrites := kind.IsNetwork() || strings.HasPrefix(kind.Name, "disk.")
		if delaysWrites && !swept[kind.Name] {
			t.Errorf("add %s to strengths, with what it does to a plain stream", kind.Name)
		}
	}
}
