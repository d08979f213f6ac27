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

// Batches leave every 15 s, and no request waits that long.
func TestBatchedCluster(t *testing.T) {
	t.Parallel()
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

	// A new cluster exchanges its writes in every round for some seconds, before it begins to batch them.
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
		<-time.After(2 * time.Second)
		_, err := eu.Get(ctx, "notes", key)
		return errors.Is(err, client.ErrNotFound)
	}) {
		t.Fatal("no write waits for a batch")
	}

	us.Session = new(client.Session)
	eu.Session = us.Session
	eu.ReadWait = 7 * time.Second
	for range 2 { // at most one of them can succeed because a regular batch happens to leave
		if _, err := eu.Get(ctx, "notes", put()); err != nil {
			t.Errorf("a read with a bookmark: %v", err)
		}
	}
	rejectText(t, awaitStatusText(t, c.URL(), "in batches every 15 s"), "may be missing")
	file := filepath.Join(t.TempDir(), "backup")
	rejectText(t, must(t, "cluster", "backup", file, "--admin", c.Admin("eu-west").URL), "warning")

	key := put()
	undo := []string{"cluster", "restore", file, "--namespace", "notes", "--yes", "--wait", "7s", "--admin", c.Admin("eu-west").URL}
	rejectText(t, must(t, undo...), "warning", "0 deleted")
	if _, err := eu.Get(ctx, "notes", key); !errors.Is(err, client.ErrNotFound) {
		t.Errorf("a write from another region has escaped the undo: %v", err)
	}
}
