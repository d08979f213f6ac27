package gossip

import (
	"math"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/largevalue"
	"hearsay/store"
)

// downloads are the large values that this node fetches. A log batch has only their manifests. The
// node asks one peer, which has the whole value, for its chunks, no faster than it takes them.
// Chunks do not pass through the engine: its driver stages the pieces that were requested, and
// reports them.
//
// Only this file and offer.go use its fields.
type downloads struct {
	list   []*download    // in the order in which they began
	due    bool           // there is work to do, whatever the time
	at     time.Duration  // Reading.Mono of the last tickDownloads
	unused []store.Upload // see UnusedUploads
	offers largevalue.Offers
}

// A download lasts until its entry is visible or superseded. If the value was only offered, it
// lasts for a while.
type download struct {
	largevalue.Transfer
	entry   *store.Entry // nil if the value was only offered
	via     Via          // how entry came
	replace bool         // entry replaces whatever its key holds, because that is wrong
	since   time.Duration

	offeredBy store.NodeID // it waits for Has, empty for no peer
	announced bool         // and has got it
	holder    store.NodeID // the last peer that said it holds the whole value

	source      store.NodeID  // empty while there is none
	failed      store.NodeID  // the last source that did not deliver
	idleSince   time.Duration // since when the source sent nothing; without a source, when to look for one
	lastChunkAt time.Duration
}

// fullPause is how long a log batch waits for room for another download.
const fullPause = time.Second

// maxPieces bounds the chunks that are requested of one peer at a time.
const maxPieces = 16

func newDownload(now time.Duration, m *store.Manifest) *download {
	return &download{Transfer: largevalue.NewTransfer(m), since: now, idleSince: now, lastChunkAt: now}
}

// isFor reports whether d is of e's value. No node writes two keys under one upload. If they come,
// each key needs a download: a row without an entry would stop the node that forwards it.
func (d *download) isFor(e *store.Entry) bool {
	return e.Manifest != nil && e.Manifest.Upload == d.Upload() && (d.entry == nil || d.entry.Key == e.Key)
}

func (d *download) isFetching() bool {
	pieces, _ := d.Requested()
	return pieces > 0
}

func (d *download) cancelSource(idleSince time.Duration) {
	d.source, d.idleSince = "", idleSince
	d.Cancel()
}

func (ds *downloads) isEmpty() bool { return len(ds.list) == 0 }

// wake makes the next tickDownloads look at all downloads.
func (ds *downloads) wake() { ds.due = true }

// of returns the download of an upload, nil if there is none.
func (ds *downloads) of(u store.Upload) *download {
	for _, d := range ds.list {
		if d.Upload() == u {
			return d
		}
	}
	return nil
}

func (ds *downloads) remove(d *download) {
	ds.list = slices.DeleteFunc(ds.list, func(x *download) bool { return x == d })
	ds.due = true
}

// discard removes a download whose chunks nobody needs.
func (ds *downloads) discard(d *download) {
	ds.remove(d)
	ds.unused = append(ds.unused, d.Upload())
}

// discardEntries forgets all entries that wait for their values.
func (ds *downloads) discardEntries() {
	for _, d := range slices.Clone(ds.list) {
		if d.entry != nil {
			ds.discard(d)
		}
	}
}

// anyEntry reports whether an entry that waits for its value matches.
func (ds *downloads) anyEntry(match func(*store.Entry) bool) bool {
	return slices.ContainsFunc(ds.list, func(d *download) bool { return d.entry != nil && match(d.entry) })
}

// newest returns the newest entry of key that waits for its value, nil if there is none.
func (ds *downloads) newest(key store.Key) *store.Entry {
	var newest *store.Entry
	for _, d := range ds.list {
		if d.entry != nil && d.entry.Key == key && d.entry.Supersedes(newest) {
			newest = d.entry
		}
	}
	return newest
}

// waitsForOlder reports whether an older value of d's key is fetched first.
func (ds *downloads) waitsForOlder(d *download) bool {
	return d.entry != nil && !d.HasStarted() && slices.ContainsFunc(ds.list, func(x *download) bool {
		return x != d && x.entry != nil && x.entry.Key == d.entry.Key && x.HasStarted()
	})
}

// release looks for other sources of what came from a peer whose stream broke.
func (ds *downloads) release(now clock.Reading, id store.NodeID) {
	ds.due = true
	for _, d := range ds.list {
		if d.source == id {
			d.cancelSource(now.Mono)
		}
	}
}

// IsStaged reports whether all of m is staged here, synced.
func (e *Engine) IsStaged(m *store.Manifest) bool {
	d := e.downloads.of(m.Upload)
	return d != nil && d.IsComplete()
}

// Downloading reports whether u is being fetched: then it must stay staged.
func (e *Engine) Downloading(u store.Upload) bool { return e.downloads.of(u) != nil }

// UnusedUploads returns the uploads that nobody needs any more, once each.
func (e *Engine) UnusedUploads() []store.Upload {
	unused := e.downloads.unused
	e.downloads.unused = nil
	return unused
}

// downloadsFull reports whether entries with other large values have to wait.
func (e *Engine) downloadsFull() bool {
	return len(e.downloads.list) >= e.cfg.MaxDownloads || e.applied.countWaits() >= e.cfg.MaxDownloads
}

// downloadsStalled reports whether no chunk has come for so long that no node may have the values
// any more: all may be superseded.
func (e *Engine) downloadsStalled(now clock.Reading) bool {
	return !slices.ContainsFunc(e.downloads.list, func(d *download) bool { return now.Mono < d.lastChunkAt+e.cfg.FetchPatience+2*e.cfg.FetchTimeout })
}

// startDownload fetches the value of en. A key has at most two downloads: the newest, and one that
// has started. That one is finished, because a key that is written faster than it is fetched would
// never show anything new.
func (e *Engine) startDownload(now clock.Reading, en *store.Entry, via Via) {
	ds := &e.downloads
	ds.due = true
	for _, d := range ds.list {
		switch {
		case d.isFor(en) && en.Supersedes(d.entry):
			d.entry, d.via = en, via
			return
		case d.entry == nil || d.entry.Key != en.Key:
			continue
		case d.entry.Version.Compare(en.Version) >= 0:
			e.replica.RecordConflict(en, d.entry)
			return
		case !d.HasStarted():
			e.replica.RecordConflict(d.entry, en)
			ds.discard(d) // an earlier try may have staged some of it
			e.startDownload(now, en, via)
			return
		}
	}
	d := newDownload(now.Mono, en.Manifest)
	d.entry, d.via = en, via
	ds.list = append(ds.list, d)
}

// downloadFrom fetches the value of en, which the peer holder shows. With replace, en takes the
// place of what this replica holds.
func (e *Engine) downloadFrom(now clock.Reading, en *store.Entry, via Via, replace bool) {
	e.startDownload(now, en, via)
	if d := e.downloads.of(en.Manifest.Upload); d != nil {
		d.holder, d.replace = via.From, d.replace || replace
	}
}

// endDownloads ends the downloads of values that shown, which is visible now, supersedes.
func (e *Engine) endDownloads(shown *store.Entry) {
	for _, d := range slices.Clone(e.downloads.list) {
		switch {
		case d.isFor(shown):
			e.downloads.remove(d)
		case d.entry != nil && d.entry.Key == shown.Key && d.entry.Version.Compare(shown.Version) <= 0:
			e.replica.RecordConflict(d.entry, shown)
			e.downloads.discard(d)
		}
	}
}

// receiveChunk notes that a chunk was staged, or that its sender does not have it.
func (e *Engine) receiveChunk(now clock.Reading, p *peer, c *Chunk) {
	d := e.downloads.of(c.Upload)
	if d == nil {
		if !c.Missing {
			e.downloads.unused = append(e.downloads.unused, c.Upload)
		}
		return
	}
	e.downloads.due = true
	if c.Missing {
		if d.source == p.ID {
			e.failSource(now.Mono, d)
			e.abandonOutdated(d)
		}
		return
	}
	valid, added := d.Receive(c.Piece)
	if !valid {
		e.replica.Observe(MessageRefused{From: p.ID, Why: "chunk that is none of its value's"})
	}
	if added {
		d.idleSince, d.lastChunkAt = now.Mono, now.Mono
	}
}

// abandonOutdated ends a download if its key has a newer one: no node seems to have the value any
// more.
func (e *Engine) abandonOutdated(d *download) (abandoned bool) {
	if d.entry == nil || e.downloads.newest(d.entry.Key) == d.entry {
		return false
	}
	e.replica.RecordConflict(d.entry, e.downloads.newest(d.entry.Key))
	e.downloads.discard(d)
	return true
}

func (e *Engine) failSource(now time.Duration, d *download) {
	e.replica.Observe(FetchFailed{From: d.source, Upload: d.Upload()})
	d.failed = d.source
	d.cancelSource(now + e.cfg.StatusInterval)
}

// tickLarge does what is due for large values.
func (e *Engine) tickLarge(now clock.Reading) {
	e.settleVisible()
	e.tickDownloads(now)
	e.tickOffers(now)
	e.settleVisible()
}

// tickDownloads makes values visible that are complete, and requests chunks that are missing.
func (e *Engine) tickDownloads(now clock.Reading) {
	if now.Mono < e.nextDownload() {
		return
	}
	e.downloads.due, e.downloads.at = false, now.Mono
	for _, d := range slices.Clone(e.downloads.list) {
		switch {
		case d.IsComplete() && d.entry != nil:
			e.finishDownload(now, d)
		case d.entry == nil && now.Mono >= d.since+e.cfg.KeepOffered:
			e.downloads.discard(d)
		case d.IsComplete() && !d.announced:
			d.announced = true
			if p := e.peer(d.offeredBy); p != nil {
				e.send(p, &Has{Upload: d.Upload()})
			}
		case d.HasStarted() && now.Mono >= d.lastChunkAt+2*e.cfg.FetchTimeout && e.abandonOutdated(d):
		case d.isFetching() && now.Mono >= e.downloadDeadline(d):
			e.failSource(now.Mono, d)
		}
	}
	e.requestChunks(now)
}

// finishDownload makes d's entry visible. An entry that this node rejects waits for the next epoch.
func (e *Engine) finishDownload(now clock.Reading, d *download) {
	if e.RejectsEntry(d.entry) {
		return
	}
	if !d.replace {
		e.replica.Adopt(now, d.entry, d.via)
	} else if repaired, _ := e.replica.Repair(now, d.entry.Key, d.entry, true); repaired {
		e.replica.Observe(EntryRepaired{Peer: d.via.From, Key: d.entry.Key})
	}
	if e.applied.isVisible(d.entry) {
		e.downloads.remove(d)
	} else {
		e.downloads.discard(d) // a later value of its key was complete in this step
	}
	// Most of this region wait for a value that came from another one.
	if from := e.peer(d.source); from != nil && from.far {
		for _, p := range e.localPeers() {
			e.send(p, &Has{Upload: d.Upload()})
		}
	}
}

// A fetching is what is requested of one peer, and what is to be.
type fetching struct {
	pieces  int
	bytes   int64
	request []Piece
}

// requestChunks sends each peer at most one Fetch. Offered values go first, because a writer waits
// for them.
func (e *Engine) requestChunks(now clock.Reading) {
	if e.readOnly || len(e.downloads.list) == 0 {
		return
	}
	from := map[store.NodeID]fetching{}
	for _, d := range e.downloads.list {
		if d.isFetching() {
			f := from[d.source]
			pieces, bytes := d.Requested()
			f.pieces, f.bytes = f.pieces+pieces, f.bytes+bytes
			from[d.source] = f
		}
	}
	for _, offered := range []bool{true, false} {
		for _, d := range e.downloads.list {
			if (d.entry == nil) == offered {
				e.requestChunksOf(now, d, from)
			}
		}
	}
	for _, p := range e.peers.all {
		if request := from[p.ID].request; len(request) > 0 {
			e.send(p, &Fetch{Pieces: request})
		}
	}
}

func (e *Engine) requestChunksOf(now clock.Reading, d *download, from map[store.NodeID]fetching) {
	piece, missing := d.Missing()
	if !missing {
		return
	}
	p := e.peer(d.source)
	if p == nil {
		if now.Mono < d.idleSince {
			return
		}
		if p = e.nearestHolder(now, d); p == nil {
			d.idleSince = now.Mono + e.cfg.StatusInterval
			return
		}
	}
	f := from[p.ID]
	defer func() { from[p.ID] = f }()
	for ; missing; piece, missing = d.Missing() {
		if f.pieces >= maxPieces || f.pieces > 0 && f.bytes+piece.Size > e.cfg.FetchWindow {
			return
		}
		if d.source == "" {
			if e.downloads.waitsForOlder(d) {
				return
			}
			d.source, d.idleSince = p.ID, now.Mono
		}
		d.Request(piece)
		f.request = append(f.request, piece)
		f.pieces, f.bytes = f.pieces+1, f.bytes+piece.Size
	}
}

// nearestHolder returns the nearest peer that has the whole value, nil if there is none. As long as
// that gets on, only the writer's relay fetches it from another region.
func (e *Engine) nearestHolder(now clock.Reading, d *download) *peer {
	if d.entry == nil {
		return e.peer(d.offeredBy)
	}
	origin := d.entry.Version.Origin
	best := e.nearest(origin, d.failed, func(p *peer) bool {
		return p.holds(origin, d.entry.Seq) || p.ID == origin.Node || p.ID == d.holder
	})
	relayed := slices.ContainsFunc(e.localPeers(), func(p *peer) bool { return p.appliedThrough(origin) >= d.entry.Seq })
	if best != nil && best.far && relayed && e.relayWillFetch(origin) && now.Mono < d.since+e.cfg.FetchPatience {
		return nil
	}
	return best
}

// downloadDeadline returns when there is work to do for d if no chunk comes.
func (e *Engine) downloadDeadline(d *download) time.Duration {
	p := e.peer(d.source)
	switch {
	case d.IsComplete() && d.entry != nil:
		return math.MaxInt64 // it waits for the next epoch
	case d.IsComplete():
		return d.since + e.cfg.KeepOffered
	case p == nil, !d.isFetching(): // there may be a source, or room to ask it
		return max(d.idleSince, e.downloads.at+e.cfg.StatusInterval)
	}
	return d.idleSince + e.rtt(p)*3/2 + e.cfg.FetchTimeout
}

// nextLarge returns when tickLarge has work to do, or limit if that is earlier.
func (e *Engine) nextLarge(limit time.Duration) time.Duration {
	return e.downloads.offers.NextTick(min(limit, e.nextDownload()))
}

// nextDownload returns when tickDownloads has work to do.
func (e *Engine) nextDownload() time.Duration {
	if e.downloads.due {
		return 0
	}
	next := time.Duration(math.MaxInt64)
	for _, d := range e.downloads.list {
		next = min(next, e.downloadDeadline(d))
	}
	return next
}
