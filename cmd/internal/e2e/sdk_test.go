package e2e

import (
	"os"
	"strings"
	"testing"
)

func testNpmSDK(t *testing.T, p *project) { p.run(t, "node", "sdk.mjs") }

// testGoSDK builds a module of its own, so that hearsay does not depend on cloudflare-go.
func (v versions) testGoSDK(t *testing.T, p *project) {
	p.file(t, "go.mod", readFile(t, v.dir, "go.mod"))
	p.file(t, "go.sum", readFile(t, v.dir, "go.sum"))
	p.file(t, "sdk.go", strings.ReplaceAll(readFile(t, "testdata", "sdk.go"), "/v7/", "/"+v.goSDK+"/"))
	withCaches := project{dir: p.dir, env: os.Environ()}
	withCaches.run(t, "go", "build", "sdk.go")
	p.run(t, "./sdk")
}
