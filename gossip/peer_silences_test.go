package gossip

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip/membership"
)

// A member is silent since its last news, whichever members have come and gone since then.
func TestSilenceOutlastsAChangeOfMembers(t *testing.T) {
	var s silences
	s.followMembers(time.Second, []membership.Member{{Node: "b"}, {Node: "c"}})
	s.followMembers(2*time.Second, []membership.Member{{Node: "c"}, {Node: "d"}})
	s.followMembers(3*time.Second, []membership.Member{{Node: "a"}, {Node: "c"}, {Node: "d"}})
	want := []silence{ // of a, c and d
		{changedAt: 3 * time.Second, askedAt: 3 * time.Second},
		{changedAt: time.Second, askedAt: time.Second},
		{changedAt: 2 * time.Second, askedAt: 2 * time.Second},
	}
	if !slices.Equal(s.members, want) {
		t.Errorf("the silences are %+v, want %+v", s.members, want)
	}
}
