package project

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	esbuild "github.com/evanw/esbuild/pkg/api"
)

// Script is the name of the bundled code, in workerd and in stack traces.
const Script = "hearsay-bundle.js"

// A Bundle is the code of a Worker with all its imports.
type Bundle struct {
	Code, SourceMap []byte
	// ServiceWorker means that Code exports nothing, and calls addEventListener.
	ServiceWorker bool
	// Modules are the imports that are not JavaScript, by their names in Code.
	Modules map[string]Module
}

// A Module is a file that workerd loads by itself.
type Module struct {
	Type    string // text, data or wasm
	Content []byte
}

type rule struct {
	Type  string   `json:"type"`
	Globs []string `json:"globs"`
}

var (
	defaultRules = []rule{{"Text", []string{"*.txt", "*.html", "*.sql"}}, {"Data", []string{"*.bin"}}, {"CompiledWasm", []string{"*.wasm"}}}
	moduleTypes  = map[string]string{"Text": "text", "Data": "data", "CompiledWasm": "wasm"}
)

func (p *Project) bundle(watched *Watcher) error {
	for _, name := range []string{p.Main, "package.json", "node_modules", cmp.Or(p.Tsconfig, "tsconfig.json")} {
		watched.Add(p.Path(name))
	}
	if _, err := os.Stat(p.Path(p.Main)); err != nil {
		return fmt.Errorf(`"main" is %q, which does not exist; correct it, or build the project first`, p.Main)
	}
	define := map[string]string{"process.env.NODE_ENV": `"development"`}
	maps.Copy(define, p.Define)
	result := esbuild.Build(esbuild.BuildOptions{
		AbsWorkingDir: p.Dir,
		EntryPoints:   []string{p.Path(p.Main)},
		Outfile:       Script,
		Bundle:        true,
		Format:        esbuild.FormatESModule,
		Target:        esbuild.ES2024,
		Conditions:    []string{"workerd", "worker", "browser"},
		External:      []string{"cloudflare:*"},
		Loader:        map[string]esbuild.Loader{".js": esbuild.LoaderJSX},
		Define:        define,
		Alias:         p.Alias,
		Tsconfig:      p.Tsconfig,
		KeepNames:     true,
		Sourcemap:     esbuild.SourceMapExternal,
		Metafile:      true,
		Plugins:       []esbuild.Plugin{p.nodePlugin(), p.filesPlugin(watched)},
	})
	if len(result.Errors) > 0 {
		return p.explain(result.Errors, watched)
	}
	for _, f := range result.OutputFiles {
		switch filepath.Base(f.Path) {
		case Script:
			p.Bundle.Code = f.Contents
			if bytes.HasPrefix(f.Contents, []byte("#!")) { // valid only in the first line, and workerd gets another before it
				copy(p.Bundle.Code, "//")
			}
		case Script + ".map":
			p.Bundle.SourceMap = f.Contents
		}
	}
	var meta struct {
		Outputs map[string]struct{ Exports []string }
	}
	if err := json.Unmarshal([]byte(result.Metafile), &meta); err != nil {
		return fmt.Errorf("read the result of esbuild: %w", err)
	}
	p.Bundle.ServiceWorker = len(meta.Outputs[Script].Exports) == 0
	return nil
}

// explain also watches the folders in which a missing file may appear.
func (p *Project) explain(failures []esbuild.Message, watched *Watcher) error {
	for i, f := range failures {
		name, missing := strings.CutPrefix(strings.TrimSuffix(f.Text, `"`), `Could not resolve "`)
		switch {
		case !missing || f.Location == nil:
		case strings.HasPrefix(name, "."):
			watched.Add(filepath.Join(p.Path(f.Location.File), "..", name, ".."))
		case slices.ContainsFunc(f.Notes, func(n esbuild.Note) bool { return strings.Contains(n.Text, "built into node") }):
			failures[i].Notes = []esbuild.Note{{Text: `It is a module of Node.js. Add "nodejs_compat" to "compatibility_flags".`}}
		default:
			failures[i].Notes = []esbuild.Note{{Text: "Run 'npm install' in " + p.Dir + "."}}
		}
	}
	texts := esbuild.FormatMessages(failures, esbuild.FormatMessagesOptions{Kind: esbuild.ErrorMessage})
	return errors.New("the Worker does not build:\n\n" + strings.TrimSpace(strings.Join(texts, "")))
}

// nodeByDefault is the compatibility date that implies nodejs_compat.
const nodeByDefault = "2026-08-04"

const nodeModules = `assert|async_hooks|buffer|child_process|cluster|console|constants|crypto|dgram|diagnostics_channel|dns|domain|` +
	`events|fs|http|http2|https|inspector|module|net|os|path|perf_hooks|process|punycode|querystring|readline|stream|` +
	`string_decoder|timers|tls|tty|url|util|v8|vm|worker_threads|zlib`

// nodePlugin leaves the modules of Node.js to workerd. It turns a require into an import,
// because an ES module has no require.
func (p *Project) nodePlugin() esbuild.Plugin {
	filter := `^node:`
	has := func(flag string) bool { return slices.Contains(p.CompatibilityFlags, flag) }
	if has("nodejs_compat") || has("nodejs_compat_v2") || p.CompatibilityDate >= nodeByDefault && !has("no_nodejs_compat") {
		filter += `|^(` + nodeModules + `)(/(promises|strict|types|web|consumers|posix))?$`
	}
	return esbuild.Plugin{Name: "node", Setup: func(b esbuild.PluginBuild) {
		b.OnResolve(esbuild.OnResolveOptions{Filter: filter}, func(a esbuild.OnResolveArgs) (esbuild.OnResolveResult, error) {
			name := "node:" + strings.TrimPrefix(a.Path, "node:")
			switch {
			case p.Alias[a.Path] != "":
				return esbuild.OnResolveResult{}, nil
			case a.Kind == esbuild.ResolveJSRequireCall:
				return esbuild.OnResolveResult{Path: name, Namespace: "require"}, nil
			}
			return esbuild.OnResolveResult{Path: name, External: true}, nil
		})
		b.OnLoad(esbuild.OnLoadOptions{Filter: ".", Namespace: "require"}, func(a esbuild.OnLoadArgs) (esbuild.OnLoadResult, error) {
			return esbuild.OnLoadResult{Contents: new(fmt.Sprintf("import m from %q; module.exports = m", a.Path))}, nil
		})
	}}
}

// filesPlugin watches the sources, and collects the files that match a rule.
func (p *Project) filesPlugin(watched *Watcher) esbuild.Plugin {
	var mu sync.Mutex // esbuild loads files in parallel
	p.Bundle.Modules = make(map[string]Module)
	return esbuild.Plugin{Name: "files", Setup: func(b esbuild.PluginBuild) {
		b.OnResolve(esbuild.OnResolveOptions{Filter: `^\./hearsay-module-`}, func(a esbuild.OnResolveArgs) (esbuild.OnResolveResult, error) {
			return esbuild.OnResolveResult{Path: a.Path, External: true}, nil
		})
		b.OnLoad(esbuild.OnLoadOptions{Filter: ".", Namespace: "file"}, func(a esbuild.OnLoadArgs) (esbuild.OnLoadResult, error) {
			if !strings.Contains(a.Path, "/node_modules/") {
				watched.Add(a.Path)
			}
			kind := p.moduleType(a.Path)
			if kind == "" {
				return esbuild.OnLoadResult{}, nil
			}
			content, err := os.ReadFile(a.Path)
			name := fmt.Sprintf("hearsay-module-%.8x", sha256.Sum256([]byte(a.Path)))
			mu.Lock()
			defer mu.Unlock()
			p.Bundle.Modules[name] = Module{kind, content}
			return esbuild.OnLoadResult{Contents: new(`export { default } from "./` + name + `"`)}, err
		})
	}}
}

// moduleType returns "" for code. A ** in a glob stands for any folders.
func (p *Project) moduleType(file string) string {
	for _, r := range slices.Concat(p.Rules, defaultRules) {
		for _, glob := range r.Globs {
			folder := strings.Trim(filepath.Dir(glob), "*./")
			if ok, _ := filepath.Match(filepath.Base(glob), filepath.Base(file)); ok && strings.Contains(file, folder+"/") {
				return moduleTypes[r.Type]
			}
		}
	}
	return ""
}
