package live

import (
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/application"
)

func TestCommandMustMeetAFault(t *testing.T) {
	cfg := sim.Config{Faults: []sim.Fault{{Spec: fault.NetCut{}, At: 10, For: 10}}}
	for _, c := range []struct {
		name              string
		invoked, returned time.Duration
		ended             time.Duration
		stopped           bool
		want              string
	}{
		{"during", 12, 13, 30, false, "passed"},
		{"across", 5, 25, 30, false, "passed"},
		{"ends first", 1, 2, 9, false, "unchecked: it ended"},
		{"before", 1, 2, 30, false, "unchecked: it sent no request while"},
		{"after", 21, 22, 30, false, "unchecked: it sent no request while"},
		{"outlasts its grace", 12, 13, 30, true, "failed: it was still running"},
	} {
		app := &applicationRun{Application: &Application{}, stopped: c.stopped}
		passed, unchecked, message := app.verdict(cfg, c.ended, []application.Request{{Invoked: c.invoked, Returned: c.returned}}, false)
		got := "failed: " + message
		if passed {
			got = "passed"
		} else if unchecked {
			got = "unchecked: " + message
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: the verdict is %q, want %q", c.name, got, c.want)
		}
	}
}

func TestCommandMustUseKeysAndBeHit(t *testing.T) {
	cfg := sim.Config{Faults: []sim.Fault{{Spec: fault.ClientReset{}, At: 10, For: 10}}}
	for _, c := range []struct {
		op     application.Op
		faults []string
		want   string
	}{
		{application.Get, []string{"client.reset"}, "it exited with code 0"},
		{application.Get, nil, "the client faults hit none"},
		{application.Other, []string{"client.reset"}, "none of its requests read or wrote a key"},
	} {
		app := &applicationRun{Application: &Application{}}
		passed, unchecked, message := app.verdict(cfg, 30, []application.Request{{Op: c.op, Invoked: 12, Returned: 13, Faults: c.faults}}, false)
		if passed == unchecked || passed != (c.want == "it exited with code 0") || !strings.HasPrefix(message, c.want) {
			t.Errorf("%s with the faults %v: passed %v, unchecked %v, %q; want %q", c.op, c.faults, passed, unchecked, message, c.want)
		}
	}
}
