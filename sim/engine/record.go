package engine

import (
	"errors"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// readRecord returns the record of a read at m that found e, nil for nothing.
func (m *machine) readRecord(now clock.Reading, claims *node.ReadView, e *store.Entry) sim.Record {
	r := sim.Record{Region: claims.LeaseValid(now)}
	r.Staleness, _ = claims.Staleness(now)
	if e == nil {
		r.Stable = m.readView.Stable
		return r
	}
	r.Version = e.Version
	if value, err := m.Value(e); err == nil && !e.Tombstone {
		r.Content = sim.HashBytes(0, value)
	}
	r.Live = !e.Tombstone && (e.Expires == 0 || e.Expires*int64(time.Second) > now.Wall)
	return r
}

var errDown = errors.New("the node is down")

// finish ends an operation of a client.
func (w *World) finish(op operation, r sim.Record) {
	if op.session == nil {
		w.record(op, r)
	} else if op.session.op.ordinal == op.ordinal {
		w.finishSession(op.session, r)
	}
}

// record reports an operation that has ended.
func (w *World) record(op operation, r sim.Record) {
	if w.cfg.Record == nil {
		return
	}
	r.Session, r.Ordinal, r.Machine, r.Operation = sim.NoSession, op.ordinal, op.machine, op.kind
	if r.Key == (store.Key{}) {
		r.Key = op.key
	}
	r.Invoked, r.Returned, r.Expires = op.askedAt, w.now, op.ttl > 0
	if r.Operation == sim.Put {
		r.Content = sim.HashBytes(0, w.cfg.value(op.author, op.ordinal))
	}
	if op.session != nil {
		r.Session = op.session.number
		if r.Outcome == sim.Unknown {
			w.clients.deferUnknown(op.id(), r) // the node may still accept it
			return
		}
	}
	w.cfg.Record(r)
}

// recordUnanswered reports the writes of m's own clients that have a version and will never be
// answered.
func (w *World) recordUnanswered(m *machine) {
	for _, p := range m.tickets.writesInOrder() {
		if p.op.session == nil && !p.Version.Timestamp.IsZero() {
			w.record(p.op, sim.Record{Outcome: sim.Unknown, Version: p.Version})
		}
	}
}

// recordUnknown reports at the end the writes whose clients never heard how they ended.
func (w *World) recordUnknown() {
	if w.cfg.Record == nil {
		return
	}
	for _, m := range w.machines {
		w.recordUnanswered(m)
	}
	for _, s := range w.clients.sessions {
		if s.waiting && s.op.kind != sim.Get && s.op.kind != sim.List {
			w.record(s.op, sim.Record{Outcome: sim.Unknown})
		}
	}
	for _, r := range w.clients.takeUnknown() {
		w.cfg.Record(r)
	}
}

// Replicas returns what all machines of the core hold, or all machines, if they are up.
func (w *World) Replicas() []sim.Replica {
	var all []sim.Replica
	for _, m := range w.machines {
		if m.readView == nil || !w.cfg.inCore(m.index) {
			continue
		}
		now := m.clocks.read(w.now)
		now.Wall = sim.RunStart + int64(w.now) // or equal replicas would differ by a value that is just expiring
		r := sim.Replica{Machine: m.index, Stable: m.readView.Stable}
		for _, key := range w.clients.keys {
			if e := m.held(key); e != nil {
				read := m.readRecord(now, m.readView, e)
				r.Entries = append(r.Entries, sim.Holding{Key: key, Version: e.Version, Live: read.Live, Content: read.Content})
			}
		}
		all = append(all, r)
	}
	return all
}

// Backups returns what the backup of each removed node holds.
func (w *World) Backups() []sim.Replica { return w.backups.archived }

// SampleAgreement asks all machines that are up for some random keys. It returns for how many keys,
// and for how many of these all answered the same.
func (w *World) SampleAgreement(keys int) (asked, alike int) {
	for i := range min(keys, len(w.clients.keys)) {
		key := w.clients.keys[sim.Below(w.rand("alike", uint64(w.now), uint64(i)), uint64(len(w.clients.keys)))]
		answers := map[store.Version]bool{}
		for _, m := range w.machines {
			if !m.canAnswer() {
				continue
			}
			shown := store.Version{} // for nothing
			if e := m.held(key); e != nil && e.Live(m.clocks.read(w.now).Wall) {
				shown = e.Version
			}
			answers[shown] = true
		}
		asked++
		if len(answers) <= 1 {
			alike++
		}
	}
	return asked, alike
}
