// Package web serves the page for the browser: the lessons, and a live cluster.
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

// A Host is the kind of server around the page. It decides which requests the page makes.
type Host string

// The hosts. Their values are the features that src/features.ts reads.
const (
	Cluster   Host = "live cluster chaos" // hearsay dev
	Node      Host = "live"               // the admin port of a node
	ChaosNode Host = "live chaos"         // the same, with emulated faults
)

const (
	siteFeatures = "lessons offline" // in index.html
	policy       = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; img-src data:; frame-ancestors 'none'"
)

// Handler serves the page at "/", and its files beside it. The page has lessons only if
// dist/engine.wasm was built before this package.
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
		_, _ = io.WriteString(w, html) // the browser may have gone away
	})
}
