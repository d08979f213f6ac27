package transport_test

import (
	"fmt"
	"hash/fnv"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/node/server/internal/transport"
	"hearsay/node/wan"
	"hearsay/store"
)

// patience is how long a test waits on a busy machine.
const patience = 2 * time.Minute

// eventually calls ok every few milliseconds until it returns true. It returns false if that takes
// longer than patience.
func eventually(ok func() bool) bool {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for late := time.After(patience); !ok(); {
		select {
		case <-tick.C:
		case <-late:
			return false
		}
	}
	return true
}

// An inbox records its calls.
type inbox struct {
	mu      sync.Mutex
	changed chan struct{} // closed at each change
	up      map[store.NodeID]bool
	regions map[store.NodeID]string
	ups     int
	downs   int
	got     map[store.NodeID][]gossip.Message
	bytes   int
	// verifyDisk implements VerifyDisk.
	verifyDisk     func(store.NodeID, clonecheck.History) error
	rejectedAsCopy []string
	refusals       int
	gate           chan struct{} // if not nil, Receive blocks on it
	chunkGate      chan struct{} // like gate, but for chunks
}

func newInbox() *inbox {
	return &inbox{
		changed: make(chan struct{}),
		up:      make(map[store.NodeID]bool),
		regions: make(map[store.NodeID]string),
		got:     make(map[store.NodeID][]gossip.Message),
	}
}

func (in *inbox) change(f func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	f()
	close(in.changed)
	in.changed = make(chan struct{})
}

func (in *inbox) PeerUp(p gossip.Peer) {
	in.change(func() {
		in.up[p.ID] = true
		in.regions[p.ID] = p.Region
		in.ups++
	})
}

func (in *inbox) VerifyDisk(id store.NodeID, history clonecheck.History) error {
	if in.verifyDisk == nil {
		return nil
	}
	return in.verifyDisk(id, history)
}

func (in *inbox) RejectedAsCopy(by store.NodeID, reason string) {
	in.change(func() { in.rejectedAsCopy = append(in.rejectedAsCopy, reason) })
}

func (in *inbox) RefusedByPeer() { in.change(func() { in.refusals++ }) }

func (in *inbox) PeerDown(id store.NodeID) {
	in.change(func() {
		delete(in.up, id)
		in.downs++
	})
}

func (in *inbox) Receive(from store.NodeID, m gossip.Message, size int) {
	if in.gate != nil {
		<-in.gate
	}
	if _, chunk := m.(*gossip.Chunk); chunk && in.chunkGate != nil {
		<-in.chunkGate
	}
	in.change(func() {
		in.got[from] = append(in.got[from], m)
		in.bytes += size
	})
}

// await waits until ok holds.
func (in *inbox) await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	late := time.After(patience)
	for {
		in.mu.Lock()
		holds := ok()
		changed := in.changed
		in.mu.Unlock()
		if holds {
			return
		}
		select {
		case <-changed:
		case <-late:
			in.mu.Lock()
			defer in.mu.Unlock()
			t.Fatalf("waited %v for %s: up %v, %d ups, %d downs, messages of %d peers",
				patience, what, in.up, in.ups, in.downs, len(in.got))
		}
	}
}

func (in *inbox) awaitUp(t testing.TB, ids ...store.NodeID) {
	t.Helper()
	in.await(t, fmt.Sprint("streams to ", ids), func() bool {
		return !slices.ContainsFunc(ids, func(id store.NodeID) bool { return !in.up[id] })
	})
}

func (in *inbox) awaitMessages(t testing.TB, from store.NodeID, n int) []gossip.Message {
	t.Helper()
	in.await(t, fmt.Sprintf("%d messages from %s", n, from), func() bool { return len(in.got[from]) >= n })
	return in.messages(from)
}

// wantDowns checks that n streams have broken so far.
func (in *inbox) wantDowns(t testing.TB, n int) {
	t.Helper()
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.downs != n {
		t.Errorf("%d streams broke, want %d", in.downs, n)
	}
}

func (in *inbox) messages(from store.NodeID) []gossip.Message {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(in.got[from])
}

// A node is an open peer port and its inbox.
type node struct {
	*transport.Transport
	*inbox
	id store.NodeID
}

// config returns the config of the member id in cluster "c" and region "here", on a free port, with
// short intervals.
func config(id store.NodeID, seeds ...string) transport.Config {
	return transport.Config{
		Cluster:           "c",
		ID:                id,
		Name:              "name-" + string(id),
		Region:            "here",
		Bind:              "127.0.0.1:0",
		API:               "127.0.0.1:80",
		Seeds:             seeds,
		BootHistory:       clonecheck.History{Cluster: 1},
		BackoffMin:        5 * time.Millisecond,
		BackoffMax:        100 * time.Millisecond,
		ReconnectInterval: 500 * time.Millisecond,
		GossipInterval:    20 * time.Millisecond,
		Log:               zap.NewNop(),
		LoadChunk:         func(c *gossip.Chunk) *gossip.Chunk { return c },
	}
}

func open(t testing.TB, cfg transport.Config) *node {
	t.Helper()
	in := newInbox()
	tr, err := transport.Open(cfg, in)
	if err != nil {
		t.Fatalf("Open(%s): %v", cfg.ID, err)
	}
	t.Cleanup(func() { tr.Close() })
	return &node{Transport: tr, inbox: in, id: cfg.ID}
}

// pair opens nodes a and b, applies change to both configs, and waits until both streams are up.
func pair(t testing.TB, change func(cfg *transport.Config)) (a, b *node) {
	t.Helper()
	cfg := config("a")
	change(&cfg)
	a = open(t, cfg)
	cfg = config("b", a.Addr())
	change(&cfg)
	b = open(t, cfg)
	a.awaitUp(t, "b")
	b.awaitUp(t, "a")
	return a, b
}

// delayedPair opens nodes a in "east" and b in "west", rtt apart.
func delayedPair(t testing.TB, rtt time.Duration, change func(cfg *transport.Config)) (a, b *node, network *wan.Network) {
	t.Helper()
	network = twoRegions(t, rtt)
	a, b = pair(t, func(cfg *transport.Config) {
		cfg.WAN = network
		cfg.Region = "east"
		if cfg.ID == "b" {
			cfg.Region = "west"
		}
		change(cfg)
	})
	return a, b, network
}

func twoRegions(t testing.TB, rtt time.Duration) *wan.Network {
	t.Helper()
	path := filepath.Join(t.TempDir(), "wan.csv")
	rows := fmt.Sprintf("from,to,rtt_ms\neast,west,%d\n", rtt.Milliseconds())
	if err := os.WriteFile(path, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	m, err := wan.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	return wan.New(m, func(purpose string, a, b uint64) uint64 {
		h := fnv.New64a()
		fmt.Fprint(h, purpose, a, b)
		return h.Sum64()
	})
}

// cut blocks the traffic from one region to another, but not in the opposite direction.
func cut(n *wan.Network, from, to string) {
	n.SetFaults([]wan.Fault{{From: []string{from}, To: []string{to}, Cut: true}})
}

// pull returns a small message that carries the number n.
func pull(n int) gossip.Message {
	return &gossip.Pull{From: store.VersionVector{{Origin: store.Origin{Node: "o"}, Seq: uint64(n)}}}
}

// logBatch returns a batch whose values total size bytes.
func logBatch(size int) *gossip.LogBatch {
	batch := &gossip.LogBatch{Origin: store.Origin{Node: "origin"}}
	for size > 0 || len(batch.Rows) == 0 {
		n := min(size, store.MaxInline)
		size -= n
		batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: len(batch.Entries)})
		batch.Entries = append(batch.Entries, &store.Entry{
			Key:     store.Key{Namespace: "ns", Name: fmt.Sprint("key", len(batch.Entries))},
			Value:   make([]byte, n),
			Version: store.Version{Origin: batch.Origin},
			Seq:     uint64(len(batch.Rows)),
		})
	}
	return batch
}

func (n *node) send(to store.NodeID, messages ...gossip.Message) {
	envelopes := make([]gossip.Envelope, len(messages))
	for i, m := range messages {
		envelopes[i] = gossip.Envelope{To: to, Message: m}
	}
	n.Send(envelopes)
}

// wantOrder checks that messages are pull(0), pull(1) and so on.
func wantOrder(t *testing.T, messages []gossip.Message) {
	t.Helper()
	for i, m := range messages {
		if p, ok := m.(*gossip.Pull); !ok || p.From[0].Seq != uint64(i) {
			t.Fatalf("message %d is %+v, want pull %d", i, m, i)
		}
	}
}

func noChange(*transport.Config) {}

func logTo(log *zap.Logger) func(*transport.Config) {
	return func(cfg *transport.Config) { cfg.Log = log }
}

// observed returns a logger, and the lines that it has logged at any level.
func observed() (*zap.Logger, *observer.ObservedLogs) {
	core, logs := observer.New(zap.DebugLevel)
	return zap.New(core), logs
}

// hasLine reports whether logs have a line that contains text, fields included.
func hasLine(logs *observer.ObservedLogs, text string) bool {
	for _, e := range logs.All() {
		if strings.Contains(fmt.Sprint(e.Message, e.ContextMap()), text) {
			return true
		}
	}
	return false
}

func awaitLine(t *testing.T, logs *observer.ObservedLogs, text string) {
	t.Helper()
	if !eventually(func() bool { return hasLine(logs, text) }) {
		t.Fatalf("no log line with %q in %v", text, logs.All())
	}
}

// dial connects to addr, with a deadline of patience.
func dial(t *testing.T, addr string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	return conn
}

func awaitMembers(t *testing.T, n *node, want int) {
	t.Helper()
	if !eventually(func() bool { return len(n.Members()) == want }) {
		t.Fatalf("%s has %d members, want %d", n.id, len(n.Members()), want)
	}
}

// awaitAt waits until n lists id at addr and has a stream to it.
func awaitAt(t *testing.T, n *node, id store.NodeID, addr string) {
	t.Helper()
	isThere := func(m transport.Member) bool { return m.ID == id && m.Addr == addr && m.Connected }
	if !eventually(func() bool { return slices.ContainsFunc(n.Members(), isThere) }) {
		t.Fatalf("%s has the members %+v, want %s at %s with a stream", n.id, n.Members(), id, addr)
	}
}
