package store

import (
	"math"
	"strings"
	"time"

	"hearsay/clock"
)

// SystemPrefix is the prefix of the namespaces that hold the cluster's own records. Their
// tombstones are never garbage collected, because the IDs in them must not be reused.
const SystemPrefix = "system/"

// GCTimestamp returns the timestamp that the stable timestamp must reach before e may be garbage
// collected. For a tombstone, this is the timestamp of the delete. For an expiring entry, it is the
// later of the write and the expiration. The boolean is false for any other entry, which stays
// until it is overwritten.
func (e *Entry) GCTimestamp() (clock.Timestamp, bool) {
	t := e.Version.Timestamp
	switch {
	case strings.HasPrefix(e.Key.Namespace, SystemPrefix):
		return clock.Timestamp{}, false
	case e.Tombstone:
		return t, true
	case e.Expires <= 0 || e.Expires > math.MaxInt64/int64(time.Second):
		return clock.Timestamp{}, false
	}
	return clock.Later(t, clock.Timestamp{Wall: clock.TimeOf(e.Expires * int64(time.Second))}), true
}

// CanCollect reports whether e may be garbage collected at the given stable timestamp.
func (e *Entry) CanCollect(stable clock.Timestamp) bool {
	t, ok := e.GCTimestamp()
	return ok && t.Compare(stable) <= 0
}
