package scenario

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

// firstOddSyntax returns an error at the first line of source that oddSyntax matches, or nil.
func firstOddSyntax(source string) *Error {
	found := oddSyntax.FindStringIndex(source)
	if found == nil {
		return nil
	}
	start := source[found[0]:found[1]]
	return &Error{
		Line:   strings.Count(source[:found[0]], "\n") + 1,
		Column: utf8.RuneCountInString(start),
		Text:   nameOddSpace(start),
	}
}

// checkFieldNames returns an error at the first name of a field that begins with an odd space, or
// nil. Such a file often parses, but the field belongs to the wrong level, and the first error
// would be about some other line.
func checkFieldNames(tokens token.Tokens) *Error {
	for _, t := range tokens {
		isName := t.Type == token.StringType && t.NextType() == token.MappingValueType
		if found := oddSpace.FindStringIndex(t.Value); isName && found != nil && found[0] == 0 {
			return &Error{Line: t.Position.Line, Column: t.Position.Column, Text: nameOddSpace(t.Value)}
		}
	}
	return nil
}
