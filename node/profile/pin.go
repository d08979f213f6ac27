package profile

import (
	"maps"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

const (
	// MaxBytes bounds the cached entries of a Table, and likewise the hidden ones.
	MaxBytes = 32 << 20
	// pinOverhead is about what a pin and its slot in a map take, in bytes.
	pinOverhead = 256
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

// over asks both clocks: the wall clock may step back, and the monotonic one stops in a suspended machine.
func (p *pin) over(now clock.Reading) bool {
	return max(now.Mono-p.since.Mono, time.Duration(now.Wall-p.since.Wall)) >= p.ttl
}

func (p *pin) size(key store.Key) int {
	n := pinOverhead + len(key.Namespace) + len(key.Name)
	if p.entry != nil {
		n += p.entry.Size()
	}
	return n
}

// pins has at most one pin for each key. The zero value is empty.
type pins struct {
	byKey     map[store.Key]*pin
	bytes     int
	nextSweep time.Duration // Reading.Mono
}

// find returns nil if key has no pin at now. It removes one that is over, so that no read with an
// earlier clock finds it again.
func (s *pins) find(now clock.Reading, key store.Key) *pin {
	p := s.byKey[key]
	if p != nil && p.over(now) {
		s.remove(key)
		return nil
	}
	return p
}

// add pins a key that has no pin. It does nothing if s is full.
func (s *pins) add(key store.Key, p *pin) {
	if p.ttl <= 0 || s.bytes+p.size(key) > MaxBytes {
		return
	}
	if s.byKey == nil {
		s.byKey = make(map[store.Key]*pin)
	}
	s.byKey[key] = p
	s.bytes += p.size(key)
}

func (s *pins) remove(key store.Key) {
	if p := s.byKey[key]; p != nil {
		s.bytes -= p.size(key)
		delete(s.byKey, key)
	}
}

func (s *pins) removeIf(drop func(store.Key, *pin) bool) {
	maps.DeleteFunc(s.byKey, func(key store.Key, p *pin) bool {
		if !drop(key, p) {
			return false
		}
		s.bytes -= p.size(key)
		return true
	})
}

func (s *pins) sweep(now clock.Reading) {
	if now.Mono >= s.nextSweep {
		s.removeIf(func(_ store.Key, p *pin) bool { return p.over(now) })
		s.nextSweep = now.Mono + sweepInterval
	}
}
