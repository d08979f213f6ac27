package cluster

import (
	"context"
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
	"hearsay/node/testsupport/testenv"
)

var kills = flag.Int("kills", 20, "number of kills in TestKill")

// A versionedValue is a value with its version, as they appear in a response.
type versionedValue struct{ version, value string }

// ackedVersions has the greatest acknowledged version of each key. Versions sort as text.
type ackedVersions struct {
	mu   sync.Mutex
	last map[string]versionedValue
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
		req, err := http.NewRequest(http.MethodPut, proc.API+values+key, strings.NewReader(value))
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
		w.note(key, versionedValue{version: resp.Header.Get("Hearsay-Version"), value: value})
	}
}

func (w *ackedVersions) note(key string, acked versionedValue) {
	w.mu.Lock()
	if acked.version > w.last[key].version {
		w.last[key] = acked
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

// compare returns an error if a node has neither an acknowledged write nor a later one, or if two
// nodes differ.
func (w *ackedVersions) compare(nodes []*nodeProcess, values string) error {
	for key, want := range w.last {
		var first versionedValue
		for i, proc := range nodes {
			resp, err := http.Get(proc.API + values + key)
			if err != nil {
				return err
			}
			body, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if err != nil {
				return err
			}
			got := versionedValue{version: resp.Header.Get("Hearsay-Version"), value: string(body)}
			switch {
			case resp.StatusCode != http.StatusOK:
				return fmt.Errorf("%s at %s: %s", key, proc.Name, resp.Status)
			case got.version < want.version, got.version == want.version && got.value != want.value:
				return fmt.Errorf("%s at %s is %v, which does not supersede the acknowledged %v", key, proc.Name, got, want)
			case i > 0 && got != first:
				return fmt.Errorf("%s is %v at %s and %v at %s", key, first, nodes[0].Name, got, proc.Name)
			}
			first = got
		}
	}
	return nil
}

// TestKill kills one of three processes under load again and again. No acknowledged write may be
// lost.
func TestKill(t *testing.T) {
	testenv.LongOnly(t, "kills and restarts processes under load")
	nodes, values := growRegion(t)

	acked := &ackedVersions{last: make(map[string]versionedValue), more: make(chan struct{}, 1)}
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
	if err := harness.Await(within, func() error { return acked.compare(nodes, values) }); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d acknowledged writes to %d keys in %v, %d kills (%v by node); all equal %v after the last write",
		acked.n.Load(), len(acked.last), settled.Sub(start).Round(time.Millisecond), *kills, killed,
		time.Since(settled).Round(time.Millisecond))
}
