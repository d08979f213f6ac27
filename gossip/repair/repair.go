package repair

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Replica is the data that is compared.
type Replica interface {
	// Digest and Bucket read committed data; see store.Store.
	Digest() ([]store.Bucket, error)
	Bucket(i int) ([]*store.Entry, error)
	// Recount recomputes the digest of bucket i from its entries, and reports whether the stored digest
	// was wrong. If the current step has uncommitted writes, it does nothing and done is false.
	Recount(i int) (bad, done bool)
	// Repair merges an entry for key that came from a comparison instead of a log. Normally the newer
	// version wins. If replace is set, the stored entry is presumed corrupt: e replaces it, or removes
	// it if e is nil, unless the stored entry is both newer and above the stable timestamp. An entry
	// that is too far ahead of the local clock is skipped; a later comparison finds it.
	Repair(now clock.Reading, key store.Key, e *store.Entry, replace bool) (repaired, incomplete bool)
}

// A Node is the node that a Repairer works for.
type Node interface {
	Replica
	// Send sends m to a node, if it is connected.
	Send(to store.NodeID, m *Message)
	// FetchValue downloads the large value of entry from a peer, and then passes entry to Repair.
	FetchValue(now clock.Reading, from store.NodeID, entry *store.Entry, replace bool)
	Rand(purpose string, a, b uint64) uint64
	Observe(Event)
}

// Config holds the settings of a Repairer.
type Config struct {
	Interval time.Duration // the time between two comparisons that the node starts
	Scrub    int           // how many of its own buckets it checks each time
	MaxBytes int           // the limit on the entries in a message; a single entry may exceed it
}

const (
	parts       = 16
	bucketDepth = 3 // a prefix of this depth is one bucket
	itemsDepth  = 4 // at this depth a message has items instead of sums
)

// settleTime is how far below the resolved timestamp a bucket's newest entry must be for the bucket
// to be compared. The peer's resolved timestamp is rarely further behind than that.
const settleTime = 2 * time.Second

// A Repairer compares the replica of one node with those of its peers.
type Repairer struct {
	cfg        Config
	next       time.Duration // Reading.Mono of the next comparison
	nextBucket int           // the next bucket to check
	badBuckets map[int]bool  // the buckets whose entries contradicted their digests
}

// New returns a Repairer whose first comparison is due at the Reading.Mono first.
func New(cfg Config, first time.Duration) *Repairer {
	return &Repairer{cfg: cfg, next: first, badBuckets: map[int]bool{}}
}

// NextTick returns when the next comparison is due.
func (r *Repairer) NextTick() time.Duration { return r.next }

// Tick checks some buckets on the node's own disk against their digests. The digest of a bad bucket
// is recomputed, so that the next comparison reveals the damage. Tick must be called when NextTick is
// reached, and before Begin.
func (r *Repairer) Tick(now clock.Reading, n Node) error {
	r.next = now.Mono + r.cfg.Interval
	digest, err := n.Digest()
	if err != nil {
		return err
	}
	checked := 0
	for range digest {
		i := r.nextBucket
		r.nextBucket = (i + 1) % len(digest)
		if digest[i].Count == 0 {
			continue
		}
		bad, done := n.Recount(i)
		if !done {
			r.nextBucket = i
			return nil
		}
		if bad {
			r.badBuckets[i] = true
			n.Observe(DigestMismatch{Bucket: i})
		}
		if checked++; checked >= r.cfg.Scrub {
			return nil
		}
	}
	return nil
}

// Begin starts a comparison with a peer, unless this node has no resolved timestamp yet.
func (r *Repairer) Begin(n Node, peer store.NodeID, epoch uint64, stable, resolved clock.Timestamp) error {
	if resolved.Wall <= int64(settleTime) {
		return nil
	}
	return sendSums(n, peer, &Message{Epoch: epoch, Stable: stable, Through: clock.Timestamp{Wall: resolved.Wall - int64(settleTime)}})
}

// Receive continues a comparison. This node must have the epoch and the stable timestamp of m, and
// must have resolved m.Through.
func (r *Repairer) Receive(now clock.Reading, n Node, from store.NodeID, m *Message) error {
	switch m.Step {
	case Sums:
		return r.compareSums(now, n, from, m)
	case Items:
		return r.compareItems(now, n, from, m)
	case Differences:
		return r.applyDifferences(now, n, from, m)
	}
	return nil
}

func sendSums(n Node, to store.NodeID, m *Message) error {
	own, err := sums(n, m)
	if err != nil {
		return err
	}
	reply := m.scope(Sums)
	reply.Sums = own
	n.Send(to, reply)
	return nil
}

// sums returns the checksums of the parts of m's prefix.
func sums(n Node, m *Message) ([]uint64, error) {
	sums := make([]uint64, parts)
	if m.Depth >= bucketDepth {
		entries, err := n.Bucket(int(m.Prefix))
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			sums[prefixOf(entry.Key.Hash())%parts] += entry.Fingerprint()[0]
		}
		return sums, nil
	}
	digest, err := n.Digest()
	if err != nil {
		return nil, err
	}
	within := len(digest) >> (4 * (m.Depth + 1)) // the number of buckets in each part
	first := int(m.Prefix) * within * parts
	for i := range parts {
		for _, b := range digest[first+i*within : first+(i+1)*within] {
			if b.Newest.Compare(m.Through) > 0 {
				if within == 1 {
					continue
				}
				b = store.Bucket{}
			}
			sums[i] += b.Sum[0] | 1 // 0 is reserved for a bucket that is not compared
		}
	}
	return sums, nil
}

// compareSums descends into one of the parts whose checksums differ.
func (r *Repairer) compareSums(now clock.Reading, n Node, from store.NodeID, m *Message) error {
	own, err := sums(n, m)
	if err != nil {
		return err
	}
	buckets := m.Depth == bucketDepth-1
	var differ []int
	for i, sum := range m.Sums {
		switch {
		case buckets && (sum == 0 || own[i] == 0):
		case sum != own[i]:
			differ = append(differ, i)
		case buckets:
			delete(r.badBuckets, int(m.Prefix)*parts+i) // the bucket has been repaired
		}
	}
	if len(differ) == 0 {
		return nil
	}
	// Choose at random, because a part that is being written to could otherwise hide the others.
	part := differ[n.Rand("repair part", uint64(now.Mono), uint64(m.Depth))%uint64(len(differ))]
	next := m.scope(Items)
	next.Prefix, next.Depth = m.Prefix*parts+uint16(part), m.Depth+1
	if next.Depth < itemsDepth {
		return sendSums(n, from, next)
	}
	entries, err := entriesWithin(n, next.Prefix)
	if err != nil {
		return err
	}
	for _, entry := range entries[:min(len(entries), MaxDifferences)] {
		next.Items = append(next.Items, itemOf(entry))
	}
	n.Send(from, next)
	return nil
}

// prefixOf returns the prefix of a place at itemsDepth.
func prefixOf(place uint64) uint16 { return uint16(place >> 48) }

// entriesWithin returns the entries whose places start with prefix, sorted by place.
func entriesWithin(n Node, prefix uint16) ([]*store.Entry, error) {
	entries, err := n.Bucket(int(prefix) / parts)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(entries, func(entry *store.Entry) bool { return prefixOf(entry.Key.Hash()) != prefix }), nil
}

// compareItems compares the peer's list of entries with the local ones, and responds with the
// differences. If the local bucket is known to be corrupt, it also removes the local entries at or below
// the stable timestamp that the peer lacks, because the peer must have garbage collected them.
func (r *Repairer) compareItems(now clock.Reading, n Node, from store.NodeID, m *Message) error {
	entries, err := entriesWithin(n, m.Prefix)
	if err != nil {
		return err
	}
	bucket := int(m.Prefix) / parts
	if digest, err := n.Digest(); err != nil || digest[bucket].Newest.Compare(m.Through) > 0 {
		return err // nil if the bucket has been written to in the meantime
	}
	if r.badBuckets[bucket] && len(m.Items) < MaxDifferences {
		entries = removeCollected(now, n, m, entries)
	}
	hasItem := func(item Item) bool {
		_, has := slices.BinarySearchFunc(m.Items, item, func(a, b Item) int {
			return cmp.Or(cmp.Compare(a.Place, b.Place), cmp.Compare(a.Fingerprint, b.Fingerprint))
		})
		return has
	}
	reply := m.scope(Differences)
	own := map[Item]bool{}
	bytes := 0
	for _, entry := range entries {
		item := itemOf(entry)
		own[item] = true
		if bytes += entry.Size(); !hasItem(item) && (len(reply.Entries) == 0 || bytes <= r.cfg.MaxBytes) {
			reply.Entries = append(reply.Entries, entry)
		}
	}
	for _, item := range m.Items {
		if !own[item] && !slices.Contains(reply.Requested, item.Place) {
			reply.Requested = append(reply.Requested, item.Place)
		}
	}
	if len(reply.Entries) == 0 && len(reply.Requested) == 0 {
		return nil
	}
	n.Observe(ReplicaMismatch{Peer: from, Bucket: bucket, Here: len(reply.Entries), There: len(reply.Requested)})
	n.Send(from, reply)
	return nil
}

// removeCollected removes the entries at or below the stable timestamp whose keys the peer does not
// have, and returns the rest.
func removeCollected(now clock.Reading, n Node, m *Message, entries []*store.Entry) (kept []*store.Entry) {
	for _, entry := range entries {
		place := entry.Key.Hash()
		if entry.Version.Timestamp.Compare(m.Stable) > 0 || slices.ContainsFunc(m.Items, func(item Item) bool { return item.Place == place }) {
			kept = append(kept, entry)
		} else {
			n.Repair(now, entry.Key, nil, true)
		}
	}
	return kept
}

// applyDifferences repairs this replica with the peer's entries, and responds with the entries that
// the peer requested.
func (r *Repairer) applyDifferences(now clock.Reading, n Node, from store.NodeID, m *Message) error {
	bad := r.badBuckets[int(m.Prefix)/parts]
	for _, entry := range m.Entries {
		applyDifference(now, n, from, m, entry, bad)
	}
	if len(m.Requested) == 0 {
		return nil
	}
	entries, err := entriesWithin(n, m.Prefix)
	if err != nil {
		return err
	}
	reply := m.scope(Differences)
	bytes := 0
	for _, entry := range entries {
		if !slices.Contains(m.Requested, entry.Key.Hash()) {
			continue
		}
		if bytes += entry.Size(); len(reply.Entries) > 0 && bytes > r.cfg.MaxBytes {
			break
		}
		reply.Entries = append(reply.Entries, entry)
	}
	if len(reply.Entries) > 0 {
		n.Send(from, reply)
	}
	return nil
}

// applyDifference adopts the peer's entry if it is newer than the local one, or if bad says that the
// local bucket is corrupt. In an intact bucket it ignores an entry at or below the stable timestamp,
// because this node may have collected the tombstone that superseded it.
func applyDifference(now clock.Reading, n Node, from store.NodeID, m *Message, entry *store.Entry, bad bool) {
	if !bad && entry.Version.Timestamp.Compare(m.Stable) <= 0 {
		return
	}
	switch repaired, incomplete := n.Repair(now, entry.Key, entry, bad); {
	case repaired:
		n.Observe(EntryRepaired{Peer: from, Key: entry.Key})
	case incomplete:
		n.FetchValue(now, from, entry, bad)
	}
}
