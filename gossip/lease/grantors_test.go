package lease_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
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

// changeGrantors changes the grantors, and lets sites learn of it. Unaffected sites learn late.
func (w *net) changeGrantors() {
	for _, s := range w.sites {
		slow := 20
		if !slices.Contains(w.affected(), s.i) {
			slow = 1000
		}
		if s.started && s.asleep <= w.now && s.paused <= w.now && s.grantorSet+1 < len(w.grantorSets) && w.rng.IntN(slow) == 0 {
			s.grantorSet++
			s.adopted = w.now
			s.configure()
		}
	}
	if w.rng.IntN(5) > 0 || !w.grantorsSettled() {
		return
	}
	next := slices.Clone(w.grantorSets[len(w.grantorSets)-1])
	for range 1 + w.extraChange() {
		i := w.rng.IntN(len(w.sites))
		switch at, has := slices.BinarySearch(next, i); {
		case has && len(next) > 1:
			next = slices.Delete(next, at, at+1)
		case !has && len(next) < 5:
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
		if w.breach != changeGranted && time.Duration(w.now-s.adopted)*w.tick < grantExpiry {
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

func TestGrantorsChange(t *testing.T) {
	var acks, fresh, changes int
	for seed := range uint64(seeds / 5) {
		sh := shapes[3+seed%3]
		w := runGrantorChanges(seed, sh, "")
		acks += w.acks
		fresh += w.fresh
		changes += len(w.grantorSets) - 1
		if w.failure != "" {
			t.Fatalf("seed %d, %v: %s", seed, sh, w.failure)
		}
	}
	t.Logf("%d writes acknowledged region, %d reads answered region, %d changes of grantors", acks, fresh, changes)
	if acks == 0 || fresh == 0 || changes < seeds/5 {
		t.Errorf("%d writes acknowledged region, %d reads answered region, %d changes of grantors: too few to mean anything",
			acks, fresh, changes)
	}
}

func TestGrantorChangeNeedsEachRule(t *testing.T) {
	if testing.Short() {
		t.Skip("searches hundreds of seeds for each broken rule")
	}
	for _, b := range []breach{changeUnknown, changeGranted, changeTwo} {
		t.Run(string(b), func(t *testing.T) {
			for seed := range uint64(seeds) {
				sh := shapes[3+seed%3]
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
	w := newNet(seed, sh, 5*time.Millisecond)
	w.breach = b
	w.loss = 50
	w.lazy = 30
	w.writes = []int{30, 100, 300, 1000}[seed/uint64(len(shapes))%4]
	w.grantorSets = [][]int{{0}}
	if sh.grantors > 1 && seed%2 == 0 {
		w.grantorSets[0] = append(w.grantorSets[0], 1)
	}
	for w.failure == "" && w.elapsed() < 15*time.Second {
		w.fault()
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

// The vectors of former grantors cover only the writes that a majority of those grantors had.
func TestNewGrantorsSendTheirVectors(t *testing.T) {
	g := pair(lease.HardState{Holders: firstHolders}, 2)
	g.Tick(clock.Reading{})
	request := g.TakeMessages(nil, coversNothing)[0].Message
	reply := request
	reply.Step = lease.Reply
	reply.Granted = true
	g.Receive(clock.Reading{}, "b", &reply)
	g.TakeMessages(nil, coversNothing)
	if !g.Lease().Valid(clock.Reading{}) {
		t.Fatal("a has no lease, though b granted it")
	}
	g.Configure(2, []store.NodeID{"a", "b"}, []store.NodeID{"b", "g"})
	g.Tick(clock.Reading{})
	out := g.TakeMessages(nil, coversNothing)
	if g.Lease().Valid(clock.Reading{}) {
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
