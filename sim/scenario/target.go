package scenario

import (
	"cmp"
	"slices"
	"strings"

	"hearsay/node/fault"
	"hearsay/sim/yamlfile"
)

// A direction selects the links of one network fault, like the fields of the same names in
// sim.Fault.
type direction struct{ on, from, to []int }

func allLinks() []direction { return []direction{{}} }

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
		return allLinks()
	}
	selected := p.mentionIn(item.node, "on")
	sides := p.sides(id, selected)
	if sides == nil {
		return nil
	}
	on := sides[0]
	if len(on) == len(p.names) {
		if !isCut && len(on) > 1 && (selected.selector == "all" || selected.isRandom()) {
			return allLinks()
		}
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
	end := func(selector string) mention {
		return mention{selector: strings.TrimSpace(selector), owner: item.node, field: "link", value: item.Link}
	}
	sides := p.sides(id, end(a), end(b))
	if sides == nil {
		return nil
	}
	from, to := sides[0], sides[1]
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

// groups reads the sides of a partition. Each is a selector or a list of selectors. It returns nil
// if sides does.
func (p *planner) groups(item *faultItem, id uint64) (groups [][]int) {
	if len(yamlfile.Items(item.Groups)) < 2 {
		p.fail(cmp.Or(item.Groups, item.node), "%s needs at least two groups, for example groups: [[fra, lon], nyc]", pathOf(item.node))
		return nil
	}
	var mentions []mention
	for _, selectors := range yamlfile.Items(item.Groups) {
		if len(yamlfile.Items(selectors)) == 0 {
			p.fail(selectors, "%s has an empty group", pathOf(item.node))
		}
		for _, n := range yamlfile.Items(selectors) {
			mentions = append(mentions, mention{selector: p.text(n), owner: item.node, field: "groups", value: n})
		}
	}
	sides := p.sides(id, mentions...)
	if sides == nil {
		return nil
	}
	for _, selectors := range yamlfile.Items(item.Groups) {
		count := len(yamlfile.Items(selectors))
		group := slices.Concat(sides[:count]...)
		sides = sides[count:]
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
	all := p.shuffled(item.node, p.seed, id)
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
