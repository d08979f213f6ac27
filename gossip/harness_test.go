package gossip_test

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/internal/testnet"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// replica is a minimal gossip.Replica in memory.
type replica struct {
	vector    store.VersionVector
	trimmed   store.VersionVector
	rows      map[store.Origin]map[uint64]store.Row
	entries   map[store.Key]*store.Entry
	maxWall   int64 // rows with a later wall time pause their origin; 0 means no limit
	events    []gossip.Event
	net       *net  // supplies the time
	skew      int64 // the error of the node's clock, in nanoseconds
	last      int64 // the wall time of the last timestamp that was assigned
	hardState membership.HardState
	ahead     *store.Entry // Load delays pages with this entry
	getErr    error        // if set, every Get fails with it
	progress  gossip.SavedProgress
	leases    []gossip.LeaseState
	boots     []bootcheck.KnownBoot
	vias      []gossip.Via // how each batch and each entry of a snapshot arrived
	engine    *gossip.Engine
}

func newReplica(n *net) *replica {
	return &replica{net: n, rows: map[store.Origin]map[uint64]store.Row{}, entries: map[store.Key]*store.Entry{}}
}

func (r *replica) VersionVector() store.VersionVector { return r.vector }
func (r *replica) Observe(e gossip.Event)             { r.events = append(r.events, e) }

func (r *replica) Get(key store.Key) (*store.Entry, error) {
	if r.getErr != nil {
		return nil, r.getErr
	}
	if e := r.entries[key]; e != nil {
		return e, nil
	}
	return nil, store.ErrNotFound
}

func (r *replica) Current(key store.Key) *store.Entry { return r.entries[key] }

func (r *replica) Rows(o store.Origin, after uint64, limit int) ([]store.Row, error) {
	var rows []store.Row
	for seq := after + 1; len(rows) < limit; seq++ {
		row, ok := r.rows[o][seq]
		if !ok {
			break
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (r *replica) Advance(o store.Origin, seq uint64) {
	if old := r.vector.At(o); seq <= old {
		r.net.t.Fatalf("the version vector of %v was advanced from %d to %d, want a higher number", o, old, seq)
	}
	for s := max(r.vector.At(o), r.trimmed.At(o)) + 1; s <= seq; s++ {
		if _, ok := r.rows[o][s]; !ok {
			r.net.t.Fatalf("the version vector of %v was advanced to %d, but row %d is missing", o, seq, s)
		}
	}
	r.vector.Set(o, seq)
}

func (r *replica) Log(o store.Origin, row store.Row) {
	if r.rows[o] == nil {
		r.rows[o] = map[uint64]store.Row{}
	}
	r.rows[o][row.Seq] = row
}

func (r *replica) RowsAboveGaps(node store.NodeID, limit int) (above []store.LogRow) {
	for _, o := range slices.SortedFunc(maps.Keys(r.rows), store.Origin.Compare) {
		for _, seq := range slices.Sorted(maps.Keys(r.rows[o])) {
			row := r.rows[o][seq]
			stored := r.entries[row.Key]
			held := stored != nil && stored.Version.Compare(store.Version{Timestamp: row.Timestamp, Origin: o}) >= 0
			if held && o.Node == node && seq > r.vector.At(o) && len(above) < limit {
				above = append(above, store.LogRow{Origin: o, Row: row})
			}
		}
	}
	return above
}

func (r *replica) NextTimestamp() clock.Timestamp {
	r.last = max(r.last, r.net.now.Wall+r.skew) + 1
	return clock.Timestamp{Wall: r.last}
}

func (r *replica) Trimmed() store.VersionVector { return r.trimmed }

func (r *replica) Trim(o store.Origin, seq uint64) {
	for s := r.trimmed.At(o) + 1; s <= seq; s++ {
		delete(r.rows[o], s)
	}
	r.trimmed.Set(o, seq)
}

func (r *replica) RemoveOrigin(o store.Origin) {
	delete(r.rows, o)
	r.vector.Reset(o, 0)
	r.trimmed.Reset(o, 0)
}

func (r *replica) Collect(stable clock.Timestamp, limit int) bool {
	for k, e := range r.entries {
		if !e.CanCollect(stable) {
			continue
		}
		if limit == 0 {
			return true
		}
		limit--
		delete(r.entries, k)
	}
	return false
}

func (r *replica) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	var found []*store.Entry
	for _, k := range slices.SortedFunc(maps.Keys(r.entries), store.Key.Compare) {
		if k.Compare(start) >= 0 && (end == store.Key{} || k.Compare(end) < 0) && len(found) < limit {
			found = append(found, r.entries[k])
		}
	}
	return found, nil
}

func (r *replica) Load(_ clock.Reading, entries []*store.Entry, via gossip.Via) ([]bool, time.Duration) {
	for _, e := range entries {
		if e == r.ahead {
			return nil, time.Hour
		}
	}
	incomplete := make([]bool, len(entries))
	for i, e := range entries {
		incomplete[i] = r.merge(e)
		r.vias = append(r.vias, via)
	}
	return incomplete, 0
}

func (r *replica) Clear(start store.Key, p *gossip.SnapshotPage, resolved clock.Timestamp, limit int) store.Key {
	held, _ := r.Scan(start, p.Next, limit)
	for _, old := range held {
		inPage := slices.ContainsFunc(p.Entries, func(e *store.Entry) bool { return e.Key == old.Key })
		if !inPage && old.Version.Timestamp.Compare(resolved) <= 0 {
			delete(r.entries, old.Key)
		}
	}
	if len(held) < limit {
		return p.Next
	}
	last := held[limit-1].Key
	return store.Key{Namespace: last.Namespace, Name: last.Name + "\x00"}
}

func (r *replica) SaveProgress(progress gossip.SavedProgress) { r.progress = progress }

func (r *replica) Close() clock.Timestamp { return r.NextTimestamp() }

func (r *replica) Apply(_ clock.Reading, batch *gossip.LogBatch, via gossip.Via) gossip.ApplyResult {
	r.vias = append(r.vias, via)
	result := gossip.ApplyResult{Through: batch.Through(), Incomplete: make([]bool, len(batch.Entries))}
	for i, row := range batch.Rows {
		seq := batch.From + 1 + uint64(i)
		if r.maxWall > 0 && row.Timestamp.Wall > r.maxWall {
			result.Through = seq - 1
			result.Pause = time.Duration(row.Timestamp.Wall - r.maxWall)
			return result
		}
		e := batch.Entries[row.Entry]
		result.Incomplete[row.Entry] = r.merge(e)
		r.Log(batch.Origin, store.Row{Seq: seq, Key: e.Key, Timestamp: row.Timestamp})
	}
	return result
}

// merge stores e if it supersedes the current entry. It reports true instead if e's large value is incomplete.
func (r *replica) merge(e *store.Entry) (incomplete bool) {
	if !e.Supersedes(r.entries[e.Key]) {
		return false
	}
	if e.Manifest != nil && !r.engine.IsStaged(e.Manifest) {
		return true
	}
	r.entries[e.Key] = e
	r.engine.BecameVisible(e)
	if o := e.Version.Origin; e.Seq > r.vector.At(o) {
		r.Log(o, store.Row{Seq: e.Seq, Key: e.Key, Timestamp: e.Version.Timestamp})
	}
	return false
}

func (r *replica) IsTooFarAhead(t clock.Timestamp) bool {
	return t.Wall-r.net.now.Wall-r.skew > int64(time.Second)
}

func (r *replica) Adopt(_ clock.Reading, e *store.Entry, _ gossip.Via) {
	r.merge(e)
}

func (r *replica) RecordConflict(_, _ *store.Entry) {}

func (r *replica) Digest() ([]store.Bucket, error) {
	digest := make([]store.Bucket, store.Buckets)
	for key, e := range r.entries {
		digest[key.Bucket()].Replace(nil, e)
	}
	return digest, nil
}

func (r *replica) Bucket(i int) ([]*store.Entry, error) {
	var found []*store.Entry
	for key, e := range r.entries {
		if key.Bucket() == i {
			found = append(found, e)
		}
	}
	slices.SortFunc(found, func(a, b *store.Entry) int { return cmp.Compare(a.Key.Hash(), b.Key.Hash()) })
	return found, nil
}

func (r *replica) SetBucket(int, store.Bucket) bool { return true }

// save persists the engine's state, and makes a new member write above the timestamp of its
// admission.
func (r *replica) save(id store.NodeID, e *gossip.Engine) {
	if leases, changed := e.SaveLeases(); changed {
		r.leases = leases
	}
	hardState, changed := e.Membership().Save()
	if !changed {
		return
	}
	r.hardState = hardState
	m, _ := hardState.Epoch.Member(id)
	r.last = max(r.last, m.Since.Wall)
}

// count returns how many events of the given name the engine has reported.
func (r *replica) count(name string) int {
	n := 0
	for _, e := range r.events {
		if e.EventName() == name {
			n++
		}
	}
	return n
}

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
	sent    []sent
	network testnet.Network[store.NodeID, gossip.Message]
	wrote   []*store.Entry
}

// A sent is a message with its sender and receiver.
type sent = testnet.Packet[store.NodeID, gossip.Message]

// fixedRand is a gossip.Rand that ignores the purpose.
func fixedRand(_ string, a, b uint64) uint64 { return ((a ^ b) * 0x9e3779b97f4a7c15) >> 3 }

// newNet returns sites that are peers and members of one cluster. The first letter of a name is its
// region.
func newNet(t testing.TB, cfg gossip.Config, names ...string) *net {
	t.Helper()
	n := newUnclustered(t, cfg, names...)
	var members []membership.Member
	for _, id := range slices.Sorted(slices.Values(names)) {
		members = append(members, membership.Member{Node: store.NodeID(id), Region: id[:1], Since: clock.Timestamp{Wall: 1}})
	}
	for _, s := range n.sites {
		s.Membership().Bootstrap(members...)
	}
	return n
}

// newUnclustered returns sites that are peers, but belong to no cluster yet.
func newUnclustered(t testing.TB, cfg gossip.Config, names ...string) *net {
	t.Helper()
	n := &net{t: t, cfg: cfg, now: clock.Reading{Wall: 1e18}}
	n.network.Delays = n.delays
	for _, name := range names {
		n.add(name)
	}
	for _, s := range n.sites {
		n.connect(s)
	}
	n.settle()
	return n
}

// add adds a site without peers.
func (n *net) add(name string) *site {
	s := &site{replica: newReplica(n), peer: gossip.Peer{ID: store.NodeID(name), Region: name[:1]}}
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
	if old := s.replica.entries[store.Key{Namespace: "n", Name: name}]; old != nil {
		s.replica.last = max(s.replica.last, old.Version.Timestamp.Wall)
	}
	stamp := s.replica.NextTimestamp()
	if start := &s.origin.Incarnation.Start; start.IsZero() {
		*start = stamp
	}
	seq := s.replica.vector.At(s.origin) + 1
	e := &store.Entry{
		Key:     store.Key{Namespace: "n", Name: name},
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

// covers fails the test unless the version vector of s has seq for origin.
func (n *net) covers(s *site, origin store.Origin, seq uint64) {
	n.t.Helper()
	if got := s.replica.vector.At(origin); got != seq {
		n.t.Fatalf("writes of %s at %s are covered up to %d, want %d", origin.Node, s.peer.ID, got, seq)
	}
}

// loseAll is a net.lose that drops every message.
func loseAll(store.NodeID, store.NodeID, gossip.Message) bool { return true }

// losePages is a net.lose that drops every snapshot page.
func losePages(_, _ store.NodeID, m gossip.Message) bool {
	_, isPage := m.(*gossip.SnapshotPage)
	return isPage
}

// around returns a net.lose that drops all messages from and to a site.
func around(id store.NodeID) func(from, to store.NodeID, _ gossip.Message) bool {
	return func(from, to store.NodeID, _ gossip.Message) bool { return from == id || to == id }
}

// partition returns a net.lose that drops all messages between two sites.
func partition(a, b store.NodeID) func(from, to store.NodeID, _ gossip.Message) bool {
	return func(from, to store.NodeID, _ gossip.Message) bool {
		return (from == a && to == b) || (from == b && to == a)
	}
}

// decided returns the message that announces an epoch.
func decided(epoch membership.Epoch) *gossip.MembershipMessage {
	return &gossip.MembershipMessage{Message: membership.Message{Step: membership.Decided, Value: epoch}}
}

// stableAboveResolved returns a status whose stable timestamp makes s need a snapshot.
func stableAboveResolved(s *site) *gossip.Status {
	return &gossip.Status{Hash: 1, Facts: gossip.Facts{Stable: s.Resolved().Next(), Epoch: s.Membership().Epoch().Number}}
}
