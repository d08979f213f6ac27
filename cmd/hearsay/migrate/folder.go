package migrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// A Folder is the path of a new folder. It gets a file for 'wrangler kv bulk put' for each
// namespace. Its name ends with .partial until the copy is complete.
type Folder string

const (
	partial  = ".partial"
	arrayEnd = "\n]\n"
)

func (f Folder) partial() string { return filepath.Clean(string(f)) + partial }

func (f Folder) begin(resume bool) error {
	if _, err := os.Lstat(string(f)); err == nil {
		return fmt.Errorf("%s exists; name a new folder", f)
	}
	if resume {
		return nil
	}
	err := os.Mkdir(f.partial(), 0o700)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s is an incomplete export; resume it or remove it", f.partial())
	}
	return err
}

func (f Folder) end() error { return os.Rename(f.partial(), filepath.Clean(string(f))) }

func (f Folder) open(_ context.Context, title string, resume bool) (writer, error) {
	path := filepath.Join(f.partial(), escape(title)+".json")
	_, err := os.Stat(path)
	switch {
	case resume && err != nil:
		err = fmt.Errorf("%w: %w", ErrNoResume, err)
	case !resume && err == nil: // also where two titles differ only in case, and file names do not
		err = fmt.Errorf("%w: %s exists", ErrNoResume, path)
	case !resume:
		err = os.WriteFile(path, []byte("["+arrayEnd), 0o600)
	}
	return func(batch []pair) (int, error) { return len(batch), appendPairs(path, batch) }, err
}

// appendPairs leaves a valid array in the file, also if the disk is full.
func appendPairs(path string, batch []pair) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	at, seekErr := f.Seek(-int64(len(arrayEnd)), io.SeekEnd)
	if end, err := io.ReadAll(f); seekErr != nil || err != nil || string(end) != arrayEnd {
		return fmt.Errorf("%w: %s ends within a batch", ErrNoResume, path)
	}
	var text []byte
	for _, p := range batch {
		line, err := marshal(p)
		if err != nil {
			return err
		}
		text = append(append(text, ",\n"...), line...)
	}
	if empty := at == 1; empty {
		text = text[1:]
	}
	if _, err := f.WriteAt(append(text, arrayEnd...), at); err != nil {
		_, undoErr := f.WriteAt([]byte(arrayEnd), at)
		return errors.Join(err, undoErr, f.Truncate(at+int64(len(arrayEnd))))
	}
	return f.Sync()
}
