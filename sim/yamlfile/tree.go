package yamlfile

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// A Field is a field of a YAML mapping, or an item of a list.
type Field struct {
	Path  string   // such as lesson.settings[0].answer; empty for the whole file
	Key   ast.Node // nil for an item
	Value ast.Node
}

// Name returns the key of f, which must not be an item.
func (f Field) Name() string { return f.Key.GetToken().Value }

// Children returns the fields or items of f's value.
func (f Field) Children() (all []Field) {
	for _, pair := range Pairs(f.Value) {
		all = append(all, Field{Path: strings.TrimPrefix(f.Path+"."+NameOf(pair), "."), Key: pair.Key, Value: pair.Value})
	}
	if list, ok := f.Value.(*ast.SequenceNode); ok {
		for i, item := range list.Values {
			all = append(all, Field{Path: fmt.Sprintf("%s[%d]", f.Path, i), Value: item})
		}
	}
	return all
}

// Text returns a scalar as it is written, so that 1.50 and no remain texts.
func (f Field) Text() string {
	if literal, ok := f.Value.(*ast.LiteralNode); ok {
		return literal.Value.Value
	}
	if IsBlank(f.Value) {
		return ""
	}
	return f.Value.GetToken().Value
}

// Paragraphs returns the paragraphs of a text, which empty lines in the file separate. YAML joins
// the lines of a paragraph by itself, except in a block that begins with a vertical bar.
func (f Field) Paragraphs() (all []string) {
	separator := "\n"
	if block, ok := f.Value.(*ast.LiteralNode); ok && strings.HasPrefix(block.Start.Value, "|") {
		separator = "\n\n"
	}
	var trimmed strings.Builder
	for line := range strings.Lines(f.Text()) {
		trimmed.WriteString(strings.TrimSpace(line) + "\n")
	}
	for paragraph := range strings.SplitSeq(trimmed.String(), separator) {
		if paragraph = strings.TrimSpace(paragraph); paragraph != "" {
			all = append(all, strings.ReplaceAll(paragraph, "\n", " "))
		}
	}
	return all
}

// Errorf returns an error at the position of f.
func (f Field) Errorf(format string, args ...any) *Error {
	return ErrorAt(cmp.Or(f.Key, f.Value), format, args...)
}

// Pairs returns the fields of a mapping, and nil for other nodes.
func Pairs(n ast.Node) []*ast.MappingValueNode {
	if m, ok := n.(*ast.MappingNode); ok {
		return m.Values
	}
	return nil
}

// Lookup returns the value with this name, or nil.
func Lookup(n ast.Node, name string) ast.Node {
	for _, pair := range Pairs(n) {
		if NameOf(pair) == name {
			return pair.Value
		}
	}
	return nil
}

// NameOf returns the name of a field.
func NameOf(pair *ast.MappingValueNode) string { return pair.Key.GetToken().Value }

// Describe describes a value that is not a mapping. It avoids Node.String, whose result can be
// quadratic in the size of the file.
func Describe(n ast.Node) string {
	if n.Type() == ast.SequenceType {
		return "a list"
	}
	return cmp.Or(Field{Value: n}.Text(), "empty")
}

// IsBlank reports whether nothing follows the colon of a field.
func IsBlank(n ast.Node) bool { return n.GetToken().Type == token.ImplicitNullType }

// Items returns the items of a list, which may be nil or blank.
func Items(n ast.Node) []ast.Node {
	if list, ok := n.(*ast.SequenceNode); ok {
		return list.Values
	}
	if n == nil || IsBlank(n) {
		return nil
	}
	return []ast.Node{n}
}
