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
	mode := fs.FileMode(0o666)
	if old, err := os.Lstat(path); err == nil {
		mode &= old.Mode().Perm()
	}
	return write(path, mode, fill)
}

// Bytes returns a function for Write or WritePublic that fills the file with content.
func Bytes(content []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(content)
		return err
	}
}

func write(path string, mode fs.FileMode, fill func(*os.File) error) error {
	part := fmt.Sprintf("%s.part-%d", path, rand.Uint64())
	f, err := os.OpenFile(part, os.O_RDWR|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	err = fill(f)
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return Sync(filepath.Dir(path))
}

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
