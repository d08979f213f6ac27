package bounded_test

import (
	"io"
	"strings"
	"testing"

	"hearsay/node/security/bounded"
)

func TestText(t *testing.T) {
	for name, content := range map[string]string{
		"Unix":                 "é\n1\n",
		"Notepad":              "é\r\n1\r\n",
		"Excel":                "\ufeffé\r\n1\r\n",
		"PowerShell":           "\xff\xfe\xe9\x00\r\x00\n\x001\x00\r\x00\n\x00",
		"UTF-16 in big-endian": "\xfe\xff\x00\xe9\x00\n\x001\x00\n",
	} {
		streamed, err := io.ReadAll(bounded.TextReader(strings.NewReader(content)))
		for _, got := range []string{string(bounded.Text([]byte(content))), strings.ReplaceAll(string(streamed), "\r", "")} {
			if err != nil || got != "é\n1\n" {
				t.Errorf("a file from %s reads as %q, %v", name, got, err)
			}
		}
	}
	// The parsers report invalid UTF-8, so it must reach them.
	for content, want := range map[string]string{"": "", "\xffa": "\xffa", "\ufeff\xff": "\xff"} {
		if got := string(bounded.Text([]byte(content))); got != want {
			t.Errorf("Text(%q) = %q, want %q", content, got, want)
		}
	}
}
