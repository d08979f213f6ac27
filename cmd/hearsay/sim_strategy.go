package main

import (
	"fmt"
	"os"
	"runtime"

	"github.com/spf13/cobra"

	"hearsay/sim/scenario"
	"hearsay/sim/strategy"
)

// addStrategyFlag adds --strategy. defaultHelp says what happens without the flag.
func addStrategyFlag(cmd *cobra.Command, spec *strategy.Spec, defaultHelp string) {
	usage := "gossip `STRATEGY` with its parameters, such as plumtree or 'epidemic fanout=4'; only without a SCENARIO (" + defaultHelp + ")"
	cmd.Flags().Func("strategy", usage, func(text string) error {
		*spec = strategy.Spec(text)
		return spec.Validate()
	})
	completeFlag(cmd, "strategy", cobra.FixedCompletions(strategy.Names(), cobra.ShellCompDirectiveNoFileComp))
}

// abortSimulation implements strategy.Abort. It prints all stacks, one of which shows where the
// strategy is stuck.
func abortSimulation(seed uint64, err error) {
	stacks := make([]byte, mebibyte)
	stacks = stacks[:runtime.Stack(stacks, true)]
	fmt.Fprintf(os.Stderr, "%s\nhearsay: %v\n", stacks, err)
	fmt.Fprintf(os.Stderr, "The seed is %d. To replay it, repeat this command, with --seed %[1]d for 'sim run SCENARIO' "+
		"or --first-seed %[1]d --seeds 1 for 'sim explore'.\n", seed)
	os.Exit(int(scenario.Crashed))
}
