package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"strings"

	"hearsay/sim/lesson"
)

// addExcerpts fills in the functions that the lessons quote, from the source tree at root.
func addExcerpts(all []*lesson.Lesson, root fs.FS) error {
	for _, l := range all {
		if l.Source == nil {
			continue
		}
		for i := range l.Source.Code {
			e := &l.Source.Code[i]
			var err error
			if e.File, e.Text, err = extract(e.Function, root); err != nil {
				return fmt.Errorf("lesson %s: %w", l.ID, err)
			}
		}
	}
	return nil
}

// extract returns the file and the text of a function, including its doc comment. It searches the
// whole package, so a function may move between files.
func extract(function string, root fs.FS) (path, code string, err error) {
	dir, name, _ := strings.Cut(function, ".")
	paths, err := fs.Glob(root, dir+"/*.go")
	if err != nil {
		return "", "", fmt.Errorf("list the package of %s: %w", function, err)
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(root, path)
		if err != nil {
			return "", "", err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return "", "", err
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && nameOf(f) == name {
				start := f.Pos()
				if f.Doc != nil {
					start = f.Doc.Pos()
				}
				return path, string(text[start-file.FileStart : f.End()-file.FileStart]), nil
			}
		}
	}
	return "", "", fmt.Errorf("package %s has no function %s; if it was renamed, update the lesson's source.code and its note", dir, name)
}

// nameOf returns Name for a function, and Type.Name for a method of a type without type parameters.
func nameOf(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	receiver := f.Recv.List[0].Type
	if pointer, ok := receiver.(*ast.StarExpr); ok {
		receiver = pointer.X
	}
	return fmt.Sprintf("%v.%s", receiver, f.Name.Name)
}
