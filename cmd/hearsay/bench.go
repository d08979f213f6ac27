package main

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/bench"
	"hearsay/node"
	"hearsay/node/client"
)

func newBench() *cobra.Command {
	cfg := bench.Config{MaxPending: 10_000, Timeout: 10 * time.Second}
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure the latency of a cluster at a fixed request rate",
		Long: `Send gets and puts at a fixed rate, and measure the latency of each request from the time at
which it was scheduled to be sent. If --api lists several nodes, the requests go to them in
turn.

The benchmark uses the keys key-0, key-1 and so on, and leaves them in the namespace. A get of a
missing key is cheaper than a hit, so the result counts misses separately. To avoid misses,
first fill the namespace by running the command once with --puts 1.

The latencies cover only the requests that succeeded. The command always prints the latencies,
but exits with an error if any request failed or if the run was interrupted.`,
		Example: `  hearsay bench --namespace notes --rate 2000 --for 30s
  hearsay bench --namespace notes --api 127.0.0.1:8701,127.0.0.1:8703 --puts 0.5 --skew 1.1`,
	}
	nodes := &kvFlags{
		api:     address{hosts: []string{defaultAPI}, several: true, credentials: addCredentials(cmd.Flags())},
		timeout: completionWait,
		stderr:  cmd.ErrOrStderr,
	}
	cmd.Flags().Var(&nodes.api, "api", "comma-separated client ports of nodes")
	cmd.Flags().StringVar(&cfg.Namespace, "namespace", "", "title or id of the namespace (required)")
	completeFlag(cmd, "namespace", namespaceNames(nodes, title))
	cmd.Flags().Float64Var(&cfg.Rate, "rate", 1000, "requests per second")
	cmd.Flags().DurationVar(&cfg.For, "for", 30*time.Second, "how long to send requests")
	cmd.Flags().Float64Var(&cfg.Puts, "puts", 0.1, "fraction of requests that are puts, from 0 to 1")
	cmd.Flags().IntVar(&cfg.Keys, "keys", 10_000, "number of keys")
	cmd.Flags().Float64Var(&cfg.Skew, "skew", 0, "exponent of the Zipf distribution of keys, above 1; 0 makes all keys equally likely")
	cmd.Flags().IntVar(&cfg.Size, "size", 256, "size of each value in bytes")
	level := addChoice(cmd, "write", "", writeLevelUsage, node.AckNames()...)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if cfg.Namespace == "" {
			return usageError("--namespace is required; 'hearsay kv namespace create' creates one")
		}
		cfg.Nodes = nodes.api.urls()
		cfg.Token = nodes.api.token
		cfg.TLS = nodes.api.tls
		cfg.Level = client.Level(*level)
		cfg.Seed = rand.Uint64()
		return runBench(cmd, cfg)
	}
	return cmd
}

// runBench runs the benchmark and prints its result. It fails if the run was interrupted, or if any
// request failed.
func runBench(cmd *cobra.Command, cfg bench.Config) error {
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	p := newProgress(cmd, "bench", int64(max(cfg.For/time.Second, 1)), "seconds")
	result, err := bench.Run(ctx, cfg, func(s bench.Second) {
		p.set(min(p.done+1, p.total), fmt.Sprintf("%d/s, %d errors, p50 %v, p99 %v", s.Succeeded, s.Errors, s.P50, s.P99))
	})
	p.close()
	if err != nil {
		return usageError("%w", err)
	}
	if err := printResult(cmd, newBenchResult(result)); err != nil {
		return err
	}

	succeeded := uint64(result.Gets.TotalCount() + result.Puts.TotalCount())
	failed := result.Gets.Errors + result.Puts.Errors
	switch {
	case ctx.Err() != nil:
		return &exitError{
			code: exitInterrupted,
			err:  fmt.Errorf("interrupted after %v of %v", result.Took.Round(time.Millisecond), cfg.For),
		}
	case succeeded == 0:
		return notMeasured(cfg, result)
	case failed > 0:
		return fmt.Errorf("%d of %d requests failed, and the latencies do not include them", failed, succeeded+failed)
	}
	return nil
}

// notMeasured returns the error of a run in which no request succeeded.
func notMeasured(cfg bench.Config, r *bench.Result) error {
	has := func(reason error) bool { return r.Gets.Reasons[reason.Error()]+r.Puts.Reasons[reason.Error()] > 0 }
	switch {
	case has(client.ErrNoNamespace):
		return notFound("there is no namespace %q; 'hearsay kv namespace create' creates one", cfg.Namespace)
	case has(node.ErrDown), has(node.ErrNoResponse), has(node.ErrConnectionLost):
		return noResponse("no response from %s\n%s", strings.Join(cfg.Nodes, ", "), findNodeAdvice(cfg.Nodes[0], client.ClientPort))
	}
	return errors.New("nothing was measured, because no request succeeded")
}

type benchResult struct {
	Took       float64          `json:"seconds"`
	Operations []benchOperation `json:"operations"`
}

// A benchOperation is the result for gets or for puts. Its latencies are in milliseconds.
type benchOperation struct {
	Name       string             `json:"name"`
	Answered   int64              `json:"answered"`
	NoKey      uint64             `json:"no_key,omitempty"`     // gets that found no key; included in Answered
	Downgraded uint64             `json:"downgraded,omitempty"` // puts that fell back to level local; included in Answered
	Errors     uint64             `json:"errors"`
	Latencies  map[string]float64 `json:"ms"` // empty if no request succeeded
	Reasons    map[string]uint64  `json:"reasons,omitempty"`
}

var benchPercentiles = []float64{50, 90, 99, 99.9, 100}

func newBenchResult(r *bench.Result) benchResult {
	result := benchResult{Took: r.Took.Seconds()}
	kinds := []struct {
		name              string
		noKey, downgraded uint64
		*bench.Latencies
	}{
		{name: "get", noKey: r.NoKey, Latencies: r.Gets},
		{name: "put", downgraded: r.Downgraded, Latencies: r.Puts},
	}
	for _, kind := range kinds {
		if kind.TotalCount() == 0 && kind.Errors == 0 {
			continue
		}
		o := benchOperation{
			Name:       kind.name,
			Answered:   kind.TotalCount(),
			NoKey:      kind.noKey,
			Downgraded: kind.downgraded,
			Errors:     kind.Errors,
			Reasons:    kind.Reasons,
			Latencies:  make(map[string]float64),
		}
		if o.Answered > 0 {
			for _, p := range benchPercentiles {
				o.Latencies[percentileName(p)] = milliseconds(kind.Percentile(p))
			}
		}
		result.Operations = append(result.Operations, o)
	}
	return result
}

func percentileName(p float64) string {
	if p == 100 {
		return "max"
	}
	return "p" + strings.ReplaceAll(fmt.Sprint(p), ".", "")
}

func (r benchResult) String() string {
	head := []any{"", "ANSWERED", "PER SECOND", "ERRORS"}
	for _, p := range benchPercentiles {
		head = append(head, strings.ToUpper(percentileName(p))+" ms")
	}
	rows := []string{row(head...)}
	notes := ""
	for _, o := range r.Operations {
		cells := []any{o.Name, o.Answered, fmt.Sprintf("%.0f", float64(o.Answered)/r.Took), o.Errors}
		for _, p := range benchPercentiles {
			cell := "-"
			if ms, measured := o.Latencies[percentileName(p)]; measured {
				cell = fmt.Sprintf("%.2f", ms)
			}
			cells = append(cells, cell)
		}
		rows = append(rows, row(cells...))

		if o.NoKey > 0 {
			notes += fmt.Sprintf("\n%s: %d of %d found no key; a first run with --puts 1 fills the namespace",
				o.Name, o.NoKey, o.Answered)
		}
		if o.Downgraded > 0 {
			notes += fmt.Sprintf("\n%s: %d of %d fell back to the level local, because their region did not confirm them",
				o.Name, o.Downgraded, o.Answered)
		}
		for _, reason := range slices.Sorted(maps.Keys(o.Reasons)) {
			notes += fmt.Sprintf("\n%s: %d times %s", o.Name, o.Reasons[reason], reason)
		}
	}
	return table(rows) + notes
}
