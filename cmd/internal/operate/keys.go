package operate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/node/bounded"
	"hearsay/node/client"
)

// ListAll returns all keys of a namespace that begin with prefix.
func ListAll(ctx context.Context, account *client.Account, id, prefix string) ([]client.Key, error) {
	// The overheads, in bytes, also end a listing of endless empty pages or keys.
	const maxListing, pageOverhead, keyOverhead = 1 << 30, 16 << 10, 64
	all, size := []client.Key{}, 0
	for cursor := ""; ; {
		page, next, err := account.List(ctx, id, prefix, cursor)
		if err != nil {
			return nil, err
		}
		size += pageOverhead
		for _, k := range page {
			size += keyOverhead + len(k.Name) + len(k.Metadata)
		}
		if size > maxListing {
			return nil, fmt.Errorf("list keys: %w; use --prefix, or 'hearsay kv export'", bounded.TooLarge(maxListing))
		}
		all, cursor = append(all, page...), next
		if cursor == "" {
			return all, nil
		}
	}
}

// readPoll is the pause between two reads of AwaitEntry. It is short compared to the latency between
// regions, so that the wait measures propagation.
const readPoll = 2 * time.Millisecond

// IsMissing reports whether err means that a node lacks a key or its namespace.
func IsMissing(err error) bool {
	return errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoNamespace)
}

// AwaitEntry calls get repeatedly until it returns an entry that the function
// wanted accepts, or an error that waiting cannot fix. Once the duration wait
// has passed, AwaitEntry returns the last result with timedOut set. The first
// call to get may take longer than wait, so that even a short wait has a
// result.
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
	for err == nil && !wanted(e) || IsMissing(err) || errors.Is(err, client.ErrUnavailable) {
		select {
		case <-time.After(readPoll):
		case <-ctx.Done():
		}
		next, nextErr := get(ctx)
		if nextErr != nil && ctx.Err() != nil {
			return e, true, err
		}
		e, err = next, nextErr
	}
	return e, false, err
}
