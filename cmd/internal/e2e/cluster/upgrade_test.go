package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/gossip/wire"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/node/server/version"
	"hearsay/node/testsupport/testenv"
)

const nextVersion = "99.0.0"

// nextRelease turns this source into a later release, by inserting text after an anchor. That
// release adds a field to log batches and to memberlist's metadata, and sends a new kind of message
// with each batch of messages.
var nextRelease = []struct{ file, anchor, insert string }{
	{"gossip/wire/batch.go", `c.More(b.Kind != gossip.FreshBatch`, ` || true`}, // the fields before the new one are optional
	{"gossip/wire/batch.go", `c.More(len(b.Stubs) > 0`, ` || true`},
	{"gossip/wire/batch.go", `c.More(b.IsRumor`, ` || true`},
	{"gossip/wire/batch.go", `c.More(b.Unawaited`, ` || true`},
	{"gossip/wire/batch.go", `"unawaited", &b.Unawaited)`, `
		if zone := "a new field"; c.More(true) { c.label("zone", &zone) }`},
	{"gossip/wire/wire.go", `"log batch", c.logBatch) ||`, `
		tryKind(c, m, 200, "news", func(what string, n *News) { defer c.End(c.Begin(what)); c.label("text", &n.Text) }) ||`},
	{"gossip/wire/wire.go", `type Encoder struct{ c codec }`, `
		type News struct{ Text string }
		func (*News) GossipMessage() {}`},
	{"node/server/internal/transport/members.go", `type meta struct {`, `
		Zone string`},
	{"node/server/server.go", `"hearsay/gossip"`, `
		nextwire "hearsay/gossip/wire"`},
	{"node/server/server.go", `s.transport.Send(out)`, `
		s.transport.Send([]gossip.Envelope{{To: out[0].To, Message: &nextwire.News{Text: "a new message"}}})`},
}

// buildNextRelease builds nextRelease with 'go build -overlay', and returns the path of the binary.
func buildNextRelease(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	replace := map[string]string{}
	for _, change := range nextRelease {
		original := filepath.Join(root, change.file)
		from, changed := replace[original]
		if !changed {
			from = original
			replace[original] = filepath.Join(dir, strings.ReplaceAll(change.file, "/", "-"))
		}
		source, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		if n := bytes.Count(source, []byte(change.anchor)); n != 1 {
			t.Fatalf("%s contains %q %d times, want once: update nextRelease", change.file, change.anchor, n)
		}
		source = bytes.Replace(source, []byte(change.anchor), []byte(change.anchor+change.insert), 1)
		if err := os.WriteFile(replace[original], source, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	text, err := json.Marshal(map[string]any{"Replace": replace})
	overlay := filepath.Join(dir, "overlay.json")
	binary := filepath.Join(dir, "hearsay")
	if err := errors.Join(err, os.WriteFile(overlay, text, 0o644)); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay, "-buildvcs=false",
		"-ldflags", "-s -w -X hearsay/node/server/version.number="+nextVersion, "-o", binary, "hearsay/cmd/hearsay")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the next release: %v\n%s", err, out)
	}
	return binary
}

// novelties counts the frames with parts that this build does not know.
type novelties struct{ kinds, fields atomic.Int64 }

func (n *novelties) inspect(frame []byte) {
	m, err := wire.Decode(frame)
	if errors.Is(err, wire.ErrKind) {
		n.kinds.Add(1)
	}
	if err != nil {
		return
	}
	// Decoding drops an unknown field, so the message is shorter when this build encodes it again.
	const lengthPrefix = 4
	if known, err := wire.NewEncoder().Append(nil, m); err == nil && len(known)-lengthPrefix < len(frame) {
		n.fields.Add(1)
	}
}

// A rotation sends requests to the nodes that are in service, as a load balancer does.
type rotation struct {
	nodes   []*nodeProcess
	serving [3]sync.RWMutex // locked for writing while the node is out of service
	next    atomic.Int64
}

// do calls request with a client for the next node.
func (r *rotation) do(session *client.Session, request func(*client.Client) error) error {
	i := int(r.next.Add(1))
	for !r.serving[i%len(r.nodes)].TryRLock() {
		i++
	}
	i %= len(r.nodes)
	defer r.serving[i].RUnlock()
	return request(&client.Client{
		URL:         r.nodes[i].API,
		Timeout:     harness.Patience,
		Session:     session,
		Level:       client.Region,
		WriteWait:   client.MaxWait,
		RefuseStale: true,
		ReadWait:    client.MaxWait,
	})
}

// restart stops a node with SIGTERM, and starts binary on its data.
func (r *rotation) restart(t *testing.T, i int, binary string) {
	t.Helper()
	r.serving[i].Lock()
	defer r.serving[i].Unlock()
	proc := r.nodes[i]
	if err := proc.terminate(); err != nil {
		t.Fatalf("stop %s: %v: %s", proc.Name, err, proc.stderr)
	}
	proc.binary = binary
	proc.start(t)
}

// checkVersions returns an error unless every node shows the version that each node runs.
func (r *rotation) checkVersions(t *testing.T) error {
	running := map[string]string{}
	for _, proc := range r.nodes {
		running[proc.Name] = version.String()
		if proc.binary != "" {
			running[proc.Name] = nextVersion
		}
	}

	for _, asked := range r.nodes {
		var status diagnosis.Status
		mustJSON(t, &status, "cluster", "status", "--admin", asked.Admin)
		shown := map[string]string{}
		for _, n := range status.Nodes {
			shown[n.Name] = n.Version
		}
		if !maps.Equal(shown, running) {
			return fmt.Errorf("%s shows the versions %v, want %v", asked.Name, shown, running)
		}
	}
	return nil
}

// upgradeValue returns the value of a client's nth key. Some values are sent in chunks.
func upgradeValue(n int) []byte {
	const largeEvery, largeBytes = 50, 200_000
	value := fmt.Appendf(nil, "%08d", n)
	if n%largeEvery == largeEvery-1 {
		return bytes.Repeat(value, largeBytes/len(value))
	}
	return value
}

// TestRollingUpgrade upgrades two of three nodes under load, rolls them back, and then upgrades all
// three. No request may fail, and each write must be readable at the next node at once, whichever
// builds the two nodes run.
func TestRollingUpgrade(t *testing.T) {
	testenv.LongOnly(t, "builds another release, and restarts processes under load")
	next := buildNextRelease(t)
	nodes, _ := growRegion(t, startProxy(t), startProxy(t), startProxy(t))
	r := &rotation{nodes: nodes}
	var seen novelties // by the last node, while it runs this build
	nodes[2].proxy.setTap(seen.inspect)

	ctx, stop := context.WithTimeout(t.Context(), 5*harness.Patience)
	defer stop()
	check := func(c *client.Client, writer, n int) error {
		e, err := c.Get(ctx, "load", fmt.Sprint(writer, "-", n))
		if err == nil && !bytes.Equal(e.Value, upgradeValue(n)) {
			err = errors.New("wrong value")
		}
		return err
	}

	const clients = 3
	var written [clients]atomic.Int64
	var slowest [clients]time.Duration
	var done atomic.Bool
	var writers sync.WaitGroup
	defer writers.Wait()
	defer done.Store(true)
	for writer := range written {
		writers.Go(func() {
			var session *client.Session
			if writer == 0 {
				session = &client.Session{} // its bookmarks travel between the builds
			}
			tick := time.Tick(20 * time.Millisecond)
			for n := 0; !done.Load(); n++ {
				<-tick
				began := time.Now()
				err := r.do(session, func(c *client.Client) error {
					_, err := c.Put(ctx, "load", fmt.Sprint(writer, "-", n), upgradeValue(n))
					return err
				})
				slowest[writer] = max(slowest[writer], time.Since(began))
				if err == nil {
					err = r.do(session, func(c *client.Client) error { return check(c, writer, n) })
				}
				if err != nil {
					t.Errorf("key %d of client %d: %v", n, writer, err)
					stop()
					return
				}
				written[writer].Add(1)
			}
		})
	}

	// roll restarts nodes on another build, one at a time, and lets the clients work after each
	// restart.
	const thisBuild = ""
	roll := func(binary string, which ...int) {
		for _, i := range which {
			r.restart(t, i, binary)
			const writesAfterRestart = 50
			until := written[0].Load() + writesAfterRestart
			if err := harness.Await(ctx, func() error {
				if written[0].Load() < until {
					return errors.New("the clients make no progress")
				}
				return r.checkVersions(t)
			}); err != nil {
				for _, proc := range nodes {
					t.Log(hearsay(t, "cluster", "status", "--admin", proc.Admin).stdout)
				}
				t.Fatalf("after the restart of %s: %v", nodes[i].Name, err)
			}
		}
	}

	roll(next, 0, 1)
	roll(thisBuild, 1, 0)
	kinds, fields := seen.kinds.Load(), seen.fields.Load()
	if kinds == 0 || fields == 0 {
		t.Errorf("this build received %d messages of the new kind and %d with the new field, want some of each", kinds, fields)
	}
	roll(next, 0, 1, 2)

	done.Store(true)
	writers.Wait()
	total := 0
	for writer := range written {
		for n := range int(written[writer].Load()) {
			total++
			for _, proc := range nodes {
				c := &client.Client{URL: proc.API, RefuseStale: true, ReadWait: client.MaxWait}
				if err := check(c, writer, n); err != nil {
					t.Fatalf("key %d of client %d at %s: %v", n, writer, proc.Name, err)
				}
			}
		}
	}
	t.Logf("%d writes during 7 restarts, of which the slowest took %v; this build skipped %d new messages and %d new fields",
		total, slices.Max(slowest[:]).Round(time.Millisecond), kinds, fields)
}
