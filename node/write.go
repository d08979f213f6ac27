package node

import (
	"fmt"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Write is a put or a delete of one key.
type Write struct {
	Key   store.Key
	Value []byte
	// Manifest stands for a value of more than store.MaxInline bytes, all of which is staged and
	// synced; nil for none. The upload is the node's from now on, and Output.Drop names it if the
	// write is refused.
	Manifest *store.Manifest
	Metadata []byte // JSON text, nil for none
	Expires  int64  // seconds since the Unix epoch, 0 for never
	// TTL is the number of seconds from which Expires was computed, 0 if the client gave the time itself.
	// A retry has the same TTL as its first try, but a later Expires.
	TTL    int64
	Delete bool // leaves a tombstone; Value, Metadata and Expires are ignored
	// Request is the client's id for the write, empty for none. It has no spaces. See retry.go.
	Request string
	// Bookmark is what the client has seen. The write gets a timestamp above it, and a client that
	// reads the write has seen it too. The caller made sure that the node serves it; see ReadView.Serve.
	Bookmark store.Bookmark
	Ack      Ack // the level that the write waits for
	// AckTimeout bounds the wait for AckRegion and AckAll, and is itself limited to Config.PropagationBound.
	// With 0, AckRegion waits for two leases and AckAll for Config.PropagationBound.
	AckTimeout time.Duration
	// MinInterval refuses the write with ErrTooSoon if the key's version is younger, 0 for never.
	MinInterval time.Duration
	// Hidden is a version that a profile hid from the client, zero for none. If the write replaces it,
	// the node reports a lost update.
	Hidden store.Version
	// Condition is set for the writes of a restore, and nil otherwise.
	Condition *Condition
}

// A Ticket names a request until its Reply, perhaps many steps later. The caller chooses it, and
// never one twice.
type Ticket uint64

// A Reply says that a request is done, or why it was refused.
type Reply struct {
	Ticket Ticket
	// Err is nil if the request is done. Any error but an *UnconfirmedError means that nothing changed.
	Err error
	// The rest is for writes: the version, its number in the log of its origin, and the level that it reached.
	Version store.Version
	Seq     uint64
	Ack     Ack
	// Skip says why a write with a Condition was not made. Such a write has no version.
	Skip Skip
}

// apply accepts the writes up to the first that it has to refuse.
func (r WriteRequest) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	for i, w := range r.Writes {
		ticket := r.Ticket + Ticket(i)
		switch refusal := n.checkWrite(now, w); {
		case refusal != nil:
			n.refuseWrites(ticket, r.Writes[i:], refusal)
			return
		case n.err != nil:
			return
		case w.Manifest != nil:
			n.offerLarge(now, ticket, w)
		default:
			n.accept(now, ticket, w)
		}
	}
}

func (n *Node) refuseWrites(first Ticket, writes []Write, reason error) {
	for i, w := range writes {
		if w.Manifest != nil {
			n.large.drops = append(n.large.drops, w.Manifest.Upload)
		}
		n.reply(Reply{Ticket: first + Ticket(i), Err: reason})
	}
}

// checkWrite returns why the node refuses w, nil if it accepts it.
func (n *Node) checkWrite(now clock.Reading, w Write) error {
	if err := w.validate(); err != nil {
		return err
	}
	if err := n.Ready(now); err != nil {
		return err
	}
	if n.reusesRequest(w) {
		return ErrRequestReused
	}
	if n.isTooSoon(now, w) {
		return ErrTooSoon
	}
	return checkAhead(now, w.Bookmark, n.cfg.MaxSkew)
}

// isTooSoon belongs to the step, because concurrent writes would all pass a check of the read view.
func (n *Node) isTooSoon(now clock.Reading, w Write) bool {
	if w.MinInterval == 0 || n.err != nil {
		return false
	}
	old := n.current(w.Key)
	return old != nil && !w.retries(old) && -now.Ahead(old.Version.Timestamp) < w.MinInterval
}

// accept turns w into an entry, unless it is a retry that its first try satisfies, and schedules the reply.
func (n *Node) accept(now clock.Reading, t Ticket, w Write) {
	old := n.current(w.Key)
	if n.skipRestored(t, w, old) {
		return
	}
	if old != nil && w.retries(old) {
		if n.satisfies(old, w.Ack) {
			n.deduplicate(t, w, old)
			return
		}
		// The new entry repeats the first try, so it expires at the same time and loses no update.
		w.Expires, w.Hidden = old.Expires, store.Version{}
	}
	e := n.newEntry(now, w, old)
	n.append(now, e, old)
	n.scheduleReply(Reply{Ticket: t, Version: e.Version, Seq: e.Seq}, w)
	n.observe(WriteAccepted{Ticket: t, Key: w.Key, Version: e.Version, Delete: w.Delete})
	if old != nil && old.Version == w.Hidden {
		n.observe(n.conflicts.add(old, e, true))
	}
}

// newEntry returns the entry for w, whose key holds old, nil for nothing. Its timestamp is above the
// clock, above old, and above what the client has seen.
func (n *Node) newEntry(now clock.Reading, w Write, old *store.Entry) *store.Entry {
	above := w.Bookmark.MaxTimestamp()
	if old != nil {
		above = clock.Later(above, old.Version.Timestamp)
	}
	t := n.hlc.Now(now.Wall, above)
	if n.own.seq == 0 {
		nonce := n.cfg.Rand("incarnation", uint64(t.Wall), uint64(t.Logical))
		n.own.origin = store.Origin{Node: n.cfg.ID, Incarnation: store.Incarnation{Start: t, Nonce: uint32(nonce)}}
	}
	e := &store.Entry{
		Key:      w.Key,
		Version:  store.Version{Timestamp: t, Origin: n.own.origin},
		Seq:      n.own.seq + 1,
		Request:  w.storedRequest(),
		Bookmark: w.Bookmark.Above(n.engine.Stable(), counting(n.vector, n.Epoch())).WithoutOrigin(n.own.origin),
	}
	// The key's former entry may have been collected here and not everywhere.
	if context := n.conflicts.contextOf(w.Key, old); old != nil || !context.IsZero() || !n.engine.Stable().IsZero() {
		e.Context = context.ForOrigin(n.own.origin, n.engine.Resolved())
	}
	if w.Delete {
		e.Tombstone = true
	} else {
		e.Value, e.Manifest, e.Metadata, e.Expires = w.Value, w.Manifest, w.Metadata, w.Expires
	}
	return e
}

// append puts e in the place of old and at the end of the own log.
func (n *Node) append(now clock.Reading, e, old *store.Entry) {
	n.put(old, e)
	row := store.Row{Seq: e.Seq, Key: e.Key, Timestamp: e.Version.Timestamp}
	if err := n.openBatch().Log(n.own.origin, row); err != nil {
		n.failf("log %v: %w", e.Key, err)
	}
	replica{n: n}.Advance(n.own.origin, e.Seq)
	n.own.seq = e.Seq
	n.step.mustSync = n.step.mustSync || n.cfg.SyncInterval == 0
	n.engine.Wrote(now, n.own.origin, n.own.seq)
}

// The longest parts of a write, in bytes, as in Workers KV.
const (
	MaxValue    = store.MaxValue
	MaxMetadata = store.MaxMetadata
)

func (w Write) validate() error {
	switch {
	case w.Key.Namespace == "" || len(w.Key.Namespace) > store.MaxNamespace:
		return fmt.Errorf("%w: namespace has %d bytes, must have 1 to %d", ErrWrite, len(w.Key.Namespace), store.MaxNamespace)
	case w.Key.Name == "" || len(w.Key.Name) > store.MaxName:
		return fmt.Errorf("%w: key has %d bytes, must have 1 to %d", ErrWrite, len(w.Key.Name), store.MaxName)
	case len(w.Value) > store.MaxInline:
		return fmt.Errorf("%w: value has %d bytes, must have a manifest above %d", ErrWrite, len(w.Value), store.MaxInline)
	case w.Manifest != nil && (w.Delete || w.Value != nil):
		return fmt.Errorf("%w: a manifest beside a value or in a delete", ErrWrite)
	case len(w.Metadata) > MaxMetadata:
		return fmt.Errorf("%w: metadata has %d bytes, must have at most %d", ErrWrite, len(w.Metadata), MaxMetadata)
	case len(w.Request) > MaxRequestID || strings.Contains(w.Request, " "):
		return fmt.Errorf("%w: request id %.80q must have at most %d bytes and no spaces", ErrWrite, w.Request, MaxRequestID)
	case w.Ack > AckAll:
		return fmt.Errorf("%w: acknowledgement %d is unknown", ErrWrite, w.Ack)
	case w.Expires < 0:
		return fmt.Errorf("%w: expiration %d is negative", ErrWrite, w.Expires)
	}
	if w.Manifest != nil {
		if err := w.Manifest.Validate(); err != nil {
			return fmt.Errorf("%w: %w", ErrWrite, err)
		}
	}
	return nil
}
