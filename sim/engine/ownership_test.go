package engine_test

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"hearsay/sim"
)

// records are the types that parts pass to each other as plain data. Whoever holds one may change
// it.
var records = []string{"delivery", "event", "input", "operation", "outgoing", "packet", "pendingWrite", "readResult"}

// keptBy maps a type whose values are the private state of one part to that part.
var keptBy = map[string]string{
	"restoreJob":   "restores",
	"restoreRun":   "restores",
	"backupFile":   "backups",
	"sendBuffer":   "bottleneck",
	"step":         "machine",
	"unknownWrite": "history",
}

// checkPackage returns the source of the engine and the types in it. Imported types stay unknown.
func checkPackage() (*token.FileSet, []*ast.File, *types.Package, *types.Info) {
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range sim.Must(build.ImportDir(".", 0)).GoFiles {
		files = append(files, sim.Must(parser.ParseFile(positions, name, nil, 0)))
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Error: func(error) {}}
	pkg, _ := config.Check("engine", positions, files, info) // every import is an error
	return positions, files, pkg, info
}

// fieldOwners maps each field to the name of the struct type that declares it.
func fieldOwners(pkg *types.Package) map[types.Object]string {
	owners := map[types.Object]string{}
	for _, name := range pkg.Scope().Names() {
		if s, ok := pkg.Scope().Lookup(name).Type().Underlying().(*types.Struct); ok {
			for field := range s.Fields() {
				owners[field] = name
			}
		}
	}
	return owners
}

// changedBy returns the expressions that n assigns to, deletes from or clears.
func changedBy(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		return n.Lhs
	case *ast.IncDecStmt:
		return []ast.Expr{n.X}
	case *ast.CallExpr:
		if name := types.ExprString(n.Fun); name == "delete" || name == "clear" {
			return n.Args[:1]
		}
	}
	return nil
}

// lastField returns the last field of one of the engine's types in an expression such as a.b[i].c,
// or nil.
func lastField(e ast.Expr, info *types.Info) types.Object {
	switch e := e.(type) {
	case *ast.IndexExpr:
		return lastField(e.X, info)
	case *ast.SelectorExpr:
		if field := info.Uses[e.Sel]; field != nil {
			return field
		}
		return lastField(e.X, info)
	}
	return nil
}

// mayChange reports whether f may change the fields of the type owner.
func mayChange(f *ast.FuncDecl, owner string) bool {
	if slices.Contains(records, owner) {
		return true
	}
	if f.Recv == nil {
		return strings.EqualFold(f.Name.Name, "new"+owner) || (f.Name.Name == "New" && owner == "World")
	}
	receiver := strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")
	return receiver == owner || receiver == keptBy[owner]
}

func TestPartsOwnTheirState(t *testing.T) {
	positions, files, pkg, info := checkPackage()
	owners := fieldOwners(pkg)
	for _, file := range files {
		var f *ast.FuncDecl
		for n := range ast.Preorder(file) {
			if decl, ok := n.(*ast.FuncDecl); ok {
				f = decl
			}
			for _, e := range changedBy(n) {
				field := lastField(e, info)
				if field != nil && field.Name() != "stats" && !mayChange(f, owners[field]) {
					t.Errorf("%v: %s changes %s; add a method to %s", positions.Position(e.Pos()), f.Name, field.Name(), owners[field])
				}
			}
		}
	}
}

func TestFilesDependDownward(t *testing.T) {
	positions, _, pkg, info := checkPackage()
	uses := map[string]map[string]string{} // uses[a][b] is a name that file a takes from file b
	for name, object := range info.Uses {
		from := positions.Position(name.Pos()).Filename
		to := positions.Position(object.Pos()).Filename
		if object.Pkg() != pkg || from == to {
			continue
		}
		if uses[from] == nil {
			uses[from] = map[string]string{}
		}
		uses[from][to] = name.Name
	}
	visited := map[string]bool{}
	var visit func(file string, path []string)
	visit = func(file string, path []string) {
		if i := slices.Index(path, file); i >= 0 {
			t.Errorf("these files depend on each other: %s %s", strings.Join(path[i:], " "), file)
		}
		if visited[file] {
			return
		}
		visited[file] = true
		for other, name := range uses[file] {
			visit(other, append(path, file, "-("+name+")->"))
		}
	}
	for file := range uses {
		visit(file, nil)
	}
}

func TestPartsDoNotKnowTheWorld(t *testing.T) {
	positions, _, pkg, info := checkPackage()
	router := []string{"engine.go", "world.go", "world_api.go"}
	for name, object := range info.Uses {
		at := positions.Position(name.Pos())
		if object == pkg.Scope().Lookup("World") && !slices.Contains(router, at.Filename) {
			t.Errorf("%v: only %v may refer to World; give the part what it needs instead", at, router)
		}
	}
}
