package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"hearsay/gossip"
	"hearsay/sim"
)

// strategyFlags are the flags that choose how simulated nodes spread writes.
type strategyFlags struct {
	name   string // empty if the flag is not set
	fanout int    // 0 if the flag is not set
}

// addStrategyFlags adds --strategy and --fanout. The two texts describe their defaults.
func addStrategyFlags(cmd *cobra.Command, defaultStrategy, defaultFanout string) *strategyFlags {
	f := &strategyFlags{}
	cmd.Flags().StringVar(&f.name, "strategy", "", "how writes reach other regions: relay, broadcast, epidemic or pull; only without a SCENARIO ("+defaultStrategy+")")
	cmd.Flags().IntVar(&f.fanout, "fanout", 0, "number of random peers to which each node passes a write on, with --strategy epidemic ("+defaultFanout+")")
	completeFlag(cmd, "strategy", cobra.FixedCompletions(gossip.StrategyNames(), cobra.ShellCompDirectiveNoFileComp))
	return f
}

// parse validates the flags and returns the strategy, which is gossip.Relay if none was chosen.
func (f *strategyFlags) parse() (gossip.Strategy, error) {
	strategy, err := gossip.ParseStrategy(cmp.Or(f.name, gossip.Relay.String()))
	switch {
	case err != nil:
		return strategy, usageError("--%w", err)
	case f.fanout < 0 || f.fanout > sim.MaxNodes:
		return strategy, usageError("--fanout is %d, want 1 to %d", f.fanout, sim.MaxNodes)
	case f.fanout > 0 && strategy != gossip.Epidemic:
		return strategy, usageError("--fanout needs --strategy epidemic")
	}
	return strategy, nil
}
