package scenario

import (
	"fmt"
	"strings"
	"time"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// These limits protect the YAML parser. It needs hundreds of bytes for each token, stores the whole path
// with each value, and takes quadratic time for some texts.
const (
	maxMarks     = 500_000 // punctuation marks and line breaks, which bound the number of tokens
	maxNesting   = 100     // open brackets, or columns of indentation
	maxPath      = 256     // bytes in the name of a field and the names of all fields around it
	maxParseTime = 10 * time.Second
)

// checkShape rejects a text for which the YAML parser would need too much memory.
func checkShape(text string) *Error {
	marks := 0
	for _, mark := range "\r\n,:-?[]{}&*!|>'\"" {
		marks += strings.Count(text, string(mark))
	}
	if marks > maxMarks {
		return errorAt(nil, "the file has more than %d punctuation marks and line breaks", maxMarks)
	}
	var n nesting
	for _, t := range lexer.Tokenize(text) {
		n.advance(t)
		// Dashes and question marks can open any number of levels on one line.
		opens := t.Type == token.SequenceEntryType || t.Type == token.MappingKeyType
		var problem string
		switch {
		case n.brackets > maxNesting || opens && t.Position.Column > maxNesting:
			problem = fmt.Sprintf("the values are nested too deeply: check the brackets and the indentation (the limit is %d)", maxNesting)
		case n.innermost().path > maxPath:
			problem = fmt.Sprintf("the path of this field is longer than %d bytes; a text with a colon needs quotes", maxPath)
		case t.Type == token.AnchorType: // aliases let a small file expand without bound
			problem = "the file cannot have YAML anchors: write the value out, or put it in quotes"
		default:
			continue
		}
		return &Error{Line: t.Position.Line, Column: t.Position.Column, Text: problem}
	}
	return nil
}

// A nesting tracks the brackets and the fields that enclose a token.
type nesting struct {
	brackets     int
	fields       []openField
	line, indent int    // the position of the line's first token that is not a dash
	previous     string // the value of the previous token
}

type openField struct {
	line, indent, brackets int
	path                   int // in bytes
}

func (n *nesting) advance(t *token.Token) {
	if t.Type == token.CommentType || t.Type == token.SequenceEntryType {
		return
	}
	if t.Position.Line != n.line {
		n.line, n.indent = t.Position.Line, t.Position.Column
	}
	inBracket := func(f openField) bool { return n.brackets > 0 && f.brackets == n.brackets }
	switch t.Type {
	case token.SequenceStartType, token.MappingStartType:
		n.brackets++
	case token.CollectEntryType:
		n.closeWhile(inBracket)
	case token.SequenceEndType, token.MappingEndType:
		n.closeWhile(inBracket)
		n.brackets = max(n.brackets-1, 0)
	case token.MappingValueType:
		n.closeWhile(func(f openField) bool { return n.brackets == 0 && f.line < n.line && f.indent >= n.indent })
		path := n.innermost().path + len(".") + len(n.previous)
		n.fields = append(n.fields, openField{line: n.line, indent: n.indent, brackets: n.brackets, path: path})
	}
	n.previous = t.Value
}

func (n *nesting) innermost() openField {
	if len(n.fields) == 0 {
		return openField{}
	}
	return n.fields[len(n.fields)-1]
}

func (n *nesting) closeWhile(ended func(openField) bool) {
	for len(n.fields) > 0 && ended(n.innermost()) {
		n.fields = n.fields[:len(n.fields)-1]
	}
}
