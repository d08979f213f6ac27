package scenario

import (
	"encoding"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml/token"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/yamlfile"
)

// encode returns a part of a sim.Config as one line of YAML that a yamlfile.Decoder reads back
// exactly. The YAML library cannot do that: it writes nil and empty lists alike, and omits quotes
// that some texts need.
func encode(v reflect.Value) string {
	if (v.Kind() == reflect.Pointer || v.Kind() == reflect.Slice) && v.IsNil() {
		return "null"
	}
	switch value := v.Interface().(type) {
	case fault.Fault:
		return encodeFault(value)
	case time.Duration:
		return value.String()
	case encoding.TextMarshaler:
		return encodeText(string(sim.Must(value.MarshalText())))
	}
	var parts []string
	switch v.Kind() {
	case reflect.Pointer:
		return encode(v.Elem())
	case reflect.String:
		return encodeText(v.String())
	case reflect.Uint8: // not the result of a String method
		return strconv.FormatUint(v.Uint(), 10)
	case reflect.Slice:
		for _, item := range v.Seq2() {
			parts = append(parts, encode(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case reflect.Struct:
		for member, value := range v.Fields() {
			name, _ := yamlfile.FieldName(member)
			parts = append(parts, name+": "+encode(value))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return fmt.Sprint(v)
}

// plainText matches names such as us-east-1, and operations such as 3/17.
var plainText = regexp.MustCompile(`^([a-z][a-z0-9_-]*|\d+/\d+)$`)

func encodeText(s string) string {
	if plainText.MatchString(s) && !token.IsNeedQuoted(s) {
		return s
	}
	return strconv.Quote(s)
}

// encodeFault writes a fault as scenario files do.
func encodeFault(f fault.Fault) string {
	var parts []string
	for _, field := range f.Fields() {
		if field.Nodes != nil {
			field.Text = encode(reflect.ValueOf(field.Nodes))
		}
		parts = append(parts, field.Name+": "+field.Text)
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// encodeField returns a field at the top level of a file. Each fault and each action gets its own
// line.
func encodeField(name string, value any) string {
	v := reflect.ValueOf(value)
	switch value.(type) {
	case []fault.Fault, []sim.Action:
		if v.Len() > 0 {
			lines := []string{name + ":"}
			for _, item := range v.Seq2() {
				lines = append(lines, "- "+encode(item))
			}
			return strings.Join(lines, "\n") + "\n"
		}
	}
	return name + ": " + encode(v) + "\n"
}
