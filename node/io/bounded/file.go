package bounded

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

const (
	// MaxConfig limits a file with settings, tokens, keys or certificates, in bytes.
	MaxConfig = 4 << 20
	// MaxSilence is how long a named pipe or a device may deliver nothing.
	MaxSilence = 10 * time.Second
)

// ErrNotRegular is wrapped by the error for a pipe or a device in the place of a regular file.
var ErrNotRegular = errors.New("not a regular file")

// Open opens a file for reading. A named pipe or a device fails once it has been silent for
// MaxSilence. That limit does not apply to what the shell passes, such as <(command), because the
// user has chosen the command, and it may work for hours before it prints.
func Open(path string) (io.ReadCloser, error) {
	info, err := os.Stat(path)
	if err != nil || info.Mode().IsRegular() || isInherited(path) {
		return os.Open(path)
	}
	r, w := io.Pipe()
	go func() { // even opening a named pipe blocks, until it has a writer
		f, err := os.Open(path)
		if err == nil {
			defer f.Close()
			_, err = io.Copy(w, struct{ io.Reader }{f}) // File.WriteTo would add its own name to errors
		}
		w.CloseWithError(err)
	}()
	return WithIdleTimeout(r, MaxSilence), nil
}

func isInherited(path string) bool {
	dir := filepath.Dir(path)
	return path == "/dev/stdin" || dir == "/dev/fd" || dir == "/proc/self/fd"
}

// OpenRegular is like os.Open, but refuses a pipe, a device or a link to one.
func OpenRegular(path string) (*os.File, error) {
	if err := checkRegular(path); err != nil {
		return nil, err
	}
	return os.Open(path)
}

func checkRegular(path string) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && !info.IsDir() { // reading a directory fails anyway
		return &fs.PathError{Op: "open", Path: path, Err: ErrNotRegular}
	}
	return nil
}

// ReadFile reads a file of at most limit bytes, which it opens with Open. A device, such as
// /dev/zero, is also limited to MaxConfig.
func ReadFile(path string, limit int64) ([]byte, error) {
	switch info, err := os.Stat(path); {
	case err != nil: // Open reports it
	case info.Mode()&fs.ModeDevice != 0:
		limit = min(limit, MaxConfig)
	case info.Size() > limit:
		return nil, &fs.PathError{Op: "read", Path: path, Err: TooLarge(limit)}
	}
	f, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := ReadAll(f, limit)
	if errors.Is(err, ErrTooLarge) || errors.Is(err, ErrTooSlow) {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return data, err
}

// ReadRegular is like ReadFile, but refuses what OpenRegular refuses.
func ReadRegular(path string, limit int64) ([]byte, error) {
	if err := checkRegular(path); err != nil {
		return nil, err
	}
	return ReadFile(path, limit)
}
