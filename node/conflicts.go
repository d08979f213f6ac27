package node

import (
	"unicode/utf8"

	"hearsay/store"
)

// MaxLostUpdates bounds the lost updates that a node lists.
const MaxLostUpdates = 1024

// conflicts are the updates that a node has seen lose. Its next writes to these keys say that they
// know of them.
type conflicts struct {
	list     []UpdateLost // oldest first; its elements never change
	pairs    map[versionPair]struct{}
	contexts map[store.Key]keyConflicts // of the keys in list
	// forgotten has the updates that may have lost here before the last start, or before the list
	// dropped them.
	forgotten store.CausalContext
}

type versionPair struct{ loser, winner store.Version }

// keyConflicts are the losers of one key.
type keyConflicts struct {
	context store.CausalContext
	pairs   int // in the list
}

// record notes that loser lost to winner here. It returns the event if the winner's client had not seen
// the loser, and it was not reported before.
func (l *conflicts) record(loser, winner *store.Entry) (UpdateLost, bool) {
	saw, sure := winner.Saw(loser.Version)
	if _, old := l.pairs[versionPair{loser.Version, winner.Version}]; saw || old {
		return UpdateLost{}, false
	}
	return l.add(loser, winner, sure), true
}

// add lists a lost update that is not listed yet.
func (l *conflicts) add(loser, winner *store.Entry, sure bool) UpdateLost {
	if len(l.list) == MaxLostUpdates {
		l.drop(l.list[0])
		l.list = l.list[1:]
	}
	e := UpdateLost{Key: loser.Key, Loser: loser.Version, Winner: winner.Version, Uncertain: !sure,
		LoserExcerpt: ExcerptOf(loser), WinnerExcerpt: ExcerptOf(winner)}
	l.list = append(l.list, e)
	l.pairs[versionPair{e.Loser, e.Winner}] = struct{}{}
	k := l.contexts[e.Key]
	l.contexts[e.Key] = keyConflicts{k.context.WithEntry(loser), k.pairs + 1}
	return e
}

func (l *conflicts) drop(e UpdateLost) {
	delete(l.pairs, versionPair{e.Loser, e.Winner})
	k := l.contexts[e.Key]
	if k.pairs--; k.pairs > 0 {
		l.contexts[e.Key] = k
		return
	}
	delete(l.contexts, e.Key)
	l.forgotten = l.forgotten.Merge(k.context.Summarized())
}

// lostUpdates returns the list, which the receiver may keep.
func (l *conflicts) lostUpdates() []UpdateLost { return l.list[:len(l.list):len(l.list)] }

// contextOf returns the versions of key that the node has seen. The key holds old, nil for nothing.
func (l *conflicts) contextOf(key store.Key, old *store.Entry) store.CausalContext {
	context := l.contexts[key].context
	if old == nil {
		return context
	}
	return l.forgotten.Merge(context).WithEntry(old)
}

// maxExcerpt bounds what an Excerpt keeps of a value, in bytes.
const maxExcerpt = 64

// An Excerpt is the part of an overwritten entry that operators can still see.
type Excerpt struct {
	Deleted bool   `json:"deleted"` // the write deleted the key
	Bytes   int64  `json:"bytes"`   // length of the whole value
	Prefix  string `json:"begins"`  // first bytes of the value, empty for a large one
}

// ExcerptOf returns the excerpt of e, which shares no memory with it.
func ExcerptOf(e *store.Entry) Excerpt {
	return Excerpt{Deleted: e.Tombstone, Bytes: e.ValueSize(), Prefix: textPrefix(e.Value)}
}

// textPrefix returns the first bytes of a value, cut between characters if it is text.
func textPrefix(value []byte) string {
	n := min(len(value), maxExcerpt)
	for n < len(value) && n > maxExcerpt-utf8.UTFMax && !utf8.RuneStart(value[n]) {
		n--
	}
	return string(value[:n])
}
