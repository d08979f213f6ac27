// Package spec explores small models of the replication protocol completely: every state that any
// order of steps reaches, within bounds. Each clause of the protocol is a switch. With all clauses
// on, no state breaks a promise. With one off, some state does.
//
// Replication models version vectors, closed timestamps, epochs and garbage collection. Leases
// models region reads. DESIGN.md lists what they leave out.
package spec

import (
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
)

// A System is a transition system of a few nodes.
type System[S comparable] interface {
	// Start is the first state.
	Start() S
	// Steps calls yield for every state that is one step away. next is valid only during the call.
	Steps(s *S, yield func(next *S, step Step))
	// Violation names the promise that s breaks, and explains how. Both are empty if s breaks none.
	Violation(s *S) (promise, how string)
	// Interchangeable is how many nodes, from A on, can swap their names.
	Interchangeable() int
	// Rename returns s with other names for its nodes.
	Rename(s *S, to renaming) S
	// Describe returns a sentence for the step from s to next.
	Describe(s, next *S, step Step) string
}

// A Step says what happens. In Text {node} and {peer} are names of nodes, {nodes}, {peers} and
// {set} are sets of them, and {arg} is a number.
type Step struct {
	Text            string
	Node, Peer, Arg uint8
	// External steps come from clients, faults and time. The cluster cannot count on them.
	External bool
}

func (s Step) String() string {
	return strings.NewReplacer("{node}", name(s.Node), "{peer}", name(s.Peer), "{nodes}", names(s.Node), "{peers}", names(s.Peer),
		"{set}", names(s.Arg), "{arg}", strconv.Itoa(int(s.Arg))).Replace(s.Text)
}

// A Result is the outcome of an exploration.
type Result struct {
	States int
	Steps  int // including those to known states
	Depth  int // steps from the first state to the farthest
	// Complete reports that every reachable state was seen. It is false after a violation or at the
	// limit.
	Complete bool
	// Promise is the first broken promise, or empty. Detail explains how it broke. Trace is a
	// shortest way there, one line a step.
	Promise string
	Detail  string
	Trace   []string
}

// Explore visits the states of sys breadth first, at most limit of them. It stops at the first that
// breaks a promise.
func Explore[S comparable](sys System[S], limit int) Result {
	x := explorer[S]{sys: sys, renamings: renamings(sys.Interchangeable()), seed: maphash.MakeSeed(), known: map[uint64]struct{}{}}
	start := sys.Start()
	x.add(&start, -1)
	var res Result
	level := 1 // the first state of the next depth
	for at := 0; at < len(x.states) && len(x.states) <= limit && res.Promise == ""; at++ {
		if at == level {
			res.Depth++
			level = len(x.states)
		}
		s := x.states[at]
		if res.Promise, res.Detail = sys.Violation(&s); res.Promise != "" {
			res.Trace = x.trace(at)
			break
		}
		sys.Steps(&s, func(next *S, _ Step) {
			res.Steps++
			x.add(next, at)
		})
	}
	res.States = len(x.states)
	res.Complete = res.Promise == "" && len(x.states) <= limit
	return res
}

// An explorer holds one of all states that differ only in the nodes' names, in the order of
// discovery. It knows them by a fingerprint of 64 bits, as TLC does.
type explorer[S comparable] struct {
	sys       System[S]
	renamings []renaming
	seed      maphash.Seed
	known     map[uint64]struct{}
	states    []S
	parents   []int32
}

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

// trace describes the way to the state at index at.
func (x *explorer[S]) trace(at int) []string {
	var lines []string
	for ; x.parents[at] >= 0; at = int(x.parents[at]) {
		from, line := x.states[x.parents[at]], ""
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

// A renaming gives each node the name of another.
type renaming [4]uint8

// renamings returns the ways to swap the names of the first n nodes, without the one that changes none.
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

func (to renaming) set(set uint8) uint8 {
	return set&1<<to[0] | set>>1&1<<to[1] | set>>2&1<<to[2] | set>>3&1<<to[3]
}

func name(n uint8) string { return string("ABCD"[n%4]) }

func names(set uint8) string {
	var all strings.Builder
	for n := range uint8(4) {
		if set>>n&1 != 0 {
			all.WriteString(name(n))
		}
	}
	return all.String()
}
