package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/backup"
	"hearsay/store"
)

// scramble puts and deletes random keys of ns. They begin with a/, b/ or c/, and fill several pages of a scan.
func (b target) scramble(t *testing.T, ns string, random *rand.Rand) {
	t.Helper()
	var ws []node.Write
	for _, i := range random.Perm(1500)[:1000] {
		w := node.Write{Key: store.Key{Namespace: ns, Name: fmt.Sprintf("%c/%d", 'a'+i%3, i)}, Value: fmt.Append(nil, random.IntN(2))}
		switch n := random.IntN(100); {
		case n < 30:
			w.Value = nil
			w.Delete = true
		case n < 40:
			w.Metadata = []byte("1")
		case n < 50:
			w.Expires = b.wall()/int64(time.Second) + 1000
		case n == 50:
			w.Value = bytes.Repeat([]byte("a"), store.MaxInline+1+random.IntN(1000))
		}
		ws = append(ws, w)
	}
	b.accept(t, ws...)
}

// split divides the result of target.shows into the keys that begin with prefix and the others.
func split(shown, prefix string) (with, without string) {
	for line := range strings.Lines(shown) {
		if strings.HasPrefix(line, `"`+prefix) {
			with += line
		} else {
			without += line
		}
	}
	return with, without
}

// An interruptedTarget is a node that stops after some batches.
type interruptedTarget struct {
	target
	batches int
}

var errInterrupted = errors.New("interrupted")

func (i *interruptedTarget) Write(ctx context.Context, ws []node.Write) ([]node.Reply, error) {
	if i.batches == 0 {
		return nil, errInterrupted
	}
	i.batches--
	return i.target.Write(ctx, ws)
}

func TestUndoIsExactAndTouchesNothingElse(t *testing.T) {
	for seed, prefix := range []string{"", "a/", "b/", "b/1", "c/", "d"} {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		b := newTarget(t)
		ns, other := b.create(t, "n"), b.create(t, "other")
		b.scramble(t, ns, random)
		b.scramble(t, other, random)
		whole := b.savedHere(t)
		saved, _ := split(b.shows(t, ns), prefix)
		b.scramble(t, ns, random)
		b.scramble(t, other, random)
		before := b.shows(t, ns)
		untouched := b.shows(t, other)
		_, outside := split(before, prefix)

		planned := b.mustRestore(t, whole, client.RestoreOptions{Namespace: "n", Prefix: prefix, DryRun: true})
		if b.shows(t, ns) != before {
			t.Fatalf("prefix %q: a dry run has changed keys", prefix)
		}
		if done := b.mustRestore(t, whole, client.RestoreOptions{Namespace: ns, Prefix: prefix}); done != planned {
			t.Errorf("prefix %q: the undo = %+v, but its dry run = %+v", prefix, done, planned)
		}
		with, without := split(b.shows(t, ns), prefix)
		if with != saved {
			t.Errorf("prefix %q: the keys are\n%.500s\nwant\n%.500s", prefix, with, saved)
		}
		if without != outside || b.shows(t, other) != untouched {
			t.Errorf("prefix %q: the undo has changed other keys", prefix)
		}
	}
}

func TestInterruptedUndoCanBeRepeated(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		random := rand.New(rand.NewPCG(1, 0))
		b := newTarget(t)
		ns := b.create(t, "n")
		b.scramble(t, ns, random)
		whole := b.savedHere(t)
		want := b.shows(t, ns)
		b.scramble(t, ns, random)
		if deleted {
			b.deleteNamespace(t, ns)
		}
		undo := client.RestoreOptions{Namespace: "n"}
		_, err := b.restoreThrough(t.Context(), &interruptedTarget{target: b, batches: 2}, whole, undo)
		if !errors.Is(err, errInterrupted) {
			t.Fatalf("the first undo = %v, want it interrupted", err)
		}
		if done := b.mustRestore(t, whole, undo); done.Kept == 0 || done.Namespaces != 0 {
			t.Errorf("the second undo = %+v, want it to keep what the first has done", done)
		}
		v := b.View()
		n, err := v.ByTitle("n")
		v.Close()
		if err != nil || (n.ID != ns) != deleted || b.shows(t, n.ID) != want {
			t.Errorf("deleted: %v: the namespace is %+v, %v, want the saved keys, under a new id if it was deleted", deleted, n, err)
		}
	}
}

func TestUndoListsItsChanges(t *testing.T) {
	b := newTarget(t)
	ns := b.create(t, "n")
	for _, key := range []string{"same", "rewritten", "changed", "deleted"} {
		b.put(t, ns, key, "old")
	}
	b.accept(t, node.Write{Key: store.Key{Namespace: ns, Name: "expired"}, Expires: b.wall()/int64(time.Second) + 60})
	whole := b.savedHere(t)
	b.pass(2 * time.Minute)
	b.put(t, ns, "rewritten", "old")
	b.put(t, ns, "changed", "new")
	b.put(t, ns, "created", "new")
	b.delete(t, ns, "deleted")
	done, err := b.restoreThrough(t.Context(), b, whole, client.RestoreOptions{Namespace: "n"})
	got := strings.ReplaceAll(fmt.Sprint(done.Replaced, done.Added, done.Removed, done.Expired), ` in namespace "n"`, "")
	want := client.Restored{Written: 2, Deleted: 1, Kept: 2}
	if err != nil || done.Restored != want || got != `"changed" "deleted" "created" "expired"` {
		t.Errorf("the undo = %+v, %v and lists %s, want %+v", done.Restored, err, got, want)
	}
}

// The backup has the namespaces a and b, whose key k is "old a" and "old b". It is "new" in both when the case begins.
func TestUndoFindsItsNamespace(t *testing.T) {
	for _, tt := range []struct {
		name    string
		since   func(b target, a, other string)
		opt     client.RestoreOptions
		want    map[string]string
		refusal string
	}{
		{
			name: "a copy",
			opt:  client.RestoreOptions{Namespace: "a", As: "c"},
			want: map[string]string{"a": "new", "b": "new", "c": "old a"},
		},
		{
			name: "over another namespace",
			opt:  client.RestoreOptions{Namespace: "a", As: "b"},
			want: map[string]string{"a": "new", "b": "old a"},
		},
		{
			name:    "a typo",
			opt:     client.RestoreOptions{Namespace: "x"},
			want:    map[string]string{"a": "new", "b": "new"},
			refusal: `no namespace "x"`,
		},
		{
			name: "swapped titles",
			since: func(b target, a, other string) {
				b.rename(t, a, "b")
				b.rename(t, other, "a")
			},
			opt:  client.RestoreOptions{Namespace: "a"},
			want: map[string]string{"a": "new", "b": "old a"},
		},
		{
			name: "deleted and created again",
			since: func(b target, a, _ string) {
				b.deleteNamespace(t, a)
				b.create(t, "a")
			},
			opt:  client.RestoreOptions{Namespace: "a"},
			want: map[string]string{"a": "old a", "b": "new"},
		},
		{
			name: "deleted, and another has taken its title",
			since: func(b target, a, other string) {
				b.deleteNamespace(t, a)
				b.rename(t, other, "a")
			},
			opt:     client.RestoreOptions{Namespace: "a"},
			want:    map[string]string{"a": "new"},
			refusal: "--as",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := newTarget(t)
			a, other := b.create(t, "a"), b.create(t, "b")
			b.put(t, a, "k", "old a")
			b.put(t, other, "k", "old b")
			whole := b.savedHere(t)
			b.put(t, a, "k", "new")
			b.put(t, other, "k", "new")
			if tt.since != nil {
				tt.since(b, a, other)
			}
			_, err := b.restore(t.Context(), whole, tt.opt)
			if (err != nil) != (tt.refusal != "") || !strings.Contains(fmt.Sprint(err), tt.refusal) {
				t.Errorf("the undo = %v, want the refusal %q", err, tt.refusal)
			}
			if got := b.values(t); !maps.Equal(got, tt.want) {
				t.Errorf("the namespaces have %v, want %v", got, tt.want)
			}
		})
	}
}

// An undo deletes what its backup lacks, so the backup must be whole.
func TestUndoRefusesAnIncompleteBackup(t *testing.T) {
	b := newTarget(t)
	ns := b.create(t, "n")
	b.put(t, ns, "a", "v")
	b.put(t, ns, "k", "v")
	v := b.View()
	defer v.Close()
	var partial bytes.Buffer
	if _, err := backup.SaveOnly(&partial, v, b.Identity(), func(e *store.Entry) bool { return e.Key.Name == "a" }); err != nil {
		t.Fatal(err)
	}
	whole := b.savedHere(t)
	for name, file := range map[string][]byte{"partial": partial.Bytes(), "truncated": whole[:len(whole)*2/3]} {
		if _, err := b.restore(t.Context(), file, client.RestoreOptions{Namespace: "n"}); err == nil || b.valueOfK(t, ns) != "v" {
			t.Errorf("an undo from a %s backup = %v, want an error and no change", name, err)
		}
	}
}
