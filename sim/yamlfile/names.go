package yamlfile

import (
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// checkNames returns an error at the first field in n that Lookup could not find by its name, or
// nil. The library finds a repeated name only if a colon follows it both times, so it accepts
// {keys: 5, keys}.
func checkNames(n ast.Node) *Error {
	if list, ok := n.(*ast.SequenceNode); ok {
		for _, item := range list.Values {
			if err := checkNames(item); err != nil {
				return err
			}
		}
	}
	seen := map[string]*token.Position{}
	for _, pair := range Pairs(n) {
		name := NameOf(pair)
		if hidesName(pair.Key) {
			return ErrorAt(pair.Key, "%s has a special meaning in YAML: remove it, or put the name of the field in quotes", name)
		}
		if first := seen[name]; first != nil {
			return ErrorAt(pair.Key, "mapping key %q already defined at [%d:%d]", name, first.Line, first.Column)
		}
		seen[name] = pair.Key.GetToken().Position
		if err := checkNames(pair.Value); err != nil {
			return err
		}
	}
	return nil
}

// hidesName reports whether NameOf would return a part of YAML's syntax instead of the name in key.
func hidesName(key ast.Node) bool {
	switch key.Type() {
	case ast.MappingKeyType, ast.TagType, ast.AliasType:
		return true
	case ast.MergeKeyType: // the library shortens a<< to <<
		return strings.TrimSpace(key.GetToken().Origin) != "<<"
	}
	return false
}
