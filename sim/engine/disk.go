package engine

import (
	"errors"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
)

var errSyncFailed = errors.New("sim: the disk did not sync")

// failNextSync makes the next commit of m fail. A draw decides whether the disk has it all the
// same.
func (w *World) failNextSync(m *machine, f *sim.Fault) {
	m.faults.failedSyncs = append(m.faults.failedSyncs, f)
	m.disk.Fail(errSyncFailed, sim.Happens(w.rand("failed sync kept", f.ID, uint64(m.index)), 500))
}

// stopForFailedSync stops m if err, of its Flush, is a failed sync of f.
func (w *World) stopForFailedSync(m *machine, err error) bool {
	if len(m.faults.failedSyncs) == 0 || !errors.Is(err, errSyncFailed) {
		return false
	}
	w.stats.FailedSyncs++
	m.faults.crashes++
	m.faults.stoppedBy = m.faults.failedSyncs[0]
	w.stop(m, m.faults.stoppedBy)
	return true
}

// stallDisk makes no commit that m begins end before the fault does.
func (w *World) stallDisk(m *machine, f *sim.Fault) {
	m.faults.stalledUntil = max(m.faults.stalledUntil, min(w.now+f.For, w.cfg.For))
}

// repairDisk ends a FailedSync, and starts the node again that it stopped.
func (w *World) repairDisk(m *machine, f *sim.Fault) {
	m.faults.failedSyncs = slices.DeleteFunc(m.faults.failedSyncs, func(g *sim.Fault) bool { return g == f })
	if len(m.faults.failedSyncs) == 0 {
		m.disk.Fail(nil, false)
	}
	w.rejoin(m, f)
}

// reportDiskSpace tells the node of m whether its disk is full, as a server does.
func (m *machine) reportDiskSpace() {
	m.faults.knowsFull = m.faults.fullDisks > 0
	m.feed(node.DiskSpace{Full: m.faults.knowsFull})
}

// applyTime is how long a step takes that is not synced.
const applyTime = 50 * time.Microsecond

// commitTime returns how long the step of m takes on its disk.
func (w *World) commitTime(m *machine) time.Duration {
	if !m.node.WillSync() {
		return applyTime
	}
	took := 500 * time.Microsecond
	if !w.cfg.NoJitter {
		took = w.cfg.CommitTime(w.noise("sync", uint64(m.index), uint64(w.now/time.Millisecond)))
	}
	return max(m.faults.stalledUntil-w.now, 0) + took + m.faults.commitDelay
}

// keepUnsynced decides by a draw whether the disk of m keeps in a crash what was not synced.
func (w *World) keepUnsynced(m *machine, f *sim.Fault) {
	if !m.disk.Unsynced() || f.IsAbrupt() || !sim.Happens(w.rand("tail survives", f.ID, uint64(m.index)), 300) {
		return
	}
	b := m.disk.NewBatch()
	// A disk that fails keeps nothing.
	if err := errors.Join(b.Commit(true), b.Close()); err == nil {
		w.observer.Synced(m)
	}
}

// injectBitRot spoils one live entry of m.
func (w *World) injectBitRot(m *machine, id uint64, alter bool) {
	for i := range w.clients.keys {
		key := w.clients.keys[(id+uint64(i))%uint64(len(w.clients.keys))]
		e, err := m.disk.Get(key)
		if err != nil || e.Tombstone {
			continue
		}
		w.faults.bitRot = true
		if !alter {
			m.disk.BitRot(key, nil)
			return
		}
		spoilt := *e
		spoilt.Value = append([]byte("rotten "), e.Value...)
		m.disk.BitRot(key, &spoilt)
		return
	}
}
