package live

import (
	"context"
	"fmt"
	"strings"
	"time"

	"hearsay/node/client"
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
	if r.failedAt == nil {
		r.failedAt = map[place]time.Duration{}
	}
	where := place{key: o.Key, machine: int(o.Node)}
	if first, ok := r.failedAt[where]; !ok || o.Invoked < first {
		r.failedAt[where] = o.Invoked
	}
}

// reportForeignWrite disturbs the run if a node has accepted a write that none of its requests can
// explain. A request that failed can: it may have taken effect, and if it was refused, the checkers
// must hear of that.
func (r *run) reportForeignWrite(writes []*loggedWrite) {
	for _, w := range writes {
		if r.written[w.version] || w.writer == unknownWriter || !r.ownsNamespace() {
			continue
		}
		// The time of the write is an estimate; see startEstimate.
		latest := w.accepted + r.nodes[w.writer].start.roundTrip
		if first, failed := r.failedAt[place{key: w.key, machine: w.writer}]; failed && first <= latest {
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

// deletesNamespace reports whether a is the deletion of the run's namespace, which is a tombstone
// with its ID in a system namespace.
func (r *run) deletesNamespace(a client.Arrival) bool {
	return a.Tombstone && a.Key == r.namespaceID && strings.HasPrefix(a.Namespace, store.SystemPrefix)
}

// noteDeletion records that the namespace was deleted at the given time of the run. An Application
// may delete the one that it was given. It requires r.mu.
func (r *run) noteDeletion(at time.Duration) {
	r.isDeleted = true
	if r.ownsNamespace() {
		r.disturbNamespace(at, "deleted this run's namespace")
	}
}

// reportForeignProfile disturbs the run if its namespace has another profile than it has set.
func (r *run) reportForeignProfile(ctx context.Context) {
	if !r.ownsNamespace() || r.audit.disturbance() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	got, err := r.cluster.Nodes[0].account().Profile(ctx, r.namespaceID)
	if err == nil && got != r.cfg.Profile.String() { // a namespace that is missing is left to the checkers
		r.disturbNamespace(r.now(), "had changed the profile of this run's namespace to %s", got)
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
