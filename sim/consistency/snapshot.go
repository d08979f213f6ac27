package consistency

import "slices"

// checkSnapshots checks CausalSnapshot for each list among ops, which a session invoked at the same
// instant.
func (c *causality) checkSnapshots(ops []uint32) {
	x := c.x
	for len(ops) > 0 {
		n := 1
		for n < len(ops) && x.h.ops[ops[n]].Continues {
			n++
		}
		if x.h.ops[ops[0]].Kind == List && x.inScope(ops[0]) {
			c.checkSnapshot(ops[:n])
		}
		ops = ops[n:]
	}
}

// checkSnapshot counts one violation if the list returns a write, and shows another key in an older
// version than the causal past of that write has.
func (c *causality) checkSnapshot(list []uint32) {
	x := c.x
	finding := &c.findings[causalSnapshot]
	x.addCase(finding, list[0])
	for _, op := range list {
		key := x.h.ops[op].Key
		slot := x.slot[op]
		for _, sk := range c.sessionKeysOf(key) {
			for how, newest := range sk.newest {
				if newest <= slot {
					continue
				}
				cause := c.firstAbove(&sk, how, slot)
				i := slices.IndexFunc(list, func(read uint32) bool { return read != op && c.showsEffect(read, cause.position) })
				if i < 0 {
					continue
				}
				effect := x.writer[x.slot[list[i]]]
				x.addViolation(finding, op, cause.newest[how], inPastOfList, func() []uint32 {
					return append(c.chain(x.session[effect], cause.position), effect, list[i])
				})
				return
			}
		}
	}
}
