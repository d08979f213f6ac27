package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/cmd/internal/live"
	"hearsay/node/nodetest"
	"hearsay/sim"
	"hearsay/sim/plan"
	"hearsay/sim/scenario"
)

func newChaosRun() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run [SCENARIO]",
		Short: "Run a scenario of the simulator on real nodes",
		Long: `Run a scenario of the simulator on real nodes: the same clients and faults, judged by the same
checkers. Assertions that need the simulator, such as "contract", are reported as not checked, so the
scenario needs at least one other to pass. A plan, such as one of 'hearsay sim explore', runs too.

  --target local    start the scenario's nodes on this machine, with its delays
  --target compose  use the containers of 'make cluster', or compose-large after SIZE=large
  --target dev      use the 'hearsay dev' at --admin, and watch the run on its page
  --target FILE     use running nodes, which were started with --chaos. FILE is YAML:
                      nodes:
                        - {api: http://10.0.0.1:8701, admin: http://10.0.0.1:8703}

A running cluster needs as many regions and nodes as the scenario. It keeps its own delays.
Each run creates a namespace scenario-NUMBER there, and deletes it if the run passes.

--random draws faults for three regions of two nodes, and writes them to random-SEED.yaml. That
plan runs again here and with 'hearsay sim replay'. With --dry-run no file is written.

If a run fails on this machine, the data and logs of its nodes stay.

` + simExits,
		Example: `  hearsay chaos run sim/scenarios/region-loses-power.yaml
  hearsay chaos run sim/scenarios/region-has-wrong-time.yaml --target compose --report out/report.html
  hearsay chaos run --random --for 10m`,
	}
	target := cmd.Flags().String("target", "local", "local, dev, compose, compose-large, or a file with the addresses of nodes")
	completeFlag(cmd, "target", cobra.FixedCompletions([]string{"local", "dev", "compose", "compose-large"}, cobra.ShellCompDirectiveDefault))
	seed := cmd.Flags().Uint64("seed", 1, "seed of the clients, and of the faults with --random (default there: any)")
	variant := cmd.Flags().StringToString("variant", nil, "run only these variants of SCENARIO, like token=none; may be repeated")
	dryRun := cmd.Flags().Bool("dry-run", false, "only show the faults, and what the nodes of --target cannot do")
	random := cmd.Flags().Bool("random", false, "draw faults, without a SCENARIO")
	lasts := cmd.Flags().Duration("for", 10*time.Minute, "length of the phase with faults, with --random")
	r := addReporter(cmd)
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if len(files) == 1 == *random {
			return usageError("chaos run needs either a SCENARIO or --random")
		}
		if err := r.check(); err != nil {
			return err
		}
		if *variant != nil && (*random || isPlan(files[0])) {
			return usageError("--variant needs a SCENARIO")
		}
		if *target != "local" && *target != "dev" {
			if _, err := listedNodes(*target); err != nil {
				return err
			}
		}
		var cases []*scenario.Case
		var err error
		if *random {
			if !cmd.Flags().Changed("seed") {
				*seed = rand.Uint64N(1_000_000)
			}
			files = []string{fmt.Sprintf("random-%d.yaml", *seed)}
			cases, err = drawCases(files[0], *seed, *lasts, *dryRun)
		} else {
			cases, err = readCases(files[0], *seed, *variant)
		}
		if err != nil {
			return err
		}
		var plans faultPlans
		for _, c := range cases {
			plans = append(plans, newFaultPlan(c, *target))
		}
		if *dryRun {
			err = printResult(cmd, plans)
		}
		if err == nil {
			err = plans.check(files[0])
		}
		if err != nil || *dryRun {
			return err
		}
		r.target = *target
		if isPlan(files[0]) {
			return r.runPlan(files[0])
		}
		return r.runScenario(files[0], *seed, *variant)
	}
	return cmd
}

// openTarget starts the nodes of a scenario, or connects to running ones. The returned function
// ends that, and needs to know whether the run has passed.
func openTarget(ctx context.Context, cmd *cobra.Command, name string, c *scenario.Case) (*live.Cluster, func(passed bool) error, error) {
	var nodes []live.Node
	var err error
	switch name {
	case "local":
		return startTarget(ctx, cmd, c)
	case "dev":
		nodes, err = devNodes(ctx, cmd.Flag("admin").Value.String())
	default:
		nodes, err = listedNodes(name)
	}
	if err != nil {
		return nil, nil, err
	}
	cluster, err := live.Connect(ctx, nodes)
	if err != nil {
		return nil, nil, fmt.Errorf("the cluster does not answer: %w; 'make cluster' starts one", err)
	}
	if err := cluster.Fit(c.Config.Complete().Topology); err != nil {
		return nil, nil, err
	}
	return cluster, func(passed bool) error {
		if !passed {
			return nil
		}
		if err := cluster.DeleteNamespace(ctx); err != nil { // the verdict does not depend on it
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: the namespace of this run stays: %v\n", err)
		}
		return nil
	}, cluster.AwaitReady(ctx)
}

// listedNodes returns the ports of compose or of a file. It asks no node.
func listedNodes(target string) ([]live.Node, error) {
	if nodes := live.Compose(target); nodes != nil {
		return nodes, nil
	}
	nodes, err := live.ReadNodes(target)
	if err != nil {
		return nil, usageError("--target is %q, want local, dev, compose, compose-large, or a file with nodes: %w", target, err)
	}
	return nodes, nil
}

// startTarget keeps the nodes' folder if a run fails.
func startTarget(ctx context.Context, cmd *cobra.Command, c *scenario.Case) (*live.Cluster, func(passed bool) error, error) {
	dir, err := os.MkdirTemp("", "hearsay-chaos-")
	if err != nil {
		return nil, nil, err
	}
	cluster, err := live.Start(ctx, c.Config, dir)
	if err != nil {
		return nil, nil, err
	}
	return cluster, func(passed bool) error {
		err := cluster.Close()
		if err == nil && passed || ctx.Err() != nil {
			return errors.Join(err, os.RemoveAll(dir))
		}
		fmt.Fprintf(cmd.ErrOrStderr(), "The data and logs of the nodes are in %s.\n", dir)
		return err
	}, nil
}

// A faultPlan is what a variant does, and what real nodes make of it.
type faultPlan struct {
	Variant string   `json:"variant,omitempty"`
	Faults  []string `json:"faults"`
	Refused []string `json:"refused"`
	Differs []string `json:"differs"`
}

type faultPlans []faultPlan

func (all faultPlans) String() string {
	var lines []string
	for _, p := range all {
		if p.Variant != "" {
			lines = append(lines, p.Variant+":")
		}
		if len(p.Faults) == 0 {
			lines = append(lines, "no faults")
		}
		lines = append(lines, p.Faults...)
		for _, reason := range p.Refused {
			lines = append(lines, "not possible: "+reason)
		}
		for _, way := range p.Differs {
			lines = append(lines, "differs: "+way)
		}
	}
	return strings.Join(lines, "\n")
}

// check returns why real nodes cannot run one of the variants.
func (all faultPlans) check(path string) error {
	for _, p := range all {
		if len(p.Refused) > 0 {
			return fmt.Errorf("real nodes cannot run %s: %s", path, strings.Join(p.Refused, "; "))
		}
	}
	return nil
}

// readCases returns the case of a plan, or one for each chosen variant of a scenario.
func readCases(path string, seed uint64, values map[string]string) ([]*scenario.Case, error) {
	if isPlan(path) {
		_, c, err := experiment.ReadPlan(path)
		return []*scenario.Case{c}, err
	}
	f, err := readScenario(path, values)
	if err != nil {
		return nil, err
	}
	var all []*scenario.Case
	for _, v := range f.Variants {
		c, err := f.Case(v, seed)
		if err != nil {
			return nil, experiment.Errorf(scenario.InvalidScenario, "%s:%w", path, err)
		}
		all = append(all, c)
	}
	return all, nil
}

func newFaultPlan(c *scenario.Case, target string) faultPlan {
	can := live.Check(c.Config)
	for _, f := range c.Config.Faults {
		if err := nodetest.Supported(f.Named(nil)); target == "dev" && len(can.Refused) == 0 && err != nil {
			can.Refused = []string{err.Error()}
		}
	}
	p := faultPlan{Variant: c.Variant.String(), Faults: []string{}, Refused: append([]string{}, can.Refused...), Differs: append([]string{}, can.Differs...)}
	names := c.Config.NodeIDs()
	for _, fault := range c.Config.Faults {
		fault.At -= c.Config.Warmup
		p.Faults = append(p.Faults, fault.Describe(names))
	}
	return p
}

// activeFaults returns the end of a line of progress.
func activeFaults(c *scenario.Case, now time.Duration) (text string) {
	for _, f := range c.Config.Faults {
		if f.At <= now && now < min(f.At+f.For, c.Config.For) {
			_, what, _ := strings.Cut(f.Describe(c.Config.NodeIDs()), " ") // without its time
			text += "; " + what
		}
	}
	return text
}

func isPlan(path string) bool {
	text, err := os.ReadFile(path)
	return err == nil && bytes.HasPrefix(text, []byte("plan: "))
}

//go:embed random_scenario.yaml
var randomScenario string

// drawCases draws faults as 'hearsay sim run --seed' does, and leaves out those that real nodes
// cannot emulate or do not survive. It writes their plan to path, except in a dry run.
func drawCases(path string, seed uint64, lasts time.Duration, dryRun bool) ([]*scenario.Case, error) {
	text := strings.Replace(randomScenario, "10m", lasts.String(), 1)
	f, err := scenario.Parse([]byte(text))
	if err != nil {
		return nil, usageError("--for is %v: %w", lasts, err)
	}
	c, err := f.Case(nil, seed)
	if err != nil {
		return nil, err
	}
	cfg := c.Config
	cfg.Faults = nil
	all := cfg.Plan()
	cfg.Faults = []sim.Fault{} // nil would stand for all faults of the seed
	for _, fault := range all {
		if fault.At >= c.Config.Warmup && live.Survives(fault) {
			cfg.Faults = append(cfg.Faults, fault)
		}
	}
	if slices.ContainsFunc(cfg.Faults, scenario.SkewsClocks) { // the guarantee does not cover such a run
		text = strings.Replace(text, "  - {always: honest_staleness}\n", "", 1)
	}
	p := plan.New(cfg, plan.Source{Scenario: text})
	if c, err = p.Case(); err != nil || dryRun {
		return []*scenario.Case{c}, err
	}
	written, err := p.Text()
	if err != nil {
		return nil, err
	}
	return []*scenario.Case{c}, os.WriteFile(path, written, 0o644)
}
