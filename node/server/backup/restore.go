package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/store"
)

const (
	batchBytes  = 512 << 10
	batchWrites = 512
	// maxRemapped bounds the namespaces merged into others.
	maxRemapped = 1 << 12
)

// A Target is a node of the cluster to restore to.
type Target interface {
	View() *kv.View
	Write(ctx context.Context, ws []node.Write) ([]node.Reply, error)
	Identity() api.Identity
}

// Options of a restore. By default it keeps later entries of the cluster.
type Options struct {
	// Overwrite replaces later entries and deletions.
	Overwrite bool
	// DryRun only counts.
	DryRun bool
	// OnReplace is called for each key whose value is replaced; may be nil.
	OnReplace func(store.Key)
	// OtherCluster accepts a backup of another cluster.
	OtherCluster bool
}

// Restored counts the entries of a backup by outcome.
type Restored struct {
	Written     uint64 `json:"written"`
	Deleted     uint64 `json:"deleted"`
	Kept        uint64 `json:"kept"`         // the cluster has the same or a later write
	Expired     uint64 `json:"expired"`      // since the backup
	NoNamespace uint64 `json:"no_namespace"` // their namespace is deleted here
	Namespaces  uint64 `json:"namespaces"`   // that were missing
	// Merged counts namespaces merged into one with the same title.
	Merged uint64 `json:"merged"`
}

// Restore writes each entry of a backup as a new write, so that old timestamps
// cannot return. Expirations do not change.
//
// All writes are acknowledged before Restore returns. Run Check on the backup
// first. After an error Restore may be repeated.
func Restore(ctx context.Context, in io.Reader, to Target, uploads *api.Uploads, opt Options) (Restored, error) {
	r, err := NewReader(in)
	if err != nil {
		return Restored{}, err
	}
	if of, here := r.Header().Cluster, to.Identity().Cluster; of != here && !opt.OtherCluster {
		return Restored{}, fmt.Errorf("the backup is of cluster %q, this is %q: use --other-cluster to restore it here", of, here)
	}
	s := restorer{Options: opt, ctx: ctx, in: r, to: to, uploads: uploads, remapped: make(map[string]string)}
	if err := s.all(); err != nil {
		return s.done, fmt.Errorf("after %d entries of the backup: %w", s.done.sum(), err)
	}
	return s.done, nil
}

func (r Restored) sum() uint64 { return r.Written + r.Deleted + r.Kept + r.Expired + r.NoNamespace }

func (r *Restored) count(w node.Write) {
	if w.Delete {
		r.Deleted++
	} else {
		r.Written++
	}
}

type restorer struct {
	Options
	ctx     context.Context
	in      *Reader
	to      Target
	uploads *api.Uploads
	done    Restored
	// remapped maps missing namespaces to those that get their content.
	remapped map[string]string
	batch    []node.Write
	bytes    int
}

func (s *restorer) all() error {
	for {
		e, err := s.in.Next()
		if errors.Is(err, io.EOF) {
			return s.flush()
		}
		if err != nil {
			return err
		}
		if err := s.entry(e); err != nil {
			return fmt.Errorf("%v: %w", e.Key(), err)
		}
	}
}

func (s *restorer) entry(e Entry) error {
	key := e.Key()
	if kv.IsNamespace(key) {
		return s.namespace(e)
	}
	if strings.HasPrefix(key.Namespace, store.SystemPrefix) {
		return nil // follows from the namespaces
	}
	if to, ok := s.remapped[key.Namespace]; ok {
		key.Namespace = to
	}
	v := s.to.View()
	count, err := s.classify(v, key, e)
	v.Close()
	if err != nil {
		return err
	}
	if count != nil {
		*count++
		return nil
	}
	w := node.Write{Key: key, Delete: e.Tombstone, Metadata: e.Metadata, Expires: e.Expires}
	switch {
	case s.DryRun:
		s.done.count(w)
		return nil
	case e.Size > store.MaxInline:
		var value api.Value
		value, err = s.uploads.Read(s.ctx, s.in, e.Size)
		w.Value, w.Manifest = value.Value, value.Manifest
	case !e.Tombstone:
		w.Value = make([]byte, e.Size)
		_, err = io.ReadFull(s.in, w.Value)
	}
	if err != nil {
		return err
	}
	return s.add(w)
}

// classify returns the counter for an entry that needs no write, else nil.
func (s *restorer) classify(v *kv.View, key store.Key, e Entry) (count *uint64, err error) {
	if s.remapped[key.Namespace] == "" && v.CheckNamespace(key.Namespace) != nil {
		return &s.done.NoNamespace, nil
	}
	if e.Expires != 0 && e.Expires <= v.Wall()/int64(time.Second) {
		return &s.done.Expired, nil
	}
	held, err := v.ReadView.Entries.Get(key)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	switch {
	case held == nil && e.Tombstone,
		held != nil && held.Version == e.Version,
		held != nil && held.Tombstone && e.Tombstone,
		held != nil && !s.Overwrite && held.Version.Compare(e.Version) > 0:
		return &s.done.Kept, nil
	}
	if s.OnReplace != nil && held != nil && held.Live(v.Wall()) {
		s.OnReplace(key)
	}
	return nil, nil
}

// namespace restores a namespace, or chooses another one for its content. A
// namespace deleted here returns only with Overwrite.
func (s *restorer) namespace(e Entry) error {
	if e.Tombstone {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(s.in, store.MaxInline))
	if err != nil {
		return err
	}
	id := string(e.Name)
	v := s.to.View()
	here, ws, err := v.RestoreNamespace(id, text, s.Overwrite)
	v.Close()
	if err != nil {
		return err
	}
	if here != "" && here != id {
		if len(s.remapped) == maxRemapped {
			return fmt.Errorf("more than %d namespaces have the title of another one here: rename some", maxRemapped)
		}
		s.remapped[id] = here
		s.done.Merged++
	}
	if len(ws) == 0 {
		return nil
	}
	s.done.Namespaces++
	if s.DryRun {
		s.remapped[id] = id // as if it were here
		return nil
	}
	_, err = s.to.Write(s.ctx, ws)
	return err
}

// add sends full batches. A large value is staged already, so it is sent at
// once.
func (s *restorer) add(w node.Write) error {
	s.batch = append(s.batch, w)
	s.bytes += len(w.Value)
	if len(s.batch) < batchWrites && s.bytes < batchBytes && w.Manifest == nil {
		return nil
	}
	return s.flush()
}

func (s *restorer) flush() error {
	if len(s.batch) == 0 {
		return nil
	}
	replies, err := s.to.Write(s.ctx, s.batch)
	for _, w := range s.batch[:len(replies)] {
		s.done.count(w)
	}
	s.batch, s.bytes = nil, 0 // the node keeps the slice
	return err
}
