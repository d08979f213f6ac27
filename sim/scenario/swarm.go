package scenario

import (
	"fmt"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

const maxCount = 1000

// swarm reads the faults that a seed may draw. For each entry, the seed decides whether it applies,
// how often, and for how long. The default target is one random node.
func (p *planner) swarm(s *swarmSpec, c *Case) {
	off := 1_000_000 - uint64(p.share(s.Enable.EachFaultP, 500_000)) // seeds in a million that leave an entry out
	for i, n := range items(s.Plan) {
		p.expandEntry(n, uint64(i), p.rand(n.GetPath(), 1_000_000) >= off)
	}
	p.finalFaults(s.Then, c)
}

// expandEntry adds the faults that this seed draws for an entry. Even if the entry is disabled, it
// is read once in order to find errors.
func (p *planner) expandEntry(n object[faultSpec], entry uint64, enabled bool) {
	seed := p.seed
	before := len(p.plan)
	p.inSwarm = true
	defer func() { p.seed, p.inSwarm = seed, false }()
	item := &faultItem{faultSpec: decodeKnown[faultSpec](p.reader, n), node: n}
	count := uint64(p.number(item.Count, whole, 1, 0, maxCount))
	for occurrence := uint64(0); occurrence < max(count, 1) && p.err == nil; occurrence++ {
		p.seed = sim.Rand(seed, "scenario strike", entry, occurrence) // each fault has its own draws
		lasts := min(p.duration(item.For, time.Second), p.run)
		at := time.Duration(p.rand(n.GetPath()+" at", uint64(p.run-lasts)+1))
		spec := p.lookup(item, "do", "count", "for")
		p.addOccurrence(item, sim.Fault{ID: 1<<60 | (entry+1)<<32 | occurrence<<12, Spec: spec, At: at, For: lasts})
		if !enabled || count == 0 {
			p.plan = p.plan[:before]
			return
		}
	}
}

// finalFaults reads swarm.then, which selects some nodes as the core. Those nodes are healed and
// must converge, while every other node fails permanently during the last quarter of the run.
func (p *planner) finalFaults(n object[thenSpec], c *Case) {
	s := decode[thenSpec](p.reader, n)
	if len(pairs(n)) == 0 {
		return
	}
	const id = 1 << 61
	p.require(n, "heal", "{core: majority}")
	if p.err != nil {
		return
	}
	c.Config.Core = p.machines(field(n, "heal"), "core", id)
	c.Config.Settle = p.durationIn(s.Demand.Within, c.Config.Settle, time.Millisecond, sim.MaxFor)
	for _, m := range without(p.all(), c.Config.Core) {
		f := sim.Fault{ID: id + uint64(m) + 1, On: []int{m}, For: 2 * sim.MaxFor}
		others := without(p.all(), f.On)
		f.At = p.run - time.Duration(p.rand(fmt.Sprint("broken at ", m), uint64(p.run/4)+1))
		switch p.rand(fmt.Sprint("broken how ", m), 5) {
		case 0:
			f.Spec = fault.ProcCrash{}
		case 1:
			f.Spec = fault.ProcPause{}
		case 2:
			f.Spec, f.On, f.From, f.To = fault.NetCut{}, nil, f.On, others
		case 3:
			f.Spec, f.On, f.From, f.To = fault.NetCut{}, nil, others, f.On
		case 4:
			f.Spec = fault.NetHalfOpen{}
		}
		p.add(f)
	}
}
