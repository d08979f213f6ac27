// Package reload keeps a value that is parsed from files up to date while the files change.
//
// It polls the contents of the files, which works with every way of replacing them, including the
// symlink swap of a Kubernetes Secret. New contents take effect once two polls in a row have read
// them, so a file that is being written is not mistaken for a shorter one. If the files cannot be
// read or parsed, the previous value stays in force.
package reload

import (
	"bytes"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/node/io/bounded"
)

// Interval is the time between two polls. A change takes effect within two intervals.
const Interval = 500 * time.Millisecond

// A Value is the result of parsing one or more files that belong together.
type Value[T any] struct {
	paths   []string
	parse   func(contents [][]byte) (T, error)
	current atomic.Pointer[T]
	failing atomic.Bool

	// Only Watch uses these.
	loaded, polled [][]byte // the contents that current was parsed from, and those of the last poll
	reported       string   // the last error that was reported
}

// Open reads the files and parses them. The function parse gets their contents in the order of
// paths, and must not modify them.
func Open[T any](parse func(contents [][]byte) (T, error), paths ...string) (*Value[T], error) {
	v := &Value[T]{paths: paths, parse: parse}
	contents, err := readAll(paths)
	if err != nil {
		return nil, err
	}
	if err := v.load(contents); err != nil {
		return nil, err
	}
	return v, nil
}

// Get returns the value that is in force. It is safe for concurrent use and does not allocate.
func (v *Value[T]) Get() T { return *v.current.Load() }

// Failing reports whether the files are unusable at present, so that Get returns an older value.
func (v *Value[T]) Failing() bool { return v.failing.Load() }

// Watch polls the files until ctx is done. It calls report with nil when a new value has taken
// effect or the files are usable again, and with an error when they have become unusable. It does
// not repeat an error. Only one Watch may run for a Value.
func (v *Value[T]) Watch(ctx context.Context, report func(error)) {
	ticker := time.NewTicker(Interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			v.poll(report)
		}
	}
}

func (v *Value[T]) poll(report func(error)) {
	contents, err := readAll(v.paths)
	settled := equal(contents, v.polled)
	v.polled = contents
	if !settled || (equal(contents, v.loaded) && !v.Failing()) {
		return
	}
	if err == nil {
		// Rejected contents are parsed again at every poll, because a certificate can become valid.
		err = v.load(contents)
	}
	v.failing.Store(err != nil)
	switch {
	case err == nil:
		v.reported = ""
		report(nil)
	case err.Error() != v.reported:
		v.reported = err.Error()
		report(err)
	}
}

func (v *Value[T]) load(contents [][]byte) error {
	value, err := v.parse(contents)
	if err != nil {
		return err
	}
	v.current.Store(&value)
	v.loaded = contents
	return nil
}

func equal(a, b [][]byte) bool { return slices.EqualFunc(a, b, bytes.Equal) }

func readAll(paths []string) ([][]byte, error) {
	contents := make([][]byte, len(paths))
	for i, path := range paths {
		var err error
		if contents[i], err = bounded.ReadText(path, bounded.MaxConfig); err != nil {
			return nil, err
		}
	}
	return contents, nil
}
