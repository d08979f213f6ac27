package main

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/wan"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

// The simulator and real nodes agree if quantiles differ by no more than one of these.
const (
	agreeShare = 0.1
	agreeTime  = 0.002 // seconds
)

//go:embed calibrate_scenario.yaml
var calibrateScenario []byte

func newSimCalibrate() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "calibrate [SCENARIO]",
		Short: "Compare verdicts and latencies between the simulator and real nodes",
		Long: `Run each variant of a scenario on real nodes of this machine, as 'hearsay chaos run' does, and in
the simulator. Show how long operations take, and how long writes take to reach all nodes. The
default scenario has six nodes in one, two and three regions.

The simulator gets the delays that the nodes emulate, and this machine's disk. It leaves out the
processor. So use a quiet machine.

The exit code is 1 if a verdict differs, or a median or 99th percentile by more than 10 % and 2 ms.
It is 13 if a run had no latency or propagation to compare.`,
		Example: "  hearsay sim calibrate\n  TMPDIR=/dev/shm hearsay sim calibrate sim/scenarios/one-region-without-faults.yaml",
	}
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		f, err := scenario.Parse(calibrateScenario)
		if len(files) == 1 {
			f, err = readScenario(files[0], nil)
		}
		if err != nil {
			return err
		}
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		all := calibrations{LeftOut: leftOut}
		for _, v := range f.Variants {
			one, err := calibrate(ctx, cmd, f, v)
			if err != nil {
				return err
			}
			all.Variants = append(all.Variants, one)
		}
		if err := printResult(cmd, all); err != nil {
			return err
		}
		if slices.ContainsFunc(all.Variants, calibration.differs) {
			return errors.New("the simulator and real nodes differ")
		}
		if slices.ContainsFunc(all.Variants, calibration.incomplete) {
			return simError(scenario.Coverage, "not checked: a metric had nothing to measure; use a scenario with reads and writes that succeed")
		}
		return nil
	}
	return cmd
}

// leftOut is what real nodes have and simulated ones lack.
var leftOut = []string{
	"the processor: HTTP, encoding and the store take no time, and no node waits for a core",
	"late timers, and pauses of the garbage collector",
	"one disk under all nodes: real syncs wait for each other",
	"the start of a process, and the handshakes of TCP",
}

type calibrations struct {
	Variants []calibration `json:"variants"`
	LeftOut  []string      `json:"simulator_leaves_out"`
}

// A calibration compares the two runs of a variant.
type calibration struct {
	Variant   string         `json:"variant"`
	Quantiles []quantilePair `json:"quantiles"`
	Same      int            `json:"same_verdicts"`
	Different []string       `json:"different_verdicts,omitempty"`
	Notes     []string       `json:"notes,omitempty"`
}

func (c calibration) differs() bool {
	return len(c.Different) > 0 || slices.ContainsFunc(c.Quantiles, func(q quantilePair) bool { return !q.Agrees && !q.Unchecked })
}

func (c calibration) incomplete() bool {
	return slices.ContainsFunc(c.Quantiles, func(q quantilePair) bool { return q.Unchecked })
}

// compareVerdicts leaves out what one run cannot decide, and what real nodes do not show.
func (c *calibration) compareVerdicts(live, simulated []scenario.Verdict) {
	for i, v := range live {
		switch verb := v.Assertion.Verb; {
		case verb == scenario.Measure || verb == scenario.Sometimes || v.SimulatorOnly || v.Unchecked && simulated[i].Unchecked:
		case v.Holds == simulated[i].Holds && v.Unchecked == simulated[i].Unchecked:
			c.Same++
		default:
			c.Different = append(c.Different, fmt.Sprintf("%s differs: real %s; simulated %s", v.Assertion.Text, v.Message, simulated[i].Message))
		}
	}
}

type quantilePair struct {
	Metric    string  `json:"metric"`
	Real      float64 `json:"real_seconds"`
	Simulated float64 `json:"simulated_seconds"`
	Agrees    bool    `json:"agrees"`
	Unchecked bool    `json:"not_checked,omitempty"` // a run had nothing to measure
}

func newQuantilePair(metric string, live, simulated scenario.Measurement) quantilePair {
	measured := live.Of > 0 && simulated.Of > 0
	return quantilePair{metric, live.Value, simulated.Value, measured && agree(live.Value, simulated.Value), !measured}
}

func calibrate(ctx context.Context, cmd *cobra.Command, f *scenario.File, v scenario.Variant) (result calibration, err error) {
	c, err := f.Case(v, f.Seeds.From)
	if err != nil {
		return result, err
	}
	if err := (faultPlans{newFaultPlan(c, "local")}).check(f.Name); err != nil {
		return result, err
	}
	simulated, err := f.Case(v, f.Seeds.From)
	if err != nil {
		return result, err
	}
	disk := make(chan sim.Distribution, 1)
	measuring, stop := context.WithCancel(ctx)
	defer stop()
	go func() { disk <- measureDisk(measuring) }()
	tick := newTicker(cmd)
	live, err := runCase(ctx, cmd, "local", c, func(now time.Duration) error {
		tick("%v: %.0f s of %.0f s", v, min(now, c.Config.For).Seconds(), c.Config.For.Seconds())
		return context.Cause(ctx)
	})
	if err != nil {
		return result, err
	}
	stop()
	simulated.Config.Network, simulated.Config.CommitTimes = emulatedNetwork(simulated.Config.Network), <-disk
	other, err := simulated.Run(func(time.Duration) error { return context.Cause(ctx) })
	if err != nil {
		return result, err
	}
	result = calibration{Variant: cmp.Or(v.String(), f.Name), Notes: live.Notes}
	result.compareVerdicts(live.Verdicts, other.Verdicts)
	for _, run := range []*scenario.Run{live, other} {
		if v := run.Result.Violation; v != nil {
			return result, simError(run.Code(), "%s: %w", result.Variant, v)
		}
	}
	for _, metric := range []string{"latency", "propagation"} {
		for _, permille := range []int{500, 990} {
			name := fmt.Sprintf("%s p%d", metric, permille/10)
			result.Quantiles = append(result.Quantiles, newQuantilePair(name, live.Metric(metric, permille), other.Metric(metric, permille)))
		}
	}
	return result, nil
}

func agree(a, b float64) bool { return max(a-b, b-a) <= max(agreeTime, a*agreeShare) }

// measureDisk syncs a file again and again until ctx ends, as nodes do, and returns the durations.
// Without a disk it returns none.
func measureDisk(ctx context.Context) (t sim.Distribution) {
	f, err := os.CreateTemp("", "hearsay-disk-")
	if err != nil {
		return nil
	}
	defer os.Remove(f.Name())
	defer f.Close()
	var took []time.Duration
	for len(took) == 0 || ctx.Err() == nil {
		<-time.After(diskGap)
		start := time.Now()
		_, err := f.Write(make([]byte, 500))
		if errors.Join(err, f.Sync()) != nil {
			return nil
		}
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	for permille := 0; permille <= 1000; permille++ {
		if permille%10 == 0 || permille > 990 { // the tail needs more detail
			t = append(t, sim.Quantile{Below: uint64(permille * 65536 / 1000), Value: int64(took[permille*(len(took)-1)/1000])})
		}
	}
	return t
}

const diskGap = 10 * time.Millisecond

// loopback is the delay within a region: to the kernel and back.
const loopback = 50 * time.Microsecond

// emulatedNetwork returns n as real nodes emulate it: with the jitter of package wan.
func emulatedNetwork(n *sim.Network) *sim.Network {
	emulated := &sim.Network{Rate: n.Rate, Queue: n.Queue}
	for from, paths := range n.Paths {
		var all []sim.Path
		for to, p := range paths {
			if from == to {
				all = append(all, sim.Path{Least: loopback, Jitter: sim.Distribution{{}}})
				continue
			}
			p.Jitter = nil
			for _, millionths := range []uint64{0, 500_000, 950_000, 990_000, 1_000_000} {
				p.Jitter = append(p.Jitter, sim.Quantile{Below: millionths * 65536 / 1_000_000, Value: int64(wan.Jitter(millionths) * 1000 / max(p.Least, 1))})
			}
			all = append(all, p)
		}
		emulated.Paths = append(emulated.Paths, all)
	}
	return emulated
}

func (all calibrations) String() string {
	rows, notes := []string{"VARIANT\tMETRIC\tREAL\tSIMULATED\t"}, ""
	for _, c := range all.Variants {
		for _, q := range c.Quantiles {
			verdict := "agree"
			if q.Unchecked {
				verdict = "not checked"
			} else if !q.Agrees {
				verdict = "differ"
			}
			rows = append(rows, fmt.Sprintf("%s\t%s\t%.1f ms\t%.1f ms\t%s", c.Variant, q.Metric, 1000*q.Real, 1000*q.Simulated, verdict))
		}
		notes += fmt.Sprintf("\n%s: %d of %d verdicts are the same", c.Variant, c.Same, c.Same+len(c.Different))
		for _, note := range slices.Concat(c.Different, c.Notes) {
			notes += "\n  " + note
		}
	}
	return table(rows) + "\n" + notes + "\n\nThe simulator leaves out:\n  " + strings.Join(all.LeftOut, "\n  ")
}
