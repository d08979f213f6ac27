package jsonl

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"hearsay/clock"
	"hearsay/store"
)

// An Op is one line of a history. Write it with a json.Encoder.
type Op struct {
	Op  string `json:"op"` // Get, Put or Delete
	Key string `json:"key"`
	// Value is the value that a put wrote or a get returned. It is null if a get found nothing.
	Value json.RawMessage `json:"value,omitempty"`
	// Start and End are nanoseconds on a clock that all clients share. End matters only if the
	// operation succeeded.
	Start   int64  `json:"start"`
	End     int64  `json:"end"`
	Outcome string `json:"outcome,omitempty"` // OK, Fail or Unknown; the default is OK
	Session Text   `json:"session,omitempty"`
	// Version is an integer that orders the writes to the key, or a Hearsay-Version header.
	Version Text `json:"version,omitempty"`
	// Expires is true if the value of a put may disappear by itself.
	Expires bool `json:"expires,omitempty"`

	// The checks ignore these fields, which are for people who read the file.
	Node   Text   `json:"node,omitempty"`
	Region Text   `json:"region,omitempty"`
	Error  string `json:"error,omitempty"`
}

// The values of Op.Op.
const (
	Get    = "get"
	Put    = "put"
	Delete = "delete"
)

// The values of Op.Outcome.
const (
	OK      = "ok"      // the operation succeeded
	Fail    = "fail"    // the operation certainly had no effect
	Unknown = "unknown" // the operation may have taken effect, or may still do so
)

// A Text is a string that a history may also write as a number.
type Text string

// UnmarshalJSON implements json.Unmarshaler.
func (t *Text) UnmarshalJSON(data []byte) error {
	if data[0] == '-' || '0' <= data[0] && data[0] <= '9' {
		*t = Text(data)
		return nil
	}
	return json.Unmarshal(data, (*string)(t))
}

// A History has the operations of a file that may have had an effect or a result. It omits failed
// operations, and reads with an unknown outcome.
type History struct {
	ops []*operation
	// versioned is the first operation that has a version, or nil if there is none.
	versioned *operation
}

// An operation is a validated Op.
type operation struct {
	Op
	line    int
	value   string // canonical JSON; empty for a delete, and for a get that found nothing
	version store.Version
}

func (o *operation) isWrite() bool { return o.Op.Op != Get }

// produces reports whether the write o can make a read return the given value.
func (o *operation) produces(value string) bool { return o.value == value || value == "" && o.Expires }

// String describes o for a message, such as `line 3 (get "k" = 7)`.
func (o *operation) String() string {
	text := fmt.Sprintf("line %d (%s %q", o.line, o.Op.Op, o.Key)
	if o.Op.Op != Delete {
		text += fmt.Sprintf(" = %.40s", cmp.Or(o.value, "null"))
	}
	if o.Version != "" {
		text += ", version " + string(o.Version)
	}
	return text + ")"
}

const (
	// MaxLine is the longest line that Read accepts, in bytes.
	MaxLine = 64 << 20
	// maxNumber is the largest time or version. As nanoseconds since 1970, it is in the year 2116.
	maxNumber = 1<<62 - 1
)

// Read reads and validates a history. It skips blank lines, and its errors name the line.
func Read(from io.Reader) (*History, error) {
	h := &History{}
	lines, number := bufio.NewScanner(from), 1
	lines.Buffer(nil, MaxLine+len("\n"))
	for ; lines.Scan(); number++ {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		o, err := parse(lines.Bytes())
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if o.line = number; o.Outcome == Fail || o.Outcome == Unknown && !o.isWrite() {
			continue
		}
		if h.ops = append(h.ops, o); h.versioned == nil && o.Version != "" {
			h.versioned = o
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, fmt.Errorf("line %d is longer than %d MiB; record hashes instead of large values", number, MaxLine>>20)
	case err != nil:
		return nil, fmt.Errorf("line %d: %w", number, err)
	}
	if h.versioned != nil {
		if err := cmp.Or(h.validateVersions(), h.validateSessions()); err != nil {
			return nil, err
		}
	}
	return h, nil
}

func parse(line []byte) (*operation, error) {
	// These fields hide those of Op, so that a missing field differs from a zero.
	var in struct {
		Op
		Key   *Text  `json:"key"`
		Start *int64 `json:"start"`
		End   *int64 `json:"end"`
	}
	if err := json.Unmarshal(line, &in); err != nil {
		return nil, explain(err)
	}
	o := &operation{Op: in.Op}
	o.Outcome = cmp.Or(o.Outcome, OK)
	switch {
	case o.Op.Op != Get && o.Op.Op != Put && o.Op.Op != Delete:
		return nil, fmt.Errorf(`"op" is %q, want "get", "put" or "delete"`, o.Op.Op)
	case o.Outcome != OK && o.Outcome != Fail && o.Outcome != Unknown:
		return nil, fmt.Errorf(`"outcome" is %q, want "ok", "fail" or "unknown"`, o.Outcome)
	case in.Outcome == "" && o.Error != "":
		return nil, errors.New(`an operation with an "error" needs an "outcome": "fail" if it certainly had no effect, and otherwise "unknown"`)
	case in.Key == nil:
		return nil, errors.New(`"key" is missing`)
	case in.Start == nil:
		return nil, errors.New(`"start" is missing`)
	case in.End == nil && o.Outcome == OK:
		return nil, errors.New(`"end" is missing; if the operation never returned, set "outcome" to "unknown"`)
	}
	o.Key, o.Start, o.End = string(*in.Key), *in.Start, *in.Start
	if o.Outcome == OK {
		o.End = *in.End
	}
	if o.Start < 0 || o.End < o.Start || o.End > maxNumber {
		return nil, fmt.Errorf(`"start" is %d and "end" is %d, want 0 <= start <= end < 2^62`, o.Start, o.End)
	}
	if err := cmp.Or(o.parseValue(), o.parseVersion()); err != nil {
		return nil, err
	}
	// Package json decodes invalid UTF-8 and unpaired surrogates as U+FFFD, which makes different texts equal.
	if strings.Contains(o.Key+o.value, "\ufffd") && !hasReplacementCharacter(line) {
		return nil, errors.New(`the "key" or the "value" is not valid Unicode; record binary data in hex or base64`)
	}
	return o, nil
}

// hasReplacementCharacter reports whether the JSON in line spells out U+FFFD.
func hasReplacementCharacter(line []byte) bool {
	return bytes.Contains(line, []byte("\ufffd")) || bytes.Contains(line, []byte(`\ufffd`)) || bytes.Contains(line, []byte(`\uFFFD`))
}

// explain rewrites an error of package json in the terms of the format.
func explain(err error) error {
	wrong, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return fmt.Errorf("not a history file, which has one JSON object on each line: %w", err)
	case wrong.Field == "":
		return fmt.Errorf("not a history file, which has one JSON object on each line: found a JSON %s", wrong.Value)
	case wrong.Field == "start" || wrong.Field == "end":
		return fmt.Errorf("%q is a %s, want a whole number of nanoseconds", wrong.Field, wrong.Value)
	}
	return fmt.Errorf("%q is a JSON %s, want a %v", strings.TrimPrefix(wrong.Field, "Op."), wrong.Value, wrong.Type.Kind())
}

// parseValue sets o.value, in which neither spacing, escapes nor the order of fields matter.
func (o *operation) parseValue() error {
	raw := o.Value
	o.Value, o.Expires = nil, o.Expires && o.Op.Op == Put
	switch {
	case o.Op.Op == Delete, o.Outcome == Fail, o.Op.Op == Get && (o.Outcome == Unknown || string(raw) == "null"):
		return nil
	case raw == nil && o.Op.Op == Get:
		return errors.New(`"value" is missing; use null for a get that found nothing`)
	case raw == nil || string(raw) == "null":
		return errors.New(`a put needs a "value" other than null`)
	}
	var value any
	in := json.NewDecoder(bytes.NewReader(raw))
	in.UseNumber()
	if err := in.Decode(&value); err != nil {
		return err
	}
	canonical, err := json.Marshal(value)
	o.value = string(canonical)
	return err
}

func (o *operation) parseVersion() error {
	if o.Version == "" {
		return nil
	}
	if n, err := strconv.ParseInt(string(o.Version), 10, 64); err == nil && n >= 0 && n <= maxNumber {
		o.version.Timestamp = clock.Timestamp{Wall: n + 1} // the zero Version means that there is none
		return nil
	}
	var err error
	if o.version, err = store.ParseVersion(string(o.Version)); err != nil {
		return fmt.Errorf(`"version" is %q, want an integer from 0 to 2^62-1 or a Hearsay-Version; omit versions that have no order`, o.Version)
	}
	return nil
}
