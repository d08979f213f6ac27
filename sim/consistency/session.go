package consistency

// Sessions checks ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads, Causal,
// CausalSnapshot and SessionTokens.
func (x *Index) Sessions() []Finding {
	g := &guarantees{x: x, violated: make([]bool, x.h.Len())}
	properties := [...]Property{
		ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads, Causal, CausalSnapshot, SessionTokens,
	}
	for i, p := range properties {
		g.findings[i].Property = p
	}
	g.checkOwnOperations()
	newCausality(g).run()
	return g.findings[:]
}

// A guarantees collects the findings for the session guarantees.
type guarantees struct {
	x        *Index
	findings [tokens + 1]Finding
	violated []bool // by operation: whether it has already been counted as a violation of Causal
}

// Indexes into guarantees.findings.
const (
	ryw = iota
	mr
	mw
	wfr
	causal
	snapshot
	tokens
)

// addViolation counts op as a violation of the given guarantee. Causal includes the session
// guarantees, so op also counts as a violation of Causal, but only once.
func (g *guarantees) addViolation(guarantee int, op, expected uint32, reason string, via func() []uint32) {
	if guarantee != causal {
		g.x.addViolation(&g.findings[guarantee], op, expected, reason, via)
	}
	if !g.violated[op] {
		g.violated[op] = true
		g.x.addViolation(&g.findings[causal], op, expected, reason, via)
	}
}

// A lastSeen records the newest versions of one key that a session has written and read.
type lastSeen struct {
	session uint32 // the session's number plus one, so that zero means unused
	// wrote and read are the newest versions written and read, as slots (see Index). Each is 0 if
	// the session has not written or read the key.
	wrote, read uint32
}

func (g *guarantees) checkOwnOperations() {
	x := g.x
	keys := make([]lastSeen, len(x.h.keys.values))
	for s, ops := range x.sessions {
		for len(ops) > 0 {
			step := x.step(ops)
			for _, op := range ops[:step] {
				k := &keys[x.h.ops[op].Key]
				if k.session != uint32(s+1) {
					*k = lastSeen{session: uint32(s + 1)}
				}
				g.checkOperation(op, k)
			}
			for _, op := range ops[:step] {
				k := &keys[x.h.ops[op].Key]
				slot := x.slot[op]
				switch {
				case !x.h.ops[op].Kind.IsWrite():
					k.read = max(k.read, slot)
				case x.h.ops[op].Outcome == OK:
					k.wrote = max(k.wrote, slot)
				}
			}
			ops = ops[step:]
		}
	}
}

// step returns the number of leading ops that were invoked at the same instant.
func (x *Index) step(ops []uint32) int {
	n := 1
	for n < len(ops) && x.h.ops[ops[n]].Invoked == x.h.ops[ops[0]].Invoked {
		n++
	}
	return n
}

func (g *guarantees) checkOperation(op uint32, k *lastSeen) {
	x := g.x
	slot := g.x.slot[op]
	f := &g.findings
	if !x.inScope(op) {
		return
	}
	f[causal].Checked++
	if o := &x.h.ops[op]; o.Bookmark != NoBookmark {
		f[tokens].Checked++
		if o.Bookmark == NotCovered && o.Outcome == OK {
			x.addViolation(&f[tokens], op, none, "the returned bookmark does not cover the client's", nil)
		}
	}
	if x.h.ops[op].Kind.IsWrite() {
		f[mw].Checked++
		if slot < k.wrote {
			g.addViolation(mw, op, k.wrote, ownWrite, nil)
		}
		if slot < k.read {
			g.addViolation(causal, op, k.read, ownRead, nil)
		}
		return
	}
	f[ryw].Checked++
	f[mr].Checked++
	if slot < k.wrote {
		g.addViolation(ryw, op, k.wrote, ownWrite, nil)
	}
	if slot < k.read {
		g.addViolation(mr, op, k.read, ownRead, nil)
	}
}
