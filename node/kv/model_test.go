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

// A model is the state of the namespaces that a replica should have, by ID.
type model struct {
	titles           map[string]string // of the live namespaces
	renamed, deleted map[string]bool
	// partial is true if the replica has only some entries of an action. The model ignores that
	// action.
	partial bool
}

// expect returns the model of the actions that r has received completely.
func (r replica) expect(history []action) model {
	m := model{titles: map[string]string{}, renamed: map[string]bool{}, deleted: map[string]bool{}}
	for _, a := range history {
		received := 0
		for _, e := range a.entries {
			if r.received[e] {
				received++
			}
		}
		switch {
		case received < len(a.entries):
			m.partial = m.partial || received > 0
		case m.deleted[a.id]:
			// Nothing undoes a deletion.
		case a.verb == "delete":
			m.deleted[a.id] = true
			delete(m.titles, a.id)
		case a.verb == "rename":
			m.titles[a.id] = a.title
			m.renamed[a.id] = true
		case !m.renamed[a.id]: // a creation does not undo a rename
			m.titles[a.id] = a.title
		}
	}
	return m
}

// check compares the namespaces of r with the model, and returns them.
func (r replica) check(t *testing.T, history []action) []kv.Namespace {
	t.Helper()
	m := r.expect(history)
	v := r.view(t, 0)
	all, err := v.Namespaces()
	if err != nil {
		t.Fatal(err)
	}
	for id := range m.deleted {
		if v.CheckNamespace(id) == nil {
			t.Fatalf("%s is live after its deletion; history: %v", id, history)
		}
		if slices.ContainsFunc(all, func(n kv.Namespace) bool { return n.ID == id }) {
			t.Fatalf("%s is listed after its deletion; history: %v", id, history)
		}
	}
	if m.partial {
		return all
	}
	if len(all) != len(m.titles) {
		t.Fatalf("Namespaces = %v, want %v; history: %v", all, m.titles, history)
	}
	for _, n := range all {
		if err := m.checkTitle(v, n); err != nil {
			t.Fatalf("namespace %s: %v; history: %v", n.ID, err, history)
		}
	}
	return all
}

// checkTitle checks the title with which v lists and shows n. If several namespaces have one title,
// the title resolves to the one that keeps it, and the others are shown with their IDs.
func (m model) checkTitle(v *kv.View, n kv.Namespace) error {
	title := m.titles[n.ID]
	keeper, err := v.Resolve(title)
	switch {
	case err != nil:
		return fmt.Errorf("Resolve(%q): %w", title, err)
	case m.titles[keeper] != title:
		return fmt.Errorf("%q resolves to %s, which has the title %q", title, keeper, m.titles[keeper])
	case m.renamed[n.ID] && !m.renamed[keeper]:
		return fmt.Errorf("it was renamed to %q, so it should keep that title instead of %s", title, keeper)
	}

	want := title
	if keeper != n.ID {
		want += " (" + n.ID + ")"
	}
	if n.Title != want {
		return fmt.Errorf("it is listed as %q, want %q", n.Title, want)
	}
	shown, err := v.Title(n.ID)
	if err == nil && shown != want {
		return fmt.Errorf("it is shown as %q, want %q", shown, want)
	}
	return err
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
		if m := r.expect(history); m.deleted[a.id] || m.titles[a.id] != "" {
			t.Fatalf("a creation reused %s, which its replica knew; history: %v", a.id, history)
		}
	case "rename":
		_, ws, err = v.RenameNamespace(a.id, a.title)
	case "delete":
		ws, err = v.DeleteNamespace(a.id)
	}
	for _, w := range ws {
		version := store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(now)}}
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

			// Once they have all entries, the replicas agree.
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
