package gossip

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"time"

	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
)

// A Rand is a keyed source of random numbers: the same purpose and arguments always give the same
// number. A draw therefore does not depend on which other draws were made before it.
type Rand func(purpose string, a, b uint64) uint64

// never is the deadline of a part that has no work scheduled.
const never = time.Duration(math.MaxInt64)

// Config tunes how entries spread. Start from DefaultConfig.
type Config struct {
	// StatusInterval is the time between two statuses to a peer. It bounds how long the loss of a
	// last log batch goes unnoticed.
	StatusInterval time.Duration
	// Grace is how long a node that hears of missing rows waits for them, because they are mostly
	// under way. It does not wait if it hears of them from the node that should have sent them.
	Grace time.Duration
	// PullTimeout is added to one and a half round trips. A pull that brought nothing for so long
	// goes to another peer.
	PullTimeout time.Duration
	// Hedge is added to one and a half round trips. A relay that confirmed nothing for so long is
	// given up for another one of its region.
	Hedge time.Duration
	// UnknownRTT stands for the round trip to a peer in another region until one is measured.
	UnknownRTT time.Duration
	// MaxBatchBytes bounds a log batch before encoding. A single larger entry is sent alone.
	MaxBatchBytes int
	// MaxBatchRows bounds the rows of a log batch.
	MaxBatchRows int
	// Credit is the most bytes that a peer may have under way of what a node pulls from it. 3 MiB
	// at 200 ms of round trip are over 100 Mbit/s. If less comes in within a round trip and
	// CreditTime, the credit falls to that, but not below an eighth.
	Credit     int
	CreditTime time.Duration
	// FreshWindow is how many bytes of fresh log batches, own and forwarded ones, may be under way
	// to a peer unconfirmed. Past it the peer has to pull.
	FreshWindow int
	// StepBytes bounds what one TakeMessages sends on open streams, so that a step stays short. It may
	// send one log batch more.
	StepBytes int
	// GCMinAge is the least age of the stable timestamp. Deletions are kept for so long even if
	// all members have them.
	GCMinAge time.Duration
	// GCStep is the steps in which the stable timestamp advances, so that most nodes have the same
	// one. It is equal in all of a cluster. It has to be well above the time that news of all
	// members takes to reach all, a second or two in large clusters.
	GCStep time.Duration
	// MaxRows bounds the rows of all logs together. A node that is further behind takes a
	// snapshot.
	MaxRows int
	// Sweep is how many logs, or entries, one step clears of what is at or below the stable
	// timestamp. It is equal in all of a cluster. With 0 everything is kept for ever, and nodes
	// far behind catch up by logs.
	Sweep int
	// RepairInterval is the time between two comparisons with a peer that this node begins, Scrub
	// how many of its own buckets it checks then.
	RepairInterval time.Duration
	Scrub          int
	// MaxOrigins bounds the origins that a peer is believed to hold, and those that this node
	// forwards.
	MaxOrigins int
	// FetchWindow is how many bytes of large values are requested of one peer at a time.
	FetchWindow int64
	// FetchTimeout is added to one and a half round trips. A fetch that brought nothing for so
	// long goes to another peer.
	FetchTimeout time.Duration
	// FetchPatience is how long a node leaves it to its region's relay to fetch a large value from
	// another region.
	FetchPatience time.Duration
	// OfferPatience is how long a write waits for a node of its region that fetches none of it.
	OfferPatience time.Duration
	// KeepOffered is how long an offered upload is kept for its write.
	KeepOffered time.Duration
	// MaxDownloads bounds the large values that are fetched, and the rows that wait for them. Past
	// it no log batch with another one is applied. One batch may exceed it.
	MaxDownloads int
	// Membership tunes how the cluster agrees on its members.
	Membership membership.Config
	// Lease tunes how a region agrees on who may answer `region`.
	Lease lease.Config
}

// DefaultConfig returns settings for regions far apart.
func DefaultConfig() Config {
	return Config{
		StatusInterval: 200 * time.Millisecond,
		Grace:          200 * time.Millisecond,
		PullTimeout:    150 * time.Millisecond,
		Hedge:          20 * time.Millisecond,
		UnknownRTT:     300 * time.Millisecond,
		MaxBatchBytes:  256 << 10,
		MaxBatchRows:   1024,
		Credit:         3 << 20,
		CreditTime:     200 * time.Millisecond,
		FreshWindow:    2 << 20,
		StepBytes:      1 << 20,
		GCMinAge:       10 * time.Minute,
		GCStep:         time.Minute,
		MaxRows:        1_000_000,
		Sweep:          256,
		RepairInterval: time.Minute,
		Scrub:          1,
		MaxOrigins:     1 << 16,
		FetchWindow:    4 << 20,
		FetchTimeout:   10 * time.Second,
		FetchPatience:  30 * time.Second,
		OfferPatience:  time.Second,
		KeepOffered:    10 * time.Minute,
		MaxDownloads:   1024,
		Membership:     membership.DefaultConfig(),
		Lease:          lease.DefaultConfig(),
	}
}

// Validate returns an error that names the first field out of its range.
func (c Config) Validate() error {
	if err := cmp.Or(checkPositive("", c), checkPositive("Membership.", c.Membership), checkPositive("Lease.", c.Lease)); err != nil {
		return err
	}
	if most := c.Lease.Lease + c.Lease.Slack; c.Membership.GrantExpiry <= most {
		return fmt.Errorf("gossip: Membership.GrantExpiry is %v, must be more than a lease with its slack, %v", c.Membership.GrantExpiry, most)
	}
	return c.Lease.Validate()
}

// checkPositive returns an error if a number of config is not positive. Sweep may be 0.
func checkPositive(prefix string, config any) error {
	fields := reflect.ValueOf(config)
	for i := range fields.NumField() {
		name, f := fields.Type().Field(i).Name, fields.Field(i)
		if f.CanInt() && f.Int() <= 0 && (name != "Sweep" || f.Int() < 0) {
			return fmt.Errorf("gossip: %s%s is %v, must be positive", prefix, name, f)
		}
	}
	return nil
}
