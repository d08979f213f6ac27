package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/profile"
	"hearsay/sim/explore"
	"hearsay/sim/scenario"
	"hearsay/sim/shrink"
)

func newSimExplore() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explore [SCENARIO]",
		Short: "Run many seeds until one fails, then shrink and explain the failure",
		Long: `Run many seeds until one fails. They have random clients and faults, or those of a
SCENARIO.

The failure is shrunk: to the fewest faults, operations and nodes that still fail in the
same way. A folder in --keep gets a plan for 'hearsay sim replay', a diagram, and a failing
Go test.

Each "sometimes" of the SCENARIO, and each --expect-event, must happen under at least one
seed, and each "always" and "never" must examine something under at least one seed. Only
'hearsay sim run' checks the metrics that a SCENARIO expects.

` + simExits,
		Example: `  hearsay sim explore --seeds 200
  hearsay sim explore --seeds 1000 --failures 10 --expect-event snapshot_installed
  hearsay sim explore sim/scenarios/users-move-between-regions.yaml --seeds 5`,
	}
	var o explore.Options
	seeds := cmd.Flags().Uint64("seeds", 100, "number of seeds")
	first := cmd.Flags().Uint64("first-seed", 1, "first seed")
	nodes := cmd.Flags().Int("nodes", 0, "number of nodes, without a SCENARIO (default 6, and 36 for a few seeds)")
	lasts := cmd.Flags().Duration("for", 20*time.Second, "length of the phase with faults, without a SCENARIO")
	var shown profile.Profile
	addSimProfile(cmd, &shown)
	events := cmd.Flags().StringSlice("expect-event", nil, "`EVENT` of nodes that must happen under some seed, without a SCENARIO")
	cmd.Flags().IntVar(&o.Jobs, "jobs", runtime.NumCPU(), "number of parallel runs")
	cmd.Flags().IntVar(&o.Shrink, "runs", 2000, "number of runs to shrink a failure, at most")
	cmd.Flags().IntVar(&o.Failures, "failures", 1, "number of different failures to look for; seeds with the same failure count as one")
	keep := cmd.Flags().String("keep", "failures", "folder for failures")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		space := explore.Random(*first, *seeds, *nodes, *lasts, shown, *events...)
		if len(files) == 1 {
			if err := rejectWithScenario(cmd, "expect-event", "profile", "nodes", "for"); err != nil {
				return err
			}
			f, err := readScenario(files[0], nil)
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
			warnOfExpectations(cmd, space)
			// Two scenarios may have the same failure under the same seed.
			*keep = filepath.Join(*keep, strings.TrimSuffix(filepath.Base(files[0]), filepath.Ext(files[0])))
		}
		if _, err := space.Case(space.First, 0); err != nil {
			return flagRangeError(err)
		}
		if *seeds < 1 || *lasts == 0 || o.Jobs < 1 || o.Failures < 1 || o.Shrink < 0 {
			return usageError("--seeds, --for, --jobs and --failures must be above 0, --runs at least 0")
		}
		if space.Seeds > math.MaxUint32 {
			return usageError("--seeds is %d, want at most %d", space.Seeds, uint32(math.MaxUint32))
		}
		return exploreSpace(cmd, space, o, *keep)
	}
	return cmd
}

// warnOfExpectations says so if the scenario expects metrics, which an exploration does not measure.
func warnOfExpectations(cmd *cobra.Command, space explore.Space) {
	for n := range space.Cases {
		c, err := space.Case(space.First, n) // the exploration reports an error
		if err == nil && slices.ContainsFunc(c.Asserts, func(a scenario.Assertion) bool { return a.Verb == scenario.Expect }) {
			fmt.Fprintln(cmd.ErrOrStderr(), hints("not checked: the metrics that the scenario expects; 'hearsay sim run' checks them"))
			return
		}
	}
}

func exploreSpace(cmd *cobra.Command, space explore.Space, o explore.Options, keep string) error {
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	tick, start := newTicker(cmd), time.Now()
	o.Stop = func() bool { return ctx.Err() != nil }
	o.Progress = func(p explore.Progress) {
		if p.Shrinking {
			tick("shrinking, after %d runs: %s", p.Shrunk, sizeText(p.Size))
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
		saved, err := saveFailure(f, keep)
		if err != nil {
			return err
		}
		found.Failures = append(found.Failures, newFailureReport(f, saved))
	}
	if err := printResult(cmd, found); err != nil {
		return err
	}
	if len(out.Failures) > 0 {
		code := func(f *explore.Failure) scenario.Code { return scenario.FailureCode(f.Shrunk.Failure) }
		worst := slices.MinFunc(out.Failures, func(a, b *explore.Failure) int { return cmp.Compare(code(a), code(b)) })
		return simError(code(worst), "seed %d fails: %s", worst.Seed, worst.Shrunk.Failure)
	}
	if out.Unchecked != nil {
		return simError(scenario.Coverage, "not checked in any run: %s; 'hearsay sim run' gives the reason", out.Unchecked[0])
	}
	if out.Missing != nil {
		return simError(scenario.Coverage, "an expected event never happened; try more seeds")
	}
	return nil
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
			text += "\nin none of them: " + missing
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
	Like              int         `json:"runs_like_it"`
	Invariant         string      `json:"invariant"`
	Message           string      `json:"says"`
	explanationReport             // empty for a panic or a nondeterministic run
	From              shrink.Size `json:"shrunk_from"`
	To                shrink.Size `json:"shrunk_to"`
	Runs              int         `json:"shrink_runs"`
	Faults            []string    `json:"faults"`
	Plan              string      `json:"plan"`
	Replay            string      `json:"replay"` // command
}

func newFailureReport(f *explore.Failure, saved *savedFailure) failureReport {
	least := f.Shrunk
	r := failureReport{
		Seed: f.Seed, Like: f.Cases - 1, Invariant: least.Failure, Message: f.Plan.Message, From: least.From, To: least.To, Runs: least.Runs,
		Faults: []string{}, Plan: saved.plan, Replay: saved.replay,
	}
	for i := range least.Config.Faults {
		r.Faults = append(r.Faults, least.Config.Faults[i].Describe(least.Config.NodeIDs()))
	}
	if saved.story != nil {
		r.explanationReport = newExplanationReport(saved.story, filepath.Dir(saved.plan))
	}
	return r
}

func (r failureReport) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d fails", r.Seed)
	if r.Like > 0 {
		fmt.Fprintf(&b, ", and %s like it", plural(r.Like, "run"))
	}
	fmt.Fprintf(&b, ": %s\n", r.Message)
	if r.Explanation != "" {
		fmt.Fprintln(&b, r.explanationReport)
	}
	fmt.Fprintf(&b, "shrunk from %s\n    to %s, in %d runs\n", sizeText(r.From), sizeText(r.To), r.Runs)
	for _, fault := range r.Faults {
		fmt.Fprintf(&b, "  %s\n", fault)
	}
	fmt.Fprintf(&b, "replay: %s", r.Replay)
	if r.Explanation != "" {
		fmt.Fprintf(&b, "\nexplain: %s", hints("hearsay sim explain "+quoted(r.Plan)))
	}
	return b.String()
}

func sizeText(s shrink.Size) string {
	return fmt.Sprintf("%s, %s and %s in %v", plural(s.Faults, "fault"), plural(s.Operations, "operation"), plural(s.Machines, "node"), s.For.Round(time.Millisecond))
}
