package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/store"
)

const statusPath = "/admin/v1/status"

func newCluster() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "cluster",
		Short:   "Create and inspect a cluster, remove nodes, back up, restore and recover",
		Long:    "Create and inspect a cluster, remove nodes, back up, restore and recover. Without --admin, this is the cluster of 'hearsay dev'.",
		Example: "  hearsay cluster status\n  hearsay cluster conflicts\n  hearsay cluster forget us-east-2",
	}
	port := addAdmin(cmd)
	return group(cmd, newClusterInit(port), newClusterRecover(port), newClusterStatus(port), newClusterReady(port), newClusterRecord(), newClusterConflicts(port), newClusterForget(port), newClusterDrain(port), newClusterBackup(port), newClusterRestore(port))
}

func newClusterStatus(port *string) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the nodes, the staleness of their reads, and problems",
		Long: `Show the nodes of a cluster as the first node in --admin sees them. Every node in --admin
adds its own figures. Those of other nodes may be unknown, or seconds old.

STATE           active: takes reads and writes
                joining, catching up, read-only, draining, removed: takes no writes
                recovering, replaced: serves nothing; see 'hearsay cluster recover'
CONNECTION      whether the first node is connected to this one
BEHIND          number of writes that the first node has and this one lacks
COMPLETE UP TO  the first node has all writes of this one up to that time; the oldest
                time limits how fresh its reads are
STALENESS       reads may lack writes that are younger than this
CONSISTENCY     region: reads show all writes that the region has acknowledged
                stale: reads may lack some of them

Below the table it lists problems, such as a partition or a lost majority, and what to do about
them. Give it the admin ports of all nodes, so that it can tell a partition from nodes that are
down. It exits with code 0 whenever a node responds. In scripts, use 'hearsay cluster ready',
or check that "problems" in the JSON output is empty.`,
		Example: `  hearsay cluster status
  hearsay cluster status --admin http://127.0.0.1:8700/nodes/eu-west-1   # as another node of 'hearsay dev' sees them
  hearsay cluster status --admin http://10.0.0.1:8703,http://10.1.0.1:8703 --output json`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, silent, err := askEach[client.Status](cmd, *port, statusPath)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(all, func(s client.Status) bool { return s.ID == "" }) {
				return notAdminPort(*port)
			}
			c := mergeStatus(all)
			if silent > 0 {
				c.Problems = append(c.Problems, fmt.Sprintf("%d of the %d nodes in --admin did not respond.", silent, len(all)+silent))
			}
			return printResult(cmd, c)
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
	Nodes            []nodeStatus `json:"nodes"`    // ordered by region and name
	Problems         []string     `json:"problems"` // sentences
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
	Status *client.Status `json:"status"`
}

// mergeStatus returns the cluster as the first node sees it, with the own figures of all.
func mergeStatus(statuses []client.Status) clusterStatus {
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
			// The first node does not know this one, which may be new, cut off, or of another cluster.
			i = len(c.Nodes)
			c.Nodes = append(c.Nodes, nodeStatus{ID: own.ID, Name: own.Name, Region: own.Region})
		}
		n := &c.Nodes[i]
		n.Missing = new(missingWrites(own.Vector, s.Vector))
		n.Staleness, n.Status = own.Freshness.Staleness, &own
	}
	slices.SortFunc(c.Nodes, func(a, b nodeStatus) int {
		return cmp.Or(cmp.Compare(a.Region, b.Region), cmp.Compare(a.Name, b.Name))
	})
	c.Problems = c.findProblems()
	return c
}

func (c clusterStatus) findProblems() []string {
	problems := []string{}
	late := func(n nodeStatus) bool { return n.Status != nil && !n.Status.Freshness.ExceededSince.IsZero() }
	if slices.ContainsFunc(c.Nodes, late) {
		problems = append(problems, "The propagation bound is exceeded. The member with the oldest time under COMPLETE UP TO delays the writes.")
	}
	for _, s := range c.sides() {
		problems = append(problems, c.explain(s)...)
	}
	seenBy := c.label(c.Nodes[slices.IndexFunc(c.Nodes, func(n nodeStatus) bool { return n.Self })])
	for _, n := range c.Nodes {
		for _, problem := range n.problems(seenBy) {
			problems = append(problems, fmt.Sprintf("%s %s.", c.label(n), problem))
		}
	}
	return problems
}

// missingWrites counts the writes in other that vector lacks.
func missingWrites(vector, other []client.Dot) (missing uint64) {
	have := make(map[client.Dot]uint64, len(vector)) // by origin
	for _, d := range vector {
		have[client.Dot{Node: d.Node, Incarnation: d.Incarnation}] = d.Seq
	}
	for _, d := range other {
		missing += d.Seq - min(d.Seq, have[client.Dot{Node: d.Node, Incarnation: d.Incarnation}])
	}
	return missing
}

// missingGrantors returns the unreachable grantors, if the lack of a lease is due to them.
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

func (c clusterStatus) String() string {
	rows := []string{"REGION\tNODE\tSTATE\tCONNECTION\tBEHIND\tCOMPLETE UP TO\tSTALENESS\tCONSISTENCY"}
	for _, n := range c.Nodes {
		rows = append(rows, n.row())
	}
	summary := fmt.Sprintf("Cluster %s in epoch %d as %s sees it: %s.", c.Cluster, c.Epoch, c.SeenBy, c.describeBound())
	return table(rows) + "\n\n" + hints(strings.Join(append([]string{summary}, c.Problems...), "\n"))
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
		all = append(all, "was removed and is a new member; writes that no other node had are in "+file+": 'hearsay cluster restore "+file+" --dry-run' shows what they would replace")
	}
	return all
}

func inSeconds(s *float64) string {
	if s == nil {
		return "unknown"
	}
	return fmt.Sprintf("%.3f s", *s)
}
