package engine

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A frontier is the newest membership epoch and the highest stable timestamp that any node has
// published. The simulated operators consult it, because they see the whole cluster.
type frontier struct {
	epoch     membership.Epoch
	removedAt time.Duration // when an epoch last removed a member
	stable    clock.Timestamp
}

// advance records what a node has published at the time now.
func (f *frontier) advance(epoch *membership.Epoch, stable clock.Timestamp, now time.Duration) {
	if epoch.Number > f.epoch.Number {
		if slices.ContainsFunc(epoch.Removed, func(r membership.Removed) bool { return r.Epoch > f.epoch.Number }) {
			f.removedAt = now
		}
		f.epoch = *epoch
	}
	f.stable = clock.Later(f.stable, stable)
}

func (f *frontier) isMember(id store.NodeID) bool {
	_, member := f.epoch.Member(id)
	return member
}
