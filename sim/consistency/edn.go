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

// WriteEDN writes h for Jepsen's checkers, one event a line. Each operation is a transaction, as
// Elle's rw-register reads it. A value is the number of its version, because values must be unique.
func (h *History) WriteEDN(to io.Writer) error {
	w := &ednWriter{History: h, versions: map[store.Version]int{}, processes: map[uint32]int{}}
	for i := uint32(0); i < uint32(h.Len()); {
		i = w.transaction(i)
	}
	// At one moment, answers come before questions. So one process never has two open operations.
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
	versions    map[store.Version]int // their numbers
	values      int                   // numbers so far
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

// transaction adds the operation at i, with the other keys of the same list, and returns the index
// after them.
func (w *ednWriter) transaction(i uint32) uint32 {
	first := w.Op(i)
	var asked, answered []string
	returned := first.Invoked + 1
	for ; i < uint32(w.Len()); i++ {
		op := w.Op(i)
		if asked != nil && (op.Kind != List || op.Session != first.Session || op.Invoked != first.Invoked) {
			break
		}
		returned = max(returned, op.Returned)
		if op.Kind.isWrite() {
			asked = append(asked, fmt.Sprintf("[:w %s %d]", ednString(w.KeyName(op.Key)), w.number(op.Version)))
			continue
		}
		value := "nil"
		if op.Version != (store.Version{}) {
			value = fmt.Sprint(w.number(op.Version))
		}
		asked = append(asked, fmt.Sprintf("[:r %s nil]", ednString(w.KeyName(op.Key))))
		answered = append(answered, fmt.Sprintf("[:r %s %s]", ednString(w.KeyName(op.Key)), value))
	}
	process, known := w.processes[first.Session]
	if !known || first.Session == NoSession {
		process = w.nextProcess
		w.nextProcess++
		w.processes[first.Session] = process
	}
	if first.Outcome != OK || answered == nil {
		answered = asked
	}
	if first.Outcome == Info {
		delete(w.processes, first.Session) // a process never goes on after that
	}
	w.events = append(w.events,
		ednEvent{first.Invoked, process, "invoke", strings.Join(asked, " ")},
		ednEvent{returned, process, ednKinds[first.Outcome], strings.Join(answered, " ")})
	return i
}

// number returns the number of a version. Each write without a version gets its own.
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

// ednString quotes s in ASCII. EDN lacks some of Go's escapes, such as \x01.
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
