package e2e

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
)

const installTime = 10 * time.Minute

// A versions value selects one version of each client.
type versions struct {
	dir        string // with the lock files
	goSDK      string // major version of cloudflare-go
	installing *sync.Mutex
}

var (
	// oldest has only what 'hearsay worker' needs.
	oldest  = versions{dir: "oldest", installing: new(sync.Mutex)}
	pinned  = versions{dir: "pinned", goSDK: "v6", installing: new(sync.Mutex)}
	current = versions{dir: "current", goSDK: "v7", installing: new(sync.Mutex)}
	// examples has the packages of the example Workers.
	examples = versions{dir: "../../../docs/examples", installing: new(sync.Mutex)}
)

// install returns the directory with the npm packages of package-lock.json. It installs them once
// per lock file, into .cache at the module's root. The directory appears only when it is complete.
func (v versions) install(t testing.TB) (modules string) {
	t.Helper()
	testenv.LongOnly(t, "needs Node.js and the real clients from npm")
	v.installing.Lock()
	defer v.installing.Unlock()

	lock := filepath.Join(v.dir, "package-lock.json")
	cache, err := filepath.Abs("../../../.cache/clients/npm")
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256([]byte(readFile(t, lock)))
	dir := filepath.Join(cache, hex.EncodeToString(sum[:8]))
	modules = filepath.Join(dir, "node_modules")
	if _, err := os.Stat(modules); err == nil {
		return modules
	}

	if err := os.MkdirAll(cache, 0o755); err != nil {
		t.Fatal(err)
	}
	part, err := os.MkdirTemp(cache, "part-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(part)
	for _, file := range []string{".npmrc", filepath.Join(v.dir, "package.json"), lock} {
		if err := os.WriteFile(filepath.Join(part, filepath.Base(file)), []byte(readFile(t, file)), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), installTime)
	defer cancel()
	// None of these packages needs its install script.
	cmd := exec.CommandContext(ctx, "npm", "ci", "--ignore-scripts")
	cmd.Dir = part
	switch out, err := cmd.CombinedOutput(); {
	case errors.Is(err, exec.ErrNotFound):
		t.Fatal("npm is missing: install Node.js 26 or later with npm")
	case err != nil:
		t.Fatalf("npm ci in %s: %v; is the registry reachable?\n%s", part, err, out)
	}

	// Another run may have installed the same packages first, which is fine.
	if err := os.Rename(part, dir); err != nil && !errors.Is(err, fs.ErrExist) {
		t.Fatal(err)
	}
	return modules
}
