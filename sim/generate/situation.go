package generate

import (
	"cmp"
	"slices"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// A situation is a set of faults that are timed to hit one rule of the protocol in an otherwise
// healthy cluster. Independent random faults almost never line up that precisely. Adding more of
// them does not help, because the cluster is then rarely healthy enough for the rule to matter.

// situation returns the faults of the seed's situation, or nil if the seed has none. About one seed
// in five has one, if the run is long enough for the cluster to form first.
func (cfg *run) situation() []sim.Fault {
	eligible := cfg.For >= 2*faultInterval && !cfg.isMild()
	if !eligible || !sim.Happens(sim.Rand(cfg.Seed, "timed"), 200) {
		return nil
	}
	if sim.Happens(sim.Rand(cfg.Seed, "wrong clock"), 150) {
		return cfg.wrongClock()
	}
	if sim.Happens(sim.Rand(cfg.Seed, "partial partition"), 300) {
		return cfg.partialPartition()
	}
	// A late join matters most if the new node is alone in its region, because it can then
	// acknowledge writes without any other member.
	newcomer := cfg.Nodes - 1
	permille := 200
	for region := range cfg.Regions {
		if machines := cfg.Topology.Machines(region); len(machines) == 1 && machines[0] != 0 {
			newcomer = machines[0]
			permille = 700
		}
	}
	if sim.Happens(sim.Rand(cfg.Seed, "late join"), permille) {
		return cfg.lateJoin(newcomer)
	}
	return cfg.partitionedHolders()
}

// wrongClock sets the clock of one machine far ahead and later far back, or the other way round.
// The other machines are healthy and contradict that clock, so its machine has no excuse for
// letting values expire late, or for hiding them after the correction.
func (cfg *run) wrongClock() []sim.Fault {
	on := cfg.someMachines(sim.Rand(cfg.Seed, "wrong clock on"), 1)
	by := sim.Between(sim.Rand(cfg.Seed, "wrong clock by"), time.Minute, 24*time.Hour)
	if sim.Happens(sim.Rand(cfg.Seed, "wrong clock is behind"), 500) {
		by = -by
	}
	return []sim.Fault{
		{ID: situationID, Spec: fault.ClockStep{By: by}, At: cfg.For / 4, For: cfg.For / 4, On: on},
		{ID: situationID + 1, Spec: fault.ClockStep{By: -by}, At: cfg.For * 13 / 20, For: cfg.For / 4, On: on},
	}
}

// partialPartition cuts half or more of the links until the end of the run, which is several times
// the propagation bound. It spares a random spanning tree, so every write must still reach every
// node. In some seeds a leaf of that tree also crashes. See Alfatafta et al., "Toward a Generic
// Fault Tolerance Technique for Partial Network Partitioning", OSDI 2020.
func (cfg *run) partialPartition() []sim.Fault {
	plan := []sim.Fault{}
	add := func(f sim.Fault) {
		f.ID = situationID + uint64(len(plan))
		f.At = cfg.For / 5
		f.For = cfg.For - f.At
		plan = append(plan, f)
	}
	permille := sim.OneOf(sim.Rand(cfg.Seed, "broken links"), 500, 800, 1000)
	oneWay := sim.Happens(sim.Rand(cfg.Seed, "broken one way"), 300)

	// The machines join the tree in random order, each by a link to an earlier one.
	order := cfg.otherMachines(nil)
	position := func(machine int) uint64 { return sim.Rand(cfg.Seed, "tree order", uint64(machine)) }
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(position(a), position(b)) })
	for i := 1; i < len(order); i++ {
		parent := sim.OneOf(sim.Rand(cfg.Seed, "tree parent", uint64(i)), order[:i]...)
		var cut []int
		for _, other := range slices.Sorted(slices.Values(order[:i])) {
			if other != parent && sim.Happens(sim.Rand(cfg.Seed, "broken link", uint64(i), uint64(other)), permille) {
				cut = append(cut, other)
			}
		}
		switch machine := []int{order[i]}; {
		case len(cut) == 0:
		case oneWay:
			add(sim.Fault{Spec: fault.NetCut{}, From: machine, To: cut})
		default:
			add(sim.Fault{Spec: fault.NetPartition{}, Groups: [][]int{machine, cut}})
		}
	}
	if sim.Happens(sim.Rand(cfg.Seed, "leaf crashes"), 300) {
		add(sim.Fault{Spec: fault.ProcCrash{}, On: order[len(order)-1:]})
	}
	return plan
}

// lateJoin adds a node to the cluster while only the first machine can learn that it was admitted.
// The new node starts to write, and later both are partitioned from the other members, which still
// use the old epoch.
func (cfg *run) lateJoin(newcomer int) []sim.Fault {
	informed := []int{0, newcomer}
	joinAt := sim.Between(sim.Rand(cfg.Seed, "late join at"), cfg.For/4, cfg.For*2/5)
	cutAt := joinAt + sim.Between(sim.Rand(cfg.Seed, "late join cut"), cfg.For/5, cfg.For*2/5)
	end := cutAt + cfg.For/6
	return []sim.Fault{
		{ID: situationID, Spec: fault.MemberJoin{}, For: joinAt, On: []int{newcomer}},
		{
			ID:   situationID + 1,
			Spec: fault.NetEpochLoss{Probability: 1},
			At:   joinAt,
			For:  end - joinAt,
			From: cfg.otherMachines(nil),
			To:   cfg.otherMachines(informed),
		},
		{ID: situationID + 2, Spec: fault.NetIsolate{}, At: cutAt, For: end - cutAt, On: informed},
	}
}

const (
	// holderPartition is how long a lease holder is partitioned. It is longer than a lease.
	holderPartition = 1500 * time.Millisecond
	// holderDrift is how much the holder's clock loses, and the other clocks gain, in each second.
	// A grantor waits 5% longer than a lease lasts, and half of that margin is meant for differing
	// clock rates. These two drifts together use up nearly all of that half.
	holderDrift = 12 * time.Millisecond
)

// partitionedHolders partitions one lease holder in each faultInterval, while its clock is slow and
// the clocks of its grantors are fast. Half of the time the grantors also restart at once, so they
// forget a lease that the holder still uses.
func (cfg *run) partitionedHolders() []sim.Fault {
	var plan []sim.Fault
	for from := faultInterval; from+faultInterval <= cfg.For; from += faultInterval {
		id := situationID + uint64(len(plan))
		rand := func(what string) uint64 { return sim.Rand(cfg.Seed, what, uint64(from)) }
		holder := cfg.someMachines(rand("holder"), 1)
		others := cfg.otherMachines(holder)
		at := from + sim.Between(rand("holder cut at"), 0, faultInterval/4)
		plan = append(plan,
			sim.Fault{ID: id, Spec: fault.NetIsolate{}, At: at, For: holderPartition, On: holder},
			sim.Fault{ID: id + 1, Spec: fault.ClockDrift{Rate: fault.Gaining(-holderDrift)}, At: at, For: holderPartition, On: holder},
			sim.Fault{ID: id + 2, Spec: fault.ClockDrift{Rate: fault.Gaining(holderDrift)}, At: at, For: holderPartition, On: others},
		)
		if sim.Happens(rand("grantors restart"), 500) {
			down := sim.Between(rand("grantors down for"), time.Millisecond, 50*time.Millisecond)
			plan = append(plan, sim.Fault{
				ID:   id + 3,
				Spec: fault.ProcCrash{Abrupt: true},
				At:   at,
				For:  down,
				On:   cfg.possibleGrantors(holder[0]),
			})
		}
	}
	return plan
}

// possibleGrantors returns the other machines that may grant leases to holder. These are the rest
// of its region or, because a small region borrows a grantor from any other region, all other
// machines.
func (cfg *run) possibleGrantors(holder int) []int {
	region := cfg.Topology.Machines(cfg.Topology.Home[holder])
	if len(region) < 3 {
		return cfg.otherMachines([]int{holder})
	}
	return slices.DeleteFunc(region, func(m int) bool { return m == holder })
}
