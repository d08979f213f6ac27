package gossip

import (
	"math"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// fallbacks finds another version of a key whose newest large value is out of reach. Rows travel
// faster than values, so if a key is rewritten often, no node between its writer and this one ever
// has the newest value. The writer of that value may also have failed. This node then pulls a
// waiting row again, from a peer whose version vector covers it. The row comes with the entry that
// the peer stores, whose value it can send.
type fallbacks struct {
	cfg       *Config
	peers     *peerSet
	routes    *routes
	applied   *appliedRows
	dedup     *fetchDedup
	detours   *detours
	downloads *downloads
	gaps      *gaps

	nextPull   time.Duration // the Reading.Mono until which the response to the last pull may still come
	unanswered perPeer[int]  // the pulls since the peer last responded
}

// Pull requests, for each origin, the first waiting row of each key that has no source.
func (f *fallbacks) Pull(now clock.Reading) {
	if now.Mono < f.nextPull || f.downloads.IsEmpty() {
		return
	}
	stranded := f.downloads.Stranded(now)
	for _, dot := range f.applied.PastVector() {
		var holder *peer
		var rows []uint64
		for _, wait := range f.applied.Waits(dot.Origin) {
			newest := stranded[wait.key]
			if newest == nil {
				continue
			}
			if holder == nil {
				holder = f.chooseHolder(now, wait, newest)
			}
			if holder == nil || !holdsRow(holder, wait.origin, wait.seq) || len(rows) == MaxSpans {
				break
			}
			rows = append(rows, wait.seq)
			delete(stranded, wait.key)
		}
		if rows != nil {
			f.gaps.PullAgain(holder, dot.Origin, rows)
			*f.unanswered.of(holder)++
			f.nextPull = max(f.nextPull, now.Mono+f.peers.Timeout(holder))
		}
	}
}

// holdsRow reports whether p stores write seq of origin, or a later write of the same key.
func holdsRow(p *peer, origin store.Origin, seq uint64) bool {
	return p.ID == origin.Node || p.Holds(origin, seq)
}

// chooseHolder returns the peer from which to pull the row of wait again, or nil. newest is the
// newest entry of its key. The nearest peer is the best, but a link may only seem to work, so peers
// that do not respond take turns with the others.
func (f *fallbacks) chooseHolder(now clock.Reading, wait valueWait, newest *store.Entry) *peer {
	if via := f.detours.Via(wait.origin); via != nil && holdsRow(via, wait.origin, wait.seq) {
		return via
	}
	mayCross := f.mayCross(now, wait, newest.Version.Origin)
	candidates := slices.Concat(f.peers.WithHoldings(), []*peer{f.peers.Get(wait.origin.Node)})
	holders := peersWhere(candidates, func(p *peer) bool {
		return f.downloads.MayDeliver(now, p) && (mayCross || !p.far) && holdsRow(p, wait.origin, wait.seq)
	})
	fewest := math.MaxInt
	for _, p := range holders {
		fewest = min(fewest, *f.unanswered.of(p))
	}
	holders = peersWhere(holders, func(p *peer) bool { return *f.unanswered.of(p) == fewest })
	return f.peers.Nearest(holders, wait.origin, "")
}

// mayCross reports whether this node may turn to another region for the row of wait, whose key was
// last written by writer.
//
// A value should cross the WAN only once. Only the relay therefore does so at once, and only if
// writer is out of reach. Otherwise a node waits for Config.FetchPatience, and for as long as
// another node of its region may be receiving the key.
func (f *fallbacks) mayCross(now clock.Reading, wait valueWait, writer store.Origin) bool {
	const anyWrite = 1 // an announcement lags behind the newest write
	if f.dedup.Fetcher(wait.origin, wait.seq) != "" || f.dedup.Fetcher(writer, anyWrite) != "" {
		return false
	}
	leftToRelay := f.routes.RelayedByOther(wait.origin) || f.downloads.MayDeliver(now, f.peers.Get(writer.Node))
	return !leftToRelay || now.Mono >= wait.since+f.cfg.FetchPatience
}

// NoteBatch records that p, which may be nil, has sent batch. It reports whether batch repeats rows
// that Pull would request.
func (f *fallbacks) NoteBatch(now clock.Reading, p *peer, batch *LogBatch) (isResponse bool) {
	if p == nil || batch.Kind != PulledBatch {
		return false
	}
	delete(f.unanswered, p)
	if batch.Through() > f.applied.Through(batch.Origin) || !holdsRow(p, batch.Origin, batch.Through()) {
		return false
	}
	return slices.ContainsFunc(f.applied.Waits(batch.Origin), func(wait valueWait) bool {
		return wait.seq == batch.From+1 && f.downloads.Stranded(now)[wait.key] != nil
	})
}

// RemovePeer forgets a peer whose connection broke.
func (f *fallbacks) RemovePeer(p *peer) { delete(f.unanswered, p) }
