package migrate

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/nodetest/bubble"
	"hearsay/node/security/bounded"
)

func TestStateLimits(t *testing.T) {
	path := file(t, "index.sqlite", "abc")
	must(copyFile(path, path+".copy", 3, io.Discard))
	_, err := copyFile(path, path+".copy", 2, io.Discard)
	wantError(t, err, "limit of 2 bytes")

	sources := slices.Concat(source(t, "a", numbered(1)), source(t, "b", numbered(1)))
	const size = 2 * (bounded.ItemOverhead + 1)
	must(loadWrites(t.Context(), sources, size))
	_, err = loadWrites(t.Context(), sources, size-1)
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

func TestBulkFileIsNotDecodedAtOnce(t *testing.T) {
	const items = 10_000
	for _, text := range []string{
		"[" + strings.Repeat("0,", items) + "0]",
		"[" + strings.Repeat("{},", items) + "{}]",
		"[{" + strings.Repeat(`"a":0,`, items) + `"a":0}]`,
	} {
		if n := testing.AllocsPerRun(1, func() { _, _ = ParseBulkPut([]byte(text)) }); n > items/10 {
			t.Errorf("%.20s takes %v allocations, want none for each item", text, n)
		}
	}
}

func TestBulkParts(t *testing.T) {
	for text, want := range map[string]string{`[ ]`: "[]", `["a", {"name": "b"}]`: "[[a b]]", `["a", "b", "c"]`: "[[a b] [c]]"} {
		if got := fmt.Sprint(slices.Collect(must(ParseBulkKeys([]byte(text))).Parts(2))); got != want {
			t.Errorf("the parts of %s are %s, want %s", text, got, want)
		}
	}
}
