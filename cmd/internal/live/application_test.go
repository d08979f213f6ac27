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
