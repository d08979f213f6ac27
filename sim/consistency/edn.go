package consistency

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf16"

	"hearsay/store"
)

// WriteEDN writes h in the EDN format of Jepsen's checkers, with one event per line. Each operation
// becomes a transaction for Elle's rw-register model. Elle requires unique values, so each version
// is written as a distinct number.
func (h *History) WriteEDN(to io.Writer) error {
	w := &ednWriter{History: h, versions: map[store.Version]int{}, processes: map[uint32]int{}}
	for i := uint32(0); i < uint32(h.Len()); {
		i = w.transaction(i)
	}
	// Sort completions before invocations at the same instant, so that no process has two
	// operations in flight.
	slices.SortStableFunc(w.events, func(a, b ednEvent) int {
		return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.rank(), b.rank()))
	})
	out := bufio.NewWriter(to)
	for i, e := range w.events {
		fmt.Fprintf(out, "{:index %d, :time %d, :process %d, :type :%s, :f :txn, :value [%s]}\n", i, e.time, e.process, e.kind, e.value)
	}
	return out.Flush()
}

type ednWriter struct {
	*History
	events      []ednEvent
	versions    map[store.Version]int // the number assigned to each version
	values      int                   // how many numbers have been assigned
	processes   map[uint32]int        // by session
	nextProcess int
}

type ednEvent struct {
	time    int64
	process int
	kind    string // invoke, ok, fail or info
	value   string
}

func (e ednEvent) rank() int {
	if e.kind == "invoke" {
		return 1
	}
	return 0
}

var ednKinds = [...]string{OK: "ok", Fail: "fail", Info: "info"}

// transaction adds the events for operation i. If it is a list, this includes the following
// operations that belong to the same list. It returns the index of the next operation.
func (w *ednWriter) transaction(i uint32) uint32 {
	first := w.Op(i)
	var invoked, completed []string
	returned := first.Invoked + 1
	for ; i < uint32(w.Len()); i++ {
		op := w.Op(i)
		if invoked != nil && (op.Kind != List || op.Session != first.Session || op.Invoked != first.Invoked) {
			break
		}
		returned = max(returned, op.Returned)
		if op.Kind.isWrite() {
			invoked = append(invoked, fmt.Sprintf("[:w %s %d]", ednString(w.KeyName(op.Key)), w.number(op.Version)))
			continue
		}
		value := "nil"
		if op.Version != (store.Version{}) {
			value = fmt.Sprint(w.number(op.Version))
		}
		invoked = append(invoked, fmt.Sprintf("[:r %s nil]", ednString(w.KeyName(op.Key))))
		completed = append(completed, fmt.Sprintf("[:r %s %s]", ednString(w.KeyName(op.Key)), value))
	}
	process, known := w.processes[first.Session]
	if !known || first.Session == NoSession {
		process = w.nextProcess
		w.nextProcess++
		w.processes[first.Session] = process
	}
	if first.Outcome != OK || completed == nil {
		completed = invoked
	}
	if first.Outcome == Info {
		delete(w.processes, first.Session) // Jepsen does not reuse a process after an unknown outcome
	}
	w.events = append(w.events,
		ednEvent{first.Invoked, process, "invoke", strings.Join(invoked, " ")},
		ednEvent{returned, process, ednKinds[first.Outcome], strings.Join(completed, " ")})
	return i
}

// number returns the number that stands for v. Each write without a version gets a new number.
func (w *ednWriter) number(v store.Version) int {
	if n := w.versions[v]; n > 0 {
		return n
	}
	w.values++
	if v != (store.Version{}) {
		w.versions[v] = w.values
	}
	return w.values
}

// ednString quotes s using only ASCII. It cannot use strconv.Quote, because EDN lacks some of Go's
// escapes, such as \x01.
func ednString(s string) string {
	quoted := []byte{'"'}
	for _, c := range utf16.Encode([]rune(s)) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			quoted = fmt.Appendf(quoted, `\u%04x`, c)
		} else {
			quoted = append(quoted, byte(c))
		}
	}
	return string(append(quoted, '"'))
}
