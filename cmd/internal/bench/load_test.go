package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/testsupport/bubble"
)

// A fakeNode returns the status of its response, and how long that takes in virtual time.
type fakeNode func(*http.Request) (status int, takes time.Duration)

func (f fakeNode) RoundTrip(r *http.Request) (*http.Response, error) {
	status, takes := f(r)
	if !SleepUntil(r.Context(), time.Now().Add(takes)) {
		return nil, r.Context().Err()
	}
	return &http.Response{
		StatusCode: status,
		Status:     fmt.Sprint(status),
		Header:     http.Header{"Hearsay-Node": {"n"}},
		Body:       io.NopCloser(strings.NewReader(`{"errors":[{"code":10009}]}`)), // key not found
	}, nil
}

func hangs(*http.Request) (int, time.Duration) { return http.StatusOK, time.Hour }

// thousandGets returns a load of 1000 gets in 10 s.
func thousandGets() Config {
	return Config{
		Nodes:      []string{"http://a", "http://b"},
		Namespace:  "notes",
		Rate:       100,
		For:        10 * time.Second,
		Keys:       1000,
		MaxPending: 1000,
		Timeout:    time.Minute,
	}
}

// The node stalls for the first 5 s. A generator that waits for each response would see only one
// slow request.
func TestNoCoordinatedOmission(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		wakes := time.Now().Add(5 * time.Second)
		node := fakeNode(func(*http.Request) (int, time.Duration) { return http.StatusOK, time.Until(wakes) })
		var seconds []Second
		r := run(t.Context(), thousandGets(), node, func(s Second) { seconds = append(seconds, s) })
		if got := r.Gets.TotalCount(); got != 1000 {
			t.Errorf("%d gets succeed, want 1000", got)
		}
		// The slowest tenth of the gets was due in the first second, and waited for 4 s or more.
		if got := r.Gets.Percentile(90).Round(100 * time.Millisecond); got != 4*time.Second {
			t.Errorf("p90 is %v, want 4s", got)
		}
		if len(seconds) < 9 {
			t.Fatalf("progress was reported %d times, want once a second", len(seconds))
		}
		if seconds[2].Succeeded != 0 || seconds[7].Succeeded == 0 {
			t.Errorf("the progress is %v, want successes only after 5 s", seconds)
		}
	})
}

func TestRequestsFollowTheConfig(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		seen := map[string]int{} // the number of requests by node, by path and by kind
		node := fakeNode(func(r *http.Request) (int, time.Duration) {
			mu.Lock()
			defer mu.Unlock()
			seen[r.URL.Host]++
			seen[r.URL.Path]++
			seen[fmt.Sprintf("%s of %d bytes at level %q", r.Method, r.ContentLength, r.Header.Get("Hearsay-Write"))]++
			return http.StatusNotFound, 0
		})
		c := thousandGets()
		c.Puts = 0.25
		c.Skew = 2
		c.Size = 7
		c.Level = "all"
		r := run(t.Context(), c, node, nil)
		const gets, puts = `GET of 0 bytes at level ""`, `PUT of 7 bytes at level "all"`
		const tolerance = 40
		for what, want := range map[string]int{
			"a":      500,
			"b":      500,
			gets:     750,
			puts:     250,
			"/key-0": 608, // with the exponent 2, key n has the probability 6/π² / (n+1)²
			"/key-1": 152,
		} {
			if got := seen[what]; got < want-tolerance || got > want+tolerance {
				t.Errorf("%s: %d requests, want about %d", what, got, want)
			}
		}
		if r.Gets.Errors != 0 {
			t.Errorf("gets fail with %v, want a missing key to count as a success", r.Gets.Reasons)
		}
		if int(r.Puts.Reasons["404 Not Found"]) != seen[puts] {
			t.Errorf("puts fail with %v, want status 404 for all %d", r.Puts.Reasons, seen[puts])
		}
	})
}

func TestPendingRequestsAreBounded(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := thousandGets()
		c.MaxPending = 30
		got := run(t.Context(), c, fakeNode(hangs), nil).Gets.Reasons
		if got[node.ErrNoResponse.Error()] != 30 || got[errNotSent.Error()] != 970 {
			t.Errorf("the errors are %v, want 30 sent requests and 970 others", got)
		}
	})
}

func TestReasonsAreBounded(t *testing.T) {
	l := newLatencies()
	for i := range maxReasons + 1 {
		l.add(0, fmt.Errorf("reason %d", i))
	}
	if len(l.Reasons) != maxReasons || l.Errors != maxReasons+1 {
		t.Errorf("%d errors have %d reasons, want %d and one more error", l.Errors, len(l.Reasons), maxReasons)
	}
}

func TestInterruptionDoesNotWaitForResponses(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if r := run(ctx, thousandGets(), fakeNode(hangs), nil); r.Took != time.Second || r.Gets.Errors != 0 {
			t.Errorf("the run took %v with errors %v, want 1s and none", r.Took, r.Gets.Reasons)
		}
	})
}

// The checkers need to know whether a write may have reached its node.
func TestReasonTellsALostConnectionFromANodeThatIsDown(t *testing.T) {
	dies := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer dies.Close()
	for url, want := range map[string]error{dies.URL: node.ErrConnectionLost, "http://127.0.0.1:0": node.ErrDown} {
		_, err := client.New(url).Put(t.Context(), "n", "k", nil)
		if !errors.Is(client.RefusalOf(err), want) {
			t.Errorf("a put at %s has error %v, want %v", url, err, want)
		}
	}
}

func TestRunRejectsInvalidConfig(t *testing.T) {
	for want, change := range map[string]func(*Config){
		"nodes": func(c *Config) { c.Nodes = nil },
		"rate":  func(c *Config) { c.Rate = math.NaN() },
		"lasts": func(c *Config) { c.For = 0 },
		"puts":  func(c *Config) { c.Puts = 1.1 },
		"keys":  func(c *Config) { c.Keys = 0 },
		"skew":  func(c *Config) { c.Skew = 1 },
		"bytes": func(c *Config) { c.Size = -1 },
	} {
		c := thousandGets()
		change(&c)
		if _, err := Run(t.Context(), c, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one about %q", err, want)
		}
	}
}
