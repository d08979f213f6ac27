package application

import (
	"slices"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// A lostUpdate is a put that was based on a read, and that replaced a newer version than the one
// that was read.
type lostUpdate struct {
	read, lost, write *Request
	// possible is true if the requests do not prove the loss: either the read and the write have no
	// session, or the lost version may be the writer's own earlier attempt.
	possible bool
}

// maxPending is how many reads of one key by one session can wait for a write. Only requests without
// a session need more than one, because they may come from many clients.
const maxPending = 64

// A pendingRead is a read on which a later write may be based.
type pendingRead struct {
	*Request
	// attempted is true once a write that was based on this read has ended without a version.
	attempted bool
}

// A sessionKey is a key as one session uses it. All requests without a session share one.
type sessionKey struct {
	key
	session string
}

// A lostFinder pairs each write with the read on which it was based, and looks for a version between
// the two.
type lostFinder struct {
	versions map[key][]*Request // one write for each version of a key, oldest first
	pending  map[sessionKey][]*pendingRead
	// bulkReads has the last bulk get of each session, under its namespace and an empty name.
	bulkReads map[sessionKey]*Request
}

// findLostUpdates returns the lost updates in the order of their writes, and the number of puts that
// were based on a read.
func findLostUpdates(requests []Request) (found []lostUpdate, checked uint64) {
	f := lostFinder{versionsByKey(requests), map[sessionKey][]*pendingRead{}, map[sessionKey]*Request{}}
	examined := map[write]bool{}
	for i := range requests {
		r := &requests[i]
		k := sessionKey{r.key(), r.Session}
		switch {
		case r.Outcome == consistency.Fail:
		case r.Op == Get:
			reads := f.pending[k]
			f.pending[k] = append(reads[max(len(reads)+1-maxPending, 0):], &pendingRead{Request: r})
		case r.Op == BulkGet:
			f.bulkReads[sessionKey{key{namespace: r.Namespace}, r.Session}] = r
		case r.Op == Put || r.Op == Delete:
			// A deletion loses nothing, because the key would be gone after a fresh read too.
			read := f.takeRead(r)
			if read == nil || r.Op == Delete || !r.hasVersion() || examined[r.write()] {
				continue
			}
			examined[r.write()] = true
			checked++
			if lost := f.replaced(r, read); lost != nil {
				found = append(found, lostUpdate{read.Request, lost, r, r.Session == "" || lost.inferred && read.attempted})
			}
		}
	}
	return found, checked
}

func versionsByKey(requests []Request) map[key][]*Request {
	var writes []*Request
	for _, list := range [][]Request{requests, inferWrites(requests)} {
		for i := range list {
			if r := &list[i]; r.Op.Writes() && r.hasVersion() {
				writes = append(writes, r)
			}
		}
	}
	slices.SortStableFunc(writes, func(a, b *Request) int { return a.Version.Compare(b.Version) })
	versions := map[key][]*Request{}
	for _, w := range writes {
		if all := versions[w.key()]; len(all) == 0 || all[len(all)-1].Version != w.Version {
			versions[w.key()] = append(all, w)
		}
	}
	return versions
}

// takeRead returns the read on which the write w was based, or nil if w is a blind write. That is the
// session's last read of the key that had returned when w began. Among requests without a session, it
// prefers a read at the same node.
//
// An acknowledged write uses its read up. Any other write leaves the read for a retry.
func (f *lostFinder) takeRead(w *Request) *pendingRead {
	k := sessionKey{w.key(), w.Session}
	reads, at := f.pending[k], -1
	for i, r := range reads {
		worse := w.Session == "" && at >= 0 && reads[at].Machine == w.Machine && r.Machine != w.Machine
		if r.Returned <= w.Invoked && !worse {
			at = i
		}
	}
	if at < 0 {
		return nil
	}
	read := reads[at]
	switch {
	case w.Outcome != consistency.OK:
		read.attempted = read.attempted || !w.hasVersion()
	case w.Session == "":
		f.pending[k] = slices.Delete(reads, at, at+1)
	default:
		f.pending[k] = reads[at+1:]
	}
	if bulk := f.bulkReads[sessionKey{key{namespace: w.Namespace}, w.Session}]; bulk != nil && bulk.Invoked > read.Invoked {
		return nil // the bulk get may have returned a newer version of the key
	}
	return read
}

// replaced returns the write that w replaced, unless read had returned that write or it is an earlier
// attempt of w's own session.
func (f *lostFinder) replaced(w *Request, read *pendingRead) *Request {
	versions := f.versions[w.key()]
	i, _ := slices.BinarySearchFunc(versions, w.Version, func(r *Request, v store.Version) int { return r.Version.Compare(v) })
	if i == 0 {
		return nil
	}
	previous := versions[i-1]
	switch {
	case previous.Version.Compare(read.Version) <= 0:
		return nil
	case w.Session != "" && previous.Session == w.Session && previous.Invoked >= read.Returned:
		return nil
	case previous.Op == Delete && !read.Found:
		return nil // a fresh read would have found nothing either
	}
	return previous
}
