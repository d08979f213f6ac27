package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

var cutFor = flag.Duration("cut", 10*time.Second, "duration of the cut in TestCut")

const (
	cutWrites   = 10_000
	cutWriters  = 40  // several at each node, so that they share its commits
	sharedKeys  = 20  // the number of keys that every writer uses
	deletedPart = 4   // one write of TestCut in this many is a deletion
	maxPadding  = 500 // bytes that TestCut adds to a value
	sharedPart  = 20  // one write in this many goes to a shared key

	// The writers of TestCut begin this long before the partition, and continue this long after it.
	beforeCut, afterCut = 2 * time.Second, time.Second
)

// ackedWrites has the greatest acknowledged write of each key.
type ackedWrites struct {
	mu   sync.Mutex
	last map[store.Key]acknowledged
	n    int
}

type acknowledged struct {
	version store.Version
	value   string
	deleted bool
}

func (w *ackedWrites) note(key store.Key, a acknowledged) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.n++
	if old, ok := w.last[key]; !ok || a.version.Compare(old.version) > 0 {
		w.last[key] = a
	}
}

// compare returns an error if srv's live entries are not the acknowledged ones.
func (w *ackedWrites) compare(srv *server.Server, ns string) error {
	v := srv.View()
	defer v.Close()
	live := make(map[store.Key]*store.Entry)
	end := store.Key{Namespace: ns, Name: "\xff"}
	for start := (store.Key{Namespace: ns}); ; {
		const pageSize = 1000
		page, next, err := node.Scan(v.Now, v.ReadView, start, end, pageSize)
		if err != nil {
			return err
		}
		for _, e := range page {
			live[e.Key] = e
		}
		start = next
		if start == (store.Key{}) {
			break
		}
	}

	var wanted, wrong int
	for key, want := range w.last {
		e, ok := live[key]
		if !want.deleted {
			wanted++
		}
		got := acknowledged{deleted: true}
		if ok {
			got = acknowledged{version: e.Version, value: string(e.Value)}
		}
		bothDeleted := got.deleted && want.deleted // a scan does not show the version of a deletion
		if got != want && !bothDeleted {
			wrong++
		}
	}
	if wrong > 0 || len(live) != wanted {
		return fmt.Errorf("%s: %d of %d keys are not as last acknowledged, %d live, want %d",
			srv.Identity().Name, wrong, len(w.last), len(live), wanted)
	}
	return nil
}

// TestCut writes and deletes at every node while one region is isolated. After the partition heals,
// every node must have exactly the greatest acknowledged writes.
func TestCut(t *testing.T) {
	testenv.LongOnly(t, "makes 10,000 writes on ten nodes")
	c := startDev(t, 5, 2)
	nodes := c.Nodes()
	ns, err := nodetest.EnsureNamespace(t.Context(), nodes[0], "load")
	if err != nil {
		t.Fatal(err)
	}

	acked := &ackedWrites{last: make(map[store.Key]acknowledged)}
	const writesEach = cutWrites / cutWriters
	pace := (beforeCut + *cutFor + afterCut) / writesEach
	start := time.Now()
	var writers sync.WaitGroup
	for i := range cutWriters {
		srv := nodes[i%len(nodes)]
		writers.Go(func() {
			r := rand.New(rand.NewPCG(uint64(i), 0))
			tick := time.NewTicker(pace)
			defer tick.Stop()
			for n := range writesEach {
				<-tick.C
				key := fmt.Sprintf("own-%d-%d", i, r.IntN(writesEach/2))
				if r.IntN(sharedPart) == 0 {
					key = fmt.Sprintf("shared-%d", r.IntN(sharedKeys))
				}
				w := node.Write{Key: store.Key{Namespace: ns.ID, Name: key}, Delete: r.IntN(deletedPart) == 0}
				if !w.Delete {
					w.Value = fmt.Appendf(nil, "%d-%d %0*d", i, n, r.IntN(maxPadding), 0)
				}
				replies, err := srv.Write(t.Context(), []node.Write{w})
				if errors.Is(err, node.ErrOverloaded) || errors.Is(err, node.ErrNotReady) {
					continue // nothing changed
				}
				if err != nil {
					t.Errorf("write at %s: %v", srv.Identity().Name, err)
					return
				}
				acked.note(w.Key, acknowledged{version: replies[0].Version, value: string(w.Value), deleted: w.Delete})
			}
		})
	}

	isolated := c.Regions()[3]
	<-time.After(beforeCut)
	harness.Isolate(c.Cluster, isolated)
	<-time.After(*cutFor)
	missing := c.missing(isolated)
	healed := time.Now()
	c.Network().SetFaults(nil)
	caughtUp := c.awaitVector(t, c.vector())
	writers.Wait()
	written := time.Now()
	if t.Failed() {
		return
	}
	if missing == 0 {
		t.Errorf("%s lacked no write after a partition of %v, so the partition had no effect", isolated, *cutFor)
	}

	ctx, stop := context.WithTimeout(t.Context(), harness.Patience)
	defer stop()
	err = harness.Await(ctx, func() error {
		for _, r := range c.Regions() { // a cheap check before a full scan
			if n := c.missing(r); n > 0 {
				return fmt.Errorf("%s lacks %d writes", r, n)
			}
		}
		for _, srv := range nodes {
			if err := acked.compare(srv, ns.ID); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatalf("the replicas still differ %v after the healing: %v", time.Since(healed).Round(time.Millisecond), err)
	}
	t.Logf("%d acknowledged writes to %d keys at %d nodes in %v; %s cut off for %v, then %d writes behind",
		acked.n, len(acked.last), len(nodes), written.Sub(start).Round(time.Millisecond), isolated, *cutFor, missing)
	t.Logf("what was written before the healing is everywhere %v after it; all equal %v after the last write",
		caughtUp.Sub(healed).Round(time.Millisecond), time.Since(written).Round(time.Millisecond))
}
