package gossip

import (
	"math/rand/v2"
	"testing"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// leaseOwner is a member whose epoch and resolved timestamp a test can set.
type leaseOwner struct {
	epoch    membership.Epoch
	resolved clock.Timestamp
}

func (o *leaseOwner) Epoch() *membership.Epoch      { return &o.epoch }
func (o *leaseOwner) AckedThrough() clock.Timestamp { return o.resolved }
func (o *leaseOwner) EverResolved() clock.Timestamp { return o.resolved }

// Each lease group keeps a copy of its GrantorSet.MinResolved. The latest epoch must decide whether
// the node grants leases, both before and after the Tick that reconfigures the groups for that
// epoch.
func TestGrantsWaitForMinResolvedOfLatestEpoch(t *testing.T) {
	cfg := DefaultConfig()
	self := Peer{ID: "a1", Region: "a"}
	owner := &leaseOwner{}
	l := &leases{
		self:       self,
		cfg:        &cfg,
		rand:       func(string, uint64, uint64) uint64 { return 0 },
		membership: owner,
		peers:      newPeerSet(self, &cfg, nil),
		own:        &ownWrites{},
		progress:   owner,
		clones:     &cloneDetector{},
	}
	random := rand.New(rand.NewPCG(1, 0))
	timestamp := func() clock.Timestamp { return clock.Timestamp{Wall: clock.Time(random.Int64N(4))} }
	for step := range 500 {
		switch random.IntN(3) {
		case 0:
			tiebreaker := []store.NodeID{"a1", "a2"}[random.IntN(2)] // this node joins and leaves the group of b
			owner.epoch = membership.Epoch{
				Number:  owner.epoch.Number + 1,
				Members: []membership.Member{{Node: "a1", Region: "a"}, {Node: "a2", Region: "a"}, {Node: "b1", Region: "b"}},
				GrantorSets: []membership.GrantorSet{
					{Region: "a", Grantors: []store.NodeID{"a1", "a2"}, MinResolved: timestamp()},
					{Region: "b", Grantors: []store.NodeID{tiebreaker, "b1"}, MinResolved: timestamp()},
				},
			}
		case 1:
			l.Tick(clock.Reading{}, mode{joining: true})
		default:
			owner.resolved = timestamp()
		}
		for _, group := range l.groups {
			minResolved := owner.epoch.GrantorSet(group.region).MinResolved
			if got, want := l.mustNotGrant(clock.Reading{}, group), owner.resolved.Compare(minResolved) < 0; got != want {
				t.Fatalf("step %d: mustNotGrant in %s = %v, want %v with %v resolved and a minimum of %v",
					step, group.region, got, want, owner.resolved, minResolved)
			}
		}
	}
	if len(l.groups) != 2 {
		t.Errorf("the node has %d lease groups, want 2", len(l.groups))
	}
}
