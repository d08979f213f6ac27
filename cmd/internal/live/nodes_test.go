package live

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadNodes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nodes.yaml")
	for text, want := range map[string]string{
		"nodes:\n- {api: http://a:1/, admin: http://a:3}": "http://a:1 http://a:3",
		"nodes:\n- {api: a, admn: b}":                     "did you mean admin?",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		nodes, err := ReadNodes(path)
		got := fmt.Sprint(err)
		if err == nil {
			got = nodes[0].API + " " + nodes[0].Admin
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
