package migrate

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/testsupport/bubble"
)

// nodeWith returns the client of a node without namespaces. staleness returns its staleness for the
// time since the call.
func nodeWith(staleness func(elapsed time.Duration) time.Duration) *client.Client {
	began := time.Now()
	node := accountOf(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s := staleness(time.Since(began))
		w.Header().Set("Hearsay-Staleness", fmt.Sprintf("%.3f", s.Seconds()))
		if s.Seconds() > must(strconv.ParseFloat(r.Header.Get("Hearsay-Max-Staleness"), 64)) {
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"success": false, "errors": [{"code": 10001, "message": "too stale"}]}`)
			return
		}
		fmt.Fprint(w, `{"success": true, "result": []}`)
	}))
	return &client.Client{URL: "http://node", Transport: node.do}
}

func TestAnExportNeedsTheWritesFromBeforeItBegan(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for name, tt := range map[string]struct {
		staleness func(elapsed time.Duration) time.Duration
		want      string
	}{
		"a single node":                    {func(time.Duration) time.Duration { return 0 }, ""},
		"slow links":                       {func(time.Duration) time.Duration { return 4 * time.Second }, ""},
		"a member falls silent afterwards": {func(d time.Duration) time.Duration { return max(d-time.Second, time.Second) }, ""},
		"cut off a moment before":          {func(d time.Duration) time.Duration { return d + time.Second/2 }, "the 0.5 seconds before"},
		"cut off for a year":               {func(d time.Duration) time.Duration { return d + year }, "the 31536000.0 seconds before"},
		"a proxy turns to a stale node":    {func(d time.Duration) time.Duration { return 2 * d }, "the 60.0 seconds before"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				node := nodeWith(tt.staleness)
				f := BeginExport(t.Context(), node)
				must(node.Account().Namespaces(t.Context()))
				<-time.After(time.Minute)
				must(node.Account().Namespaces(t.Context()))
				if tt.want == "" {
					check(t, f.Err())
				} else {
					wantError(t, f.Err(), tt.want)
				}
			})
		})
	}
}
