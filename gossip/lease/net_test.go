package lease_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/testnet"
	"hearsay/gossip/lease"
	"hearsay/store"
)

// These tests simulate one region with a single key. They check that a read which a node serves
// with its lease, a "`region` read", returns every write that was acknowledged at level `region`
// before the read began.
//
// This file has the network, site_test.go has the nodes and their clients, and fault_test.go has
// the faults.

// A shape is a region to test, given by its numbers of nodes and grantors. If there is one more
// grantor than nodes, it is a tiebreaker.
type shape struct {
	nodes, grantors int
}

func (s shape) String() string { return fmt.Sprintf("%d nodes, %d grantors", s.nodes, s.grantors) }

var shapes = []shape{{1, 1}, {2, 3}, {3, 3}, {4, 4}, {5, 5}, {6, 5}}

// A breach is a duty of a Group's owner that a net deliberately neglects.
type breach string

const (
	reportUnsynced  breach = "writes are reported before they are synced"
	readViewFirst   breach = "a read takes the read view before the clock"
	readViewLate    breach = "messages leave before the read view is shown"
	forgetHardState breach = "HardState is not kept"
	forgetHolders   breach = "only Granted of HardState is kept"
)

// A net simulates a region in virtual time. All randomness comes from one seed.
type net struct {
	rng     *rand.Rand
	breach  breach
	tick    time.Duration
	now     int // in ticks
	shape   shape
	sites   []*site
	network testnet.Network[int, any]
	cut     map[link]int // the tick at which each link works again

	// grantorSets has the indexes of the sites in each set of grantors so far. It is nil if they
	// never change.
	grantorSets [][]int

	// These are the mean intervals between random events.
	loseEvery  int // in messages; 0 if none is lost
	syncEvery  int // in steps of a site that have no other reason to sync
	writeEvery int // in ticks at each site; 0 if there are no writes

	holderSets  map[lease.ID][]store.NodeID // all that were ever sent
	lastAcked   int64                       // the greatest timestamp that was acknowledged at level `region`
	acks        int                         // the number of writes that were acknowledged at level `region`
	reads       int
	regionReads int    // the number of reads that were served with a lease
	failure     string // the first violation, if any
}

// A link is one direction between two sites, given by their indexes.
type link struct{ from, to int }

// forever is a number of ticks that no test reaches.
const forever = 1 << 30

// at returns a reading at which both clocks show d.
func at(d time.Duration) clock.Reading { return clock.Reading{Wall: int64(d), Mono: d} }

// zeroRand is a source of random numbers for tests that need none.
func zeroRand(string, uint64, uint64) uint64 { return 0 }

// A packet carries a lease.Message, a status or a []write between the sites with two indexes.
type packet = testnet.Packet[int, any]

// status is a site's version vector and Tag.
type status struct {
	vector store.VersionVector
	tag    lease.Tag
}

func newNet(seed uint64, sh shape, tick time.Duration) *net {
	w := &net{
		rng:        rand.New(rand.NewPCG(seed, 7)),
		tick:       tick,
		syncEvery:  1,
		shape:      sh,
		cut:        map[link]int{},
		holderSets: map[lease.ID][]store.NodeID{},
	}
	w.network.Delays = w.delays
	for i := range max(sh.nodes, sh.grantors) {
		s := &site{
			net:   w,
			index: i,
			id:    store.NodeID(fmt.Sprint("n", i)),
			rate:  990_000 + w.rng.Int64N(20_001), // within 1% of true time
			skew:  time.Duration(w.rng.IntN(500)) * time.Millisecond,
			log:   map[store.Origin][]int64{},
		}
		w.sites = append(w.sites, s)
	}
	return w
}

func (w *net) elapsed() time.Duration { return time.Duration(w.now) * w.tick }

func (w *net) nodes() []*site { return w.sites[:w.shape.nodes] }

func ids(sites []*site) []store.NodeID {
	list := make([]store.NodeID, len(sites))
	for i, s := range sites {
		list[i] = s.id
	}
	return list
}

func (w *net) fail(format string, args ...any) {
	if w.failure == "" {
		w.failure = fmt.Sprintf("at %v: ", w.elapsed()) + fmt.Sprintf(format, args...)
	}
}

func (w *net) send(from, to int, message any) { w.network.Send(w.elapsed(), from, to, message) }

// oneIn reports true with a probability of 1/n.
func (w *net) oneIn(n int) bool { return w.rng.IntN(n) == 0 }

// delays loses, delays and duplicates messages at random. A net that loses none delays each by at
// most three ticks.
func (w *net) delays(p packet) (delays []time.Duration) {
	const (
		delayEvery, duplicateEvery = 40, 40 // in messages
		maxDelayTicks              = 400
	)
	faulty := w.loseEvery > 0
	if w.cut[link{p.From, p.To}] > w.now || (faulty && w.oneIn(w.loseEvery)) {
		return nil
	}
	for copies := 1; copies > 0; copies-- {
		ticks := 1 + w.rng.IntN(3)
		if faulty && w.oneIn(delayEvery) {
			ticks += w.rng.IntN(maxDelayTicks)
		}
		if faulty && w.oneIn(duplicateEvery) {
			copies++
		}
		if max(p.From, p.To) >= w.shape.nodes { // the tiebreaker is far away
			ticks += int(40 * time.Millisecond / w.tick)
		}
		delays = append(delays, time.Duration(ticks)*w.tick)
	}
	return delays
}

// step advances the time by one tick.
func (w *net) step() {
	w.now++
	w.network.Deliver(w.elapsed(), func(p packet) {
		if to := w.sites[p.To]; to.started {
			to.inbox = append(to.inbox, p)
		}
	})
	for _, s := range w.sites {
		w.run(s)
	}
}

// run lets s do what its machine does in this tick.
func (w *net) run(s *site) {
	switch {
	case s.asleepUntil > w.now:
		s.slept += w.tick
		return
	case s.downUntil > w.now, s.pausedUntil > w.now:
		return
	case !s.started:
		s.boot()
	case s.exitsAt > 0 && s.exitsAt <= w.now:
		s.crash(1) // it restarts at once, while its old messages may still be in flight
		return
	}
	member := s.index < w.shape.nodes
	writes := member && w.writeEvery > 0 && w.oneIn(w.writeEvery)
	step := func() {
		if writes || len(s.inbox) > 0 || s.group.NextTick() <= s.reading().Mono || w.now >= s.nextStatus {
			s.step(writes)
		}
	}
	switch {
	case !member:
		step()
	case s.asleepUntil == w.now, w.oneIn(2): // reads do not wait for a step
		s.read()
		step()
	default:
		step()
		s.read()
	}
}

// until takes steps until done, for at most d. It returns how long that took.
func (w *net) until(d time.Duration, done func() bool) (time.Duration, bool) {
	for start := w.elapsed(); ; w.step() {
		if done() {
			return w.elapsed() - start, true
		}
		if w.elapsed()-start >= d {
			return d, false
		}
	}
}

// haveLeases reports whether exactly these sites hold leases, in one set.
func haveLeases(sites []*site) bool {
	for _, s := range sites {
		if !s.started || !s.servesRegion() {
			return false
		}
		if !slices.Equal(s.group.Holders().Nodes, ids(sites)) {
			return false
		}
	}
	return true
}
