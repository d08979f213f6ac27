package scenario_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestWriteToAPrimaryWaitsForNoReplica(t *testing.T) {
	const text = small + `time: {formed: true, run: 5s}
faults: [{do: net.delay, by: 100ms, on: a-2, only_replication: true}]
workload:
  weights: {a: 1}
  session: {route: primary-writes, primary: a-1}
  steps: [{do: put, node: a-1}, {after: 10ms, node: a-2, do: get, outcome: {not_found: Missed}}]
  %s`
	wantFlows(t, run(t, fmt.Sprintf(text, "")), map[string]bool{"Missed": true})
	wantFlows(t, run(t, fmt.Sprintf(text, "write: region")), map[string]bool{"Missed": false})
}

func TestNotesOnDelaysThatAreNoLag(t *testing.T) {
	for fault, want := range map[string]string{
		"by: 200ms, jitter: 50%, on: b":              "by: 100ms..300ms",
		"by: 200ms, on: a-2, only_replication: true": "set write: local",
		"by: 100ms..300ms, on: b":                    "needs many seeds",
		"by: 200ms, jitter: 1%, on: b":               "",
	} {
		r := run(t, small+"time: {formed: true, run: 3s}\nworkload: {arrival: 100/s}\nassert: {measure: propagation}\n"+
			"faults: {do: net.delay, "+fault+"}")
		if notes := strings.Join(r.Notes, "\n"); !strings.Contains(notes, want) || (want == "" && notes != "") {
			t.Errorf("%s has the notes %q, want %q", fault, notes, want)
		}
	}
}
