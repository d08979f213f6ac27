package memstore

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hearsay/store"
)

// The keys are prefixes of each other, and have bytes that differ in either half or are zero.
func TestTrieIsASortedMap(t *testing.T) {
	text := rapid.Map(rapid.SliceOfN(rapid.SampledFrom([]byte{0, 1, 0x10, 0x11, 0xff}), 0, 3), func(b []byte) string { return string(b) })
	keys := rapid.Custom(func(t *rapid.T) store.Key {
		return store.Key{Namespace: rapid.SampledFrom([]string{"", "\x00", "a", "ab", "b"}).Draw(t, "namespace"), Name: text.Draw(t, "name")}
	})
	check := func(t *rapid.T, got trie, want map[store.Key]*store.Entry) {
		start := keys.Draw(t, "start")
		if e := got.get(&start); e != want[start] {
			t.Fatalf("get(%q) = %v, want %v", start, e, want[start])
		}
		var visited, following []*store.Entry
		limit := rapid.IntRange(1, 100).Draw(t, "limit")
		got.eachFrom(&start, func(e *store.Entry) bool {
			visited = append(visited, e)
			return len(visited) < limit
		})
		for _, key := range slices.SortedFunc(maps.Keys(want), store.Key.Compare) {
			if key.Compare(start) >= 0 && len(following) < limit {
				following = append(following, want[key])
			}
		}
		if !slices.Equal(visited, following) {
			t.Fatalf("the entries from %q are %v, want %v", start, visited, following)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		var current trie
		model := map[store.Key]*store.Entry{}
		for range 100 {
			before, modelBefore := current, maps.Clone(model)
			if key := keys.Draw(t, "key"); model[key] != nil && rapid.Bool().Draw(t, "remove") {
				current = current.without(&key)
				delete(model, key)
			} else {
				model[key] = &store.Entry{Key: key}
				current = current.with(model[key])
			}
			check(t, current, model)
			check(t, before, modelBefore)
		}
	})
}
