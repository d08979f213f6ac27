package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.uber.org/zap/zapcore"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/cmd/internal/worker/suite"
	"hearsay/node/profile"
	"hearsay/node/wan"
)

type workerTestFlags struct {
	search  suite.Search
	limits  *limitFlags
	profile profile.Profile
	regions int
	lag     []string
	serve   string
	verbose bool
}

func newWorkerTest() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [COMMAND]...",
		Short: "Find the tests of your Worker that depend on fresh reads",
		Long: `Run the tests that your project already has, and find those that fail with the stale reads of
production. The default command is 'npm test'. It works with Vitest in workerd, createTestHarness(),
Miniflare's own API, and tests that fetch $WORKER_URL.

The first run has no stale reads. Each later run lags the writes of one request of each test: other
requests miss them, and so do lists. KV calls outside a request, such as seeds and assertions, always
see everything. The report explains each test that fails only with lag.

Only 'settle' ends a lag. It stands for waiting a minute, and a test calls it in one of two ways:
  await globalThis.hearsay?.settle()
  a request to ` + worker.SettlePath + `

A request runs in a region of its own unless it has the header Hearsay-Region, or goes to one of the
comma-separated $WORKER_URLS.

The exit code is 1 if a test fails, or if no KV call reaches hearsay. Warnings affect it only with --strict.
hearsay supports ` + hook.Supported + `.`,
		Example: `  hearsay worker test
  hearsay worker test --budget 20m -- npx vitest run
  hearsay worker test --faults --write-rate enforce -- node --test`,
	}
	f := workerTestFlags{profile: profile.Adversarial}
	cmd.Flags().SetInterspersed(false) // later flags belong to the command
	cmd.Flags().DurationVar(&f.search.Budget, "budget", 5*time.Minute, "time for the runs with lag")
	cmd.Flags().Var(&f.profile, "profile", "lag in only one way: workers-kv (cached reads and lists), adversarial (first reads too), or fast (not at all)")
	cmd.Flag("profile").DefValue = "workers-kv and adversarial"
	completeFlag(cmd, "profile", profileNames())
	cmd.Flags().StringArrayVar(&f.lag, "lag", nil, "instead of searching, lag only this `TEST#NUMBER`, as a report prints it")
	cmd.Flags().BoolVar(&f.search.Strict, "strict", false, "also fail on permanent damage that no test notices, and on a search that is empty or incomplete")
	f.limits = addLimitFlags(cmd)
	cmd.Flags().BoolVar(&f.search.Faults, "faults", false, "add runs with errors, slow responses, and writes that throw although they were applied")
	cmd.Flags().Uint64Var(&f.search.Seed, "seed", 0, "seed that decides which calls get faults")
	cmd.Flags().IntVar(&f.regions, "regions", 3, "number of URLs in $WORKER_URLS")
	cmd.Flags().StringVar(&f.serve, "serve", "", "shell command of the server behind $WORKER_URL (default as in 'hearsay worker dev')")
	cmd.Flags().BoolVarP(&f.verbose, "verbose", "v", false, "show the output of the tests")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := f.configure(cmd, args); err != nil {
			return err
		}
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		report, err := f.search.Run(ctx)
		if err != nil {
			return err
		}
		return errors.Join(printResult(cmd, report), report.Err())
	}
	return cmd
}

// configure completes f.search.
func (f *workerTestFlags) configure(cmd *cobra.Command, args []string) (err error) {
	s := &f.search
	if s.Limits, err = f.limits.get(cmd, f.profile); err != nil {
		return err
	}
	if s.Budget <= 0 {
		return usageError("--budget is %v, want more than 0", s.Budget)
	}
	regions := wan.AWS().Regions()
	if f.regions < 1 || f.regions > len(regions) {
		return usageError("--regions is %d, want 1 to %d", f.regions, len(regions))
	}
	s.Regions = regions[:f.regions]
	switch {
	case !cmd.Flags().Changed("profile"):
		s.Profiles = []profile.Profile{profile.WorkersKV, profile.Adversarial}
	case f.profile != profile.Fast:
		s.Profiles = []profile.Profile{f.profile}
	case f.lag != nil:
		return usageError("--lag needs another --profile than fast, which never lags")
	}
	for _, text := range f.lag {
		target, err := suite.ParseTarget(text)
		if err != nil {
			return usageError("--lag is %q, %w", text, err)
		}
		s.Only = append(s.Only, target)
	}

	if len(args) == 0 {
		args = []string{"npm", "test"}
	}
	s.Command, s.Repeat = worker.NewCommand(args), repeatCommand(cmd, args)
	if s.Serve = worker.DevArgs(); f.serve != "" {
		s.Serve = []string{"sh", "-c", f.serve}
	} else if s.Serve[0] == "wrangler" {
		s.Serve = append(s.Serve, "--port", "0", "--inspector-port", "0")
	}
	stderr := zapcore.Lock(zapcore.AddSync(cmd.ErrOrStderr()))
	s.Progress, s.Output = func(line string) { fmt.Fprintln(stderr, line) }, io.Discard
	if f.verbose {
		s.Output = stderr
	}
	return nil
}

// repeatCommand returns suite.Search.Repeat. The command line keeps the flags that affect a run.
func repeatCommand(cmd *cobra.Command, args []string) func(flags ...string) string {
	var kept []string
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if slices.Contains([]string{"max-operations", "quota", "write-rate", "regions", "serve"}, f.Name) {
			kept = append(kept, "--"+f.Name, f.Value.String())
		}
	})
	return func(flags ...string) string {
		return hints("hearsay worker test") + " " + worker.Command{Args: slices.Concat(kept, flags, []string{"--"}, args)}.String()
	}
}
