package bounded_test

import (
	"io"
	"strings"
	"testing"

	"hearsay/node/io/bounded"
)

func TestText(t *testing.T) {
	for name, content := range map[string]string{
		"Unix":                 "é\n1\n",
		"Notepad":              "é\r\n1\r\n",
		"Excel":                "\ufeffé\r\n1\r\n",
		"PowerShell":           "\xff\xfe\xe9\x00\r\x00\n\x001\x00\r\x00\n\x00",
		"UTF-16 in big-endian": "\xfe\xff\x00\xe9\x00\n\x001\x00\n",
	} {
		const want = "é\n1\n"
		if got := string(bounded.Text([]byte(content))); got != want {
			t.Errorf("Text of a file from %s = %q, want %q", name, got, want)
		}
		streamed, err := io.ReadAll(bounded.TextReader(strings.NewReader(content)))
		if got := strings.ReplaceAll(string(streamed), "\r", ""); err != nil || got != want { // TextReader keeps CRLF
			t.Errorf("TextReader of a file from %s = %q, %v, want %q", name, got, err, want)
		}
	}
	// The parsers report invalid UTF-8, so it must reach them.
	for content, want := range map[string]string{"": "", "\xffa": "\xffa", "\ufeff\xff": "\xff"} {
		if got := string(bounded.Text([]byte(content))); got != want {
			t.Errorf("Text(%q) = %q, want %q", content, got, want)
		}
	}
}
