package worker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"hearsay/cmd/hearsay/worker/project"
)

// Versions of the npm package workerd. They hold a date, so they compare as text.
const (
	// pinnedVersion is installed if a project has no suitable one. It serves assets and the Cache API.
	pinnedVersion = "1.20261211.1"
	oldestVersion = "1.20260426.1"
)

const installWait = 10 * time.Minute

var binaryPackage = "@cloudflare/workerd-" + runtime.GOOS + "-" + strings.TrimPrefix(runtime.GOARCH, "amd")

// A binary is an installed workerd.
type binary struct{ path, version string }

// date returns a compatibility date that b supports.
func (b binary) date() string { return b.version[2:6] + "-" + b.version[6:8] + "-" + b.version[8:10] }

// findWorkerd prefers the project's own workerd. It calls say before it installs one.
func findWorkerd(ctx context.Context, p *project.Project, say func(string)) (binary, error) {
	own, ok := resolveWorkerd(p.Dir)
	if ok && (p.Assets == nil || own.version >= pinnedVersion) {
		return own, nil
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return binary{}, fmt.Errorf("find a folder for workerd: %w", err)
	}
	dir := filepath.Join(cache, "hearsay", "workerd-"+pinnedVersion)
	if _, err := os.Stat(dir); err != nil {
		say(fmt.Sprintf("The project has no recent workerd. Installing it with npm, once, into %s (150 MB).", dir))
		if err := install(ctx, dir); err != nil {
			return binary{}, fmt.Errorf("install workerd: %w", err)
		}
	}
	if b, ok := resolveWorkerd(dir); ok {
		return b, nil
	}
	return binary{}, fmt.Errorf("%s has no workerd for %s/%s; remove the folder, and try again", dir, runtime.GOOS, runtime.GOARCH)
}

// resolveWorkerd follows the chain of dependencies as Node.js does, because pnpm hides indirect ones.
func resolveWorkerd(dir string) (b binary, ok bool) {
	for _, name := range []string{"wrangler", "workerd", binaryPackage} {
		found := project.FindAbove(dir, "node_modules/"+name)
		target, err := filepath.EvalSymlinks(found)
		if ok = found != "" && err == nil; ok {
			dir = target
		}
	}
	var manifest struct{ Version string }
	text, err := os.ReadFile(filepath.Join(dir, "package.json"))
	if !ok || err != nil || json.Unmarshal(text, &manifest) != nil {
		return binary{}, false
	}
	b = binary{filepath.Join(dir, "bin", "workerd"), manifest.Version}
	return b, len(b.version) >= len(oldestVersion) && b.version >= oldestVersion
}

// install makes dir appear only when it is complete.
func install(ctx context.Context, dir string) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	part, err := os.MkdirTemp(filepath.Dir(dir), "part-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(part)
	ctx, cancel := context.WithTimeout(ctx, installWait)
	defer cancel()
	out, err := exec.CommandContext(ctx, "npm", "install", "--prefix", part, "--ignore-scripts", "--no-audit", "--include=optional", "workerd@"+pinnedVersion).CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return errors.New("npm is missing; install Node.js 20 or later")
	}
	if err != nil {
		return fmt.Errorf("npm: %w\n%s", err, out)
	}
	if err := os.Rename(part, dir); !errors.Is(err, fs.ErrExist) { // another process may have been faster
		return err
	}
	return nil
}
