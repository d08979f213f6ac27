package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"hearsay/sim/lesson"
)

// Every lesson about a mechanism cites a paper and quotes a function that exists. The code that its
// note mentions between backquotes is in that function.
func TestLessonsQuoteTheSource(t *testing.T) {
	all, err := lesson.All()
	if err != nil {
		t.Fatal(err)
	}
	if err := addExcerpts(all, os.DirFS("../../..")); err != nil {
		t.Fatal(err)
	}
	quoted := regexp.MustCompile("`(.+?)`")
	for _, l := range all {
		if l.Chapter != "mechanisms" {
			continue
		}
		if l.Source == nil || l.Source.Paper.URL == "" || len(l.Source.Code) == 0 {
			t.Errorf("%s needs a paper and an excerpt", l.ID)
			continue
		}
		for _, e := range l.Source.Code {
			mentions := quoted.FindAllStringSubmatch(e.Note, -1)
			if mentions == nil {
				t.Errorf("%s: the note on %s mentions none of its code", l.ID, e.Function)
			}
			for _, m := range mentions {
				if !strings.Contains(e.Text, m[1]) {
					t.Errorf("%s: the note mentions %s, which is not in %s:\n%s", l.ID, m[1], e.Function, e.Text)
				}
			}
		}
	}
}

func TestExtract(t *testing.T) {
	const method, function = "// Do acts.\nfunc (t *T) Do() {\n\treturn\n}", "func Do() {}"
	root := fstest.MapFS{
		"a/b/a_test.go": {Data: []byte("package b\nfunc Helper() {}")},
		"a/b/one.go":    {Data: []byte("package b\n\nfunc (U) Do() {}\n")},
		"a/b/two.go":    {Data: []byte("// Package b is small.\npackage b\n\n" + method + "\n\n" + function + "\n")},
	}
	for name, want := range map[string]string{"a/b.T.Do": method, "a/b.Do": function} {
		path, code, err := extract(name, root)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if code != want || path != "a/b/two.go" {
			t.Errorf("%s: got %q from %s, want %q from a/b/two.go", name, code, path, want)
		}
	}
	for _, name := range []string{"a/b.T.Gone", "a/b.Helper", "gone.Do"} {
		if _, code, err := extract(name, root); err == nil || code != "" {
			t.Errorf("%s: got %q and the error %v, want only an error", name, code, err)
		}
	}
}
