package lint

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// whoSentence matches a sentence whose subject has no name, up to its end.
	whoSentence = regexp.MustCompile(`(?:^|\n\n|[.!?:]\s+|[|*-]\s+)((?:Who|Whom|Whoever)\s[^.?!]*[.?!]?)`)
	oldWord     = regexp.MustCompile(`(?i)\b(?:anew|lest|told|lies in)\b`)
)

// TestSentences checks the comments of Go files and all Markdown files: a sentence begins with a
// noun, unless it is a question, and some old words have plain ones instead.
func TestSentences(t *testing.T) {
	for _, file := range repositoryFiles(t) {
		switch filepath.Ext(file) {
		case ".md":
			checkSentences(t, file, 1, readFile(t, file))
		case ".go":
			fset := token.NewFileSet()
			f, err := parser.ParseFile(fset, file, nil, parser.ParseComments|parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, comment := range f.Comments {
				checkSentences(t, file, fset.Position(comment.Pos()).Line, comment.Text())
			}
		}
	}
}

// checkSentences checks a text that begins at a line of file.
func checkSentences(t *testing.T, file string, line int, text string) {
	t.Helper()
	lineAt := func(offset int) int { return line + strings.Count(text[:offset], "\n") }
	for _, at := range whoSentence.FindAllStringSubmatchIndex(text, -1) {
		if sentence := text[at[2]:at[3]]; !strings.HasSuffix(sentence, "?") {
			t.Errorf("%s:%d: %q: begin with a noun, such as the node, the peer or the client", file, lineAt(at[2]), strings.Fields(sentence)[0])
		}
	}
	for _, at := range oldWord.FindAllStringIndex(text, -1) {
		t.Errorf("%s:%d: %q: use a plain word, such as again, so that, reported or is in", file, lineAt(at[0]), text[at[0]:at[1]])
	}
}
