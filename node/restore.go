package node

import (
	"errors"
	"fmt"
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A restore writes the entries of a backup as new writes. A new write wins over every earlier one, so
// an unconditional restore would undo whatever happened since the backup. Two mechanisms prevent that:
//
//   - The node evaluates a Condition in the step that would accept the write, so the restore never
//     replaces a later write that the node has received.
//   - A write that is still in flight from another node can lose. A Restore finds these writes as
//     they arrive, and reports their keys.

// A RestorePolicy says what a restore may replace. The zero value keeps all later writes and deletions.
type RestorePolicy struct {
	// Foreign says that the backup is of another cluster. This cluster never had its writes, so an
	// absent key does not count as deleted.
	Foreign bool
	// Overwrite replaces later writes and deletions too.
	Overwrite bool
	// Revive writes the keys that would otherwise be skipped with SkipMaybeDeleted.
	Revive bool
}

// A Condition marks a write as the copy of an entry in a backup. If the cluster has something better
// for the key, the node writes nothing and gives the reason in Reply.Skip.
type Condition struct {
	RestorePolicy
	// Version and Seq identify the write that the backup has.
	Version store.Version
	Seq     uint64
	// Began is when the restore began. Writes after that are kept even if Version is greater, as it
	// may be when the backup's node had a clock that was ahead.
	Began clock.Timestamp
}

// A Skip is the reason why a write with a Condition was not made.
type Skip uint8

const (
	// NotSkipped means that the write was made.
	NotSkipped Skip = iota
	// SkipSuperseded means that the key has the same write or a later one. That includes a deletion
	// whose tombstone has been collected.
	SkipSuperseded
	// SkipMaybeDeleted means that the key is absent and the node cannot tell why. The cluster may never
	// have had the write, and tombstones of that age have been collected.
	SkipMaybeDeleted
)

// Skips returns what the node would decide about w if the replica were still as in f, and the entry
// that the key has there, which may be nil. The write must have a Condition.
func (f *ReadView) Skips(w Write) (Skip, *store.Entry, error) {
	held, err := f.Entries.Get(w.Key)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return NotSkipped, nil, fmt.Errorf("read %v: %w", w.Key, err)
	}
	return w.skip(held, f.Stable, f.Vector, &f.Epoch), held, nil
}

// skipRestored replies to w without writing if its Condition says so, and reports whether it did. The
// key has old, or nothing if that is nil.
func (n *Node) skipRestored(t Ticket, w Write, old *store.Entry) bool {
	if w.Condition == nil {
		return false
	}
	skip := w.skip(old, n.engine.Stable(), n.vector, n.Epoch())
	if skip == NotSkipped {
		return false
	}
	if w.Manifest != nil {
		n.large.drops = append(n.large.drops, w.Manifest.Upload)
	}
	n.reply(Reply{Ticket: t, Skip: skip})
	return true
}

func (w Write) skip(held *store.Entry, stable clock.Timestamp, vector store.VersionVector, epoch *membership.Epoch) Skip {
	c := w.Condition
	// Any deletion since the backup is later than this one, so it cannot have been collected earlier.
	deletion := store.Entry{Key: w.Key, Version: c.Version, Tombstone: true}
	switch {
	case w.Delete && (held == nil || held.Tombstone), held != nil && held.Version == c.Version:
		return SkipSuperseded
	case c.Overwrite:
		return NotSkipped
	case held != nil && (held.Version.Compare(c.Version) > 0 || held.Version.Timestamp.Compare(c.Began) > 0):
		return SkipSuperseded
	case held != nil, c.Foreign, !deletion.CanCollect(stable):
		return NotSkipped
	case c.wasReplicated(vector, epoch):
		return SkipSuperseded
	case c.Revive:
		return NotSkipped
	}
	return SkipMaybeDeleted
}

// wasReplicated reports whether the cluster certainly had the backup's write, which is at or below the
// stable timestamp. An epoch remembers only the most recently removed nodes.
func (c *Condition) wasReplicated(vector store.VersionVector, epoch *membership.Epoch) bool {
	origin := c.Version.Origin
	_, member := epoch.Member(origin.Node)
	_, removed := epoch.WasRemoved(origin.Node)
	covered := vector.At(origin) // 0 once the origin has been collected
	return (member || removed) && !epoch.IsDiscarded(origin, c.Seq) && (covered == 0 || covered >= c.Seq)
}

// A Log reads the logs of a node's store.
type Log interface {
	// Rows is store.Store.Rows.
	Rows(origin store.Origin, after uint64, limit int) ([]store.Row, error)
}

// A Restore follows one restore from outside the node, through its read views. The server and the
// simulator use it in the same way:
//
//  1. Wait for a view for which MayBegin is true.
//  2. Send a batch of writes, each with a Condition, and pass the replies to Wrote. Call Observe
//     before each batch.
//  3. After the last batch, call Observe with each new view until it returns true.
type Restore struct {
	onLost func(store.Key)
	policy RestorePolicy
	began  clock.Timestamp
	// unresolved are the restore's writes against which another write may still lose, oldest first.
	unresolved []restoredRange
	vector     store.VersionVector // of the last observed view
	resolved   clock.Timestamp     // of the last observed view
	err        error
}

// A restoredRange is a run of consecutive writes of a restore.
type restoredRange struct {
	membership.SeqRange
	last clock.Timestamp
}

// ErrRestoreUnverified means that a restore could not examine all the writes that were concurrent with it.
var ErrRestoreUnverified = errors.New("cannot tell whether the restore replaced writes that were in flight")

// NewRestore returns a restore that begins at now. Observe calls onLost for each write of another node
// that lost to a write of the restore.
func NewRestore(now clock.Reading, policy RestorePolicy, onLost func(store.Key)) *Restore {
	return &Restore{onLost: onLost, policy: policy, began: clock.Timestamp{Wall: now.Wall}}
}

// MayBegin reports whether f has every write that was acknowledged `region` before the restore began.
// Without this wait, a restore at a partitioned node would replace all writes since the partition.
func (r *Restore) MayBegin(f *ReadView) bool {
	return r.policy.Overwrite || f.AckedThrough.Compare(r.began) >= 0
}

// Condition returns the condition for the copy of the backup's write with that version and number.
func (r *Restore) Condition(version store.Version, seq uint64) *Condition {
	return &Condition{RestorePolicy: r.policy, Version: version, Seq: seq, Began: r.began}
}

// Wrote notes the reply to a write of the restore.
func (r *Restore) Wrote(reply Reply) {
	if reply.Skip != NotSkipped || r.policy.Overwrite {
		return
	}
	origin, at := reply.Version.Origin, reply.Version.Timestamp
	if n := len(r.unresolved); n > 0 && r.unresolved[n-1].Origin == origin && r.unresolved[n-1].Through+1 == reply.Seq {
		r.unresolved[n-1].Through, r.unresolved[n-1].last = reply.Seq, at
		return
	}
	r.unresolved = append(r.unresolved, restoredRange{membership.SeqRange{Origin: origin, From: reply.Seq - 1, Through: reply.Seq}, at})
}

// Observe examines the writes that the node has received since the last call. It reports whether no
// further write can lose to those of the restore. No write of the restore may be waiting for its reply.
//
// It reads the logs instead of the node's lost updates, because a write that loses on its way is only
// reported by the node where that happens. Its row reaches every node.
func (r *Restore) Observe(f *ReadView, log Log) (complete bool) {
	if len(r.unresolved) > 0 && r.err == nil {
		if err := r.findLost(f, log); err != nil {
			r.err = fmt.Errorf("%w: %w", ErrRestoreUnverified, err)
		}
	}
	r.vector, r.resolved = f.Vector, f.Resolved
	r.unresolved = slices.DeleteFunc(r.unresolved, func(w restoredRange) bool { return w.last.Compare(f.Resolved) <= 0 })
	return len(r.unresolved) == 0
}

// Err returns ErrRestoreUnverified if Observe may have missed a write that lost.
func (r *Restore) Err() error { return r.err }

// rowsPerRead bounds the rows that a Restore has in memory.
const rowsPerRead = 1024

func (r *Restore) findLost(f *ReadView, log Log) error {
	if f.Stable.Compare(r.resolved) > 0 {
		return errors.New("the node has already collected some of them")
	}
	for _, dot := range f.Vector {
		if dot.Origin == r.unresolved[0].Origin {
			continue // the Condition protects the node's own writes
		}
		for after := r.vector.At(dot.Origin); after < dot.Seq; {
			rows, err := log.Rows(dot.Origin, after, int(min(dot.Seq-after, rowsPerRead)))
			if err != nil {
				return err
			}
			if len(rows) == 0 {
				return fmt.Errorf("the log of %v ends at %d instead of %d", dot.Origin, after, dot.Seq)
			}
			for _, row := range rows {
				if err := r.checkRow(f, dot.Origin, row); err != nil {
					return err
				}
			}
			after += uint64(len(rows))
		}
	}
	return nil
}

// checkRow reports the key of row if it now has a write of the restore that wins over the row's write.
func (r *Restore) checkRow(f *ReadView, origin store.Origin, row store.Row) error {
	e, err := f.Entries.Get(row.Key)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read %v: %w", row.Key, err)
	}
	restored := slices.ContainsFunc(r.unresolved, func(w restoredRange) bool {
		return w.Origin == e.Version.Origin && w.From < e.Seq && e.Seq <= w.Through
	})
	if restored && e.Version.Compare(store.Version{Timestamp: row.Timestamp, Origin: origin}) > 0 {
		r.onLost(row.Key)
	}
	return nil
}
