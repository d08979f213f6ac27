package memstore_test

import (
	"errors"
	"testing"

	"hearsay/store/memstore"
)

// After a failed commit, every call fails until a crash. The argument of Fail determines whether
// the failed commit survives.
func TestFail(t *testing.T) {
	broken := errors.New("broken")
	for _, durable := range []bool{false, true} {
		s := memstore.New()
		s.Fail(broken, durable)
		b := s.NewBatch()
		if err := b.SetMeta("m", []byte("v")); err != nil {
			t.Fatal(err)
		}
		if err := b.Commit(true); !errors.Is(err, broken) {
			t.Errorf("Commit = %v, want %v", err, broken)
		}
		if err := s.NewBatch().SetMeta("m", nil); !errors.Is(err, broken) {
			t.Errorf("SetMeta after a failed commit = %v, want %v", err, broken)
		}
		s.Crash()
		m, err := s.Meta("m")
		if err != nil || (m != nil) != durable {
			t.Errorf("durable %v: after the crash Meta is %q (%v)", durable, m, err)
		}
		if err := s.NewBatch().SetMeta("m", nil); err != nil {
			t.Errorf("SetMeta after the crash = %v", err)
		}
	}
}
