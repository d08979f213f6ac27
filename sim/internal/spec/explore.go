// Package spec model-checks small models of hearsay's protocols. It explores every state that any
// order of steps can reach within given bounds.
//
// Each rule of a protocol is a clause that can be switched off. The tests show that no state
// violates an invariant when all clauses are on, and they find a counterexample for each clause
// that safety depends on.
//
// The models are Replication, Leases and Init. DESIGN.md describes what they cover and what they
// leave out.
package spec

import (
	"hash/maphash"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// A System is a model of a few nodes, given as a transition system with states of type S.
type System[S comparable] interface {
	// Start returns the initial state.
	Start() S
	// Steps calls yield for every successor of s. The state next is valid only during that call.
	Steps(s *S, yield func(next *S, step Step))
	// Violation returns the name of an invariant that s violates, and an explanation. Both are
	// empty if there is no violation.
	Violation(s *S) (invariant, how string)
	// Interchangeable returns how many nodes play the same role in the model. These must be the
	// first nodes: A, B and so on. States that differ only by a permutation of those nodes are
	// explored once.
	Interchangeable() int
	// Rename returns s with its nodes permuted.
	Rename(s *S, to renaming) S
	// Describe returns a sentence for the step from s to next.
	Describe(s, next *S, step Step) string
}

// A Step describes a transition. Text is a template. In it, {node} and {peer} are replaced by the
// names of the nodes Node and Peer, and {arg} by the number Arg. If Node, Peer or Arg is a bit set
// of nodes instead, {nodes}, {peers} or {set} is replaced by the names of those nodes.
type Step struct {
	Text            string
	Node, Peer, Arg uint8
}

func (s Step) String() string {
	return strings.NewReplacer(
		"{node}", name(s.Node),
		"{peer}", name(s.Peer),
		"{nodes}", names(s.Node),
		"{peers}", names(s.Peer),
		"{set}", names(s.Arg),
		"{arg}", strconv.Itoa(int(s.Arg)),
	).Replace(s.Text)
}

// A Result is the outcome of an exploration.
type Result struct {
	States int
	Steps  int // the transitions taken, including those to known states
	Depth  int // the distance from the initial state to the farthest state
	// Complete is true if every reachable state was visited. It is false if the search stopped at a
	// violation or at the limit.
	Complete bool
	// Invariant is the name of the first violated invariant, or empty if there is none. Detail
	// explains the violation, and Trace is a shortest path to it, with one line for each step.
	Invariant string
	Detail    string
	Trace     []string
}

// Explore visits the states of sys in breadth-first order. It stops at the first state that
// violates an invariant, or when it has found more than limit states.
func Explore[S comparable](sys System[S], limit int) Result {
	x := explorer[S]{sys: sys, renamings: renamings(sys.Interchangeable()), seed: maphash.MakeSeed(), known: map[uint64]struct{}{}}
	start := sys.Start()
	x.add(&start, -1)
	var res Result
	level := 1 // the index of the first state at the next depth
	for at := 0; at < len(x.states) && len(x.states) <= limit; at++ {
		if at == level {
			res.Depth++
			level = len(x.states)
		}
		s := x.states[at]
		res.Invariant, res.Detail = sys.Violation(&s)
		if res.Invariant != "" {
			res.Trace = x.trace(at)
			break
		}
		sys.Steps(&s, func(next *S, _ Step) {
			res.Steps++
			x.add(next, at)
		})
	}
	res.States = len(x.states)
	res.Complete = res.Invariant == "" && len(x.states) <= limit
	return res
}

// An explorer stores the states in order of discovery, keeping one representative of each set of
// symmetric states. Like TLC, it recognizes known states by a 64-bit fingerprint.
type explorer[S comparable] struct {
	sys       System[S]
	renamings []renaming
	seed      maphash.Seed
	known     map[uint64]struct{}
	states    []S
	parents   []int32
}

// add stores s, unless it or a renaming of it is known.
func (x *explorer[S]) add(s *S, parent int) {
	least := maphash.Comparable(x.seed, *s)
	for _, to := range x.renamings {
		least = min(least, maphash.Comparable(x.seed, x.sys.Rename(s, to)))
	}
	if _, known := x.known[least]; !known {
		x.known[least] = struct{}{}
		x.states = append(x.states, *s)
		x.parents = append(x.parents, int32(parent))
	}
}

// trace describes the steps that lead to the state at the given index.
func (x *explorer[S]) trace(at int) []string {
	var lines []string
	for ; x.parents[at] >= 0; at = int(x.parents[at]) {
		from := x.states[x.parents[at]]
		line := ""
		x.sys.Steps(&from, func(next *S, step Step) {
			if *next == x.states[at] {
				line = x.sys.Describe(&from, next, step)
			}
		})
		lines = append(lines, line)
	}
	slices.Reverse(lines)
	return lines
}

// maxNodes is the size of the largest model.
const maxNodes = 4

// A renaming is a permutation of the nodes.
type renaming [maxNodes]uint8

// renamings returns all permutations of the first n nodes, except for the identity.
func renamings(n int) []renaming {
	all := []renaming{{0, 1, 2, 3}}
	for last := 1; last < n; last++ {
		for _, r := range all {
			for i := range last {
				r[i], r[last] = r[last], r[i]
				all = append(all, r)
				r[i], r[last] = r[last], r[i]
			}
		}
	}
	return all[1:]
}

// set renames the nodes in a bit set: it moves bit i to position to[i].
func (to renaming) set(set uint8) uint8 {
	return (set&1)<<to[0] | (set>>1&1)<<to[1] | (set>>2&1)<<to[2] | (set>>3&1)<<to[3]
}

// contains reports whether bit i is in a bit set.
func contains[I int | uint8](set uint8, i I) bool { return (set>>i)&1 != 0 }

// newest returns the highest bit in a set of writes, numbered from 1. It returns 0 for the empty
// set.
func newest(set uint8) uint8 { return uint8(bits.Len8(set)) }

// insertBit inserts an unset bit at position i of a bit set, and moves the higher bits up.
func insertBit(set, i uint8) uint8 {
	low := uint8(1)<<i - 1
	return set&low | (set&^low)<<1
}

func name(n uint8) string { return string("ABCD"[n%maxNodes]) }

func names(set uint8) string {
	var all strings.Builder
	for n := range uint8(maxNodes) {
		if contains(set, n) {
			all.WriteString(name(n))
		}
	}
	return all.String()
}
