package clients

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// testMiniflare serves a Worker in Tokyo.
func testMiniflare(t *testing.T, modules, tokyoAPI string) {
	script := strings.ReplaceAll(`import { Miniflare } from "miniflare";
const kvNamespaces = { KV: { id: "notes", remoteProxyConnectionString: new URL("NODE/mf/notes") } };
console.log(String(await new Miniflare({ modules: true, scriptPath: "worker.mjs", port: 0, kvNamespaces }).ready));`, "NODE", tokyoAPI)
	code, err := os.ReadFile("worker.mjs")
	dir := t.TempDir()
	if err := errors.Join(err,
		os.Symlink(modules, filepath.Join(dir, "node_modules")),
		os.WriteFile(filepath.Join(dir, "worker.mjs"), code, 0o644),
		os.WriteFile(filepath.Join(dir, "tokyo.mjs"), []byte(script), 0o644),
	); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("node", "tokyo.mjs")
	cmd.Dir = dir
	lines, stdout := newPipe(t)
	cmd.Stdout = stdout
	start(t, cmd, stdout)
	w := worker(nextLine(t, cmd, lines))
	w.want(t, nil, "put", "miniflare", "grüße")
	w.want(t, "grüße", "get", "miniflare")
	w.want(t, nil, "get", "absent")
}
