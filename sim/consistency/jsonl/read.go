package jsonl

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"hearsay/clock"
	"hearsay/node/bounded"
	"hearsay/sim/consistency"
)

// The limits of a file. The checks use sessions and pairs of regions as indexes, so without the last
// three limits a small file could take a lot of memory.
const (
	maxLine    = 64 << 20  // bytes
	maxNumber  = 1<<62 - 1 // of a time or version; as nanoseconds since 1970, it is in the year 2116
	maxNodes   = 1024
	maxSession = 1<<20 - 1
	maxWriters = 256
)

// Read reads and validates a history, one line at a time. It skips blank lines, and its errors name the
// line.
func Read(from io.Reader) (*File, error) {
	r := reader{File: &File{History: &consistency.History{}, foreign: &foreignHistory{sessions: map[text]int{}}}}
	lines, number := bufio.NewScanner(from), 1
	lines.Buffer(nil, maxLine+len("\n"))
	for ; lines.Scan() && lines.Err() == nil; number++ { // after an error, the last line is incomplete
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		if err := r.add(lines.Bytes(), number); err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if len(r.History.Nodes()) > maxNodes {
			return nil, fmt.Errorf("line %d: the history has more than %d nodes", number, maxNodes)
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, fmt.Errorf("line %d is longer than %d MiB; record hashes instead of large values", number, maxLine>>20)
	case err != nil:
		return nil, fmt.Errorf("line %d: %w", number, err)
	case r.foreign != nil:
		return r.File, r.foreign.validate()
	case r.lines != r.announced:
		return nil, fmt.Errorf(`line %d: the history is incomplete, because no "end" record counts its %d lines`, number-1, r.lines)
	}
	return r.File, nil
}

type reader struct {
	*File
	lines     int // that have been read and are not blank
	announced int // the number of lines according to the end record
}

func (r *reader) add(data []byte, number int) error {
	var l line
	if err := bounded.Unmarshal(data, &l); err != nil {
		return explain(err)
	}
	r.lines++
	switch {
	case len(l.Nodes) > maxNodes || l.Run != nil && len(l.Run.Nodes) > maxNodes:
		return fmt.Errorf("the history has more than %d nodes", maxNodes)
	case l.Record == runRecord && l.Run != nil && r.lines == 1:
		return r.begin(l.Run)
	case l.Record != "" && r.foreign != nil:
		return fmt.Errorf(`the record %q needs a "run" record on the first line`, l.Record)
	case l.Record != "":
		return r.addRecord(&l)
	}
	op, err := l.op()
	if err != nil {
		return err
	}
	op.Node, op.Session = r.History.Node(string(l.Node), string(l.Region)), consistency.NoSession
	if r.foreign != nil {
		err = r.foreign.add(&op, &l, data, number)
	} else {
		err = completeOp(&op, &l)
	}
	r.History.Add(op)
	return err
}

// completeOp sets the session and the hash of an operation of a run.
func completeOp(op *consistency.Op, l *line) (err error) {
	if l.Session != "" {
		op.Session, err = strconv.Atoi(string(l.Session))
		if err != nil || op.Session < 0 || op.Session > maxSession {
			return fmt.Errorf(`"session" is %q, want a number from 0 to %d`, l.Session, maxSession)
		}
	}
	op.Hash, err = l.hash()
	return err
}

// begin makes the file the history of a run.
func (r *reader) begin(run *header) error {
	r.foreign, r.Options, r.Assertions, r.Arrivals = nil, run.Options, run.Assertions, run.Arrivals
	for _, n := range run.Nodes {
		r.History.Node(n.Name, n.Region)
	}
	switch {
	case run.Format != format:
		return fmt.Errorf("unsupported version %d of the format: record the history again with this program", run.Format)
	case r.Options.Writers < 0 || r.Options.Writers > maxWriters:
		return fmt.Errorf(`"writers" is %d, want 0 to %d`, r.Options.Writers, maxWriters)
	case slices.ContainsFunc(r.Options.Absences, func(a consistency.Absence) bool { return int(a.Node) >= len(r.History.Nodes()) }):
		return errors.New(`"absences" has a node that is not in "nodes"`)
	}
	known := consistency.Properties()
	for _, a := range r.Assertions {
		if !slices.Contains(known, a.Property) {
			return fmt.Errorf("an assertion has the unknown property %q", a.Property)
		}
	}
	return nil
}

func (r *reader) addRecord(l *line) error {
	h := r.History
	version, versionErr := l.version()
	hash, err := l.hash()
	if err := cmp.Or(versionErr, err); err != nil {
		return err
	}
	isCopy := l.Key != nil && l.Version != ""
	switch {
	case l.Record == faultRecord && l.Fault != nil:
		h.Faults = append(h.Faults, *l.Fault)
	case l.Record == arrivalRecord && isCopy && 0 <= l.At && l.At <= maxNumber:
		h.AddApplied(h.Node(string(l.Node), ""), h.Key(string(*l.Key)), version, l.At)
	case l.Record == backupRecord && isCopy:
		h.AddBackup(h.Node(string(l.Node), ""), h.Key(string(*l.Key)), version)
	case l.Record == finalVersionRecord && isCopy:
		for _, name := range l.Nodes {
			h.AddFinalVersion(h.Node(name, ""), h.Key(string(*l.Key)), version, !l.hasValue(), hash)
		}
	case l.Record == finalNodeRecord:
		stable, err := clock.ParseTimestamp(l.Stable)
		if err != nil {
			return err
		}
		h.AddFinalNode(h.Node(string(l.Node), ""), stable)
	case l.Record == endRecord:
		r.announced = l.Lines
	default:
		return fmt.Errorf("the record %q is unknown, misplaced or incomplete", l.Record)
	}
	return nil
}
