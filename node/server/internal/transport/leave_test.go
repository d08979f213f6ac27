package transport_test

import (
	"context"
	"net"
	"testing"
	"time"
)

// A node sends statuses until it has left. If they are more frequent than the delay of a link, its
// queue is never empty.
func TestLeaveWhileSending(t *testing.T) {
	a, b, _ := delayedPair(t, 600*time.Millisecond, noChange)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	a.send("b", pull(0))
	left := make(chan error)
	go func() { left <- a.Leave(ctx) }()

	tick := time.Tick(10 * time.Millisecond)
	for i := 1; ; i++ {
		select {
		case <-tick:
			a.send("b", pull(i))
		case err := <-left:
			if err != nil {
				t.Fatalf("Leave: %v", err)
			}
			wantOrder(t, b.awaitMessages(t, "a", 1))
			return
		}
	}
}

// A node that left may return at once, with its id and address.
func TestLeftNodeReturns(t *testing.T) {
	a, b := pair(t, noChange)
	c := open(t, config("c", a.Addr()))
	c.awaitUp(t, "a", "b")
	cfg := config("b", a.Addr())
	cfg.Bind = b.Addr()
	for start := range uint64(3) {
		// Each start has its own boot, which is how a peer tells that its stream still leads to the
		// earlier process.
		cfg.BootHistory = cfg.BootHistory.Next(start + 1)
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		if err := b.Leave(ctx); err != nil {
			t.Fatal(err)
		}
		cancel()
		awaitMembers(t, a, 1)
		awaitMembers(t, c, 1)
		b = open(t, cfg)
		b.awaitUp(t, "a", "c")
		for _, n := range []*node{a, c} {
			awaitAt(t, n, "b", b.Addr())
			n.send("b", pull(0))
			b.awaitMessages(t, n.id, 1)
		}
	}
}

// The address of a dead node is redialed, but that of a node that left is not.
func TestLeftNodeIsNotDialed(t *testing.T) {
	cfg := config("a")
	cfg.ReconnectInterval = 50 * time.Millisecond
	cfg.ProbeInterval = 100 * time.Millisecond
	cfg.ProbeTimeout = 50 * time.Millisecond
	a := open(t, cfg)
	left := open(t, config("b", a.Addr()))
	died := open(t, config("c", a.Addr()))
	for _, n := range []*node{left, died} {
		a.awaitUp(t, n.id)
		n.awaitUp(t, "a")
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := left.Leave(ctx); err != nil {
		t.Fatal(err)
	}
	if err := died.Close(); err != nil {
		t.Fatal(err)
	}
	a.await(t, "both streams to break", func() bool { return len(a.up) == 0 })
	awaitMembers(t, a, 0)
	watchDials := func(addr string) chan struct{} {
		l, err := net.Listen("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		dials := make(chan struct{}, 1000)
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				conn.Close()
				dials <- struct{}{}
			}
		}()
		return dials
	}
	dialsToLeft := watchDials(left.Addr())
	dialsToDead := watchDials(died.Addr())
	for range 3 { // each round tries all missing addresses
		select {
		case <-dialsToDead:
		case <-time.After(patience):
			t.Fatal("no node tries the dead one")
		}
	}
	if n := len(dialsToLeft); n > 0 {
		t.Errorf("the node that left was tried %d times", n)
	}
}
