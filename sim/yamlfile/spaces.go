package yamlfile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml/token"
)

// Web pages and slides often indent with the no-break space, or with another space of Unicode. YAML
// takes those for text, so a file that was copied from there looks right and is wrong. This file
// names the character in the errors that it causes. A text may still have such spaces.

const oddSpaces = `[\x{a0}\x{1680}\x{2000}-\x{200b}\x{202f}\x{205f}\x{3000}]`

var (
	oddSpace = regexp.MustCompile(oddSpaces)
	// oddSyntax matches a line up to an odd space in its indentation, or after its first colon.
	oddSyntax = regexp.MustCompile(`(?m)^[ -]*(?:\w+:)?` + oddSpaces)
)

// nameOddSpace returns advice on the first odd space in text, or "" if it has none.
func nameOddSpace(text string) string {
	found := oddSpace.FindString(text)
	if found == "" {
		return ""
	}
	space, _ := utf8.DecodeRuneInString(found)
	return fmt.Sprintf("the character %U only looks like a space: replace it by an ordinary one throughout the file", space)
}

// blameOddSpace returns an error at the first odd space of source, which is not valid YAML. It
// returns nil unless ordinary spaces would make it valid, because a text may have odd ones.
func blameOddSpace(source string) *Error {
	found := oddSyntax.FindStringIndex(source)
	if found == nil {
		found = oddSpace.FindStringIndex(source)
	}
	if found == nil {
		return nil
	}
	if _, err := parse(oddSpace.ReplaceAllString(source, " ")); err != nil {
		return nil
	}
	lines := strings.Split(source[:found[1]], "\n")
	last := lines[len(lines)-1]
	return &Error{Line: len(lines), Column: utf8.RuneCountInString(last), Text: nameOddSpace(last)}
}

// checkFieldNames returns an error at the first name of a field that begins with an odd space, or
// nil. Such a file often parses, but the field belongs to the wrong level, and the first error
// would be about some other line.
func checkFieldNames(tokens token.Tokens) *Error {
	for _, t := range tokens {
		isName := t.Type == token.StringType && t.NextType() == token.MappingValueType
		if found := oddSpace.FindStringIndex(t.Value); isName && found != nil && found[0] == 0 {
			return errorAtToken(t, nameOddSpace(t.Value))
		}
	}
	return nil
}
