package live

import (
	"context"
	"errors"
	"net/url"

	"hearsay/cmd/internal/containers"
	"hearsay/node/fault"
)

// ConnectContainers is like Connect, for the nodes that Compose returns. It first removes the real faults
// that an earlier run left behind, and calls cleaned with a description of each.
//
// If realFaults is set, the cluster injects real faults wherever package containers can, and the caller
// must close it. ConnectContainers then fails on a machine that cannot inject them.
func ConnectContainers(ctx context.Context, nodes []Node, realFaults bool, cleaned func(string)) (*Cluster, error) {
	var ports []string
	for _, n := range nodes {
		admin, err := url.Parse(n.Admin)
		if err != nil {
			return nil, err
		}
		ports = append(ports, admin.Port())
	}
	emulate := func(ctx context.Context, i int, f fault.Fault) error { return nodes[i].admin().Inject(ctx, f) }
	injector, leftovers, err := containers.Open(ports, emulate)
	switch {
	case err != nil && realFaults:
		return nil, err
	case err != nil: // emulated faults need no access to the containers
		return Connect(ctx, nodes)
	}

	for _, what := range leftovers {
		cleaned(what)
	}
	if leftovers != nil {
		err = healStarting(ctx, nodes) // the earlier run has also left its emulated faults
	}
	var c *Cluster
	if err == nil {
		c, err = Connect(ctx, nodes)
	}
	if err != nil || !realFaults {
		return c, errors.Join(err, injector.Close())
	}
	c.containers = injector
	c.stop = injector.Close
	return c, nil
}

// healStarting ends the emulated faults of nodes whose containers may have just been started, and waits
// until they respond.
func healStarting(ctx context.Context, nodes []Node) error {
	return (&Cluster{Nodes: nodes}).await(ctx, readyTimeout, func(ctx context.Context, n Node) error {
		if err := n.admin().Heal(ctx); err != nil {
			return err
		}
		_, err := n.status(ctx)
		return err
	})
}

// faultNotes says which faults were real, if any could be.
func (c *Cluster) faultNotes() []string {
	if c.containers == nil {
		return nil
	}
	return c.containers.Notes()
}
