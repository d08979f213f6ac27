package kv_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
	"hearsay/store/memstore"
)

// counted is a snapshot that counts the keys that are read from it.
type counted struct {
	store.Snapshot
	reads int
}

func (c *counted) Get(key store.Key) (*store.Entry, error) {
	c.reads++
	return c.Snapshot.Get(key)
}

func (c *counted) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	c.reads += limit
	return c.Snapshot.Scan(start, end, limit)
}

// indexed returns a view of b with an index, and the counter of its later reads.
func indexed(t *testing.T, b *apitest.Backend) (*kv.View, *counted) {
	t.Helper()
	v := viewOf(t, b)
	index, err := kv.NewIndex(v.ReadView)
	if err != nil {
		t.Fatal(err)
	}
	view := *v.ReadView
	entries := &counted{Snapshot: v.ReadView.Entries}
	view.Entries = entries
	v.ReadView = &view
	v.Index = index
	return v, entries
}

// createMany creates n namespaces in one step.
func createMany(t *testing.T, b *apitest.Backend, n int) {
	t.Helper()
	v, _ := indexed(t, b)
	var all []node.Write
	for i := range n {
		_, ws, err := v.CreateNamespace(strconv.Itoa(i))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, ws...)
	}
	accept(t, b, all...)
}

func TestNamespacesAreBounded(t *testing.T) {
	b := apitest.New(t)
	createMany(t, b, kv.MaxNamespaces-1)
	last := create(t, b, "last")
	_, _, err := viewOf(t, b).CreateNamespace("more")
	reason := fmt.Sprintf("A cluster may have at most %d namespaces. Please delete one first.", kv.MaxNamespaces)
	wantRefusal(t, "CreateNamespace", err, invalid(reason))
	remove(t, b, last.ID)
	create(t, b, "more")
}

func TestDeletedNamespacesAreBounded(t *testing.T) {
	disk := memstore.New()
	defer disk.Close()
	v := &kv.View{Index: new(kv.Index)}
	// deleteIDs stores the deletions of the namespaces with these numbers as IDs, and advances v
	// and its index.
	deleteIDs := func(first, last int) {
		t.Helper()
		v.ReadView = new(node.ReadView)
		batch := disk.NewBatch()
		for i := first; i <= last; i++ {
			key := store.Key{Namespace: store.SystemPrefix + "deleted", Name: fmt.Sprintf("%032x", i)}
			v.ReadView.SystemChanges = append(v.ReadView.SystemChanges, key)
			if err := batch.Put(&store.Entry{Key: key, Tombstone: true}); err != nil {
				t.Fatal(err)
			}
		}
		err := batch.Commit(true)
		if err == nil {
			v.ReadView.Entries, err = disk.Snapshot()
		}
		if err == nil {
			v.Index, err = v.Index.Next(v.ReadView)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	deleteIDs(1, kv.MaxDeletedNamespaces-1)
	deleteIDs(1, 1) // another node has deleted it too
	if _, _, err := v.CreateNamespace("n"); err != nil {
		t.Errorf("below the limit: %v", err)
	}
	deleteIDs(0, 0)                                   // one more reaches the limit
	for _, index := range []*kv.Index{v.Index, nil} { // without an index, the view builds one as after a restart
		v.Index = index
		if _, _, err := v.CreateNamespace("n"); !strings.Contains(fmt.Sprint(err), "has deleted 100000 namespaces") {
			t.Errorf("at the limit: %v, want a refusal", err)
		}
	}
}

func TestLookupsReadFewEntries(t *testing.T) {
	const maxReads = 100
	b := apitest.New(t)
	for range 2 * maxReads {
		remove(t, b, create(t, b, "again").ID)
	}
	createMany(t, b, 2*maxReads)
	v, entries := indexed(t, b)
	for _, title := range []string{"unknown", "again"} {
		entries.reads = 0
		_, err := v.Resolve(title)
		wantRefusal(t, "Resolve", err, notFound)
		if _, _, err := v.CreateNamespace(title); err != nil {
			t.Errorf("CreateNamespace(%q): %v", title, err)
		}
		if entries.reads > maxReads {
			t.Errorf("looking up and creating %q took %d reads, want at most %d", title, entries.reads, maxReads)
		}
	}

	// Updating the index reads only the entries of the new namespace.
	const entriesPerID = 3
	want := create(t, b, "again")
	after, entries := indexed(t, b)
	index, err := v.Index.Next(after.ReadView)
	if err != nil {
		t.Fatal(err)
	}
	if entries.reads > entriesPerID {
		t.Errorf("Next took %d reads, want at most %d", entries.reads, entriesPerID)
	}
	after.Index = index
	if got, err := after.ByTitle("again"); err != nil || got != want {
		t.Errorf("ByTitle = %v, %v, want %v", got, err, want)
	}
	if _, found := v.Index.ByTitle("again"); found {
		t.Error("Next changed the index of the earlier view")
	}
}

func TestLookupInTheIndexExtendsTheBookmark(t *testing.T) {
	b := apitest.New(t)
	n := create(t, b, "old")
	rename(t, b, n.ID, "new")
	v, _ := indexed(t, b)
	v.TrackReads(store.Bookmark{})
	_, err := v.Resolve("unknown")
	wantRefusal(t, "Resolve", err, notFound)
	if dots := v.Seen().Dots; len(dots) != 1 || dots[0].Dot != v.ReadView.Vector[0] {
		t.Errorf("the bookmark has %v, want the rename, %v", dots, v.ReadView.Vector)
	}
}

func TestIndexForgetsDiscardedWrites(t *testing.T) {
	b := apitest.New(t)
	create(t, b, "lost")
	before, _ := indexed(t, b)

	// The next view lacks the namespace, because the cluster has removed its creator and discarded
	// the write.
	v, _ := indexed(t, apitest.New(t))
	v.ReadView.Epoch.Number++
	v.ReadView.Epoch.Removed = []membership.Removed{{Node: before.ReadView.Vector[0].Origin.Node}}
	index, err := before.Index.Next(v.ReadView)
	if err != nil {
		t.Fatal(err)
	}
	v.Index = index
	v.TrackReads(store.Bookmark{})
	if _, err := v.ReadIndex(); err != nil || len(v.Seen().Dots) > 0 {
		t.Errorf("ReadIndex = %v with the bookmark %+v, want no write in it", err, v.Seen())
	}
}
