package kv_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
)

var (
	notFound = kv.Error{Status: 404, Code: kv.CodeNamespaceNotFound, Reason: "namespace not found"}
	taken    = kv.Error{Status: 400, Code: kv.CodeTitleTaken, Reason: "a namespace with this account ID and title already exists"}
)

func create(t testing.TB, b *apitest.Backend, title string) kv.Namespace {
	t.Helper()
	n, ws, err := viewOf(t, b).CreateNamespace(title)
	if err != nil {
		t.Fatalf("CreateNamespace(%q): %v", title, err)
	}
	accept(t, b, ws...)
	return n
}

func rename(t *testing.T, b *apitest.Backend, id, title string) {
	t.Helper()
	_, ws, err := viewOf(t, b).RenameNamespace(id, title)
	if err != nil {
		t.Fatalf("RenameNamespace(%s, %q): %v", id, title, err)
	}
	accept(t, b, ws...)
}

func remove(t *testing.T, b *apitest.Backend, id string) {
	t.Helper()
	ws, err := viewOf(t, b).DeleteNamespace(id)
	if err != nil {
		t.Fatalf("DeleteNamespace(%s): %v", id, err)
	}
	accept(t, b, ws...)
}

// wantAll checks every way of looking up namespaces against want, which maps IDs to titles.
func wantAll(t *testing.T, b *apitest.Backend, want map[string]string) {
	t.Helper()
	v := viewOf(t, b)
	all, err := v.Namespaces()
	if err != nil {
		t.Fatalf("Namespaces: %v", err)
	}
	if len(all) != len(want) {
		t.Errorf("Namespaces = %v, want %v", all, want)
	}
	if !slices.IsSortedFunc(all, func(a, b kv.Namespace) int { return strings.Compare(a.ID, b.ID) }) {
		t.Errorf("Namespaces = %v, want them sorted by id", all)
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
	v := viewOf(t, b)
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
}

func TestClustersGiveOneTitleDifferentIDs(t *testing.T) {
	b := apitest.New(t)
	v := *viewOf(t, b)
	v.Cluster = "another"
	other, _, err := v.CreateNamespace("new")
	if err != nil {
		t.Fatalf("CreateNamespace: %v", err)
	}
	if same := create(t, b, "new"); same.ID == other.ID {
		t.Errorf("two clusters gave one title the id %s", same.ID)
	}
}

// Two regions make writes that are valid on their own. Then a third node receives both.
func TestTwoNamespacesWithOneTitle(t *testing.T) {
	tests := []struct {
		name string
		// Each region creates a namespace with its first title, and renames it to the second one,
		// if any.
		here, there []string
		title       string // the title that the namespace of here keeps, and that the other one has with its ID
	}{
		{"one is renamed to the title with which the other is created", []string{"old", "n"}, []string{"n"}, "n"},
		{"both renamed to one title", []string{"n", "m"}, []string{"other", "m"}, "m"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			here, there, both := apitest.New(t), apitest.New(t), apitest.New(t)
			there.Advance(time.Second) // so that the namespace of here is the older one
			createAndRename := func(b *apitest.Backend, titles []string) (id string) {
				n, ws, err := viewOf(t, b).CreateNamespace(titles[0])
				if err != nil {
					t.Fatal(err)
				}
				accept(t, b, ws...)
				accept(t, both, ws...)
				for _, title := range titles[1:] {
					_, ws, err := viewOf(t, b).RenameNamespace(n.ID, title)
					if err != nil {
						t.Fatal(err)
					}
					accept(t, b, ws...)
					accept(t, both, ws...)
				}
				return n.ID
			}
			keeper := createAndRename(here, tt.here)
			other := createAndRename(there, tt.there)
			wantAll(t, both, map[string]string{keeper: tt.title, other: tt.title + " (" + other + ")"})
		})
	}
}

// A lookup by title visits no other namespace.
func BenchmarkResolve(b *testing.B) {
	backend := apitest.New(b)
	for i := range 1000 {
		create(b, backend, fmt.Sprint("title ", i))
	}
	v := viewOf(b, backend)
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

// awaitStable lets 15 minutes pass, which is enough for the stable timestamp to reach all earlier
// writes.
func awaitStable(b *apitest.Backend) {
	for range 15 {
		b.Advance(time.Minute)
		b.Step()
	}
}

func TestOnlyStableDeletionsAreReaped(t *testing.T) {
	b := apitest.New(t)
	create(t, b, "live")
	gone := create(t, b, "gone")
	remove(t, b, gone.ID)
	if ids, _, err := viewOf(t, b).Reapable(""); err != nil || len(ids) != 0 {
		t.Errorf("right after the deletion, Reapable = %v, %v, want none", ids, err)
	}
	awaitStable(b)
	if ids, _, err := viewOf(t, b).Reapable(""); err != nil || !slices.Equal(ids, []string{gone.ID}) {
		t.Errorf("after 15 minutes, Reapable = %v, %v, want %s", ids, err, gone.ID)
	}
}

func TestDeletionsAreReapedInPages(t *testing.T) {
	const page = 64
	b := apitest.New(t)
	for range page + 1 {
		remove(t, b, create(t, b, "gone").ID)
	}
	awaitStable(b)
	first, next, err := viewOf(t, b).Reapable("")
	if err != nil || len(first) != page {
		t.Fatalf("Reapable = %d IDs, %v, want %d", len(first), err, page)
	}
	rest, next, err := viewOf(t, b).Reapable(next)
	if err != nil || len(rest) != 1 {
		t.Errorf("the second page is %v, %v, want the last ID", rest, err)
	}
	if next != "" {
		t.Errorf("a third page begins at %q, want none", next)
	}
}
