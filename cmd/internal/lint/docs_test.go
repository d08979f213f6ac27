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
	// mdLink matches a link within this repository: its file, its heading, and the Go name that may
	// follow it.
	mdLink    = regexp.MustCompile("\\]\\(([\\w./-]*)(?:#([\\w-]+))?\\)(?: `(\\w+)`)?")
	mdHeading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	// notInAnchor matches the characters of a heading that GitHub omits from its anchor.
	notInAnchor = regexp.MustCompile(`[^\w -]`)
)

// TestLinks checks that all documents link to files, headings and Go names that exist.
func TestLinks(t *testing.T) {
	atRoot(t)
	for _, doc := range repositoryFiles(t) {
		if filepath.Ext(doc) != ".md" {
			continue
		}
		for _, link := range mdLink.FindAllStringSubmatch(readFile(t, doc), -1) {
			target := link[1]
			anchor := link[2]
			name := link[3]
			file := doc
			if target != "" {
				file = filepath.Join(filepath.Dir(doc), target)
			}
			switch _, err := os.Stat(file); {
			case err != nil:
				t.Errorf("%s: %v: update the links to a file when you move it", doc, err)
			case strings.HasSuffix(file, ".md") && anchor != "" && !slices.Contains(anchors(t, file), anchor):
				t.Errorf("%s: %s has no heading #%s", doc, file, anchor)
			case strings.HasSuffix(file, ".go") && name != "" && !declared(t, file)[name]:
				t.Errorf("%s: %s does not declare %s: name the file where it is now", doc, file, name)
			}
		}
	}
}

// anchors returns the anchors of the headings in a Markdown file.
func anchors(t *testing.T, file string) (all []string) {
	t.Helper()
	for _, heading := range mdHeading.FindAllStringSubmatch(readFile(t, file), -1) {
		all = append(all, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-"))
	}
	return all
}

// declared returns the names of the types, functions, methods, fields, variables and constants in
// Go files.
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
				return false // a document cannot refer to local names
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

// repositoryFiles returns all files, except for build output, downloads and reports.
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

// TestSupportedPackages checks that each package in the list of docs/go.md has an example whose
// output is tested, and that the guides import no other package.
func TestSupportedPackages(t *testing.T) {
	atRoot(t)
	listed := regexp.MustCompile("(?m)^\\| \\[`hearsay/([\\w/]+)`")
	imported := regexp.MustCompile(`"hearsay/([\w/]+)"`)

	var supported []string
	for _, match := range listed.FindAllStringSubmatch(readFile(t, "docs/go.md"), -1) {
		dir := match[1]
		supported = append(supported, dir)
		if !strings.Contains(readFile(t, filepath.Join(dir, "example_test.go")), "// Output:") {
			t.Errorf("%s is supported, but has no example with an output", dir)
		}
	}
	for _, doc := range repositoryFiles(t) {
		if filepath.Ext(doc) != ".md" {
			continue
		}
		for _, match := range imported.FindAllStringSubmatch(readFile(t, doc), -1) {
			if !slices.Contains(supported, match[1]) {
				t.Errorf("%s imports %s, which docs/go.md does not list as supported", doc, match[0])
			}
		}
	}
}
