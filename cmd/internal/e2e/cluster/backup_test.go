package cluster

import (
	"bytes"
	"encoding/json"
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
	first, page := c.Endpoints().Regions[0].Nodes[0].API, c.URL()
	dir := t.TempDir()
	file := filepath.Join(dir, "all.backup")
	must(t, "kv", "namespace", "create", "notes", "--api", first)
	must(t, "kv", "key", "put", "k", "v", "-n", "notes", "--metadata", `{"a":1}`, "--api", first)
	must(t, "kv", "key", "put", "a/ü?#", "odd", "-n", "notes", "--api", first)
	if _, err := nodetest.EnsureNamespace(t.Context(), c.Nodes()[0], "load"); err != nil {
		t.Fatal(err)
	}
	if err := putBody(t.Context(), c.Nodes()[0], "large", largeValue(1), node.MaxValue); err != nil {
		t.Fatal(err)
	}
	c.awaitVector(t, c.vector())

	var s operate.Backup
	if err := json.Unmarshal([]byte(must(t, "cluster", "backup", file, "--admin", page+"/nodes/"+c.Nodes()[1].Identity().Name, "-o", "json")), &s); err != nil {
		t.Fatal(err)
	}
	if s.Name != c.Nodes()[1].Identity().Name || s.Cluster != "dev" || s.Bytes < node.MaxValue || s.Resolved.IsZero() {
		t.Errorf("backup = %+v", s)
	}
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, from := range []string{file, "-"} {
		if out := hearsayIn(t, string(whole), "cluster", "backup", from, "--check"); out.code != exitOK || !strings.Contains(out.stdout, "a complete backup of cluster dev") {
			t.Errorf("check of %s = %+v", from, out)
		}
	}
	if out := hearsay(t, "cluster", "backup", "-", "--admin", page); out.code != exitOK || !bytes.HasPrefix([]byte(out.stdout), whole[:17]) || !strings.Contains(out.stderr, "complete") {
		t.Errorf("a backup to standard output = %d, %d bytes, %q", out.code, len(out.stdout), out.stderr)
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
		{"cut off", "truncated", []string{"restore", bad("cut", whole[:len(whole)-1])}, exitFailed},
		{"damaged", "checksum", []string{"restore", bad("flipped", flipped)}, exitFailed},
		{"another cluster's", "--revive", []string{"restore", bad("other", harness.ForeignBackup(t))}, exitFailed},
		{"none", "no such file", []string{"restore", filepath.Join(dir, "none")}, exitFailed},
		{"standard input", "save the backup to a file", []string{"restore", "-"}, exitUsage},
		{"over a file", "exists already", []string{"backup", file}, exitUsage},
		{"from nobody", "no response", []string{"backup", filepath.Join(dir, "new"), "--admin", "http://127.0.0.1:1"}, exitNoAnswer},
		{"nowhere", "no such file", []string{"backup", filepath.Join(dir, "no", "where")}, exitFailed},
	} {
		out := hearsay(t, append([]string{"cluster", "--admin", page}, tt.args...)...)
		if out.code != tt.code || !strings.Contains(out.stderr, tt.want) {
			t.Errorf("%s: %d %q, want %d with %q", tt.name, out.code, out.stderr, tt.code, tt.want)
		}
	}
	if parts, err := filepath.Glob(filepath.Join(dir, "*.part-*")); err != nil || len(parts) > 0 {
		t.Errorf("%v (%v) stayed of what failed", parts, err)
	}
	must(t, "kv", "key", "put", "k", "later", "-n", "notes", "--api", first)
	if out := must(t, "cluster", "restore", file, "--admin", page); !strings.Contains(out, "3 keys unchanged") || !strings.Contains(out, " 0 keys written") ||
		!strings.Contains(out, `a later write or deletion: "k" in namespace "notes"`+"\n") {
		t.Errorf("restore over what is later = %q, want all kept and k listed", out)
	}
	if got := must(t, "kv", "key", "get", "k", "-n", "notes", "--api", first); got != "later" {
		t.Errorf("k = %q, want what was put later", got)
	}

	fresh := startDev(t, 2, 1)
	var r client.RestoreResponse
	if err := json.Unmarshal([]byte(must(t, "cluster", "restore", file, "--admin", fresh.URL(), "-o", "json")), &r); err != nil {
		t.Fatal(err)
	}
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
