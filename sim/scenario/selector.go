package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"hearsay/sim"
	"hearsay/sim/internal/geo"
	"hearsay/sim/yamlfile"
)

// This file turns selectors into machines. A selector means the same machines throughout a run,
// unless it has random(…), which each fault draws anew.

// selectorWords has an example of each selector that is not the name of a place.
var selectorWords = []string{"all", "minority", "majority", "random(2)", "random(40%)", "all_but(…)"}

// A mention is one use of a selector in a file.
type mention struct {
	selector string
	owner    ast.Node // the fault or the assertion
	field    string   // the name of its field that has the selector
	value    ast.Node // the text that has the selector, or nil for a default
}

// mentionIn returns the selector that is the value of the named field of n.
func (p *planner) mentionIn(n ast.Node, name string) mention {
	m := mention{owner: n, field: name, value: yamlfile.Lookup(n, name)}
	if len(yamlfile.Items(m.value)) > 1 && !p.inSwarm {
		p.reject(m.value, "has several values, want one selector: repeat the item for each place, "+
			"or cut several places off together with net.partition and its groups")
	}
	m.selector = p.text(m.value)
	if m.selector == "" && p.inSwarm {
		m.selector = "random(1)"
	}
	if m.selector == "" {
		p.reject(n, "needs %s, for example %s: node:%s", name, name, p.names[0])
	}
	return m
}

func (m mention) isRandom() bool { return strings.Contains(m.selector, "random(") }

// complement returns x if m is all_but(x).
func (m mention) complement() (mention, bool) {
	inner, ok := call(m.selector, "all_but")
	m.selector = inner
	return m, ok
}

// refuse reports an error about m. The message quotes the selector, and continues after a comma.
func (p *planner) refuse(m mention, format string, args ...any) {
	p.fail(cmp.Or(m.value, m.owner), "%s has %s %q, %s", pathOf(m.owner), m.field, m.selector, fmt.Sprintf(format, args...))
}

// sides returns the sorted machines of each selector of the fault with the given ID. It returns nil
// after an error, and if a variable turns the fault off by drawing no node.
//
// A random side is drawn from the machines that are on no other side, except that "all" leaves room
// for it. Of five such machines, all_but(random(2)) draws three, and so complements random(2).
func (p *planner) sides(id uint64, mentions ...mention) [][]int {
	sides := make([][]int, len(mentions))
	var taken []int
	for i, m := range mentions {
		if m.isRandom() {
			continue
		}
		sides[i] = p.pick(m)
		if len(sides[i]) < len(p.names) {
			taken = append(taken, sides[i]...)
		}
	}
	pool := len(without(p.all(), taken))
	if slices.ContainsFunc(mentions, func(m mention) bool { return p.drawsNobody(m, pool) }) {
		return nil
	}
	var earlier int64
	for i, m := range mentions {
		if !m.isRandom() {
			continue
		}
		free := without(p.shuffled(m.owner, p.seed, id), taken)
		count, share := p.randomCount(m, pool, earlier)
		earlier += share
		if count > len(free) {
			p.refuse(m, "but its other selectors leave only %d of the %d nodes: draw fewer", len(free), len(p.names))
			return nil
		}
		sides[i] = sorted(free[:count])
		taken = append(taken, sides[i]...)
	}
	if p.err != nil {
		return nil
	}
	return sides
}

// drawsNobody reports whether m is random and selects no machine, which only a variable may ask
// for.
func (p *planner) drawsNobody(m mention, pool int) bool {
	if !m.isRandom() {
		return false
	}
	if count, _ := p.randomCount(m, pool, 0); count > 0 {
		return false
	}
	if !hasVariable(m.value) {
		p.refuse(m, "which selects no node: use a variable or when to leave a fault out of a variant")
	}
	return true
}

// randomCount returns how many machines a random selector draws, and its percentage in millionths
// if it has one. pool is the number of machines that the fault does not name otherwise.
//
// earlier is the sum of the fault's earlier percentages. Rounding such sums makes 33%, 33% and 34%
// of ten machines 3, 4 and 3. Rounding each would leave a machine to relay across the partition.
func (p *planner) randomCount(m mention, pool int, earlier int64) (count int, share int64) {
	nodes := len(p.names)
	if inner, ok := m.complement(); ok {
		count, _ = p.randomCount(inner, pool, 0)
		return max(pool-count, 0), 0
	}
	amount, ok := call(m.selector, "random")
	if count, err := strconv.Atoi(amount); ok && err == nil && 0 <= count && count <= nodes {
		return count, 0
	}
	share, err := millionths.read(amount)
	if !ok || err != nil || !strings.HasSuffix(amount, "%") || share < 0 || share > million {
		p.refuse(m, "want random(1) to random(%d), or a percentage up to random(100%%)", nodes)
		return 0, 0
	}
	if share == 0 {
		return 0, 0
	}
	nearest := func(share int64) int { return int((int64(nodes)*share + million/2) / million) }
	return max(nearest(earlier+share)-nearest(earlier), 1), share
}

// pick returns the sorted machines of a selector that is not random.
func (p *planner) pick(m mention) []int {
	all := p.all()
	if inner, ok := m.complement(); ok {
		left := without(all, p.pick(inner))
		if len(left) == 0 {
			p.refuse(m, "which selects no node")
		}
		return left
	}
	minority := (len(all) - 1) / 2
	switch m.selector {
	case "all":
		return all
	case "minority":
		if minority == 0 {
			p.refuse(m, "but a cluster of fewer than three nodes has none: add nodes, or name one")
		}
		return sorted(p.shuffled(m.owner, p.runSeed, splitID)[:minority])
	case "majority":
		return sorted(p.shuffled(m.owner, p.runSeed, splitID)[minority:])
	}
	if i := slices.Index(p.names, strings.TrimPrefix(m.selector, "node:")); i >= 0 {
		return []int{i}
	}
	if i := slices.Index(p.topology.Regions, strings.TrimPrefix(m.selector, "region:")); i >= 0 {
		return p.topology.Machines(i)
	}
	continent := strings.TrimPrefix(m.selector, "continent:")
	if slices.ContainsFunc(geo.Cities(), func(city geo.Place) bool { return city.Continent == continent }) {
		if names := p.continentNames(m.value); !slices.Contains(names, continent) {
			p.refuse(m, "but no region is there%s", yamlfile.Suggest(continent, names))
			return nil
		}
		return p.onContinent(continent, all)
	}
	p.refuse(m, "want a node like node:%s%s", p.names[0], p.suggestSelector(m.selector))
	return nil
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

// shuffled returns all machines in an order that depends only on seed and id. n is the field that
// asks for it.
func (p *planner) shuffled(n ast.Node, seed, id uint64) []int {
	p.drawn = cmp.Or(p.drawn, n.GetPath())
	all := p.all()
	random := sim.Rand(seed, "scenario target", id)
	for i := range all {
		random = sim.Rand(random, "next")
		j := i + int(random%uint64(len(all)-i))
		all[i], all[j] = all[j], all[i]
	}
	return all
}

// suggestSelector is like Suggest, but lists only a few of many regions.
func (p *planner) suggestSelector(selector string) string {
	const maxListed = 5
	var regions []string
	for _, region := range p.topology.Regions {
		regions = append(regions, "region:"+region)
	}
	continents := distinct(p.continents)
	if similar := yamlfile.DidYouMean(selector, slices.Concat(selectorWords, regions, continents)); similar != "" {
		return similar
	}
	if len(regions) > maxListed {
		regions = []string{"a region like " + regions[0]}
	}
	return ", " + yamlfile.OneOf(slices.Concat(selectorWords, regions, continents))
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
