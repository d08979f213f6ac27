package budget

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// smallParty is the number of connections that one peer or browser may be opening
// at the same time. Parties of up to this size are treated alike.
const smallParty = 8

// silentWeight is how many other guests a silent one counts as. A real client is
// hardly ever silent (see DeferAccept), but needs a round trip for its handshake.
const silentWeight = 4

// A stage says how far a guest has come.
type stage int

const (
	silent  stage = iota // it had sent nothing when it was accepted
	begun                // it had sent something, which the node may not have read yet
	greeted              // a complete ClientHello has arrived
)

// A lobby holds the connections of strangers. Anyone can fill it, so a new
// connection is never turned away. It evicts the oldest connection of the largest
// party instead, which makes a flood displace mainly itself.
type lobby struct {
	// seats has an element for each guest, and for each evicted connection that
	// has not been released yet. There are a few more seats than guests, so that a
	// busy node need not close connections one at a time.
	seats     chan struct{}
	maxGuests int

	mu      sync.Mutex
	guests  []*Conn // oldest first
	parties map[partyKey]*party
}

// A party counts the guests that have the same source and port, and have come
// equally far. The last condition protects a handshake that is waiting for a
// round trip, even if a flood comes through the same NAT.
type party struct {
	key  partyKey
	size int
}

func (p *party) weight() int {
	switch {
	case p.size <= smallParty:
		return smallParty
	case p.key.stage != silent:
		return p.size
	}
	return p.size * silentWeight
}

type partyKey struct {
	source netip.Prefix // an IPv4 address, or the /64 network that one IPv6 host may own
	port   int          // of this node
	stage  stage
}

func partyOf(socket net.Conn) (key partyKey) {
	if remote, ok := socket.RemoteAddr().(*net.TCPAddr); ok {
		ip := remote.AddrPort().Addr().Unmap()
		key.source = netip.PrefixFrom(ip, min(64, ip.BitLen())).Masked()
	}
	if local, ok := socket.LocalAddr().(*net.TCPAddr); ok {
		key.port = local.Port
	}
	if tcp, ok := socket.(*net.TCPConn); ok && control(tcp, peek) > 0 {
		key.stage = begun
	}
	return key
}

func newLobby(seats int) *lobby {
	return &lobby{seats: make(chan struct{}, seats), maxGuests: seats - seats/16, parties: make(map[partyKey]*party)}
}

// enter adds c. If the lobby was full, the caller must close evicted.
func (l *lobby) enter(c *Conn, key partyKey) (evicted *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.guests) == l.maxGuests {
		evicted = l.victim()
		l.remove(evicted)
	}
	l.add(c, key)
	return evicted
}

// victim returns the oldest guest of the largest party. Unless that party is silent,
// it may be a burst of real clients, so a stalled guest from the same source goes first.
func (l *lobby) victim() *Conn {
	victim := slices.MaxFunc(l.guests, func(a, b *Conn) int { return a.party.weight() - b.party.weight() }) // the first of equals
	key := victim.party.key
	oldest := slices.IndexFunc(l.guests, func(c *Conn) bool { return c.party.key.source == key.source && c.party.size > smallParty })
	if key.stage != silent && oldest >= 0 && time.Since(l.guests[oldest].opened) >= stalled {
		return l.guests[oldest]
	}
	return victim
}

func (l *lobby) takeSeat(c *Conn) {
	l.seats <- struct{}{}
	c.inLobby.Store(true)
}

func (l *lobby) greet(c *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.party != nil && c.party.key.stage != greeted {
		key := c.party.key
		key.stage = greeted
		l.remove(c)
		l.add(c, key)
	}
}

// leave frees the seat of c, if it has one.
func (l *lobby) leave(c *Conn) {
	if !c.inLobby.Swap(false) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.party != nil {
		l.remove(c)
	}
	<-l.seats
}

func (l *lobby) add(c *Conn, key partyKey) {
	if l.parties[key] == nil {
		l.parties[key] = &party{key: key}
	}
	c.party = l.parties[key]
	c.party.size++
	l.guests = append(l.guests, c)
}

func (l *lobby) remove(c *Conn) {
	i := slices.Index(l.guests, c)
	l.guests = slices.Delete(l.guests, i, i+1)
	c.party.size--
	if c.party.size == 0 {
		delete(l.parties, c.party.key)
	}
	c.party = nil
}
