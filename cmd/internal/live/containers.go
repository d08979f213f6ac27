package live

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"hearsay/cmd/internal/containers"
)

// claimContainers removes the real faults that an earlier run has left in the containers of nodes,
// and keeps other runs away until the caller closes the injector. Without access to the containers
// it returns nil, or an error for RealFaults.
func (t *Target) claimContainers(ctx context.Context, nodes []Node) (*containers.Injector, error) {
	injector, leftovers, err := openContainers(nodes)
	switch {
	case err == nil:
	case t.RealFaults || errors.Is(err, containers.ErrBusy):
		return nil, err
	default: // emulated faults need no access to the containers
		return nil, nil
	}

	for _, what := range leftovers {
		fmt.Fprintf(t.Log, "cleaning up after an earlier run: %s\n", what)
	}
	if leftovers != nil {
		err = awaitStarted(ctx, nodes)
	}
	if err != nil {
		return nil, errors.Join(err, injector.Close())
	}
	return injector, nil
}

// openContainers finds the containers on this machine that publish the client ports of the nodes.
func openContainers(nodes []Node) (injector *containers.Injector, leftovers []string, err error) {
	var ports []string
	for _, n := range nodes {
		port, isLocal := strings.CutPrefix(n.API, "http://127.0.0.1:")
		if !isLocal {
			return nil, nil, fmt.Errorf("real faults need the containers of 'docker compose up', but %s is not one of their ports", n.API)
		}
		ports = append(ports, port)
	}
	return containers.Open(ports)
}

// awaitStarted waits until nodes respond whose containers may have just been started.
func awaitStarted(ctx context.Context, nodes []Node) error {
	return (&Cluster{Nodes: nodes}).await(ctx, readyTimeout, func(ctx context.Context, n Node) error {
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
