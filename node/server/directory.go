package server

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/node/io/atomicfile"
	"hearsay/node/io/bounded"
	"hearsay/node/server/version"
	"hearsay/store"
	"hearsay/store/pebblestore"
)

// A directory is a locked data directory. The node's ID is stored next to the store, so that the
// two are always copied or lost together.
type directory struct {
	path  string
	id    store.NodeID
	isNew bool // there is no store yet
	// hadStore is true if a node with this ID has opened its store, which must therefore exist.
	hadStore bool
	lock     io.Closer
}

const (
	lockFile    = "LOCK"
	idFile      = "node-id"
	clusterFile = "cluster-id"
	formatFile  = "format"
	storePath   = "store"
	idBytes     = 16
)

// dataFormat is the format version of the data directory. Increment it whenever the previous
// release would misread a directory of this one. This release must then convert every format
// from 5 on, which is that of release 0.1.0; see CONTRIBUTING.md.
const dataFormat = 5

// openDirectory opens and locks the directory at path, creating it if necessary. It generates a
// node ID only if the directory has no store yet.
func openDirectory(path string) (*directory, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	lock, err := vfs.Default.Lock(filepath.Join(path, lockFile))
	if _, cannotCreate := errors.AsType[*fs.PathError](err); cannotCreate {
		return nil, fmt.Errorf("data directory %s is not writable: check its permissions, its mount options and its disk: %w", path, err)
	}
	if err != nil {
		return nil, fmt.Errorf("data directory %s is in use: stop the node that runs on it, or choose another directory: %w", path, err)
	}
	d := &directory{path: path, lock: lock}
	if err := d.loadID(); err != nil {
		return nil, errors.Join(fmt.Errorf("data directory %s: %w", path, err), lock.Close())
	}
	return d, nil
}

func (d *directory) store() string { return filepath.Join(d.path, storePath) }

func (d *directory) close() error { return d.lock.Close() }

// defaultName returns the name of a node that was given none, which is a prefix of its ID.
func (d *directory) defaultName() string { return string(d.id[:8]) }

// read returns the content of a file in the directory, without the final newline.
func (d *directory) read(name string) (line string, exists bool, err error) {
	text, err := bounded.ReadRegular(filepath.Join(d.path, name), bounded.MaxConfig)
	if errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}
	return strings.TrimSuffix(string(text), "\n"), true, err
}

// readEssential is like read, for a file without which the node cannot start.
func (d *directory) readEssential(name string) (line string, exists bool, err error) {
	line, exists, err = d.read(name)
	if pebblestore.IsDamage(err) {
		err = fmt.Errorf("%w. %s", err, replaceAdvice(d.path))
	}
	return line, exists, err
}

func (d *directory) write(name, line string) error {
	return atomicfile.Write(filepath.Join(d.path, name), func(f *os.File) error {
		_, err := f.WriteString(line + "\n")
		return err
	})
}

// writeChecked is like write, but adds a second line with a checksum.
func (d *directory) writeChecked(name, line string) error { return d.write(name, withChecksum(line)) }

// readChecked returns the line that writeChecked wrote.
func (d *directory) readChecked(name string) (line string, exists bool, err error) {
	text, exists, err := d.readEssential(name)
	line, _, _ = strings.Cut(text, "\n")
	if err == nil && exists && text != withChecksum(line) {
		err = d.damaged(name)
	}
	return line, exists, err
}

func withChecksum(line string) string {
	return fmt.Sprintf("%s\ncrc32 %08x", line, crc32.ChecksumIEEE([]byte(line)))
}

func (d *directory) damaged(name string) error {
	return fmt.Errorf("the file %s is damaged or missing. %s", name, replaceAdvice(d.path))
}

// loadID sets d.isNew, d.id and d.hadStore. It creates the ID if the directory has neither an ID
// nor a store.
func (d *directory) loadID() error {
	_, err := os.Stat(d.store())
	d.isNew = errors.Is(err, fs.ErrNotExist)
	if err != nil && !d.isNew {
		return fmt.Errorf("find store: %w", err)
	}
	if err := d.checkFormat(); err != nil {
		return err
	}
	id, exists, err := d.readChecked(idFile)
	switch {
	case err != nil:
		return fmt.Errorf("read node id: %w", err)
	case !exists && d.isNew:
		return d.createID()
	case !exists, len(id) != hex.EncodedLen(idBytes):
		return d.damaged(idFile)
	}
	d.id = store.NodeID(id)
	_, d.hadStore, err = d.readChecked(clusterFile)
	return err
}

func (d *directory) createID() error {
	// The file may be left from a node that was archived.
	if err := os.Remove(filepath.Join(d.path, clusterFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	raw := make([]byte, idBytes)
	rand.Read(raw) // never fails
	d.id = store.NodeID(hex.EncodeToString(raw))
	if err := d.writeChecked(idFile, string(d.id)); err != nil {
		return fmt.Errorf("write node id: %w", err)
	}
	return nil
}

// checkFormat records the format version in a new directory. It rejects any other directory with a
// different version, before the store is opened.
func (d *directory) checkFormat() error {
	if d.isNew {
		return d.write(formatFile, strconv.Itoa(dataFormat))
	}
	text, _, err := d.readEssential(formatFile)
	if err != nil {
		return fmt.Errorf("read format: %w", err)
	}
	startEmpty := "You can instead start this node empty, without the writes that only this directory has. " + replaceAdvice(d.path)
	switch found, err := strconv.Atoi(text); {
	case err != nil:
		return d.damaged(formatFile)
	case found > dataFormat:
		return fmt.Errorf("a later release wrote it in format %d, and hearsay %s reads only format %d: run that release again. %s",
			found, version.Number(), dataFormat, startEmpty)
	case found < dataFormat:
		return fmt.Errorf("format %d is too old for hearsay %s, which reads format %d: upgrade one release at a time, "+
			"or restore a backup from the old release to a new cluster. %s", found, version.Number(), dataFormat, startEmpty)
	}
	return nil
}

// checkCluster records the name of the cluster. It rejects a change of name once the node is a
// member, because that would mix the data of two clusters.
func (d *directory) checkCluster(name string, member bool) error {
	found, exists, err := d.readChecked(clusterFile)
	switch {
	case err != nil:
		return fmt.Errorf("data directory %s: read cluster id: %w", d.path, err)
	case exists && found == name:
		return nil
	case exists && member:
		return fmt.Errorf("data directory %s belongs to cluster %q, not %q: correct the cluster (--cluster), or choose another directory",
			d.path, found, name)
	}
	if err := d.writeChecked(clusterFile, name); err != nil {
		return fmt.Errorf("data directory %s: write cluster id: %w", d.path, err)
	}
	return nil
}
