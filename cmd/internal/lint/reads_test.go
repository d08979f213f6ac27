package lint

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// ownInput lists the packages that read only what we or the kernel wrote.
var ownInput = []string{
	"cmd/internal/benchreport", "cmd/internal/containers", "cmd/internal/e2e/harness", "cmd/internal/notices", "sim/lesson/bundle", "sim/web",
}

// TestReadsAreBounded checks that nothing reads a whole file or stream without a limit.
func TestReadsAreBounded(t *testing.T) {
	atRoot(t)
	wholeRead := regexp.MustCompile(`\b(os\.ReadFile|io\.ReadAll)\(`)
	limited := regexp.MustCompile(`ReadAll\((io\.LimitReader|http\.MaxBytesReader)\(`)
	for dir, files := range sources(t) {
		if dir == "node/io/bounded" || slices.Contains(ownInput, dir) {
			continue
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for i, line := range strings.Split(string(text), "\n") {
				if wholeRead.MatchString(line) && !limited.MatchString(line) {
					t.Errorf("%s:%d reads without a limit: use node/io/bounded, and list the limit in its README.md", file, i+1)
				}
			}
		}
	}
}
