package server

import (
	"errors"
	"testing"

	"go.uber.org/zap"

	"hearsay/store"
	"hearsay/store/memstore"
)

// An upload that is superseded during a backup stays until the backup ends.
func TestHeldUploadsAreNotDropped(t *testing.T) {
	st := memstore.New()
	defer st.Close()
	l, err := newLargeValues(st, zap.NewNop(), newNodeNames())
	if err != nil {
		t.Fatal(err)
	}
	u := l.NewUpload()
	if err := l.Stage(u, 0, []byte("value")); err != nil {
		t.Fatal(err)
	}
	l.pauseDrops()
	l.drop([]store.Upload{u})
	l.close() // waits for pending drops
	if err := l.ReadStaged(u, 0, make([]byte, 5)); err != nil {
		t.Errorf("ReadStaged while it is held: %v", err)
	}
	l.resumeDrops()
	l.close()
	if err := l.ReadStaged(u, 0, make([]byte, 5)); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("ReadStaged afterwards: %v, want ErrNotFound", err)
	}
}
