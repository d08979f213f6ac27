package main

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/live"
	"hearsay/cmd/internal/operate"
	"hearsay/node/client"
)

// defaultGateway is the web UI of 'hearsay dev', which also forwards to the nodes' admin ports.
const defaultGateway = "http://127.0.0.1:8700"

// An address is a flag for the URL of a server.
type address struct {
	url     string // without a trailing slash
	several bool   // whether url may be a comma-separated list
}

func (a *address) String() string { return a.url }
func (a *address) Type() string   { return "address" }
func (a *address) urls() []string { return strings.Split(a.url, ",") }

// Set adds http:// to an address without a scheme.
func (a *address) Set(s string) error {
	parts := strings.Split(s, ",")
	if nodes := live.Compose(s); a.several && nodes != nil {
		parts = nil
		for _, n := range nodes {
			parts = append(parts, n.Admin)
		}
	}
	for i, part := range parts {
		if !strings.Contains(part, "://") {
			part = "http://" + part
		}
		u, err := url.Parse(part)
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") || i > 0 && !a.several {
			return fmt.Errorf("want an address like 127.0.0.1:8701")
		}
		parts[i] = strings.TrimSuffix(part, "/")
	}
	a.url = strings.Join(parts, ",")
	return nil
}

// addAdmin adds the flag --admin, and returns a pointer to its value, a
// comma-separated list of URLs. adminPorts splits that list.
func addAdmin(cmd *cobra.Command) *string {
	port := &address{url: defaultGateway, several: true}
	cmd.PersistentFlags().Var(port, "admin", "where to reach the nodes: their admin ports separated by commas, the address of the web UI of 'hearsay dev', or the word compose for the containers of 'make cluster'")
	return &port.url
}

func adminPorts(flag string) operate.Ports { return strings.Split(flag, ",") }

// devNodes returns the ports of the nodes of 'hearsay dev'.
func devNodes(ctx context.Context, flag string) (nodes []live.Node, err error) {
	gateway := adminPorts(flag).First()
	e, err := gateway.Endpoints(ctx)
	for _, r := range e.Regions {
		for _, n := range r.Nodes {
			nodes = append(nodes, live.Node{API: n.API, Admin: gateway.URL + client.NodesPath + n.ID})
		}
	}
	return nodes, err
}

// askAll sends query to every node in --admin, whose value is flag. It prints a
// warning for each node that does not respond, and returns the number of those
// nodes as silent.
func askAll[T any](cmd *cobra.Command, flag string, query func(*client.Admin, context.Context) (T, error)) (results []T, silent int, err error) {
	results, skipped, err := operate.AskAll(cmd.Context(), adminPorts(flag), query)
	for _, err := range skipped {
		fmt.Fprintf(cmd.ErrOrStderr(), "skipped: %v\n", err)
	}
	return results, len(skipped), err
}

// checkComplete returns an error if the number of nodes that did not respond,
// silent, is not 0.
func checkComplete(responded, silent int) error {
	if silent == 0 {
		return nil
	}
	return noResponse("the result is incomplete, because %d of %d nodes did not respond", silent, responded+silent)
}
