package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/operate"
	"hearsay/node/client"
)

// defaultGateway is the web UI of 'hearsay dev' or of Compose, which also forwards to the nodes'
// admin ports.
const defaultGateway = "http://127.0.0.1:8700"

// An address is a flag for the URL of a server, together with the credentials for that server.
type address struct {
	hosts   []string // as given, with or without a scheme, but without a trailing slash
	several bool     // whether the flag may be a comma-separated list
	*credentials
}

func (a *address) String() string { return strings.Join(a.urls(), ",") }
func (a *address) Type() string   { return "address" }

func (a *address) urls() (urls []string) {
	for _, host := range a.hosts {
		urls = append(urls, a.url(host))
	}
	return urls
}

func (a *address) Set(s string) error {
	parts := strings.Split(s, ",")
	for i, part := range parts {
		u, err := url.Parse(a.url(part))
		valid := err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
		if !valid || (i > 0 && !a.several) {
			return errors.New("want an address like 127.0.0.1:8701")
		}
		parts[i] = strings.TrimSuffix(part, "/")
	}
	a.hosts = parts
	return nil
}

// admins returns a client for each of the admin ports in a.
func (a *address) admins() (ports operate.Ports) {
	for _, u := range a.urls() {
		ports = append(ports, &client.Admin{URL: u, Token: a.token, Transport: a.transport})
	}
	return ports
}

// addAdmin adds the flag --admin, and returns its value.
func addAdmin(cmd *cobra.Command, c *credentials) *address {
	ports := &address{hosts: []string{defaultGateway}, several: true, credentials: c}
	cmd.PersistentFlags().Var(ports, "admin", "where to reach the nodes: their admin ports separated by commas, "+
		"or the address of the web UI of 'hearsay dev' or 'hearsay console'")
	return ports
}

// chooseNode returns the node for a command that needs only one; see operate.Choose. It prints a
// warning for each node that does not respond.
func chooseNode(cmd *cobra.Command, ports *address, avoid ...string) (operate.Choice, error) {
	node, err := operate.Choose(cmd.Context(), ports.admins(), avoid...)
	printSkipped(cmd, node.Skipped)
	return node, err
}

func printSkipped(cmd *cobra.Command, skipped []error) {
	for _, err := range skipped {
		fmt.Fprintf(cmd.ErrOrStderr(), "skipped: %v\n", err)
	}
}

// askAll sends query to every node in ports. It prints a warning for each node that does not
// respond, and returns the number of those nodes as silent.
func askAll[T any](
	cmd *cobra.Command,
	ports *address,
	query func(*client.Admin, context.Context) (T, error),
) (results []T, silent int, err error) {
	results, skipped, err := ports.admins().AskAll(cmd.Context(), query)
	printSkipped(cmd, skipped)
	return results, len(skipped), err
}

// checkComplete returns an error if any node was silent. Both arguments are numbers of nodes.
func checkComplete(responded, silent int) error {
	if silent == 0 {
		return nil
	}
	return noResponse("the result is incomplete, because %d of %d nodes did not respond", silent, responded+silent)
}
