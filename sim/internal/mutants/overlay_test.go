package mutants_test

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The mutants are only in the build, never in the source: go build -overlay replaces files for the
// compiler.
//
// One build contains all mutants, because a build takes longer than most runs. Each mutated
// function starts with a branch that has its mutated body. The environment variable mutantVariable
// selects the branch. See Untch, Offutt and Harrold, "Mutation Analysis Using Mutant Schemata",
// 1993.

const mutantVariable = "HEARSAY_PLANTED"

// selectorFile is added to each package with a mutant.
const selectorFile = `package %s

import "os"

var planted = os.Getenv("` + mutantVariable + `")
`

// overlay writes the mutated files to dir, and returns the file for go build -overlay. root is the
// directory of the module.
func overlay(root, dir string, mutants []*mutant) (string, error) {
	replace := map[string]string{}
	put := func(path, text string) error {
		to := filepath.Join(dir, strings.ReplaceAll(path, "/", "-"))
		replace[filepath.Join(root, path)] = to
		return os.WriteFile(to, []byte(text), 0o644)
	}
	files := map[string]bool{}
	for _, m := range mutants {
		for _, c := range m.changes {
			files[c.file] = true
		}
	}
	for path := range files {
		source, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			return "", err
		}
		text, name, err := mutate(path, string(source), mutants)
		if err != nil {
			return "", err
		}
		if err := put(path, text); err != nil {
			return "", err
		}
		if err := put(filepath.Join(filepath.Dir(path), "planted.go"), fmt.Sprintf(selectorFile, name)); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, text, 0o644)
}

// mutate returns the text of a file with all its mutants, and the name of its package.
func mutate(path, source string, mutants []*mutant) (text, name string, err error) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, path, source, parser.SkipObjectResolution)
	if err != nil {
		return "", "", err
	}
	branches := map[int]string{} // by offset
	for _, m := range mutants {
		changed := map[*ast.FuncDecl]bool{}
		for _, c := range m.changes {
			if c.file != path {
				continue
			}
			i, branch, err := mutatedBody(source, c)
			if err != nil {
				return "", "", fmt.Errorf("mutant %s: %w; update sim/internal/mutants/bugs/%s.diff", m.name, err, m.name)
			}
			f := file.Decls[i].(*ast.FuncDecl)
			if changed[f] { // the first branch returns, so the second would never run
				return "", "", fmt.Errorf("mutant %s has two changes in %s; merge them into one", m.name, f.Name)
			}
			changed[f] = true
			branches[fset.Position(f.Body.Lbrace).Offset+1] += fmt.Sprintf(" if planted == %q { %s };", m.name, branch)
		}
	}
	for _, at := range slices.Backward(slices.Sorted(maps.Keys(branches))) {
		source = source[:at] + branches[at] + source[at:]
	}
	return source, file.Name.Name, nil
}

// mutatedBody returns the mutated body as a statement that returns, and the index of its function
// among the declarations.
func mutatedBody(source string, c change) (decl int, branch string, err error) {
	at := strings.Index(source, c.before)
	if at < 0 || strings.Contains(source[at+1:], c.before) {
		return 0, "", fmt.Errorf("%s must contain this text exactly once:\n%s", c.file, c.before)
	}
	source = source[:at] + c.after + source[at+len(c.before):]
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, c.file, source, parser.SkipObjectResolution)
	if err != nil {
		return 0, "", err
	}
	decl = slices.IndexFunc(file.Decls, func(d ast.Decl) bool { return fset.Position(d.End()).Offset > at })
	f, ok := file.Decls[decl].(*ast.FuncDecl)
	if !ok {
		return 0, "", fmt.Errorf("the change in %s is outside a function", c.file)
	}
	part := func(from, to token.Pos) string { return source[fset.Position(from).Offset:fset.Position(to).Offset] }
	// A function literal separates labels and named results.
	if r := f.Type.Results; r != nil {
		return decl, "return func() " + part(r.Pos(), r.End()) + part(f.Body.Pos(), f.Body.End()) + "()", nil
	}
	return decl, "func() " + part(f.Body.Pos(), f.Body.End()) + "(); return", nil
}

func TestTwoChangesInOneFunctionAreRefused(t *testing.T) {
	m := &mutant{name: "twice", changes: []change{
		{file: "p.go", before: "first()", after: ""},
		{file: "p.go", before: "second()", after: ""},
	}}
	if _, _, err := mutate("p.go", "package p; func f() { first() }; func g() { second() }", []*mutant{m}); err != nil {
		t.Errorf("changes in two functions: %v", err)
	}
	_, _, err := mutate("p.go", "package p; func f() { first(); second() }", []*mutant{m})
	if err == nil || !strings.Contains(err.Error(), "two changes in f") {
		t.Errorf("changes in one function: %v, want an error that names it", err)
	}
}
