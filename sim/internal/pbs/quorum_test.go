package pbs_test

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// A quorum models a store with partial quorums. A write waits for Write acknowledgements, and a
// read returns the newest of the first Read responses. W and A are the delays of a write and its
// acknowledgement, and R and S are those of a read and its response (Bailis et al. 2012, section
// 4.1).
type quorum struct {
	Replicas, Read, Write int
	W, A, R, S            sim.Path
	// SiteDelay is the extra delay between sites, if each replica is at its own site.
	SiteDelay time.Duration
	// Sites, if not nil, has a region for each replica, and replaces all delays.
	Sites *sim.Network
}

// spacing separates the operations of consecutive writes.
const spacing = time.Hour

// history returns the history of a client that repeatedly writes a key and reads it after the given
// time.
func (q quorum) history(seed uint64, writes int, after time.Duration) *consistency.History {
	h := &consistency.History{}
	node := h.Node("coordinator", "site")
	key := "key"
	origin := store.Origin{Node: "coordinator"}
	var previous store.Version
	for i := range uint64(writes) {
		asked := time.Duration(i) * spacing
		written := store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(i + 1)}, Origin: origin}
		arrived, acked := q.write(seed, i, q.coordinator(seed, "writer", i))
		op := consistency.Op{Session: consistency.NoSession, Node: node, Key: key, Kind: consistency.Put, Hash: i, Version: written}
		op.Invoked, op.Returned = asked, asked+acked
		h.Add(op)

		saw, answered := q.read(seed, i, q.coordinator(seed, "reader", i), arrived, acked+after)
		op.Kind = consistency.Get
		if !saw {
			op.Version = previous
			op.Hash = i - 1
		}
		op.Invoked, op.Returned = asked+acked+after, asked+answered
		h.Add(op)
		previous = written
	}
	return h
}

// coordinator draws the replica at whose site request i begins.
func (q quorum) coordinator(seed uint64, role string, i uint64) int {
	return int(sim.Rand(seed, role, i) % uint64(q.Replicas))
}

// write returns the arrival of write i at each replica, and the time of its acknowledgement. home
// is its coordinator.
func (q quorum) write(seed, i uint64, home int) (arrived []time.Duration, acked time.Duration) {
	acks := make([]time.Duration, q.Replicas)
	arrived = make([]time.Duration, q.Replicas)
	for r := range acks {
		arrived[r] = q.pathDelay(&q.W, home, r, sim.Rand(seed, "W", i, uint64(r)))
		acks[r] = arrived[r] + q.pathDelay(&q.A, home, r, sim.Rand(seed, "A", i, uint64(r)))
	}
	slices.Sort(acks)
	return arrived, acks[q.Write-1]
}

// read reports whether a read at from sees write i, and when it returns.
func (q quorum) read(seed, i uint64, home int, arrived []time.Duration, from time.Duration) (saw bool, answered time.Duration) {
	type answer struct {
		at  time.Duration
		saw bool
	}
	answers := make([]answer, q.Replicas)
	for r := range answers {
		looked := from + q.pathDelay(&q.R, home, r, sim.Rand(seed, "R", i, uint64(r)))
		back := q.pathDelay(&q.S, home, r, sim.Rand(seed, "S", i, uint64(r)))
		answers[r] = answer{at: looked + back, saw: arrived[r] <= looked}
	}
	slices.SortStableFunc(answers, func(a, b answer) int { return cmp.Compare(a.at, b.at) })
	first := answers[:q.Read]
	return slices.ContainsFunc(first, func(a answer) bool { return a.saw }), first[q.Read-1].at
}

func (q quorum) pathDelay(leg *sim.Path, home, replica int, random uint64) time.Duration {
	switch {
	case q.Sites != nil && home == replica:
		return 0
	case q.Sites != nil:
		return q.Sites.Paths[home][replica].Delay(random)
	case home == replica:
		return leg.Delay(random)
	}
	return leg.Delay(random) + q.SiteDelay
}
