package server

import (
	"testing"
	"time"

	"hearsay/gossip"
)

func TestCatchUpLastsWhileTheBacklogShrinks(t *testing.T) {
	c := newCatchUp(0)
	for i, step := range []struct {
		lag  gossip.PeerLag
		want time.Duration
	}{
		{gossip.PeerLag{}, 0}, // no peer has reported yet
		{gossip.PeerLag{Known: true, MissingHere: 900}, 1},
		{gossip.PeerLag{Known: true, MissingHere: 500}, 2},
		{gossip.PeerLag{Known: true, MissingHere: 500}, 2}, // a node that is stuck does not wait forever
		{gossip.PeerLag{Known: true}, 2},
		{gossip.PeerLag{Known: true, MissingHere: 3}, 2}, // new writes are not a backlog
	} {
		c.observe(time.Duration(i), []gossip.PeerLag{step.lag})
		if c.advancedAt != step.want {
			t.Errorf("after step %d the wait counts from step %d, want %d", i, c.advancedAt, step.want)
		}
	}
}
