package budget

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// overhead is what a request on a new connection holds before its first charge.
const overhead = ConnBytes + RequestBytes

// stuck returns a connection that was shed while it held bytes, and that its owner has not released yet.
func (w world) stuck(bytes int64) *Conn {
	w.t.Helper()
	c := w.Track(w.t.Context(), "")
	if err := errors.Join(c.Begin("stuck"), Charge(c.Context(), bytes-overhead)); err != nil {
		w.t.Fatal(err)
	}
	w.Revoke("stuck")
	return c
}

// wantHeld requires that token holds this many bytes.
func (w world) wantHeld(token string, want int64) {
	w.t.Helper()
	if got := w.Stats().Used[token]; got != float64(want)/(384*mib) {
		w.t.Errorf("%s holds %.0f bytes, want %d", token, got*384*mib, want)
	}
}

func TestReserveIsForASixteenth(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		w.fill("greedy", 0)
		w.want("a", 24*mib-overhead, nil, 0).Release()
		w.want("a", 24*mib-overhead+1, nil, patience)
	})
}

func TestClosingConnectionsLeaveTheReserveFree(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		stuck := w.stuck(280 * mib)
		large := w.want("large", 56*mib-overhead, nil, 0) // together they hold seven eighths
		if err := Charge(large.Context(), 1); !errors.Is(err, ErrExhausted) {
			t.Errorf("a byte of the reserve: %v, want ErrExhausted", err)
		}
		w.wantHeld("large", 56*mib)
		w.want("modest", mib, nil, 0)
		time.AfterFunc(time.Millisecond, stuck.End)
		w.want("large", 100*mib, nil, time.Millisecond)
	})
}

func TestShedConnectionGetsNothing(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		c := w.stuck(mib)
		if s := w.Stats(); len(s.Used) != 1 || s.Shed[Cause{Token: "stuck", Reason: Revoked}] != 0 {
			t.Errorf("%+v, want the revoked token forgotten", s)
		}
		_, transfer := new(Pace).Transfer(c, func(time.Time) (int, error) { return 0, nil })
		for i, err := range []error{transfer, Charge(c.Context(), 1), Compute(c.Context(), func() error { return nil }), c.Begin("a")} {
			if !errors.Is(err, ErrExhausted) {
				t.Errorf("call %d: %v, want ErrExhausted", i, err)
			}
		}
	})
}

func TestStalledConnectionsAreEvictedAtOnceAndInOrder(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		conns := w.fill("a", 9*mib-overhead) // exactly three quarters
		for i, c := range conns {
			go new(Pace).Transfer(c, func(time.Time) (int, error) { //nolint:errcheck // the test watches the context
				if i > 0 { // the first client has responded, and now waits for the node
					<-c.Context().Done()
				}
				return 0, nil
			})
			<-time.After(stalled)
		}
		w.want("b", 4*9*mib-overhead, nil, 0)
		for i, c := range conns {
			if evicted := c.Context().Err() != nil; evicted != (1 <= i && i <= 4) {
				t.Errorf("connection %d: evicted is %v, want that for the four that have been silent for longest", i, evicted)
			}
		}
	})
}

func TestLongQueueEvictsWithoutPatience(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		w.want("b", 30*mib, nil, 0)
		w.fill("a", 0)
		for range maxWaiters / 4 {
			go w.request("b", 0) //nolint:errcheck // it only takes a place
		}
		synctest.Wait()
		w.want("b", 0, nil, 0)
	})
}

func TestModestTokensAreNotEvictedForALargeRequest(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		for i := range 1000 {
			w.want(fmt.Sprint(i%10), 0, nil, 0).End()
		}
		w.want("import", 120*mib, ErrExhausted, MaxWait)
	})
}
