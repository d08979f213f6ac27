package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
)

// A real process takes its settings from the environment, becomes ready, and stops cleanly.
func TestNodeProcess(t *testing.T) {
	cmd := process(t.Context(), t, "node", "-o", "json")
	adminPort := harness.ReservedAddr(t)
	cmd.Env = append(cmd.Env,
		"HEARSAY_CLUSTER=c", "HEARSAY_REGION=eu-west", "HEARSAY_NAME=one", "HEARSAY_DATA="+t.TempDir(),
		"HEARSAY_LISTEN_API=127.0.0.1:0", "HEARSAY_LISTEN_PEER=127.0.0.1:0", "HEARSAY_LISTEN_ADMIN="+adminPort,
		"HEARSAY_LOG_FORMAT=json", "HEARSAY_CACHE_SIZE=77",
	)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	must(t, "cluster", "init", "--admin", adminPort, "--wait", harness.Patience.String())
	line, err := bufio.NewReader(stdout).ReadBytes('\n')
	if err != nil {
		t.Fatalf("no line that says ready: %v: %s", err, stderr.String())
	}
	var ready nodeReady
	if err := json.Unmarshal(line, &ready); err != nil {
		t.Fatal(err)
	}
	if ready.Name != "one" || ready.Region != "eu-west" {
		t.Errorf("ready = %+v, want one in eu-west", ready)
	}
	if status, body := harness.Get(t, ready.Monitor+"/readyz"); status != http.StatusOK {
		t.Errorf("GET /readyz = %d %s, want 200 once the line is out", status, body)
	}
	must(t, "kv", "namespace", "create", "notes", "--api", ready.API)

	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("after SIGTERM: %v, want exit code 0: %s", err, stderr.String())
	}
	for _, line := range strings.Split(strings.TrimSpace(stderr.String()), "\n") {
		if !json.Valid([]byte(line)) {
			t.Errorf("log line %q is not JSON", line)
		}
	}
	if want := `"cache_mib":77`; !strings.Contains(stderr.String(), want) {
		t.Errorf("the log lacks %s: %s", want, stderr.String())
	}
	if want := "cluster init --admin " + adminPort; !strings.Contains(stderr.String(), want) {
		t.Errorf("the log of a node on an empty directory lacks %q: %s", want, stderr.String())
	}
}
