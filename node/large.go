package node

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A large value travels as chunks, beside the entry that has its manifest. The region fetches the
// chunks before the write gets its timestamp. Chunks that no entry names any more are dropped.

// largeWrites are the large values that wait for something.
type largeWrites struct {
	offered    []offered          // in the order in which they came
	superseded []supersededUpload // likewise
	drops      []store.Upload     // beside the engine's
}

// maxSuperseded bounds the superseded uploads that are kept for a while.
const maxSuperseded = 1 << 14

// An offered write is one whose upload the region is fetching.
type offered struct {
	ticket Ticket
	write  Write
}

// A supersededUpload stays for a while, because open read views may show it.
type supersededUpload struct {
	upload store.Upload
	until  time.Duration // Reading.Mono
}

func (n *Node) offerLarge(now clock.Reading, t Ticket, w Write) {
	n.engine.Offer(now, w.Manifest)
	n.large.offered = append(n.large.offered, offered{t, w})
}

// acceptOffered accepts the writes whose chunks the region holds. While the node may give no
// timestamps it refuses them all: with a later timestamp they would win over newer writes.
func (n *Node) acceptOffered(now clock.Reading) {
	if len(n.large.offered) == 0 {
		return
	}
	if _, reason := n.mayTimestamp(now); reason != nil {
		n.engine.WithdrawOffers()
		for _, o := range n.large.offered {
			n.refuseWrites(o.ticket, []Write{o.write}, reason)
		}
		n.large.offered = nil
		return
	}
	n.large.offered = slices.DeleteFunc(n.large.offered, func(o offered) bool {
		if !n.engine.Offered(o.write.Manifest.Upload) {
			return false
		}
		if n.reusesRequest(o.write) { // the key has changed during the wait
			n.refuseWrites(o.ticket, []Write{o.write}, ErrRequestReused)
		} else {
			n.accept(now, o.ticket, o.write)
		}
		return true
	})
}

// put replaces old, nil for nothing, by e.
func (n *Node) put(old, e *store.Entry) {
	if err := n.openBatch().Put(e); err != nil {
		n.failf("put %v: %w", e.Key, err)
	}
	n.engine.BecameVisible(e)
	if old != nil && !sameUpload(old, e) {
		n.releaseUpload(old)
	}
}

// remove removes old from its key, and leaves no tombstone.
func (n *Node) remove(old *store.Entry) {
	if err := n.openBatch().Remove(old.Key); err != nil {
		n.failf("remove %v: %w", old.Key, err)
	}
	n.releaseUpload(old)
}

// releaseUpload releases the large value of old, which its key no longer holds.
func (n *Node) releaseUpload(old *store.Entry) {
	if old.Manifest == nil {
		return
	}
	if err := n.openBatch().Release(old.Manifest.Upload); err != nil {
		n.failf("release %v: %w", old.Key, err)
	}
	if len(n.large.superseded) == maxSuperseded {
		n.large.dropOldest()
	}
	n.large.superseded = append(n.large.superseded, supersededUpload{old.Manifest.Upload, n.step.now.Mono + n.cfg.KeepSuperseded})
}

func (l *largeWrites) dropOldest() {
	l.drops, l.superseded = append(l.drops, l.superseded[0].upload), l.superseded[1:]
}

// sameUpload reports whether old and e have the same large value.
func sameUpload(old, e *store.Entry) bool {
	return old != nil && old.Manifest != nil && e.Manifest != nil && old.Manifest.Upload == e.Manifest.Upload
}

// uploadsToDrop returns the uploads that nobody needs any more, as of the last commit.
func (n *Node) uploadsToDrop() []store.Upload {
	for len(n.large.superseded) > 0 && n.large.superseded[0].until <= n.step.now.Mono {
		n.large.dropOldest()
	}
	drops := append(n.large.drops, n.engine.UnusedUploads()...)
	n.large.drops = nil
	return slices.DeleteFunc(drops, n.engine.Downloading)
}
