package lease_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// These are the duties of a Group's owner when the grantors change; see gossip/membership.
const (
	changeUnknown breach = "grantors change before all adopted the former ones"
	changeGranted breach = "grantors change while former leases last"
	changeTwo     breach = "two grantors change at once"
)

// grantExpiry is longer than any lease, by any clock.
const grantExpiry = 1200 * time.Millisecond

// spreadGrantors lets some sites learn of the next set of grantors. Sites that the last change does
// not affect learn of it much later.
func (w *net) spreadGrantors() {
	for _, s := range w.sites {
		meanTicks := 20
		if !slices.Contains(w.affected(), s.index) {
			meanTicks = 1000
		}
		running := s.started && s.asleepUntil <= w.now && s.pausedUntil <= w.now
		behind := s.grantorSet+1 < len(w.grantorSets)
		if running && behind && w.oneIn(meanTicks) {
			s.grantorSet++
			s.adoptedAt = w.now
			s.configure()
		}
	}
}

// changeGrantors occasionally adds or removes a grantor, if the last change is complete.
func (w *net) changeGrantors() {
	if !w.oneIn(5) || !w.grantorsSettled() {
		return
	}
	next := slices.Clone(w.grantorSets[len(w.grantorSets)-1])
	for range 1 + w.extraChange() {
		i := w.rng.IntN(len(w.sites))
		switch at, has := slices.BinarySearch(next, i); {
		case has && len(next) > 1:
			next = slices.Delete(next, at, at+1)
		case !has && len(next) < membership.MaxGrantors:
			next = slices.Insert(next, at, i)
		}
	}
	w.grantorSets = append(w.grantorSets, next)
}

// extraChange returns how many grantors change at once in addition to the one that the rules allow.
func (w *net) extraChange() int {
	if w.breach == changeTwo {
		return 1
	}
	return 0
}

// affected returns the present and the former grantors.
func (w *net) affected() []int {
	n := len(w.grantorSets) - 1
	return slices.Concat(w.grantorSets[n], w.grantorSets[max(0, n-1)])
}

// grantorsSettled reports whether no lease depends on former grantors.
func (w *net) grantorsSettled() bool {
	if len(w.grantorSets) == 1 || w.breach == changeUnknown {
		return true
	}
	n := len(w.grantorSets) - 1
	present := w.grantorSets[n]
	concerned := w.affected()
	for _, i := range concerned {
		s := w.sites[i]
		if !s.started || s.grantorSet < n {
			return false
		}
		if w.breach != changeGranted && time.Duration(w.now-s.adoptedAt)*w.tick < grantExpiry {
			return false
		}
	}
	for _, i := range present {
		for _, j := range concerned {
			if !w.sites[i].synced.Covers(w.sites[j].synced) {
				return false
			}
		}
	}
	return true
}

// configure gives s the grantors that it knows.
func (s *site) configure() {
	w := s.net
	grantors := make([]store.NodeID, len(w.grantorSets[s.grantorSet]))
	for i, site := range w.grantorSets[s.grantorSet] {
		grantors[i] = w.sites[site].id
	}
	s.group.Configure(uint64(s.grantorSet), ids(w.nodes()), grantors)
}

// largeShape returns one of the shapes with four or more nodes, which leave room for different sets
// of grantors.
func largeShape(seed uint64) shape {
	large := shapes[3:]
	return large[int(seed)%len(large)]
}

func TestGrantorsChange(t *testing.T) {
	var acks, regionReads, changes int
	const runs = seeds / 5
	for seed := range uint64(runs) {
		sh := largeShape(seed)
		w := runGrantorChanges(seed, sh, "")
		acks += w.acks
		regionReads += w.regionReads
		changes += len(w.grantorSets) - 1
		if w.failure != "" {
			t.Fatalf("seed %d, %v: %s", seed, sh, w.failure)
		}
	}
	t.Logf("%d writes acknowledged region, %d reads answered region, %d changes of grantors", acks, regionReads, changes)
	if acks == 0 {
		t.Error("no write was acknowledged at level region")
	}
	if regionReads == 0 {
		t.Error("no read was served with a lease")
	}
	if changes < runs {
		t.Errorf("the grantors changed %d times in %d runs, want at least once for each run", changes, runs)
	}
}

func TestGrantorChangeNeedsEachRule(t *testing.T) {
	testenv.LongOnly(t, "searches hundreds of seeds for each broken rule")
	for _, b := range []breach{changeUnknown, changeGranted, changeTwo} {
		t.Run(string(b), func(t *testing.T) {
			for seed := range uint64(seeds) {
				sh := largeShape(seed)
				if w := runGrantorChanges(seed, sh, b); w.failure != "" {
					t.Logf("seed %d, %v: %s", seed, sh, w.failure)
					return
				}
			}
			t.Error("no seed detects the broken rule")
		})
	}
}

// runGrantorChanges is runFaults with changes of grantors.
func runGrantorChanges(seed uint64, sh shape, b breach) *net {
	w := newFaultyNet(seed, sh, b)
	w.grantorSets = [][]int{{0}}
	if sh.grantors > 1 && seed%2 == 0 {
		w.grantorSets[0] = append(w.grantorSets[0], 1)
	}
	for w.failure == "" && w.elapsed() < runLength {
		w.injectFaults()
		w.spreadGrantors()
		w.changeGrantors()
		w.step()
	}
	if w.failure != "" {
		w.failure += fmt.Sprint(", grantors were ", w.grantorSets)
	}
	return w
}

// A grantor with a later epoch does not count in a majority of former grantors.
func TestGrantorRejectsStaleGrantorEpoch(t *testing.T) {
	for _, tt := range []struct {
		grantorEpoch uint64
		want         bool
	}{{6, false}, {7, true}, {8, true}} {
		g := lease.New("g", lease.DefaultConfig(), lease.HardState{}, clock.Reading{}, zeroRand)
		g.Configure(7, []store.NodeID{"a", "b"}, []store.NodeID{"b", "g"})
		holders := lease.HolderSet{ID: lease.ID{Number: 1, Proposer: "a"}, Nodes: []store.NodeID{"a"}}
		request := lease.Message{Step: lease.Request, Holders: holders, GrantorEpoch: tt.grantorEpoch}
		g.Receive(clock.Reading{}, "a", &request)
		if out := g.TakeMessages(nil, coversNothing); len(out) != 1 || out[0].Message.Granted != tt.want {
			t.Errorf("g knows grantor epoch 7 and a knows %d: reply %+v, want granted = %v", tt.grantorEpoch, out, tt.want)
		}
	}
}

func TestRemovedGrantorGetsNoLease(t *testing.T) {
	for want, region := range map[bool][]store.NodeID{true: {"a", "b"}, false: {"b"}} {
		g := lease.New("g", lease.DefaultConfig(), lease.HardState{}, clock.Reading{}, zeroRand)
		g.Configure(7, region, []store.NodeID{"a", "b", "g"})
		holders := lease.HolderSet{ID: lease.ID{Number: 1, Proposer: "a"}, Nodes: []store.NodeID{"a", "b"}}
		g.Receive(clock.Reading{}, "a", &lease.Message{Step: lease.Request, Holders: holders, GrantorEpoch: 7})
		if out := g.TakeMessages(nil, coversNothing); len(out) != 1 || out[0].Message.Granted != want {
			t.Errorf("the region has the members %v: reply to a %+v, want granted = %v", region, out, want)
		}
	}
}

// The vectors of former grantors cover only the writes that a majority of those grantors had.
func TestNewGrantorsSendTheirVectors(t *testing.T) {
	g, now := leasedPair(t)
	g.Configure(2, []store.NodeID{"a", "b"}, []store.NodeID{"b", "g"})
	g.Tick(now)
	out := g.TakeMessages(nil, coversNothing)
	if g.Lease().Valid(now) {
		t.Error("a has a lease by a grant of former grantors")
	}
	for _, env := range out {
		if m := env.Message; m.Step == lease.Request && (m.Known || m.GrantorEpoch != 2) {
			t.Errorf("a asks %s with Known = %v in grantor epoch %d, want false in epoch 2", env.To, m.Known, m.GrantorEpoch)
		}
	}
	if len(out) != 2 {
		t.Errorf("a asks %d grantors, want b and g", len(out))
	}
}
