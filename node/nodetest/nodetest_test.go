package nodetest

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/kv/profile"
)

func TestSettleNamesTheNodeThatIsBehind(t *testing.T) {
	c := NewCluster(t)
	c.Isolate("eu-west")
	if _, err := c.Client("us-east").Put(t.Context(), "notes", "k", nil); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := c.Settle(ctx); err == nil || !strings.Contains(err.Error(), "eu-west-1 lacks writes of us-east-1") {
		t.Errorf("Settle in a partition: %v, want an error that names both nodes", err)
	}
}

func TestSettleExpiresCachedReads(t *testing.T) {
	c := NewCluster(t, Profile(profile.WorkersKV))
	ctx := t.Context()
	us, eu := c.Client("us-east"), c.Client("eu-west")
	if _, err := eu.Get(ctx, "notes", "k"); !errors.Is(err, client.ErrNotFound) {
		t.Fatalf("first Get: %v, want ErrNotFound", err)
	}
	us.Level = client.All
	if _, err := us.Put(ctx, "notes", "k", []byte("v")); err != nil {
		t.Fatal(err)
	}
	if e, err := eu.Get(ctx, "notes", "k"); !errors.Is(err, client.ErrNotFound) || !e.Hidden {
		t.Errorf("Get before Settle = %+v, %v; want the cached ErrNotFound", e, err)
	}
	if err := c.Settle(ctx); err != nil {
		t.Fatal(err)
	}
	if e, err := eu.Get(ctx, "notes", "k"); string(e.Value) != "v" {
		t.Errorf("Get after Settle = %q, %v; want v", e.Value, err)
	}
}

func TestSettleWaitsForACrashedNode(t *testing.T) {
	c := NewCluster(t)
	ctx := t.Context()
	crashed := c.Nodes()[1]
	if err := c.Inject(fault.Fault{Spec: fault.ProcCrash{}, On: []string{"eu-west"}, For: time.Hour}); err != nil {
		t.Fatal(err)
	}
	for tick := time.Tick(pollInterval); crashed.Alive() == nil; {
		<-tick
	}
	if _, err := c.Client("us-east").Put(ctx, "notes", "k", []byte("v")); err != nil {
		t.Fatal(err)
	}
	c.Heal()
	if err := c.Settle(ctx); err != nil {
		t.Fatal(err)
	}
	if e, err := c.Client("eu-west").Get(ctx, "notes", "k"); string(e.Value) != "v" {
		t.Errorf("Get at the restarted node = %q, %v; want v", e.Value, err)
	}
}

func TestSettleWaitsForANodeThatIsStillCrashing(t *testing.T) {
	c := NewCluster(t, Regions(2))
	ctx := t.Context()
	crashing := c.NodesOf("eu-west")[0]
	if err := c.Inject(fault.Fault{Spec: fault.ProcCrash{}, On: []string{"eu-west"}, For: time.Hour}); err != nil {
		t.Fatal(err)
	}
	c.Heal()
	if err := c.Settle(ctx); err != nil {
		t.Fatal(err)
	}
	if c.NodesOf("eu-west")[0] == crashing {
		t.Error("Settle returned before the node had restarted")
	}
}

func TestStartNamesADirectoryWithoutSpace(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Dir = t.TempDir()
	cfg.Node.DiskReserve = 1 << 60
	if _, err := Start(t.Context(), cfg); !errors.Is(err, node.ErrDiskFull) || !strings.Contains(err.Error(), cfg.Dir) {
		t.Errorf("Start = %v, want ErrDiskFull with the directory", err)
	}
}

// The client of the backup reads none of it until the node is back.
func TestCrashDuringABackupEndsOnlyItsNode(t *testing.T) {
	c := NewCluster(t)
	ctx := t.Context()
	us := c.Client("us-east")
	value := make([]byte, node.MaxValue) // more than the sockets hold
	if _, err := us.Put(ctx, "notes", "k", value); err != nil {
		t.Fatal(err)
	}
	backup, err := c.Admin("us-east").Backup(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer backup.Close()

	if err := c.Inject(fault.Fault{Spec: fault.ProcCrash{}, On: []string{"us-east"}, For: time.Hour}); err != nil {
		t.Fatal(err)
	}
	c.Heal()
	if err := c.Settle(c.ctx); err != nil { // c.ctx ends if the cluster fails
		t.Fatal(err)
	}
	if e, err := c.Client("us-east").Get(ctx, "notes", "k"); len(e.Value) != len(value) {
		t.Errorf("Get at the restarted node = %d bytes, %v; want %d", len(e.Value), err, len(value))
	}
	if _, err := io.Copy(io.Discard, backup); err == nil {
		t.Error("the backup ends without an error, although it is incomplete")
	}
}
