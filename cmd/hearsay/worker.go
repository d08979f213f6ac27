package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"hearsay/cmd/hearsay/worker"
	"hearsay/cmd/hearsay/worker/project"
	"hearsay/cmd/hearsay/worker/suite"
	"hearsay/node/profile"
	"hearsay/node/server"
)

func newWorker() *cobra.Command {
	return group(&cobra.Command{
		Use:     "worker",
		Short:   "Run or test your Worker in several regions, with the stale reads of production",
		Example: "  hearsay worker dev\n  hearsay worker test -- npm test",
	}, newWorkerDev(), newWorkerTest())
}

type workerFlags struct {
	devFlags
	worker worker.Options
}

func addWorkerFlags(cmd *cobra.Command, regions int, wan string) *workerFlags {
	f := &workerFlags{devFlags: devFlags{nodesPerRegion: 1, wan: wan}}
	f.cluster = clusterConfig{node: server.DefaultConfig(), listen: "127.0.0.1:0"}
	cmd.Flags().StringVarP(&f.worker.Config, "config", "c", ".", "wrangler.jsonc or wrangler.toml, or its folder")
	cmd.Flags().StringVarP(&f.worker.Env, "env", "e", os.Getenv("CLOUDFLARE_ENV"), "environment in that file, as in wrangler")
	completeFlag(cmd, "env", completeWith(func(context.Context, string) []string { return project.Environments(f.worker.Config) }))
	cmd.Flags().IntVar(&f.regions, "regions", regions, "number of regions")
	return f
}

// run calls use while the Worker runs on a cluster of its own.
func (f workerFlags) run(ctx context.Context, use func(*cluster, *worker.Worker) error) (err error) {
	cfg, err := f.config()
	if err != nil {
		return err
	}
	if f.worker.Config, err = project.Find(f.worker.Config); err != nil {
		return usageError("%w", err)
	}
	var c *cluster
	var running atomic.Pointer[worker.Worker]
	cfg.staleRead = func(region string, r profile.StaleRead) {
		if w := running.Load(); w != nil {
			v := c.nodesOf(region)[0].View()
			defer v.Close()
			w.ReportStale(region, v, r)
		}
	}
	if c, err = startCluster(ctx, cfg); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, context.Cause(c.ctx), c.close()) }()
	if names := c.absent(); names != nil {
		return usageError("--data also has the nodes %s; use the --regions of the last start, or another folder", strings.Join(names, ", "))
	}
	if err := c.awaitProfiles(ctx); err != nil {
		return err
	}
	f.worker.State, f.worker.Settle = filepath.Join(c.dir, "workerd"), c.settle
	for _, h := range c.nodes() {
		f.worker.Regions = append(f.worker.Regions, worker.Region{Name: h.Identity().Region, Node: h.APIAddr()})
	}
	w, err := worker.Start(ctx, f.worker)
	if err != nil {
		return err
	}
	defer w.Close()
	running.Store(w)
	return use(c, w)
}

func newWorkerDev() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run the Worker of this folder in five regions",
		Long: `Run the Worker of this folder on the real workerd, with a URL for each region. Its KV bindings
behave as in production, and the log explains each stale read. A changed file reloads it.

The Worker gets its KV namespaces, variables, secrets, assets and Durable Objects. Other bindings
are named at the start, and are undefined. A request to ` + worker.SettlePath + ` stands for
waiting a minute: afterwards all regions show all earlier writes.`,
		Example: `  hearsay worker dev
  hearsay worker dev --profile adversarial --env staging --data .wrangler/hearsay`,
	}
	f := addWorkerFlags(cmd, 5, "aws")
	cmd.Flags().IntVar(&f.worker.Port, "port", 8787, "port of the Worker in the first region; the others follow it (0: free ports)")
	cmd.Flags().StringVar(&f.cluster.listen, "listen", "", "address of the page; the nodes' client ports follow it (default 127.0.0.1:8700, if that is free)")
	cmd.Flags().StringVar(&f.cluster.dir, "data", "", "folder for the data (default a temporary one, removed at the end)")
	f.cluster.node.Profile.Default = profile.WorkersKV
	addProfileFlags(cmd, &f.cluster.node.Profile)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if last := 1<<16 - f.regions; f.worker.Port < 0 || f.worker.Port > last {
			return usageError("--port is %d, want 0 to %d", f.worker.Port, last)
		}
		if f.cluster.listen == "" {
			f.cluster.listen = freePageAddress()
		}
		f.cluster.progress = newTicker(cmd)
		stderr := zapcore.Lock(zapcore.AddSync(cmd.ErrOrStderr()))
		f.worker.Notes, f.worker.Log = stderr, stderr
		f.cluster.node.Log = zap.New(zapcore.NewCore(zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "message"}), stderr, zap.ErrorLevel))
		signals, stop := untilStopped(cmd.Context())
		defer stop()
		context.AfterFunc(signals, stop)
		err := f.run(signals, func(c *cluster, w *worker.Worker) error {
			ctx, cancel := context.WithCancel(signals)
			defer cancel()
			context.AfterFunc(c.ctx, cancel)
			if err := printResult(cmd, describeWorker(c, w)); err != nil {
				return err
			}
			return w.Watch(ctx)
		})
		if signals.Err() != nil && errors.Is(err, context.Canceled) {
			return nil // interrupted before it was ready
		}
		return err
	}
	return cmd
}

// freePageAddress prefers the default of the other commands. 'hearsay dev' may have taken it.
func freePageAddress() string {
	ln, err := net.Listen("tcp", strings.TrimPrefix(defaultPage, "http://"))
	if err != nil {
		return "127.0.0.1:0"
	}
	defer ln.Close()
	return ln.Addr().String()
}

type workerEndpoints struct {
	Regions    []worker.Endpoint `json:"regions"`
	Profile    string            `json:"profile"`
	Namespaces map[string]string `json:"namespaces"` // titles by binding
	Page       string            `json:"page"`
}

func describeWorker(c *cluster, w *worker.Worker) workerEndpoints {
	e := workerEndpoints{w.Endpoints, c.nodes()[0].Profiles().Of(profile.Cluster).String(), make(map[string]string), c.page.url()}
	for _, kv := range w.Project().KV {
		e.Namespaces[kv.Binding] = kv.Namespace()
	}
	return e
}

func (e workerEndpoints) String() string {
	rows := []string{"REGION\tCITY\tWORKER"}
	for _, r := range e.Regions {
		rows = append(rows, row(r.Region, r.City, r.URL))
	}
	var keys []string
	for binding, title := range e.Namespaces {
		keys = append(keys, fmt.Sprintf("The keys of env.%s: hearsay kv key list --namespace %q --api %s\n", binding, title, e.Page))
	}
	slices.Sort(keys)
	return hints(fmt.Sprintf("%s\n\nThe profile is %s. The page at %s cuts regions off.\n%sA changed file reloads the Worker. Ctrl-C stops it.\n",
		table(rows), e.Profile, e.Page, strings.Join(keys, "")))
}

func newWorkerTest() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [COMMAND]...",
		Short: "Find the tests of your Worker that rely on fresh reads",
		Long: `Run your tests against the Worker of this folder, once for each profile, with empty namespaces.
The default command is 'npm test'. The first run is under fast, and has no stale reads. A test
that fails only in a later run is shown with its stale reads, and with advice.

The tests find the Worker in their environment:
  WORKER_URL      sends each request to the next region
  WORKER_URLS     has a URL for each region, with commas between them
  WORKER_PROFILE  is the profile of this run

A request to ` + worker.SettlePath + ` stands for waiting a minute: afterwards all regions show
all earlier writes. This affects all tests that run at that time.

Stale reads are traced to single tests of node:test and Vitest. Other runners can send the name
of the test in the header Hearsay-Test. The exit code is 1 if any run fails or is inconclusive:
it sent no request, or it used more data than the profile can keep stale.`,
		Example: `  hearsay worker test
  hearsay worker test --profile adversarial -- npx vitest run`,
	}
	cmd.Flags().SetInterspersed(false) // later flags belong to the command
	f := addWorkerFlags(cmd, 3, "none")
	addProfileFlags(cmd, &f.cluster.node.Profile)
	cmd.Flag("profile").Usage, cmd.Flag("profile").DefValue = "the only profile to compare with fast", "workers-kv and adversarial"
	verbose := cmd.Flags().BoolP("verbose", "v", false, "show the output of the tests, and the Worker's log")
	cmd.RunE = func(cmd *cobra.Command, command []string) error {
		if len(command) == 0 {
			command = []string{"npm", "test"}
		}
		profiles := []profile.Profile{profile.Fast, profile.WorkersKV, profile.Adversarial}
		if cmd.Flags().Changed("profile") {
			profiles = slices.Compact([]profile.Profile{profile.Fast, f.cluster.node.Profile.Default})
		}
		stderr := zapcore.Lock(zapcore.AddSync(cmd.ErrOrStderr()))
		f.worker.WriteAll, f.worker.Notes, f.worker.Log = true, stderr, io.Discard
		if *verbose {
			f.worker.Log = stderr
		}
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		var report suite.Report
		for _, p := range profiles {
			run := &suite.Run{Profile: p.String()}
			f.cluster.node.Profile.Default, f.worker.Anomaly = p, run.Record
			err := f.run(ctx, func(c *cluster, w *worker.Worker) error {
				if p == profile.Fast {
					fmt.Fprintf(stderr, "Running '%s' against %s, once for each profile.\n", strings.Join(command, " "), plural(f.regions, "region"))
				}
				err := run.Exec(ctx, w, command, f.worker.Log)
				if slices.ContainsFunc(c.nodes(), func(h *server.Server) bool { return h.Profiles().Evictions() > 0 }) {
					run.Doubt(fmt.Sprintf("the profile can keep only %d MiB of old values, so some reads were too fresh; run fewer tests at once, or use less data", profile.MaxBytes>>20))
				}
				return err
			})
			if err != nil {
				return err
			}
			fmt.Fprintln(stderr, run)
			if report.Runs = append(report.Runs, run); !report.Comparable() {
				break
			}
			f.worker.Notes = f.worker.Log // each run has the same notes
		}
		return errors.Join(printResult(cmd, report), report.Err())
	}
	return cmd
}
