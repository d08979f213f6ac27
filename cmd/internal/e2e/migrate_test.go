package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// testMigration takes a file to wrangler's local state, from there to hearsay, and back to the same
// file.
func testMigration(t *testing.T, p *project) {
	var items []string
	const item = `{"key":"k/é%02d","value":"%d","expiration":2147483647,"metadata":{"m":"%s"}}`
	for i := range 20 { // several pages of SQLite
		items = append(items, fmt.Sprintf(item, i, i, strings.Repeat("<", 1000)))
	}
	want := "[\n" + strings.Join(items, ",\n") + ",\n" + `{"key":"plain","value":""}` + "\n]\n"
	local := func(args ...string) string {
		return (&wrangler{p}).run(t, append(args, "--local", "--namespace-id", "state")...)
	}
	local("bulk", "put", p.file(t, "pairs.json", want))
	p.run(t, "hearsay", "kv", "import", ".wrangler/state")

	keys := p.file(t, "keys.json", local("key", "list"))
	p.run(t, "hearsay", "kv", "import", p.file(t, "values.json", local("bulk", "get", keys)), "--keys-file", keys)

	for _, title := range []string{"state", "values"} {
		p.run(t, "hearsay", "kv", "export", "export-"+title, "--namespace", title)
		if got := readFile(t, p.dir, "export-"+title, title+".json"); got != want {
			t.Errorf("after an import of wrangler's %s, the export is\n%s\nwant\n%s", title, got, want)
		}
	}
	testExportWarnings(t, p)
}

// testExportWarnings checks that an export warns whenever wrangler cannot load it unchanged.
func testExportWarnings(t *testing.T, p *project) {
	for title, fields := range map[string]string{
		"ordinary": `"value":"é","expiration":2147483647,"metadata":[1]`,
		"scalar":   `"value":"","metadata":"text/html"`,
		"late":     `"value":"","expiration":2147483648`,
		"binary":   `"value":"/wA=","base64":true`,
		"integer":  `"value":"","metadata":[9007199254740993]`,
	} {
		want := "[\n" + `{"key":"k",` + fields + "}\n]\n"
		p.run(t, "hearsay", "kv", "import", p.file(t, title+".json", want))
		printed := p.run(t, "sh", "-c", `hearsay kv export "$0" --namespace "$0" 2>&1`, title)
		_, err := (&wrangler{p}).try(t, "bulk", "put", title+"/"+title+".json", "--local", "--namespace-id", "back-"+title)
		isIntact := err == nil
		if isIntact {
			p.run(t, "hearsay", "kv", "import", ".wrangler/state", "--namespace", "back-"+title)
			p.run(t, "hearsay", "kv", "export", "back-"+title, "--namespace", "back-"+title)
			isIntact = readFile(t, p.dir, "back-"+title, "back-"+title+".json") == want
		}
		// The warning about binary values names the versions that have that fault.
		if warns := strings.Contains(printed, "wrangler"); warns == isIntact && !(warns && title == "binary") {
			t.Errorf("wrangler loads %s unchanged: %t, but the export has printed %q", want, isIntact, printed)
		}
	}
}
