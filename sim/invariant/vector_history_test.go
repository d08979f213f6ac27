package invariant

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// Origins come, go, advance and roll back.
func TestVectorHistoryReturnsEachVector(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var history vectorHistory
	all := make([]store.VersionVector, 200)
	for i := range all {
		for _, id := range []store.NodeID{"a", "b", "c", "d"} {
			all[i].Reset(store.Origin{Node: id}, rng.Uint64N(3))
		}
		history.add(time.Duration(i), all[i], clock.Timestamp{Wall: clock.Time(i)})
	}
	for i, want := range all {
		if got, stable := history.at(time.Duration(i)); !slices.Equal(got, want) || stable.Wall != clock.Time(i) {
			t.Fatalf("at %d the history has %v and %v, want %v", i, got, stable, want)
		}
	}
}
