package profile

import (
	"container/list"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

const (
	// MaxBytes bounds each of the three sets of pins in a Table.
	MaxBytes = 32 << 20
	// pinOverhead is about what a pin takes with its places in a map and a list, in bytes.
	pinOverhead = 320
	// sweepInterval is long, because a sweep visits every pin while the node waits.
	sweepInterval = 5 * time.Second
)

// A pin keeps a key as an earlier read view had it.
type pin struct {
	entry        *store.Entry    // nil for none
	ackedThrough clock.Timestamp // of that view, zero if its staleness was unknown
	since        clock.Reading
	ttl          time.Duration
}

// elapsed returns the age of p. It asks both clocks, because the wall clock may step back and the
// monotonic clock stops in a suspended machine.
func (p *pin) elapsed(now clock.Reading) time.Duration {
	return max(now.Mono-p.since.Mono, time.Duration(now.Wall-p.since.Wall))
}

func (p *pin) over(now clock.Reading) bool { return p.elapsed(now) >= p.ttl }

func (p *pin) size(key store.Key) int {
	n := pinOverhead + len(key.Namespace) + len(key.Name)
	if p.entry != nil {
		n += p.entry.Size()
	}
	return n
}

// pins has at most one pin for each key, and at most MaxBytes of them. The zero value is empty. It must
// not be copied after its first use.
type pins struct {
	byKey     map[store.Key]*list.Element
	byAge     list.List // of keyedPin, the oldest first
	bytes     int
	evictions uint64        // pins that were removed early to make room
	nextSweep time.Duration // Reading.Mono
}

type keyedPin struct {
	key store.Key
	*pin
}

// find returns nil if key has no pin at now. It removes one that is over, so that no read with an
// earlier clock finds it again.
func (s *pins) find(now clock.Reading, key store.Key) *pin {
	e := s.byKey[key]
	if e == nil {
		return nil
	}
	p := e.Value.(keyedPin).pin
	if p.over(now) {
		s.remove(key)
		return nil
	}
	return p
}

// add pins a key that has no pin. If s is full, it evicts the oldest pins.
func (s *pins) add(key store.Key, p *pin) {
	if p.ttl <= 0 {
		return
	}
	if s.byKey == nil {
		s.byKey = make(map[store.Key]*list.Element)
	}
	s.byKey[key] = s.byAge.PushBack(keyedPin{key, p})
	s.bytes += p.size(key)
	for s.bytes > MaxBytes {
		oldest := s.byAge.Front().Value.(keyedPin)
		if !oldest.over(p.since) {
			s.evictions++
		}
		s.remove(oldest.key)
	}
}

func (s *pins) remove(key store.Key) {
	if e := s.byKey[key]; e != nil {
		s.bytes -= s.byAge.Remove(e).(keyedPin).size(key)
		delete(s.byKey, key)
	}
}

func (s *pins) removeIf(drop func(store.Key, *pin) bool) {
	for e := s.byAge.Front(); e != nil; {
		p := e.Value.(keyedPin)
		e = e.Next()
		if drop(p.key, p.pin) {
			s.remove(p.key)
		}
	}
}

// age moves the start of every pin back by d.
func (s *pins) age(d time.Duration) {
	for e := s.byAge.Front(); e != nil; e = e.Next() {
		p := e.Value.(keyedPin)
		p.since.Wall -= int64(d)
		p.since.Mono -= d
	}
}

func (s *pins) removeAll() { *s = pins{evictions: s.evictions} }

func (s *pins) sweep(now clock.Reading) {
	if now.Mono >= s.nextSweep {
		s.removeIf(func(_ store.Key, p *pin) bool { return p.over(now) })
		s.nextSweep = now.Mono + sweepInterval
	}
}
