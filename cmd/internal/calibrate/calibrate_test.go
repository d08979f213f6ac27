package calibrate

import (
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

func TestAgrees(t *testing.T) {
	for _, tt := range []struct {
		name            string
		real, simulated float64
		want            bool
	}{
		{"a tenth more", 0.1, 0.11, true},
		{"less than a tenth less", 0.1, 0.091, true},
		{"more than a tenth", 0.1, 0.111, false},
		{"2 ms apart", 0.001, 0.003, true},
		{"3 ms apart", 0.001, 0.004, false},
	} {
		if got := agree(tt.real, tt.simulated); got != tt.want {
			t.Errorf("%s: agree = %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestComparesVerdicts(t *testing.T) {
	always := scenario.Assertion{Verb: scenario.Always}
	holds, fails := scenario.Verdict{Assertion: always, Holds: true}, scenario.Verdict{Assertion: always}
	unchecked := scenario.Verdict{Assertion: always, Unchecked: true, SimulatorOnly: true}
	var c Result
	c.compareVerdicts([]scenario.Verdict{holds, fails, unchecked}, []scenario.Verdict{holds, holds, holds})
	if c.Same != 1 || len(c.Different) != 1 || !c.Differs() {
		t.Errorf("the comparison is %+v, want one same and one different verdict", c)
	}
}

func TestNeedsMeasurements(t *testing.T) {
	c := Result{Quantiles: []Quantile{newQuantile("propagation p50", scenario.Measurement{}, scenario.Measurement{})}}
	if !c.Incomplete() || c.Differs() {
		t.Errorf("two runs without a write give %+v, want an incomplete result that does not differ", c)
	}
}

// A simulated message takes as long as an emulated one.
func TestEmulatedNetwork(t *testing.T) {
	const delay = 40 * time.Millisecond
	n := emulatedNetwork(&sim.Network{Paths: [][]sim.Path{{{}, {Least: delay}}, {{Least: delay}, {}}}})
	if got := n.Paths[0][1].Delay(0); got != delay {
		t.Errorf("the least delay is %v, want %v", got, delay)
	}
	if got := n.Paths[0][1].Delay(1<<64 - 1); got < delay+3*time.Millisecond || got > delay+5*time.Millisecond {
		t.Errorf("the greatest delay is %v, want 3 to 5 ms more than %v", got, delay)
	}
	if got := n.Paths[0][0].Delay(1 << 63); got != loopback {
		t.Errorf("the delay within a region is %v, want %v", got, loopback)
	}
}
