// Package calibrate measures how closely the simulator matches real nodes. It runs the same case
// on both, giving the simulator the delays that the real nodes emulate and the sync times of this
// machine's disk, and compares verdicts and latencies.
package calibrate

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"slices"
	"time"

	"hearsay/cmd/internal/experiment"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

// Two quantiles agree if their difference is within either of these tolerances.
const (
	relativeTolerance = 0.1
	absoluteTolerance = 0.002 // seconds
)

// DefaultScenario runs six nodes in one, two and three regions, without faults.
//
//go:embed scenario.yaml
var DefaultScenario []byte

// NotModeled lists the effects that slow down real nodes but do not exist in the simulator.
var NotModeled = []string{
	"CPU time: HTTP, encoding and the store take no time, and no node waits for a core",
	"late timers and garbage collection pauses",
	"a shared disk: the syncs of real nodes on one machine wait for each other",
	"process startup and TCP handshakes",
}

// A Result compares the real and the simulated run of one variant.
type Result struct {
	Variant   string     `json:"variant"`
	Quantiles []Quantile `json:"quantiles"`
	// Same counts the assertions with the same verdict in both runs. Different describes the others.
	Same      int      `json:"same_verdicts"`
	Different []string `json:"different_verdicts,omitempty"`
	// Notes lists the reasons why the run on real nodes was less precise.
	Notes []string `json:"notes,omitempty"`
}

// Differs reports whether the runs disagree on a verdict or a quantile.
func (r Result) Differs() bool {
	return len(r.Different) > 0 || slices.ContainsFunc(r.Quantiles, func(q Quantile) bool { return !q.Agrees && !q.Unchecked })
}

// Incomplete reports whether a quantile could not be compared.
func (r Result) Incomplete() bool {
	return slices.ContainsFunc(r.Quantiles, func(q Quantile) bool { return q.Unchecked })
}

// A Quantile is one quantile of a metric, in seconds, as measured in both runs.
type Quantile struct {
	Metric    string  `json:"metric"`
	Real      float64 `json:"real_seconds"`
	Simulated float64 `json:"simulated_seconds"`
	Agrees    bool    `json:"agrees"`
	Unchecked bool    `json:"not_checked,omitempty"` // one of the runs had nothing to measure
}

// Run runs variant v of f with its first seed, first by calling runReal and then in the simulator,
// and compares the results. It returns an *experiment.Error if either run violates a guarantee.
func Run(ctx context.Context, f *scenario.File, v scenario.Variant, runReal func(*scenario.Case) (*scenario.Run, error)) (Result, error) {
	realCase, err := f.Case(v, f.Seeds.From)
	if err != nil {
		return Result{}, err
	}
	simCase, err := f.Case(v, f.Seeds.From)
	if err != nil {
		return Result{}, err
	}

	// Measure the disk during the real run, so that it is under the same load as the nodes see.
	syncTimes := make(chan sim.Distribution, 1)
	measuring, stop := context.WithCancel(ctx)
	go func() { syncTimes <- measureDisk(measuring) }()
	live, err := runReal(realCase)
	stop()
	simCase.Config.Network, simCase.Config.CommitTimes = emulatedNetwork(simCase.Config.Network), <-syncTimes
	if err != nil {
		return Result{}, err
	}
	simulated, err := simCase.Run(func(time.Duration) error { return context.Cause(ctx) })
	if err != nil {
		return Result{}, err
	}

	r := Result{Variant: cmp.Or(v.String(), f.Name), Notes: live.Notes}
	for _, run := range []*scenario.Run{live, simulated} {
		if v := run.Result.Violation; v != nil {
			return Result{}, experiment.Errorf(run.Code(), "%s: %w", r.Variant, v)
		}
	}
	r.compareVerdicts(live.Verdicts, simulated.Verdicts)
	for _, metric := range []string{"latency", "propagation"} {
		for _, permille := range []int{500, 990} {
			name := fmt.Sprintf("%s p%d", metric, permille/10)
			r.Quantiles = append(r.Quantiles, newQuantile(name, live.Metric(metric, permille), simulated.Metric(metric, permille)))
		}
	}
	return r, nil
}

// compareVerdicts fills in Same and Different. It skips the assertions that a single run cannot
// decide and those that only the simulator can check.
func (r *Result) compareVerdicts(live, simulated []scenario.Verdict) {
	for i, v := range live {
		switch verb := v.Assertion.Verb; {
		case verb == scenario.Measure || verb == scenario.Sometimes || v.SimulatorOnly || v.Unchecked && simulated[i].Unchecked:
		case v.Holds == simulated[i].Holds && v.Unchecked == simulated[i].Unchecked:
			r.Same++
		default:
			r.Different = append(r.Different, fmt.Sprintf("%s differs: real %s; simulated %s", v.Assertion.Text, v.Message, simulated[i].Message))
		}
	}
}

func newQuantile(metric string, live, simulated scenario.Measurement) Quantile {
	measured := live.Of > 0 && simulated.Of > 0
	return Quantile{metric, live.Value, simulated.Value, measured && agree(live.Value, simulated.Value), !measured}
}

func agree(a, b float64) bool { return max(a-b, b-a) <= max(absoluteTolerance, a*relativeTolerance) }
