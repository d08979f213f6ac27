package backup_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/backup"
	"hearsay/store"
)

// A target is a node to back up and restore.
type target struct{ *apitest.Backend }

// newTarget returns a new cluster. All targets are created at the same virtual time and therefore
// have the same identity, so their backups are given a different identity unless they are taken
// with ownBackup.
func newTarget(t *testing.T) target { return target{apitest.New(t)} }

// ViewChanged lets time pass while a restore waits.
func (b target) ViewChanged() <-chan struct{} {
	changed := b.Backend.ViewChanged()
	b.elapse(time.Second)
	return changed
}

// elapse advances the clock by d, and runs a step.
func (b target) elapse(d time.Duration) {
	b.Advance(d)
	b.Step()
}

// accept makes the writes ws, one second after the previous ones.
func (b target) accept(t *testing.T, ws ...node.Write) {
	t.Helper()
	b.Advance(time.Second)
	ws, err := api.NewUploads(b.Staging()).StageLarge(t.Context(), ws)
	if err == nil {
		_, err = b.Write(t.Context(), ws)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (b target) create(t *testing.T, title string) (id string) {
	t.Helper()
	v := b.View()
	defer v.Close()
	n, ws, err := v.CreateNamespace(title)
	if err != nil {
		t.Fatal(err)
	}
	b.accept(t, ws...)
	return n.ID
}

func (b target) deleteNamespace(t *testing.T, id string) {
	t.Helper()
	v := b.View()
	defer v.Close()
	ws, err := v.DeleteNamespace(id)
	if err != nil {
		t.Fatal(err)
	}
	b.accept(t, ws...)
}

func (b target) put(t *testing.T, ns, key, value string) {
	t.Helper()
	b.accept(t, node.Write{Key: store.Key{Namespace: ns, Name: key}, Value: []byte(value)})
}

// save is like unrelatedBackup, but writes the backup to out.
func (b target) save(t *testing.T, out io.Writer) {
	t.Helper()
	v := b.View()
	defer v.Close()
	v.ReadView = new(*v.ReadView)
	v.ReadView.Epoch.Cluster++
	if _, err := backup.Save(out, v, b.Identity()); err != nil {
		t.Fatal(err)
	}
}

// unrelatedBackup returns a backup of b that all targets take for that of an unrelated cluster.
func (b target) unrelatedBackup(t *testing.T) []byte {
	t.Helper()
	var out bytes.Buffer
	b.save(t, &out)
	return out.Bytes()
}

// ownBackup returns a backup of b with its own identity.
func (b target) ownBackup(t *testing.T) []byte {
	t.Helper()
	var out bytes.Buffer
	v := b.View()
	defer v.Close()
	if _, err := backup.Save(&out, v, b.Identity()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func (b target) restore(ctx context.Context, file []byte, opt client.RestoreOptions) (client.Restored, error) {
	report, err := b.restoreThrough(ctx, b, file, opt)
	return report.Restored, err
}

// restoreThrough restores a backup through to, which is b or a wrapper around it.
func (b target) restoreThrough(
	ctx context.Context,
	to backup.Target,
	file []byte,
	opt client.RestoreOptions,
) (client.RestoreReport, error) {
	b.Advance(time.Second)
	opt.Wait = cmp.Or(opt.Wait, time.Hour)
	opt.Revive = opt.Revive || b.isUnrelated(file) // TestUnrelatedBackupNeedsRevive covers the refusal
	return backup.Restore(ctx, bytes.NewReader(file), to, api.NewUploads(b.Staging()), opt)
}

func (b target) isUnrelated(file []byte) bool {
	probe := client.RestoreOptions{DryRun: true, Namespace: "no such namespace"}
	report, _ := backup.Restore(context.Background(), bytes.NewReader(file), b, nil, probe) // it fails after it has read the header
	return report.Foreign
}

func (b target) mustRestore(t *testing.T, file []byte, opt client.RestoreOptions) client.Restored {
	t.Helper()
	report, err := b.restore(t.Context(), file, opt)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// mustReport is like mustRestore, but returns the whole report.
func (b target) mustReport(t *testing.T, to backup.Target, file []byte, opt client.RestoreOptions) client.RestoreReport {
	t.Helper()
	report, err := b.restoreThrough(t.Context(), to, file, opt)
	if err != nil {
		t.Fatalf("Restore = %+v, %v", report, err)
	}
	return report
}

// dump returns everything that a reader of ns sees, with one line for each key: its name, value,
// metadata and expiration. Large values are represented by their size.
func (b target) dump(t *testing.T, ns string) string {
	t.Helper()
	v := b.View()
	defer v.Close()
	found, _, err := node.Scan(v.Now, v.ReadView, store.Key{Namespace: ns}, store.Key{Namespace: ns + "\x00"}, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, e := range found {
		value := fmt.Sprintf("%q", e.Value)
		if e.Manifest != nil {
			all := make([]byte, e.Manifest.Size)
			if err := v.Staging.ReadStaged(e.Manifest.Upload, 0, all); err != nil {
				t.Fatalf("%v: %v", e.Key, err)
			}
			value = fmt.Sprint(len(all), " bytes, ", bytes.Count(all, []byte("a")), " times a")
		}
		fmt.Fprintf(&text, "%q = %s %s %d\n", e.Key.Name, value, e.Metadata, e.Expires)
	}
	return text.String()
}

func (b target) wantDump(t *testing.T, ns, want string) {
	t.Helper()
	if got := b.dump(t, ns); got != want {
		t.Errorf("the namespace has\n%.500s\nwant\n%.500s", got, want)
	}
}

func (b target) delete(t *testing.T, ns, key string) {
	t.Helper()
	b.accept(t, node.Write{Key: store.Key{Namespace: ns, Name: key}, Delete: true})
}

// collect lets time pass until the tombstone of key is collected.
func (b target) collect(t *testing.T, ns, key string) {
	t.Helper()
	for range 60 {
		b.elapse(time.Minute)
		b.elapse(time.Second) // the first step trims the logs, the second collects
		v := b.View()
		_, err := v.ReadView.Entries.Get(store.Key{Namespace: ns, Name: key})
		v.Close()
		if errors.Is(err, store.ErrNotFound) {
			return
		}
	}
	t.Fatalf("%s is not collected after an hour", key)
}

func (b target) wall() int64 {
	v := b.View()
	defer v.Close()
	return v.Now.Wall
}

// successor returns a new cluster whose clock is ahead of that of b.
func (b target) successor(t *testing.T, by time.Duration) target {
	t.Helper()
	fresh := newTarget(t)
	fresh.elapse(time.Duration(b.wall()-fresh.wall()) + by)
	return fresh
}

// valueOfK returns the value of the key "k", or the empty string.
func (b target) valueOfK(t *testing.T, ns string) string {
	t.Helper()
	v := b.View()
	defer v.Close()
	e, err := node.Read(v.Now, v.ReadView, store.Key{Namespace: ns, Name: "k"})
	if errors.Is(err, store.ErrNotFound) {
		return ""
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(e.Value)
}

func (b target) wantValueOfK(t *testing.T, ns, want string) {
	t.Helper()
	if got := b.valueOfK(t, ns); got != want {
		t.Errorf("k = %q, want %q", got, want)
	}
}

// wantError checks that the message of err contains each of texts.
func wantError(t *testing.T, err error, texts ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want one with %q", texts)
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("the error is %q, want %q in it", err, text)
		}
	}
}
