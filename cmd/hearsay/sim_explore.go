package main

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/node/profile"
	"hearsay/sim/explore"
	"hearsay/sim/shrink"
)

func newSimExplore() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explore [SCENARIO]",
		Short: "Run many seeds until one fails, then shrink and explain the failure",
		Long: `Run many seeds in parallel until one fails. Each seed generates random clients and faults,
unless a SCENARIO defines them.

A failing run is shrunk to the fewest faults, operations and nodes that still fail in the same
way. The result is saved under --keep as a plan for 'hearsay sim replay', a diagram, and a
failing Go test.

The command also fails if the runs tested too little. Every "sometimes" assertion and every
--expect-event must happen in at least one run, and every "always" and "never" assertion must
have had something to check in at least one run. The metrics that a SCENARIO expects are not
checked; use 'hearsay sim run' for those.

` + simExits,
		Example: `  hearsay sim explore --seeds 200
  hearsay sim explore --seeds 200 --strategy epidemic
  hearsay sim explore --seeds 1000 --failures 10 --expect-event snapshot_installed
  hearsay sim explore sim/scenarios/users-move-between-regions.yaml --seeds 5`,
	}
	var o explore.Options
	seeds := cmd.Flags().Uint64("seeds", 100, "number of seeds")
	first := cmd.Flags().Uint64("first-seed", 1, "first seed")
	nodes := cmd.Flags().Int("nodes", 0, "number of nodes; only without a SCENARIO (by default most seeds use 6, and a few use 36)")
	duration := cmd.Flags().Duration("for", 20*time.Second, "how long faults are injected, in virtual time; only without a SCENARIO")
	var readProfile profile.Profile
	addSimProfile(cmd, &readProfile)
	strategy := addStrategyFlags(cmd, "by default one seed in four draws another strategy than relay", "by default the seed chooses")
	events := cmd.Flags().StringSlice("expect-event", nil, "require a node to report this `EVENT` in at least one run; only without a SCENARIO")
	cmd.Flags().IntVar(&o.Jobs, "jobs", runtime.NumCPU(), "number of parallel runs")
	cmd.Flags().IntVar(&o.Shrink, "runs", 2000, "maximum number of runs to spend on shrinking a failure")
	cmd.Flags().IntVar(&o.Failures, "failures", 1, "stop after this many distinct failures; seeds that fail in the same way count once")
	keep := cmd.Flags().String("keep", "failures", "`DIR` in which failures are saved")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		space := explore.Random(*first, *seeds, *nodes, *duration, readProfile, *events...)
		if chosen, err := strategy.parse(); err != nil {
			return err
		} else if strategy.name != "" {
			space = space.WithStrategy(chosen, strategy.fanout)
		}
		if len(files) == 1 {
			if err := rejectWithScenario(cmd, "expect-event", "profile", "nodes", "for", "strategy"); err != nil {
				return err
			}
			f, err := experiment.ReadScenario(files[0])
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("seeds") {
				f.Seeds.Count = *seeds
			}
			if cmd.Flags().Changed("first-seed") {
				f.Seeds.From = *first
			}
			space = explore.ScenarioSpace(f, f.Text)
			if space.ExpectsMetrics() {
				fmt.Fprintln(cmd.ErrOrStderr(), hints("not checked: the metrics that the scenario expects; 'hearsay sim run' checks them"))
			}
			// Each scenario gets its own directory, because two may fail in the same way with the same seed.
			*keep = filepath.Join(*keep, strings.TrimSuffix(filepath.Base(files[0]), filepath.Ext(files[0])))
		}
		if _, err := space.Case(space.First, 0); err != nil {
			return flagRangeError(err)
		}
		if *seeds < 1 || *duration == 0 || o.Jobs < 1 || o.Failures < 1 || o.Shrink < 0 {
			return usageError("--seeds, --for, --jobs and --failures must be positive, and --runs must not be negative")
		}
		if space.Seeds > math.MaxUint32 {
			return usageError("--seeds is %d, want at most %d", space.Seeds, uint32(math.MaxUint32))
		}
		return exploreSpace(cmd, space, o, *keep)
	}
	return cmd
}

func exploreSpace(cmd *cobra.Command, space explore.Space, o explore.Options, keep string) error {
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	tick, start := newTicker(cmd), time.Now()
	o.Stop = func() bool { return ctx.Err() != nil }
	o.Progress = func(p explore.Progress) {
		if p.Shrinking {
			tick("shrinking, after %d runs: %s", p.Shrunk, p.Size)
			return
		}
		tick("%d of %d runs, %d failed in %s, %.0f events/s", p.Runs, space.Seeds*uint64(space.Cases), p.Failed, plural(p.Kinds, "way"),
			float64(p.Events)/time.Since(start).Seconds())
	}
	out, err := explore.Explore(space, o)
	if err != nil {
		return err
	}
	if ctx.Err() != nil && len(out.Failures) == 0 {
		return fmt.Errorf("interrupted after %d runs: %w", out.Runs, context.Cause(ctx))
	}
	found := exploration{out.Runs, out.Events, out.Missing, out.Unchecked, []failureReport{}}
	for _, f := range out.Failures {
		saved, err := experiment.SaveFailure(f, keep)
		if err != nil {
			return err
		}
		found.Failures = append(found.Failures, newFailureReport(f, saved))
	}
	if err := printResult(cmd, found); err != nil {
		return err
	}
	return experiment.ExploreError(out)
}

type exploration struct {
	Runs      uint64          `json:"runs"`
	Events    uint64          `json:"events"`
	Missing   []string        `json:"missing,omitempty"`     // expected events and properties that never happened
	Unchecked []string        `json:"not_checked,omitempty"` // assertions that examined nothing
	Failures  []failureReport `json:"failures"`
}

func (e exploration) String() string {
	if len(e.Failures) == 0 {
		result := "passed"
		if e.Missing != nil || e.Unchecked != nil {
			result = "without a failure"
		}
		text := fmt.Sprintf("%d runs %s, %d events", e.Runs, result, e.Events)
		for _, unchecked := range e.Unchecked {
			text += "\nnot checked: " + unchecked
		}
		for _, missing := range e.Missing {
			text += "\nnever happened: " + missing
		}
		return text
	}
	var all []string
	for _, f := range e.Failures {
		all = append(all, f.String())
	}
	return strings.Join(all, "\n\n")
}

// A failureReport is a failure with its smallest reproduction.
type failureReport struct {
	Seed              uint64      `json:"seed"`
	Strategy          string      `json:"strategy,omitempty"` // empty for relay, and for a scenario
	Like              int         `json:"runs_like_it"`
	Invariant         string      `json:"invariant"`
	Message           string      `json:"says"`
	explanationReport             // empty for a panic or a nondeterministic run
	From              shrink.Size `json:"shrunk_from"`
	To                shrink.Size `json:"shrunk_to"`
	Runs              int         `json:"shrink_runs"`
	Faults            []string    `json:"faults"`
	Plan              string      `json:"plan"`
	Replay            string      `json:"replay"` // the command that replays the plan
}

func newFailureReport(f *explore.Failure, saved *experiment.SavedFailure) failureReport {
	shrunk := f.Shrunk
	r := failureReport{
		Seed: f.Seed, Strategy: f.Plan.Strategy, Like: f.Cases - 1, Invariant: shrunk.Failure, Message: f.Plan.Message, From: shrunk.From, To: shrunk.To, Runs: shrunk.Runs,
		Faults: []string{}, Plan: saved.Plan, Replay: replayCommand(saved.Plan),
	}
	for i := range shrunk.Config.Faults {
		r.Faults = append(r.Faults, shrunk.Config.Faults[i].Describe(shrunk.Config.NodeIDs()))
	}
	if saved.Explanation != nil {
		r.explanationReport = newExplanationReport(saved.Explanation, filepath.Dir(saved.Plan))
	}
	return r
}

func (r failureReport) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d fails", r.Seed)
	if r.Strategy != "" {
		fmt.Fprintf(&b, " under the strategy %s", r.Strategy)
	}
	if r.Like > 0 {
		fmt.Fprintf(&b, ", and %s like it", plural(r.Like, "run"))
	}
	fmt.Fprintf(&b, ": %s\n", r.Message)
	if r.Explanation != "" {
		fmt.Fprintln(&b, r.explanationReport)
	}
	fmt.Fprintf(&b, "shrunk from %s\n    to %s, in %d runs\n", r.From, r.To, r.Runs)
	for _, fault := range r.Faults {
		fmt.Fprintf(&b, "  %s\n", fault)
	}
	fmt.Fprintf(&b, "replay: %s", r.Replay)
	if r.Explanation != "" {
		fmt.Fprintf(&b, "\nexplain: %s", hints("hearsay sim explain "+quoted(r.Plan)))
	}
	return b.String()
}
