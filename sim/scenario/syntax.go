package scenario

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// An Error is an error in a scenario file, with its position.
type Error struct {
	Line, Column int
	Text         string
}

func (e *Error) Error() string { return fmt.Sprintf("%d:%d: %s", e.Line, e.Column, e.Text) }

// errorAt returns an error at n, or at the start of the file for nil.
func errorAt(n ast.Node, format string, args ...any) *Error {
	e := &Error{Line: 1, Column: 1, Text: fmt.Sprintf(format, args...)}
	if fields := pairs(n); len(fields) > 0 {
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

// ParseYAML parses a file that has one YAML document of at most maxBytes. Errors are of type
// *Error.
func ParseYAML(text []byte, maxBytes int) (Field, error) {
	if len(text) > maxBytes {
		return Field{}, errorAt(nil, "the file is longer than %d MiB", maxBytes>>20)
	}
	if err := checkUTF8(text); err != nil {
		return Field{}, err
	}
	return parseYAML(string(text))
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

func parseYAML(text string) (Field, error) {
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
		return Field{}, errorAt(docs[1].Body, "a second YAML document begins here: remove the line --- above it")
	}
	if len(docs) == 0 {
		return Field{}, errorAt(nil, "want a YAML document with the fields of a scenario or a plan")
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

// malformed converts an error of the YAML library to an Error.
func malformed(err error) *Error {
	e, ok := errors.AsType[yaml.Error](err)
	if !ok || e.GetToken() == nil {
		return &Error{Line: 1, Column: 1, Text: err.Error()}
	}
	at := e.GetToken().Position
	return &Error{Line: at.Line, Column: at.Column, Text: e.GetMessage()}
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
		return &Error{Line: t.Position.Line, Column: t.Position.Column, Text: "this " + what + " is not closed"}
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

// numbered lists the YAML sequences whose items have their index in their path, as in faults[0].
// The random values in a scenario are derived from their paths, so changing this list changes runs.
var numbered = []string{"topology.regions", "script.steps", "faults", "swarm.plan", "assert"}

// mainFields names, by the path of a mapping, the field for which a single value stands. For
// example, "seeds: 5" is short for "seeds: {count: 5}".
var mainFields = map[string]string{
	"seeds":                "count",
	"time":                 "run",
	"network.bandwidth":    "inter_region",
	"network.intra_region": "p50",
	"network.loss":         "p",
	"workload.arrival":     "rate",
	"workload.keys":        "count",
	"workload.roam":        "every",
	"workload.values":      "bytes",
}

// prepare returns n ready for decoding, and gives each node its path, such as faults[0].on.
func (r *reader) prepare(n ast.Node, path string) ast.Node {
	if n.Type() == ast.NullType { // a field without a value must be reported as an error
		n = ast.Mapping(n.GetToken(), true)
	}
	if _, isScalar := n.(ast.ScalarNode); isScalar && mainFields[path] != "" {
		name := mainFields[path]
		key := token.String(name, name, n.GetToken().Position)
		n = ast.Mapping(key, true, ast.MappingValue(key, ast.String(key), n))
	}
	if n.Type() != ast.SequenceType && slices.Contains(numbered, path) {
		path += "[0]"
	}
	n.SetPath(path)
	switch n := n.(type) {
	case *ast.AliasNode, *ast.TagNode:
		r.fail(n, "a scenario cannot have YAML aliases or tags: write the value out, or put it in quotes")
	case *ast.MappingNode:
		for _, pair := range n.Values {
			pair.Value = r.prepare(pair.Value, strings.TrimPrefix(path+"."+nameOf(pair), "."))
		}
	case *ast.SequenceNode:
		for i, item := range n.Values {
			itemPath := path
			if slices.Contains(numbered, path) {
				itemPath = fmt.Sprintf("%s[%d]", path, i)
			}
			n.Values[i] = r.prepare(item, itemPath)
		}
	}
	return n
}

// decode decodes n, which may be nil, into a struct of type T.
func decode[T any](r *reader, n ast.Node) T { return decodeWith[T](r, n, Decoder{}) }

// decodeKnown is like decode, but skips unknown fields. It is for mappings whose valid fields
// depend on the value of one of them, and the caller checks them with reader.only.
func decodeKnown[T any](r *reader, n ast.Node) T {
	return decodeWith[T](r, n, Decoder{AllowUnknown: true})
}

func decodeWith[T any](r *reader, n ast.Node, d Decoder) (spec T) {
	if n != nil {
		d.Decode(Field{Path: n.GetPath(), Value: n}, &spec)
	}
	r.err = cmp.Or(r.err, cmp.Or(d.Errors...))
	return spec
}

// only reports an error for the first field of n whose name is not in names.
func (r *reader) only(n ast.Node, names ...string) {
	known := make(map[string]bool, len(names))
	for _, name := range names {
		known[name] = true
	}
	for _, pair := range r.mapping(n, "fields: "+oneOf(names)) {
		if name := nameOf(pair); !known[name] {
			advice := Suggest(name, names)
			if m, ok := n.(*ast.MappingNode); ok && m.IsFlowStyle && pair.Key.GetToken().NextType() != token.MappingValueType {
				advice += "; inside braces, a text with a comma needs quotes"
			}
			r.fail(pair.Key, "%s takes no %s%s", pathOf(n), name, advice)
			return
		}
	}
}

// require reports an error if n lacks the named field, and suggests example as its value.
func (r *reader) require(n ast.Node, name, example string) {
	if field(n, name) == nil {
		r.reject(n, "needs %s, for example %s: %s", name, name, example)
	}
}

// mapping is like pairs, but reports an error if n is not a mapping.
func (r *reader) mapping(n ast.Node, want string) []*ast.MappingValueNode {
	if n != nil && n.Type() != ast.MappingType {
		r.reject(n, "is %s, want %s", describeNode(n), want)
	}
	return pairs(n)
}

// pairs returns the fields of a mapping, and nil for other nodes.
func pairs(n ast.Node) []*ast.MappingValueNode {
	if m, ok := n.(*ast.MappingNode); ok {
		return m.Values
	}
	return nil
}

// field returns the value with this name, or nil.
func field(n ast.Node, name string) ast.Node {
	for _, pair := range pairs(n) {
		if nameOf(pair) == name {
			return pair.Value
		}
	}
	return nil
}

func nameOf(pair *ast.MappingValueNode) string { return pair.Key.GetToken().Value }

func pathOf(n ast.Node) string { return cmp.Or(n.GetPath(), "the file") }

// describeNode describes a value that is not a mapping. It avoids Node.String, whose result can be
// quadratic in the size of the file.
func describeNode(n ast.Node) string {
	if n.Type() == ast.SequenceType {
		return "a list"
	}
	return cmp.Or(Field{Value: n}.Text(), "empty")
}

// isBlank reports whether nothing follows the colon of a field.
func isBlank(n ast.Node) bool { return n.GetToken().Type == token.ImplicitNullType }

// items returns the items of a list, which may be nil or blank.
func items(n ast.Node) []ast.Node {
	if list, ok := n.(*ast.SequenceNode); ok {
		return list.Values
	}
	if n == nil || isBlank(n) {
		return nil
	}
	return []ast.Node{n}
}
