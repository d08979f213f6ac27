package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/server/admin"
	"hearsay/store"
)

const statusPath = "/admin/v1/status"

func newCluster() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "cluster",
		Short:   "Inspect a running cluster, remove nodes, back up and restore",
		Long:    "Inspect a running cluster, remove nodes, back up and restore. Without --admin, this is the cluster of 'hearsay dev'.",
		Example: "  hearsay cluster status\n  hearsay cluster conflicts\n  hearsay cluster forget us-east-2",
	}
	port := addAdmin(cmd)
	return group(cmd, newClusterStatus(port), newClusterReady(port), newClusterRecord(), newClusterConflicts(port), newClusterForget(port), newClusterDrain(port), newClusterBackup(port), newClusterRestore(port))
}

func newClusterStatus(port *string) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the nodes, the staleness of their reads, and problems",
		Long: `Show the nodes of a cluster as the first node in --admin sees them. Every node in --admin
adds its own figures. Those of other nodes may be unknown, or seconds old.

STATE           active: takes reads and writes
                joining, catching up, read-only, draining, removed: takes no writes
CONNECTION      whether the first node is connected to this one
BEHIND          number of writes that the first node has and this one lacks
COMPLETE UP TO  the first node has all writes of this one up to that time; the oldest
                time limits how fresh its reads are
STALENESS       reads may lack writes that are younger than this
CONSISTENCY     region: reads show all writes that the region has acknowledged
                stale: reads may lack some of them`,
		Example: `  hearsay cluster status
  hearsay cluster status --admin http://127.0.0.1:8700/nodes/eu-west-1   # as another node of 'hearsay dev' sees them
  hearsay cluster status --admin http://10.0.0.1:8703,http://10.1.0.1:8703 --output json`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := askAll[admin.Status](cmd, *port, statusPath)
			if err != nil {
				return err
			}
			return printResult(cmd, mergeStatus(all))
		},
	}
}

// A clusterStatus is a cluster as one node sees it. Times are in seconds.
type clusterStatus struct {
	Cluster          string       `json:"cluster"`
	SeenBy           string       `json:"seen_by"` // the node's name
	Epoch            uint64       `json:"epoch"`
	Staleness        *float64     `json:"staleness_seconds"` // null if unknown
	PropagationBound float64      `json:"bound_seconds"`
	ExceededSince    time.Time    `json:"exceeded_since,omitzero"`
	Nodes            []nodeStatus `json:"nodes"` // ordered by region and name
}

type nodeStatus struct {
	ID        store.NodeID `json:"id"`
	Name      string       `json:"name"`
	Region    string       `json:"region"`
	Self      bool         `json:"self"` // the node that sees this
	Member    bool         `json:"member"`
	Connected bool         `json:"connected"`
	DialError string       `json:"trouble,omitempty"`  // why it is not connected
	Missing   *uint64      `json:"behind"`             // null if unknown
	AckedAge  *float64     `json:"closed_seconds_ago"` // null if unknown
	Staleness *float64     `json:"staleness_seconds"`  // null if unknown
	// Status is that of the node itself, null unless it is in --admin.
	Status *admin.Status `json:"status"`
}

// mergeStatus returns the cluster as the first node sees it, with the own figures of all.
func mergeStatus(statuses []admin.Status) clusterStatus {
	s := statuses[0]
	f := s.Freshness
	c := clusterStatus{
		Cluster: s.Cluster, SeenBy: s.Name, Epoch: f.Epoch,
		Staleness: f.Staleness, PropagationBound: f.PropagationBound, ExceededSince: f.ExceededSince,
		Nodes: []nodeStatus{{ID: s.ID, Name: s.Name, Region: s.Region, Self: true, Connected: true}},
	}
	for _, p := range s.Peers {
		c.Nodes = append(c.Nodes, nodeStatus{
			ID: p.ID, Name: p.Name, Region: p.Region, Connected: p.Connected, DialError: p.DialError, Missing: p.MissingThere, Staleness: p.Staleness,
		})
	}
	for _, m := range f.Members {
		i := slices.IndexFunc(c.Nodes, func(n nodeStatus) bool { return n.ID == m.ID })
		if i < 0 { // not connected
			i = len(c.Nodes)
			c.Nodes = append(c.Nodes, nodeStatus{ID: m.ID, Name: cmp.Or(m.Name, string(m.ID)), Region: m.Region})
		}
		c.Nodes[i].Member, c.Nodes[i].AckedAge = true, m.Age
	}
	for _, own := range statuses {
		i := slices.IndexFunc(c.Nodes, func(n nodeStatus) bool { return n.ID == own.ID })
		if i < 0 {
			continue // of another cluster, or new
		}
		n := &c.Nodes[i]
		n.Missing = new(missingWrites(own.Vector, s.Vector))
		n.Staleness, n.Status = own.Freshness.Staleness, &own
	}
	slices.SortFunc(c.Nodes, func(a, b nodeStatus) int {
		return cmp.Or(cmp.Compare(a.Region, b.Region), cmp.Compare(a.Name, b.Name))
	})
	return c
}

// missingWrites counts the writes in other that vector lacks.
func missingWrites(vector, other []admin.Dot) (missing uint64) {
	have := make(map[admin.Dot]uint64, len(vector)) // by origin
	for _, d := range vector {
		have[admin.Dot{Node: d.Node, Incarnation: d.Incarnation}] = d.Seq
	}
	for _, d := range other {
		missing += d.Seq - min(d.Seq, have[admin.Dot{Node: d.Node, Incarnation: d.Incarnation}])
	}
	return missing
}

// missingGrantors returns the unreachable grantors, if the lack of a lease is due to them.
func missingGrantors(s *admin.Status) []string {
	var unreachable []string
	for _, id := range s.Freshness.Grantors {
		if id == s.ID || slices.ContainsFunc(s.Peers, func(p admin.Peer) bool { return p.ID == id && p.Connected }) {
			continue
		}
		name := string(id) + " (just removed)"
		if i := slices.IndexFunc(s.Freshness.Members, func(m admin.Member) bool { return m.ID == id }); i >= 0 {
			name = cmp.Or(s.Freshness.Members[i].Name, string(id))
		}
		unreachable = append(unreachable, name)
	}
	if s.Consistency != "stale" || 2*len(unreachable) < len(s.Freshness.Grantors) {
		return nil
	}
	return unreachable
}

func (c clusterStatus) String() string {
	rows := []string{"REGION\tNODE\tSTATE\tCONNECTION\tBEHIND\tCOMPLETE UP TO\tSTALENESS\tCONSISTENCY"}
	var problems []string
	for _, n := range c.Nodes {
		rows = append(rows, n.row())
		for _, problem := range n.problems(c.SeenBy) {
			problems = append(problems, fmt.Sprintf("\n%s %s.", n.Name, problem))
		}
	}
	bound := fmt.Sprintf("writes arrive within the bound of %v s", c.PropagationBound)
	if !c.ExceededSince.IsZero() {
		bound = fmt.Sprintf("writes exceed the bound of %v s since %s, and the node with the oldest time above delays them", c.PropagationBound, c.ExceededSince.Format(time.RFC3339))
	}
	return fmt.Sprintf("%s\n\nCluster %s in epoch %d as %s sees it: %s.%s", table(rows), c.Cluster, c.Epoch, c.SeenBy, bound, strings.Join(problems, ""))
}

func (n nodeStatus) row() string {
	connection, complete, behind := "down", "not a member", "unknown"
	switch {
	case n.Self:
		connection = "itself"
	case n.Connected:
		connection = "up"
	}
	if n.Member {
		complete = inSeconds(n.AckedAge)
		if n.AckedAge != nil {
			complete += " ago"
		}
	}
	if n.Missing != nil {
		behind = fmt.Sprint(*n.Missing)
	}
	state, consistency := "unknown", "unknown"
	if n.Status != nil {
		state, consistency = n.Status.State, n.Status.Consistency
	}
	return row(n.Region, n.Name, state, connection, behind, complete, inSeconds(n.Staleness), consistency)
}

// problems are predicates of n.
func (n nodeStatus) problems(seenBy string) (all []string) {
	if n.DialError != "" {
		all = append(all, "has no connection from "+seenBy+": "+n.DialError)
	}
	s := n.Status
	if s == nil {
		return all
	}
	all = append(all, s.Network.Problems()...)
	if s.Freshness.Snapshot != nil {
		all = append(all, "is "+s.Freshness.Snapshot.String())
	}
	if missing := missingGrantors(s); len(missing) > 0 && s.Network.Isolated == 0 { // else its own network is the problem
		all = append(all, hints("serves stale reads, because it does not reach "+strings.Join(missing, " and ")+": restart them, or repair the network; if they are gone for good, use 'hearsay cluster forget'"))
	}
	if s.NotReady != "" {
		all = append(all, "is "+s.NotReady)
	}
	for _, r := range s.ClockRejected {
		all = append(all, r.String())
	}
	for _, file := range s.RemovedBackups {
		all = append(all, hints("was removed and is a new member; writes that no other node had are in "+file+": 'hearsay cluster restore "+file+" --dry-run' shows what they would replace"))
	}
	return all
}

func inSeconds(s *float64) string {
	if s == nil {
		return "unknown"
	}
	return fmt.Sprintf("%.3f s", *s)
}
