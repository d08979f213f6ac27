package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"strings"

	"hearsay/sim/lesson"
	"hearsay/sim/stage"
)

// addExcerpts fills in the functions that the lessons quote, from the source tree at root.
func addExcerpts(all []*lesson.Lesson, root fs.FS) error {
	for _, l := range all {
		if l.Source == nil {
			continue
		}
		for i := range l.Source.Code {
			if err := extract(&l.Source.Code[i], root); err != nil {
				return fmt.Errorf("lesson %s: %w", l.ID, err)
			}
		}
	}
	return nil
}

// extract sets the file and the text of e, including the doc comment. It searches the whole package,
// so a function may move between files.
func extract(e *stage.Excerpt, root fs.FS) error {
	dir, name, _ := strings.Cut(e.Function, ".")
	paths, err := fs.Glob(root, dir+"/*.go")
	if err != nil {
		return fmt.Errorf("list the package of %s: %w", e.Function, err)
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(root, path)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && nameOf(f) == name {
				start := f.Pos()
				if f.Doc != nil {
					start = f.Doc.Pos()
				}
				e.File, e.Text = path, string(text[start-file.FileStart:f.End()-file.FileStart])
				return nil
			}
		}
	}
	return fmt.Errorf("package %s has no function %s; if it was renamed, update the lesson's source.code and its note", dir, name)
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
