package sim_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/store"
)

func TestViolationCountsTimeFromTheWarmup(t *testing.T) {
	cfg := sim.Config{Warmup: 4 * time.Second}
	written := clock.Timestamp{Wall: sim.TimeAt(4500 * time.Millisecond), Logical: 2}
	origin := store.Origin{Node: "b-1", Incarnation: store.Incarnation{Start: written, Nonce: 7}}
	v := cfg.NewViolation(sim.SessionOrder, 5500*time.Millisecond, "a-1", "lacks write %d of %v, version %v, and has resolved %v",
		1, origin, store.Version{Timestamp: written, Origin: origin}, clock.Timestamp{})
	const want = "SessionOrder violated at 1.5s on a-1: lacks write 1 of b-1, version 500ms+2@b-1, and has resolved never"
	if got := v.Error(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
