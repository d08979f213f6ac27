package gossip

import (
	"errors"
	"fmt"
	"slices"

	"hearsay/store"
)

// ownWrites are what this node writes under its present origin.
type ownWrites struct {
	origin store.Origin // zero before the first write
	last   uint64       // number of the last write
	// sentThrough is up to where this region was sent them. Each other region has its own.
	sentThrough uint64
	awaited     awaitedWrites
}

// streams are those that peers pull from this node.
type streams struct {
	first   int  // index of the peer that goes first in the next Collect
	open    bool // some peer may have one
	pending bool // the last Collect left credit unused
}

// receivePull opens streams to a peer, or begins them again.
func (e *Engine) receivePull(p *peer, m *Pull) {
	if e.NeedsSnapshot() {
		return // the peer asks another node
	}
	if len(m.From) > 0 {
		p.serving.credit = max(p.serving.credit, 0) // the batch that overdrew it may be lost
	}
	e.grantCredit(p, m.Credit)
	var truncated store.VersionVector
	for _, start := range m.From {
		// Only origins that are held get a stream, which bounds their number.
		if base := e.replica.Trimmed().At(start.Origin); base > start.Seq {
			truncated.Set(start.Origin, base)
		} else if e.appliedThrough(start.Origin) > start.Seq {
			p.serving.cursors.Set(start.Origin, start.Seq)
		}
	}
	if len(truncated) > 0 {
		e.send(p, &LogTruncated{Vector: truncated})
	}
}

// grantCredit lets p have credit more bytes of log batches and pages.
func (e *Engine) grantCredit(p *peer, credit int) {
	p.serving.credit, e.streams.open = min(p.serving.credit+credit, e.cfg.Credit), true
}

// collectFresh sends what this node wrote since the last step to every peer of its region, and to
// one relay in each other region.
func (e *Engine) collectFresh() error {
	wrote := e.own.last
	if e.own.sentThrough == wrote && !e.relays.hedging {
		return nil
	}
	e.relays.hedging = false
	var batch *LogBatch
	read := func(from uint64) (err error) {
		if batch == nil || batch.From != from { // most regions get the same batch
			batch, err = e.readBatch(e.own.origin, from, wrote)
		}
		return err
	}
	for ; e.own.sentThrough < wrote && len(e.localPeers()) > 0; e.own.sentThrough = batch.Through() {
		if err := read(e.own.sentThrough); err != nil {
			return err
		}
		for _, p := range e.localPeers() {
			e.push(p, batch)
		}
	}
	e.own.sentThrough = wrote
	for _, r := range e.peers.regions {
		if r.name == e.self.Region {
			continue
		}
		for ; r.sentThrough < wrote; r.sentThrough = batch.Through() {
			p := e.relay(r)
			if !e.keepsUp(p) {
				r.sentThrough = e.resendFrom(r.sentThrough)
				break
			}
			if err := read(r.sentThrough); err != nil {
				return err
			}
			e.push(p, batch)
			if r.sentThrough < r.hedgedThrough {
				e.replica.Observe(WANHedgeSent{wanBatchOf(p, batch)})
			} else {
				e.replica.Observe(WANBatchSent{wanBatchOf(p, batch)})
			}
		}
	}
	return nil
}

// beginOrigin makes origin this node's present one. All regions were sent it up to sentThrough.
func (e *Engine) beginOrigin(origin store.Origin, sentThrough uint64) {
	e.own.origin, e.own.last, e.own.sentThrough = origin, sentThrough, sentThrough
	for _, r := range e.peers.regions {
		r.sentThrough, r.hedgedThrough = sentThrough, 0
	}
}

// resentRows is how many of its last writes a node sends, with the next one, to a region that it
// could not reach. In order they would come after all that the region missed.
const resentRows = 32

// resendFrom returns from where own writes are still sent to a region that has them up to
// sentThrough.
func (e *Engine) resendFrom(sentThrough uint64) uint64 {
	return max(sentThrough, e.own.last-min(e.own.last, resentRows), e.replica.Trimmed().At(e.own.origin))
}

// keepsUp reports whether p gets log batches that it did not ask for.
func (e *Engine) keepsUp(p *peer) bool { return p.fresh.bytes < e.cfg.FreshWindow && !p.needsSnapshot }

// push sends f, which p did not ask for, if p keeps up. If not, p will find the gap and pull.
func (e *Engine) push(p *peer, f *LogBatch) bool {
	if !e.keepsUp(p) {
		return false
	}
	e.send(p, f)
	size := f.Size()
	p.fresh.batches = append(p.fresh.batches, sent{origin: f.Origin, from: f.From, through: f.Through(), bytes: size, at: e.now.Mono})
	p.fresh.bytes += size
	e.watchRelay(p)
	return true
}

// collectStreams sends on open streams as far as credit and the step's budget go, in another order
// of peers each step.
func (e *Engine) collectStreams() error {
	e.streams.pending = false
	if !e.streams.open || len(e.peers.all) == 0 {
		return nil
	}
	e.streams.open = false
	budget := e.cfg.StepBytes
	donor := !e.NeedsSnapshot()
	e.streams.first = (e.streams.first + 1) % len(e.peers.all)
	for i := range e.peers.all {
		p := e.peers.all[(e.streams.first+i)%len(e.peers.all)]
		for p.serving.hasMore(donor) && p.serving.credit > 0 && budget > 0 {
			send := e.sendPage
			if len(p.serving.cursors) > 0 {
				send = e.sendNextBatch
			}
			size, err := send(p)
			if err != nil {
				return err
			}
			p.serving.credit -= size
			budget -= size
		}
		e.streams.open = e.streams.open || p.serving.hasMore(true)
		e.streams.pending = e.streams.pending || p.serving.credit > 0 && p.serving.hasMore(donor)
	}
	return nil
}

// hasMore reports whether a stream is open, or a snapshot for which this node is a donor.
func (s *serving) hasMore(donor bool) bool {
	return len(s.cursors) > 0 || donor && s.snapshot.IsOpen()
}

// sendNextBatch sends the next batch of p's first stream and returns its size. It closes a stream
// that has reached what is applied here.
func (e *Engine) sendNextBatch(p *peer) (int, error) {
	cursor := &p.serving.cursors[0]
	through := e.appliedThrough(cursor.Origin)
	if base := e.replica.Trimmed().At(cursor.Origin); cursor.Seq >= through || cursor.Seq < base {
		if cursor.Seq < base {
			e.send(p, &LogTruncated{Vector: store.VersionVector{{Origin: cursor.Origin, Seq: base}}})
		}
		p.serving.cursors = p.serving.cursors[1:]
		return 0, nil
	}
	f, err := e.readBatch(cursor.Origin, cursor.Seq, through)
	if err != nil {
		return 0, err
	}
	f.Kind = PulledBatch
	e.send(p, f)
	if p.far {
		e.replica.Observe(WANPullServed{wanBatchOf(p, f)})
	}
	cursor.Seq = f.Through()
	if cursor.Seq >= through {
		p.serving.cursors = p.serving.cursors[1:]
	}
	return f.Size(), nil
}

// stopSending ends what is being sent of origin because a peer asked for it, or because it is
// forwarded.
func (e *Engine) stopSending(origin store.Origin) {
	e.relays.forwards = slices.DeleteFunc(e.relays.forwards, func(s forward) bool { return s.origin == origin })
	for _, p := range e.peers.all {
		p.serving.cursors = slices.DeleteFunc(p.serving.cursors, func(m store.Dot) bool { return m.Origin == origin })
	}
}

// readBatch returns origin's log past after and up to through, which is applied: at least one row,
// and as many as the bounds of a batch allow. Each row has the present entry of its key, even if
// another origin wrote that. So no row may be left out, while a replaced value never travels.
func (e *Engine) readBatch(origin store.Origin, after, through uint64) (*LogBatch, error) {
	rows, err := e.replica.Rows(origin, after, int(min(uint64(e.cfg.MaxBatchRows), through-after)))
	if err != nil {
		return nil, fmt.Errorf("read log of %v past %d: %w", origin, after, err)
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("log of %v has no row past %d, which was taken in", origin, after)
	}
	f := &LogBatch{Origin: origin, From: after}
	index := make(map[store.Key]int, len(rows))
	bytes := 0
	for _, row := range rows {
		i, held := index[row.Key]
		wrote := store.Version{Timestamp: row.Timestamp, Origin: origin}
		if held && f.Entries[i].Version.Compare(wrote) < 0 {
			break // it needs an entry that is incomplete here, and a batch has each key once
		}
		if !held {
			entry, err := e.entryFor(row.Key, wrote)
			if err != nil {
				return nil, fmt.Errorf("log of %v names %v: %w", origin, row.Key, err)
			}
			if bytes > 0 && bytes+entry.Size() > e.cfg.MaxBatchBytes {
				break
			}
			i = len(f.Entries)
			index[row.Key] = i
			f.Entries = append(f.Entries, entry)
			bytes += entry.Size()
		}
		f.Rows = append(f.Rows, BatchRow{Entry: i, Timestamp: row.Timestamp})
	}
	return f, nil
}

// entryFor returns what stands for a write of key: what the key shows, if that is the write or
// supersedes it, else an entry whose large value is incomplete here.
func (e *Engine) entryFor(key store.Key, wrote store.Version) (*store.Entry, error) {
	shown, err := e.replica.Get(key)
	if err == nil && shown.Version.Compare(wrote) >= 0 {
		return shown, nil
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	if pending := e.downloads.newest(key); pending != nil && pending.Version.Compare(wrote) >= 0 {
		return pending, nil
	}
	return nil, fmt.Errorf("nothing stands for %v: %w", wrote, store.ErrNotFound)
}

func (e *Engine) receiveSnapshotRequest(p *peer, m *SnapshotRequest) {
	if e.NeedsSnapshot() {
		return // the peer asks another node
	}
	p.serving.snapshot.Start(m)
	p.serving.credit = max(p.serving.credit, 0) // the page that overdrew it is lost, or of another scan
	e.grantCredit(p, m.Credit)
}

// sendPage sends p the next page of its snapshot and returns its size.
func (e *Engine) sendPage(p *peer) (int, error) {
	m, err := p.serving.snapshot.Next(e.replica, e.facts(), e.cfg.MaxBatchRows, e.cfg.MaxBatchBytes)
	if err != nil {
		return 0, err
	}
	e.send(p, m)
	return m.Size(), nil
}
