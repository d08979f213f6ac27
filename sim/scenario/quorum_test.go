package scenario_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

var quorumSeeds = flag.String("quorum-seeds", "", "the seeds of TestOnlyABDIsLinearizable, such as 1000+500")

// threeSites begins a scenario with one node in each of the regions a, b and c.
const threeSites = `scenario: v1
name: quorums
topology: {regions: [a, b, c]}
`

const nearAndFar = threeSites + "network: {matrix_rtt_ms: {a-b: 20, a-c: 200, b-c: 190}"

// faultyQuorums has cuts, delays, crashes, pauses, skew, and slow and full disks.
const faultyQuorums = `scenario: v1
name: faulty-quorums
vary: {abd: [false, true]}
time: {formed: true, warmup: 2s, run: 10s}
topology: {regions: [us-east, eu-west, tokyo, us-west, sa-east]}
workload:
  sessions: 15
  arrival: {think: exp(50ms)}
  keys: 2
  mix: {get: 65%, put: 30%, delete: 5%}
  read: quorum
  write: quorum
  write_back: "${abd}"
  read_first: "${abd}"
swarm:
  enable: {each_fault_p: 0.6}
  plan:
    - {do: net.cut, count: 1..2, for: 500ms..3s, shape: [halves, isolate, bridge, ring, one-way]}
    - {do: net.delay, count: 1..6, for: 1s..4s, by: 50ms..600ms, link: "random(1) -> random(3)"}
    - {do: proc.crash, count: 1..3, restart_after: 100ms..2s}
    - {do: proc.pause, count: 1..2, for: 50ms..2s}
    - {do: clock.step, count: 1..2, by: -400ms..400ms, for: 2s..8s}
    - {do: disk.slow, by: 20ms..300ms, for: 1s..4s}
    - {do: disk.full, for: 500ms..3s}
assert: [{always: contract}, {expect: availability, ge: 80%}]
`

// withoutUnseenWrites removes the writes of unknown outcome whose value nobody has read. Such a
// write can take effect after all other operations, so it changes no verdict, but it can double
// Porcupine's work. Deletes stay, because they all have the same value.
func withoutUnseenWrites(ops []consistency.Op) []consistency.Op {
	seen := map[uint64]bool{}
	for _, op := range ops {
		seen[op.Hash] = seen[op.Hash] || op.Kind == consistency.Get
	}
	isUnseen := func(op consistency.Op) bool {
		return op.Kind == consistency.Put && op.Outcome == consistency.Info && !seen[op.Hash]
	}
	return slices.DeleteFunc(ops, isUnseen)
}

func TestOnlyABDIsLinearizable(t *testing.T) {
	first, seeds := uint64(1), uint64(100)
	if !testenv.Long() {
		first, seeds = 50, 12 // Porcupine rejects plain majorities in only one seed of about thirty, such as 55
	}
	if *quorumSeeds != "" {
		if _, err := fmt.Sscanf(*quorumSeeds, "%d+%d", &first, &seeds); err != nil {
			t.Fatalf("-quorum-seeds: %v", err)
		}
	}
	f := parse(t, faultyQuorums)
	for i, isABD := range []bool{false, true} {
		var byVersions, byValues []uint64 // the seeds that are rejected
		unanswered := 0
		for seed := first; seed < first+seeds; seed++ {
			r := runCase(t, mustCase(t, f, f.Variants[i], seed))
			wantCode(t, r, scenario.Passed)
			if stale := r.Report.Staleness.Stale; stale > 0 {
				t.Errorf("ABD %t: seed %d has %d stale reads, although the quorums overlap", isABD, seed, stale)
			}
			if len(r.Report.Finding(consistency.Linearizable).Witness) > 0 {
				byVersions = append(byVersions, seed)
			}
			if !porcupineAccepts(withoutUnseenWrites(r.History.Ops())) {
				byValues = append(byValues, seed)
			}
			if slices.ContainsFunc(r.History.Ops(), tookEffectUnanswered) {
				unanswered++
			}
		}
		t.Logf("ABD %t: of %d histories, linearizable rejects %d and Porcupine %v; %d have an unanswered write",
			isABD, seeds, len(byVersions), byValues, unanswered)
		if (byVersions == nil) != isABD || (byValues == nil) != isABD {
			t.Errorf("ABD %t: linearizable rejects the seeds %v and Porcupine %v, want none with ABD and some without",
				isABD, byVersions, byValues)
		}
		if unanswered == 0 {
			t.Error("no write took effect without a response, so the faults have tested little")
		}
	}
}

// wantReads runs a script, and compares what its gets after the warmup return.
func wantReads(t *testing.T, text string, want ...string) {
	t.Helper()
	r := run(t, text+"\nassert: [{always: contract}]")
	wantCode(t, r, scenario.Passed)
	var got []string
	for _, line := range r.Transcript() {
		if strings.Contains(line, ": get ") {
			got = append(got, strings.Trim(line[strings.LastIndex(line, ": ")+2:], `"`))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the gets return %q, want %q:\n%s", got, want, strings.Join(r.Transcript(), "\n"))
	}
}

// The write is slow to reach c, so the first response to Ken is the old value.
func TestQuorumsThatOverlapMissNoWrite(t *testing.T) {
	for sizes, want := range map[string]string{
		"read: 2, write: 2": "new", "read: 1, write: 3": "new", "read: 3, write: 1": "new",
		"read: 1, write: 2": "old", "read: 2, write: 1": "old",
	} {
		wantReads(t, threeSites+`network: {matrix_rtt_ms: {a-b: 100, a-c: 100, b-c: 20}}
time: {formed: true, run: 3s}
faults:
  - {at: 0s, for: 2s, do: net.delay, link: "a -> b", by: 200ms, only_replication: true}
  - {at: 0s, for: 2s, do: net.delay, link: "all_but(c) -> c", by: 600ms, only_replication: true}
script: {model: quorum, `+sizes+`, steps: [
  {at: -1s, who: Ann, node: a-1, do: put, key: k, value: old},
  {at: 20ms, who: Ann, node: a-1, do: put, key: k, value: new},
  {after: 1ms, who: Ken, node: c-1, do: get, key: k}]}`, want)
	}
}

func TestWriteBackKeepsAReadFromGoingBack(t *testing.T) {
	for model, want := range map[string]string{"quorum": "old", "quorum-write-back": "new"} {
		wantReads(t, threeSites+`network: {matrix_rtt_ms: {a-b: 70, a-c: 90, b-c: 20}}
time: {formed: true, run: 3s}
faults: [{at: 15ms, for: 10ms, do: net.delay, link: "a -> all", by: 800ms}]
script: {model: `+model+`, steps: [
  {at: -1s, who: Ann, node: a-1, do: put, key: k, value: old},
  {at: 20ms, who: Ann, node: a-1, do: put, key: k, value: new},
  {at: 40ms, who: Ben, node: a-1, do: get, key: k},
  {after: 10ms, who: Ken, node: c-1, do: get, key: k}]}`, "new", want)
	}
}

func TestReadFirstKeepsAWriteFromLosingToAnEarlierOne(t *testing.T) {
	for model, want := range map[string]string{"quorum-write-back": "first", "abd": "second"} {
		wantReads(t, nearAndFar+`}
time: {formed: true, run: 4s}
faults:
  - {at: 0s, do: clock.step, on: a, by: 450ms}
  - {at: 0s, do: net.delay, link: "all_but(c) -> c", by: 300ms, only_replication: true}
script: {model: `+model+`, steps: [
  {at: 1s, who: Ann, node: a-1, do: put, key: k, value: first},
  {after: 10ms, who: Ken, node: c-1, do: put, key: k, value: second},
  {after: 500ms, who: Ken, node: c-1, do: get, key: k}]}`, want)
	}
}

func TestQuorumLeavesTheBookmarkAloneAndSeesADeletion(t *testing.T) {
	wantReads(t, nearAndFar+`}
time: {formed: true, run: 4s}
faults: [{at: 0s, for: 3s, do: net.delay, link: "all_but(c) -> c", by: 900ms, only_replication: true}]
script: {steps: [
  {at: -1s, who: Ann, node: a-1, do: put, key: gone, value: old, model: all},
  {at: 10ms, who: Ann, node: a-1, do: delete, key: gone, model: abd},
  {after: 1ms, who: Ann, node: a-1, do: put, key: mine, value: new, model: causal},
  {after: 1ms, who: Ann, node: c-1, do: get, key: gone, model: quorum},
  {after: 1ms, who: Ann, node: c-1, do: get, key: mine, model: causal}]}`, "nothing", "new")
}

// This is the limit that docs/workloads.md states. The node b shows the write while its disk is
// stalled, and then loses it, so the read quorum of b and c misses it.
func TestPowerCutAtAConfirmingNodeBreaksTheOverlap(t *testing.T) {
	for fault, want := range map[string]string{"proc.pause": "new", "proc.crash, abrupt: true": "old"} {
		wantReads(t, nearAndFar+`}
time: {formed: true, run: 5s}
faults:
  - {at: 0s, do: net.cut, link: "all_but(c) -> c", for: 1s}
  - {at: 109ms, for: 500ms, do: disk.stall, on: b}
  - {at: 130ms, do: net.cut, on: a}
  - {at: 140ms, for: 500ms, on: b, do: `+fault+`}
  - {at: 0s, do: net.delay, link: "b -> c", by: 10s, only_replication: true}
script: {model: quorum, steps: [
  {at: -1s, who: Ann, node: a-1, do: put, key: k, value: old},
  {at: 100ms, who: Ann, node: a-1, do: put, key: k, value: new},
  {after: 2500ms, who: Ken, node: c-1, do: get, key: k}]}`, want)
	}
}

func TestExactlyTheClientsThatReachAMajoritySucceed(t *testing.T) {
	const fiveNodes = `scenario: v1
name: quorums
time: {formed: true, run: 8s}
topology: {regions: [{id: us-east, nodes: 3}, {id: eu-west, nodes: 2}]}
workload: {sessions: 500, read: quorum, write: quorum}
`
	for fault, wants := range map[string][]string{
		"proc.crash, on: eu-west": {"ge: 100%"},
		"proc.pause, on: eu-west": {"ge: 100%"},
		"proc.crash, on: us-east": {"le: 0%"},
		"proc.pause, on: us-east": {"le: 0%"},
		"net.cut, on: eu-west":    {"ge: 100%, on: us-east", "le: 0%, on: eu-west"},
	} {
		text := fiveNodes + "faults: [{at: 1s, do: " + fault + "}]\nassert:\n"
		for _, want := range wants {
			text += "  - {expect: availability, after: 1100ms, within: 4s, " + want + "}\n"
		}
		mustHold(t, text)
	}
}

func TestQuorumWaitsNeitherForABatchNorForASlowNode(t *testing.T) {
	mustHold(t, nearAndFar+`}
time: {formed: true, warmup: 20s, run: 10s}
store: {propagation: batched}
workload: {sessions: 500, read: quorum, write: quorum}
assert: [{expect: availability, ge: 100%}]`)
	mustHold(t, nearAndFar+`}
time: {formed: true, run: 3s}
workload: {sessions: 500, weights: {a: 1}, mix: {get: 100%}, read: 1}
faults: [{at: 0s, do: proc.slow, on: a, by: 50ms}]
assert: [{expect: latency, quantile: p50, ge: 20ms, le: 20ms}]`)
}

func TestQuorumHidesOneBadNode(t *testing.T) {
	for _, bad := range []string{"disk.slow, by: 200ms", "disk.full", "disk.stall", "clock.step, by: -20s", "clock.step, by: 20s"} {
		for _, abd := range []string{"false", "true"} {
			mustHold(t, `scenario: v1
name: one-bad-node
time: {formed: true, run: 6s}
topology: {regions: [{id: us-east, nodes: 3}]}
workload: {arrival: 30/s, keys: 10, read: quorum, write: quorum, write_back: `+abd+`, read_first: `+abd+`}
faults: [{at: 0s, on: us-east-3, do: `+bad+`}]
assert: [{expect: latency, quantile: max, le: 10ms, after: 2s}]`)
		}
	}
}

func TestQuorumNeedsFixedMembers(t *testing.T) {
	const clients = nearAndFar + "}\ntime: 20s\nvary: {w: [local, 2]}\nworkload: {write: '${w}'}\n"
	for _, faults := range []string{
		"faults: {at: 1s, do: member.join, on: c}",
		"faults: {at: 1s, do: member.forget, on: c, by: a}",
		"faults: {at: 1s, do: member.leave, on: c}",
		"faults: {at: 1s, for: 19s, do: member.leave, on: c}",
		"swarm: {plan: [{do: [proc.crash, proc.pause, member.join]}]}",
	} {
		_, err := scenario.Parse([]byte(clients + faults))
		wantError(t, err, "a quorum counts a fixed set of nodes")
	}
	parse(t, clients+"faults: [{at: 1s, for: 5s, do: member.leave, on: c}, {at: 1s, do: member.join, on: b, when: {w: local}}]")
}

func TestNotesAboutQuorums(t *testing.T) {
	const (
		thinLinks = nearAndFar + `, bandwidth: 2Mbit}
time: {formed: true, run: 25s, settle: 60s}
workload: {sessions: 600, weights: {a: 1}, arrival: 20/s, mix: {put: 100%}, keys: 10000, values: 10kB, write: 2}
`
		healthy = threeSites + "network: {matrix_rtt_ms: {a-b: 100, a-c: 100, b-c: 100}}\ntime: {formed: true, run: 3s}\n"
	)
	for _, tt := range []struct{ name, text, want string }{
		{"a node is catching up", thinLinks + "faults: [{at: 2s, for: 15s, do: net.cut, on: c}, {at: 19s, do: proc.crash, on: b}]", "Dynamo"},
		{"the writer is cut off", thinLinks + "faults: [{at: 2s, do: net.cut, on: a}]", ""},
		{"the file measures traffic", healthy + "workload: {sessions: 500, read: 2}\nassert: {measure: bytes_per_write}", "no metric of traffic"},
		{"writes outrun the readers", healthy + "workload: {sessions: 500, read: 1, write: 2}\nassert: {measure: stale_reads}", "outruns"},
		{"the quorums overlap", healthy + "workload: {sessions: 500, read: 2, write: 2}\nassert: {measure: stale_reads}", ""},
		{"majorities show no violation", healthy + "workload: {sessions: 500, read: 2, write: 2}\nassert: {always: linearizable}", "lucky"},
		{"they have ABD's rounds", healthy + "workload: {sessions: 500, read: 2, write: 2, write_back: true, read_first: true}\n" +
			"assert: {always: linearizable}", ""},
		{"those of two workloads overlap", healthy + "workload: [{sessions: 500, mix: {get: 100%}, read: 2}, " +
			"{sessions: 500, mix: {put: 100%}, write: 2}]\nassert: {measure: stale_reads}", ""},
		{"writes wait for all", healthy + "workload: {sessions: 500, read: 1, write: all}\nassert: {measure: stale_reads}", ""},
		{"reads are stale", healthy + "workload: {sessions: 500, keys: 1, read: 1, write: 1}\nassert: {measure: stale_reads}", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := strings.Join(run(t, tt.text).Notes, "\n")
			if !strings.Contains(got, tt.want) || (tt.want == "" && got != "") {
				t.Errorf("the notes are %q, want %q", got, tt.want)
			}
		})
	}
}

func TestSenselessQuorumIsRefused(t *testing.T) {
	const aGet = "steps: [{at: 1s, who: Ann, do: get, key: k}]"
	for fields, want := range map[string]string{
		"workload: {read: 4}":                                                                                 `read is "4", want a number of nodes from 1 to 3, or`,
		"workload: {write: 0}":                                                                                "want a number of nodes from 1 to 3",
		"workload: {write: LOCAL_QUORUM}":                                                                     "the nearest level is write: region",
		"workload: {read: qourum}":                                                                            "did you mean quorum",
		"workload: {read: 2, write_back: true}":                                                               "write_back needs a number of nodes for both",
		"workload: {write: 2, write_back: false, read_first: true}":                                           "read_first needs a number of nodes for both",
		"workload: {read: 2, write: all, write_back: true}":                                                   "use write: 3",
		"workload: {read: 2, session: {route: primary}}":                                                      "give each a workload of its own",
		"workload: {write: 2, session: {primary: a-1}}":                                                       "cannot be combined with workload.write: 2",
		"workload: {write: 2, session: {failover: 1s}}":                                                       "remove failover",
		"workload: {read: quorum, session: {bookmark: causal}}":                                               "bookmarks of its own",
		"workload: {read: 2, mix: {list: 50%, get: 50%}}":                                                     "cannot be combined with lists",
		"workload: {read: 2, mix: {put: 100%}}":                                                               "read has no effect without gets",
		"workload: {write: 2}\nstore: {profile: workers-kv}":                                                  "write needs store: {profile: fast}",
		"script: {read: 2, " + aGet + "}":                                                                     "no effect without model: quorum",
		"script: {model: abd, write: local, " + aGet + "}":                                                    "want a number of nodes from 1 to 3",
		"script: {model: abd, " + aGet + "}\nstore: {profile: adversarial}":                                   "needs store: {profile: fast}",
		"script: {model: quorum, steps: [{at: 1s, who: Ann, do: list, key: k}]}":                              "give this step model: eventual",
		"vary: {x: [a, b]}\nworkload: [{}, {name: w, when: {x: b}}]\nassert: {measure: latency, workload: w}": "give the assertion a when",
		"vary: {x: [a, b]}\nworkload: {when: {x: a}}":                                                         "no workload applies to the variant x=b",
	} {
		_, err := scenario.Parse([]byte(small + fields))
		wantError(t, err, want)
	}
	parse(t, small+"vary: {r: [local, 1, quorum, all], w: [region, 2, majority, all]}\nworkload: {read: '${r}', write: '${w}'}")
}

func TestWhenSelectsTheWorkloadsOfAVariant(t *testing.T) {
	f := parse(t, small+`vary: {x: [a, b]}
workload:
  - {name: same, when: {x: a}, sessions: 3, from: 40s}
  - {name: same, when: {x: b}, sessions: 4, keys: {preload: true}}
  - {sessions: 5}`)
	for i, want := range []string{"[3 5]", "[4 5 preload]"} {
		cfg := mustCase(t, f, f.Variants[i], 1).Config
		var got []any
		for _, w := range cfg.Workloads {
			if w.Preload {
				got = append(got, "preload")
			} else {
				got = append(got, w.Sessions)
			}
		}
		if run := cfg.For - cfg.Warmup; fmt.Sprint(got) != want || run.Seconds() != 50 {
			t.Errorf("%v has the workloads %v for %v, want %s for 50s", f.Variants[i], got, run, want)
		}
	}
}
