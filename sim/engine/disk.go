package engine

import (
	"errors"
	"math"
	"slices"
	"time"

	"hearsay/sim"
)

var errSyncFailed = errors.New("sim: the disk did not sync")

// diskFaults is the current effect of faults on the speed, the space and the errors of one disk.
type diskFaults struct {
	slow         []slowdown    // active disk.slow faults
	stalledUntil time.Duration // no sync completes before this time
	full         int           // active disk.full faults
	reportedFull bool          // whether the node was told in its latest step that the disk is full
	failing      []*sim.Fault  // active disk.fsync_fail faults, oldest first
}

// A slowdown adds by to each sync, until its fault ends.
type slowdown struct{ by, until time.Duration }

func (d *diskFaults) slowDown(s slowdown) { d.slow = append(d.slow, s) }

func (d *diskFaults) speedUp(s slowdown) {
	i := slices.Index(d.slow, s)
	d.slow = slices.Delete(d.slow, i, i+1)
}

func (d *diskFaults) stall(until time.Duration) { d.stalledUntil = max(d.stalledUntil, until) }

// delay returns how much longer a sync takes if it begins at the time now. As on real nodes, the
// sync proceeds as soon as the disk is not stalled, and it has waited for the sum of the slowdowns
// that are active then. No fault therefore holds it beyond its own end.
func (d *diskFaults) delay(now time.Duration) time.Duration {
	waited := max(d.stalledUntil-now, 0)
	for {
		var sum time.Duration
		firstEnd := time.Duration(math.MaxInt64) // of those slowdowns, counted from now
		for _, s := range d.slow {
			switch left := s.until - now; {
			case left < 0: // the fault has become permanent; see Config.Core
				sum += s.by
			case left > waited:
				sum += s.by
				firstEnd = min(firstEnd, left)
			}
		}
		if waited >= sum {
			return waited
		}
		waited = min(sum, firstEnd)
	}
}

func (d *diskFaults) fill() { d.full++ }

func (d *diskFaults) free() { d.full-- }

// reportFull returns whether the disk is full, and remembers that the node has been told so.
func (d *diskFaults) reportFull() bool {
	d.reportedFull = d.full > 0
	return d.reportedFull
}

func (d *diskFaults) beginFailing(f *sim.Fault) { d.failing = append(d.failing, f) }

func (d *diskFaults) endFailing(f *sim.Fault) {
	d.failing = slices.DeleteFunc(d.failing, func(g *sim.Fault) bool { return g == f })
}

// failedBy returns the oldest fault that makes syncs fail, or nil.
func (d *diskFaults) failedBy() *sim.Fault {
	if len(d.failing) == 0 {
		return nil
	}
	return d.failing[0]
}
