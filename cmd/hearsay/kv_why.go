package main

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/client"
)

const whyPath = "/admin/v1/why"

func newWhy(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "why KEY",
		Short: "Show what each node has for a key, and how it came there",
		Long: `Show what each node has for a key, which node wrote it, and how it came there.

AFTER     time from the write to its arrival, by the clocks of both nodes
PATH      fresh (sent by the writing node), relay (forwarded by another one) or pull (sent on
          request); early if older writes of that node arrived later; forgotten after a
          restart or some thousand arrivals
REPLACED  earlier versions of the key that the writer had seen. Other versions are lost
          updates: see 'hearsay cluster conflicts'. "any over 0.4 s older" means that the
          writer had seen every version of that age, if there was one.

The command asks the nodes in --admin. The default is all nodes of 'hearsay dev'. If some of
them do not respond, it shows the others, and exits with code 4.`,
		Example: `  hearsay kv why hello --namespace notes
  hearsay kv why hello --namespace notes --admin http://10.0.0.1:8703,http://10.1.0.1:8703 --output json`,
	}
	in := addTarget(cmd, c)
	cmd.ValidArgsFunction = in.keyNames()
	port := addAdmin(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return in.why(cmd, *port, args[0]) }
	return cmd
}

func (t *target) why(cmd *cobra.Command, port, key string) error {
	ns := cmp.Or(t.id, t.title)
	if ns == "" {
		return errNoNamespace()
	}
	all, silent, err := askWhy(cmd, port, ns, key)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(p client.Provenance) bool { return p.Namespace != "" }) {
		if silent > 0 {
			return noAnswer("no node that responded has a namespace %q, but %d of %d nodes did not respond", ns, silent, len(all)+silent)
		}
		return notFound("no node has a namespace %q; 'hearsay kv namespace list' shows all", ns)
	}
	slices.SortStableFunc(all, func(a, b client.Provenance) int {
		return cmp.Or(cmp.Compare(a.Region, b.Region), cmp.Compare(a.Name, b.Name))
	})
	asked := len(all)
	all = slices.CompactFunc(all, func(a, b client.Provenance) bool { return a.Node == b.Node }) // a node does not confirm itself
	return cmp.Or(printResult(cmd, provenances{all, silent}), checkComplete(asked, silent))
}

func askWhy(cmd *cobra.Command, port, ns, key string) (all []client.Provenance, silent int, err error) {
	return askEach[client.Provenance](cmd, port, whyPath+"?"+url.Values{"namespace": {ns}, "key": {key}}.Encode())
}

type provenances struct {
	Nodes []client.Provenance `json:"nodes"`
	// Silent is the number of nodes that were asked and did not respond.
	Silent int `json:"silent_nodes"`
}

func (p provenances) String() string {
	rows := []string{"REGION\tNODE\tHOLDS\tWRITTEN BY\tAT\tAFTER\tPATH\tREPLACED"}
	versions := make(map[string]bool)
	for _, n := range p.Nodes {
		h := n.Entry
		if h == nil {
			versions[""] = true
			rows = append(rows, row(n.Region, n.Name, "nothing", "-", "-", "-", "-", "-")) // a short row would break the columns
			continue
		}
		versions[h.Write.Version] = true
		after, path := "-", cmp.Or(h.Path, "forgotten")
		if h.From != "" {
			after, path = fmt.Sprintf("%.1f ms", milliseconds(h.Arrived.Sub(h.Write.At))), path+" from "+h.From
		}
		if h.OutOfOrder {
			path += ", early"
		}
		at := h.Write.At.Format("2006-01-02T15:04:05.000000000Z07:00")
		rows = append(rows, row(n.Region, n.Name, describeEntry(h), writer(h.Write), at, after, path, cmp.Or(describeReplaced(h), "-")))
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

func describeEntry(h *client.HeldEntry) string {
	text := excerpt(node.Excerpt{Bytes: h.Bytes, Prefix: h.Begins})
	switch {
	case h.State == "deleted":
		return "deleted"
	case h.State == "expired":
		text += ", expired"
	case !h.Expires.IsZero():
		text += ", expires " + h.Expires.Format(time.RFC3339)
	}
	return text
}

func describeReplaced(h *client.HeldEntry) string {
	var which []string
	if through, err := clock.ParseTimestamp(h.Through); err == nil {
		which = append(which, fmt.Sprintf("any over %.1f s older", h.Write.At.Sub(time.Unix(0, through.Wall)).Seconds()))
	}
	for _, r := range h.Replaced {
		which = append(which, writer(r))
	}
	if h.Doubtful {
		which = append(which, "perhaps others")
	}
	return strings.Join(which, ", ")
}
