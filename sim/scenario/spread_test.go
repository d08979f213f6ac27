package scenario_test

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/scenario"
)

// spreading returns a scenario in which all nodes write, with the given store settings and
// assertions.
func spreading(regions, nodes, writesPerSecond int, store string, asserts ...string) string {
	return fmt.Sprintf(`scenario: v1
name: spreading
time: {formed: true, warmup: 1s, run: 2s}
topology: {generate: {regions: %d, nodes: %d}}
store: {%s}
workload: {sessions: %[2]d, place: by-node, arrival: {rate: %[4]d/s}, keys: {count: 2000}, values: {bytes: 100}, mix: {put: 100%%}}
assert: [{always: contract}, %s]
`, regions, nodes, store, writesPerSecond, strings.Join(asserts, ", "))
}

func TestCostOfEachStrategy(t *testing.T) {
	const regions, nodes = 3, 9
	for store, asserts := range map[string][]string{
		"strategy: relay": {
			near("wan_crossings_per_write", regions-1, 0.02), near("data_messages_per_write", nodes-1, 0.05), near("residue", 0, 0),
			"{expect: wan_bytes_per_write, ge: 200, le: 500}", "{expect: redundant_per_write, le: 0.1}",
		},
		"strategy: broadcast": {near("wan_crossings_per_write", nodes-nodes/regions, 0.02), near("residue", 0, 0)},
		"strategy: pull":      {near("residue", 1-1.0/nodes, 0.001)},
		// Every node pushes to all others.
		"strategy: epidemic fanout=8": {near("redundant_per_write", nodes*8-(nodes-1), 0.02), near("residue", 0, 0)},
	} {
		t.Run(store, func(t *testing.T) { mustHold(t, spreading(regions, nodes, 20, store, asserts...)) })
	}
}

// predictedResidue solves s = exp(-f·(1-s)). Demers et al. show in "Epidemic Algorithms for
// Replicated Database Maintenance" (PODC 1987, section 1.4) that m random pushes per node miss the
// fraction exp(-m). Here m is f·(1-s), because each node that is reached pushes f times.
func predictedResidue(fanout int) float64 {
	s := 0.0
	for range 1000 {
		s = math.Exp(-float64(fanout) * (1 - s))
	}
	return s
}

func TestResidueMatchesTheory(t *testing.T) {
	testenv.LongOnly(t, "simulates 60 nodes three times")
	for fanout := 1; fanout <= 3; fanout++ {
		store := fmt.Sprint("strategy: epidemic fanout=", fanout)
		t.Run(store, func(t *testing.T) {
			mustHold(t, spreading(6, 60, 75, store, near("residue", predictedResidue(fanout), 0.25)))
		})
	}
}

// The limits that the shipped scenario has for 100 nodes are those of the formula.
func TestShippedResidueLimits(t *testing.T) {
	text, err := os.ReadFile("../examples/epidemic-fanout.yaml")
	if err != nil {
		t.Fatal(err)
	}
	f := parse(t, string(text))
	for i, v := range f.Variants {
		fanout := i + 2
		c := mustCase(t, f, v, f.Seeds.From)
		a := c.Asserts[slices.IndexFunc(c.Asserts, func(a scenario.Assertion) bool { return a.Verb == scenario.Expect })]
		want := 1e6 * predictedResidue(fanout)
		if math.Abs(float64(a.Least)/want-0.75) > 0.01 || math.Abs(float64(a.Most)/want-1.25) > 0.01 {
			t.Errorf("%s, want 25%% around %.2f%%", a.Text, want/1e4)
		}
	}
}

// Pulls make the replicas equal long before these rounds end.
func TestRunWaitsForPushes(t *testing.T) {
	text := spreading(3, 9, 20, "strategy: serf interval=3s fanout=8 retransmit=8", near("residue", 0, 0), near("push_redundancy", 8, 0))
	if notes := mustHold(t, text).Notes; len(notes) > 0 {
		t.Errorf("the notes are %q, want none", notes)
	}
	cut := run(t, strings.Replace(text, "run: 2s", "run: 2s, settle: 8s", 1))
	if !strings.Contains(fmt.Sprint(cut.Notes), "still have been pushing") {
		t.Errorf("a run that is cut short has the notes %q, want a warning", cut.Notes)
	}
	if v := cut.Verdicts[2]; v.Holds {
		t.Errorf("%s holds in a run that is cut short: %s", v.Assertion.Text, v.Message)
	}
}

func TestResidueCountsOnlyLiveNodes(t *testing.T) {
	for _, fault := range []string{"{at: 0s, for: 5s, do: proc.crash, on: b, abrupt: true}", "{at: 5s, do: member.join, on: b}"} {
		mustHold(t, `scenario: v1
name: live
time: {formed: true, warmup: 2s, run: 6s}
topology: {regions: [{id: a, at: [0, 0], nodes: 3}, {id: b, at: [0, 1]}]}
store: {strategy: broadcast}
workload: {until: 4s, weights: {a: 1}, mix: {put: 100%}}
assert: [{expect: residue, le: 0%}, {expect: push_time, nodes: 100%, quantile: 100%, le: 100ms}]
faults: [`+fault+"]")
	}
}

func TestPushTimeRanksUnreachedWritesLast(t *testing.T) {
	r := run(t, spreading(3, 9, 20, "strategy: pull", "{expect: push_time, nodes: 30%, quantile: 50%, le: 1h}"))
	if v := r.Verdicts[1]; v.Holds || !v.Measurements[0].Censored {
		t.Errorf("a strategy that never pushes has the verdict %+v, want a failure with a lower bound", v)
	}
}

// The writer's region is a third of the nodes. One node more than that needs a trip to another
// region.
func TestPropagationToSomeNodes(t *testing.T) {
	r := mustHold(t, spreading(3, 9, 20, "strategy: relay",
		"{expect: propagation, nodes: 33%, quantile: 50%, le: 8ms}", "{expect: propagation, nodes: 34%, quantile: 50%, ge: 8ms}",
		"{measure: propagation, nodes: 1, quantile: 50%}", "{measure: propagation, quantile: 50%}"))
	if all, want := measured(r, 3), measured(r, 4); all.Of != want.Of || all.Value != want.Value {
		t.Errorf("the propagation to 100 %% of the nodes is %+v, but the default is %+v", all, want)
	}
	for i, want := range map[int]string{1: "on 33% of the nodes", 3: "on 100% of the nodes", 4: "on every node"} {
		if got := r.Verdicts[i].Assertion.Metric; !strings.Contains(got, want) {
			t.Errorf("the label is %q, want %q", got, want)
		}
	}
}

// A run that asks about late writes counts them. Otherwise a late write under relay is a violation.
func TestLateWritesAreMeasured(t *testing.T) {
	const slow = small + `time: {formed: true, warmup: 12s, run: 20s}
network: {matrix_rtt_ms: {a-b: [2400, 2400]}}
store: {bound: 1s}
workload: {arrival: {rate: 5/s}}
`
	r := mustHold(t, slow+`assert:
  - {always: contract}
  - {expect: late_writes, ge: 10}
  - {expect: lateness, quantile: 50%, ge: 150ms, le: 250ms}
  - {expect: alarm_time, ge: 99%}`)
	if !slices.ContainsFunc(r.Notes, func(note string) bool { return strings.Contains(note, "bound of 1s is too short to prove") }) {
		t.Errorf("the notes are %q, want a warning about the bound", r.Notes)
	}
	if firstCase(t, slow+"assert: [{always: contract}]").Config.Complete().MeasureBound {
		t.Error("a scenario that does not ask about late writes only measures the bound, want it to enforce the bound")
	}
}

func TestNotesAboutSettingsWithoutEffect(t *testing.T) {
	const bounds = "vary: {b: [2s, 60s]}\nstore: {bound: \"${b}\"}\n"
	for text, want := range map[string]string{
		bounds + "assert: [{measure: propagation}]":                                                    "does not change how writes travel",
		bounds + "assert: [{measure: late_writes}]":                                                    "",
		bounds + "faults: [{for: 5s, do: net.delay, by: 1s, on: b}]\nassert: [{measure: propagation}]": "",
	} {
		notes := parse(t, small+text).Notes
		if got := fmt.Sprint(notes); !strings.Contains(got, want) || (want == "" && len(notes) > 0) {
			t.Errorf("the notes are %s, want %q, of\n%s", got, want, text)
		}
	}
}
