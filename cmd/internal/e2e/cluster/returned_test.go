package cluster

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/nodetest"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// A wrongClock is a cluster in which eu-west has taken writes while it was cut off and its clock
// was an hour ahead. us-east has then changed some of the same keys.
type wrongClock struct {
	*nodetest.Cluster
	dir       string
	wroteAt   time.Time // when eu-west wrote the keys that expire
	expiresAt time.Time // of the key with an absolute expiration time
}

var largeText = strings.Repeat("x", 3*store.MaxInline)

// afterReturn has the values that the namespace "notes" must end up with.
var afterReturn = map[string]string{
	"created": "ahead", "changed": "ahead", "large": largeText, "ttl": "ahead", "absolute": "ahead", "overwritten": "later",
}

func writeUnderWrongClock(t *testing.T, c *nodetest.Cluster, dir string) wrongClock {
	t.Helper()
	write := func(region, namespace, key, value string, opts ...client.WriteOption) {
		t.Helper()
		at := c.Client(region)
		at.Level = client.Local
		var err error
		accepted := harness.AwaitTrue(func() bool { // a node rejects writes for a moment after a step
			if value == "" {
				_, err = at.Delete(t.Context(), namespace, key)
			} else {
				_, err = at.Put(t.Context(), namespace, key, []byte(value), opts...)
			}
			return err == nil
		})
		if !accepted {
			t.Fatal(err)
		}
	}
	for _, key := range []string{"changed", "overwritten", "deleted", "deleted ahead"} {
		write("us-east", "notes", key, "first")
	}
	if err := c.Settle(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.Isolate("eu-west")
	if !harness.AwaitTrue(func() bool { return c.Ready() != nil }) {
		t.Fatal("the nodes stay connected")
	}
	w := wrongClock{Cluster: c, dir: dir, wroteAt: time.Now(), expiresAt: time.Now().Add(2 * time.Hour)}
	write("eu-west", "notes", "ttl", "ahead", client.TTL(10*time.Minute)) // a node refuses this after the step
	step := fault.Fault{Spec: fault.ClockStep{By: time.Hour}, On: []string{"eu-west"}, For: time.Hour}
	if err := c.Inject(step); err != nil {
		t.Fatal(err)
	}

	for _, key := range []string{"created", "changed", "overwritten", "deleted", "created and deleted"} {
		write("eu-west", "notes", key, "ahead")
	}
	write("eu-west", "notes", "deleted ahead", "")
	write("eu-west", "notes", "large", largeText)
	write("eu-west", "new", "k", "ahead")
	write("eu-west", "notes", "absolute", "ahead", client.ExpireAt(w.expiresAt))

	write("us-east", "notes", "overwritten", "later")
	write("us-east", "notes", "deleted", "")
	write("us-east", "notes", "created and deleted", "")
	return w
}

func (w wrongClock) backups(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(w.dir, "*", pattern))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// awaitRejoin waits until no node of eu-west is one of old.
func (w wrongClock) awaitRejoin(t *testing.T, old []store.NodeID) {
	t.Helper()
	isOld := func(id store.NodeID) bool { return slices.Contains(old, id) }
	if !harness.AwaitTrue(func() bool { return !slices.ContainsFunc(idsOfEurope(w.Cluster), isOld) && w.Ready() == nil }) {
		t.Fatalf("eu-west has not rejoined: %v", w.Ready())
	}
}

func idsOfEurope(c *nodetest.Cluster) (ids []store.NodeID) {
	for _, n := range c.NodesOf("eu-west") {
		ids = append(ids, n.Identity().Node)
	}
	return ids
}

func (w wrongClock) wantWritesBack(t *testing.T) {
	t.Helper()
	if err := w.Settle(t.Context()); err != nil {
		t.Fatal(err)
	}
	at := w.Client("us-east")
	keys, _, err := at.List(t.Context(), "notes", "", "")
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]string{}
	expires := map[string]time.Time{}
	for _, key := range keys {
		e, err := at.Get(t.Context(), "notes", key.Name)
		if err != nil {
			t.Fatal(err)
		}
		values[key.Name] = string(e.Value)
		expires[key.Name] = time.Unix(key.Expiration, 0)
	}
	if !maps.Equal(values, afterReturn) {
		t.Errorf("the values are %.20q, want %.20q", values, afterReturn)
	}
	if e, err := at.Get(t.Context(), "new", "k"); string(e.Value) != "ahead" {
		t.Errorf("the key of the new namespace is %q, %v", e.Value, err)
	}
	if ttl := expires["ttl"].Sub(w.wroteAt); (ttl - 10*time.Minute).Abs() > 3*time.Second {
		t.Errorf("the value with a TTL of ten minutes lives for %v", ttl)
	}
	if got, want := expires["absolute"].Unix(), w.expiresAt.Unix(); got != want {
		t.Errorf("the absolute expiration time is %d, want %d", got, want)
	}
}

// Nothing is merged implicitly after an operator has removed a node. Three members are needed for
// a majority without eu-west.
func TestFileOfAForgottenNodeRevivesNothing(t *testing.T) {
	testenv.LongOnly(t, "waits for a removal")
	t.Parallel()
	cfg := nodetest.DefaultConfig(nodetest.Regions(3))
	cfg.Dir = t.TempDir()
	c := harness.Start(t, cfg)
	old := idsOfEurope(c)
	w := writeUnderWrongClock(t, c, cfg.Dir)
	must(t, "cluster", "forget", "eu-west-1", "--force", "--admin", c.URL())
	c.Heal()

	w.awaitRejoin(t, old)
	files := w.backups(t, "removed-*.backup")
	if len(files) != 1 {
		t.Fatalf("the node has left %q, want one file", files)
	}
	if e, err := c.Client("us-east").Get(t.Context(), "notes", "created"); !errors.Is(err, client.ErrNotFound) {
		t.Errorf("before the restore, Get = %q, %v", e.Value, err)
	}
	must(t, "cluster", "restore", files[0], "--admin", c.URL())
	w.wantWritesBack(t)

	must(t, "cluster", "restore", files[0], "--admin", c.URL())
	conflicts := must(t, "cluster", "conflicts", "--admin", c.URL())
	wantText(t, conflicts, `"overwritten": "ahead", written by eu-west-1 before its removal, was not restored over "later", written by us-east-1`)
	if n := strings.Count(conflicts, `notes "`); n != 3 {
		t.Errorf("after two restores the conflicts are\n%s\nwant one for each of the 3 keys that us-east has changed", conflicts)
	}
}
