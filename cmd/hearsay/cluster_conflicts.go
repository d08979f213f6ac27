package main

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node"
	"hearsay/node/client"
)

func newClusterConflicts(port *string) *cobra.Command {
	return &cobra.Command{
		Use:   "conflicts",
		Short: "List lost updates: writes that a concurrent write replaced",
		Long: `List lost updates. If two nodes write a key at the same time, the later write wins, and the
other one is lost. Write that value again to bring it back.

Every node keeps the last 1024 lost updates since its start, with the first 64 bytes of
both values. "Perhaps" means that the later node may have seen the earlier write.

The command asks the nodes in --admin. The default is all nodes of 'hearsay dev'. If some of
them do not respond, it lists what the others have, and exits with code 4.`,
		Example: `  hearsay cluster conflicts
  hearsay cluster conflicts --admin http://10.0.0.1:8703,http://10.1.0.1:8703
  hearsay cluster conflicts --output json`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, silent, err := askEach[conflictsAt](cmd, *port, "/admin/v1/conflicts")
			if err != nil {
				return err
			}
			if slices.ContainsFunc(all, func(at conflictsAt) bool { return at.Node == "" }) {
				return notAdminPort(*port)
			}
			return cmp.Or(printResult(cmd, conflicts{mergeConflicts(all), silent}), checkComplete(len(all), silent))
		},
	}
}

type conflictsAt struct {
	Node      string            `json:"name"`
	Conflicts []client.Conflict `json:"conflicts"`
}

type conflicts struct {
	Conflicts []conflict `json:"conflicts"`
	Silent    int        `json:"silent_nodes"` // number of nodes that did not respond
}

func (all conflicts) String() string {
	switch {
	case len(all.Conflicts) > 0:
	case all.Silent > 0:
		return "No lost updates at the nodes that responded."
	default:
		return "No lost updates."
	}
	var lines []string
	for _, c := range all.Conflicts {
		lines = append(lines, c.String())
	}
	return strings.Join(lines, "\n")
}

// A conflict has the names of the nodes that recorded it.
type conflict struct {
	client.Conflict
	DetectedAt []string `json:"detected_at"`
}

func (c conflict) String() string {
	perhaps := ""
	if c.Doubtful {
		perhaps = "perhaps "
	}
	return fmt.Sprintf("%s %q: %s, written by %s at %s, was overwritten by %s, written by %s %.3f s later %swithout having seen it.",
		cmp.Or(c.Title, c.Namespace), c.Key, excerpt(c.Loser.Excerpt), writer(c.Loser.Write), c.Loser.At.Format(time.RFC3339),
		excerpt(c.Winner.Excerpt), writer(c.Winner.Write), c.Winner.At.Sub(c.Loser.At).Seconds(), perhaps)
}

func excerpt(e node.Excerpt) string {
	switch {
	case e.Deleted:
		return "a deletion"
	case e.Prefix == "" && e.Bytes > 0: // a large value
		return fmt.Sprintf("%d bytes", e.Bytes)
	case int64(len(e.Prefix)) < e.Bytes:
		return fmt.Sprintf("%q… (%d bytes)", e.Prefix, e.Bytes)
	}
	return strconv.Quote(e.Prefix)
}

// mergeConflicts returns each conflict once, the oldest loser first. It is doubtful if all
// nodes say so.
func mergeConflicts(all []conflictsAt) []conflict {
	merged := []conflict{}
	for _, at := range all {
		for _, c := range at.Conflicts {
			merged = append(merged, conflict{c, []string{at.Node}})
		}
	}
	order := func(a, b conflict) int {
		return cmp.Or(cmp.Compare(a.Loser.Version, b.Loser.Version), cmp.Compare(a.Winner.Version, b.Winner.Version),
			cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Key, b.Key))
	}
	slices.SortStableFunc(merged, order)
	unique := merged[:0]
	for _, c := range merged {
		last := len(unique) - 1
		if last < 0 || order(unique[last], c) != 0 {
			unique = append(unique, c)
			continue
		}
		unique[last].Doubtful = unique[last].Doubtful && c.Doubtful
		unique[last].DetectedAt = append(unique[last].DetectedAt, c.DetectedAt...)
	}
	return unique
}

func writer(w client.Write) string { return cmp.Or(w.Name, string(w.Node)) }
