package scenario_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// threeContinents begins a scenario with a node in each of three distant regions.
const threeContinents = `scenario: v1
name: loss
topology: {regions: [us-east, eu-west, tokyo]}
time: {run: 15s, formed: true}
`

// lossSpellings returns the two ways to lose a percentage of the packets between regions. others
// are further faults.
func lossSpellings(percent int, others ...string) map[string]string {
	faults := func(list ...string) string { return "faults: [" + strings.Join(list, ", ") + "]\n" }
	asFault := fmt.Sprintf("{at: 0s, do: net.loss, p: %d%%}", percent)
	spellings := map[string]string{"network.loss": fmt.Sprintf("network: {loss: %d%%}\n", percent) + faults(others...)}
	if percent > 0 { // a fault must have an effect
		spellings["net.loss"] = faults(append(others, asFault)...)
	}
	return spellings
}

func TestLossViolatesNothingInEitherSpelling(t *testing.T) {
	for _, percent := range []int{0, 2, 10, 25, 30, 50, 75, 100} {
		for spelling, loss := range lossSpellings(percent) {
			for _, bound := range []string{"5s", "60s"} {
				t.Run(fmt.Sprintf("%s of %d%% with a bound of %s", spelling, percent, bound), func(t *testing.T) {
					t.Parallel()
					const rest = "workload: {arrival: 20/s}\nassert: {measure: propagation}\n"
					wantCode(t, run(t, threeContinents+loss+"store: {bound: "+bound+"}\n"+rest), scenario.Passed)
				})
			}
		}
	}
}

// No peer can tell the node that its clock is behind, so its values may expire late.
func TestLossExcusesAWrongClockInEitherSpelling(t *testing.T) {
	const text = `scenario: v1
name: loss
topology: {regions: [us-east, eu-west, tokyo]}
time: {run: 100s, formed: true}
workload: {arrival: 5/s, values: {ttl: 60s}}
assert: {measure: propagation}
`
	for spelling, loss := range lossSpellings(100, "{at: 10s, do: clock.step, by: -30s, on: tokyo-1}") {
		t.Run(spelling, func(t *testing.T) { wantCode(t, run(t, text+loss), scenario.Passed) })
	}
}

func TestNetworkThatNeverHealsLeavesConvergenceUnchecked(t *testing.T) {
	for _, subject := range []string{"contract", "convergence", "no_lost_acked_write"} {
		t.Run(subject, func(t *testing.T) {
			r := run(t, threeContinents+"network: {loss: 100%}\nworkload: {arrival: 20/s}\nassert: {always: "+subject+"}")
			wantCode(t, r, scenario.Coverage)
			if why := r.Unchecked(); !strings.Contains(why, "network.loss never ends") {
				t.Errorf("the run is not checked because %q, want the loss as the reason", why)
			}
		})
	}
}

// A run that has no time to settle differs at its deadline under any loss.
func TestOnlyHeavyLossExcusesReplicasThatDiffer(t *testing.T) {
	const text = `scenario: v1
name: loss
topology: {regions: [us-east, eu-west, tokyo]}
time: {run: 5s, settle: 20ms, formed: true}
workload: {arrival: 20/s}
assert: {always: contract}
`
	wantCode(t, run(t, text+"network: {loss: 25%}"), scenario.FailureCode("Convergence"))
	wantCode(t, run(t, text+"network: {loss: 26%}"), scenario.Coverage)
}

func TestReplicasThatConvergeInSpiteOfHeavyLossPass(t *testing.T) {
	wantCode(t, run(t, threeContinents+"network: {loss: 30%}\nworkload: {arrival: 5/s}\nassert: {always: contract}"), scenario.Passed)
}
