package budget

import (
	"errors"
	"runtime"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
)

const (
	// ConnBytes is the most that a connection holds outside a handler: its stacks,
	// the buffers of TLS and HTTP, and the header of a request.
	ConnBytes = 192 << 10
	// RequestBytes is what a request may hold without calling Charge: one value of
	// up to 64 KiB, and the data that waits in the kernel's socket buffers.
	RequestBytes = 256 << 10
	// MinBytes is the smallest budget. It fits every request but a large bulk write.
	MinBytes = 64 << 20
	// MaxWait is how long a charge waits for memory.
	MaxWait = 10 * time.Second

	smallRequest = 8 << 20 // the most that a small request is charged; it fits a page of keys
	maxWaiters   = 128     // for each account
	maxConns     = 1 << 14 // keeps the search for a connection to shed short
)

var (
	// ErrExhausted means that a charge did not fit in time. A retry may succeed.
	ErrExhausted = errors.New("budget: no memory is free for this token")
	// ErrTooLarge means that a charge would not fit even on an idle node.
	ErrTooLarge = errors.New("budget: the request needs more memory than the node has for requests")
)

// Limits are the resources that a Budget divides.
type Limits struct {
	Bytes int64 // memory; at least MinBytes are used
	Conns int   // file descriptors; at least 8 and at most 16,384 are used
}

// A Budget accounts for the connections of one node. It is safe for concurrent use.
type Budget struct {
	lobby     *lobby
	report    *report
	total     int64 // bytes for all accounts
	connPrice int64

	mu       sync.Mutex
	accounts map[string]*account // by token
	used     int64               // sum of account.used
	closing  int64               // still held by connections that were shed
	pending  int64               // booked for waiters, who have not allocated it yet
	buffers  int64               // sum of Conn.buffer
	waiters  []*claim            // oldest first
}

// An account has the connections whose latest request showed the same token.
type account struct {
	token   string
	turns   chan struct{} // see Compute
	conns   map[*Conn]struct{}
	used    int64
	waiters int
}

// A claim is a connection's demand for more bytes from an account. It is booked
// once it fits, and granted once the connections that were shed for it are gone.
type claim struct {
	conn    *Conn
	account *account
	bytes   int64
	booked  bool
	granted chan struct{}
}

// New returns a budget that logs to log whom it sheds.
func New(limits Limits, log *zap.Logger) *Budget {
	bytes := max(limits.Bytes, MinBytes)
	conns := int64(min(max(limits.Conns, 8), maxConns))
	price := max(ConnBytes, bytes/conns)
	return &Budget{
		lobby:     newLobby(int(bytes / 4 / price)),
		report:    newReport(log),
		total:     bytes - bytes/4,
		connPrice: price,
		accounts:  make(map[string]*account),
	}
}

// MaxCharge returns the most that one request can be charged, in bytes.
func (b *Budget) MaxCharge() int64 { return b.total*3/4 - b.connPrice - RequestBytes }

// MaxConns returns the number of idle connections that fill the lobby and all accounts.
func (b *Budget) MaxConns() int { return cap(b.lobby.seats) + int(b.total/b.connPrice) }

// The methods below require b.mu.

func (b *Budget) account(token string) *account {
	a := b.accounts[token]
	if a == nil {
		a = &account{token: token, turns: make(chan struct{}, runtime.GOMAXPROCS(0)), conns: make(map[*Conn]struct{})}
		b.accounts[token] = a
	}
	return a
}

// cost returns what cl adds to its account. That includes the connection, if the
// account does not pay for it yet.
func (b *Budget) cost(cl *claim) int64 {
	if cl.conn.account != cl.account {
		return cl.conn.held() + cl.bytes
	}
	return cl.bytes
}

// modest reports whether an account of this size may use the reserve.
func (b *Budget) modest(bytes int64) bool { return bytes <= b.total/16 }

func (b *Budget) fits(cl *claim) bool {
	cost := b.cost(cl)
	switch {
	case b.modest(cl.account.used + cost):
		return b.used+cost <= b.total
	case cl.conn.request+cl.bytes <= smallRequest:
		return b.used+cost <= b.total*7/8
	}
	return b.used+cost <= b.total*3/4
}

// released reports whether enough of the connections that were shed are gone for an
// account of this size to allocate bytes. The reserve does not wait for them.
func (b *Budget) released(size, bytes int64) bool {
	allocated := b.used - b.pending + b.closing + bytes
	if b.modest(size) || b.closing == 0 {
		return allocated <= b.total
	}
	return allocated <= b.total*7/8
}

// tryAcquire grants cl if that needs no wait.
func (b *Budget) tryAcquire(cl *claim) bool {
	cost := b.cost(cl)
	if !b.fits(cl) || !b.released(cl.account.used+cost, cost) {
		return false
	}
	b.book(cl)
	b.pending -= cl.bytes
	return true
}

func (b *Budget) book(cl *claim) {
	c := cl.conn
	b.add(cl.account, b.cost(cl))
	if c.account != cl.account {
		b.detach(c)
		c.account = cl.account
		c.account.conns[c] = struct{}{}
	}
	c.request += cl.bytes
	b.pending += cl.bytes
	cl.booked = true
}

func (b *Budget) add(a *account, bytes int64) {
	a.used += bytes
	b.used += bytes
}

// detach takes c out of its account, if it has one.
func (b *Budget) detach(c *Conn) {
	if c.account != nil {
		b.add(c.account, -c.held())
		delete(c.account.conns, c)
		c.account = nil
	}
}

// acquire grants cl or returns ErrExhausted. It unlocks b.mu while it waits.
func (b *Budget) acquire(cl claim) error {
	switch {
	case cl.conn.gone:
		return ErrExhausted
	case b.tryAcquire(&cl):
		return nil
	case cl.account.waiters < maxWaiters && b.await(cl):
		return nil
	}
	if !cl.conn.gone {
		b.report.add(cl.account.token, Refused, cl.conn)
	}
	return ErrExhausted
}

// await makes room for cl, and reports whether it was granted within MaxWait.
func (b *Budget) await(cl claim) bool {
	cl.granted = make(chan struct{})
	b.waiters = append(b.waiters, &cl)
	cl.account.waiters++
	defer func() { cl.account.waiters-- }()

	for start := time.Now(); time.Since(start) < MaxWait && cl.conn.ctx.Err() == nil; {
		b.makeRoom(&cl, time.Since(start))
		b.grantWaiters()
		b.mu.Unlock()
		select {
		case <-cl.granted:
		case <-cl.conn.ctx.Done():
		case <-time.After(patience):
		}
		b.mu.Lock()
		if !slices.Contains(b.waiters, &cl) {
			return true
		}
	}
	b.waiters = slices.DeleteFunc(b.waiters, func(other *claim) bool { return other == &cl })
	if cl.booked {
		b.pending -= cl.bytes
		b.refund(cl.conn, cl.bytes)
	}
	return false
}

// grantWaiters grants the claims that fit. A small claim may pass a large one.
func (b *Budget) grantWaiters() {
	b.waiters = slices.DeleteFunc(b.waiters, func(cl *claim) bool {
		if cl.conn.gone {
			return false
		}
		if !cl.booked && b.fits(cl) {
			b.book(cl)
		}
		if !cl.booked || !b.released(cl.account.used, cl.bytes) {
			return false
		}
		b.pending -= cl.bytes
		close(cl.granted)
		return true
	})
}

// refund returns bytes of the request of c.
func (b *Budget) refund(c *Conn, bytes int64) {
	c.request -= bytes
	switch {
	case c.account != nil:
		b.add(c.account, -bytes)
	case c.closing > 0:
		c.closing -= bytes
		b.closing -= bytes
	}
	b.grantWaiters()
}
