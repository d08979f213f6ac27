package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"hearsay/node/client"
)

// A Cut is a direction between two regions in which all messages are lost.
type Cut struct{ From, To string }

// ObservedCuts returns the cuts that the nodes have noticed, for a caller that does not control the
// network. It returns none unless the statuses are those of all members, because a member without
// one may be down, or may offer a detour.
func ObservedCuts(statuses []client.Status) (cuts []Cut) {
	connected := make(map[Cut]bool)
	for _, s := range statuses {
		for _, m := range s.Freshness.Members {
			isOfMember := func(other client.Status) bool { return other.ID == m.ID && other.ClusterID == s.ClusterID }
			if !slices.ContainsFunc(statuses, isOfMember) {
				return nil
			}
			if isRunning(s) && m.Region != s.Region {
				link := Cut{From: m.Region, To: s.Region}
				connected[link] = connected[link] || m.Unreachable == nil
			}
		}
	}
	// A connection carries both directions, so it is enough that one end has noticed its loss.
	for link := range connected {
		back, known := connected[Cut{From: link.To, To: link.From}]
		if known && (!connected[link] || !back) {
			cuts = append(cuts, link)
		}
	}
	slices.SortFunc(cuts, func(a, b Cut) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return cuts
}

// An Isolation says how a region is separated from the largest part of its cluster.
type Isolation string

// The kinds of Isolation.
const (
	CutOff        Isolation = "cut off"
	CannotSend    Isolation = "cannot send"
	CannotReceive Isolation = "cannot receive"
)

// A network is the regions that have a running node, and the cuts between them. Staleness cannot
// show which of them are cut off, because both sides of a partition are equally stale.
type network struct {
	regions []string       // sorted
	sizes   map[string]int // running nodes by region
	cuts    []Cut
}

func newNetwork(running []client.Status, cuts []Cut) network {
	sizes := make(map[string]int)
	for _, s := range running {
		sizes[s.Region]++
	}
	return network{
		regions: slices.Sorted(maps.Keys(sizes)),
		sizes:   sizes,
		cuts:    slices.DeleteFunc(slices.Clone(cuts), func(c Cut) bool { return sizes[c.From] == 0 || sizes[c.To] == 0 }),
	}
}

// isOpen reports whether messages get from one region to another directly.
func (n network) isOpen(from, to string) bool {
	return !slices.Contains(n.cuts, Cut{From: from, To: to})
}

// reach returns start and the regions to which a series of usable hops leads from there.
func (n network) reach(start string, usable func(from, to string) bool) []string {
	found := []string{start}
	for i := 0; i < len(found); i++ {
		for _, to := range n.regions {
			if !slices.Contains(found, to) && usable(found[i], to) {
				found = append(found, to)
			}
		}
	}
	return found
}

// hasDetour reports whether writes get around c through other regions. The first hop needs only one
// direction, because the writer pushes. Each further hop is a pull, which needs both directions.
func (n network) hasDetour(c Cut) bool {
	carries := func(from, to string) bool { return n.isOpen(from, to) && (from == c.From || n.isOpen(to, from)) }
	return slices.Contains(n.reach(c.From, carries), c.To)
}

// parts groups the regions that can exchange messages in both directions, if necessary through
// other regions. These are the strongly connected components of the network.
func (n network) parts() (parts [][]string) {
	backwards := func(from, to string) bool { return n.isOpen(to, from) }
	for _, region := range n.regions {
		senders := n.reach(region, backwards)
		receivers := n.reach(region, n.isOpen)
		part := slices.DeleteFunc(receivers, func(other string) bool { return !slices.Contains(senders, other) })
		slices.Sort(part)
		if part[0] == region { // list each part only once
			parts = append(parts, part)
		}
	}
	return parts
}

// cutOff returns the regions that cannot exchange messages with the largest part of the cluster,
// not even through other regions. Parts that tie for the largest are all cut off.
func (n network) cutOff() map[string]Isolation {
	reached := make(map[string][]string)
	for _, region := range n.regions {
		reached[region] = n.reach(region, n.isOpen)
	}
	partSize := make(map[string]int) // for each region, the number of running nodes in its part
	largest := 0
	for _, part := range n.parts() {
		for _, region := range part {
			for _, other := range part {
				partSize[region] += n.sizes[other]
			}
			largest = max(largest, partSize[region])
		}
	}

	found := make(map[string]Isolation)
	for _, region := range n.regions {
		sends := true
		receives := true
		for _, other := range n.regions {
			if partSize[other] == largest {
				sends = sends && slices.Contains(reached[region], other)
				receives = receives && slices.Contains(reached[other], region)
			}
		}
		switch {
		case !sends && !receives:
			found[region] = CutOff
		case !sends:
			found[region] = CannotSend
		case !receives:
			found[region] = CannotReceive
		}
	}
	return found
}

// innerCuts returns the cuts between regions that are not cut off.
func (n network) innerCuts() []Cut {
	cutOff := n.cutOff()
	return slices.DeleteFunc(slices.Clone(n.cuts), func(c Cut) bool { return cutOff[c.From] != "" || cutOff[c.To] != "" })
}

// describe returns one short sentence about all cuts, or "" if there are none.
func (n network) describe() string {
	if len(n.cuts) == 0 {
		return ""
	}
	var clauses []string
	cutOff := n.cutOff()
	for _, kind := range []Isolation{CutOff, CannotSend, CannotReceive} {
		regions := slices.DeleteFunc(slices.Clone(n.regions), func(region string) bool { return cutOff[region] != kind })
		switch {
		case len(regions) == 0:
		case kind == CutOff && len(regions) == len(n.regions):
			clauses = append(clauses, fmt.Sprintf("The cluster is split into %d sides", len(n.parts())))
		case kind == CutOff && len(regions) > 1 && slices.ContainsFunc(n.parts(), func(part []string) bool { return slices.Equal(part, regions) }):
			clauses = append(clauses, subjectIs(regions, "regions")+" cut off together")
		case kind == CutOff:
			clauses = append(clauses, subjectIs(regions, "regions")+" cut off")
		default:
			clauses = append(clauses, fmt.Sprintf("%s %s", subject(regions, "regions"), kind))
		}
	}

	var links []string
	outcome := "but writes take a detour"
	for _, c := range n.innerCuts() {
		if n.isOpen(c.To, c.From) {
			links = append(links, c.From+" → "+c.To)
		} else if c.From < c.To {
			links = append(links, c.From+" ↔ "+c.To)
		}
		if !n.hasDetour(c) {
			outcome = "and some writes have no detour"
		}
	}
	if len(links) > 0 {
		clauses = append(clauses, subjectIs(links, "links")+" cut, "+outcome)
	}
	return strings.Join(clauses, "; ") + "."
}

// explain returns the details that describe leaves out.
func (n network) explain() (sentences []string) {
	if parts := n.parts(); len(parts) > 1 {
		var sides []string
		for _, part := range parts {
			sides = append(sides, "("+strings.Join(part, ", ")+")")
		}
		sentences = append(sentences, "The sides are "+english.WordSeries(sides, "and")+".")
		sentences = append(sentences, "Each side of the partition still serves reads and accepts writes. "+
			"If both sides write the same key, the earlier write is lost when the partition heals.")
	}
	for _, c := range n.innerCuts() {
		if !n.hasDetour(c) {
			sentences = append(sentences, fmt.Sprintf("%s → %s has no detour, "+
				"because a node passes on the writes of others only when it can be asked for them.", c.From, c.To))
		}
	}
	return sentences
}
