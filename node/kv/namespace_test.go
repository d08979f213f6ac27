package kv_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
)

var (
	notFound = kv.Error{Status: 404, Code: kv.CodeNamespaceNotFound, Reason: "namespace not found"}
	taken    = kv.Error{Status: 400, Code: kv.CodeTitleTaken, Reason: "a namespace with this account ID and title already exists"}
)

func create(t testing.TB, b *apitest.Backend, title string) kv.Namespace {
	t.Helper()
	n, ws, err := look(t, b).CreateNamespace(title)
	if err != nil {
		t.Fatalf("CreateNamespace(%q): %v", title, err)
	}
	accept(t, b, ws...)
	return n
}

func rename(t *testing.T, b *apitest.Backend, id, title string) {
	t.Helper()
	_, ws, err := look(t, b).RenameNamespace(id, title)
	if err != nil {
		t.Fatalf("RenameNamespace(%s, %q): %v", id, title, err)
	}
	accept(t, b, ws...)
}

func remove(t *testing.T, b *apitest.Backend, id string) {
	t.Helper()
	ws, err := look(t, b).DeleteNamespace(id)
	if err != nil {
		t.Fatalf("DeleteNamespace(%s): %v", id, err)
	}
	accept(t, b, ws...)
}

// wantAll checks every way of looking up namespaces against want, which maps
// IDs to titles.
func wantAll(t *testing.T, b *apitest.Backend, want map[string]string) {
	t.Helper()
	v := look(t, b)
	all, err := v.Namespaces()
	if err != nil {
		t.Fatalf("Namespaces: %v", err)
	}
	if len(all) != len(want) || !slices.IsSortedFunc(all, func(a, b kv.Namespace) int { return strings.Compare(a.ID, b.ID) }) {
		t.Errorf("Namespaces = %v, want %v, by id", all, want)
	}
	for _, n := range all {
		if n.Title != want[n.ID] {
			t.Errorf("namespace %s shows as %q, want %q", n.ID, n.Title, want[n.ID])
		}
		if got, err := v.Namespace(n.ID); err != nil || got != n {
			t.Errorf("Namespace(%s) = %v, %v, want %v", n.ID, got, err, n)
		}
		if got, err := v.ByTitle(n.Title); err != nil || got != n {
			t.Errorf("ByTitle(%q) = %v, %v, want %v", n.Title, got, err, n)
		}
		for _, ref := range []string{n.ID, n.Title} {
			if got, err := v.Resolve(ref); err != nil || got != n.ID {
				t.Errorf("Resolve(%q) = %s, %v, want %s", ref, got, err, n.ID)
			}
		}
		if err := v.CheckNamespace(n.ID); err != nil {
			t.Errorf("CheckNamespace(%s): %v", n.ID, err)
		}
	}
}

func TestNamespaceLifecycle(t *testing.T) {
	b := apitest.New(t)
	a := create(t, b, "a")
	if !regexp.MustCompile(`^[0-9a-f]{32}$`).MatchString(a.ID) {
		t.Errorf("id is %q, want 32 hexadecimal digits", a.ID)
	}
	c := create(t, b, "c")
	wantAll(t, b, map[string]string{a.ID: "a", c.ID: "c"})

	rename(t, b, a.ID, "b")
	wantAll(t, b, map[string]string{a.ID: "b", c.ID: "c"})
	rename(t, b, a.ID, "b") // to itself
	wantAll(t, b, map[string]string{a.ID: "b", c.ID: "c"})

	again := create(t, b, "a") // the renamed one keeps its first id
	wantAll(t, b, map[string]string{a.ID: "b", c.ID: "c", again.ID: "a"})

	remove(t, b, again.ID)
	wantAll(t, b, map[string]string{a.ID: "b", c.ID: "c"})
	third := create(t, b, "a")
	if third.ID == a.ID || third.ID == again.ID {
		t.Errorf("id %s was used before", third.ID)
	}
	wantAll(t, b, map[string]string{a.ID: "b", c.ID: "c", third.ID: "a"})
}

func TestNamespaceRefuses(t *testing.T) {
	b := apitest.New(t)
	n := create(t, b, "n")
	create(t, b, "other")
	gone := create(t, b, "gone")
	remove(t, b, gone.ID)
	v := look(t, b)
	tests := []struct {
		title string
		want  kv.Error
	}{
		{"", kv.Error{Status: 400, Code: kv.CodeTitleMissing, Reason: "a namespace needs a title"}},
		{"\xff", invalid("a title must be valid UTF-8")},
		{strings.Repeat("é", 513), invalid("a title may have at most 512 characters")},
		{"other", taken},
	}
	for _, tt := range tests {
		_, _, err := v.CreateNamespace(tt.title)
		wantRefusal(t, fmt.Sprintf("CreateNamespace(%q)", tt.title), err, tt.want)
		_, _, err = v.RenameNamespace(n.ID, tt.title)
		wantRefusal(t, fmt.Sprintf("RenameNamespace(%q)", tt.title), err, tt.want)
	}
	if _, _, err := v.CreateNamespace(strings.Repeat("é", 512)); err != nil {
		t.Errorf("CreateNamespace of 512 characters: %v", err)
	}
	for _, ref := range []string{"", "unknown", gone.ID, "gone", strings.Repeat("0", 32), "system/namespaces", "system/renamed"} {
		_, err := v.Resolve(ref)
		wantRefusal(t, fmt.Sprintf("Resolve(%q)", ref), err, notFound)
		_, err = v.Namespace(ref)
		wantRefusal(t, fmt.Sprintf("Namespace(%q)", ref), err, notFound)
		wantRefusal(t, fmt.Sprintf("CheckNamespace(%q)", ref), v.CheckNamespace(ref), notFound)
		_, _, err = v.RenameNamespace(ref, "new")
		wantRefusal(t, fmt.Sprintf("RenameNamespace(%q)", ref), err, notFound)
		_, err = v.DeleteNamespace(ref)
		wantRefusal(t, fmt.Sprintf("DeleteNamespace(%q)", ref), err, notFound)
	}
}

// Two regions create the same title before they hear of each other.
func TestOneTitleCreatedTwiceIsOneNamespace(t *testing.T) {
	here, there := apitest.New(t), apitest.New(t)
	there.Advance(time.Second)
	if a, b := create(t, here, "n"), create(t, there, "n"); a.ID != b.ID {
		t.Errorf("one title has the ids %s and %s", a.ID, b.ID)
	}
	v := *look(t, here)
	v.Cluster = "another"
	other, _, err := v.CreateNamespace("new")
	if err != nil {
		t.Fatalf("CreateNamespace: %v", err)
	}
	if same := create(t, here, "new"); same.ID == other.ID {
		t.Errorf("two clusters gave one title the id %s", same.ID)
	}
}

// Two regions make writes that are valid on their own. Then a third node receives both.
func TestTwoNamespacesWithOneTitle(t *testing.T) {
	tests := []struct {
		name string
		// here and there each run on their own backend. The clock of there is a
		// second ahead.
		here, there func(t *testing.T, b *apitest.Backend, submit func(...node.Write))
		title       string // the title that the first namespace keeps, and that the second one has with its ID
	}{
		{
			"one is renamed to the title with which the other is created",
			func(t *testing.T, b *apitest.Backend, submit func(...node.Write)) {
				n, ws, _ := look(t, b).CreateNamespace("old")
				submit(ws...)
				_, ws, err := look(t, b).RenameNamespace(n.ID, "n")
				if err != nil {
					t.Fatalf("rename: %v", err)
				}
				submit(ws...)
			},
			func(t *testing.T, b *apitest.Backend, submit func(...node.Write)) {
				_, ws, _ := look(t, b).CreateNamespace("n")
				submit(ws...)
			},
			"n",
		},
		{
			"both renamed to one title",
			func(t *testing.T, b *apitest.Backend, submit func(...node.Write)) {
				n, ws, _ := look(t, b).CreateNamespace("n")
				submit(ws...)
				_, ws, _ = look(t, b).RenameNamespace(n.ID, "m")
				submit(ws...)
			},
			func(t *testing.T, b *apitest.Backend, submit func(...node.Write)) {
				n, ws, _ := look(t, b).CreateNamespace("other")
				submit(ws...)
				_, ws, _ = look(t, b).RenameNamespace(n.ID, "m")
				submit(ws...)
			},
			"m",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			here := apitest.New(t)
			there := apitest.New(t)
			both := apitest.New(t)
			there.Advance(time.Second)
			run := func(b *apitest.Backend, f func(*testing.T, *apitest.Backend, func(...node.Write))) {
				f(t, b, func(ws ...node.Write) {
					accept(t, b, ws...)
					accept(t, both, ws...)
				})
			}
			run(here, tt.here)
			run(there, tt.there)
			all, err := look(t, both).Namespaces()
			if err != nil || len(all) != 2 {
				t.Fatalf("Namespaces = %v, %v, want two", all, err)
			}
			slices.SortFunc(all, func(a, b kv.Namespace) int { return int(a.Created - b.Created) })
			wantAll(t, both, map[string]string{
				all[0].ID: tt.title,
				all[1].ID: tt.title + " (" + all[1].ID + ")",
			})
		})
	}
}

// A lookup by title visits no other namespace.
func BenchmarkResolve(b *testing.B) {
	backend := apitest.New(b)
	for i := range 1000 {
		create(b, backend, fmt.Sprint("title ", i))
	}
	v := look(b, backend)
	id, err := v.Resolve("title 500")
	if err != nil {
		b.Fatal(err)
	}
	for name, ref := range map[string]string{"id": id, "title": "title 500"} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := v.Resolve(ref); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestOnlyStableDeletionsAreReaped(t *testing.T) {
	b := apitest.New(t)
	create(t, b, "live")
	gone := create(t, b, "gone")
	remove(t, b, gone.ID)
	if ids, _, err := look(t, b).Reapable(""); err != nil || len(ids) != 0 {
		t.Errorf("right after the deletion, Reapable = %v, %v, want none", ids, err)
	}
	for range 15 {
		b.Advance(time.Minute)
		b.Step()
	}
	if ids, _, err := look(t, b).Reapable(""); err != nil || !slices.Equal(ids, []string{gone.ID}) {
		t.Errorf("after 15 minutes, Reapable = %v, %v, want %s", ids, err, gone.ID)
	}
}

func TestDeletionsAreReapedInPages(t *testing.T) {
	const page = 64
	b := apitest.New(t)
	for range page + 1 {
		remove(t, b, create(t, b, "gone").ID)
	}
	for range 15 {
		b.Advance(time.Minute)
		b.Step()
	}
	first, next, err := look(t, b).Reapable("")
	if err != nil || len(first) != page {
		t.Fatalf("Reapable = %d IDs, %v, want %d", len(first), err, page)
	}
	if rest, end, err := look(t, b).Reapable(next); err != nil || len(rest) != 1 || end != "" {
		t.Errorf("Reapable(%q) = %v, %q, %v, want the last ID", next, rest, end, err)
	}
}
