package live

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"hearsay/node/chaos"
	"hearsay/node/fault"
	"hearsay/sim"
)

// emulated returns a fault of a scenario as real nodes emulate it, or why they
// cannot. A and b are the names of its machines.
func emulated(f sim.Fault, a, b []string) (fault.Fault, error) {
	p := fault.FromPermille(f.Permille)
	spec, ok := map[sim.FaultKind]fault.Spec{
		sim.Crash: fault.ProcCrash{}, sim.Pause: fault.ProcPause{}, sim.Wipe: fault.ProcWipe{}, sim.InitAgain: fault.ProcWipe{Init: true}, sim.Leave: fault.MemberLeave{},
		sim.StalledDisk: fault.DiskStall{}, sim.FailedSync: fault.DiskFsyncFail{}, sim.FullDisk: fault.DiskFull{}, sim.SlowDisk: fault.DiskSlow{By: f.Amount},
		sim.CutOneWay: fault.NetCut{}, sim.CutRegion: fault.NetIsolate{}, sim.Clog: fault.NetClog{}, sim.HalfOpen: fault.NetHalfOpen{},
		sim.Loss: fault.NetLoss{Probability: p}, sim.Delay: fault.NetDelay{By: f.Amount, Jitter: p},
		sim.Duplicate: fault.NetDup{}, sim.Reorder: fault.NetReorder{}, sim.Corrupt: fault.NetCorrupt{},
		sim.ClockStep: fault.ClockStep{By: f.Amount}, sim.ClockJump: fault.ClockStep{By: f.Amount}, sim.Drift: fault.ClockDrift{Rate: fault.Gaining(f.Amount)},
	}[f.Kind]
	if !ok {
		return fault.Fault{}, fmt.Errorf("%v: real nodes cannot emulate it", f.Kind)
	}
	named := fault.Fault{ID: fmt.Sprintf("%x", f.ID), For: max(f.For, time.Millisecond), On: a, Spec: spec}
	if len(b) > 0 {
		named.On, named.From, named.To = nil, a, b
	}
	return named, chaos.Supports(spec)
}

// CheckFaults returns the first error of supports about the faults of cfg, as real nodes emulate them.
func CheckFaults(cfg sim.Config, supports func(fault.Fault) error) error {
	for _, f := range cfg.Faults {
		named, err := emulated(f, nil, nil)
		if err == nil {
			err = supports(named)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// begin begins a fault. All nodes learn of it, and each applies what concerns it.
func (c *Cluster) begin(ctx context.Context, f sim.Fault) error {
	named, err := emulated(f, c.names(f.A), c.names(f.B))
	if err != nil {
		return err
	}
	return forAll(c.all, func(_ int, n Node) error {
		return call(ctx, http.MethodPost, n.Admin+chaos.Path, named, &struct{}{})
	})
}

// strike begins a fault. A node may refuse to leave, as in the simulator.
func (r *run) strike(ctx context.Context, f sim.Fault) error {
	if err := r.cluster.begin(ctx, f); err != nil || f.Kind != sim.Leave {
		return err
	}
	for _, machine := range f.A {
		if err := call(ctx, http.MethodPost, r.cluster.Nodes[machine].Admin+"/admin/v1/drain", nil, &struct{}{}); err != nil {
			r.mu.Lock()
			r.result.Denials = append(r.result.Denials, sim.Denial{At: r.now(), Machines: []int{machine}, By: machine, Reason: err})
			r.mu.Unlock()
		}
	}
	return nil
}

func (c *Cluster) heal(ctx context.Context) error {
	return forAll(c.all, func(_ int, n Node) error {
		return call(ctx, http.MethodDelete, n.Admin+chaos.Path, nil, &struct{}{})
	})
}
