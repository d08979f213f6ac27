package diagnosis

import (
	"cmp"
	"fmt"

	"hearsay/node/client"
	"hearsay/store"
)

// mismatches describes each pair of nodes whose entries differ, followed by what to do about them.
func (c Status) mismatches() (lines []string) {
	type pair struct{ low, high store.NodeID }
	described := map[pair]bool{} // both nodes of a pair report it
	for _, n := range c.Nodes {
		if n.Status == nil {
			continue
		}
		for _, m := range n.Status.Mismatches {
			p := pair{low: min(n.ID, m.ID), high: max(n.ID, m.ID)}
			if described[p] {
				continue
			}
			described[p] = true
			lines = append(lines,
				fmt.Sprintf("%s (%d entries) and %s (%d entries) have different data, although both have received the same writes.",
					c.label(n), m.EntriesHere, cmp.Or(m.Name, string(m.ID)), m.EntriesThere))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return append(lines,
		"The damaged node is usually the one that differs from all others, or has fewer entries; "+client.ReplaceAdvice+".")
}
