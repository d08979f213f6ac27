package proxy

import (
	"slices"

	"hearsay/sim"
)

// An Exposure says how close a request came to being tested by a fault.
//
// A fault is within the application's reach if it acts in or between the regions that the
// application uses at any time. A fault elsewhere counts only for a request that gets a 5xx
// response, or that waits for all regions with "Hearsay-Write: all" or Hearsay-Max-Staleness. A
// request meets such a fault if it reads or writes keys while the fault acts, except that a
// client.* fault must hit the request.
type Exposure uint8

// The exposures, in increasing order.
const (
	NoRequest    Exposure = iota
	NoKeys                // it neither read nor wrote keys
	OutsideFault          // no fault was active, or the request was invalid
	OutOfReach            // the active faults, or all network faults, acted outside the regions that the application used
	Spared                // only client faults could have hit it, and they did not
	MetFault
)

// exposure returns the greatest exposure of the recorded requests, and of the given number of
// omitted ones.
func (p *Proxy) exposure(requests []request, omitted uint64) (greatest Exposure) {
	machines := p.machinesOfUsedRegions()
	near := slices.DeleteFunc(slices.Clone(p.cfg.Faults), func(f sim.Fault) bool { return !actsAmong(f, machines) })
	if omitted > 0 && len(near) > 0 {
		greatest = MetFault // an omitted request may have met one
	}
	isNetwork := func(f sim.Fault) bool { return f.Spec.Kind().IsNetwork() }
	reachesNetwork := slices.ContainsFunc(near, isNetwork)
	for _, r := range requests {
		greatest = max(greatest, r.exposure(p.cfg.Faults, near))
		reachesNetwork = reachesNetwork || (r.global && r.invalid == nil)
	}
	if slices.ContainsFunc(p.cfg.Faults, isNetwork) && !reachesNetwork {
		return min(greatest, OutOfReach) // a reset connection must not pass for a test of a partition
	}
	return greatest
}

// machinesOfUsedRegions returns all machines of the regions in which the application has read or
// written keys.
func (p *Proxy) machinesOfUsedRegions() (machines []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	regions := map[int]bool{}
	for machine, region := range p.cfg.Home {
		if p.used[machine] > 0 {
			regions[region] = true
		}
	}
	for machine, region := range p.cfg.Home {
		if regions[region] {
			machines = append(machines, machine)
		}
	}
	return machines
}

// actsAmong reports whether f acts on one of the machines, or on a link between two of them.
func actsAmong(f sim.Fault, machines []int) bool {
	return slices.ContainsFunc(machines, func(machine int) bool {
		if !f.Spec.Kind().IsNetwork() {
			return slices.Contains(f.On, machine)
		}
		return slices.ContainsFunc(machines, func(peer int) bool { return peer != machine && f.AffectsLink(machine, peer) })
	})
}

// exposure returns the exposure of r to all faults. near has those that act in or between the
// application's regions.
func (r *request) exposure(all, near []sim.Fault) Exposure {
	if r.global {
		near = all
	}
	isActive := func(f sim.Fault) bool { return f.At <= r.Returned && r.Invoked <= f.At+f.For }
	isActiveAtNodes := func(f sim.Fault) bool { return isActive(f) && !f.Spec.Kind().IsClient() }
	switch {
	case r.target == noKey:
		return NoKeys
	case r.invalid != nil:
		return OutsideFault
	case len(r.faults) > 0, slices.ContainsFunc(near, isActiveAtNodes):
		return MetFault
	case slices.ContainsFunc(near, isActive):
		return Spared
	case slices.ContainsFunc(all, isActive):
		return OutOfReach
	}
	return OutsideFault
}
