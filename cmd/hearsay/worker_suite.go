package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/cmd/internal/worker/suite"
	"hearsay/node/kv/profile"
	"hearsay/node/server/version"
	"hearsay/node/wan"
)

type workerTestFlags struct {
	search    suite.Search
	limits    *limitFlags
	profile   profile.Profile
	regions   int
	lag       []string
	serve     string
	verbose   bool
	sarifFile string
}

const nameTheRunner = "name the test runner, here and in any script of package.json, as in 'hearsay worker test -- vitest run'"

func newWorkerTest() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [COMMAND]...",
		Short: "Use your tests to find the harm that stale reads do to your Worker",
		Long: `Run the tests that your project already has, with the stale reads of production. The default
command is 'npm test'. It works with Vitest in workerd, createTestHarness(), Miniflare's own API,
Playwright, and tests that fetch $WORKER_URL.

The first run has no stale reads. Each later run picks one request of each test and makes its
writes lag: other requests do not see them yet, and neither do lists. KV calls that a test makes
directly, for example to prepare data or to check a result, always see every write.

hearsay compares each request that has read stale data with the same request in the first run,
and reports causes with three kinds of harm:
  lasting  data stays wrong, for example after a lost update or a payment that is made twice
  let-in   a request succeeds that is refused without lag, for example after a logout
  note     no lasting effect was seen, as when a test reads its own write late

If you can live with a cause, paste its entry from the report into ` + suite.DefaultAcceptFile + `.

A lag does not end as time passes. To end it, a test calls 'settle', which has the effect of
waiting a minute. There are two ways to do that:
  await globalThis.hearsay?.settle()
  a request to ` + worker.SettlePath + `

By default, each request behaves as if it ran in a different region from the earlier ones. To
choose its region, set the header Hearsay-Region, or send the request to one of the URLs in
$WORKER_URLS, a comma-separated list with one URL for each region.

The exit code is 1 after lasting damage, if a request is let in, if a test fails without lag, or
if no KV call reaches hearsay. Under GitHub Actions, the command also writes annotations and a job
summary. hearsay supports ` + hook.Supported + `.`,
		Example: `  hearsay worker test
  hearsay worker test --budget 20m -- npx vitest run
  hearsay worker test --faults --write-rate enforce -- node --test`,
	}
	f := workerTestFlags{profile: profile.Adversarial}
	cmd.Flags().SetInterspersed(false) // flags after COMMAND belong to COMMAND
	cmd.Flags().DurationVar(&f.search.Budget, "budget", 5*time.Minute, "time limit for all runs in which writes lag")
	cmd.Flags().Var(&f.profile, "profile",
		"which reads miss a lagging write: workers-kv (cached reads and lists), adversarial (uncached reads too), or fast (none)")
	cmd.Flag("profile").DefValue = "workers-kv and adversarial"
	completeFlag(cmd, "profile", profileNames())
	cmd.Flags().StringArrayVar(&f.lag, "lag", nil,
		"instead of searching, make only the writes of the request `TEST#NUMBER` lag; copy the value from a report")
	cmd.Flags().BoolVar(&f.search.Strict, "strict", false,
		"show notes in full and fail on them, and also fail if no request writes to KV or the search is incomplete")
	cmd.Flags().StringVar(&f.search.AcceptFile, "accept-file", suite.DefaultAcceptFile, "YAML file with the accepted causes")
	cmd.Flags().StringVar(&f.sarifFile, "sarif-file", "", "also write the report to this file as SARIF, for code scanning")
	f.limits = addLimitFlags(cmd)
	cmd.Flags().BoolVar(&f.search.Faults, "faults", false,
		"add runs with errors, slow responses, and writes that throw although they were applied")
	cmd.Flags().Uint64Var(&f.search.Seed, "seed", 0, "seed that decides which calls get faults")
	cmd.Flags().IntVar(&f.regions, "regions", 3, "number of URLs in $WORKER_URLS")
	cmd.Flags().StringVar(&f.serve, "serve", "",
		"shell command that starts the development server for tests that fetch $WORKER_URL (default as in 'hearsay worker dev')")
	addAllowHost(cmd, &f.search.AllowHosts)
	cmd.Flags().BoolVarP(&f.verbose, "verbose", "v", false,
		"show the output of the tests, and warn of keys that are written twice within a second")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := hook.CheckNotNested(); err != nil {
			return usageError("%w; %s", err, nameTheRunner)
		}
		if err := f.configure(cmd, args); err != nil {
			return err
		}
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		report, err := f.search.Run(ctx)
		if errors.Is(err, hook.ErrNested) {
			return usageError("%w; %s", err, nameTheRunner)
		}
		if err != nil {
			return err
		}
		return errors.Join(printResult(cmd, report), f.writeSARIF(report), reportToGitHub(cmd, report), report.Err())
	}
	return cmd
}

func (f *workerTestFlags) writeSARIF(report *suite.Report) error {
	if f.sarifFile == "" {
		return nil
	}
	text, err := report.SARIF(version.Number())
	if err != nil {
		return fmt.Errorf("encode the SARIF report: %w", err)
	}
	return os.WriteFile(f.sarifFile, text, 0o666)
}

// reportToGitHub writes the annotations and the job summary if the command runs under GitHub
// Actions. The runner also reads annotations from standard error, which keeps them out of a JSON
// report.
func reportToGitHub(cmd *cobra.Command, report *suite.Report) error {
	if os.Getenv("GITHUB_ACTIONS") != "true" {
		return nil
	}
	fmt.Fprint(cmd.ErrOrStderr(), report.Annotations())
	path := os.Getenv("GITHUB_STEP_SUMMARY")
	if path == "" {
		return nil
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return fmt.Errorf("write the job summary: %w", err)
	}
	_, err = file.WriteString(report.Summary())
	return errors.Join(err, file.Close())
}

// configure validates the flags, and fills in the remaining fields of f.search.
func (f *workerTestFlags) configure(cmd *cobra.Command, args []string) (err error) {
	search := &f.search
	if search.Limits, err = f.limits.get(cmd, f.profile); err != nil {
		return err
	}
	if search.Budget <= 0 {
		return usageError("--budget is %v, want more than 0", search.Budget)
	}
	regions := wan.AWS().Regions()
	if f.regions < 1 || f.regions > len(regions) {
		return usageError("--regions is %d, want 1 to %d", f.regions, len(regions))
	}
	search.Regions = regions[:f.regions]
	switch {
	case !cmd.Flags().Changed("profile"):
		search.Profiles = []profile.Profile{profile.WorkersKV, profile.Adversarial}
	case f.profile != profile.Fast:
		search.Profiles = []profile.Profile{f.profile}
	case f.lag != nil:
		return usageError("--lag needs another --profile than fast, which never lags")
	}
	for _, text := range f.lag {
		lag, err := suite.ParseLag(text)
		if err != nil {
			return usageError("--lag is %q, %w", text, err)
		}
		search.Only = append(search.Only, lag)
	}
	search.Accepted, err = suite.ReadAcceptances(search.AcceptFile)
	lacksDefaultFile := search.AcceptFile == suite.DefaultAcceptFile && errors.Is(err, fs.ErrNotExist)
	if err != nil && !lacksDefaultFile {
		return usageError("%w", err)
	}
	if _, err := os.Stat(filepath.Dir(f.sarifFile)); err != nil {
		return usageError("--sarif-file needs a directory that exists: %w", err)
	}

	if len(args) == 0 {
		args = []string{"npm", "test"}
	}
	search.Command = worker.NewCommand(args)
	search.Repeat = repeatCommand(cmd, args)
	search.Serve = worker.DevArgs()
	if f.serve != "" {
		search.Serve = []string{"sh", "-c", f.serve}
	} else if search.Serve[0] == "wrangler" {
		search.Serve = append(search.Serve, "--port", "0", "--inspector-port", "0")
	}
	stderr := sharedStderr(cmd)
	search.Progress = func(line string) { fmt.Fprintln(stderr, line) }
	search.Output = io.Discard
	if f.verbose {
		search.Output = unescaped(stderr)
		search.WarnOfWriteRate = true
	}
	return nil
}

// repeatCommand returns the function for suite.Search.Repeat, which builds a command line that
// repeats a finding. That command line includes those of the user's flags that affect a run.
func repeatCommand(cmd *cobra.Command, args []string) func(flags ...string) string {
	var kept []string
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if slices.Contains([]string{"max-operations", "quota", "write-rate", "regions", "serve", "accept-file"}, f.Name) {
			kept = append(kept, "--"+f.Name, f.Value.String())
		}
	})
	if strict, _ := cmd.Flags().GetBool("strict"); strict { // the flag exists
		kept = append(kept, "--strict")
	}
	hosts, _ := cmd.Flags().GetStringSlice("allow-host") // the flag exists
	for _, host := range hosts {
		kept = append(kept, "--allow-host", host)
	}
	return func(flags ...string) string {
		return programName() + " worker test " + command.Line{Args: slices.Concat(kept, flags, []string{"--"}, args)}.String()
	}
}
