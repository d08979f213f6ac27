package scenario

import (
	"fmt"

	"github.com/goccy/go-yaml/scanner"
	"github.com/goccy/go-yaml/token"
)

// maxNesting limits the open brackets, and the column of a list's dash. The YAML parser stores the
// whole path with each value, so its memory is quadratic in the depth.
const maxNesting = 100

// tokenize returns the tokens of text up to the first invalid one, which the parser will report.
// The library's own lexer would continue, and make a token of every invalid character.
func tokenize(text string) (tokens token.Tokens, _ *Error) {
	var s scanner.Scanner
	s.Init(text)
	for {
		more, err := s.Scan()
		tokens.Add(more...)
		if err != nil {
			return tokens, checkTokens(tokens)
		}
	}
}

// checkTokens rejects anchors and deep nesting.
func checkTokens(tokens token.Tokens) *Error {
	brackets := 0
	for _, t := range tokens {
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(brackets-1, 0)
		}
		var problem string
		switch {
		case brackets > maxNesting, t.Type == token.SequenceEntryType && t.Position.Column > maxNesting:
			problem = fmt.Sprintf("the values are nested too deeply: check the brackets and the indentation (the limit is %d)", maxNesting)
		case t.Type == token.AnchorType:
			problem = "the file cannot have YAML anchors: write the value out, or put it in quotes"
		default:
			continue
		}
		return &Error{Line: t.Position.Line, Column: t.Position.Column, Text: problem}
	}
	return nil
}
