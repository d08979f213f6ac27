// Package lint checks rules that the compiler and golangci-lint do not know: the direction of
// imports, the purity of state machines, and names in documents.
package lint

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// An importRule is what a package may import.
type importRule struct {
	internal []string // packages of this module
	external []string // other modules
	// A pure package takes time, random numbers and messages as arguments, and returns values.
	// So the simulator can run hundreds of nodes, and replay any run.
	pure bool
}

const (
	module      = "hearsay"
	btree       = "github.com/tidwall/btree"
	hdr         = "github.com/HdrHistogram/hdrhistogram-go"
	cobra       = "github.com/spf13/cobra"
	lru         = "github.com/hashicorp/golang-lru/v2"
	memberlist  = "github.com/hashicorp/memberlist"
	memlimit    = "github.com/KimMachineGun/automemlimit"
	msgpack     = "github.com/vmihailenco/msgpack/v5"
	pebble      = "github.com/cockroachdb/pebble/v2"
	pflag       = "github.com/spf13/pflag"
	prometheus  = "github.com/prometheus/client_golang"
	progressbar = "github.com/schollz/progressbar/v3"
	rapid       = "pgregory.net/rapid"
	sockaddr    = "github.com/hashicorp/go-sockaddr"
	sqlite      = "modernc.org/sqlite"
	yaml        = "github.com/goccy/go-yaml"
	xsync       = "golang.org/x/sync"
	zap         = "go.uber.org/zap"
)

// mayImport has the rule of each package, lowest first. Tests may import anything.
var mayImport = map[string]importRule{
	"clock":             {pure: true},
	"store/msgpack":     {pure: true, external: []string{msgpack}},
	"store":             {pure: true, internal: []string{"clock", "store/msgpack"}},
	"store/memstore":    {pure: true, internal: []string{"clock", "store"}, external: []string{btree}},
	"store/entrycache":  {internal: []string{"clock", "store"}, external: []string{lru}},
	"store/storetest":   {internal: []string{"clock", "store"}, external: []string{rapid}},
	"store/pebblestore": {internal: []string{"clock", "store", "store/msgpack"}, external: []string{pebble}},

	"gossip/membership":          {pure: true, internal: []string{"clock", "store"}},
	"gossip/progress":            {pure: true, internal: []string{"clock", "store", "gossip/membership"}},
	"gossip/lease":               {pure: true, internal: []string{"clock", "store"}},
	"gossip/internal/clockcheck": {pure: true, internal: []string{"clock", "store"}},
	"gossip/bootcheck":           {pure: true, internal: []string{"clock", "store", "gossip/membership"}},
	"gossip/internal/congestion": {pure: true, internal: []string{"clock"}},
	"gossip/internal/largevalue": {pure: true, internal: []string{"store"}},
	"gossip/internal/testnet":    {pure: true},
	"gossip/internal/snapshot":   {pure: true, internal: []string{"clock", "store", "gossip/progress"}},
	"gossip/compare":             {pure: true, internal: []string{"clock", "store", "gossip/membership"}},
	"gossip": {pure: true, internal: []string{"clock", "store", "gossip/progress", "gossip/membership", "gossip/lease",
		"gossip/internal/clockcheck", "gossip/bootcheck", "gossip/internal/congestion", "gossip/internal/largevalue", "gossip/compare", "gossip/internal/snapshot"}},
	"gossip/wire": {pure: true, internal: []string{"clock", "store", "store/msgpack", "gossip", "gossip/progress", "gossip/membership", "gossip/lease", "gossip/bootcheck", "gossip/compare"}},

	"node":    {pure: true, internal: []string{"clock", "store", "gossip", "gossip/membership", "gossip/lease", "gossip/bootcheck"}},
	"node/kv": {pure: true, internal: []string{"clock", "store", "node", "node/kv/profile"}},

	"node/fault":       {pure: true},
	"node/wan/latency": {pure: true},
	"node/kv/profile":  {pure: true, internal: []string{"clock", "store", "gossip", "gossip/lease", "node"}},
	"node/kv/bookmark": {pure: true, internal: []string{"store", "store/msgpack"}},

	"node/server/version":   {},
	"node/security/bounded": {external: []string{"golang.org/x/text"}},
	"node/security/secret":  {},

	"node/security/certs": {internal: []string{"node/security/bounded", "node/security/secret"}},
	"node/client":         {internal: []string{"node/security/secret", "node/security/certs", "store", "node", "node/kv", "node/fault", "node/security/bounded"}},

	"node/client/diagnosis": {internal: []string{"store", "node", "node/client"}},

	// The HTTP front ends know neither gossip nor the server.
	"node/server/api":             {internal: []string{"clock", "store", "node", "node/kv/profile", "node/kv", "node/kv/bookmark", "node/server/internal/budget", "node/server/api/rawjson"}},
	"node/server/api/rawjson":     {},
	"node/server/internal/budget": {external: []string{zap, "golang.org/x/sys"}},
	"node/server/api/apitest":     {internal: []string{"clock", "store", "store/memstore", "node", "node/kv/profile", "node/kv", "node/kv/bookmark", "node/server/api"}},
	"node/server/backup":          {internal: []string{"node/server/internal/budget", "clock", "store", "node", "node/kv", "node/client", "node/server/api", "node/security/bounded"}},
	"node/server/auth":            {internal: []string{"node/security/secret", "node/kv", "node/server/api", "node/server/reload", "node/security/bounded"}, external: []string{zap}},
	"node/server/guard":           {internal: []string{"node/kv", "node/server/api"}},
	"node/server/rest":            {internal: []string{"node/server/internal/budget", "node/server/api/rawjson", "clock", "store", "node", "node/kv/profile", "node/kv", "node/server/api", "node/server/auth"}},
	"node/server/binding":         {internal: []string{"clock", "store", "node", "node/kv", "node/server/api", "node/server/auth"}},
	"node/server/admin":           {internal: []string{"node/client/diagnosis", "node/client", "node/kv", "node/server/api", "node/server/auth"}},
	"node/server/monitor":         {internal: []string{"node/server/api", "node/server/auth"}, external: []string{prometheus}},

	// These use sockets, files and the clock.
	"node/wan":           {internal: []string{"node/wan/latency", "node/security/bounded"}},
	"node/server/reload": {internal: []string{"node/security/bounded"}},
	"node/server/chaos":  {internal: []string{"node/server/guard", "clock", "store", "node", "node/fault", "node/wan", "node/client"}, external: []string{pebble, zap}},
	"node/server/internal/transport": {
		internal: []string{"node/server/internal/budget", "clock", "store", "gossip", "gossip/bootcheck", "gossip/wire", "node/security/certs", "node/wan"},
		external: []string{"github.com/klauspost/compress/zstd", memberlist, msgpack, sockaddr, xsync, zap},
	},
	"node/server": {
		internal: []string{"node/server/internal/budget", "clock", "store", "store/entrycache", "store/pebblestore", "gossip", "gossip/membership", "gossip/bootcheck", "gossip/wire", "node", "node/kv/profile", "node/kv", "node/kv/bookmark",
			"node/server/api", "node/server/backup", "node/server/rest", "node/server/binding", "node/server/admin", "node/server/monitor", "node/fault", "node/client", "node/server/internal/transport", "node/wan", "node/server/version", "node/server/reload", "node/security/certs", "node/server/auth", "node/server/guard", "node/security/bounded"},
		external: []string{lru, pebble, prometheus, zap},
	},

	"node/server/internal/budget/budgettest": {internal: []string{"node/server/internal/budget"}, external: []string{zap}},

	"node/nodetest": {
		internal: []string{"node/client/diagnosis", "store", "node", "node/security/certs", "node/server/chaos", "node/client", "node/fault", "node/kv", "node/kv/profile", "node/server", "node/server/api", "node/server/monitor", "node/wan", "node/security/bounded"},
		external: []string{pebble, xsync},
	},

	"sim/consistency": {pure: true, internal: []string{"node/fault", "clock", "store"}},

	"sim/consistency/jsonl": {internal: []string{"node/fault", "store", "sim/consistency"}},

	// Not pure, because it has a registry and a watchdog. It checks at run time that strategies are deterministic.
	"sim/strategy": {internal: []string{"store", "gossip"}},

	"sim": {pure: true, internal: []string{"sim/strategy", "node/fault", "node/wan/latency", "clock", "store", "gossip", "gossip/lease", "gossip/membership", "node", "node/kv/profile", "sim/consistency"}},

	// What runs the nodes and what checks the run know nothing of each other.
	"sim/engine":    {pure: true, internal: []string{"sim/strategy", "node/fault", "clock", "store", "store/memstore", "gossip", "gossip/bootcheck", "gossip/membership", "gossip/wire", "node", "node/kv/profile", "node/kv", "node/kv/bookmark", "node/wan/latency", "sim", "sim/consistency"}},
	"sim/invariant": {pure: true, internal: []string{"clock", "store", "gossip", "gossip/lease", "gossip/membership", "node", "sim", "sim/consistency"}, external: []string{btree}},

	"sim/consistency/application": {internal: []string{"store", "sim/consistency"}},

	"sim/web": {}, // files for the browser

	"sim/internal/backlog": {pure: true, internal: []string{"store", "gossip", "gossip/wire", "sim"}},
	"sim/internal/pbs":     {},

	"sim/scenario": {
		internal: []string{"sim/strategy", "sim/consistency/application", "node/fault", "clock", "store", "gossip", "node", "node/kv/profile", "node/wan/latency", "sim", "sim/consistency", "sim/engine", "sim/invariant", "sim/internal/backlog", "sim/engine/pebbledisk"},
		external: []string{yaml},
	},

	"sim/explore/explain":   {internal: []string{"node/fault", "clock", "store", "gossip", "node", "sim", "sim/consistency", "sim/engine", "sim/invariant", "sim/internal/parallel", "sim/report", "sim/scenario", "sim/engine/trace", "sim/engine/pebbledisk"}},
	"sim/explore":           {internal: []string{"sim/strategy", "gossip", "node/kv/profile", "sim", "sim/internal/parallel", "sim/scenario", "sim/explore/shrink"}},
	"sim/engine/pebbledisk": {internal: []string{"sim", "store", "store/pebblestore"}, external: []string{pebble}},

	"sim/internal/parallel": {},
	"sim/report":            {pure: true, internal: []string{"sim/consistency/application", "node/fault", "sim", "sim/consistency", "sim/scenario"}, external: []string{"gonum.org/v1/gonum/mathext"}},
	"sim/report/plot":       {internal: []string{"sim/report", "sim/scenario"}, external: []string{"gonum.org/v1/plot"}},
	"sim/explore/shrink":    {internal: []string{"sim", "sim/engine", "sim/invariant", "sim/internal/parallel", "sim/engine/pebbledisk"}},
	"sim/engine/trace":      {internal: []string{"store", "gossip", "sim", "sim/engine", "sim/invariant"}},

	// The browser runs sim/lesson/play, so it must not import a YAML parser.
	"sim/lesson/play":      {pure: true, internal: []string{"node/fault", "clock", "store", "gossip", "gossip/lease", "gossip/membership", "gossip/progress", "gossip/compare", "node", "node/kv/profile", "sim", "sim/consistency", "sim/engine", "sim/invariant", "sim/engine/trace"}},
	"sim/lesson/play/wasm": {internal: []string{"sim", "sim/lesson/play"}},
	"sim/lesson":           {internal: []string{"node", "sim", "sim/consistency", "sim/engine", "sim/invariant", "sim/scenario", "sim/lesson/play"}, external: []string{yaml}},
	"sim/lesson/bundle":    {internal: []string{"sim/lesson"}},

	"sim/internal/mutants": {}, // tests alone

	// Models of the protocol, without its code. They hash states with a random seed.
	"sim/internal/spec": {},

	"cmd/internal/command": {internal: []string{"node/security/secret"}},
	"cmd/internal/proxy":   {internal: []string{"node/server/guard", "store", "node/fault", "node/kv", "node/server/api", "node/server/binding", "node/server/rest", "sim", "sim/consistency/application", "sim/consistency"}},

	"cmd/internal/worker/hook": {internal: []string{"node/security/bounded"}, external: []string{"github.com/go-sourcemap/sourcemap"}},
	"cmd/internal/worker": {
		internal: []string{"node/server/guard", "node/fault", "sim/consistency", "cmd/internal/command", "cmd/internal/proxy", "cmd/internal/migrate", "cmd/internal/worker/hook", "clock", "store", "node", "node/kv", "node/kv/profile", "node/server/api", "node/server/binding", "node/nodetest", "node/server", "node/wan/latency", "node/security/bounded"},
		external: []string{lru},
	},
	"cmd/internal/worker/suite": {
		internal: []string{"cmd/internal/command", "cmd/internal/worker", "cmd/internal/worker/hook", "clock", "store", "store/memstore", "node", "node/fault", "node/kv/bookmark", "node/kv", "node/kv/profile", "node/server/api", "node/server/binding", "node/security/bounded", "sim/consistency", "sim/scenario"},
		external: []string{"github.com/tidwall/btree", "github.com/tidwall/match"},
	},

	"cmd/internal/migrate": {internal: []string{"node/server/api/rawjson", "store", "node", "node/kv", "node/client", "node/security/bounded"}, external: []string{sqlite}},

	"cmd/internal/experiment": {internal: []string{"cmd/internal/command", "cmd/internal/live", "node/server/version", "gossip", "node/kv/profile", "sim", "sim/consistency", "sim/consistency/jsonl", "sim/explore/explain", "sim/explore", "sim/report", "sim/report/plot", "sim/scenario", "sim/web", "node/security/bounded"}},

	"cmd/internal/operate": {internal: []string{"node/client/diagnosis", "cmd/internal/migrate", "store", "node", "node/client", "node/server/backup", "node/security/bounded"}},
	"cmd/internal/daemon":  {internal: []string{"node/server"}, external: []string{memlimit, "github.com/coreos/go-systemd/v22", zap}},
	"cmd/internal/bench":   {internal: []string{"node/client"}, external: []string{hdr}},

	"cmd/internal/containers": {internal: []string{"node/fault", "sim"}},
	"cmd/internal/live": {
		internal: []string{"node/security/secret", "cmd/internal/bench", "cmd/internal/containers", "node/nodetest", "clock", "store", "gossip", "node", "node/kv/profile", "node/kv/bookmark", "node/server/chaos", "node/fault", "node/server/backup", "sim", "sim/scenario", "node/client", "cmd/internal/command", "cmd/internal/proxy", "sim/consistency/application", "sim/consistency", "node/security/bounded"},
	},
	"cmd/hearsay": {
		internal: []string{"node/client/diagnosis", "node/server/guard", "node/security/secret", "sim/strategy", "cmd/internal/containers", "cmd/internal/experiment", "cmd/internal/live", "cmd/internal/bench", "cmd/internal/migrate", "cmd/internal/worker", "cmd/internal/worker/hook", "cmd/internal/worker/suite", "clock", "store", "gossip", "node", "node/kv/profile", "node/server/chaos", "node/fault", "node/kv", "node/server", "node/wan", "sim", "sim/explore/explain", "sim/explore", "sim/consistency", "sim/web", "sim/report", "sim/scenario", "sim/explore/shrink", "sim/engine/trace", "sim/lesson", "sim/lesson/play", "node/security/certs", "node/client", "node/nodetest", "node/server/version", "cmd/internal/daemon", "cmd/internal/operate", "node/server/auth", "cmd/internal/command", "cmd/internal/proxy", "sim/consistency/application", "sim/engine/pebbledisk", "node/security/bounded"},
		external: []string{cobra, pflag, progressbar, zap},
	},
	// A module of its own, which uses hearsay only as a program.
	"cmd/internal/benchreport": {
		external: []string{
			"github.com/nats-io/nats.go", "github.com/redis/go-redis/v9", "go.etcd.io/etcd/client/v3", "google.golang.org/grpc",
			"golang.org/x/sys", "golang.org/x/text", "gonum.org/v1/plot", zap,
		},
	},

	"cmd/internal/e2e":          {}, // tests alone
	"cmd/internal/e2e/cluster":  {}, // tests alone
	"cmd/internal/e2e/overload": {}, // tests alone
	"cmd/internal/e2e/harness":  {internal: []string{"node/client/diagnosis", "node/nodetest", "node/server/backup", "node/wan", "sim/web"}},

	"cmd/internal/lint": {}, // these tests
}

// TestImports checks each package against mayImport, and mayImport against the packages.
func TestImports(t *testing.T) {
	packages := sources(t)
	for dir := range mayImport {
		if _, ok := packages[dir]; !ok {
			t.Errorf("mayImport places %s, which does not exist: take it out of the table in cmd/internal/lint/imports_test.go", dir)
		}
	}
	for dir, files := range packages {
		p, ok := mayImport[dir]
		if !ok {
			t.Errorf("package %s is missing in mayImport: add it in cmd/internal/lint/imports_test.go, as low as it can be", dir)
			continue
		}
		for _, file := range files {
			for _, problem := range forbiddenImports(dir, p, importsOf(t, file)) {
				t.Errorf("%s: %s", file, problem)
			}
		}
	}
}

// TestLightPackages checks that a program can talk to a cluster without compiling a node's storage
// engine and network stack. It follows mayImport, to which TestImports holds the packages.
func TestLightPackages(t *testing.T) {
	var visit func(chain ...string)
	visit = func(chain ...string) {
		rule := mayImport[chain[len(chain)-1]]
		for _, heavy := range []string{pebble, memberlist} {
			if slices.Contains(rule.external, heavy) {
				t.Errorf("%s must not depend on %s", strings.Join(chain, " → "), heavy)
			}
		}
		for _, next := range rule.internal {
			visit(append(chain, next)...)
		}
	}
	for _, dir := range []string{"node/client", "node/fault", "node/wan"} {
		visit(dir)
	}
}

// forbiddenImports returns a problem for each import that a file of package dir may not have.
func forbiddenImports(dir string, p importRule, imports []string) (problems []string) {
	for _, imp := range imports {
		first, _, _ := strings.Cut(imp, "/")
		switch {
		case imp == module || strings.HasPrefix(imp, module+"/"):
			if internal := strings.TrimPrefix(imp, module+"/"); !slices.Contains(p.internal, internal) {
				problems = append(problems, dir+" imports "+internal+", which mayImport does not allow: "+
					"move the code to the package it belongs to, or declare in "+dir+" the small interface it needs")
			}
		case strings.Contains(first, "."):
			if !slices.ContainsFunc(p.external, func(m string) bool { return imp == m || strings.HasPrefix(imp, m+"/") }) {
				problems = append(problems, dir+" imports "+imp+", which mayImport does not allow: "+
					"use the package of ours that owns that library")
			}
		case p.pure && !slices.Contains(pureStdlib, imp):
			problems = append(problems, dir+" is pure and imports "+imp+": take the result as an argument; "+
				"if it only computes, add it to pureStdlib in cmd/internal/lint/imports_test.go")
		}
	}
	return problems
}

// pureStdlib is the part of the standard library that only computes, apart from the functions
// in impure.
var pureStdlib = []string{
	"bufio", "bytes", "cmp", "compress/flate", "container/heap", "container/list", "crypto/hmac", "crypto/sha256", "embed",
	"encoding/base32", "encoding/base64", "encoding/binary", "encoding/csv", "encoding/hex", "encoding/json", "errors",
	"fmt", "hash", "hash/crc32", "hash/fnv", "io", "iter", "maps", "math", "math/big", "math/bits",
	"math/rand/v2", "path", "reflect", "regexp", "slices", "sort", "strconv", "strings", "text/tabwriter", "time",
	"unicode", "unicode/utf16", "unicode/utf8",
}

// sources returns the Go files of the module by folder, without tests. A folder with tests alone
// has no file.
func sources(t *testing.T) map[string][]string {
	t.Helper()
	packages := make(map[string][]string)
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := d.Name()
		switch {
		case d.IsDir() && file != "." && (strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_")),
			d.IsDir() && (name == "testdata" || name == "node_modules"),
			file == "out" || file == "failures": // go.mod ignores them
			return filepath.SkipDir
		case d.IsDir() || path.Ext(name) != ".go":
			return nil
		}
		dir := filepath.ToSlash(filepath.Dir(file))
		files := packages[dir]
		if !strings.HasSuffix(name, "_test.go") {
			files = append(files, file)
		}
		packages[dir] = files
		return nil
	})
	if err != nil {
		t.Fatalf("walk the module: %v", err)
	}
	return packages
}

func importsOf(t *testing.T, file string) (imports []string) {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
	if err != nil {
		t.Fatalf("parse %s: %v", file, err)
	}
	for _, spec := range f.Imports {
		imp, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			t.Fatalf("parse %s: import %s: %v", file, spec.Path.Value, err)
		}
		imports = append(imports, imp)
	}
	return imports
}
