package jsonsyntax_test

import (
	"encoding/json"
	"strings"
	"testing"

	"hearsay/node/io/jsonsyntax"
)

func wantAgreement(t *testing.T, text []byte) {
	t.Helper()
	if err := jsonsyntax.Check(text); (err == nil) != json.Valid(text) {
		t.Fatalf("Check(%.100q) = %v, but json.Valid disagrees", text, err)
	}
}

const everyPart = ` {"a" : [-10.25e+3, 0, 1E-2, true, false, null, [ ], { }], "\"\\\/\b\f\n\r\t\u09aF": {"é":""}} `

func FuzzAgreesWithEncodingJSON(f *testing.F) {
	f.Add([]byte(everyPart))
	f.Add([]byte("\"\xff\\ud83d\""))
	for _, depth := range []int{10_000, 10_001} {
		f.Add([]byte(strings.Repeat("[", depth) + strings.Repeat("]", depth)))
		f.Add([]byte(strings.Repeat(`{"":`, depth) + "0" + strings.Repeat("}", depth)))
	}
	f.Fuzz(wantAgreement)
}

func TestEveryChangeOfOneByte(t *testing.T) {
	for i := range len(everyPart) {
		before, after := everyPart[:i], everyPart[i+1:]
		wantAgreement(t, []byte(before))
		wantAgreement(t, []byte(before+after))
		for c := range 256 {
			other := string([]byte{byte(c)})
			wantAgreement(t, []byte(before+other+after))
			wantAgreement(t, []byte(before+other+everyPart[i:]))
		}
	}
}

func TestEveryShortText(t *testing.T) {
	var extend func(text []byte)
	extend = func(text []byte) {
		wantAgreement(t, text)
		if len(text) < 4 {
			for _, c := range []byte(`[]{}:,"\01-.e `) {
				extend(append(text, c))
			}
		}
	}
	extend(nil)
}

func TestErrorsNameTheCharacter(t *testing.T) {
	for text, want := range map[string]string{
		`[1,`:     "unexpected end of JSON input",
		`[1,]`:    "invalid character ']' looking for beginning of value",
		`{"a"=1}`: "invalid character '=' after object key",
		`{é:1}`:   "invalid character 'é' looking for beginning of object key string",
		"\"\n\"":  `invalid character '\n' in string`,
	} {
		if err := jsonsyntax.Check([]byte(text)); err == nil || err.Error() != want {
			t.Errorf("Check(%q) = %v, want %s", text, err, want)
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	item := `{"key":"user:123456","value":"` + strings.Repeat("v", 200) + `","expiration":1900000000},`
	text := []byte("[" + strings.Repeat(item, 10_000) + "0]")
	for name, valid := range map[string]func([]byte) bool{
		"jsonsyntax":    func(text []byte) bool { return jsonsyntax.Check(text) == nil },
		"encoding/json": json.Valid,
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				if !valid(text) {
					b.Fatal("the text is invalid")
				}
			}
		})
	}
}
