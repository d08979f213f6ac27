// Package operate implements the operator's procedures that take more than one request: querying
// all nodes, creating and recovering a cluster, removing nodes, and saving backups. It is the logic
// behind 'hearsay cluster' and parts of 'hearsay kv', and it prints nothing.
package operate

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"hearsay/node/client"
)

// Ports are clients for admin ports. A single port may also be the gateway of 'hearsay dev', which
// stands for all its nodes. There is always at least one.
type Ports []*client.Admin

// First returns a client for the first port.
func (p Ports) First() *client.Admin { return p[0] }

// expand replaces the gateway of 'hearsay dev' by the admin ports of its nodes.
func (p Ports) expand(ctx context.Context) Ports {
	if len(p) > 1 {
		return p
	}
	e, err := p.First().Endpoints(ctx)
	if err != nil {
		return p // either it is not a gateway, or it is down and the next request will say so
	}
	var all Ports
	for _, r := range e.Regions {
		for _, n := range r.Nodes {
			admin := *p[0]
			admin.URL += client.NodesPath + n.ID
			all = append(all, &admin)
		}
	}
	return all
}

// ForEach calls f for all ports concurrently, and returns the error of each.
func (p Ports) ForEach(f func(i int, admin *client.Admin) error) []error {
	errs := make([]error, len(p))
	var calls sync.WaitGroup
	for i, admin := range p {
		calls.Go(func() { errs[i] = f(i, admin) })
	}
	calls.Wait()
	return errs
}

// AskAll sends a query to all nodes concurrently. It returns the results of those that responded,
// in the order of p, and the errors of the others. It fails only if no node responds.
func (p Ports) AskAll[T any](
	ctx context.Context,
	query func(*client.Admin, context.Context) (T, error),
) (results []T, skipped []error, err error) {
	p = p.expand(ctx)
	all := make([]T, len(p))
	errs := p.ForEach(func(i int, admin *client.Admin) (err error) {
		all[i], err = query(admin, ctx)
		return err
	})
	for i, err := range errs {
		if err != nil {
			skipped = append(skipped, err)
		} else {
			results = append(results, all[i])
		}
	}
	if results == nil {
		return nil, nil, skipped[0]
	}
	return results, skipped, nil
}

// Ready returns nil if all nodes accept writes and belong to the same cluster. It asks them
// concurrently, so that a node that was ready earlier and has failed since does not count.
func Ready(ctx context.Context, ports Ports) error {
	ports = ports.expand(ctx)
	ids := make([]string, len(ports))
	errs := ports.ForEach(func(i int, admin *client.Admin) (err error) {
		ids[i], err = admin.Ready(ctx)
		return err
	})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for i, id := range ids {
		if id != ids[0] {
			return fmt.Errorf("%s and %s belong to different clusters (ids %s and %s); see 'hearsay cluster status'",
				ports[0].URL, ports[i].URL, ids[0], id)
		}
	}
	return nil
}

// Probe returns nil if all nodes accept writes. Unlike Ready, it takes monitor ports and needs no
// token.
func Probe(ctx context.Context, monitors Ports) error {
	return errors.Join(monitors.ForEach(func(_ int, monitor *client.Admin) error { return monitor.Probe(ctx) })...)
}

// ErrInterrupted means that the context of a Retry ended.
var ErrInterrupted = errors.New("interrupted; it is safe to repeat the command")

// retryPause is the pause between two attempts.
const retryPause = 200 * time.Millisecond

// A Retry repeats an attempt until it succeeds.
type Retry struct {
	// Wait is the time after which no further attempt starts. If it is 0, there is a single
	// attempt.
	Wait time.Duration
	// Progress, if it is not nil, is called with the error of each attempt that is repeated.
	Progress func(error)
}

// Do returns the result of the last attempt, or ErrInterrupted if ctx ends.
func (r Retry) Do(ctx context.Context, attempt func() error) error {
	end := time.Now().Add(r.Wait)
	for {
		err := attempt()
		if err != nil && ctx.Err() != nil {
			return ErrInterrupted
		}
		if err == nil || !time.Now().Before(end) {
			return err
		}
		if r.Progress != nil {
			r.Progress(err)
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
		}
	}
}
