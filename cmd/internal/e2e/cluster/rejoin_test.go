package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/store"
)

// awaitRejoin waits until the node at an admin port is ready with a new id.
func awaitRejoin(t *testing.T, port string, former store.NodeID) store.NodeID {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), harness.Patience)
	defer stop()
	var s client.Status
	err := harness.Await(ctx, func() error {
		var err error
		switch s, err = client.NewAdmin(port).Status(ctx); {
		case err != nil:
			return err
		case s.ID == former:
			return errors.New("it still has the former id")
		case s.NotReady != "":
			return errors.New(s.NotReady)
		}
		return nil
	})
	if err != nil {
		t.Fatalf("the node at %s did not return as a new member: %v", port, err)
	}
	return s.ID
}

// archivesIn returns what removals have left in a data directory: the names of the archived
// replicas, and the paths of the backups with writes that the cluster has discarded.
func archivesIn(t *testing.T, dir string) (archives, backups []string) {
	t.Helper()
	all, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range all {
		switch {
		case strings.HasPrefix(f.Name(), "set-aside"):
			archives = append(archives, f.Name())
		case strings.HasSuffix(f.Name(), ".backup"):
			backups = append(backups, filepath.Join(dir, f.Name()))
		}
	}
	return archives, backups
}

// A running process that the cluster removes joins again by itself. A drained one joins again after
// a restart.
func TestRemovedProcessReturns(t *testing.T) {
	t.Parallel()
	nodes, _ := growRegion(t)
	proc := nodes[0] // it was started without --join
	other := nodes[1]
	dir := proc.dataDir
	must(t, "cluster", "forget", proc.Name, "--force", "--admin", other.Admin)
	second := awaitRejoin(t, proc.Admin, store.NodeID(proc.ID))
	proc.awaitGet(t, "first")
	if archives, backups := archivesIn(t, dir); len(archives) != 1 || len(backups) != 0 {
		t.Errorf("after the removal %s has %q and %q, want one archive, and no backup of writes that others have too",
			dir, archives, backups)
	}

	must(t, "cluster", "drain", proc.Name, "--admin", proc.Admin)
	if err := proc.cmd.Wait(); err != nil {
		t.Errorf("the drained process ended with %v", err)
	}
	proc.start(t)
	awaitRejoin(t, proc.Admin, second)
	proc.awaitGet(t, "first")
	awaitMembers(t, other.Admin, len(nodes))
}

// Twice, a node is isolated, accepts a write, and is removed. Each time a backup file restores the
// write.
func TestRemovedNodeKeepsItsWrites(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	c := startDevOn(t, data, 3, 1)
	page := c.URL()
	isolated := c.Nodes()[1]
	name := isolated.Identity().Name
	api := "http://" + isolated.APIAddr()
	dir := filepath.Join(data, name)
	must(t, "kv", "namespace", "create", "notes", "--api", page)
	must(t, "kv", "key", "put", "shared", "old", "-n", "notes", "--api", page)
	id := isolated.Identity().Node
	var kept []string
	for i := range 2 {
		must(t, "kv", "key", "get", "shared", "-n", "notes", "--api", api, "--wait", harness.Patience.String())
		harness.Isolate(c.Cluster, isolated.Identity().Region)
		key := fmt.Sprint("mine-", i)
		must(t, "kv", "key", "put", key, "v", "-n", "notes", "--api", api)
		must(t, "cluster", "forget", name, "--force", "--admin", page)
		c.Network().SetFaults(nil)
		id = awaitRejoin(t, page+client.NodesPath+name, id)

		archives, backups := archivesIn(t, dir)
		if len(archives) != 1 || len(backups) != i+1 {
			t.Fatalf("after removal %d %s has %q and %q, want one archive and every backup", i+1, dir, archives, backups)
		}
		file := slices.DeleteFunc(backups, func(f string) bool { return slices.Contains(kept, f) })[0]
		kept = append(kept, file)
		if out := must(t, "cluster", "status", "--admin", page); !strings.Contains(out, "cluster restore "+file+" --dry-run") {
			t.Errorf("status = %q, want it to name %s", out, file)
		}
		_, metrics := harness.Get(t, page+client.NodesPath+name+"/metrics")
		if !strings.Contains(metrics, fmt.Sprintf("hearsay_removed_node_backups %d\n", i+1)) {
			t.Errorf("the metrics do not count %d backups", i+1)
		}

		var r client.RestoreResponse
		mustJSON(t, &r, "cluster", "restore", file, "--dry-run", "--admin", page)
		if r.Written != 1 || r.Replaced.Count != 0 {
			t.Errorf("a dry run would write %d keys and replace %d, want 1 and 0", r.Written, r.Replaced.Count)
		}
		if r.Foreign {
			t.Error("a dry run takes the backup for one of another cluster")
		}
		if out := hearsay(t, "kv", "key", "get", key, "-n", "notes", "--api", page); out.code == exitOK {
			t.Errorf("%s = %q after a dry run, want none", key, out.stdout)
		}
		must(t, "cluster", "restore", file, "--admin", page)
		if got := must(t, "kv", "key", "get", key, "-n", "notes", "--api", page); got != "v" {
			t.Errorf("%s = %q after the restore, want v", key, got)
		}
	}
}

// One node was drained, and another one removed while it was off. After a restart, both are new
// members.
func TestRemovedNodesReturnWithTheCluster(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	c := startDevOn(t, data, 4, 1)
	drained := c.Nodes()[1].Identity()
	forgotten := c.Nodes()[3].Identity()
	must(t, "cluster", "drain", drained.Name, "--admin", c.URL())
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}

	c = startDevOn(t, data, 3, 1)
	if now := c.Nodes()[1].Identity(); now.Node == drained.Node || now.Name != drained.Name {
		t.Errorf("after the drain of %+v and a restart there is %+v, want a new node of that name", drained, now)
	}
	must(t, "cluster", "forget", forgotten.Name, "--force", "--admin", c.URL())
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}

	c = startDevOn(t, data, 4, 1)
	awaitRejoin(t, c.URL()+client.NodesPath+forgotten.Name, forgotten.Node)
	awaitMembers(t, c.URL(), 4)
}
