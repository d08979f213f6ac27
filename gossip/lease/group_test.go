package lease_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/store"
)

// healthyNet returns a region whose nodes all have leases.
func healthyNet(t *testing.T, seed uint64, sh shape) *net {
	t.Helper()
	w := newNet(seed, sh, time.Millisecond)
	w.writeEvery = 20
	if took, ok := w.until(time.Second, func() bool { return haveLeases(w.nodes()) }); !ok {
		t.Fatalf("seed %d, %v: no holder set after %v", seed, sh, took)
	}
	return w
}

// failover is the time within which a region must recover from the loss of a node: one lease with
// its slack, and a few round trips for the next holder set.
const failover = 1300 * time.Millisecond

// without returns sites without the one at index i.
func without(sites []*site, i int) []*site { return slices.Delete(slices.Clone(sites), i, i+1) }

// runRandomly runs w for a random part of a lease, so that the next fault meets the timers in any
// phase.
func (w *net) runRandomly() {
	for range w.rng.IntN(700) {
		w.step()
	}
}

// awaitRecovery makes each of sites write. It fails the test unless, within d, exactly these sites
// have leases and their writes are acknowledged at level `region`. It returns how long that took.
func awaitRecovery(t *testing.T, w *net, d time.Duration, sites []*site) time.Duration {
	t.Helper()
	for _, s := range sites {
		s.step(withWrite)
	}
	made := make([]uint64, len(sites))
	for i, s := range sites {
		made[i] = s.own.Seq
	}
	took, ok := w.until(d, func() bool {
		for i, s := range sites {
			if s.group.Confirmed().Seq < made[i] {
				return false
			}
		}
		return haveLeases(sites)
	})
	if w.failure != "" {
		t.Fatalf("%v: %s", w.shape, w.failure)
	}
	if !ok {
		for _, s := range sites {
			t.Logf("%s: holders %v, lease %v at %v, confirmed %v of %v",
				s.id, s.group.Holders(), s.group.Lease(), s.reading(), s.group.Confirmed(), s.own)
		}
		t.Fatalf("%v: %v do not answer region after %v", w.shape, ids(sites), took)
	}
	return took
}

func TestNewRegionGetsLeaseAtOnce(t *testing.T) {
	for _, sh := range shapes {
		w := newNet(1, sh, time.Millisecond)
		took, ok := w.until(time.Second, func() bool { return haveLeases(w.nodes()) })
		if !ok || took > 500*time.Millisecond {
			t.Errorf("%v: no holder set of all after %v, want one within 500ms, because nobody had a lease", sh, took)
		}
	}
}

func TestDeadNodeCostsOneLease(t *testing.T) {
	for _, sh := range shapes[1:] {
		var worst time.Duration
		for seed := range uint64(12) {
			w := healthyNet(t, seed, sh)
			w.runRandomly()
			dead := w.rng.IntN(sh.nodes)
			w.sites[dead].crash(forever)
			left := without(w.nodes(), dead)
			worst = max(worst, awaitRecovery(t, w, failover, left))

			w.sites[dead].downUntil = 0
			awaitRecovery(t, w, 3*time.Second, w.nodes())
		}
		t.Logf("%v: without region for up to %v", sh, worst)
	}
}

// A node that stops gracefully delays its region for a few round trips instead of a lease.
func TestStoppingNodeCostsNoLease(t *testing.T) {
	for _, sh := range shapes[1:] {
		var worst time.Duration
		for seed := range uint64(4) {
			w := healthyNet(t, seed, sh)
			w.runRandomly()
			i := w.rng.IntN(sh.nodes)
			stopping := w.sites[i]
			left := without(w.nodes(), i)
			stopping.group.Release()
			stopping.step(withoutWrite)
			if stopping.servesRegion() {
				t.Fatalf("%v: %s has a lease after the step in which it handed it back", sh, stopping.id)
			}
			if seed%2 == 0 {
				stopping.crash(forever)
			}
			worst = max(worst, awaitRecovery(t, w, 400*time.Millisecond, left))
			if after, lost := w.until(2*time.Second, func() bool { return !haveLeases(left) }); lost {
				t.Errorf("%v, seed %d: the other nodes lose their leases again after %v", sh, seed, after)
			}

			stopping.crash(1)
			w.step()
			awaitRecovery(t, w, 3*time.Second, w.nodes())
		}
		t.Logf("%v: without region for up to %v", sh, worst)
	}
}

// A stopping node also leaves a set that another node proposed before it knew of the stop.
func TestStoppingNodeLeavesLaterSet(t *testing.T) {
	all := []store.NodeID{"a", "b", "c"}
	g := lease.New("a", lease.DefaultConfig(), lease.HardState{}, clock.Reading{}, zeroRand)
	g.Configure(1, all, all)
	g.Release()
	g.Tick(clock.Reading{})
	later := lease.HolderSet{ID: lease.ID{Number: 7, Proposer: "b"}, Nodes: all}
	g.Receive(clock.Reading{}, "b", &lease.Message{Step: lease.Reply, Holders: later})
	g.Tick(clock.Reading{})
	got, dirty := g.Save()
	if !dirty {
		t.Error("Save reports no change, want the new set to be made durable")
	}
	if got.Holders.Number != later.Number+1 || !slices.Equal(got.Holders.Nodes, all[1:]) {
		t.Errorf("the holder set is %v, want set %d of b and c", got.Holders, later.Number+1)
	}
}

// A node that is up but does not keep up must not delay its region's writes.
func TestStuckNodeCostsOneLease(t *testing.T) {
	for _, sh := range shapes[1:] {
		w := healthyNet(t, 1, sh)
		for _, s := range w.nodes() {
			s.step(withWrite)
		}
		stuck := w.sites[1]
		stuck.stuck = true
		left := without(w.nodes(), 1)
		awaitRecovery(t, w, failover, left)
		stuck.stuck = false
		awaitRecovery(t, w, 3*time.Second, w.nodes())
	}
}

func TestReturningNodeCostsNoLease(t *testing.T) {
	w := healthyNet(t, 1, shape{5, 5})
	w.sites[4].crash(forever)
	awaitRecovery(t, w, failover, w.nodes()[:4])
	w.sites[4].downUntil = 0
	gaps := 0
	_, ok := w.until(3*time.Second, func() bool {
		if !haveLeases(w.nodes()[:4]) {
			gaps++
		}
		return haveLeases(w.nodes())
	})
	if !ok {
		t.Fatal("the returning node gets no lease")
	}
	if outage := time.Duration(gaps) * w.tick; outage > 200*time.Millisecond {
		t.Errorf("the other nodes had no leases for %v, want at most 200ms", outage)
	}
}

// In each partition, the nodes that reach a majority of the grantors and each other get leases, and
// no others do.
func TestPartition(t *testing.T) {
	tests := []struct {
		name    string
		shape   shape
		cut     []link // in both directions
		oneWay  []link // in only one direction
		holders []int  // the nodes that get leases
	}{
		{name: "one of three", shape: shape{3, 3}, cut: []link{{0, 2}, {1, 2}}, holders: []int{0, 1}},
		{name: "two of five", shape: shape{5, 5}, cut: []link{{0, 2}, {0, 3}, {0, 4}, {1, 2}, {1, 3}, {1, 4}}, holders: []int{2, 3, 4}},
		{name: "all from all", shape: shape{3, 3}, cut: []link{{0, 1}, {0, 2}, {1, 2}}},
		{name: "half of four", shape: shape{4, 4}, cut: []link{{0, 2}, {0, 3}, {1, 2}, {1, 3}}},
		{name: "one of two, the first reaches the tiebreaker", shape: shape{2, 3}, cut: []link{{0, 1}}, holders: []int{0}},
		{name: "one of two, the second reaches the tiebreaker", shape: shape{2, 3}, cut: []link{{0, 1}, {0, 2}}, holders: []int{1}},
		{
			name:    "one of two, the first gets nothing from the tiebreaker",
			shape:   shape{2, 3},
			cut:     []link{{0, 1}},
			oneWay:  []link{{from: 2, to: 0}},
			holders: []int{1},
		},
		{name: "the tiebreaker", shape: shape{2, 3}, cut: []link{{0, 2}, {1, 2}}, holders: []int{0, 1}},
		{name: "two of three from each other", shape: shape{3, 3}, cut: []link{{0, 1}}, holders: []int{0, 2}},
		{
			name:    "a node that is no grantor",
			shape:   shape{6, 5},
			cut:     []link{{0, 5}, {1, 5}, {2, 5}, {3, 5}, {4, 5}},
			holders: []int{0, 1, 2, 3, 4},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			w := healthyNet(t, 1, tt.shape)
			var holders, others []*site
			for _, s := range w.nodes() {
				if slices.Contains(tt.holders, s.index) {
					holders = append(holders, s)
				} else {
					others = append(others, s)
				}
			}

			within := 1500 * time.Millisecond
			for _, l := range tt.cut {
				w.cutBoth(l.from, l.to, forever)
			}
			for _, l := range tt.oneWay {
				w.cut[l] = forever
				within += time.Second // a node without answers has to notice first, and keeps asking
			}
			cutAt := w.elapsed()
			if len(holders) > 0 {
				awaitRecovery(t, w, within, holders)
			}
			for range 3000 {
				w.step()
				for _, s := range others {
					if w.elapsed() > cutAt+within && s.servesRegion() {
						t.Fatalf("%s has a lease %v after the partition began", s.id, w.elapsed()-cutAt)
					}
				}
			}
			w.heal()
			awaitRecovery(t, w, 3*time.Second, w.nodes())
		})
	}
}

// Vectors can be long, so a renewal does not repeat them.
func TestVectorIsSentOnce(t *testing.T) {
	w := healthyNet(t, 1, shape{3, 3})
	awaitRecovery(t, w, time.Second, w.nodes()) // no node still learns the set
	long := 0
	for range 3000 {
		w.step()
		for _, f := range w.network.InFlight {
			if m, ok := f.Message.(lease.Message); ok && (len(m.Vector) > 0 || len(m.Holders.Nodes) > 0) {
				long++
			}
		}
	}
	if long > 0 {
		t.Errorf("%d messages have vectors or nodes while nothing changes, want 0", long)
	}
}

func TestInvalidHolderSetIsIgnored(t *testing.T) {
	g := lease.New("a", lease.DefaultConfig(), lease.HardState{}, clock.Reading{}, zeroRand)
	g.Configure(1, []store.NodeID{"a", "b", "c"}, []store.NodeID{"a"})
	g.Tick(clock.Reading{})
	nodes := func(ids ...store.NodeID) lease.HolderSet {
		return lease.HolderSet{ID: lease.ID{Number: 1, Proposer: "b"}, Nodes: ids}
	}
	tests := []struct {
		name string
		from store.NodeID
		m    lease.Message
	}{
		{"a set without nodes", "b", lease.Message{Step: lease.Request, Holders: nodes()}},
		{"a set from a node outside the group", "x", lease.Message{Step: lease.Request, Holders: nodes("a", "b")}},
	}
	for _, tt := range tests {
		g.Receive(clock.Reading{}, tt.from, &tt.m)
		if got := g.Holders(); got.Number != 0 {
			t.Errorf("%s: accepted as %v, want it ignored", tt.name, got)
		}
	}
}

func TestGroupIsBounded(t *testing.T) {
	cfg := lease.DefaultConfig()
	cfg.MaxNodes = 2
	g := lease.New("a", cfg, lease.HardState{}, clock.Reading{}, zeroRand)
	g.Configure(1, []store.NodeID{"a", "b", "c"}, []store.NodeID{"a"})
	for d := time.Duration(0); d < time.Second; d += 10 * time.Millisecond {
		for _, id := range []store.NodeID{"b", "c"} {
			g.Receive(at(d), id, &lease.Message{Step: lease.Request})
		}
		g.Tick(at(d))
		g.TakeMessages(nil, coversNothing)
	}
	if got := g.Holders().Nodes; !slices.Equal(got, []store.NodeID{"a", "b"}) {
		t.Errorf("with three nodes, the holders are %v, want the first MaxNodes, [a b]", got)
	}
}

// A node that finds the set full asks as seldom as the holders. It gets a lease when one leaves.
func TestFullHolderSetIsAskedSeldom(t *testing.T) {
	cfg := lease.DefaultConfig()
	cfg.MaxNodes = 2
	full := lease.HolderSet{ID: lease.ID{Number: 1, Proposer: "b"}, Nodes: []store.NodeID{"b", "c"}}
	g := lease.New("a", cfg, lease.HardState{Holders: full}, clock.Reading{}, zeroRand)
	g.Configure(1, []store.NodeID{"a", "b", "c"}, []store.NodeID{"b"})
	asked := 0
	for d := time.Duration(0); d < 3*time.Second; d += 10 * time.Millisecond {
		g.Tick(at(d))
		asked += len(g.TakeMessages(nil, coversNothing))
	}
	if most := int(3*time.Second/cfg.Renew) + 1; asked == 0 || asked > most {
		t.Errorf("the node asked %d times in 3 s, want 1 to %d", asked, most)
	}
}

func TestLease(t *testing.T) {
	g := lease.New("a", lease.DefaultConfig(), lease.HardState{}, clock.Reading{}, zeroRand)
	g.Configure(1, []store.NodeID{"a"}, []store.NodeID{"a"})
	reading := func(mono, ahead time.Duration) clock.Reading {
		return clock.Reading{Wall: int64(time.Hour + mono + ahead), Mono: mono}
	}
	for d := time.Duration(0); d <= 2*time.Second; d += 10 * time.Millisecond {
		g.Tick(reading(d, 0))
		g.TakeMessages(nil, coversNothing)
	}
	// The two clocks may move apart by a quarter of Config.Slack, which is 12.5 ms.
	tests := []struct {
		name string
		now  clock.Reading
		want bool
	}{
		{"now", reading(2*time.Second, 0), true},
		{"before the lease is over", reading(2700*time.Millisecond, 0), true},
		{"when it is over", reading(3*time.Second, 0), false},
		{"after the machine slept", reading(2*time.Second, 13*time.Millisecond), false},
		{"after the wall clock was set back", reading(2*time.Second, -13*time.Millisecond), false},
		{"with clocks that drift a little", reading(2*time.Second, 12*time.Millisecond), true},
	}
	for _, tt := range tests {
		if got := g.Lease().Valid(tt.now); got != tt.want {
			t.Errorf("%s: Valid = %v, want %v", tt.name, got, tt.want)
		}
	}
	if (lease.Lease{}).Valid(clock.Reading{}) {
		t.Error("the zero Lease is valid")
	}
}

// A grantor counts from its reply and a little longer than the holder, because the holder's clock
// may be slow.
func TestGrantorOutlastsHolder(t *testing.T) {
	cfg := lease.DefaultConfig()
	g := lease.New("g", cfg, lease.HardState{}, clock.Reading{}, zeroRand)
	g.Configure(0, []store.NodeID{"a", "b"}, []store.NodeID{"a", "b", "g"})
	request := func(now time.Duration, from store.NodeID, number uint64) bool {
		holders := lease.HolderSet{ID: lease.ID{Number: number, Proposer: from}, Nodes: []store.NodeID{from}}
		g.Receive(clock.Reading{Mono: now}, from, &lease.Message{Step: lease.Request, Holders: holders})
		out := g.TakeMessages(nil, coversNothing)
		return len(out) == 1 && out[0].To == from && out[0].Message.Granted
	}
	const answered = 100 * time.Millisecond
	if !request(answered, "a", 1) {
		t.Fatal("the first request is not granted")
	}
	end := answered + cfg.Lease + cfg.Slack
	if request(answered, "b", 2) {
		t.Error("another set is granted at once")
	}
	if request(end-1, "a", 1) {
		t.Error("the first set is granted again although a higher one waits")
	}
	if request(end-1, "b", 2) {
		t.Error("another set is granted before the first lease and its slack are over")
	}
	if !request(end, "b", 2) {
		t.Error("the higher set is not granted after the lease and its slack")
	}
}

// pair returns the Group of a, in a region of a and b where only b grants. Both are in
// firstHolders. The nonce is the result of all random draws, and so tells one process of a from
// another.
func pair(nonce uint64) *lease.Group {
	rand := func(string, uint64, uint64) uint64 { return nonce }
	g := lease.New("a", lease.DefaultConfig(), lease.HardState{Holders: firstHolders}, clock.Reading{}, rand)
	g.Configure(1, []store.NodeID{"a", "b"}, []store.NodeID{"b"})
	return g
}

// These are the nonces of two processes of a.
const firstBoot, secondBoot = 2, 4

// grantFor makes g request a lease, and returns a reply that grants it.
func grantFor(t *testing.T, g *lease.Group, now clock.Reading) lease.Message {
	t.Helper()
	g.Tick(now)
	requests := g.TakeMessages(nil, coversNothing)
	if len(requests) != 1 {
		t.Fatalf("a sends %d messages, want one request", len(requests))
	}
	reply := requests[0].Message
	reply.Step = lease.Reply
	reply.Granted = true
	return reply
}

// leasedPair returns a pair in which b has granted a lease, and the current time.
func leasedPair(t *testing.T) (*lease.Group, clock.Reading) {
	t.Helper()
	now := at(time.Hour)
	g := pair(firstBoot)
	reply := grantFor(t, g, now)
	g.Receive(now, "b", &reply)
	g.TakeMessages(nil, coversNothing)
	if !g.Lease().Valid(now) {
		t.Fatal("a has no lease, though b granted it")
	}
	return g, now
}

// firstHolders is the set that b proposed to a.
var firstHolders = lease.HolderSet{ID: lease.ID{Number: 1, Proposer: "b"}, Nodes: []store.NodeID{"a", "b"}}

func TestReplyToAFormerBootIsIgnored(t *testing.T) {
	now := at(time.Hour)
	g := pair(firstBoot)
	reply := grantFor(t, g, now)
	for _, tt := range []struct {
		name  string
		nonce uint64
		want  bool
	}{
		{"same process", firstBoot, true},
		{"after a restart", secondBoot, false},
	} {
		g := pair(tt.nonce)
		g.Tick(now)
		g.Receive(now, "b", &reply)
		g.TakeMessages(nil, coversNothing)
		if got := g.Lease().Valid(now); got != tt.want {
			t.Errorf("%s: lease by the reply = %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestGrantCountsOnceItsVectorIsCovered(t *testing.T) {
	now := at(time.Hour)
	g := pair(firstBoot)
	reply := grantFor(t, g, now)
	vector := store.VersionVector{{Origin: store.Origin{Node: "b"}, Seq: 1}}
	reply.Vector = vector
	g.Receive(now, "b", &reply)
	g.TakeMessages(nil, coversNothing)
	if g.Lease().Valid(now) {
		t.Error("a has a lease, though it lacks a write that its grantor has")
	}
	g.TakeMessages(vector, vector.Covers)
	if !g.Lease().Valid(now) {
		t.Error("a has no lease, though it has all writes of its grantor")
	}
}

func TestLateAckConfirmsNothing(t *testing.T) {
	g, now := leasedPair(t)
	own := store.Origin{Node: "a"}
	g.RecordWrite(now, store.Dot{Origin: own, Seq: 5})
	reports := []struct {
		name string
		seq  uint64
		tag  lease.ID
		want uint64
	}{
		{"an acknowledgment under another holder set", 5, lease.ID{Number: 2, Proposer: "b"}, 0},
		{"a delayed acknowledgment under this set", 3, firstHolders.ID, 0},
	}
	for _, tt := range reports {
		g.RecordAck(now, "b", store.Dot{Origin: own, Seq: tt.seq}, lease.Tag{Granted: tt.tag})
		g.TakeMessages(nil, coversNothing)
		if got := g.Confirmed().Seq; got != tt.want {
			t.Errorf("%s: confirmed %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestAckConfirmsOnlyWritesOfItsOrigin(t *testing.T) {
	g, now := leasedPair(t)
	own := store.Origin{Node: "a"}
	g.RecordWrite(now, store.Dot{Origin: own, Seq: 5})
	for _, tt := range []struct {
		origin store.Origin
		want   uint64
	}{
		{store.Origin{Node: "x"}, 0},
		{own, 4},
	} {
		dot := store.Dot{Origin: tt.origin, Seq: 4}
		g.RecordAck(now, "b", dot, lease.Tag{Granted: firstHolders.ID})
		g.TakeMessages(nil, coversNothing)
		if got := g.Confirmed().Seq; got != tt.want {
			t.Errorf("b holds %v: confirmed %d, want %d", dot, got, tt.want)
		}
	}
}

func TestRestartedGrantorWaits(t *testing.T) {
	for nodes, waits := range map[int]bool{1: false, 2: true} {
		w := healthyNet(t, 1, shape{nodes, 1})
		w.sites[0].crash(1)
		took, ok := w.until(2*time.Second, func() bool { return w.sites[0].started && haveLeases(w.nodes()) })
		if !ok {
			t.Fatalf("%d nodes have no leases after %v", nodes, took)
		}
		cfg := lease.DefaultConfig()
		const tolerance = 20 * time.Millisecond // the clock of the grantor may be 1% fast
		if waited := took >= cfg.Lease+cfg.Slack-tolerance; waited != waits {
			t.Errorf("%d nodes have leases after %v; want a wait of one lease and its slack: %v", nodes, took, waits)
		}
	}
}

// A node that leaves the region may answer `region` until its lease expires.
func TestRemovedNodeKeepsItsLease(t *testing.T) {
	w := healthyNet(t, 1, shape{4, 3})
	left := w.sites[:3]
	gone := w.sites[3]
	for _, s := range left {
		s.group.Configure(2, ids(left), ids(left))
	}
	gone.pausedUntil = forever
	_, ok := w.until(2*time.Second, func() bool {
		if !gone.servesRegion() {
			return true
		}
		if haveLeases(left) {
			t.Fatalf("%v have leases while %s has one in the former set", ids(left), gone.id)
		}
		return false
	})
	if !ok {
		t.Fatalf("the lease of %s does not expire", gone.id)
	}
	awaitRecovery(t, w, time.Second, left)
}

func TestSuspendedNodeRenewsItsLease(t *testing.T) {
	w := healthyNet(t, 1, shape{3, 3})
	s := w.sites[1]
	s.asleepUntil = w.now + 300
	for range 300 {
		w.step()
	}
	if s.servesRegion() {
		t.Error("a machine that was suspended uses earlier grants")
	}
	took, ok := w.until(time.Second, func() bool { return haveLeases(w.nodes()) })
	if !ok {
		t.Fatalf("not all nodes have leases again after %v", took)
	}
	if took > 20*time.Millisecond {
		t.Errorf("all nodes have leases again after %v, want them after one round trip", took)
	}
}

func TestValidate(t *testing.T) {
	if err := lease.DefaultConfig().Validate(); err != nil {
		t.Fatal(err)
	}
	tests := []struct {
		field string
		spoil func(c *lease.Config)
	}{
		{"Lease", func(c *lease.Config) { c.Lease = c.Silence }},
		{"Renew", func(c *lease.Config) { c.Renew = c.Retry - 1 }},
		{"Silence", func(c *lease.Config) { c.Silence = 2*c.Renew - 1 }},
	}
	for _, tt := range tests {
		c := lease.DefaultConfig()
		tt.spoil(&c)
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), tt.field) {
			t.Errorf("Validate with a bad %s = %v, want an error that names it", tt.field, err)
		}
	}
}

func BenchmarkWriteWithFiveHolders(b *testing.B) {
	w := newNet(1, shape{5, 5}, time.Millisecond)
	if _, ok := w.until(time.Second, func() bool { return haveLeases(w.nodes()) }); !ok {
		b.Fatal("no holder set")
	}
	s := w.sites[0]
	now := s.reading()
	tag := s.group.Tag()
	b.ReportAllocs()
	for b.Loop() {
		s.own.Seq++
		s.group.RecordWrite(now, s.own)
		for _, peer := range w.sites[1:] {
			s.group.RecordAck(now, peer.id, s.own, tag)
		}
		s.group.Tick(now)
		s.group.TakeMessages(s.synced, s.synced.Covers)
		if s.group.Confirmed() != s.own {
			b.Fatalf("confirmed %v, want %v", s.group.Confirmed(), s.own)
		}
	}
}

// The other nodes choose a set without a read-only node. It gets a lease again once it applies
// writes.
func TestReadOnlyNodeCostsOneLease(t *testing.T) {
	for _, sh := range shapes[2:] {
		w := healthyNet(t, 1, sh)
		full := w.sites[1]
		full.group.SetReadOnly(true)
		left := without(w.nodes(), 1)
		if _, ok := w.until(2*time.Second, func() bool { return !left[0].group.Holders().Has(full.id) }); !ok {
			t.Fatalf("%v: the read-only node has a lease after 2s without writes", sh)
		}
		full.stuck = true
		awaitRecovery(t, w, failover, left)
		for range 3000 {
			w.step()
			if full.group.Lease().Valid(full.reading()) {
				t.Fatalf("%v: the read-only node answers region again", sh)
			}
		}
		awaitRecovery(t, w, 50*time.Millisecond, left)
		full.stuck = false
		full.group.SetReadOnly(false)
		awaitRecovery(t, w, 3*time.Second, w.nodes())
	}
}

// A stopping node that is the only grantor could otherwise choose a set with no other holder than
// itself.
func TestStoppingGrantorDoesNotReturn(t *testing.T) {
	all := []store.NodeID{"a", "b"}
	cfg := lease.DefaultConfig()
	holders := lease.HolderSet{ID: lease.ID{Number: 1, Proposer: "a"}, Nodes: all}
	g := lease.New("a", cfg, lease.HardState{Holders: holders}, clock.Reading{}, zeroRand)
	g.Configure(1, all, all[:1])
	g.Release()
	for now := (clock.Reading{}); now.Mono < 4*cfg.Settle; now.Mono += cfg.Settle / 4 {
		g.Tick(now)
		if got, _ := g.Save(); !slices.Equal(got.Holders.Nodes, all[1:]) {
			t.Fatalf("the holders are %v at %v, want only b", got.Holders.Nodes, now.Mono)
		}
	}
}

// A new holder set ends all leases of the region, so a stopping node proposes one only if others
// would wait for it.
func TestStoppingNodeProposesNoNeedlessSet(t *testing.T) {
	all := []store.NodeID{"a", "b", "c"}
	tests := map[string]struct{ region, holders []store.NodeID }{
		"no longer in the region": {region: all[1:], holders: all},
		"not a holder":            {region: all, holders: all[1:]},
		"the only holder":         {region: all, holders: all[:1]},
	}
	for name, tt := range tests {
		state := lease.HardState{Holders: lease.HolderSet{ID: lease.ID{Number: 1, Proposer: "b"}, Nodes: tt.holders}}
		g := lease.New("a", lease.DefaultConfig(), state, clock.Reading{}, zeroRand)
		g.Configure(1, tt.region, tt.region)
		g.Release()
		g.Tick(clock.Reading{})
		sent := g.TakeMessages(nil, func(store.VersionVector) bool { return true })
		announced := slices.ContainsFunc(sent, func(e lease.Envelope) bool { return e.Message.Step == lease.Reply })
		if got, _ := g.Save(); got.Holders.Number != 1 {
			t.Errorf("%s: the set is %v, want it to stay set 1", name, got.Holders)
		}
		if announced {
			t.Errorf("%s: the node sends %v, want no announcement", name, sent)
		}
	}
}
