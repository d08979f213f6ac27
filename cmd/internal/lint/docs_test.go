package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// mdLink matches a link to a file of this repository, and the Go name that may follow it.
	mdLink = regexp.MustCompile("\\]\\(([\\w./-]+)\\)(?: `(\\w+)`)?")
	// glossaryTerm matches the first cell of a row: a folder and an exported name.
	glossaryTerm = regexp.MustCompile("(?m)^\\| `([a-z/]+)\\.([A-Z]\\w*)` \\|")
)

// TestLinks checks that all documents name files and Go names that exist.
func TestLinks(t *testing.T) {
	for _, doc := range repositoryFiles(t) {
		if filepath.Ext(doc) != ".md" {
			continue
		}
		for _, link := range mdLink.FindAllStringSubmatch(readFile(t, doc), -1) {
			file, name := filepath.Join(filepath.Dir(doc), link[1]), link[2]
			if _, err := os.Stat(file); err != nil {
				t.Errorf("%s: %v: a file that moves takes its links along", doc, err)
			} else if strings.HasSuffix(file, ".go") && name != "" && !declared(t, file)[name] {
				t.Errorf("%s: %s does not declare %s: name the file where it is now", doc, file, name)
			}
		}
	}
}

// TestGlossary checks that each term is an exported name of its package.
func TestGlossary(t *testing.T) {
	text := readFile(t, "GLOSSARY.md")
	terms := glossaryTerm.FindAllStringSubmatch(text, -1)
	if rows := strings.Count(text, "\n| ") - 1; len(terms) != rows || rows == 0 {
		t.Errorf("GLOSSARY.md has %d rows, of which %d begin with a term like `store.Dot`", rows, len(terms))
	}
	packages := sources(t)
	for _, term := range terms {
		if dir, name := term[1], term[2]; !declared(t, packages[dir]...)[name] {
			t.Errorf("GLOSSARY.md: package %s does not declare %s", dir, name)
		}
	}
}

// declared returns the names of the types, functions, methods, fields, variables and constants
// in Go files.
func declared(t *testing.T, files ...string) map[string]bool {
	t.Helper()
	names := make(map[string]bool)
	for _, file := range files {
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				names[n.Name.Name] = true
				return false // what is inside has no name elsewhere
			case *ast.TypeSpec:
				names[n.Name.Name] = true
			case *ast.ValueSpec:
				for _, id := range n.Names {
					names[id.Name] = true
				}
			case *ast.Field:
				for _, id := range n.Names {
					names[id.Name] = true
				}
			}
			return true
		})
	}
	return names
}

// repositoryFiles returns all files but those that are built, downloaded or reported.
func repositoryFiles(t *testing.T) (files []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", ".cache", "bin", "node_modules", "out", "failures"}, d.Name()):
			return filepath.SkipDir
		case d.Type().IsRegular():
			files = append(files, file)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
