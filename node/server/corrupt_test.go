package server

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/node"
	"hearsay/store"
)

// A filledDirectory is the data directory of a cluster of one, and the values that its node has
// acknowledged. It has tables, a log that is not flushed, and a large value.
type filledDirectory struct {
	cfg    Config
	id     store.NodeID
	values map[string][]byte
}

func newFilledDirectory(t *testing.T) filledDirectory {
	t.Helper()
	d := filledDirectory{cfg: loneConfig(t), values: map[string][]byte{}}
	d.cfg.SetCacheSize(1)  // so that every read goes to the disk
	for start := range 2 { // the second start moves the log of the first into a table
		s := openReady(t, d.cfg)
		sizes := slices.Repeat([]int{2 << 10}, 20)
		if start == 0 {
			sizes[0] = store.MaxInline + 1
		}
		for i, size := range sizes {
			w := node.Write{Key: store.Key{Namespace: "ns", Name: fmt.Sprint(start, "-", i)}, Value: make([]byte, size)}
			rand.Read(w.Value)
			if _, err := s.Write(t.Context(), []node.Write{w}); err != nil {
				t.Fatal(err)
			}
			d.values[w.Key.Name] = w.Value
		}
		d.id = s.Identity().Node
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return d
}

// clone returns a copy of d.
func (d filledDirectory) clone(t *testing.T) filledDirectory {
	t.Helper()
	original := os.DirFS(d.cfg.Dir)
	d.cfg.Dir = t.TempDir()
	if err := os.CopyFS(d.cfg.Dir, original); err != nil {
		t.Fatal(err)
	}
	return d
}

// files returns the contents of the files in d by their relative paths. It omits the locks, which a
// node creates before anything else.
func (d filledDirectory) files(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	root := os.DirFS(d.cfg.Dir)
	err := fs.WalkDir(root, ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || e.Name() == lockFile {
			return err
		}
		content, err := fs.ReadFile(root, path)
		files[path] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// read returns an error unless s has all the acknowledged values.
func (d filledDirectory) read(s *Server) error {
	v := s.View()
	defer v.Close()
	for key, want := range d.values {
		e, err := v.Get("ns", key)
		if err != nil {
			return fmt.Errorf("get %s: %w", key, err)
		}
		got := slices.Clone(e.Value)
		if e.Manifest != nil {
			err = store.ReadLarge(v.Staging, e.Manifest, func(piece []byte) error {
				got = append(got, piece...)
				return nil
			})
		}
		if err != nil || !bytes.Equal(got, want) {
			return errors.Join(fmt.Errorf("%s has a wrong value", key), err)
		}
	}
	return nil
}

func (d filledDirectory) wantAdvice(t *testing.T, err error) {
	t.Helper()
	got := fmt.Sprint(err)
	endsWithAdvice := strings.Count(got, "move "+d.cfg.Dir+" away") == 1 && strings.HasSuffix(got, "restore a backup")
	if !endsWithAdvice {
		t.Errorf("the node reports %q, want it to end with the advice to replace the node", got)
	}
	if strings.Contains(got, "carrier") {
		t.Errorf("the node reports %q, which shows how Pebble wraps its errors", got)
	}
}

// A damage changes the file at a path.
type damage func(path string) error

// damages returns the ways to damage a file with the given content, by name.
func damages(content string) map[string]damage {
	all := map[string]damage{"removed": os.Remove}
	used := len(strings.TrimRight(content, "\x00")) // a log is padded with zeros
	if used == 0 {
		return all
	}
	const places = 5
	for i := range places + 1 {
		at := (used - 1) * i / places
		all[fmt.Sprint("truncated at ", at)] = func(path string) error { return os.Truncate(path, int64(at)) }
		all[fmt.Sprint("flipped at ", at)] = func(path string) error {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			if err != nil {
				return err
			}
			_, err = f.WriteAt([]byte{content[at] ^ 1}, int64(at))
			return errors.Join(err, f.Close())
		}
	}
	return all
}

// Whatever happens to one file of a data directory, the node either has everything that it
// acknowledged, or refuses to start, says what to do, and leaves all files as they are.
func TestEveryFileDamagedBeforeTheStart(t *testing.T) {
	original := newFilledDirectory(t)
	try := func(path, name string, damage damage) {
		t.Run(path+" "+name, func(t *testing.T) {
			d := original.clone(t)
			if err := damage(filepath.Join(d.cfg.Dir, path)); err != nil {
				t.Fatal(err)
			}
			before := d.files(t)
			s, err := Open(d.cfg)
			if err != nil {
				d.wantAdvice(t, err)
				if after := d.files(t); !maps.Equal(after, before) {
					t.Errorf("the node changed its files; it had %v and has %v",
						slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
				}
				return
			}
			defer s.Close()
			if got := s.Identity().Node; got != d.id {
				t.Errorf("node %s started as %s", d.id, got)
			}
			if err := d.read(s); err != nil {
				t.Error(err)
			}
		})
	}
	for path, content := range original.files(t) {
		for name, damage := range damages(content) {
			try(path, name, damage)
		}
	}
	try(storePath, "removed", os.RemoveAll)
	try(storePath, "emptied", func(path string) error { return errors.Join(os.RemoveAll(path), os.Mkdir(path, 0o700)) })
	try(filepath.Join(storePath, "staging"), "removed", os.RemoveAll)

	for _, name := range []string{idFile, clusterFile, formatFile} {
		try(name, "unreadable", func(path string) error { return errors.Join(os.Remove(path), os.Mkdir(path, 0o700)) })
	}
	try(idFile, "replaced by "+clusterFile, func(path string) error {
		return os.WriteFile(path, []byte(original.files(t)[clusterFile]), 0o600)
	})
	other := newFilledDirectory(t)
	try(idFile, "of another node", func(path string) error { return os.WriteFile(path, []byte(other.files(t)[idFile]), 0o600) })
	try(storePath, "of another node", func(path string) error {
		return errors.Join(os.RemoveAll(path), os.CopyFS(path, os.DirFS(filepath.Join(other.cfg.Dir, storePath))))
	})
}

// A file system that has turned read-only after an error must not be taken for a second node.
func TestUnwritableDirectoryIsNotInUse(t *testing.T) {
	path := t.TempDir()
	if err := os.Mkdir(filepath.Join(path, lockFile), 0o700); err != nil { // even root cannot open this for writing
		t.Fatal(err)
	}
	if _, err := openDirectory(path); !strings.Contains(fmt.Sprint(err), "is not writable") {
		t.Errorf("openDirectory = %v, want it to say that the directory is not writable", err)
	}
}

// A node whose reads fail must not go on looking healthy.
func TestDamageStopsARunningNode(t *testing.T) {
	original := newFilledDirectory(t)
	overwrite := func(path string) error {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = f.Write(make([]byte, 1<<20))
		return errors.Join(err, f.Close())
	}
	truncate := func(path string) error { return os.Truncate(path, 100) }
	tests := []struct {
		name, files string
		damage      damage
	}{
		{"tables overwritten", "*.sst", overwrite},
		{"tables truncated", "*.sst", truncate},
		{"large value overwritten", "staging/*", overwrite},
		{"large value truncated", "staging/*", truncate},
		{"large value removed", "staging/*", os.Remove},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := original.clone(t)
			s, err := Open(d.cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			await(t, "the node to stop", func() bool {
				paths, _ := filepath.Glob(filepath.Join(d.cfg.Dir, storePath, tt.files)) // again, because of compactions
				for _, path := range paths {
					if err := tt.damage(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
						t.Fatal(err)
					}
				}
				return d.read(s) != nil && s.Alive() != nil
			})
			d.wantAdvice(t, s.Err())
		})
	}
}

func TestStoreIsARegularFile(t *testing.T) {
	d := newFilledDirectory(t)
	path := filepath.Join(d.cfg.Dir, storePath)
	if err := errors.Join(os.RemoveAll(path), os.WriteFile(path, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err := Open(d.cfg)
	d.wantAdvice(t, err)
}
