package chaos_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/chaos"
	"hearsay/store"
)

func TestArrivalsAreBounded(t *testing.T) {
	const kept, onPage = 1 << 14, 1 << 11
	var a chaos.Arrivals
	page := func(from uint64) (p client.ArrivalsPage) {
		t.Helper()
		w := httptest.NewRecorder()
		a.ServeHTTP(w, httptest.NewRequest(http.MethodGet, fmt.Sprint(client.ArrivalsPath, "?from=", from), nil))
		if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil {
			t.Fatal(err)
		}
		return p
	}
	add := func(n int) {
		for range n {
			a.Arrived(node.Arrival{Key: store.Key{Name: "k"}})
		}
		a.Published("a", &node.ReadView{Resolved: clock.Timestamp{Wall: 1}})
	}
	want := func(from uint64, first, next uint64) {
		t.Helper()
		p := page(from)
		if p.From != first || p.Next != next {
			t.Errorf("from %d: the page is from %d to %d, want from %d to %d", from, p.From, p.Next, first, next)
		}
		if more := len(page(next).Arrivals) > 0; p.More != more {
			t.Errorf("from %d: More is %t, want %t", from, p.More, more)
		}
		if len(p.Arrivals) != int(next-first) {
			t.Errorf("from %d: %d arrivals, want %d", from, len(p.Arrivals), next-first)
		}
	}
	want(0, 0, 0)
	add(kept)
	want(0, 0, onPage)
	want(kept-1, kept-1, kept)
	want(kept+1, 0, onPage) // the node has started again since
	add(1)
	want(0, 1, 1+onPage)
}

func TestArrivalsNeedFrom(t *testing.T) {
	var a chaos.Arrivals
	w := httptest.NewRecorder()
	a.ServeHTTP(w, httptest.NewRequest(http.MethodGet, client.ArrivalsPath, nil))
	if w.Code != http.StatusBadRequest {
		t.Errorf("without from: %d, want 400", w.Code)
	}
}

// A busyClient calls during while it receives a response.
type busyClient struct {
	*httptest.ResponseRecorder
	during func()
}

func (c busyClient) Write(p []byte) (int, error) {
	c.during()
	return len(p), nil
}

// The test deadlocks if the node's loop has to wait for a client.
func TestUnreadArrivalsDoNotBlockTheNode(*testing.T) {
	var a chaos.Arrivals
	w := busyClient{ResponseRecorder: httptest.NewRecorder(), during: func() { a.Published("a", new(node.ReadView)) }}
	a.ServeHTTP(w, httptest.NewRequest("GET", "/?from=0", nil))
}
