package worker

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"hearsay/cmd/internal/migrate"
)

// A project is the directory below which a gateway may read wrangler's local state. Its path is
// absolute and has no symbolic links.
type project string

// findProject returns the Git repository around the current directory, because the Workers of one
// repository often share their state. Outside a repository it returns the current directory. A home
// directory does not count as a repository.
func findProject() (project, error) {
	current, err := realPath(".")
	if err != nil {
		return "", fmt.Errorf("find the directory of the project: %w", err)
	}
	home, _ := os.UserHomeDir() // without one, the search ends at the root
	home, _ = filepath.EvalSymlinks(home)
	for dir := current; dir != home && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if exists(filepath.Join(dir, ".git")) {
			return project(dir), nil
		}
	}
	return project(current), nil
}

// PathInProject returns the current directory relative to the root of its Git repository, or "."
// outside one.
func PathInProject() (string, error) {
	root, err := findProject()
	if err != nil {
		return "", err
	}
	current, err := realPath(".")
	if err != nil {
		return "", err
	}
	return filepath.Rel(string(root), current)
}

// readState returns the keys in Miniflare's KV directory dir. A directory without values is
// empty wherever it is, because test runners use temporary ones.
func (p project) readState(ctx context.Context, dir string) (empty migrate.State, err error) {
	if dir == "" {
		return empty, nil
	}
	dir = filepath.Clean(dir) // ".." after a link must mean the same to the check and to the reader
	values, err := fs.Glob(os.DirFS(dir), "*/blobs/*")
	if err != nil || len(values) == 0 {
		return empty, err
	}
	databases, err := fs.Glob(os.DirFS(dir), "*/*.sqlite*")
	if err != nil {
		return empty, err
	}
	// ReadMiniflare itself keeps the files of the values inside dir.
	for _, name := range append([]string{"."}, databases...) {
		if err := p.checkInside(filepath.Join(dir, name)); err != nil {
			return empty, err
		}
	}
	return migrate.ReadMiniflare(ctx, dir)
}

// checkInside returns an error unless path is inside the project, after its links have been
// resolved.
func (p project) checkInside(path string) error {
	target, err := realPath(path)
	if err != nil {
		return err
	}
	relative, err := filepath.Rel(string(p), target)
	if err != nil || !filepath.IsLocal(relative) {
		return fmt.Errorf("%q is outside the project %q; copy the state into the project, or run hearsay in a directory above both",
			target, p)
	}
	return nil
}

// realPath returns the absolute path of an existing file, without symbolic links.
func realPath(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(path)
}
