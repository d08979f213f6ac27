package membership

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/store"
)

// A Membership stores its own place in the epoch, and when it saw each member by that member's
// index. Both must agree with a lookup by ID, while the members change.
func TestIndexesFollowTheEpoch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	all := []store.NodeID{"a", "b", "c", "d", "e", "f"}
	some := func() []store.NodeID {
		return slices.DeleteFunc(slices.Clone(all), func(store.NodeID) bool { return random.IntN(3) == 0 })
	}
	m := New(Member{Node: "c"}, DefaultConfig(), HardState{}, nil, nil)
	m.advanceTo(0)
	seen := map[store.NodeID]time.Duration{}
	for step := range 500 {
		m.advanceTo(time.Duration(step) * 2 * time.Second)
		if step%5 == 0 {
			next := Epoch{Number: m.Epoch().Number + 1}
			for _, id := range some() {
				next.Members = append(next.Members, Member{Node: id})
				if !m.Epoch().hasMember(id) {
					seen[id] = m.now
				}
			}
			m.adopt(next)
		}
		up := some()
		m.markAllSeen(up)
		for _, id := range up {
			seen[id] = m.now
		}

		if want := m.Epoch().hasMember("c"); m.IsMember() != want {
			t.Fatalf("step %d: IsMember = %v, want %v", step, m.IsMember(), want)
		}
		for _, member := range m.Epoch().Members {
			if got, want := m.silence(member.Node), m.now-seen[member.Node]; got != want {
				t.Fatalf("step %d: %s has been silent for %v, want %v", step, member.Node, got, want)
			}
		}
		want := m.Epoch().nodesWhere(func(member Member) bool { return member.Node != "c" && m.silent(member.Node) })
		if got := m.silentMembers(); !slices.Equal(got, want) {
			t.Fatalf("step %d: silentMembers = %v, want %v", step, got, want)
		}
	}
}
