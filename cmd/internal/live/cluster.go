// Package live runs the simulator's scenarios on real nodes: with real clients,
// injected faults, and the checkers of the simulator.
//
// Start at Run. A Cluster is either started for one scenario, or was there
// before.
package live

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/goccy/go-yaml"

	"hearsay/node/client"
	"hearsay/node/profile"
	"hearsay/sim"
)

// A Node is one node under test.
type Node struct {
	Name, Region string
	API, Admin   string // URLs of its client port and its admin port
}

// A Cluster has the nodes under test. Their order is that of the machines of a
// scenario, once Fit has chosen them.
type Cluster struct {
	Nodes []Node
	all   []Node // also those that Fit left out, which must obey cuts too
	id    string
	stop  func() error

	lastNamespace string // id of the one that Run created
}

// Close stops the nodes that Start started.
func (c *Cluster) Close() error {
	if c.stop == nil {
		return nil
	}
	return c.stop()
}

// Compose returns the ports of deploy/compose.yaml for the names "compose" and
// "compose-large", and nil for others.
func Compose(name string) []Node {
	switch name {
	case "compose":
		return published(8711, 8716)
	case "compose-large":
		return append(Compose("compose"), published(8731, 8739)...)
	}
	return nil
}

// published returns the nodes with these client ports.
func published(first, last int) (nodes []Node) {
	for port := first; port <= last; port++ {
		nodes = append(nodes, Node{API: fmt.Sprint("http://127.0.0.1:", port), Admin: fmt.Sprint("http://127.0.0.1:", port+10)})
	}
	return nodes
}

// ReadNodes reads a YAML file with the ports of running nodes.
func ReadNodes(path string) ([]Node, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var file struct{ Nodes []struct{ API, Admin string } }
	if err := yaml.UnmarshalWithOptions(text, &file, yaml.Strict()); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	var nodes []Node
	for _, n := range file.Nodes {
		if n.API == "" || n.Admin == "" {
			return nil, fmt.Errorf("%s: each of nodes needs api and admin, such as http://10.0.0.1:8701 and http://10.0.0.1:8703", path)
		}
		nodes = append(nodes, Node{API: strings.TrimSuffix(n.API, "/"), Admin: strings.TrimSuffix(n.Admin, "/")})
	}
	if len(nodes) == 0 {
		return nil, fmt.Errorf("%s: no nodes", path)
	}
	return nodes, nil
}

// Connect asks running nodes for their names and regions.
func Connect(ctx context.Context, nodes []Node) (*Cluster, error) {
	c := &Cluster{Nodes: slices.Clone(nodes)}
	c.all = c.Nodes
	for i := range c.Nodes {
		n := &c.Nodes[i]
		s, err := status(ctx, n.Admin)
		if err != nil {
			return nil, err
		}
		n.Name, n.Region = s.Name, s.Region
		if c.id != "" && c.id != s.Cluster {
			return nil, fmt.Errorf("%s is of cluster %s, and %s of %s: give the nodes of one cluster", c.Nodes[0].Admin, c.id, n.Admin, s.Cluster)
		}
		c.id = s.Cluster
	}
	return c, nil
}

// Fit leaves as many regions and nodes as t has, in the order of its machines.
func (c *Cluster) Fit(t *sim.Topology) error {
	var regions [][]Node
	for _, n := range c.Nodes {
		if i := slices.IndexFunc(regions, func(r []Node) bool { return r[0].Region == n.Region }); i >= 0 {
			regions[i] = append(regions[i], n)
		} else {
			regions = append(regions, []Node{n})
		}
	}
	var needed [][]int
	for region := range t.Regions {
		needed = append(needed, t.Machines(region))
	}
	// The largest regions serve the largest of the scenario.
	slices.SortStableFunc(regions, largerFirst)
	fitted := make([]Node, len(t.Home))
	for i, machines := range slices.SortedStableFunc(slices.Values(needed), largerFirst) {
		if i >= len(regions) || len(regions[i]) < len(machines) {
			return fmt.Errorf("the scenario needs %s; the cluster has %s", shape(needed), shape(regions))
		}
		for k, machine := range machines {
			fitted[machine] = regions[i][k]
		}
	}
	c.Nodes = fitted
	return nil
}

func largerFirst[T any](a, b []T) int { return len(b) - len(a) }

func shape[T any](regions [][]T) string {
	var sizes []string
	for _, nodes := range regions {
		sizes = append(sizes, fmt.Sprint(len(nodes)))
	}
	return fmt.Sprintf("%d regions of %s nodes", len(sizes), strings.Join(sizes, ", "))
}

// names returns the names of the nodes, indexed by machine.
func (c *Cluster) names() []string {
	var all []string
	for _, n := range c.Nodes {
		all = append(all, n.Name)
	}
	return all
}

const readyTimeout = 2 * time.Minute

// AwaitReady waits until all nodes take requests and have streams to all others.
func (c *Cluster) AwaitReady(ctx context.Context) error {
	return c.await(ctx, readyTimeout, c.ready)
}

func (c *Cluster) ready(ctx context.Context, n Node) error {
	s, err := status(ctx, n.Admin)
	if err != nil {
		return err
	}
	connected, others := 0, len(c.all)-1
	for _, p := range s.Peers {
		if p.Connected {
			connected++
		}
	}
	switch {
	case s.NotReady != "":
		return errors.New(s.NotReady)
	case connected < others:
		return fmt.Errorf("not ready: it is connected to %d of %d nodes", connected, others)
	}
	return nil
}

const (
	statusTimeout = 5 * time.Second // short, because a paused node does not answer
	callTimeout   = time.Minute     // long, because a failed call ends the whole run
)

func status(ctx context.Context, port string) (s client.Status, err error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	err = call(ctx, http.MethodGet, port+"/admin/v1/status", nil, &s)
	return s, err
}

// call sends body as JSON to an admin port, and decodes the answer into out.
func call(ctx context.Context, method, url string, body, out any) error {
	in, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return fetch(ctx, method, url, in, func(answer io.Reader) error {
		text, err := io.ReadAll(io.LimitReader(answer, maxAnswer))
		if err != nil {
			return err
		}
		return json.Unmarshal(text, out)
	})
}

// fetch sends a request, and passes the body of a successful answer to read.
func fetch(ctx context.Context, method, url string, body []byte, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
		return errors.Join(fmt.Errorf("%s answered %s: %s", url, answer.Status, bytes.TrimSpace(text)), err)
	}
	return read(answer.Body)
}

const maxAnswer = 64 << 20

// forAll calls f for all nodes at once, and joins the errors.
func forAll(nodes []Node, f func(i int, n Node) error) error {
	errs := make([]error, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		calls.Go(func() { errs[i] = f(i, n) })
	}
	calls.Wait()
	return errors.Join(errs...)
}

// createNamespace returns the id of a new namespace, once all nodes have it.
func (c *Cluster) createNamespace(ctx context.Context, title string) (string, error) {
	var created struct{ Result struct{ ID string } }
	if err := call(ctx, http.MethodPost, c.Nodes[0].API+namespacesPath, map[string]string{"title": title}, &created); err != nil {
		return "", fmt.Errorf("create a namespace: %w", err)
	}
	return created.Result.ID, c.await(ctx, namespaceTimeout, func(ctx context.Context, n Node) error {
		return call(ctx, http.MethodGet, n.API+namespacesPath+"/"+created.Result.ID, nil, &struct{}{})
	})
}

// DeleteNamespace deletes the namespace of the last Run.
func (c *Cluster) DeleteNamespace(ctx context.Context) error {
	return call(ctx, http.MethodDelete, c.Nodes[0].API+namespacesPath+"/"+c.lastNamespace, nil, &struct{}{})
}

// setProfile returns once all nodes show a namespace under p.
func (c *Cluster) setProfile(ctx context.Context, id string, p profile.Profile) error {
	path := namespacesPath + "/" + id + "/profile"
	if err := call(ctx, http.MethodPut, c.Nodes[0].API+path, map[string]string{"profile": p.String()}, &struct{}{}); err != nil {
		return fmt.Errorf("set the profile: %w", err)
	}
	return c.await(ctx, namespaceTimeout, func(ctx context.Context, n Node) error {
		var got struct{ Result struct{ Profile string } }
		if err := call(ctx, http.MethodGet, n.API+path, nil, &got); err != nil || got.Result.Profile == p.String() {
			return err
		}
		return fmt.Errorf("the profile is still %s", got.Result.Profile)
	})
}

const (
	namespacesPath   = "/client/v4/accounts/hearsay/storage/kv/namespaces"
	namespaceTimeout = 30 * time.Second
)

// await waits until f succeeds for each node.
func (c *Cluster) await(ctx context.Context, timeout time.Duration, f func(context.Context, Node) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, n := range c.Nodes {
		for err := f(ctx, n); err != nil; err = f(ctx, n) {
			select {
			case <-ctx.Done():
				return fmt.Errorf("%s: %w", n.Name, err)
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
	return nil
}
