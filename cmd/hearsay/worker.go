package main

import (
	"io"

	"github.com/spf13/cobra"
	"go.uber.org/zap/zapcore"

	"hearsay/cmd/internal/worker"
	"hearsay/node/kv/profile"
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
	cmd.Flags().IntVar(&f.limits.MaxOperations, "max-operations", worker.DefaultMaxOperations, "maximum number of KV operations "+
		"in one invocation of the Worker, or 0 for no limit; with --profile fast there is no limit unless you set this flag")
	cmd.Flags().Var(&f.limits.Quota, "quota",
		"daily limits: free for those of Cloudflare's free plan, or any of reads=N,writes=N,deletes=N,lists=N (default none)")
	f.writeRate = addChoice(cmd, "write-rate", "", "what happens if a key is written twice within a second: "+
		"warn lets the write succeed with a warning, and enforce fails it with status 429, as production may", "warn", "enforce")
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

// sharedStderr returns a standard error to which several goroutines may write.
func sharedStderr(cmd *cobra.Command) io.Writer {
	locked := zapcore.Lock(zapcore.AddSync(unescaped(cmd.ErrOrStderr())))
	return diagnostics(locked)
}
