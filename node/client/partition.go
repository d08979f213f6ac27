package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Label returns the member's name, or its id if it has no name.
func (m Member) Label() string { return cmp.Or(m.Name, string(m.ID)) }

// Unreachable returns the members to which the node has no connection, ordered by region and name.
func (f Freshness) Unreachable() []Member {
	members := slices.DeleteFunc(slices.Clone(f.Members), func(m Member) bool { return m.Unreachable == nil })
	slices.SortFunc(members, func(a, b Member) int {
		return cmp.Or(cmp.Compare(a.Region, b.Region), cmp.Compare(a.Name, b.Name))
	})
	return members
}

// reachable returns the number of members that the node reaches, counting itself if it is one.
func (f Freshness) reachable() int { return len(f.Members) - len(f.Unreachable()) }

// Majority returns the number of members that have to be reachable for the membership to change.
func (f Freshness) Majority() int { return len(f.Members)/2 + 1 }

// ReachesMajority reports whether the node reaches a majority of the members, counting itself if it
// is one. It is false if the node knows of no cluster.
func (f Freshness) ReachesMajority() bool { return f.reachable() >= f.Majority() }

// DescribeUnreachable names the unreachable members, or their region if that is unreachable as a
// whole, and says for how long: for example, "us-2 and region eu for about 21s". There must be such
// a member.
func (f Freshness) DescribeUnreachable() string {
	var regions, nodes []string
	var seconds []float64
	for _, m := range f.Unreachable() {
		reachableInRegion := func(other Member) bool { return other.Region == m.Region && other.Unreachable == nil }
		if slices.ContainsFunc(f.Members, reachableInRegion) {
			nodes = append(nodes, m.Label())
		} else {
			regions = append(regions, m.Region)
		}
		seconds = append(seconds, max(*m.Unreachable, 1))
	}

	var who []string
	if len(nodes) > 0 {
		who = append(who, strings.Join(nodes, ", "))
	}
	if regions = slices.Compact(regions); len(regions) == 1 {
		who = append(who, "region "+regions[0])
	} else if len(regions) > 1 {
		who = append(who, "regions "+strings.Join(regions, ", "))
	}
	shortest := slices.Min(seconds)
	text := fmt.Sprintf("%s for about %v", strings.Join(who, " and "), time.Duration(shortest)*time.Second)
	if slices.Max(seconds) > 2*shortest {
		text += " or longer"
	}
	return text
}

// DescribeMinority says how many members a node without a majority reaches, and what that prevents.
func (f Freshness) DescribeMinority() string {
	return fmt.Sprintf("%d of %d members, which is not a majority: "+
		"no node can join or be removed until %d are reachable, but members still serve reads and accept writes",
		f.reachable(), len(f.Members), f.Majority())
}

// IsMember reports whether the node is a member of its cluster, as far as the node itself knows.
func (s Status) IsMember() bool {
	return slices.ContainsFunc(s.Freshness.Members, func(m Member) bool { return m.ID == s.ID })
}

// NetworkProblems returns Network.Problems, preceded by the members that the node cannot reach.
func (s Status) NetworkProblems() []string {
	var all []string
	if f := s.Freshness; len(f.Unreachable()) > 0 {
		all = append(all, "has not reached "+f.DescribeUnreachable())
		if !f.ReachesMajority() {
			all = append(all, "reaches "+f.DescribeMinority())
		}
	}
	return append(all, s.Network.Problems()...)
}
