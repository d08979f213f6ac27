package invariant

import (
	"errors"
	"slices"
	"strconv"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/store"
	"hearsay/store/memstore"
)

// healthyRun returns a checker that has observed a fault-free run of the given length.
func healthyRun(t *testing.T, span time.Duration) *checker {
	t.Helper()
	c := newChecker()
	w := engine.New(sim.Config{Seed: 1, Nodes: 3, For: 5 * time.Second, Faults: []sim.Fault{}}, c, sim.Hooks{})
	for w.Now() < span && w.Step() {
	}
	if c.violation != nil {
		t.Fatal(c.violation)
	}
	return c
}

// A harmedMachine is a machine whose disk or node a test has replaced.
type harmedMachine struct {
	sim.Machine
	disk sim.Disk
	node *node.Node
}

func (m *harmedMachine) Disk() sim.Disk   { return m.disk }
func (m *harmedMachine) Node() *node.Node { return m.node }

// A laterCluster is a cluster whose clock has been advanced without running its machines.
type laterCluster struct {
	sim.Cluster
	by time.Duration
}

func (c laterCluster) Now() time.Duration { return c.Cluster.Now() + c.by }

// restartNode returns a node on m's disk as it is.
func restartNode(t *testing.T, m *harmedMachine) *node.Node {
	t.Helper()
	cfg := node.DefaultConfig()
	cfg.ID = m.ID()
	cfg.Rand = func(string, uint64, uint64) uint64 { return 0 }
	n, err := node.New(cfg, m.disk)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// firstEntry returns a live entry that m shows.
func firstEntry(t *testing.T, m sim.Machine) *store.Entry {
	t.Helper()
	all, err := m.ReadView().Entries.Scan(store.Key{}, store.Key{}, 1000)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range all {
		if !e.Tombstone {
			return e
		}
	}
	t.Fatal("the machine shows nothing")
	return nil
}

// twoVersions returns two versions of a key, ascending.
func twoVersions(t *testing.T, c *checker) (older, newer store.Version) {
	t.Helper()
	for _, h := range c.histories {
		if len(h.versions) > 1 {
			return h.versions[0].Version, h.versions[1].Version
		}
	}
	t.Fatal("no key was written twice")
	return older, newer
}

// restoreNear returns the restore of a write that another cluster made at the given offset from one
// that m shows.
func restoreNear(t *testing.T, m sim.Machine, offset time.Duration) *sim.ClientWrite {
	t.Helper()
	e := firstEntry(t, m)
	written := store.Version{Timestamp: clock.Timestamp{Wall: e.Version.Timestamp.Wall + int64(offset)}}
	w := &sim.ClientWrite{Write: node.Write{Key: e.Key}, Shown: e.Version, Version: e.Version}
	w.Version.Timestamp.Wall += int64(2 * time.Hour)
	w.Source = &sim.Source{Version: written, Began: w.Version.Timestamp.Wall}
	return w
}

// oneEntry is a snapshot in which one entry has been replaced.
type oneEntry struct {
	store.Snapshot
	entry *store.Entry
}

func (s oneEntry) Get(key store.Key) (*store.Entry, error) {
	if key == s.entry.Key {
		return s.entry, nil
	}
	return s.Snapshot.Get(key)
}

// readNow returns a read of key at m that begins now.
func readNow(c *checker, m sim.Machine, key store.Key) *sim.ClientRead {
	return &sim.ClientRead{Key: key, At: c.cluster.Now(), Now: m.Clock()}
}

// expiring makes a value of m expire at the given true time, and returns it.
func expiring(t *testing.T, m sim.Machine, at time.Duration) *store.Entry {
	t.Helper()
	e := *firstEntry(t, m)
	e.Expires = (sim.RunStart + int64(at)) / int64(time.Second)
	m.ReadView().Entries = oneEntry{m.ReadView().Entries, &e}
	return &e
}

// stepWithClockOff lets m begin a step while its wall clock is off by the given amount, and returns its reading.
func stepWithClockOff(c *checker, m sim.Machine, by time.Duration) clock.Reading {
	now := m.Clock()
	now.Wall += int64(by)
	c.StepBegan(m, now, false)
	return now
}

// acceptAt lets m accept a write whose timestamp is off by the given amount.
func acceptAt(t *testing.T, c *checker, m sim.Machine, off time.Duration) {
	t.Helper()
	e := firstEntry(t, m)
	w := &sim.ClientWrite{Write: node.Write{Key: e.Key}, ID: sim.OperationID{Ordinal: 1 << 20}, Version: e.Version}
	w.Version.Timestamp.Wall = m.Clock().Wall + int64(off)
	c.WriteRequested(m, w)
	c.WriteAccepted(m, w, m.ReadView().Vector)
}

// converge continues the run that c observes to its end.
func converge(t *testing.T, c *checker) {
	t.Helper()
	for c.cluster.(*engine.World).Step() {
	}
	if c.violation != nil {
		t.Fatal(c.violation)
	}
}

// noEntry is a snapshot from which one key has been removed.
type noEntry struct {
	store.Snapshot
	key store.Key
}

func (s noEntry) Get(key store.Key) (*store.Entry, error) {
	if key == s.key {
		return nil, store.ErrNotFound
	}
	return s.Snapshot.Get(key)
}

// twoEntries returns an entry that m shows, and another one of its key that supersedes it.
func twoEntries(t *testing.T, m sim.Machine) (older, newer *store.Entry) {
	t.Helper()
	older = firstEntry(t, m)
	e := *older
	e.Version.Timestamp.Wall++
	return older, &e
}

// wait advances the clock slightly, so that the next operation is not concurrent with the previous
// one.
func wait(c *checker) { c.cluster = laterCluster{c.cluster, time.Microsecond} }

func justAfter(key store.Key) store.Key {
	return store.Key{Namespace: key.Namespace, Name: key.Name + "\x00"}
}

func sessionReads(c *checker, m sim.Machine, session int, key store.Key, e *store.Entry) {
	wait(c)
	c.SessionRead(m, session, key, e)
}

// sessionWrites lets a session write e, which its region acknowledges.
func sessionWrites(c *checker, m sim.Machine, session int, e *store.Entry) {
	wait(c)
	id := sim.OperationID{Client: c.cfg.Nodes + session, Ordinal: 1 << 20}
	c.SessionWrites(id)
	c.noteWrite(m, &sim.ClientWrite{Write: node.Write{Key: e.Key, Delete: e.Tombstone, Expires: e.Expires}, ID: id, Version: e.Version})
	c.noteAck(m, e.Key, node.Reply{Version: e.Version, Seq: e.Seq, Ack: node.AckRegion})
	c.SessionWrote(session, e.Key, e.Version)
}

// passOn lets one session write a new key, and another one read it.
func passOn(c *checker, m sim.Machine, writer, reader int) {
	e := &store.Entry{Key: store.Key{Namespace: "note", Name: strconv.Itoa(writer)}}
	e.Version.Timestamp.Wall = sim.RunStart + int64(c.cluster.Now())
	sessionWrites(c, m, writer, e)
	sessionReads(c, m, reader, e.Key, e)
}

// successor returns an entry of another node that supersedes e.
func successor(e *store.Entry, of store.NodeID) *store.Entry {
	next := *e
	next.Version.Timestamp.Wall++
	next.Version.Origin.Node = of
	next.Seq = 1
	return &next
}

// readRolledBack lets a session read a write that a crash then rolls back.
func readRolledBack(c *checker, m sim.Machine, session int) store.Key {
	e := &store.Entry{Key: store.Key{Namespace: "note", Name: "unsynced"}, Seq: 1}
	e.Version = store.Version{Timestamp: clock.Timestamp{Wall: sim.RunStart + int64(c.cluster.Now())}, Origin: store.Origin{Node: m.ID()}}
	c.noteWrite(m, &sim.ClientWrite{Write: node.Write{Key: e.Key}, Version: e.Version})
	c.writesDurable(m, e.Version.Origin, []store.Row{{Seq: e.Seq, Key: e.Key, Timestamp: e.Version.Timestamp}})
	sessionReads(c, m, session, e.Key, e)
	c.sessions[session].given = idOf(e).bookmark()
	c.truncate(e.Version.Origin, 0)
	return e.Key
}

// A duplicateMachine runs as the same node as another.
type duplicateMachine struct{ sim.Machine }

func (duplicateMachine) IsDuplicate() bool { return true }

// unknownWrite returns a write that m neither covers nor can have garbage collected.
func unknownWrite(m sim.Machine) writeID {
	origin := store.Origin{Node: "x", Incarnation: store.Incarnation{Start: m.ReadView().Resolved}}
	return writeID{Version: store.Version{Origin: origin}, seq: 1}
}

// ackUnknownWrite makes the next acknowledgement that is checked for m that of an unknownWrite, at the given time.
func ackUnknownWrite(c *checker, m sim.Machine, at time.Duration) {
	checked := c.regionAcks[:c.state[m.Index()].coveredAcks]
	c.regionAcks = append(checked, regionAck{at: at, writeID: unknownWrite(m), key: c.histories[0]})
}

// hideAcked makes m lose the writes that a region has acknowledged.
func hideAcked(t *testing.T, c *checker, m *harmedMachine) {
	t.Helper()
	if len(c.regionAcks) == 0 {
		t.Fatal("no region has acknowledged anything")
	}
	m.ReadView().Vector = nil
	m.disk = memstore.New()
	// Garbage collection must not explain the loss.
	m.ReadView().Stable = clock.Timestamp{}
	c.state[m.Index()].stable = clock.Timestamp{}
	c.state[m.Index()].shownAcks = 0
}

// A machine that is installing a snapshot has its donor's entries. The donor may have garbage
// collected a tombstone, and the machine may crash before it learns the donor's stable timestamp.
func TestCollectedWhileSnapshotIsNeeded(t *testing.T) {
	c := healthyRun(t, 3*time.Second)
	m := c.cluster.Machines()[0]
	held, dead := twoEntries(t, m)
	dead.Tombstone = true
	dead.Expires = 0
	c.keyHistory(held.Key).insert(writeID{dead.Version, dead.Seq})
	c.noteExpiry(dead.Key, dead.Version, &node.Write{Delete: true})
	b := m.Disk().NewBatch()
	if err := errors.Join(b.Remove(held.Key), b.Commit(true), b.Close()); err != nil {
		t.Fatal(err)
	}
	c.timeline.stable = dead.Version.Timestamp
	c.state[m.Index()].stable = clock.Timestamp{}
	for _, needsSnapshot := range []bool{true, false} {
		c.state[m.Index()].needsSnapshot = needsSnapshot
		if _, holds := c.holds(m, held.Key, held.Version); holds != needsSnapshot {
			t.Errorf("needsSnapshot is %v, and the missing entry counts as held: %v; want the same", needsSnapshot, holds)
		}
	}
	// The key was put again while the machine was away, which it does not know yet.
	again := *dead
	again.Version.Timestamp.Wall++
	c.keyHistory(held.Key).insert(writeID{again.Version, again.Seq + 1})
	c.state[m.Index()].stable = dead.Version.Timestamp
	c.state[m.Index()].needsSnapshot = true
	c.timeline.stable = again.Version.Timestamp
	if _, holds := c.holds(m, held.Key, held.Version); !holds {
		t.Error("an entry that the machine had collected before it needed a snapshot counts as lost")
	}
}

// Each case plants an error that the checker must detect.
func TestCheckerNotices(t *testing.T) {
	tests := []struct {
		name string
		harm func(t *testing.T, c *checker, m *harmedMachine)
		want string // the guarantee or invariant that is violated
	}{
		{"a restart on a disk that has lost everything", func(t *testing.T, c *checker, m *harmedMachine) {
			m.disk = memstore.New()
			m.node = restartNode(t, m)
			c.Booted(m)
		}, sim.UniqueWrites},
		{"an acknowledged write that is missing after a restart", func(t *testing.T, c *checker, m *harmedMachine) {
			c.state[m.Index()].vector = nil
			m.disk = memstore.New()
			m.node = restartNode(t, m)
			c.Booted(m)
		}, sim.Durability},
		{"an old write under a new version", func(t *testing.T, c *checker, m *harmedMachine) {
			own := m.ReadView().Vector.Of(m.ID())[0]
			e := firstEntry(t, m)
			again := store.Row{Seq: own.Seq + 1, Key: e.Key, Timestamp: clock.Timestamp{Wall: m.ReadView().Wall + int64(time.Hour)}}
			c.writesDurable(m, own.Origin, []store.Row{again})
		}, sim.LastWriterWins},
		{"a vote that is forgotten in a crash", func(t *testing.T, c *checker, m *harmedMachine) {
			promise := membership.Message{Step: membership.Promise, Number: 1 << 20, Ballot: membership.Ballot{Round: 1}}
			m.Votes().Note(&gossip.MembershipMessage{Message: promise})
			c.Crashed(m)
		}, sim.ResolvedTimestamps},
		{"a lease grant that is forgotten in a crash", func(t *testing.T, c *checker, m *harmedMachine) {
			grant := lease.Message{Step: lease.Reply, Granted: true, Holders: lease.HolderSet{ID: lease.ID{Number: 1 << 20}}}
			m.Votes().Note(&gossip.LeaseMessage{Region: c.cfg.Topology.Regions[c.cfg.Topology.Home[0]], Message: grant})
			c.Crashed(m)
		}, sim.RegionReadYourWrites},
		{"a required snapshot that is forgotten in a crash", func(_ *testing.T, c *checker, m *harmedMachine) {
			c.state[m.Index()].needsSnapshot = true
			c.Crashed(m)
		}, sim.NoResurrection},
		{"another epoch of the same number", func(t *testing.T, c *checker, m *harmedMachine) {
			c.epoch.Proposer = "another"
			c.checkEpoch(m)
		}, sim.ResolvedTimestamps},
		{"an epoch that no majority has accepted", func(t *testing.T, c *checker, m *harmedMachine) {
			before := c.epoch
			c.epoch.Number++
			c.checkMajority(m, &before)
		}, sim.ResolvedTimestamps},
		{"a version vector that went back", func(t *testing.T, c *checker, m *harmedMachine) {
			vector := m.ReadView().Vector.Clone()
			vector[0].Seq--
			m.ReadView().Vector = vector
			c.StepEnded(m, true)
		}, sim.UniqueWrites},
		{"a version vector that covers writes that do not exist", func(t *testing.T, c *checker, m *harmedMachine) {
			vector := m.ReadView().Vector.Clone()
			vector[len(vector)-1].Seq += 5
			m.ReadView().Vector = vector
			c.StepEnded(m, true)
		}, sim.CompletePrefix},
		{"a late write without an alarm", func(t *testing.T, c *checker, m *harmedMachine) {
			hideAcked(t, c, m)
			c.cluster = laterCluster{c.cluster, 2 * c.cfg.PropagationBound}
			c.state[m.Index()].stepWall += int64(2 * c.cfg.PropagationBound)
			c.state[m.Index()].snapshotAt = c.cluster.Now() // it may lack writes, but must report that
			c.checkPropagation(m)
		}, sim.PropagationBound},
		{"a late write although no fault was active", func(t *testing.T, c *checker, m *harmedMachine) {
			hideAcked(t, c, m)
			c.state[m.Index()].stepWall = 0 // according to its own clock, the bound has not passed
			c.cluster = laterCluster{c.cluster, 2 * c.cfg.PropagationBound}
			c.checkPropagation(m)
		}, sim.PropagationBound},
		{"a large value with missing chunks", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			e.Manifest = &store.Manifest{Upload: store.Upload{Boot: 1}, Size: 10, ChunkBytes: 10, Hashes: make([]store.Hash, 1)}
			c.checkValue(m, &e)
		}, sim.CompletePrefix},
		{"staged chunks that survive a sweep without an entry", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			large := e
			large.Value = nil
			large.Manifest = &store.Manifest{Upload: store.Upload{Boot: 1}, Size: 10, ChunkBytes: 10, Hashes: make([]store.Hash, 1)}
			b := m.Disk().NewBatch()
			stageErr := m.disk.Stage(large.Manifest.Upload, 0, make([]byte, 10))
			if err := errors.Join(stageErr, b.Put(&large), b.Put(&e), b.Commit(true), b.Close()); err != nil {
				t.Fatal(err)
			}
			c.checkSweep()
		}, sim.BoundedResources},
		{"a value that no client wrote", func(t *testing.T, c *checker, m *harmedMachine) {
			c.checkWritten(m, store.Key{}, &store.Entry{Value: make([]byte, 20)})
		}, sim.UniqueWrites},
		{"a value under another key", func(t *testing.T, c *checker, m *harmedMachine) {
			e := firstEntry(t, m)
			c.checkWritten(m, store.Key{Namespace: "sim", Name: "elsewhere"}, e)
		}, sim.UniqueWrites},
		{"an expired value", func(t *testing.T, c *checker, m *harmedMachine) {
			e := expiring(t, m, 2*time.Second)
			c.checkRead(m, readNow(c, m, e.Key), e)
		}, sim.Expiration},
		{"a value that is gone before it expires", func(t *testing.T, c *checker, m *harmedMachine) {
			c.checkRead(m, readNow(c, m, expiring(t, m, 4*time.Second).Key), nil)
		}, sim.Expiration},
		{"a value that stays hidden after a clock was corrected", func(t *testing.T, c *checker, m *harmedMachine) {
			stepWithClockOff(c, m, time.Hour)
			m.ReadView().Wall += int64(time.Hour)
			stepWithClockOff(c, m, 0)
			c.state[m.Index()].clock.accepted = true
			c.settleClock(m, true)
			c.checkRead(m, readNow(c, m, expiring(t, m, time.Minute).Key), nil)
		}, sim.Expiration},
		{"a value that outlives its expiration on a clock that the peers contradict", func(t *testing.T, c *checker, m *harmedMachine) {
			c.cluster = laterCluster{c.cluster, 10 * time.Second}
			c.state[m.Index()].clock.stepAt += 10 * time.Second
			e := expiring(t, m, 10*time.Second)
			now := stepWithClockOff(c, m, -time.Minute)
			c.checkRead(m, &sim.ClientRead{Key: e.Key, At: c.cluster.Now(), Now: now}, e)
		}, sim.Expiration},
		{"a list without a live key", func(t *testing.T, c *checker, m *harmedMachine) {
			c.Listed(m, m.Clock(), nil, []*store.Entry{firstEntry(t, m)})
		}, sim.Convergence},
		{"a list with a key that is not there", func(t *testing.T, c *checker, m *harmedMachine) {
			c.Listed(m, m.Clock(), []*store.Entry{firstEntry(t, m)}, nil)
		}, sim.NoResurrection},
		{"a deleted value", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			e := *held
			e.Version.Timestamp.Wall += int64(time.Hour)
			e.Tombstone = true
			m.ReadView().Entries = oneEntry{m.ReadView().Entries, &e}
			c.checkRead(m, readNow(c, m, e.Key), held)
		}, sim.NoResurrection},
		{"an old value in place of one that is covered", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			e := *held
			e.Version.Timestamp.Wall -= int64(time.Hour)
			m.ReadView().Entries = oneEntry{m.ReadView().Entries, &e}
			c.checkRead(m, readNow(c, m, e.Key), &e)
		}, sim.CompletePrefix},
		{"a reported conflict whose winner had seen the loser", func(t *testing.T, c *checker, m *harmedMachine) {
			_, winner := twoVersions(t, c)
			loser := winner
			loser.Timestamp.Wall--
			c.contexts[loser] = writeContext{seq: c.contexts[winner].seq}
			c.contexts[winner] = writeContext{certain: &causalHistory{[]originSeq{{c.originNumber(loser.Origin), 1 << 31}}}}
			c.conflictResolved(m, node.ConflictResolved{Loser: loser, Winner: winner})
		}, sim.ConflictsReported},
		{"a reported conflict whose loser is the newer write", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoVersions(t, c)
			c.conflictResolved(m, node.ConflictResolved{Loser: newer, Winner: older})
		}, sim.ConflictsReported},
		{"a conflict that is not reported", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			e := *held
			e.Version = store.Version{Timestamp: held.Version.Timestamp, Origin: store.Origin{Node: "\xff"}}
			c.contexts[e.Version] = writeContext{}
			reported := &c.state[m.Index()].conflicts
			h := c.keyHistory(e.Key)
			reported.lost = map[store.Version]bool{}
			reported.context(h).held = held
			c.timeline.stable = clock.Timestamp{} // conflicts below it need not be reported
			reported.touched = []*keyHistory{h}
			m.ReadView().Entries = oneEntry{m.ReadView().Entries, &e}
			c.checkConflicts(m)
		}, sim.ConflictsReported},
		{"a session that misses its own write", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionWrites(c, m, 0, newer)
			sessionReads(c, m, 0, older.Key, older)
		}, sim.SessionOrder},
		{"a session that no longer finds a key that it has read", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			sessionReads(c, m, 0, held.Key, held)
			sessionReads(c, m, 0, held.Key, nil)
		}, sim.SessionOrder},
		{"a session that reads backwards after a crash undid another write", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			sessionReads(c, m, 0, held.Key, held)
			readRolledBack(c, m, 0)
			sessionReads(c, m, 0, held.Key, nil)
		}, sim.SessionOrder},
		{"a session that misses its own write after a crash undid another one", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionWrites(c, m, 0, newer)
			c.keyHistory(newer.Key).insert(idOf(newer))
			readRolledBack(c, m, 0)
			sessionReads(c, m, 0, older.Key, older)
		}, sim.SessionOrder},
		{"a session that reads a deleted value after it found nothing", func(t *testing.T, c *checker, m *harmedMachine) {
			older, dead := twoEntries(t, m)
			m.ReadView().Stable = dead.Version.Timestamp
			dead.Tombstone = true
			sessionWrites(c, m, 1, dead)
			c.keyHistory(dead.Key).insert(writeID{dead.Version, dead.Seq})
			c.noteExpiry(dead.Key, dead.Version, &node.Write{Delete: true})
			sessionReads(c, m, 0, older.Key, nil)
			sessionReads(c, m, 0, older.Key, older)
		}, sim.SessionOrder},
		{"a list that misses a cause of a value that its session has read", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionReads(c, m, 1, newer.Key, newer)
			passOn(c, m, 1, 0)
			wait(c)
			c.SessionListed(m, 0, older.Key, justAfter(older.Key), []*store.Entry{older})
		}, sim.SessionOrder},
		{"a list without a key that its session had read", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			sessionReads(c, m, 0, held.Key, held)
			wait(c)
			c.SessionListed(m, 0, held.Key, justAfter(held.Key), nil)
		}, sim.SessionOrder},
		{"a session that misses an indirect cause of a value that it has read", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionReads(c, m, 2, newer.Key, newer)
			passOn(c, m, 2, 1)
			passOn(c, m, 1, 0)
			sessionReads(c, m, 0, older.Key, older)
		}, sim.SessionOrder},
		{"a session's write that loses to what it had seen", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionReads(c, m, 0, newer.Key, newer)
			loser := *older
			loser.Version.Timestamp.Logical++
			sessionWrites(c, m, 0, &loser)
			c.writes[loser.Version].heard = false // even if the session gave up
		}, sim.SessionOrder},
		{"a bookmark without what its session has read", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			c.sessions[0].given = store.Bookmark{}
			sessionReads(c, m, 0, held.Key, held)
			c.BookmarkGiven(m, 0, c.writes[held.Version].bookmark.WithoutOrigin(held.Version.Origin))
		}, sim.SessionOrder},
		{"a region read that misses a write of its region", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionWrites(c, m, 0, newer)
			wait(c)
			c.ReadEnded(m, &sim.ClientRead{Key: older.Key, At: c.cluster.Now(), Now: m.Clock()}, older)
		}, sim.RegionReadYourWrites},
		{"a region read that misses a write which came after a discarded one", func(t *testing.T, c *checker, m *harmedMachine) {
			older := firstEntry(t, m)
			discarded := successor(older, "gone")
			c.epoch.Removed = []membership.Removed{{Node: "gone"}}
			sessionWrites(c, m, 0, discarded)
			sessionWrites(c, m, 1, successor(discarded, "stays"))
			wait(c)
			c.noteRegionRead(m, c.cluster.Now(), m.Clock(), older.Key)
		}, sim.RegionReadYourWrites},
		{"a stale answer that misses a write which came after that of a duplicate", func(t *testing.T, c *checker, m *harmedMachine) {
			older := firstEntry(t, m)
			excused := successor(older, "twice")
			sessionWrites(c, duplicateMachine{m}, 0, excused)
			sessionWrites(c, m, 1, successor(excused, "once"))
			wait(c)
			c.noteClaims(m, older.Key, older, c.cluster.Now(), false, time.Nanosecond)
		}, sim.HonestStaleness},
		{"a stale answer that lacks a stable value which has not expired", func(t *testing.T, c *checker, m *harmedMachine) {
			e := successor(firstEntry(t, m), "other")
			e.Expires = m.Clock().Wall/int64(time.Second) + 3600
			m.ReadView().Stable = e.Version.Timestamp
			sessionWrites(c, m, 0, e)
			c.keyHistory(e.Key).insert(idOf(e))
			c.noteExpiry(e.Key, e.Version, &node.Write{Expires: e.Expires})
			wait(c)
			c.noteClaims(m, e.Key, nil, c.cluster.Now(), false, time.Nanosecond)
		}, sim.HonestStaleness},
		{"a valid bookmark that is reported as lost", func(t *testing.T, c *checker, m *harmedMachine) {
			v := store.Version{Origin: store.Origin{Node: m.ID()}, Timestamp: m.ReadView().Resolved}
			c.BookmarkLost(m, 0, store.Bookmark{}.WithWrite(v, 1), node.ErrBookmarkLost)
		}, sim.SessionOrder},
		{"a bookmark with a discarded write that is served", func(t *testing.T, c *checker, m *harmedMachine) {
			c.epoch.Removed = []membership.Removed{{Node: "gone"}}
			stable := m.ReadView().Stable
			v := store.Version{Origin: store.Origin{Node: "gone", Incarnation: store.Incarnation{Start: stable}}, Timestamp: stable}
			c.SessionServed(m, 0, store.Bookmark{}.WithWrite(v, 1))
		}, sim.SessionOrder},
		{"a removal that discards a write which a member covers", func(t *testing.T, c *checker, m *harmedMachine) {
			gone := c.cluster.Machines()[2].ID()
			c.epoch.Removed = []membership.Removed{{Node: gone}}
			c.epoch.Members = slices.DeleteFunc(slices.Clone(c.epoch.Members), func(e membership.Member) bool { return e.Node == gone })
			before := c.epoch
			c.checkCutoff(m, &before, c.epoch.Removed[0])
		}, sim.Durability},
		{"a read view that lacks a write acknowledged before the time it states", func(t *testing.T, c *checker, m *harmedMachine) {
			ackUnknownWrite(c, m, 0)
			c.checkAckedThrough(m)
		}, sim.HonestStaleness},
		{"a stated staleness that is too small", func(t *testing.T, c *checker, m *harmedMachine) {
			ackUnknownWrite(c, m, c.cluster.Now()-time.Second)
			m.ReadView().AckedThrough.Wall = sim.RunStart + int64(c.cluster.Now()+c.cfg.MaxSkew)
			held := firstEntry(t, m)
			c.ReadEnded(m, &sim.ClientRead{Key: held.Key, At: c.cluster.Now(), Now: m.Clock()}, held)
		}, sim.HonestStaleness},
		{"a write acknowledged at level all that a member lacks", func(t *testing.T, c *checker, m *harmedMachine) {
			other := &c.state[1]
			last := c.state[m.Index()].syncedVector.Of(m.ID())[0]
			other.stable = clock.Timestamp{}
			other.syncedVector = nil
			c.checkAck(m, node.Reply{Version: store.Version{Origin: last.Origin}, Seq: last.Seq, Ack: node.AckAll})
		}, sim.Durability},
		{"a stable timestamp that went back", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Stable = clock.Timestamp{Wall: 1}
			c.StepEnded(m, true)
		}, sim.UniqueWrites},
		{"a stable timestamp above the resolved one", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Stable = m.ReadView().Resolved.Next()
			c.StepEnded(m, true)
		}, sim.SafeCollection},
		{"a stable timestamp above a write that a member lacks", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			other := &c.state[1]
			other.stable = clock.Timestamp{}
			other.syncedVector = nil
			c.timeline.stable = clock.Timestamp{}
			m.ReadView().Stable = held.Version.Timestamp
			c.checkStableEverywhere(m)
		}, sim.SafeCollection},
		{"a tombstone that is collected above the stable timestamp", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			e.Tombstone = true
			e.Version.Timestamp = m.ReadView().Stable.Next()
			c.noteExpiry(e.Key, e.Version, &node.Write{Delete: true})
			c.state[m.Index()].collected = []*store.Entry{&e}
			c.checkCollected(m)
		}, sim.SafeCollection},
		{"a tombstone that is collected while a member has the deleted value", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			e.Tombstone = true
			e.Version.Timestamp.Wall++
			m.ReadView().Stable = e.Version.Timestamp
			c.noteExpiry(e.Key, e.Version, &node.Write{Delete: true})
			c.state[m.Index()].collected = []*store.Entry{&e}
			c.checkCollected(m)
		}, sim.SafeCollection},
		{"a deleted value that returns after its tombstone was collected", func(t *testing.T, c *checker, m *harmedMachine) {
			held, dead := twoEntries(t, m)
			h := c.keyHistory(held.Key)
			h.insert(writeID{dead.Version, dead.Seq})
			dead.Tombstone = true
			dead.Expires = 0
			c.noteExpiry(dead.Key, dead.Version, &node.Write{Delete: true})
			c.expire(dead.Version.Timestamp)
			m.ReadView().Resolved = dead.Version.Timestamp
			c.state[m.Index()].conflicts.touched = []*keyHistory{h}
			c.checkConflicts(m)
		}, sim.NoResurrection},
		{"a deleted value that returns with a snapshot", func(t *testing.T, c *checker, m *harmedMachine) {
			held, dead := twoEntries(t, m)
			h := c.keyHistory(held.Key)
			h.expired = dead.Version
			h.expiredAt = m.ReadView().Resolved
			c.state[m.Index()].needsSnapshot = true
			c.checkStable(m)
		}, sim.NoResurrection},
		{"a bucket that differs between two nodes", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			e.Value = append([]byte("other "), e.Value...)
			b := m.Disk().NewBatch()
			if err := errors.Join(b.Put(&e), b.Commit(true), b.Close()); err != nil {
				t.Fatal(err)
			}
			for _, m := range c.cluster.Machines() {
				m.ReadView().Resolved = e.Version.Timestamp
			}
			c.checkBuckets()
		}, sim.DeterministicMerge},
		{"a covered entry that is missing from the read view", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			m.ReadView().Entries = noEntry{m.ReadView().Entries, held.Key}
			c.checkRead(m, readNow(c, m, held.Key), nil)
		}, sim.CompletePrefix},
		{"a current origin that disappears from the version vector", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Vector = m.ReadView().Vector.Clone()[1:]
			c.StepEnded(m, true)
		}, sim.UniqueWrites},
		{"a timestamp far ahead of every clock", func(t *testing.T, c *checker, m *harmedMachine) {
			acceptAt(t, c, m, time.Minute)
		}, sim.LastWriterWins},
		{"a timestamp far behind its clock", func(t *testing.T, c *checker, m *harmedMachine) {
			acceptAt(t, c, m, -time.Minute)
		}, sim.LastWriterWins},
		{"a node that stops although all clocks are right", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Stopped = true
			c.StepEnded(m, true)
		}, sim.LastWriterWins},
		{"a node that never serves reads", func(t *testing.T, c *checker, m *harmedMachine) {
			converge(t, c)
			m.ReadView().AwaitingStatus = true
			c.converged = false
			c.Probe(true)
		}, sim.Convergence},
		{"a false alarm from a node that wrongly distrusts its clock", func(t *testing.T, c *checker, m *harmedMachine) {
			m.node = restartNode(t, m)
			for _, at := range []time.Duration{0, 2 * time.Minute} { // it hears nobody, and reports that it is late
				if _, err := m.node.Step(clock.Reading{Wall: m.Clock().Wall + int64(at), Mono: at}, nil); err != nil {
					t.Fatal(err)
				}
			}
			m.ReadView().ClockSkewed = true
			c.checkPropagation(m)
		}, sim.PropagationBound},
		{"a value collected before it expires, below a stable timestamp in the future", func(t *testing.T, c *checker, m *harmedMachine) {
			e := expiring(t, m, time.Minute)
			c.noteExpiry(e.Key, e.Version, &node.Write{Expires: e.Expires})
			m.ReadView().Stable = clock.Timestamp{Wall: sim.RunStart + int64(time.Hour)}
			c.state[m.Index()].collected = []*store.Entry{e}
			c.checkCollected(m)
		}, sim.Expiration},
		{"a node in a busy loop", func(t *testing.T, c *checker, m *harmedMachine) {
			for range 2 * maxIdleSteps {
				c.checkIdle(m)
			}
		}, sim.BoundedResources},
		{"a restore that replaces a later write", func(t *testing.T, c *checker, m *harmedMachine) {
			c.checkRestored(m, restoreNear(t, m, -1), m.Node().VersionVector())
		}, sim.LastWriterWins},
		{"a restore that skips the latest write", func(t *testing.T, c *checker, m *harmedMachine) {
			c.RestoreSkipped(m, restoreNear(t, m, time.Hour), node.SkipSuperseded)
		}, sim.LastWriterWins},
		{"a restore that reports a key with a value as possibly deleted", func(t *testing.T, c *checker, m *harmedMachine) {
			c.RestoreSkipped(m, restoreNear(t, m, time.Hour), node.SkipMaybeDeleted)
		}, sim.LastWriterWins},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := healthyRun(t, 3*time.Second)
			m := c.cluster.Machines()[0]
			tt.harm(t, c, &harmedMachine{Machine: m, disk: m.Disk(), node: m.Node()})
			if c.violation == nil {
				c.checkClients()
			}
			if c.violation == nil || c.violation.Invariant != tt.want {
				t.Errorf("violation is %v, want one of %s", c.violation, tt.want)
			}
		})
	}
}

func TestStoppedRunIsChecked(t *testing.T) {
	c := newChecker()
	w := engine.New(sim.Config{Seed: 1, Nodes: 3, For: 5 * time.Second, Faults: []sim.Fault{}}, c, sim.Hooks{})
	for w.Now() < 3*time.Second && w.Step() {
	}
	m := c.cluster.Machines()[0]
	held := firstEntry(t, m)
	sessionReads(c, m, 0, held.Key, held)
	sessionReads(c, m, 0, held.Key, nil)
	w.Stop()
	if r := w.Result(); r.Violation == nil || r.Violation.Invariant != sim.SessionOrder || r.Finished {
		t.Errorf("violation is %v, finished: %v; want one of SessionOrder", r.Violation, r.Finished)
	}
}

func TestSessionMayMissRolledBackWrite(t *testing.T) {
	c := healthyRun(t, 3*time.Second)
	m := c.cluster.Machines()[0]
	sessionReads(c, m, 0, readRolledBack(c, m, 0), nil)
	c.checkClients()
	if c.violation != nil {
		t.Error(c.violation)
	}
}

// A session that finds no value because a tombstone was garbage collected must have that in its bookmark.
// Otherwise a node that has been removed in the meantime could show it the deleted value.
func TestEmptyReadIsMonotonic(t *testing.T) {
	const nodes, removed = 5, 1
	cfg := sim.Config{
		Seed: 1, Nodes: nodes, Regions: nodes, For: 30 * time.Second, Pace: 300 * time.Millisecond,
		Sessions: 1, Keys: 60, GCMinAge: sim.ShortGCAge, SyncInterval: sim.SyncAlways,
		Faults: []sim.Fault{
			{ID: 101, Spec: fault.NetIsolate{}, At: 4 * time.Second, For: 24 * time.Second, On: []int{removed}},
			{ID: 103, Spec: fault.MemberForget{}, At: 6 * time.Second, On: []int{removed}, By: []int{0}},
		},
	}
	c := newChecker()
	w := engine.New(cfg, c, sim.Hooks{})
	older := 0
	for w.Step() {
		a, b := c.cluster.Machines()[0], c.cluster.Machines()[removed]
		if w.Now() < 8*time.Second || a.ReadView() == nil || b.ReadView() == nil {
			continue
		}
		for _, h := range c.histories {
			if _, err := a.ReadView().Entries.Get(h.key); err == nil || h.expired.Timestamp.IsZero() {
				continue
			}
			readView, tracker := a.ReadView().TrackReads(store.Bookmark{})
			if _, err := node.Read(a.Clock(), readView, h.key); err == nil {
				continue
			}
			now := b.Clock()
			e, err := node.Read(now, b.ReadView(), h.key)
			if err != nil || e.Version.Compare(h.expired) >= 0 {
				continue
			}
			older++
			if bookmark := a.ReadView().ShortenBookmark(tracker.Bookmark); b.ReadView().CheckBookmark(now, bookmark) == nil {
				t.Fatalf("at %v a session reads nothing for %v at %s, where %v was collected; with the bookmark %v it then reads %v at %s",
					w.Now(), h.key, a.ID(), h.expired, bookmark, e.Version, b.ID())
			}
		}
	}
	if older == 0 {
		t.Error("the removed node shows nothing that was collected elsewhere")
	}
}
