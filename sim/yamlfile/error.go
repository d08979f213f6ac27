package yamlfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// An Error is a mistake in a file, with its position.
type Error struct {
	Line, Column int
	Text         string
}

func (e *Error) Error() string { return fmt.Sprintf("%d:%d: %s", e.Line, e.Column, e.Text) }

// ErrorAt returns an error at n, or at the start of the file for nil.
func ErrorAt(n ast.Node, format string, args ...any) *Error {
	e := &Error{Line: 1, Column: 1, Text: fmt.Sprintf(format, args...)}
	if fields := Pairs(n); len(fields) > 0 {
		n = fields[0].Key
	}
	if n != nil {
		at := n.GetToken().Position
		e.Line, e.Column = at.Line, at.Column
		if t := n.GetToken(); t.Type == token.StringType && oddSyntax.MatchString(t.Value) {
			e.Text += "; " + nameOddSpace(t.Value)
		}
	}
	return e
}

func errorAtToken(t *token.Token, text string) *Error {
	return &Error{Line: t.Position.Line, Column: t.Position.Column, Text: text}
}

// malformed converts an error of the YAML library to an Error.
func malformed(err error) *Error {
	e, ok := errors.AsType[yaml.Error](err)
	if !ok || e.GetToken() == nil {
		return &Error{Line: 1, Column: 1, Text: err.Error()}
	}
	return errorAtToken(e.GetToken(), e.GetMessage())
}

// unquotedVariable matches a ${name} that begins a value and has no quotes.
var unquotedVariable = regexp.MustCompile(`[:,\[]\s*(\$\{\w+\}[^\s,\]}]*)`)

// unquotedColon matches a field whose value has a colon and no quotes.
var unquotedColon = regexp.MustCompile(`^[ -]*\w+: +[^"'{\[#]+: `)

// unquotedStar matches a value that begins with *, which YAML takes for an alias.
var unquotedStar = regexp.MustCompile(`(?m)^[^#"'\n]*\w: +\*`)

// syntaxError converts an error of the YAML parser and adds the likely fix, because the library's
// messages give no advice.
func syntaxError(err error, source string, tokens token.Tokens) *Error {
	e := malformed(err)
	if strings.Contains(e.Text, "already defined") {
		return e
	}
	if strings.HasPrefix(e.Text, "tab character cannot") { // the tokens end here, so a brace seems open
		e.Text = "a tab comes before the name of this field: use spaces instead"
		return e
	}
	if lines := strings.Split(source, "\n"); e.Line >= 1 && e.Line <= len(lines) {
		if found := unquotedVariable.FindStringSubmatch(lines[e.Line-1]); found != nil {
			e.Text += fmt.Sprintf("; inside braces or brackets a variable needs quotes: %q", found[1])
			return e
		}
		if unquotedColon.MatchString(lines[e.Line-1]) {
			e.Text += "; a text with a colon needs quotes"
			return e
		}
	}
	if unquotedStar.MatchString(source) {
		e.Text += "; a text that begins with * needs quotes"
		return e
	}
	if unclosed := blameUnclosed(tokens, e.Line); unclosed != nil {
		return unclosed
	}
	isInLine := func(t *token.Token) bool { return t.Position.Line == e.Line && continuesText(t) }
	if strings.HasPrefix(e.Text, "',' or") && slices.ContainsFunc(tokens, isInLine) {
		e.Text += "; add a comma to the line above or, if one text continues here, put it in quotes"
		return e
	}
	e.Text += "; check this line and the one above: in YAML, fields of one level have the same indentation, by spaces, and a space after the colon"
	return e
}

// blameUnclosed returns an error at a quote or a bracket that seems to lack its end, up to the line
// at which the parser has given up. It returns nil if there is none.
func blameUnclosed(tokens token.Tokens, line int) *Error {
	ends := map[token.Type]token.Type{token.MappingStartType: token.MappingEndType, token.SequenceStartType: token.SequenceEndType}
	blame := func(t *token.Token, what string) *Error {
		if t.Position.Line > line {
			return nil
		}
		return errorAtToken(t, "this "+what+" is not closed")
	}
	var open []*token.Token
	for _, t := range tokens {
		switch origin := strings.TrimSpace(t.Origin); t.Type {
		case token.DoubleQuoteType, token.SingleQuoteType, token.InvalidType:
			isQuoted := strings.HasPrefix(origin, `"`) || strings.HasPrefix(origin, "'")
			if isQuoted && (t.Type == token.InvalidType && !strings.HasSuffix(origin[1:], origin[:1]) || strings.Contains(origin, "\n")) {
				return blame(t, "quote")
			}
		case token.MappingStartType, token.SequenceStartType:
			open = append(open, t)
		case token.MappingEndType, token.SequenceEndType:
			if len(open) == 0 {
				return nil
			}
			last := open[len(open)-1]
			if ends[last.Type] != t.Type {
				return blame(last, last.Value)
			}
			open = open[:len(open)-1]
		}
	}
	if len(open) == 0 {
		return nil
	}
	return blame(open[0], open[0].Value)
}
