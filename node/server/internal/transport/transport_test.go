package transport_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node/server/internal/transport"
)

func TestThreeNodes(t *testing.T) {
	a := open(t, config("a"))
	b := open(t, config("b", a.Addr()))
	c := open(t, config("c", a.Addr()))
	a.awaitUp(t, "b", "c")
	b.awaitUp(t, "a", "c")
	c.awaitUp(t, "a", "b")

	want := []transport.Member{
		{ID: "b", Name: "name-b", Region: "here", Addr: b.Addr(), API: "127.0.0.1:80", Connected: true},
		{ID: "c", Name: "name-c", Region: "here", Addr: c.Addr(), API: "127.0.0.1:80", Connected: true},
	}
	if got := a.Members(); !slices.Equal(got, want) {
		t.Errorf("Members() = %+v, want %+v", got, want)
	}
	a.await(t, "PeerUp to say that b is here", func() bool { return a.regions["b"] == "here" })

	m := pull(0)
	a.Send([]gossip.Envelope{{To: "b", Message: m}, {To: "c", Message: m}, {To: "nobody", Message: m}})
	wantOrder(t, b.awaitMessages(t, "a", 1))
	wantOrder(t, c.awaitMessages(t, "a", 1))
	if got := a.Stats().Undelivered.Load(); got != 1 {
		t.Errorf("%d undelivered, want 1, to an unknown node", got)
	}
}

func TestAllKindsArrive(t *testing.T) {
	a, b := pair(t, noChange)
	a.send("b", logBatch(100), &gossip.Status{Hash: 7}, pull(2))
	got := b.awaitMessages(t, "a", 3)
	batch, ok := got[0].(*gossip.LogBatch)
	if !ok || len(batch.Entries) != 1 {
		t.Fatalf("message 0 is %+v, want the log batch", got[0])
	}
	if size := len(batch.Entries[0].Value); size != 100 {
		t.Errorf("the value in the batch has %d bytes, want 100", size)
	}
	if s, ok := got[1].(*gossip.Status); !ok || s.Hash != 7 {
		t.Errorf("message 1 is %+v, want the status", got[1])
	}
	if p, ok := got[2].(*gossip.Pull); !ok || p.From[0].Seq != 2 {
		t.Errorf("message 2 is %+v, want the pull", got[2])
	}
	// The receiver may get the message before the sender has updated its counters.
	if !eventually(func() bool { return a.Stats().BytesOut.Load() > 0 }) {
		t.Fatal("no bytes are counted as sent")
	}
	if out, in := a.Stats().BytesOut.Load(), b.Stats().BytesIn.Load(); in < out {
		t.Errorf("%d bytes went out and %d came in", out, in)
	}
}

func TestUnencodableMessageIsDropped(t *testing.T) {
	a, b := pair(t, noChange)
	a.send("b", &gossip.Mark{Patience: -1}, pull(0))
	wantOrder(t, b.awaitMessages(t, "a", 1))
	if got := a.Stats().Undelivered.Load(); got != 1 {
		t.Errorf("%d undelivered, want 1", got)
	}
}

// A blocked inbox blocks the sender and loses nothing.
func TestBackPressure(t *testing.T) {
	a := open(t, config("a"))
	cfg := config("b", a.Addr())
	in := newInbox()
	in.gate = make(chan struct{})
	tr, err := transport.Open(cfg, in)
	if err != nil {
		t.Fatal(err)
	}
	defer tr.Close()
	a.awaitUp(t, "b")
	const n = 1000
	for i := range n {
		a.send("b", pull(i))
	}
	close(in.gate)
	wantOrder(t, in.awaitMessages(t, "a", n))
}

func TestRestartOnSamePort(t *testing.T) {
	a, b := pair(t, noChange)
	addr := b.Addr()
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	a.await(t, "b to be down", func() bool { return a.downs == 1 })
	cfg := config("b")
	cfg.Bind = addr
	b = open(t, cfg)
	a.await(t, "b to be up again", func() bool { return a.ups == 2 })
	b.awaitUp(t, "a") // b has no seed: a dials it
	a.send("b", pull(0))
	wantOrder(t, b.awaitMessages(t, "a", 1))
}

func TestLeave(t *testing.T) {
	// Messages are still in flight when memberlist has left.
	a, b, _ := delayedPair(t, 600*time.Millisecond, noChange)
	const n = 100
	for i := range n {
		a.send("b", pull(i))
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := a.Leave(ctx); err != nil {
		t.Fatalf("Leave: %v", err)
	}
	wantOrder(t, b.awaitMessages(t, "a", n))
	b.await(t, "a to be down", func() bool { return !b.up["a"] })
	awaitMembers(t, b, 0)
	if err := a.Leave(ctx); err == nil {
		t.Error("Leave after Leave succeeded")
	}
	if err := a.Close(); err != nil {
		t.Errorf("Close after Leave: %v", err)
	}
}

// Nodes that leave together soon have no peers left to inform. That is not an error, and none of
// them waits for its context to expire.
func TestLeaveTogether(t *testing.T) {
	a, b := pair(t, noChange)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	left := make(chan error)
	for _, n := range []*node{a, b} {
		go func() { left <- n.Leave(ctx) }()
	}
	for range 2 {
		if err := <-left; err != nil {
			t.Errorf("Leave: %v", err)
		}
	}
	if err := ctx.Err(); err != nil {
		t.Errorf("left too late: %v", err)
	}
}

// If Leave cannot finish, it returns when its context is done.
func TestLeaveWhileCut(t *testing.T) {
	a, _, network := delayedPair(t, 2*time.Millisecond, noChange)
	cut(network, "east", "west")
	a.send("b", pull(0))
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := a.Leave(ctx); err == nil {
		t.Error("Leave sent messages through a partition")
	}
}

func TestCloseEndsAllWork(t *testing.T) {
	// Disable the timeouts that could end the wait.
	a, b, network := delayedPair(t, 2*time.Millisecond, func(cfg *transport.Config) {
		cfg.DialTimeout = time.Hour
		cfg.IdleTimeout = time.Hour
	})
	var conns []net.Conn
	// Connections that stall before their first byte, in the magic, inside memberlist, and before
	// their hello.
	for _, opening := range []string{"", magic[:1], stateExchange[:1], magic} {
		conn := dial(t, a.Addr())
		defer conn.Close()
		if _, err := conn.Write([]byte(opening)); err != nil {
			t.Fatal(err)
		}
		conns = append(conns, conn)
	}
	cut(network, "east", "west")
	a.send("b", pull(0))
	for _, n := range []*node{a, b} {
		if err := n.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}
		if err := n.Close(); err != nil {
			t.Errorf("Close again: %v", err)
		}
	}
	for _, conn := range conns {
		if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error("a connection stays open")
		}
	}
	if !eventually(func() bool { return len(transportGoroutines()) == 0 }) { // those of memberlist end on their own
		t.Fatalf("after Close these goroutines still run:\n%s", strings.Join(transportGoroutines(), "\n\n"))
	}
}

// transportGoroutines returns the stacks of the goroutines of all transports and their memberlists.
func transportGoroutines() (stacks []string) {
	all := make([]byte, 1<<20)
	all = all[:runtime.Stack(all, true)]
	for stack := range strings.SplitSeq(string(all), "\n\n") {
		if strings.Contains(stack, "hearsay/node/server/internal/transport.") || strings.Contains(stack, "hashicorp/memberlist.") {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}

func TestOpenRefuses(t *testing.T) {
	tests := []struct {
		name   string
		change func(*transport.Config)
		want   string // part of the error
	}{
		{"long metadata", func(c *transport.Config) { c.API = strings.Repeat("x", 512) }, "the maximum is 512: shorten"},
		{"bad bind", func(c *transport.Config) { c.Bind = "127.0.0.1" }, `bind "127.0.0.1"`},
		{"bad advertise", func(c *transport.Config) { c.Advertise = "0.0.0.0:1" }, `advertise "0.0.0.0:1"`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			cfg := config("a")
			tt.change(&cfg)
			tr, err := transport.Open(cfg, newInbox())
			if err == nil {
				tr.Close()
				t.Fatalf("Open succeeded, want an error with %q", tt.want)
			}
			if !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Open: %v, want an error with %q", err, tt.want)
			}
		})
	}
}

func TestAdvertise(t *testing.T) {
	cfg := config("a")
	cfg.Advertise = "127.0.0.2:0"
	host, port, err := net.SplitHostPort(open(t, cfg).Addr())
	if err != nil {
		t.Fatal(err)
	}
	if host != "127.0.0.2" || port == "0" {
		t.Errorf("Addr() = %s:%s, want 127.0.0.2 and the bound port", host, port)
	}
}

// A member above MaxPeers is ignored and logged.
func TestMemberBound(t *testing.T) {
	log, logs := observed()
	cfg := config("a")
	cfg.MaxPeers = 1
	cfg.Log = log
	a := open(t, cfg)
	b := open(t, config("b", a.Addr()))
	a.awaitUp(t, "b")
	c := open(t, config("c", b.Addr()))
	c.awaitUp(t, "b")
	awaitLine(t, logs, "ignored a member")
	if got := a.Members(); len(got) != 1 || got[0].ID != "b" {
		t.Errorf("Members() = %+v, want b", got)
	}
}

func TestPortInUse(t *testing.T) {
	a := open(t, config("a"))
	cfg := config("b")
	cfg.Bind = a.Addr()
	if tr, err := transport.Open(cfg, newInbox()); err == nil {
		tr.Close()
		t.Error("two nodes bound one port")
	}
}
