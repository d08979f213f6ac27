package consistency_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// Two writes of one key reach three nodes. A node with the second write counts for the first.
func TestPropagation(t *testing.T) {
	var h consistency.History
	a := h.Node("a", "here")
	b := h.Node("b", "here")
	c := h.Node("c", "there")
	key := h.Key("k")
	version := func(wall int64) store.Version {
		return store.Version{Timestamp: clock.Timestamp{Wall: wall}, Origin: store.Origin{Node: "a"}}
	}
	ms := func(n int64) int64 { return n * int64(time.Millisecond) }
	for i, at := range []int64{0, 100} {
		h.Add(consistency.Op{
			Node:     a,
			Key:      "k",
			Kind:     consistency.Put,
			Invoked:  time.Duration(ms(at)),
			Returned: time.Duration(ms(at + 1)),
			Version:  version(int64(i + 1)),
			Hash:     uint64(i),
		})
		h.AddApplied(a, key, version(int64(i+1)), ms(at+1))
	}
	h.AddApplied(b, key, version(1), ms(11))  // 10 ms after its acknowledgement
	h.AddApplied(b, key, version(2), ms(121)) // 20 ms
	h.AddApplied(c, key, version(2), ms(501)) // 400 ms after its acknowledgement, 500 ms after that of the first

	x := h.Index(consistency.Options{})
	writes, points := x.PropagationCurve()
	if writes != 2 {
		t.Fatalf("%d writes, want 2", writes)
	}
	for _, tt := range []struct {
		after     time.Duration
		half, all int // how many nodes half of the writes have reached, and how many all writes have
	}{
		{after: 2 * time.Millisecond, half: 1, all: 1},
		{after: 15 * time.Millisecond, half: 2, all: 1},
		{after: 100 * time.Millisecond, half: 2, all: 2},
		{after: 460 * time.Millisecond, half: 3, all: 2},
		{after: 600 * time.Millisecond, half: 3, all: 3},
	} {
		i := slices.IndexFunc(points, func(p consistency.PropagationPoint) bool { return p.After > int64(tt.after) })
		if i < 0 {
			i = len(points)
		}
		if got := points[max(i-1, 0)].By; got[0] != tt.half || got[3] != tt.all {
			t.Errorf("after %v, half of the writes are at %d nodes and all at %d, want %d and %d",
				tt.after, got[0], got[3], tt.half, tt.all)
		}
	}

	keyHistory := x.KeyHistory(key)
	last := consistency.AppliedVersion{Node: c, Rank: 2, At: ms(501)}
	if !slices.Equal(keyHistory.Ranks, []int{1, 2}) || len(keyHistory.Applied) != 5 || keyHistory.Applied[4] != last {
		t.Errorf("key history = %+v, want versions 1 and 2, and finally version 2 at c", keyHistory)
	}
	if op := h.Op(1); op.Version != version(2) || op.Invoked != 100*time.Millisecond || op.Key != "k" || op.Hash != 1 {
		t.Errorf("Op(1) = %+v, want the operation that was added", op)
	}
}

// The test keeps an explicit set of the writes that each node has, and applies the definitions to those.
func TestArrivalsMatchDefinition(t *testing.T) {
	const nodes, steps = 4, 60
	type write struct {
		version store.Version
		sent    int64
		past    uint64 // a bit for each write, including this one
	}
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var h consistency.History
		for n := range nodes {
			h.Node(string(rune('a'+n)), "here")
		}
		var writes []write
		var has [nodes]uint64
		var want []int64 // the times of the writes that have reached all nodes
		for now := int64(1); now <= steps; now++ {
			node := rng.Uint32N(nodes)
			before := has[0] & has[1] & has[2] & has[3]
			i := len(writes)
			if i > 0 && rng.IntN(4) > 0 {
				i = rng.IntN(i)
			} else {
				v := store.Version{Timestamp: clock.Timestamp{Wall: now}}
				writes = append(writes, write{version: v, sent: now, past: has[node] | 1<<i})
				h.Add(consistency.Op{Node: node, Key: "k", Invoked: time.Duration(now), Version: v})
			}
			h.AddApplied(node, h.Key("k"), writes[i].version, now)
			has[node] |= writes[i].past
			completed := (has[0] & has[1] & has[2] & has[3]) &^ before
			for k, w := range writes {
				if completed>>k&1 == 1 {
					want = append(want, now-w.sent)
				}
			}
		}
		slices.Sort(want)

		x := h.Index(consistency.Options{End: steps})
		times := x.Propagation("", consistency.Million)
		losers := uint64(0)
		for i := range writes {
			got := times.Quantile(int64((i + 1) * consistency.Million / len(writes)))
			if got.Censored != (i >= len(want)) || (!got.Censored && got.Value != want[i]) {
				t.Fatalf("seed %d: sample %d is %+v, want those in %v and then missing ones", seed, i, got, want)
			}
			if slices.ContainsFunc(writes[i:], func(w write) bool { return w.past>>i&1 == 0 }) {
				losers++
			}
		}
		if got := x.Conflicts(); got != consistency.Fraction(losers, uint64(len(writes))) {
			t.Fatalf("seed %d: the conflicts are %+v, want %d of %d", seed, got, losers, len(writes))
		}
	}
}
