package play

import (
	"math"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/store"
)

// A NodeState is the state of one node over time. Each list is sorted by time and has an element
// only where something changed, so the state at a time consists of the latest elements up to that
// time.
type NodeState struct {
	Readings []Reading    `json:"readings"`
	Entries  []Entry      `json:"entries"`
	Vector   []Dot        `json:"vector"`
	Cache    []CachedRead `json:"cache"`
	// Sparse is the time from which the node's clocks are only sampled, to limit the size of the
	// recording. It is nil if every change was recorded.
	Sparse *Millis `json:"sparse,omitempty"`
}

// A Timestamp is a clock.Timestamp whose physical part is relative to time 0.
type Timestamp struct {
	Wall    Millis `json:"wall"`
	Logical uint32 `json:"logical"`
}

// A Reading has a node's clocks, and what the node knows about its own progress. Until the next
// Reading, Wall and Staleness grow with the time and the other fields stay the same. All fields but
// At and Wall are nil while the node has no power, or does not know their value.
type Reading struct {
	At     Millis     `json:"at"`
	Wall   Millis     `json:"wall"`             // the machine's wall clock, relative to time 0
	Hybrid *Timestamp `json:"hybrid,omitempty"` // the latest timestamp of the node's hybrid logical clock
	Stable *Timestamp `json:"stable,omitempty"` // every member has every write up to this timestamp
	// Staleness is the bound that the node would state for a read; see node.ReadView.Staleness.
	Staleness *Millis `json:"staleness,omitempty"`
	// Heard has, for each node, the timestamp up to which this node has all of that node's
	// writes, rounded down to a millisecond; see gossip.MemberProgress.
	Heard []*Millis `json:"heard,omitempty"`
}

// An Entry is what a node stores for a key, from At until the next Entry for that key.
type Entry struct {
	At  Millis `json:"at"`
	Key string `json:"key"`
	// Write is the operation that wrote the entry. It is -1 if the node no longer has an entry,
	// because it collected the tombstone or lost the entry in a crash.
	Write     int       `json:"write"`
	Timestamp Timestamp `json:"timestamp"`
	Tombstone bool      `json:"tombstone,omitempty"`
	Unsynced  bool      `json:"unsynced,omitempty"` // a crash would lose the entry
}

// A Dot is one element of a node's version vector, from At until the next Dot for the same Node and
// Incarnation.
type Dot struct {
	At   Millis `json:"at"`
	Node int    `json:"node"`
	// Incarnation numbers the origins of Node from 0. A node's first write after each start begins
	// a new origin.
	Incarnation int    `json:"incarnation"`
	Seq         uint64 `json:"seq"` // 0 if the vector no longer lists the origin
}

// A CachedRead is the response that a node's cache repeats for a key, from At until Until or the
// next CachedRead for that key. If the cache drops a response early, At equals Until.
type CachedRead struct {
	At    Millis `json:"at"`
	Until Millis `json:"until"`
	Key   string `json:"key"`
	Write int    `json:"write"` // the operation that wrote the cached entry, or -1 if there was none
}

// A Bookmark lists the writes that a person's session must see, from At until the session gets a
// newer bookmark.
type Bookmark struct {
	At     Millis `json:"at"`
	Person int    `json:"person"`
	// Writes lists the operations that the bookmark names. Each also stands for the earlier writes
	// of its origin.
	Writes []int `json:"writes"`
	Dots   []Dot `json:"dots"` // for each of Writes, the dot that a node's version vector must reach
	// Through is set if the bookmark also covers every write up to a timestamp.
	Through *Timestamp `json:"through,omitempty"`
}

// Nearly every status changes what a node knows of the others' progress, and each record of that
// has a timestamp for every node, so a long run or one with many nodes would be too large. Once a
// node has used its share of maxHeard timestamps, its clocks are recorded only once per
// sparseInterval, and whenever its data changes, its wall clock jumps, or it stops or starts. The
// other lists are bounded by the number of operations and faults.
const (
	maxHeard              = 12_000
	sparseInterval Millis = 250
)

// Smaller differences than these come from the drift of a clock, and are not recorded as changes.
const (
	minCacheChange Millis = 50   // of CachedRead.Until
	minClockJump   Millis = 0.05 // of Reading.Wall
)

// An inspector records the state of each node and the bookmark of each person, and passes every
// event on to the next observer. It only reads from the machines, so it does not change the run.
type inspector struct {
	sim.Observer
	r       *recorder
	cluster sim.Cluster
	nodes   []inspected
	origins []store.Origin // in the order of their first writes
	faulted bool           // the current event begins or ends a fault
}

// inspected is the state of a node as it was last recorded.
type inspected struct {
	entries  map[store.Key]Entry
	unsynced bool
	running  bool
	vector   store.VersionVector
	cache    []CachedRead
	clocks   clocks
	members  []gossip.MemberProgress
}

// clocks has those of a node's timestamps that are cheap to check for changes.
type clocks struct {
	hybrid, stable clock.Timestamp
	bounded        bool // the staleness is known
}

func (r *recorder) timestamp(t clock.Timestamp) Timestamp {
	return Timestamp{Wall: r.stamp(t.Wall), Logical: t.Logical}
}

// wall converts nanoseconds since the Unix epoch to a time relative to time 0.
func (r *recorder) wall(unix int64) Millis { return r.since(time.Duration(unix - sim.RunStart)) }

// stamp is like wall, for a cluster time.
func (r *recorder) stamp(t clock.Time) Millis { return r.wall(int64(t)) }

func (in *inspector) Start(c sim.Cluster, stats *sim.Stats) {
	in.Observer.Start(c, stats)
	in.cluster = c
	in.r.out.Bookmarks = []Bookmark{}
	for range in.r.lesson.Nodes {
		in.nodes = append(in.nodes, inspected{entries: map[store.Key]Entry{}})
		in.r.out.NodeStates = append(in.r.out.NodeStates, NodeState{
			Readings: []Reading{},
			Entries:  []Entry{},
			Vector:   []Dot{},
			Cache:    []CachedRead{},
		})
	}
}

func (in *inspector) StepEnded(m sim.Machine, published bool) {
	in.Observer.StepEnded(m, published)
	syncChanged := m.Disk().Unsynced() != in.nodes[m.Index()].unsynced
	in.inspect(m, published || syncChanged)
}

func (in *inspector) Crashed(m sim.Machine) {
	in.Observer.Crashed(m)
	in.inspect(m, true)
}

func (in *inspector) Answered(m sim.Machine, a *sim.Answer) {
	in.Observer.Answered(m, a)
	in.inspect(m, false)
}

// eventEnded must be called after each event of the run. A fault can set a clock without causing a
// step, so all nodes are inspected after one.
func (in *inspector) eventEnded() {
	if in.faulted {
		for _, m := range in.cluster.Machines() {
			in.inspect(m, false)
		}
	}
	in.faulted = false
}

// inspect records what has changed on m. It reads the store only if storeChanged is set.
func (in *inspector) inspect(m sim.Machine, storeChanged bool) {
	if in.r.now >= in.r.cfg.For {
		return
	}
	out := &in.r.out.NodeStates[m.Index()]
	last := &in.nodes[m.Index()]
	before := len(out.Entries) + len(out.Vector)
	if storeChanged {
		in.readEntries(m, out, last)
		in.readVector(m, out, last)
	}
	in.readCache(m, out, last)
	in.readClocks(m, out, last, len(out.Entries)+len(out.Vector) > before)
}

func (in *inspector) readEntries(m sim.Machine, out *NodeState, last *inspected) {
	last.unsynced = m.Disk().Unsynced()
	for _, key := range in.r.keys {
		old, had := last.entries[key]
		next := Entry{At: in.r.since(in.r.now), Key: key.Name, Write: -1}
		if e, err := m.Disk().Get(key); err == nil {
			next.Write = in.r.writers[e.Version]
			next.Timestamp = in.r.timestamp(e.Version.Timestamp)
			next.Tombstone = e.Tombstone
			in.r.results[next.Write].entry = e
			// A sync covers all earlier commits, so an entry that was synced once stays synced.
			next.Unsynced = last.unsynced && (!had || old.Write != next.Write || old.Unsynced)
		}
		changed := had && (old.Write != next.Write || old.Unsynced != next.Unsynced)
		appeared := !had && next.Write >= 0
		if changed || appeared {
			last.entries[key] = next
			out.Entries = append(out.Entries, next)
		}
	}
}

func (in *inspector) readVector(m sim.Machine, out *NodeState, last *inspected) {
	vector, err := m.Disk().VersionVector()
	if err != nil {
		return // the disk has failed, so the node is about to crash
	}
	for _, d := range vector {
		if d.Seq != last.vector.At(d.Origin) {
			out.Vector = append(out.Vector, in.dot(d.Origin, d.Seq))
		}
	}
	for _, d := range last.vector {
		if _, listed := vector.Find(d.Origin); !listed {
			out.Vector = append(out.Vector, in.dot(d.Origin, 0))
		}
	}
	last.vector = vector
}

// dot returns the Dot for a sequence number of origin at the present time.
func (in *inspector) dot(origin store.Origin, seq uint64) Dot {
	if !slices.Contains(in.origins, origin) {
		in.origins = append(in.origins, origin)
	}
	d := Dot{At: in.r.since(in.r.now), Node: in.cluster.Machine(origin.Node).Index(), Seq: seq}
	for _, earlier := range in.origins[:slices.Index(in.origins, origin)] {
		if in.cluster.Machine(earlier.Node).Index() == d.Node {
			d.Incarnation++
		}
	}
	return d
}

func (in *inspector) readCache(m sim.Machine, out *NodeState, last *inspected) {
	now := in.r.since(in.r.now)
	var cache []CachedRead
	for _, c := range m.Cached() {
		next := CachedRead{At: now, Until: now + millis(c.Left), Key: c.Key.Name, Write: -1}
		if c.Entry != nil {
			next.Write = in.r.writers[c.Entry.Version]
		}
		// Clocks drift, so the same response never has exactly the same Until twice.
		old := findCached(last.cache, next.Key)
		if old != nil && old.Write == next.Write && (old.Until-next.Until).abs() < minCacheChange {
			next = *old
		} else {
			out.Cache = append(out.Cache, next)
		}
		cache = append(cache, next)
	}
	for _, old := range last.cache {
		if old.Until > now && findCached(cache, old.Key) == nil {
			out.Cache = append(out.Cache, CachedRead{At: now, Until: now, Key: old.Key, Write: -1})
		}
	}
	last.cache = cache
}

func findCached(cache []CachedRead, key string) *CachedRead {
	for i := range cache {
		if cache[i].Key == key {
			return &cache[i]
		}
	}
	return nil
}

// readClocks records the node's clocks and progress if they have changed. dataChanged says that the
// node's entries or its vector have just changed, in which case its clocks must not be shown behind
// them.
func (in *inspector) readClocks(m sim.Machine, out *NodeState, last *inspected, dataChanged bool) {
	now := m.Clock()
	count := len(out.Readings)
	next := Reading{At: in.r.since(in.r.now), Wall: in.r.wall(now.Wall)}
	running := m.ReadView() != nil
	mustRecord := dataChanged || count == 0 || running != last.running || next.jumpedSince(&out.Readings[count-1])
	timestamps := count * len(in.nodes) // each Reading has one in Heard for every node
	usedShare := timestamps >= maxHeard/len(in.nodes)
	if !mustRecord && usedShare && next.At < out.Readings[count-1].At+sparseInterval {
		if out.Sparse == nil {
			out.Sparse = new(next.At)
		}
		return
	}

	var (
		current   clocks
		members   []gossip.MemberProgress
		staleness time.Duration
	)
	if view := m.ReadView(); view != nil {
		all := m.Node().Progress()
		current.hybrid = all.Clock
		current.stable = view.Stable
		members = all.Members
		staleness, current.bounded = view.Staleness(now)
	}
	if !mustRecord && current == last.clocks && slices.Equal(members, last.members) {
		return
	}

	last.running = running
	last.clocks = current
	last.members = members
	next.Hybrid = in.known(current.hybrid)
	next.Stable = in.known(current.stable)
	next.Heard = in.heard(members)
	if current.bounded {
		next.Staleness = new(millis(staleness))
	}
	// Nobody can see an earlier Reading of the same instant, or any but the last one before time 0.
	if count > 0 && (next.At < 0 || next.At == out.Readings[count-1].At) {
		count--
	}
	out.Readings = append(out.Readings[:count], next)
}

// jumpedSince reports whether the wall clock of r differs from the one that earlier predicts.
func (r *Reading) jumpedSince(earlier *Reading) bool {
	elapsed := r.At - earlier.At
	return (r.Wall - earlier.Wall - elapsed).abs() >= minClockJump
}

// known converts t, and returns nil if t is zero.
func (in *inspector) known(t clock.Timestamp) *Timestamp {
	if t.IsZero() {
		return nil
	}
	return new(in.r.timestamp(t))
}

// heard returns Reading.Heard for the progress of the members.
func (in *inspector) heard(members []gossip.MemberProgress) []*Millis {
	if len(members) == 0 {
		return nil
	}
	heard := make([]*Millis, len(in.nodes))
	times := make([]Millis, len(in.nodes))
	for _, m := range members {
		i := in.cluster.Machine(m.Node).Index()
		if !m.Complete.IsZero() {
			times[i] = Millis(math.Floor(float64(in.r.stamp(m.Complete.Wall))))
			heard[i] = &times[i]
		}
	}
	return heard
}

func (in *inspector) BookmarkGiven(m sim.Machine, session int, b store.Bookmark) {
	in.Observer.BookmarkGiven(m, session, b)
	in.addBookmark(session, b)
}

func (in *inspector) BookmarkLost(m sim.Machine, session int, b store.Bookmark, why error) {
	in.Observer.BookmarkLost(m, session, b, why)
	in.addBookmark(session, store.Bookmark{})
}

func (in *inspector) addBookmark(person int, b store.Bookmark) {
	next := Bookmark{At: in.r.since(in.r.now), Person: person, Writes: []int{}, Dots: []Dot{}}
	for _, d := range b.Dots {
		next.Writes = append(next.Writes, in.r.writers[store.Version{Timestamp: d.Timestamp, Origin: d.Origin}])
		next.Dots = append(next.Dots, in.dot(d.Origin, d.Seq))
	}
	// A timestamp from before the run covers no write.
	if through := clock.Later(b.Through, b.Stable); through.Wall > sim.TimeAt(0) {
		next.Through = in.known(through)
	}
	in.r.out.Bookmarks = append(in.r.out.Bookmarks, next)
}

// finish renumbers the operations, from their positions in the script to those in the recording.
func (in *inspector) finish() {
	convert := func(write *int) {
		if *write >= 0 {
			*write = in.r.results[*write].index
		}
	}
	for _, out := range in.r.out.NodeStates {
		for i := range out.Entries {
			convert(&out.Entries[i].Write)
		}
		for i := range out.Cache {
			convert(&out.Cache[i].Write)
		}
	}
	for _, b := range in.r.out.Bookmarks {
		for i := range b.Writes {
			convert(&b.Writes[i])
		}
	}
}
