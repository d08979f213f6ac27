package spec

import "math/bits"

// Steps implements System.
func (m Leases) Steps(s *LeaseState, yield func(*LeaseState, Step)) {
	for n := range uint8(leaseNodes) {
		if s.nodes[n].suspended {
			next := *s
			next.nodes[n].suspended = false
			if m.has(VoidOnResume) {
				next.nodes[n].grants = [leaseNodes]grant{}
			}
			yield(&next, Step{Text: "{node} is resumed", Node: n})
			continue
		}
		m.dataSteps(s, n, yield)
		m.leaseSteps(s, n, yield)
		m.faultSteps(s, n, yield)
		m.readSteps(s, n, yield)
		m.learnSteps(s, n, yield)
	}
	if int(s.grantorEpoch) < m.Bounds.Changes {
		m.grantorChanges(s, yield)
	}
}

// dataSteps yields the steps in which node n accepts a write or receives one from a peer.
func (m Leases) dataSteps(s *LeaseState, n uint8, yield func(*LeaseState, Step)) {
	node := &s.nodes[n]
	if int(s.written) < m.Bounds.Writes {
		for at := newest(node.has); at <= s.written; at++ {
			next := *s
			next.write(n, at)
			m.acknowledge(&next)
			yield(&next, Step{Text: "{node} writes w{arg}", Node: n, Arg: at + 1})
		}
	}
	for w := range s.written {
		write := uint8(1) << w
		for peer := range uint8(leaseNodes) {
			if node.has&write != 0 || s.nodes[peer].has&write == 0 || s.nodes[peer].suspended {
				continue
			}
			if int(s.crashes) < m.Bounds.Crashes { // without a crash, it does not matter whether the write is synced
				next := *s
				next.apply(n, write, false)
				m.acknowledge(&next)
				yield(&next, Step{Text: "{node} gets w{arg} but does not sync it", Node: n, Arg: w + 1})
			}
			next := *s
			next.apply(n, write, true)
			m.acknowledge(&next)
			yield(&next, Step{Text: "{node} gets w{arg}", Node: n, Arg: w + 1})
			break
		}
	}
}

// write inserts a write by node n at position at in timestamp order, counted from 0.
func (s *LeaseState) write(n, at uint8) {
	for i := range s.nodes {
		node := &s.nodes[i]
		node.has = insertBit(node.has, at)
		node.synced = insertBit(node.synced, at)
		for g := range node.grants {
			node.grants[g].missing = insertBit(node.grants[g].missing, at)
		}
	}
	copy(s.writers[at+1:], s.writers[at:s.written])
	copy(s.ackedBy[at+1:], s.ackedBy[at:s.written])
	s.acked = insertBit(s.acked, at)
	if s.read.seen > at {
		s.read.seen++
	}
	if s.read.expected > at {
		s.read.expected++
	}
	s.written++
	s.writers[at] = n
	s.ackedBy[at] = 1 << n
	// A commit syncs everything before it.
	s.apply(n, 1<<at, true)
}

// apply gives node n a set of writes.
func (s *LeaseState) apply(n, set uint8, sync bool) {
	node := &s.nodes[n]
	node.has |= set
	for g := range node.grants {
		node.grants[g].missing &^= set
	}
	if sync {
		node.synced = node.has
	}
}

// acknowledge tells the writer of each pending write which nodes have that write, and then
// acknowledges every write for which the clauses allow it.
func (m Leases) acknowledge(s *LeaseState) {
	for w := range s.written {
		if s.ackedBy[w] == 0 {
			continue
		}
		writer := s.writers[w]
		if m.has(StoppedConfirmsNothing) {
			for n, node := range s.nodes {
				if node.stopped {
					// A writer gives up long before a node counts as unreachable, so the old
					// confirmation is void.
					s.ackedBy[w] &^= 1 << n
				}
			}
			if s.nodes[writer].stopped {
				s.ackedBy[w] = 0
				continue
			}
		}
		granted := s.nodes[writer].granted
		for n, node := range s.nodes {
			held := node.synced
			if !m.has(AckSynced) {
				held = node.has
			}
			knowsLaterGrantors := node.grantorEpoch > s.nodes[writer].grantorEpoch
			if (m.has(ReportBehind) && knowsLaterGrantors) || (m.has(StoppedConfirmsNothing) && node.stopped) {
				continue
			}
			if contains(held, w) && (node.granted == granted || !m.has(AckTagged)) {
				s.ackedBy[w] |= 1 << n
			}
		}

		holders := s.holderSets[granted]
		grantors := s.grantorSets[s.nodes[writer].grantorEpoch]
		switch {
		case !contains(holders, writer),
			m.has(AckAllHolders) && holders&^s.ackedBy[w] != 0,
			m.has(AckMajority) && !isMajority(s.ackedBy[w], grantors):
			continue
		}
		s.acked |= 1 << w
		s.ackedBy[w] = 0
	}
}

// leaseSteps yields the steps in which node n grants leases, either to a known set of lease holders
// or to a new one.
func (m Leases) leaseSteps(s *LeaseState, n uint8, yield func(*LeaseState, Step)) {
	node := &s.nodes[n]
	if node.stopped {
		return
	}
	if int(s.proposed) <= m.Bounds.HolderSets {
		m.propose(s, n, yield)
	}
	for v := max(1, node.granted); v <= s.proposed; v++ {
		m.grantSteps(s, n, v, yield)
	}
}

// propose yields the steps in which node n is the first to grant leases to a new set of lease
// holders. It tries every set of nodes, and every position of the new set among the existing ones,
// because safety must not depend on whether n belongs to the set or on how the set's number was
// chosen. This includes a stopping node, which hands back its lease with a set that omits it.
func (m Leases) propose(s *LeaseState, n uint8, yield func(*LeaseState, Step)) {
	for members := uint8(1); members < 1<<leaseNodes; members++ {
		for v := s.nodes[n].granted + 1; v <= s.proposed+1; v++ {
			next := *s
			next.insert(v, members)
			m.grantSteps(&next, n, v, yield)
		}
	}
}

// insert adds a set of lease holders with number v, and renumbers the sets from v onwards.
func (s *LeaseState) insert(v, members uint8) {
	copy(s.holderSets[v+1:], s.holderSets[v:])
	s.holderSets[v] = members
	s.proposed++
	for n := range s.nodes {
		node := &s.nodes[n]
		if node.granted >= v {
			node.granted++
		}
		for g := range node.grants {
			if node.grants[g].holderSet >= v {
				node.grants[g].holderSet++
			}
		}
	}
}

// grantSteps yields the steps in which node n grants leases to the set of lease holders with number
// v.
func (m Leases) grantSteps(s *LeaseState, n, v uint8, yield func(*LeaseState, Step)) {
	node := &s.nodes[n]
	next := *s
	if v != node.granted {
		next.expire(n, v, m.keptLeases(node))
	}
	m.grant(&next, n, v)
	if next != *s {
		yield(&next, Step{Text: "{node} grants leases to {holders}", Node: n, Arg: v})
	}
	if m.has(HolderExpiresFirst) || v == node.granted {
		return
	}
	for holder := range uint8(leaseNodes) {
		if s.nodes[holder].grants[n].holderSet == 0 {
			continue
		}
		next := *s
		next.expire(n, v, 1<<holder)
		m.grant(&next, n, v)
		yield(&next, Step{
			Text: "{node} grants leases to {holders}, while {peer} relies on its former lease",
			Node: n,
			Peer: holder,
			Arg:  v,
		})
	}
}

// keptLeases returns the nodes whose leases from the given grantor remain valid when that grantor
// switches to another set of lease holders. In the complete protocol there are none.
func (m Leases) keptLeases(node *leaseNode) uint8 {
	if node.forgot || !m.has(OneHolderSet) {
		return 1<<leaseNodes - 1
	}
	return 0
}

// expire ends all leases from the grantor, except those for the set of lease holders with number v.
// It spares the nodes in keep, and suspended nodes, whose clocks are stopped.
func (s *LeaseState) expire(grantor, v, keep uint8) {
	for holder := range s.nodes {
		node := &s.nodes[holder]
		if !contains(keep, holder) && !node.suspended && node.grants[grantor].holderSet != v {
			node.grants[grantor] = grant{}
		}
	}
}

// grant lets a grantor grant leases to the set of lease holders with number v.
func (m Leases) grant(s *LeaseState, grantor, v uint8) {
	g := &s.nodes[grantor]
	g.forgot = false
	if g.granted != v {
		g.granted = v
		// The set of lease holders has changed, so the other nodes must confirm this node's pending
		// writes again.
		for w := range s.written {
			if s.writers[w] == grantor && s.ackedBy[w] != 0 && m.has(AckTagged) {
				s.ackedBy[w] = 1 << grantor
			}
		}
	}
	for holder := range s.nodes {
		node := &s.nodes[holder]
		if !contains(s.holderSets[v], holder) || node.suspended || node.grants[grantor].holderSet == v {
			continue // a renewal changes nothing, because only the first grant lists writes
		}
		if m.has(RejectBehind) && node.grantorEpoch < g.grantorEpoch {
			continue
		}
		node.grants[grantor] = grant{holderSet: v}
		if m.has(GrantVector) {
			node.grants[grantor].missing = g.has &^ node.has
		}
	}
	m.acknowledge(s)
}

// faultSteps yields the steps in which node n crashes or is suspended.
func (m Leases) faultSteps(s *LeaseState, n uint8, yield func(*LeaseState, Step)) {
	if int(s.crashes) < m.Bounds.Crashes {
		next := *s
		m.crash(&next, n)
		yield(&next, Step{Text: "{node} crashes and restarts", Node: n})
	}
	if int(s.suspends) < m.Bounds.Suspends {
		next := *s
		next.suspends++
		next.nodes[n].suspended = true
		yield(&next, Step{Text: "{node} is suspended", Node: n})
	}
}

func (m Leases) crash(s *LeaseState, n uint8) {
	s.crashes++
	node := &s.nodes[n]
	node.has = node.synced
	node.grants = [leaseNodes]grant{}
	node.forgot = !m.has(WaitAtStart)
	if !m.has(PersistHighest) {
		node.granted = 0
	}
	for w := range s.written {
		if s.writers[w] == n {
			s.ackedBy[w] = 0
		}
	}
	if s.read.node == n {
		s.read = slowRead{}
	}
}

// readSteps yields the steps of slow reads. Violation checks all other reads.
func (m Leases) readSteps(s *LeaseState, n uint8, yield func(*LeaseState, Step)) {
	node := &s.nodes[n]
	fresh := s.holdsLease(n)
	if !s.read.running && int(s.reads) < m.Bounds.Slow && (fresh || !m.has(ClockFirst)) {
		next := *s
		next.reads++
		next.read = slowRead{running: true, node: n, expected: newest(s.acked)}
		if !m.has(ClockFirst) {
			next.read.seen = newest(node.has)
		}
		yield(&next, Step{Text: "a read begins at {node}", Node: n})
	}
	if s.read.running && s.read.node == n && (fresh || m.has(ClockFirst)) {
		next := *s
		seen := s.read.seen
		if m.has(ClockFirst) {
			seen = newest(node.has)
		}
		if seen < s.read.expected {
			next.staleRead = staleRead{returned: seen, expected: s.read.expected}
		}
		next.read = slowRead{}
		yield(&next, Step{Text: "the read at {node} returns w{arg}", Node: n, Arg: seen})
	}
}

// grantorChanges yields every possible next change of the grantor set.
func (m Leases) grantorChanges(s *LeaseState, yield func(*LeaseState, Step)) {
	current := s.grantorSets[s.grantorEpoch]
	for set := uint8(1); set < 1<<leaseNodes; set++ {
		for consent := range uint8(1 << leaseNodes) {
			if set == current || consent&^current != 0 {
				continue
			}
			smallEnough := !m.has(OneGrantor) || bits.OnesCount8(set^current) == 1
			if smallEnough && (!m.has(Consent) || isMajority(consent, current)) {
				m.changeGrantors(s, set, consent, 0, yield)
			}
			// Alternatively, all grantors that do not consent have been unreachable for a long
			// time, and are removed together.
			stopped := current &^ consent
			removesAllStopped := stopped != 0 && set&stopped == 0
			if removesAllStopped && (set == consent || consent == 0) {
				m.changeGrantors(s, set, consent, stopped, yield)
			}
		}
	}
}

// changeGrantors yields the step that makes set the new grantor set, if the clauses allow it.
// consent is the bit set of the grantors that have agreed to the change, and stopped is the bit set
// of the grantors that are replaced because they are declared switched off.
func (m Leases) changeGrantors(s *LeaseState, set, consent, stopped uint8, yield func(*LeaseState, Step)) {
	unreachable := stopped // including the nodes that stopped earlier
	for n, node := range s.nodes {
		if node.stopped {
			unreachable |= 1 << n
		}
	}
	var held uint8      // the writes that the consenting grantors have
	var reachable uint8 // the writes that the reachable nodes have
	for n, node := range s.nodes {
		if !contains(unreachable, n) {
			reachable |= node.has
		}
		if contains(consent, n) {
			held |= node.has
		}
	}
	added := set &^ s.grantorSets[s.grantorEpoch]
	if (consent|added)&unreachable != 0 || bits.OnesCount8(unreachable) > m.Bounds.Stopped {
		return
	}

	next := *s
	for n := range next.nodes {
		node := &next.nodes[n]
		if stopped != 0 && contains(set, n) && m.has(UnionFirst) && reachable&^node.has != 0 {
			return
		}
		switch {
		case contains(consent, n):
			if m.has(ConsentKnown) && node.grantorEpoch != s.grantorEpoch {
				return
			}
			if m.has(ConsentHeld) && held&^node.has != 0 {
				return
			}
			if m.has(ConsentFree) {
				next.expireBehind(uint8(n), node.grantorEpoch)
			}
		case contains(stopped, n) && m.has(StoppedGrantsNothing):
			node.stopped = true
			next.expireBehind(uint8(n), maxGrantorSets)
		}
	}

	if stopped != 0 {
		// Writes that only the unreachable nodes have are lost. This is allowed, because the
		// guarantee assumes a reachable majority.
		next.acked &= reachable
	}
	next.grantorEpoch++
	next.grantorSets[next.grantorEpoch] = set
	m.acknowledge(&next)
	step := Step{Text: "the grantors change to {set}; {nodes} consent", Node: consent, Peer: stopped, Arg: set}
	if stopped != 0 {
		step.Text = "the grantors change to {set}; {peers} are declared switched off"
	}
	yield(&next, step)
}

// expireBehind ends the leases that the grantor gave to nodes which know only an older grantor set.
func (s *LeaseState) expireBehind(grantor, grantorEpoch uint8) {
	for n := range s.nodes {
		if node := &s.nodes[n]; node.grantorEpoch < grantorEpoch {
			node.grants[grantor] = grant{}
		}
	}
}

// learnSteps yields the steps in which node n learns of a new grantor set or reconnects after
// having been unreachable.
func (m Leases) learnSteps(s *LeaseState, n uint8, yield func(*LeaseState, Step)) {
	node := &s.nodes[n]
	if node.grantorEpoch < s.grantorEpoch && !node.stopped {
		next := *s
		m.learn(&next, n, node.grantorEpoch+1)
		yield(&next, Step{Text: "{node} learns of grantor set {arg}", Node: n, Arg: node.grantorEpoch + 1})
	}
	if node.stopped {
		next := *s
		next.nodes[n].stopped = false
		if m.has(RelearnGrantors) {
			m.learn(&next, n, s.grantorEpoch)
		}
		yield(&next, Step{Text: "{node} reconnects", Node: n})
	}
}

func (m Leases) learn(s *LeaseState, n, change uint8) {
	node := &s.nodes[n]
	if m.has(RegrantOnChange) && node.grantorEpoch != change {
		node.grants = [leaseNodes]grant{}
	}
	node.grantorEpoch = change
	m.acknowledge(s)
}
