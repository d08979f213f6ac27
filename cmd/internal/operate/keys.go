package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/node/client"
	"hearsay/node/io/bounded"
)

const (
	// maxListing limits all pages of a listing together, in bytes.
	maxListing = 1 << 30
	// pageOverhead is added for each page, so that a listing of endless empty pages ends too.
	pageOverhead = 16 << 10
)

// ListAll returns all keys of a namespace that begin with prefix.
func ListAll(ctx context.Context, account *client.Account, id, prefix string) ([]client.Key, error) {
	return collectKeys(func(cursor string) ([]client.Key, string, error) { return account.List(ctx, id, prefix, cursor) })
}

// collectKeys calls list for one page after another. It fails once the pages exceed maxListing.
func collectKeys(list func(cursor string) (page []client.Key, next string, err error)) ([]client.Key, error) {
	all := []client.Key{}
	held := bounded.Total{Limit: maxListing}
	for cursor := ""; ; {
		page, next, err := list(cursor)
		if err != nil {
			return nil, err
		}
		err = held.Add(pageOverhead)
		for _, k := range page {
			err = cmp.Or(err, held.Add(len(k.Name)+len(k.Metadata)))
		}
		if err != nil {
			return nil, fmt.Errorf("%w; use --prefix, or 'hearsay kv export'", err)
		}
		all = append(all, page...)
		cursor = next
		if cursor == "" {
			return all, nil
		}
	}
}

// readPoll is the pause between two reads of AwaitEntry. It is short compared to the latency
// between regions, so that the wait measures propagation.
const readPoll = 2 * time.Millisecond

// IsMissing reports whether err means that a node lacks a key or its namespace.
func IsMissing(err error) bool {
	return errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoNamespace)
}

// isTemporary reports whether a read that has failed with err may succeed later.
func isTemporary(err error) bool { return IsMissing(err) || errors.Is(err, client.ErrUnavailable) }

// AwaitEntry calls get repeatedly until it returns an entry that the function wanted accepts, or an
// error that waiting cannot fix. Once the duration wait has passed, AwaitEntry returns the last
// result with timedOut set. The first call to get may take longer than wait, so that even a short
// wait has a result.
func AwaitEntry(
	ctx context.Context,
	wait time.Duration,
	get func(context.Context) (client.Entry, error),
	wanted func(client.Entry) bool,
) (e client.Entry, timedOut bool, err error) {
	deadline := time.Now().Add(wait)
	e, err = get(ctx)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for (err == nil && !wanted(e)) || isTemporary(err) {
		select {
		case <-time.After(readPoll):
		case <-ctx.Done():
		}
		next, nextErr := get(ctx)
		if nextErr != nil && ctx.Err() != nil {
			return e, true, err
		}
		e = next
		err = nextErr
	}
	return e, false, err
}
