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
	"regexp"
	"slices"
	"strings"
	"time"

	"hearsay/cmd/internal/command"
	"hearsay/node/io/bounded"
)

// pinnedWrangler is the version of wrangler that hearsay installs for a project that has none.
// cmd/internal/e2e tests that version.
const pinnedWrangler = "4.180.0"

// installWait limits how long npm may take to install wrangler.
const installWait = 10 * time.Minute

var (
	wranglerDev  = regexp.MustCompile(`\bwrangler (pages )?dev\b`)
	frameworkDev = regexp.MustCompile(`\b(vite|(react-router|astro|nuxt|nuxi|next) dev)\b`)
	remoteFlag   = regexp.MustCompile(`\s(--remote|-r)\b`)
	pagesOutput  = regexp.MustCompile(`(?m)^[^#/\n]*\bpages_build_output_dir\b`)
)

const vitePlugin = "@cloudflare/vite-plugin"

// adapters are the packages with which the development server of a framework gets the bindings of a
// Worker.
var adapters = []string{vitePlugin, "@astrojs/cloudflare", "@sveltejs/adapter-cloudflare",
	"@opennextjs/cloudflare", "@cloudflare/next-on-pages", "nuxt"}

// A manifest is the project's package.json.
type manifest struct{ Scripts, Dependencies, DevDependencies map[string]string }

// readManifest returns an empty manifest if the file is missing or broken. wrangler works without
// it.
func readManifest() (m manifest) {
	if text, err := bounded.ReadRegularText("package.json", bounded.MaxConfig); err == nil {
		_ = json.Unmarshal(text, &m)
	}
	return m
}

func (m manifest) uses(name string) bool {
	return m.Dependencies[name] != "" || m.DevDependencies[name] != ""
}

// DevArgs returns the command line that starts the development server of the project in the current
// directory. It prefers the project's own script "dev" or "start", if that runs wrangler or a
// framework with an adapter for Cloudflare. Otherwise it returns 'vite dev', 'wrangler pages dev'
// or 'wrangler dev'.
func DevArgs() []string {
	m := readManifest()
	for _, name := range []string{"dev", "start"} {
		script := m.Scripts[name]
		startsWorker := wranglerDev.MatchString(script) || (frameworkDev.MatchString(script) && slices.ContainsFunc(adapters, m.uses))
		if startsWorker && !remoteFlag.MatchString(script) && !strings.Contains(script, "hearsay worker") {
			return []string{"npm", "run", name}
		}
	}
	if m.uses(vitePlugin) {
		return []string{"vite", "dev"}
	}
	for _, name := range []string{"wrangler.json", "wrangler.jsonc", "wrangler.toml"} {
		if text, err := bounded.ReadRegularText(name, bounded.MaxConfig); err == nil && pagesOutput.Match(text) {
			return []string{"wrangler", "pages", "dev"}
		}
	}
	return []string{"wrangler", "dev"}
}

// NewCommand returns a command whose PATH includes the project's node_modules/.bin directories,
// like that of an npm script.
func NewCommand(args []string) command.Line { return withPath(args, projectBins()) }

// withPath returns a command whose PATH begins with dirs.
func withPath(args, dirs []string) command.Line {
	path := strings.Join(append(dirs, os.Getenv("PATH")), string(os.PathListSeparator))
	return command.Line{Args: args, Env: []string{"PATH=" + path}}
}

// projectBins returns the directories node_modules/.bin at and above the current one.
func projectBins() (bins []string) {
	dir, err := os.Getwd()
	if err != nil {
		return nil
	}
	for ; ; dir = filepath.Dir(dir) {
		if bin := filepath.Join(dir, "node_modules", ".bin"); exists(bin) {
			bins = append(bins, bin)
		}
		if dir == filepath.Dir(dir) {
			return bins
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// NewServerCommand is like NewCommand, for a command that may run wrangler. If wrangler is neither
// in the project nor in the PATH, it adds pinnedWrangler from the user's cache directory,
// installing it there if necessary. It tells the user about this by calling say.
func NewServerCommand(ctx context.Context, args []string, say func(string)) (command.Line, error) {
	bins := projectBins()
	_, err := exec.LookPath("wrangler")
	inPath := err == nil
	inProject := slices.ContainsFunc(bins, func(bin string) bool { return exists(filepath.Join(bin, "wrangler")) })
	if inPath || inProject || !mayRunWrangler(args) {
		return withPath(args, bins), nil
	}

	if _, err := exec.LookPath("node"); err != nil {
		return command.Line{}, fmt.Errorf("wrangler needs Node.js; install version 26 or later: %w", err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return command.Line{}, fmt.Errorf("find a directory for wrangler: %w", err)
	}
	dir := filepath.Join(cache, "hearsay", "wrangler-"+pinnedWrangler)
	if exists(dir) {
		say(fmt.Sprintf("The project has no wrangler, so hearsay uses wrangler %s from %s.", pinnedWrangler, dir))
	} else {
		say(fmt.Sprintf("The project has no wrangler, so hearsay installs wrangler %s into %s, once.", pinnedWrangler, dir))
		if err := installWrangler(ctx, pinnedWrangler, dir); err != nil {
			return command.Line{}, fmt.Errorf("install wrangler: %w", err)
		}
	}

	if len(args) > 1 && args[0] == "npx" && args[1] == "wrangler" {
		args = args[1:] // npx ignores the PATH, and would download the latest version
	}
	return withPath(args, append(bins, filepath.Join(dir, "node_modules", ".bin"))), nil
}

// mayRunWrangler reports whether a command line, or the script of package.json that it names,
// mentions wrangler.
func mayRunWrangler(args []string) bool {
	scripts := readManifest().Scripts
	return slices.ContainsFunc(args, func(arg string) bool {
		return strings.Contains(arg, "wrangler") || strings.Contains(scripts[arg], "wrangler")
	})
}

// installWrangler installs a version of wrangler into dir. It installs into a temporary directory
// and renames that, so that dir never has a partial installation.
func installWrangler(ctx context.Context, version, dir string) error {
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
	out, err := exec.CommandContext(ctx, "npm", "install", "--prefix", part, "--ignore-scripts",
		"--no-audit", "--include=optional", "wrangler@"+version).CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return errors.New("npm is missing; install it, or add wrangler to the project")
	}
	if err != nil {
		return fmt.Errorf("npm: %w\n%s", err, out)
	}
	if err := os.Rename(part, dir); !errors.Is(err, fs.ErrExist) { // another process may have installed it first, which is fine
		return err
	}
	return nil
}
