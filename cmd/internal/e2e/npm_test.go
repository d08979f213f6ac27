package e2e

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// installFromFiles packs the program for npm as 'make release' does, and installs it with the
// commands of docs/workers.md. The packages of the other platforms have no real binary.
func (p *project) installFromFiles(t *testing.T) {
	t.Helper()
	build(t)
	release := t.TempDir()
	const archive = `release=$0 name=$1 binary=$2 license=$3
		cd "$release" && mkdir "$name" && cp "$binary" "$name/hearsay" && cp "$license" "$name" && echo notices >"$name/NOTICES" &&
		tar -c "$name" | gzip -1 >"$name.tar.gz"`
	license := absolute(t, "../../../LICENSE")
	for _, platform := range []string{"linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64"} {
		binary := license
		if platform == runtime.GOOS+"_"+runtime.GOARCH {
			binary = filepath.Join(binDir, "hearsay")
		}
		p.run(t, "sh", "-c", archive, release, "hearsay_0.1.0_"+platform, binary, license)
	}
	p.run(t, "node", absolute(t, "../../../deploy/npm/pack.mjs"), release)
	p.run(t, "sh", "-c", `mkdir vendor && cp "$0"/*.tgz vendor`, release)

	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("npm asks the registry for %s, which anybody could publish", r.URL)
		http.NotFound(w, r)
	}))
	defer registry.Close()
	isolated := project{dir: p.dir, env: append(slices.Clone(p.env), "npm_config_registry="+registry.URL,
		"npm_config_cache="+t.TempDir(), "npm_config_audit=false", "npm_config_update_notifier=false")}
	installSection := regexp.MustCompile("(?s)\n## Install\n.*?```sh\n(.*?)```")
	match := installSection.FindStringSubmatch(readFile(t, "../../../docs/workers.md"))
	if match == nil {
		t.Fatal("docs/workers.md has no section Install with a block of shell commands")
	}
	commands := match[1]
	isolated.run(t, "sh", "-ec", commands+"npm ci && npx --no hearsay version")
	if installed, _ := filepath.Glob(filepath.Join(p.dir, "node_modules/@hearsay/*")); len(installed) != 1 {
		t.Errorf("npm has installed %v, want one binary", installed)
	}
	if strings.Contains(readFile(t, p.dir, "package-lock.json"), "hasInstallScript") {
		t.Error("a package has an install script")
	}
}

// testLauncher checks what the launcher does besides starting the program. It removes the installed
// binary.
func (p *project) testLauncher(t *testing.T) {
	const launcher = "node_modules/.bin/hearsay"
	_, err := p.try(t, launcher, "worker", "test", "--budget=0s")
	wantExit(t, "a usage error", err, exitUsage, "")

	// The test command signals the launcher, which must pass that on.
	const interrupt = `export LAUNCHER=$$; exec "$0" worker test sh -c 'kill -TERM $LAUNCHER; sleep 600'`
	_, err = p.try(t, "sh", "-c", interrupt, launcher)
	wantExit(t, "a run with SIGTERM", err, exitFailed, "were interrupted")

	windows := p.file(t, "windows.cjs", `Object.defineProperty(process, "platform", { value: "win32" });`)
	_, err = p.try(t, "node", "--require=./"+windows, launcher)
	wantExit(t, "a run on Windows", err, exitFailed, "WSL")

	if err := os.RemoveAll(filepath.Join(p.dir, "node_modules/@hearsay")); err != nil {
		t.Fatal(err)
	}
	_, err = p.try(t, launcher)
	wantExit(t, "a run without the binary", err, exitFailed, "is missing")
}
