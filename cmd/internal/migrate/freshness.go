package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
)

const (
	// exportStaleness is the limit on staleness for the reads of an export. With any limit, a node
	// bypasses the profile of the namespace. This one is never reached, however long a member is
	// silent.
	exportStaleness = 100 * 365 * 24 * time.Hour
	// askInterval is how often an export asks whether its node has caught up.
	askInterval = 100 * time.Millisecond
)

// A Freshness tells whether an export has every write that was acknowledged before it began.
//
// A response with a staleness of 20 s that comes a minute into the export has all of those writes.
// A long export therefore succeeds although a member restarts meanwhile, or writes wait for a
// batch.
type Freshness struct {
	began time.Time
	// lag is the longest time before began whose writes a response may have lacked.
	lag time.Duration
	// tolerance is the lag that counts as none. Once the node has caught up, a small lag comes
	// only from the margins in its staleness, and a large one from another node at its address.
	tolerance time.Duration
}

// BeginExport waits for the earlier writes to reach node, for as long as they take in a healthy
// cluster. It then sets node up for the reads of an export, whose responses the result observes.
func BeginExport(ctx context.Context, node *client.Client) *Freshness {
	f := &Freshness{began: time.Now()}
	if catchUp(ctx, *node, f.began) {
		f.tolerance = diagnosis.UsualDelay
	}
	node.MaxStaleness = exportStaleness
	next := node.OnResponse
	node.OnResponse = func(info client.Info) error {
		lag := info.Staleness
		if lag != client.UnknownStaleness {
			lag -= time.Since(f.began)
		}
		f.lag = max(f.lag, lag)
		if next == nil {
			return nil
		}
		return next(info)
	}
	return f
}

// catchUp reports whether node has received all writes from before began. Its limit on staleness
// also makes the node fetch the writes that wait for a batch in other regions.
func catchUp(ctx context.Context, node client.Client, began time.Time) bool {
	node.ReadWait = askInterval
	ticker := time.NewTicker(askInterval)
	defer ticker.Stop()
	for {
		elapsed := time.Since(began)
		node.MaxStaleness = max(elapsed, time.Millisecond) // 0 would be no limit
		_, err := node.Account().Namespaces(ctx)
		if !errors.Is(err, client.ErrUnavailable) || elapsed >= diagnosis.UsualDelay {
			return err == nil
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return false
		}
	}
}

// Err returns an error if the export may lack writes.
func (f *Freshness) Err() error {
	if f.lag <= f.tolerance {
		return nil
	}
	missing := fmt.Sprintf("writes from the %.1f seconds before it began", f.lag.Seconds())
	if f.lag == client.UnknownStaleness {
		missing = "writes of any age"
	}
	return fmt.Errorf("the export may lack %s, because the node is behind or a member is silent; see 'hearsay cluster status'", missing)
}
