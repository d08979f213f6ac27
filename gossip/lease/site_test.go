package lease_test

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/store"
)

// A readView is the state that one step has made visible to reads.
type readView struct {
	latest int64
	lease  lease.Lease
}

// A read first reads the clock, and some ticks later the read view.
type read struct {
	at       int           // the tick at which it takes the read view
	mustSee  int64         // the greatest timestamp that was acknowledged before it began
	taken    clock.Reading // the result of reading the clock
	readView readView      // for the breach readViewFirst
}

// A write has a dot and a timestamp. Its timestamp is above all that its site had seen.
type write struct {
	dot       store.Dot
	timestamp int64
}

// A site is a node of the region or a grantor, with a machine, a disk and clients.
type site struct {
	net   *net
	index int // in net.sites
	id    store.NodeID

	rate   int64         // the speed of its clocks, in millionths
	skew   time.Duration // the error of the wall clock
	booted time.Duration // when the monotonic clock was 0
	slept  time.Duration // how long the monotonic clock stood still

	downUntil   int // the tick until which its process is not running
	pausedUntil int // the tick until which its process does nothing, while its clocks run
	asleepUntil int // the tick until which its machine is suspended, which stops the monotonic clock
	exitsAt     int // the tick at which a site that has released its lease stops, or 0
	started     bool
	stuck       bool // applies no writes of others

	grantorSet int // the index of the latest grantors that it knows
	adoptedAt  int // the tick at which this process learned that

	log     map[store.Origin][]int64 // the timestamps of the applied writes
	vector  store.VersionVector      // the applied writes
	synced  store.VersionVector      // those that would survive a crash
	disk    lease.HardState
	group   *lease.Group
	boots   int
	own     store.Dot // the last write of this process
	waiting []write   // own writes without an acknowledgement

	inbox    []packet
	latest   int64 // the greatest timestamp applied
	readView readView
	reads    []read

	nextStatus int       // the tick of the next status
	sentTag    lease.Tag // in the last status
	moved      bool      // it has applied a write since the last status
	pushed     uint64    // how far own writes were sent

	requested, granted lease.ID // the highest ever sent, for checkMessage
}

func (s *site) reading() clock.Reading {
	return clock.Reading{
		Wall: int64(s.measure(s.net.elapsed()) + s.skew),
		Mono: s.measure(s.net.elapsed() - s.booted - s.slept),
	}
}

// measure returns how far the clocks of s advance while d passes.
func (s *site) measure(d time.Duration) time.Duration {
	picoseconds := d.Microseconds() * s.rate
	return time.Duration(picoseconds / 1000)
}

// servesRegion reports whether s would serve a `region` read now.
func (s *site) servesRegion() bool { return s.readView.lease.Valid(s.reading()) }

// boot starts a process with what is on the disk.
func (s *site) boot() {
	w := s.net
	s.started = true
	s.boots++
	s.booted = w.elapsed()
	s.slept = 0
	incarnation := store.Incarnation{Start: clock.Timestamp{Wall: clock.Time(w.now)}, Nonce: uint32(s.boots)}
	s.own = store.Dot{Origin: store.Origin{Node: s.id, Incarnation: incarnation}}
	s.waiting = nil
	s.inbox = nil
	s.reads = nil
	s.readView = readView{}
	s.pushed = 0
	s.latest = s.latestInLog()
	switch w.breach {
	case forgetHardState:
		s.disk = lease.HardState{Granted: lease.ID{Number: min(1, s.disk.Granted.Number)}} // it still waits for old leases
	case forgetHolders:
		if s.disk.Holders.ID != s.disk.Granted {
			s.disk.Holders = lease.HolderSet{ID: s.disk.Granted}
		}
	}
	rand := func(string, uint64, uint64) uint64 { return w.rng.Uint64() }
	s.group = lease.New(s.id, lease.DefaultConfig(), s.disk, s.reading(), rand)
	if w.grantorSets == nil {
		s.group.Configure(1, ids(w.nodes()), ids(w.sites[:w.shape.grantors]))
		return
	}
	s.adoptedAt = w.now
	s.configure()
}

// crash stops the process for the given number of ticks, and loses the writes that are not synced.
func (s *site) crash(ticks int) {
	s.started = false
	s.downUntil = s.net.now + ticks
	s.exitsAt = 0
	for o, l := range s.log {
		s.log[o] = l[:s.synced.At(o)]
	}
	s.vector = s.synced.Clone()
}

// stop hands back the lease, and exits after the given number of ticks.
func (s *site) stop(ticks int) {
	s.group.Release()
	s.exitsAt = s.net.now + ticks
}

func (s *site) latestInLog() (latest int64) {
	for _, timestamps := range s.log {
		for _, timestamp := range timestamps {
			latest = max(latest, timestamp)
		}
	}
	return latest
}

func (s *site) apply(x write) {
	if (s.stuck && x.dot.Origin != s.own.Origin) || uint64(len(s.log[x.dot.Origin]))+1 != x.dot.Seq {
		return // known already, or above a gap
	}
	s.log[x.dot.Origin] = append(s.log[x.dot.Origin], x.timestamp)
	s.vector.Set(x.dot.Origin, x.dot.Seq)
	s.latest = max(s.latest, x.timestamp)
	s.moved = true
}

// missing returns some writes of each origin that vector does not cover.
func (s *site) missing(vector store.VersionVector) []write {
	var list []write
	const most = 8
	for _, dot := range s.vector {
		have := vector.At(dot.Origin)
		for seq := have + 1; seq <= min(dot.Seq, have+most); seq++ {
			list = append(list, write{dot: store.Dot{Origin: dot.Origin, Seq: seq}, timestamp: s.log[dot.Origin][seq-1]})
		}
	}
	return list
}

// write accepts a client's write.
func (s *site) write(now clock.Reading) {
	w := s.net
	s.own.Seq++
	const siteBits = 4 // the low bits of a timestamp have the writer's index, which makes it unique
	tick := max(s.latest>>siteBits, int64(w.now)) + 1
	x := write{dot: s.own, timestamp: tick<<siteBits | int64(s.index)}
	s.apply(x)
	s.group.RecordWrite(now, s.own)
	s.waiting = append(s.waiting, x)
}

// These are the arguments of step.
const withWrite, withoutWrite = true, false

// step reads inputs, then calls Tick and TakeMessages, then sends.
func (s *site) step(writes bool) {
	w := s.net
	now := s.reading()
	s.receiveAll(now)
	if writes {
		s.write(now)
	}
	s.group.Tick(now)

	hardState, dirty := s.group.Save()
	if dirty {
		if hardState.Granted.Compare(s.disk.Granted) < 0 {
			w.fail("%s grants %v after %v", s.id, hardState.Granted, s.disk.Granted)
		}
		s.disk = hardState
	}
	if dirty || writes || w.oneIn(w.syncEvery) {
		s.synced = s.vector.Clone()
	}
	vector := s.synced
	if w.breach == reportUnsynced {
		vector = s.vector.Clone()
	}
	envelopes := s.group.TakeMessages(vector, vector.Covers)
	s.publish()
	s.acknowledge()
	for _, env := range envelopes {
		s.checkMessage(&env.Message)
		w.send(s.index, slices.IndexFunc(w.sites, func(to *site) bool { return to.id == env.To }), env.Message)
	}
	s.broadcast(vector)
}

// receiveAll handles the messages in the inbox.
func (s *site) receiveAll(now clock.Reading) {
	w := s.net
	for _, p := range s.inbox {
		from := w.sites[p.From].id
		switch m := p.Message.(type) {
		case lease.Message:
			s.group.Receive(now, from, &m)
		case []write:
			for _, x := range m {
				s.apply(x)
			}
		case status:
			s.group.RecordAck(now, from, store.Dot{Origin: s.own.Origin, Seq: m.vector.At(s.own.Origin)}, m.tag)
			if missing := s.missing(m.vector); len(missing) > 0 && w.oneIn(2) {
				w.send(s.index, p.From, missing)
			}
		}
	}
	s.inbox = nil
}

// publish makes the read view readable.
func (s *site) publish() {
	if s.net.breach == readViewLate && s.net.rng.IntN(4) > 0 {
		return // the next step will
	}
	s.readView = readView{latest: s.latest, lease: s.group.Lease()}
}

// checkMessage compares a message with those sent before.
func (s *site) checkMessage(m *lease.Message) {
	w := s.net
	set := m.Holders
	if m.Step == lease.Request {
		if set.Compare(s.requested) < 0 {
			w.fail("%s asks for %v again, though it asked for %v", s.id, set.ID, s.requested)
		}
		s.requested = set.ID
	}
	if m.Granted {
		if set.Compare(s.granted) < 0 {
			w.fail("%s grants %v again, though it granted %v", s.id, set.ID, s.granted)
		}
		s.granted = set.ID
	}
	if len(set.Nodes) == 0 {
		return
	}
	if old, known := w.holderSets[set.ID]; known && !slices.Equal(old, set.Nodes) {
		w.fail("holder set %v has nodes %v and %v", set.ID, old, set.Nodes)
	}
	w.holderSets[set.ID] = set.Nodes
}

// acknowledge replies to clients.
func (s *site) acknowledge() {
	confirmed := s.group.Confirmed()
	for len(s.waiting) > 0 && s.waiting[0].dot.Seq <= confirmed.Seq {
		s.net.lastAcked = max(s.net.lastAcked, s.waiting[0].timestamp)
		s.net.acks++
		s.waiting = s.waiting[1:]
	}
}

// broadcast sends new own writes, and a status if something changed.
func (s *site) broadcast(vector store.VersionVector) {
	w := s.net
	var fresh []write
	for _, x := range s.waiting {
		if x.dot.Seq > s.pushed {
			fresh = append(fresh, x)
		}
	}
	s.pushed = s.own.Seq
	tag := s.group.Tag()
	news := (s.moved && vector.Covers(s.vector)) || tag != s.sentTag || w.now >= s.nextStatus
	for _, peer := range w.sites {
		if peer == s {
			continue
		}
		if len(fresh) > 0 {
			w.send(s.index, peer.index, fresh)
		}
		if news {
			w.send(s.index, peer.index, status{vector: vector, tag: tag})
		}
	}
	if news {
		s.moved = false
		s.sentTag = tag
		s.nextStatus = w.now + int(200*time.Millisecond/w.tick)
	}
}

// read starts reads, and finishes earlier ones.
func (s *site) read() {
	w := s.net
	now := s.reading()
	if s.asleepUntil == w.now || w.oneIn(4) {
		wait := 0
		if w.oneIn(4) {
			wait = w.rng.IntN(30)
		}
		s.reads = append(s.reads, read{at: w.now + wait, mustSee: w.lastAcked, taken: now, readView: s.readView})
	}
	isDue := func(r read) bool { return r.at <= w.now }
	for _, r := range s.reads {
		if isDue(r) {
			s.finishRead(now, r)
		}
	}
	s.reads = slices.DeleteFunc(s.reads, isDue)
}

// finishRead serves r, and fails the run if that is a `region` read which misses an acknowledged
// write.
func (s *site) finishRead(now clock.Reading, r read) {
	w := s.net
	view := s.readView
	if w.breach == readViewFirst {
		r.taken = now
		view.latest = r.readView.latest
	}
	w.reads++
	if !view.lease.Valid(r.taken) {
		return
	}
	w.regionReads++
	if view.latest < r.mustSee {
		w.fail("a `region` read at %s returns %d, though %d was acknowledged before it began", s.id, view.latest, r.mustSee)
	}
}

// coversNothing is the covers function of a node that has no writes.
func coversNothing(vector store.VersionVector) bool { return len(vector) == 0 }
