package engine

import (
	"slices"

	"hearsay/sim"
)

// A verdict says whether a run is over, and whether it has failed.
type verdict struct {
	observer  sim.Observer
	violation *sim.Violation // the first one
	denials   []sim.Denial
	done      bool
	settled   bool // the run is done because all replicas are equal
}

// checkObserver ends the run if the observer has found a violation.
func (v *verdict) checkObserver() {
	if found := v.observer.Violation(); found != nil && v.violation == nil {
		v.violation = found
		v.done = true
	}
}

// settle ends the run because all replicas are equal.
func (v *verdict) settle() {
	v.done = true
	v.settled = true
}

// endEarly ends the run, after the observer's final checks.
func (v *verdict) endEarly() {
	v.checkObserver()
	if !v.done {
		v.observer.Stopped()
		v.checkObserver()
		v.done = true
	}
}

// fail ends the run with a violation. One that the observer has found takes precedence.
func (v *verdict) fail(violation *sim.Violation) {
	v.endEarly()
	if v.violation == nil {
		v.violation = violation
	}
}

// maxDenials limits how many skipped faults and refused requests a run records, because an operator
// may repeat a request many times. The first denial of each fault is recorded even beyond it.
const maxDenials = 100

func (v *verdict) addDenial(d sim.Denial) {
	sameFault := func(old sim.Denial) bool { return old.Fault == d.Fault }
	if len(v.denials) < maxDenials || !slices.ContainsFunc(v.denials, sameFault) {
		v.denials = append(v.denials, d)
	}
}
