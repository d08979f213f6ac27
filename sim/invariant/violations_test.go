package invariant

import (
	"errors"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
	"hearsay/store/memstore"
)

// A plantedError is something that must never happen. harm makes it happen at a machine of a
// healthy run.
type plantedError struct {
	name string
	harm func(t *testing.T, c *checker, m *harmedMachine)
}

// checkNotices plants each error in a run of its own, and checks that it is reported as a violation
// of invariant.
func checkNotices(t *testing.T, invariant string, planted []plantedError) {
	for _, p := range planted {
		t.Run(p.name, func(t *testing.T) {
			c := healthyRun(t)
			m := c.cluster.Machines()[0]
			p.harm(t, c, &harmedMachine{Machine: m, disk: m.Disk(), node: m.Node()})
			if c.violation == nil {
				c.checkClients()
			}
			if c.violation == nil || c.violation.Invariant != invariant {
				t.Errorf("the violation is %v, want one of %s", c.violation, invariant)
			}
		})
	}
}

// lastClockIsAhead makes the clock of the last machine show a time an hour ahead.
func lastClockIsAhead(c *checker) {
	last := c.cluster.Machines()[c.cfg.Nodes-1]
	stepWithClockOff(c, last, time.Hour)
}

func TestViolationsOfLocalAvailability(t *testing.T) {
	checkNotices(t, sim.LocalAvailability, []plantedError{
		{"a node that stops accepting writes", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().State = node.ReadOnly
			c.published(m)
		}},
		{"a node that stops serving reads", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().AwaitingStatus = true
			c.published(m)
		}},
		{"a node that gives in to one wrong clock", func(t *testing.T, c *checker, m *harmedMachine) {
			c.state[m.Index()+1].clock.inexactAt = c.cluster.Now()
			m.ReadView().State = node.ReadOnly
			c.published(m)
		}},
		{"an active node that refuses a write", func(t *testing.T, c *checker, m *harmedMachine) {
			c.WriteRefused(m, &sim.ClientWrite{ArrivedAt: c.cluster.Now()}, node.ErrNotReady)
		}},
		{"a node that recovers although no lost member is left", func(t *testing.T, c *checker, m *harmedMachine) {
			c.cluster = faultyCluster{Cluster: c.cluster, faults: []*sim.Fault{{Spec: fault.ClusterLoseMajority{}}}}
			m.ReadView().State = node.Recovering
			c.checkKeepsServing(m)
		}},
		{"a bookmark that waits for writes which its session has not seen", func(t *testing.T, c *checker, m *harmedMachine) {
			c.sessions[0].given = store.Bookmark{}
			c.BookmarkGiven(m, 0, store.Bookmark{Through: m.ReadView().Resolved.Next()})
		}},
	})
}

func TestViolationsOfRegionReadYourWrites(t *testing.T) {
	checkNotices(t, sim.RegionReadYourWrites, []plantedError{
		{"a lease grant that is forgotten in a crash", func(t *testing.T, c *checker, m *harmedMachine) {
			grant := lease.Message{Step: lease.Reply, Granted: true, Holders: lease.HolderSet{ID: lease.ID{Number: unreached}}}
			m.Votes().Note(&gossip.LeaseMessage{Region: c.cfg.Topology.Regions[c.cfg.Topology.Home[0]], Message: grant})
			c.Crashed(m)
		}},
		{"a region read that misses a write of its region", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionWrites(c, m, 0, newer)
			wait(c)
			c.ReadEnded(m, readNow(c, m, older.Key), older)
		}},
		{"a region read that misses a write which came after a discarded one", func(t *testing.T, c *checker, m *harmedMachine) {
			older := firstEntry(t, m)
			discarded := successor(older, "gone")
			c.epoch.Removed = []membership.Removed{{Node: "gone"}}
			sessionWrites(c, m, 0, discarded)
			sessionWrites(c, m, 1, successor(discarded, "stays"))
			wait(c)
			c.noteRegionRead(m, c.cluster.Now(), m.Clock(), older.Key)
		}},
	})
}

func TestViolationsOfConvergence(t *testing.T) {
	checkNotices(t, sim.Convergence, []plantedError{
		{"a list without a live key", func(t *testing.T, c *checker, m *harmedMachine) {
			c.Listed(m, m.Clock(), nil, []*store.Entry{firstEntry(t, m)})
		}},
		{"a node that never serves reads", func(t *testing.T, c *checker, m *harmedMachine) {
			converge(t, c)
			m.ReadView().AwaitingStatus = true
			c.converged = false
			c.Probe(true)
		}},
	})
}

func TestViolationsOfPropagationBound(t *testing.T) {
	checkNotices(t, sim.PropagationBound, []plantedError{
		{"a late write without an alarm", func(t *testing.T, c *checker, m *harmedMachine) {
			loseAcked(t, c, m)
			c.cluster = laterCluster{c.cluster, 2 * c.cfg.PropagationBound}
			c.state[m.Index()].stepWall += int64(2 * c.cfg.PropagationBound)
			c.state[m.Index()].clock.stepAt += 2 * c.cfg.PropagationBound
			c.state[m.Index()].unfitAt = c.cluster.Now() // it may lack writes, but must report that
			c.checkPropagation(m)
		}},
		{"a late write although no fault was active", func(t *testing.T, c *checker, m *harmedMachine) {
			loseAcked(t, c, m)
			c.state[m.Index()].stepWall = 0 // according to its own clock, the bound has not passed
			c.cluster = laterCluster{c.cluster, 2 * c.cfg.PropagationBound}
			c.checkPropagation(m)
		}},
		{"a late write at level local, although a detour leads around a cut link", func(t *testing.T, c *checker, m *harmedMachine) {
			loseAcked(t, c, m)
			c.regionAcks = nil
			cut := &sim.Fault{Spec: fault.NetCut{}, From: []int{0}, To: []int{1}}
			c.cluster = faultyCluster{Cluster: laterCluster{c.cluster, time.Minute}, faults: []*sim.Fault{cut}}
			c.checkPropagation(m)
		}},
		{"a false alarm from a node that wrongly distrusts its clock", func(t *testing.T, c *checker, m *harmedMachine) {
			m.node = restartNode(t, m)
			for _, at := range []time.Duration{0, 2 * time.Minute} { // it hears nobody, and reports that it is late
				if _, err := m.node.Step(clock.Reading{Wall: m.Clock().Wall + int64(at), Mono: at}, nil); err != nil {
					t.Fatal(err)
				}
			}
			m.ReadView().ClockSkewed = true
			c.checkPropagation(m)
		}},
	})
}

func TestViolationsOfHonestStaleness(t *testing.T) {
	checkNotices(t, sim.HonestStaleness, []plantedError{
		{"a stale answer that misses a write which came after that of a duplicate", func(t *testing.T, c *checker, m *harmedMachine) {
			older := firstEntry(t, m)
			excused := successor(older, "twice")
			sessionWrites(c, duplicateMachine{m}, 0, excused)
			sessionWrites(c, m, 1, successor(excused, "once"))
			wait(c)
			c.noteClaims(m, older.Key, older, c.cluster.Now(), false, stalenessClaim{atMost: time.Nanosecond, ofRegion: true})
		}},
		{"a stale answer that lacks a stable value which has not expired", func(t *testing.T, c *checker, m *harmedMachine) {
			e := successor(firstEntry(t, m), "other")
			e.Expires = (m.Clock().Wall + int64(time.Hour)) / int64(time.Second)
			m.ReadView().Stable = e.Version.Timestamp
			sessionWrites(c, m, 0, e)
			c.keyHistory(e.Key).insert(idOf(e))
			c.noteExpiry(e.Key, e.Version, &node.Write{Expires: e.Expires})
			wait(c)
			c.noteClaims(m, e.Key, nil, c.cluster.Now(), false, stalenessClaim{atMost: time.Nanosecond, ofRegion: true})
		}},
		{"a read view that lacks a write acknowledged before the time it states", func(t *testing.T, c *checker, m *harmedMachine) {
			ackUnknownWrite(c, m, 0)
			c.checkAckedThrough(m)
		}},
		{"the same while a clock in another region is ahead", func(t *testing.T, c *checker, m *harmedMachine) {
			lastClockIsAhead(c)
			ackUnknownWrite(c, m, 0)
			c.checkAckedThrough(m)
		}},
		{"a stated staleness that ignores a write of level local", func(t *testing.T, c *checker, m *harmedMachine) {
			loseAcked(t, c, m)
			c.regionAcks = nil
			c.state[m.Index()].coveredAnyLevel = 0
			c.checkStaleness(m, &sim.ClientRead{At: c.cluster.Now(), Now: m.Clock()})
		}},
		{"a stale answer that misses a write of level local", func(t *testing.T, c *checker, m *harmedMachine) {
			e := firstEntry(t, m)
			h := c.keyHistory(e.Key)
			h.regionAcks = nil
			for _, id := range h.versions {
				c.writes[id.Version].Local = true
			}
			m.ReadView().Stable = clock.Timestamp{}
			wait(c)
			c.noteClaims(m, e.Key, nil, c.cluster.Now(), false, stalenessClaim{atMost: time.Nanosecond})
		}},
		{"a stated staleness that is too large", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Wall += int64(2 * c.cfg.MaxSkew)
			c.checkStaleness(m, &sim.ClientRead{At: c.cluster.Now(), Now: m.Clock()})
		}},
		{"the same although the clock in another region has been ahead", func(t *testing.T, c *checker, m *harmedMachine) {
			lastClockIsAhead(c)
			m.ReadView().Wall += int64(2 * c.cfg.MaxSkew)
			c.checkStaleness(m, &sim.ClientRead{At: c.cluster.Now(), Now: m.Clock()})
		}},
		{"a stated staleness that is too small", func(t *testing.T, c *checker, m *harmedMachine) {
			stale, _ := m.ReadView().RegionStaleness(m.Clock())
			ackUnknownWrite(c, m, c.cluster.Now()-stale-time.Millisecond)
			held := firstEntry(t, m)
			c.ReadEnded(m, readNow(c, m, held.Key), held)
		}},
	})
}

func TestViolationsOfLastWriterWins(t *testing.T) {
	checkNotices(t, sim.LastWriterWins, []plantedError{
		{"an old write under a new version", func(t *testing.T, c *checker, m *harmedMachine) {
			own := m.ReadView().Vector.Of(m.ID())[0]
			e := firstEntry(t, m)
			again := store.Row{Seq: own.Seq + 1, Key: e.Key, Timestamp: clock.Timestamp{Wall: clock.TimeOf(m.ReadView().Wall).Add(time.Hour)}}
			c.writesDurable(m, own.Origin, []store.Row{again})
		}},
		{"a timestamp far ahead of every clock", func(t *testing.T, c *checker, m *harmedMachine) {
			acceptAt(t, c, m, time.Minute)
		}},
		{"a timestamp that is further ahead than any clock was", func(t *testing.T, c *checker, m *harmedMachine) {
			lastClockIsAhead(c)
			acceptAt(t, c, m, time.Hour+2*time.Second)
		}},
		{"a lead that does not wear off", func(t *testing.T, c *checker, m *harmedMachine) {
			lastClockIsAhead(c)
			c.cluster = laterCluster{c.cluster, 10 * time.Second}
			acceptAt(t, c, m, 10*time.Second+time.Hour-3*time.Second) // the clock of m has not moved
		}},
		{"a timestamp far behind its clock", func(t *testing.T, c *checker, m *harmedMachine) {
			acceptAt(t, c, m, -time.Minute)
		}},
		{"a restore that replaces a later write", func(t *testing.T, c *checker, m *harmedMachine) {
			c.checkRestored(m, restoreNear(t, m, -1), m.Node().VersionVector())
		}},
		{"a restore that skips the latest write", func(t *testing.T, c *checker, m *harmedMachine) {
			c.RestoreSkipped(m, restoreNear(t, m, time.Hour), node.SkipSuperseded)
		}},
		{"a restore that reports a key with a value as possibly deleted", func(t *testing.T, c *checker, m *harmedMachine) {
			c.RestoreSkipped(m, restoreNear(t, m, time.Hour), node.SkipMaybeDeleted)
		}},
	})
}

func TestViolationsOfDurability(t *testing.T) {
	checkNotices(t, sim.Durability, []plantedError{
		{"an acknowledged write that is missing after a restart", func(t *testing.T, c *checker, m *harmedMachine) {
			c.state[m.Index()].vector = nil
			m.disk = memstore.New()
			m.node = restartNode(t, m)
			c.Booted(m)
		}},
		{"a removal that discards a write which a member covers", func(t *testing.T, c *checker, m *harmedMachine) {
			gone := c.cluster.Machines()[2].ID()
			c.epoch.Removed = []membership.Removed{{Node: gone}}
			c.epoch.Members = slices.DeleteFunc(slices.Clone(c.epoch.Members), func(e membership.Member) bool { return e.Node == gone })
			before := c.epoch
			c.checkCutoff(m, &before, c.epoch.Removed[0])
		}},
		{"a write acknowledged at level all that a member lacks", func(t *testing.T, c *checker, m *harmedMachine) {
			other := &c.state[1]
			last := c.state[m.Index()].syncedVector.Of(m.ID())[0]
			other.stable = clock.Timestamp{}
			other.syncedVector = nil
			c.checkAck(m, node.Reply{Version: store.Version{Origin: last.Origin}, Seq: last.Seq, Ack: node.AckAll})
		}},
	})
}

func TestViolationsOfNoResurrection(t *testing.T) {
	checkNotices(t, sim.NoResurrection, []plantedError{
		{"a required snapshot that is forgotten in a crash", func(_ *testing.T, c *checker, m *harmedMachine) {
			c.state[m.Index()].needsSnapshot = true
			c.Crashed(m)
		}},
		{"a list with a key that is not there", func(t *testing.T, c *checker, m *harmedMachine) {
			c.Listed(m, m.Clock(), []*store.Entry{firstEntry(t, m)}, nil)
		}},
		{"a deleted value", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			e := *held
			e.Version.Timestamp.Wall += clock.Time(time.Hour)
			e.Tombstone = true
			m.ReadView().Entries = replacedEntry{m.ReadView().Entries, &e}
			c.checkRead(m, readNow(c, m, e.Key), held)
		}},
		{"a deleted value that returns after its tombstone was collected", func(t *testing.T, c *checker, m *harmedMachine) {
			held, dead := twoEntries(t, m)
			h := c.keyHistory(held.Key)
			h.insert(idOf(dead))
			dead.Tombstone = true
			dead.Expires = 0
			c.noteExpiry(dead.Key, dead.Version, &node.Write{Delete: true})
			c.expire(dead.Version.Timestamp)
			m.ReadView().Resolved = dead.Version.Timestamp
			c.state[m.Index()].conflicts.touched = []*keyHistory{h}
			c.checkConflicts(m)
		}},
		{"a deleted value that returns with a snapshot", func(t *testing.T, c *checker, m *harmedMachine) {
			held, dead := twoEntries(t, m)
			h := c.keyHistory(held.Key)
			h.collectable = dead.Version
			h.collectableAt = m.ReadView().Resolved
			c.state[m.Index()].needsSnapshot = true
			c.checkStable(m)
		}},
	})
}

func TestViolationsOfSessionOrder(t *testing.T) {
	checkNotices(t, sim.SessionOrder, []plantedError{
		{"a session that misses its own write", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionWrites(c, m, 0, newer)
			sessionReads(c, m, 0, older.Key, older)
		}},
		{"a session that no longer finds a key that it has read", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			sessionReads(c, m, 0, held.Key, held)
			sessionReads(c, m, 0, held.Key, nil)
		}},
		{"a session that reads backwards after a crash undid another write", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			sessionReads(c, m, 0, held.Key, held)
			readRolledBack(c, m, 0)
			sessionReads(c, m, 0, held.Key, nil)
		}},
		{"a session that misses its own write after a crash undid another one", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionWrites(c, m, 0, newer)
			c.keyHistory(newer.Key).insert(idOf(newer))
			readRolledBack(c, m, 0)
			sessionReads(c, m, 0, older.Key, older)
		}},
		{"a session that reads a deleted value after it found nothing", func(t *testing.T, c *checker, m *harmedMachine) {
			older, dead := twoEntries(t, m)
			m.ReadView().Stable = dead.Version.Timestamp
			dead.Tombstone = true
			sessionWrites(c, m, 1, dead)
			c.keyHistory(dead.Key).insert(idOf(dead))
			c.noteExpiry(dead.Key, dead.Version, &node.Write{Delete: true})
			sessionReads(c, m, 0, older.Key, nil)
			sessionReads(c, m, 0, older.Key, older)
		}},
		{"a list that misses a cause of a value that its session has read", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionReads(c, m, 1, newer.Key, newer)
			passOn(c, m, 1, 0)
			wait(c)
			c.SessionListed(m, 0, older.Key, justAfter(older.Key), []*store.Entry{older})
		}},
		{"a list without a key that its session had read", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			sessionReads(c, m, 0, held.Key, held)
			wait(c)
			c.SessionListed(m, 0, held.Key, justAfter(held.Key), nil)
		}},
		{"a session that misses an indirect cause of a value that it has read", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionReads(c, m, 2, newer.Key, newer)
			passOn(c, m, 2, 1)
			passOn(c, m, 1, 0)
			sessionReads(c, m, 0, older.Key, older)
		}},
		{"a session's write that loses to what it had seen", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoEntries(t, m)
			sessionReads(c, m, 0, newer.Key, newer)
			loser := *older
			loser.Version.Timestamp.Logical++
			sessionWrites(c, m, 0, &loser)
			c.writes[loser.Version].replySeen = false // even if the session gave up
		}},
		{"a bookmark without what its session has read", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			c.sessions[0].given = store.Bookmark{}
			sessionReads(c, m, 0, held.Key, held)
			c.BookmarkGiven(m, 0, c.writes[held.Version].bookmark.WithoutOrigin(held.Version.Origin))
		}},
		{"a valid bookmark that is reported as lost", func(t *testing.T, c *checker, m *harmedMachine) {
			v := store.Version{Origin: store.Origin{Node: m.ID()}, Timestamp: m.ReadView().Resolved}
			c.BookmarkLost(m, 0, store.Bookmark{}.WithWrite(v, 1), node.ErrBookmarkLost)
		}},
		{"a bookmark with a discarded write that is served", func(t *testing.T, c *checker, m *harmedMachine) {
			c.epoch.Removed = []membership.Removed{{Node: "gone"}}
			stable := m.ReadView().Stable
			v := store.Version{Origin: store.Origin{Node: "gone", Incarnation: store.Incarnation{Start: stable}}, Timestamp: stable}
			c.SessionServed(m, 0, store.Bookmark{}.WithWrite(v, 1))
		}},
	})
}

func TestViolationsOfConflictsReported(t *testing.T) {
	checkNotices(t, sim.ConflictsReported, []plantedError{
		{"a reported conflict whose winner had seen the loser", func(t *testing.T, c *checker, m *harmedMachine) {
			_, winner := twoVersions(t, c)
			loser := winner
			loser.Timestamp.Wall--
			c.writes[loser] = &clientWrite{context: writeContext{seq: c.contextOf(winner).seq}}
			allOfLoser := originSeq{origin: c.originNumber(loser.Origin), seq: unreached}
			*c.contextOf(winner) = writeContext{certain: &causalHistory{latest: []originSeq{allOfLoser}}}
			c.conflictResolved(m, node.ConflictResolved{Loser: loser, Winner: winner})
		}},
		{"a reported conflict whose loser is the newer write", func(t *testing.T, c *checker, m *harmedMachine) {
			older, newer := twoVersions(t, c)
			c.conflictResolved(m, node.ConflictResolved{Loser: newer, Winner: older})
		}},
		{"a conflict that is not reported", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			e := *held
			e.Version = store.Version{Timestamp: held.Version.Timestamp, Origin: store.Origin{Node: "\xff"}} // wins the tie
			c.writes[e.Version] = &clientWrite{}
			reported := &c.state[m.Index()].conflicts
			h := c.keyHistory(e.Key)
			reported.lost = map[store.Version]bool{}
			reported.context(h).held = held
			c.timeline.stable = clock.Timestamp{} // conflicts below it need not be reported
			reported.touched = []*keyHistory{h}
			m.ReadView().Entries = replacedEntry{m.ReadView().Entries, &e}
			c.checkConflicts(m)
		}},
	})
}

func TestViolationsOfExpiration(t *testing.T) {
	checkNotices(t, sim.Expiration, []plantedError{
		{"an expired value", func(t *testing.T, c *checker, m *harmedMachine) {
			e := expiring(t, m, 2*time.Second)
			c.checkRead(m, readNow(c, m, e.Key), e)
		}},
		{"a value that is gone before it expires", func(t *testing.T, c *checker, m *harmedMachine) {
			c.checkRead(m, readNow(c, m, expiring(t, m, 4*time.Second).Key), nil)
		}},
		{"a value that stays hidden after a clock was corrected", func(t *testing.T, c *checker, m *harmedMachine) {
			stepWithClockOff(c, m, time.Hour)
			m.ReadView().Wall += int64(time.Hour)
			stepWithClockOff(c, m, 0)
			c.state[m.Index()].clock.accepted = true
			c.settleClock(m, true)
			c.checkRead(m, readNow(c, m, expiring(t, m, time.Minute).Key), nil)
		}},
		{"a TTL that counts from the jump of one clock", func(_ *testing.T, c *checker, m *harmedMachine) {
			now := stepWithClockOff(c, m, time.Hour)
			c.checkTTL(m, &sim.ClientWrite{Write: node.Write{TTL: 60, Expires: now.Wall/int64(time.Second) + 60}})
		}},
		{"a value that outlives its expiration on a clock that the peers contradict", func(t *testing.T, c *checker, m *harmedMachine) {
			c.cluster = laterCluster{c.cluster, 10 * time.Second}
			c.state[m.Index()].clock.stepAt += 10 * time.Second
			e := expiring(t, m, 10*time.Second)
			now := stepWithClockOff(c, m, -time.Minute)
			c.checkRead(m, &sim.ClientRead{Key: e.Key, At: c.cluster.Now(), Now: now}, e)
		}},
		{"a value collected before it expires, below a stable timestamp in the future", func(t *testing.T, c *checker, m *harmedMachine) {
			e := expiring(t, m, time.Minute)
			c.noteExpiry(e.Key, e.Version, &node.Write{Expires: e.Expires})
			m.ReadView().Stable = clock.Timestamp{Wall: sim.TimeAt(time.Hour)}
			c.state[m.Index()].collected = []*store.Entry{e}
			c.checkCollected(m)
		}},
	})
}

func TestViolationsOfCompletePrefix(t *testing.T) {
	checkNotices(t, sim.CompletePrefix, []plantedError{
		{"a version vector that covers writes that do not exist", func(t *testing.T, c *checker, m *harmedMachine) {
			vector := m.ReadView().Vector.Clone()
			vector[len(vector)-1].Seq += 5
			m.ReadView().Vector = vector
			c.StepEnded(m, true)
		}},
		{"a large value with missing chunks", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			e.Manifest = oneChunk()
			c.checkValue(m, &e)
		}},
		{"an old value in place of one that is covered", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			e := *held
			e.Version.Timestamp.Wall -= clock.Time(time.Hour)
			m.ReadView().Entries = replacedEntry{m.ReadView().Entries, &e}
			c.checkRead(m, readNow(c, m, e.Key), &e)
		}},
		{"a covered entry that is missing from the read view", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			m.ReadView().Entries = removedEntry{m.ReadView().Entries, held.Key}
			c.checkRead(m, readNow(c, m, held.Key), nil)
		}},
	})
}

func TestViolationsOfResolvedTimestamps(t *testing.T) {
	checkNotices(t, sim.ResolvedTimestamps, []plantedError{
		{"a vote that is forgotten in a crash", func(t *testing.T, c *checker, m *harmedMachine) {
			promise := membership.Message{Step: membership.Promise, Number: unreached, Ballot: membership.Ballot{Round: 1}}
			m.Votes().Note(&gossip.MembershipMessage{Message: promise})
			c.Crashed(m)
		}},
		{"another epoch of the same number", func(t *testing.T, c *checker, m *harmedMachine) {
			c.epoch.Proposer = "another"
			c.checkEpoch(m)
		}},
		{"an epoch that no majority has accepted", func(t *testing.T, c *checker, m *harmedMachine) {
			before := c.epoch
			c.epoch.Number++
			c.checkMajority(m, &before)
		}},
	})
}

func TestViolationsOfUniqueWrites(t *testing.T) {
	checkNotices(t, sim.UniqueWrites, []plantedError{
		{"a restart on a disk that has lost everything", func(t *testing.T, c *checker, m *harmedMachine) {
			m.disk = memstore.New()
			m.node = restartNode(t, m)
			c.Booted(m)
		}},
		{"a version vector that went back", func(t *testing.T, c *checker, m *harmedMachine) {
			vector := m.ReadView().Vector.Clone()
			vector[0].Seq--
			m.ReadView().Vector = vector
			c.StepEnded(m, true)
		}},
		{"a value that no client wrote", func(t *testing.T, c *checker, m *harmedMachine) {
			c.checkWritten(m, store.Key{}, &store.Entry{Value: make([]byte, 20)})
		}},
		{"a value under another key", func(t *testing.T, c *checker, m *harmedMachine) {
			e := firstEntry(t, m)
			c.checkWritten(m, store.Key{Namespace: "sim", Name: "elsewhere"}, e)
		}},
		{"a stable timestamp that went back", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Stable = clock.Timestamp{Wall: 1}
			c.StepEnded(m, true)
		}},
		{"a current origin that disappears from the version vector", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Vector = m.ReadView().Vector.Clone()[1:]
			c.StepEnded(m, true)
		}},
	})
}

func TestViolationsOfDeterministicMerge(t *testing.T) {
	checkNotices(t, sim.DeterministicMerge, []plantedError{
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
		}},
	})
}

func TestViolationsOfSafeCollection(t *testing.T) {
	checkNotices(t, sim.SafeCollection, []plantedError{
		{"a stable timestamp above the resolved one", func(t *testing.T, c *checker, m *harmedMachine) {
			m.ReadView().Stable = m.ReadView().Resolved.Next()
			c.StepEnded(m, true)
		}},
		{"a stable timestamp above a write that a member lacks", func(t *testing.T, c *checker, m *harmedMachine) {
			held := firstEntry(t, m)
			other := &c.state[1]
			other.stable = clock.Timestamp{}
			other.syncedVector = nil
			c.timeline.stable = clock.Timestamp{}
			m.ReadView().Stable = held.Version.Timestamp
			c.checkStableEverywhere(m)
		}},
		{"a tombstone that is collected above the stable timestamp", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			e.Tombstone = true
			e.Version.Timestamp = m.ReadView().Stable.Next()
			c.noteExpiry(e.Key, e.Version, &node.Write{Delete: true})
			c.state[m.Index()].collected = []*store.Entry{&e}
			c.checkCollected(m)
		}},
		{"a tombstone that is collected while a member has the deleted value", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			e.Tombstone = true
			e.Version.Timestamp.Wall++
			m.ReadView().Stable = e.Version.Timestamp
			c.noteExpiry(e.Key, e.Version, &node.Write{Delete: true})
			c.state[m.Index()].collected = []*store.Entry{&e}
			c.checkCollected(m)
		}},
	})
}

func TestViolationsOfBoundedResources(t *testing.T) {
	checkNotices(t, sim.BoundedResources, []plantedError{
		{"staged chunks that survive a sweep without an entry", func(t *testing.T, c *checker, m *harmedMachine) {
			e := *firstEntry(t, m)
			large := e
			large.Value = nil
			large.Manifest = oneChunk()
			b := m.Disk().NewBatch()
			stageErr := m.disk.Stage(large.Manifest.Upload, 0, make([]byte, large.Manifest.Size))
			if err := errors.Join(stageErr, b.Put(&large), b.Put(&e), b.Commit(true), b.Close()); err != nil {
				t.Fatal(err)
			}
			c.checkSweep()
		}},
		{"a node in a busy loop", func(t *testing.T, c *checker, m *harmedMachine) {
			for range 2 * maxIdleSteps {
				c.checkIdle(m)
			}
		}},
	})
}
