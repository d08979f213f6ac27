package gossip

import (
	"slices"

	"hearsay/gossip/internal/snapshot"
	"hearsay/store"
)

// streams serves the logs and snapshots that peers pull from this node, within the credit that they
// have granted.
type streams struct {
	cfg     *Config
	out     *outbox
	replica SnapshotSource
	peers   *peerSet
	applied *appliedRows
	reader  *batchReader

	byPeer  perPeer[peerStreams]
	first   int  // index of the peer that was served first in the last Send
	anyOpen bool // some peer may have an open stream
	backlog bool // see HasBacklog
}

// peerStreams are the open streams of one peer.
type peerStreams struct {
	logs     store.VersionVector // for each requested origin, the last row that the peer has or was sent
	snapshot snapshot.Cursor
	credit   int // in bytes; negative if the last message exceeded it
}

// hasMore reports whether a log stream is open or, if withSnapshot is set, a snapshot.
func (s *peerStreams) hasMore(withSnapshot bool) bool {
	return len(s.logs) > 0 || withSnapshot && s.snapshot.IsOpen()
}

// ReceivePull adds credit, and opens or repositions the log streams that pull names.
func (s *streams) ReceivePull(mode mode, p *peer, pull *Pull) {
	if !mode.servesEntries() {
		return // the peer will ask another node
	}
	open := s.byPeer.of(p)
	if len(pull.From) > 0 {
		open.credit = max(open.credit, 0) // the batch that overdrew the credit may have been lost
	}
	s.addCredit(open, pull.Credit)
	var truncated store.VersionVector
	for _, start := range pull.From {
		// Only origins that this node has get a stream, which bounds the number of streams.
		if trimmed := s.reader.Trimmed(start.Origin); trimmed > start.Seq {
			truncated.Set(start.Origin, trimmed)
		} else if s.applied.Through(start.Origin) > start.Seq {
			open.logs.Set(start.Origin, start.Seq)
		}
	}
	if len(truncated) > 0 {
		s.out.Send(p.ID, &LogTruncated{Vector: truncated})
	}
}

// ReceiveSnapshotRequest adds credit, and starts the snapshot unless it is already in progress.
func (s *streams) ReceiveSnapshotRequest(mode mode, p *peer, request *SnapshotRequest) {
	if !mode.servesEntries() {
		return // the peer will ask another node
	}
	open := s.byPeer.of(p)
	open.snapshot.Start(request)
	open.credit = max(open.credit, 0) // forgive any overdraft, whose page was lost or belongs to an old scan
	s.addCredit(open, request.Credit)
}

func (s *streams) addCredit(open *peerStreams, credit int) {
	open.credit, s.anyOpen = min(open.credit+credit, s.cfg.Credit), true
}

// Send serves the open streams until their credit or Config.StepBytes is used up. For fairness, each
// call starts with a different peer.
func (s *streams) Send(mode mode, facts Facts) error {
	s.backlog = false
	peers := s.peers.All()
	if !s.anyOpen || len(peers) == 0 {
		return nil
	}
	s.anyOpen = false
	budget := s.cfg.StepBytes
	s.first = (s.first + 1) % len(peers)
	pulling := s.byPeer.peers()
	first, _ := slices.BinarySearchFunc(pulling, peers[s.first], comparePeers)
	for i := range pulling {
		p := pulling[(first+i)%len(pulling)]
		open := s.byPeer[p]
		for open.hasMore(mode.servesEntries()) && open.credit > 0 && budget > 0 {
			size, err := s.sendNext(p, open, facts)
			if err != nil {
				return err
			}
			open.credit -= size
			budget -= size
		}
		s.anyOpen = s.anyOpen || open.hasMore(true)
		s.backlog = s.backlog || open.credit > 0 && open.hasMore(mode.servesEntries())
	}
	return nil
}

// sendNext sends p one log batch or, if no log stream is open, one snapshot page. It returns the size.
func (s *streams) sendNext(p *peer, open *peerStreams, facts Facts) (int, error) {
	if len(open.logs) > 0 {
		return s.sendBatch(p, open)
	}
	page, err := open.snapshot.Next(s.replica, facts, s.cfg.MaxBatchRows, s.cfg.MaxBatchBytes)
	if err != nil {
		return 0, err
	}
	s.out.Send(p.ID, page)
	return page.Size(), nil
}

// sendBatch sends the next batch of p's first log stream and returns its size. It closes the stream
// when that reaches the last applied row.
func (s *streams) sendBatch(p *peer, open *peerStreams) (int, error) {
	cursor := &open.logs[0]
	through := s.applied.Through(cursor.Origin)
	if trimmed := s.reader.Trimmed(cursor.Origin); cursor.Seq >= through || cursor.Seq < trimmed {
		if cursor.Seq < trimmed {
			s.out.Send(p.ID, &LogTruncated{Vector: store.VersionVector{{Origin: cursor.Origin, Seq: trimmed}}})
		}
		open.logs = open.logs[1:]
		return 0, nil
	}
	batch, err := s.reader.Read(cursor.Origin, cursor.Seq, through)
	if err != nil {
		return 0, err
	}
	batch.Kind = PulledBatch
	s.out.Send(p.ID, batch)
	if p.far {
		s.out.Observe(WANPullServed{newWANBatch(p.ID, batch)})
	}
	cursor.Seq = batch.Through()
	if cursor.Seq >= through {
		open.logs = open.logs[1:]
	}
	return batch.Size(), nil
}

// HasBacklog reports whether the last Send ran out of budget while a stream still had data and credit.
func (s *streams) HasBacklog() bool { return s.backlog }

// RemoveOrigin closes all streams of origin.
func (s *streams) RemoveOrigin(origin store.Origin) {
	for _, p := range s.peers.All() {
		if open := s.byPeer[p]; open != nil {
			open.logs = slices.DeleteFunc(open.logs, func(cursor store.Dot) bool { return cursor.Origin == origin })
		}
	}
}

// CloseLogStreams closes the log streams of all peers.
func (s *streams) CloseLogStreams() {
	for _, p := range s.peers.All() {
		if open := s.byPeer[p]; open != nil {
			open.logs = nil
		}
	}
}

// RemovePeer closes the streams of a peer whose connection broke.
func (s *streams) RemovePeer(p *peer) { delete(s.byPeer, p) }
