package server

import (
	"errors"
	"io"
	"strconv"
	"testing"

	"hearsay/store"
)

type countedGets struct {
	closedSnapshot
	gets int
}

func (s *countedGets) Get(key store.Key) (*store.Entry, error) {
	s.gets++
	return &store.Entry{Key: key}, s.err
}

func TestSystemCache(t *testing.T) {
	const keys = maxSystemKeys + 1
	for _, tt := range []struct {
		namespace string
		err       error
		gets      int
	}{
		{store.SystemPrefix, nil, keys + 1},
		{store.SystemPrefix, store.ErrNotFound, keys + 1},
		{store.SystemPrefix, io.ErrUnexpectedEOF, 2 * keys},
		{"notes", nil, 2 * keys},
	} {
		disk := &countedGets{closedSnapshot: closedSnapshot{tt.err}}
		c := systemCache{Snapshot: disk}
		for i := range 2 * keys {
			key := store.Key{Namespace: tt.namespace, Name: strconv.Itoa(i % keys)}
			if e, err := c.Get(key); e.Key != key || !errors.Is(err, tt.err) {
				t.Fatalf("Get(%v) = %v, %v", key, e, err)
			}
		}
		if disk.gets != tt.gets {
			t.Errorf("%+v: the disk had %d gets", tt, disk.gets)
		}
	}
}
