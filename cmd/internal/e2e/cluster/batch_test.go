package cluster

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/nodetest"
)

// Under batched propagation, a request that needs the writes of another region does not wait for
// the next batch.
func TestBatchedCluster(t *testing.T) {
	t.Parallel()
	const lessThanABatch = 7 * time.Second // batches leave every 15 s
	cfg := nodetest.DefaultConfig(nodetest.Regions(3))
	cfg.Node.Node.Propagation = node.Batched
	c := harness.Start(t, cfg)
	ctx := t.Context()
	us, eu := c.Client("us-east"), c.Client("eu-west")
	us.Level = client.All
	if _, err := us.Put(ctx, "notes", "first", nil); err != nil {
		t.Fatal(err)
	}
	us.Level = client.Local

	// A new cluster exchanges its writes in every round for some seconds, before it begins to batch
	// them.
	written := 0
	put := func() (key string) {
		written++
		key = fmt.Sprint("k", written)
		if _, err := us.Put(ctx, "notes", key, nil); err != nil {
			t.Fatal(err)
		}
		return key
	}
	if !harness.AwaitTrue(func() bool {
		key := put()
		<-time.After(2 * time.Second) // ample time for a write that is not batched
		_, err := eu.Get(ctx, "notes", key)
		return errors.Is(err, client.ErrNotFound)
	}) {
		t.Fatal("no write waits for a batch")
	}

	// A read with a bookmark fetches the writes that it needs.
	us.Session = new(client.Session)
	eu.Session = us.Session
	eu.ReadWait = lessThanABatch
	for range 2 { // at most one of them can succeed because a regular batch happens to leave
		if _, err := eu.Get(ctx, "notes", put()); err != nil {
			t.Errorf("a read with a bookmark: %v", err)
		}
	}

	// Neither the status nor a backup takes the wait for a batch for a problem.
	rejectText(t, awaitStatusText(t, c.URL(), "in batches every 15 s"), "may be missing")
	file := filepath.Join(t.TempDir(), "backup")
	rejectText(t, must(t, "cluster", "backup", file, "--admin", c.Admin("eu-west").URL), "warning")

	// A restore also undoes a write that is still waiting for its batch.
	key := put()
	out := must(t, "cluster", "restore", file, "--namespace", "notes", "--yes",
		"--wait", lessThanABatch.String(), "--admin", c.Admin("eu-west").URL)
	rejectText(t, out, "warning", "0 deleted")
	if _, err := eu.Get(ctx, "notes", key); !errors.Is(err, client.ErrNotFound) {
		t.Errorf("a write from another region has escaped the undo: %v", err)
	}
}
