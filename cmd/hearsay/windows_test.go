package main

import (
	"os"
	"strings"
	"testing"
)

// saveOnWindows rewrites a file with a byte order mark and CRLF.
func saveOnWindows(t *testing.T, path, text string) string {
	t.Helper()
	writeFile(t, path, "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n"))
	return path
}

func TestFilesFromWindows(t *testing.T) {
	c := startDev(t, 1, 1)
	t.Chdir(t.TempDir())
	t.Setenv("HEARSAY_API", c.Endpoints().Regions[0].Nodes[0].API)
	t.Setenv("HEARSAY_NAMESPACE", "n")
	must(t, "kv", "namespace", "create", "n")

	mistake := saveOnWindows(t, "s.yaml", "scenario: v1\n# one\n# two\nname: x\nnonsense: 1\n")
	if r := hearsay(t, "sim", "run", mistake); !strings.Contains(r.stderr, "s.yaml:5:") {
		t.Errorf("a mistake in line 5 of a scenario is reported as %q", r.stderr)
	}
	if _, err := readDelays(saveOnWindows(t, "wan.csv", "from,to,rtt_ms\na,b,80\n"), 2); err != nil {
		t.Error(err)
	}
	must(t, "kv", "bulk", "put", saveOnWindows(t, "bulk.json", "[\n"+`{"key": "a", "value": "1"}`+"\n]\n"))
	must(t, "kv", "import", saveOnWindows(t, "n.json", "{\n"+`"b": "2"`+"\n}\n"))

	secret := must(t, "token", "create", "first", "--scope", "read", "--tokens-file", "tokens.json")
	tokens, err := os.ReadFile("tokens.json")
	if err != nil {
		t.Fatal(err)
	}
	must(t, "token", "list", "--tokens-file", saveOnWindows(t, "tokens.json", string(tokens)))
	must(t, "kv", "key", "get", "a", "--token-file", saveOnWindows(t, "first.token", secret))

	must(t, "kv", "key", "put", "exact", "--path", saveOnWindows(t, "value", "v\n"))
	if got := must(t, "kv", "key", "get", "exact"); got != "\ufeffv\r\n" {
		t.Errorf("a value from a file has become %q", got)
	}
}
