package lint

import (
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// impure has the functions of pureStdlib that pure code may not use, and what to do instead.
var impure = map[string]struct {
	names   []string
	instead string
}{
	"fmt": {
		[]string{"Print", "Printf", "Println", "Scan", "Scanf", "Scanln"},
		"tell the observer an event",
	},
	"maps": {
		[]string{"All", "Keys", "Values"},
		"order the keys at once: slices.Sorted(maps.Keys(m))",
	},
	"math/rand/v2": {
		[]string{"ExpFloat64", "Float32", "Float64", "Int", "Int32", "Int32N", "Int64", "Int64N", "IntN", "N",
			"NormFloat64", "Perm", "Shuffle", "Uint", "Uint32", "Uint32N", "Uint64", "Uint64N", "UintN"},
		"use the Rand of the config, with a purpose of its own",
	},
	"time": {
		[]string{"After", "AfterFunc", "LoadLocation", "Local", "NewTicker", "NewTimer", "Now", "Since", "Sleep",
			"Tick", "Until"},
		"take a clock.Reading, and be woken through NextTick",
	},
}

// allowedVars has the package-level variables that pure packages may keep, each with the reason.
var allowedVars = map[string]string{
	"gossip/wire.castagnoli":       "the table of a checksum, which package crc32 only reads",
	"node/wan/latency.regionsJSON": "an embedded file, which cannot be a constant",
	"node/wan/latency.regions":     "the rows of that file, which are only searched and copied",
	"sim/report.plainNumber":       "a regular expression, which is only matched",
	"sim/report.control":           "a regular expression likewise",
	"sim/report.formulaStart":      "a regular expression likewise",
	"sim/report.lineBreak":         "a regular expression likewise",
	"sim/report.markup":            "a regular expression likewise",
	"sim.increment":                "the two steps of a counter, which flows only read",
	"sim.cloudJitter":              "a quantile table, passed whole to methods that only look it up",
	"sim.noisyDisk":                "a quantile table likewise",
	"sim/engine.valueSizes":        "a quantile table likewise",
	"sim/engine.readDelay":         "a quantile table likewise",
}

// TestPurity checks that the pure packages are deterministic.
func TestPurity(t *testing.T) {
	atRoot(t)
	packages := sources(t)
	var pure []string
	for dir, p := range mayImport {
		if p.pure && len(packages[dir]) > 0 {
			pure = append(pure, dir)
		}
	}
	slices.Sort(pure)
	imp := exportData(t, pure)

	var vars []string
	for _, dir := range pure {
		fset := token.NewFileSet()
		var files []*ast.File
		for _, name := range packages[dir] {
			f, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		c := check(fset, imp, dir, files)
		for _, problem := range c.problems {
			t.Error(problem)
		}
		vars = append(vars, c.vars...)
	}
	for name := range allowedVars {
		if !slices.Contains(vars, name) {
			t.Errorf("allowedVars lists %s, which does not exist: take it out of cmd/internal/lint/purity_test.go", name)
		}
	}
}

// A checker finds impure code in one package.
type checker struct {
	dir      string
	fset     *token.FileSet
	info     *types.Info
	sorted   map[ast.Node]bool // uses of maps.Keys and maps.Values that are sorted at once
	problems []string
	vars     []string // package-level variables that are not sentinel errors
}

// check finds the impure code in the files of package dir. It reads them under all build tags at
// once, so a name may be declared twice and then have no type. A loop over such a value counts as a
// problem too.
func check(fset *token.FileSet, imp types.Importer, dir string, files []*ast.File) *checker {
	c := &checker{
		dir:  dir,
		fset: fset,
		info: &types.Info{
			Types:      make(map[ast.Expr]types.TypeAndValue),
			Defs:       make(map[*ast.Ident]types.Object),
			Uses:       make(map[*ast.Ident]types.Object),
			Selections: make(map[*ast.SelectorExpr]*types.Selection),
		},
		sorted: make(map[ast.Node]bool),
	}
	conf := types.Config{Importer: imp, Error: func(err error) {
		if te, ok := errors.AsType[types.Error](err); ok && strings.Contains(te.Msg, "could not import") {
			c.problemAt(te.Pos, "%s", te.Msg)
		}
	}}
	_, _ = conf.Check(dir, fset, files, c.info) // its errors went to conf.Error
	changeable := changeableVars(c.info, files)
	for _, f := range files {
		for _, d := range f.Decls {
			c.declaration(d, changeable)
		}
		ast.Inspect(f, c.node)
	}
	return c
}

func (c *checker) problemAt(pos token.Pos, format string, args ...any) {
	c.problems = append(c.problems, fmt.Sprintf("%s: %s", c.fset.Position(pos), fmt.Sprintf(format, args...)))
}

// declaration reports package-level state. Sentinel errors, tables that nothing changes, and blank
// variables are allowed.
func (c *checker) declaration(d ast.Decl, changeable map[types.Object]bool) {
	decl, ok := d.(*ast.GenDecl)
	if !ok || decl.Tok != token.VAR {
		return
	}
	for _, s := range decl.Specs {
		spec := s.(*ast.ValueSpec)
		for i, name := range spec.Names {
			isFixedTable := isTable(c.info.TypeOf(name)) && !name.IsExported() && !changeable[c.info.Defs[name]]
			isSentinel := i < len(spec.Values) && c.isSentinel(spec.Values[i])
			if name.Name == "_" || isFixedTable || isSentinel {
				continue
			}
			full := c.dir + "." + name.Name
			c.vars = append(c.vars, full)
			if allowedVars[full] == "" {
				c.problemAt(name.Pos(), "package-level variable %s: pure packages hold no state; make it a constant, a field, "+
					"or an unexported table that is only indexed and ranged over; or, if nobody can change it, "+
					"give the reason in allowedVars", name.Name)
			}
		}
	}
}

func (c *checker) isSentinel(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	return ok && c.isFunc(call.Fun, "errors", "New")
}

// isFunc reports whether e names one of the package-level functions of pkg.
func (c *checker) isFunc(e ast.Expr, pkg string, names ...string) bool {
	var id *ast.Ident
	switch e := e.(type) {
	case *ast.Ident:
		id = e
	case *ast.SelectorExpr:
		id = e.Sel
	default:
		return false
	}
	obj := c.info.Uses[id]
	return isMember(obj) && obj.Pkg().Path() == pkg && slices.Contains(names, obj.Name())
}

// isMember reports whether obj is declared at the top of some package.
func isMember(obj types.Object) bool {
	return obj != nil && obj.Pkg() != nil && obj.Parent() == obj.Pkg().Scope()
}

func (c *checker) node(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GoStmt:
		c.problemAt(n.Pos(), "a goroutine: a pure package does its work in the call; node/server starts goroutines")
	case *ast.SelectStmt:
		c.problemAt(n.Pos(), "select: return what is to be done, and let node/server wait")
	case *ast.SendStmt:
		c.problemAt(n.Pos(), "a channel send: return the value, or tell the observer an event")
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			c.problemAt(n.Pos(), "a channel receive: take the value as an argument")
		}
	case *ast.CallExpr:
		c.call(n)
	case *ast.RangeStmt:
		c.rangeOver(n)
	case *ast.Ident:
		c.use(n)
	}
	return true
}

// call notes map iterations that are sorted at once. SortedFunc suffices only for keys, because
// values may compare as equal, and their order is then random.
func (c *checker) call(n *ast.CallExpr) {
	if len(n.Args) == 0 {
		return
	}
	inner, ok := n.Args[0].(*ast.CallExpr)
	if !ok {
		return
	}
	sorted := c.isFunc(n.Fun, "slices", "Sorted") && c.isFunc(inner.Fun, "maps", "Keys", "Values")
	keysSortedByFunc := c.isFunc(n.Fun, "slices", "SortedFunc") && c.isFunc(inner.Fun, "maps", "Keys")
	if sorted || keysSortedByFunc {
		c.sorted[lastIdent(inner.Fun)] = true
	}
}

func lastIdent(e ast.Expr) ast.Node {
	if s, ok := e.(*ast.SelectorExpr); ok {
		return s.Sel
	}
	return e
}

// use reports an identifier that names one of the functions in impure.
func (c *checker) use(id *ast.Ident) {
	obj := c.info.Uses[id]
	if !isMember(obj) || c.sorted[id] {
		return
	}
	pkg := obj.Pkg().Path()
	if ban, ok := impure[pkg]; ok && slices.Contains(ban.names, obj.Name()) {
		c.problemAt(id.Pos(), "%s.%s is not pure: %s", pkg, obj.Name(), ban.instead)
	}
}

func (c *checker) rangeOver(n *ast.RangeStmt) {
	typ := c.info.TypeOf(n.X)
	if typ == nil || typ == types.Typ[types.Invalid] {
		c.problemAt(n.Pos(), "range over something whose type is not known here: give it a type that is the same under every build tag")
		return
	}
	switch dominantType(typ).(type) {
	case *types.Map:
		c.problemAt(n.Pos(), "range over a map: its order differs from run to run; range over slices.Sorted(maps.Keys(m)), "+
			"or keep a sorted slice")
	case *types.Chan:
		c.problemAt(n.Pos(), "range over a channel: take the values as an argument")
	}
}

// dominantType returns the underlying type of typ. For a type parameter it is that of the first
// type of the constraint: a loop needs all of them to be of one kind.
func dominantType(typ types.Type) types.Type {
	param, ok := types.Unalias(typ).(*types.TypeParam)
	if !ok {
		return typ.Underlying()
	}
	constraint := param.Constraint().Underlying().(*types.Interface)
	for embedded := range constraint.EmbeddedTypes() {
		if u, ok := embedded.(*types.Union); ok && u.Len() > 0 {
			return u.Term(0).Type().Underlying()
		}
		return embedded.Underlying()
	}
	return typ.Underlying()
}

// exportData returns an importer for the dependencies of the named packages. It reads the
// compiler's export data.
func exportData(t *testing.T, dirs []string) types.Importer {
	t.Helper()
	args := []string{"list", "-e", "-deps", "-export", "-f", "{{.ImportPath}}\t{{.Export}}", "--"}
	args = append(args, pureStdlib...)
	for _, dir := range dirs {
		args = append(args, "./"+dir)
	}
	cmd := exec.Command("go", args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	files := make(map[string]string)
	for line := range strings.Lines(string(out)) {
		pkg, file, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		files[pkg] = file
	}
	return importer.ForCompiler(token.NewFileSet(), "gc", func(pkg string) (io.ReadCloser, error) {
		if files[pkg] == "" {
			return nil, fmt.Errorf("%s does not compile, see go build ./%s", pkg, strings.TrimPrefix(pkg, module+"/"))
		}
		return os.Open(files[pkg])
	})
}
