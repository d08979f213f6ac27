package client_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/testsupport/bubble"
)

// A mockAPI answers every request with success, and with the values of Ratelimit that it returns.
type mockAPI func() []string

func (limits mockAPI) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header()["Ratelimit"] = limits()
	fmt.Fprint(w, `{"success":true}`)
	return w.Result(), nil
}

func (limits mockAPI) account() *client.Account {
	return client.Cloudflare(&client.Client{URL: "http://127.0.0.1", Transport: limits}, "a")
}

func TestARequestWaitsForEveryLimitThatIsNearlyUsedUp(t *testing.T) {
	for _, tt := range []struct {
		header []string
		want   time.Duration
	}{
		{nil, 0},
		{[]string{`"default";r=21;t=30`}, 0},
		{[]string{`"default";r=20;t=30`}, 30 * time.Second},
		{[]string{`"default"; t=200; pk=:YQ==:; r=0`}, 200 * time.Second}, // longer than the timeout
		{[]string{`"burst";r=1;t=2, "default";r=15;t=90, "day";r=900;t=250`}, 90 * time.Second},
		{[]string{`"default";r=900;t=250`, `"burst";r=1;t=2`}, 2 * time.Second},
		{[]string{`"a\";r=0;t=9,";r=50;t=30`}, 0},
		{[]string{`"default";r=0;t=0`}, time.Second},
		{[]string{`"default";r=0;t=999999999999999`}, 5 * time.Minute},
		{[]string{`"default";t=30, "b";r=few;t=30, "c";r=-1;t=30, ;,"`}, 0},
	} {
		bubble.Test(t, func(t *testing.T) {
			a := mockAPI(func() []string { return tt.header }).account()
			var announced time.Duration
			a.OnQuotaWait = func(wait time.Duration) { announced += wait }
			began := time.Now()
			for range 2 {
				if _, err := a.Get(t.Context(), "id", "k"); err != nil {
					t.Fatal(err)
				}
			}
			if got := time.Since(began); got != tt.want || announced != tt.want {
				t.Errorf("%q: waited for %v of virtual time and announced %v, want %v", tt.header, got, announced, tt.want)
			}
		})
	}
}

func TestParallelRequestsStayBelowTheQuota(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const quota = 100
		var mu sync.Mutex
		var renewal time.Time
		remaining, fewest := 0, quota
		a := mockAPI(func() []string {
			mu.Lock()
			if !time.Now().Before(renewal) {
				renewal, remaining = time.Now().Add(time.Minute), quota
			}
			remaining--
			fewest = min(fewest, remaining)
			header := fmt.Sprintf(`"default";r=%d;t=%v`, max(remaining, 0), math.Ceil(time.Until(renewal).Seconds()))
			delay := time.Duration(1+remaining*remaining%7) * 50 * time.Millisecond // so that responses overtake each other
			mu.Unlock()
			<-time.After(delay)
			return []string{header}
		}).account()

		var requests sync.WaitGroup
		for range 5 * quota {
			requests.Go(func() {
				if _, err := a.Metadata(t.Context(), "id", "k"); err != nil {
					t.Error(err)
				}
			})
		}
		requests.Wait()
		if fewest < 10 || fewest > 20 {
			t.Errorf("%d requests of the quota were left, want 10 to 20", fewest)
		}
	})
}

func TestTheWaitForTheQuotaCanBeInterrupted(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := mockAPI(func() []string { return []string{`"default";r=0;t=300`} }).account()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		a.OnQuotaWait = func(time.Duration) { cancel() }
		for _, want := range []error{nil, context.Canceled} {
			if _, err := a.Get(ctx, "id", "k"); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	})
}
