package main

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/cmd/internal/e2e/harness"
	"hearsay/cmd/internal/operate"
)

func TestRestoreReportsFailureOfNode(t *testing.T) {
	file := filepath.Join(t.TempDir(), "all.backup")
	if err := os.WriteFile(file, harness.ForeignBackup(t), 0o600); err != nil {
		t.Fatal(err)
	}
	port := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("dry-run") == "true" {
			fmt.Fprint(w, `{"maybe_deleted": {"count": 1, "first": [{"name": "session"}]}}`)
			return
		}
		http.Error(w, `{"written": 7, "error": "a write lost"}`, http.StatusConflict)
	}))
	defer port.Close()
	out := must(t, "cluster", "restore", file, "--dry-run", "--admin", port.URL)
	if !strings.Contains(out, `only --revive writes 1 key that may have been deleted since the backup: "session"`) {
		t.Errorf("a dry run prints %q, want the key and the flag", out)
	}
	r := hearsay(t, "cluster", "restore", file, "--admin", port.URL)
	if !r.exited(exitFailed, "a write lost") || !strings.Contains(r.stdout, "7 keys written") {
		t.Errorf("restore = %+v, want exit code %d with the counts and the reason", r, exitFailed)
	}
}

func TestBackupOfStaleNodeWarns(t *testing.T) {
	for behind, want := range map[time.Duration]bool{time.Second: false, time.Hour: true} {
		var r backupReport
		r.Taken = time.Unix(1e9, 0)
		r.Resolved.Wall = clock.TimeOf(r.Taken.Add(-behind).UnixNano())
		if strings.Contains(r.String(), "may lack writes") != want {
			t.Errorf("%v behind: the report is %q, want a warning: %t", behind, r, want)
		}
	}
}

func TestReportsMentionMissingDeletionsOnlyIfTheNodeDoes(t *testing.T) {
	since := time.Unix(1e9, 0).UTC()
	var saved backupReport
	saved.DeletionsSince = since
	var merged restoreReport
	if text := saved.String() + merged.String(); strings.Contains(text, "deletions") {
		t.Errorf("an ordinary backup and restore print %q, want nothing about deletions", text)
	}
	merged.DeletionsSince = since
	if want := "no deletions from before 2001-09-09T01:46:40Z"; !strings.Contains(merged.String(), want) {
		t.Errorf("the report is %q, want %q", merged, want)
	}
}

func TestUndoWarnsOfAForeignOrStaleBackup(t *testing.T) {
	r := restoreReport{Cluster: "staging", undo: true, lacks: backupWarning(operate.Backup{})}
	r.Foreign = true
	for _, want := range []string{`another cluster, named "staging"`, "the backup may lack writes"} {
		if !strings.Contains(r.preview(), want) {
			t.Errorf("the preview is %q, want %q", r.preview(), want)
		}
	}
}

func TestUndoAsksFirst(t *testing.T) {
	c := startDev(t, 1, 1)
	t.Chdir(t.TempDir())
	t.Setenv("HEARSAY_ADMIN", c.URL())
	t.Setenv("HEARSAY_API", c.Endpoints().Regions[0].Nodes[0].API)
	t.Setenv("HEARSAY_NAMESPACE", "config")
	must(t, "kv", "namespace", "create", "config")
	must(t, "kv", "key", "put", "k", "good")
	must(t, "cluster", "backup", "night.backup")
	must(t, "kv", "key", "put", "k", "bad")
	must(t, "kv", "key", "put", "stray", "bad")
	for _, tt := range []struct {
		name  string
		flags []string
		code  int
		says  string
		want  string // the value of k afterwards
	}{
		{
			name:  "HEARSAY_NAMESPACE leaves it a merge",
			flags: []string{"--yes"},
			says:  "0 keys written",
			want:  "bad",
		},
		{
			name:  "no answer",
			flags: []string{"--namespace", "config"},
			code:  exitFailed,
			says:  `has no value: "stray"`,
			want:  "bad",
		},
		{
			name:  "an empty --as",
			flags: []string{"--namespace", "config", "--as", "", "--yes"},
			code:  exitUsage,
			says:  "is empty",
			want:  "bad",
		},
		{
			name:  "a prefix alone",
			flags: []string{"--prefix", "k"},
			code:  exitUsage,
			says:  "needs --namespace",
			want:  "bad",
		},
		{
			name:  "a copy needs no answer",
			flags: []string{"--namespace", "config", "--as", "copy"},
			says:  `namespace "copy", with the id`,
			want:  "bad",
		},
		{
			name:  "confirmed",
			flags: []string{"--namespace", "config", "--yes"},
			says:  "1 key written, 1 deleted",
			want:  "good",
		},
		{
			name:  "nothing is left to confirm",
			flags: []string{"--namespace", "config"},
			says:  "0 keys written, 0 deleted",
			want:  "good",
		},
	} {
		r := hearsay(t, append([]string{"cluster", "restore", "night.backup"}, tt.flags...)...)
		if r.code != tt.code || !strings.Contains(r.stdout+r.stderr, tt.says) {
			t.Errorf("%s: got %+v, want exit code %d and %q", tt.name, r, tt.code, tt.says)
		}
		if got := must(t, "kv", "key", "get", "k"); got != tt.want {
			t.Errorf("%s: k = %q afterwards, want %q", tt.name, got, tt.want)
		}
	}
}

// A fullDisk rejects every write, like /dev/full.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space left") }

func TestBackupToAFullDisk(t *testing.T) {
	c := startDev(t, 1, 1)
	var stderr bytes.Buffer
	code := run(t.Context(), []string{"cluster", "backup", "-", "--admin", c.URL()}, strings.NewReader(""), fullDisk{}, &stderr)
	if code != exitFailed || !strings.Contains(stderr.String(), "no space left") {
		t.Errorf("exit code %d, %q, want %d and the disk's error", code, stderr.String(), exitFailed)
	}
}

func TestUndoFailsIfWritesMayHaveEscaped(t *testing.T) {
	file := filepath.Join(t.TempDir(), "all.backup")
	if err := os.WriteFile(file, harness.ForeignBackup(t), 0o600); err != nil {
		t.Fatal(err)
	}
	port := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.HasSuffix(r.URL.Path, "/restore"):
			fmt.Fprint(w, `{"freshness": {"members": [{"name": "far"}]}}`)
		case r.URL.Query().Get("as") != "":
			fmt.Fprint(w, `{"written": 7, "namespaces": 1}`)
		default:
			fmt.Fprint(w, `{"written": 7}`)
		}
	}))
	defer port.Close()
	undo := []string{"cluster", "restore", file, "--namespace=config", "--yes", "--wait=1ms", "--admin", port.URL}
	if r := hearsay(t, undo...); !r.exited(exitFailed, "the latest writes of far") || !strings.Contains(r.stdout, "7 keys written") {
		t.Errorf("the undo gives %+v, want exit code %d with the counts and the member", r, exitFailed)
	}
	checkContains(t, must(t, append(undo, "--dry-run")...), "may escape the undo")
	must(t, append(undo, "--as=copy")...)
}
