package main

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node"
	"hearsay/node/client"
)

func newClusterConflicts(ports *address) *cobra.Command {
	return &cobra.Command{
		Use:   "conflicts",
		Short: "List the conflicts between writes that nodes have resolved",
		Long: `List the conflicts that nodes have resolved. A conflict is two writes to a key of which neither
node had the other. The write with the later timestamp wins. To bring the losing value back, write
it again. Replication skips overwritten versions, so after a partition only the last ones are listed.

Each node keeps the last 1024 conflicts since it started. The command prints both values up to 64
bytes beyond their first difference, and leaves out a common beginning of over 1 KiB. If the values
are equal, the writes can still differ in their metadata or expiration. "Perhaps" in the output means
that the later writer may have seen the earlier write.

The command queries the nodes in --admin, by default all nodes of 'hearsay dev'. If some nodes
do not respond, it lists what the others report and exits with code 4.`,
		Example: `  hearsay cluster conflicts
  hearsay cluster conflicts --admin http://10.0.0.1:8703,http://10.1.0.1:8703
  hearsay cluster conflicts --output json`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, silent, err := askAll(cmd, ports, (*client.Admin).Conflicts)
			if err != nil {
				return err
			}
			if err := printData(cmd, conflicts{Conflicts: client.MergeConflicts(all), Silent: silent}); err != nil {
				return err
			}
			return checkComplete(len(all), silent)
		},
	}
}

type conflicts struct {
	Conflicts []client.MergedConflict `json:"conflicts"`
	Silent    int                     `json:"silent_nodes"` // number of nodes that did not respond
}

func (all conflicts) String() string {
	if len(all.Conflicts) == 0 {
		if all.Silent > 0 {
			return "No conflicts at the nodes that responded."
		}
		return "No conflicts."
	}
	var lines []string
	for _, c := range all.Conflicts {
		lines = append(lines, describeConflict(c.Conflict))
	}
	return strings.Join(lines, "\n")
}

func describeConflict(c client.Conflict) string {
	perhaps := ""
	if c.Doubtful {
		perhaps = "perhaps "
	}
	if c.Loser.Version > c.Winner.Version { // the text of versions sorts in their order
		return fmt.Sprintf("%s %q: %s, written by %s before its removal, was not restored over %s, written by %s at %s %swithout having seen it.",
			cmp.Or(c.Title, c.Namespace), c.Key, excerpt(c.Loser.Excerpt), c.Loser.Writer(),
			excerpt(c.Winner.Excerpt), c.Winner.Writer(), c.Winner.At.Format(time.RFC3339), perhaps)
	}
	return fmt.Sprintf("%s %q: %s, written by %s at %s, was overwritten by %s, written by %s %.3f s later %swithout having seen it.",
		cmp.Or(c.Title, c.Namespace), c.Key, excerpt(c.Loser.Excerpt), c.Loser.Writer(), c.Loser.At.Format(time.RFC3339),
		excerpt(c.Winner.Excerpt), c.Winner.Writer(), c.Winner.At.Sub(c.Loser.At).Seconds(), perhaps)
}

func excerpt(e node.Excerpt) string {
	switch {
	case e.Deleted:
		return "a deletion"
	case e.Prefix == "" && e.Bytes > 0: // a large value
		return fmt.Sprintf("%d bytes", e.Bytes)
	case e.Offset > 0: // the prefix ends before the difference
		part := node.TextPrefix([]byte(e.Part), 2*node.ShortExcerpt)
		if int64(e.Offset+len(part)) < e.Bytes {
			return fmt.Sprintf("…%q… (%d bytes)", part, e.Bytes)
		}
		return fmt.Sprintf("…%q (%d bytes)", part, e.Bytes)
	case int64(len(e.Prefix)) < e.Bytes:
		return fmt.Sprintf("%q… (%d bytes)", e.Prefix, e.Bytes)
	}
	return strconv.Quote(e.Prefix)
}
