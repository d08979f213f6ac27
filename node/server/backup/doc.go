// Package backup writes a node's content to a stream, and restores such a stream to a cluster as
// new writes.
//
// A backup is the content of one read view of one node. It has the namespaces first, followed by
// the live entries, and by the deleted and expired ones that cannot be garbage collected yet.
// Entries of deleted namespaces are omitted.
//
// # Format
//
// [Writer] and [Reader] implement the format. Like their counterparts in archive/tar, they handle
// an entry followed by its value.
//
//	backup = magic header {entry {value}} footer
//	piece  = kind, payload length, payload, CRC-32C of those three
//
// The magic is a line of text, and everything after it is a piece. The payloads of the header, the
// entries and the footer are JSON. A value is split into pieces of at most 256 KiB, so that neither
// side has to buffer all of it. The footer has the SHA-256 of everything before it, so truncation
// is detected.
//
// # What a merge does
//
// [Restore] creates new writes, because an entry with its original version could land below the
// stable timestamp, where replication no longer delivers it. The new entry stores the original
// version too (see store.Restoration), and so do its later backups. A restore compares original
// versions, so the latest write or deletion in a set of backups wins in any order. An entry that
// has expired is restored as a deletion. The outcome for each key depends on what the node has:
//
//	The node has                                          The restore
//	an earlier write or deletion                          writes the key
//	the same write                                        skips it
//	a later write or deletion                             skips and lists it
//	nothing, and the backup is from an unrelated cluster  writes it
//	nothing, and the write is above the stable timestamp  writes it
//	nothing, and the cluster once had the write           skips and lists it
//	nothing, and the cluster may never have had it        lists it and fails
//	a deleted namespace                                   skips it
//
// Some timestamps cannot be trusted. The discarded write of a removed node has a node.Past instead,
// and only the versions in that count as earlier. An entry that is later than its backup or the
// restore, by more than twice the maximum skew, has an empty Past. A discarded write that loses is
// also listed as a conflict, because the cluster has never had its value.
//
// The Revive option writes the keys that the cluster may never have had. This case arises with the
// backup of a removed node, whose writes were discarded: a later deletion of the key may already
// have been garbage collected. A deletion needs no such permission. The tombstone that a restore
// writes for an absent key keeps out older values, but counts as nothing for newer ones.
//
// The header records the cluster's identity and those from before its recoveries. Two clusters are
// related if they share any of these, so a new cluster with the same name is unrelated. An
// unrelated backup, called foreign in the report, needs the Revive option unless the cluster has no
// namespaces.
//
// The node makes the decision in the step that would accept the write (see node.Condition), but a
// write that is in flight from another node can still lose to the restore. To keep that window
// small, the restore first waits until its node has every write that was acknowledged before it
// began. At the end it waits until the resolved timestamp has passed its own writes. It fails if
// either wait times out or if any write lost, and reports the affected keys.
//
// # Namespaces
//
// For every namespace ID, a backup has the one entry that decides its state: its deletion, or else
// the record with its title (see kv.View.NamespaceEntries). It has no profile settings. IDs are
// derived from titles, so in an unrelated cluster an ID may mean a different namespace. For a live
// namespace of the backup, the first row that applies decides:
//
//	The cluster has the ID                    The restore
//	live, and the backup is related           uses it
//	live, and written by an earlier restore   uses it
//	deleted                                   skips it
//	otherwise, and a namespace has the title  uses that namespace
//	unused                                    creates the title under that ID
//	otherwise                                 creates the title under a new ID
//
// Two namespaces of a backup never become one: if the namespace with the title receives another's
// keys, the title becomes "title (id)". A related cluster also applies the deletions and the later
// renames that it lacks, as replication would have. Otherwise the keys of a renamed namespace could
// appear under its old title. An unrelated cluster applies only the renames of namespaces that it
// got from an earlier restore. It never deletes a live namespace, but lists it.
//
// # What an undo does
//
// With the Namespace option, the keys of one namespace, or those with a prefix, become exactly what
// they are in the backup (undo.go). An undo puts and deletes the keys that differ, like any client,
// so its writes win over all earlier ones and over all existing backups, and it waits for no other
// node. It never renames or deletes a namespace. If the namespace has been deleted, the keys go to
// the one that has its title now, or to a new one.
//
// # Damage and interruptions
//
// A piece is used only after its checksum has been verified, so a restore never writes a damaged
// value. However, Restore writes while it reads, so use [Check] first to detect a truncated stream.
// It is safe to repeat an interrupted restore.
//
// # Caveats
//
//   - Restoring into an unrelated cluster writes all absent keys. That includes a key that a client
//     or an earlier restore deleted there, once its tombstone has been garbage collected after
//     about ten minutes, even if the restore is still running.
//   - A backup has no deletions from before [Header.DeletionsSince].
//   - Of two restores that write a key concurrently at different nodes, the one with the later
//     timestamp wins, and reports the key as lost. Repeating the other restore puts that right.
//   - The store retains old data until the backup's read view is closed, so the admin port aborts a
//     backup that stalls for a minute.
//   - [Save] reads each large value only when it gets to it, so the caller must prevent large
//     values from being dropped meanwhile.
//   - A copy of a data directory is not a backup, because a node that starts on it has the same
//     identity as the original.
package backup
