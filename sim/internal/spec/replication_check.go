package spec

// Violation implements System.
func (m Replication) Violation(s *ReplicationState) (invariant, how string) {
	if s.stampedBelow {
		return "LastWriterWins", "a write lost to a version that its node had shown"
	}
	var stable uint8
	for n := range s.nodes {
		stable = max(stable, s.nodes[n].memory.stable)
	}
	for n := range uint8(nodes) {
		if s.nodes[n].status != ready {
			continue
		}
		invariant, how = m.violationAt(s, n, stable)
		if invariant != "" {
			return invariant, how
		}
	}
	if how := s.unavailable(); how != "" {
		return "CutoffHeld", how
	}
	for a := range uint8(nodes) {
		for b := range a {
			if how := m.differ(s, a, b); how != "" {
				return "DeterministicMerge", how
			}
		}
	}
	return "", ""
}

// violationAt checks the invariants of a single node. The argument stable is the greatest stable
// timestamp of any node.
func (m Replication) violationAt(s *ReplicationState, n, stable uint8) (invariant, how string) {
	r := &s.nodes[n].memory
	resolved := m.resolved(s, n, r)
	if r.stable > resolved {
		return "StableResolved", name(n) + " has a stable timestamp above its resolved timestamp"
	}
	for _, rank := range r.store {
		if rank != 0 && s.isDiscarded(rank, s.nodes[n].epoch) {
			return "DiscardedHidden", name(n) + " shows " + s.describe(rank) + ", which was discarded"
		}
	}
	for k := range r.store {
		if shows := s.clientWrite(r.store[k]); shows != 0 && shows < r.newestShown[k] {
			return "ReplacedHidden", name(n) + " shows " + s.describe(shows) +
				" again after " + s.describe(r.newestShown[k]) + " had replaced it there"
		}
	}
	for rank := uint8(1); rank <= s.count; rank++ {
		e := s.at(rank)
		if !e.isWrite() {
			continue
		}
		held := r.store[e.key]
		if r.covered&bit(rank) != 0 && held < rank && rank > r.stable {
			return "CompletePrefix", name(n) + " covers " + s.describe(rank) + " but holds neither it nor a later version"
		}
		if e.lost || s.isDiscarded(rank, s.epoch) {
			continue
		}
		// A missing entry counts as deleted once the stable timestamp has passed the deletion.
		collected := held == 0 && r.stable >= rank && s.endsDeleted(rank, r.stable, s.nodes[n].epoch)
		if rank <= resolved && held < rank && !collected {
			return "HonestStaleness", name(n) + " has resolved " + s.describe(resolved) + " without " + s.describe(rank)
		}
		if e.kind == deletion && rank <= stable && held != 0 && held < rank && s.member(s.epoch, n) {
			return "NoResurrection", name(n) + " shows " + s.describe(held) +
				" although " + s.describe(rank) + " is below a stable timestamp"
		}
	}
	return "", ""
}

// endsDeleted considers the writes that have the same key as the write at rank and are at or below
// stable, and reports whether the newest of them is a deletion. It ignores writes that epoch e
// discards.
func (s *ReplicationState) endsDeleted(rank, stable, e uint8) bool {
	for i := stable; i >= rank; i-- {
		if ev := s.at(i); ev.isWrite() && !ev.lost && ev.key == s.at(rank).key && !s.isDiscarded(i, e) {
			return ev.kind == deletion
		}
	}
	return false
}

// differ describes a key for which nodes a and b have different versions although they should
// agree: their stable timestamps are equal, and neither version is above either node's resolved
// timestamp. It returns "" if there is none.
func (m Replication) differ(s *ReplicationState, a, b uint8) string {
	x, y := &s.nodes[a], &s.nodes[b]
	bothReady := x.status == ready && y.status == ready
	bothMembers := s.member(s.epoch, a) && s.member(s.epoch, b)
	if !bothReady || !bothMembers || x.memory.stable != y.memory.stable {
		return ""
	}
	resolved := min(m.resolved(s, a, &x.memory), m.resolved(s, b, &y.memory))
	for k := range m.Bounds.Keys {
		if p, q := x.memory.store[k], y.memory.store[k]; p != q && max(p, q) <= resolved {
			return name(a) + " and " + name(b) + " have resolved a key and hold different versions: " + s.describe(p) + ", " + s.describe(q)
		}
	}
	return ""
}

// unavailable describes a write of a removed member that the cluster has decided to keep, but that
// no remaining member has. The members would wait for such a write forever. It returns "" if there
// is none.
func (s *ReplicationState) unavailable() string {
	e := &s.epochs[s.lastRemoval(s.epoch)]
	var has uint8                  // the writes that some member has
	all := uint8(1<<maxEvents - 1) // the writes that all members cover
	for n := range s.nodes {
		if contains(e.members, n) {
			r := &s.nodes[n].memory
			has |= r.covered | r.rows
			all &= r.covered
		}
	}
	if missing := e.cutoff &^ has; missing&^all != 0 {
		return "no member has " + s.describe(newest(missing)) + ", which is within the cutoff"
	}
	return ""
}
