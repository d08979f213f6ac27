package version

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Users read the section of the version that their program prints, so a build must never claim the
// number of a release whose section lacks its changes.
func TestChangelogBeginsWithThisVersion(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	want := "## " + Number()
	if strings.HasSuffix(Number(), "-dev") {
		want = "## Unreleased"
	}
	if got := regexp.MustCompile(`(?m)^## .*`).Find(changelog); string(got) != want {
		t.Errorf("the first section of CHANGELOG.md is %q, want %q for version %s", got, want, Number())
	}
}
