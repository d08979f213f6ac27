package scenario

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"hearsay/node/fault"
	"hearsay/sim"
)

// A direction selects the links of one network fault, like the fields of the same names in
// sim.Fault.
type direction struct{ on, from, to []int }

func oneDirection(from, to []int) []direction { return []direction{{from: from, to: to}} }

func bothDirections(a, b []int) []direction { return append(oneDirection(a, b), oneDirection(b, a)...) }

// directions returns the links that a network fault affects, which its "link", "shape" or "on"
// field selects.
func (p *planner) directions(item *faultItem, spec fault.Spec, id uint64) []direction {
	isCut := fault.Is[fault.NetCut](spec)
	// A fault that selects no nodes normally affects all links. In swarm.plan that holds only for
	// faults that hit a fraction of the messages; the others get one random node.
	isPartial := slices.ContainsFunc(fault.Params(spec), func(param fault.Param) bool { return param.Name == "p" })
	switch {
	case item.Link != nil && item.Shape != nil:
		p.fail(item.Shape, "%s has both link and shape, want one", pathOf(item.node))
	case item.Link != nil:
		return p.link(item, id)
	case item.Shape != nil:
		return p.shape(item, id)
	case item.On == nil && !isCut && (!p.inSwarm || isPartial):
		return []direction{{}}
	}
	on := p.machines(item.node, "on", id)
	if len(on) == len(p.names) {
		p.fail(cmp.Or(item.On, item.node), "%s affects traffic with the other nodes, but on selects all nodes", pathOf(item.node))
	}
	if isCut {
		return bothDirections(on, without(p.all(), on))
	}
	return []direction{{on: on}}
}

// link reads "A -> B" or "A <-> B".
func (p *planner) link(item *faultItem, id uint64) []direction {
	text := p.text(item.Link)
	a, b, isBoth := strings.Cut(text, "<->")
	if !isBoth {
		var ok bool
		if a, b, ok = strings.Cut(text, "->"); !ok {
			p.fail(item.Link, `%s has link %q, want one like "region:euw -> all" or "use <-> aps"`, pathOf(item.node), text)
			return nil
		}
	}
	from := p.pick(item.node, "link", strings.TrimSpace(a), id)
	to := p.pick(item.node, "link", strings.TrimSpace(b), id+1)
	// A machine that is on both sides belongs to the first, unless that would leave the second side
	// empty.
	switch rest := without(to, from); {
	case len(rest) > 0:
		to = rest
	case len(from) > len(to):
		from = without(from, to)
	case len(from) == 1:
		p.fail(item.Link, "%s has link %q, which leads from %s to itself: name two different nodes",
			pathOf(item.node), text, p.names[from[0]])
	default:
		isBoth = false // both sides are the same machines, so one direction already includes all traffic among them
	}
	if isBoth {
		return bothDirections(from, to)
	}
	return oneDirection(from, to)
}

// groups reads the sides of a partition. Each is a selector or a list of selectors. They all draw
// from the same random order, so that "minority" and "all_but(minority)" complement each other.
func (p *planner) groups(item *faultItem, id uint64) (groups [][]int) {
	if len(items(item.Groups)) < 2 {
		p.fail(cmp.Or(item.Groups, item.node), "%s needs at least two groups, for example groups: [[fra, lon], nyc]", pathOf(item.node))
		return nil
	}
	for _, selectors := range items(item.Groups) {
		var group []int
		for _, selector := range items(selectors) {
			group = append(group, p.pick(item.node, "groups", p.text(selector), id)...)
		}
		if len(group) == 0 {
			p.fail(selectors, "%s has an empty group", pathOf(item.node))
		}
		for _, machine := range slices.Concat(groups...) {
			if slices.Contains(group, machine) {
				p.fail(selectors, "%s has %s in two groups, want it in at most one", pathOf(item.node), p.names[machine])
			}
		}
		groups = append(groups, slices.Compact(sorted(group)))
	}
	return groups
}

func without(machines, others []int) []int {
	return slices.DeleteFunc(slices.Clone(machines), func(m int) bool { return slices.Contains(others, m) })
}

// shape reads a partition with random sides.
func (p *planner) shape(item *faultItem, id uint64) []direction {
	all := p.shuffled(item.node, id)
	half := len(all) / 2
	switch p.choice(item.Shape, "halves", "isolate", "bridge", "ring", "one-way") {
	case "halves":
		return bothDirections(sorted(all[:half]), sorted(all[half:]))
	case "isolate":
		return bothDirections(all[:1], sorted(all[1:]))
	case "bridge": // all[0] sees both halves
		return bothDirections(sorted(all[1:1+half]), sorted(all[1+half:]))
	case "one-way":
		return oneDirection(sorted(all[:half]), sorted(all[half:]))
	}
	// In a ring, the machines form five groups, and each group can reach a different majority.
	const parts = 5
	if len(all) < parts {
		p.fail(item.Shape, "%s: a ring needs at least %d nodes", pathOf(item.node), parts)
		return nil
	}
	part := func(i int) []int {
		i %= parts
		return all[i*len(all)/parts : (i+1)*len(all)/parts]
	}
	var directions []direction
	for i := range parts {
		directions = append(directions, direction{from: sorted(part(i)), to: sorted(slices.Concat(part(i+2), part(i+3)))})
	}
	return directions
}

// machines returns the machines that the selector in the named field of n selects.
func (p *planner) machines(n ast.Node, name string, id uint64) []int {
	text := p.text(field(n, name))
	if text == "" && p.inSwarm {
		text = "random(1)"
	}
	if text == "" {
		p.reject(n, "needs %s, for example %s: node:%s", name, name, p.names[0])
		return nil
	}
	return p.pick(n, name, text, id)
}

func sorted(machines []int) []int { return slices.Sorted(slices.Values(machines)) }

// all returns the indexes of all machines.
func (p *planner) all() []int {
	all := make([]int, len(p.names))
	for i := range all {
		all[i] = i
	}
	return all
}

// shuffled returns all machines in an order that depends only on the seed and on id. n is the field
// that asks for it.
func (p *planner) shuffled(n ast.Node, id uint64) []int {
	p.drawn = cmp.Or(p.drawn, n.GetPath())
	all := p.all()
	random := sim.Rand(p.seed, "scenario target", id)
	for i := range all {
		random = sim.Rand(random, "next")
		j := i + int(random%uint64(len(all)-i))
		all[i], all[j] = all[j], all[i]
	}
	return all
}

// pick returns the machines that selector selects. Errors point to the named field of n.
func (p *planner) pick(n ast.Node, name, selector string, id uint64) []int {
	all := p.all()
	some := func(count int) []int { return sorted(p.shuffled(n, id)[:min(max(count, 1), len(all))]) }
	if but, ok := call(selector, "all_but"); ok {
		left := without(all, p.pick(n, name, but, id))
		if len(left) == 0 {
			p.fail(field(n, name), "%s has %s %q, which selects no node", pathOf(n), name, selector)
		}
		return left
	}
	if amount, ok := call(selector, "random"); ok {
		if share, err := millionths.read(amount); err == nil && strings.HasSuffix(amount, "%") {
			return some(len(all) * int(share) / million)
		}
		if count, err := strconv.Atoi(amount); err == nil && count >= 1 && count <= len(all) {
			return some(count)
		}
	}
	switch selector {
	case "all":
		return all
	case "minority":
		return some((len(all) - 1) / 2)
	case "majority":
		return some(len(all)/2 + 1)
	}
	if i := slices.Index(p.names, strings.TrimPrefix(selector, "node:")); i >= 0 {
		return []int{i}
	}
	if i := slices.Index(p.topology.Regions, strings.TrimPrefix(selector, "region:")); i >= 0 {
		return p.topology.Machines(i)
	}
	continent := strings.TrimPrefix(selector, "continent:")
	if slices.ContainsFunc(allCities(), func(city place) bool { return city.continent == continent }) {
		if names := p.continentNames(field(n, name)); !slices.Contains(names, continent) {
			p.fail(field(n, name), "%s has %s %q, but no region is there%s", pathOf(n), name, selector, Suggest(continent, names))
			return nil
		}
		return p.onContinent(continent, all)
	}
	p.fail(field(n, name), "%s has %s %q, want a node like node:%s%s", pathOf(n), name, selector, p.names[0], p.suggestSelector(selector))
	return nil
}

// suggestSelector is like Suggest, but lists only a few of many regions.
func (p *planner) suggestSelector(selector string) string {
	const maxListed = 5
	words := []string{"all", "minority", "majority", "random(2)", "random(40%)", "all_but(…)"}
	var regions []string
	for _, region := range p.topology.Regions {
		regions = append(regions, "region:"+region)
	}
	continents := distinct(p.continents)
	if similar := didYouMean(selector, slices.Concat(words, regions, continents)); similar != "" {
		return similar
	}
	if len(regions) > maxListed {
		regions = []string{"a region like " + regions[0]}
	}
	return ", " + oneOf(slices.Concat(words, regions, continents))
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// continentNames returns the continents that have regions. It reports an error at n if they are
// unknown.
func (p *planner) continentNames(n ast.Node) []string {
	if p.continents == nil {
		p.reject(n, "needs the continent of every region: name each after a city, or give it at: [latitude, longitude]")
	}
	return distinct(p.continents)
}

// onContinent returns those of the machines that are on a continent.
func (p *planner) onContinent(continent string, machines []int) []int {
	return slices.DeleteFunc(slices.Clone(machines), func(m int) bool { return p.continents[p.topology.Home[m]] != continent })
}
