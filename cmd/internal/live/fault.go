package live

import (
	"context"
	"errors"
	"time"

	"hearsay/cmd/internal/containers"
	"hearsay/node/fault"
	"hearsay/sim"
)

// backgroundFaults returns the faults that give real nodes the clock offsets and the packet loss
// that the simulator has during the whole run.
func backgroundFaults(cfg sim.Config, lasts time.Duration) (all []sim.Fault) {
	for machine := range cfg.Nodes {
		if offset := cfg.ClockOffset(machine); offset != 0 {
			all = append(all, sim.Fault{Spec: fault.ClockStep{By: offset}, For: lasts, On: []int{machine}})
		}
	}
	if cfg.Network.Loss == 0 || cfg.Regions == 1 {
		return all
	}

	// Each region loses what it sends. Faults with On would affect every link twice, once for each
	// end.
	loss := cfg.Network.NetLoss()
	for region := range cfg.Regions {
		f := sim.Fault{Spec: loss, For: lasts, From: cfg.Topology.Machines(region)}
		for machine, home := range cfg.Topology.Home {
			if home != region {
				f.To = append(f.To, machine)
			}
		}
		all = append(all, f)
	}
	return all
}

// faultPorts returns the nodes that must be told of each fault.
func (c *Cluster) faultPorts() []Node {
	if c.sharesFaults {
		return c.Nodes[:1]
	}
	return c.Nodes
}

// send gives a fault to Docker and the kernel if it is real. Otherwise it sends the fault to all
// nodes, and each applies the part that concerns it.
func (r *run) send(ctx context.Context, f sim.Fault) error {
	c := r.cluster
	named := f.Named(c.names())
	named.At = 0
	named.For = max(f.For, time.Millisecond)
	if c.containers != nil {
		if fault.Is[fault.ProcCrash](f.Spec) || fault.Is[fault.ProcPause](f.Spec) {
			r.audit.excuse(named.On, named.For)
		}
		if err := c.containers.Inject(named); err != nil || containers.Mechanism(f.Spec) != "" {
			return err
		}
	}

	named.ID = r.audit.newID()
	sent := time.Now()
	err := forAll(c.faultPorts(), func(_ int, n Node) error {
		return r.audit.unlessDown(ctx, n, n.admin().Inject(ctx, named))
	})
	r.audit.expect(named, sent.Add(named.For))
	return err
}

// inject begins a fault. For member.leave it also asks the nodes to drain. If a node refuses,
// inject records a sim.Denial, as the simulator does.
func (r *run) inject(ctx context.Context, f sim.Fault) error {
	r.saveArrivals(ctx, f.On)
	if err := r.send(ctx, f); err != nil || !fault.Is[fault.MemberLeave](f.Spec) {
		return err
	}
	for _, machine := range f.On {
		if _, err := r.cluster.Nodes[machine].admin().Drain(ctx, 0); err != nil {
			r.mu.Lock()
			denial := sim.Denial{At: r.now(), Fault: &f, Machines: []int{machine}, By: machine, Reason: err}
			r.result.Denials = append(r.result.Denials, denial)
			r.mu.Unlock()
		}
	}
	return nil
}

// heal ends the faults of this run. It leaves other faults alone, because they may belong to
// another run.
func (r *run) heal(ctx context.Context) error {
	c := r.cluster
	r.audit.expectNone()
	err := forAll(c.faultPorts(), func(_ int, n Node) error {
		list, err := n.faults(ctx)
		var own []string
		for _, f := range list.Faults {
			if r.audit.isOwn(f) {
				own = append(own, f.ID)
			}
		}
		if own != nil {
			err = n.admin().Heal(ctx, own...)
		}
		return r.audit.unlessDown(ctx, n, err)
	})
	if c.containers == nil {
		return err
	}
	return errors.Join(err, c.containers.Heal())
}
