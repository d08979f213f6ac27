package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
)

// A Choice is the node for a procedure that needs only one.
type Choice struct {
	*client.Admin
	// Skipped has the errors of the nodes that did not respond.
	Skipped []error
	status  *client.Status // nil if the operator has named only this node
}

// Choose returns the only node in ports, or else the freshest one that responds. That is a ready
// node, among those the one that reaches the most members, and then the one that lacks the fewest
// writes. Nodes whose names or ids are in avoid come last. Choose fails if nodes that serve clients
// belong to different clusters.
func Choose(ctx context.Context, ports Ports, avoid ...string) (Choice, error) {
	ports = ports.expand(ctx)
	if len(ports) == 1 {
		return Choice{Admin: ports.First()}, nil
	}
	nodes, skipped, err := ports.AskAll(ctx, func(admin *client.Admin, ctx context.Context) (Choice, error) {
		status, err := admin.Status(ctx)
		return Choice{Admin: admin, status: &status}, err
	})
	if err != nil {
		return Choice{}, err
	}

	nodes = prefer(nodes, func(c Choice) bool { return !c.isAmong(avoid) })
	if serving := filter(nodes, Choice.serves); len(serving) > 0 {
		nodes = serving
		if i := slices.IndexFunc(nodes, func(c Choice) bool { return c.status.ClusterID != nodes[0].status.ClusterID }); i >= 0 {
			return Choice{}, fmt.Errorf("%s and %s belong to different clusters; list only the nodes of one in --admin",
				nodes[0].status.Name, nodes[i].status.Name)
		}
	}
	nodes = prefer(nodes, func(c Choice) bool { return c.status.NotReady == "" })

	var all []client.Dot
	for _, c := range nodes {
		all = append(all, c.status.Vector...)
	}
	best := slices.MinFunc(nodes, func(a, b Choice) int {
		return cmp.Or(
			cmp.Compare(b.reaches(), a.reaches()),
			cmp.Compare(diagnosis.MissingWrites(a.status.Vector, all), diagnosis.MissingWrites(b.status.Vector, all)),
		)
	})
	best.Skipped = skipped
	return best, nil
}

// prefer returns the nodes that keep accepts, or all of them if it accepts none.
func prefer(nodes []Choice, keep func(Choice) bool) []Choice {
	if kept := filter(nodes, keep); len(kept) > 0 {
		return kept
	}
	return nodes
}

// filter returns the nodes that keep accepts.
func filter(nodes []Choice, keep func(Choice) bool) []Choice {
	return slices.DeleteFunc(slices.Clone(nodes), func(c Choice) bool { return !keep(c) })
}

// serves reports whether the node is ready, or only refuses writes because its disk is full.
func (c Choice) serves() bool {
	onlyFull := c.status.Disk.Full && c.status.IsMember() && c.status.Freshness.Snapshot == nil
	return c.status.NotReady == "" || onlyFull
}

func (c Choice) isAmong(names []string) bool {
	return slices.Contains(names, c.status.Name) || slices.Contains(names, string(c.status.ID))
}

// reaches returns the number of members that the node reaches.
func (c Choice) reaches() int {
	return len(c.status.Freshness.Members) - len(c.status.Freshness.Unreachable())
}

// CheckCurrent returns an error unless the node serves clients and is within the propagation bound,
// so that it has the cluster's data. A node that the operator has named alone is not checked.
func (c Choice) CheckCurrent() error {
	if c.status == nil {
		return nil
	}
	var reason error
	switch f := c.status.Freshness; {
	case !c.serves():
		reason = errors.New("is " + c.status.NotReady)
	case f.RegionStaleness == nil || *f.RegionStaleness-f.MaxSkew > f.PropagationBound:
		reason = errors.New("may lack writes that are older than the propagation bound; see 'hearsay cluster status'")
	default:
		return nil
	}
	return fmt.Errorf("no node in --admin is known to have the cluster's data. The freshest, %s, %w\n"+
		"To back up what it has, name it alone: --admin %s", c.status.Name, reason, c.URL)
}
