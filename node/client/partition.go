package client

import (
	"cmp"
	"fmt"
	"maps"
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
// whole, and says for how long: for example, "region eu (eu-1, eu-2) for about 21s".
func (f Freshness) DescribeUnreachable() string {
	byRegion := make(map[string][]Member)
	for _, m := range f.Unreachable() {
		byRegion[m.Region] = append(byRegion[m.Region], m)
	}
	var parts []string
	for _, region := range slices.Sorted(maps.Keys(byRegion)) {
		var names []string
		shortest := *byRegion[region][0].Unreachable
		for _, m := range byRegion[region] {
			names = append(names, m.Label())
			shortest = min(shortest, *m.Unreachable)
		}
		who := strings.Join(names, ", ")
		reachableInRegion := func(m Member) bool { return m.Region == region && m.Unreachable == nil }
		if !slices.ContainsFunc(f.Members, reachableInRegion) {
			who = fmt.Sprintf("region %s (%s)", region, who)
		}
		truncated := time.Duration(max(shortest, 1)) * time.Second
		parts = append(parts, fmt.Sprintf("%s for about %v", who, truncated))
	}
	return strings.Join(parts, " and ")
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
