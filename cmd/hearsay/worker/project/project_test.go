package project

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

type files map[string]string

func (f files) write(t *testing.T, dir string) {
	t.Helper()
	for name, text := range f {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// load starts below the configuration.
func load(t *testing.T, dir string, f files, env string, w *Watcher) (*Project, error) {
	t.Helper()
	files{"src/a.ts": "export default {}"}.write(t, dir)
	f.write(t, dir)
	config, err := Find(filepath.Join(dir, "src"))
	if err != nil {
		return nil, err
	}
	return Load(config, env, w)
}

func config(more string) string {
	return `{"main": "src/a.ts", "compatibility_date": "2026-04-01", ` + more + `} // end`
}

func TestEnvironments(t *testing.T) {
	f := files{"wrangler.toml": `
main = "src/a.ts"
compatibility_date = 2026-04-01
vars = { TOP = 1, KEY = "public" }
kv_namespaces = [{ binding = "A", id = "live", preview_id = "preview" }, { binding = "B" }]
queues.producers = [{ binding = "JOBS" }]
durable_objects.bindings = [{ name = "ROOMS", class_name = "Room", script_name = "chat" }]
[env.staging]
kv_namespaces = [{ binding = "A", id = "staged" }]`,
		".dev.vars":         "# OFF=1\nKEY=pa$SWORD # why\r\nEMPTY=\nexport PEM=\"a#\\nb\nc\"\n",
		".dev.vars.staging": "KEY='staged'",
		".env":              "IGNORED=1",
	}
	type result struct {
		namespaces []string
		vars       map[string]any
		notes      []string
	}
	for env, want := range map[string]result{
		"": {[]string{"preview", "B"}, map[string]any{"TOP": 1.0, "KEY": "pa$SWORD", "EMPTY": "", "PEM": "a#\nb\nc"}, []string{
			"env.JOBS is undefined: hearsay does not serve queues.",
			"env.ROOMS is undefined: its class belongs to another Worker, chat.",
		}},
		"staging": {[]string{"staged"}, map[string]any{"KEY": "staged"}, []string{
			"The environment staging does not inherit durable_objects, as in wrangler.",
			"The environment staging does not inherit queues, as in wrangler.",
			"The environment staging does not inherit vars, as in wrangler.",
		}},
	} {
		p, err := load(t, t.TempDir(), f, env, new(Watcher))
		if err != nil {
			t.Fatal(err)
		}
		got := result{vars: p.Vars, notes: p.Notes}
		for _, kv := range p.KV {
			got.namespaces = append(got.namespaces, kv.Namespace())
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("environment %q:\n got %v\nwant %v", env, got, want)
		}
	}
}

func TestSecretsAreThoseOfWrangler(t *testing.T) {
	var text string
	want := make(map[string]any)
	for _, tt := range [][3]string{
		{"A=`back tick`", "A", "back tick"},
		{"D: colon", "D", "colon"},
		{"K\t=\ttab", "K", "tab"},
		{"Q='it's'", "Q", "it's"},
		{`P="a"b`, "P", `"a"b`},
		{`H="C:\dir\"`, "H", `C:\dir\`},
		{`N="next" # "why"`, "N", "next"},
		{`J="{\"a#\": 1}\r"`, "J", `{\"a#\": 1}` + "\r"},
		{"no secret\nexport\tM='a\\n\r\nB=b'", "M", "a\\n\nB=b"},
		{`U="`, "U", `"`},
	} {
		text, want[tt[1]] = text+tt[0]+"\n", tt[2]
	}
	p, err := load(t, t.TempDir(), files{"wrangler.json": config(""), ".dev.vars": "\ufeff" + text}, "", new(Watcher))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(p.Vars, want) {
		t.Errorf("\n got %q\nwant %q", p.Vars, want)
	}
}

func TestErrorsSayWhatToDo(t *testing.T) {
	for want, f := range map[string]files{
		"name the file with --config":         {},
		"wrangler.jsonc: line 2":              {"wrangler.jsonc": "{\n main }"},
		"wrangler.toml: line 2":               {"wrangler.toml": "\nmain = ="},
		`"main" is missing`:                   {"wrangler.json": "null"},
		`"compatibility_date" is missing`:     {"wrangler.json": `{"main": "a"}`},
		`"dist/a.js", which does not exist`:   {"wrangler.json": config(`"main": "dist/a.js"`)},
		`"public", which does not exist`:      {"wrangler.json": config(`"assets": {"directory": "public"}`)},
		`"kv_namespaces" has the wrong type`:  {"wrangler.json": config(`"kv_namespaces": "A"`)},
		`needs a "binding"`:                   {"wrangler.json": config(`"kv_namespaces": [{"id": "a"}]`)},
		`the binding "A" twice`:               {"wrangler.json": config(`"kv_namespaces": [{"binding": "A"}, {"binding": "A", "id": "b"}]`)},
		`no environment "test", only staging`: {"wrangler.json": config(`"env": {"staging": {}}`)},
		"src/a.ts:1:":                         {"wrangler.json": config(""), "src/a.ts": "export }"},
		"Run 'npm install'":                   {"wrangler.json": config(""), "src/a.ts": `import "not-installed"`},
		`Add "nodejs_compat"`:                 {"wrangler.json": config(""), "src/a.ts": `import "crypto"`},
	} {
		if _, err := load(t, t.TempDir(), f, "test", new(Watcher)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %s", err, want)
		}
	}
}

func TestHashbangBecomesAComment(t *testing.T) {
	p, err := load(t, t.TempDir(), files{"wrangler.json": config(""), "src/a.ts": "#!/usr/bin/env node\nexport default {}"}, "", new(Watcher))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(string(p.Bundle.Code), "///usr/bin/env node\n") {
		t.Errorf("the bundle begins with %.30q", p.Bundle.Code)
	}
}

func TestWatcher(t *testing.T) {
	for name, matters := range map[string]bool{
		"wrangler.json": true, ".dev.vars": true, "src/b.ts": true, "lib/missing.ts": true, "node_modules/new": true, "README.md": false,
	} {
		dir, w := t.TempDir(), new(Watcher)
		if _, err := load(t, dir, files{"wrangler.json": config(""), "src/a.ts": `import "./b"; import "../lib/missing"`, "src/b.ts": ""}, "", w); err == nil {
			t.Fatal("a missing import is no error")
		}
		files{name: "changed"}.write(t, dir)
		if w.Changed() != matters {
			t.Errorf("after a change of %s, Changed is %v", name, !matters)
		}
	}
}
