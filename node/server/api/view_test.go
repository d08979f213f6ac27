package api_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/testsupport/bubble"
)

// A viewResult is the outcome of AwaitView.
type viewResult struct {
	err         error
	took        time.Duration
	stale       time.Duration // the staleness of the view, if err is nil
	stated      string        // the header Hearsay-Staleness of the response
	consistency string        // its header Hearsay-Consistency
}

// newRequest returns a request with the given header, which lists names and values.
func newRequest(ctx context.Context, method string, header ...string) *http.Request {
	r := httptest.NewRequestWithContext(ctx, method, "/", nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Add(header[i], header[i+1])
	}
	return r
}

// awaitView reads from b with the given header.
func awaitView(ctx context.Context, b api.Backend, header ...string) viewResult {
	start := time.Now()
	w := httptest.NewRecorder()
	v, err := api.AwaitView(w, newRequest(ctx, "GET", header...), b)
	result := viewResult{
		err:         err,
		took:        time.Since(start),
		stated:      w.Header().Get("Hearsay-Staleness"),
		consistency: w.Header().Get("Hearsay-Consistency"),
	}
	if err == nil {
		result.stale, _ = v.ReadView.Staleness(v.Now)
		v.Close()
	}
	return result
}

// refusalReason returns the reason in err, which must be a *kv.Error with the given status.
func refusalReason(t *testing.T, err error, status int) string {
	t.Helper()
	e, ok := errors.AsType[*kv.Error](err)
	if !ok || e.Status != status {
		t.Fatalf("the error is %v, want a refusal with status %d", err, status)
	}
	return e.Reason
}

// newStale returns a backend whose data is d old.
func newStale(t *testing.T, d time.Duration) *apitest.Backend {
	b := apitest.New(t)
	b.Step()
	b.Advance(d)
	return b
}

func TestAwaitViewSetsStaleness(t *testing.T) {
	b := newStale(t, 1250*time.Millisecond)
	for _, tt := range []struct {
		name    string
		backend api.Backend
		header  []string
		want    string
	}{
		{name: "includes half a second of clock skew", backend: b, want: "1.750"},
		{name: "at the limit", backend: b, header: []string{"Hearsay-Max-Staleness", "1.75", "Hearsay-Wait", "0"}, want: "1.750"},
		{name: "unknown", backend: unknownStaleness(b), want: "unknown"},
	} {
		if got := awaitView(t.Context(), tt.backend, tt.header...); got.err != nil || got.stated != tt.want {
			t.Errorf("%s: AwaitView states %q, %v, want %s", tt.name, got.stated, got.err, tt.want)
		}
	}
}

func TestStalenessOfRegionIgnoresASilentMember(t *testing.T) {
	silence := func(view *node.ReadView) {
		since := clock.Reading{Wall: view.Clock.Wall - int64(time.Minute), Mono: view.Clock.Mono - time.Minute}
		view.Currency = node.NewCurrency(since, view.Clock)
	}
	b := changedView{Backend: newStale(t, time.Second), change: silence}
	limit := []string{"Hearsay-Max-Staleness", "3", "Hearsay-Wait", "0"}
	ofRegion := []string{"Hearsay-Staleness-Of", "region"}

	if got := awaitView(t.Context(), b); got.err != nil || got.stated != "61.500" {
		t.Errorf("a plain read states %q, %v, want 61.500", got.stated, got.err)
	}
	if reason := refusalReason(t, awaitView(t.Context(), b, limit...).err, 503); !strings.Contains(reason, "Hearsay-Staleness-Of: region") {
		t.Errorf("a read with a limit is refused with %q, want advice about the header", reason)
	}
	for _, header := range [][]string{ofRegion, append(limit, ofRegion...)} {
		if got := awaitView(t.Context(), b, header...); got.err != nil || got.stated != "1.500" {
			t.Errorf("a read with %q states %q, %v, want 1.500", header, got.stated, got.err)
		}
	}
	refusalReason(t, awaitView(t.Context(), b, append(ofRegion, "Hearsay-Max-Staleness", "1", "Hearsay-Wait", "0")...).err, 503)
	refusalReason(t, awaitView(t.Context(), b, "Hearsay-Staleness-Of", "eu-west").err, 400)
}

func TestAwaitViewWaitsForAFreshView(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := newStale(t, time.Minute)
		results := make(chan viewResult)
		go func() { results <- awaitView(t.Context(), b, "Hearsay-Max-Staleness", "3", "Hearsay-Wait", "30") }()
		synctest.Wait()
		b.StepLate(2 * time.Second)
		got := <-results
		if got.err != nil {
			t.Fatal(got.err)
		}
		if got.stale != 2500*time.Millisecond {
			t.Errorf("the view is %v stale, want 2.5s", got.stale)
		}
		if got.stated != "2.500" {
			t.Errorf("AwaitView states %q, want 2.500: the staleness of the view that it returns", got.stated)
		}
	})
}

// racingBackend becomes fresh between ViewChanged and View.
type racingBackend struct{ *apitest.Backend }

func (b racingBackend) View() *kv.View {
	defer b.Step()
	return b.Backend.View()
}

func TestAwaitViewMissesNoFreshView(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		got := awaitView(t.Context(), racingBackend{newStale(t, time.Minute)}, "Hearsay-Max-Staleness", "1")
		if got.err != nil || got.took != 0 {
			t.Errorf("AwaitView = %v after %v, want the second view at once", got.err, got.took)
		}
	})
}

func TestAwaitViewTimesOut(t *testing.T) {
	const more = " Please try again, ask another node, or allow more staleness."
	tests := []struct {
		name   string
		header []string
		took   time.Duration
		want   string
	}{
		{"after the default wait", []string{"Hearsay-Max-Staleness", "5"}, 2 * time.Second,
			"The node may be missing writes from the last 1m0.5s, but Hearsay-Max-Staleness allows 5s (waited 2s)." + more},
		{"after the requested wait", []string{"Hearsay-Max-Staleness", "60.499", "Hearsay-Wait", ".25"}, 250 * time.Millisecond,
			"The node may be missing writes from the last 1m0.5s, but Hearsay-Max-Staleness allows 1m0.499s (waited 250ms)." + more},
		{"at once", []string{"Hearsay-Max-Staleness", "0", "Hearsay-Wait", "0"}, 0,
			"The node may be missing writes from the last 1m0.5s, but Hearsay-Max-Staleness allows 0s (waited 0s)." + more},
		{"after the longest wait", []string{"Hearsay-Max-Staleness", "1", "Hearsay-Wait", "60"}, time.Minute,
			"The node may be missing writes from the last 1m0.5s, but Hearsay-Max-Staleness allows 1s (waited 1m0s)." + more},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				got := awaitView(t.Context(), newStale(t, time.Minute), tt.header...)
				if reason := refusalReason(t, got.err, 503); reason != tt.want {
					t.Errorf("the reason is %q, want %q", reason, tt.want)
				}
				if got.took != tt.took {
					t.Errorf("AwaitView took %v, want %v", got.took, tt.took)
				}
				if got.stated != "60.500" {
					t.Errorf("AwaitView states %q, want 60.500", got.stated)
				}
			})
		})
	}
}

func TestAwaitViewSetsStalenessAtTimeout(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := newStale(t, time.Minute)
		results := make(chan viewResult)
		go func() { results <- awaitView(t.Context(), b, "Hearsay-Max-Staleness", "1") }()
		synctest.Wait()
		b.Advance(2 * time.Second)
		got := <-results
		if got.stated != "62.500" {
			t.Errorf("AwaitView states %q, want 62.500", got.stated)
		}
		if reason := refusalReason(t, got.err, 503); !strings.Contains(reason, "the last 1m2.5s,") {
			t.Errorf("the reason is %q, want 1m2.5s: two seconds went by", reason)
		}
	})
}

// unknownStaleness returns b as a backend that does not know how stale it is.
func unknownStaleness(b *apitest.Backend) api.Backend {
	return changedView{Backend: b, change: func(view *node.ReadView) { view.Currency = node.Currency{} }}
}

func TestAwaitViewRejectsUnknownStaleness(t *testing.T) {
	got := awaitView(t.Context(), unknownStaleness(apitest.New(t)), "Hearsay-Max-Staleness", "999999", "Hearsay-Wait", "0")
	if reason := refusalReason(t, got.err, 503); !strings.Contains(reason, "does not know how stale it is") {
		t.Errorf("the reason is %q, want that the staleness is unknown", reason)
	}
	if got.stated != "unknown" {
		t.Errorf("AwaitView states %q, want unknown", got.stated)
	}
}

func TestAwaitViewEndsWithItsRequestAndItsNode(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := newStale(t, time.Minute)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		wait := func(ctx context.Context) {
			ended <- awaitView(ctx, b, "Hearsay-Max-Staleness", "1", "Hearsay-Wait", "60").err
		}
		go wait(ctx)
		synctest.Wait()
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("AwaitView after the end of its request = %v, want %v", err, context.Canceled)
		}
		start := time.Now()
		go wait(t.Context())
		synctest.Wait()
		b.Stop()
		if err := <-ended; !errors.Is(err, node.ErrStopping) || time.Since(start) != 0 {
			t.Errorf("AwaitView at a node that stopped = %v after %v, want %v at once", err, time.Since(start), node.ErrStopping)
		}
	})
}

func TestAwaitViewRejectsBadHeaders(t *testing.T) {
	b := apitest.New(t)
	const number = " It must be a number of seconds, such as 2 or 0.5."
	for _, tt := range []struct{ name, value, want string }{
		{"Hearsay-Max-Staleness", "", "Invalid Hearsay-Max-Staleness of ." + number},
		{"Hearsay-Max-Staleness", "2s", "Invalid Hearsay-Max-Staleness of 2s." + number},
		{"Hearsay-Max-Staleness", "1m", "Invalid Hearsay-Max-Staleness of 1m." + number},
		{"Hearsay-Max-Staleness", "-1", "Invalid Hearsay-Max-Staleness of -1." + number},
		{"Hearsay-Max-Staleness", "+1", "Invalid Hearsay-Max-Staleness of +1." + number},
		{"Hearsay-Max-Staleness", "1e3", "Invalid Hearsay-Max-Staleness of 1e3." + number},
		{"Hearsay-Max-Staleness", "NaN", "Invalid Hearsay-Max-Staleness of NaN." + number},
		{"Hearsay-Max-Staleness", ".", "Invalid Hearsay-Max-Staleness of .." + number},
		{"Hearsay-Max-Staleness", "1.5.2", "Invalid Hearsay-Max-Staleness of 1.5.2." + number},
		{"Hearsay-Max-Staleness", "99999999999999999999", "Invalid Hearsay-Max-Staleness of 99999999999999999999." + number},
		{"Hearsay-Wait", "soon", "Invalid Hearsay-Wait of soon." + number},
		{"Hearsay-Wait", "60.001", "Invalid Hearsay-Wait of 60.001. It must be at most 60 seconds."},
	} {
		got := awaitView(t.Context(), b, tt.name, tt.value)
		if reason := refusalReason(t, got.err, 400); reason != tt.want {
			t.Errorf("%s %q is refused with %q, want %q", tt.name, tt.value, reason, tt.want)
		}
	}
	if awaitView(t.Context(), b, "Hearsay-Max-Staleness", "9", "Hearsay-Max-Staleness", "1").err == nil {
		t.Error("a request with two limits is accepted, want a refusal")
	}
}

// TestEachStateNamesItsCause compares what a client gets over HTTP with ReadView.Check, from which
// a simulated client gets its cause.
func TestEachStateNamesItsCause(t *testing.T) {
	for state := node.Joining; state <= node.Recovering; state++ {
		var want node.Refusal
		enter := func(view *node.ReadView) {
			view.State = state
			switch state {
			case node.Joining:
				view.Resolved, want = clock.Timestamp{}, node.ErrNoData
			case node.CatchingUp:
				view.NeedsSnapshot, want = true, node.ErrNoData
			case node.Recovering:
				view.NotReady, want = node.ErrRecovering.NotReady("it lacks writes"), node.ErrRecovering
			}
		}
		b := changedView{Backend: newStale(t, time.Second), change: enter}
		v := b.View()
		_, simulated := v.ReadView.Check(&node.Needs{}, v.Now)
		v.Close()

		w, r := httptest.NewRecorder(), newRequest(t.Context(), "GET", "Hearsay-Wait", "0")
		if v, err := api.AwaitView(w, r, b); err != nil {
			api.WriteError(w, api.PrepareError(w, r, nil, err))
		} else {
			v.Close()
		}
		got := node.RefusalWithCode(w.Header().Get(api.HeaderRefusal))
		if got != want || node.RefusalOf(simulated) != want {
			t.Errorf("a read at a node that is %v fails with %q over HTTP and %q by the view, want %q", state, got, simulated, want)
		}
	}
}
