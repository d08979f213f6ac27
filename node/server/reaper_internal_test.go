package server

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/store"
)

// A write that began before a deletion, or at a node that had not heard of it, may arrive after the
// namespace has been emptied.
func TestReaperTakesAllPagesAndLateWrites(t *testing.T) {
	cfg := loneConfig(t)
	cfg.Ballast = 0
	cfg.Node.Gossip.GCMinAge = 2 * time.Second
	cfg.Node.Gossip.GCStep = 100 * time.Millisecond
	s := openReady(t, cfg)
	doomed := createNamespace(t, s, "doomed")
	kept := createNamespace(t, s, "kept")
	fill := func(id string, keys int) {
		submit(t, s, func(*kv.View) (ws []node.Write, _ error) {
			for i := range keys {
				ws = append(ws, node.Write{Key: store.Key{Namespace: id, Name: fmt.Sprint(keys, "-", i)}, Value: []byte("v")})
			}
			return ws, nil
		})
	}
	scan := func(id string) []*store.Entry {
		v := s.View()
		defer v.Close()
		entries, err := v.ReadView.Entries.Scan(store.Key{Namespace: id}, store.Key{Namespace: id + "\x00"}, 10000)
		if err != nil {
			t.Fatal(err)
		}
		return entries
	}
	live := func(id string) int {
		return len(slices.DeleteFunc(scan(id), func(e *store.Entry) bool { return e.Tombstone }))
	}
	fill(doomed, 2500) // several pages of keys
	fill(kept, 3)
	submit(t, s, func(v *kv.View) ([]node.Write, error) { return v.DeleteNamespace(doomed) })
	await(t, "the keys to be deleted", func() bool { return live(doomed) == 0 })
	// A reaper that deleted tombstones again would keep them from being collected.
	await(t, "the tombstones to be collected", func() bool { return len(scan(doomed)) == 0 })

	fill(doomed, 1)
	await(t, "the late write to be deleted", func() bool { return live(doomed) == 0 })
	if got := live(kept); got != 3 {
		t.Errorf("another namespace has %d of its 3 keys", got)
	}
}

// The reaper reads the deleted namespaces in pages of 64.
func TestReaperTakesAllDeletedNamespaces(t *testing.T) {
	cfg := loneConfig(t)
	cfg.Ballast = 0
	cfg.Node.Gossip.GCMinAge = 2 * time.Second
	cfg.Node.Gossip.GCStep = 100 * time.Millisecond
	s := openReady(t, cfg)
	var keys []store.Key
	submit(t, s, func(v *kv.View) (all []node.Write, _ error) {
		for i := range 150 {
			key := store.Key{Namespace: fmt.Sprintf("%032x", i), Name: "k"}
			deletion, err := v.Deletion(key.Namespace)
			if err != nil {
				return nil, err
			}
			keys = append(keys, key)
			all = append(all, node.Write{Key: key, Value: []byte("v")})
			all = append(all, deletion...)
		}
		return all, nil
	})
	await(t, "all keys to be deleted", func() bool {
		v := s.View()
		defer v.Close()
		return !slices.ContainsFunc(keys, func(key store.Key) bool {
			_, err := node.Read(v.Now, v.ReadView, key)
			return err == nil
		})
	})
}
