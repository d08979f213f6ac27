package transport

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
)

// maxGuests is the capacity of the lobby.
const maxGuests = 512

// A lobby holds the inbound connections that have not yet authenticated and
// named their protocol. Anyone can fill it, so a new connection is never turned
// away. It evicts another one instead, which is chosen so that a flood displaces
// mostly itself:
//
//  1. from the source that has the most connections in the lobby,
//  2. among those, one that has not even begun a TLS handshake,
//  3. among those, the oldest.
//
// The zero value is an empty lobby.
type lobby struct {
	mu      sync.Mutex
	guests  []*guest // oldest first
	sources map[netip.Prefix]*source
}

type guest struct {
	conn    net.Conn
	from    *source
	greeted atomic.Bool // it has sent a complete ClientHello
}

// A source is an IPv4 address, or the /64 network that one IPv6 host may own.
type source struct {
	prefix netip.Prefix
	guests int
}

// enter adds conn. If the lobby was full, the caller must close evicted.
func (l *lobby) enter(conn net.Conn) (g *guest, evicted net.Conn) {
	ip := conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
	prefix := netip.PrefixFrom(ip, min(64, ip.BitLen())).Masked()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.guests) == maxGuests {
		victim := slices.MaxFunc(l.guests, func(a, b *guest) int { return a.rank() - b.rank() }) // the first of equals
		evicted = victim.conn
		l.remove(victim)
	}
	if l.sources == nil {
		l.sources = make(map[netip.Prefix]*source)
	}
	if l.sources[prefix] == nil {
		l.sources[prefix] = &source{prefix: prefix}
	}
	g = &guest{conn: conn, from: l.sources[prefix]}
	g.from.guests++
	l.guests = append(l.guests, g)
	return g, evicted
}

// rank is highest for the guest to evict.
func (g *guest) rank() int {
	if g.greeted.Load() {
		return 2 * g.from.guests
	}
	return 2*g.from.guests + 1
}

// leave removes g, unless it has been evicted.
func (l *lobby) leave(g *guest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.remove(g)
}

func (l *lobby) remove(g *guest) {
	i := slices.Index(l.guests, g)
	if i < 0 {
		return
	}
	l.guests = slices.Delete(l.guests, i, i+1)
	if g.from.guests--; g.from.guests == 0 {
		delete(l.sources, g.from.prefix)
	}
}
