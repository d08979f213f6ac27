package migrate

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/security/bounded"
)

// indexDir is the directory in which Miniflare stores the keys of each namespace, as HASH.sqlite.
// The values are next to it, in NAMESPACE_ID/blobs/BLOB_ID.
const indexDir = "miniflare-KVNamespaceObject"

// maxState limits the values that ReadMiniflare holds in memory, in bytes.
const maxState = 1 << 30

// findMiniflare returns the directory at or below path that contains indexDir, or "" if there is
// none.
func findMiniflare(path string) string {
	for _, below := range []string{".", "kv", "v3/kv", "state/v3/kv", ".wrangler/state/v3/kv"} {
		if _, err := os.Stat(filepath.Join(path, below, indexDir)); err == nil {
			return filepath.Join(path, below)
		}
	}
	return ""
}

// ReadMiniflare reads Miniflare's KV directory and returns its content as writes, grouped by
// namespace ID. The keys of the writes have no namespace set. A missing directory is treated as
// empty.
func ReadMiniflare(ctx context.Context, dir string) (map[string][]node.Write, error) {
	if dir == "" {
		return nil, nil
	}
	sources, err := openMiniflare(dir)
	if err != nil {
		return nil, err
	}
	return loadWrites(ctx, sources, maxState)
}

// loadWrites reads sources into memory. It fails if they have more than limit bytes.
func loadWrites(ctx context.Context, sources []Source, limit int64) (map[string][]node.Write, error) {
	namespaces := make(map[string][]node.Write)
	held := bounded.Total{Limit: limit}
	for _, s := range sources {
		err := s.read(ctx, "", func(p pair) error {
			w, err := p.write()
			namespaces[s.Title] = append(namespaces[s.Title], w)
			return cmp.Or(err, held.Add(len(w.Value)))
		})
		if err != nil {
			return nil, fmt.Errorf("namespace %q: %w", s.Title, err)
		}
	}
	return namespaces, nil
}

// openMiniflare returns the non-empty namespaces in dir, using their IDs as titles.
func openMiniflare(dir string) (sources []Source, err error) {
	indexes, err := fs.Glob(os.DirFS(dir), indexDir+"/*.sqlite")
	if err != nil {
		return nil, err
	}
	for _, index := range indexes {
		index = filepath.Join(dir, index)
		entries, err := readIndex(index)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", index, err)
		}
		if len(entries) == 0 {
			continue
		}
		// The database does not record the namespace's ID, so find the directory that has its first
		// value.
		found, err := fs.Glob(os.DirFS(dir), "*/blobs/"+entries[0].blob)
		if err != nil || len(found) == 0 {
			return nil, fmt.Errorf("%s: the value of key %q is missing", index, entries[0].Key)
		}
		id, _, _ := strings.Cut(found[0], "/")
		if slices.ContainsFunc(sources, func(s Source) bool { return s.Title == id }) {
			return nil, fmt.Errorf("two namespaces share the directory %s; read them with 'wrangler kv bulk get'", id)
		}
		sources = append(sources, blobSource(dir, id, entries))
	}
	return sources, nil
}

// blobSource returns the namespace with the given id and entries, whose values are in files below
// dir.
func blobSource(dir, id string, entries []entry) Source {
	return Source{Title: id, local: true, read: func(_ context.Context, after string, yield func(pair) error) error {
		root, err := os.OpenRoot(dir) // prevents a symbolic link from exposing files outside dir
		if err != nil {
			return err
		}
		defer root.Close()
		for _, e := range entries {
			if e.Key <= after {
				continue
			}
			value, err := readBlob(root, filepath.Join(id, "blobs", e.blob))
			if err != nil {
				return fmt.Errorf("key %q: %w; stop 'wrangler dev' if it is running", e.Key, err)
			}
			e.setValue(value)
			if err := yield(e.pair); err != nil {
				return err
			}
		}
		return nil
	}}
}

func readBlob(root *os.Root, name string) ([]byte, error) {
	if info, err := root.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: %w", name, bounded.ErrNotRegular)
	}
	f, err := root.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return bounded.ReadAll(f, kv.MaxValue)
}
