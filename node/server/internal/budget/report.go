package budget

import (
	"maps"
	"sync"
	"time"

	"go.uber.org/zap"
)

// Names that stand in for a token's. No token can have them.
const (
	Unauthenticated = "(unauthenticated)" // connections that have not shown a token
	Everyone        = "(everyone)"        // the only account of a node without tokens
)

// A Reason says why a client was shed.
type Reason string

// The reasons for shedding. All but Refused and Yielded reset the connection.
const (
	Refused Reason = "refused" // a request got 503 instead of a connection slot, a call or memory
	Yielded Reason = "yielded" // a stuck request stopped waiting early; see Yielding
	Evicted Reason = "evicted" // a newcomer needed an unauthenticated connection's pending slot
	Slow    Reason = "slow"    // the client fell below MinRate
	Revoked Reason = "revoked" // the token was revoked
)

// A Cause is a token and the reason why it was shed.
type Cause struct {
	Token  string
	Reason Reason
}

// Stats describe a Budget at one moment.
type Stats struct {
	// Used has the largest fraction of the connection slots, the calls or the memory that each
	// token holds, and the fraction of the pending set that is in use, under Unauthenticated.
	Used map[string]float64
	// Shed counts the requests and connections that were shed.
	Shed map[Cause]uint64
}

// Stats returns the current state of Unauthenticated and the given tokens. It includes zeros,
// because Prometheus misses the increase with which a series begins.
func (b *Budget) Stats(tokens ...string) Stats {
	s := Stats{
		Used: map[string]float64{Unauthenticated: b.pending.ratio()},
		Shed: map[Cause]uint64{{Token: Unauthenticated, Reason: Evicted}: 0, {Token: Unauthenticated, Reason: Slow}: 0},
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, token := range tokens {
		s.Used[token] = 0
		if a := b.accounts[token]; a != nil {
			s.Used[token] = max(a.connSlots.ratio(), a.calls.ratio(), a.memory.ratio())
		}
		s.Shed[Cause{Token: token, Reason: Refused}] = 0
		s.Shed[Cause{Token: token, Reason: Yielded}] = 0
		s.Shed[Cause{Token: token, Reason: Slow}] = 0
	}
	b.report.mu.Lock()
	defer b.report.mu.Unlock()
	maps.Copy(s.Shed, b.report.counts)
	return s
}

// logInterval is the least time between two lines about the same Cause.
const logInterval = time.Minute

// A report counts and logs what a Budget sheds.
type report struct {
	log *zap.Logger

	mu     sync.Mutex
	counts map[Cause]uint64
	logged map[Cause]time.Time
}

func newReport(log *zap.Logger) *report {
	return &report{
		log:    log,
		counts: make(map[Cause]uint64),
		logged: make(map[Cause]time.Time),
	}
}

func (r *report) add(token string, why Reason, c *Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	cause := Cause{Token: token, Reason: why}
	r.counts[cause]++
	if time.Since(r.logged[cause]) < logInterval {
		return
	}
	r.logged[cause] = time.Now()
	// A log that blocks must not hold up every request.
	go r.log.Warn("shedding a client", zap.String("token", token), zap.String("reason", string(why)),
		zap.String("remote", c.remote), zap.Uint64("since_start", r.counts[cause]))
}

func (r *report) forget(token string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for cause := range r.counts {
		if cause.Token == token {
			delete(r.counts, cause)
			delete(r.logged, cause)
		}
	}
}
