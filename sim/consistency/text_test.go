package consistency_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// A record is a history with the expected verdict, as text:
//
//	violates read_your_writes causal          all violated properties
//	witness 0 1                               for the first of them
//	options max_staleness=5 grace=1           or converged clock_start max_offset deadline writers
//	0-5 s1 a put x 10@a [info|fail] [expires] [local] [hash=N]
//	6-8 s1 b get x 10@a [tombstone] [region] [continues] [staleness=N] [stable=N] [in=a:2] [out=a:1] [lost]
//	applied a x 10@a at=7
//	final-node a [stable=N]
//	final-version a x 10@a [tombstone] [hash=N]
//
// An operation has times, session, node, kind, key and version. "-" is no version, "someone" no
// session. Node a/2 is in region a, like node a. The default hash is the version's wall clock.
type record struct {
	violates []consistency.Property
	witness  []uint32
	options  consistency.Options
	ops      []consistency.Op
	history  consistency.History
	applies  []applied
}

type applied struct {
	node    uint32
	key     string
	version store.Version
	at      int64
}

func parse(t *testing.T, text string) *record {
	t.Helper()
	r := &record{}
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		if w := strings.Fields(line); len(w) > 0 {
			if err := r.parseLine(w); err != nil {
				t.Fatalf("line %d, %q: %v", i+1, line, err)
			}
		}
	}
	return r
}

// words are the words of one line.
type words []string

func (w words) has(word string) bool { return slices.Contains(w, word) }

// value returns the text after "name=", and reports whether the line has such a word.
func (w words) value(name string) (string, bool) {
	for _, word := range w {
		if text, ok := strings.CutPrefix(word, name+"="); ok {
			return text, true
		}
	}
	return "", false
}

// number returns the number after "name=", or 0.
func (w words) number(name string) int64 {
	text, _ := w.value(name)
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// hash returns the hash that the line gives to the value of v, or the default.
func (w words) hash(v store.Version) uint64 {
	return uint64(cmp.Or(w.number("hash"), int64(v.Timestamp.Wall)))
}

// bookmark returns the bookmark after "name=", or the zero bookmark. It has the form node:seq, and
// names one write, whose timestamp is its sequence number.
func (w words) bookmark(name string) store.Bookmark {
	text, ok := w.value(name)
	if !ok {
		return store.Bookmark{}
	}
	node, seq, _ := strings.Cut(text, ":")
	n, _ := strconv.ParseUint(seq, 10, 64)
	return store.Bookmark{}.WithWrite(version(seq+"@"+node), n)
}

func (r *record) node(name string) uint32 {
	region, _, _ := strings.Cut(name, "/")
	return r.history.Node(name, region)
}

// parseCopy parses a line whose first word is followed by a node, a key and a version.
func (r *record) parseCopy(w words) (node uint32, key string, v store.Version) {
	return r.node(w[1]), w[2], version(w[3])
}

func (r *record) parseLine(w words) error {
	switch w[0] {
	case "violates":
		for _, name := range w[1:] {
			r.violates = append(r.violates, consistency.Property(name))
		}
	case "witness":
		for _, number := range w[1:] {
			n, err := strconv.ParseUint(number, 10, 32)
			if err != nil {
				return err
			}
			r.witness = append(r.witness, uint32(n))
		}
	case "options":
		r.options = consistency.Options{
			MaxStaleness: time.Duration(w.number("max_staleness")),
			Grace:        time.Duration(w.number("grace")),
			ConvergedAt:  w.number("converged"),
			ClockStart:   w.number("clock_start"),
			MaxOffset:    time.Duration(w.number("max_offset")),
			Deadline:     time.Duration(w.number("deadline")),
			Writers:      int(w.number("writers")),
		}
	case "applied":
		node, key, v := r.parseCopy(w)
		r.addApplied(applied{node: node, key: key, version: v, at: w.number("at")})
	case "final-node":
		r.history.AddFinalNode(r.node(w[1]), clock.Timestamp{Wall: clock.Time(w.number("stable"))})
	case "final-version":
		node, key, v := r.parseCopy(w)
		r.history.AddFinalVersion(node, r.history.Key(key), v, w.has("tombstone"), w.hash(v))
	default:
		return r.parseOperation(w)
	}
	return nil
}

func (r *record) parseOperation(w words) error {
	const times, session, node, kind, key, versionAt = 0, 1, 2, 3, 4, 5 // positions in the line
	if len(w) <= versionAt {
		return errors.New("want at least six words")
	}
	v := version(w[versionAt])
	op := consistency.Op{
		Session:          consistency.NoSession,
		Node:             r.node(w[node]),
		Key:              w[key],
		Version:          v,
		Hash:             w.hash(v),
		Expires:          w.has("expires"),
		Local:            w.has("local"),
		Region:           w.has("region"),
		Continues:        w.has("continues"),
		Staleness:        time.Duration(w.number("staleness")),
		CollectedThrough: clock.Timestamp{Wall: clock.Time(w.number("stable"))},
		Bookmark:         consistency.CompareBookmarks(w.bookmark("in"), w.bookmark("out")),
	}
	from, to, _ := strings.Cut(w[times], "-")
	op.Invoked, _ = time.ParseDuration(from + "ns")
	op.Returned, _ = time.ParseDuration(to + "ns")

	var err error
	if w[session] != "someone" {
		if op.Session, err = strconv.Atoi(strings.TrimPrefix(w[session], "s")); err != nil {
			return err
		}
	}
	if op.Kind, err = consistency.ParseKind(w[kind]); err != nil {
		return err
	}
	op.Tombstone = w.has("tombstone") || op.Kind == consistency.Delete
	switch {
	case w.has("info"):
		op.Outcome = consistency.Info
	case w.has("fail"):
		op.Outcome = consistency.Fail
	}
	if w.has("lost") {
		op.Bookmark = consistency.BookmarkLost
	}
	r.add(op)
	return nil
}

func (r *record) add(op consistency.Op) {
	r.ops = append(r.ops, op)
	r.history.Add(op)
}

func (r *record) addApplied(a applied) {
	r.applies = append(r.applies, a)
	r.history.AddApplied(a.node, r.history.Key(a.key), a.version, a.at)
}

// version parses wall[.logical]@origin.
func version(text string) store.Version {
	if text == "-" {
		return store.Version{}
	}
	timestamp, node, _ := strings.Cut(text, "@")
	wall, logical, _ := strings.Cut(timestamp, ".")
	w, _ := strconv.ParseInt(wall, 10, 64)
	l, _ := strconv.ParseUint(logical, 10, 32)
	return store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(w), Logical: uint32(l)}, Origin: store.Origin{Node: store.NodeID(node)}}
}

// text returns the history for a failure message.
func (r *record) text() string {
	var b strings.Builder
	for i, op := range r.ops {
		session := fmt.Sprintf("s%d", op.Session)
		if op.Session == consistency.NoSession {
			session = "someone"
		}
		v := "-"
		if op.Version != (store.Version{}) {
			v = fmt.Sprintf("%d.%d@%s", op.Version.Timestamp.Wall, op.Version.Timestamp.Logical, op.Version.Origin.Node)
		}
		fmt.Fprintf(&b, "%d-%d %s %s %v %s %s%s", op.Invoked, op.Returned, session, nodeName(op.Node), op.Kind, op.Key, v,
			[]string{"", " fail", " info"}[op.Outcome])
		if op.Tombstone && op.Kind != consistency.Delete {
			b.WriteString(" tombstone")
		}
		fmt.Fprintf(&b, " hash=%d # %d\n", op.Hash, i)
	}
	for _, a := range r.applies {
		fmt.Fprintf(&b, "applied %s %s %d.%d@%s at=%d\n", nodeName(a.node), a.key, a.version.Timestamp.Wall, a.version.Timestamp.Logical,
			a.version.Origin.Node, a.at)
	}
	fmt.Fprintf(&b, "options %+v\n", r.options)
	return b.String()
}

func nodeName(n uint32) string { return string(rune('a' + n)) }
