package live

import (
	"fmt"
	"slices"
	"strings"

	"hearsay/sim"
)

// A region is a name with the names of its nodes, in a scenario or in a cluster.
type region struct {
	name  string
	nodes []string
}

// addNode adds a node to the region with the given name, which it appends if necessary.
func addNode(regions []region, name, node string) []region {
	i := slices.IndexFunc(regions, func(r region) bool { return r.name == name })
	if i < 0 {
		return append(regions, region{name: name, nodes: []string{node}})
	}
	regions[i].nodes = append(regions[i].nodes, node)
	return regions
}

func regionsOf(cfg sim.Config) (regions []region) {
	for machine, name := range cfg.NodeIDs() {
		regions = addNode(regions, cfg.Topology.Regions[cfg.Topology.Home[machine]], name)
	}
	return regions
}

// Fit assigns a real node to each machine of cfg. A region or node plays the one of the same name,
// and the others are matched in order. For those, Fit returns roles such as "us-east plays fra".
//
// It returns an error unless the cluster has the same shape, because a spare node would relay
// writes around a partition.
func (c *Cluster) Fit(cfg sim.Config) (roles []string, err error) {
	needed := regionsOf(cfg)
	var present []region
	for _, n := range c.Nodes {
		present = addNode(present, n.Region, n.Name)
	}
	sameSize := func(a, b region) bool { return len(a.nodes) == len(b.nodes) }
	players := match(needed, present, func(r region) string { return r.name }, sameSize)
	if players == nil {
		return nil, fmt.Errorf("the scenario needs exactly %s, but the cluster has %s", shape(needed), shape(present))
	}

	machines := cfg.NodeIDs()
	fitted := make([]Node, len(machines))
	for i, role := range needed {
		player := players[i]
		if player.name != role.name {
			roles = append(roles, player.name+" plays "+role.name)
		}
		var counterparts []string // if us-east plays fra, then us-east-2 is expected to play fra-2
		for _, name := range role.nodes {
			counterparts = append(counterparts, player.name+strings.TrimPrefix(name, role.name))
		}
		nodes := match(counterparts, player.nodes, func(name string) string { return name }, func(_, _ string) bool { return true })
		for k, name := range nodes {
			if name != counterparts[k] {
				roles = append(roles, name+" plays "+role.nodes[k])
			}
			fitted[slices.Index(machines, role.nodes[k])] = c.Nodes[slices.Index(c.names(), name)]
		}
	}
	c.Nodes = fitted
	return roles, nil
}

// match returns a player for each role. That is its namesake if there is one, and otherwise the
// first player that fits and has no role of its own. match returns nil if a namesake does not fit,
// or if a role or a player is left over.
func match[T any](roles, players []T, name func(T) string, fits func(role, player T) bool) (matched []T) {
	namesake := func(list []T, of T) int {
		return slices.IndexFunc(list, func(other T) bool { return name(other) == name(of) })
	}
	free := slices.Clone(players)
	for _, role := range roles {
		i := namesake(free, role)
		if i < 0 {
			i = slices.IndexFunc(free, func(player T) bool { return fits(role, player) && namesake(roles, player) < 0 })
		}
		if i < 0 || !fits(role, free[i]) {
			return nil
		}
		matched = append(matched, free[i])
		free = slices.Delete(free, i, i+1)
	}
	if len(free) > 0 {
		return nil
	}
	return matched
}

// shape describes regions for an error, as in "2 regions of 3, 1 nodes (fra, nyc)".
func shape(regions []region) string {
	var sizes, names []string
	for _, r := range regions {
		sizes = append(sizes, fmt.Sprint(len(r.nodes)))
		names = append(names, r.name)
	}
	return fmt.Sprintf("%d regions of %s nodes (%s)", len(regions), strings.Join(sizes, ", "), strings.Join(names, ", "))
}
