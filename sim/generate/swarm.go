package generate

import (
	"cmp"
	"slices"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// faultInterval is the period in which a seed draws at most one fault of each class. A class is an
// element of FaultClasses.
const faultInterval = 4 * time.Second

// The first IDs of the faults that a seed draws in groups. Independent faults have smaller IDs,
// which consist of their class and their faultInterval.
const (
	situationID = 1 << 59
	mildID      = 1 << 61
	combinedID  = 1 << 62
)

// minNodesForForget is the smallest cluster that survives a lost disk while it removes a running
// node, because one of two remaining members is not a majority.
const minNodesForForget = 4

// FaultClasses returns the classes of faults from which [Random] draws, without their random
// parameters. The random choices for a class are derived from its index, so a new class must be
// added at the end.
func FaultClasses() []fault.Spec {
	return []fault.Spec{
		fault.ProcCrash{}, fault.ProcPause{}, fault.NetCut{}, fault.NetIsolate{}, fault.NetDrop{}, fault.NetDup{},
		fault.NetReorder{}, fault.ClockNudge{}, fault.ClockStep{}, fault.MemberSuspect{}, fault.ProcWipe{}, fault.MemberForget{},
		fault.DiskFull{}, fault.DiskFsyncFail{}, fault.DiskSlow{}, fault.NetDelay{}, fault.NetClog{}, fault.NetHalfOpen{},
		fault.NetCorrupt{}, fault.ProcSlow{}, fault.DiskStall{}, fault.ClockDrift{}, fault.MemberJoin{}, fault.MemberLeave{},
		fault.ProcSuspend{}, fault.ProcRestore{}, fault.ProcClone{}, fault.ProcWipe{Init: true}, fault.ProcCrashOnVote{},
		fault.ProcCrashOnSnapshot{}, fault.NetLeaseLoss{}, fault.NetSnapshotLoss{}, fault.ClusterRestoreBackup{},
		fault.MemberInterruptDrain{}, fault.NetEpochLoss{}, fault.ClusterInit{}, fault.ProcStop{},
	}
}

// drawFaults draws the faults of cfg.Seed. All of them end within cfg.For. cfg must be complete.
func (cfg *run) drawFaults() []sim.Fault {
	if cfg.splitsRegion() {
		return cfg.regionSplit()
	}
	if plan := cfg.situation(); plan != nil {
		return plan
	}
	var plan []sim.Fault
	for class, spec := range FaultClasses() {
		if cfg.omits(class, spec) {
			continue
		}
		for i := range int(cfg.For / faultInterval) {
			id := uint64(class)<<32 | uint64(i)
			if i > 0 && (fault.Is[fault.MemberJoin](spec) || fault.Is[fault.ClusterInit](spec)) {
				break // these happen once, at the start
			}
			if sim.Happens(sim.Rand(cfg.Seed, "fault strikes", id), 700) {
				plan = append(plan, cfg.randomFault(spec, id, time.Duration(i)*faultInterval))
			}
		}
	}
	if cfg.isMild() {
		plan = append(plan, cfg.mildFaults()...)
	} else {
		plan = append(plan, cfg.combinedFaults()...)
	}
	slices.SortStableFunc(plan, func(a, b sim.Fault) int { return cmp.Compare(a.At, b.At) })
	return plan
}

// omits reports whether the seed draws no independent faults of a class. Most seeds omit each class
// with a probability of one half, because some bugs only show when certain faults are absent (Groce
// et al., "Swarm Testing", ISSTA 2012).
func (cfg *run) omits(class int, spec fault.Spec) bool {
	var never bool
	switch spec.(type) {
	case fault.MemberForget:
		never = cfg.Nodes < minNodesForForget
	case fault.ProcClone:
		never = cfg.Nodes < sim.MinNodesForCopy
	case fault.MemberJoin:
		never = cfg.isMild() // mildFaults draws it
	case fault.NetLeaseLoss, fault.NetSnapshotLoss, fault.NetEpochLoss:
		never = true // mildFaults and lateJoin draw them
	}
	permille := 500
	if cfg.isMild() {
		permille = 950
	}
	return never || sim.Happens(sim.Rand(cfg.Seed, "swarm", uint64(class)), permille)
}

// isMild reports whether the seed draws only a few faults. Other seeds draw about 50 faults in 20s.
// Their nodes rarely keep a lease or collect garbage for long, and some bugs only appear when nodes
// do.
func (cfg *run) isMild() bool {
	return sim.Happens(sim.Rand(cfg.Seed, "mild"), 200)
}

// mildFaults disturbs one part of an otherwise healthy cluster: either its leases or the snapshots
// of new members.
func (cfg *run) mildFaults() []sim.Fault {
	p := fault.FromPermille(300 + int(sim.Below(sim.Rand(cfg.Seed, "mild loss"), 400)))
	loss := sim.Fault{ID: mildID, Spec: fault.NetLeaseLoss{Probability: p}, At: cfg.For / 5, For: cfg.For * 4 / 5}
	if cfg.GCMinAge > ShortGCAge { // the logs stay complete, so snapshots matter little
		return []sim.Fault{loss}
	}
	loss.Spec = fault.NetSnapshotLoss{Probability: p}
	// Delay the messages of one member, so that the other members' stable timestamps are still
	// advancing after a new node has been admitted.
	late := []int{1}
	delay := fault.NetDelay{By: sim.Between(sim.Rand(cfg.Seed, "mild delay"), 500*time.Millisecond, 1500*time.Millisecond)}
	plan := []sim.Fault{
		loss,
		{ID: mildID + 1, Spec: delay, At: loss.At, For: loss.For, From: late, To: cfg.otherMachines(late)},
	}
	// The last three machines join later, if enough remain to form the cluster.
	joinAt := sim.Between(sim.Rand(cfg.Seed, "mild join"), cfg.For/3, cfg.For*2/3)
	for i := max(sim.MinNodes, cfg.Nodes-3); i < cfg.Nodes; i++ {
		plan = append(plan, sim.Fault{ID: mildID + uint64(i), Spec: fault.MemberJoin{}, For: joinAt, On: []int{i}})
	}
	return plan
}

// randomFault draws the time, the machines and the parameters of a fault of the given class. The
// fault begins in the faultInterval that starts at from.
func (cfg *run) randomFault(class fault.Spec, id uint64, from time.Duration) sim.Fault {
	rand := func(what string) uint64 { return sim.Rand(cfg.Seed, what, id) }
	machines := func(what string, most int) []int { return cfg.someMachines(rand(what), most) }
	f := sim.Fault{ID: id, Spec: cfg.randomSpec(class, id)}
	f.At = from + sim.Between(rand("fault at"), 0, faultInterval/2)
	// Short faults are the most likely, so that they begin and end while longer ones are active.
	longest := sim.Between(rand("fault at most"), 20*time.Millisecond, 2*faultInterval)
	f.For = min(sim.Between(rand("fault for"), 10*time.Millisecond, longest), cfg.For-f.At)
	f.On = machines("fault machines", 1+cfg.Nodes/3)

	switch class.(type) {
	case fault.MemberJoin:
		f.At = 0
		f.For = sim.Between(rand("fault for"), cfg.For/100, cfg.For*2/3)
	case fault.ClusterInit:
		f.At, f.For = 0, 0
		f.On = machines("fault machines", cfg.Nodes)
	case fault.MemberSuspect:
		f.By = machines("fault observers", cfg.Nodes-1)
	case fault.ProcCrashOnVote, fault.ProcCrashOnSnapshot: // it may take a while until a machine sends such a message
		f.On = machines("fault machines", 1+cfg.Nodes/2)
		f.For = min(2*faultInterval, cfg.For-f.At)
	case fault.ProcWipe, fault.ProcRestore, fault.ProcClone, fault.MemberLeave, fault.MemberInterruptDrain, fault.ClusterRestoreBackup:
		f.On = machines("fault machines", 1)
	case fault.MemberForget:
		f.On = machines("fault machines", 1)
		f.By = machines("fault asked", 1)
	case fault.NetIsolate:
		f.On = cfg.someRegion(rand("fault region"))
	case fault.NetCut, fault.NetHalfOpen, fault.NetDelay:
		f.On = nil
		f.From = machines("fault from", cfg.Nodes-1)
		f.To = machines("fault to", cfg.Nodes-1)
	case fault.NetDrop, fault.NetDup, fault.NetCorrupt, fault.NetReorder:
		f.On = nil // all links
	}
	return f
}

// randomSpec draws the parameters of a fault of the given class.
func (cfg *run) randomSpec(class fault.Spec, id uint64) fault.Spec {
	rand := func(what string) uint64 { return sim.Rand(cfg.Seed, what, id) }
	between := func(least, most time.Duration) time.Duration { return sim.Between(rand("fault amount"), least, most) }
	// skewed draws its upper bound from low to high first, which makes small values more likely.
	skewed := func(least, low, high time.Duration) time.Duration {
		return between(least, sim.Between(rand("fault amount at most"), low, high))
	}
	// fraction draws one of choices consecutive thousandths, starting at least.
	fraction := func(least int, choices uint64) fault.Fraction {
		return fault.FromPermille(least + int(sim.Below(rand("fault permille"), choices)))
	}
	switch class.(type) {
	case fault.DiskSlow:
		return fault.DiskSlow{By: skewed(10*time.Millisecond, 20*time.Millisecond, 2*time.Second)}
	case fault.ProcSlow:
		return fault.ProcSlow{By: skewed(100*time.Microsecond, time.Millisecond, 20*time.Millisecond)}
	case fault.ClockNudge:
		return fault.ClockNudge{By: between(-cfg.MaxSkew/4, cfg.MaxSkew/4)}
	case fault.ClockStep:
		return fault.ClockStep{By: between(-8*cfg.MaxSkew, 8*cfg.MaxSkew)}
	case fault.ClockDrift:
		return fault.ClockDrift{Rate: fault.Gaining(between(-maxFaultyDrift, maxFaultyDrift))}
	case fault.NetDelay:
		return fault.NetDelay{By: skewed(10*time.Millisecond, 20*time.Millisecond, 2*time.Second), Jitter: fraction(0, 1000)}
	case fault.NetDrop: // usually light, but at worst 95%
		return fault.NetDrop{Probability: fraction(1, 1+sim.Below(rand("fault permille at most"), 950))}
	case fault.NetDup:
		return fault.NetDup{Probability: fraction(1, 400)}
	case fault.NetCorrupt:
		return fault.NetCorrupt{Probability: fraction(1, 400)}
	case fault.NetReorder:
		return fault.NetReorder{Probability: fraction(1, 500), Window: between(time.Millisecond, 2*time.Second)}
	}
	return class
}

// someMachines draws a sorted set of 1 to most machines. All sets of the same size are equally
// likely.
func (cfg *run) someMachines(random uint64, most int) []int {
	all := make([]int, cfg.Nodes)
	for i := range all {
		all[i] = i
	}
	n := 1 + int(sim.Below(random, uint64(most)))
	for i := range n {
		random = sim.Mix(random)
		j := i + int(sim.Below(random, uint64(len(all)-i)))
		all[i], all[j] = all[j], all[i]
	}
	slices.Sort(all[:n])
	return all[:n]
}

// someRegion draws a region and returns its machines.
func (cfg *run) someRegion(random uint64) []int {
	return cfg.Topology.Machines(int(sim.Below(random, uint64(cfg.Regions))))
}

// splitsRegion reports whether this seed tests the removal of most of a region's grantors.
func (cfg *run) splitsRegion() bool {
	// The machines that are split off must be fewer than half of the cluster.
	canSplit := cfg.Regions > 1 && cfg.Nodes >= 3*cfg.Regions
	// Renaming the draw would change the meaning of the seeds that tests and mutants have recorded.
	return canSplit && sim.Happens(sim.Rand(cfg.Seed, "short horizon"), 300)
}

// regionSplit isolates all machines of a region except the first. An operator asks to remove them
// while they still serve, which must fail, and again after switching them off. They restart once
// the network has healed.
func (cfg *run) regionSplit() []sim.Fault {
	region := cfg.someRegion(sim.Rand(cfg.Seed, "split region"))
	isolated := region[min(1, len(region)-1):]
	asked := cfg.otherMachines(isolated)[:1]
	percent := cfg.For / 100
	return []sim.Fault{
		{ID: 1, Spec: fault.NetIsolate{}, At: 35 * percent, For: 45 * percent, On: isolated},
		{ID: 2, Spec: fault.MemberForget{}, At: 50 * percent, For: time.Millisecond, On: isolated, By: asked},
		{ID: 3, Spec: fault.ProcCrash{Abrupt: true}, At: 60 * percent, For: 30 * percent, On: isolated},
		{ID: 4, Spec: fault.MemberForget{}, At: 65 * percent, For: time.Millisecond, On: isolated, By: asked},
	}
}

// combinedFaults draws groups of faults that occur together in practice.
func (cfg *run) combinedFaults() []sim.Fault {
	var plan []sim.Fault
	groups := []func(id uint64, from time.Duration) []sim.Fault{cfg.blackout, cfg.forgetTogether, cfg.flapping}
	for i, drawGroup := range groups {
		if sim.Happens(sim.Rand(cfg.Seed, "calamity", uint64(i)), 500) {
			continue
		}
		id := combinedID | uint64(i)<<32
		from := sim.Between(sim.Rand(cfg.Seed, "calamity at", id), 0, cfg.For/2)
		plan = append(plan, drawGroup(id, from)...)
	}
	return plan
}

// forgetTogether isolates several machines, usually from one region, and has the others remove them
// in one request.
func (cfg *run) forgetTogether(id uint64, from time.Duration) []sim.Fault {
	most := (cfg.Nodes - 1) / 2
	if cfg.Nodes < minNodesForForget || most < 2 {
		return nil
	}
	rand := func(what string) uint64 { return sim.Rand(cfg.Seed, what, id) }
	lost := cfg.someRegion(rand("forsaken region"))
	if len(lost) < 2 {
		lost = cfg.someMachines(rand("forsaken machines"), most)
	}
	count := 2 + int(sim.Below(rand("forsaken"), uint64(most-1)))
	lost = lost[:min(len(lost), count)]

	from /= 2 // the region needs time to find other grantors
	span := sim.Between(rand("forsaken for"), (cfg.For-from)/2, cfg.For-from)
	plan := []sim.Fault{{ID: id, Spec: fault.NetIsolate{}, At: from, For: span, On: lost}}
	// The operator repeats the request, because it fails while other members are unreachable too.
	for try := range 3 {
		after := sim.Between(rand("forsaken after"), 0, span/4) + time.Duration(try)*span/5
		plan = append(plan, sim.Fault{
			ID:   id + 1 + uint64(try),
			Spec: fault.MemberForget{},
			At:   from + after,
			For:  time.Millisecond,
			On:   lost,
			By:   cfg.otherMachines(lost)[:1],
		})
	}
	return plan
}

// flapping keeps cutting and restoring single directions of the links within a region, so that its
// nodes disagree about who is up and its leases change hands quickly.
func (cfg *run) flapping(id uint64, from time.Duration) []sim.Fault {
	region := cfg.someRegion(sim.Rand(cfg.Seed, "flapping region", id))
	if len(region) < 3 {
		return nil
	}
	var plan []sim.Fault
	for ; from < cfg.For; id++ {
		rand := func(what string) uint64 { return sim.Rand(cfg.Seed, what, id) }
		sender := int(sim.Below(rand("flapping from"), uint64(len(region))))
		distance := 1 + int(sim.Below(rand("flapping to"), uint64(len(region)-1)))
		receiver := (sender + distance) % len(region)
		span := sim.Between(rand("flapping for"), 300*time.Millisecond, 2*time.Second)
		plan = append(plan, sim.Fault{
			ID:   id,
			Spec: fault.NetCut{},
			At:   from,
			For:  min(span, cfg.For-from),
			From: []int{region[sender]},
			To:   []int{region[receiver]},
		})
		from += sim.Between(rand("flapping again"), 100*time.Millisecond, 800*time.Millisecond)
	}
	return plan
}

// blackout crashes all machines. The first one restarts last, possibly on an empty disk.
func (cfg *run) blackout(id uint64, from time.Duration) []sim.Fault {
	rand := func(what string) uint64 { return sim.Rand(cfg.Seed, what, id) }
	first := []int{0}
	spec := fault.Spec(fault.ProcCrash{})
	if sim.Happens(rand("blackout takes a disk"), 500) {
		spec = fault.ProcWipe{}
	}
	left := cfg.For - from
	span := sim.Between(rand("blackout for"), left/1000, left/5)
	return []sim.Fault{
		{ID: id, Spec: fault.ProcCrash{}, At: from, For: span, On: cfg.otherMachines(first)},
		{ID: id + 1, Spec: spec, At: from, For: sim.Between(rand("first is gone for"), span, left), On: first},
	}
}

// otherMachines returns all machines that are not in some.
func (cfg *run) otherMachines(some []int) []int {
	var rest []int
	for i := range cfg.Nodes {
		if !slices.Contains(some, i) {
			rest = append(rest, i)
		}
	}
	return rest
}

// maxFaultyDrift is the most that a clock gains or loses per second because of one random fault.
// Three such faults may overlap, and leases tolerate 24ms in each direction.
const maxFaultyDrift = 8 * time.Millisecond
