package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/live"
	"hearsay/node/client"
)

const (
	// defaultPage is the page of 'hearsay dev', which forwards to the nodes' admin ports.
	defaultPage  = "http://127.0.0.1:8700"
	adminTimeout = 10 * time.Second
	// maxAdminAnswer is in bytes.
	maxAdminAnswer = 4 << 20
)

// An address is a flag for the URL of a server, or several with commas.
type address struct {
	url     string // without a trailing slash
	several bool
}

func (a *address) String() string { return a.url }
func (a *address) Type() string   { return "address" }

// Set accepts s without http:// too.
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

func addAdmin(cmd *cobra.Command) *string {
	port := &address{url: defaultPage, several: true}
	cmd.PersistentFlags().Var(port, "admin", "admin port of a node, several ones with commas, compose for those of 'make cluster', or the page of 'hearsay dev'")
	return &port.url
}

// askAdmin sends in to the first port in admin, and decodes the answer into out.
func askAdmin(ctx context.Context, admin, method, path string, in, out any) error {
	ctx, stop := context.WithTimeout(ctx, adminTimeout)
	defer stop()
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	answer, err := sendAdmin(ctx, admin, method, path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer answer.Close()
	if err := json.NewDecoder(io.LimitReader(answer, maxAdminAnswer)).Decode(out); err != nil {
		return fmt.Errorf("%s is no admin port (%w); set --admin to one", admin, err)
	}
	return nil
}

// sendAdmin returns the answer of the first port in admin. The caller closes it.
func sendAdmin(ctx context.Context, admin, method, path string, body io.Reader) (io.ReadCloser, error) {
	admin, _, _ = strings.Cut(admin, ",")
	req, err := http.NewRequestWithContext(ctx, method, admin+path, body)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, noAnswer("no answer from %s: %w; start a cluster with 'hearsay dev', or set --admin to an admin port", admin, cause(err))
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	var why struct{ Error, Why string } // /readyz has the second
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxAdminAnswer)).Decode(&why); err != nil || why.Error+why.Why == "" {
		return nil, fmt.Errorf("%s is no admin port (it answered %s); set --admin to one", admin, resp.Status)
	}
	return nil, fmt.Errorf("%s: %s", admin, cmp.Or(why.Error, why.Why))
}

// adminPorts replaces the page of 'hearsay dev' by the admin ports of all nodes.
func adminPorts(ctx context.Context, admin string) []string {
	if ports := strings.Split(admin, ","); len(ports) > 1 {
		return ports
	}
	nodes, err := devNodes(ctx, admin)
	if err != nil || len(nodes) == 0 {
		return []string{admin} // the actual request reports the error
	}
	var ports []string
	for _, n := range nodes {
		ports = append(ports, n.Admin)
	}
	return ports
}

// devNodes returns the ports of the nodes behind the page of 'hearsay dev'.
func devNodes(ctx context.Context, page string) (nodes []live.Node, err error) {
	var all client.Endpoints
	if err := askAdmin(ctx, page, http.MethodGet, client.EndpointsPath, nil, &all); err != nil {
		return nil, err
	}
	for _, r := range all.Regions {
		for _, n := range r.Nodes {
			nodes = append(nodes, live.Node{API: n.API, Admin: page + client.NodesPath + n.ID})
		}
	}
	return nodes, nil
}

// askEach asks all ports in admin at once. It fails only if none responds. It warns about those that
// do not, and returns their number.
func askEach[T any](cmd *cobra.Command, admin, path string) (all []T, silent int, err error) {
	ports := adminPorts(cmd.Context(), admin)
	answers := make([]T, len(ports))
	errs := concurrently(ports, func(i int, port string) error {
		return askAdmin(cmd.Context(), port, http.MethodGet, path, nil, &answers[i])
	})
	skipped := ""
	for i, err := range errs {
		if err != nil {
			skipped += fmt.Sprintf("skipped: %v\n", err)
			continue
		}
		all = append(all, answers[i])
	}
	if all == nil {
		return nil, len(ports), errs[0]
	}
	fmt.Fprint(cmd.ErrOrStderr(), skipped)
	return all, len(ports) - len(all), nil
}

// checkComplete returns an error if a result lacks the responses of some nodes.
func checkComplete(responded, silent int) error {
	if silent == 0 {
		return nil
	}
	return noAnswer("the result is incomplete, because %d of %d nodes did not respond", silent, responded+silent)
}

// notAdminPort is the error for a response that is valid JSON, but not that of a node.
func notAdminPort(admin string) error {
	return fmt.Errorf("%s is not the admin port of a node; check --admin", admin)
}

// await calls done until it returns nil, or until ctx ends.
func await(ctx context.Context, done func() error) error {
	for tick := time.Tick(5 * time.Millisecond); ; {
		err := done()
		if err == nil {
			return nil
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", err, ctx.Err())
		}
	}
}

// concurrently calls f for all items at once, and returns the error of each.
func concurrently[T any](items []T, f func(i int, item T) error) []error {
	errs := make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { errs[i] = f(i, item) })
	}
	calls.Wait()
	return errs
}
