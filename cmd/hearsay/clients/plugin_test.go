package clients

import (
	"strings"
	"testing"
)

// usePlugin configures the project as the plugin's README says, with a namespace for this test.
func (p *project) usePlugin(t *testing.T) {
	t.Helper()
	_, binding, _ := strings.Cut(readFile(t, pluginDir, "README.md"), "```jsonc\n")
	binding, _, _ = strings.Cut(binding, "```")
	p.file(t, "wrangler.jsonc", `{"name": "test", "main": "worker.mjs", "compatibility_date": "2026-04-20",
		"kv_namespaces": [{"binding": "LOCAL", "id": "local"}],`+strings.Replace(binding, "notes", t.Name(), 1)+"}")
}

// wantStored rules out that the tool has used its own KV.
func (p *project) wantStored(t *testing.T) {
	t.Helper()
	if got := p.run(t, "hearsay", "kv", "key", "get", "text", "--namespace", t.Name()); got != "grüße" {
		t.Errorf("hearsay has %q, want the value that the Worker wrote", got)
	}
}

func testServed(t *testing.T, p *project, args ...string) {
	p.usePlugin(t)
	w := p.serve(t, args...)
	testWorkers(t, w, w)
	p.wantStored(t)
}

func testWranglerDev(t *testing.T, p *project) {
	testServed(t, p, "wrangler", "dev", "--ip", "127.0.0.1", "--port", "0", "--inspector-port", "0")
}

func testPlatformProxy(t *testing.T, p *project) { testServed(t, p, "node", "proxy.mjs") }

func testMiniflare(t *testing.T, p *project) {
	testServed(t, p, "node", "miniflare.mjs", "worker.mjs", toJSON(t, object{"KV": object{"namespace": t.Name()}}))
	_, err := p.try(t, "node", "miniflare.mjs", "worker.mjs", `{"KV": {"api": "tokyo"}}`)
	if err == nil || !strings.Contains(err.Error(), `the api of KV is "tokyo", want an address`) {
		t.Errorf("with a wrong address: %v, want an error that names it", err)
	}
}

// testRemoteBinding does without the plugin.
func testRemoteBinding(t *testing.T, p *project) {
	testServed(t, p, "node", "miniflare.mjs", "worker.mjs", "{}", t.Name())
}

func (v versions) testVitest(t *testing.T, p *project) {
	p.usePlugin(t)
	p.run(t, "WORKERS_PLUGIN="+v.vitestPlugin, "vitest", "run", "--configLoader=native", "--testTimeout=0")
	p.wantStored(t)
}

func testWranglerTypes(t *testing.T, p *project) {
	p.usePlugin(t)
	p.run(t, "wrangler", "types", "--include-runtime=false")
	types := readFile(t, p.dir, "worker-configuration.d.ts")
	if !strings.Contains(types, "LOCAL: KVNamespace") || !strings.Contains(types, "KV: any") {
		t.Errorf("want LOCAL as KVNamespace, and KV as any like the plugin's README says:\n%s", types)
	}
}
