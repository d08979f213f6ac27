// Package bounded reads files and responses within limits on size and time. Its errors name the
// limit. README.md lists the limit of each input.
//
// A path that the user has typed may be a pipe, so read it with Open or ReadFile. A path that the
// program has found in a directory has no reason to be one, so read it with OpenRegular or
// ReadRegular.
package bounded

import (
	"errors"
	"fmt"
	"io"
	"time"
)

var (
	// ErrTooLarge is wrapped by the error for input that exceeds a limit on its size.
	ErrTooLarge = errors.New("the input exceeds the limit")
	// ErrTooSlow is wrapped by the error for input that exceeds a limit on time.
	ErrTooSlow = errors.New("the input exceeds the time limit")
)

// TooLarge returns the error for input that has more than limit bytes.
func TooLarge(limit int64) error {
	if limit%(1<<20) == 0 {
		return fmt.Errorf("%w of %d MiB", ErrTooLarge, limit>>20)
	}
	return fmt.Errorf("%w of %d bytes", ErrTooLarge, limit)
}

// TooSlow returns the error for input that has taken longer than limit.
func TooSlow(limit time.Duration) error { return fmt.Errorf("%w of %v", ErrTooSlow, limit) }

// Reader is like io.LimitReader, but fails if r has more than limit bytes, instead of truncating
// it.
func Reader(r io.Reader, limit int64) io.Reader {
	return &reader{r: r, limit: limit}
}

type reader struct {
	r           io.Reader
	read, limit int64
}

func (r *reader) Read(p []byte) (int, error) {
	if r.read > r.limit {
		return 0, TooLarge(r.limit)
	}
	allowed := r.limit - r.read + 1 // one more byte reveals whether the input goes on
	n, err := r.r.Read(p[:min(int64(len(p)), allowed)])
	r.read += int64(n)
	if r.read > r.limit {
		return n - 1, TooLarge(r.limit)
	}
	return n, err
}

// ReadAll is like io.ReadAll, but fails if r has more than limit bytes.
func ReadAll(r io.Reader, limit int64) ([]byte, error) { return io.ReadAll(Reader(r, limit)) }

// ItemOverhead is the number of bytes that a Total adds for each item, so that empty items count
// too.
const ItemOverhead = 128

// A Total limits the size of items that are collected in memory, such as the keys of a listing.
type Total struct {
	Limit int64 // in bytes
	sum   int64
}

// Add counts an item of size bytes, and returns an error once the items exceed the limit.
func (t *Total) Add(size int) error {
	t.sum += ItemOverhead + int64(size)
	if t.sum > t.Limit {
		return TooLarge(t.Limit)
	}
	return nil
}

// WithIdleTimeout returns a reader that fails if one read of r takes longer than limit. Closing r
// must interrupt that read.
func WithIdleTimeout(r io.ReadCloser, limit time.Duration) io.ReadCloser {
	return idleReader{ReadCloser: r, limit: limit}
}

type idleReader struct {
	io.ReadCloser
	limit time.Duration
}

func (r idleReader) Read(p []byte) (int, error) {
	timer := time.AfterFunc(r.limit, func() { r.Close() })
	n, err := r.ReadCloser.Read(p)
	if !timer.Stop() {
		return n, fmt.Errorf("no data arrives: %w", TooSlow(r.limit))
	}
	return n, err
}
