package operate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/store"
)

// A Status describes a cluster as one node sees it. Durations are in seconds.
type Status struct {
	Cluster          string       `json:"cluster"`
	SeenBy           string       `json:"seen_by"` // the node's name
	Epoch            uint64       `json:"epoch"`
	Staleness        *float64     `json:"staleness_seconds"` // null if unknown
	PropagationBound float64      `json:"bound_seconds"`
	ExceededSince    time.Time    `json:"exceeded_since,omitzero"`
	Nodes            []NodeStatus `json:"nodes"`    // ordered by region and name
	Problems         []string     `json:"problems"` // full sentences with advice
}

// A NodeStatus describes one node of a Status.
type NodeStatus struct {
	ID        store.NodeID `json:"id"`
	Name      string       `json:"name"`
	Region    string       `json:"region"`
	Version   string       `json:"version"` // as in client.Status; empty if unknown
	Self      bool         `json:"self"`    // whether this is the node of Status.SeenBy
	Member    bool         `json:"member"`
	Connected bool         `json:"connected"`
	DialError string       `json:"trouble,omitempty"`  // why it is not connected
	Missing   *uint64      `json:"behind"`             // writes that the SeenBy node has and this one lacks; null if unknown
	AckedAge  *float64     `json:"closed_seconds_ago"` // age up to which the SeenBy node has this one's writes; null if unknown
	Staleness *float64     `json:"staleness_seconds"`  // null if unknown
	// Status is the node's own status, or nil if the node was not asked or did not respond.
	Status *client.Status `json:"status"`
}

// MergeStatus returns the cluster as the first node sees it. Where a node's own status is among statuses,
// its own figures replace the first node's.
func MergeStatus(statuses []client.Status) Status {
	s := statuses[0]
	f := s.Freshness
	c := Status{
		Cluster: s.Cluster, SeenBy: s.Name, Epoch: f.Epoch,
		Staleness: f.Staleness, PropagationBound: f.PropagationBound, ExceededSince: f.ExceededSince,
		Nodes: []NodeStatus{{ID: s.ID, Name: s.Name, Region: s.Region, Version: s.Version, Self: true, Connected: true}},
	}
	for _, p := range s.Peers {
		c.Nodes = append(c.Nodes, NodeStatus{
			ID: p.ID, Name: p.Name, Region: p.Region, Version: p.Version,
			Connected: p.Connected, DialError: p.DialError, Missing: p.MissingThere, Staleness: p.Staleness,
		})
	}
	for _, m := range f.Members {
		i := slices.IndexFunc(c.Nodes, func(n NodeStatus) bool { return n.ID == m.ID })
		if i < 0 { // not connected
			i = len(c.Nodes)
			c.Nodes = append(c.Nodes, NodeStatus{ID: m.ID, Name: cmp.Or(m.Name, string(m.ID)), Region: m.Region})
		}
		c.Nodes[i].Member, c.Nodes[i].AckedAge = true, m.Age
	}
	for _, own := range statuses {
		i := slices.IndexFunc(c.Nodes, func(n NodeStatus) bool { return n.ID == own.ID })
		if i < 0 {
			// The first node does not know this one, which may be new, partitioned, or of another cluster.
			i = len(c.Nodes)
			c.Nodes = append(c.Nodes, NodeStatus{ID: own.ID, Name: own.Name, Region: own.Region})
		}
		n := &c.Nodes[i]
		n.Missing = new(MissingWrites(own.Vector, s.Vector))
		n.Version, n.Staleness, n.Status = own.Version, own.Freshness.Staleness, &own
	}
	slices.SortFunc(c.Nodes, func(a, b NodeStatus) int {
		return cmp.Or(cmp.Compare(a.Region, b.Region), cmp.Compare(a.Name, b.Name))
	})
	c.Problems = c.findProblems()
	return c
}

func (c Status) findProblems() []string {
	problems := []string{}
	late := func(n NodeStatus) bool { return n.Status != nil && !n.Status.Freshness.ExceededSince.IsZero() }
	if slices.ContainsFunc(c.Nodes, late) {
		problems = append(problems, "The propagation bound is exceeded. The member with the oldest time under COMPLETE UP TO delays the writes.")
	}
	for _, s := range c.sides() {
		problems = append(problems, c.explain(s)...)
	}
	seenBy := c.label(c.Nodes[slices.IndexFunc(c.Nodes, func(n NodeStatus) bool { return n.Self })])
	for _, n := range c.Nodes {
		for _, problem := range n.problems(seenBy) {
			problems = append(problems, fmt.Sprintf("%s %s.", c.label(n), problem))
		}
	}
	return problems
}

// MissingWrites compares two version vectors. It returns the number of writes
// that are in the second one but not in the first.
func MissingWrites(vector, other []client.Dot) (missing uint64) {
	have := make(map[client.Dot]uint64, len(vector)) // by origin
	for _, d := range vector {
		have[client.Dot{Node: d.Node, Incarnation: d.Incarnation}] = d.Seq
	}
	for _, d := range other {
		missing += d.Seq - min(d.Seq, have[client.Dot{Node: d.Node, Incarnation: d.Incarnation}])
	}
	return missing
}

// missingGrantors explains why the node with status s serves stale reads. If it
// has no lease because too many of its region's grantors are unreachable,
// missingGrantors returns their names. Otherwise it returns nil.
func missingGrantors(s *client.Status) []string {
	var unreachable []string
	for _, id := range s.Freshness.Grantors {
		if id == s.ID || slices.ContainsFunc(s.Peers, func(p client.Peer) bool { return p.ID == id && p.Connected }) {
			continue
		}
		name := string(id) + " (just removed)"
		if i := slices.IndexFunc(s.Freshness.Members, func(m client.Member) bool { return m.ID == id }); i >= 0 {
			name = cmp.Or(s.Freshness.Members[i].Name, string(id))
		}
		unreachable = append(unreachable, name)
	}
	if s.Consistency != "stale" || s.State == node.Joining.String() || 2*len(unreachable) < len(s.Freshness.Grantors) {
		return nil
	}
	return unreachable
}

// problems describes each problem of n in a phrase that can follow its name.
func (n NodeStatus) problems(seenBy string) (all []string) {
	if n.DialError != "" {
		all = append(all, "has no connection from "+seenBy+": "+n.DialError)
	}
	s := n.Status
	if s == nil {
		return all
	}
	all = append(all, s.Network.Problems()...)
	if !n.Member && s.NotReady == "" {
		all = append(all, "is ready, but "+seenBy+" does not know it as a member: it may belong to another cluster")
	}
	if snapshot := s.Freshness.Snapshot; snapshot != nil && n.Member && !strings.Contains(s.NotReady, "by snapshot") {
		all = append(all, "is "+snapshot.String())
	}
	if missing := missingGrantors(s); len(missing) > 0 {
		all = append(all, "serves stale reads, because it does not reach "+joinAnd(missing))
	}
	if s.NotReady != "" {
		all = append(all, "is "+s.NotReady)
	}
	for _, r := range s.ClockRejected {
		all = append(all, r.String())
	}
	for _, file := range s.RemovedBackups {
		all = append(all, "was removed and has rejoined as a new member; writes that no other node had are in "+file+", and 'hearsay cluster restore "+file+" --dry-run' shows what they would replace")
	}
	return all
}
