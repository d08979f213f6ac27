package node

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"hearsay/store"
)

// A client may give a write an id, Write.Request, which is stored in the entry. A later write with the same
// id is a retry as long as the key holds that entry. It must ask for the same change as the first try, and
// it normally writes nothing.

// MaxRequestID bounds Write.Request, in bytes.
const MaxRequestID = 64

// storedRequest returns the value of store.Entry.Request for w: its id, followed by its TTL if it has one.
// The entry's Expires alone cannot tell a retry from a write with another TTL.
func (w Write) storedRequest() string {
	if w.Request == "" || w.TTL == 0 {
		return w.Request
	}
	return w.Request + " ttl=" + strconv.FormatInt(w.TTL, 10)
}

// retries reports whether old was written with the id of w.
func (w Write) retries(old *store.Entry) bool {
	id, _, _ := strings.Cut(old.Request, " ")
	return w.Request != "" && w.Request == id
}

// reusesRequest reports whether the key of w holds a different write with the same id.
func (n *Node) reusesRequest(w Write) bool {
	if w.Request == "" || n.err != nil {
		return false
	}
	old := n.current(w.Key)
	return old != nil && w.retries(old) && !w.repeats(old)
}

// repeats reports whether w asks for the change that old made.
func (w Write) repeats(old *store.Entry) bool {
	if w.Delete || old.Tombstone {
		return w.Delete == old.Tombstone
	}
	sameExpiration := w.storedRequest() == old.Request && (w.TTL != 0 || w.Expires == old.Expires)
	return sameExpiration && bytes.Equal(w.Metadata, old.Metadata) && w.hasValueOf(old)
}

func (w Write) hasValueOf(e *store.Entry) bool {
	if w.Manifest != nil && e.Manifest != nil {
		return slices.Equal(w.Manifest.Hashes, e.Manifest.Hashes)
	}
	return w.Manifest == nil && e.Manifest == nil && bytes.Equal(w.Value, e.Value)
}

// satisfies reports whether the entry of a first try can be acknowledged at the level of its retry. Peers
// confirm only the writes of this node's present log. So if the first try went to another node, or to this
// one before a restart, a retry that requires AckRegion or AckAll has to write the entry again.
func (n *Node) satisfies(first *store.Entry, level Ack) bool {
	return level < AckRegion || first.Version.Origin == n.own.origin
}

// deduplicate responds to the retry w with the entry of its first try.
func (n *Node) deduplicate(t Ticket, w Write, first *store.Entry) {
	if w.Manifest != nil {
		n.large.drops = append(n.large.drops, w.Manifest.Upload)
	}
	n.scheduleReply(Reply{Ticket: t, Version: first.Version, Seq: first.Seq}, w)
	n.observe(WriteDeduplicated{Ticket: t, Key: w.Key, Version: first.Version})
}
