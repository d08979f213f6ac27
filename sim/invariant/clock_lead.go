package invariant

import (
	"sort"
	"time"
)

// clockLead returns how far a timestamp that claims the given time may have been ahead of the true
// time. A wrong clock stops counting clockMemory after its correction, because nodes with correct
// clocks reject timestamps from the future.
func (c *checker) clockLead(claimed time.Duration) time.Duration {
	return c.leads.since(min(claimed, c.cluster.Now()) - clockMemory)
}

// A leadHistory records how far the wall clocks and timestamps have been ahead of the true time. It
// keeps only the leads that exceed all later ones, so the times ascend and the leads descend.
type leadHistory []lead

type lead struct{ at, by time.Duration }

func (h *leadHistory) add(now, by time.Duration) {
	by = (by + time.Millisecond - 1).Truncate(time.Millisecond) // otherwise a drifting clock would add an element in each step
	kept := len(*h)
	for kept > 0 && (*h)[kept-1].by <= by {
		kept--
	}
	*h = append((*h)[:kept], lead{at: now, by: by})
}

// since returns the greatest lead at or after the given time, or 0 if no clock was ahead.
func (h *leadHistory) since(from time.Duration) time.Duration {
	i := sort.Search(len(*h), func(i int) bool { return (*h)[i].at >= from })
	if i == len(*h) {
		return 0
	}
	return max((*h)[i].by, 0)
}
