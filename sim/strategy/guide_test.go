package strategy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
)

// namedBlock matches a code block whose first line is a comment with the name of a file.
var namedBlock = regexp.MustCompile("(?s)```\\w*\n((?://|#) (\\S+)\n.*?)```")

// TestGuide builds the module that docs/strategies.md describes, and runs its scenario.
func TestGuide(t *testing.T) {
	testenv.LongOnly(t, "builds a program")
	if err := testenv.TrackSource("hearsay/..."); err != nil {
		t.Fatal(err)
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
		text, name := block[1], block[2]
		files[name] = strings.Replace(text, "../hearsay", `"`+root+`"`, 1)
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
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	if !regexp.MustCompile(`\nregional copies=2 +\d`).Match(out) {
		t.Errorf("the table has no row for the new strategy:\n%s", out)
	}
	plot, err := os.ReadFile(filepath.Join(dir, "speed-against-cost.svg"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(plot), ">regional copies=2<") {
		t.Error("the plot lacks the new strategy")
	}
}
