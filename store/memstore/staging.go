package memstore

import (
	"maps"
	"slices"

	"hearsay/store"
)

type staged struct {
	data   []byte
	synced []byte // the data that survives a crash; may share memory with data
}

// Stage implements store.Staging.
func (s *Store) Stage(u store.Upload, offset int64, data []byte) error {
	if err := s.usable(); err != nil {
		return err
	}
	at := s.staged[u]
	if at == nil {
		at = &staged{}
		s.staged[u] = at
	}
	if offset < int64(len(at.synced)) {
		at.data = slices.Clone(at.data) // do not overwrite the synced data
	}
	if end := int(offset) + len(data); end > len(at.data) {
		at.data = append(at.data, make([]byte, end-len(at.data))...)
	}
	copy(at.data[offset:], data)
	return nil
}

// SyncStaged implements store.Staging.
func (s *Store) SyncStaged(u store.Upload) error {
	if err := s.usable(); err != nil {
		return err
	}
	at := s.staged[u]
	if at == nil {
		return store.ErrNotFound
	}
	at.synced = at.data
	return nil
}

// ReadStaged implements store.Staging.
func (s *Store) ReadStaged(u store.Upload, offset int64, buf []byte) error {
	if err := s.usable(); err != nil {
		return err
	}
	at := s.staged[u]
	if at == nil || int64(len(at.data)) < offset+int64(len(buf)) {
		return store.ErrNotFound
	}
	copy(buf, at.data[offset:])
	return nil
}

// Drop implements store.Staging.
func (s *Store) Drop(u store.Upload) error {
	if err := s.usable(); err != nil {
		return err
	}
	if !s.kept[u] {
		delete(s.staged, u)
	}
	return nil
}

// Sweep implements store.Staging.
func (s *Store) Sweep() error {
	if err := s.usable(); err != nil {
		return err
	}
	maps.DeleteFunc(s.staged, func(u store.Upload, _ *staged) bool { return !s.kept[u] })
	return nil
}

// Uploads returns the staged uploads, sorted, for tests and the simulator.
func (s *Store) Uploads() []store.Upload {
	return slices.SortedFunc(maps.Keys(s.staged), store.Upload.Compare)
}
