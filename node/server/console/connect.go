package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"hearsay/node/client"
	"hearsay/store"
)

// Namespace is the title of the namespace that the web UI and the README write to.
const Namespace = "notes"

// ErrUnsuitable means that the console cannot serve the nodes, however long it waits.
var ErrUnsuitable = errors.New("the console needs the nodes of one cluster, each with --chaos and without TLS or tokens")

// Ports are the addresses of one node, such as "10.0.0.1:8703".
type Ports struct{ Admin, API string }

// A Cluster is a set of running nodes that Connect has identified.
type Cluster struct {
	nodes     []*remoteNode
	transport *http.Transport
	hasFaults bool  // at the time of Connect
	notReady  error // why some node accepted no writes at that time
}

// Connect identifies the nodes. It fails until all their admin ports respond, so the caller should
// retry, except after ErrUnsuitable.
func Connect(ctx context.Context, nodes []Ports) (*Cluster, error) {
	transport := newTransport()
	defer transport.CloseIdleConnections()
	c := &Cluster{transport: transport}
	for _, ports := range nodes {
		c.nodes = append(c.nodes, newRemoteNode(ports, transport))
	}

	var errs []error
	for _, g := range askAll(ctx, c.nodes, (*remoteNode).identify) {
		c.hasFaults = c.hasFaults || g.hasFaults
		errs = append(errs, g.err)
	}
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	c.notReady = cmp.Or(askAll(ctx, c.nodes, (*remoteNode).checkReady)...)
	if err := c.matchMembers(); err != nil {
		return nil, err
	}
	return c, nil
}

// Prepare creates Namespace unless it exists. It fails unless all nodes were ready and have that
// namespace, so the caller should connect again. It does nothing if faults are active, because the
// console may be needed to heal them.
func (c *Cluster) Prepare(ctx context.Context) error {
	defer c.transport.CloseIdleConnections()
	switch {
	case c.hasFaults:
		return nil
	case c.notReady != nil:
		return c.notReady
	}
	return c.ensureNamespace(ctx)
}

// A greeting is the result of the first request to a node.
type greeting struct {
	hasFaults bool
	err       error
}

// identify sets the node's name and region. It asks the fault API, which responds even if a fault
// has crashed the node.
func (n *remoteNode) identify(ctx context.Context) greeting {
	list, err := n.admin.Faults(ctx)
	refusal, refused := errors.AsType[*client.Error](err)
	switch {
	case refused && refusal.Status < http.StatusInternalServerError:
		return greeting{err: fmt.Errorf("%w: %s", ErrUnsuitable, refusal.Error())}
	case err != nil:
		return greeting{err: err}
	case len(list.Nodes) != 1 || len(list.Regions) != 1:
		return greeting{err: fmt.Errorf("%w: %s is not the admin port of a single node", ErrUnsuitable, n.Admin)}
	}
	n.name = list.Nodes[0]
	n.region = list.Regions[0]
	n.last.Store(&client.Status{ID: store.NodeID(n.name), Name: n.name, Region: n.region, Events: map[string]uint64{}})
	return greeting{hasFaults: len(list.Faults) > 0}
}

// checkReady reads the node's status, and returns an error unless the node accepts writes.
func (n *remoteNode) checkReady(ctx context.Context) error {
	status, err := n.admin.Status(ctx)
	if err != nil {
		return err
	}
	n.last.Store(&status)
	if status.NotReady != "" {
		return fmt.Errorf("%s: %s", n.name, status.NotReady)
	}
	return nil
}

// matchMembers checks that the nodes are all the members of one cluster, because a member without
// the faults would carry writes across a partition. A node that has not sent its status gets its ID
// from those of the others.
func (c *Cluster) matchMembers() error {
	clusterID := ""
	for _, n := range c.nodes {
		status := n.last.Load()
		clusterID = cmp.Or(clusterID, status.ClusterID)
		switch {
		case c.named(n.name) != n:
			return fmt.Errorf("%w: %s is listed twice", ErrUnsuitable, n.name)
		case status.ClusterID != "" && status.ClusterID != clusterID:
			return fmt.Errorf("%w: %s belongs to another cluster than the nodes before it", ErrUnsuitable, n.name)
		}
		for _, member := range status.Freshness.Members {
			listed := c.named(member.Name)
			if listed == nil {
				return fmt.Errorf("%w: the member %s is not listed", ErrUnsuitable, member.Label())
			}
			if last := listed.last.Load(); last.State == "" {
				last.ID = member.ID
			}
		}
	}
	return nil
}

// named returns the first node with the given name, or nil.
func (c *Cluster) named(name string) *remoteNode {
	if i := slices.IndexFunc(c.nodes, func(n *remoteNode) bool { return n.name == name }); i >= 0 {
		return c.nodes[i]
	}
	return nil
}

// ensureNamespace creates Namespace if the first node lacks it, and returns an error unless all
// nodes have it.
func (c *Cluster) ensureNamespace(ctx context.Context) error {
	for i, n := range c.nodes {
		account := n.client.Account()
		all, err := account.Namespaces(ctx)
		switch {
		case err != nil:
			return err
		case slices.ContainsFunc(all, func(ns client.Namespace) bool { return ns.Title == Namespace }):
		case i > 0:
			return fmt.Errorf("%s does not have the namespace %s yet", n.name, Namespace)
		default:
			if _, err := account.CreateNamespace(ctx, Namespace); err != nil {
				return fmt.Errorf("create the namespace %s: %w", Namespace, err)
			}
		}
	}
	return nil
}
