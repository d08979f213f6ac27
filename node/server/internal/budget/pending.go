package budget

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// patience is how long a connection may keep its slot while others wait for one. A busy client
	// takes seconds for a burst of handshakes, but not for its first byte.
	patience       = 5 * time.Second
	silentPatience = time.Second
	// floodPatience replaces patience during a flood. The time that the newcomer has spent in the
	// kernel's queue is subtracted from it, so a weak flood leaves a handshake up to a second, and
	// a strong one cannot block the queue.
	floodPatience = time.Second
	// An unauthenticated connection has wasted its slot if it is evicted, or if it leaves without a
	// connection slot after wasteTime. There is a flood if more than half of the slots have been
	// wasted within floodTime.
	wasteTime = 100 * time.Millisecond
	floodTime = 10 * time.Second
	// fewPending is the number of connections that a peer or a browser may be opening at a time. A
	// port may have that many pending connections even if the set is full, so that a flood on the
	// client port delays neither probes nor peers.
	fewPending = 8
)

// A pendingSet holds the pending connections, which are accepted but have no connection slot yet.
// Such a connection is unauthenticated until it shows a token.
//
// While the pending set is full, the ports stop accepting, and newcomers wait in the kernel's
// queue. That queue is not fair, so a connection that has kept its slot for longer than patience is
// evicted.
//
// During a flood, connections are evicted sooner, and from the largest group, so that the flood's
// new connections push out its own older ones. Those with a token are evicted first, because they
// can be told to retry, and then those that have sent nothing.
type pendingSet struct {
	slots int
	// spare is how many of the slots are for evicted connections that have not been released yet,
	// so that a busy node need not close them one at a time. It is also the number of connections
	// at one stage above which the pending set treats that stage as crowded.
	spare int

	mu          sync.Mutex
	changed     sync.Cond      // signals that a slot is free, or that a connection has become evictable
	conns       []*Conn        // oldest first
	leaving     int            // spare slots in use
	inGroup     map[group]int  // the number of connections in each group
	onPort      map[int]int    // the number of connections on each port
	atStage     [numStages]int // the number of connections at each stage
	wasted      []time.Time    // when the last slots/2+1 slots were wasted, oldest first
	lastRefusal time.Time      // when a connection with a token was last evicted
}

// A pendingConn is the pending set's record of a connection.
type pendingConn struct {
	state pendingState
	stage stage
	group group
	port  int // of this node
	// connected is when it entered the kernel's queue, or zero if that is unknown.
	connected time.Time
	arrived   time.Time // in the pending set
}

type pendingState int

const (
	absent pendingState = iota
	present
	evicted
)

// A stage says how far a connection has come.
type stage int

const (
	heard  stage = iota // the node has read its first bytes
	unread              // its first bytes had arrived when it was accepted, but have not been read
	silent              // no bytes had arrived, which is rare for a real client; see DeferAccept
	queued              // it has shown a token, and waits for a connection slot
	numStages
)

// A group is the connections that have shown the same token, or the unauthenticated connections
// from one source.
type group struct {
	token  string
	source netip.Prefix // an IPv4 address, or the /64 network that one IPv6 host may own
}

func (g group) hasToken() bool          { return g.token != "" }
func (g group) isUnauthenticated() bool { return g.token == "" }

func newPendingConn(socket net.Conn) (p pendingConn) {
	if remote, ok := socket.RemoteAddr().(*net.TCPAddr); ok {
		ip := remote.AddrPort().Addr().Unmap()
		const hostPrefixBits = 64
		p.group.source = netip.PrefixFrom(ip, min(hostPrefixBits, ip.BitLen())).Masked()
	}
	if local, ok := socket.LocalAddr().(*net.TCPAddr); ok {
		p.port = local.Port
	}
	if tcp, ok := socket.(*net.TCPConn); ok {
		p.connected = connectedAt(tcp)
		p.stage = silent
		if control(tcp, peek) > 0 {
			p.stage = unread
		}
	}
	return p
}

func newPendingSet(slots int) *pendingSet {
	s := &pendingSet{slots: slots, spare: max(1, slots/8), inGroup: make(map[group]int), onPort: make(map[int]int)}
	s.changed.L = &s.mu
	return s
}

// enter waits for a slot for c.
func (s *pendingSet) enter(c *Conn, p pendingConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.conns) >= s.slots-s.spare && s.onPort[p.port] >= fewPending {
		switch victim, left := s.nextVictim(p); {
		case left > 0:
			s.waitAtMost(left)
		case s.leaving >= s.spare:
			s.changed.Wait()
		default:
			s.evict(victim)
		}
	}
	p.state = present
	p.arrived = time.Now()
	c.pending = p
	s.conns = append(s.conns, c)
	s.count(p, +1)
}

// hear records that the node has read from c. If token is not empty, c has shown that token, and
// now waits for a connection slot.
func (s *pendingSet) hear(c *Conn, token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.pending.state != present {
		return
	}
	s.count(c.pending, -1)
	c.pending.stage = heard
	if token != "" {
		c.pending.stage = queued
		c.pending.group = group{token: token}
	}
	s.count(c.pending, +1)
	s.changed.Broadcast()
}

// An outcome says whether a connection leaves the pending set because it has been admitted.
type outcome bool

const (
	admitted   outcome = true
	unadmitted outcome = false
)

// leave frees the slot of c, if it has one.
func (s *pendingSet) leave(c *Conn, why outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch c.pending.state {
	case absent:
		return
	case evicted:
		s.leaving--
	case present:
		s.remove(c)
		if why == unadmitted && c.pending.stage != queued && time.Since(c.pending.arrived) >= wasteTime {
			s.waste()
		}
	}
	c.pending.state = absent
	s.changed.Broadcast()
}

// ratio returns the fraction of the slots that are taken.
func (s *pendingSet) ratio() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return float64(len(s.conns)+s.leaving) / float64(s.slots)
}

// The methods below require s.mu.

// nextVictim returns the connection that is the next to make room in a full pending set, and how
// long the newcomer has to wait for that. A change in the pending set may end the wait earlier.
func (s *pendingSet) nextVictim(newcomer pendingConn) (*Conn, time.Duration) {
	overdue, left := s.nextOverdue()
	// If many connections are unread, the ports accept faster than the node shakes hands, and
	// evicting early would only make that worse.
	if left <= 0 || s.isCrowded(unread) {
		return overdue, left
	}

	flood := len(s.wasted) > s.slots/2 && time.Since(s.wasted[0]) < floodTime
	overrun := time.Since(s.lastRefusal) < floodTime // a token opens more connections than it has slots
	var victim *Conn
	switch {
	case (flood || overrun) && s.isCrowded(queued):
		victim = s.pick(group.hasToken)
	case flood:
		victim = s.pick(group.isUnauthenticated)
	}
	if victim == nil {
		return overdue, left
	}
	if at := victim.pending.stage; at == silent || (at == queued && flood) {
		return victim, 0
	}

	// The victim is evicted once these two times add up to floodPatience. Both of them grow during
	// the wait, so the wait is half of what is missing.
	pendingFor := time.Since(victim.pending.arrived)
	inKernel := min(time.Since(newcomer.connected), floodPatience)
	return victim, (floodPatience - pendingFor - inKernel) / 2
}

func (s *pendingSet) isCrowded(at stage) bool { return s.atStage[at] > s.spare }

// nextOverdue returns the connection whose time in the pending set runs out first, and the time
// until then.
func (s *pendingSet) nextOverdue() (*Conn, time.Duration) {
	oldest := s.conns[0]
	left := patience - time.Since(oldest.pending.arrived)
	if i := slices.IndexFunc(s.conns, func(c *Conn) bool { return c.pending.stage == silent }); i >= 0 {
		if sooner := silentPatience - time.Since(s.conns[i].pending.arrived); sooner < left {
			return s.conns[i], sooner
		}
	}
	return oldest, left
}

// pick returns the oldest connection of the largest eligible group, or nil. If there are many
// silent connections, it prefers one of those. All groups of up to fewPending count as equally
// large, and a port with fewer connections than that loses none.
func (s *pendingSet) pick(eligible func(group) bool) (oldest *Conn) {
	evictable := func(p pendingConn) bool { return eligible(p.group) && s.onPort[p.port] >= fewPending }
	largest := 0
	for _, c := range s.conns {
		if evictable(c.pending) {
			largest = max(largest, s.inGroup[c.pending.group])
		}
	}
	for _, c := range s.conns {
		p := c.pending
		inLargestGroup := max(s.inGroup[p.group], fewPending) >= largest
		if !evictable(p) || !inLargestGroup {
			continue
		}
		if p.stage == silent || !s.isCrowded(silent) {
			return c
		}
		oldest = cmp.Or(oldest, c)
	}
	return oldest
}

// evict closes an unauthenticated connection. For a connection with a token, it makes Conn.Admit
// fail instead, so that the client learns that nothing was applied.
func (s *pendingSet) evict(c *Conn) {
	s.remove(c)
	s.leaving++
	c.pending.state = evicted
	if token := c.pending.group.token; token != "" {
		s.lastRefusal = time.Now()
		c.budget.report.add(token, Refused, c)
		c.cancel(nil)
		return
	}
	s.waste()
	c.shed(Unauthenticated, Evicted)
}

// waitAtMost waits for a change, or for d.
func (s *pendingSet) waitAtMost(d time.Duration) {
	timer := time.AfterFunc(d, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.changed.Broadcast()
	})
	defer timer.Stop()
	s.changed.Wait()
}

// waste records that a slot was wasted; see wasteTime.
func (s *pendingSet) waste() {
	if len(s.wasted) > s.slots/2 {
		s.wasted = s.wasted[1:]
	}
	s.wasted = append(s.wasted, time.Now())
}

func (s *pendingSet) remove(c *Conn) {
	i := slices.Index(s.conns, c)
	s.conns = slices.Delete(s.conns, i, i+1)
	s.count(c.pending, -1)
}

func (s *pendingSet) count(p pendingConn, change int) {
	s.atStage[p.stage] += change
	s.onPort[p.port] += change
	s.inGroup[p.group] += change
	if s.inGroup[p.group] == 0 {
		delete(s.inGroup, p.group)
	}
}
