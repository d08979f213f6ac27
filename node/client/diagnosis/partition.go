package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"hearsay/node/client"
)

// A side is a group of nodes for which the same set of members is unreachable, such as one side of
// a partition.
type side struct {
	nodes []string
	view  client.Freshness // the cluster as the node sees it that has missed those members longest
}

// sides groups the nodes that responded by the members that they cannot reach, the largest group
// first.
func (c Status) sides() []side {
	var sides []side
	for _, n := range c.Nodes {
		if !n.knowsCluster() || len(n.Status.Freshness.Unreachable()) == 0 {
			continue
		}
		view := n.Status.Freshness
		i := slices.IndexFunc(sides, func(s side) bool { return sameUnreachable(s.view, view) })
		if i < 0 {
			i = len(sides)
			sides = append(sides, side{view: view})
		}
		if *view.Unreachable()[0].Unreachable > *sides[i].view.Unreachable()[0].Unreachable {
			sides[i].view = view // a node that has restarted counts only from its start
		}
		sides[i].nodes = append(sides[i].nodes, c.label(n))
	}
	slices.SortStableFunc(sides, func(a, b side) int { return cmp.Compare(len(b.nodes), len(a.nodes)) })
	return sides
}

// sameUnreachable reports whether two nodes fail to reach the same members.
func sameUnreachable(a, b client.Freshness) bool {
	sameID := func(x, y client.Member) bool { return x.ID == y.ID }
	return slices.EqualFunc(a.Unreachable(), b.Unreachable(), sameID)
}

// mirrors reports whether other fails to reach just the nodes of s, and the other way round.
func (s side) mirrors(other side) bool {
	isMember := func(m client.Member, name string) bool { return m.Label() == name }
	return slices.EqualFunc(s.view.Unreachable(), other.nodes, isMember) && slices.EqualFunc(other.view.Unreachable(), s.nodes, isMember)
}

// explainSides says which members each side cannot reach, followed by the sentences of explain. If
// such a member is running, the cause must be a partition, which the first sentence says.
func (c Status) explainSides() (lines []string) {
	var running []string
	sides := c.sides()
	for i, s := range sides {
		if !slices.ContainsFunc(sides[:i], s.mirrors) {
			lines = append(lines, fmt.Sprintf("%s %s not reached %s.",
				c.list(s.nodes), english.PluralWord(len(s.nodes), "has", "have"), s.view.DescribeUnreachable()))
		}
		explanation, responded := c.explain(s)
		lines = append(lines, explanation...)
		running = append(running, responded...)
	}
	if len(running) == 0 {
		return lines
	}
	slices.Sort(running)
	running = slices.Compact(running)
	outcome := "Some writes may not get across until that is repaired, and then arrive by themselves."
	if c.detoursReach(running) {
		outcome = "Writes take a detour through other nodes, but those at level all can fail until that is repaired."
	}
	conclusion := fmt.Sprintf("%s %s running, so the network is partitioned. %s",
		c.list(running), english.PluralWord(len(running), "is", "are"), outcome)
	return append([]string{conclusion}, lines...)
}

// detoursReach reports whether each node that cannot reach one of the named members gets that
// member's writes anyway.
func (c Status) detoursReach(names []string) bool {
	for _, n := range c.Nodes {
		if !n.knowsCluster() {
			continue
		}
		for _, m := range n.Status.Freshness.Unreachable() {
			if slices.Contains(names, m.Label()) && !c.arrivesByDetour(m) {
				return false
			}
		}
	}
	return true
}

// arrivesByDetour reports whether a node has recent writes of the unreachable member m, from after
// their connection broke.
func (c Status) arrivesByDetour(m client.Member) bool {
	if m.CompleteAge == nil {
		return false
	}
	const links = 2 // of the shortest detour
	recent := *m.CompleteAge < links*(UsualDelay.Seconds()+c.exchangeInterval)
	return recent && *m.CompleteAge+c.maxSkew+1 < *m.Unreachable // with a second for the error of that estimate
}

// explain returns sentences that say what the members that s cannot reach prevent, and what to do.
// A node cannot tell a partition from members that are down, so the advice also depends on which of
// those members responded to the caller or are heard through other nodes. The result running has
// their names.
func (c Status) explain(s side) (lines, running []string) {
	if !s.view.ReachesMajority() {
		lines = append(lines, fmt.Sprintf("%s %s %s.",
			c.list(s.nodes), english.PluralWord(len(s.nodes), "reaches", "reach"), s.view.DescribeMinority()))
	}

	var silent, departed []string
	for _, m := range s.view.Unreachable() {
		switch i := slices.IndexFunc(c.Nodes, func(n NodeStatus) bool { return n.ID == m.ID }); {
		case i >= 0 && c.Nodes[i].Foreign:
			departed = append(departed, m.Label())
		case i >= 0 && c.Nodes[i].Status != nil, c.arrivesByDetour(m):
			running = append(running, m.Label())
		default:
			silent = append(silent, m.Label())
		}
	}
	if len(departed) > 0 {
		lines = append(lines, english.WordSeries(departed, "and")+" left this cluster in a recovery, and will not return.")
	}

	// Departed members do not count as lost. They already form a recovered cluster, which a second
	// recovery would compete with.
	majorityIsLost := len(s.view.Members)-len(silent) < s.view.Majority()
	namesAre := english.WordSeries(silent, "and") + " " + english.PluralWord(len(silent), "is", "are")
	theyAre := english.PluralWord(len(silent), "it is", "they are")
	switch {
	case len(silent) == 0:
	case s.view.ReachesMajority():
		lines = append(lines, fmt.Sprintf("Check whether %s down or partitioned. "+
			"If %s permanently lost, run 'hearsay cluster forget %s' with --admin set to a member.",
			namesAre, theyAre, strings.Join(silent, " ")))
	case majorityIsLost: // otherwise repairing the network restores the majority
		lines = append(lines, fmt.Sprintf("Check whether %s down or partitioned. "+
			"Only if %s permanently lost, run 'hearsay cluster recover --lost %s' with --admin set to a survivor, "+
			"which builds a new cluster from the data of the surviving members.",
			namesAre, theyAre, strings.Join(silent, ",")))
	}
	return lines, running
}

// maxListed is the number of nodes that a sentence names.
const maxListed = 4

// list names the nodes with the given labels or, if they are many, their regions, as in "6 nodes in
// eu-west and us-east".
func (c Status) list(labels []string) string {
	if len(labels) <= maxListed {
		return english.WordSeries(labels, "and")
	}
	if len(labels) == len(c.Nodes) {
		return fmt.Sprintf("All %d nodes", len(labels))
	}
	var regions []string
	for _, n := range c.Nodes {
		if slices.Contains(labels, c.label(n)) && !slices.Contains(regions, n.Region) {
			regions = append(regions, n.Region)
		}
	}
	return fmt.Sprintf("%d nodes in %s", len(labels), english.WordSeries(regions, "and"))
}

// label returns the name of n for a sentence. If n is not a member but has the name of one, label
// adds how the two differ.
func (c Status) label(n NodeStatus) string {
	switch {
	case n.Member || !slices.ContainsFunc(c.Nodes, func(m NodeStatus) bool { return m.Member && m.Name == n.Name }):
		return n.Name
	case n.Foreign:
		return n.Name + " (other cluster)"
	case n.Removed:
		return n.Name + " (removed)"
	}
	return n.Name + " (new)"
}
