package consistency

// Sessions checks ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads, Causal,
// CausalSnapshot and MonotonicBookmarks.
func (x *Index) Sessions() []Finding {
	g := &guarantees{x: x, violated: make([]bool, x.h.Len())}
	properties := [...]Property{
		readYourWrites:     ReadYourWrites,
		monotonicReads:     MonotonicReads,
		monotonicWrites:    MonotonicWrites,
		writesFollowReads:  WritesFollowReads,
		causal:             Causal,
		causalSnapshot:     CausalSnapshot,
		monotonicBookmarks: MonotonicBookmarks,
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
	findings [monotonicBookmarks + 1]Finding
	violated []bool // by operation: whether it has already been counted as a violation of Causal
}

// Indexes into guarantees.findings.
const (
	readYourWrites = iota
	monotonicReads
	monotonicWrites
	writesFollowReads
	causal
	causalSnapshot
	monotonicBookmarks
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

// checkOwnOperations compares each operation with what its own session had written and read before.
func (g *guarantees) checkOwnOperations() {
	x := g.x
	keys := make([]lastSeen, len(x.h.keys.values))
	for s, ops := range x.sessions {
		for len(ops) > 0 {
			n := x.simultaneous(ops)
			for _, op := range ops[:n] {
				seen := &keys[x.h.ops[op].Key]
				if seen.session != uint32(s+1) {
					*seen = lastSeen{session: uint32(s + 1)}
				}
				g.checkOperation(op, seen)
			}
			for _, op := range ops[:n] {
				seen := &keys[x.h.ops[op].Key]
				slot := x.slot[op]
				switch {
				case !x.h.ops[op].Kind.IsWrite():
					seen.read = max(seen.read, slot)
				case x.h.ops[op].Outcome == OK:
					seen.wrote = max(seen.wrote, slot)
				}
			}
			ops = ops[n:]
		}
	}
}

// simultaneous returns the number of leading ops that were invoked at the same instant.
func (x *Index) simultaneous(ops []uint32) int {
	n := 1
	for n < len(ops) && x.h.ops[ops[n]].Invoked == x.h.ops[ops[0]].Invoked {
		n++
	}
	return n
}

func (g *guarantees) checkOperation(op uint32, seen *lastSeen) {
	x := g.x
	slot := x.slot[op]
	f := &g.findings
	if !x.inScope(op) {
		return
	}
	x.addCase(&f[causal], op)
	if o := &x.h.ops[op]; o.Bookmark != NoBookmark {
		x.addCase(&f[monotonicBookmarks], op)
		if o.Bookmark == NotCovered && o.Outcome == OK {
			x.addViolation(&f[monotonicBookmarks], op, none, "the returned bookmark does not cover the client's", nil)
		}
	}
	if x.h.ops[op].Kind.IsWrite() {
		x.addCase(&f[monotonicWrites], op)
		if slot < seen.wrote {
			g.addViolation(monotonicWrites, op, seen.wrote, ownWrite, nil)
		}
		if slot < seen.read {
			g.addViolation(causal, op, seen.read, ownRead, nil)
		}
		return
	}
	x.addCase(&f[readYourWrites], op)
	x.addCase(&f[monotonicReads], op)
	if slot < seen.wrote {
		g.addViolation(readYourWrites, op, seen.wrote, ownWrite, nil)
	}
	if slot < seen.read {
		g.addViolation(monotonicReads, op, seen.read, ownRead, nil)
	}
}
