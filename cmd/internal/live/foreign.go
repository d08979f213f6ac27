package live

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node/client"
	"hearsay/node/kv/profile"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// This file notices changes that others make to the namespace of a run. Its history lacks them, so
// the checkers would take them for lost writes and for reads from thin air.
//
// Each rule needs a node's own report that a client has asked for the change. A value or a
// namespace that merely appears or vanishes may be the store's fault, and is left to the checkers.

// A place is a key at a machine.
type place struct {
	key     string
	machine int
}

// ownsNamespace reports whether the run's own clients use its namespace. Otherwise the Application
// does, and the history omits some of its requests.
func (r *run) ownsNamespace() bool { return r.app == nil || r.cfg.Sessions > 0 }

// noteFailedWrite records a write that timed out or was refused. It requires r.mu.
func (r *run) noteFailedWrite(o consistency.Op) {
	if r.failed == nil {
		r.failed = map[place][]consistency.Op{}
	}
	where := place{key: o.Key, machine: int(o.Node)}
	r.failed[where] = append(r.failed[where], o)
}

// reportForeignWrite disturbs the run if a node has accepted a write that none of its requests can
// explain.
func (r *run) reportForeignWrite(writes []*loggedWrite) {
	hashes := map[store.Version]uint64{}
	for c, versions := range r.seen {
		for _, v := range versions {
			hashes[v] = c.hash
		}
	}
	for _, w := range writes {
		if r.written[w.version] || w.writer == unknownWriter || !r.ownsNamespace() || r.mayHaveCaused(w, hashes) {
			continue
		}
		verb := "wrote"
		if w.tombstone {
			verb = "deleted"
		}
		r.disturbNamespace(w.accepted, "%s the key %.100q of this run's namespace at %s", verb, w.key, r.cluster.Nodes[w.writer].Name)
		return
	}
}

// mayHaveCaused reports whether w may come from a write of the run that failed. hashes has the
// contents of the versions that somebody has seen.
//
// Such a request can take effect at any later time, as after a pause of its node. It explains
// another value than its own only if the node accepted that while the request was under way. The
// store may have damaged the value then, which the checkers must be able to report.
func (r *run) mayHaveCaused(w *loggedWrite, hashes map[store.Version]uint64) bool {
	hash, isSeen := hashes[w.version]
	inaccuracy := r.nodes[w.writer].start.roundTrip // of w.accepted; see startEstimate
	return slices.ContainsFunc(r.failed[place{key: w.key, machine: w.writer}], func(o consistency.Op) bool {
		hasOtherValue := isSeen && hash != o.Hash
		return o.Invoked <= w.accepted+inaccuracy && (!hasOtherValue || w.accepted-inaccuracy <= o.Returned)
	})
}

// noteSetting examines the arrival of a write outside the run's namespace, at the given time of the
// run. The state of that namespace is stored under its ID in system namespaces, where a tombstone
// means that it is deleted. An Application may delete the one that it was given, or change its
// profile. noteSetting requires r.mu.
func (r *run) noteSetting(a client.Arrival, v store.Version, at time.Duration) {
	if a.Key != r.namespaceID || !strings.HasPrefix(a.Namespace, store.SystemPrefix) {
		return
	}
	var change string
	switch isProfile := a.Namespace == profile.Unset(r.namespaceID).Key.Namespace; {
	case a.Tombstone && !isProfile:
		r.isDeleted = true
		change = "deleted this run's namespace"
	case isProfile && r.profileBy == (store.Version{}):
		r.profileBy = v
	case isProfile && v != r.profileBy:
		change = "changed the profile of this run's namespace"
	}
	if change != "" && r.ownsNamespace() {
		r.disturbNamespace(at, "%s", change)
	}
}

// disturbNamespace records what somebody else did at the given time of the run.
func (r *run) disturbNamespace(at time.Duration, format string, args ...any) {
	r.audit.record(disturbance{
		at:          r.client.start.Add(at),
		reason:      "somebody else " + fmt.Sprintf(format, args...),
		inNamespace: true,
	})
}
