// Package daemon runs one node as a long-lived process, for 'hearsay node'. It also fits the cache
// and the Go runtime to the machine, for every command that runs nodes.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"hearsay/node/server"
)

const (
	// leaveWait bounds the time that a stopping node spends on finishing its pending writes and
	// telling its peers that it is shutting down.
	leaveWait = 10 * time.Second
	// readyPoll is how often a starting node is asked whether it is ready.
	readyPoll = 5 * time.Millisecond
	// A node that is not ready logs the reason after firstReport, and then after each
	// reportInterval.
	firstReport    = 15 * time.Second
	reportInterval = time.Minute
)

// Hooks tell the caller about the stages in the life of a node. They are called again after each
// restart.
type Hooks struct {
	// Uninitialized is called if the node starts without knowing a cluster.
	Uninitialized func(*server.Server)
	// Ready is called once the node accepts writes. An error stops the node.
	Ready func(*server.Server) error
	// Drained is called once the node has left its cluster after a drain. The node then stops,
	// unless the result is true. A nil hook stops it.
	Drained func() (stay bool)
}

// Run runs a node until ctx ends, the node is drained, or it fails. It restarts a node that has to
// rejoin its cluster.
func Run(ctx context.Context, cfg server.Config, hooks Hooks) error {
	TuneRuntime(1)
	limitMemory(cfg, builtWithCgo())
	for {
		err := runOnce(ctx, cfg, hooks)
		if !server.MustRejoin(err) {
			return err
		}
		if err := cfg.PrepareRejoin(err); err != nil {
			return err
		}
	}
}

// runOnce opens a node, and runs it until it stops.
func runOnce(ctx context.Context, cfg server.Config, hooks Hooks) error {
	n, err := server.Open(cfg)
	if err != nil {
		if cfg.Name != "" {
			return fmt.Errorf("node %s: %w", cfg.Name, err)
		}
		return err
	}
	if n.Status().ClusterID == "" {
		hooks.Uninitialized(n)
	}

	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var notifier sync.WaitGroup
	notifier.Go(func() { notifySystemd(ctx, n, cfg.Log) })
	served := make(chan error, 1)
	go func() {
		err := n.Serve(ctx)
		served <- err
		stop(err)
	}()
	go func() {
		select {
		case <-n.Drained():
			if hooks.Drained == nil || !hooks.Drained() {
				stop(errors.New("the node was drained, and has left its cluster"))
			}
		case <-ctx.Done():
		}
	}()

	var hookErr error
	if awaitReady(ctx, n, cfg.Log) {
		if hookErr = hooks.Ready(n); hookErr != nil {
			stop(hookErr)
		}
	}
	<-ctx.Done()

	cfg.Log.Info("stopping", zap.NamedError("reason", context.Cause(ctx)))
	err = <-served
	notifier.Wait()
	leaving, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	return errors.Join(hookErr, err, n.Leave(leaving))
}

// awaitReady reports whether n became ready before ctx ended. Meanwhile it logs what n is waiting
// for.
func awaitReady(ctx context.Context, n *server.Server, log *zap.Logger) bool {
	poll := time.Tick(readyPoll)
	report := time.After(firstReport)
	for reason := n.Ready(); reason != nil; reason = n.Ready() {
		select {
		case <-poll:
		case <-report:
			log.Warn("not ready yet", zap.NamedError("reason", reason))
			report = time.After(reportInterval)
		case <-ctx.Done():
			return false
		}
	}
	return true
}
