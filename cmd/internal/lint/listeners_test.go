package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"
)

// mayCreateServer lists the packages that create one HTTP server themselves.
var mayCreateServer = []string{
	"node/server/guard",
	// A node has stricter limits. TestUnknownHostNamesAreRejected checks the handlers of its ports.
	"node/server",
	// It serves the guarded handler of a node, as TestPageRefusesOtherSites checks.
	"node/nodetest",
	// It measures bare net/http with a constant response, and is not part of the program.
	"cmd/internal/benchreport",
}

// serverNames has the types and functions that create an HTTP server, by import path.
var serverNames = map[string][]string{
	"net/http":          {"Server", "Serve", "ServeTLS", "ListenAndServe", "ListenAndServeTLS"},
	"net/http/fcgi":     {"Serve"},
	"net/http/httptest": {"Server", "NewServer", "NewTLSServer", "NewUnstartedServer"},
}

func TestEveryListenerIsGuarded(t *testing.T) {
	atRoot(t)
	for dir, files := range sources(t) {
		var found []token.Position
		for _, file := range files {
			found = append(found, serversIn(t, file, nil)...)
		}
		want := 0
		if slices.Contains(mayCreateServer, dir) {
			want = 1
		}
		if len(found) != want {
			t.Errorf("%s creates HTTP servers at %v, but mayCreateServer expects %d: use guard.Policy.Server", dir, found, want)
		}
	}
}

func TestUnguardedListenersAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`import "net/http"; var s = &http.Server{}`:                   1,
		`import "net/http"; var s = new(http.Server)`:                 1,
		`import "net/http"; type port struct{ http.Server }`:          1,
		`import "net/http"; var err = http.Serve(nil, nil)`:           1,
		`import web "net/http"; var serve = web.ListenAndServe`:       1,
		`import "net/http/httptest"; var s = httptest.NewServer(nil)`: 1,
		`import "net/http"; var s *http.Server`:                       0,
	} {
		if got := serversIn(t, "planted.go", "package p; "+code); len(got) != want {
			t.Errorf("%s has %d servers, want %d", code, len(got), want)
		}
	}
}

// serversIn returns the places at which a file creates an HTTP server. It reads the file if source
// is nil.
func serversIn(t *testing.T, file string, source any) (found []token.Position) {
	t.Helper()
	positions := token.NewFileSet()
	f, err := parser.ParseFile(positions, file, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	names := make(map[string][]string) // by the name of the import
	for _, spec := range f.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = serverNames[imported]
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.StarExpr: // a pointer type creates nothing
			_, isName := n.X.(*ast.SelectorExpr)
			return !isName
		case *ast.SelectorExpr:
			if pkg, ok := n.X.(*ast.Ident); ok && slices.Contains(names[pkg.Name], n.Sel.Name) {
				found = append(found, positions.Position(n.Pos()))
			}
		}
		return true
	})
	return found
}
