// Package sim defines the configuration and result types of the deterministic simulator.
//
// A run is a whole cluster in one goroutine, under virtual time. The nodes are the real code, and
// their machines, disks, clocks, network, clients and faults are simulated from a seed. A seed
// gives exactly the same run on every platform, so any failure can be reproduced:
//
//	result := engine.Run(generate.Random(sim.Config{Seed: 7}), invariant.All())
//
// A machine is a simulated computer with a disk and clocks. It runs one node at a time, and a new
// node after it has lost its disk. A draw is a random number from [Rand]. Noise is the set of small
// disturbances that exist only to find bugs; see [Config.Noise].
//
// Package engine runs a [Config], and package invariant checks the run. They do not import each
// other, and communicate through [Observer]. engine/DESIGN.md says how faithful the simulation is.
package sim
