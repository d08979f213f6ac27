package engine

import (
	"errors"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/sim"
	"hearsay/store"
)

// A pendingRead has taken the clock, and will take a read view.
type pendingRead struct {
	sim.ClientRead
	op operation
}

func (w *World) startRead(m *machine, op operation) *pendingRead {
	return &pendingRead{sim.ClientRead{Key: op.key, At: w.now, Now: m.clocks.readByNode(w.now)}, op}
}

// readDelay is how long a read takes between the clock and the read view: mostly nothing.
var readDelay = sim.Distribution{{Below: 0, Value: 0}, {Below: 49152, Value: 0}, {Below: 62259, Value: 2_000_000}, {Below: 65536, Value: 40_000_000}}

// read lets a client begin to read at m, beside any open step.
func (w *World) read(m *machine, op operation) {
	l := w.startRead(m, op)
	after := m.faults.inputDelay
	if op.action == nil { // a script reads at exact times
		after += time.Duration(readDelay.Sample(w.noise("look", uint64(op.author), op.ordinal)))
	}
	if after == 0 {
		w.finishRead(m, l)
		return
	}
	id := op.readID()
	m.reads[id] = l
	w.schedule(event{at: w.now + after, kind: sim.ReadSnapshot, machine: m.index, id: id})
}

// readID tells op from all other reads of its machine.
func (op *operation) readID() uint64 {
	if op.session == nil {
		return op.ordinal
	}
	return uint64(op.session.number+1)<<40 | op.ordinal
}

// takeReadView ends a read, once its machine runs.
func (w *World) takeReadView(m *machine, name uint64) {
	l, under := m.reads[name]
	if !under {
		return // its machine crashed
	}
	if m.faults.pauses > 0 {
		w.schedule(event{at: w.now + 20*time.Millisecond, kind: sim.ReadSnapshot, machine: m.index, id: name})
		return
	}
	delete(m.reads, name)
	w.finishRead(m, l)
}

func (w *World) finishRead(m *machine, l *pendingRead) {
	if !m.canAnswer() {
		w.stats.AtDownNode++
		w.finish(l.op, sim.Record{Outcome: sim.Failed, Refusal: errDown})
		return
	}
	w.stats.Reads++
	if m.step.open {
		w.stats.ReadsDuringCommit++
	}
	e, err := node.Read(l.Now, m.readView, l.op.key)
	w.readDone(m, l, e, err)
	w.bulkGet(m, l)
	got := w.throughProfile(m, l.op, l.Now, m.held(l.op.key))
	if s := l.op.session; s == nil {
		w.record(l.op, m.readRecord(got.now, got.claims, got.entries[0]))
		// Random sessions list with bookmarks, which bypass a profile.
		w.throughProfile(m, operation{kind: sim.List, key: l.op.key}, l.Now)
	} else if s.op.ordinal == l.op.ordinal {
		w.sessionReadDone(m, s, store.Bookmark{}, store.Bookmark{}, got)
	}
}

// bulkGet repeats the read l as a bulk get, with a second key. Only the observer sees the result, so
// the run and its digest do not depend on it.
func (w *World) bulkGet(m *machine, l *pendingRead) {
	random := w.rand("bulk get", uint64(l.op.author), l.op.ordinal)
	if !sim.Happens(random, 250) {
		return
	}
	view := kv.View{Now: l.Now, ReadView: m.readView, Staging: m.disk}
	keys := []string{l.Key.Name, w.cfg.pickKey(sim.Mix(random)).Name}
	found, err := view.BulkGet(namespace, kv.BulkGet{Keys: keys})
	if keys = slices.Compact(keys); err != nil || len(found) != len(keys) {
		w.violated("read", m, "bulk get of %q at %s has %d results: %v", keys, m.peer.ID, len(found), err)
		return
	}
	for i, f := range found {
		w.observer.BulkRead(m, l.Now, store.Key{Namespace: namespace, Name: keys[i]}, f.Entry)
	}
}

// held returns what m shows under key, live or not, nil for nothing.
func (m *machine) held(key store.Key) *store.Entry {
	if m.readView == nil {
		return nil
	}
	e, err := m.readView.Entries.Get(key)
	if err != nil {
		return nil
	}
	return e
}

// readDone takes in what m showed a client, or why it showed nothing.
func (w *World) readDone(m *machine, l *pendingRead, e *store.Entry, err error) {
	id := uint64(0)
	switch {
	case err == nil:
		id = sim.Mix(uint64(e.Version.Timestamp.Wall) ^ sim.HashOrigin(e.Version.Origin))
	case !errors.Is(err, store.ErrNotFound):
		w.violated("read", m, "read of %v at %s: %v", l.op.key, m.peer.ID, err)
		return
	}
	w.recordStep(sim.Step{Kind: sim.Read, Machine: m.index, ID: id, Key: l.op.key, Payload: e})
	w.observer.ReadEnded(m, &l.ClientRead, e)
}
