package budget

import (
	"fmt"
	"net"
	"testing"
	"time"
)

type connFrom struct {
	net.Conn
	ip string
}

func (c *connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }

func (c *connFrom) LocalAddr() net.Addr { return &net.TCPAddr{} }

// A peer opens three connections into a full lobby. They must outlast the given
// number of further connections.
func TestLobbyEviction(t *testing.T) {
	const peer, maxGuests = "10.0.0.1", 480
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
			l := newLobby(512)
			var all []*Conn
			enter := func(ip string, greets bool) *Conn {
				g := new(Conn)
				if evicted := l.enter(g, partyOf(&connFrom{ip: ip})); evicted != nil {
					l.leave(evicted)
				}
				l.takeSeat(g)
				if greets {
					l.greet(g)
				}
				all = append(all, g)
				return g
			}
			for i := range maxGuests {
				enter(tt.source(i), tt.floodGreets)
			}
			peers := []*Conn{enter(peer, tt.peerGreets), enter(peer, tt.peerGreets), enter(peer, tt.peerGreets)}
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

func TestBurstDisplacesStalledGuests(t *testing.T) {
	l := newLobby(512)
	for i := range l.maxGuests {
		l.enter(&Conn{opened: time.Now().Add(-stalled)}, partyKey{port: i % 4, stage: greeted})
	}
	burst := time.Now()
	for i := range l.maxGuests - 4*smallParty {
		if l.enter(&Conn{opened: burst}, partyKey{stage: begun}).opened.Equal(burst) {
			t.Fatalf("connection %d of a burst evicts another one of it", i)
		}
	}
}
