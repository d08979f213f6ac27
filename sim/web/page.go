// Package web embeds the web app. Handler serves the web UI, which has the lessons and a view of a
// live cluster, and Report produces the HTML report of an experiment.
//
// The package supports hearsay's own commands and is not a public API.
package web

import (
	"embed"
	"io"
	"io/fs"
	"net/http"
	"strings"
)

var (
	//go:embed dist
	files embed.FS
	//go:embed dist/index.html
	index string
)

// A Host is the kind of server that serves the web UI. It determines which views the UI offers and
// which requests it makes.
type Host string

// The kinds of host. Each value is the list of features that src/features.ts reads.
const (
	Cluster   Host = "live cluster chaos" // hearsay dev
	Node      Host = "live"               // the admin port of a node
	ChaosNode Host = "live chaos"         // the admin port of a node that was started with --chaos
)

const (
	siteFeatures = "lessons offline" // the feature list in index.html, which Handler replaces
	policy       = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; img-src data:; frame-ancestors 'none'"
)

// Handler serves the web UI at "/", with its assets next to it. The UI includes the lessons only if
// dist/engine.wasm existed when this package was compiled, which `make build` ensures.
func Handler(host Host) http.Handler {
	features := string(host)
	if _, err := fs.Stat(files, "dist/engine.wasm"); err == nil {
		features += " lessons"
	}
	html := strings.Replace(index, siteFeatures, features, 1)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		if r.URL.Path != "/" {
			http.ServeFileFS(w, r, files, "dist"+r.URL.Path)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = io.WriteString(w, html) // an error only means that the browser has disconnected
	})
}
