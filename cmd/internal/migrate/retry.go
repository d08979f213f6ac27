package migrate

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"hearsay/node/client"
	"hearsay/node/kv"
)

// maxAttempts and maxPause limit the retries of a request. The pause between attempts starts at one
// second and doubles. Together the pauses outlast the five minutes for which Cloudflare blocks a
// user whose other programs have exceeded its rate limit.
const (
	maxAttempts = 10
	maxPause    = 5 * time.Minute
)

// errSkipped means that the API accepted a bulk write but left out some keys.
var errSkipped = errors.New("some keys were not written")

// apiError returns the response that err reports, or the zero Error.
func apiError(err error) client.Error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		return *e
	}
	return client.Error{}
}

// Retry calls try until it succeeds, fails permanently, or has been called maxAttempts times. The
// request must be safe to repeat.
func (a *Account) Retry(ctx context.Context, try func() error) error {
	a.API.OnQuotaWait = a.logQuotaWait
	for attempt := 1; ; attempt++ {
		// The wait comes first, because try may choose its keys by the time that they have left.
		if err := a.API.AwaitQuota(ctx); err != nil {
			return err
		}
		err := try()
		if err == nil {
			a.reached = true
		}
		if err == nil || ctx.Err() != nil || !a.isTemporary(err, attempt) || attempt == maxAttempts {
			return err
		}
		pause := min(max(time.Second<<(attempt-1), apiError(err).RetryAfter), maxPause)
		fmt.Fprintf(a.Log, "%v; trying again in %v\n", err, pause)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (a *Account) logQuotaWait(wait time.Duration) {
	fmt.Fprintf(a.Log, "Cloudflare's rate limit is nearly reached; waiting %v, so that your other API calls are not blocked\n",
		max(wait.Round(time.Second), time.Second))
}

func (a *Account) isTemporary(err error, attempt int) bool {
	if silence, ok := errors.AsType[*client.NoResponseError](err); ok {
		// Until the first response, the address may be wrong. Then only a connection that was
		// accepted and broke gets a second chance.
		broke := silence.Sent && !errors.Is(err, context.DeadlineExceeded)
		return a.reached || (broke && attempt == 1)
	}
	switch e := apiError(err); {
	case e.Status == http.StatusTooManyRequests:
		return e.Code != kv.CodeQuota // that lasts until midnight
	case errors.Is(err, client.ErrUnconfirmed) && e.Endpoint == client.ClientPort:
		return false // the user has chosen a level in order to get this error
	default:
		return e.Status >= http.StatusInternalServerError || errors.Is(err, errSkipped)
	}
}
