package consistency

import "slices"

// LostIncrements returns the fraction of the acknowledged increments in scope that are missing from
// the final counters. In a session for which counts returns true, a put writes one more than the
// preceding read returned. The increments that survive are therefore the chain that leads to a
// key's last version.
func (x *Index) LostIncrements(counts func(session int) bool) Statistic {
	if len(x.h.finalNodes) == 0 {
		return Statistic{}
	}
	read := slices.Repeat([]uint32{none}, len(x.writer)) // by slot: the version that an increment had read
	var increments []uint32
	for _, ops := range x.sessions {
		for i := 1; i < len(ops) && counts(int(x.h.ops[ops[i]].Session)); i++ {
			get := &x.h.ops[ops[i-1]]
			put := &x.h.ops[ops[i]]
			if get.Kind != Get || put.Kind != Put || get.Key != put.Key {
				continue
			}
			slot := x.slot[ops[i]]
			read[slot] = x.slot[ops[i-1]]
			if put.Outcome == OK && x.inScope(ops[i]) {
				increments = append(increments, slot)
			}
		}
	}

	survives := make([]bool, len(x.writer))
	final := slices.Clone(x.base[:len(x.h.keys.values)]) // by key: the newest version on any node
	for i, held := range x.h.finalVersions {
		final[held.Key] = max(final[held.Key], x.finalSlots[i])
	}
	for _, last := range final {
		for slot := last; slot != none && !survives[slot]; slot = read[slot] {
			survives[slot] = true
		}
	}
	all := len(increments)
	lost := slices.DeleteFunc(increments, func(slot uint32) bool { return survives[slot] })
	return Fraction(uint64(len(lost)), uint64(all))
}
