package server

import (
	"math"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/store"
)

// progress is a copy of the node's state that the loop publishes for the admin and monitor ports.
// It is immutable, so any goroutine may read it.
type progress struct {
	node.Progress
	member      bool          // this node is one of the members
	clockOffset time.Duration // see node.Node.ClockOffset
	// lags has an entry for each connected peer.
	lags map[store.NodeID]gossip.PeerLag
	// unreachable maps each disconnected member to the monotonic time at which it became
	// unreachable.
	unreachable map[store.NodeID]time.Duration
	regionLinks []client.Link
	catchUp     catchUp
	latest      latestWrite
	usualLag    time.Duration // see the function of that name
	boundWarned bool          // the node has logged that it cannot prove its propagation bound
}

// progressInterval is how often the loop publishes a new progress value. The cost of building one
// grows with the number of members, so refreshing it after every step would be too slow.
const progressInterval = 100 * time.Millisecond

// maxDetection is roughly the longest that the transport takes to detect an unresponsive peer.
const maxDetection = 20 * time.Second

// refreshProgress publishes a new progress value if one is due. Only the loop may call it.
func (s *Server) refreshProgress(n *node.Node) {
	reading := s.cfg.Clock.Read()
	now := reading.Mono
	if now < s.status.progressDue {
		return
	}
	s.status.progressDue = now + progressInterval

	old := s.status.progress.Load()
	if old == nil {
		old = &progress{catchUp: newCatchUp(now)}
	}
	layout := n.Layout()
	p := &progress{
		Progress:    n.Progress(),
		clockOffset: n.ClockOffset(reading),
		lags:        make(map[store.NodeID]gossip.PeerLag),
		unreachable: make(map[store.NodeID]time.Duration),
		catchUp:     old.catchUp,
		latest:      s.status.latest,
		usualLag:    usualLag(s.cfg.Node, layout, n.AnyBatches()),
		boundWarned: old.boundWarned,
	}
	if p.Epoch != old.Epoch {
		for _, m := range n.Epoch().Members {
			s.names.add(gossip.Peer{ID: m.Node, Region: m.Region, Name: m.Name})
		}
	}

	// The latency is only known once the node has measured it, so the check cannot be made at
	// startup.
	if !p.boundWarned {
		if warning := s.cfg.Node.BoundWarning(layout); warning != "" {
			s.cfg.Log.Warn(warning)
			p.boundWarned = true
		}
	}

	p.regionLinks = s.status.links.observe(now, p.Links, p.WrittenBytes, s.names)
	logSaturation(s.log, old.regionLinks, p.regionLinks)

	lags := n.PeerLags()
	for _, lag := range lags {
		p.lags[lag.Peer] = lag
	}
	p.observeMembers(old, s.identity.Node, reading)

	if p.member && p.Snapshot == nil {
		p.catchUp.observe(now, lags)
	} else {
		p.catchUp = newCatchUp(now)
	}
	s.status.progress.Store(p)
}

// observeMembers sets p.member and p.unreachable, given the previous progress value and the ID of
// this node. p.lags must be complete.
func (p *progress) observeMembers(old *progress, self store.NodeID, now clock.Reading) {
	for _, m := range p.Members {
		_, connected := p.lags[m.Node]
		_, wasConnected := old.lags[m.Node]
		since, wasUnreachable := old.unreachable[m.Node]
		switch {
		case m.Node == self:
			p.member = true
		case connected:
		case wasUnreachable:
			p.unreachable[m.Node] = since
		case wasConnected:
			// Estimate when the member became unreachable. Its stream breaks only some time after a
			// partition begins, but the timestamp up to which this node has all of its writes stops
			// advancing at once.
			silence := time.Duration(now.Wall - p.Lead.Date(m.Complete.Wall))
			p.unreachable[m.Node] = now.Mono - min(max(silence, 0), maxDetection)
		default:
			p.unreachable[m.Node] = now.Mono
		}
	}
}

// cannotJoin reports whether the node is waiting for admission but cannot reach a majority of the
// members.
func (p *progress) cannotJoin() bool {
	return !p.member && len(p.Members) > 0 && 2*len(p.unreachable) >= len(p.Members)
}

// isolatedFor returns how long all other members have been unreachable, or 0 if any is reachable.
func (p *progress) isolatedFor(now time.Duration) time.Duration {
	others := len(p.Members)
	if p.member {
		others--
	}
	if others == 0 || len(p.unreachable) < others {
		return 0
	}
	last := time.Duration(math.MinInt64)
	for _, since := range p.unreachable {
		last = max(last, since)
	}
	return now - last
}

// catchUp tracks whether a starting node is still making progress in receiving the writes that it
// missed.
type catchUp struct {
	// advancedAt is the monotonic time of the last progress, from which Config.StartWait counts.
	// Progress means that the node became a member or finished a snapshot, or that its backlog fell
	// to a new minimum but not yet to zero.
	advancedAt time.Duration
	backlog    uint64 // the smallest number of missing writes so far
}

func newCatchUp(now time.Duration) catchUp { return catchUp{advancedAt: now, backlog: math.MaxUint64} }

func (c *catchUp) observe(now time.Duration, lags []gossip.PeerLag) {
	var backlog uint64
	known := false
	for _, lag := range lags {
		backlog = max(backlog, lag.MissingHere)
		known = known || lag.Known
	}
	if !known || backlog >= c.backlog {
		return
	}
	c.backlog = backlog
	if backlog > 0 {
		c.advancedAt = now
	}
}

// A latestWrite identifies the newest client write that the node has accepted or received since it
// started. The web UI uses it to show how a write propagates.
type latestWrite struct {
	key     store.Key
	version store.Version
}

func (l *latestWrite) observe(key store.Key, version store.Version) {
	if version.Compare(l.version) > 0 && !strings.HasPrefix(key.Namespace, store.SystemPrefix) {
		l.key = key
		l.version = version
	}
}
