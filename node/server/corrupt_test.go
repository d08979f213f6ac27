package server

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/node"
	"hearsay/store"
)

const corruptKeys = 100

// storeInTables returns the config of a closed node whose data is in tables on disk.
func storeInTables(t *testing.T) Config {
	t.Helper()
	cfg := loneConfig(t)
	writes := make([]node.Write, corruptKeys)
	for i := range writes {
		writes[i] = node.Write{Key: store.Key{Namespace: "ns", Name: fmt.Sprint(i)}, Value: make([]byte, 1<<10)}
		rand.Read(writes[i].Value)
	}
	for _, writes := range [][]node.Write{writes, nil} { // the second start moves the log into a table
		s, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, "a ready node", func() bool { return s.Ready() == nil })
		if _, err := s.Write(t.Context(), writes); err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return cfg
}

// corruptTables overwrites a few bytes in every KiB of each table, in place.
func corruptTables(t *testing.T, dir string) {
	t.Helper()
	tables, err := filepath.Glob(filepath.Join(dir, storePath, "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatalf("no tables in %s: %v", dir, err)
	}
	for _, path := range tables {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if errors.Is(err, fs.ErrNotExist) {
			continue // compacted just now
		}
		if err != nil {
			t.Fatal(err)
		}
		size, err := f.Seek(0, io.SeekEnd)
		for at := int64(0); at+8 < size && err == nil; at += 1 << 10 {
			_, err = f.WriteAt([]byte("corrupt!"), at)
		}
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

func wantReplacementAdvice(t *testing.T, err error, dir string) {
	t.Helper()
	got := fmt.Sprint(err)
	for _, want := range []string{"the store is corrupt", "move " + dir + " away", "same --name"} {
		if !strings.Contains(got, want) || strings.Contains(got, "carrier") {
			t.Fatalf("the node reports %q, want %q", got, want)
		}
	}
}

func TestCorruptStoreAtTheStart(t *testing.T) {
	cfg := storeInTables(t)
	corruptTables(t, cfg.Dir)
	_, err := Open(cfg)
	wantReplacementAdvice(t, err, cfg.Dir)
}

// A node whose reads fail must not go on looking healthy.
func TestCorruptStoreStopsARunningNode(t *testing.T) {
	cfg := storeInTables(t)
	cfg.SetCacheSize(1)
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	eventually(t, "the node to stop", func() bool {
		corruptTables(t, cfg.Dir) // again, in case a compaction has replaced the tables
		v := s.View()
		defer v.Close()
		for i := range corruptKeys {
			_, _ = v.Get("ns", fmt.Sprint(i)) // the node reports the failure
		}
		return s.Alive() != nil
	})
	wantReplacementAdvice(t, s.Err(), cfg.Dir)
}
