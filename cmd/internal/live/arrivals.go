package live

import (
	"maps"
	"slices"
	"sort"
	"time"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// An arrivalLog combines the reports of all nodes into the time at which each write arrived at each
// node.
//
// A node reports a write by name only if the write becomes the current version of its key. The
// others, which lost a conflict or were overwritten on their way, arrive when the node's version
// vector includes them. A machine that returns with an empty disk has a new replica, at which all
// writes arrive again.
type arrivalLog struct {
	writes   map[store.Version]*loggedWrite
	replicas []replicaLog
	current  []int // the index in replicas, by machine
}

// A replicaLog is the history of the version vector on one disk.
type replicaLog struct {
	machine int
	vector  map[string][]advance // by origin, in ascending order
}

type loggedWrite struct {
	key       string
	version   store.Version
	seq       uint64 // 0 if only its client reported it
	tombstone bool
	writer    int                   // the machine that accepted it, or unknownWriter
	accepted  time.Duration         // when the writer did so
	arrived   map[int]time.Duration // by the index of the replica
}

const unknownWriter = -1

// An advance says that a version vector included the writes of an origin up to seq from the time at
// on.
type advance struct {
	seq uint64
	at  time.Duration
}

func newArrivalLog(machines int) *arrivalLog {
	l := &arrivalLog{writes: map[store.Version]*loggedWrite{}, current: make([]int, machines)}
	for machine := range machines {
		l.beginReplica(machine)
	}
	return l
}

// beginReplica records that a machine has started on an empty disk.
func (l *arrivalLog) beginReplica(machine int) {
	l.current[machine] = len(l.replicas)
	l.replicas = append(l.replicas, replicaLog{machine: machine, vector: map[string][]advance{}})
}

// add records that a machine had a write at the given time, and returns that write.
func (l *arrivalLog) add(machine int, key string, v store.Version, at time.Duration) *loggedWrite {
	w := l.writes[v]
	if w == nil {
		w = &loggedWrite{key: key, version: v, writer: unknownWriter, arrived: map[int]time.Duration{}}
		l.writes[v] = w
	}
	w.arrive(l.current[machine], at)
	return w
}

func (w *loggedWrite) arrive(replica int, at time.Duration) {
	if earlier, ok := w.arrived[replica]; !ok || at < earlier {
		w.arrived[replica] = at
	}
}

// advance records an element of the version vector of a machine.
func (l *arrivalLog) advance(machine int, origin string, a advance) {
	vector := l.replicas[l.current[machine]].vector
	known := vector[origin]
	if len(known) == 0 || a.seq > known[len(known)-1].seq {
		vector[origin] = append(known, a)
	}
}

// finish adds the arrivals that follow from the version vectors, and returns all writes, oldest
// first.
func (l *arrivalLog) finish() []*loggedWrite {
	writes := slices.SortedFunc(maps.Values(l.writes), func(a, b *loggedWrite) int { return a.version.Compare(b.version) })
	last := map[string]uint64{}
	for _, w := range writes {
		origin := w.version.Origin.String()
		w.seq = max(w.seq, last[origin]+1) // a node that crashes does not report its last writes
		last[origin] = w.seq
		for replica := range l.replicas {
			advances := l.replicas[replica].vector[origin]
			i := sort.Search(len(advances), func(i int) bool { return advances[i].seq >= w.seq })
			if i < len(advances) {
				w.arrive(replica, advances[i].at)
			}
		}
	}
	return writes
}

// identify gives the version of w to the last of the unanswered requests for its key that can have
// caused it.
func (w *loggedWrite) identify(requests []*consistency.Op) {
	for _, o := range slices.Backward(requests) {
		sentToWriter := int(o.Node) == w.writer && o.Invoked <= w.accepted
		sameKind := w.tombstone == (o.Kind == consistency.Delete)
		if sentToWriter && sameKind && o.Version == (store.Version{}) {
			o.Version = w.version
			return
		}
	}
}
