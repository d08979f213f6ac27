// Package engine runs a simulated cluster: machines with disks and clocks, the network between
// them, clients and faults. It does not check the guarantees itself, but reports everything that
// happens to a sim.Observer.
//
// A machine is one simulated computer, which runs one node at a time. It processes a batch of
// inputs in a step, which is open from the call of Node.Prepare until the disk has committed it.
//
// To read the code, start at [World.Step], which routes each event to one of the parts that [New]
// lists. Steps begin in machine_step.go and end in steps.go, their messages go through the network
// (transport.go), and inject.go maps each fault to its effects. DESIGN.md shows how the parts
// depend on each other, and says how faithful the simulation is.
package engine

import (
	"fmt"
	"slices"

	"hearsay/sim"
)

// Run simulates cfg without hooks; see [New] and [World.Run].
func Run(cfg sim.Config, observer sim.Observer) *sim.Result {
	return New(cfg, observer, sim.Hooks{}).Run()
}

// Run takes steps until the run ends or the observer reports a violation. If a node panics, Run
// adds the time and the seed to the panic.
func (w *World) Run() *sim.Result { return w.RunUntil(nil) }

// stopInterval is the number of events between two calls of the stop function of RunUntil.
const stopInterval = 1 << 14

// RunUntil is like Run, but calls stop periodically, and returns nil as soon as it reports true.
// stop may be nil.
func (w *World) RunUntil(stop func() bool) *sim.Result {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case error:
			panic(fmt.Errorf("%w\nat %v of seed %d", p, w.now, w.cfg.Seed))
		default:
			panic(fmt.Sprintf("%v\nat %v of seed %d", p, w.now, w.cfg.Seed))
		}
	}()
	for n := 0; w.Step(); n++ {
		if stop != nil && n%stopInterval == 0 && stop() {
			return nil
		}
	}
	return w.Result()
}

// ListOperations runs cfg and returns the sorted IDs of all operations that became due. If the run
// panics, it returns those up to that point. It replaces hooks.Trace.
func ListOperations(cfg sim.Config, observer sim.Observer, hooks sim.Hooks) []sim.OperationID {
	var all []sim.OperationID
	nodes := cfg.Complete().Nodes
	hooks.Trace = func(s sim.Step) {
		switch s.Kind {
		case sim.ClientRequest:
			all = append(all, sim.OperationID{Client: s.Machine, Ordinal: s.ID})
		case sim.SessionRequest:
			all = append(all, sim.OperationID{Client: nodes + s.Other, Ordinal: s.ID})
		}
	}
	func() {
		defer func() { _ = recover() }()
		w := New(cfg, observer, hooks)
		defer w.Close()
		w.Run()
	}()
	slices.SortFunc(all, sim.OperationID.Compare)
	return slices.Compact(all)
}
