package spec

import "math/bits"

// membership yields the steps in which node n proposes an epoch, says which writes it has of the
// members that are being removed, or adopts an epoch.
func (x *replicationSteps) membership(n uint8) {
	s := x.s
	node := &s.nodes[n]
	p := &s.proposal
	if node.epoch < s.epoch {
		next := *s
		x.adoptEpoch(&next, n)
		x.emit(&next, Step{Text: "{node} adopts epoch {arg}", Node: n, Arg: node.epoch + 1})
		return
	}
	if node.status != ready || !s.member(s.epoch, n) {
		return
	}
	if p.running && p.epoch.removed != 0 && contains(p.epoch.members, n) && !contains(p.reported, n) {
		next := *s
		x.report(&next, n)
		x.emit(&next, Step{Text: "{node} reports what it holds of {set}", Node: n, Arg: p.epoch.removed})
	}
	if p.running || int(s.epoch)+1 == maxEpochs {
		return
	}
	removals, admissions := s.countEpochs()
	if removals < x.Bounds.Removals {
		x.proposeRemovals(n)
	}
	if admissions < x.Bounds.Admissions && x.hasRoom() {
		x.proposeAdmissions(n)
	}
}

// proposeRemovals yields a step for each set of other members that node n may propose to remove.
func (x *replicationSteps) proposeRemovals(n uint8) {
	s := x.s
	members := s.epochs[s.epoch].members
	for removed := uint8(1); removed < 1<<nodes; removed++ {
		if removed&^members != 0 || contains(removed, n) || bits.OnesCount8(removed) > max(1, x.Bounds.RemovedAtOnce) {
			continue
		}
		next := *s
		next.proposal = proposal{running: true, epoch: epoch{members: members &^ removed, removed: removed}}
		if !x.has(CutoffKeepsEarlier) {
			next.proposal.epoch.cutoff = s.epochs[s.lastRemoval(s.epoch)].cutoff
		}
		x.emit(&next, Step{Text: "{node} proposes to remove {set}", Node: n, Arg: removed})
	}
}

// proposeAdmissions yields a step for each newcomer and each minTimestamp that node n may propose.
func (x *replicationSteps) proposeAdmissions(n uint8) {
	s := x.s
	node := &s.nodes[n]
	members := s.epochs[s.epoch].members
	for k := range x.size() {
		if contains(members, k) || s.nodes[k].status != nonMember {
			continue
		}
		for rank := node.last + 1; rank <= s.count+1; rank++ {
			next := *s
			next.insert(rank, event{kind: admission, node: n, epoch: node.epoch})
			next.nodes[n].last = rank
			next.nodes[n].minTimestamp = rank
			next.proposal = proposal{running: true, epoch: epoch{members: members | 1<<k, admitted: k, minTimestamp: rank}}
			x.emit(&next, Step{Text: "{node} proposes to admit {peer} above {event}", Node: n, Peer: k, Arg: rank})
		}
	}
}

// report makes node n tell the proposer of a removal which writes of the removed members it has.
// From then on, n rejects further writes of those members.
func (x *replicationSteps) report(s *ReplicationState, n uint8) {
	node := &s.nodes[n]
	p := &s.proposal
	if x.has(ReportSynced) {
		node.disk = node.memory
	}
	removedBefore := uint8(1<<nodes-1) &^ s.epochs[s.epoch].members
	holds := node.memory.covered
	if x.has(ReportOutOfOrder) {
		holds |= node.memory.rows
	}
	writers := p.epoch.removed
	if x.has(CutoffKeepsEarlier) {
		writers |= removedBefore
	}
	if p.reported == 0 || x.has(CutoffIsUnion) {
		for rank := uint8(1); rank <= s.count; rank++ {
			e := s.at(rank)
			if e.isWrite() && contains(writers, e.node) && holds&bit(rank) != 0 && !s.isDiscarded(rank, s.epoch) {
				p.epoch.cutoff |= bit(rank)
			}
		}
	}
	p.reported |= 1 << n
	if x.has(RejectRemoved) {
		node.rejects |= p.epoch.removed
	}
	if x.has(RejectRemovedBefore) {
		node.rejects |= removedBefore
	}
}

// countEpochs counts the epochs that have removed members, and those that have admitted one.
func (s *ReplicationState) countEpochs() (removals, admissions int) {
	for _, e := range s.epochs[1 : s.epoch+1] {
		if e.removed != 0 {
			removals++
		} else {
			admissions++
		}
	}
	return removals, admissions
}

func (x *replicationSteps) adoptEpoch(s *ReplicationState, n uint8) {
	node := &s.nodes[n]
	wasMember := node.status != nonMember
	node.epoch++
	node.minTimestamp = 0
	node.rejects = 0
	e := &s.epochs[node.epoch]
	switch isMember := contains(e.members, n); {
	case isMember && !wasMember:
		node.status = needsSnapshot
		if x.has(StampAboveMin) {
			node.last = max(node.last, e.minTimestamp)
		}
	case !isMember && wasMember:
		node.status = nonMember
		x.leave(s, n)
	}
}

// leave resets a removed node so that it can rejoin as a new member.
func (x *replicationSteps) leave(s *ReplicationState, n uint8) {
	node := &s.nodes[n]
	if !x.has(NoReissue) {
		for _, rank := range node.memory.store {
			if rank != 0 && s.isDiscarded(rank, node.epoch) {
				node.orphan = rank
			}
		}
	}
	node.incarnation++
	if x.has(StartEmpty) {
		node.memory = replica{}
		node.last = 0
	}
	node.disk = node.memory
}

// decide yields the step in which the current proposal becomes the next epoch, and the steps in
// which a competing proposal makes a node forget its minTimestamp.
func (x *replicationSteps) decide() {
	s := x.s
	p := &s.proposal
	if !p.running {
		return
	}
	if p.epoch.removed == 0 || p.reported == p.epoch.members {
		next := *s
		next.epoch++
		next.epochs[next.epoch] = p.epoch
		next.proposal = proposal{}
		x.emit(&next, Step{Text: "epoch {arg} is decided", Arg: next.epoch})
	}
	for n := range s.nodes {
		if s.nodes[n].minTimestamp != 0 && !x.has(KeepMin) {
			next := *s
			next.nodes[n].minTimestamp = 0
			x.emit(&next, Step{Text: "{node} accepts another proposal and forgets its minimum timestamp", Node: uint8(n)})
		}
	}
}

// advanceScan yields the next step of the snapshot in progress.
func (x *replicationSteps) advanceScan() {
	s := x.s
	c := &s.scan
	if !c.running {
		return
	}
	donor := &s.nodes[c.donor]
	step := Step{Node: c.node, Peer: c.donor, Arg: c.at}
	next := *s
	switch {
	case donor.status != ready, int(c.at) < x.Bounds.Keys && x.rejectsCarried(c.node, donor.memory.store[c.at]):
		next.scan = scan{}
		step.Text = "{node} restarts its snapshot"
	case int(c.at) < x.Bounds.Keys:
		next.scan.staged[c.at] = donor.memory.store[c.at]
		next.scan.at++
		step.Text = "{node} scans key {arg} of {peer}"
	case x.has(ScanCurrent) && donor.memory.stable > c.resolved:
		next.scan = scan{}
		step.Text = "{node} restarts its snapshot"
	default:
		x.finishScan(&next)
		step.Text = "{node} has installed its snapshot and is ready"
	}
	x.emit(&next, step)
}

// rejectsCarried reports whether node n rejects a row or a snapshot entry because it carries the
// write with the given rank, which comes from a member that is being removed or has been removed.
func (x *replicationSteps) rejectsCarried(n, rank uint8) bool {
	return x.has(RejectCarried) && rank != 0 && x.rejects(x.s, n, rank)
}

// finishScan installs the snapshot in s.
func (x *replicationSteps) finishScan(s *ReplicationState) {
	c := s.scan
	node, donor := &s.nodes[c.node], &s.nodes[c.donor]
	for node.epoch < donor.epoch {
		x.adoptEpoch(s, c.node)
		if node.status == nonMember {
			s.scan = scan{}
			return
		}
	}

	r := &node.memory
	stable := c.stable
	vector := c.vector
	if x.has(StableAfterScan) {
		stable = donor.memory.stable
	}
	if !x.has(VectorBeforeScan) {
		vector = donor.memory.covered
	}
	for k := range r.store {
		if r.store[k] <= stable && x.has(ClearBelowStable) {
			r.store[k] = 0
		}
		r.store[k] = max(r.store[k], c.staged[k])
	}
	r.covered |= vector
	for _, rank := range r.store {
		if rank != 0 && r.covered&bit(rank) == 0 && x.has(LogCarried) {
			x.logOutOfOrder(r, rank)
		}
	}
	s.collect(r, max(r.stable, stable))
	node.status = ready
	if c.resolved > x.resolved(s, c.node, r) {
		r.peerResolved = c.resolved
	}
	node.disk = *r
	s.scan = scan{}

	if old := node.orphan; old != 0 && s.count < maxEvents {
		s.write(c.node, s.count+1, s.at(old).key, s.at(old).kind)
		s.at(s.count).reissueOf = old
		node.orphan = 0
	}
}
