package migrate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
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
	"time"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"hearsay/node/io/bounded"
)

const (
	// maxDatabase is the maximum size in bytes of a SQLite file or its write-ahead log (WAL).
	maxDatabase = 1 << 30
	// maxCell is the maximum size in bytes of a value in the database. Keys and metadata are much
	// smaller.
	maxCell = 1 << 20
	// maxQueryTime is how long SQLite may take to read a database.
	maxQueryTime = time.Minute
)

// An entry is a row of Miniflare's index: a pair whose value is in a separate file.
type entry struct {
	pair
	blob string // the name of that file
}

// readIndex returns the entries in one of Miniflare's SQLite files, sorted by key. It works on a
// temporary copy, because SQLite creates or changes files next to a database in WAL mode even when
// it only reads.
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
	var entries []entry
	err = queryDatabase(copied, func(ctx context.Context, conn *sql.Conn) (err error) {
		entries, err = queryEntries(ctx, conn, size)
		return err
	})
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.Key, b.Key) })
	return entries, err
}

// queryDatabase calls query with a read-only connection, which is limited by maxQueryTime and
// maxCell.
func queryDatabase(path string, query func(context.Context, *sql.Conn) error) error {
	uri := url.URL{Scheme: "file", OmitHost: true, Path: filepath.ToSlash(path), RawQuery: "mode=ro"}
	db, err := sql.Open("sqlite", uri.String())
	if err != nil {
		return err
	}
	defer db.Close()
	ctx, cancel := context.WithTimeoutCause(context.Background(), maxQueryTime, bounded.TooSlow(maxQueryTime))
	defer cancel()
	conn, err := db.Conn(ctx)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer conn.Close()
	if _, err := sqlite.Limit(conn, sqlite3.SQLITE_LIMIT_LENGTH, maxCell); err != nil {
		return err
	}
	err = query(ctx, conn)
	if e, ok := errors.AsType[*sqlite.Error](err); ok && e.Code() == sqlite3.SQLITE_TOOBIG {
		return fmt.Errorf("read a row: %w", bounded.TooLarge(maxCell))
	}
	return cmp.Or(context.Cause(ctx), err)
}

// copyDatabase copies a SQLite file and its WAL, which holds Miniflare's most recent writes, and
// returns their total size. It takes no lock, so it fails if the WAL changes while the database is
// being read.
func copyDatabase(from, to string) (size int, err error) {
	copyWAL := func() (size int64, sum []byte, err error) {
		hash := sha256.New()
		size, err = copyFile(from+"-wal", to+"-wal", maxDatabase, hash)
		if errors.Is(err, fs.ErrNotExist) { // a database that was closed has no WAL
			err = nil
		}
		return size, hash.Sum(nil), err
	}
	walSize, before, err := copyWAL()
	if err != nil {
		return 0, err
	}
	fileSize, err := copyFile(from, to, maxDatabase, io.Discard)
	if err != nil {
		return 0, err
	}
	_, after, err := copyWAL()
	if err != nil {
		return 0, err
	}
	if !bytes.Equal(before, after) {
		return 0, errors.New("another program is writing to the file; stop it and try again")
	}
	return int(walSize + fileSize), nil
}

// copyFile copies a file of at most limit bytes, and also writes its content to sum.
func copyFile(from, to string, limit int64, sum io.Writer) (size int64, err error) {
	in, err := bounded.OpenRegular(from)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return 0, err
	}
	if info.Size() > limit {
		return 0, bounded.TooLarge(limit)
	}
	out, err := os.Create(to)
	if err != nil {
		return 0, err
	}
	size, err = io.Copy(io.MultiWriter(out, sum), io.LimitReader(in, info.Size()))
	return size, errors.Join(err, out.Close())
}

var errUnknownIndex = errors.New("the table of keys is not in the format of Miniflare 3, 4 or 5")

// queryEntries reads Miniflare's table of keys, and returns nothing if there is no such table. The
// file may come from an untrusted repository, so a view or virtual table with the table's name is
// ignored, and the rows together may not exceed size, which is the size of the database in bytes.
func queryEntries(ctx context.Context, db *sql.Conn, size int) (entries []entry, err error) {
	const findTable = `SELECT count(*) FROM sqlite_schema WHERE name = '_mf_entries' AND type = 'table' AND sql LIKE 'CREATE TABLE%'`
	var tables int
	if err := db.QueryRowContext(ctx, findTable).Scan(&tables); err != nil || tables == 0 {
		return nil, err
	}
	if err := checkColumns(ctx, db); err != nil {
		return nil, err
	}

	rows, err := db.QueryContext(ctx, `SELECT key, blob_id, coalesce(expiration, 0), coalesce(metadata, 'null') FROM _mf_entries`)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUnknownIndex, err)
	}
	defer rows.Close()
	blobs := make(map[string]bool)
	for rows.Next() {
		var e entry
		var expirationMillis int64
		var metadata []byte
		if err := rows.Scan(&e.Key, &e.blob, &expirationMillis, &metadata); err != nil {
			return nil, fmt.Errorf("%w: %w", errUnknownIndex, err)
		}
		e.Expiration = expirationMillis / 1000
		size -= len(e.Key) + len(e.blob) + len(metadata)
		_, err := hex.DecodeString(e.blob) // a hexadecimal name cannot refer to another directory
		if err != nil || size < 0 || json.Unmarshal(metadata, &e.Metadata) != nil {
			return nil, errUnknownIndex
		}
		if blobs[e.blob] { // a small index could repeat a large value without bound
			return nil, fmt.Errorf("%w: the file of a value may belong to only one key", errUnknownIndex)
		}
		blobs[e.blob] = true
		entries = append(entries, e)
	}
	return entries, rows.Err()
}

// checkColumns refuses generated columns, because reading them would run expressions from the file.
func checkColumns(ctx context.Context, db *sql.Conn) error {
	columns, err := db.QueryContext(ctx, `PRAGMA table_xinfo(_mf_entries)`)
	if err != nil {
		return err
	}
	defer columns.Close()
	for columns.Next() {
		var name string
		var hidden int
		var unused any
		if err := columns.Scan(&unused, &name, &unused, &unused, &unused, &unused, &hidden); err != nil {
			return err
		}
		if hidden != 0 {
			return fmt.Errorf("%w: column %.40q is computed, want stored values of at most %d MiB", errUnknownIndex, name, maxCell>>20)
		}
	}
	return columns.Err()
}
