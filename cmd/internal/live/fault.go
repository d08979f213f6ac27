package live

import (
	"context"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// inject sends a fault to all nodes, and each applies the part that concerns it.
func (c *Cluster) inject(ctx context.Context, f sim.Fault) error {
	named := f.Named(c.names())
	named.At, named.For = 0, max(f.For, time.Millisecond)
	if c.containers != nil {
		return c.containers.Inject(named)
	}
	return forAll(c.all, func(_ int, n Node) error {
		return n.admin().Inject(ctx, named)
	})
}

// inject begins a fault. For member.leave it also asks the nodes to drain. If a
// node refuses, inject records a sim.Denial, as the simulator does.
func (r *run) inject(ctx context.Context, f sim.Fault) error {
	if err := r.cluster.inject(ctx, f); err != nil || !fault.Is[fault.MemberLeave](f.Spec) {
		return err
	}
	for _, machine := range f.On {
		if _, err := r.cluster.Nodes[machine].admin().Drain(ctx, 0); err != nil {
			r.mu.Lock()
			r.result.Denials = append(r.result.Denials, sim.Denial{At: r.now(), Machines: []int{machine}, By: machine, Reason: err})
			r.mu.Unlock()
		}
	}
	return nil
}

func (c *Cluster) heal(ctx context.Context) error {
	if c.containers != nil {
		if err := c.containers.Heal(); err != nil {
			return err
		}
		return healStarting(ctx, c.all)
	}
	return forAll(c.all, func(_ int, n Node) error {
		return n.admin().Heal(ctx)
	})
}
