package budget

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

const clientPort, monitorPort = 1, 2

// burst is a number of connections that exceeds all slots of a world.
const burst = 5000

// A connFrom is a connection from the address ip to a port of the node.
type connFrom struct {
	net.Conn
	ip   string
	port int
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }
func (c connFrom) LocalAddr() net.Addr  { return &net.TCPAddr{Port: c.port} }

// arrive adds a connection that has been in the kernel's queue for delay, and is released when it
// is evicted.
func (w world) arrive(ip string, port int, s stage, delay time.Duration) *Conn {
	c := w.Track(w.t.Context(), ip)
	g := newPendingConn(connFrom{ip: ip, port: port})
	g.stage = s
	g.connected = time.Now().Add(-delay)
	w.pending.enter(c, g)
	context.AfterFunc(c.Context(), c.Release)
	return c
}

func (w world) maxPending() int { return w.pending.slots - w.pending.spare }

// flood makes n unauthenticated connections arrive at the client port from a long queue.
func (w world) flood(n int, source func(i int) string, s stage) {
	for i := range n {
		w.arrive(source(i), clientPort, s, time.Minute)
	}
}

// from and scattered are sources of a flood: one address, and a new one for each connection.
func from(ip string) func(int) string { return func(int) string { return ip } }

func scattered(i int) string { return fmt.Sprintf("10.1.%d.%d", i/256, i%256) }

func (w world) wantEvictions(want uint64) {
	w.t.Helper()
	if got := w.Stats().Shed[Cause{Token: Unauthenticated, Reason: Evicted}]; got != want {
		w.t.Errorf("%d unauthenticated connections were evicted, want %d", got, want)
	}
}

func TestBurstOfSlowHandshakesWaits(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		for range burst {
			c := w.arrive("10.0.0.1", clientPort, heard, 0)
			time.AfterFunc(patience-time.Millisecond, func() {
				if err := begin(c, "a", 0); err != nil {
					t.Error(err)
				}
				c.Release()
			})
		}
		<-time.After(patience)
		w.wantEvictions(0)
		if w.log.Len() > 0 {
			t.Errorf("the log names a busy client: %v", w.log.All())
		}
	})
}

func TestPeersDoNotLookLikeAFlood(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		for range burst {
			time.AfterFunc(time.Second, w.arrive("10.0.0.1", clientPort, heard, time.Minute).ReleasePeer)
		}
		w.wantEvictions(0)
	})
}

func TestFullPendingSetLosesPatience(t *testing.T) {
	for s, want := range map[stage]time.Duration{heard: patience, silent: silentPatience} {
		inWorld(t, func(t *testing.T, w world) {
			start := time.Now()
			w.flood(w.maxPending(), from("10.0.0.1"), s)
			w.arrive("10.0.0.1", monitorPort, heard, 0).Release()
			if time.Since(start) != 0 {
				t.Error("a probe had to wait")
			}
			w.flood(10*w.maxPending(), from("10.0.0.1"), s)
			if got := time.Since(start); got != want {
				t.Errorf("the flood closed the port for %v, want %v", got, want)
			}
		})
	}
}

func TestPendingSetWaitsAgainAfterAFlood(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		w.flood(3*w.maxPending(), from("10.0.0.1"), heard)
		synctest.Wait()
		for len(w.pending.conns) > 0 {
			w.pending.conns[0].Release()
		}
		<-time.After(floodTime)
		start := time.Now()
		w.flood(w.maxPending()+1, from("10.0.0.2"), heard)
		if got := time.Since(start); got != patience {
			t.Errorf("a connection was evicted after %v, want %v", got, patience)
		}
	})
}

// A client begins a handshake in the middle of a flood. It must keep its slot for as long as the
// pending set can tell it from the flood, and otherwise until it has become the oldest connection.
func TestFloodDisconnSlotsItself(t *testing.T) {
	const client = "10.0.0.1"
	for _, tt := range []struct {
		name   string
		source func(i int) string
		stage  stage
		port   int     // of the client
		fills  float64 // how many times the later newcomers could fill the pending set
	}{
		{"another address", from("10.0.0.2"), heard, clientPort, 10},
		{"one IPv6 network", func(i int) string { return fmt.Sprintf("2001:db8::%x", i) }, heard, clientPort, 10},
		{"silent, same address", from(client), silent, clientPort, 10},
		{"same address, another port", from(client), heard, monitorPort, 10},
		{"same address", from(client), heard, clientPort, 0.99},
		{"many addresses", scattered, heard, clientPort, 0.99},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w world) {
				w.flood(2*w.maxPending(), tt.source, tt.stage)
				c := w.arrive(client, tt.port, heard, time.Minute)
				w.flood(int(tt.fills*float64(w.maxPending())), tt.source, tt.stage)
				if c.Context().Err() != nil {
					t.Error("the client was evicted")
				}
				if got := w.Stats().Used[Unauthenticated]; got > 1 {
					t.Errorf("%.2f of the slots are taken", got)
				}
			})
		})
	}
}

// The largest group is on quiet ports, where it is left alone. That must not protect the flood.
func TestQuietPortsDoNotHideAFlood(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		w.flood(2*w.maxPending(), scattered, heard)
		for range fewPending - 1 {
			w.arrive("10.0.0.2", monitorPort, heard, 0)
			w.arrive("10.0.0.2", monitorPort+1, heard, 0)
		}
		start := time.Now()
		w.flood(1, from("10.0.0.1"), heard)
		if got := time.Since(start); got != 0 {
			t.Errorf("the flood closed the port for %v", got)
		}
	})
}

func TestFloodLeavesTimeForAHandshake(t *testing.T) {
	for delay, want := range map[time.Duration]time.Duration{0: floodPatience / 2, floodPatience: 0} {
		inWorld(t, func(t *testing.T, w world) {
			w.flood(2*w.maxPending(), from("10.0.0.1"), heard)
			start := time.Now()
			w.arrive("10.0.0.1", clientPort, heard, delay)
			if got := time.Since(start); got != want {
				t.Errorf("after %v in the kernel's queue, a newcomer waits %v, want %v", delay, got, want)
			}
		})
	}
}

func TestPortDoesNotOutrunTheHandshakes(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		w.flood(2*w.maxPending(), from("10.0.0.1"), heard)
		w.flood(w.pending.spare, from("10.0.0.1"), unread)
		time.AfterFunc(time.Second, w.arrive("10.0.0.1", clientPort, unread, time.Minute).MarkRead)
		start := time.Now()
		w.flood(1, from("10.0.0.1"), unread)
		if got := time.Since(start); got != time.Second {
			t.Errorf("a newcomer waits %v, want the second until the node has read from a connection", got)
		}
	})
}

// The excess connections of a token are refused with a response instead of being reset. They do not
// push out a connection that is still in its handshake.
func TestTokenCannotFillThePendingSet(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		var handshake *Conn
		start := time.Now()
		for i := range burst {
			c := w.arrive("10.0.0.1", clientPort, heard, time.Minute)
			if i == burst*4/5 { // by now the token has all the connection slots that it can get
				handshake = c
				continue
			}
			go c.Admit(c.Context(), "greedy") //nolint:errcheck // the report counts the errors
			synctest.Wait()
			if errors.Is(context.Cause(c.Context()), ErrExhausted) {
				t.Fatal("a connection was reset")
			}
		}
		if err := begin(handshake, "modest", 0); err != nil || time.Since(start) != patience {
			t.Errorf("another token gets %v after %v, want a call after %v", err, time.Since(start), patience)
		}
		w.wantEvictions(0)
		if w.Stats().Shed[Cause{Token: "greedy", Reason: Refused}] == 0 {
			t.Error("no refusal was counted")
		}
	})
}

// After a token's connections have been refused because none got a connection slot, its later
// connections must still get time to find one. Otherwise each refusal would cause the next.
func TestRefusalsEndWithTheStall(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		queue := func(delay time.Duration) {
			c := w.arrive("10.0.0.1", clientPort, heard, delay)
			go c.Admit(c.Context(), "busy") //nolint:errcheck // the report counts the errors
			synctest.Wait()
		}
		for range burst {
			queue(time.Minute)
		}
		start := time.Now()
		queue(0)
		if got := time.Since(start); got != floodPatience/2 {
			t.Errorf("with the kernel's queue empty, a connection is turned away after %v, want %v", got, floodPatience/2)
		}
	})
}
