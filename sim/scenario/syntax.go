package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"hearsay/sim/yamlfile"
)

// An Error is a mistake in a scenario file, with its position.
type Error = yamlfile.Error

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
			pair.Value = r.prepare(pair.Value, strings.TrimPrefix(path+"."+yamlfile.NameOf(pair), "."))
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
func (r *reader) decode[T any](n ast.Node) T { return r.decodeWith[T](n, yamlfile.Decoder{}) }

// decodeKnown is like decode, but skips unknown fields. It is for mappings whose valid fields
// depend on the value of one of them, and the caller checks them with reader.only.
func (r *reader) decodeKnown[T any](n ast.Node) T {
	return r.decodeWith[T](n, yamlfile.Decoder{AllowUnknown: true})
}

func (r *reader) decodeWith[T any](n ast.Node, d yamlfile.Decoder) (spec T) {
	if n != nil {
		d.Decode(yamlfile.Field{Path: n.GetPath(), Value: n}, &spec)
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
	for _, pair := range r.mapping(n, "fields: "+yamlfile.OneOf(names)) {
		if name := yamlfile.NameOf(pair); !known[name] {
			advice := yamlfile.Suggest(name, names)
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
	if yamlfile.Lookup(n, name) == nil {
		r.reject(n, "needs %s, for example %s: %s", name, name, example)
	}
}

// mapping is like yamlfile.Pairs, but reports an error if n is not a mapping.
func (r *reader) mapping(n ast.Node, want string) []*ast.MappingValueNode {
	if n != nil && n.Type() != ast.MappingType {
		r.reject(n, "is %s, want %s", yamlfile.Describe(n), want)
	}
	return yamlfile.Pairs(n)
}

func pathOf(n ast.Node) string { return cmp.Or(n.GetPath(), "the file") }
