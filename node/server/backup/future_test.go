package backup_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/api"
	"hearsay/node/server/backup"
	"hearsay/store"
)

// fromAhead returns a backup of b's cluster with the value "ahead" under each key, from a writer
// whose clock was an hour ahead. pasts has the Past of the keys that have one.
func (b target) fromAhead(t *testing.T, ns string, taken time.Time, pasts map[string]*node.Past, keys ...string) []byte {
	t.Helper()
	v := b.View()
	defer v.Close()
	var out bytes.Buffer
	h := backup.Header{Cluster: b.Identity().Cluster, Identity: v.ReadView.Epoch.Cluster, Node: "removed", Taken: taken, Partial: true}
	w, err := backup.NewWriter(&out, h)
	if err != nil {
		t.Fatal(err)
	}
	version := store.Version{Timestamp: clock.Timestamp{Wall: clock.TimeOf(b.wall()).Add(time.Hour)}, Origin: store.Origin{Node: h.Node}}
	add := func(namespace, name, value string) {
		e := backup.Entry{Namespace: namespace, Name: []byte(name), Version: version, Seq: 1, Size: int64(len(value)), Past: pasts[name]}
		added := w.Add(e)
		_, err := io.WriteString(w, value)
		if err := errors.Join(added, err); err != nil {
			t.Fatal(err)
		}
	}
	add("system/namespaces", ns, `{"title":"n","created":"5"}`)
	for _, key := range keys {
		add(ns, key, "ahead")
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestEntryFromTheFutureReplacesNothing(t *testing.T) {
	for name, tt := range map[string]struct{ takenAhead, restoredAfter time.Duration }{
		"the clock was corrected before the backup":       {},
		"the true time has passed the timestamps since":   {restoredAfter: 2 * time.Hour},
		"the backup was taken with the clock still ahead": {takenAhead: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			b := newTarget(t)
			ns := b.create(t, "n")
			b.put(t, ns, "k", "later")
			file := b.fromAhead(t, ns, time.Unix(0, b.wall()).Add(tt.takenAhead), nil, "k")
			b.elapse(tt.restoredAfter)
			report := b.mustReport(t, b, file, client.RestoreOptions{})
			if got, want := report.Superseded.String(), `"k" in namespace "n"`; got != want {
				t.Errorf("Restore lists %s as superseded, want %s", got, want)
			}
			b.wantValueOfK(t, ns, "later")

			b.delete(t, ns, "k")
			b.mustRestore(t, file, client.RestoreOptions{})
			b.wantValueOfK(t, ns, "")
		})
	}
}

func TestBackupFromTheFutureFillsANewCluster(t *testing.T) {
	old := newTarget(t)
	old.elapse(24 * time.Hour)
	ns := old.create(t, "n")
	old.put(t, ns, "a", "1")
	old.put(t, ns, "k", "2")

	fresh := newTarget(t)
	fresh.mustRestore(t, old.unrelatedBackup(t), client.RestoreOptions{})
	fresh.wantDump(t, ns, old.dump(t, ns))
}

// The file is restored after the cluster has forgotten the deletions of that time.
func TestDiscardedWriteLeavesAKeyThatMayHaveBeenDeleted(t *testing.T) {
	b := newTarget(t)
	ns := b.create(t, "n")
	b.put(t, ns, "changed", "first")
	past := b.pastOfNow()
	file := b.fromAhead(t, ns, time.Unix(0, b.wall()), map[string]*node.Past{"changed": past, "k": past}, "changed", "k")
	b.delete(t, ns, "k")
	b.collect(t, ns, "k")

	report, err := backup.Restore(t.Context(), bytes.NewReader(file), b, api.NewUploads(b.Staging()), client.RestoreOptions{})
	wantError(t, err, `may have been deleted since the backup: "k"`)
	b.wantValueOfK(t, ns, "")
	if got, want := report.Replaced.String(), `"changed" in namespace "n"`; got != want {
		t.Errorf("Restore has replaced %s, want %s", got, want)
	}
}

// pastOfNow returns the Past of a write whose node had seen all writes so far.
func (b target) pastOfNow() *node.Past {
	now := clock.Timestamp{Wall: clock.TimeOf(b.wall())}
	return &node.Past{Seen: store.CausalContext{Through: now.Next()}, After: now}
}

func TestDiscardedWriteThatLosesIsListedOnce(t *testing.T) {
	b := newTarget(t)
	ns := b.create(t, "n")
	b.put(t, ns, "restored", "first")
	past := b.pastOfNow()
	file := b.fromAhead(t, ns, time.Unix(0, b.wall()), map[string]*node.Past{"k": past, "restored": past}, "k", "restored")
	b.elapse(time.Second)
	b.put(t, ns, "k", "unseen")
	wantConflicts := func(when string, want ...string) {
		t.Helper()
		v := b.View()
		defer v.Close()
		var got []string
		for _, c := range v.ReadView.Conflicts {
			got = append(got, c.Key.Name+": "+c.LoserExcerpt.Prefix+" lost to "+c.WinnerExcerpt.Prefix)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s, the conflicts are %q, want %q", when, got, want)
		}
	}

	b.mustRestore(t, file, client.RestoreOptions{DryRun: true})
	wantConflicts("after a dry run")
	if report := b.mustReport(t, b, file, client.RestoreOptions{}); report.Superseded.Count != 1 || report.Kept != 1 {
		t.Errorf("Restore = %+v, want one key kept and listed", report)
	}
	wantConflicts("after the restore", "k: ahead lost to unseen")

	b.put(t, ns, "k", "decided")
	b.put(t, ns, "restored", "seen")
	b.mustRestore(t, file, client.RestoreOptions{})
	wantConflicts("after new writes and another restore", "k: ahead lost to unseen")
}

func TestRestoreUnderAClockThatIsAheadKeepsValuesThatExpire(t *testing.T) {
	old := newTarget(t)
	ns := old.create(t, "n")
	inTenMinutes := old.wall()/int64(time.Second) + 600
	old.accept(t, node.Write{Key: store.Key{Namespace: ns, Name: "k"}, Value: []byte("v"), Expires: inTenMinutes})

	for name, opt := range map[string]client.RestoreOptions{"a merge": {}, "an undo": {Namespace: "n"}} {
		b := old.successor(t, time.Second)
		b.StepClock(time.Hour)
		b.elapse(time.Second)
		if got := b.mustRestore(t, old.unrelatedBackup(t), opt); got.Written != 1 {
			t.Errorf("%s = %+v, want the value written", name, got)
		}
	}
}
