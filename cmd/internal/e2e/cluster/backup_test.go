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

// oddKey needs escaping in a URL.
const oddKey = "a/ü?#"

func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	c := startDev(t, 2, 1)
	api := c.Endpoints().Regions[0].Nodes[0].API
	must(t, "kv", "namespace", "create", "notes", "--api", api)
	must(t, "kv", "key", "put", "k", "v", "-n", "notes", "--metadata", `{"a":1}`, "--api", api)
	must(t, "kv", "key", "put", oddKey, "odd", "-n", "notes", "--api", api)
	if _, err := nodetest.EnsureNamespace(t.Context(), c.Nodes()[0], "load"); err != nil {
		t.Fatal(err)
	}
	if err := putBody(t.Context(), c.Nodes()[0], "large", largeValue(1), node.MaxValue); err != nil {
		t.Fatal(err)
	}
	c.awaitVector(t, c.vector())
	file := takeBackup(t, c)

	t.Run("check", func(t *testing.T) {
		for _, from := range []string{file, "-"} {
			r := hearsayIn(t, readText(t, file), "cluster", "backup", from, "--check")
			wantExit(t, r, exitOK)
			wantText(t, r.stdout, "a complete backup of cluster dev")
		}
	})
	t.Run("standard output", func(t *testing.T) {
		const magicBytes = len("hearsay backup 1\n")
		magic := readText(t, file)[:magicBytes]
		r := hearsay(t, "cluster", "backup", "-", "--admin", c.URL())
		wantExit(t, r, exitOK)
		wantText(t, r.stderr, "complete")
		if !strings.HasPrefix(r.stdout, magic) {
			t.Errorf("the output begins with %.40q, want %q", r.stdout, magic)
		}
	})
	t.Run("mistakes", func(t *testing.T) { testBackupMistakes(t, c, file) })
	t.Run("restore keeps a later write", func(t *testing.T) {
		must(t, "kv", "key", "put", "k", "later", "-n", "notes", "--api", api)
		out := must(t, "cluster", "restore", file, "--admin", c.URL())
		wantText(t, out, "3 keys unchanged", " 0 keys written", `a later or concurrent write or deletion: "k" in namespace "notes"`+"\n")
		if got := must(t, "kv", "key", "get", "k", "-n", "notes", "--api", api); got != "later" {
			t.Errorf("k = %q, want what was put later", got)
		}
	})
	t.Run("restore into a new cluster", func(t *testing.T) { testRestoreIntoNewCluster(t, file) })
}

// takeBackup saves a backup of the node that has not made the writes, and returns its path.
func takeBackup(t *testing.T, c *cluster) (file string) {
	file = filepath.Join(t.TempDir(), "all.backup")
	name := c.Nodes()[1].Identity().Name
	var saved operate.Backup
	mustJSON(t, &saved, "cluster", "backup", file, "--admin", c.URL()+client.NodesPath+name)
	if saved.Name != name || saved.Cluster != "dev" {
		t.Errorf("the backup is of %s in cluster %s, want %s in dev", saved.Name, saved.Cluster, name)
	}
	if saved.Bytes < node.MaxValue {
		t.Errorf("the backup has %d bytes, so it lacks the large value", saved.Bytes)
	}
	if saved.Resolved.IsZero() {
		t.Error("the backup has no resolved timestamp")
	}
	return file
}

func testBackupMistakes(t *testing.T, c *cluster, file string) {
	dir := filepath.Dir(file)
	save := func(name string, b []byte) string {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	whole := []byte(readText(t, file))
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	for _, tt := range []struct {
		name, want string
		args       []string
		code       int
	}{
		{"a truncated backup", "truncated", []string{"restore", save("cut", whole[:len(whole)-1])}, exitFailed},
		{"a damaged backup", "checksum", []string{"restore", save("flipped", flipped)}, exitFailed},
		{"a backup of another cluster", "--revive", []string{"restore", save("other", harness.ForeignBackup(t))}, exitFailed},
		{"a missing file", "no such file", []string{"restore", filepath.Join(dir, "none")}, exitFailed},
		{"standard input", "save the backup to a file", []string{"restore", "-"}, exitUsage},
		{"an existing file", "exists already", []string{"backup", file}, exitUsage},
		{"a dead node", "no response", []string{"backup", filepath.Join(dir, "new"), "--admin", "http://127.0.0.1:1"}, exitNoAnswer},
		{"a missing directory", "no such file", []string{"backup", filepath.Join(dir, "no", "where")}, exitFailed},
	} {
		r := hearsay(t, append([]string{"cluster", "--admin", c.URL()}, tt.args...)...)
		if !r.failsWith(tt.code, tt.want) {
			t.Errorf("%s: %d %q, want %d with %q", tt.name, r.code, r.stderr, tt.code, tt.want)
		}
	}
	if parts, err := filepath.Glob(filepath.Join(dir, "*.part-*")); err != nil || len(parts) > 0 {
		t.Errorf("the failed backups have left %v (%v), want no partial file", parts, err)
	}
}

func testRestoreIntoNewCluster(t *testing.T, file string) {
	c := startDev(t, 2, 1)
	var r client.RestoreResponse
	mustJSON(t, &r, "cluster", "restore", file, "--admin", c.URL())
	if want := (client.Restored{Written: 3, Namespaces: 2}); r.Restored != want {
		t.Errorf("restore = %+v, want %+v", r.Restored, want)
	}
	if !r.Foreign {
		t.Error("restore does not notice that the backup is from another cluster of the same name")
	}

	c.awaitVector(t, c.vector())
	otherRegion := c.Endpoints().Regions[1].Nodes[0].API
	for key, want := range map[string]string{"k": "v", oddKey: "odd"} {
		if got := must(t, "kv", "key", "get", key, "-n", "notes", "--api", otherRegion); got != want {
			t.Errorf("%s = %q in the other region, want %q", key, got, want)
		}
	}
	wantText(t, must(t, "kv", "why", "k", "-n", "notes", "--admin", c.URL()), "restored from a write of ")

	var want, got bytes.Buffer
	if _, err := want.ReadFrom(largeValue(1)); err != nil {
		t.Fatal(err)
	}
	if _, err := getBody(t.Context(), c.Nodes()[1], "large", &got); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Errorf("the large value has %d bytes, want the %d that were put", got.Len(), want.Len())
	}
}
