package gossip

import (
	"math"
	"slices"
)

// A Span is the rows (From, Through] of a log.
type Span struct{ From, Through uint64 }

// lastRow is beyond the end of any log.
const lastRow = math.MaxUint64

// MaxSpans limits the spans above a gap that a node remembers for one origin, and lists in a Pull.
const MaxSpans = 256

// A spanSet is a set of rows of one log. Its spans are sorted and not empty, and no two of them
// touch.
type spanSet []Span

// Add adds the rows of s.
func (set *spanSet) Add(s Span) {
	if s.Through <= s.From {
		return
	}
	spans := *set
	i, j := spans.touching(s)
	if i < j {
		s = Span{From: min(s.From, spans[i].From), Through: max(s.Through, spans[j-1].Through)}
	}
	*set = slices.Replace(spans, i, j, s)
}

// Remove removes the rows of s.
func (set *spanSet) Remove(s Span) {
	spans := *set
	i, j := spans.touching(s)
	if i == j || s.Through <= s.From {
		return
	}
	below := Span{From: spans[i].From, Through: s.From}
	above := Span{From: s.Through, Through: spans[j-1].Through}
	*set = slices.Replace(spans, i, j)
	set.Add(below)
	set.Add(above)
}

// Has reports whether the set contains row seq.
func (set spanSet) Has(seq uint64) bool {
	i, j := set.touching(Span{From: seq, Through: seq})
	return i < j && set[i].From < seq
}

// Rows returns the number of rows in the set.
func (set spanSet) Rows() (rows uint64) {
	for _, s := range set {
		rows += s.Through - s.From
	}
	return rows
}

// touching returns the range of the spans that overlap s or are adjacent to it.
func (set spanSet) touching(s Span) (i, j int) {
	for i < len(set) && set[i].Through < s.From {
		i++
	}
	j = i
	for j < len(set) && set[j].From <= s.Through {
		j++
	}
	return i, j
}
