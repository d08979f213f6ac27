package server_test

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// diskUsage returns the total size of the files under dir, which may change meanwhile.
func diskUsage(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error { // the callback never fails
		if err != nil {
			return nil //nolint:nilerr // the file has just been deleted
		}
		if info, err := d.Info(); err == nil {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}

func TestDeletedNamespaceLeavesTheDisks(t *testing.T) {
	testenv.LongOnly(t, "waits for two rounds of garbage collection on three nodes")
	const emptyDisk = 2 << 20 // bytes; more than a data directory without keys takes
	var configs []server.Config
	var nodes []*server.Server
	var seeds []string
	for i := range 3 {
		cfg := config(t.TempDir(), seeds...)
		cfg.Ballast = 0
		cfg.Node.KeepSuperseded = time.Second
		cfg.Node.Gossip.GCMinAge = 2 * time.Second
		cfg.Node.Gossip.GCStep = 500 * time.Millisecond
		nodes = append(nodes, open(t, cfg))
		awaitReady(t, nodes[i])
		cfg.Transport.Bind = nodes[i].PeerAddr()
		configs = append(configs, cfg)
		seeds = append(seeds, nodes[i].PeerAddr())
	}
	request := func(plan func(*kv.View) ([]node.Write, error)) {
		v := nodes[0].View()
		ws, err := plan(v)
		v.Close()
		for i := range ws {
			ws[i].Ack = node.AckAll
		}
		if err == nil {
			_, err = nodes[0].Write(t.Context(), ws)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	write(t, nodes[0], "kept", "v")
	var ns kv.Namespace
	request(func(v *kv.View) (ws []node.Write, err error) {
		ns, ws, err = v.CreateNamespace("doomed")
		random := rand.NewChaCha8([32]byte{})
		sizes := append(slices.Repeat([]int{2 << 10}, 3000), 3<<20) // both the small values and the large one exceed emptyDisk
		for i, size := range sizes {
			w := node.Write{Key: store.Key{Namespace: ns.ID, Name: fmt.Sprint(i)}, Value: make([]byte, size)}
			_, _ = random.Read(w.Value) // never fails
			ws = append(ws, w)
		}
		return ws, err
	})
	request(func(v *kv.View) ([]node.Write, error) { return v.DeleteNamespace(ns.ID) })
	firstEntry := func(s *server.Server) []*store.Entry {
		v := s.View()
		defer v.Close()
		entries, err := v.ReadView.Entries.Scan(store.Key{Namespace: ns.ID}, store.Key{Namespace: ns.ID + "\x00"}, 1)
		if err != nil {
			t.Fatal(err)
		}
		return entries
	}

	// Stop the node that reaps as soon as it has begun.
	reaper := -1
	await(t, "the first tombstone", func() bool {
		reaper = slices.IndexFunc(nodes, func(s *server.Server) bool {
			first := firstEntry(s)
			return len(first) > 0 && first[0].Tombstone && first[0].Version.Origin.Node == s.Identity().Node
		})
		return reaper >= 0
	})
	if err := nodes[reaper].Close(); err != nil {
		t.Fatal(err)
	}
	nodes[reaper] = open(t, configs[reaper])

	for i, s := range nodes {
		await(t, "the namespace to leave a disk", func() bool {
			return len(firstEntry(s)) == 0 && diskUsage(configs[i].Dir) < emptyDisk
		})
		awaitValue(t, s, "kept", "v")
	}
}
