package scenario_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// steadyWriter returns a scenario in which a writes 9 kB to b at the given rate, over 125 kB/s.
func steadyWriter(perSecond int) string {
	return pair + fmt.Sprintf(`network: {bandwidth: {inter_region: 1Mbit}}
workload: {weights: {a: 1}, arrival: {rate: %d/s}, mix: {put: 100%%}, values: {bytes: 9kB}, keys: {count: 1000000}}
`, perSecond)
}

const longCut = "faults: {at: 5s, for: 20s, do: net.cut, on: b}\n"

func TestDefaultRunIncludesTheBacklog(t *testing.T) {
	text := steadyWriter(10) + longCut + "assert: {measure: converged}\n"
	got := measured(run(t, text), 0)
	want := measured(run(t, text+"time: {run: 2m}"), 0)
	if got.Value != want.Value || got.Censored {
		t.Errorf("converged is %+v, but %v s in a longer run", got, want.Value)
	}
}

// 10 s at 90 kB/s take at least 7.2 s at 125 kB/s.
func TestBackgroundDoesNotHideTheRecovery(t *testing.T) {
	for _, background := range []string{"do: net.delay, by: 50ms", "at: 1s, do: net.loss, p: 0.1%", "do: clock.step, by: 50ms, on: b"} {
		mustHold(t, steadyWriter(10)+"assert: {expect: converged, ge: 7s, le: 25s}\n"+
			"faults: [{"+background+"}, {at: 2s, for: 10s, do: net.cut, on: b}]")
	}
}

// The clients write more than the link carries, which the default length does not allow for.
func TestConvergedIsALowerBoundIfTheClientsStopFirst(t *testing.T) {
	text := steadyWriter(20) + longCut
	wantVerdicts(t, text+"time: {settle: 5m}", map[string][]string{
		"{measure: converged}":               {"more than", "set a much longer time.run"},
		"{expect: converged, le: 95s}":       {"not checked", "set time.run to at least 2m"},
		"{always: convergence, within: 95s}": {"not checked", "set time.run to at least 2m"},
		"{expect: converged, le: 30s}":       {"FAILS"},
		"{expect: converged, ge: 30s}":       {"holds"},
	})
	wantCode(t, run(t, text+"time: {run: 30s, settle: 5m}\nassert: {expect: converged, le: 95s}"), scenario.Coverage)
	mustHold(t, text+"time: {run: 2m, settle: 5m}\nassert: {expect: converged, le: 95s}")
}

func TestBusyLinkIsNoViolationOfConvergence(t *testing.T) {
	const asserts = "assert: [{always: contract}, {always: convergence}, {always: no_lost_acked_write}]\n"
	const shortSettle = "time: {settle: 30s}\n"
	c := firstCase(t, steadyWriter(40)+shortSettle+asserts)
	r := runCase(t, c)
	wantCode(t, r, scenario.Coverage)
	if why := r.Unchecked(); !strings.Contains(why, "time.settle") {
		t.Errorf("the run is not checked because of %q, want advice", why)
	}
	c.Asserts = nil
	if o := c.Check(c.Config); o.Failure != "" || !o.Incomplete {
		t.Errorf("a search finds %+v, want an incomplete run", o)
	}

	t.Run("nor a pass in a shrunk plan", func(t *testing.T) {
		shrunk := firstCase(t, steadyWriter(40)+shortSettle)
		shrunk.Config.Absent = []int{}
		wantCode(t, runCase(t, shrunk), scenario.Coverage)
	})
	t.Run("unless the file sets the length", func(t *testing.T) {
		r := run(t, steadyWriter(40)+"time: {run: 30s, settle: 30s}")
		wantCode(t, r, scenario.Liveness)
		if message := r.FailureMessage(); !strings.Contains(message, "time.settle") {
			t.Errorf("the failure is %q, want advice", message)
		}
	})
	t.Run("but an idle one is", func(t *testing.T) {
		// The last messages keep their delay, and so arrive after the deadline.
		wantCode(t, run(t, steadyWriter(1)+shortSettle+"faults: {do: net.delay, by: 2m}"), scenario.Liveness)
	})
	t.Run("the default allows for a backlog, and for delayed messages", func(t *testing.T) {
		mustHold(t, steadyWriter(40)+asserts)
		mustHold(t, steadyWriter(1)+asserts+"time: 30s\nfaults: {do: net.delay, by: 2m}")
	})
	t.Run("but not for any backlog", func(t *testing.T) {
		wantCode(t, run(t, steadyWriter(100)+asserts), scenario.Coverage)
	})
}

// The writes of a short cut arrive soon, although later ones are still waiting at the end.
func TestLowerBoundOfConvergedIsTrue(t *testing.T) {
	text := steadyWriter(40) + "faults: {for: 2s, do: net.cut, on: b}\nassert: {measure: converged}\n"
	bound := measured(run(t, text+"time: {settle: 30s}"), 0)
	exact := measured(run(t, text+"time: {run: 40s, settle: 5m}"), 0)
	if !bound.Censored || bound.Value > exact.Value {
		t.Errorf("converged is %+v, but %v s in a longer run", bound, exact.Value)
	}
}

func TestLiftedLimitDoesNotPassConverged(t *testing.T) {
	const text = pair + "workload: {values: {bytes: 20kB}}\nassert: {expect: converged, le: 10s}\n"
	wantCode(t, run(t, text+"faults: {do: net.bandwidth, rate: 0.2Mbit}"), scenario.Coverage)
	wantCode(t, run(t, text+"faults: {do: net.bandwidth, rate: 2Mbit}"), scenario.Passed)
}

func TestPartitionThatEndsWithTheRunDoesNotPassConverged(t *testing.T) {
	const limit = "{expect: converged, le: 35s}"
	text := steadyWriter(10) + "time: 25s\n"
	wantVerdicts(t, text+longCut, map[string][]string{limit: {"not checked", "set time.run to at least 1m"}})
	const beside = "time: 8s\nfaults: [{at: 2s, for: 6s, do: net.cut, on: b}, {do: net.delay, by: 500ms}]\n"
	wantVerdicts(t, far+beside, map[string][]string{limit: {"not checked"}})
	// Without for, no length would be enough.
	mustHold(t, text+"faults: {at: 5s, do: net.cut, on: b}\nassert: "+limit)
}

// A node that is down counts only until it is forgotten, whatever has stopped it.
func TestForgottenNodeDelaysNoWrite(t *testing.T) {
	for _, stop := range []string{"proc.crash", "proc.stop", "disk.fsync_fail"} {
		mustHold(t, small+`time: 20s
faults:
  - {at: 2s, for: 17s, do: `+stop+`, on: b-1}
  - {at: 8s, do: member.forget, on: b-1, by: a-1}
assert: {expect: propagation, quantile: 100%, after: 12s, within: 3s, le: 1s}`)
	}
}

// The cut takes close to a second to repair. A fault that lasts until the end must not hide that.
func TestLastingFaultDoesNotHideARecovery(t *testing.T) {
	for _, lasting := range []string{"disk.slow, by: 1ms", "proc.slow, by: 1ms", "net.corrupt, p: 0.1%"} {
		mustHold(t, small+`time: 10s
faults:
  - {do: `+lasting+`, on: a-1}
  - {at: 2s, for: 5s, do: net.cut, on: b}
assert: {expect: converged, ge: 300ms}`)
	}
}
