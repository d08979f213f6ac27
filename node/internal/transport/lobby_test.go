package transport

import (
	"fmt"
	"net"
	"testing"
)

type connFrom struct {
	net.Conn
	ip string
}

func (c *connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }

// A peer opens three connections into a full lobby. They must outlast the given
// number of further connections.
func TestLobbyEviction(t *testing.T) {
	const peer = "10.0.0.1"
	for _, tt := range []struct {
		name        string
		source      func(i int) string
		floodGreets bool
		peerGreets  bool
		outlasts    int
	}{
		{"another address", func(int) string { return "10.0.0.2" }, true, true, 10 * maxGuests},
		{"one IPv6 network", func(i int) string { return fmt.Sprintf("2001:db8::%x", i) }, true, true, 10 * maxGuests},
		{"silent, same address", func(int) string { return peer }, false, true, 10 * maxGuests},
		{"stalled handshakes, same address, before the ClientHello", func(int) string { return peer }, true, false, 10 * maxGuests},
		{"stalled handshakes, same address", func(int) string { return peer }, true, true, maxGuests - 3},
		{"many addresses", func(i int) string { return fmt.Sprintf("10.1.%d.%d", i/256, i%256) }, true, true, maxGuests - 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var l lobby
			var all []*guest
			enter := func(ip string, greets bool) *guest {
				g, _ := l.enter(&connFrom{ip: ip})
				if greets {
					l.greet(g)
				}
				all = append(all, g)
				return g
			}
			for i := range maxGuests {
				enter(tt.source(i), tt.floodGreets)
			}
			peers := []*guest{enter(peer, tt.peerGreets), enter(peer, tt.peerGreets), enter(peer, tt.peerGreets)}
			for i := range tt.outlasts {
				enter(tt.source(maxGuests+i), tt.floodGreets)
			}
			for i, g := range peers {
				if g.party == nil {
					t.Errorf("connection %d of the peer was evicted", i)
				}
			}
			if len(l.guests) != maxGuests {
				t.Errorf("%d guests, want %d", len(l.guests), maxGuests)
			}
			for _, g := range all {
				l.leave(g)
				l.greet(g)
			}
			if len(l.guests)+len(l.parties) > 0 {
				t.Errorf("%d guests and %d parties remain", len(l.guests), len(l.parties))
			}
		})
	}
}
