// Command benchreport is the program behind `make bench-report`. It measures hearsay, and compares
// it with a bare net/http handler and with Redis, NATS and etcd. It prints one table, and draws how
// the costs grow with the number of keys, writers and nodes.
//
// The speed of a shared machine drifts, so the sides of a comparison take turns, and a ratio is the
// median of the ratios within each round. Start at the list of experiments below.
//
// The command is a module of its own, which keeps the other stores out of hearsay's dependencies.
// It uses hearsay only through its command line and HTTP. It needs Linux, with wrk, redis-server,
// nats-server and etcd in PATH. The experiment with regions also needs root and ip.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// experiments has the measurements by name. Each is in the file of that name.
var experiments = map[string]func(*bench, context.Context) error{
	"regions":    (*bench).regions,
	"reads":      (*bench).reads,
	"writes":     (*bench).writes,
	"throughput": (*bench).throughput,
	"join":       (*bench).join,
	"visibility": (*bench).visibility,
	"idle":       (*bench).idle,
	"simulator":  (*bench).simulator,
}

// The simulator comes first, while this process is small. Linux counts the memory of a parent
// toward the peak of its children.
const allExperiments = "simulator,regions,reads,writes,throughput,join,visibility,idle"

// A build is a directory with the programs to measure: hearsay, and engine.test, which is the test
// binary of sim/engine.
type build string

func (b build) program(name string) string { return filepath.Join(string(b), name) }

// A bench runs experiments and collects their results.
type bench struct {
	build   build
	rounds  int
	results []result

	// The settings of the experiment throughput.
	earlier build // a further contender, unless it is empty
	sizes   []int
	keys    int
}

func main() {
	log.SetFlags(log.Ltime)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "benchreport:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	programs := flag.String("build", "", "`directory` with the hearsay and engine.test to measure")
	out := flag.String("out", "", "`directory` for the table, the plots and the values of every run")
	only := flag.String("only", allExperiments, "the experiments to run, separated by commas")
	rounds := flag.Int("rounds", 7, "how often each side of a comparison runs")
	earlier := flag.String("earlier", "", "absolute `directory` with another hearsay, with which throughput also compares")
	nodes := flag.Int("nodes", 0, "the size of the clusters of throughput (default 1, 3 and 9)")
	keys := flag.Int("keys", 100_000, "the number of keys that throughput stores and overwrites")
	flag.Parse()
	switch {
	case *programs == "" || *out == "" || flag.NArg() > 0:
		return errors.New("want -build and -out, and no arguments; 'make bench-report' prepares them")
	case *rounds < 1:
		return fmt.Errorf("-rounds is %d, want at least 1", *rounds)
	case *nodes < 0:
		return fmt.Errorf("-nodes is %d, want at least 1", *nodes)
	case *keys < 1:
		return fmt.Errorf("-keys is %d, want at least 1", *keys)
	}
	if _, err := os.Stat(build(*earlier).program("hearsay")); *earlier != "" && err != nil {
		return fmt.Errorf("-earlier: %w", err)
	}
	names := strings.Split(*only, ",")
	if i := slices.IndexFunc(names, func(name string) bool { return experiments[name] == nil }); i >= 0 {
		return fmt.Errorf("there is no experiment %q; -only takes any of %s", names[i], allExperiments)
	}
	if err := os.MkdirAll(*out, 0o755); err != nil {
		return err
	}

	b := &bench{build: build(*programs), rounds: *rounds, earlier: build(*earlier), sizes: []int{1, 3, 9}, keys: *keys}
	if *nodes > 0 {
		b.sizes = []int{*nodes}
	}
	var failure error
	for _, name := range names {
		if err := experiments[name](b, ctx); err != nil {
			failure = fmt.Errorf("%s: %w", name, err)
			break
		}
	}
	if ctx.Err() != nil {
		failure = errors.New("interrupted")
	}
	if len(b.results) == 0 {
		return failure
	}
	// Measuring takes minutes, so the finished comparisons are kept after a failure.
	fmt.Print(table(b.results))
	return errors.Join(failure, save(*out, b.results))
}
