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
	// The mappings are in Base64 VLQ: a column, and steps in the source, its line and its column. A
	// is 0, C is 1, E is 2 and U is 10.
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
	app := at("app.ts", 3)
	caller := at("bundle", 1) // maps to app
	for _, c := range []struct {
		name  string
		stack Stack
		want  Source
	}{
		{"a call and its caller", Stack{at("bundle", 1), at("plain", 9)}, Source{Project: app, Caller: at("app.ts", 9)}},
		{"a script without a map", Stack{at("plain", 3)}, Source{Project: app}},
		{"a call in a library", Stack{at("bundle", 3), caller}, Source{Project: app, Library: at("node_modules/kv/index.js", 3)}},
		{"an unknown script in a library", Stack{at("/node_modules/unknown.js", 1), caller}, Source{Project: app}},

		// If the innermost frame cannot be located, its caller must not take its place.
		{"a line without a mapping", Stack{at("bundle", 2), caller}, Source{}},
		{"a deleted source", Stack{at("bundle", 4), caller}, Source{}},
		{"a line after the end of the map", Stack{at("bundle", 5), caller}, Source{}},
		{"two scripts of one name that disagree", Stack{at("rebuilt", 1), caller}, Source{}},
		{"a map with a bad index", Stack{at("bad index", 1), caller}, Source{}},
		{"a map with bad syntax", Stack{at("bad syntax", 1), caller}, Source{}},
		{"a generated file", Stack{at("built", 1), caller}, Source{}},
		{"a script without a file", Stack{at("no origin", 1), caller}, Source{}},
		{"an unknown script", Stack{at("unknown", 1), caller}, Source{}},
	} {
		if got := log.Locate(c.stack); got != c.want {
			t.Errorf("%s: %v is at %v, want %v", c.name, c.stack, got, c.want)
		}
	}
}

func TestScriptsAreBounded(t *testing.T) {
	last := Script{Name: "last", File: filepath.Join(inProject(t), "app.ts")}
	room := maxScriptBytes - len(last.Name) - len(last.File) // for other scripts
	filler := make([]byte, room+1)
	for used, want := range map[int]string{room: "app.ts", room + 1: ""} {
		var log Log
		log.AddScript(Script{Map: filler[:used]})
		log.AddScript(last)
		if got := log.Locate(Stack{{File: last.Name, Line: 1, Column: 1}}).Project.File; got != want {
			t.Errorf("%d bytes over the bound, the last script is at %q, want %q", used-room, got, want)
		}
	}
}
