package profile

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/node"
)

// A QuotaError is returned for an operation that would exceed a Quota.
type QuotaError struct {
	Kind int // Reads, Writes, Deletes or Lists
}

func (e QuotaError) Error() string { return QuotaMessage(e.Kind) }

func (e QuotaError) Unwrap() error { return node.ErrQuota }

// QuotaMessage returns the message that a Worker gets from Workers KV when the daily quota of kind
// is used up. The kind is Reads, Writes, Deletes or Lists.
func QuotaMessage(kind int) string {
	method := [...]string{Reads: "get", Writes: "put", Deletes: "delete", Lists: "list"}[kind]
	return "KV " + method + "() limit exceeded for the day."
}

// A Quota limits how many operations of each kind a node serves per UTC day under WorkersKV. A
// limit of 0 means unlimited. *Quota implements pflag.Value.
type Quota [4]uint64

// The kinds of operations, which are the indexes of a Quota.
const (
	Reads = iota
	Writes
	Deletes
	Lists
)

func quotaNames() []string { return []string{"reads", "writes", "deletes", "lists"} }

func (q *Quota) String() string {
	var parts []string
	for kind, limit := range q {
		if limit > 0 {
			parts = append(parts, fmt.Sprintf("%s=%d", quotaNames()[kind], limit))
		}
	}
	return strings.Join(parts, ",")
}

// Set implements pflag.Value. It accepts "free" for the limits of Cloudflare's free plan, or a list
// such as "reads=100,writes=10".
func (q *Quota) Set(text string) error {
	if text == "free" {
		*q = Quota{Reads: 100_000, Writes: 1000, Deletes: 1000, Lists: 1000}
		return nil
	}
	for part := range strings.SplitSeq(text, ",") {
		name, number, _ := strings.Cut(part, "=")
		kind := slices.Index(quotaNames(), name)
		limit, err := strconv.ParseUint(number, 10, 64)
		if kind < 0 || err != nil || limit == 0 {
			return errors.New("want free, or limits above 0 such as reads=100,writes=10,deletes=10,lists=10")
		}
		q[kind] = limit
	}
	return nil
}

// Type implements pflag.Value.
func (*Quota) Type() string { return "limits" }

// A Usage counts the operations of one UTC day. The zero value is ready to use.
type Usage struct {
	day  int64 // days since the Unix epoch
	used Quota
}

// Charge adds cost to the usage of the day that contains now. If that would exceed one of the
// limits, Charge counts nothing and returns a QuotaError.
func (u *Usage) Charge(now clock.Reading, limits, cost Quota) error {
	if day := now.Wall / int64(24*time.Hour); day != u.day {
		*u = Usage{day: day}
	}
	used := u.used
	for kind, limit := range limits {
		used[kind] += cost[kind]
		if limit > 0 && used[kind] > limit {
			return QuotaError{Kind: kind}
		}
	}
	u.used = used
	return nil
}
