package textbook

import "slices"

// A Step says that the operation From must precede the operation To in any legal order, and why.
type Step struct {
	From   int    `json:"from"`
	To     int    `json:"to"`
	Reason Reason `json:"reason"`
	// Read is the read that forces a step with the reason ReadAfterBoth.
	Read int `json:"read"`
	// Via has the operations through which earlier steps lead from the source of From to To, if the
	// reason is Overwritten, or from From to Read, if it is ReadAfterBoth.
	Via []int `json:"via,omitempty"`
}

// A Reason says why a Step holds.
type Reason string

// The model gives the first three reasons. The others follow from earlier steps, because no other
// write of a key may lie between a read and the write that it returns.
const (
	OwnOrder Reason = "own order" // one client did both, in this order
	RealTime Reason = "real time" // From ended before To began
	ReadBy   Reason = "read by"   // To returns the value of From
	// Overwritten means that the write To follows the source of the read From.
	Overwritten Reason = "overwritten"
	// ReadAfterBoth means that a read follows the write From, but returns the value of the write
	// To.
	ReadAfterBoth Reason = "read after both"
)

// cycle returns steps within part that lead in a circle, so that the operations in view have no
// legal order. It adds steps in rounds, and returns a shortest circle of the first round that has
// one. A step rests only on earlier rounds, which had no circle, so no step is derived from a
// contradiction.
//
// It returns nil if it finds none. The part may be forbidden even then, because the rounds never
// distinguish cases, such as which of two writes came first.
func (h *History) cycle(m Model, part, view set) []Step {
	steps := h.givenSteps(m, part, view)
	for {
		if found := shortestCycle(steps); found != nil {
			return found
		}
		derived := h.derivedSteps(part&view, steps)
		if len(derived) == 0 {
			return nil
		}
		steps = append(steps, derived...)
	}
}

// givenSteps returns the steps that m requires directly, and those from a write to its reads in
// view.
func (h *History) givenSteps(m Model, part, view set) (steps []Step) {
	for _, i := range part.members() {
		for _, j := range part.members() {
			a, b := &h.Operations[i], &h.Operations[j]
			switch isReadBy := !b.Write && b.Source == i; {
			case isReadBy && (view.has(j) || m == Causal):
				steps = append(steps, Step{From: i, To: j, Reason: ReadBy})
			case m.precedes(a, b) && a.Client == b.Client:
				steps = append(steps, Step{From: i, To: j, Reason: OwnOrder})
			case m.precedes(a, b):
				steps = append(steps, Step{From: i, To: j, Reason: RealTime})
			}
		}
	}
	return steps
}

// derivedSteps returns the new steps that keep another write from lying between a read and its
// source.
func (h *History) derivedSteps(operations set, known []Step) (steps []Step) {
	after := successors(known)
	for _, r := range operations.members() {
		for _, w := range operations.members() {
			read, write := &h.Operations[r], &h.Operations[w]
			if read.Write || !write.Write || read.Key != write.Key || w == read.Source {
				continue
			}
			switch followsSource := read.Source == Initial || after[read.Source].has(w); {
			case followsSource && !after[r].has(w):
				steps = append(steps, Step{From: r, To: w, Reason: Overwritten, Via: between(known, read.Source, w)})
			case !followsSource && after[w].has(r) && !after[w].has(read.Source):
				steps = append(steps, Step{From: w, To: read.Source, Reason: ReadAfterBoth, Read: r, Via: between(known, w, r)})
			}
		}
	}
	return steps
}

// successors returns, for each operation, those to which a chain of steps leads.
func successors(steps []Step) (after [maxOperations]set) {
	for _, s := range steps {
		for i := range after {
			if i == s.From || after[i].has(s.From) {
				after[i] |= only(s.To) | after[s.To]
			}
		}
	}
	return after
}

// between returns the operations inside a shortest chain of steps, without its ends.
func between(steps []Step, from, to int) (operations []int) {
	for _, s := range shortestPath(steps, func(first, last int) bool { return first == from && last == to }) {
		if s.To != to {
			operations = append(operations, s.To)
		}
	}
	return operations
}

// shortestCycle returns nil if there is no circle.
func shortestCycle(steps []Step) []Step {
	return shortestPath(steps, func(first, last int) bool { return first == last })
}

// shortestPath returns a shortest chain of steps with the wanted ends, or nil. It searches breadth
// first from all steps at once.
func shortestPath(steps []Step, wanted func(first, last int) bool) []Step {
	var paths [][]Step
	for _, s := range steps {
		paths = append(paths, []Step{s})
	}
	var reached [maxOperations]set // by the first operation of a path
	for ; len(paths) > 0; paths = paths[1:] {
		path := paths[0]
		first, last := path[0].From, path[len(path)-1].To
		if wanted(first, last) {
			return path
		}
		for _, s := range steps {
			if s.From == last && !reached[first].has(s.To) {
				reached[first] |= only(s.To)
				paths = append(paths, append(slices.Clone(path), s))
			}
		}
	}
	return nil
}
