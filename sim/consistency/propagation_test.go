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

func ms(n int64) int64 { return n * int64(time.Millisecond) }

// twoWrites returns a history in which the node a writes the key k twice. The node b gets both
// writes, and c only the second.
func twoWrites() *consistency.History {
	h := &consistency.History{}
	a := h.Node("a", "here")
	b := h.Node("b", "here")
	c := h.Node("c", "there")
	key := h.Key("k")
	first, second := version("1@a"), version("2@a")
	put := func(v store.Version, at time.Duration, hash uint64) {
		acked := at + time.Millisecond
		h.Add(consistency.Op{Node: a, Key: "k", Kind: consistency.Put, Invoked: at, Returned: acked, Version: v, Hash: hash})
		h.AddApplied(a, key, v, int64(acked))
	}
	put(first, 0, 0)
	put(second, 100*time.Millisecond, 1)
	h.AddApplied(b, key, first, ms(11))   // 10 ms after its acknowledgement
	h.AddApplied(b, key, second, ms(121)) // 20 ms
	h.AddApplied(c, key, second, ms(501)) // 400 ms after its acknowledgement, 500 ms after that of the first
	return h
}

// b has both writes, but reads find nothing at 50 ms, the first write at 900 ms, and the second at
// 950 ms. Nobody reads at c.
func TestWriteIsShownAfterTheLastReadThatMissesIt(t *testing.T) {
	h := twoWrites()
	b, c := h.Node("b", "here"), h.Node("c", "there")
	get := func(at time.Duration, v store.Version, hash uint64) {
		h.Add(consistency.Op{Node: b, Key: "k", Kind: consistency.Get, Invoked: at, Returned: at, Version: v, Hash: hash})
	}
	get(50*time.Millisecond, store.Version{}, 0)
	get(900*time.Millisecond, version("1@a"), 0)
	get(950*time.Millisecond, version("2@a"), 1)
	x := h.Index(consistency.Options{})

	for _, tt := range []struct {
		node             uint32
		fastest, slowest int64
		unread           uint64
	}{
		{node: b, fastest: ms(50), slowest: ms(800)},
		{node: c, fastest: ms(401), slowest: ms(501), unread: 2},
	} {
		scoped := x.Within(consistency.Scope{Nodes: []uint32{tt.node}})
		times := scoped.UntilShown().Propagation("", consistency.Million)
		fastest, slowest := times.Quantile(1).Value, times.Quantile(consistency.Million).Value
		if unread := scoped.Unread(""); fastest != tt.fastest || slowest != tt.slowest || unread != tt.unread {
			t.Errorf("%+v: the writes take %d and %d ns, and %d are unread", tt, fastest, slowest, unread)
		}
	}
}

// A node that has the second write counts for the first too.
func TestPropagationOfAnOverwrittenWrite(t *testing.T) {
	const half, all = consistency.Million / 2, consistency.Million
	x := twoWrites().Index(consistency.Options{})
	for _, tt := range []struct{ nodes, writes, want int64 }{
		{nodes: half, writes: half, want: ms(11)},
		{nodes: half, writes: all, want: ms(21)},
		{nodes: all, writes: half, want: ms(401)},
		{nodes: all, writes: all, want: ms(501)},
	} {
		if got := x.Propagation("", tt.nodes).Quantile(tt.writes).Value; got != tt.want {
			t.Errorf("%+v: the writes take %d ns", tt, got)
		}
	}
}

func TestKeyHistory(t *testing.T) {
	h := twoWrites()
	got := h.Index(consistency.Options{}).KeyHistory(h.Key("k"))
	if want := []int{1, 2}; !slices.Equal(got.Ranks, want) {
		t.Errorf("the operations have the ranks %v, want %v", got.Ranks, want)
	}
	last := consistency.AppliedVersion{Node: h.Node("c", "there"), Rank: 2, At: ms(501)}
	if len(got.Applied) != 5 || got.Applied[4] != last {
		t.Errorf("the arrivals are %+v, want five that end with %+v", got.Applied, last)
	}
}

func TestOpReturnsWhatWasAdded(t *testing.T) {
	want := consistency.Op{
		Key:      "k",
		Kind:     consistency.Put,
		Invoked:  100 * time.Millisecond,
		Returned: 101 * time.Millisecond,
		Version:  version("2@a"),
		Hash:     1,
	}
	if got := twoWrites().Op(1); got != want {
		t.Errorf("Op(1) = %+v, want %+v", got, want)
	}
}

// The test keeps an explicit set of the writes that each node has, and applies the definitions to
// those.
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
		var has [nodes]uint64 // a bit for each write
		everywhere := func() uint64 { return has[0] & has[1] & has[2] & has[3] }
		var want []int64 // the times of the writes that have reached all nodes
		for now := int64(1); now <= steps; now++ {
			node := rng.Uint32N(nodes)
			before := everywhere()
			// The node either receives an earlier write, or makes a new one.
			i := len(writes)
			if i > 0 && rng.IntN(4) > 0 {
				i = rng.IntN(i)
			} else {
				v := store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(now)}}
				writes = append(writes, write{version: v, sent: now, past: has[node] | 1<<i})
				h.Add(consistency.Op{Node: node, Key: "k", Invoked: time.Duration(now), Version: v})
			}
			h.AddApplied(node, h.Key("k"), writes[i].version, now)
			has[node] |= writes[i].past
			completed := everywhere() &^ before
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
