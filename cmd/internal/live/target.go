package live

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"hearsay/sim/scenario"
)

// The names of two targets. Any other name is that of a compose cluster or of a file with nodes.
const (
	Local = "local" // processes that each run starts on this machine
	Dev   = "dev"   // the nodes of a running 'hearsay dev'
)

// A Target says on which real nodes a scenario runs.
type Target struct {
	Name string
	// Nodes returns the addresses of the running nodes. The target Local does not need it.
	Nodes func(context.Context) ([]Node, error)
	// RealFaults injects faults into containers with nftables and Docker, instead of emulating them.
	RealFaults bool
	// Application is the user's command, or nil if only the scenario's clients send requests.
	Application *Application
	// Log receives warnings.
	Log io.Writer
}

// Run runs c on the target. If the run does not pass, its data is kept for inspection.
func (t *Target) Run(ctx context.Context, c *scenario.Case, progress func(time.Duration) error) (run *scenario.Run, err error) {
	if t.Application != nil {
		c.DropDefaultWorkload()
	}
	cluster, cleanUp, err := t.Open(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() {
		passed := err == nil && run != nil && run.Code() == scenario.Passed
		err = errors.Join(err, cleanUp(passed))
	}()
	cluster.Application = t.Application
	return c.RunOn(cluster, progress)
}

// Open starts the nodes of a scenario, or connects to running ones. The returned function
// cleans up, and keeps the data for inspection if the run has not passed.
func (t *Target) Open(ctx context.Context, c *scenario.Case) (*Cluster, func(passed bool) error, error) {
	if t.Name == Local {
		return t.start(ctx, c)
	}
	cluster, err := t.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err = cluster.Fit(c.Config.Complete().Topology); err == nil {
		err = cluster.AwaitReady(ctx)
	}
	if err != nil {
		return nil, nil, errors.Join(err, cluster.Close())
	}
	return cluster, func(passed bool) error {
		if err := cluster.Close(); err != nil || !passed {
			return err
		}
		if err := cluster.DeleteNamespaces(ctx); err != nil { // only warn, because the run's result does not depend on the cleanup
			fmt.Fprintf(t.Log, "warning: could not delete the namespace of this run: %v\n", err)
		}
		return nil
	}, nil
}

// connect connects to running nodes.
func (t *Target) connect(ctx context.Context) (*Cluster, error) {
	nodes, err := t.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	if Compose(t.Name) == nil {
		return Connect(ctx, nodes)
	}
	cluster, err := ConnectContainers(ctx, nodes, t.RealFaults, func(what string) {
		fmt.Fprintf(t.Log, "cleaning up after an earlier run: %s\n", what)
	})
	if err != nil && !t.RealFaults {
		return nil, fmt.Errorf("the cluster is not responding: %w; 'make cluster' starts one", err)
	}
	return cluster, err
}

// start implements Open for the target Local.
func (t *Target) start(ctx context.Context, c *scenario.Case) (*Cluster, func(passed bool) error, error) {
	dir, err := os.MkdirTemp("", "hearsay-chaos-")
	if err != nil {
		return nil, nil, err
	}
	cluster, err := Start(ctx, c.Config, dir)
	if err != nil {
		return nil, nil, err
	}
	return cluster, func(passed bool) error {
		err := cluster.Close()
		if (err == nil && passed) || ctx.Err() != nil {
			return errors.Join(err, os.RemoveAll(dir))
		}
		fmt.Fprintf(t.Log, "The data and logs of the nodes are in %s.\n", dir)
		return err
	}, nil
}
