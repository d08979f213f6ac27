package scenario_test

import (
	"maps"
	"math"
	"strings"
	"testing"
	"time"

	"hearsay/sim"
)

// traceRun runs a scenario, and calls visit for each step that happens while its clients are
// active.
func traceRun(t *testing.T, text string, visit func(sim.Step)) {
	t.Helper()
	c := firstCase(t, text)
	c.Trace = func(s sim.Step) {
		if c.Config.Warmup <= s.At && s.At < c.Config.For {
			s.At -= c.Config.Warmup
			visit(s)
		}
	}
	runCase(t, c)
}

// On a quiet stream, a loss of 10% delays a tenth of the messages by at least one timeout, and
// loses none.
func TestOneModelOfPacketLoss(t *testing.T) {
	quiet := strings.Replace(twoSites, "run: 4s", "run: 20m", 1) + "store: {status_interval: 1s}\nworkload: {sessions: 0}\n"
	for text, want := range map[string]struct{ delayed, lost float64 }{
		strings.Replace(quiet, "network: {", "network: {loss: {p: 10%}, ", 1): {delayed: 0.1},
		quiet + "faults: [{for: 20m, do: net.loss, p: 10%}]":                  {delayed: 0.1},
		quiet + "faults: [{for: 20m, do: net.drop, p: 10%}]":                  {lost: 0.1},
	} {
		var all, delayed, lost float64
		traceRun(t, text, func(s sim.Step) {
			switch {
			case s.Kind == sim.Lost:
				lost++
			case s.Kind != sim.Sent:
				return
			case s.Delay >= 300*time.Millisecond: // 100 ms on the link, and a timeout
				delayed++
			}
			all++
		})
		if all < 2000 {
			t.Errorf("%s\nsends only %v messages, want at least 2000", text, all)
		}
		if got := delayed / all; math.Abs(got-want.delayed) > want.delayed/5 {
			t.Errorf("%s\ndelays the share %v of the messages, want about %v", text, got, want.delayed)
		}
		if got := lost / all; math.Abs(got-want.lost) > want.lost/5 {
			t.Errorf("%s\nloses the share %v of the messages, want about %v", text, got, want.lost)
		}
	}
}

func TestResetIsNoticedAfterOneRoundTrip(t *testing.T) {
	noticed := map[int]time.Duration{}
	traceRun(t, twoSites+"faults: [{at: 1s, for: 2s, do: net.reset, on: nyc}]", func(s sim.Step) {
		if s.Kind == sim.PeerDown {
			noticed[s.Machine] = s.At
		}
	})
	if want := map[int]time.Duration{0: 1200 * time.Millisecond, 1: 1200 * time.Millisecond}; !maps.Equal(noticed, want) {
		t.Errorf("the nodes notice at %v, want %v", noticed, want)
	}
}
