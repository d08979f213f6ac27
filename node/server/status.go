package server

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/admin"
	"hearsay/node/server/api"
	"hearsay/store"
)

// status is the state that only /readyz and the admin port read.
type status struct {
	started     time.Time
	opened      time.Duration // Reading.Mono
	ready       atomic.Bool   // was ready once
	progress    atomic.Pointer[progress]
	progressDue time.Duration // Reading.Mono
	isolated    atomic.Int64  // Reading.Mono since when no other member is reachable, or 0
	counts      counts
}

// progress is what the loop last copied from the node. It never changes.
type progress struct {
	node.Progress
	lags map[store.NodeID]gossip.PeerLag // of the peers to which there is a stream
}

// Ready returns why clients should not use this node yet, or nil. A node
// becomes ready when it accepts writes and misses none older than
// readyStaleness. If it is partitioned from its start, it becomes ready after
// StartWait. Later partitions do not matter.
func (s *Server) Ready() error {
	if err := s.Alive(); err != nil {
		return err
	}
	if s.life.leaving.Load() {
		return errors.New("node is leaving")
	}
	v := s.View()
	defer v.Close()
	snapshot := snapshotStatus(s.status.progress.Load().Snapshot)
	if snapshot != nil && (v.ReadView.NeedsSnapshot || !s.status.ready.Load()) {
		return errors.New(snapshot.String())
	}
	if v.ReadView.NotReady != nil {
		return s.withUnreachable(v.ReadView.NotReady)
	}
	if s.status.ready.Load() {
		return nil
	}
	stale, known := v.ReadView.Staleness(v.Now)
	waited := v.Now.Mono - s.status.opened
	switch {
	case known && stale <= readyStaleness, waited >= s.cfg.StartWait:
		s.status.ready.Store(true)
		return nil
	case !known:
		return errors.New("catching up: no peer has reported its progress yet")
	}
	return fmt.Errorf("catching up: missing writes may be %v old", stale.Round(time.Millisecond))
}

const readyStaleness = 10 * time.Second

// Status implements admin.Source.
func (s *Server) Status() admin.Status {
	v := s.View()
	defer v.Close()
	vector := v.ReadView.Vector
	reason := ""
	if v.ReadView.NotReady != nil {
		reason = strings.TrimPrefix(s.withUnreachable(v.ReadView.NotReady).Error(), "node: ")
	}
	return admin.Status{
		ID:      s.identity.Node,
		Name:    s.identity.Name,
		Region:  s.identity.Region,
		Cluster: s.identity.Cluster,
		Started: s.status.started,

		State:       v.ReadView.State.String(),
		NotReady:    reason,
		Consistency: api.Consistency(v),

		Network:       s.networkStatus(v.Now.Mono),
		Freshness:     s.freshnessStatus(v),
		ClockRejected: s.clockRejected(v),
		Vector:        vectorStatus(vector),
		Peers:         s.peerStatus(v),
		Queues: []admin.Queue{
			s.loop.inbox.status("clients", &s.loop.inbox.clients),
			s.loop.inbox.status("peers", &s.loop.inbox.peers),
		},
		Disk:           s.diskStatus(),
		RemovedBackups: s.dir.removedBackups(),
		Events:         s.status.counts.snapshot(),
	}
}

// progressInterval: an update takes time for each member, too much for every
// step.
const progressInterval = 100 * time.Millisecond

// refreshProgress updates progress if that is due. Only the loop may call it.
func (s *Server) refreshProgress(n *node.Node) {
	now := s.cfg.Clock.Read().Mono
	if now < s.status.progressDue {
		return
	}
	s.status.progressDue = now + progressInterval
	p := progress{Progress: n.Progress(), lags: make(map[store.NodeID]gossip.PeerLag)}
	for _, lag := range n.PeerLags() {
		p.lags[lag.Peer] = lag
	}
	s.status.progress.Store(&p)
	switch {
	case p.ReachableMembers > 0 || len(p.Members) < 2:
		s.status.isolated.Store(0)
	case s.status.isolated.Load() == 0:
		s.status.isolated.Store(int64(now))
	}
}

func (s *Server) freshnessStatus(v *kv.View) admin.Freshness {
	f := admin.Freshness{
		Resolved:         formatTimestamp(v.ReadView.Resolved),
		PropagationBound: s.cfg.Node.PropagationBound.Seconds(),
		MaxSkew:          s.cfg.Node.MaxSkew.Seconds(),
	}
	if stale, known := v.ReadView.Staleness(v.Now); known {
		f.Staleness = new(seconds(stale))
	}
	p := s.status.progress.Load()
	if p.LateSince != 0 {
		f.ExceededSince = time.Unix(0, p.LateSince)
	}
	f.Snapshot = snapshotStatus(p.Snapshot)
	f.Epoch, f.Members, f.Grantors = p.Epoch, make([]admin.Member, len(p.Members)), p.Grantors
	for i, m := range p.Members {
		f.Members[i] = admin.Member{ID: m.Node, Name: m.Name, Region: m.Region, AckedThrough: formatTimestamp(m.AckedThrough)}
		if !m.AckedThrough.IsZero() {
			f.Members[i].Age = new(seconds(time.Duration(v.Now.Wall - m.AckedThrough.Wall)))
		}
	}
	return f
}

func (s *Server) clockRejected(v *kv.View) []admin.ClockRejected {
	p := s.status.progress.Load()
	shown := make([]admin.ClockRejected, len(p.ClockRejections))
	for i, r := range p.ClockRejections {
		shown[i] = admin.ClockRejected{ID: r.Node, Ahead: seconds(r.Ahead), For: seconds(v.Now.Mono - r.Since)}
		if m := slices.IndexFunc(p.Members, func(m gossip.MemberProgress) bool { return m.Node == r.Node }); m >= 0 {
			shown[i].Name = p.Members[m].Name
		}
	}
	return shown
}

func snapshotStatus(c *gossip.SnapshotProgress) *admin.Snapshot {
	if c == nil {
		return nil
	}
	return &admin.Snapshot{Required: c.Required, Donor: c.Donor, Entries: c.Entries, Total: c.Total, For: seconds(c.For)}
}

func formatTimestamp(t clock.Timestamp) string {
	if t.IsZero() {
		return ""
	}
	return t.String()
}

// seconds rounds down to a millisecond.
func seconds(d time.Duration) float64 { return float64(d.Milliseconds()) / 1e3 }

func vectorStatus(vector store.VersionVector) []admin.Dot {
	shown := make([]admin.Dot, len(vector))
	for i, d := range vector {
		in := d.Origin.Incarnation
		shown[i] = admin.Dot{
			Node:        d.Origin.Node,
			Incarnation: fmt.Sprintf("%v/%08x", in.Start, in.Nonce),
			Seq:         d.Seq,
		}
	}
	return shown
}

func (s *Server) peerStatus(v *kv.View) []admin.Peer {
	members, lags := s.transport.Members(), s.status.progress.Load().lags
	shown := make([]admin.Peer, len(members))
	for i, m := range members {
		p := admin.Peer{ID: m.ID, Name: m.Name, Region: m.Region, Peer: m.Addr, API: m.API, Connected: m.Connected, DialError: m.DialError}
		if lag := lags[m.ID]; lag.Known {
			p.MissingHere, p.MissingThere = &lag.MissingHere, &lag.MissingThere
			if !lag.AckedThrough.IsZero() {
				p.Staleness = new(seconds(time.Duration(v.Now.Wall-lag.AckedThrough.Wall) + s.cfg.Node.MaxSkew))
			}
		}
		shown[i] = p
	}
	return shown
}

// isolatedAfter allows others to restart.
const isolatedAfter = 5 * time.Second

func (s *Server) networkStatus(now time.Duration) admin.Network {
	var n admin.Network
	if since := time.Duration(s.status.isolated.Load()); since > 0 && now-since >= isolatedAfter {
		n.Isolated = seconds(now - since)
	}
	if s.transport.Unreachable() {
		n.Unreachable = s.transport.Addr()
	}
	for _, m := range s.transport.Members() {
		if m.Lossy {
			n.Lossy = append(n.Lossy, m.Name)
		}
	}
	for _, p := range s.status.progress.Load().Foreign {
		n.Foreign = append(n.Foreign, cmp.Or(p.Name, string(p.ID)))
	}
	return n
}

func (s *Server) withUnreachable(reason error) error {
	if !s.transport.Unreachable() {
		return reason
	}
	return fmt.Errorf("%w; no other node reaches it at %s", reason, s.transport.Addr())
}
