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

// read reads the clock, and some ticks later the read view.
type read struct {
	at       int
	mustSee  int64
	taken    clock.Reading
	readView readView // for the breach storeFirst
}

// write is number seq of its origin. Its timestamp is above all that its site had seen.
type write struct {
	dot       store.Dot
	timestamp int64
}

// site is a node of the region or a grantor, with a machine, a disk and clients.
type site struct {
	net *net
	i   int
	id  store.NodeID

	rate   int64         // of its clocks, in millionths
	skew   time.Duration // of the wall clock
	booted time.Duration // when the monotonic clock was 0
	slept  time.Duration // how long the monotonic clock stood still

	down, paused, asleep int // until these ticks
	exitsAt              int // the tick at which a site that has released its lease stops, or 0
	started              bool
	stuck                bool // applies no writes of others

	grantorSet int // index of the latest that it knows
	adopted    int // the tick at which this process learned that

	log     map[store.Origin][]int64 // timestamps, applied
	vector  store.VersionVector      // applied
	synced  store.VersionVector
	disk    lease.HardState
	group   *lease.Group
	boots   int
	own     store.Dot
	waiting []write // own writes without an acknowledgement

	inbox    []packet
	latest   int64 // the greatest timestamp applied
	readView readView
	reads    []read

	next    int       // tick of the next status
	sentTag lease.Tag // in the last status
	moved   bool      // applied something since
	pushed  uint64    // how far own writes were sent

	requested, granted lease.ID // the highest ever sent, for checkMessage
}

func (s *site) reading() clock.Reading {
	run := func(d time.Duration) time.Duration { return time.Duration(int64(d/time.Microsecond)*s.rate) / 1000 }
	return clock.Reading{
		Wall: int64(run(s.net.elapsed()) + s.skew),
		Mono: run(s.net.elapsed() - s.booted - s.slept),
	}
}

// boot starts a process with what is on the disk.
func (s *site) boot() {
	w := s.net
	s.started = true
	s.boots++
	s.booted, s.slept = w.elapsed(), 0
	s.own = store.Dot{Origin: store.Origin{Node: s.id, Incarnation: store.Incarnation{
		Start: clock.Timestamp{Wall: int64(w.now)}, Nonce: uint32(s.boots)}}}
	s.waiting = nil
	s.inbox = nil
	s.reads = nil
	s.readView = readView{}
	s.pushed = 0
	s.latest = s.top()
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
	s.adopted = w.now
	s.configure()
}

func (s *site) crash(ticks int) {
	s.started = false
	s.down = s.net.now + ticks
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

func (s *site) top() int64 {
	var top int64
	for _, l := range s.log {
		for _, timestamp := range l {
			top = max(top, timestamp)
		}
	}
	return top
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
	for _, m := range s.vector {
		for seq := vector.At(m.Origin) + 1; seq <= min(m.Seq, vector.At(m.Origin)+8); seq++ {
			list = append(list, write{store.Dot{Origin: m.Origin, Seq: seq}, s.log[m.Origin][seq-1]})
		}
	}
	return list
}

// write accepts a client's write.
func (s *site) write(now clock.Reading) {
	w := s.net
	s.own.Seq++
	x := write{s.own, (max(s.latest>>4, int64(w.now))+1)<<4 | int64(s.i)}
	s.apply(x)
	s.group.RecordWrite(now, s.own)
	s.waiting = append(s.waiting, x)
}

// step reads inputs, then calls Tick and TakeMessages, then sends.
func (s *site) step(writes bool) {
	w := s.net
	now := s.reading()
	in := s.inbox
	s.inbox = nil
	for _, f := range in {
		switch m := f.Message.(type) {
		case lease.Message:
			s.group.Receive(now, w.sites[f.From].id, &m)
		case []write:
			for _, x := range m {
				s.apply(x)
			}
		case status:
			s.group.RecordAck(now, w.sites[f.From].id, store.Dot{Origin: s.own.Origin, Seq: m.vector.At(s.own.Origin)}, m.tag)
			if x := s.missing(m.vector); len(x) > 0 && w.rng.IntN(2) == 0 {
				w.send(s.i, f.From, x)
			}
		}
	}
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
	if dirty || writes || w.rng.IntN(w.lazy) == 0 {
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
		w.send(s.i, slices.IndexFunc(w.sites, func(to *site) bool { return to.id == env.To }), env.Message)
	}
	s.broadcast(vector)
}

// publish makes the read view readable.
func (s *site) publish() {
	if s.net.breach == readViewLate && s.net.rng.IntN(4) > 0 {
		return // the next step will
	}
	s.readView = readView{s.latest, s.group.Lease()}
}

// checkMessage compares a message with those sent before.
func (s *site) checkMessage(m *lease.Message) {
	w := s.net
	v := m.Holders
	if m.Step == lease.Request && v.Compare(s.requested) < 0 {
		w.fail("%s asks for %v again, though it asked for %v", s.id, v.ID, s.requested)
	}
	if m.Step == lease.Request {
		s.requested = v.ID
	}
	if m.Granted && v.Compare(s.granted) < 0 {
		w.fail("%s grants %v again, though it granted %v", s.id, v.ID, s.granted)
	}
	if m.Granted {
		s.granted = v.ID
	}
	if len(v.Nodes) == 0 {
		return
	}
	if old, known := w.holderSets[v.ID]; known && !slices.Equal(old, v.Nodes) {
		w.fail("holder set %v has nodes %v and %v", v.ID, old, v.Nodes)
	}
	w.holderSets[v.ID] = v.Nodes
}

// acknowledge replies to clients.
func (s *site) acknowledge() {
	for confirmed := s.group.Confirmed(); len(s.waiting) > 0 && s.waiting[0].dot.Seq <= confirmed.Seq; s.waiting = s.waiting[1:] {
		s.net.acked = max(s.net.acked, s.waiting[0].timestamp)
		s.net.acks++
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
	news := (s.moved && vector.Covers(s.vector)) || tag != s.sentTag || w.now >= s.next
	for _, peer := range w.sites {
		if peer == s {
			continue
		}
		if len(fresh) > 0 {
			w.send(s.i, peer.i, fresh)
		}
		if news {
			w.send(s.i, peer.i, status{vector, tag})
		}
	}
	if news {
		s.moved = false
		s.sentTag = tag
		s.next = w.now + int(200*time.Millisecond/w.tick)
	}
}

// read starts reads, and finishes earlier ones.
func (s *site) read() {
	w := s.net
	now := s.reading()
	if s.asleep == w.now || w.rng.IntN(4) == 0 {
		wait := 0
		if w.rng.IntN(4) == 0 {
			wait = w.rng.IntN(30)
		}
		s.reads = append(s.reads, read{w.now + wait, w.acked, now, s.readView})
	}
	s.reads = slices.DeleteFunc(s.reads, func(r read) bool {
		if r.at > w.now {
			return false
		}
		f := s.readView
		if w.breach == storeFirst {
			r.taken = now
			f.latest = r.readView.latest
		}
		w.reads++
		if !f.lease.Valid(r.taken) {
			return true
		}
		w.fresh++
		if f.latest < r.mustSee {
			w.fail("C1: a read at %s answers region and %d, though %d was acknowledged before it began", s.id, f.latest, r.mustSee)
		}
		return true
	})
}

// coversNothing is the covers function of a node that has no writes.
func coversNothing(vector store.VersionVector) bool { return len(vector) == 0 }
