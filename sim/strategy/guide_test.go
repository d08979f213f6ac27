package strategy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// namedBlock matches a code block whose first line is a comment with the name of a file.
var namedBlock = regexp.MustCompile("(?s)```\\w*\n((?://|#) (\\S+)\n.*?)```")

// TestGuide builds the module that docs/strategies.md describes, and runs its scenario.
func TestGuide(t *testing.T) {
	if testing.Short() {
		t.Skip("builds a program")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	files := map[string]string{"go.sum": read("go.sum")} // it saves the downloads of 'go mod tidy'
	for _, block := range namedBlock.FindAllStringSubmatch(read("docs/strategies.md"), -1) {
		files[block[2]] = strings.Replace(block[1], "../hearsay", `"`+root+`"`, 1)
	}
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), "go", "run", "-mod=mod", ".", "mine.yaml")
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil || !regexp.MustCompile(`\nregional copies=2 +\d`).Match(out) {
		t.Fatalf("%v: %v, want a row for the new strategy:\n%s", cmd, err, out)
	}
	plot, err := os.ReadFile(filepath.Join(dir, "speed-against-cost.svg"))
	if err != nil || !strings.Contains(string(plot), ">regional copies=2<") {
		t.Errorf("the plot lacks the new strategy: %v", err)
	}
}
