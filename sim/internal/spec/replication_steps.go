package spec

// replicationSteps yields the successors of the state s.
type replicationSteps struct {
	Replication
	s     *ReplicationState
	yield func(*ReplicationState, Step)
}

// Steps implements System.
func (m Replication) Steps(s *ReplicationState, yield func(*ReplicationState, Step)) {
	x := replicationSteps{Replication: m, s: s, yield: yield}
	for n := range m.size() {
		x.membership(n)
		if s.nodes[n].status == nonMember {
			continue
		}
		if x.hasRoom() && s.member(s.nodes[n].epoch, n) {
			x.acceptWrite(n)
			x.closeTimestamp(n)
		}
		x.restart(n)
		for rank := uint8(1); rank <= s.count; rank++ {
			x.receiveCopy(n, rank)
			x.receiveClosed(n, rank)
		}
		for peer := range m.size() {
			if peer != n && s.nodes[peer].status == ready {
				x.exchange(n, peer)
			}
		}
		if m.Bounds.StableAdvances {
			x.advanceStable(n)
		}
	}
	x.decide()
	x.advanceScan()
}

// emit yields the state next. Unless Bounds.Unsynced is set, it first syncs every node.
func (x *replicationSteps) emit(next *ReplicationState, step Step) {
	if x.Bounds.Removals > 0 {
		for n := range next.nodes {
			r := &next.nodes[n].memory
			for k := range r.store {
				r.newestShown[k] = max(r.newestShown[k], next.clientWrite(r.store[k]))
			}
		}
	}
	if !x.Bounds.Unsynced {
		for n := range next.nodes {
			next.nodes[n].disk = next.nodes[n].memory
		}
	}
	x.yield(next, step)
}

func (x *replicationSteps) hasRoom() bool { return x.s.count < maxEvents }

// acceptWrite yields the steps in which node n accepts a write, which also syncs all of its earlier
// changes.
func (x *replicationSteps) acceptWrite(n uint8) {
	s := x.s
	node := &s.nodes[n]
	deletes := s.countEvents(anyNode, deletion)
	if node.status != ready || s.countEvents(anyNode, put)+deletes >= x.Bounds.Writes {
		return
	}
	for key := range uint8(x.Bounds.Keys) {
		for _, k := range []kind{put, deletion} {
			if k == deletion && deletes == x.Bounds.Deletes {
				continue
			}
			from := node.last
			if x.has(StampAbove) {
				from = max(from, node.memory.store[key])
			}
			for rank := from + 1; rank <= s.count+1; rank++ {
				next := *s
				next.write(n, rank, key, k)
				x.emit(&next, Step{Text: "{node} writes {event}", Node: n, Arg: rank})
			}
		}
	}
}

// closeTimestamp yields the steps in which node n issues a closed timestamp, which also syncs all
// of its earlier changes.
func (x *replicationSteps) closeTimestamp(n uint8) {
	s := x.s
	node := &s.nodes[n]
	awaitsMembers := x.has(StartupCheck) && node.startupCheck&s.epochs[node.epoch].members != 0
	if awaitsMembers || s.countEvents(n, closing) == x.Bounds.Closes {
		return
	}
	// While a node waits for an admission that it has proposed, its closed timestamp must stay
	// below minTimestamp, the lower bound for the new member's timestamps.
	from, to := node.last+1, s.count+1
	if node.minTimestamp != 0 && x.has(CloseBelowMin) {
		from, to = node.minTimestamp, node.minTimestamp
	}
	for rank := from; rank <= to; rank++ {
		next := *s
		need := s.ownWrites(n, rank, !x.has(CloseEarlierIncarnations)) & node.memory.covered
		next.insert(rank, event{kind: closing, node: n, incarnation: node.incarnation, epoch: node.epoch, need: need})
		own := &next.nodes[n]
		own.memory.closedSeen |= bit(rank)
		own.last = max(own.last, rank)
		own.disk = own.memory
		x.emit(&next, Step{Text: "{node} closes {event}", Node: n, Arg: rank})
	}
}

func (s *ReplicationState) write(n, rank, key uint8, k kind) {
	s.insert(rank, event{kind: k, node: n, key: key, incarnation: s.nodes[n].incarnation, epoch: s.nodes[n].epoch})
	node := &s.nodes[n]
	node.last = rank
	s.stampedBelow = s.stampedBelow || node.memory.store[key] > rank
	node.memory.store[key] = max(node.memory.store[key], rank)
	node.memory.cover(rank)
	node.disk = node.memory
}

// restart yields the steps in which node n syncs, restarts, or is backed up or restored.
func (x *replicationSteps) restart(n uint8) {
	s := x.s
	node := &s.nodes[n]
	if x.Bounds.Unsynced && node.memory != node.disk {
		next := *s
		next.nodes[n].disk = node.memory
		x.emit(&next, Step{Text: "{node} syncs", Node: n})
	}
	if int(s.restores) < x.Bounds.Restores {
		x.restore(n)
	}
	if int(s.restarts) == x.Bounds.Restarts {
		return
	}
	next := *s
	next.restarts++
	own := &next.nodes[n]
	own.memory = own.disk
	own.incarnation++
	if !x.has(StampAboveClosed) {
		own.last = newest(s.ownWrites(n, s.count+1, false))
	}
	if s.scan.running && (s.scan.node == n || s.scan.donor == n) {
		next.scan = scan{}
	}
	x.emit(&next, Step{Text: "{node} restarts", Node: n})
}

// restore yields the step in which the disk of node n is backed up, or restored from that backup.
func (x *replicationSteps) restore(n uint8) {
	next := *x.s
	b := &next.backup
	if !b.taken {
		*b = backup{taken: true, node: n, disk: next.nodes[n].disk}
		x.emit(&next, Step{Text: "the disk of {node} is backed up", Node: n})
		return
	}
	if b.node == n && next.nodes[n].disk != b.disk {
		node := &next.nodes[n]
		node.memory = b.disk
		node.disk = b.disk
		node.incarnation++
		node.startupCheck = (1<<x.size() - 1) &^ (1 << n)
		next.markLost()
		next.restores++
		next.backup = backup{}
		x.emit(&next, Step{Text: "{node} restarts from its backup", Node: n})
	}
}

// markLost marks the writes that no node has as lost. The model assumes that no message in flight
// outlives the restore of a backup.
func (s *ReplicationState) markLost() {
	for rank := uint8(1); rank <= s.count; rank++ {
		e := s.at(rank)
		e.lost = e.isWrite()
		for n := range s.nodes {
			for _, r := range []*replica{&s.nodes[n].memory, &s.nodes[n].disk} {
				e.lost = e.lost && r.covered&bit(rank) == 0 && r.store[e.key] != rank
			}
		}
	}
}

// receiveCopy yields the step in which node n receives a copy of a write, which may be arbitrarily
// late.
func (x *replicationSteps) receiveCopy(n, rank uint8) {
	s := x.s
	node := &s.nodes[n]
	e := s.at(rank)
	isOwn := e.node == n && e.incarnation == node.incarnation
	if !e.isWrite() || e.lost || isOwn || x.rejects(s, n, rank) {
		return
	}
	next := *s
	r := &next.nodes[n].memory
	x.merge(s, r, rank)
	if node.status == ready && rank > r.stable && s.nextMissing(r, rank, node.epoch) == rank {
		r.cover(rank)
	} else {
		x.logOutOfOrder(r, rank)
	}
	if next != *s {
		x.emit(&next, Step{Text: "{node} gets a copy of {event}", Node: n, Arg: rank})
	}
}

func (x *replicationSteps) receiveClosed(n, rank uint8) {
	if x.Bounds.StepwiseClosed && x.s.at(rank).kind == closing && x.s.nodes[n].memory.closedSeen&bit(rank) == 0 {
		next := *x.s
		next.nodes[n].memory.closedSeen |= bit(rank)
		x.emit(&next, Step{Text: "{node} receives {event}", Node: n, Arg: rank})
	}
}

// exchange yields the steps in which node n gets something from a peer that is ready: a snapshot,
// its stable or resolved timestamp, or a row.
func (x *replicationSteps) exchange(n, peer uint8) {
	s := x.s
	node := &s.nodes[n]
	other := &s.nodes[peer]
	switch {
	case node.status == needsSnapshot:
		if !s.scan.running && s.member(node.epoch, n) {
			next := *s
			next.scan = scan{
				running:  true,
				node:     n,
				donor:    peer,
				vector:   other.memory.covered,
				resolved: x.resolved(s, peer, &other.memory),
				stable:   other.memory.stable,
			}
			x.emit(&next, Step{Text: "{node} starts a snapshot from {peer}", Node: n, Peer: peer})
		}
		return
	case node.epoch == s.epoch && !s.member(s.epoch, peer), other.epoch == s.epoch && !s.member(s.epoch, n):
		return // one of them knows that the other was removed
	}

	if other.memory.stable > x.resolved(s, n, &node.memory) && x.has(SnapshotIfBehind) {
		next := *s
		next.nodes[n].status = needsSnapshot
		x.emit(&next, Step{Text: "{node} is behind the stable timestamp of {peer} and needs a snapshot", Node: n, Peer: peer})
		return
	}
	if other.memory.stable > node.memory.stable {
		next := *s
		next.collect(&next.nodes[n].memory, other.memory.stable)
		x.emit(&next, Step{Text: "{node} adopts the stable timestamp of {peer}, {event}", Node: n, Peer: peer, Arg: other.memory.stable})
	}
	if x.has(SnapshotIfBehind) && node.memory.stable > x.resolved(s, peer, &other.memory) {
		return // the peer needs a snapshot, so it sends nothing
	}

	missing := other.memory.covered & s.ownWrites(n, s.count+1, false) &^ node.memory.covered
	if contains(node.startupCheck, peer) && node.epoch == other.epoch && missing == 0 {
		next := *s
		next.nodes[n].startupCheck &^= 1 << peer
		x.emit(&next, Step{Text: "{node} holds all of its own writes that {peer} reports", Node: n, Peer: peer})
	}
	for rank := uint8(1); rank <= s.count; rank++ {
		if s.at(rank).isWrite() && s.nextMissing(&node.memory, rank, node.epoch) == rank {
			x.pull(n, peer, rank)
		}
	}
	if x.Bounds.StepwiseClosed {
		x.adoptResolved(n, peer)
	}
}

// adoptResolved yields the step in which node n adopts the synced resolved timestamp of a peer.
func (x *replicationSteps) adoptResolved(n, peer uint8) {
	s := x.s
	node, other := &s.nodes[n], &s.nodes[peer]
	resolved := x.resolved(s, peer, &other.disk)
	if resolved <= x.resolved(s, n, &node.memory) || node.epoch < other.epoch {
		return
	}
	if x.has(ResolvedIfCovered) && other.disk.covered&^node.memory.covered != 0 {
		return
	}
	next := *s
	next.nodes[n].memory.peerResolved = resolved
	x.emit(&next, Step{Text: "{node} adopts the resolved timestamp of {peer}, {event}", Node: n, Peer: peer, Arg: resolved})
}

// pull yields the step in which node n receives a log batch from peer that contains only the write
// with the given rank.
func (x *replicationSteps) pull(n, peer, rank uint8) {
	s := x.s
	node := &s.nodes[n]
	other := &s.nodes[peer]
	e := s.at(rank)
	has := other.memory.covered
	if s.writerRemoved(rank, node.epoch) {
		has |= other.memory.rows // the writer is gone, so a copy that arrived out of order may be the only one left
	}
	logged := other.memory.rows&bit(rank) != 0
	if has&bit(rank) == 0 || x.rejects(s, n, rank) || (x.has(NoGaps) && !logged) {
		return
	}
	next := *s
	r := &next.nodes[n].memory
	if held := other.memory.store[e.key]; held != 0 && logged && (held == rank || x.has(SendLatest)) {
		if x.rejectsCarried(n, held) {
			return
		}
		x.merge(s, r, held)
		if r.covered&bit(held) == 0 && x.has(LogCarried) {
			x.logOutOfOrder(r, held)
		}
	}
	r.cover(rank)
	x.emit(&next, Step{Text: "{node} pulls from {peer} the row of {event}", Node: n, Peer: peer, Arg: rank})
}

// advanceStable yields a step for each stable timestamp that node n may set, given the members'
// progress.
func (x *replicationSteps) advanceStable(n uint8) {
	s := x.s
	node := &s.nodes[n]
	if node.status != ready || !s.member(node.epoch, n) {
		return
	}
	limit := s.count
	for k := range uint8(nodes) {
		other := &s.nodes[k]
		if !s.member(node.epoch, k) || (!x.has(StableAllMembers) && k != n) {
			continue
		}
		r := &other.disk
		if !x.has(StableSynced) {
			r = &other.memory
		}
		limit = min(limit, x.resolved(s, k, r))
	}
	for stable := node.memory.stable + 1; stable <= limit; stable++ {
		if stable < limit && !s.at(stable).isWrite() {
			continue // this would have the same effect as stopping at the previous write
		}
		next := *s
		next.collect(&next.nodes[n].memory, stable)
		x.emit(&next, Step{Text: "{node} advances the stable timestamp to {event}", Node: n, Arg: stable})
	}
}
