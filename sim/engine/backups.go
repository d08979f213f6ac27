package engine

import (
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// backups stores the backup files of a run: those of the operator, and those in which removed nodes
// have saved their discarded writes.
type backups struct {
	shelf    []backupFile  // the latest backups of this cluster, including those of removed nodes
	archived []sim.Replica // for each removed node, the writes that only it had

	returning [][]*returningFile // by machine, newest first
	returners []uint32           // the machines that have had such a file
}

// A backupFile is the content of a backup.
type backupFile struct {
	entries []node.SavedEntry
	taken   int64 // the wall clock of the machine that took it
}

// A returningFile is the backup of a node that was removed for its clock. The next node of its
// machine merges it in two passes, as a server does.
type returningFile struct {
	backupFile
	values   map[store.Version][]byte
	writer   store.NodeID // the removed node
	archived int          // its index in backups.archived
	disk     int          // the machine's lineage.disksLost for as long as it has the file

	// othersAt is when the pass for the writes of other nodes begins. It is 0 until the pass for
	// the writer's own has ended.
	othersAt time.Duration
	stays    bool // it needs an operator
}

// maxShelved is the number of backups that the operator keeps.
const maxShelved = 4

// shelve adds a backup unless it is empty, and drops the oldest one if there are more than
// maxShelved.
func (b *backups) shelve(file backupFile) {
	if len(file.entries) == 0 {
		return
	}
	b.shelf = append(b.shelf, file)
	if len(b.shelf) > maxShelved {
		b.shelf = b.shelf[1:]
	}
}

// archive saves the writes to keys that only the disk of m has, because its node was removed, and
// returns their number. The caller then gives m an empty disk, but a server keeps its files beside
// the store.
func (b *backups) archive(m *machine, keys []store.Key) int {
	discards := sim.Must(node.ReadDiscards(m.disk))
	file := &returningFile{
		backupFile: backupFile{taken: m.Clock().Wall},
		values:     map[store.Version][]byte{},
		writer:     m.peer.ID,
		archived:   len(b.archived),
	}
	replica := sim.Replica{Machine: m.index}
	for _, key := range keys {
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
	b.archived = append(b.archived, replica)

	files := b.returningFiles(m)
	if discards.ForClock && len(file.entries) > 0 {
		files = slices.Insert(files, 0, file)
		b.returners = append(b.returners, uint32(m.index))
	} else {
		b.shelve(file.backupFile)
	}
	for _, f := range files {
		f.disk = m.lineage.disksLost + 1
	}
	b.returning[m.index] = files
	return len(file.entries)
}

// returningFiles returns the files that m has yet to merge. It loses them with its disk.
func (b *backups) returningFiles(m *machine) []*returningFile {
	isLost := func(f *returningFile) bool { return f.disk != m.lineage.disksLost }
	b.returning[m.index] = slices.DeleteFunc(b.returning[m.index], isLost)
	return b.returning[m.index]
}

// nextPass returns the part of f that its next pass merges.
func (f *returningFile) nextPass() backupFile {
	if f.othersAt > 0 {
		return f.backupFile
	}
	return backupFile{entries: slices.DeleteFunc(slices.Clone(f.entries), f.isOfAnother), taken: f.taken}
}

func (f *returningFile) isOfAnother(e node.SavedEntry) bool { return e.Version.Origin.Node != f.writer }

// keep makes f stay for the operator after its last pass.
func (f *returningFile) keep() { f.stays = true }

// endPass decides what follows a complete pass over the first file of m.
func (b *backups) endPass(m *machine, now time.Duration) {
	file := b.returning[m.index][0]
	switch {
	case file.othersAt == 0 && slices.ContainsFunc(file.entries, file.isOfAnother):
		file.othersAt = now + node.OwnWritesFirst
		return
	case file.stays:
		b.shelve(file.backupFile)
	default:
		b.archived[file.archived] = sim.Replica{Machine: m.index}
	}
	b.returning[m.index] = b.returning[m.index][1:]
}
