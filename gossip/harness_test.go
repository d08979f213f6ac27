package gossip_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/internal/testnet"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// This file has the network in which the tests run engines. harness_replica_test.go has the replica
// that each engine works for, and harness_checks_test.go has the checks that several tests share.

// A site is an engine with its replica.
type site struct {
	*gossip.Engine
	replica *replica
	peer    gossip.Peer
	origin  store.Origin // starts with the first write
}

// A net delivers messages between sites in order and at once, except for those that lose drops or
// delay holds back.
type net struct {
	t       testing.TB
	cfg     gossip.Config
	now     clock.Reading
	sites   []*site
	lose    func(from, to store.NodeID, m gossip.Message) bool
	delay   func(from, to store.NodeID, m gossip.Message) time.Duration
	sent    []sent // all messages so far, including lost ones; tests reset it
	network testnet.Network[store.NodeID, gossip.Message]
	wrote   []*store.Entry // the entries of all writes so far
}

// A sent is a message with its sender and receiver.
type sent = testnet.Packet[store.NodeID, gossip.Message]

// fixedRand is a gossip.Rand that ignores the purpose. It scatters its arguments by Fibonacci
// hashing.
func fixedRand(_ string, a, b uint64) uint64 { return ((a ^ b) * 0x9e3779b97f4a7c15) >> 3 }

// newNet returns connected sites that are members of one cluster from the start, so no time has
// passed. The first letter of a name is its region.
func newNet(t testing.TB, cfg gossip.Config, names ...string) *net {
	t.Helper()
	n := newUnclustered(t, cfg)
	n.form(names...)
	return n
}

// form adds the sites of newNet to an empty net. Sites measure their round trips as soon as they
// meet, so a test whose links have delays from the start sets them first.
func (n *net) form(names ...string) {
	n.t.Helper()
	n.meet(names...)
	var members []membership.Member
	since := clock.Timestamp{Wall: clock.TimeOf(n.now.Wall)}
	for _, name := range slices.Sorted(slices.Values(names)) {
		id := store.NodeID(name)
		members = append(members, membership.Member{Node: id, Region: regionOf(id), Since: since})
	}
	for _, s := range n.sites {
		s.Membership().Bootstrap(members...)
	}
}

// newCluster returns sites with the default settings that have formed a cluster in the way that
// real nodes do.
func newCluster(t *testing.T, names ...string) *net {
	t.Helper()
	return newClusterWith(t, gossip.DefaultConfig(), names...)
}

// newClusterWith is like newCluster, with the given settings. The first site creates the cluster
// and admits the others.
func newClusterWith(t *testing.T, cfg gossip.Config, names ...string) *net {
	t.Helper()
	n := newUnclustered(t, cfg, names...)
	n.sites[0].Membership().Bootstrap()
	n.awaitAdmission()
	return n
}

// awaitAdmission runs until all sites are members of one epoch, have their snapshots, and have
// closed a timestamp under it.
func (n *net) awaitAdmission() {
	n.t.Helper()
	agreed := func() bool {
		for _, s := range n.sites {
			if len(s.Membership().Epoch().Members) != len(n.sites) || s.NeedsSnapshot() {
				return false
			}
		}
		return true
	}
	for range 1000 {
		n.run(n.cfg.StatusInterval)
		if agreed() {
			n.run(2 * n.cfg.StatusInterval)
			return
		}
	}
	n.t.Fatal("the sites were not admitted in 200 s")
}

// gcConfig returns settings with which garbage is collected after a second instead of ten minutes.
func gcConfig() gossip.Config {
	cfg := gossip.DefaultConfig()
	cfg.GCMinAge = time.Second
	cfg.GCStep = 100 * time.Millisecond
	cfg.Sweep = 512
	return cfg
}

// newUnclustered returns sites that are peers, but belong to no cluster yet.
func newUnclustered(t testing.TB, cfg gossip.Config, names ...string) *net {
	t.Helper()
	n := &net{t: t, cfg: cfg, now: clock.Reading{Wall: startWall}}
	n.network.Delays = n.delays
	n.meet(names...)
	return n
}

// meet adds sites to an empty net, and connects them.
func (n *net) meet(names ...string) {
	n.t.Helper()
	for _, name := range names {
		n.add(name)
	}
	for _, s := range n.sites {
		n.connect(s)
	}
	n.settle()
}

// add adds a site without peers.
func (n *net) add(name string) *site {
	s := &site{replica: newReplica(n), peer: gossip.Peer{ID: store.NodeID(name), Region: regionOf(store.NodeID(name))}}
	n.start(s)
	n.sites = append(n.sites, s)
	return s
}

// start boots s on what its replica holds, with a new origin.
func (n *net) start(s *site) {
	s.Engine = gossip.NewEngine(s.peer, n.cfg, fixedRand, s.replica, gossip.SavedState{
		Membership:  s.replica.hardState,
		Progress:    s.replica.progress,
		Leases:      s.replica.leases,
		Boots:       s.replica.boots,
		ClosedBound: clock.Timestamp{Wall: s.replica.last},
	})
	s.replica.engine = s.Engine
	s.origin = store.Origin{Node: s.peer.ID, Incarnation: store.Incarnation{Nonce: s.origin.Incarnation.Nonce + 1}}
}

// connect makes all other sites peers of s.
func (n *net) connect(s *site) {
	for _, other := range n.sites {
		if other != s {
			s.PeerUp(n.now, other.peer)
		}
	}
}

// join adds a site and connects all sites.
func (n *net) join(name string) *site {
	s := n.add(name)
	for _, s := range n.sites {
		n.connect(s)
	}
	return s
}

// restart boots s again. Its messages in flight are lost.
func (n *net) restart(s *site) {
	n.start(s)
	n.connect(s)
	for _, other := range n.sites {
		if other != s {
			other.PeerUp(n.now, s.peer)
		}
	}
	n.network.InFlight = slices.DeleteFunc(n.network.InFlight, func(f sent) bool { return f.From == s.peer.ID || f.To == s.peer.ID })
}

func (n *net) site(id store.NodeID) *site {
	for _, s := range n.sites {
		if s.peer.ID == id {
			return s
		}
	}
	n.t.Fatalf("no site %s", id)
	return nil
}

// write makes s write a value of size bytes under name.
func (n *net) write(s *site, name string, size int) *store.Entry {
	if old := s.replica.entries[keyOf(name)]; old != nil {
		s.replica.last = max(s.replica.last, old.Version.Timestamp.Wall)
	}
	stamp := s.replica.NextTimestamp()
	if start := &s.origin.Incarnation.Start; start.IsZero() {
		*start = stamp
	}
	seq := s.replica.vector.At(s.origin) + 1
	e := &store.Entry{
		Key:     keyOf(name),
		Value:   make([]byte, size),
		Version: store.Version{Timestamp: stamp, Origin: s.origin},
		Seq:     seq,
	}
	s.replica.entries[e.Key] = e
	s.replica.Log(s.origin, store.Row{Seq: seq, Key: e.Key, Timestamp: e.Version.Timestamp})
	s.replica.vector.Set(s.origin, seq)
	s.Wrote(n.now, s.origin, seq)
	n.wrote = append(n.wrote, e)
	return e
}

// delete makes s write a tombstone under name.
func (n *net) delete(s *site, name string) {
	dead := n.write(s, name, 0)
	*dead = store.Entry{Key: dead.Key, Version: dead.Version, Seq: dead.Seq, Tombstone: true}
}

// writeLarge makes s write a value under name that consists of the given number of chunks.
func (n *net) writeLarge(s *site, name string, chunks int) *store.Entry {
	e := n.write(s, name, 0)
	e.Value = nil
	e.Manifest = manifestOf(uint64(len(n.wrote)), chunks)
	return e
}

// manifestOf returns the manifest of the upload with the given number.
func manifestOf(number uint64, chunks int) *store.Manifest {
	m := &store.Manifest{
		Upload:     store.Upload{Boot: 7, Number: number},
		Size:       int64(chunks) * store.ChunkBytes,
		ChunkBytes: store.ChunkBytes,
		Hashes:     make([]store.Hash, chunks),
	}
	for i := range m.Hashes {
		m.Hashes[i] = store.Hash{byte(i)}
	}
	return m
}

// forget makes s start to remove gone from the cluster, even if gone is running.
func (n *net) forget(s *site, gone store.NodeID) {
	n.t.Helper()
	const force = true
	if err := s.Membership().Forget(n.now.Mono, []store.NodeID{gone}, force); err != nil {
		n.t.Fatalf("Forget(%s) at %s: %v", gone, s.peer.ID, err)
	}
}

// settle delivers messages until no site has more to send at this time.
func (n *net) settle() {
	n.t.Helper()
	for range 1000 {
		delivered := n.deliverDue()
		var out []sent
		for _, s := range n.sites {
			if err := s.Tick(n.now); err != nil {
				n.t.Fatalf("Tick at %s: %v", s.peer.ID, err)
			}
			s.replica.save(s.peer.ID, s.Engine)
			envs, err := s.TakeMessages()
			if err != nil {
				n.t.Fatalf("TakeMessages at %s: %v", s.peer.ID, err)
			}
			for _, env := range envs {
				out = append(out, sent{From: s.peer.ID, To: env.To, Message: env.Message})
			}
		}
		if len(out) == 0 && !delivered {
			return
		}
		n.sent = append(n.sent, out...)
		for _, m := range out {
			n.network.Send(n.now.Mono, m.From, m.To, m.Message)
			n.deliverDue()
		}
	}
	n.t.Fatal("the sites did not settle in 1000 steps")
}

// deliverDue delivers the messages that are due, and reports whether there were any.
func (n *net) deliverDue() bool {
	n.t.Helper()
	return n.network.Deliver(n.now.Mono, func(m sent) { n.deliver(m.From, m.To, m.Message) })
}

func (n *net) delays(m sent) []time.Duration {
	switch {
	case n.lose != nil && n.lose(m.From, m.To, m.Message):
		return nil
	case n.delay != nil:
		return []time.Duration{n.delay(m.From, m.To, m.Message)}
	}
	return []time.Duration{0}
}

func (n *net) deliver(from, to store.NodeID, m gossip.Message) {
	n.t.Helper()
	if err := n.site(to).Receive(n.now, from, m); err != nil {
		n.t.Fatalf("Receive at %s: %v", to, err)
	}
}

// startWall is the wall time at which a net starts, in September 2001.
const startWall = 1e18

// timeStep is the resolution of a net's time.
const timeStep = 10 * time.Millisecond

// advanceClocks advances the time by one timeStep, without running any site.
func (n *net) advanceClocks() {
	n.now.Mono += timeStep
	n.now.Wall += int64(timeStep)
}

// run advances the time by d, and lets the sites settle after each timeStep.
func (n *net) run(d time.Duration) {
	n.t.Helper()
	for end := n.now.Mono + d; n.now.Mono < end; {
		n.advanceClocks()
		n.settle()
	}
}

// until runs until done returns true, for ten seconds at most.
func (n *net) until(what string, done func() bool) {
	n.t.Helper()
	for range 1000 {
		if done() {
			return
		}
		n.run(10 * time.Millisecond)
	}
	n.t.Fatalf("timed out after 10 s, waiting until %s", what)
}

// loseAll is a net.lose that drops every message.
func loseAll(store.NodeID, store.NodeID, gossip.Message) bool { return true }

// loseLogBatches is a net.lose that drops every log batch.
func loseLogBatches(_, _ store.NodeID, m gossip.Message) bool { return isLogBatch(m) }

// losePages is a net.lose that drops every snapshot page.
func losePages(_, _ store.NodeID, m gossip.Message) bool {
	_, isPage := m.(*gossip.SnapshotPage)
	return isPage
}

// isolate returns a net.lose that drops all messages from and to a site.
func isolate(id store.NodeID) func(from, to store.NodeID, _ gossip.Message) bool {
	return func(from, to store.NodeID, _ gossip.Message) bool { return from == id || to == id }
}

// partition returns a net.lose that drops all messages between two sites.
func partition(a, b store.NodeID) func(from, to store.NodeID, _ gossip.Message) bool {
	return func(from, to store.NodeID, _ gossip.Message) bool {
		return (from == a && to == b) || (from == b && to == a)
	}
}

// wanDelay delays messages between regions by oneWay.
func wanDelay(oneWay time.Duration) func(from, to store.NodeID, _ gossip.Message) time.Duration {
	return func(from, to store.NodeID, _ gossip.Message) time.Duration {
		if regionOf(from) != regionOf(to) {
			return oneWay
		}
		return 0
	}
}

func isLogBatch(m gossip.Message) bool {
	_, ok := m.(*gossip.LogBatch)
	return ok
}

func isMembership(m gossip.Message) bool {
	_, ok := m.(*gossip.MembershipMessage)
	return ok
}

func isStatus(m gossip.Message) bool {
	_, ok := m.(*gossip.Status)
	return ok
}

func isDecided(m gossip.Message) bool {
	msg, ok := m.(*gossip.MembershipMessage)
	return ok && msg.Step == membership.Decided
}

// keyOf returns the key that net.write uses for name.
func keyOf(name string) store.Key { return store.Key{Namespace: "n", Name: name} }

// regionOf returns the region of a site, which is the first letter of its name.
func regionOf(id store.NodeID) string { return string(id[:1]) }

// decided returns the message that announces an epoch.
func decided(epoch membership.Epoch) *gossip.MembershipMessage {
	return &gossip.MembershipMessage{Message: membership.Message{Step: membership.Decided, Value: epoch}}
}

// anyHash is a Status.Hash that matches no version vector. It makes a status a regular one instead
// of an answer.
const anyHash = 1

// stableAboveResolved returns a status whose stable timestamp makes s need a snapshot.
func stableAboveResolved(s *site) *gossip.Status {
	return &gossip.Status{Hash: anyHash, Facts: gossip.Facts{Stable: s.Resolved().Next(), Epoch: s.Membership().Epoch().Number}}
}
