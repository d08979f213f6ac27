package backup_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/backup"
	"hearsay/node/server/internal/budget"
	"hearsay/node/server/internal/budget/budgettest"
	"hearsay/store"
)

// A probedTarget is a node that calls check at every 500th read of a key, and instead of each
// write.
type probedTarget struct {
	target
	check func()
	reads int
}

func (p *probedTarget) View() *kv.View {
	v := p.target.View()
	view := *v.ReadView
	view.Entries = probedSnapshot{Snapshot: view.Entries, node: p}
	v.ReadView = &view
	return v
}

func (p *probedTarget) Write(_ context.Context, ws []node.Write) ([]node.Reply, error) {
	p.check()
	runtime.KeepAlive(ws)
	return make([]node.Reply, len(ws)), nil
}

// A probedSnapshot also returns copies from a scan, like the store of a real node.
type probedSnapshot struct {
	store.Snapshot
	node *probedTarget
}

func (s probedSnapshot) Get(key store.Key) (*store.Entry, error) {
	if s.node.reads%500 == 0 {
		s.node.check()
	}
	s.node.reads++
	return s.Snapshot.Get(key)
}

func (s probedSnapshot) Scan(start, end store.Key, limit int) (copies []*store.Entry, err error) {
	entries, err := s.Snapshot.Scan(start, end, limit)
	for _, e := range entries {
		c := *e
		c.Key.Name = strings.Clone(e.Key.Name)
		c.Value = bytes.Clone(e.Value)
		copies = append(copies, &c)
	}
	return copies, err
}

type writerFunc func()

func (f writerFunc) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

// withNamespaces returns a node with n namespaces whose titles begin with title. If that is empty,
// they are deleted.
func withNamespaces(t *testing.T, n int, title string) target {
	t.Helper()
	b := newTarget(t)
	v := b.View()
	defer v.Close()
	var all []node.Write
	for i := range n {
		ns := kv.Namespace{ID: fmt.Sprintf("%032x", i), Title: fmt.Sprint(title, i)}
		ws := ns.Retitle()
		if title == "" {
			ws, _ = v.Deletion(ns.ID)
		}
		all = append(all, ws...)
	}
	b.accept(t, all...)
	return b
}

func TestSaveDoesNotHoldTheNamespaces(t *testing.T) {
	b := &probedTarget{target: withNamespaces(t, 4000, ""), check: func() {}}
	v := b.View()
	defer v.Close()
	budgettest.Measure(t, func(ctx context.Context, check func()) {
		_ = budget.Reserve(ctx, 512<<10) // less than the namespaces would take
		pieces := 0
		out := writerFunc(func() {
			pieces++
			if pieces == 2000 { // in the middle of the namespaces
				check()
			}
		})
		if _, err := backup.Save(out, v, b.Identity()); err != nil {
			t.Error(err)
		}
	})
}

func TestRestoreReservesMemoryForNamespaces(t *testing.T) {
	for name, title := range map[string]string{"deleted": "", "short titles": "t", "long titles": strings.Repeat("𝄞", kv.MaxTitle)} {
		t.Run(name, func(t *testing.T) {
			many := withNamespaces(t, 2000, title)
			one := newTarget(t)
			one.create(t, "other")
			measureRestore(t, many.ownBackup(t), one)
			measureRestore(t, one.ownBackup(t), many)
		})
	}
}

func measureRestore(t *testing.T, file []byte, to target) {
	t.Helper()
	budgettest.Measure(t, func(ctx context.Context, check func()) {
		through := &probedTarget{target: to, check: check}
		opt := client.RestoreOptions{Revive: true}
		if _, err := backup.Restore(ctx, bytes.NewReader(file), through, api.NewUploads(to.Staging()), opt); err != nil {
			t.Error(err)
		}
	})
}

func TestRestoreThatDoesNotFitIsRefused(t *testing.T) {
	b := budget.New(budget.Limits{}, zap.NewNop())
	begin := func(token string) *budget.Conn {
		conn := b.Track(t.Context(), "")
		_ = conn.Admit(conn.Context(), token) // there are enough connection slots and calls
		_, _ = conn.Begin(conn.Context())
		return conn
	}
	if err := budget.Reserve(begin("import").Context(), b.MaxReservation()); err != nil {
		t.Fatal(err)
	}
	for namespaces, fits := range map[int]bool{10: true, 2000: false} {
		file := withNamespaces(t, namespaces, "t").unrelatedBackup(t)
		operator := begin("operator")
		_, err := newTarget(t).restore(operator.Context(), file, client.RestoreOptions{})
		operator.End()
		if !fits {
			wantError(t, err, "raise its memory limit")
		} else if err != nil {
			t.Errorf("a backup with %d namespaces: %v", namespaces, err)
		}
	}
}

// A batch of a restore has up to 512 entries, and counts only the bytes of their values.
func TestEntriesAreBounded(t *testing.T) {
	for _, tt := range []struct {
		metadata int // bytes
		length   int // to which the entry is padded
		valid    bool
	}{
		{metadata: store.MaxMetadata, length: 64 << 10, valid: true},
		{metadata: store.MaxMetadata + 1},
		{length: 64<<10 + 1},
	} {
		e := backup.Entry{Namespace: "n", Name: []byte("k"), Metadata: make([]byte, tt.metadata)}
		e.Version.Timestamp.Wall = 1
		e.Version.Origin.Node = "n"
		text, _ := json.Marshal(e)
		file := "hearsay backup 1\n" + string(piece('h', "{}")) + string(piece('e', fmt.Sprintf("%*s", tt.length, text)))
		r, err := backup.NewReader(strings.NewReader(file))
		if err == nil {
			_, err = r.Next()
		}
		if (err == nil) != tt.valid {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}

// The report of a restore repeats a title hundreds of times.
func TestTitlesAreBoundedWhenEscaped(t *testing.T) {
	const tooLong = kv.MaxRecord / len(`\u003c`) // these alone fill a record
	for length, want := range map[int]error{tooLong - 5: nil, tooLong: backup.ErrDamaged} {
		file := withNamespaces(t, 1, strings.Repeat("<", length)).unrelatedBackup(t)
		if _, err := newTarget(t).restore(t.Context(), file, client.RestoreOptions{}); !errors.Is(err, want) {
			t.Errorf("a title of %d bytes: %v, want %v", length, err, want)
		}
	}
}
