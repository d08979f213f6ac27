package report

import (
	"slices"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

// A Spread says when a few writes arrived at each node, for a replay on a map.
type Spread struct {
	Regions []scenario.Location `json:"regions"`
	Home    []int               `json:"home"` // the region of each node
	Faults  []SpreadFault       `json:"faults"`
	End     float64             `json:"end"` // of the run
	Writes  []SpreadWrite       `json:"writes"`
	// Profile is the name of a profile that hides writes. Writes then have the times from which
	// readers see them, as the metric propagation does.
	Profile string `json:"profile,omitempty"`
	// OvertakesPushes says that the times owe more to what runs underneath the strategy than to it.
	OvertakesPushes bool `json:"overtakes_pushes,omitempty"`
}

// A SpreadFault is a fault with its PlainName.
type SpreadFault struct {
	Name string  `json:"name"`
	From float64 `json:"from"`
	To   float64 `json:"to"`
}

// A SpreadWrite is a write that a client sent to Node at the time At. Its other times count from
// then; see consistency.Receipt.
type SpreadWrite struct {
	At   float64 `json:"at"`
	Node int     `json:"node"`
	// Arrived has an element for each node, which is nil if the write never arrived there.
	Arrived []*float64 `json:"arrived"`
	// Absent says when nodes do not count, and Lost when they lack the write again.
	Absent []NodePeriod `json:"absent,omitempty"`
	Lost   []NodePeriod `json:"lost,omitempty"`
	// Unread says that no other node has read the key afterwards, so Arrived ignores a profile.
	Unread bool `json:"unread,omitempty"`
}

// A NodePeriod is a period in the life of a node. To is nil if it never ends.
type NodePeriod struct {
	Node int      `json:"node"`
	From float64  `json:"from"`
	To   *float64 `json:"to"`
}

const (
	spreadWrites = 12 // in each run
	// A report has at most maxMaps maps, and maxMappedNodes nodes on all of them together.
	maxMaps        = 12
	maxMappedNodes = 1200
)

// hasRoomForSpread reports whether run, which is about to be added, gets a map. Only the first
// variants of the first seed do.
func (r *Report) hasRoomForSpread(run *Run) bool {
	if !r.hasRoomForDetails() || len(r.Runs) >= maxMaps {
		return false
	}
	nodes := run.Nodes
	for _, earlier := range r.Runs {
		if earlier.Seed != run.Seed {
			return false
		}
		nodes += earlier.Nodes
	}
	return nodes <= maxMappedNodes
}

// spread returns nil unless the run has writes, several nodes, and a location for each region.
func (r *analyzedRun) spread() *Spread {
	cfg := &r.Result.Config
	if len(r.Case.Locations) != cfg.Regions || cfg.Nodes == 1 || !r.Index.HasArrivals() {
		return nil
	}
	s := &Spread{Regions: r.Case.Locations, Home: cfg.Topology.Home, Faults: []SpreadFault{}, End: r.since(int64(r.Result.At))}
	for _, one := range r.Propagated().Spreads(r.spreadMoments()) {
		s.Writes = append(s.Writes, r.spreadWrite(one))
	}
	if s.Writes == nil {
		return nil
	}
	if r.HidesWrites() {
		s.Profile = cfg.Profile.String()
	}
	s.OvertakesPushes = r.OvertakesPushes()
	for _, f := range r.faults() {
		if f.Kind == (fault.MemberJoin{}).Kind().Name { // it lasts until the join, which the dots show
			continue
		}
		if cfg.Core == nil { // otherwise some faults outlast the clients
			f.To = min(f.To, r.since(int64(cfg.For)))
		}
		s.Faults = append(s.Faults, SpreadFault{Name: f.PlainName(), From: f.From, To: f.To})
	}
	return s
}

// spreadMoments returns the times whose next write is replayed. Choosing by time gives the variants
// of a seed the same writes, unless they vary the clients or the start of a fault.
//
// The first is the start of the clients. The others are the middles of equal periods, or the start
// of a fault in that period, so that a short fault is not missed.
func (r *analyzedRun) spreadMoments() (moments []time.Duration) {
	cfg := &r.Result.Config
	period := (cfg.For - r.workloadStart) / (spreadWrites - 1)
	moments = append(moments, r.workloadStart)
	for i := range time.Duration(spreadWrites - 1) {
		begin := r.workloadStart + i*period
		moment := begin + period/2
		j := slices.IndexFunc(cfg.Faults, func(f sim.Fault) bool { return begin < f.At && f.At <= begin+period })
		if j >= 0 {
			moment = cfg.Faults[j].At
		}
		moments = append(moments, moment)
	}
	return moments
}

func (r *analyzedRun) spreadWrite(s consistency.Spread) SpreadWrite {
	w := SpreadWrite{At: r.since(int64(s.Write.Invoked)), Node: int(s.Write.Node), Unread: r.HidesWrites() && !s.IsRead}
	for node, receipt := range s.Nodes {
		w.Arrived = append(w.Arrived, roundedSeconds(receipt.Arrived))
		if left := roundedSeconds(receipt.Left); left != nil {
			w.Absent = append(w.Absent, NodePeriod{Node: node, From: *left})
		}
		for _, lost := range receipt.Lost {
			w.Lost = append(w.Lost, NodePeriod{Node: node, From: *roundedSeconds(lost.From), To: roundedSeconds(lost.To)})
		}
	}
	return w
}

// roundedSeconds converts nanoseconds, and returns nil for consistency.Infinite. It keeps three
// digits, or whole milliseconds if that is more, because further ones would not compress.
func roundedSeconds(nanoseconds int64) *float64 {
	if nanoseconds == consistency.Infinite {
		return nil
	}
	d := time.Duration(nanoseconds)
	precision := time.Microsecond
	for precision < time.Millisecond && d >= 1000*precision {
		precision *= 10
	}
	return new(seconds(d.Round(precision)))
}
