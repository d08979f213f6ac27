package budget

import (
	"context"
	"net"
	"sync/atomic"
	"time"
)

// A Conn is the budget's record of one connection. Its owner calls Begin and End
// around each request that has a token, and finally Release.
type Conn struct {
	budget *Budget
	remote string
	socket net.Conn        // nil if another server has accepted the connection
	ctx    context.Context // done once the connection is shed or released
	cancel context.CancelCauseFunc
	opened time.Time
	// silentSince is the time after opened at which the node began to wait for the
	// client, or notWaiting.
	silentSince atomic.Int64
	inRequest   atomic.Bool
	inLobby     atomic.Bool // the connection has one of lobby.seats
	party       *party      // protected by lobby.mu

	// budget.mu protects these fields.
	account *account // nil for a stranger, and once gone
	request int64    // bytes charged for the current request
	buffer  int64    // bytes by which the kernel has enlarged the socket's buffers
	closing int64    // share of budget.closing
	gone    bool     // shed or released
}

const notWaiting = -1

type connKey struct{}

// Track returns a Conn for a connection that another server has accepted, and
// which therefore takes no seat in the lobby. To shed the connection, the budget
// only cancels the Conn's context, with the cause ErrExhausted.
func (b *Budget) Track(ctx context.Context, remote string) *Conn {
	c := &Conn{budget: b, remote: remote, opened: time.Now()}
	c.ctx, c.cancel = context.WithCancelCause(context.WithValue(ctx, connKey{}, c))
	return c
}

// Accept puts a new connection into the lobby. If that is full, Accept closes
// another stranger's connection, and may wait until its owner has released it.
func (b *Budget) Accept(socket net.Conn) *Conn {
	c := b.Track(context.Background(), socket.RemoteAddr().String())
	c.socket = socket
	if evicted := b.lobby.enter(c, partyOf(socket)); evicted != nil {
		b.mu.Lock()
		b.shed(evicted, Strangers, Evicted)
		b.mu.Unlock()
	}
	b.lobby.takeSeat(c)
	return c
}

// Context returns the context for the requests of c; see Charge.
func (c *Conn) Context() context.Context { return c.ctx }

// ConnOf returns the Conn from whose context ctx is derived, or nil.
func ConnOf(ctx context.Context) *Conn {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c
}

// Greet records that a stranger has sent a complete ClientHello.
func (c *Conn) Greet() { c.budget.lobby.greet(c) }

// Begin charges c and its next request to the account of token, or returns
// ErrExhausted.
func (c *Conn) Begin(token string) error {
	c.silentSince.Store(notWaiting)
	b := c.budget
	b.mu.Lock()
	err := b.acquire(claim{conn: c, account: b.account(token), bytes: RequestBytes})
	b.mu.Unlock()
	if err == nil {
		c.inRequest.Store(true)
		b.lobby.leave(c)
	}
	return err
}

// InRequest reports whether c is between Begin and End.
func (c *Conn) InRequest() bool { return c.inRequest.Load() }

// End refunds all charges of the current request, once its response is sent.
func (c *Conn) End() {
	c.inRequest.Store(false)
	c.awaitClient(time.Now())
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	c.budget.refund(c, c.request)
}

// Release refunds everything, because the connection is closed or has turned out
// to be a peer's. Further calls do nothing.
func (c *Conn) Release() {
	b := c.budget
	b.lobby.leave(c)
	b.mu.Lock()
	defer b.mu.Unlock()
	c.gone = true
	c.cancel(nil)
	b.detach(c)
	b.closing -= c.closing
	b.buffers -= c.buffer
	c.closing, c.buffer = 0, 0
	b.grantWaiters()
}

func (c *Conn) held() int64 { return c.budget.connPrice + c.request + c.buffer }

func (c *Conn) awaitClient(now time.Time) { c.silentSince.Store(int64(now.Sub(c.opened))) }

// silence returns how long the node has been waiting for the client.
func (c *Conn) silence(now time.Time) time.Duration {
	since := c.silentSince.Load()
	if since == notWaiting {
		return 0
	}
	return max(0, now.Sub(c.opened)-time.Duration(since))
}

// Charge charges bytes to the request of ctx until the request ends. Call it
// before allocating them. It waits up to MaxWait, and its errors are ErrExhausted
// and ErrTooLarge. Without a Conn in ctx, nothing is limited.
func Charge(ctx context.Context, bytes int64) error {
	c := ConnOf(ctx)
	if c == nil || bytes == 0 {
		return nil
	}
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case c.account == nil:
		return ErrExhausted
	case c.request-RequestBytes+bytes > b.MaxCharge():
		return ErrTooLarge
	}
	return b.acquire(claim{conn: c, account: c.account, bytes: bytes})
}

// TryCharge is like Charge, but does not wait. It is for requests that hold much
// memory already, and would block each other.
func TryCharge(ctx context.Context, bytes int64) bool {
	c := ConnOf(ctx)
	if c == nil || bytes == 0 {
		return true
	}
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	return c.account != nil && c.budget.tryAcquire(&claim{conn: c, account: c.account, bytes: bytes})
}

// Refund returns a part of what Charge has charged, before the request ends.
func Refund(ctx context.Context, bytes int64) {
	if c := ConnOf(ctx); c != nil {
		c.budget.mu.Lock()
		defer c.budget.mu.Unlock()
		c.budget.refund(c, bytes)
	}
}

// Compute runs work, which must wait neither for a client nor for memory, and
// returns its error. An account runs one such function for each processor at a
// time. The Go scheduler is fair to goroutines, so hundreds of expensive requests
// would otherwise delay other tokens and the node's heartbeats by seconds.
// Compute returns ErrExhausted if the connection is shed before its turn.
func Compute(ctx context.Context, work func() error) error {
	c := ConnOf(ctx)
	if c == nil {
		return work()
	}
	c.budget.mu.Lock()
	a := c.account
	c.budget.mu.Unlock()
	if a == nil {
		return ErrExhausted
	}
	select {
	case a.turns <- struct{}{}:
		defer func() { <-a.turns }()
		return work()
	case <-c.ctx.Done():
		return ErrExhausted
	}
}
