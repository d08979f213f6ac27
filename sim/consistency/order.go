package consistency

// Order checks two properties of real-time order. NoLWWInversion requires that no acknowledged
// write loses to a write that completed before it began. Linearizable requires the operations on
// each key to be linearizable in version order.
func (x *Index) Order() []Finding {
	inversion := Finding{Property: NoLWWInversion}
	linear := Finding{Property: Linearizable}
	h := x.h
	for key := range uint32(len(h.keys.values)) {
		newest := x.base[key]
		ended := x.returned[key]
		by := uint32(none) // the first completed operation that wrote or read the version in slot newest
		via := func() []uint32 { return []uint32{by} }
		for _, op := range x.invoked[key] {
			for ; len(ended) > 0 && h.ops[ended[0]].Returned < h.ops[op].Invoked; ended = ended[1:] {
				if slot := x.slot[ended[0]]; slot > newest {
					newest = slot
					by = ended[0]
				}
			}

			if !x.inScope(op) {
				continue
			}
			x.addCase(&linear, op)
			slot := x.slot[op]
			switch {
			case h.ops[op].Kind.IsWrite():
				x.addCase(&inversion, op)
				retry := h.ops[op].Invoked > x.began[slot] // it keeps the version of its first attempt
				if slot < newest && h.ops[op].Outcome == OK && !retry {
					x.addViolation(&inversion, op, newest, endedBefore, via)
				}
				if slot <= newest && x.writer[slot] == op {
					x.addViolation(&linear, op, newest, endedBefore, via)
				}
			case slot < newest:
				x.addViolation(&linear, op, newest, endedBefore, via)
			case x.isThinAir(op):
				x.addViolation(&linear, op, none, "that version was never written", nil)
			}
		}
	}
	return []Finding{inversion, linear}
}
