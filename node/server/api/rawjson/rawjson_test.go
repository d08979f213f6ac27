package rawjson_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"hearsay/node/server/api/rawjson"
)

func decode(v rawjson.Value) any {
	switch v.Kind() {
	case rawjson.Bool:
		return string(v) == "true"
	case rawjson.Number:
		return json.Number(v)
	case rawjson.String:
		return string(v.Unquote())
	case rawjson.Array:
		list := []any{}
		for element := range v.Elements() {
			list = append(list, decode(element))
		}
		return list
	case rawjson.Object:
		object := map[string]any{}
		for name, value := range v.Members() {
			object[string(name.Unquote())] = decode(value)
		}
		return object
	default:
		return nil
	}
}

func FuzzAgreesWithEncodingJSON(f *testing.F) {
	for _, seed := range []string{
		``, `[1,]`, ` [ ] `, `{}`, `[[],{"a":[1,{"b":null}]} , true,false,-1.5e3]`, `{"a:,]":"\\","\"" : "}","a":1,"a":2}`,
		`"\"\\\/\b\f\n\r\t\u0000\u00e9é"`, `["\ud83d\ude00","\ud83d","\ude00\ud83d\ud83d\ude00","\ud83d\\u","\ud83d\u0041"]`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := rawjson.Parse([]byte(text))
		if (err == nil) != json.Valid([]byte(text)) {
			t.Fatalf("Parse(%q) = %v", text, err)
		}
		if err != nil {
			return
		}
		var want any
		reference := json.NewDecoder(strings.NewReader(text))
		reference.UseNumber()
		if err := reference.Decode(&want); err != nil {
			t.Fatal(err)
		}
		if got := decode(v); utf8.ValidString(text) && !reflect.DeepEqual(got, want) {
			t.Errorf("%q is %#v, want %#v", text, got, want)
		}
	})
}
