package scenario_test

import (
	"maps"
	"slices"
	"testing"

	"hearsay/sim/scenario"
)

// keysBySession returns the keys that each session of the scenario's own workloads has used.
func keysBySession(r *scenario.Run) (all [][]string) {
	used := map[int]map[string]bool{}
	for i := range uint32(r.History.Len()) {
		op := r.History.Op(i)
		if w, _ := r.Case.Config.WorkloadOf(op.Session); w == nil || w.Preload {
			continue
		}
		if used[op.Session] == nil {
			used[op.Session] = map[string]bool{}
		}
		used[op.Session][op.Key] = true
	}
	for _, session := range slices.Sorted(maps.Keys(used)) {
		all = append(all, slices.Sorted(maps.Keys(used[session])))
	}
	return all
}

func TestKeySpaces(t *testing.T) {
	for workloads, want := range map[string][][]string{
		"{sessions: 1, keys: 2}, {sessions: 2, keys: {own: true}, roam: 1s}":                            {{"key-0", "key-1"}, {"own2-0"}, {"own2-1"}},
		"{sessions: 1, keys: {own: true}}, {sessions: 1, keys: {own: true}, counter: true}":             {{"own1-0"}, {"own2-0"}},
		"{sessions: 1, keys: {count: 2, prefix: flag}}, {sessions: 1, keys: 1}":                         {{"flag-0", "flag-1"}, {"key-0"}},
		"{sessions: 1, keys: {count: 1, prefix: 'u/'}}, {sessions: 2, keys: {own: true, prefix: 'u/'}}": {{"u/0"}, {"u/0"}, {"u/1"}},
	} {
		got := keysBySession(run(t, far+"time: 4s\nworkload: ["+workloads+"]"))
		if !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s uses the keys %q, want %q", workloads, got, want)
		}
	}
}

func TestOwnKeysArePreloaded(t *testing.T) {
	r := run(t, far+"time: 4s\nworkload: {sessions: 5, keys: {own: true, prefix: cart, preload: true}, mix: {get: 100%}}")
	for i := range uint32(r.History.Len()) {
		if op := r.History.Op(i); op.Version.Timestamp.IsZero() {
			t.Fatalf("%v %s has no version", op.Kind, op.Key)
		}
	}
}

func TestOwnCountersLoseNothing(t *testing.T) {
	mustHold(t, far+`time: 5s
workload: {sessions: 6, keys: {own: true}, counter: true}
assert: [{expect: lost_increments, le: 0%}]`)
}

func TestBadKeysAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		"keys: {own: true}":                                     "workload.keys.own needs sessions",
		"sessions: 5, keys: {own: true, count: 5}":              "workload.keys.count has no effect with own",
		"sessions: 5, keys: {own: true, popularity: zipf(0.9)}": "workload.keys.popularity has no effect with own",
		`keys: {prefix: ""}`:                                    `workload.keys.prefix is "", want 1 to 505 bytes`,
		`keys: {prefix: "a\tb"}`:                                "without control characters",
	} {
		_, err := scenario.Parse([]byte(far + "workload: {" + fields + "}"))
		wantError(t, err, want)
	}
}
