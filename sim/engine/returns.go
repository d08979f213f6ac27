package engine

import (
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// This file does what a server does with the writes that the removal of its node has discarded: it
// saves them, and merges them after rejoining if the node was removed for its clock.

// A returningFile is a backup that the next node of a machine merges by itself.
type returningFile struct {
	backupFile
	values   map[store.Version][]byte
	writer   store.NodeID // the removed node
	archived int          // its index in backups.archived
	disk     int          // the machine's lineage.disksLost for as long as it has the file

	// othersAt is when the pass for the writes of other nodes begins. It is 0 until the pass for the
	// writer's own has ended.
	othersAt time.Duration
	stays    bool // it needs an operator
}

// archiveUnshared saves the writes that only the disk of m has, because its node was removed. The
// caller then gives m an empty disk, but a server keeps the files beside its store.
func (rs *restores) archiveUnshared(m *machine) {
	rs.observer.Archived(m)
	discards := sim.Must(node.ReadDiscards(m.disk))
	file := &returningFile{
		backupFile: backupFile{taken: m.Clock().Wall},
		values:     map[store.Version][]byte{},
		writer:     m.peer.ID,
		archived:   len(rs.backups.archived),
	}
	replica := sim.Replica{Machine: m.index}
	for _, key := range rs.keys.all {
		e, err := m.disk.Get(key)
		if err != nil {
			continue
		}
		if saved, discarded := discards.Save(e); discarded {
			file.entries = append(file.entries, saved)
			file.values[e.Version] = sim.Must(m.Value(e))
			replica.Entries = append(replica.Entries, sim.Holding{Key: e.Key, Version: e.Version})
		}
	}
	rs.backups.archived = append(rs.backups.archived, replica)
	rs.stats.DisksArchived++
	rs.stats.UnsharedWrites += uint64(len(file.entries))

	files := rs.returningFiles(m)
	if discards.ForClock && len(file.entries) > 0 {
		files = slices.Insert(files, 0, file)
		rs.returners = append(rs.returners, uint32(m.index))
	} else {
		rs.backups.shelve(file.backupFile)
	}
	for _, f := range files {
		f.disk = m.lineage.disksLost + 1
	}
	rs.returning[m.index] = files
}

// returningFiles returns the files that m has yet to merge. It loses them with its disk.
func (rs *restores) returningFiles(m *machine) []*returningFile {
	isLost := func(f *returningFile) bool { return f.disk != m.lineage.disksLost }
	rs.returning[m.index] = slices.DeleteFunc(rs.returning[m.index], isLost)
	return rs.returning[m.index]
}

// beginReturn begins the next pass over a file of m, if one is due and its node accepts writes.
func (rs *restores) beginReturn(m *machine) {
	files := rs.returningFiles(m)
	if len(files) == 0 || rs.now < files[0].othersAt || m.readView.NotReady != nil {
		return
	}
	file := files[0]
	job := restoreJob{
		id:         rs.rand("returned writes", uint64(m.index), uint64(rs.now)),
		backupFile: file.backupFile,
		returns:    file,
	}
	if file.othersAt == 0 {
		job.entries = slices.DeleteFunc(slices.Clone(job.entries), file.isOfAnother)
	}
	rs.beginRestore(m, []restoreJob{job})
}

func (f *returningFile) isOfAnother(e node.SavedEntry) bool { return e.Version.Origin.Node != f.writer }

// endReturn decides what follows the pass r over the first file of m.
func (rs *restores) endReturn(m *machine, r *restoreRun) {
	file := r.returns
	file.stays = file.stays || len(r.lost) > 0 || r.Err() != nil
	switch {
	case r.refused:
		return // the pass is repeated
	case file.othersAt == 0 && slices.ContainsFunc(file.entries, file.isOfAnother):
		file.othersAt = rs.now + node.OwnWritesFirst
		return
	case file.stays:
		rs.backups.shelve(file.backupFile)
	default:
		rs.backups.archived[file.archived].Entries = nil
	}
	rs.returning[m.index] = rs.returning[m.index][1:]
}
