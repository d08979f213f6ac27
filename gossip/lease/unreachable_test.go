package lease

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// unreachableByDefinition is Group.unreachable without the shortcut of Group.reachableUntil.
func unreachableByDefinition(g *Group) (ids []store.NodeID) {
	for _, p := range g.peers {
		if p != g.own && (g.readOnly || g.stopping || g.silent(g.waitingSince(p))) {
			ids = append(ids, p.id)
		}
	}
	return ids
}

// The shortcut must never hide a peer, whichever role the node has and however that role changes.
func TestUnreachableAgreesWithItsDefinition(t *testing.T) {
	cfg := DefaultConfig()
	origin := store.Origin{Node: "a"}
	regions := [][]store.NodeID{{"a", "b"}, {"a", "b", "c"}, {"b", "c"}}
	grantors := [][]store.NodeID{{"a", "b", "c"}, {"a", "b"}, {"a"}}
	random := rand.New(rand.NewPCG(1, 0))
	now := clock.Reading{}
	g := New("a", cfg, HardState{}, now, func(string, uint64, uint64) uint64 { return 0 })
	g.Configure(1, regions[0], grantors[0])
	var written uint64
	var shortcuts, nonEmpty int
	for step := range 20_000 {
		now.Mono += time.Duration(random.Int64N(int64(cfg.Silence / 10)))
		from := []store.NodeID{"b", "c"}[random.IntN(2)]
		m := Message{Step: Request}
		if random.IntN(10) == 0 {
			m.Unreachable = []store.NodeID{"a"}
		}
		switch action := random.IntN(100); {
		case action == 0:
			g.Configure(uint64(step), regions[random.IntN(3)], grantors[random.IntN(3)])
		case action < 5:
			g.SetReadOnly(action == 1)
		case action < 10:
			written++
			g.RecordWrite(now, store.Dot{Origin: origin, Seq: written})
		case action < 25:
			g.RecordAck(now, from, store.Dot{Origin: origin, Seq: written}, Tag{})
		case action < 45:
			g.Tick(now)
		case action < 75:
			m.Step = Reply
			m.Round = g.round
			g.Receive(now, from, &m)
		default:
			g.Receive(now, from, &m)
		}
		if g.now.Mono < g.reachableUntil {
			shortcuts++
		}
		got, want := g.unreachable(), unreachableByDefinition(g)
		if !slices.Equal(got, want) {
			t.Fatalf("step %d: unreachable = %v, want %v", step, got, want)
		}
		if len(want) > 0 {
			nonEmpty++
		}
	}
	if shortcuts == 0 || nonEmpty == 0 {
		t.Errorf("the shortcut applied %d times and a peer was unreachable %d times, want both", shortcuts, nonEmpty)
	}
}
