package migrate

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"hearsay/node/io/bounded"
)

// maxItem is the maximum size in bytes of one JSON item. It is enough for the largest value even if
// every byte is escaped.
const maxItem = 160 << 20

// A reader streams the JSON of a file.
type reader struct {
	*jsontext.Decoder
	// at is the offset of the value that was read last, to which a mistake refers.
	at int64
}

// A mistake is an error in valid JSON, at an offset of the text.
type mistake struct {
	error
	offset int64
}

func (r *reader) errorf(format string, args ...any) error {
	return mistake{fmt.Errorf(format, args...), r.at}
}

// readItems streams f, which has one array or one object. It calls item for each element of an
// array with a nil name, or for each member of an object with its name. item must read one value.
func (f *File) readItems(item func(r *reader, name *string) error) error {
	err := f.read(func(text io.Reader) error {
		in := &io.LimitedReader{R: text, N: maxItem}
		// Metadata may have half of a surrogate pair, so the texts are checked one by one. A search
		// for equal names would keep all keys in memory.
		r := &reader{Decoder: jsontext.NewDecoder(in, jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))}
		err := r.items(func(name *string) error {
			in.N = maxItem
			return item(r, name)
		})
		switch {
		case err != nil && in.N == 0:
			return mistake{fmt.Errorf("an item is longer than %d MiB", maxItem>>20), r.InputOffset()}
		case err != nil:
			return err
		}
		return r.checkEnd(in)
	})
	if m, ok := errors.AsType[mistake](err); ok {
		return f.errorAt(m.offset, m.error)
	}
	if e, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		if errors.Is(e.Err, io.ErrUnexpectedEOF) {
			return f.errorAt(e.ByteOffset, errors.New("the JSON ends too early: the file is incomplete, or lacks a closing bracket"))
		}
		return f.errorAt(e.ByteOffset, fmt.Errorf("this is not valid JSON: %w", e.Err))
	}
	return err
}

func (r *reader) items(item func(name *string) error) error {
	switch r.PeekKind() {
	case '{':
		return r.object(func(name string) error { return item(&name) })
	case '[':
		return r.within(']', func() error { return item(nil) })
	}
	v, err := r.value()
	switch {
	case errors.Is(err, io.EOF):
		return r.errorf("the file is empty, want a JSON array")
	case err != nil:
		return err
	}
	return r.errorf("want a JSON array, not %.80s", v)
}

// checkEnd checks what follows the JSON. It tolerates "Success!", which wrangler 4.86 prints after
// a bulk read.
func (r *reader) checkEnd(in io.Reader) error {
	rest, err := bounded.ReadAll(io.MultiReader(bytes.NewReader(r.UnreadBuffer()), in), bounded.MaxConfig)
	text := bytes.TrimSpace(rest)
	if len(text) == 0 || string(text) == "Success!" {
		return err
	}
	r.at = r.InputOffset() + int64(bytes.Index(rest, text))
	return r.errorf("more follows the end of the JSON: put all items into one array, as 'jq --slurp' does for objects, and 'jq --slurp add' for arrays")
}

// within reads the opening bracket that comes next, and calls next until the closing one.
func (r *reader) within(closing jsontext.Kind, next func() error) error {
	if _, err := r.ReadToken(); err != nil {
		return err
	}
	start := r.InputOffset() - 1
	for r.PeekKind() != closing {
		if err := next(); err != nil {
			return err
		}
	}
	_, err := r.ReadToken()
	r.at = start
	return err
}

// object reads the object that comes next. It calls member with each name, to read the value.
func (r *reader) object(member func(name string) error) error {
	return r.within('}', func() error {
		name, err := r.text("a name")
		if err != nil {
			return err
		}
		return member(string(name))
	})
}

// value returns the next value, which is valid until the next read.
func (r *reader) value() (jsontext.Value, error) {
	v, err := r.ReadValue()
	r.at = r.InputOffset() - int64(len(v))
	return v, err
}

// text reads a string. It refuses what UTF-8 cannot represent, because replacing that could make
// different keys equal.
func (r *reader) text(what string) ([]byte, error) {
	v, err := r.value()
	switch {
	case err != nil:
		return nil, err
	case v.Kind() != '"':
		return nil, r.errorf("%s is %.80s, want a string in quotes", what, v)
	}
	text, err := jsontext.AppendUnquote(make([]byte, 0, len(v)), v)
	switch {
	case err != nil && !utf8.Valid(v):
		return nil, r.errorf("%s is not UTF-8: save the file in that encoding", what)
	case err != nil:
		return nil, r.errorf("%s is not valid Unicode, because it has half of a surrogate pair", what)
	}
	return text, nil
}

// seconds reads a time by the rules of the REST API, which also takes a number in quotes, and drops
// a fraction. It returns 0 for null.
func (r *reader) seconds(what string) (int64, error) {
	v, err := r.value()
	if err != nil || v.Kind() == 'n' {
		return 0, err
	}
	n, err := strconv.ParseFloat(strings.Trim(string(v), `"`), 64)
	if err != nil || !(n == 0 || 1 <= n && n < math.MaxInt64) {
		return 0, r.errorf("%s is %.80s, want a positive number of seconds", what, v)
	}
	return int64(n), nil
}

// flag reads true or false. It returns false for null.
func (r *reader) flag(what string) (bool, error) {
	v, err := r.value()
	if err == nil && !strings.ContainsRune("tfn", rune(v.Kind())) {
		err = r.errorf("%s is %.80s, want true or false", what, v)
	}
	return v.Kind() == 't', err
}

func (r *reader) metadata() (m metadata, err error) {
	v, err := r.value()
	if err == nil && m.UnmarshalJSON(v) != nil {
		err = r.errorf("the metadata is not UTF-8: save the file in that encoding")
	}
	return m, err
}
