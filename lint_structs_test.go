package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"testing"
)

const maxFields = 25

// TestStructSizes checks that a reader can keep each struct in mind. Configurations and tables of
// counters hold no state, and may be longer.
func TestStructSizes(t *testing.T) {
	for _, files := range sources(t) {
		for _, file := range files {
			f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(f) {
				spec, ok := n.(*ast.TypeSpec)
				if !ok || slices.Contains([]string{"Config", "Stats"}, spec.Name.Name) {
					continue
				}
				if s, ok := spec.Type.(*ast.StructType); ok && s.Fields.NumFields() > maxFields {
					t.Errorf("%s: %s has %d fields, want at most %d: group them by purpose", file, spec.Name, s.Fields.NumFields(), maxFields)
				}
			}
		}
	}
}
