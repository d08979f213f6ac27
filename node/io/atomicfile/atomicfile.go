// Package atomicfile replaces files atomically and durably. A reader sees either the old content or
// the new one, even after a crash.
package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
)

// Write creates or replaces the file at path with what fill writes. If fill fails, the old file
// stays as it was. A link at path is replaced, not followed.
//
// The new file has the mode 0600 unless fill changes it. Until it is complete, its name is path
// followed by ".part-" and a number. That name is not hidden, because a killed process may leave a
// large file behind.
func Write(path string, fill func(*os.File) error) error { return write(path, 0o600, fill) }

// WritePublic is like Write for a file that has no secrets, such as a report. Its mode is 0666,
// less the umask and the permissions that the old file lacked.
func WritePublic(path string, fill func(*os.File) error) error {
	return write(path, publicMode(path), fill)
}

func publicMode(path string) fs.FileMode {
	mode := fs.FileMode(0o666)
	if old, err := os.Lstat(path); err == nil {
		mode &= old.Mode().Perm()
	}
	return mode
}

// Bytes returns a function for Write or WritePublic that fills the file with content.
func Bytes(content []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(content)
		return err
	}
}

func write(path string, mode fs.FileMode, fill func(*os.File) error) error {
	d, err := prepare(path, mode, fill)
	if err != nil {
		return err
	}
	if err := d.Commit(); err != nil {
		return errors.Join(err, d.Discard())
	}
	return Sync(filepath.Dir(path))
}

// A Draft is a complete file that still has its temporary name.
type Draft struct{ part, path string }

// DraftPublic is the first half of WritePublic, for a caller that replaces several files only if it
// can write them all.
func DraftPublic(path string, fill func(*os.File) error) (Draft, error) {
	return prepare(path, publicMode(path), fill)
}

func prepare(path string, mode fs.FileMode, fill func(*os.File) error) (Draft, error) {
	d := Draft{part: fmt.Sprintf("%s.part-%d", path, rand.Uint64()), path: path}
	f, err := os.OpenFile(d.part, os.O_RDWR|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return Draft{}, err
	}
	err = fill(f)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return Draft{}, errors.Join(err, d.Discard())
	}
	return d, nil
}

// Commit gives the file its final name, which is durable after a Sync of its directory.
func (d Draft) Commit() error { return os.Rename(d.part, d.path) }

// Discard removes the file, unless it was committed.
func (d Draft) Discard() error { return os.Remove(d.part) }

// KeepOwner gives f the owner and the group of the file that it will replace.
func KeepOwner(f *os.File, old fs.FileInfo) error {
	owner := old.Sys().(*syscall.Stat_t)
	if err := f.Chown(int(owner.Uid), int(owner.Gid)); err != nil {
		return fmt.Errorf("keep the owner of %s: %w", old.Name(), err)
	}
	return nil
}

// Sync makes a file, or the names in a directory, durable.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
