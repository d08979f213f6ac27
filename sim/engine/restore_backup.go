package engine

import (
	"fmt"
	"slices"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// This file simulates an operator who restores a backup while clients keep writing. It uses
// node.Restore, as a server does, but does not simulate the file format. Each restored put gets a
// new, unique value, so that the checks can tell it from the original write.

// backups stores the backup files of a run.
type backups struct {
	saved      map[*sim.Fault]savedBackup // the backup that each active cluster.restore_backup fault has taken
	archived   []sim.Replica              // for each removed node, the writes that only it had
	lastUnique []*store.Entry             // the entries that only the most recently removed node had
}

func (b *backups) save(f *sim.Fault, backup savedBackup) {
	if b.saved == nil {
		b.saved = map[*sim.Fault]savedBackup{}
	}
	b.saved[f] = backup
}

// take removes and returns the backup that f has saved.
func (b *backups) take(f *sim.Fault) savedBackup {
	defer delete(b.saved, f)
	return b.saved[f]
}

// archive stores the entries that only the removed node of a machine had.
func (b *backups) archive(machine int, unique []*store.Entry) {
	replica := sim.Replica{Machine: machine}
	for _, e := range unique {
		replica.Entries = append(replica.Entries, sim.Holding{Key: e.Key, Version: e.Version})
	}
	b.archived, b.lastUnique = append(b.archived, replica), unique
}

// A savedBackup is the backup that a cluster.restore_backup fault takes when it begins.
type savedBackup struct {
	entries []*store.Entry
	foreign bool // it represents a backup of another cluster
}

// A restoreRun is a restore in progress at one machine.
type restoreRun struct {
	*node.Restore
	fault   *sim.Fault
	left    []*store.Entry // entries that have not been sent yet
	begun   bool
	pending int // writes without a reply
	written []*sim.ClientWrite
	lost    []store.Key
}

const (
	restoreBatch = 8
	// maxForeignKeys is the maximum number of keys in an invented backup of another cluster.
	maxForeignKeys = 64
)

// operator returns the client number of the operator who restores backups, which follows those of
// the machines and the sessions.
func (cfg *config) operator() int { return cfg.Nodes + cfg.Sessions }

// takeBackup saves the entries of m, together with those that only the last removed node had. Half
// of the time it invents a backup of another cluster instead, which has every key and therefore
// causes the most writes.
func (w *World) takeBackup(m *machine, f *sim.Fault) {
	var b savedBackup
	if b.foreign = sim.Happens(w.rand("backup of another cluster", f.ID), 500); b.foreign {
		version := store.Version{Timestamp: clock.Timestamp{Wall: sim.RunStart + int64(f.At+f.For)}, Origin: store.Origin{Node: "elsewhere"}}
		for i := range min(w.cfg.Keys, maxForeignKeys) {
			b.entries = append(b.entries, &store.Entry{Key: store.Key{Namespace: namespace, Name: fmt.Sprintf("k%d", i)}, Version: version, Seq: uint64(i) + 1})
		}
	} else if m.canAnswer() {
		b.entries = slices.Concat(sim.Must(m.readView.Entries.Scan(store.Key{}, store.Key{}, len(w.clients.keys)+1)), w.backups.lastUnique)
	}
	w.backups.save(f, b)
}

// restoreBackup begins to restore the backup of f, unless m is down or busy with another restore.
func (w *World) restoreBackup(m *machine, f *sim.Fault) {
	b := w.backups.take(f)
	if !m.running() || m.faults.restore != nil {
		return
	}
	r := &restoreRun{fault: f, left: b.entries}
	r.Restore = node.NewRestore(m.Clock(), node.RestorePolicy{Foreign: b.foreign}, func(key store.Key) { r.lost = append(r.lost, key) })
	m.faults.restore = r
}

// continueRestore is called after each step of m. It sends the next batch, or ends the restore.
func (w *World) continueRestore(m *machine) {
	r := m.faults.restore
	if r == nil || r.pending > 0 || m.readView == nil {
		return
	}
	if r.begun = r.begun || r.MayBegin(m.readView); !r.begun {
		return
	}
	complete := r.Observe(m.readView, m.disk)
	if w.healed {
		r.left = nil // clients have stopped, and so does the operator
	}
	if len(r.left) == 0 && complete {
		m.faults.restore = nil
		if r.Err() == nil {
			w.stats.Restores++
			w.stats.LostToRestores += uint64(len(r.lost))
			w.observer.RestoreEnded(m, r.written, r.lost)
		}
	}
	for ; len(r.left) > 0 && r.pending < restoreBatch; r.pending++ {
		e := r.left[0]
		r.left = r.left[1:]
		op := operation{
			kind: sim.Put, machine: m.index, author: w.cfg.operator(), ordinal: sim.Mix(sim.Mix(r.fault.ID) + uint64(len(r.left))),
			key: e.Key, askedAt: w.now, condition: r.Condition(e.Version, e.Seq),
		}
		if e.Tombstone {
			op.kind = sim.Delete
		}
		w.deliver(m, input{kind: sim.ClientRequest, op: new(op)})
	}
}

// restoreReplied handles the reply to a write of the restore at m. An error ends the restore early.
func (w *World) restoreReplied(m *machine, p *pendingWrite, reply node.Reply) {
	r := m.faults.restore
	r.pending--
	if reply.Err != nil {
		r.left = nil
		return
	}
	if r.Wrote(reply); reply.Skip == node.NotSkipped {
		r.written = append(r.written, &p.ClientWrite)
	}
}
