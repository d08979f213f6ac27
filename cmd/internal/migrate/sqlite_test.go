package migrate

import (
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"syscall"
	"testing"

	"hearsay/node/kv"
)

const createEntries = `CREATE TABLE _mf_entries (key TEXT PRIMARY KEY, blob_id TEXT NOT NULL, expiration INTEGER, metadata TEXT);`

// database runs a script in a new database and returns its path. The database stays open, as it
// does under wrangler dev, so its recent commits are only in the WAL.
func database(t *testing.T, script string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "index.sqlite")
	db := must(sql.Open("sqlite", path))
	t.Cleanup(func() { db.Close() })
	must(db.ExecContext(t.Context(), "PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;"+script))
	return path
}

func directoryContents(dir string) map[string]string {
	contents := map[string]string{}
	for _, f := range must(os.ReadDir(dir)) {
		contents[f.Name()] = string(must(os.ReadFile(filepath.Join(dir, f.Name()))))
	}
	return contents
}

func TestReadIndexIncludesWALAndChangesNothing(t *testing.T) {
	path := database(t, createEntries+`
		INSERT INTO _mf_entries VALUES ('é', 'aa', 4000000000999, '{"a": 1}'), ('deleted', 'bb', NULL, NULL);
		PRAGMA wal_checkpoint(TRUNCATE);
		DELETE FROM _mf_entries WHERE key = 'deleted';
		INSERT INTO _mf_entries VALUES ('in' || char(0) || 'WAL', 'cc', NULL, NULL);`)
	before := directoryContents(filepath.Dir(path))
	want := []entry{{pair{Key: "in\x00WAL"}, "cc"}, {pair{Key: "é", Expiration: 4000000000, Metadata: `{"a":1}`}, "aa"}}
	if got, err := readIndex(path); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("readIndex = %+v, %v, want %+v", got, err, want)
	}
	if !maps.Equal(before, directoryContents(filepath.Dir(path))) {
		t.Error("readIndex changed Miniflare's files")
	}
}

func TestReadIndexWithoutTable(t *testing.T) {
	for _, script := range []string{
		`CREATE TABLE other (a)`,
		`CREATE VIRTUAL TABLE _mf_entries USING fts5(key, blob_id, expiration, metadata)`,
		`CREATE VIEW _mf_entries (key, blob_id, expiration, metadata) AS SELECT 'k', 'aa', NULL, NULL`,
	} {
		if got, err := readIndex(database(t, script)); err != nil || got != nil {
			t.Errorf("%s: readIndex = %+v, %v, want nothing", script, got, err)
		}
	}
}

func TestReadIndexRejectsForeignRows(t *testing.T) {
	for _, script := range []string{
		`CREATE TABLE _mf_entries (key, blob_id, expiration)`,
		createEntries + `INSERT INTO _mf_entries VALUES ('k', '../../secret', NULL, NULL)`,
		createEntries + `INSERT INTO _mf_entries VALUES ('k', 'aa', 'tomorrow', NULL)`,
		createEntries + `INSERT INTO _mf_entries VALUES ('k', 'aa', NULL, '{')`,
		createEntries + `INSERT INTO _mf_entries VALUES ('k', 'aa', NULL, NULL), ('l', 'aa', NULL, NULL)`,
		`CREATE TABLE _mf_entries (key, blob_id, expiration, metadata AS ('1')); INSERT INTO _mf_entries VALUES ('k', 'aa', 0)`,
		`CREATE TABLE _mf_entries (key AS (hex(zeroblob(1000000))), blob_id, expiration, metadata);
		INSERT INTO _mf_entries VALUES ('aa', NULL, NULL)`,
	} {
		if _, err := readIndex(database(t, script)); !errors.Is(err, errUnknownIndex) {
			t.Errorf("%s: readIndex = %v, want %v", script, err, errUnknownIndex)
		}
	}
}

func TestReadIndexRejectsOtherFiles(t *testing.T) {
	path := file(t, "index.sqlite", "This text is not the header of a SQLite file.")
	_, err := readIndex(path)
	wantError(t, err, "not a database")

	check(t, os.Truncate(path, maxDatabase+1))
	_, err = readIndex(path)
	wantError(t, err, "exceeds the limit")
}

func TestMiniflareLimits(t *testing.T) {
	const insert = createEntries + `INSERT INTO _mf_entries VALUES (zeroblob(%d), 'aa', NULL, NULL)`
	must(readIndex(database(t, fmt.Sprintf(insert, maxCell))))
	_, err := readIndex(database(t, fmt.Sprintf(insert, maxCell+1)))
	wantError(t, err, "limit of 1 MiB")

	blob := file(t, "blob", "")
	root := must(os.OpenRoot(filepath.Dir(blob)))
	defer root.Close()
	check(t, os.Truncate(blob, kv.MaxValue))
	must(readBlob(root, "blob"))
	check(t, os.Truncate(blob, kv.MaxValue+1))
	_, err = readBlob(root, "blob")
	wantError(t, err, "limit of 25 MiB")

	pipe := filepath.Join(root.Name(), "pipe")
	check(t, syscall.Mkfifo(pipe, 0o600))
	_, err = readBlob(root, "pipe")
	wantError(t, err, "not a regular file")
	_, err = readIndex(pipe)
	wantError(t, err, "not a regular file")
	wantError(t, (&File{name: pipe}).readItems(nil), "not a regular file")
}
