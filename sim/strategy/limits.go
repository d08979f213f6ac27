package strategy

import (
	"sync/atomic"
	"time"
)

// A node may make actionsPerSecond messages and timers in each second. In addition, each new rumor
// earns it actionsPerRumor and actionsPerPeer for each peer, which it may spend at any later time.
const (
	actionsPerSecond = 5000
	actionsPerRumor  = 100
	actionsPerPeer   = 4
)

// A budget limits the actions of one node, which are its messages and timers. It grows with the
// number of writes, so that a heavy load is not mistaken for a strategy that floods the network.
type budget struct {
	renewal time.Duration // when free is next renewed
	free    int           // what is left of actionsPerSecond
	earned  int64         // what is left of the actions that rumors have earned
}

func (b *budget) addRumor(peers int) { b.earned += int64(actionsPerRumor + actionsPerPeer*peers) }

// spend deducts that many actions, and reports whether the budget covered them.
func (b *budget) spend(now time.Duration, actions int) bool {
	if now >= b.renewal {
		b.renewal = now + time.Second
		b.free = actionsPerSecond
	}
	free := min(actions, b.free)
	b.free -= free
	b.earned -= int64(actions - free)
	return b.earned >= 0
}

// maxCallSeconds is the number of seconds of real time that one call of a strategy may take.
const maxCallSeconds = 10

// A watchdog calls expired, in another goroutine, if a call of a strategy does not return. Go
// cannot interrupt that call. It counts single seconds, so that suspending the process does not
// look like a loop.
type watchdog struct {
	expired func()
	timer   *time.Timer
	left    atomic.Int32 // the seconds that the current call may still take; not positive between calls
}

func (w *watchdog) start() {
	if w.timer == nil {
		w.timer = time.AfterFunc(time.Second, w.count)
	}
	w.left.Store(maxCallSeconds)
	w.timer.Reset(time.Second)
}

func (w *watchdog) stop() {
	w.left.Store(0)
	w.timer.Stop()
}

func (w *watchdog) count() {
	switch left := w.left.Add(-1); {
	case left > 0:
		w.timer.Reset(time.Second)
	case left == 0:
		w.expired()
	}
}
