package cluster

import (
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
)

var regionFor = flag.Duration("region", 15*time.Second, "duration of the faults in TestRegion")

const (
	roamingClients = 16 // clients that use another node each time
	putPart        = 4  // one request in this many is a put
	roamingKeys    = 8  // few, so that clients share them
)

// regionAcks has, by key, the greatest version that a region acknowledged, and statistics.
type regionAcks struct {
	mu   sync.Mutex
	last map[string]string

	// These count the writes by the level that was acknowledged, the reads by their consistency,
	// and the failures.
	regionWrites, localWrites, regionReads, staleReads, failed atomic.Int64
	// violation describes the first read that missed an acknowledged write.
	violation atomic.Pointer[string]
}

func (a *regionAcks) acknowledged(key string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[key]
}

func (a *regionAcks) note(key, version string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last[key] = max(a.last[key], version)
}

// roam writes and reads until ctx ends, each time at a random node.
func (a *regionAcks) roam(ctx context.Context, client int, nodes []*nodeProcess, values string) {
	r := rand.New(rand.NewPCG(uint64(client), 3))
	// A paused node responds once it resumes.
	web := &http.Client{Timeout: 10 * time.Second}
	for n := 0; ctx.Err() == nil; n++ {
		key := fmt.Sprintf("k%d", r.IntN(roamingKeys))
		url := nodes[r.IntN(len(nodes))].API + values + key
		if r.IntN(putPart) == 0 {
			a.put(ctx, web, key, url, fmt.Sprintf("%d-%d", client, n))
		} else {
			a.get(ctx, web, key, url)
		}
	}
}

func (a *regionAcks) put(ctx context.Context, web *http.Client, key, url, value string) {
	resp, err := send(ctx, web, http.MethodPut, url, value)
	switch {
	case err != nil || resp.StatusCode != http.StatusOK:
		a.failed.Add(1)
	case resp.Header.Get("Hearsay-Consistency") == "region":
		a.regionWrites.Add(1)
		a.note(key, resp.Header.Get("Hearsay-Version"))
	default:
		a.localWrites.Add(1)
	}
}

func (a *regionAcks) get(ctx context.Context, web *http.Client, key, url string) {
	acknowledged := a.acknowledged(key)
	resp, err := send(ctx, web, http.MethodGet, url, "")
	switch {
	case err != nil || (resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNotFound):
		a.failed.Add(1)
		return
	case resp.Header.Get("Hearsay-Consistency") != "region":
		a.staleReads.Add(1)
		return
	}
	a.regionReads.Add(1)
	if got := resp.Header.Get("Hearsay-Version"); got < acknowledged {
		violation := fmt.Sprintf("%s returns version %q of %s with the consistency region, although the region had acknowledged %q",
			resp.Header.Get("Hearsay-Node"), got, key, acknowledged)
		a.violation.CompareAndSwap(nil, &violation)
	}
}

func send(ctx context.Context, web *http.Client, method, url, body string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := web.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return resp, err
}

// TestRegion has clients that change nodes within a region, while nodes are killed, paused and cut
// off. A read with the consistency region must reflect every write that the region had acknowledged
// before.
func TestRegion(t *testing.T) {
	testenv.LongOnly(t, "injects faults for many seconds")
	nodes, values := growRegion(t, startProxy(t), startProxy(t), startProxy(t))

	acks := &regionAcks{last: make(map[string]string)}
	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for i := range roamingClients {
		clients.Go(func() { acks.roam(ctx, i, nodes, values) })
	}

	f := &regionFaults{t: t, nodes: nodes, random: rand.New(rand.NewPCG(4, 4))}
	for start := time.Now(); time.Since(start) < *regionFor && acks.violation.Load() == nil; {
		f.injectNext()
	}
	stop()
	clients.Wait()

	t.Logf("writes: %d region, %d local. Reads: %d region, %d stale. %d failed requests, %d kills, %d pauses, %d cuts",
		acks.regionWrites.Load(), acks.localWrites.Load(), acks.regionReads.Load(), acks.staleReads.Load(), acks.failed.Load(),
		f.kills, f.pauses, f.cuts)
	if violation := acks.violation.Load(); violation != nil {
		t.Error(*violation)
	}
	if acks.regionWrites.Load() == 0 || acks.regionReads.Load() == 0 {
		t.Error("no write or no read had the consistency region, so nothing was checked")
	}
}

// regionFaults injects kills, pauses and cuts in turn, and counts them.
type regionFaults struct {
	t      *testing.T
	nodes  []*nodeProcess
	random *rand.Rand

	kills, pauses, cuts int
}

// injectNext injects the next fault at a random node, and ends it again.
func (f *regionFaults) injectNext() {
	victim := f.nodes[f.random.IntN(len(f.nodes))]
	other := f.nodes[f.random.IntN(len(f.nodes))]
	f.waitUpTo(2 * time.Second)
	switch (f.kills + f.pauses + f.cuts) % 3 {
	case 0:
		f.kill(victim)
	case 1:
		f.pause(victim)
	default:
		f.cut(victim, other)
	}
}

func (f *regionFaults) kill(victim *nodeProcess) {
	f.kills++
	killAll(f.t, victim)
	f.waitUpTo(1500 * time.Millisecond)
	victim.start(f.t)
}

func (f *regionFaults) pause(victim *nodeProcess) {
	f.pauses++
	for _, s := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
		if err := victim.cmd.Process.Signal(s); err != nil {
			f.t.Fatal(err)
		}
		f.waitUpTo(3 * time.Second)
	}
}

// cut cuts the victim off from other or, if that is the victim itself, from all nodes. Each link
// fails in one direction or in both.
func (f *regionFaults) cut(victim, other *nodeProcess) {
	f.cuts++
	for _, peer := range f.nodes {
		if victim == other || peer == other {
			victim.proxy.cut(peer.Name)
			if f.random.IntN(2) == 0 {
				peer.proxy.cut(victim.Name)
			}
		}
	}
	f.waitUpTo(4 * time.Second)
	for _, peer := range f.nodes {
		peer.proxy.heal()
	}
}

// waitUpTo waits for a random number of milliseconds.
func (f *regionFaults) waitUpTo(limit time.Duration) {
	milliseconds := f.random.IntN(int(limit.Milliseconds()))
	select {
	case <-time.After(time.Duration(milliseconds) * time.Millisecond):
	case <-f.t.Context().Done():
		f.t.FailNow()
	}
}
