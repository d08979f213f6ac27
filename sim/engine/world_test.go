package engine

import (
	"hearsay/sim"
	"hearsay/sim/invariant"
)

// newWorld returns a world in which every guarantee is checked.
func newWorld(cfg sim.Config) *World { return New(cfg, invariant.All(), sim.Hooks{}) }

func newWorldWith(cfg sim.Config, hooks sim.Hooks) *World { return New(cfg, invariant.All(), hooks) }

func runWith(cfg sim.Config, hooks sim.Hooks) *sim.Result { return newWorldWith(cfg, hooks).Run() }

// run runs cfg to its end.
func run(cfg sim.Config) *sim.Result { return Run(cfg, invariant.All()) }

// always returns a distribution whose only outcome is v.
func always(v int64) sim.Distribution {
	return sim.Distribution{{Below: 0, Value: v}, {Below: sim.Certain, Value: v}}
}

// newDefaultNetwork returns the network that machines have by default.
func newDefaultNetwork(regions int) *sim.Network {
	return sim.Config{Nodes: max(regions, sim.MinNodes), Regions: regions}.Complete().Network
}
