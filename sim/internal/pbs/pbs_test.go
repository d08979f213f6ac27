package pbs_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

// These are the delays of production stores in nanoseconds, given as quantiles of the fitted
// mixtures of Pareto and exponential distributions (Bailis et al. 2012, table 3).
var (
	linkedInSSD = path([]quantile{
		{0, 0}, {256, 27416}, {1024, 118053}, {4096, 235896}, {8192, 237639}, {16384, 241611}, {24576, 246458}, {32768, 252643},
		{40960, 261110}, {49152, 274300}, {53248, 284945}, {57344, 302972}, {59392, 319630}, {60416, 333367}, {61440, 356951},
		{62464, 417090}, {63488, 623335}, {64512, 1039885}, {65024, 1457432}, {65280, 1874990}, {65472, 2710107}, {65536, 6050576},
	})
	linkedInDisk = path([]quantile{
		{0, 0}, {256, 34537}, {1024, 139479}, {4096, 580639}, {8192, 1076669}, {16384, 1335101}, {24576, 1753459}, {32768, 2462381},
		{40960, 3659946}, {49152, 5658431}, {53248, 7179342}, {57344, 9394580}, {59392, 11001240}, {60416, 12032424}, {61440, 13308122},
		{62464, 14976485}, {63488, 17381117}, {64512, 21694874}, {65024, 26448417}, {65280, 32121187}, {65472, 55430340},
		{65536, 2144555671},
	})
	yammerWrite = path([]quantile{
		{0, 0}, {256, 3003246}, {1024, 3014565}, {4096, 3061778}, {8192, 3130086}, {16384, 3289647}, {24576, 3491969}, {32768, 3762704},
		{40960, 4157582}, {49152, 4834838}, {53248, 5445677}, {57344, 6653728}, {59392, 8070421}, {60416, 9648883}, {61440, 15246693},
		{62464, 94136957}, {63488, 238881196}, {64512, 486430016}, {65024, 733982159}, {65280, 981534619}, {65472, 1476639754},
		{65536, 3457064813},
	})
	yammer = path([]quantile{
		{0, 0}, {256, 1501341}, {1024, 1506107}, {4096, 1525928}, {8192, 1554434}, {16384, 1620217}, {24576, 1701955}, {32768, 1808256},
		{40960, 1956568}, {49152, 2190692}, {53248, 2378245}, {57344, 2681384}, {59392, 2932597}, {60416, 3112459}, {61440, 3361272},
		{62464, 3747213}, {63488, 4513673}, {64512, 9360714}, {65024, 38488562}, {65280, 70410403}, {65472, 134291555}, {65536, 389835821},
	})
)

// A quantile says that the fraction below/sim.Certain of all delays is less than nanoseconds.
type quantile struct {
	below       uint64
	nanoseconds int64
}

// path returns a path with the given distribution of delays. Jitter is expressed in thousandths of
// the minimum delay, so a minimum of one microsecond makes its unit a nanosecond.
func path(delays []quantile) sim.Path {
	p := sim.Path{Least: time.Microsecond}
	for _, d := range delays {
		p.Jitter = append(p.Jitter, sim.Quantile{Below: d.below, Value: d.nanoseconds - int64(p.Least)})
	}
	return p
}

// threeReplicas returns a store of three replicas in which reads and writes wait for one. Writes
// have the delays of the path write, and all other messages those of the path other.
func threeReplicas(write, other sim.Path) quorum {
	return quorum{Replicas: 3, Read: 1, Write: 1, W: write, A: other, R: other, S: other}
}

// The published delays must reproduce the published chance to read a write that was just
// acknowledged (Bailis et al. 2012, sections 5.6 and 5.7).
func TestPublishedStaleness(t *testing.T) {
	disk := threeReplicas(linkedInDisk, linkedInSSD)
	two := disk
	two.Replicas = 2
	ten := disk
	ten.Replicas = 10
	apart := disk
	apart.SiteDelay = 75 * time.Millisecond
	for _, tt := range []struct {
		name      string
		store     quorum
		published float64 // percent
	}{
		{"LinkedIn, on SSDs", threeReplicas(linkedInSSD, linkedInSSD), 97.4},
		{"LinkedIn, on disks", disk, 43.9},
		{"Yammer", threeReplicas(yammerWrite, yammer), 89.3},
		{"three sites", apart, 33},
		{"two replicas", two, 57.5},
		{"ten replicas", ten, 21.1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			seen := fresh(tt.store)
			t.Logf("%.1f %%, published %.1f %%", seen, tt.published)
			if math.Abs(seen-tt.published) > 1.5 {
				t.Errorf("%.1f %% of reads see the write, want the published %.1f %%", seen, tt.published)
			}
		})
	}
}

func TestOverlappingQuorumsAreNeverStale(t *testing.T) {
	strict := threeReplicas(linkedInDisk, linkedInSSD)
	strict.Read = 2
	strict.Write = 2
	if seen := fresh(strict); seen != 100 {
		t.Errorf("%.1f %% of reads see the write, want all because quorums overlap", seen)
	}
}

// fresh returns the percentage of reads in q that see a write which was just acknowledged.
func fresh(q quorum) float64 {
	const seed, writes = 1, 50_000
	report := consistency.Check(q.history(seed, writes, time.Nanosecond), consistency.Options{})
	return 100 * (1 - float64(report.Staleness.StaleReads().Value)/million)
}

// The visibility of writes in other regions follows from link and disk delays alone. Replication
// adds no delay, and the simulator counts none twice.
func TestPropagationMatchesLinkDelays(t *testing.T) {
	testenv.LongOnly(t, "simulates 360,000 operations")
	for _, tt := range []struct {
		name        string
		nodes, keys int   // nodes in each region
		tolerance   int64 // in millionths
	}{
		{"1 in a region", 1, 300, onePercent},
		{"3 in a region", 3, 300, onePercent},
		// Readers of hot keys often see an even newer write. A message that overtakes another one
		// leaves a gap, which has to be pulled.
		{"hot keys", 1, 20, onePercent * 3 / 2},
	} {
		t.Run(tt.name, func(t *testing.T) { checkAgreement(t, tt.nodes, tt.keys, tt.tolerance) })
	}
}

const onePercent = million / 100

// checkAgreement checks that the prediction error is within tolerance, which is in millionths.
func checkAgreement(t *testing.T, nodes, keys int, tolerance int64) {
	intraRegion := ""
	if nodes > 1 {
		intraRegion = ", intra_region: {p50: 0.4ms, p99: 4ms, p999: 15ms}"
	}
	f, err := scenario.Parse(fmt.Appendf(nil, `scenario: v1
name: agreement
seeds: {from: 1, count: 1}
time: {warmup: 5s, run: 60s, settle: 30s}
topology:
  regions:
    - {id: use, at: [38.9, -77.5], nodes: %[1]d}
    - {id: euw, at: [53.3, -6.3], nodes: %[1]d}
    - {id: apn, at: [35.7, 139.7], nodes: %[1]d}
network: {preset: wan/aws-2013, transport: datagram%[3]s}
workload:
  sessions: 300
  arrival: {model: poisson, rate: 2000/s}
  keys: {count: %[2]d, popularity: uniform}
  mix: {get: 95%%, put: 5%%}
`, nodes, keys, intraRegion))
	if err != nil {
		t.Fatal(err)
	}
	c, err := f.Case(f.Variants[0], 1)
	if err != nil {
		t.Fatal(err)
	}
	run, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	cfg := c.Config.Complete()
	off, reads := predictionError(cfg, run.Report.Staleness.Pairs)
	t.Logf("error %d millionths over %d reads", off, reads)
	if reads < 10_000 {
		t.Errorf("only %d reads were compared, want at least 10,000", reads)
	}
	if off > tolerance {
		t.Errorf("the share of fresh reads differs from the prediction by %d millionths, want at most %d", off, tolerance)
	}

	// The comparison must be able to fail, so a prediction from slower links must not fit.
	for _, paths := range cfg.Network.Paths {
		for i := range paths {
			paths[i].Least += paths[i].Least / 10
		}
	}
	if slower, _ := predictionError(cfg, run.Report.Staleness.Pairs); slower <= onePercent {
		t.Errorf("with links 10 %% slower the error is only %d millionths, want more than %d", slower, onePercent)
	}
}
