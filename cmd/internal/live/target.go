package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/cmd/internal/containers"
	"hearsay/node/client"
	"hearsay/sim/scenario"
)

// The names of two targets. Any other name is that of a file with nodes.
const (
	Local = "local" // processes that each run starts on this machine
	Dev   = "dev"   // the nodes behind the gateway of 'hearsay dev' or 'hearsay console'
)

// A Target says on which real nodes a scenario runs.
type Target struct {
	Name string
	// Gateway is set for the target Dev, and Nodes for a file.
	Gateway *client.Admin
	Nodes   []Node
	// RealFaults injects faults into containers with nftables and Docker, instead of emulating
	// them.
	RealFaults bool
	// Application is the user's command, or nil if only the scenario's clients send requests.
	Application *Application
	// Log receives warnings.
	Log io.Writer

	disturbance atomic.Pointer[string] // of the current run, for Phase
	players     []Node
}

// Players returns the nodes of the current run, by machine. Only the progress function of Run may
// call it.
func (t *Target) Players() []Node { return t.players }

// Run runs c on the target. If the run fails by itself, its data is kept for inspection. progress
// must fail once ctx has ended. If that happens after the warmup, Run returns what it has observed
// so far, as an interrupted run.
func (t *Target) Run(ctx context.Context, c *scenario.Case, progress func(time.Duration) error) (run *scenario.Run, err error) {
	t.disturbance.Store(nil)
	cluster, cleanUp, err := t.Open(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() {
		passed := err == nil && run != nil && (run.Code() == scenario.Passed || run.IsVacuous())
		err = errors.Join(err, cleanUp(passed))
		for _, ns := range cluster.namespaces {
			t.nameKept(ns, run)
		}
	}()
	t.players = cluster.Nodes
	cluster.scenarioName = c.Name
	cluster.Application = t.Application
	cluster.onDisturbance = func(reason string) { t.disturbance.Store(&reason) }
	cluster.interrupt = ctx.Done()
	return c.RunOn(cluster, progress)
}

// nameKept tells the user of a namespace that is left on a running cluster. run is nil if it has no
// result.
func (t *Target) nameKept(ns runNamespace, run *scenario.Run) {
	switch {
	case t.Name == Local:
	case run == nil:
		fmt.Fprintf(t.Log, "The keys of this run are in the namespace %s.\n", ns.title)
	default: // first, because a summary has only the first few notes
		run.Notes = slices.Insert(run.Notes, 0, "the run has left its keys in the namespace "+ns.title)
	}
}

// Open starts the nodes of a scenario, or connects to running ones, whose settings c then inherits.
// The returned function cleans up. It keeps the data for inspection, unless the run has passed or
// was interrupted.
func (t *Target) Open(ctx context.Context, c *scenario.Case) (*Cluster, func(passed bool) error, error) {
	if t.Name == Local {
		return t.start(ctx, c)
	}
	cluster, err := t.connect(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	return cluster, func(passed bool) error {
		if err := cluster.Close(); err != nil || (!passed && ctx.Err() == nil) {
			return err
		}
		// A warning is enough, because the run's result does not depend on the cleanup.
		if err := cluster.DeleteNamespaces(context.WithoutCancel(ctx)); err != nil {
			fmt.Fprintf(t.Log, "warning: could not delete the namespace of this run: %v\n", err)
		}
		return nil
	}, nil
}

// connect connects to running nodes, fits them to c, and waits until they are ready.
func (t *Target) connect(ctx context.Context, c *scenario.Case) (cluster *Cluster, err error) {
	survey := t.Survey(ctx)
	var injector *containers.Injector
	if survey.containers {
		if injector, err = t.claimContainers(ctx, survey.nodes); err != nil {
			return nil, err
		}
		defer func() {
			if err != nil && injector != nil {
				err = errors.Join(err, injector.Close())
			}
		}()
		survey = t.Survey(ctx) // some containers may have just been started
	}

	support, roles := survey.adapt(c)
	if err := cmp.Or(survey.err, support.Err()); err != nil {
		return nil, err
	}
	if roles != "" {
		fmt.Fprintln(t.Log, roles)
	}
	cluster = survey.cluster
	cluster.notes = support.Differs
	if injector != nil {
		cluster.stop = injector.Close
	}
	if t.RealFaults {
		cluster.containers = injector
	}
	return cluster, cluster.AwaitReady(ctx)
}

// start implements Open for the target Local.
func (t *Target) start(ctx context.Context, c *scenario.Case) (*Cluster, func(passed bool) error, error) {
	support, _ := t.Survey(ctx).adapt(c)
	if err := support.Err(); err != nil {
		return nil, nil, err
	}
	dir, err := os.MkdirTemp("", "hearsay-chaos-")
	if err != nil {
		return nil, nil, err
	}
	cluster, err := Start(ctx, c.Config, dir)
	if err != nil && ctx.Err() != nil {
		return nil, nil, errors.Join(context.Cause(ctx), os.RemoveAll(dir))
	}
	if err != nil {
		return nil, nil, err
	}
	cluster.notes = support.Differs
	return cluster, func(passed bool) error {
		err := cluster.Close()
		if (err == nil && passed) || ctx.Err() != nil {
			return errors.Join(err, os.RemoveAll(dir))
		}
		fmt.Fprintf(t.Log, "The data and logs of the nodes are in %s.\n", dir)
		return err
	}, nil
}
