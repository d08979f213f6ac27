package pebblestore_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"hearsay/store/pebblestore"
)

func TestOnlyTheOwnerCanReadAStore(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "store")
	openAndCheck := func(what string) {
		t.Helper()
		s, err := pebblestore.Open(dir, pebblestore.DefaultOptions())
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(dir)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != 0o700 {
			t.Errorf("%s has the mode %04o, want 0700", what, got)
		}
	}
	openAndCheck("a new store")
	for _, mode := range []fs.FileMode{0o750, 0o755, 0o701} {
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
		openAndCheck("a store that had " + mode.String())
	}
}
