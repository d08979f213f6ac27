package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node"
	"hearsay/node/client"
)

func newWhy(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "why KEY",
		Short: "Show what each node has for a key, and how it arrived",
		Long: `Show what each node has for a key, which node wrote it, and how it arrived.

AFTER     time from the write to its arrival, measured with the clocks of both nodes
PATH      fresh: sent by the writer; relay: forwarded by another node; pull: sent on request
          early: it arrived before older writes of the same node
          forgotten: unknown, because the node has since restarted or received thousands of writes
HAD SEEN  the earlier versions of the key that the writer had seen, by their time or their
          writer. Any other version is in conflict; see 'hearsay cluster conflicts'.

The command queries the nodes in --admin, by default all nodes of 'hearsay dev'. If some nodes
do not respond, it shows the others and exits with code 4.`,
		Example: `  hearsay kv why hello --namespace notes
  hearsay kv why hello --namespace notes --admin http://10.0.0.1:8703,http://10.1.0.1:8703 --output json`,
	}
	in := addTarget(cmd, flags)
	cmd.ValidArgsFunction = in.keyNames()
	ports := addAdmin(cmd, flags.api.credentials)
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return in.why(cmd, ports, args[0]) }
	return cmd
}

func (t *target) why(cmd *cobra.Command, ports *address, key string) error {
	ns := cmp.Or(t.id, t.title)
	if ns == "" {
		return errNoNamespace()
	}
	all, silent, err := askWhy(cmd, ports, ns, key)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(p client.Provenance) bool { return p.Namespace != "" }) {
		if silent > 0 {
			return noResponse("no node that responded has a namespace %q, but %d of %d nodes did not respond", ns, silent, len(all)+silent)
		}
		return notFound("no node has a namespace %q; 'hearsay kv namespace list' shows all", ns)
	}

	slices.SortStableFunc(all, func(a, b client.Provenance) int {
		return cmp.Or(cmp.Compare(a.Region, b.Region), cmp.Compare(a.Name, b.Name))
	})
	responded := len(all)
	all = slices.CompactFunc(all, func(a, b client.Provenance) bool { return a.Node == b.Node }) // a node that is listed twice counts once
	if err := printData(cmd, provenances{Nodes: all, Silent: silent}); err != nil {
		return err
	}
	return checkComplete(responded, silent)
}

func askWhy(cmd *cobra.Command, ports *address, ns, key string) (all []client.Provenance, silent int, err error) {
	return askAll(cmd, ports, func(admin *client.Admin, ctx context.Context) (client.Provenance, error) {
		return admin.Why(ctx, ns, key)
	})
}

type provenances struct {
	Nodes []client.Provenance `json:"nodes"`
	// Silent is the number of nodes that were asked and did not respond.
	Silent int `json:"silent_nodes"`
}

func (p provenances) String() string {
	rows := []string{"REGION\tNODE\tHOLDS\tWRITTEN BY\tAT\tAFTER\tPATH\tHAD SEEN"}
	versions := make(map[string]bool)
	for _, n := range p.Nodes {
		held := n.Entry
		if held == nil {
			versions[""] = true
			rows = append(rows, row(n.Region, n.Name, "nothing", "-", "-", "-", "-", "-")) // a short row would break the columns
			continue
		}
		versions[held.Write.Version] = true
		after := "-"
		path := cmp.Or(held.Path, "forgotten")
		if held.From != "" {
			after = fmt.Sprintf("%.1f ms", milliseconds(held.Arrived.Sub(held.Write.At)))
			path += " from " + held.From
		}
		if held.OutOfOrder {
			path += ", early"
		}
		at := held.Write.At.Format("2006-01-02T15:04:05.000000000Z07:00")
		replaced := cmp.Or(describeReplaced(held), "-")
		rows = append(rows, row(n.Region, n.Name, describeEntry(held), held.Write.Writer(), at, after, path, replaced))
	}

	verdict := fmt.Sprintf("The %d nodes differ: some lack the newest write.", len(p.Nodes))
	switch {
	case p.Silent > 0 && len(versions) == 1:
		verdict = fmt.Sprintf("Only %d of %d nodes responded, so it is unknown whether all agree.", len(p.Nodes), len(p.Nodes)+p.Silent)
	case len(p.Nodes) == 1:
		verdict = "Only one node was asked; add admin ports to --admin, separated by commas."
	case len(versions) == 1:
		verdict = fmt.Sprintf("All %d nodes agree.", len(p.Nodes))
	}
	if profile := p.Nodes[0].Profile; profile != "" {
		verdict += " Reads may show older values, because the profile is " + profile + "."
	}
	return table(rows) + "\n\n" + verdict
}

func describeEntry(held *client.HeldEntry) string {
	text := excerpt(node.Excerpt{Bytes: held.Bytes, Prefix: node.TextPrefix([]byte(held.Begins), node.ShortExcerpt)})
	switch {
	case held.State == "deleted":
		text = "deleted"
	case held.State == "expired":
		text += ", expired"
	case !held.Expires.IsZero():
		text += ", expires " + held.Expires.Format(time.RFC3339)
	}
	if held.Original != nil {
		text += ", restored from a write of " + held.Original.At.Format(time.RFC3339)
	}
	return text
}

func describeReplaced(held *client.HeldEntry) string {
	var which []string
	switch {
	case !held.ThroughAt.IsZero():
		which = append(which, fmt.Sprintf("all writes until %.1f s before", held.Write.At.Sub(held.ThroughAt).Seconds()))
	case held.Through != "":
		which = append(which, "all older writes")
	}
	for _, r := range held.Replaced {
		which = append(which, "the write of "+r.Writer())
	}
	if held.Doubtful {
		which = append(which, "perhaps others")
	}
	return strings.Join(which, ", ")
}
