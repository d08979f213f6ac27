package cluster

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
)

// Two nodes start on the same data, one of them on a copy. The later one exits and says what to do.
func TestCopiedDataDirectory(t *testing.T) {
	t.Parallel()
	nodes, values := growRegion(t)
	original := nodes[2]
	killAll(t, original)
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(original.dataDir)); err != nil {
		t.Fatal(err)
	}
	original.start(t)

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	args := []string{"node", "--cluster", original.cluster, "--region", original.region, "--name", "copy", "--data", copied,
		"--api", "127.0.0.1:0", "--peer", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--join", original.join, "--log-level", "error"}
	duplicate := process(ctx, t, args...)
	var output bytes.Buffer
	duplicate.Stderr = &output
	err := duplicate.Run()
	var exit *exec.ExitError
	if !errors.As(err, &exit) || ctx.Err() != nil {
		t.Fatalf("the node on the copy ended with %v (timeout: %v), want it to fail by itself: %s", err, ctx.Err(), &output)
	}
	wantText(t, output.String(), "copy", "empty directory")

	must(t, "kv", "key", "put", "k", "v", "-n", "load", "--api", original.API)
	// A read with a bound on its staleness succeeds only if the original still closes its
	// timestamps.
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, nodes[0].API+values+"k", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Hearsay-Max-Staleness", "2")
	req.Header.Set("Hearsay-Wait", "30")
	must(t, "kv", "key", "get", "k", "-n", "load", "--api", nodes[0].API, "--wait", harness.Patience.String())
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("a read with a staleness of 2 s at another node = %s, want the original still a member", resp.Status)
	}
}
