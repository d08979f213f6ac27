package memstore_test

import (
	"errors"
	"testing"

	"hearsay/store"
	"hearsay/store/memstore"
	"hearsay/store/storetest"
)

func TestContract(t *testing.T) {
	storetest.Run(t, func(*testing.T) (store.Store, func() store.Store) {
		s := memstore.New()
		return s, func() store.Store {
			s.Crash()
			return s
		}
	})
}

// The stores of all runs share one cache of fingerprints, in which their entries displace each
// other.
func TestContractOfSharedStores(t *testing.T) {
	var shared memstore.Shared
	storetest.Run(t, func(*testing.T) (store.Store, func() store.Store) {
		s := shared.New()
		return s, func() store.Store {
			s.Crash()
			return s
		}
	})
}

// A copy holds what a crash would leave, and is independent of the original.
func TestCopy(t *testing.T) {
	storetest.Run(t, func(*testing.T) (store.Store, func() store.Store) {
		s := memstore.New()
		return s, func() store.Store {
			s = s.Copy().(*memstore.Store)
			return s
		}
	})
}

func TestSharedStoresKeepOneCopyOfEqualMetas(t *testing.T) {
	var shared memstore.Shared
	var saved [][]byte
	for _, value := range []string{"same", "same", "other"} {
		s := shared.New()
		b := s.NewBatch()
		if err := errors.Join(b.SetMeta("name", []byte(value)), b.Commit(true), b.Close()); err != nil {
			t.Fatal(err)
		}
		got, err := s.Meta("name")
		if err != nil || string(got) != value {
			t.Fatalf("Meta = %q, %v, want %q", got, err, value)
		}
		saved = append(saved, got)
	}
	if &saved[0][0] != &saved[1][0] {
		t.Error("two stores have their own copies of an equal value")
	}
}
