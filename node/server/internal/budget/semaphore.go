package budget

import (
	"context"
	"slices"
	"sync"
)

// A semaphore is a weighted semaphore that is fair between tokens.
//
// A token must leave free a third of what it holds already. One token thus gets three quarters, and
// busy tokens tend towards equal parts. These are the dynamic thresholds of Choudhury and Hahne,
// "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches", IEEE/ACM Transactions on
// Networking 6(2), 1998, with α = 3.
//
// Several busy tokens together would leave almost nothing. The last eighth of the semaphore, its
// headroom, is therefore only for modest tokens, which hold at most an eighth of the headroom.
type semaphore struct {
	size int64

	mu      sync.Mutex
	used    int64
	waiting []*share // the shares that have a queue; the one that was served last is at the end
}

// alpha is the parameter α of the dynamic thresholds; see semaphore.
const alpha = 3

// A share is one token's part of a semaphore, whose mutex protects it.
type share struct {
	of    *semaphore
	held  int64
	queue []*claim // oldest first
}

// A claim is a waiting request for n units.
type claim struct {
	n       int64
	granted chan struct{}
}

// headroom returns the part of s that is kept for tokens that hold little.
func (s *semaphore) headroom() int64 { return s.size / 8 }

// modest reports whether a token that holds n units may use the headroom.
func (s *semaphore) modest(n int64) bool { return n <= s.headroom()/8 }

// largest returns the most units that can be acquired at once.
func (s *semaphore) largest() int64 { return s.size - s.headroom() }

// hasQueue reports whether any token is waiting.
func (s *semaphore) hasQueue() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waiting) > 0
}

// hasQueue reports whether the token is waiting.
func (sh *share) hasQueue() bool {
	sh.of.mu.Lock()
	defer sh.of.mu.Unlock()
	return len(sh.queue) > 0
}

// fits reports whether the token may have n more units. It requires the mutex.
func (sh *share) fits(n int64) bool {
	s := sh.of
	free := s.size - s.used - n
	if s.modest(sh.held + n) {
		return free >= 0
	}
	return alpha*free >= sh.held && free >= s.headroom()
}

// crowded reports whether the token is close to its limit. It becomes true well before fits becomes
// false, so that idle connections are told to close before new ones have to wait.
func (sh *share) crowded() bool {
	s := sh.of
	s.mu.Lock()
	defer s.mu.Unlock()
	free := s.size - s.used
	if s.modest(sh.held) {
		return free < s.headroom()/2
	}
	return 2*free < sh.held || free < 2*s.headroom()
}

// ratio returns the fraction of the semaphore that the token holds.
func (sh *share) ratio() float64 {
	sh.of.mu.Lock()
	defer sh.of.mu.Unlock()
	return float64(sh.held) / float64(sh.of.size)
}

func (sh *share) add(n int64) {
	sh.held += n
	sh.of.used += n
}

// tryAcquire takes n units if that needs no wait. It may pass larger claims.
func (sh *share) tryAcquire(n int64) bool {
	sh.of.mu.Lock()
	defer sh.of.mu.Unlock()
	if !sh.fits(n) {
		return false
	}
	sh.add(n)
	return true
}

// acquire waits for n units until ctx is done, and reports whether it has got them.
func (sh *share) acquire(ctx context.Context, n int64) bool {
	s := sh.of
	cl := &claim{n: n, granted: make(chan struct{})}
	s.mu.Lock()
	if len(sh.queue) == 0 {
		s.waiting = append(s.waiting, sh)
	}
	sh.queue = append(sh.queue, cl)
	s.grant()
	s.mu.Unlock()

	select {
	case <-cl.granted:
		return true
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(sh.queue, cl)
	if i >= 0 {
		sh.dequeue(i)
	}
	return i < 0 // true if the claim was granted just as ctx ended
}

// release returns n units.
func (sh *share) release(n int64) {
	sh.of.mu.Lock()
	defer sh.of.mu.Unlock()
	sh.add(-n)
	sh.of.grant()
}

// grant serves the claims that fit, beginning with the token that holds the least. It requires the
// mutex.
func (s *semaphore) grant() {
	for {
		var next *share
		var position int
		for _, sh := range s.waiting {
			if (next != nil && sh.held >= next.held) || !sh.fits(1) {
				continue
			}
			if i := slices.IndexFunc(sh.queue, func(cl *claim) bool { return sh.fits(cl.n) }); i >= 0 {
				next = sh
				position = i
			}
		}
		if next == nil {
			return
		}
		cl := next.queue[position]
		next.dequeue(position)
		next.add(cl.n)
		close(cl.granted)
	}
}

// dequeue removes a claim, and sends the token behind all others that wait. It requires the mutex.
func (sh *share) dequeue(i int) {
	s := sh.of
	sh.queue = slices.Delete(sh.queue, i, i+1)
	s.waiting = slices.DeleteFunc(s.waiting, func(other *share) bool { return other == sh })
	if len(sh.queue) > 0 {
		s.waiting = append(s.waiting, sh)
	}
}
