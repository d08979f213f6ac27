package consistency_test

import (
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
//	backup a x 10@a
//
// An operation has times, session, node, kind, key and version. "-" is no version, "someone" no
// session. Node a/2 is in region a, like node a. The default hash is the version's wall clock.
type record struct {
	violates []consistency.Property
	witness  []uint32
	options  consistency.Options
	ops      []consistency.Op
	h        consistency.History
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
		if words := strings.Fields(line); len(words) > 0 {
			if err := r.line(words); err != nil {
				t.Fatalf("line %d, %q: %v", i+1, line, err)
			}
		}
	}
	return r
}

func (r *record) line(words []string) error {
	rest := words[1:]
	number := func(name string) (n int64) {
		for _, w := range rest {
			if text, ok := strings.CutPrefix(w, name+"="); ok {
				n, _ = strconv.ParseInt(text, 10, 64)
			}
		}
		return n
	}
	has := func(word string) bool { return slices.Contains(rest, word) }
	hash := func(v store.Version) uint64 {
		if n := number("hash"); n != 0 {
			return uint64(n)
		}
		return uint64(v.Timestamp.Wall)
	}
	node := func(name string) uint32 {
		region, _, _ := strings.Cut(name, "/")
		return r.h.Node(name, region)
	}
	switch words[0] {
	case "violates":
		for _, w := range rest {
			r.violates = append(r.violates, consistency.Property(w))
		}
	case "witness":
		for _, w := range rest {
			n, err := strconv.ParseUint(w, 10, 32)
			if err != nil {
				return err
			}
			r.witness = append(r.witness, uint32(n))
		}
	case "options":
		r.options = consistency.Options{
			MaxStaleness: time.Duration(number("max_staleness")),
			Grace:        time.Duration(number("grace")),
			ConvergedAt:  number("converged"),
			ClockStart:   number("clock_start"),
			MaxOffset:    time.Duration(number("max_offset")),
			Deadline:     time.Duration(number("deadline")),
			Writers:      int(number("writers")),
		}
	case "applied":
		a := applied{node: node(words[1]), key: words[2], version: version(words[3]), at: number("at")}
		r.applies = append(r.applies, a)
		r.h.AddApplied(a.node, r.h.Key(a.key), a.version, a.at)
	case "final-node":
		r.h.AddFinalNode(node(words[1]), clock.Timestamp{Wall: number("stable")})
	case "final-version":
		v := version(words[3])
		r.h.AddFinalVersion(node(words[1]), r.h.Key(words[2]), v, has("tombstone"), hash(v))
	case "backup":
		r.h.AddBackup(node(words[1]), r.h.Key(words[2]), version(words[3]))
	default:
		if len(words) < 6 {
			return fmt.Errorf("want at least six words")
		}
		op := consistency.Op{Session: consistency.NoSession, Node: node(words[2]), Key: words[4]}
		from, to, _ := strings.Cut(words[0], "-")
		op.Invoked, _ = time.ParseDuration(from + "ns")
		op.Returned, _ = time.ParseDuration(to + "ns")
		if text, ok := strings.CutPrefix(words[1], "s"); ok && words[1] != "someone" {
			n, err := strconv.ParseUint(text, 10, 32)
			if err != nil {
				return err
			}
			op.Session = int(n)
		}
		kind, err := consistency.ParseKind(words[3])
		if err != nil {
			return err
		}
		op.Kind = kind
		op.Version = version(words[5])
		op.Hash = hash(op.Version)
		switch {
		case has("info"):
			op.Outcome = consistency.Info
		case has("fail"):
			op.Outcome = consistency.Fail
		}
		op.Tombstone = has("tombstone") || op.Kind == consistency.Delete
		op.Expires = has("expires")
		op.Local = has("local")
		op.Region = has("region")
		op.Staleness = time.Duration(number("staleness"))
		op.CollectedThrough = clock.Timestamp{Wall: number("stable")}
		op.Continues = has("continues")
		var in, out store.Bookmark
		for _, w := range rest {
			if text, ok := strings.CutPrefix(w, "in="); ok {
				in = bookmark(text)
			} else if text, ok := strings.CutPrefix(w, "out="); ok {
				out = bookmark(text)
			}
		}
		op.Bookmark = consistency.CompareBookmarks(in, out)
		if has("lost") {
			op.Bookmark = consistency.BookmarkLost
		}
		r.add(op)
	}
	return nil
}

func (r *record) add(op consistency.Op) {
	r.ops = append(r.ops, op)
	r.h.Add(op)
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
	return store.Version{Timestamp: clock.Timestamp{Wall: w, Logical: uint32(l)}, Origin: store.Origin{Node: store.NodeID(node)}}
}

// bookmark parses node:seq, a bookmark of one write. Its timestamp is its number.
func bookmark(text string) store.Bookmark {
	node, seq, _ := strings.Cut(text, ":")
	n, _ := strconv.ParseUint(seq, 10, 64)
	return store.Bookmark{}.WithWrite(version(fmt.Sprintf("%d@%s", n, node)), n)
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
