package kv_test

import (
	"testing"

	"hearsay/node/kv"
)

func TestDecodeText(t *testing.T) {
	for in, want := range map[string]string{
		"":                               "",
		"aé語\U0001F980":                  "aé語\U0001F980",
		"\uFFFD":                         "\uFFFD",
		"\xf0\x9f\xa4":                   "\uFFFD",
		"\xe2\x82":                       "\uFFFD",
		"\xc3":                           "\uFFFD",
		"a\xe2\x82b\xf0\x9fc":            "a\uFFFDb\uFFFDc",
		"\xf0\x9f\xa4\xf0\x9f\xa4\x93":   "\uFFFD\U0001F913",
		"\xed\xa0\x80":                   "\uFFFD\uFFFD\uFFFD",         // half a surrogate pair
		"\xc0\xaf":                       "\uFFFD\uFFFD",               // overlong
		"\xe0\x80\x80":                   "\uFFFD\uFFFD\uFFFD",         // overlong
		"\xf4\x90\x80\x80":               "\uFFFD\uFFFD\uFFFD\uFFFD",   // beyond Unicode
		"\x80\xbf\xff":                   "\uFFFD\uFFFD\uFFFD",         // without a first byte
		"\xf1\x80\x80\xe1\x80\xc2b\x80c": "\uFFFD\uFFFD\uFFFDb\uFFFDc", // the example of the Unicode standard
	} {
		if got := string(kv.DecodeText([]byte(in))); got != want {
			t.Errorf("DecodeText(%q) = %q, want %q", in, got, want)
		}
	}
}
