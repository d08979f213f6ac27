package repair

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Replica is what is compared. Its methods are those of gossip.Replica.
type Replica interface {
	Digest() ([]store.Bucket, error)
	Bucket(i int) ([]*store.Entry, error)
	Recount(i int) (bad, done bool)
	Repair(now clock.Reading, key store.Key, e *store.Entry, replace bool) (repaired, incomplete bool)
}

// A Node is the node that a Repairer works for.
type Node interface {
	Replica
	// Send sends m to a node, if there is a stream to it.
	Send(to store.NodeID, m *Message)
	// FetchValue fetches the large value of en from the peer that has it. Then en replaces what the
	// replica holds, or is merged.
	FetchValue(now clock.Reading, from store.NodeID, en *store.Entry, replace bool)
	Rand(purpose string, a, b uint64) uint64
	Observe(Event)
}

// A Config tunes the comparisons of a node.
type Config struct {
	Interval time.Duration // between two comparisons that it begins
	Scrub    int           // how many of its own buckets it checks then
	MaxBytes int           // of the entries in a message; a single one may be larger
}

const (
	parts       = 16
	bucketDepth = 3 // the parts of a prefix this long lie within a bucket
	itemsDepth  = 4 // at this depth a message has items instead of sums
)

// settleTime is how much older than the resolved timestamp a bucket's newest entry has to be. The
// resolved timestamp of the other node is seldom further behind.
const settleTime = 2 * time.Second

// A Repairer compares the replica of one node with those of its peers.
type Repairer struct {
	cfg        Config
	next       time.Duration // Reading.Mono of the next comparison
	nextBucket int           // to be checked
	badBuckets map[int]bool  // their entries were not what the digest said
}

// New returns the repairer of a node that begins its first comparison at first.
func New(cfg Config, first time.Duration) *Repairer {
	return &Repairer{cfg: cfg, next: first, badBuckets: map[int]bool{}}
}

// NextTick returns when the next comparison is due.
func (r *Repairer) NextTick() time.Duration { return r.next }

// Tick compares some buckets of the node's own disk with the digest. A bad bucket is counted again,
// so that its difference from other replicas shows. Tick is called when the next comparison is due,
// before Begin.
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

// Begin begins a comparison with a peer, if this node has resolved anything.
func (r *Repairer) Begin(n Node, peer store.NodeID, epoch uint64, stable, resolved clock.Timestamp) error {
	if resolved.Wall <= int64(settleTime) {
		return nil
	}
	return sendSums(n, peer, &Message{Epoch: epoch, Stable: stable, Through: clock.Timestamp{Wall: resolved.Wall - int64(settleTime)}})
}

// Receive goes on with a comparison. This node has the epoch and the stable timestamp of m, and has
// resolved m.Through.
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

// sums returns the sums over the parts of m's prefix.
func sums(n Node, m *Message) ([]uint64, error) {
	sums := make([]uint64, parts)
	if m.Depth >= bucketDepth {
		entries, err := n.Bucket(int(m.Prefix))
		if err != nil {
			return nil, err
		}
		for _, en := range entries {
			sums[prefixOf(en.Key.Hash())%parts] += en.Fingerprint()[0]
		}
		return sums, nil
	}
	digest, err := n.Digest()
	if err != nil {
		return nil, err
	}
	within := len(digest) >> (4 * (m.Depth + 1)) // buckets of a part
	first := int(m.Prefix) * within * parts
	for i := range parts {
		for _, b := range digest[first+i*within : first+(i+1)*within] {
			if b.Newest.Compare(m.Through) > 0 {
				if within == 1 {
					continue
				}
				b = store.Bucket{}
			}
			sums[i] += b.Sum[0] | 1 // 0 is for a bucket that is not compared
		}
	}
	return sums, nil
}

// compareSums goes on with one of the parts that differ.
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
			delete(r.badBuckets, int(m.Prefix)*parts+i) // it is repaired
		}
	}
	if len(differ) == 0 {
		return nil
	}
	// Not always the first: somebody may be writing to that one.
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
	for _, en := range entries[:min(len(entries), MaxDifferences)] {
		next.Items = append(next.Items, itemOf(en))
	}
	n.Send(from, next)
	return nil
}

// prefixOf returns the prefix of a place at itemsDepth.
func prefixOf(place uint64) uint16 { return uint16(place >> 48) }

// entriesWithin returns the entries whose places begin with prefix, by place.
func entriesWithin(n Node, prefix uint16) ([]*store.Entry, error) {
	entries, err := n.Bucket(int(prefix) / parts)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(entries, func(en *store.Entry) bool { return prefixOf(en.Key.Hash()) != prefix }), nil
}

// compareItems answers with the differences. In a bad bucket it removes old entries that the peer
// does not have: they were collected.
func (r *Repairer) compareItems(now clock.Reading, n Node, from store.NodeID, m *Message) error {
	entries, err := entriesWithin(n, m.Prefix)
	if err != nil {
		return err
	}
	bucket := int(m.Prefix) / parts
	if digest, err := n.Digest(); err != nil || digest[bucket].Newest.Compare(m.Through) > 0 {
		return err // nil if the bucket was written since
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
	for _, en := range entries {
		item := itemOf(en)
		own[item] = true
		if bytes += en.Size(); !hasItem(item) && (len(reply.Entries) == 0 || bytes <= r.cfg.MaxBytes) {
			reply.Entries = append(reply.Entries, en)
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

// removeCollected removes the entries at or below the stable timestamp for whose keys the peer has
// nothing, and returns the others.
func removeCollected(now clock.Reading, n Node, m *Message, entries []*store.Entry) (kept []*store.Entry) {
	for _, en := range entries {
		place := en.Key.Hash()
		if en.Version.Timestamp.Compare(m.Stable) > 0 || slices.ContainsFunc(m.Items, func(item Item) bool { return item.Place == place }) {
			kept = append(kept, en)
		} else {
			n.Repair(now, en.Key, nil, true)
		}
	}
	return kept
}

// applyDifferences repairs this replica by the peer's entries, and answers with those that it
// requested.
func (r *Repairer) applyDifferences(now clock.Reading, n Node, from store.NodeID, m *Message) error {
	bad := r.badBuckets[int(m.Prefix)/parts]
	for _, en := range m.Entries {
		applyDifference(now, n, from, m, en, bad)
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
	for _, en := range entries {
		if !slices.Contains(m.Requested, en.Key.Hash()) {
			continue
		}
		if bytes += en.Size(); len(reply.Entries) > 0 && bytes > r.cfg.MaxBytes {
			break
		}
		reply.Entries = append(reply.Entries, en)
	}
	if len(reply.Entries) > 0 {
		n.Send(from, reply)
	}
	return nil
}

// applyDifference takes over en if that is right: it is newer, or this node's own disk is bad. At or
// below the stable timestamp one of the two nodes may have collected it.
func applyDifference(now clock.Reading, n Node, from store.NodeID, m *Message, en *store.Entry, bad bool) {
	if !bad && en.Version.Timestamp.Compare(m.Stable) <= 0 {
		return
	}
	switch repaired, incomplete := n.Repair(now, en.Key, en, bad); {
	case repaired:
		n.Observe(EntryRepaired{Peer: from, Key: en.Key})
	case incomplete:
		n.FetchValue(now, from, en, bad)
	}
}
