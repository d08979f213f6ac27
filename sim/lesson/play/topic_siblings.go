package play

import (
	"cmp"
	"slices"
	"strings"

	"hearsay/sim/consistency"
)

// analyzeSiblings compares the last read with a what-if: a node that keeps every write which no
// other write has seen, and a client that merges these siblings (DeCandia et al., "Dynamo", 2007,
// section 4.4). As there, a write replaces what its author had read, and not all that its node has
// received.
//
// A value is a list of items with commas between them, and the merge is their union. The outcome is
// "merged" followed by those items in alphabetical order, such as "merged eggs, milk".
func (r *recorder) analyzeSiblings() {
	g := r.versionGraph(r.nodeNames(), func(op Operation) int { return op.Node }, r.authorSaw)
	if g != nil && g.hasConcurrentWritesOfOneWriter() {
		// A vector per node cannot tell those apart (Preguiça et al., "Dotted Version Vectors",
		// 2010, section 3).
		g = r.versionGraph(r.lesson.People, func(op Operation) int { return op.Person }, r.authorSaw)
	}
	read, ok := r.finalRead()
	if g == nil || !ok {
		return
	}

	for i, v := range g.Versions {
		if r.received(read.Node, v.Write) > read.Returned {
			continue
		}
		if g.Siblings == nil || r.resultOf(v.Write).entry.Supersedes(r.resultOf(g.Versions[g.Winner].Write).entry) {
			g.Winner = i
		}
		g.Siblings = slices.DeleteFunc(g.Siblings, func(older int) bool { return slices.Contains(v.Seen, older) })
		g.Siblings = append(g.Siblings, i)
	}
	if g.Siblings == nil {
		return
	}

	var items, dropped []string
	for _, i := range g.Siblings {
		write := g.Versions[i].Write
		items = append(items, strings.Split(r.out.Operations[write].Value, ",")...)
		if i != g.Winner {
			dropped = append(dropped, r.quoteWrite(write))
		}
	}
	g.Merged = union(items)

	winner := r.quoteWrite(g.Versions[g.Winner].Write)
	if dropped == nil {
		r.decide(read.Returned,
			"All other writes that %s has received happen before %s. There is no conflict, so both rules keep only that.",
			r.name(read.Node), winner)
	} else {
		all := "all of them"
		if len(dropped) == 1 {
			all = "both"
		}
		r.decide(read.Returned, "Last writer wins keeps %s and drops %s, which the winner’s author had not seen. "+
			"A store with siblings would return %s, and the application would merge them into %s.",
			winner, strings.Join(dropped, " and "), all, quote(g.Merged))
	}
	r.stampVersions(g)
	r.addOutcome("merged " + cmp.Or(g.Merged, "nothing"))
	r.out.Graph = g
	r.out.Costs = []Cost{
		countCost("dropped", "Concurrent writes dropped", len(dropped)),
		countCost("siblings", "What if: values to keep", len(g.Siblings)),
	}
}

func (g *VersionGraph) hasConcurrentWritesOfOneWriter() bool {
	for i, v := range g.Versions {
		for j, earlier := range g.Versions[:i] {
			if earlier.Writer == v.Writer && !slices.Contains(v.Seen, j) {
				return true
			}
		}
	}
	return false
}

// authorSaw reports whether the author of a write had read an earlier one, or had written it.
func (r *recorder) authorSaw(write, earlier int) bool {
	op := r.out.Operations[write]
	version := r.resultOf(earlier).entry.Version
	shows := func(o consistency.Op) bool { return o.Session == op.Person && o.Version == version }
	shownBefore := func(result actionResult) bool {
		return result.index < write && slices.ContainsFunc(result.records, shows)
	}
	return r.out.Operations[earlier].Person == op.Person || slices.ContainsFunc(r.results, shownBefore)
}

// union lists each of the items once, in alphabetical order. It ignores empty ones.
func union(items []string) string {
	var distinct []string
	for _, item := range items {
		item = strings.TrimSpace(item)
		if item != "" && !slices.Contains(distinct, item) {
			distinct = append(distinct, item)
		}
	}
	slices.Sort(distinct)
	return strings.Join(distinct, ", ")
}
