package live

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"hearsay/node/chaos"
	"hearsay/sim"
)

// plainFaults are the faults of nodes that have no amount.
var plainFaults = map[sim.FaultKind]chaos.Kind{
	sim.Crash: chaos.Kill, sim.Pause: chaos.Pause, sim.Wipe: chaos.Wipe, sim.InitAgain: chaos.Wipe, sim.Leave: chaos.Leave,
	sim.StalledDisk: chaos.StalledDisk, sim.FailedSync: chaos.FailedSync, sim.FullDisk: chaos.FullDisk,
}

// emulated returns a fault of a scenario as real nodes emulate it, or why they
// cannot. A and b are the names of its machines.
func emulated(f sim.Fault, a, b []string) ([]chaos.Fault, error) {
	one := chaos.Fault{ID: fmt.Sprintf("%x", f.ID), For: chaos.Duration(max(f.For, time.Millisecond)), On: a}
	path := one
	path.On, path.From, path.To = nil, a, b
	switch f.Kind {
	case sim.CutOneWay:
		path.Do = chaos.Cut
		return []chaos.Fault{path}, nil
	case sim.CutRegion:
		path.Do = chaos.Cut
		return bothWays(path), nil
	case sim.Clog, sim.HalfOpen: // TCP sends what is lost again, so each is a cut
		path.Do = chaos.Cut
		return acrossBorder(path), nil
	case sim.Loss:
		path.Do, path.Share = chaos.Loss, float64(f.Permille)/1000
		return acrossBorder(path), nil
	case sim.Delay:
		path.Do, path.By = chaos.Delay, chaos.Duration(f.Amount)
		path.Jitter = chaos.Duration(f.Amount / 1000 * time.Duration(f.Permille))
		return acrossBorder(path), nil
	case sim.ClockStep, sim.ClockJump:
		one.Do, one.By = chaos.Step, chaos.Duration(f.Amount)
	case sim.Drift:
		one.Do, one.PPM = chaos.Drift, f.Amount.Microseconds()
	case sim.SlowDisk:
		one.Do, one.By = chaos.SlowDisk, chaos.Duration(f.Amount)
	case sim.Duplicate, sim.Reorder, sim.Corrupt:
		return nil, fmt.Errorf("%v: real nodes use TCP, which hides it", f.Kind)
	default:
		var known bool
		if one.Do, known = plainFaults[f.Kind]; !known {
			return nil, fmt.Errorf("%v: real nodes cannot emulate it", f.Kind)
		}
	}
	return []chaos.Fault{one}, nil
}

// CheckFaults returns the first error of supports about the faults of cfg, as real nodes emulate them.
func CheckFaults(cfg sim.Config, supports func(chaos.Fault) error) error {
	for _, f := range cfg.Faults {
		faults, err := emulated(f, nil, nil)
		if err == nil {
			err = supports(faults[0]) // all are of one kind
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// bothWays adds the opposite direction.
func bothWays(f chaos.Fault) []chaos.Fault {
	back := f
	back.ID, back.From, back.To = f.ID+"-back", f.To, f.From
	return []chaos.Fault{f, back}
}

// acrossBorder is what sim.Fault.AffectsLink says: a fault that names one side
// strikes both directions.
func acrossBorder(f chaos.Fault) []chaos.Fault {
	if len(f.From) > 0 && len(f.To) == 0 {
		return bothWays(f)
	}
	return []chaos.Fault{f}
}

// begin begins a fault. All nodes learn of it, and each applies what concerns it.
func (c *Cluster) begin(ctx context.Context, f sim.Fault) error {
	faults, err := emulated(f, c.names(f.A), c.names(f.B))
	if err != nil {
		return err
	}
	return forAll(c.all, func(_ int, n Node) error {
		for _, f := range faults {
			if err := call(ctx, http.MethodPost, n.Admin+chaos.Path, f, &struct{}{}); err != nil {
				return err
			}
		}
		return nil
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
