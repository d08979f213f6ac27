package transport

import (
	"slices"
	"time"
)

// An idle node spends more processor time on waking up than on its work. Timers that need not be
// exact therefore expire at round times, so that the timers of all nodes in a process share a
// wake-up.

// roundUp extends the wait d so that it ends at a multiple of step on the wall clock. The result is
// above d, by at most step.
func roundUp(d, step time.Duration) time.Duration {
	step = max(step, 1)
	end := time.Duration(time.Now().UnixNano()) + d
	return d + step - end%step
}

// wakeStep is the distance between two round times. It is the most that the emulated network adds
// to the delay of a message that can wait; see gossip.CanWait.
const wakeStep = 50 * time.Millisecond

// awaitRoundTime waits for up to wakeStep. memberlist starts its tickers when it is created, so
// creating it afterwards makes them tick at round times.
func (t *Transport) awaitRoundTime() {
	select {
	case <-time.After(roundUp(0, wakeStep)):
	case <-t.ctx.Done():
	}
}

// awaitFirst waits until the emulated network delivers the first of items, which the writer has
// taken from the queue. As long as all messages of the stream can wait, it waits until the next
// round time after that. Any other message ends this extra wait, so its own delay stays exact.
func (s *stream) awaitFirst(items []item) error {
	arrival := items[0].arrival
	if allCanWait(items) {
		timer := time.NewTimer(roundUp(arrival.Path-time.Since(arrival.Sent), wakeStep))
		defer timer.Stop()
		for waiting := true; waiting && s.queueCanWait(); {
			select {
			case <-s.wake: // the writer looks at the queue again after these items
			case <-timer.C:
				waiting = false
			case <-s.ctx.Done():
				waiting = false
			}
		}
	}
	return s.path.await(s.ctx, arrival)
}

func (s *stream) queueCanWait() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return allCanWait(s.items)
}

func allCanWait(items []item) bool {
	return !slices.ContainsFunc(items, func(it item) bool { return !it.canWait })
}
