package sqlite

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// commits returns the rows after each commit of testdata/make.py, from its checkpoint on.
func commits() [][]Row {
	var first []Row
	for i, n := 0, int64(1); i < 22; i, n = i+1, n*-7 {
		first = append(first, Row{strings.Repeat("é", 30*i), n})
	}
	last := slices.Concat(first[:1], first[2:], []Row{{nil, 0.5}, {string(make([]byte, 1000)), int64(0)}})
	return [][]Row{first, last[:21], last[:22], last}
}

func files(t *testing.T) (file, wal []byte) {
	file, fileErr := os.ReadFile("testdata/t.sqlite")
	wal, walErr := os.ReadFile("testdata/t.sqlite-wal")
	if err := errors.Join(fileErr, walErr); err != nil {
		t.Fatal(err)
	}
	return file, wal
}

func TestReadTable(t *testing.T) {
	for table, want := range map[string][]Row{"t": commits()[3], "absent": nil} {
		if got, err := ReadTable("testdata/t.sqlite", table); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("table %s = %v, %v; want %v", table, got, err, want)
		}
	}
}

func TestTornLogShowsWholeCommits(t *testing.T) {
	file, wal := files(t)
	var seen [][]Row
	for i := walHeader; i < len(wal); i += 50 {
		wal[i]++
		rows, err := readTable(file, wal, "t")
		wal[i]--
		if err != nil {
			t.Fatalf("torn at byte %d: %v", i, err)
		}
		if seen == nil || !reflect.DeepEqual(rows, seen[len(seen)-1]) {
			seen = append(seen, rows)
		}
	}
	if !reflect.DeepEqual(seen, commits()) {
		t.Errorf("the log shows %d states, want exactly its %d commits", len(seen), len(commits()))
	}
}

func TestDamagedFile(t *testing.T) {
	file, _ := files(t)
	for i, was := range file {
		if was == "é"[0] || was == "é"[1] {
			continue
		}
		if _, err := readTable(file[:i], nil, "t"); err == nil {
			t.Fatalf("cut at byte %d: no error", i)
		}
		for _, file[i] = range []byte{0, 2, 0xff} { // 2 is the root page, and makes cycles
			_, _ = readTable(file, nil, "t") // pages have no checksums, so it only has to return
		}
		file[i] = was
	}
}

func TestFileLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sparse")
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, maxFile+1)); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadTable(path, "t"); err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("got %v, want the limit", err)
	}
}

// With the largest page, such a file of 64 KiB would fill gigabytes.
func TestCellsMustNotShareBytes(t *testing.T) {
	file := make([]byte, 512)
	copy(file, "SQLite format 3\x00\x02")
	copy(file[fileHeader:], "\x0d\x00\x00\x00\x40\x00\x00\x00"+strings.Repeat("\x01\x00", 64)) // 64 cells, all at byte 256
	copy(file[256:], []byte{100, 1, 100})                                                      // a row of 99 nulls
	if _, err := readTable(file, nil, "t"); !errors.Is(err, errDamaged) {
		t.Errorf("got %v, want %v", err, errDamaged)
	}
}
