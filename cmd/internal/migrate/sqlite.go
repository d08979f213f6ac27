package migrate

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	_ "modernc.org/sqlite" // registers the database/sql driver
)

// maxDatabase is the maximum size in bytes of a SQLite file or its write-ahead log (WAL), because
// both are read into memory.
const maxDatabase = 1 << 30

// An entry is a row of Miniflare's index: a pair whose value is in a separate file.
type entry struct {
	pair
	blob string // the name of that file
}

// readIndex returns the entries in one of Miniflare's SQLite files, sorted by key. It works on a
// temporary copy, because SQLite creates or changes files next to a database in WAL mode even when it
// only reads.
func readIndex(path string) ([]entry, error) {
	dir, err := os.MkdirTemp("", "hearsay-miniflare-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	copied := filepath.Join(dir, "index.sqlite")
	size, err := copyDatabase(path, copied)
	if err != nil {
		return nil, err
	}
	uri := url.URL{Scheme: "file", OmitHost: true, Path: filepath.ToSlash(copied), RawQuery: "mode=ro"}
	db, err := sql.Open("sqlite", uri.String())
	if err != nil {
		return nil, err
	}
	defer db.Close()
	entries, err := queryEntries(context.Background(), db, size)
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.Key, b.Key) })
	return entries, err
}

// copyDatabase copies a SQLite file and its WAL, which holds Miniflare's most recent writes, and returns
// their total size. It takes no lock, so it fails if the WAL changes while the database is being read.
func copyDatabase(from, to string) (size int, err error) {
	var contents [3][]byte
	for i, name := range []string{from + "-wal", from, from + "-wal"} {
		contents[i], err = readLimited(name)
		if err != nil && (name == from || !errors.Is(err, fs.ErrNotExist)) {
			return 0, err
		}
	}
	wal, database, walAfter := contents[0], contents[1], contents[2]
	if !bytes.Equal(wal, walAfter) {
		return 0, errors.New("another program is writing to the file; stop it and try again")
	}
	return len(database) + len(wal), errors.Join(os.WriteFile(to, database, 0o600), os.WriteFile(to+"-wal", wal, 0o600))
}

func readLimited(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() > maxDatabase {
		return nil, fmt.Errorf("%s exceeds the limit of %d bytes", name, maxDatabase)
	}
	return io.ReadAll(io.LimitReader(f, info.Size()))
}

var errUnknownIndex = errors.New("the table of keys is not in the format of Miniflare 3, 4 or 5")

// queryEntries reads Miniflare's table of keys, and returns nothing if there is
// no such table. The file may come from an untrusted repository, so an SQL view
// with the table's name is ignored, and the rows together may not exceed size,
// which is the size of the database in bytes.
func queryEntries(ctx context.Context, db *sql.DB, size int) (entries []entry, err error) {
	const findTable = `SELECT count(*) FROM sqlite_schema WHERE name = '_mf_entries' AND type = 'table'`
	var tables int
	if err := db.QueryRowContext(ctx, findTable).Scan(&tables); err != nil || tables == 0 {
		return nil, err
	}
	rows, err := db.QueryContext(ctx, `SELECT key, blob_id, coalesce(expiration, 0), coalesce(metadata, 'null') FROM _mf_entries`)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUnknownIndex, err)
	}
	defer rows.Close()
	for rows.Next() {
		var e entry
		var millis int64
		var metadata []byte
		if err := rows.Scan(&e.Key, &e.blob, &millis, &metadata); err != nil {
			return nil, fmt.Errorf("%w: %w", errUnknownIndex, err)
		}
		e.Expiration = millis / 1000
		size -= len(e.Key) + len(e.blob) + len(metadata)
		_, err := hex.DecodeString(e.blob) // a hexadecimal name cannot refer to another directory
		if err != nil || size < 0 || json.Unmarshal(metadata, &e.Metadata) != nil {
			return nil, errUnknownIndex
		}
		entries = append(entries, e)
	}
	return entries, rows.Err()
}
