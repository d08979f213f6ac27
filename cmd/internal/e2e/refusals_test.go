package e2e

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"hearsay/node"
	"hearsay/sim"
)

// refusalScenario sends four requests to b-1, some seconds after the last of the faults has begun.
// Each request has a key of its own. The bookmark names a write that only a-1 is sure to have.
const refusalScenario = `
scenario: v1
name: refusals
seeds: {count: 1}
time: {warmup: 3s, run: 7s, formed: true}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [51, 0], nodes: 1}]}
faults: [%s]
script:
  steps:
    - {at: 4s, who: a, node: b-1, do: get, key: get}
    - {at: 4s, who: b, node: b-1, do: put, key: put, value: v}
    - {at: 4s, who: c, node: b-1, do: get, key: fresh, model: bounded-staleness, max_staleness: 2s}
    - {at: 3.5s, who: d, node: a-1, do: put, key: earlier, value: v, model: causal}
    - {after: 0.5s, who: d, node: b-1, do: get, key: bookmark, model: causal}
assert: [{measure: availability}]
`

// An ending is what a history says about the end of a request.
type ending struct {
	Outcome string       `json:"outcome"`
	Cause   node.Refusal `json:"error"`
}

// TestRefusalsOnBothTargets has the states that a fault can keep a real node in. For the others,
// see TestEachStateNamesItsCause in package api.
func TestRefusalsOnBothTargets(t *testing.T) {
	if !*validity {
		t.Skip("needs real nodes and real time; run it with 'make validity'")
	}
	build(t)
	type causes = map[string]node.Refusal // by key
	all := func(r node.Refusal) causes { return causes{"get": r, "put": r, "fresh": r, "bookmark": r} }
	const isolate = "{at: 1s, for: 6s, do: net.isolate, on: b-1}"
	for state, tt := range map[string]struct {
		faults string
		want   causes
	}{
		"active":  {},
		"cut off": {isolate, causes{"fresh": node.ErrTooStale, "bookmark": node.ErrBookmarkBehind}},
		"down":    {"{at: 1s, for: 6s, do: proc.crash, on: b-1}", all(node.ErrDown)},
		"joining": {"{at: 0.5s, for: 1s, do: proc.wipe, on: b-1}, " + isolate, all(node.ErrNoData)},
		"disk full": {
			"{at: 0.5s, for: 6.5s, do: disk.full, on: b-1}",
			causes{"put": node.ErrDiskFull, "bookmark": node.ErrBookmarkBehind},
		},
		"outvoted": {
			"{at: 0.5s, for: 6.5s, do: clock.step, by: -1m, on: b-1}",
			causes{"put": node.ErrClockOutvoted, "fresh": node.ErrTooStale},
		},
		"draining": { // the node has not noticed the cut when its drain begins
			"{at: 1.1s, for: 5.9s, do: member.leave, on: b-1}, " + isolate,
			causes{"put": node.ErrDraining, "fresh": node.ErrTooStale, "bookmark": node.ErrBookmarkBehind},
		},
		"left": {"{at: 1s, for: 6s, do: member.leave, on: b-1}", all(node.ErrDown)},
	} {
		t.Run(state, func(t *testing.T) {
			want := map[string]ending{}
			for key, cause := range tt.want {
				want[key] = ending{Outcome: "fail", Cause: cause}
			}
			for _, command := range []string{"sim", "chaos"} {
				if got := failures(t, command, fmt.Sprintf(refusalScenario, tt.faults)); !maps.Equal(got, want) {
					t.Errorf("%s run has the failures %q, want %q", command, got, want)
				}
			}
		})
	}
}

// failures runs a scenario, and returns the requests that did not succeed, by key.
func failures(t *testing.T, command, text string) map[string]ending {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "s.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(binDir, "hearsay"), command, "run", "s.yaml", "--report", "r.html")
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "TMPDIR="+dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s run: %v\n%s", command, err, out)
	}
	history := sim.Must(os.Open(filepath.Join(dir, "r-data", "history.jsonl")))
	defer history.Close()

	failed := map[string]ending{}
	for lines := jsontext.NewDecoder(history); ; {
		var op struct {
			ending
			Op  string `json:"op"`
			Key string `json:"key"`
		}
		if err := json.UnmarshalDecode(lines, &op); errors.Is(err, io.EOF) {
			return failed
		} else if err != nil {
			t.Fatal(err)
		}
		if op.Outcome != "ok" && (op.Op == "get" || op.Op == "put") {
			failed[op.Key] = op.ending
		}
	}
}
