package yamlfile

import (
	"cmp"
	"encoding"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
)

// FieldName returns the name of a struct field in a file, or "" if a file cannot set it. The name
// comes from the yaml tag, or else the json tag, or else it is the name in snake case. A field is
// optional if its tag says omitempty.
func FieldName(f reflect.StructField) (name string, optional bool) {
	name, options, _ := strings.Cut(cmp.Or(f.Tag.Get("yaml"), f.Tag.Get("json")), ",")
	if name == "-" || f.Anonymous || !f.IsExported() {
		return "", false
	}
	return cmp.Or(name, SnakeCase(f.Name)), options == "omitempty"
}

// SnakeCase turns a name such as GCMinAge into gc_min_age.
func SnakeCase(name string) string {
	isLower := func(i int) bool { return i < len(name) && unicode.IsLower(rune(name[i])) }
	var b strings.Builder
	for i, letter := range name {
		if i > 0 && unicode.IsUpper(letter) && (isLower(i-1) || isLower(i+1)) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(letter))
	}
	return b.String()
}

// MaxErrors limits the number of mistakes that are reported for one file.
const MaxErrors = 100

// A Decoder stores YAML in Go values. Unlike the YAML library, it reports every mistake and says
// what it expects.
type Decoder struct {
	// AllowUnknown accepts fields that the struct lacks.
	AllowUnknown bool
	// RequireValues rejects empty texts and lists, and missing fields unless they are optional.
	RequireValues bool
	// Errors has the mistakes so far. Decoding stops at MaxErrors.
	Errors []*Error
}

// Decode stores the value of f in the variable to which target points. Struct fields that the file
// omits keep their values, and those of type ast.Node receive the syntax tree.
func (d *Decoder) Decode(f Field, target any) { d.decode(f, reflect.ValueOf(target).Elem()) }

func (d *Decoder) stopped() bool { return len(d.Errors) >= MaxErrors }

func (d *Decoder) reject(f Field, format string, args ...any) {
	if d.stopped() {
		return
	}
	d.Errors = append(d.Errors, f.Errorf("%s %s", cmp.Or(f.Path, "the file"), fmt.Sprintf(format, args...)))
}

func (d *Decoder) decode(f Field, v reflect.Value) {
	if d.stopped() {
		return
	}
	switch target := v.Addr().Interface().(type) {
	case *ast.Node:
		*target = f.Value
		return
	case encoding.TextUnmarshaler:
		if err := target.UnmarshalText([]byte(f.Text())); err != nil {
			d.reject(f, "is %q: %v", f.Text(), err)
		}
		return
	}
	if f.Value.Type() == ast.NullType && !d.RequireValues {
		v.SetZero()
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		d.decode(f, v.Elem())
	case reflect.Struct:
		d.decodeStruct(f, v)
	case reflect.Slice:
		d.decodeSlice(f, v)
	case reflect.Array:
		d.decodeArray(f, v)
	case reflect.Map:
		d.decodeMap(f, v)
	case reflect.String:
		d.decodeString(f, v)
	default:
		n, _ := strconv.ParseFloat(f.Text(), 64)
		isCut := (v.CanInt() || v.CanUint()) && n != math.Trunc(n) // the library would drop the fraction
		isMisread := isCut || f.Value.Type() == ast.NullType || f.Value.Type() == ast.TagType
		if isMisread || yaml.NodeToValue(f.Value, v.Addr().Interface()) != nil {
			d.reject(f, "is %q, want %s", f.Text(), describeType(v))
		}
	}
}

func describeType(v reflect.Value) string {
	switch {
	case v.Type() == reflect.TypeFor[time.Duration]():
		return "a time such as 200ms"
	case v.CanInt():
		return "a whole number"
	case v.CanUint():
		return fmt.Sprintf("a whole number from 0 to %d", uint64(math.MaxUint64)>>(64-v.Type().Bits()))
	case v.Kind() == reflect.Bool:
		return "true or false"
	}
	return "a number"
}

func (d *Decoder) decodeString(f Field, v reflect.Value) {
	switch _, scalar := f.Value.(ast.ScalarNode); {
	case f.Value.Type() == ast.AliasType, f.Value.Type() == ast.AnchorType, f.Value.Type() == ast.TagType:
		d.reject(f, "must be a text: put it in quotes if it begins with *, & or !")
	case !scalar:
		d.reject(f, "must be a text: put it in quotes if it has a colon or a bracket")
	case f.Text() == "" && d.RequireValues:
		d.reject(f, "is empty: give it a value, or put the value in quotes if it begins with #")
	default:
		v.SetString(f.Text())
	}
}

func (d *Decoder) decodeSlice(f Field, v reflect.Value) {
	switch items := f.Children(); {
	case f.Value.Type() != ast.SequenceType:
		d.reject(f, "must be a list: write [a, b], or begin each item on a new line with a dash")
	case len(items) == 0 && d.RequireValues:
		d.reject(f, "must have at least one item")
	default:
		v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
		for i, item := range items {
			d.decode(item, v.Index(i))
		}
	}
}

func (d *Decoder) decodeArray(f Field, v reflect.Value) {
	items := f.Children()
	if f.Value.Type() != ast.SequenceType || len(items) > v.Len() {
		d.reject(f, "must be a list of at most %d items", v.Len())
		return
	}
	v.SetZero()
	for i, item := range items {
		d.decode(item, v.Index(i))
	}
}

func (d *Decoder) decodeMap(f Field, v reflect.Value) {
	if f.Value.Type() != ast.MappingType {
		d.reject(f, "must have the form {name: value}")
		return
	}
	v.Set(reflect.MakeMap(v.Type()))
	for _, child := range f.Children() {
		value := reflect.New(v.Type().Elem()).Elem()
		d.decode(child, value)
		v.SetMapIndex(reflect.ValueOf(child.Name()), value)
	}
}

func (d *Decoder) decodeStruct(f Field, v reflect.Value) {
	var names, missing []string
	values := map[string]reflect.Value{}
	for _, member := range reflect.VisibleFields(v.Type()) {
		name, optional := FieldName(member)
		if name == "" {
			continue
		}
		names = append(names, name)
		values[name] = v.FieldByIndex(member.Index)
		if d.RequireValues && !optional && Lookup(f.Value, name) == nil {
			missing = append(missing, name)
		}
	}
	mapping, ok := f.Value.(*ast.MappingNode)
	if !ok {
		d.reject(Field{Path: f.Path, Value: f.Value}, "is %s, want fields: %s", Describe(f.Value), OneOf(names))
		return
	}
	for _, child := range f.Children() {
		name := child.Name()
		atKey := Field{Path: f.Path, Key: child.Key}
		switch {
		case slices.Contains(names, name):
			d.decode(child, values[name])
		case d.AllowUnknown, d.stopped():
		case mapping.IsFlowStyle && child.Value.Type() == ast.NullType:
			d.reject(atKey, "takes no %s; inside braces, a text with a comma needs quotes", name)
		default:
			d.reject(atKey, "takes no %s%s", name, Suggest(name, names))
			missing = nil // the field is probably a misspelling of a missing one
		}
	}
	for _, name := range missing {
		d.reject(f, "needs the field %s", name)
	}
}
