package play

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// A VersionGraph is the happens-before order of the writes to one key (Lamport, "Time, Clocks, and
// the Ordering of Events in a Distributed System", 1978). Versions are referred to by their index.
type VersionGraph struct {
	Versions []Version `json:"versions"` // in the order in which they were written
	Writers  []string  `json:"writers"`  // the nodes or people that the positions of a vector stand for
	// Siblings is a what-if, which only the topic Siblings has: the versions that the last read
	// would have returned if nodes kept concurrent writes. Merged is the union of their items, and
	// Winner is the version that the node really kept.
	Siblings []int  `json:"siblings,omitempty"`
	Merged   string `json:"merged"`
	Winner   int    `json:"winner"`
}

// A Version is a write, together with the writes to the same key that its writer had seen.
type Version struct {
	At     Millis `json:"at"`     // when its node stored it
	Write  int    `json:"write"`  // the operation
	Writer int    `json:"writer"` // the index into VersionGraph.Writers
	// Seen lists the versions that happen before this one.
	Seen []int `json:"seen"`
	// Vector counts Seen and the version itself, by writer.
	Vector []int `json:"vector"`
}

// versionGraph returns the graph of the first key that the learner sees written, or nil if there is
// none. writerOf returns an index into writers, and saw reports whether the writer of one operation
// had seen another.
func (r *recorder) versionGraph(writers []string, writerOf func(Operation) int, saw func(write, earlier int) bool) *VersionGraph {
	watched := r.out.watchedWrites()
	if watched == nil {
		return nil
	}
	g := &VersionGraph{Writers: writers}
	for write, op := range r.out.Operations {
		v := Version{
			At:     r.out.stored(op.Node, write).At,
			Write:  write,
			Seen:   []int{},
			Writer: writerOf(op),
			Vector: make([]int, len(writers)),
		}
		if v.At != never && op.Key == r.out.Operations[watched[0]].Key {
			g.Versions = append(g.Versions, v)
		}
	}
	// A request that waits is stored after others that began later.
	slices.SortStableFunc(g.Versions, func(a, b Version) int { return cmp.Compare(a.At, b.At) })

	for i := range g.Versions {
		v := &g.Versions[i]
		v.Vector[v.Writer]++
		implied := make([]bool, i) // seen by a version that v has seen
		for j, earlier := range slices.Backward(g.Versions[:i]) {
			if !implied[j] && !saw(v.Write, earlier.Write) {
				continue
			}
			v.Seen = append(v.Seen, j)
			v.Vector[earlier.Writer]++
			for _, k := range earlier.Seen {
				implied[k] = true
			}
		}
	}
	return g
}

func (r *recorder) nodeNames() (names []string) {
	for _, node := range r.lesson.Nodes {
		names = append(names, node.Name)
	}
	return names
}

// nodeSaw reports whether the causal context of a write's real entry has an earlier write.
func (r *recorder) nodeSaw(write, earlier int) bool {
	entry := r.resultOf(write).entry
	other := r.resultOf(earlier).entry
	saw, _ := entry.Saw(other.Version)
	return saw && entry.Supersedes(other)
}

// vectorAt returns the merge of the vectors that node has received by a time.
func (r *recorder) vectorAt(g *VersionGraph, node int, at Millis) []int {
	merged := make([]int, len(r.lesson.Nodes))
	for _, v := range g.Versions {
		if r.received(node, v.Write) > at {
			continue
		}
		for i := range merged {
			merged[i] = max(merged[i], v.Vector[i])
		}
	}
	return merged
}

// formatVector returns a text such as [1,0,2].
func formatVector(vector []int) string {
	var numbers []string
	for _, n := range vector {
		numbers = append(numbers, strconv.Itoa(n))
	}
	return "[" + strings.Join(numbers, ",") + "]"
}

// stampVersions puts the vector of each write on the diagram.
func (r *recorder) stampVersions(g *VersionGraph) {
	for _, v := range g.Versions {
		node := r.out.Operations[v.Write].Node
		r.out.Stamps = append(r.out.Stamps, Stamp{At: v.At, Node: node, Text: formatVector(v.Vector), Write: v.Write})
	}
}

// narrateMerges shows the vector of a node whenever another node's write raises it before the given
// time.
func (r *recorder) narrateMerges(g *VersionGraph, node int, before Millis) {
	var shown []string
	for _, v := range g.Versions {
		at := r.received(node, v.Write)
		if at >= before || r.out.Operations[v.Write].Node == node {
			continue
		}
		merged := formatVector(r.vectorAt(g, node, at))
		r.note(at, "%s receives %s with %s. It keeps the larger number in each position, which gives %s.",
			r.name(node), r.quoteWrite(v.Write), formatVector(v.Vector), merged)
		if !slices.Contains(shown, merged) {
			shown = append(shown, merged)
			r.out.Stamps = append(r.out.Stamps, Stamp{At: at, Node: node, Text: merged, Write: -1})
		}
	}
}

// analyzeCausality gives each write to a key its version vector, and compares the last two. The
// outcomes are "ordered" or "concurrent", and the last vector, such as "[1,0,1]".
func (r *recorder) analyzeCausality() {
	g := r.versionGraph(r.nodeNames(), func(op Operation) int { return op.Node }, r.nodeSaw)
	if g == nil || len(g.Versions) < 2 {
		return
	}
	n := len(g.Versions)
	previous, last := g.Versions[n-2], g.Versions[n-1]
	r.stampVersions(g)
	for node := range r.lesson.Nodes {
		r.narrateMerges(g, node, last.At)
	}
	concurrent := 0
	for i, v := range g.Versions {
		concurrent += i - len(v.Seen)
		r.note(v.At, "%s adds 1 to its own position, so %s gets the vector %s.",
			r.name(r.out.Operations[v.Write].Node), r.quoteWrite(v.Write), formatVector(v.Vector))
	}

	op := r.out.Operations[last.Write]
	outcome := "concurrent"
	caption := "%[1]s had not seen %[2]s %[3]s when it accepted %[4]s %[5]s. Neither vector includes the other: the writes are concurrent."
	if slices.Contains(last.Seen, n-2) {
		outcome = "ordered"
		caption = "%[1]s had seen %[2]s %[3]s when it accepted %[4]s %[5]s. No number went down, so %[2]s happens before %[4]s."
	}
	r.decide(max(last.At, op.Returned), caption, r.name(op.Node),
		r.quoteWrite(previous.Write), formatVector(previous.Vector), r.quoteWrite(last.Write), formatVector(last.Vector))
	r.addOutcome(outcome)
	r.addOutcome(formatVector(last.Vector))
	r.out.Graph = g
	r.out.Costs = []Cost{
		countCost("concurrent", "Pairs of concurrent writes", concurrent),
		countCost("numbers", "Numbers per vector", len(last.Vector)),
	}
}
