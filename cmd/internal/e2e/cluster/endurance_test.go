package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/server/api"
	"hearsay/store"
)

var (
	cutFor = flag.Duration("cut", 10*time.Second, "duration of the cut in TestCut")
	kills  = flag.Int("kills", 20, "number of kills in TestKill")
)

const (
	cutWrites  = 10_000
	cutWriters = 40 // several at each node, so that they share its commits
	sharedKeys = 20 // the number of keys that every writer uses
	sharedPart = 20 // one write in this many goes to a shared key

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

// differs returns an error if srv's live entries are not the acknowledged ones.
func (w *ackedWrites) differs(srv *server.Server, ns string) error {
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
		if ok == want.deleted || (ok && (string(e.Value) != want.value || e.Version != want.version)) {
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
	if testing.Short() {
		t.Skip("makes 10,000 writes on ten nodes")
	}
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
				w := node.Write{Key: store.Key{Namespace: ns.ID, Name: key}, Delete: r.IntN(4) == 0}
				if !w.Delete {
					w.Value = fmt.Appendf(nil, "%d-%d %0*d", i, n, r.IntN(500), 0)
				}
				replies, err := srv.Write(t.Context(), []node.Write{w})
				if errors.Is(err, api.ErrOverloaded) || errors.Is(err, node.ErrNotReady) {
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
			if err := acked.differs(srv, ns.ID); err != nil {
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

// A heldValue is a value with its version, as they appear in a response.
type heldValue struct{ version, value string }

// ackedVersions has the greatest acknowledged version of each key. Versions sort as text.
type ackedVersions struct {
	mu   sync.Mutex
	last map[string]heldValue
	n    atomic.Int64
	more chan struct{} // has a token after new acknowledged writes
}

// write puts keys at proc until ctx ends, also while the node is down.
func (w *ackedVersions) write(ctx context.Context, proc *nodeProcess, writer int, values string) {
	r := rand.New(rand.NewPCG(uint64(writer), 0))
	pause := time.NewTicker(2 * time.Millisecond)
	defer pause.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-pause.C:
		}
		const ownKeys = 400
		key := fmt.Sprintf("own-%d-%d", writer, n%ownKeys)
		if r.IntN(sharedPart) == 0 {
			key = fmt.Sprintf("shared-%d", r.IntN(sharedKeys))
		}
		value := strconv.Itoa(writer) + "-" + strconv.Itoa(n)
		req, err := http.NewRequest(http.MethodPut, proc.ready.API+values+key, strings.NewReader(value))
		if err != nil {
			panic(err)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			continue
		}
		_, err = io.Copy(io.Discard, resp.Body)
		resp.Body.Close()
		if err != nil || resp.StatusCode != http.StatusOK {
			continue
		}
		w.note(key, heldValue{version: resp.Header.Get("Hearsay-Version"), value: value})
	}
}

func (w *ackedVersions) note(key string, held heldValue) {
	w.mu.Lock()
	if held.version > w.last[key].version {
		w.last[key] = held
	}
	w.mu.Unlock()
	w.n.Add(1)
	select {
	case w.more <- struct{}{}:
	default:
	}
}

func (w *ackedVersions) awaitMore(t *testing.T, n int64) {
	t.Helper()
	late := time.After(harness.Patience)
	for until := w.n.Load() + n; w.n.Load() < until; {
		select {
		case <-w.more:
		case <-late:
			t.Fatalf("fewer than %d writes acknowledged in %v", n, harness.Patience)
		}
	}
}

// lost returns an error if a node has neither an acknowledged write nor a later one, or if two nodes differ.
func (w *ackedVersions) lost(nodes []*nodeProcess, values string) error {
	for key, want := range w.last {
		var first heldValue
		for i, proc := range nodes {
			resp, err := http.Get(proc.ready.API + values + key)
			if err != nil {
				return err
			}
			body, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if err != nil {
				return err
			}
			got := heldValue{version: resp.Header.Get("Hearsay-Version"), value: string(body)}
			switch {
			case resp.StatusCode != http.StatusOK:
				return fmt.Errorf("%s at %s: %s", key, proc.ready.Name, resp.Status)
			case got.version < want.version, got.version == want.version && got.value != want.value:
				return fmt.Errorf("%s at %s is %v, which does not supersede the acknowledged %v", key, proc.ready.Name, got, want)
			case i > 0 && got != first:
				return fmt.Errorf("%s is %v at %s and %v at %s", key, first, nodes[0].ready.Name, got, proc.ready.Name)
			}
			first = got
		}
	}
	return nil
}

// TestKill kills one of three processes under load again and again. No acknowledged write may
// be lost.
func TestKill(t *testing.T) {
	if testing.Short() {
		t.Skip("kills and restarts processes under load")
	}
	nodes, values := startProcesses(t)

	acked := &ackedVersions{last: make(map[string]heldValue), more: make(chan struct{}, 1)}
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	for i, proc := range nodes {
		writers.Go(func() { acked.write(ctx, proc, i, values) })
	}

	r := rand.New(rand.NewPCG(1, 2))
	start := time.Now()
	killed := make([]int, len(nodes))
	for range *kills {
		acked.awaitMore(t, 100)
		i := r.IntN(len(nodes))
		killed[i]++
		killAll(t, nodes[i])
		acked.awaitMore(t, 20) // the others continue
		nodes[i].start(t)
	}
	acked.awaitMore(t, 100)
	stop()
	writers.Wait()

	settled := time.Now()
	within, stopWaiting := context.WithTimeout(t.Context(), harness.Patience)
	defer stopWaiting()
	if err := harness.Await(within, func() error { return acked.lost(nodes, values) }); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d acknowledged writes to %d keys in %v, %d kills (%v by node); all equal %v after the last write",
		acked.n.Load(), len(acked.last), settled.Sub(start).Round(time.Millisecond), *kills, killed,
		time.Since(settled).Round(time.Millisecond))
}
