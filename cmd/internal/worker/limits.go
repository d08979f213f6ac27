package worker

import (
	"fmt"
	"net/http"
	"time"

	"hearsay/clock"
	"hearsay/node/kv"
	"hearsay/node/kv/profile"
	"hearsay/store"
)

// DefaultMaxOperations is the number of KV operations that Workers KV allows in one invocation of a
// Worker. The source is the page "Limits" of its documentation.
const DefaultMaxOperations = 1000

// Limits are the limits of Workers KV that depend on more than one call. They apply only to the
// calls that a Worker makes while it handles a request, and not to a test's own calls.
type Limits struct {
	// MaxOperations bounds the KV calls of one invocation. A bulk read counts once. Zero means no
	// limit.
	MaxOperations int
	// Quota limits the number of operations of each kind per day.
	Quota profile.Quota
	// EnforceWriteRate refuses a second write to a key within a second, as production may.
	// Otherwise such a write succeeds and is reported, because tests and scripts run much faster
	// than users act.
	EnforceWriteRate bool
}

// A limiter applies Limits, and reports the calls that exceed them.
type limiter struct {
	Limits
	usage   profile.Usage
	settled map[string]time.Time // time of the last Settle action, by storage directory
}

func newLimiter(l Limits) limiter { return limiter{Limits: l, settled: make(map[string]time.Time)} }

// settle records a Settle action. Earlier writes then no longer count toward the limit of one write
// per second.
func (l *limiter) settle(storage string) { l.settled[storage] = time.Now() }

// admit checks c against the limit on operations and the daily quota. It returns the error that
// production would return, or nil. The hook's script in workerd recognizes these errors by their
// text.
func (l *limiter) admit(c *Call, h *history) error {
	if c.Request == nil {
		return nil
	}
	if l.MaxOperations > 0 && c.Number > l.MaxOperations {
		const reason = "Too many API requests by single worker invocation."
		if c.Number == l.MaxOperations+1 {
			h.report(c, Anomaly{
				Kind:   OperationLimit,
				Advice: adviceOperations,
				Text:   fmt.Sprintf("%v threw %q, because one invocation may make only %d KV operations.", c, reason, l.MaxOperations),
			})
		}
		return tooMany(reason)
	}

	kind := map[Op]int{Get: profile.Reads, List: profile.Lists, Put: profile.Writes, Delete: profile.Deletes}[c.Op]
	var cost profile.Quota
	cost[kind] = uint64(len(c.Keys))
	if l.usage.Charge(clock.Reading{Wall: time.Now().UnixNano()}, l.Quota, cost) != nil {
		reason := profile.QuotaMessage(kind)
		h.report(c, Anomaly{
			Kind:   QuotaExceeded,
			Advice: adviceQuota,
			Text:   fmt.Sprintf("%v threw %q, because the daily quota (%v) is used up.", c, reason, &l.Quota),
		})
		return tooMany(reason)
	}
	return nil
}

// admitWrite applies the limit of one write per key per second to the write c. replaced is the
// key's current entry, or nil.
func (l *limiter) admitWrite(c *Call, replaced *store.Entry, h *history) error {
	previous, known := h.writers.Get(versionOf(replaced))
	if c.Request == nil || !known || previous.request == nil {
		return nil // the limit applies only if both writes come from requests
	}
	if time.Since(previous.at) >= time.Second || previous.at.Before(l.settled[c.Storage]) {
		return nil
	}

	earlier := fmt.Sprintf("%s had written the key less than a second before", h.describeWriter(c, replaced))
	if !l.EnforceWriteRate {
		h.report(c, Anomaly{
			Kind:   WriteRate,
			Key:    c.Keys[0],
			Advice: adviceWriteRate,
			Text:   fmt.Sprintf("%v may fail with 429 in production, because %s.", c, earlier),
		})
		return nil
	}
	h.report(c, Anomaly{Kind: WriteRefused, Advice: adviceWriteRate, Text: fmt.Sprintf("%v failed with 429, because %s.", c, earlier)})
	return tooMany(http.StatusText(http.StatusTooManyRequests))
}

func tooMany(reason string) error {
	return &kv.Error{Status: http.StatusTooManyRequests, Code: kv.CodeInvalid, Reason: reason}
}
