package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"hearsay/node/testsupport/testenv"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestNoticesHaveEveryKindOfSource(t *testing.T) {
	t.Chdir("../../..")
	if err := testenv.TrackSource("./cmd/hearsay", "./sim/lesson/play/wasm"); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "notices.txt")
	if err := run([]string{path}); err != nil {
		t.Fatal(err)
	}
	notices := readFile(t, path)
	for kind, want := range map[string]string{
		"Go":                      `## Go, with its runtime and standard library: LICENSE\n(## .*\n)*\nCopyright 2009 The Go Authors`,
		"a module under the MPL":  `hashicorp/memberlist@v.*: LICENSE\n`,
		"a module of the engine":  `tidwall/btree/v2@v.*: LICENSE\n`,
		"a module only for macOS": `ncruces/go-strftime@v.*: LICENSE\n`,
		"a NOTICE":                `client_golang@v.*: NOTICE\n`,
		"a package with its own":  `pebble/v2@v.*: internal/arenaskl/LICENSE\n`,
		"a font":                  `SIL OPEN FONT LICENSE`,
		"the web app":             `## preact - `,
		"a report":                `## modern-gif - `,
		"data":                    `cloudflare-colo-list`,
		"hearsay itself":          `# The licence of hearsay\n\s+Apache License`,
	} {
		if !regexp.MustCompile(want).MatchString(notices) {
			t.Errorf("%s: the notices lack %q", kind, want)
		}
	}
	if !utf8.ValidString(notices) {
		t.Error("a licence is not in UTF-8")
	}
	if strings.Contains(notices, "## pgregory.net/rapid") {
		t.Error("the notices list a module that only tests use")
	}
}

func TestModuleWithoutALicenceIsRefused(t *testing.T) {
	m := &module{name: "bare@v1.0.0", root: t.TempDir(), dirs: map[string]bool{".": true}}
	if _, err := licences([]*module{m}); err == nil || !strings.Contains(err.Error(), m.name) {
		t.Errorf("got %v, want an error that names the module", err)
	}
}

func TestTargetsHaveThePlatformsOfARelease(t *testing.T) {
	config := readFile(t, "../../../.goreleaser.yaml")
	list := func(key string) []string {
		match := regexp.MustCompile(key + `: \[(.*)\]`).FindStringSubmatch(config)
		if match == nil {
			t.Fatalf(".goreleaser.yaml has no list %s", key)
		}
		return strings.Split(match[1], ", ")
	}
	for _, goos := range list("goos") {
		for _, goarch := range list("goarch") {
			if !slices.Contains(targets, target{program: "./cmd/hearsay", goos: goos, goarch: goarch}) {
				t.Errorf("targets lacks %s/%s", goos, goarch)
			}
		}
	}
}
