package record

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// checkFolder verifies that dir can be used for recordings. It must contain
// nothing else where rotate would delete it, and it must be on the same file
// system as the given file.
func checkFolder(dir, file string) error {
	for _, name := range []string{Latest, Previous, Crashed, CrashedAgain} {
		if err := checkRecording(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("%w; move it away, or record in another directory", err)
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	probe, err := os.MkdirTemp(dir, "probe-")
	if err != nil {
		return err
	}
	if err = os.Link(file, filepath.Join(probe, "link")); err != nil {
		err = fmt.Errorf("%s must be on the same file system as the data directory: %w", dir, err)
	}
	return errors.Join(err, os.RemoveAll(probe))
}

// checkDestination returns an error if path is inside a directory that a
// recorder manages. A copy there would be removed, or would prevent the node
// from starting.
func checkDestination(path string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	parent, err := filepath.EvalSymlinks(filepath.Dir(path))
	if err != nil {
		return err
	}
	for at := filepath.Join(parent, filepath.Base(path)); at != filepath.Dir(at); at = filepath.Dir(at) {
		if !slices.Contains([]string{Latest, Previous, Crashed, CrashedAgain}, filepath.Base(at)) {
			continue
		}
		if _, err := findSegments(filepath.Join(filepath.Dir(at), Latest)); err == nil {
			return fmt.Errorf("%s belongs to the node's recorder; save the copy outside of %s", at, filepath.Dir(at))
		}
	}
	return nil
}

// checkRecording returns an error if dir contains anything that a recorder did
// not write.
func checkRecording(dir string) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		inSegment := path != dir && filepath.Dir(path) != dir
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case inSegment && e.IsDir() && e.Name() == storeName:
			return fs.SkipDir
		case inSegment && !e.IsDir() && e.Name() == stepsName, !inSegment && e.IsDir() && (path == dir || isSegment(e.Name())),
			path == filepath.Join(dir, runningName):
			return nil
		}
		return fmt.Errorf("%s is not part of a recording", path)
	})
}

func isSegment(name string) bool { return len(name) >= 6 && strings.Trim(name, "0123456789") == "" }

// rotate moves the previous run's recording aside and creates an empty Latest.
// If the previous run crashed, it returns the directory to which that recording
// was moved.
func rotate(dir string) (crash string, err error) {
	latest, to := filepath.Join(dir, Latest), filepath.Join(dir, Previous)
	if exists(filepath.Join(latest, runningName)) {
		to = filepath.Join(dir, Crashed)
		// In a crash loop, keep the first crash, because its recording has the
		// cause.
		if short := exists(segmentDir(latest, 1)) && !exists(segmentDir(latest, 2)); short && exists(to) {
			to = filepath.Join(dir, CrashedAgain)
		}
		crash = to
	}
	if exists(latest) {
		if err := os.RemoveAll(to); err != nil {
			return "", err
		}
		if err := os.Rename(latest, to); err != nil {
			return "", err
		}
	}
	return crash, os.Mkdir(latest, 0o700)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
