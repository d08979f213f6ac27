package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/cmd/internal/containers"
	"hearsay/node/client"
	"hearsay/node/io/bounded"
	"hearsay/node/kv/profile"
	"hearsay/node/security/secret"
	"hearsay/sim/scenario"
	"hearsay/sim/yamlfile"
)

// A Node is one node under test.
type Node struct {
	Name, Region string
	API, Admin   string // URLs of its client port and its admin port
	// Token is the secret of a token with the scope admin, if the node has tokens. Transport, if it
	// is not nil, reaches the node over TLS and adds no token. All nodes of a cluster have the
	// same.
	Token     string
	Transport http.RoundTripper

	settings scenario.NodeSettings // set by Connect
}

// A Cluster is the set of nodes under test. After Fit, Nodes[i] is the real node that plays machine
// i of the scenario.
type Cluster struct {
	Nodes []Node
	// Application, if not nil, runs against the nodes during each Run.
	Application *Application

	name string // the name of the cluster, as in --cluster
	stop func() error
	// sharesFaults is true if the admin port of any node injects and heals the faults of all, as
	// behind a gateway.
	sharesFaults bool

	containers *containers.Injector // nil if the nodes emulate all faults

	notes []string // how the nodes differ from the scenario
	// onDisturbance, if not nil, is called with the reason as soon as a run is disturbed.
	onDisturbance func(reason string)
	// interrupt, if not nil, is closed when the user interrupts a run.
	interrupt <-chan struct{}

	scenarioName string         // for the titles of namespaces
	namespaces   []runNamespace // those that the last Run created, and that are not deleted yet
}

// Close stops the nodes that Start started, or removes the real faults from containers.
func (c *Cluster) Close() error {
	if c.stop == nil {
		return nil
	}
	return c.stop()
}

// ReadNodes reads a YAML file with the ports of running nodes.
func ReadNodes(path string) ([]Node, error) {
	text, err := bounded.ReadText(path, scenario.MaxBytes)
	if err != nil {
		return nil, err
	}
	if secret.In(string(text)) {
		return nil, fmt.Errorf("%s seems to contain a secret; list only addresses, and pass a token with --token-file", path)
	}
	root, err := yamlfile.Parse(text, scenario.MaxBytes)
	if err != nil {
		return nil, fmt.Errorf("%s:%w", path, err)
	}
	var file struct{ Nodes []struct{ API, Admin string } }
	var d yamlfile.Decoder
	d.Decode(root, &file)
	if d.Errors != nil {
		return nil, fmt.Errorf("%s:%w", path, d.Errors[0])
	}

	var nodes []Node
	for _, n := range file.Nodes {
		if n.API == "" || n.Admin == "" {
			return nil, fmt.Errorf("%s: each item of nodes needs api and admin, such as http://10.0.0.1:8701 and http://10.0.0.1:8703",
				path)
		}
		nodes = append(nodes, Node{API: strings.TrimSuffix(n.API, "/"), Admin: strings.TrimSuffix(n.Admin, "/")})
	}
	if len(nodes) == 0 {
		return nil, fmt.Errorf("%s: no nodes", path)
	}
	return nodes, nil
}

// Connect asks running nodes for their names, regions and settings.
func Connect(ctx context.Context, nodes []Node) (*Cluster, error) {
	c := &Cluster{Nodes: slices.Clone(nodes)}
	clusterID := "" // tells apart clusters of the same name
	for i := range c.Nodes {
		n := &c.Nodes[i]
		s, err := n.status(ctx)
		if err != nil {
			return nil, err
		}
		if slices.Contains(c.names()[:i], s.Name) {
			return nil, fmt.Errorf("the target has two nodes named %q; list each node once", s.Name)
		}
		n.Name = s.Name
		n.Region = s.Region
		n.settings = SettingsOf(s)
		if c.name != "" && c.name != s.Cluster {
			return nil, fmt.Errorf("%s belongs to cluster %s, but %s belongs to %s; list the nodes of only one cluster",
				c.Nodes[0].Admin, c.name, n.Admin, s.Cluster)
		}
		clusterID = cmp.Or(clusterID, s.ClusterID)
		if s.ClusterID != "" && s.ClusterID != clusterID {
			return nil, fmt.Errorf("%s belongs to another cluster named %s; list the nodes of only one cluster", n.Admin, s.Cluster)
		}
		if members := len(s.Freshness.Members); members > len(nodes) {
			return nil, fmt.Errorf("the cluster has %d members, but the target lists only %d; list all of them", members, len(nodes))
		}
		c.name = s.Cluster
	}
	return c, nil
}

// names returns the names of the nodes, indexed by machine.
func (c *Cluster) names() []string {
	var all []string
	for _, n := range c.Nodes {
		all = append(all, n.Name)
	}
	return all
}

const (
	// readyTimeout is how long nodes may take to become ready.
	readyTimeout = 2 * time.Minute
	// namespaceTimeout is how long a new namespace or profile may take to reach all nodes.
	namespaceTimeout = 30 * time.Second
	// retryInterval is the pause between two attempts of Cluster.await.
	retryInterval = 50 * time.Millisecond
)

// AwaitReady waits until every node serves requests and is connected to all others.
func (c *Cluster) AwaitReady(ctx context.Context) error {
	return c.await(ctx, readyTimeout, c.ready)
}

func (c *Cluster) ready(ctx context.Context, n Node) error {
	s, err := n.status(ctx)
	if err != nil {
		return err
	}
	connected := 0
	others := len(c.Nodes) - 1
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

func (n Node) admin() *client.Admin {
	return &client.Admin{URL: n.Admin, Token: n.Token, Transport: n.Transport, Timeout: callTimeout}
}

func (n Node) account() *client.Account {
	return (&client.Client{URL: n.API, Token: n.Token, Transport: n.Transport, Timeout: callTimeout}).Account()
}

func (n Node) status(ctx context.Context) (client.Status, error) {
	return (&client.Admin{URL: n.Admin, Token: n.Token, Transport: n.Transport, Timeout: statusTimeout}).Status(ctx)
}

func (n Node) arrivals(ctx context.Context, from uint64) (client.ArrivalsPage, error) {
	admin := n.admin()
	admin.Timeout = statusTimeout
	return admin.Arrivals(ctx, from)
}

func (n Node) faults(ctx context.Context) (client.FaultList, error) {
	admin := n.admin()
	admin.Timeout = statusTimeout
	return admin.Faults(ctx)
}

// isDown reports whether err says that a node is not running or cannot be reached, and not that it
// refuses a request.
func isDown(err error) bool {
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		return refusal.Status >= http.StatusInternalServerError
	}
	_, silent := errors.AsType[*client.NoResponseError](err)
	return silent
}

// forAll calls f for all nodes concurrently, and joins the errors.
func forAll(nodes []Node, f func(i int, n Node) error) error {
	errs := make([]error, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		calls.Go(func() { errs[i] = f(i, n) })
	}
	calls.Wait()
	return errors.Join(errs...)
}

// createNamespace creates a namespace for the current run, and waits until all nodes have it.
func (c *Cluster) createNamespace(ctx context.Context, title string) (runNamespace, error) {
	// An interrupted request could leave a namespace whose ID the run never learns.
	creating, cancel := context.WithTimeout(context.WithoutCancel(ctx), namespaceTimeout)
	defer cancel()
	created, err := c.Nodes[0].account().CreateNamespace(creating, title)
	if err != nil {
		return runNamespace{}, fmt.Errorf("create a namespace: %w", err)
	}
	ns := runNamespace{id: created.ID, title: title}
	c.namespaces = append(c.namespaces, ns)
	return ns, c.await(ctx, namespaceTimeout, func(ctx context.Context, n Node) error {
		_, err := n.account().Namespace(ctx, ns.id)
		return err
	})
}

// A runNamespace is a namespace that a run has created.
type runNamespace struct{ id, title string }

// prepareNamespace creates a namespace for the current run. It sets even the fast profile
// explicitly, because the namespace would otherwise inherit the cluster's.
func (c *Cluster) prepareNamespace(ctx context.Context, title string, p profile.Profile) (runNamespace, error) {
	ns, err := c.createNamespace(ctx, title)
	if err != nil {
		return ns, err
	}
	return ns, c.setProfile(ctx, ns.id, p)
}

// DeleteNamespaces deletes the namespaces of the last Run. After an interrupted run, the first node
// may still be restarting.
func (c *Cluster) DeleteNamespaces(ctx context.Context) error {
	const restartTimeout = 8 * time.Second // Docker kills a console 10 s after it has asked it to stop
	first := Cluster{Nodes: c.Nodes[:1]}
	var errs []error
	c.namespaces = slices.DeleteFunc(c.namespaces, func(ns runNamespace) bool {
		err := first.await(ctx, restartTimeout, func(ctx context.Context, n Node) error {
			if err := n.account().DeleteNamespace(ctx, ns.id); !errors.Is(err, client.ErrNoNamespace) {
				return err
			}
			return nil
		})
		errs = append(errs, err)
		return err == nil
	})
	return errors.Join(errs...)
}

// setProfile sets the profile of a namespace, and waits until all nodes use it.
func (c *Cluster) setProfile(ctx context.Context, id string, p profile.Profile) error {
	if _, err := c.Nodes[0].account().SetProfile(ctx, id, p.String()); err != nil {
		return fmt.Errorf("set the profile: %w", err)
	}
	return c.await(ctx, namespaceTimeout, func(ctx context.Context, n Node) error {
		got, err := n.account().Profile(ctx, id)
		if err == nil && got != p.String() {
			return fmt.Errorf("the profile is still %s", got)
		}
		return err
	})
}

// await retries f for each node until it succeeds or the timeout expires.
func (c *Cluster) await(ctx context.Context, timeout time.Duration, f func(context.Context, Node) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, n := range c.Nodes {
		for err := f(ctx, n); err != nil; err = f(ctx, n) {
			select {
			case <-ctx.Done():
				return fmt.Errorf("%s: %w", cmp.Or(n.Name, n.Admin), err)
			case <-time.After(retryInterval):
			}
		}
	}
	return nil
}
