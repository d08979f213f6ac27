package backlog

import (
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/wire"
	"hearsay/sim"
	"hearsay/store"
)

// A Meter is a sim.Observer that follows each write to every machine. It passes all calls on to
// another observer.
type Meter struct {
	sim.Observer
	cluster sim.Cluster
	cfg     sim.Config
	encoder *wire.Encoder

	accepted  map[store.Version]bool // the writes that are accepted but not yet durable
	writes    []*write               // in the order in which they became durable
	newest    map[store.Key]*write
	crossings []*crossing // in the order in which they were needed
	machines  []machine
}

// A write is a write that has become durable.
type write struct {
	key         store.Key
	version     store.Version
	bytes       int64
	overwritten time.Duration // or never
}

// A crossing is a write that no machine of a region had.
type crossing struct {
	*write
	from, to    int // regions
	needed      time.Duration
	first, last time.Duration // when the first and the last machine of the region showed the write; first may be never
}

// A gap is a write that one machine does not show yet.
type gap struct {
	write    *write
	crossing *crossing // nil if the machine's region had the write
}

// A machine is the Meter's state for one machine.
type machine struct {
	gaps    map[store.Key][]gap
	running []period // the periods in which its node was up
}

// NewMeter returns a Meter that wraps checker, and adds it to hooks.Applied. Use both for a single
// run.
func NewMeter(hooks *sim.Hooks, checker sim.Observer) *Meter {
	m := &Meter{Observer: checker, encoder: wire.NewEncoder(), accepted: map[store.Version]bool{}, newest: map[store.Key]*write{}}
	listener := hooks.Applied
	hooks.Applied = func(machine int, key store.Key, v store.Version, at time.Duration) {
		m.applied(machine, key, v)
		if listener != nil {
			listener(machine, key, v, at)
		}
	}
	return m
}

// Start implements sim.Observer.
func (m *Meter) Start(c sim.Cluster, stats *sim.Stats) {
	m.Observer.Start(c, stats)
	m.cluster = c
	m.cfg = c.Config()
	for range m.cfg.Nodes {
		m.machines = append(m.machines, machine{gaps: map[store.Key][]gap{}})
	}
}

// Booted implements sim.Observer.
func (m *Meter) Booted(at sim.Machine) {
	m.Observer.Booted(at)
	state := &m.machines[at.Index()]
	state.running = append(state.running, period{from: m.cluster.Now(), until: never})
}

// Crashed implements sim.Observer.
func (m *Meter) Crashed(at sim.Machine) {
	m.Observer.Crashed(at)
	running := m.machines[at.Index()].running
	for i := range running {
		running[i].until = min(running[i].until, m.cluster.Now())
	}
}

// WriteAccepted implements sim.Observer.
func (m *Meter) WriteAccepted(at sim.Machine, w *sim.ClientWrite, covered store.VersionVector) {
	m.Observer.WriteAccepted(at, w, covered)
	if !w.Retry {
		m.accepted[w.Version] = true
	}
}

// DiskReplaced implements sim.Observer. The writes that the region has lost with the disk must
// cross again.
func (m *Meter) DiskReplaced(at sim.Machine) {
	m.Observer.DiskReplaced(at)
	state := &m.machines[at.Index()]
	to := m.regionOf(at)
	for _, w := range m.writes {
		lacked := slices.ContainsFunc(state.gaps[w.key], func(g gap) bool { return g.write == w })
		if lacked || w.overwritten != never || holds(at.Disk(), w.key, w.version) {
			continue
		}
		if from, ok := m.nearestHolder(w, to); ok {
			state.gaps[w.key] = append(state.gaps[w.key], gap{write: w, crossing: m.addCrossing(w, from, to)})
		}
	}
}

// applied is called when a write arrives at a machine. That happens first at the writer.
func (m *Meter) applied(machine int, key store.Key, v store.Version) {
	if m.accepted[v] {
		delete(m.accepted, v)
		m.addWrite(key, v)
	}
	m.closeGaps(machine, key, v)
}

// addWrite records a write that has just become durable, and a gap at each machine that lacks it.
func (m *Meter) addWrite(key store.Key, v store.Version) {
	now := m.cluster.Now()
	writer := m.cluster.Machine(v.Origin.Node)
	w := &write{key: key, version: v, overwritten: never}
	if e, err := writer.Disk().Get(key); err == nil && e.Version == v {
		w.bytes = m.size(e)
	}
	m.writes = append(m.writes, w)

	switch old := m.newest[key]; {
	case old == nil:
		m.newest[key] = w
	case old.version.Compare(v) < 0:
		m.newest[key] = w
		old.overwritten = now
	default:
		w.overwritten = now
	}

	crossings := make([]*crossing, m.cfg.Regions)
	for to := range crossings {
		crossings[to] = m.addCrossing(w, m.regionOf(writer), to)
	}
	for _, at := range m.cluster.Machines() {
		if !holds(at.Disk(), key, v) {
			gaps := m.machines[at.Index()].gaps
			gaps[key] = append(gaps[key], gap{write: w, crossing: crossings[m.regionOf(at)]})
		}
	}
}

// addCrossing records that w has to travel from one region to another. It returns nil if the
// regions are the same.
func (m *Meter) addCrossing(w *write, from, to int) *crossing {
	if from == to {
		return nil
	}
	c := &crossing{write: w, from: from, to: to, needed: m.cluster.Now(), first: never}
	m.crossings = append(m.crossings, c)
	return c
}

// closeGaps records that a machine shows version v of key, and therefore needs no older version
// either.
func (m *Meter) closeGaps(machine int, key store.Key, v store.Version) {
	state := &m.machines[machine]
	state.gaps[key] = slices.DeleteFunc(state.gaps[key], func(g gap) bool {
		if g.write.version.Compare(v) > 0 {
			return false
		}
		state.noteArrival(g, m.cluster.Now())
		return true
	})
	if len(state.gaps[key]) == 0 {
		delete(state.gaps, key)
	}
}

// noteArrival records that the write of g has arrived at m.
func (m *machine) noteArrival(g gap, now time.Duration) {
	if c := g.crossing; c != nil {
		c.first = min(c.first, now)
		// The link is not to blame for a machine that has been down since the write entered its
		// region.
		if c.first == now || m.ranThroughout(c.first, now) {
			c.last = now
		}
	}
}

func (m *machine) ranThroughout(from, to time.Duration) bool {
	return slices.ContainsFunc(m.running, func(p period) bool { return p.contains(from) && p.contains(to) })
}

// nearestHolder returns the region that stores w and is nearest to the region to, or false if no
// disk has w.
func (m *Meter) nearestHolder(w *write, to int) (nearest int, ok bool) {
	paths := m.cfg.Network.Paths
	for _, at := range m.cluster.Machines() {
		switch from := m.regionOf(at); {
		case !holds(at.Disk(), w.key, w.version):
		case from == to:
			return to, true
		case !ok || paths[from][to].Least < paths[nearest][to].Least:
			nearest = from
			ok = true
		}
	}
	return nearest, ok
}

func (m *Meter) regionOf(at sim.Machine) int { return m.cfg.Topology.Home[at.Index()] }

// size returns the bytes that e adds to a log batch, plus its value if that travels in chunks. The
// batch begins with another entry, because its first entry also carries what all of them have in
// common.
func (m *Meter) size(e *store.Entry) int64 {
	batch := &gossip.LogBatch{Origin: e.Version.Origin}
	lengthWith := func(next store.Entry) int64 {
		next.Seq = batch.Through() + 1
		batch.Rows = append(batch.Rows, gossip.BatchRow{Timestamp: next.Version.Timestamp, Entry: len(batch.Entries)})
		batch.Entries = append(batch.Entries, &next)
		return int64(len(sim.Must(m.encoder.Append(nil, batch))))
	}
	other := store.Key{Namespace: e.Key.Namespace, Name: "a"}
	if other == e.Key {
		other.Name = "b"
	}
	before := lengthWith(store.Entry{Key: other, Version: e.Version})
	bytes := lengthWith(*e) - before
	if e.Manifest != nil {
		bytes += e.Manifest.Size
	}
	return bytes
}

// holds reports whether r has version v of key, or a newer one.
func holds(r store.Reader, key store.Key, v store.Version) bool {
	e, err := r.Get(key)
	return err == nil && e.Version.Compare(v) >= 0
}
