package migrate

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"testing"
	"time"

	"hearsay/node/io/bounded"
	"hearsay/node/testsupport/bubble"
)

func TestStateLimits(t *testing.T) {
	path := file(t, "index.sqlite", "abc")
	must(copyFile(path, path+".copy", 3, io.Discard))
	_, err := copyFile(path, path+".copy", 2, io.Discard)
	wantError(t, err, "limit of 2 bytes")

	all := []localNamespace{{source(t, "a", numbered(1))[0], "a"}, {source(t, "b", numbered(1))[0], "b"}}
	const size = 2 * (bounded.ItemOverhead + 1)
	must(loadState(t.Context(), all, size))
	_, err = loadState(t.Context(), all, size-1)
	wantError(t, err, "exceeds the limit")
}

func TestDatabaseTimeLimit(t *testing.T) {
	path := database(t, createEntries)
	bubble.Test(t, func(t *testing.T) {
		for delay, want := range map[time.Duration]error{time.Minute - 1: nil, time.Minute + 1: bounded.ErrTooSlow} {
			err := queryDatabase(path, func(ctx context.Context, conn *sql.Conn) error {
				<-time.After(delay)
				_, err := queryEntries(ctx, conn, 0)
				return err
			})
			if !errors.Is(err, want) {
				t.Errorf("after %v: %v, want %v", delay, err, want)
			}
		}
	})
}
