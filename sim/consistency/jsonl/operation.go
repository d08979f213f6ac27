package jsonl

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"strconv"

	"hearsay/sim/consistency"
	"hearsay/store"
)

var (
	outcomes  = []string{consistency.OK: "ok", consistency.Fail: "fail", consistency.Info: "unknown"}
	bookmarks = []string{consistency.Covered: "covered", consistency.NotCovered: "not_covered", consistency.BookmarkLost: "lost"}
)

// A line is the JSON form of an operation. It is built field by field, because encoding a struct
// with that many optional fields by reflection takes a tenth of a run with many reads.
type line []byte

// describe makes l the line of op. Times are nanoseconds since the start of the run.
func (l *line) describe(h *consistency.History, op *consistency.Op) {
	*l = append((*l)[:0], '{')
	l.text("op", op.Kind.String())
	l.text("key", op.Key)
	l.hash("value", op.Hash, op.Kind == consistency.Put || op.Live())
	l.number("start", int64(op.Invoked))
	l.number("end", int64(op.Returned))
	l.text("outcome", outcomes[op.Outcome])
	if op.Session != consistency.NoSession {
		l.number("session", int64(op.Session))
	}
	if op.Version != (store.Version{}) {
		l.text("version", op.Version.String())
	}
	l.text("node", h.Nodes()[op.Node])
	l.text("region", h.Region(op.Node))
	if op.Remote {
		l.text("from", h.Nodes()[op.From])
	}
	if coverage := bookmarks[op.Bookmark]; coverage != "" {
		l.text("bookmark", coverage)
	}
	if !op.CollectedThrough.IsZero() {
		l.text("stable", op.CollectedThrough.String())
	}
	l.flag("unordered", op.Unordered)
	if op.Ordinal != 0 {
		l.name("ordinal")
		*l = strconv.AppendUint(*l, op.Ordinal, 10)
	}
	if op.Queued != 0 {
		l.number("queued", int64(op.Queued))
	}
	l.flag("continues", op.Continues)
	l.flag("omitted", op.Omitted)
	l.flag("expires", op.Expires)
	l.flag("local", op.Local)
	l.flag("regional", op.Region)
	l.flag("cached", op.Cached)
	if op.Staleness != 0 {
		l.number("staleness", int64(op.Staleness))
	}
	l.flag("staleness_of_region", op.StalenessOfRegion)
	if op.Refusal != "" {
		l.text("error", op.Refusal.Error())
	}
	l.flag("integer", op.Integer)
	l.flag("blind", op.Blind)
	*l = append(*l, "}\n"...)
}

// name begins a field.
func (l *line) name(name string) {
	b := *l
	if len(b) > len("{") {
		b = append(b, ',')
	}
	b = append(append(b, '"'), name...)
	*l = append(b, '"', ':')
}

func (l *line) number(name string, n int64) {
	l.name(name)
	*l = strconv.AppendInt(*l, n, 10)
}

// flag adds a field that is true, and omits one that is false.
func (l *line) flag(name string, set bool) {
	if set {
		l.name(name)
		*l = append(*l, "true"...)
	}
}

// hash adds the hash of a value, or null if there is no value.
func (l *line) hash(name string, hash uint64, hasValue bool) {
	l.name(name)
	if !hasValue {
		*l = append(*l, "null"...)
		return
	}
	*l = append(hex.AppendEncode(append(*l, '"'), binary.BigEndian.AppendUint64(nil, hash)), '"')
}

func (l *line) text(name, s string) {
	l.name(name)
	if isPlain(s) {
		*l = append(append(append(*l, '"'), s...), '"')
		return
	}
	quoted, _ := json.Marshal(s) // a string always has an encoding
	*l = append(*l, quoted...)
}

// isPlain reports whether package json would leave every character of s as it is.
func isPlain(s string) bool {
	for _, c := range []byte(s) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			return false
		}
	}
	return true
}
