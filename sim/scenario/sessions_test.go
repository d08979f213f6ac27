package scenario_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"hearsay/sim/scenario"
)

func TestDefaultClientsDoNotWaitForThemselves(t *testing.T) {
	for _, fields := range []string{
		"workload: {arrival: 100/s, read: quorum, write: quorum}",
		"workload: {arrival: 100/s, session: {route: primary}}",
		"workload: {arrival: 100/s, write: all}",
		"workload: {arrival: 100/s}\nfaults: [{do: disk.slow, by: 200ms, on: all}]",
	} {
		r := run(t, nearAndFar+"}\ntime: {formed: true, run: 5s}\nassert: {measure: latency, kind: put}\n"+fields)
		if notes := strings.Join(r.Notes, "\n"); strings.Contains(notes, "their own client") {
			t.Errorf("%s has the notes %q", fields, notes)
		}
	}
}

func TestRowsOfALogDoNotWaitForEachOther(t *testing.T) {
	r := runCase(t, replayCase(t, far+"workload: {replay: log.csv, write: all}", logHeader+strings.Repeat("0.5,a,put,k,9\n", 200)))
	for i := range uint32(r.History.Len()) {
		if op := r.History.Op(i); op.Queued > 0 {
			t.Fatalf("a request waited for %v", op.Queued)
		}
	}
}

func TestDefaultSessions(t *testing.T) {
	for fields, want := range map[string]int{
		"workload: {}":                            1200,
		"workload: {arrival: 1/min}":              20,
		"workload: {arrival: 100000/s}":           100_000,
		"workload: {arrival: {think: 1s}}":        20,
		"workload: {roam: 1s}":                    20,
		"workload: {session: {bookmark: causal}}": 20,
		"vary: {b: [none, causal]}\nworkload: {session: {bookmark: '${b}'}}": 20,
	} {
		if got := firstCase(t, far+fields).Config.Workloads[0].Sessions; got != want {
			t.Errorf("%s has %d sessions, want %d", fields, got, want)
		}
	}
}

func TestAssertionsDoNotChangeTheClients(t *testing.T) {
	plain, asked := firstCase(t, far), firstCase(t, far+"assert: {always: read_your_writes}")
	if !reflect.DeepEqual(plain.Config.Workloads, asked.Config.Workloads) {
		t.Errorf("an assertion changes %d sessions to %d", plain.Config.Workloads[0].Sessions, asked.Config.Workloads[0].Sessions)
	}
}

func TestSessionGuaranteesAskForSessions(t *testing.T) {
	const advice = "set the sessions of the workload"
	_, err := scenario.Parse([]byte(far + "assert: {measure: read_your_writes.violated}"))
	wantError(t, err, advice)

	const two = far + "workload: [{name: few, sessions: 3}, {name: many}]\nassert: {measure: causal.violated, workload: "
	parse(t, two+"few}")
	_, err = scenario.Parse([]byte(two + "many}"))
	wantError(t, err, advice)

	r := run(t, far+"time: 3s\nassert: {always: read_your_writes}")
	wantCode(t, r, scenario.Coverage)
	if !strings.Contains(r.Verdicts[0].Message, advice) {
		t.Errorf("the verdict is %q", r.Verdicts[0].Message)
	}
}

func TestClientsFillTheCachesBeforeTheyAreMeasured(t *testing.T) {
	const cached = far + "store: {profile: workers-kv}\n"
	for fields, want := range map[string]time.Duration{
		cached:                                time.Minute,
		cached + "workload: {cache_ttl: 30s}": 30 * time.Second,
		cached + "workload: {keys: {preload: true}}":      time.Minute,
		cached + "time: 5m":                               0,
		cached + "workload: {from: 1s}":                   0,
		cached + "workload: {mix: {put: 100%}}":           0,
		far + "store: {profile: adversarial, bound: 20s}": 20 * time.Second,
		far: 0,
	} {
		cfg := firstCase(t, fields).Config
		if got := max(cfg.Warmup-cfg.Workloads[0].Begin, 0); got != want {
			t.Errorf("the clients of %q begin %v early, want %v", fields, got, want)
		}
	}

	r := mustHold(t, cached+`workload: {arrival: 2/s, keys: {count: 1, preload: true}, mix: {get: 100%}, cache_ttl: 30s}
assert: [{expect: cache_hits, ge: 80%}]`)
	if counted, sent := measured(r, 0).Of, uint64(r.History.Len()); counted > sent*9/10 {
		t.Errorf("%d of %d requests are measured, want five sixths", counted, sent)
	}
}

func TestApplicationDoesNotWaitForTheLeadIn(t *testing.T) {
	c := firstCase(t, far+"store: {profile: workers-kv}\nfaults: {at: 1s, for: 1s, do: net.cut, on: a}")
	c.DropDefaultWorkload()
	if c.Config.Warmup != 5*time.Second || c.Config.Faults[0].At != 6*time.Second {
		t.Errorf("the warmup takes %v, and the fault begins at %v", c.Config.Warmup, c.Config.Faults[0].At)
	}
}
