package invariant

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/store"
)

// This file is what was ever written, and which of it a machine has to hold.

// An originLog is all that one origin has made durable; its write number s is at s-1.
type originLog struct {
	writes []write
	synced uint64 // up to here they are on the disk for good
}

type write struct {
	key        *keyHistory
	timestamp  clock.Timestamp
	at         time.Duration     // when it became durable
	holders    int               // machines that cover it
	reachedAll bool              // all of them did at some time
	content    store.Fingerprint // of its entry, zero until one was seen
}

func (c *checker) originLog(origin store.Origin) *originLog {
	if c.originLogs[origin] == nil {
		c.originLogs[origin] = &originLog{}
	}
	return c.originLogs[origin]
}

// findWrite returns write number seq of origin, nil if no such write ever became durable there.
func (c *checker) findWrite(origin store.Origin, seq uint64) *write {
	s := c.originLogs[origin]
	if s == nil || seq == 0 || seq > uint64(len(s.writes)) {
		return nil
	}
	return &s.writes[seq-1]
}

// countHolders notes that so many more machines cover all that vector does.
func (c *checker) countHolders(vector store.VersionVector, machines int) {
	for _, dot := range vector {
		for seq := range dot.Seq {
			if known := c.findWrite(dot.Origin, seq+1); known != nil {
				known.holders += machines
			}
		}
	}
}

// A keyHistory is all that was ever written to one key.
type keyHistory struct {
	key        store.Key
	number     int             // among all
	origins    []uint32        // that wrote it, by originNumber, ascending
	versions   []writeID       // ascending
	acks       []store.Version // that were acknowledged …
	maxAcked   store.Version   // … the greatest of them …
	regionAcks []regionAck     // … and those of regions, ascending
	recent     []*store.Entry  // the last few
	expired    store.Version   // the greatest that may be collected …
	expiredAt  clock.Timestamp // … and the first known stable timestamp at which it may
}

// A writeID names a write: by its version, and by its number at its origin.
type writeID struct {
	store.Version
	seq uint64
}

func idOf(e *store.Entry) writeID { return writeID{e.Version, e.Seq} }

func (c *checker) keyHistory(key store.Key) *keyHistory {
	h := c.keys[key]
	if h == nil {
		h = &keyHistory{key: key, number: len(c.histories)}
		c.keys[key] = h
		c.sortedKeys.Set(h)
		c.histories = append(c.histories, h)
	}
	return h
}

func (h *keyHistory) find(v store.Version) (int, bool) {
	return slices.BinarySearchFunc(h.versions, v, func(w writeID, v store.Version) int { return w.Compare(v) })
}

func (h *keyHistory) insert(w writeID) {
	i, _ := h.find(w.Version)
	h.versions = slices.Insert(h.versions, i, w)
}

// id returns v with its number, which is 0 if v is not among h.
func (h *keyHistory) id(v store.Version) writeID {
	if i, ok := h.find(v); ok {
		return h.versions[i]
	}
	return writeID{Version: v}
}

// dropAcks forgets the acknowledgements that gone picks: no machine owes these writes any more.
func (h *keyHistory) dropAcks(gone func(store.Version) bool) {
	h.acks = slices.DeleteFunc(h.acks, gone)
	h.maxAcked = store.Version{}
	for _, v := range h.acks {
		h.maxAcked = later(h.maxAcked, v)
	}
}

func later(a, b store.Version) store.Version {
	if a.Compare(b) > 0 {
		return a
	}
	return b
}

// A writeTimeline holds all durable writes in the order of their timestamps.
type writeTimeline struct {
	writes      []writeID
	maxResolved clock.Timestamp // the greatest of any read view
	stable      clock.Timestamp // likewise
}

// after returns the index of the first write past t.
func (c *writeTimeline) after(t clock.Timestamp) int {
	return sort.Search(len(c.writes), func(i int) bool { return c.writes[i].Timestamp.Compare(t) > 0 })
}

// sameVector reports whether a and b share their memory, as read views do until a vector changes.
func sameVector(a, b store.VersionVector) bool {
	return len(a) > 0 && len(a) == len(b) && &a[0] == &b[0]
}

// covers reports whether a replica with that version vector and stable timestamp holds write seq
// of origin, or what superseded it. An origin that is not in the vector, and that began at or
// below the stable timestamp, was garbage-collected.
func (c *checker) covers(vector store.VersionVector, stable clock.Timestamp, origin store.Origin, seq uint64) bool {
	at := vector.At(origin)
	return at >= seq || c.cfg.Collection == sim.Collect && at == 0 && origin.Incarnation.Start.Compare(stable) <= 0
}

// coveredBy is covers for what m shows.
func (c *checker) coveredBy(m sim.Machine, origin store.Origin, seq uint64) bool {
	view := m.ReadView()
	return c.covers(view.Vector, view.Stable, origin, seq)
}

// hasShown is covers for what m showed last, also if it is down.
func (c *checker) hasShown(m sim.Machine, origin store.Origin, seq uint64) bool {
	l := &c.state[m.Index()]
	return c.covers(l.vector, l.stable, origin, seq)
}

// holds reports whether m, which covers v, holds under key what it has to: v, what supersedes it,
// or nothing where that was collected, be it by the donor of a snapshot. It returns the entry, nil for none.
func (c *checker) holds(m sim.Machine, key store.Key, v store.Version) (*store.Entry, bool) {
	if e, ok := holdsOnDisk(m, key, v); e != nil {
		return e, ok
	}
	l := &c.state[m.Index()]
	return nil, c.isCollected(key, v, l.stable) || l.needsSnapshot && c.isCollected(key, v, c.timeline.stable)
}

// holdsOnDisk returns the entry that m holds under key, nil for none, and whether it is v or
// supersedes it.
func holdsOnDisk(m sim.Machine, key store.Key, v store.Version) (*store.Entry, bool) {
	e := entryOf(m.Disk(), key)
	return e, e != nil && e.Version.Compare(v) >= 0
}

// shows returns the entry that clients of m are shown under key, live or not, nil for none.
func shows(m sim.Machine, key store.Key) *store.Entry { return entryOf(m.ReadView().Entries, key) }

// entryOf returns what a store or a snapshot holds under key, nil for nothing.
func entryOf(r store.Reader, key store.Key) *store.Entry {
	e, err := r.Get(key)
	if err != nil {
		return nil
	}
	return e
}

// isGone reports whether no machine holds v, nor what supersedes it.
func (c *checker) isGone(h *keyHistory, v store.Version) bool {
	return !slices.ContainsFunc(c.cluster.Machines(), func(m sim.Machine) bool { _, ok := holdsOnDisk(m, h.key, v); return ok })
}

// isLost reports whether the disk of a node is no more.
func (c *checker) isLost(id store.NodeID) bool { return c.cluster.Machine(id).ID() != id }

// isCollected reports whether a replica with that stable timestamp may hold nothing in place of v.
func (c *checker) isCollected(key store.Key, v store.Version, stable clock.Timestamp) bool {
	return v.Timestamp.Compare(stable) <= 0 && c.collected(c.keyHistory(key), stable) != (store.Version{})
}

// collected returns the greatest version up to a stable timestamp, which every member holds, if that
// may be collected. Otherwise it returns zero.
func (c *checker) collected(h *keyHistory, stable clock.Timestamp) store.Version {
	if c.cfg.Collection != sim.Collect {
		return store.Version{}
	}
	for _, w := range slices.Backward(h.versions) {
		// A version that was collected, or hidden by one that was, before its node was removed still counts.
		if w.Timestamp.Compare(stable) <= 0 && (w.Compare(h.expired) <= 0 || !c.isDiscarded(w)) {
			if due, ever := c.gcTimestamps[w.Version]; ever && due.Compare(stable) <= 0 {
				return w.Version
			}
			break
		}
	}
	return store.Version{}
}

// isDiscarded reports whether w is past the cutoff of a removed node.
func (c *checker) isDiscarded(w writeID) bool { return c.epoch.IsDiscarded(w.Origin, w.seq) }

// newest returns the greatest version of key that the read view of m covers, zero for none. It leaves out
// writes that a wrong clock stamped far ahead: a later write may have a lower timestamp.
func (c *checker) newest(m sim.Machine, key store.Key) store.Version {
	for _, w := range slices.Backward(c.keyHistory(key).versions) {
		if !c.isDiscarded(w) && !c.writes[w.Version].farAhead && c.coveredBy(m, w.Origin, w.seq) {
			return w.Version
		}
	}
	return store.Version{}
}

// writesDurable takes in what m has made durable of its own writes.
func (c *checker) writesDurable(m sim.Machine, origin store.Origin, rows []store.Row) {
	s := c.originLog(origin)
	for _, row := range rows {
		if row.Seq <= uint64(len(s.writes)) {
			continue // m holds again what its disk had lost
		}
		if row.Seq != uint64(len(s.writes))+1 {
			c.violated(sim.UniqueWrites, m, "number %d of %v comes after number %d", row.Seq, origin, len(s.writes))
			return
		}
		h := c.keyHistory(row.Key)
		version := store.Version{Timestamp: row.Timestamp, Origin: origin}
		if !c.checkRequested(m, row.Key, version) {
			return
		}
		s.writes = append(s.writes, write{key: h, timestamp: row.Timestamp, at: c.cluster.Now()})
		h.insert(writeID{version, row.Seq})
		c.addToTimeline(m, writeID{version, row.Seq})
		if e, err := m.Disk().Get(row.Key); err == nil && e.Version == version {
			s.writes[row.Seq-1].content = e.Fingerprint()
			c.checkMergeOrder(m, h, e)
		}
	}
}

// DiskReplaced expects of m what its disk holds now. An acknowledged write that no machine holds
// any more is lost with the old disk.
func (c *checker) DiskReplaced(m sim.Machine) {
	vector, err := m.Disk().VersionVector()
	if err != nil {
		c.violated("store", m, "read the version vector of %s: %v", m.ID(), err)
		return
	}
	l := &c.state[m.Index()]
	c.countHolders(l.vector, -1)
	*l = newMachineState()
	for _, h := range c.histories {
		for i := len(h.regionAcks) - 1; i >= 0 && c.isGone(h, h.regionAcks[i].Version); i-- {
			h.regionAcks[i].gone = true
		}
		h.dropAcks(func(v store.Version) bool { return c.isGone(h, v) })
	}
	l.vector, l.syncedVector = vector, vector
	c.countHolders(vector, 1)
	for _, h := range c.histories {
		if e, err := m.Disk().Get(h.key); err == nil {
			c.entryReceived(m, e)
		}
	}
	c.learn(m, allTickets)
}

// rollBack forgets what was not synced when m crashed.
func (c *checker) rollBack(m sim.Machine) {
	l := &c.state[m.Index()]
	left, err := m.Disk().VersionVector()
	if err != nil {
		c.violated("store", m, "read the version vector of %s: %v", m.ID(), err)
		return
	}
	was := l.vector
	l.vector = nil
	for _, dot := range was {
		seq := min(dot.Seq, max(left.At(dot.Origin), l.syncedVector.At(dot.Origin)))
		if seq > 0 {
			l.vector.Set(dot.Origin, seq)
		}
		if seq == dot.Seq {
			continue
		}
		s := c.originLogs[dot.Origin]
		for i := seq; i < dot.Seq; i++ {
			s.writes[i].holders--
		}
		if dot.Origin.Node == m.ID() {
			c.truncate(dot.Origin, max(seq, s.synced)) // a machine that runs as the same node may have synced more
		}
	}
	l.syncedVector = l.vector
	l.acked = slices.DeleteFunc(l.acked, func(a ackedWrite) bool {
		_, held := c.holds(m, a.key, a.version)
		return a.local && !held
	})
	c.resetContexts(m)
	for _, h := range c.histories {
		// The disk of its writer may have gone a moment before, and m had not synced what it was sent.
		h.dropAcks(func(v store.Version) bool { return c.isLost(v.Origin.Node) && c.isGone(h, v) })
	}
}

// truncate forgets the writes of origin past seq, which no other machine ever had.
func (c *checker) truncate(origin store.Origin, seq uint64) {
	s := c.originLogs[origin]
	var lost []writeID
	for i := seq; i < uint64(len(s.writes)); i++ {
		c.stats.RolledBack++
		h := s.writes[i].key
		v := store.Version{Timestamp: s.writes[i].timestamp, Origin: origin}
		h.versions = slices.DeleteFunc(h.versions, func(w writeID) bool { return w.Version == v })
		h.dropAcks(func(a store.Version) bool { return a == v })
		h.recent = slices.DeleteFunc(h.recent, func(e *store.Entry) bool { return e.Version == v })
		lost = append(lost, writeID{v, i + 1})
	}
	s.writes = s.writes[:seq]
	c.rolledBack[origin] = seq
	c.releaseSessions(lost)
	c.timeline.writes = slices.DeleteFunc(c.timeline.writes, func(w writeID) bool { return w.Origin == origin && w.seq > seq })
}

// CopyEnded forgets what the copy wrote and no other machine has heard of. No cutoff says so,
// because the node goes on elsewhere.
func (c *checker) CopyEnded(duplicate sim.Machine) {
	for _, dot := range c.state[duplicate.Index()].vector.Of(duplicate.ID()) {
		heard := slices.ContainsFunc(c.cluster.Machines(), func(m sim.Machine) bool {
			if m == duplicate || c.hasShown(m, dot.Origin, 1) {
				return m != duplicate
			}
			if m.Node() != nil && m.Node().VersionVector().At(dot.Origin) > 0 {
				return true // its step is open
			}
			rows, err := m.Disk().Rows(dot.Origin, 0, 1) // whose large values may not be whole there
			return err != nil || len(rows) > 0
		})
		if !heard {
			c.truncate(dot.Origin, 0)
		}
	}
}

func describe(e *store.Entry) string {
	if e == nil {
		return "nothing"
	}
	what := fmt.Sprintf("%d bytes", e.ValueSize())
	if e.Tombstone {
		what = "a tombstone"
	}
	return fmt.Sprintf("%s in %v (write %d of %v)", what, e.Key, e.Seq, e.Version)
}

// sameEntry reports whether a and b are one entry, whole. In memory they are one pointer.
func sameEntry(a, b *store.Entry) bool { return a == b || a.Fingerprint() == b.Fingerprint() }
