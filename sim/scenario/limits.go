package scenario

import (
	"fmt"
	"strings"
	"time"

	"github.com/goccy/go-yaml/scanner"
	"github.com/goccy/go-yaml/token"
)

// These limits protect the YAML parser. It needs hundreds of bytes for each token, stores the whole path
// with each value, and takes quadratic time for some texts.
const (
	maxMarks     = 250_000 // punctuation marks and line breaks, which bound the number of tokens
	maxNesting   = 100     // open brackets, or columns of indentation
	maxPath      = 256     // bytes in the name of a field and the names of all fields around it
	maxFields    = 1000    // in a mapping without braces, which the parser copies once for each field
	maxParseTime = 10 * time.Second
)

// tokenMarks has the characters that can separate tokens.
const tokenMarks = "\r\n,:-?[]{}&*!%|>'\""

// tokenize returns the tokens of text up to the first invalid one, which the parser will report. The
// library's own lexer would continue, and make a token of every invalid character.
func tokenize(text string) (tokens token.Tokens, _ *Error) {
	marks := 0
	for _, mark := range tokenMarks {
		marks += strings.Count(text, string(mark))
	}
	if marks > maxMarks {
		return nil, errorAt(nil, "the file has more than %d punctuation marks and line breaks; use fewer values", maxMarks)
	}
	var s scanner.Scanner
	s.Init(text)
	for {
		more, err := s.Scan()
		tokens.Add(more...)
		if err != nil {
			return tokens, checkShape(tokens)
		}
	}
}

// checkShape rejects tokens for which the YAML parser would need too much memory.
func checkShape(tokens token.Tokens) *Error {
	var n nesting
	for _, t := range tokens {
		n.advance(t)
		// Dashes can open any number of levels on one line.
		opens := t.Type == token.SequenceEntryType
		var problem string
		switch {
		case n.brackets > maxNesting || opens && t.Position.Column > maxNesting:
			problem = fmt.Sprintf("the values are nested too deeply: check the brackets and the indentation (the limit is %d)", maxNesting)
		case n.innermost().path > maxPath:
			problem = fmt.Sprintf("the path of this field is longer than %d bytes; a text with a colon needs quotes", maxPath)
		case n.innermost().number > maxFields:
			problem = fmt.Sprintf("this level has more than %d fields; check the indentation", maxFields)
		case t.Type == token.AnchorType: // aliases let a small file expand without bound
			problem = "the file cannot have YAML anchors: write the value out, or put it in quotes"
		case t.Type == token.MappingKeyType: // such a field needs no colon, so it would evade maxPath
			problem = "a field cannot begin with a question mark: write name: value, or put the text in quotes"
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
	dash         int    // the column of the last dash since the previous field, or 0
	previous     string // the value of the previous token
}

type openField struct {
	line, indent, brackets int
	path                   int // in bytes
	number                 int // within its mapping, from 1; always 1 inside brackets
}

func (n *nesting) advance(t *token.Token) {
	if t.Type == token.SequenceEntryType {
		n.dash = t.Position.Column
	}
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
		before := n.closeWhile(func(f openField) bool { return n.brackets == 0 && f.line < n.line && f.indent >= n.indent }).number
		if 0 < n.dash && n.dash < n.indent { // a new item of a list
			before = 0
		}
		n.dash = 0
		path := n.innermost().path + len(".") + len(n.previous)
		n.fields = append(n.fields, openField{line: n.line, indent: n.indent, brackets: n.brackets, path: path, number: before + 1})
	}
	n.previous = t.Value
}

func (n *nesting) innermost() openField {
	if len(n.fields) == 0 {
		return openField{}
	}
	return n.fields[len(n.fields)-1]
}

// closeWhile returns the outermost field that it has closed, if any.
func (n *nesting) closeWhile(ended func(openField) bool) (last openField) {
	for len(n.fields) > 0 && ended(n.innermost()) {
		last = n.innermost()
		n.fields = n.fields[:len(n.fields)-1]
	}
	return last
}
