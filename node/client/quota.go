package client

import (
	"context"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// spareRequests is the part of Cloudflare's quota at which an Account stops sending. It is left
	// to the user's other programs.
	spareRequests = 20
	// maxParallel limits the requests that are on their way to Cloudflare at once.
	maxParallel = 8
	// quotaWindow is the longest time after which Cloudflare renews a quota.
	quotaWindow = 5 * time.Minute
)

// A quota keeps the requests of an Account below Cloudflare's rate limit. One request too many
// would block all API calls of the user for five minutes, including those of the dashboard.
//
// Each response says how many requests remain, so the quota counts nothing, and also notices the
// requests of other programs. A request keeps its slot until its response has been observed. Each
// slot can therefore spend at most one of the spare requests before all have to wait.
type quota struct {
	slots chan struct{} // has an element for each request in progress

	mu        sync.Mutex
	notBefore time.Time
}

func newQuota() *quota { return &quota{slots: make(chan struct{}, maxParallel)} }

// wait returns how long the next request has to wait. It is not positive if there is no need to.
func (q *quota) wait() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	return time.Until(q.notBefore)
}

// observe takes note of the header of a response.
func (q *quota) observe(h http.Header) {
	renewal := time.Now().Add(untilRenewal(h))
	q.mu.Lock()
	defer q.mu.Unlock()
	if renewal.After(q.notBefore) {
		q.notBefore = renewal
	}
}

// quotedString matches a string of a structured header (RFC 9651), which may contain separators.
var quotedString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// untilRenewal returns the time until every limit that is nearly used up has been renewed, or 0 if
// there is no such limit. The header Ratelimit lists the limits, each with its remaining requests
// and the seconds until its renewal, as in `"default";r=50;t=30, "burst";r=9;t=1`.
func untilRenewal(h http.Header) (wait time.Duration) {
	list := quotedString.ReplaceAllString(strings.Join(h.Values("Ratelimit"), ","), "")
	for limit := range strings.SplitSeq(list, ",") {
		if remaining, ok := parameter(limit, "r"); ok && remaining <= spareRequests {
			seconds, _ := parameter(limit, "t")
			// Less than a second may have been rounded down to 0.
			seconds = min(max(seconds, 1), uint64(quotaWindow/time.Second))
			wait = max(wait, time.Duration(seconds)*time.Second)
		}
	}
	return wait
}

// parameter returns the number that has the given name in an item of a structured header.
func parameter(item, name string) (n uint64, ok bool) {
	for part := range strings.SplitSeq(item, ";") {
		if digits, found := strings.CutPrefix(strings.TrimSpace(part), name+"="); found {
			n, err := strconv.ParseUint(digits, 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}

// AwaitQuota returns once Cloudflare's rate limit allows another request. Every request waits like
// this by itself, so call AwaitQuota only before you prepare one whose content depends on the time.
func (a *Account) AwaitQuota(ctx context.Context) error {
	if a.quota == nil {
		return nil
	}
	for wait := a.quota.wait(); wait > 0; wait = a.quota.wait() {
		if a.OnQuotaWait != nil {
			a.OnQuotaWait(wait)
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// send is like Client.call, but first waits for the quota. The wait is not part of Client.Timeout.
func (a *Account) send(ctx context.Context, r *request, handle func(*http.Response) error) (Info, error) {
	if a.quota == nil {
		return a.client.call(ctx, r, handle)
	}
	select {
	case a.quota.slots <- struct{}{}:
		defer func() { <-a.quota.slots }()
	case <-ctx.Done():
		return Info{}, context.Cause(ctx)
	}
	if err := a.AwaitQuota(ctx); err != nil {
		return Info{}, err
	}
	return a.client.call(ctx, r, func(resp *http.Response) error {
		a.quota.observe(resp.Header)
		return handle(resp)
	})
}
