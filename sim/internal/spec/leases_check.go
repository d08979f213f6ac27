package spec

import (
	"fmt"
	"math/bits"
	"strings"
)

// Violation implements System.
func (m Leases) Violation(s *LeaseState) (invariant, how string) {
	if s.staleRead != (staleRead{}) {
		return "RegionReadYourWrites", fmt.Sprintf("a read returns w%d although w%d was acknowledged before it began",
			s.staleRead.returned, s.staleRead.expected)
	}
	expected := newest(s.acked)
	for n := range uint8(leaseNodes) {
		if shows := newest(s.nodes[n].has); shows < expected && s.holdsLease(n) {
			return "RegionReadYourWrites", fmt.Sprintf("%s holds a lease of %s and shows w%d although w%d was acknowledged",
				name(n), names(s.holderSets[s.nodes[n].granted]), shows, expected)
		}
	}
	return "", ""
}

// Interchangeable implements System.
func (m Leases) Interchangeable() int { return leaseNodes }

// Rename implements System.
func (m Leases) Rename(s *LeaseState, to renaming) LeaseState {
	t := *s
	for n, node := range s.nodes {
		got := node.grants
		for g := range got {
			node.grants[to[g]] = got[g]
		}
		t.nodes[to[n]] = node
	}
	for i := range t.grantorSets {
		t.grantorSets[i] = to.set(s.grantorSets[i])
	}
	for v := range t.holderSets {
		t.holderSets[v] = to.set(s.holderSets[v])
	}
	for w := range s.written {
		t.writers[w] = to[s.writers[w]]
		t.ackedBy[w] = to.set(s.ackedBy[w])
	}
	if s.read.running {
		t.read.node = to[s.read.node]
	}
	return t
}

// Describe implements System. It numbers writes by their current position in timestamp order, so
// the number of a write increases when an earlier one is inserted.
func (m Leases) Describe(s, next *LeaseState, step Step) string {
	line := step.String()
	if strings.Contains(line, "{holders}") { //nolint:staticcheck // other steps have another Arg
		line = strings.Replace(line, "{holders}", names(next.holderSets[step.Arg]), 1)
	}
	if bits.OnesCount8(s.acked) != bits.OnesCount8(next.acked) {
		line += fmt.Sprintf("; acknowledged up to w%d", newest(next.acked))
	}
	return line
}
