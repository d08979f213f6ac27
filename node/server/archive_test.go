package server

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"testing"

	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/kv"
	"hearsay/store"
	"hearsay/store/pebblestore"
)

// markRemoved changes the closed store in dir as if its cluster had removed the node, and had kept
// only the given writes.
func markRemoved(t *testing.T, dir string, kept store.Dot) {
	t.Helper()
	st, err := pebblestore.Open(dir, pebblestore.DefaultOptions())
	if err != nil {
		t.Fatal(err)
	}
	saved, readErr := node.ReadSavedState(st)
	saved.Membership.Epoch.Removed = []membership.Removed{
		{Node: kept.Origin.Node, Ranges: []membership.SeqRange{{Origin: kept.Origin, Through: kept.Seq}}},
	}
	text, encodeErr := json.Marshal(saved.Membership)
	b := st.NewBatch()
	if err := errors.Join(readErr, encodeErr, b.SetMeta("membership", text), b.Commit(true), b.Close(), st.Close()); err != nil {
		t.Fatal(err)
	}
}

// A removed node leaves a backup even if it is the only one to know of a change to a namespace, and
// has no key to save.
func TestArchiveSavesChangesOfNamespaces(t *testing.T) {
	tests := map[string]struct {
		change func(v *kv.View, id string) ([]node.Write, error)
		titles []string // after the backup has been restored into a cluster that lacks the change
	}{
		"none":     {},
		"deletion": {change: (*kv.View).DeleteNamespace},
		"creation": {
			change: func(v *kv.View, _ string) ([]node.Write, error) {
				_, ws, err := v.CreateNamespace("new")
				return ws, err
			},
			titles: []string{"new", "old"},
		},
		"rename": {
			change: func(v *kv.View, id string) ([]node.Write, error) {
				_, ws, err := v.RenameNamespace(id, "new")
				return ws, err
			},
			titles: []string{"new"},
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := loneConfig(t)
			cfg.Ballast = 0
			s := openReady(t, cfg)
			id := createNamespace(t, s, "old")
			v := s.View()
			kept := v.ReadView.Vector[0]
			v.Close()
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			cluster := filledDirectory{cfg: cfg}.clone(t)

			s = openReady(t, cfg)
			if tt.change != nil {
				submit(t, s, func(v *kv.View) ([]node.Write, error) { return tt.change(v, id) })
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			markRemoved(t, s.dir.store(), kept)
			archive, err := ArchiveData(cfg.Dir)
			if err != nil {
				t.Fatal(err)
			}
			if archive.Keys != 0 {
				t.Errorf("the backup has %d keys, want none", archive.Keys)
			}
			if got, want := archive.Backup != "", tt.change != nil; got != want {
				t.Fatalf("ArchiveData left a backup: %v, want %v", got, want)
			}
			if archive.Backup == "" {
				return
			}
			if got := titlesAfterRestore(t, openReady(t, cluster.cfg), archive.Backup); !slices.Equal(got, tt.titles) {
				t.Errorf("the restore leaves the namespaces %q, want %q", got, tt.titles)
			}
		})
	}
}

func titlesAfterRestore(t *testing.T, s *Server, path string) (titles []string) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := s.Restore(t.Context(), f, client.RestoreOptions{}); err != nil {
		t.Fatal(err)
	}
	v := s.View()
	defer v.Close()
	all, err := v.Namespaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, ns := range all {
		titles = append(titles, ns.Title)
	}
	slices.Sort(titles)
	return titles
}
