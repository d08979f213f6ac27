package memstore

import (
	"maps"
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// A log holds the rows of one origin. The slice lines has the rows that follow base without a gap,
// and the map ahead has the rows that arrived out of order.
type log struct {
	base  uint64 // the rows up to this sequence number have been trimmed
	lines []*line
	ahead map[uint64]*line // nil when empty
}

// A line is a row without its sequence number. It is immutable, so the stores of a Shared can
// point to the same one.
type line struct {
	key       store.Key
	timestamp clock.Timestamp
}

func (l *log) end() uint64 { return l.base + uint64(len(l.lines)) }

func (l *log) row(seq uint64) (store.Row, bool) {
	ln, ok := l.ahead[seq]
	if seq > l.base && seq <= l.end() {
		ln = l.lines[seq-l.base-1]
		ok = true
	}
	if !ok {
		return store.Row{}, false
	}
	return store.Row{Seq: seq, Key: ln.key, Timestamp: ln.timestamp}, true
}

func (l *log) add(seq uint64, ln *line) {
	next := l.end() + 1
	switch {
	case seq <= l.base:
		return
	case seq < next:
		if i := seq - l.base - 1; *l.lines[i] != *ln {
			l.lines = slices.Clone(l.lines) // an undo function may share the slice
			l.lines[i] = ln
		}
		return
	case seq > next:
		if l.ahead == nil {
			l.ahead = map[uint64]*line{}
		}
		l.ahead[seq] = ln
		return
	}
	l.lines = append(l.lines, ln)
	l.join()
}

// join moves rows from ahead to lines once the gap before them has closed.
func (l *log) join() {
	for {
		next, ok := l.ahead[l.end()+1]
		if !ok {
			break
		}
		l.lines = append(l.lines, next)
		delete(l.ahead, l.end())
	}
	if len(l.ahead) == 0 {
		l.ahead = nil
	}
}

// after returns all rows beyond seq in order, including those above gaps.
func (l *log) after(seq uint64) []store.Row {
	var rows []store.Row
	for n := max(seq, l.base) + 1; n <= l.end(); n++ {
		r, _ := l.row(n)
		rows = append(rows, r)
	}
	for _, n := range slices.Sorted(maps.Keys(l.ahead)) {
		if n > seq {
			r, _ := l.row(n)
			rows = append(rows, r)
		}
	}
	return rows
}

func (l *log) trim(seq uint64) {
	if seq <= l.base {
		return
	}
	n := min(seq-l.base, uint64(len(l.lines)))
	// A copy frees the memory of the trimmed rows.
	l.lines = slices.Clone(l.lines[n:])
	l.base = seq
	maps.DeleteFunc(l.ahead, func(s uint64, _ *line) bool { return s <= seq })
	l.join()
}

func (l *log) copy() *log {
	return &log{base: l.base, lines: slices.Clip(l.lines), ahead: maps.Clone(l.ahead)}
}
