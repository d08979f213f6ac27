package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/node"
	"hearsay/node/testsupport/bubble"
	"hearsay/store"
)

var (
	errTimeout = errors.New("timed out")
	errClosed  = errors.New("closed")
)

// named returns an input that a test can tell from others.
func named(name string) node.Input { return node.PeerDown{ID: store.NodeID(name)} }

func (q *inbox) client(name string, size int64) item {
	return item{notification: named(name), size: size, queueLimit: &q.clients}
}

func (q *inbox) peer(name string, size int64) item {
	return item{notification: named(name), size: size, queueLimit: &q.peers}
}

func smallInbox() *inbox {
	return newInbox(limit{count: 3, bytes: 100}, limit{count: 3, bytes: 100})
}

// mustPut puts items that fit.
func mustPut(t *testing.T, q *inbox, items ...item) {
	t.Helper()
	for _, it := range items {
		w, err := q.tryPut(it)
		if w != nil || err != nil {
			t.Fatalf("%v of %d bytes was not accepted at once (%v)", it.notification, it.size, err)
		}
	}
}

func names(items []item) string {
	var s string
	for _, it := range items {
		s += string(it.notification.(node.PeerDown).ID)
	}
	return s
}

func TestInboxTake(t *testing.T) {
	tests := []struct {
		name  string
		sizes []int64
		want  []string // one element per step of at most 50 bytes
	}{
		{"nothing", nil, []string{""}},
		{"everything that waits", []int64{10, 10, 10}, []string{"abc", ""}},
		{"exactly one step", []int64{25, 25}, []string{"ab", ""}},
		{"one byte over", []int64{25, 26}, []string{"a", "b", ""}},
		{"a larger one goes alone", []int64{10, 60, 10}, []string{"a", "b", "c", ""}},
		{"nothing overtakes", []int64{40, 20, 5}, []string{"a", "bc", ""}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			q := smallInbox()
			for i, size := range tt.sizes {
				mustPut(t, q, q.peer(string(rune('a'+i)), size))
			}
			for i, want := range tt.want {
				if got := names(q.take(nil, 50)); got != want {
					t.Errorf("step %d took %q, want %q", i, got, want)
				}
			}
		})
	}
}

func TestInboxWakesForRemainingInputs(t *testing.T) {
	q := smallInbox()
	mustPut(t, q, q.peer("a", 40), q.peer("b", 40))
	<-q.wake
	q.take(nil, 50)
	select {
	case <-q.wake:
	default:
		t.Error("the loop is not woken for the input that take left behind")
	}
}

func TestInboxBounds(t *testing.T) {
	tests := []struct {
		name  string
		sizes []int64
		next  int64
		fits  bool
	}{
		{"below the count", []int64{1, 1}, 1, true},
		{"at the count", []int64{1, 1, 1}, 1, false},
		{"to the last byte", []int64{60}, 40, true},
		{"one byte over", []int64{60}, 41, false},
		{"too large but alone", nil, 1000, true},
		{"behind one too large", []int64{1000}, 0, false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			q := smallInbox()
			for _, size := range tt.sizes {
				mustPut(t, q, q.client("x", size))
			}
			w, err := q.tryPut(q.client("y", tt.next))
			if err != nil || (w == nil) != tt.fits {
				t.Errorf("with %v waiting, %d bytes accepted = %v (%v), want %v", tt.sizes, tt.next, w == nil, err, tt.fits)
			}
			mustPut(t, q, q.peer("z", 1)) // the other queue has its own limit
		})
	}
}

func TestInboxWaitsInOrder(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		q := smallInbox()
		mustPut(t, q, q.client("a", 50), q.client("b", 50))
		for _, late := range []item{q.client("c", 80), q.client("d", 10)} {
			go func() {
				if err := q.put(t.Context(), late, time.Minute, errTimeout); err != nil {
					t.Errorf("put %v: %v", late.notification, err)
				}
			}()
			synctest.Wait()
		}
		got := q.take(nil, 1000)
		q.release(&q.clients, 1, got[0].size)
		// d would fit, but c came first and does not.
		if held := q.status("", &q.clients); held.Waiting != 2 {
			t.Errorf("%d wait with 50 bytes free, want 2: no input may overtake", held.Waiting)
		}
		if w, _ := q.tryPut(q.client("e", 1)); w == nil {
			t.Error("a new input overtook the waiters")
		}
		q.release(&q.clients, 1, got[1].size)
		synctest.Wait()
		if got := names(q.take(nil, 1000)); got != "cde" {
			t.Errorf("accepted %q, want %q", got, "cde")
		}
	})
}

func TestInboxStopsWaiting(t *testing.T) {
	full := func(t *testing.T) *inbox {
		q := smallInbox()
		mustPut(t, q, q.client("full", 100))
		return q
	}
	t.Run("after the timeout", func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			q := full(t)
			begun := time.Now()
			err := q.put(t.Context(), q.client("x", 1), 2*time.Second, errTimeout)
			if waited := time.Since(begun); !errors.Is(err, errTimeout) || waited != 2*time.Second {
				t.Errorf("put = %v after %v, want %v after 2s", err, waited, errTimeout)
			}
			if held := q.status("", &q.clients); held.Waiting != 0 || held.Count != 1 {
				t.Errorf("the queue has %+v after a put that gave up, want one input and no waiter", held)
			}
		})
	})
	t.Run("when the context ends", func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			q := full(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := q.put(ctx, q.client("x", 1), time.Minute, errTimeout); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("put = %v, want %v", err, context.DeadlineExceeded)
			}
		})
	})
	t.Run("when an earlier waiter gives up", func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			q := smallInbox()
			mustPut(t, q, q.client("a", 50))
			go func() { _ = q.put(t.Context(), q.client("large", 60), time.Second, errTimeout) }()
			synctest.Wait()
			if err := q.put(t.Context(), q.client("small", 10), time.Minute, errTimeout); err != nil {
				t.Errorf("put = %v, want nil when the larger one before gave up", err)
			}
		})
	})
}

func TestInboxCloseQueue(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		q := smallInbox()
		mustPut(t, q, q.client("a", 100))
		waiting := make(chan error)
		go func() { waiting <- q.put(t.Context(), q.client("b", 1), 0, nil) }()
		synctest.Wait()
		q.closeQueue(&q.clients, errClosed)
		q.closeQueue(&q.clients, errTimeout) // the first reason stays
		if err := <-waiting; !errors.Is(err, errClosed) {
			t.Errorf("a waiter got %v, want %v", err, errClosed)
		}
		if err := q.put(t.Context(), q.client("c", 1), 0, nil); !errors.Is(err, errClosed) {
			t.Errorf("put after closeQueue = %v, want %v", err, errClosed)
		}
		mustPut(t, q, q.peer("p", 1))
		select {
		case <-q.clients.drained:
			t.Error("drained with an input still there")
		default:
		}
		q.take(nil, 1000)
		q.release(&q.clients, 1, 100)
		<-q.clients.drained
	})
}
