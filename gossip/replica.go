package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Replica is what the engine needs of the node that it works for. An error of its methods means
// that the store failed.
//
// Methods that change the open step return no error. If one fails, the node ends: it commits
// nothing of the step, and sends nothing.
type Replica interface {
	// VersionVector returns up to where the replica holds all writes, Trimmed up to where its logs
	// are trimmed. Both include the open step, and the engine does not change them.
	VersionVector() store.VersionVector
	Trimmed() store.VersionVector
	// Rows, Get, Scan, Digest and Bucket read what is committed; see store.Store.
	Rows(origin store.Origin, after uint64, limit int) ([]store.Row, error)
	Get(key store.Key) (*store.Entry, error)
	Scan(start, end store.Key, limit int) ([]*store.Entry, error)
	Digest() ([]store.Bucket, error)
	Bucket(i int) ([]*store.Entry, error)
	// RowsAboveGaps returns up to limit rows of the logs of node that are above the version vector,
	// by origin and number, the open step included. The replica holds each of these writes, or what
	// superseded it. If it returns limit rows there may be more. After a failed read, nothing of the
	// step may leave the node.
	RowsAboveGaps(node store.NodeID, limit int) []store.LogRow

	// Apply merges the entries of f that are above the stable timestamp. It logs the rows past the
	// version vector, which stays. It stops before the first row that is ahead of this machine's
	// clock by more than the maximum skew. It does not merge an entry whose large value is
	// incomplete.
	Apply(now clock.Reading, f *LogBatch, via Via) ApplyResult
	// Adopt merges an entry whose large value is complete now.
	Adopt(now clock.Reading, e *store.Entry, via Via)
	// Load merges entries of a snapshot, in key order, as Apply does. If one is too far ahead of
	// this machine's clock, nothing changes and pause is how long they have to wait.
	Load(now clock.Reading, entries []*store.Entry, via Via) (incomplete []bool, pause time.Duration)
	// Clear removes the keys from start on and before p.Next that p does not have and that are at
	// or below resolved: the sender of p lacks nothing up to there. It checks up to limit keys and
	// returns where to go on.
	Clear(start store.Key, p *SnapshotPage, resolved clock.Timestamp, limit int) (next store.Key)

	// Advance moves the version vector of origin up to seq. All rows up to there are logged.
	Advance(origin store.Origin, seq uint64)
	// Log adds a row to the log of origin.
	Log(origin store.Origin, row store.Row)
	// Trim, RemoveOrigin and Collect remove what no node needs; see store.Batch.
	Trim(origin store.Origin, seq uint64)
	RemoveOrigin(origin store.Origin)
	Collect(stable clock.Timestamp, limit int) (more bool)

	// Recount makes the digest of bucket i say what its entries are, and reports whether it did
	// not. It is not done if the open step has written something.
	Recount(i int) (bad, done bool)
	// Repair merges e, the entry of key, which came in no stream. With replace, e takes the place of
	// whatever key holds, unless that is a greater version above the stable timestamp; nil removes
	// it. An entry that Apply would delay is left, because the difference comes up again.
	Repair(now clock.Reading, key store.Key, e *store.Entry, replace bool) (repaired, incomplete bool)

	// NextTimestamp returns a timestamp above all that the node gave or received.
	NextTimestamp() clock.Timestamp
	// Close returns a timestamp at or below which the node writes nothing more, not after a restart
	// either, once the step is committed.
	Close() clock.Timestamp
	// IsTooFarAhead reports whether t is ahead of this machine's clock by more than twice the
	// maximum skew.
	IsTooFarAhead(t clock.Timestamp) bool
	// RecordConflict notes that two entries of one key met here.
	RecordConflict(loser, winner *store.Entry)
	// SaveProgress makes p survive a restart, once the step is committed.
	SaveProgress(p SavedProgress)
	Observe(e Event)
}

// ApplyResult is what became of a log batch.
type ApplyResult struct {
	Through    uint64        // the last row that was applied
	Pause      time.Duration // how long the next row has to wait, 0 if there is none
	Incomplete []bool        // for each entry: its large value is missing
}
