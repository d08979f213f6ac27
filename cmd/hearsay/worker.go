package main

import (
	"github.com/spf13/cobra"

	"hearsay/cmd/internal/worker"
	"hearsay/node/profile"
)

func newWorker() *cobra.Command {
	return group(&cobra.Command{
		Use:     "worker",
		Short:   "Run or test your Worker in several regions, with the stale reads of production",
		Example: "  hearsay worker dev\n  hearsay worker test -- npm test",
	}, newWorkerDev(), newWorkerTest())
}

// limitFlags are the flags for the limits of Workers KV.
type limitFlags struct {
	limits    worker.Limits
	writeRate *string
}

func addLimitFlags(cmd *cobra.Command) *limitFlags {
	f := new(limitFlags)
	cmd.Flags().IntVar(&f.limits.MaxOperations, "max-operations", worker.DefaultMaxOperations, "KV operations that one invocation may make, 0 for no limit; --profile fast has none unless this is given")
	cmd.Flags().Var(&f.limits.Quota, "quota", "daily limits: free, or some of reads=N,writes=N,deletes=N,lists=N (default none)")
	f.writeRate = addChoice(cmd, "write-rate", "", "what a second write to a key within a second gets: a warning, or a 429 as it may in production", "warn", "enforce")
	return f
}

func (f *limitFlags) get(cmd *cobra.Command, p profile.Profile) (worker.Limits, error) {
	l := f.limits
	if l.MaxOperations < 0 {
		return l, usageError("--max-operations is %d, want at least 0", l.MaxOperations)
	}
	if p == profile.Fast && !cmd.Flags().Changed("max-operations") {
		l.MaxOperations = 0
	}
	l.EnforceWriteRate = *f.writeRate == "enforce"
	return l, nil
}
