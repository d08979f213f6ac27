package budget

import (
	"maps"
	"time"

	"go.uber.org/zap"
)

// Names that take the place of a token's. No token can have them.
const (
	Strangers = "(strangers)" // connections that have not shown a token
	Everyone  = "(everyone)"  // the only account of a node without tokens
)

// A Reason says why a client was shed.
type Reason string

// The reasons for shedding. All but Refused close the connection.
const (
	Refused Reason = "refused" // a request did not fit
	Evicted Reason = "evicted" // another connection or request needed the room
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
	// Used has the fraction of all accounts' memory that each token holds, and the
	// fraction of the lobby that Strangers hold.
	Used map[string]float64
	// Shed counts the requests and connections that were shed.
	Shed map[Cause]uint64
}

// Stats returns the current state of b. Strangers and the given tokens are included
// even with zeros, because Prometheus misses the increase with which a series begins.
func (b *Budget) Stats(tokens ...string) Stats {
	s := Stats{
		Used: map[string]float64{Strangers: float64(len(b.lobby.seats)) / float64(cap(b.lobby.seats))},
		Shed: map[Cause]uint64{{Token: Strangers, Reason: Evicted}: 0, {Token: Strangers, Reason: Slow}: 0},
	}
	for _, token := range tokens {
		s.Used[token] = 0
		for _, why := range []Reason{Refused, Evicted, Slow} {
			s.Shed[Cause{Token: token, Reason: why}] = 0
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for token, a := range b.accounts {
		s.Used[token] = float64(a.used) / float64(b.total)
	}
	maps.Copy(s.Shed, b.report.counts)
	return s
}

// logInterval is the least time between two lines about the same Cause.
const logInterval = time.Minute

// A report counts and logs what a Budget sheds. Budget.mu protects it.
type report struct {
	log    *zap.Logger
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
	for cause := range r.counts {
		if cause.Token == token {
			delete(r.counts, cause)
			delete(r.logged, cause)
		}
	}
}
