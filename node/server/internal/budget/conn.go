package budget

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// A Conn is the budget's record of one connection. For each request that has a token, its owner
// calls Admit, Begin and End. Finally it calls Release.
type Conn struct {
	budget  *Budget
	remote  string
	socket  net.Conn        // nil if another server has accepted the connection
	ctx     context.Context // done once the connection is shed or released
	cancel  context.CancelCauseFunc
	pending pendingConn  // protected by pendingSet.mu
	buffer  atomic.Int64 // bytes by which the kernel has enlarged the socket's buffers

	mu       sync.Mutex // held while the request waits
	account  *account   // of the token whose slot the connection has, or nil
	inCall   bool
	hasCPU   bool
	reserved int64         // bytes
	waited   time.Duration // how much of MaxWait the current request has used
	queued   time.Duration // the part of waited that preceded its call
}

type connKey struct{}

// Track returns a Conn for a connection that another server has accepted, and which therefore takes
// no pending slot. To close the connection, the budget only cancels the Conn's context, with the
// cause ErrExhausted.
func (b *Budget) Track(ctx context.Context, remote string) *Conn {
	c := &Conn{budget: b, remote: remote}
	c.ctx, c.cancel = context.WithCancelCause(context.WithValue(ctx, connKey{}, c))
	return c
}

// Accept waits until a new connection has a pending slot.
func (b *Budget) Accept(socket net.Conn) *Conn {
	c := b.Track(context.Background(), socket.RemoteAddr().String())
	c.socket = socket
	b.pending.enter(c, newPendingConn(socket))
	return c
}

// Context returns the context for the requests of c; see Reserve.
func (c *Conn) Context() context.Context { return c.ctx }

// ConnOf returns the Conn from whose context ctx is derived, or nil.
func ConnOf(ctx context.Context) *Conn {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c
}

// MarkRead records that the first bytes of the connection have been read. The connection that Meter
// returns calls it.
func (c *Conn) MarkRead() { c.budget.pending.hear(c, "") }

// Admit waits until c has a connection slot of token. The context ctx is that of the request, and
// must be derived from c's. After ErrExhausted, the owner must respond and close the connection
// without waiting for the client, because others may be waiting for its slot.
func (c *Conn) Admit(ctx context.Context, token string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waited = 0
	if c.account != nil && c.account.token == token {
		return nil
	}
	b := c.budget
	a := b.join(c, token)
	if !a.connSlots.tryAcquire(1) {
		b.pending.hear(c, token)
		if err := c.await(ctx, token, &a.connSlots, 1); err != nil {
			b.leave(c, a)
			return err
		}
	}
	c.releaseConnSlot() // a proxy sends the requests of several tokens on one connection
	c.account = a
	b.pending.leave(c, admitted)
	if c.ctx.Err() != nil { // the pending set may have evicted c just before it left
		return ErrExhausted
	}
	return nil
}

// Begin waits for a call, or returns ErrExhausted. It must follow Admit. If mustClose is true, the
// token is running out of connection slots, and the response must tell the client to close the
// connection. If the server closed it without notice, the client's next request could fail.
func (c *Conn) Begin(ctx context.Context) (mustClose bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.account
	if a == nil { // released
		return false, ErrExhausted
	}
	if err := c.await(ctx, a.token, &a.calls, 1); err != nil {
		return false, err
	}
	c.inCall = true
	c.queued = c.waited
	return a.connSlots.crowded(), nil
}

// await acquires n units within what remains of MaxWait. It requires c.mu.
func (c *Conn) await(ctx context.Context, token string, from *share, n int64) error {
	// Do not check ctx here, because net/http also cancels it if the client has merely finished
	// sending.
	if c.ctx.Err() != nil {
		return ErrExhausted
	}
	if from.tryAcquire(n) {
		return nil
	}
	start := time.Now()
	limited, cancel := context.WithTimeout(ctx, MaxWait-c.waited)
	defer cancel()
	acquired := from.acquire(limited, n)
	c.waited += time.Since(start)
	if acquired {
		return nil
	}
	if ctx.Err() == nil {
		c.budget.report.add(token, Refused, c)
	}
	return ErrExhausted
}

// InRequest reports whether c is between Begin and End.
func (c *Conn) InRequest() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.inCall
}

// End returns all that the current request holds, once its response is sent.
func (c *Conn) End() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endCall()
}

func (c *Conn) endCall() {
	if c.inCall {
		c.releaseCPU()
		c.resize(0)
		c.account.calls.release(1)
		c.inCall = false
	}
}

func (c *Conn) releaseConnSlot() {
	if c.account != nil {
		c.account.connSlots.release(1)
		c.budget.leave(c, c.account)
		c.account = nil
	}
}

// Release returns everything, because the connection is closed. Further calls do nothing.
func (c *Conn) Release() {
	c.cancel(nil) // ends a wait, which holds c.mu
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endCall()
	c.releaseConnSlot()
	c.budget.pending.leave(c, unadmitted)
	c.budget.buffers.Add(-c.buffer.Swap(0))
}

// ReleasePeer is Release for a connection that has turned out to be another node's, and so has not
// wasted its slot.
func (c *Conn) ReleasePeer() {
	c.budget.pending.leave(c, admitted)
	c.Release()
}

// shed reports c, ends its request and resets the connection.
func (c *Conn) shed(token string, why Reason) {
	c.budget.report.add(token, why, c)
	c.cancel(ErrExhausted)
	if c.socket != nil {
		go reset(c.socket) // closing a socket waits for the goroutine that reads it
	}
}
