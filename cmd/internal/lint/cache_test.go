package lint

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// knownToTheCache lists the packages whose tests run the go command only on source that the test
// cache already knows.
var knownToTheCache = map[string]bool{
	"cmd/internal/lint":        true, // opens every directory of the module
	"node/testsupport/testenv": true, // builds a module that the tests write
	"sim/engine":               true, // builds its own tests again
}

// TestBuiltProgramsAreInputsOfTheCache checks that 'go test' cannot repeat an earlier pass after a
// change to a program that the tests build.
func TestBuiltProgramsAreInputsOfTheCache(t *testing.T) {
	atRoot(t)
	builds := regexp.MustCompile(`exec\.Command(Context)?\(.*"(go|make)",`)
	builders := 0
	for dir := range sources(t) {
		files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
		if err != nil {
			t.Fatal(err)
		}
		var tests strings.Builder
		for _, file := range files {
			tests.WriteString(readFile(t, file))
		}
		if !builds.MatchString(tests.String()) || knownToTheCache[dir] {
			continue
		}
		builders++
		if !strings.Contains(tests.String(), "testenv.TrackSource(") {
			t.Errorf("the tests of %s build a program: pass its package to testenv.TrackSource", dir)
		}
	}
	if builders == 0 {
		t.Errorf("no test matches %s, so nothing was checked", builds)
	}
}
