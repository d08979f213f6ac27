package store_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/store"
)

func origin(node string, start int64) store.Origin {
	return store.Origin{Node: store.NodeID(node), Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: clock.Time(start)}}}
}

func dot(node string, start int64, seq uint64) store.Dot {
	return store.Dot{Origin: origin(node, start), Seq: seq}
}

// threeOrigins returns a vector with two incarnations of node a, and one of node b.
func threeOrigins() store.VersionVector {
	return store.VersionVector{dot("a", 1, 3), dot("a", 2, 7), dot("b", 1, 5)}
}

func TestSet(t *testing.T) {
	var v store.VersionVector
	if got := v.At(origin("a", 1)); got != 0 {
		t.Errorf("At of an unknown origin = %d, want 0", got)
	}
	v.Set(origin("b", 1), 5)
	v.Set(origin("a", 2), 7)
	v.Set(origin("a", 1), 3)
	if want := threeOrigins(); !slices.Equal(v, want) {
		t.Fatalf("after three Sets: %v, want %v", v, want)
	}
	v.Set(origin("b", 1), 2)
	if got := v.At(origin("b", 1)); got != 2 {
		t.Errorf("At after Set to a lower number = %d, want 2", got)
	}
}

func TestRaise(t *testing.T) {
	b := origin("b", 1)
	for _, tt := range []struct {
		to, want uint64
		changed  bool
	}{
		{to: 4, want: 5},
		{to: 5, want: 5},
		{to: 6, want: 6, changed: true},
	} {
		v := threeOrigins()
		if changed := v.Raise(b, tt.to); changed != tt.changed {
			t.Errorf("Raise from 5 to %d = %v, want %v", tt.to, changed, tt.changed)
		}
		if got := v.At(b); got != tt.want {
			t.Errorf("At after Raise from 5 to %d = %d, want %d", tt.to, got, tt.want)
		}
	}
}

func TestZeroAddsNoOrigin(t *testing.T) {
	v := threeOrigins()
	v.Reset(origin("c", 1), 0)
	if v.Raise(origin("c", 1), 0) {
		t.Error("Raise of a new origin to 0 reports a change")
	}
	if want := threeOrigins(); !slices.Equal(v, want) {
		t.Errorf("after Reset and Raise of a new origin to 0: %v, want %v", v, want)
	}
}

func TestOf(t *testing.T) {
	for node, want := range map[store.NodeID]store.VersionVector{
		"":   nil,
		"a":  {dot("a", 1, 3), dot("a", 2, 7)},
		"aa": nil,
		"b":  {dot("b", 1, 5)},
		"c":  nil,
	} {
		if got := threeOrigins().Of(node); !slices.Equal(got, want) {
			t.Errorf("Of(%q) = %v, want %v", node, got, want)
		}
	}
}

func TestCovers(t *testing.T) {
	a1b2 := store.VersionVector{dot("a", 1, 1), dot("b", 1, 2)}
	tests := []struct {
		name string
		w, v store.VersionVector
		want bool
	}{
		{"an empty vector covers an empty vector", nil, nil, true},
		{"any vector covers an empty vector", a1b2, nil, true},
		{"an empty vector covers no write", nil, a1b2, false},
		{"a vector covers itself", a1b2, a1b2, true},
		{"a later write is not covered", a1b2, store.VersionVector{dot("b", 1, 3)}, false},
		{"another incarnation is not covered", a1b2, store.VersionVector{dot("a", 2, 1)}, false},
		{"sequence number 0 is always covered", a1b2, store.VersionVector{dot("c", 1, 0)}, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.w.Covers(tt.v); got != tt.want {
				t.Errorf("%v.Covers(%v) = %v, want %v", tt.w, tt.v, got, tt.want)
			}
		})
	}
}

// A VersionVector behaves like a map, and a clone is independent.
func TestVersionVectorIsASortedMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var w store.VersionVector
		want := map[store.Origin]uint64{}
		origins := rapid.Custom(func(t *rapid.T) store.Origin {
			return origin(rapid.SampledFrom([]string{"", "a", "a\x00", "b"}).Draw(t, "node"), rapid.Int64Range(0, 2).Draw(t, "start"))
		})
		t.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				o := origins.Draw(t, "origin")
				seq := rapid.Uint64().Draw(t, "seq")
				w.Set(o, seq)
				want[o] = seq
			},
			"raise": func(t *rapid.T) {
				o := origins.Draw(t, "origin")
				seq := rapid.Uint64().Draw(t, "seq")
				if moved := w.Raise(o, seq); moved != (seq > want[o]) {
					t.Fatalf("Raise(%v, %d) from %d = %v", o, seq, want[o], moved)
				} else if moved {
					want[o] = seq
				}
			},
			"reset": func(t *rapid.T) {
				o := origins.Draw(t, "origin")
				seq := rapid.Uint64Max(2).Draw(t, "seq")
				w.Reset(o, seq)
				want[o] = seq
				if seq == 0 {
					delete(want, o)
				}
			},
			"change a clone": func(t *rapid.T) {
				c := w.Clone()
				for i := range c {
					c[i].Seq++
				}
				c.Set(origin("z", 1), 1)
			},
			"": func(t *rapid.T) {
				if len(w) != len(want) {
					t.Fatalf("%d dots, want %d", len(w), len(want))
				}
				if !slices.IsSortedFunc(w, func(d, e store.Dot) int { return d.Origin.Compare(e.Origin) }) {
					t.Fatalf("not sorted: %v", w)
				}
				for _, d := range w {
					if d.Seq != want[d.Origin] || w.At(d.Origin) != d.Seq {
						t.Fatalf("%v: Seq %d, At %d, want %d", d.Origin, d.Seq, w.At(d.Origin), want[d.Origin])
					}
				}
			},
		})
	})
}

// Find searches short and long vectors differently.
func TestFindAmongFewAndMany(t *testing.T) {
	var w store.VersionVector
	for n := range 100 {
		// The origins are distinct, but many differ only in their node, their start or their nonce.
		o := origin(fmt.Sprint(n%10), int64(n/20))
		o.Incarnation.Nonce = uint32(n / 10 % 2)
		if seq, found := w.Find(o); found {
			t.Fatalf("Find(%v) = %d among %d others, want none", o, seq, n)
		}
		w.Set(o, uint64(n+1))
		if seq, found := w.Find(o); seq != uint64(n+1) || !found {
			t.Fatalf("Find(%v) = %d, %t among %d, want %d", o, seq, found, n+1, n+1)
		}
	}
}

func TestSeek(t *testing.T) {
	v := store.VersionVector{{Origin: origin("b", 1), Seq: 1}, {Origin: origin("b", 3), Seq: 2}, {Origin: origin("d", 1), Seq: 3}}
	for _, tt := range []struct {
		origin store.Origin
		left   int
		found  bool
	}{
		{origin("a", 1), 3, false},
		{origin("b", 1), 3, true},
		{origin("b", 2), 2, false},
		{origin("d", 1), 1, true},
		{origin("e", 1), 0, false},
	} {
		if rest, found := v.Seek(&tt.origin); len(rest) != tt.left || found != tt.found {
			t.Errorf("Seek(%v) = %v, %t, want the last %d dots, %t", tt.origin, rest, found, tt.left, tt.found)
		}
	}
}
