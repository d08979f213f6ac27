package scenario_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// shortFar has two nodes with a one-way delay of 100 ms.
const shortFar = far + "time: {formed: true, warmup: 2s, run: 6s}\n"

// wantFlows checks that each outcome that the file does not assert is that of all flows or of none.
func wantFlows(t *testing.T, r *scenario.Run, want map[string]bool) {
	t.Helper()
	if len(r.Verdicts) != len(want) {
		t.Fatalf("%d results, want %d:\n%s", len(r.Verdicts), len(want), r.Summary())
	}
	for i, v := range r.Verdicts {
		m := measured(r, i)
		if all := want[v.Assertion.Outcome]; m.Among == 0 || m.Missing > 0 || (all && m.Count != m.Among) || (!all && m.Count != 0) {
			t.Errorf("%d of %d flows have the outcome %s, and %d are missing; want all: %v", m.Count, m.Among, v.Assertion.Outcome, m.Missing, all)
		}
	}
}

func TestOutcomesOfAReadElsewhere(t *testing.T) {
	for _, tt := range []struct {
		name, fields, step string
		isFound            bool
	}{
		{"before the write arrives", "", "after: 50ms", false},
		{"afterwards", "", "after: 110ms", true},
		{"with too few tries", "", "after: 40ms, retry: not_found, tries: 2", false},
		{"with enough", "", "after: 40ms, retry: not_found, tries: 3", true},
		{"with a bookmark", "session: {bookmark: causal},", "after: 1ms", true},
		{"with quorums", "read: 2, write: 1,", "after: 1ms", true},
		{"at a primary", "session: {route: primary},", "after: 1ms", true},
		{"while the client roams", "roam: 20ms,", "after: 50ms", false},
		{"after its TTL", "values: {ttl: 1s},", "after: 3s", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := run(t, shortFar+fmt.Sprintf("workload: {arrival: 2/s, %s steps: [{do: put}, "+
				"{node: other_region, do: get, %s, outcome: {own: Found, not_found: Missed}}]}", tt.fields, tt.step))
			wantFlows(t, r, map[string]bool{"Found": tt.isFound, "Missed": !tt.isFound})
		})
	}
}

func TestRefusedWriteIsNoMissedWrite(t *testing.T) {
	r := run(t, shortFar+`faults: [{for: 6s, do: disk.full, on: a}]
workload: {from: 1s, steps: [{do: put}, {after: 1s, do: get, outcome: {not_found: Missed}}]}`)
	if m := measured(r, 0); m.Count != 0 || m.Missing == 0 || m.Missing == m.Of {
		t.Errorf("%+v, want no such outcome, and the flows of one region as missing samples", m)
	}
}

func TestSlowFlowsDoNotProfitFromTheEndOfTheRun(t *testing.T) {
	r := run(t, far+`time: {formed: true, run: 20s}
faults: [{do: net.isolate, on: b}]
workload: {sessions: 20000, arrival: 2/s, session: {bookmark: causal}, steps: [{do: put},
  {after: 10ms, node: other_region, do: get, retry: failed, tries: 5, outcome: {failed: Gives up}}]}`)
	wantFlows(t, r, map[string]bool{"Gives up": true})
	if notes := strings.Join(r.Notes, "\n"); !strings.Contains(notes, "outlast the run") {
		t.Errorf("the notes are %q, want one on the flows that are left out", notes)
	}
}

func TestLeadInUsesUpNoKeys(t *testing.T) {
	for _, cause := range []string{"faults: {do: net.delay, by: 1s..2s}", "store: {profile: workers-kv}"} {
		r := run(t, far+cause+`
workload: {weights: {a: 1}, arrival: 1/s, keys: 3, steps: [{do: get}, {if: not_found, do: put, outcome: {ok: Registered}}]}`)
		if m := measured(r, 0); m.Count != 3 {
			t.Errorf("with %s, %d of the 3 names are registered", cause, m.Count)
		}
	}
}

func TestFirstStepOfAScriptMayRetry(t *testing.T) {
	r := run(t, shortFar+`script:
  steps:
    - {at: 1s, who: Ann, node: a-1, do: put, key: k, value: v}
    - {at: 1s, after: 60ms, who: Bob, node: b-1, do: get, key: k, retry: not_found, tries: 3, outcome: {found: Found}}`)
	wantFlows(t, r, map[string]bool{"Found": true})
}

func TestScriptBesideALog(t *testing.T) {
	log := logHeader
	for second := range 6 {
		log += fmt.Sprintf("%d.5,b,get,link,10\n", second)
	}
	r := runCase(t, replayCase(t, far+`workload: {replay: log.csv, keys: {preload: true}, steps: [{do: get, outcome: {found: Redirected}}]}
script: {steps: [{at: 1950ms, who: Owner, node: a-1, do: delete, key: link}]}
assert: [{measure: flows, outcome: Redirected, after: 1950ms}]`, log))
	if m := measured(r, 0); m.Count != 1 || m.Among != 4 {
		t.Errorf("%d of %d visitors are redirected after the takedown, want 1 of 4", m.Count, m.Among)
	}
}

func TestTranscriptFoldsEqualTries(t *testing.T) {
	r := run(t, shortFar+`script:
  steps:
    - {at: 1s, who: Ann, node: a-1, do: put, key: k, value: v}
    - {after: 30ms, who: Bob, node: b-1, do: get, key: k, retry: not_found, tries: 9}
    - {after: 1ms, if: not_found, who: Bob, node: b-1, do: delete, key: k}`)
	wantCode(t, r, scenario.Passed)
	if lines := r.Transcript(); len(lines) != 3 || !strings.Contains(lines[1], "nothing (3 tries") || !strings.HasSuffix(lines[2], `"v"`) {
		t.Errorf("want the put, three tries that find nothing, and one that finds v; got\n%s", strings.Join(lines, "\n"))
	}
}

func TestOutcomeThatNoStoreCanGiveIsNotChecked(t *testing.T) {
	const register = "steps: [{do: get}, {if: not_found, do: put, outcome: {ok: X}}]}\nassert: {expect: duplicates, outcome: X, le: 0%}"
	const visit = "keys: 3, steps: [{do: get, outcome: {%s: X}}]}\nassert: {expect: %s, outcome: X, le: %s}"
	for text, want := range map[string]scenario.Code{
		register: scenario.Coverage,
		"keys: 200, weights: {a: 1}, sessions: 1, " + register: scenario.Passed,
		fmt.Sprintf(visit, "found", "flows", "1%"):             scenario.Coverage,
		fmt.Sprintf(visit, "found", "time_until", "1s"):        scenario.Expectation, // no flow ever had it
		fmt.Sprintf(visit, "failed", "flows", "1%"):            scenario.Passed,
	} {
		t.Run(text, func(t *testing.T) { wantCode(t, run(t, shortFar+"workload: {"+text), want) })
	}
}

func TestForbiddenOutcomeNamesItsRequests(t *testing.T) {
	r := run(t, shortFar+`faults: [{for: 6s, do: net.isolate, on: a}]
workload: {keys: 1, steps: [{do: get}, {if: not_found, do: put, outcome: {ok: Registered}}]}
assert: {expect: duplicates, outcome: Registered, le: 0%}`)
	wantCode(t, r, scenario.Expectation)
	if v := r.Verdicts[0]; v.Finding == nil || len(v.Finding.Witness) != 4 || !strings.Contains(v.Message, "another had it first") {
		t.Errorf("%s, with %+v; want the two requests of both flows", v.Message, v.Finding)
	}
}

func TestFlowMistakes(t *testing.T) {
	steps := func(list string) string { return "workload: {steps: [" + list + "]}\n" }
	named := steps("{do: put, outcome: {ok: A, failed: B}}")
	for text, want := range map[string]string{
		steps("{do: get}"):                                                  "put nothing",
		steps("{do: list}"):                                                 "want get, put or delete",
		steps("{do: put, key: k}"):                                          "key",
		steps("{do: put, if: ok}"):                                          "needs an earlier step",
		steps("{do: put, after: 1s}"):                                       "on the first step",
		steps("{do: put}, {do: get, if: found}"):                            "found cannot be the result",
		steps("{do: get, outcome: {old: X}}, {do: put}"):                    "old cannot be the result",
		steps("{do: put}, {do: delete}, {do: get, outcome: {own: X}}"):      "own cannot be the result",
		"faults: {do: net.delay, by: 3s..1s}":                               "is 3s..1s, want the lower end first",
		"faults: {do: net.delay, by: 1s..}":                                 `is "1s..", want`,
		steps("{do: put}, {do: get, after: 1s, retry: not_found}"):          "both retry and tries",
		steps("{do: put}, {do: get, retry: not_found, tries: 2}"):           "at least 1ms",
		steps("{do: put}, {do: get, after: 1ms, retry: ok, tries: 1000}"):   "more than 1000 steps",
		steps("{do: put}, {do: get, after: 6s}"):                            "no flow would end",
		steps("{do: put, node: c-1}"):                                       "other_region",
		steps(`{do: put, outcome: {ok: "a\nb"}}`):                           "control characters",
		"workload: {counter: true, steps: [{do: put}]}":                     "cannot be combined with steps",
		"workload: {sessions: 2, steps: [{do: put}, {do: get, after: 1s}]}": "clients busy",
		"assert: {measure: flows}":                                          "needs the field outcome",
		named + "assert: {measure: flows, outcome: C}":                      "want A or B",
		named + "assert: {measure: latency, label: B}":                      "titles two different results",
		"faults: {at: 1s, do: net.delay, by: 1s..3s}":                       "holds for the whole run",
	} {
		if _, err := scenario.Parse([]byte(shortFar + text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", text, err, want)
		}
	}
}
