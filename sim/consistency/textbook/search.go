package textbook

import "math/bits"

// A search looks for a legal order by backtracking.
//
// A value never returns once it is overwritten, so the search overwrites none that has yet to be
// read. Whether it can finish then depends only on which operations remain, and it visits each such
// set at most once.
type search struct {
	operations []Operation
	before     []set // the operations that must precede each operation
	order      []int
	visited    [1 << maxOperations]bool
}

// place appends the remaining operations to the order, and reports whether that is possible.
func (s *search) place(remaining set) bool {
	if remaining == 0 {
		return true
	}
	if s.visited[remaining] {
		return false
	}
	s.visited[remaining] = true
	for i := range s.operations {
		if !remaining.has(i) || !s.mayBeNext(i, remaining) {
			continue
		}
		s.order = append(s.order, i)
		if s.place(remaining &^ only(i)) {
			return true
		}
		s.order = s.order[:len(s.order)-1]
	}
	return false
}

func (s *search) mayBeNext(i int, remaining set) bool {
	if s.before[i]&remaining != 0 {
		return false
	}
	op := &s.operations[i]
	if !op.Write {
		return op.isReadable(remaining)
	}
	for j := range s.operations {
		other := &s.operations[j]
		if !other.Write && other.Key == op.Key && remaining.has(j) && other.isReadable(remaining) {
			return false
		}
	}
	return true
}

// isReadable reports whether the value of a read has been written by the time that only the given
// operations remain.
func (op *Operation) isReadable(remaining set) bool {
	return op.Source == Initial || !remaining.has(op.Source)
}

// A set has a bit for the index of each of its operations.
type set uint

func only(i int) set { return 1 << i }

func (s set) has(i int) bool { return s&only(i) != 0 }

func (s set) size() int { return bits.OnesCount(uint(s)) }

func (s set) members() []int {
	members := make([]int, 0, s.size())
	for i := range maxOperations {
		if s.has(i) {
			members = append(members, i)
		}
	}
	return members
}
