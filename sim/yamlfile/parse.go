// Package yamlfile reads the YAML that people write: scenarios, plans, lessons and lists of nodes.
//
// It adds three things to the YAML library. Every error has a position, and says what was expected.
// The time and the memory of parsing stay proportional to the size of a file. A scalar keeps the
// text with which it was written, so that the caller decides what 1.50 or no means.
package yamlfile

import (
	"bytes"
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// Parse parses a file that has one YAML document of at most maxBytes. Errors are of type *Error.
func Parse(text []byte, maxBytes int) (Field, error) {
	if len(text) > maxBytes {
		return Field{}, ErrorAt(nil, "the file is longer than %d MiB", maxBytes>>20)
	}
	if err := checkUTF8(text); err != nil {
		return Field{}, err
	}
	return parse(string(text))
}

// checkUTF8 returns an error at the first line that is not UTF-8. The YAML library would replace
// its bytes without a word.
func checkUTF8(text []byte) *Error {
	for i, line := range bytes.Split(text, []byte("\n")) {
		if !utf8.Valid(line) {
			return &Error{Line: i + 1, Column: 1, Text: "this line is not UTF-8: save the file in that encoding"}
		}
	}
	return nil
}

func parse(text string) (Field, error) {
	tokens, refused := tokenize(text)
	if refused != nil {
		return Field{}, refused
	}
	tokens = joinWrapped(tokens)
	tree, err := parser.Parse(tokens, 0)
	if err != nil {
		return Field{}, cmp.Or(blameOddSpace(text), syntaxError(err, text, tokens))
	}
	if err := checkFieldNames(tokens); err != nil {
		return Field{}, err
	}
	// The library makes a document of a directive such as %YAML 1.2.
	docs := slices.DeleteFunc(tree.Docs, func(d *ast.DocumentNode) bool { return d.Body == nil || d.Body.Type() == ast.DirectiveType })
	if len(docs) > 1 {
		return Field{}, ErrorAt(docs[1].Body, "a second YAML document begins here: remove the line --- above it")
	}
	if len(docs) == 0 {
		return Field{}, ErrorAt(nil, "want a YAML document with the fields of a scenario or a plan")
	}
	return Field{Value: docs[0].Body}, nil
}

// continuesText reports whether t is a value without quotes that follows another one, from the line
// above. The library splits a text in that way if it wraps inside braces or brackets.
func continuesText(t *token.Token) bool {
	isPlain := func(t *token.Token) bool {
		return t != nil && t.CharacterType == token.CharacterTypeMiscellaneous && t.Indicator == token.NotIndicator
	}
	return isPlain(t) && isPlain(t.Prev) && t.Prev.Position.Line == t.Position.Line-1
}

// joinWrapped makes one token of a value that wraps inside braces, as YAML demands. Inside brackets
// it leaves the error, because a forgotten comma looks the same there.
func joinWrapped(tokens token.Tokens) (joined token.Tokens) {
	var open []token.Type
	var kept []*token.Token
	for _, t := range tokens {
		switch t.Type {
		case token.MappingStartType, token.SequenceStartType:
			open = append(open, t.Type)
		case token.MappingEndType, token.SequenceEndType:
			open = open[:max(len(open)-1, 0)]
		}
		isName := t.NextType() == token.MappingValueType
		if len(open) == 0 || open[len(open)-1] != token.MappingStartType || isName || !continuesText(t) {
			kept = append(kept, t)
			continue
		}
		first := kept[len(kept)-1]
		first.Type = token.StringType
		first.Value += " " + t.Value
	}
	joined.Add(kept...)
	return joined
}
