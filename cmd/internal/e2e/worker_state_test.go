package e2e

import (
	"crypto/sha256"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// digests returns the hashes of the files below dir, apart from the hook's markers.
func digests(t *testing.T, dir string) map[string][sha256.Size]byte {
	t.Helper()
	sums := make(map[string][sha256.Size]byte)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && entry.Name() != ".hearsay" {
			sums[name] = sha256.Sum256([]byte(readFile(t, dir, name)))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sums
}

// The test of testdata/state adds a user to D1, so it passes only in a run that starts from the
// developer's database. The Worker refuses to add a name twice.
func TestWorkerTestLeavesTheLocalStateAlone(t *testing.T) {
	t.Parallel()
	wrangler := "wrangler dev --persist-to own " + strings.Join(freePorts, " ")
	for name, c := range map[string]struct {
		versions versions
		state    string // what --persist-to would name
		linked   bool   // the directory of the databases is a symbolic link
		prepare  string // a command that the test runs before its first request
		serve    string
	}{
		"Vite":                      {versions: current, state: ".cloudflare/state", serve: "vite dev --configLoader=native"},
		"getPlatformProxy and link": {versions: current, state: "own", linked: true, serve: "node platform-proxy.js"},
		"oldest wrangler": {
			versions: oldest, state: "own", serve: wrangler,
			prepare: `wrangler d1 execute DB --local --persist-to own --command "INSERT INTO users VALUES ('prepared')"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, c.versions.install(t), "").in(t, "state")
			p.run(t, "wrangler", "d1", "execute", "DB", "--local", "--persist-to", c.state,
				"--command", "CREATE TABLE users (name TEXT PRIMARY KEY); INSERT INTO users VALUES ('developer')")
			if c.linked {
				p.run(t, "sh", "-c", `mv own/v3/d1/miniflare-* own/moved && ln -s "$PWD/own/moved" own/v3/d1/miniflare-D1DatabaseObject`)
			}
			state := filepath.Join(p.dir, c.state)
			before := digests(t, state)

			p.env = append(p.env, "PREPARE="+c.prepare)
			r := p.test(t, "--profile=adversarial", "--serve", c.serve, "node", "--test", "signup.test.js")
			wantPassed(t, r, 1)
			wantStale(t, r, "signup.test.js", "a new user has a session")
			if after := digests(t, state); !maps.Equal(before, after) {
				t.Errorf("the local state has changed from\n%x\nto\n%x", before, after)
			}
		})
	}
}
