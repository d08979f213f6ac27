package api_test

import (
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/store"
)

func writeBulk(format api.BulkFormat, found []kv.Found) string {
	w := httptest.NewRecorder()
	format.Write(api.NewStream(w, httptest.NewRequest("GET", "/", nil), 200), found)
	return w.Body.String()
}

// A pieceRecorder is a response writer that records the size of its largest write.
type pieceRecorder struct {
	*httptest.ResponseRecorder
	longest int
}

func (p *pieceRecorder) Write(b []byte) (int, error) {
	p.longest = max(p.longest, len(b))
	return p.ResponseRecorder.Write(b)
}

// TestBulkFormatIsWrittenInPieces uses characters that straddle the boundaries of pieces, and a
// value that is not valid UTF-8.
func TestBulkFormatIsWrittenInPieces(t *testing.T) {
	many := func(s string) string { return strings.Repeat(s, 1<<17) }
	const twoBytes, threeBytes, fourBytes = "é", "語", "\U0001F980"
	for _, value := range []string{
		many("abc"),
		many(twoBytes), "a" + many(twoBytes),
		many(threeBytes),
		"a" + many(fourBytes), "ab" + many(fourBytes), "abc" + many(fourBytes),
		many("\x80\x80"), many("\xff\xff"), many("\xf0\x9f\xa4"), // not UTF-8
	} {
		w := &pieceRecorder{ResponseRecorder: httptest.NewRecorder()}
		found := []kv.Found{{Key: "k", Entry: &store.Entry{Value: []byte(value)}}}
		api.BulkFormat{}.Write(api.NewStream(w, httptest.NewRequest("GET", "/", nil), 200), found)
		var got map[string]string
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		want := string(kv.DecodeText([]byte(value)))
		if got["k"] != want {
			t.Errorf("the value that begins with %q arrives changed, with %d bytes instead of %d", value[:8], len(got["k"]), len(want))
		}
		if w.longest >= 64<<10 {
			t.Errorf("the value that begins with %q is written in pieces of up to %d bytes, want less than 64 KiB", value[:8], w.longest)
		}
	}
}

func TestBulkFormat(t *testing.T) {
	found := []kv.Found{
		{Key: "<\x00é\"", Entry: &store.Entry{Value: []byte("a\xffb"), Metadata: []byte(`{"m":"é"}`), Expires: 9}},
		{Key: "absent"},
		{Key: "42", Entry: &store.Entry{}},
	}
	tests := []struct {
		format api.BulkFormat
		want   string
	}{
		{format: api.BulkFormat{}, want: `{"<\u0000é\"":"a` + "\ufffd" + `b","absent":null,"42":""}`},
		{
			format: api.BulkFormat{Metadata: true},
			want:   `{"<\u0000é\"":{"value":"a` + "\ufffd" + `b","metadata":{"m":"é"}},"absent":null,"42":{"value":"","metadata":null}}`,
		},
		{
			format: api.BulkFormat{Metadata: true, Expiration: true},
			want: `{"<\u0000é\"":{"value":"a` + "\ufffd" + `b","metadata":{"m":"é"},"expiration":9},` +
				`"absent":null,"42":{"value":"","metadata":null}}`,
		},
	}
	for _, tt := range tests {
		// The replacement character may be escaped or not: both mean the same.
		got := strings.ReplaceAll(writeBulk(tt.format, found), `\ufffd`, "\ufffd")
		if got != tt.want {
			t.Errorf("%+v writes %s, want %s", tt.format, got, tt.want)
		}
	}
	object := []kv.Found{{Key: "j", Entry: &store.Entry{Value: []byte(`{"a":[1,2]}`)}}}
	if got, want := writeBulk(api.BulkFormat{JSON: true}, object), `{"j":{"a":[1,2]}}`; got != want {
		t.Errorf("JSON is written as %s, want %s", got, want)
	}
}
