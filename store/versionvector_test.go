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
	return store.Origin{Node: store.NodeID(node), Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: start}}}
}

func TestVersionVector(t *testing.T) {
	var w store.VersionVector
	if got := w.At(origin("a", 1)); got != 0 {
		t.Errorf("At of an unknown origin = %d, want 0", got)
	}
	w.Set(origin("b", 1), 5)
	w.Set(origin("a", 2), 7)
	w.Set(origin("a", 1), 3)
	want := store.VersionVector{{Origin: origin("a", 1), Seq: 3}, {Origin: origin("a", 2), Seq: 7}, {Origin: origin("b", 1), Seq: 5}}
	if !slices.Equal(w, want) {
		t.Fatalf("after three Sets: %v, want %v", w, want)
	}
	if w.Raise(origin("b", 1), 5) || w.Raise(origin("b", 1), 4) || w.At(origin("b", 1)) != 5 {
		t.Errorf("after Raise to 5 and to 4: %v, want b to stay at 5", w)
	}
	if !w.Raise(origin("b", 1), 6) || w.At(origin("b", 1)) != 6 {
		t.Errorf("after Raise to 6: %v, want b at 6", w)
	}
	for _, id := range []store.NodeID{"", "a", "aa", "b", "c"} {
		var of store.VersionVector
		for _, d := range w {
			if d.Origin.Node == id {
				of = append(of, d)
			}
		}
		if got := w.Of(id); !slices.Equal(got, of) {
			t.Errorf("Of(%q) = %v, want %v", id, got, of)
		}
	}
	w.Set(origin("b", 1), 2)
	if got := w.At(origin("b", 1)); got != 2 {
		t.Errorf("At after Set to a lower number = %d, want 2", got)
	}
	w.Reset(origin("c", 1), 0)
	if w.Raise(origin("c", 1), 0) || len(w) != 3 {
		t.Errorf("Raise of a new origin to 0 = %v, want no change", w)
	}
}

func TestCovers(t *testing.T) {
	a1b2 := store.VersionVector{{Origin: origin("a", 1), Seq: 1}, {Origin: origin("b", 1), Seq: 2}}
	tests := []struct {
		name string
		w, v store.VersionVector
		want bool
	}{
		{"an empty vector covers an empty vector", nil, nil, true},
		{"any vector covers an empty vector", a1b2, nil, true},
		{"an empty vector covers no write", nil, a1b2, false},
		{"a vector covers itself", a1b2, a1b2, true},
		{"a later write is not covered", a1b2, store.VersionVector{{Origin: origin("b", 1), Seq: 3}}, false},
		{"another incarnation is not covered", a1b2, store.VersionVector{{Origin: origin("a", 2), Seq: 1}}, false},
		{"sequence number 0 is always covered", a1b2, store.VersionVector{{Origin: origin("c", 1), Seq: 0}}, true},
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
