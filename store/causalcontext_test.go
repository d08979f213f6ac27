package store_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/store"
)

// wrote returns the entry that node wrote at time wall with context k.
func wrote(node string, wall int64, k store.CausalContext) *store.Entry {
	return &store.Entry{Version: version(wall, 0, node, 1, 1), Context: k}
}

func wall(n int64) clock.Timestamp { return clock.Timestamp{Wall: clock.Time(n)} }

func TestSaw(t *testing.T) {
	e := wrote("c", 20, store.CausalContext{
		Through: wall(5), MaybeThrough: wall(12),
		Versions: []store.Version{version(10, 0, "a", 1, 1), version(15, 0, "b", 1, 1)},
	})
	tests := []struct {
		name      string
		v         store.Version
		saw, sure bool
	}{
		{"at Through", version(5, 0, "x", 1, 1), true, true},
		{"just above Through", version(5, 1, "x", 1, 1), false, false},
		{"from the same origin", version(19, 0, "c", 1, 1), true, true},
		{"from an earlier incarnation of the same node", version(19, 0, "c", 0, 1), false, true},
		{"listed", version(10, 0, "a", 1, 1), true, true},
		{"older than a listed version", version(9, 0, "a", 1, 1), true, true},
		{"newer than a listed version", version(13, 0, "a", 1, 1), false, true},
		{"newer than a listed version, but below MaybeThrough", version(11, 0, "a", 1, 1), false, false},
		{"at MaybeThrough", version(12, 0, "x", 1, 1), false, false},
		{"above MaybeThrough", version(12, 1, "x", 1, 1), false, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if saw, sure := e.Saw(tt.v); saw != tt.saw || sure != tt.sure {
				t.Errorf("Saw(%v) = %v, %v, want %v, %v", tt.v, saw, sure, tt.saw, tt.sure)
			}
		})
	}
}

func TestCausalContextIsBounded(t *testing.T) {
	var k store.CausalContext
	for i := range int64(store.MaxContextVersions) {
		k = k.WithEntry(wrote(fmt.Sprintf("%02d", i), 100+i, store.CausalContext{}))
	}
	if len(k.Versions) != store.MaxContextVersions || !k.MaybeThrough.IsZero() {
		t.Fatalf("%d origins: got %d versions and MaybeThrough %v, want all versions and a zero MaybeThrough",
			store.MaxContextVersions, len(k.Versions), k.MaybeThrough)
	}
	more := k.WithEntry(wrote("one more", 200, store.CausalContext{}))
	if len(more.Versions) != store.MaxContextVersions || more.MaybeThrough != wall(100) {
		t.Errorf("one origin too many: got %d versions and MaybeThrough %v, want %d and %v",
			len(more.Versions), more.MaybeThrough, store.MaxContextVersions, wall(100))
	}

	// The dropped version is the only one that is in doubt.
	e := wrote("me", 300, more)
	if saw, sure := e.Saw(version(100, 0, "00", 1, 1)); saw || sure {
		t.Errorf("Saw(the dropped version) = %v, %v, want false, false", saw, sure)
	}
	if saw, sure := e.Saw(version(150, 0, "unknown", 1, 1)); saw || !sure {
		t.Errorf("Saw(a version of an unknown origin) = %v, %v, want false, true", saw, sure)
	}

	// The doubt ends once the resolved timestamp has passed that version.
	covered := more.ForOrigin(version(0, 0, "me", 1, 1).Origin, wall(100))
	if covered.Through != wall(100) || !covered.MaybeThrough.IsZero() {
		t.Errorf("with the resolved timestamp at MaybeThrough, Through is %v and MaybeThrough %v, want %v and zero",
			covered.Through, covered.MaybeThrough, wall(100))
	}
}

// A causal context agrees with an unbounded set of versions.
func TestCausalContextAgainstSets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		// Before each write to the key, its origin learns a random subset of the earlier versions.
		type written struct {
			e    *store.Entry
			past map[store.Version]bool
		}
		var all []written
		seen := map[string][]int{}
		for i := range int64(rapid.IntRange(1, 14).Draw(t, "writes")) {
			node := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "node")
			for j := range all {
				if rapid.Bool().Draw(t, "sees") {
					seen[node] = append(seen[node], j)
				}
			}
			var k store.CausalContext
			past := map[store.Version]bool{}
			for _, j := range seen[node] {
				k = k.WithEntry(all[j].e)
				past[all[j].e.Version] = true
				for v := range all[j].past {
					past[v] = true
				}
			}
			e := wrote(node, 10+i, store.CausalContext{})
			e.Context = k.ForOrigin(e.Version.Origin, clock.Timestamp{})
			seen[node] = append(seen[node], len(all))
			all = append(all, written{e, past})
		}
		for i, w := range all {
			if !slices.IsSortedFunc(w.e.Context.Versions, func(v, u store.Version) int { return v.Origin.Compare(u.Origin) }) {
				t.Fatalf("versions %v are not sorted by origin", w.e.Context.Versions)
			}
			for _, older := range all[:i] {
				if saw, sure := w.e.Saw(older.e.Version); saw != w.past[older.e.Version] || !sure {
					t.Fatalf("entry %v: Saw(%v) = %v, %v, want %v, true", w.e.Version, older.e.Version, saw, sure, w.past[older.e.Version])
				}
			}
		}
	})
}
