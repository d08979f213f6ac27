package consistency

import (
	"cmp"
	"slices"
	"sort"
)

// A causality checks the properties that involve more than one session. It visits the operations of
// all sessions, and visits each read only after the write that it returned.
//
// The operations of a session have consecutive indexes in ops, which are called positions. A
// session's causal past is therefore a vector clock with one position for each writing session. To
// bound memory, the vectors have a column for at most Options.Writers sessions, which are called
// the followed sessions. As in Index, a slot is the number of a version.
//
// Here A and B are followed, and C misses a write that it depends on through B. The last two
// columns show the session's rows after each operation, as [A B]:
//
//	position  session  operation       past   lastRead
//	0         A        put x
//	1         A        put y
//	2         B        get y           [2 0]  [1 0]
//	3         B        put z           [2 0]  [1 0]
//	4         C        get z           [2 4]  [0 3]
//	5         C        get x: nothing  [2 4]  [0 3]
//
// A read merges the past of the write that it returned, so C inherits the 2 from B. lastRead is not
// inherited. At position 5, check does a binary search in each followed session for the first
// operation with a newer version of x, and finds position 0 of A. requirement.raise compares that
// with both rows of C. It is below the 2 in past, so Causal is violated. It is not below the 0 in
// lastRead, so MonotonicWrites holds. Had C read y itself, that would be violated too.
type causality struct {
	*guarantees
	ops   []uint32 // the operations of all sessions, one session after another
	start []uint32 // the first position of each session, followed by len(ops)
	// width is the number of followed sessions, which is the length of each vector clock.
	width  int
	column []uint32 // the column of each session, or none if it is not followed

	// The operations of the followed sessions, grouped by key.
	sessionKeys     []sessionKey
	firstSessionKey []uint32 // by key: its first index in sessionKeys; the last element is len(sessionKeys)
	steps           []step

	// past and lastRead are matrices, stored row by row. They have a column for each followed
	// session, and a row for each session that depends on a followed one.
	row      []uint32 // by session: the number of its row, or none
	past     []uint32 // [s][f]: session s depends on all operations of followed session f before this position
	lastRead []uint32 // [s][f]: the position of f's latest write that s has read

	// These fields are indexed by slot, that is, by version of a key.
	wasRead    []bool   // whether any read returns the version
	position   []uint32 // the position of the version's write, or none until that write is visited
	writerPast []uint32 // the number of the vector clock in pasts that is the writer's causal past, or none
	// pasts stores the causal past of each write that is read, one vector clock after another.
	pasts []uint32
	// newest has, for each key, the slot of the newest version that has been visited so far.
	newest []uint32

	// For each session, next is the position to visit next, and invoked is the position after the
	// last operation that has been invoked so far.
	next, invoked []uint32
	// waiting says for each session whether it has read a write that has not been visited yet.
	waiting []bool
	// waiters lists, by slot, the sessions that are waiting for that write to be visited.
	waiters map[uint32][]uint32
	ready   []uint32 // sessions that can continue
}

// A sessionKey describes the operations of one followed session on one key. They begin at index
// from in causality.steps, and those before the index visited have been visited.
type sessionKey struct {
	column, from, visited uint32
	newest                [2]uint32 // a copy of step.newest from the last operation that was visited
}

// A step is one operation, together with the newest versions of its key that its session had
// written and read up to that point, as slots (see Index). Only acknowledged writes count.
type step struct {
	position uint32
	newest   [2]uint32
}

// Indexes into step.newest and sessionKey.newest.
const (
	byWriting = iota
	byReading
)

func newCausality(g *guarantees) *causality {
	x := g.x
	sessions := len(x.sessions)
	keys := len(x.h.keys.values)
	slots := len(x.writer)
	c := &causality{
		guarantees: g,
		ops:        slices.Concat(x.sessions...),
		row:        slices.Repeat([]uint32{none}, sessions),
		wasRead:    make([]bool, slots),
		position:   slices.Repeat([]uint32{none}, slots),
		writerPast: slices.Repeat([]uint32{none}, slots),
		newest:     make([]uint32, keys),
		waiting:    make([]bool, sessions),
		waiters:    map[uint32][]uint32{},
	}

	position := uint32(0)
	for _, ops := range x.sessions {
		c.start = append(c.start, position)
		position += uint32(len(ops))
	}
	c.next = slices.Clone(c.start)
	c.invoked = slices.Clone(c.start)
	c.start = append(c.start, position)

	versionsRead := 0
	for op, slot := range x.slot {
		if slot != none && !x.h.ops[op].Kind.IsWrite() && !c.wasRead[slot] && x.writer[slot] != none {
			c.wasRead[slot] = true
			versionsRead++
		}
	}

	c.follow()
	c.pasts = make([]uint32, 0, versionsRead*c.width)
	c.buildSessionKeys()
	return c
}

// follow chooses the sessions that get a column in the vector clocks. It spreads them evenly over
// the sessions that write.
func (c *causality) follow() {
	x := c.x
	c.column = slices.Repeat([]uint32{none}, len(c.row))
	var writers []uint32
	for s, ops := range x.sessions {
		if slices.ContainsFunc(ops, func(op uint32) bool { return x.h.ops[op].Kind.IsWrite() }) {
			writers = append(writers, uint32(s))
		}
	}
	c.width = min(len(writers), x.o.Writers)
	for i := range c.width {
		c.column[writers[i*len(writers)/c.width]] = uint32(i)
	}
}

// buildSessionKeys fills sessionKeys, firstSessionKey and steps.
func (c *causality) buildSessionKeys() {
	x := c.x
	var positions []uint32
	for s, column := range c.column {
		if column == none {
			continue
		}
		for i := c.start[s]; i < c.start[s+1]; i++ {
			positions = append(positions, i)
		}
	}

	byKey := groupBy(positions, len(c.newest), func(i uint32) uint32 { return x.h.ops[c.ops[i]].Key })
	c.steps = make([]step, 0, len(positions))
	for _, positions := range byKey {
		first := len(c.sessionKeys)
		c.firstSessionKey = append(c.firstSessionKey, uint32(first))
		for _, position := range positions {
			i := uint32(len(c.steps))
			op := c.ops[position]
			st := step{position: position}
			column := c.column[x.session[op]]
			if n := len(c.sessionKeys); n == first || c.sessionKeys[n-1].column != column {
				c.sessionKeys = append(c.sessionKeys, sessionKey{column: column, from: i, visited: i})
			} else {
				st.newest = c.steps[i-1].newest
			}
			switch {
			case !x.h.ops[op].Kind.IsWrite():
				st.newest[byReading] = max(st.newest[byReading], x.slot[op])
			case x.h.ops[op].Outcome == OK:
				st.newest[byWriting] = max(st.newest[byWriting], x.slot[op])
			}
			c.steps = append(c.steps, st)
		}
	}
	c.firstSessionKey = append(c.firstSessionKey, uint32(len(c.sessionKeys)))
}

// sessionKeysOf returns the elements of sessionKeys that describe a key, sorted by column.
func (c *causality) sessionKeysOf(key uint32) []sessionKey {
	return c.sessionKeys[c.firstSessionKey[key]:c.firstSessionKey[key+1]]
}

// advanceKey marks the next operation of a followed session on a key as visited.
func (c *causality) advanceKey(key, column uint32) {
	sessionKeys := c.sessionKeysOf(key)
	i, _ := slices.BinarySearchFunc(sessionKeys, column, func(sk sessionKey, column uint32) int { return cmp.Compare(sk.column, column) })
	sk := &sessionKeys[i]
	sk.newest = c.steps[sk.visited].newest
	sk.visited++
}

// firstAbove returns the first operation of sk by which its session had written or read, depending
// on how, a version newer than slot. The caller ensures that there is such an operation.
func (c *causality) firstAbove(sk *sessionKey, how int, slot uint32) step {
	steps := c.steps[sk.from:sk.visited]
	return steps[sort.Search(len(steps), func(i int) bool { return steps[i].newest[how] > slot })]
}

// run visits the operations in order of invocation. If a session reads a write that has not been
// visited yet, it waits for that write. A session that is still waiting at the end is part of a
// causal cycle, or depends on one.
func (c *causality) run() {
	for _, op := range c.x.byInvoked {
		s := c.x.session[op]
		if s == none {
			continue
		}
		c.invoked[s]++
		if at := c.invoked[s]; at < c.start[s+1] && c.x.h.ops[c.ops[at]].Invoked == c.x.h.ops[op].Invoked {
			continue // more operations were invoked at the same instant
		}
		c.ready = append(c.ready, s)
		for len(c.ready) > 0 {
			s = c.ready[len(c.ready)-1]
			c.ready = c.ready[:len(c.ready)-1]
			c.advance(s)
		}
	}

	for s, waits := range c.waiting {
		if !waits {
			continue
		}
		if op := c.ops[c.next[s]]; c.x.inScope(op) {
			c.addViolation(causal, op, none, "that write causally depends on this operation", nil)
		}
	}
}

// advance visits the operations of session s that have been invoked so far, until it has to wait.
func (c *causality) advance(s uint32) {
	for !c.waiting[s] && c.next[s] < c.invoked[s] {
		from := c.next[s]
		ops := c.ops[from:c.start[s+1]]
		ops = ops[:c.x.simultaneous(ops)]
		if from+uint32(len(ops)) > c.invoked[s] {
			return
		}
		if slot := c.unvisitedWrite(ops); slot != none {
			c.waiting[s] = true
			c.waiters[slot] = append(c.waiters[slot], s)
			return
		}
		for _, op := range ops {
			c.check(s, op)
		}
		c.checkSnapshots(ops)
		for i, op := range ops {
			c.learn(s, op, from+uint32(i))
		}
		c.next[s] += uint32(len(ops))
	}
}

// unvisitedWrite returns the slot of the first write that ops read and that has not been visited
// yet, or none.
func (c *causality) unvisitedWrite(ops []uint32) uint32 {
	for _, op := range ops {
		slot := c.x.slot[op]
		if c.position[slot] != none || c.x.h.ops[op].Kind.IsWrite() {
			continue
		}
		if w := c.x.writer[slot]; w == none || c.x.session[w] == none {
			continue
		}
		return slot
	}
	return none
}

// check compares an operation of session s with the causal past of that session.
func (c *causality) check(s, op uint32) {
	x := c.x
	key := x.h.ops[op].Key
	slot := c.x.slot[op]
	if !x.inScope(op) {
		return
	}
	isRead := !x.h.ops[op].Kind.IsWrite()
	if isRead {
		x.addCase(&c.findings[monotonicWrites], op)
		x.addCase(&c.findings[writesFollowReads], op)
	}
	if slot >= c.newest[key] || c.row[s] == none {
		return
	}

	row := int(c.row[s]) * c.width
	past := c.past[row : row+c.width]
	lastRead := c.lastRead[row : row+c.width]
	var inPast requirement
	// direct has what s must see because the sessions that it has read from had written it earlier
	// (byWriting) or had read it earlier (byReading).
	var direct [2]requirement
	sessionKeys := c.sessionKeysOf(key)
	for i := range sessionKeys {
		sk := &sessionKeys[i]
		for how, newest := range sk.newest {
			if newest <= slot || past[sk.column] == 0 {
				continue
			}
			newer := c.firstAbove(sk, how, slot)
			inPast.raise(newer, how, past[sk.column])
			if isRead {
				direct[how].raise(newer, how, lastRead[sk.column])
			}
		}
	}

	if r := direct[byWriting]; r.slot > slot {
		c.addViolation(monotonicWrites, op, r.slot, writtenByWriter, func() []uint32 { return c.directWitness(s, r) })
	}
	if r := direct[byReading]; r.slot > slot {
		c.addViolation(writesFollowReads, op, r.slot, readByWriter, func() []uint32 { return c.directWitness(s, r) })
	}
	if inPast.slot > slot {
		c.addViolation(causal, op, inPast.slot, inItsPast, func() []uint32 { return c.chain(s, inPast.position) })
	}
}

// A requirement is a version that a session must see, because the version is in the causal past of
// a write that the session depends on. slot is the number of that version (see Index), and position
// identifies the operation that wrote or read it.
type requirement struct {
	slot, position uint32
	// write is the bound that was passed to raise. If that came from lastRead, it is the position
	// of a later write that the session has read.
	write uint32
}

// raise makes r require the version that step s had written or read, as how says, if that version
// is newer than r.slot and s is at a position below before.
func (r *requirement) raise(s step, how int, before uint32) {
	if s.position < before && s.newest[how] > r.slot {
		*r = requirement{slot: s.newest[how], position: s.position, write: before}
	}
}

// directWitness returns the operations that prove why session s must see the version that r
// requires: the operation in which another session wrote or read that version, a later write of
// that other session, and the operation in which s read that later write.
func (c *causality) directWitness(s uint32, r requirement) []uint32 {
	x := c.x
	w := c.ops[r.write]
	read := slices.IndexFunc(x.sessions[s], func(op uint32) bool { return x.slot[op] == x.slot[w] && !x.h.ops[op].Kind.IsWrite() })
	return []uint32{c.ops[r.position], w, x.sessions[s][read]}
}

// chain returns the chain of operations through which session s depends on the operation at
// position, starting with that operation.
func (c *causality) chain(s, position uint32) (ops []uint32) {
	from := c.x.session[c.ops[position]]
	for s != from {
		read, written := c.firstLink(s, position)
		ops = append(ops, read, written)
		s = c.x.session[written]
	}
	ops = append(ops, c.ops[position])
	slices.Reverse(ops)
	return ops
}

// firstLink returns the first read through which session s came to depend on the operation at
// position, and the write that this read returned.
func (c *causality) firstLink(s, position uint32) (read, written uint32) {
	for _, op := range c.x.sessions[s] {
		if c.showsEffect(op, position) {
			return op, c.x.writer[c.x.slot[op]]
		}
	}
	panic("consistency: a session knows a write that it never read")
}

// showsEffect reports whether op read a write that is, or depends on, the operation at position.
// That operation must belong to a followed session.
func (c *causality) showsEffect(op, position uint32) bool {
	x := c.x
	slot := c.x.slot[op]
	if x.h.ops[op].Kind.IsWrite() || !x.h.ops[op].found() || c.position[slot] == none {
		return false
	}
	session := x.session[c.ops[position]]
	if x.session[x.writer[slot]] == session && c.position[slot] >= position {
		return true
	}
	vector := c.writerPast[slot]
	return vector != none && c.storedPast(vector)[c.column[session]] > position
}

// storedPast returns the vector clock with the given number in pasts.
func (c *causality) storedPast(number uint32) []uint32 {
	from := int(number) * c.width
	return c.pasts[from : from+c.width]
}

// learn records the effects of op, which session s invoked at the given position. A read extends
// the causal past of s, and a write wakes the sessions that wait for it.
func (c *causality) learn(s, op, position uint32) {
	x := c.x
	key := x.h.ops[op].Key
	slot := c.x.slot[op]
	c.newest[key] = max(c.newest[key], slot)
	if column := c.column[s]; column != none {
		c.advanceKey(key, column)
	}
	if !x.h.ops[op].Kind.IsWrite() {
		// A read that finds nothing because a tombstone was garbage collected does not inherit the
		// causal past of the delete.
		if w := x.writer[slot]; w != none && x.session[w] != none && x.h.ops[op].found() {
			c.learnRead(s, slot, w)
		}
		return
	}
	if c.row[s] != none && c.wasRead[slot] {
		c.writerPast[slot] = uint32(len(c.pasts) / c.width)
		row := int(c.row[s]) * c.width
		c.pasts = append(c.pasts, c.past[row:row+c.width]...)
	}
	c.position[slot] = position
	for _, waiter := range c.waiters[slot] {
		c.waiting[waiter] = false
		c.ready = append(c.ready, waiter)
	}
	delete(c.waiters, slot)
}

// learnRead adds the write w, which has the given slot, to the causal past of session s.
func (c *causality) learnRead(s, slot, w uint32) {
	column := c.column[c.x.session[w]]
	if len(c.x.sessions[s]) == 1 || (column == none && c.writerPast[slot] == none) {
		return
	}
	row := c.rowOf(s) * c.width
	past := c.past[row : row+c.width]
	if vector := c.writerPast[slot]; vector != none {
		for i, p := range c.storedPast(vector) {
			past[i] = max(past[i], p)
		}
	}
	if column == none {
		return
	}
	position := c.position[slot]
	last := &c.lastRead[row+int(column)]
	past[column] = max(past[column], position+1)
	*last = max(*last, position)
}

// rowOf returns the row of session s in past and lastRead, and adds one if necessary.
func (c *causality) rowOf(s uint32) int {
	if c.row[s] == none {
		c.row[s] = uint32(len(c.past) / c.width)
		c.past = append(c.past, make([]uint32, c.width)...)
		c.lastRead = append(c.lastRead, make([]uint32, c.width)...)
	}
	return int(c.row[s])
}
