package scenario

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// This file opens the files that a scenario names: request logs and tables of latencies.

// Logs identifies the files that a scenario reads. Plans and shards carry it instead of their rows.
type Logs struct {
	// Dir is the directory of the scenario. People share scenarios, so each file must be a regular
	// one below it.
	Dir string `yaml:"dir"`
	// SHA256 has the checksum of each file, by its path below Dir. If it is not nil, all other
	// files are refused.
	SHA256 map[string]string `yaml:"sha256"`

	parsed map[string]parsedFile // by path; all variants and seeds share them
}

// IsZero reports whether l stands for no files.
func (l Logs) IsZero() bool { return l.Dir == "" }

type parsedFile struct {
	sha256  string
	content any
}

// readFile returns the content of the file that n names. It returns nil if n is missing, or after
// an error. The errors of parse must begin with the number of a line.
func (r *reader) readFile[T any](n text, maxBytes int64, parse func(io.Reader) (*T, error)) *T {
	switch {
	case n == nil || r.err != nil:
		return nil
	case r.logs.IsZero():
		r.reject(n, "names a file, which only a scenario file can do")
		return nil
	case strings.Contains(r.substitute(n, source(n)), "swarm("): // Parse must get to see every file
		r.reject(n, "cannot be drawn by the seed: list the files under vary")
		return nil
	}
	path := r.text(n)
	if content, ok := r.logs.parsed[path].content.(*T); ok {
		return content
	}
	f, sum, err := r.logs.openPinned(path, maxBytes)
	if err != nil {
		r.fail(n, "%v", err)
		return nil
	}
	defer f.Close()
	content, err := parse(io.NewSectionReader(f, 0, maxBytes))
	if err != nil {
		r.fail(n, "%s:%v", path, err)
		return nil
	}
	r.logs.parsed[path] = parsedFile{sha256: sum, content: content}
	return content
}

// openPinned opens a file and returns its checksum, which must be the one in l if l has any. That
// check comes before the file is parsed, so that the errors of somebody else's plan cannot quote a
// private file.
func (l *Logs) openPinned(path string, maxBytes int64) (f *os.File, sum string, err error) {
	if f, err = l.open(path, maxBytes); err != nil {
		return nil, "", err
	}
	hash := sha256.New()
	_, err = io.Copy(hash, io.NewSectionReader(f, 0, maxBytes))
	sum = hex.EncodeToString(hash.Sum(nil))
	if err == nil && l.SHA256 != nil && l.SHA256[path] != sum {
		err = fmt.Errorf("%s has changed since the original run: restore it, or run the scenario again", f.Name())
	}
	if err != nil {
		return nil, "", errors.Join(err, f.Close())
	}
	return f, sum, nil
}

func (l *Logs) open(path string, maxBytes int64) (*os.File, error) {
	if !filepath.IsLocal(path) {
		return nil, fmt.Errorf("%q is not a path below the directory of the scenario: move the file there", path)
	}
	if info, err := os.Stat(l.Dir); err == nil && !info.IsDir() { // opening a FIFO would block
		return nil, fmt.Errorf("want the file %s in %q, which is not a directory", path, l.Dir)
	}
	root, err := os.OpenRoot(l.Dir)
	if err != nil {
		return nil, fmt.Errorf("find the directory of %s: %w", path, err)
	}
	defer root.Close()
	info, err := root.Stat(path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("want the file %s in the directory %q: %w", path, l.Dir, errors.Unwrap(err))
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file", path)
	case info.Size() > maxBytes:
		return nil, fmt.Errorf("%s is larger than %d MiB: use a part of it", path, maxBytes>>20)
	}
	return root.Open(path)
}

// pinned returns l with the checksums of the files that it has read, or the zero value if there are
// none.
func (l *Logs) pinned() Logs {
	if len(l.parsed) == 0 {
		return Logs{}
	}
	sums := map[string]string{}
	for path, file := range l.parsed {
		sums[path] = file.sha256
	}
	return Logs{Dir: l.Dir, SHA256: sums, parsed: l.parsed}
}
