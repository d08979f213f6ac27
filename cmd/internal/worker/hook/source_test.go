package hook

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

// inProject changes to a directory with a few files, and returns its path.
func inProject(t *testing.T) string {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"app.ts": {}, "node_modules/kv/index.js": {}, ".output/server.js": {}}); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	return dir
}

func TestLocate(t *testing.T) {
	dir := inProject(t)
	mapped := func(name, mappings string) Script {
		const head = `{"version": 3, "sources": ["../app.ts", "../node_modules/kv/index.js", "../deleted.ts"], "mappings": "`
		return Script{Name: name, File: "file://" + dir + "/deleted/bundle.js.map", Map: []byte(head + mappings + `"}`)}
	}
	var recorded, log Log
	for _, s := range []Script{
		mapped("bundle", "AAEA;;ACAA;ACAA"), // its lines 1, 3 and 4 are line 3 of the three sources
		mapped("rebuilt", "AAEA"), mapped("rebuilt", "AACA"),
		mapped("bad index", "AUAA"),
		mapped("bad syntax", `"`),
		{Name: "plain", File: filepath.Join(dir, "app.ts")},
		{Name: "built", File: filepath.Join(dir, ".output/server.js")},
		{Name: "no origin"},
	} {
		recorded.AddScript(s)
	}
	log.Merge(recorded)

	at := func(file string, line int) Position { return Position{File: file, Line: line, Column: 1} }
	check := func(want Source, stack ...Position) {
		t.Helper()
		if got := log.Locate(stack); got != want {
			t.Errorf("%v is at %v, want %v", stack, got, want)
		}
	}
	app := at("app.ts", 3)
	check(Source{Project: app, Caller: at(app.File, 9)}, at("bundle", 1), at("plain", 9))
	check(Source{Project: app}, at("plain", 3))
	check(Source{Project: app, Library: at("node_modules/kv/index.js", 3)}, at("bundle", 3), at("bundle", 1))
	check(Source{Project: app}, at("/node_modules/unknown.js", 1), at("bundle", 1))
	for _, line := range []int{2, 4, 5} {
		check(Source{}, at("bundle", line), at("bundle", 1))
	}
	for _, name := range []string{"rebuilt", "bad index", "bad syntax", "built", "no origin", "unknown"} {
		check(Source{}, at(name, 1), at("bundle", 1))
	}
}

func TestScriptsAreBounded(t *testing.T) {
	last := Script{Name: "last", File: filepath.Join(inProject(t), "app.ts")}
	filler := make([]byte, maxScriptBytes)
	for excess, want := range []string{"app.ts", ""} {
		var log Log
		log.AddScript(Script{Map: filler[len(last.Name)+len(last.File)-excess:]})
		log.AddScript(last)
		if got := log.Locate(Stack{{File: last.Name, Line: 1, Column: 1}}).Project.File; got != want {
			t.Errorf("%d bytes over the bound, the last script is at %q, want %q", excess, got, want)
		}
	}
}
