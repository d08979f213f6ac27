package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// A Fault is a fault with its start and end, in seconds since the start of the workload.
type Fault struct {
	Kind string  `json:"kind"`
	From float64 `json:"from"`
	To   float64 `json:"to"`
	What string  `json:"what"`
}

// commonFaults returns the faults of one seed that another seed has at the same times. A fault
// whose target or strength differs, as that of random(1) does, is described only by its kind.
func commonFaults(faults, others []Fault) (common []Fault) {
	for _, f := range faults {
		coincides := func(other Fault) bool { return other.Kind == f.Kind && other.From == f.From && other.To == f.To }
		if !slices.ContainsFunc(others, coincides) {
			continue
		}
		if !slices.Contains(others, f) {
			f.What = "(differs between seeds)"
		}
		common = append(common, f)
	}
	return common
}

// plainNames has the common faults, for readers who do not write scenarios.
var plainNames = map[string]string{
	"proc.crash":    "outage",
	"proc.wipe":     "disks lost",
	"proc.pause":    "freeze",
	"net.partition": "partition",
	"net.isolate":   "isolation",
	"net.cut":       "broken link",
}

// PlainName describes f without its times, as in "outage on eu-west".
func (f Fault) PlainName() string {
	return strings.TrimSpace(cmp.Or(plainNames[f.Kind], f.Kind) + " " + f.What)
}

// Names are the words with which the description of a fault refers to machines.
type Names struct {
	Nodes      []string // by machine
	Home       []int    // the region of each machine
	Regions    []string
	Continents []string // by region, or nil if they are unknown
}

// Describe describes the faults of a run whose workload begins at start.
func (n Names) Describe(schedule []sim.Fault, start time.Duration) []Fault {
	faults := []Fault{}
	for rest := schedule; len(rest) > 0; rest = rest[1:] {
		f := rest[0]
		// A scenario expands "A <-> B" into a fault for each direction. List the two as one.
		if len(rest) > 1 && isReverse(f, rest[1]) {
			f.Groups = [][]int{f.From, f.To}
			f.From = nil
			f.To = nil
			rest = rest[1:]
			if fault.Is[fault.NetCut](f.Spec) {
				f.Spec = fault.NetPartition{}
			}
		}
		faults = append(faults, Fault{
			Kind: f.Spec.Kind().Name,
			From: seconds(f.At - start),
			To:   seconds(f.At + f.For - start),
			What: n.describeFault(f),
		})
	}
	return faults
}

// describeFault returns the parameters of f and the nodes that it affects, such as "by=50ms on
// a-1".
func (n Names) describeFault(f sim.Fault) string {
	named := fault.Fault{
		On:   n.describeNodes(f.On),
		From: n.describeNodes(f.From),
		To:   n.describeNodes(f.To),
		By:   n.describeNodes(f.By),
	}
	for _, group := range f.Groups {
		named.Groups = append(named.Groups, n.describeNodes(group))
	}
	if len(f.Groups) == 2 && len(f.Groups[0])+len(f.Groups[1]) == len(n.Home) && len(n.Regions) > maxNames {
		if len(f.Groups[0]) > len(f.Groups[1]) {
			slices.Reverse(named.Groups)
		}
		named.Groups[1] = []string{"the rest"}
	}
	return strings.Join(append(fault.Args(f.Spec), named.Where()), " ")
}

// isReverse reports whether g is the same fault as f, but in the opposite direction.
func isReverse(f, g sim.Fault) bool {
	same := f.Spec == g.Spec && f.At == g.At && f.For == g.For
	return same && len(f.From) > 0 && slices.Equal(f.From, g.To) && slices.Equal(f.To, g.From)
}

// maxNames limits the result of describeNodes.
const maxNames = 4

// describeNodes names machines or whole regions. If those are many, it names whole continents too.
func (n Names) describeNodes(machines []int) []string {
	if len(machines) == len(n.Home) {
		return []string{"all nodes"}
	}
	names := n.nameGroups(machines, n.Regions)
	if len(names) > maxNames && n.Continents != nil {
		names = n.nameGroups(machines, n.Continents, n.Regions)
	}
	if len(names) > maxNames {
		return append(names[:maxNames-1], fmt.Sprintf("%d more", len(names)-maxNames+1))
	}
	return names
}

// nameGroups names machines, and replaces those that make up a whole group of several by the name
// of that group. A grouping has the group of each region, and the earlier groupings take
// precedence.
func (n Names) nameGroups(machines []int, groupings ...[]string) (names []string) {
	nameOf := slices.Clone(n.Nodes) // by machine
	for _, groupOf := range slices.Backward(groupings) {
		size := map[string]int{}
		for _, region := range n.Home {
			size[groupOf[region]]++
		}
		affected := map[string]int{}
		for _, m := range machines {
			affected[groupOf[n.Home[m]]]++
		}
		for _, m := range machines {
			if group := groupOf[n.Home[m]]; affected[group] == size[group] && size[group] > 1 {
				nameOf[m] = group
			}
		}
	}
	for _, m := range machines {
		if !slices.Contains(names, nameOf[m]) {
			names = append(names, nameOf[m])
		}
	}
	return names
}
