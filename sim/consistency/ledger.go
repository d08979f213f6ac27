package consistency

// A ledger says what each operation adds to the finding of one property. Whether an operation
// violates a property does not depend on the scope, so one check serves all scopes.
type ledger struct {
	property Property
	byOp     []tally
}

// A tally is one operation's part of the numbers in a Finding.
type tally struct{ checked, violations, undecided uint8 }

// record adds t to the numbers of f, for which op is the cause.
func (x *Index) record(f *Finding, op uint32, t tally) {
	f.add(t)
	if x.recording != nil && x.recording.property == f.Property {
		sum := &x.recording.byOp[op]
		sum.checked += t.checked
		sum.violations += t.violations
		sum.undecided += t.undecided
	}
}

// addCase counts op as a case to which the property of f applies.
func (x *Index) addCase(f *Finding, op uint32) { x.record(f, op, tally{checked: 1}) }

func (f *Finding) add(t tally) {
	f.Checked += uint64(t.checked)
	f.Violations += uint64(t.violations)
	f.Undecided += uint64(t.undecided)
}

// Count is like Check for a caller that needs only Report.Tested and the numbers in the finding of
// p. The first call for p checks the whole history. After that, the time depends only on the
// operations in the scope's period, so a plot can have thousands of points.
func (x *Index) Count(p Property) *Report {
	if p == Convergence || p == NoLostAckedWrite { // their cases are keys
		return &Report{Findings: x.Replicas(), Untested: x.untested()}
	}
	if x.ledgers[p] == nil {
		all := x.Within(Scope{})
		all.recording = &ledger{property: p, byOp: make([]tally, len(x.h.ops))}
		all.Check()
		x.ledgers[p] = all.recording
	}
	f, byOp := Finding{Property: p}, x.ledgers[p].byOp
	for op := range x.selected {
		f.add(byOp[op])
	}
	return &Report{Findings: []Finding{f}, Untested: x.untested()}
}
