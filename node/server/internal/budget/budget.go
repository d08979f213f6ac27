package budget

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
)

const (
	// ConnBytes is the most that a connection holds outside a handler: its stacks, the buffers of
	// TLS and HTTP, and the header of a request.
	ConnBytes = 140 << 10
	// CallBytes is what a request may hold without a reservation.
	CallBytes = 128 << 10
	// MinBytes is the smallest budget. It fits every request but a large bulk write.
	MinBytes = 64 << 20
	// MaxWait is how long a request waits for its connection slot, its call and its memory
	// together.
	MaxWait = 10 * time.Second
)

const (
	// callsPerConn is how many calls there are for each connection that the memory allows.
	callsPerConn = 3.0 / 8
	minConns     = 8
	maxConns     = 1 << 14 // keeps the pending set's searches short
	// bulkPoolBytes is how much memory must be set aside for reservations, so that the largest bulk
	// write fits.
	bulkPoolBytes = 140 << 20
	// There is a CPU slot for every bytesPerCPUSlot of the budget, and at least minCPUSlots: two
	// for one token, and one for the others.
	bytesPerCPUSlot = 64 << 20
	minCPUSlots     = 3
)

var (
	// ErrExhausted means that a request has waited for too long. A retry may succeed.
	ErrExhausted = errors.New("budget: the node is too busy for this token")
	// ErrTooLarge means that a reservation would not fit even on an idle node.
	ErrTooLarge = errors.New("budget: the request needs more memory than the node has for requests")
)

// Limits are the resources that a Budget divides.
type Limits struct {
	Bytes int64 // of the Go heap; at least MinBytes are used
	Conns int   // file descriptors; at least 8 and at most 16,384 are used
	// OverdueAfter is the length from which a wait for other nodes is unusual; see Yielding.
	OverdueAfter time.Duration
}

// A Budget limits the connections and requests of one node. It is safe for concurrent use.
type Budget struct {
	pending                            *pendingSet
	connSlots, calls, memory, cpuSlots semaphore
	buffers                            atomic.Int64 // sum of Conn.buffer
	report                             *report
	overdueAfter                       time.Duration

	mu       sync.Mutex
	accounts map[string]*account // by token
}

// An account is what one token holds.
type account struct {
	token                              string
	connSlots, calls, memory, cpuSlots share
	conns                              map[*Conn]struct{}        // protected by Budget.mu
	lastOverdue                        atomic.Pointer[time.Time] // when one of its waits was last found to be overdue, or nil
}

// New returns a budget that writes to log when it sheds a client.
//
// Reservations get two fifths of the memory, or up to half on a small node. The rest is for
// connections and their calls. A quarter of the connections may be pending.
func New(limits Limits, log *zap.Logger) *Budget {
	bytes := max(limits.Bytes, MinBytes)
	reservable := max(bytes*2/5, min(bytes/2, bulkPoolBytes))

	const bytesPerConn = ConnBytes + callsPerConn*CallBytes
	affordableConns := (bytes - reservable) / bytesPerConn
	descriptors := int64(max(limits.Conns, minConns))
	conns := min(affordableConns, descriptors, maxConns)
	pendingSlots := conns / 4

	// One token gets three quarters of a semaphore, which should be enough for all processors.
	processors := int64(runtime.GOMAXPROCS(0))
	cpuSlots := min(processors*4/3+1, bytes/bytesPerCPUSlot)
	return &Budget{
		pending:   newPendingSet(int(pendingSlots)),
		connSlots: semaphore{size: conns - pendingSlots},
		calls:     semaphore{size: int64(callsPerConn * float64(affordableConns))},
		memory:    semaphore{size: reservable},
		cpuSlots:  semaphore{size: max(minCPUSlots, cpuSlots)},
		report:    newReport(log),
		accounts:  make(map[string]*account),

		overdueAfter: limits.OverdueAfter,
	}
}

// MaxReservation returns the most that one request can reserve, in bytes.
func (b *Budget) MaxReservation() int64 { return b.memory.largest() }

// MaxConns returns the number of pending slots and connection slots.
func (b *Budget) MaxConns() int { return b.pending.slots + int(b.connSlots.size) }

// MaxCalls returns the number of requests that can be in progress at a time.
func (b *Budget) MaxCalls() int { return int(b.calls.size) }

// Reserved returns the bytes that all requests have reserved.
func (b *Budget) Reserved() int64 {
	b.memory.mu.Lock()
	defer b.memory.mu.Unlock()
	return b.memory.used
}

// Revoke closes the connections of a token, and forgets its statistics.
func (b *Budget) Revoke(token string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if a := b.accounts[token]; a != nil {
		for c := range a.conns {
			c.shed(token, Revoked)
		}
	}
	b.report.forget(token)
}

// join adds c to the connections of token, and returns its account.
func (b *Budget) join(c *Conn, token string) *account {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.accounts[token]
	if a == nil {
		a = &account{
			token:     token,
			connSlots: share{of: &b.connSlots},
			calls:     share{of: &b.calls},
			memory:    share{of: &b.memory},
			cpuSlots:  share{of: &b.cpuSlots},
			conns:     make(map[*Conn]struct{}),
		}
		b.accounts[token] = a
	}
	a.conns[c] = struct{}{}
	return a
}

// leave undoes join.
func (b *Budget) leave(c *Conn, a *account) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(a.conns, c)
}
