package cluster

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/cmd/internal/operate"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/nodetest"
)

func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	c := startDev(t, 2, 1)
	api := c.Endpoints().Regions[0].Nodes[0].API
	page := c.URL()
	dir := t.TempDir()
	file := filepath.Join(dir, "all.backup")
	must(t, "kv", "namespace", "create", "notes", "--api", api)
	must(t, "kv", "key", "put", "k", "v", "-n", "notes", "--metadata", `{"a":1}`, "--api", api)
	must(t, "kv", "key", "put", "a/ü?#", "odd", "-n", "notes", "--api", api)
	if _, err := nodetest.EnsureNamespace(t.Context(), c.Nodes()[0], "load"); err != nil {
		t.Fatal(err)
	}
	if err := putBody(t.Context(), c.Nodes()[0], "large", largeValue(1), node.MaxValue); err != nil {
		t.Fatal(err)
	}
	c.awaitVector(t, c.vector())

	donor := c.Nodes()[1].Identity().Name
	var saved operate.Backup
	mustJSON(t, &saved, "cluster", "backup", file, "--admin", page+"/nodes/"+donor)
	if saved.Name != donor || saved.Cluster != "dev" || saved.Bytes < node.MaxValue || saved.Resolved.IsZero() {
		t.Errorf("backup = %+v, want one of %s in cluster dev, with the large value and a resolved timestamp", saved, donor)
	}
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, from := range []string{file, "-"} {
		out := hearsayIn(t, string(whole), "cluster", "backup", from, "--check")
		if out.code != exitOK || !strings.Contains(out.stdout, "a complete backup of cluster dev") {
			t.Errorf("check of %s = %+v, want it to find a complete backup", from, out)
		}
	}
	const magicBytes = len("hearsay backup 1\n")
	piped := hearsay(t, "cluster", "backup", "-", "--admin", page)
	if piped.code != exitOK || !strings.HasPrefix(piped.stdout, string(whole[:magicBytes])) || !strings.Contains(piped.stderr, "complete") {
		t.Errorf("a backup to standard output = %d, %d bytes, %q; want a complete backup", piped.code, len(piped.stdout), piped.stderr)
	}

	bad := func(name string, b []byte) string {
		t.Helper()
		at := filepath.Join(dir, name)
		if err := os.WriteFile(at, b, 0o600); err != nil {
			t.Fatal(err)
		}
		return at
	}
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	for _, tt := range []struct {
		name, want string
		args       []string
		code       int
	}{
		{"a truncated backup", "truncated", []string{"restore", bad("cut", whole[:len(whole)-1])}, exitFailed},
		{"a damaged backup", "checksum", []string{"restore", bad("flipped", flipped)}, exitFailed},
		{"a backup of another cluster", "--revive", []string{"restore", bad("other", harness.ForeignBackup(t))}, exitFailed},
		{"a missing file", "no such file", []string{"restore", filepath.Join(dir, "none")}, exitFailed},
		{"standard input", "save the backup to a file", []string{"restore", "-"}, exitUsage},
		{"an existing file", "exists already", []string{"backup", file}, exitUsage},
		{"a dead node", "no response", []string{"backup", filepath.Join(dir, "new"), "--admin", "http://127.0.0.1:1"}, exitNoAnswer},
		{"a missing directory", "no such file", []string{"backup", filepath.Join(dir, "no", "where")}, exitFailed},
	} {
		out := hearsay(t, append([]string{"cluster", "--admin", page}, tt.args...)...)
		if out.code != tt.code || !strings.Contains(out.stderr, tt.want) {
			t.Errorf("%s: %d %q, want %d with %q", tt.name, out.code, out.stderr, tt.code, tt.want)
		}
	}
	if parts, err := filepath.Glob(filepath.Join(dir, "*.part-*")); err != nil || len(parts) > 0 {
		t.Errorf("the failed backups have left %v (%v), want no partial file", parts, err)
	}

	must(t, "kv", "key", "put", "k", "later", "-n", "notes", "--api", api)
	out := must(t, "cluster", "restore", file, "--admin", page)
	if !containsAll(out, "3 keys unchanged", " 0 keys written", `a later write or deletion: "k" in namespace "notes"`+"\n") {
		t.Errorf("a restore over a later write = %q, want all keys kept and k listed", out)
	}
	if got := must(t, "kv", "key", "get", "k", "-n", "notes", "--api", api); got != "later" {
		t.Errorf("k = %q, want what was put later", got)
	}

	fresh := startDev(t, 2, 1)
	var r client.RestoreResponse
	mustJSON(t, &r, "cluster", "restore", file, "--admin", fresh.URL())
	if want := (client.Restored{Written: 3, Namespaces: 2}); r.Restored != want || !r.Foreign {
		t.Errorf("restore = %+v, want %+v from another cluster of the same name", r, want)
	}
	fresh.awaitVector(t, fresh.vector())
	second := fresh.Endpoints().Regions[1].Nodes[0].API
	for key, want := range map[string]string{"k": "v", "a/ü?#": "odd"} {
		if got := must(t, "kv", "key", "get", key, "-n", "notes", "--api", second); got != want {
			t.Errorf("%s = %q in the other region, want %q", key, got, want)
		}
	}
	if out := must(t, "kv", "why", "k", "-n", "notes", "--admin", fresh.URL()); !strings.Contains(out, "restored from a write of ") {
		t.Errorf("kv why = %q, want the time of the original write", out)
	}
	var want, got bytes.Buffer
	if _, err := want.ReadFrom(largeValue(1)); err != nil {
		t.Fatal(err)
	}
	if _, err := getBody(t.Context(), fresh.Nodes()[1], "large", &got); err != nil || !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Errorf("the large value has %d bytes (%v), want the %d that were put", got.Len(), err, want.Len())
	}
}
