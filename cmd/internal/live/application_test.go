package live

import (
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/proxy"
	"hearsay/node/fault"
	"hearsay/node/kv"
	"hearsay/sim"
)

func TestCommandMustMeetAFault(t *testing.T) {
	cfg := sim.Config{For: 40, Faults: []sim.Fault{{Spec: fault.NetCut{}, At: 10, For: 10}, {Spec: fault.NetCut{}, At: 25, For: 10}}}
	for _, tt := range []struct {
		name     string
		exposure proxy.Exposure
		ended    time.Duration
		stopped  bool
		want     string
	}{
		{"sends requests during a fault", proxy.MetFault, 30, false, "passed"},
		{"ends before the first fault", proxy.OutsideFault, 9, false, "unchecked: it ended"},
		{"ends before the last fault", proxy.MetFault, 24, false, "unchecked: it ended"},
		{"stays on one side of a cut", proxy.OutOfReach, 30, false, "unchecked: it missed faults"},
		{"is idle during the fault", proxy.OutsideFault, 30, false, "unchecked: it sent no valid request while"},
		{"is spared by the client faults", proxy.Spared, 30, false, "unchecked: the client faults hit none"},
		{"uses no keys", proxy.NoKeys, 30, false, "unchecked: none of its requests read or wrote a key"},
		{"outlasts its grace", proxy.MetFault, 30, true, "failed: it was still running"},
	} {
		app := &applicationRun{Application: &Application{}, stopped: tt.stopped}
		v := app.verdict(cfg, tt.ended, proxy.Recording{Exposure: tt.exposure})
		got := "failed: " + v.message
		if v.passed {
			got = "passed"
		} else if v.unchecked {
			got = "unchecked: " + v.message
		}
		if !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s: the verdict is %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestRefusedRequestsAreNoEvidence(t *testing.T) {
	for want, recording := range map[string]proxy.Recording{
		"$HEARSAY_NAMESPACE_ID": {RefusedRead: &kv.Error{Status: 404, Code: kv.CodeNamespaceNotFound}},
		"400 (at least 60)":     {RefusedWrite: &kv.Error{Status: 400, Reason: "at least 60"}},
	} {
		recording.Exposure = proxy.MetFault
		app := &applicationRun{Application: &Application{}}
		if v := app.verdict(sim.Config{}, 0, recording); !v.unchecked || !strings.Contains(v.message, want) {
			t.Errorf("the verdict is %+v, want not checked with %q", v, want)
		}
	}
}
