package kv_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/store"
	"hearsay/store/memstore"
)

// An action is a request that succeeded, as its client saw it.
type action struct {
	verb      string // "create", "rename" or "delete"
	id, title string
	entries   []*store.Entry // the model never looks into them
}

// A replica receives the entries of actions one at a time, in any order.
type replica struct {
	disk     *memstore.Store
	received map[*store.Entry]bool
	index    *kv.Index
}

func (r replica) receive(t *testing.T, e *store.Entry) {
	t.Helper()
	r.received[e] = true
	if old, err := r.disk.Get(e.Key); err == nil && !e.Supersedes(old) {
		return
	}
	b := r.disk.NewBatch()
	if err := errors.Join(b.Put(e), b.Commit(false), b.Close()); err != nil {
		t.Fatal(err)
	}
	view := r.view(t, 0).ReadView
	view.SystemChanges = []store.Key{e.Key}
	next, err := r.index.Next(view)
	if err != nil {
		t.Fatal(err)
	}
	*r.index = *next
}

func (r replica) view(t *testing.T, now int) *kv.View {
	t.Helper()
	entries, err := r.disk.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	return &kv.View{Now: clock.Reading{Wall: int64(now)}, ReadView: &node.ReadView{Entries: entries}, Cluster: "c", Index: r.index}
}

// expect returns what the clients' actions mean for r: the title of each live ID, and which IDs have been
// renamed or deleted. settled is false while r has only a part of some action.
func (r replica) expect(history []action) (titles map[string]string, renamed, deleted map[string]bool, settled bool) {
	titles = map[string]string{}
	renamed = map[string]bool{}
	deleted = map[string]bool{}
	settled = true
	for _, a := range history {
		if slices.ContainsFunc(a.entries, func(e *store.Entry) bool { return !r.received[e] }) {
			settled = settled && !slices.ContainsFunc(a.entries, func(e *store.Entry) bool { return r.received[e] })
			continue
		}
		switch {
		case deleted[a.id]:
		case a.verb == "delete":
			deleted[a.id] = true
			delete(titles, a.id)
		case a.verb == "rename":
			titles[a.id] = a.title
			renamed[a.id] = true
		case !renamed[a.id]:
			titles[a.id] = a.title
		}
	}
	return titles, renamed, deleted, settled
}

// check compares the namespaces of r with the model, and returns them.
func (r replica) check(t *testing.T, history []action) []kv.Namespace {
	t.Helper()
	titles, renamed, deleted, settled := r.expect(history)
	v := r.view(t, 0)
	all, err := v.Namespaces()
	if err != nil {
		t.Fatal(err)
	}
	for id := range deleted {
		if v.CheckNamespace(id) == nil || slices.ContainsFunc(all, func(n kv.Namespace) bool { return n.ID == id }) {
			t.Fatalf("%s is live after its deletion; history: %v", id, history)
		}
	}
	if !settled {
		return all
	}
	if len(all) != len(titles) {
		t.Fatalf("Namespaces = %v, want %v; history: %v", all, titles, history)
	}
	for _, n := range all {
		holder, err := v.Resolve(titles[n.ID])
		want := titles[n.ID]
		if holder != n.ID {
			want += " (" + n.ID + ")"
		}
		shown, titleErr := v.Title(n.ID)
		rightHolder := titles[holder] == titles[n.ID] && (renamed[holder] || !renamed[n.ID])
		if err != nil || titleErr != nil || n.Title != want || shown != want || !rightHolder {
			t.Fatalf("%s is listed as %q and shown as %q, %v, want %q, and %q resolves to %s, %v; history: %v",
				n.ID, n.Title, shown, titleErr, want, titles[n.ID], holder, err, history)
		}
	}
	return all
}

// act makes a random request at r. It returns false if the request was refused.
func (r replica) act(t *testing.T, rng *rand.Rand, history []action, now int) (action, bool) {
	t.Helper()
	v := r.view(t, now)
	a := action{verb: "create", title: string(rune('a' + rng.IntN(3)))}
	if len(history) > 0 {
		verbs := []string{"create", "create", "rename", "delete"}
		a.verb = verbs[rng.IntN(len(verbs))]
		a.id = history[rng.IntN(len(history))].id
	}
	var ws []node.Write
	var err error
	switch a.verb {
	case "create":
		var n kv.Namespace
		n, ws, err = v.CreateNamespace(a.title)
		a.id = n.ID
		titles, _, deleted, _ := r.expect(history)
		if deleted[a.id] || titles[a.id] != "" {
			t.Fatalf("a creation reused %s, which its replica knew; history: %v", a.id, history)
		}
	case "rename":
		_, ws, err = v.RenameNamespace(a.id, a.title)
	case "delete":
		ws, err = v.DeleteNamespace(a.id)
	}
	for _, w := range ws {
		version := store.Version{Timestamp: clock.Timestamp{Wall: int64(now)}}
		a.entries = append(a.entries, &store.Entry{Key: w.Key, Value: w.Value, Tombstone: w.Delete, Version: version})
	}
	return a, err == nil
}

func TestNamespacesAgainstModel(t *testing.T) {
	for seed := range uint64(200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			replicas := make([]replica, 3)
			for i := range replicas {
				replicas[i] = replica{disk: memstore.New(), received: map[*store.Entry]bool{}, index: &kv.Index{}}
			}
			var history []action
			var entries []*store.Entry
			for now := 1; now <= 100; now++ {
				r := replicas[rng.IntN(len(replicas))]
				if len(entries) > 0 && rng.IntN(3) > 0 {
					r.receive(t, entries[rng.IntN(len(entries))])
				} else if a, ok := r.act(t, rng, history, now); ok {
					history = append(history, a)
					entries = append(entries, a.entries...)
					for _, e := range a.entries {
						r.receive(t, e)
					}
				}
				r.check(t, history)
			}
			for _, r := range replicas {
				for _, i := range rng.Perm(len(entries)) {
					r.receive(t, entries[i])
				}
				if got, want := r.check(t, history), replicas[0].check(t, history); !slices.Equal(got, want) {
					t.Fatalf("replicas with the same entries list %v and %v", got, want)
				}
			}
		})
	}
}
