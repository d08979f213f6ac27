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
	// patience is how long a guest may keep its seat while others wait for one. A busy
	// client takes seconds for a burst of handshakes, but not for its first byte.
	patience       = 5 * time.Second
	silentPatience = time.Second
	// floodPatience replaces patience during a flood. The time that the newcomer has spent in the
	// kernel's queue is subtracted from it, so a weak flood leaves a handshake up to a second, and a
	// strong one cannot block the queue.
	floodPatience = time.Second
	// A stranger has wasted its seat if it is evicted, or if it leaves without a place after
	// wasteTime. There is a flood if more than half of the seats have been wasted within floodTime.
	wasteTime = 100 * time.Millisecond
	floodTime = 10 * time.Second
	// fewGuests is the number of connections that a peer or a browser may be opening at a time.
	// A port may have that many guests even in a full lobby, so that a flood on the client
	// port delays neither probes nor peers.
	fewGuests = 8
)

// A lobby holds the connections that have no place yet, which are its guests. A guest is a
// stranger until it shows a token.
//
// While the lobby is full, the ports stop accepting, and newcomers wait in the kernel's queue.
// That queue is not fair, so a guest that has kept its seat for longer than patience is evicted.
//
// During a flood, guests are evicted sooner, and from the largest party, so that the flood's new
// connections push out its own older ones. Guests with a token are evicted first, because they can
// be told to retry, and then those that have sent nothing.
type lobby struct {
	seats int
	// spare is how many of the seats are for evicted connections that have not been
	// released yet, so that a busy node need not close them one at a time. It is also the number
	// of guests at one stage above which the lobby treats that stage as crowded.
	spare int

	mu         sync.Mutex
	changed    sync.Cond      // signals that a seat is free, or that a guest has become evictable
	guests     []*Conn        // oldest first
	leaving    int            // spare seats in use
	inParty    map[party]int  // the number of guests in each party
	onPort     map[int]int    // the number of guests on each port
	atStage    [numStages]int // the number of guests at each stage
	wasted     []time.Time    // when the last seats/2+1 seats were wasted, oldest first
	turnedAway time.Time      // when a guest with a token was last evicted
}

// A guest is the lobby's record of a connection.
type guest struct {
	state guestState
	stage stage
	party party
	port  int // of this node
	// connected is when it entered the kernel's queue, or zero if that is unknown.
	connected time.Time
	arrived   time.Time // in the lobby
}

type guestState int

const (
	absent guestState = iota
	seated
	evicted
)

// A stage says how far a guest has come.
type stage int

const (
	heard  stage = iota // the node has read its first bytes
	unread              // its first bytes had arrived when it was accepted, but have not been read
	silent              // no bytes had arrived, which is rare for a real client; see DeferAccept
	queued              // it has shown a token, and waits for a place
	numStages
)

// A party is the guests that have shown the same token, or the strangers from one source.
type party struct {
	token  string
	source netip.Prefix // an IPv4 address, or the /64 network that one IPv6 host may own
}

func (p party) hasToken() bool    { return p.token != "" }
func (p party) isStrangers() bool { return p.token == "" }

func newGuest(socket net.Conn) (g guest) {
	if remote, ok := socket.RemoteAddr().(*net.TCPAddr); ok {
		ip := remote.AddrPort().Addr().Unmap()
		const hostPrefixBits = 64
		g.party.source = netip.PrefixFrom(ip, min(hostPrefixBits, ip.BitLen())).Masked()
	}
	if local, ok := socket.LocalAddr().(*net.TCPAddr); ok {
		g.port = local.Port
	}
	if tcp, ok := socket.(*net.TCPConn); ok {
		g.connected = connectedAt(tcp)
		g.stage = silent
		if control(tcp, peek) > 0 {
			g.stage = unread
		}
	}
	return g
}

func newLobby(seats int) *lobby {
	l := &lobby{seats: seats, spare: max(1, seats/8), inParty: make(map[party]int), onPort: make(map[int]int)}
	l.changed.L = &l.mu
	return l
}

// enter waits for a seat for c.
func (l *lobby) enter(c *Conn, g guest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.guests) >= l.seats-l.spare && l.onPort[g.port] >= fewGuests {
		switch victim, left := l.nextVictim(g); {
		case left > 0:
			l.waitAtMost(left)
		case l.leaving >= l.spare:
			l.changed.Wait()
		default:
			l.evict(victim)
		}
	}
	g.state = seated
	g.arrived = time.Now()
	c.guest = g
	l.guests = append(l.guests, c)
	l.count(g, +1)
}

// hear records that the node has read from c. If token is not empty, c has shown that token, and
// now waits for a place.
func (l *lobby) hear(c *Conn, token string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.guest.state != seated {
		return
	}
	l.count(c.guest, -1)
	c.guest.stage = heard
	if token != "" {
		c.guest.stage = queued
		c.guest.party = party{token: token}
	}
	l.count(c.guest, +1)
	l.changed.Broadcast()
}

// An outcome says whether a guest leaves the lobby because it has been admitted.
type outcome bool

const (
	admitted   outcome = true
	unadmitted outcome = false
)

// leave frees the seat of c, if it has one.
func (l *lobby) leave(c *Conn, why outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch c.guest.state {
	case absent:
		return
	case evicted:
		l.leaving--
	case seated:
		l.remove(c)
		if why == unadmitted && c.guest.stage != queued && time.Since(c.guest.arrived) >= wasteTime {
			l.waste()
		}
	}
	c.guest.state = absent
	l.changed.Broadcast()
}

// ratio returns the fraction of the seats that are taken.
func (l *lobby) ratio() float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return float64(len(l.guests)+l.leaving) / float64(l.seats)
}

// The methods below require l.mu.

// nextVictim returns the guest that is the next to make room in a full lobby, and how long the
// newcomer has to wait for that. A change in the lobby may end the wait earlier.
func (l *lobby) nextVictim(newcomer guest) (*Conn, time.Duration) {
	overdue, left := l.nextOverdue()
	// If many guests are unread, the ports accept faster than the node shakes hands, and evicting
	// early would only make that worse.
	if left <= 0 || l.isCrowded(unread) {
		return overdue, left
	}

	flood := len(l.wasted) > l.seats/2 && time.Since(l.wasted[0]) < floodTime
	overrun := time.Since(l.turnedAway) < floodTime // a token opens more connections than it has places
	var victim *Conn
	switch {
	case (flood || overrun) && l.isCrowded(queued):
		victim = l.pick(party.hasToken)
	case flood:
		victim = l.pick(party.isStrangers)
	}
	if victim == nil {
		return overdue, left
	}
	if s := victim.guest.stage; s == silent || (s == queued && flood) {
		return victim, 0
	}

	// The victim is evicted once these two times add up to floodPatience. Both of them grow
	// during the wait, so the wait is half of what is missing.
	inLobby := time.Since(victim.guest.arrived)
	inKernel := min(time.Since(newcomer.connected), floodPatience)
	return victim, (floodPatience - inLobby - inKernel) / 2
}

func (l *lobby) isCrowded(s stage) bool { return l.atStage[s] > l.spare }

// nextOverdue returns the guest whose time in the lobby runs out first, and the time until then.
func (l *lobby) nextOverdue() (*Conn, time.Duration) {
	oldest := l.guests[0]
	left := patience - time.Since(oldest.guest.arrived)
	if i := slices.IndexFunc(l.guests, func(c *Conn) bool { return c.guest.stage == silent }); i >= 0 {
		if sooner := silentPatience - time.Since(l.guests[i].guest.arrived); sooner < left {
			return l.guests[i], sooner
		}
	}
	return oldest, left
}

// pick returns the oldest guest of the largest eligible party, or nil. If there are many silent
// guests, it prefers one of those. All parties of up to fewGuests count as equally large, and a
// port with fewer guests than that loses none.
func (l *lobby) pick(eligible func(party) bool) (oldest *Conn) {
	evictable := func(g guest) bool { return eligible(g.party) && l.onPort[g.port] >= fewGuests }
	largest := 0
	for _, c := range l.guests {
		if evictable(c.guest) {
			largest = max(largest, l.inParty[c.guest.party])
		}
	}
	for _, c := range l.guests {
		g := c.guest
		inLargestParty := max(l.inParty[g.party], fewGuests) >= largest
		if !evictable(g) || !inLargestParty {
			continue
		}
		if g.stage == silent || !l.isCrowded(silent) {
			return c
		}
		oldest = cmp.Or(oldest, c)
	}
	return oldest
}

// evict closes a stranger's connection. For a guest with a token, it makes Conn.Admit fail
// instead, so that the client learns that nothing was applied.
func (l *lobby) evict(c *Conn) {
	l.remove(c)
	l.leaving++
	c.guest.state = evicted
	if token := c.guest.party.token; token != "" {
		l.turnedAway = time.Now()
		c.budget.report.add(token, Refused, c)
		c.cancel(nil)
		return
	}
	l.waste()
	c.shed(Strangers, Evicted)
}

// waitAtMost waits for a change, or for d.
func (l *lobby) waitAtMost(d time.Duration) {
	timer := time.AfterFunc(d, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.changed.Broadcast()
	})
	defer timer.Stop()
	l.changed.Wait()
}

// waste records that a seat was wasted; see wasteTime.
func (l *lobby) waste() {
	if len(l.wasted) > l.seats/2 {
		l.wasted = l.wasted[1:]
	}
	l.wasted = append(l.wasted, time.Now())
}

func (l *lobby) remove(c *Conn) {
	i := slices.Index(l.guests, c)
	l.guests = slices.Delete(l.guests, i, i+1)
	l.count(c.guest, -1)
}

func (l *lobby) count(g guest, change int) {
	l.atStage[g.stage] += change
	l.onPort[g.port] += change
	l.inParty[g.party] += change
	if l.inParty[g.party] == 0 {
		delete(l.inParty, g.party)
	}
}
