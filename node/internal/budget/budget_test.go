package budget

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

const mib = 1 << 20

// A world has a budget of 384 MiB for accounts, and runs in virtual time.
type world struct {
	*Budget
	t   *testing.T
	log *observer.ObservedLogs
}

func inWorld(t *testing.T, test func(t *testing.T, w world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		core, log := observer.New(zap.WarnLevel)
		test(t, world{Budget: New(Limits{Bytes: 512 * mib, Conns: maxConns}, zap.New(core)), t: t, log: log})
	})
}

// request begins a request on a new connection, which is released when it is shed or refused.
func (w world) request(token string, bytes int64) (*Conn, error) {
	c := w.Track(w.t.Context(), "192.0.2.1:1")
	context.AfterFunc(c.Context(), c.Release)
	err := c.Begin(token)
	if err == nil {
		err = Charge(c.Context(), bytes)
	}
	if err != nil {
		c.Release()
	}
	return c, err
}

// want requires that a request has this result after this wait.
func (w world) want(token string, bytes int64, want error, wait time.Duration) *Conn {
	w.t.Helper()
	start := time.Now()
	c, err := w.request(token, bytes)
	if !errors.Is(err, want) || time.Since(start) != wait {
		w.t.Errorf("%s asks for %d bytes: %v after %v, want %v after %v", token, bytes, err, time.Since(start), want, wait)
	}
	return c
}

// fill makes requests until one is refused.
func (w world) fill(token string, bytes int64) (conns []*Conn) {
	for {
		c, err := w.request(token, bytes)
		if err != nil {
			return conns
		}
		conns = append(conns, c)
	}
}

func TestLargestCharge(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		w.want("a", w.MaxCharge()+1, ErrTooLarge, 0)
		first := w.want("a", w.MaxCharge(), nil, 0)
		w.want("a", smallRequest-RequestBytes+1, ErrExhausted, MaxWait)
		w.want("a", smallRequest-RequestBytes, nil, 0)
		time.AfterFunc(time.Second/10, first.End)
		w.want("a", 100*mib, nil, time.Second/10)
	})
}

func TestReserveStaysFree(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		w.fill("greedy", 0)
		w.want("modest", 20*mib, nil, 0)
		if s := w.Stats(); s.Used["greedy"] != 7.0/8 || s.Shed[Cause{"greedy", Evicted}] != 0 {
			t.Errorf("%+v, want 7/8 for the greedy token, and no eviction", s)
		}
	})
}

func TestManyTokensCannotLockOutAnother(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		old := w.want("modest", 0, nil, 0)
		old.End()
		for i := range 30 {
			w.fill(fmt.Sprint("greedy", i), mib)
		}
		w.want("modest", 6*mib, nil, 0)
		if old.Context().Err() != nil {
			t.Error("the idle connection of the modest token was shed")
		}
	})
}

func TestBorrowedMemoryIsTakenBack(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		w.fill("a", mib)
		w.want("b", 120*mib, nil, patience)
		w.want("b", 120*mib, ErrExhausted, MaxWait) // b would have more than a
	})
}

func TestIdleConnectionsYieldToALargeRequest(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		for i := range 1500 {
			w.want(fmt.Sprint(i%3), 0, nil, 0).End()
		}
		w.want("import", 120*mib, nil, abandoned)
	})
}

func TestNobodyWaitsForATokenThatEvictsItself(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		old := w.Track(t.Context(), "") // its owner takes a second to release it
		if err := errors.Join(old.Begin("a"), Charge(old.Context(), 250*mib)); err != nil {
			t.Fatal(err)
		}
		old.awaitClient(time.Now())
		<-time.After(stalled)
		time.AfterFunc(time.Second, old.Release)
		time.AfterFunc(time.Millisecond, func() { w.want("b", 0, nil, 0) })
		w.want("a", 250*mib, nil, time.Second)
	})
}

func TestWaitersAreBounded(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		w.fill("a", 0)
		for range maxWaiters - 1 {
			go w.request("a", 0) //nolint:errcheck // it only takes a place
		}
		go w.want("a", 0, ErrExhausted, MaxWait)
		synctest.Wait()
		w.want("a", 0, ErrExhausted, 0)
		<-time.After(MaxWait)
		synctest.Wait()
		lines := w.log.FilterField(zap.String("token", "a")).FilterField(zap.String("remote", "192.0.2.1:1")).Len()
		if n := w.Stats().Shed[Cause{"a", Refused}]; n != maxWaiters+2 || lines != 1 {
			t.Errorf("%d refusals in %d lines of the log, want %d in one", n, lines, maxWaiters+2)
		}
	})
}

func TestRevokeEndsRequestsAndWaits(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		moved := w.want("a", 0, nil, 0)
		moved.End()
		if err := moved.Begin("b"); err != nil {
			t.Fatal(err)
		}
		conns := w.fill("a", 0)
		time.AfterFunc(time.Millisecond, func() { w.Revoke("a") })
		w.want("a", 0, ErrExhausted, time.Millisecond)
		for _, c := range conns {
			<-c.Context().Done()
		}
		if moved.Context().Err() != nil {
			t.Error("a connection that now shows another token was closed")
		}
	})
}

// The test keeps its own sum of what has been granted. Owners take time to notice that they are shed.
func TestGrantsNeverExceedTheBudget(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		var held atomic.Int64
		var clients sync.WaitGroup
		for i := range uint64(200) {
			random := rand.New(rand.NewPCG(i, 0))
			clients.Go(func() {
				for range 10 {
					c := w.Track(t.Context(), "")
					for range 3 {
						token, bytes := fmt.Sprint(random.IntN(20)), int64(1)<<random.IntN(28)
						if c.Begin(token) == nil && Charge(c.Context(), bytes) == nil {
							bytes += ConnBytes + RequestBytes
							if sum := held.Add(bytes); sum > 384*mib {
								t.Errorf("%d bytes are held", sum)
							}
							<-time.After(time.Duration(random.IntN(2000)) * time.Millisecond)
							held.Add(-bytes)
						}
						c.End()
						if random.IntN(200) == 0 {
							w.Revoke(token)
						}
					}
					c.Release()
				}
			})
		}
		clients.Wait()
		if w.used != 0 || w.closing != 0 || w.pending != 0 || len(w.waiters) != 0 {
			t.Errorf("%d bytes used, %d closing and %d waiters remain", w.used, w.closing, len(w.waiters))
		}
	})
}

func TestAccountsTakeTheirOwnTurns(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		var running atomic.Int64
		work := func() error {
			running.Add(1)
			<-t.Context().Done()
			return nil
		}
		for range runtime.GOMAXPROCS(0) + 5 {
			go Compute(w.want("a", 0, nil, 0).Context(), work) //nolint:errcheck // the test counts the calls
		}
		go Compute(w.want("b", 0, nil, 0).Context(), work) //nolint:errcheck // as above
		synctest.Wait()
		if got, want := running.Load(), int64(runtime.GOMAXPROCS(0)+1); got != want {
			t.Errorf("%d computations run, want %d", got, want)
		}
	})
}

func TestPace(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		c := w.want("a", 0, nil, 0)
		var pace Pace
		for _, step := range []struct {
			allowed, takes time.Duration
			bytes          int
			err            error
		}{
			{allowed: Grace, takes: 3 * time.Second, bytes: MinRate},
			{allowed: Grace - 2*time.Second, bytes: 100 * mib},
			{allowed: MaxPause, takes: MaxPause, err: os.ErrDeadlineExceeded},
		} {
			<-time.After(time.Hour) // the node's own time does not count
			_, _ = pace.Transfer(c, func(deadline time.Time) (int, error) {
				if got := time.Until(deadline); got != step.allowed {
					t.Errorf("the client has %v, want %v", got, step.allowed)
				}
				<-time.After(step.takes)
				return step.bytes, step.err
			})
		}
		if n := w.Stats().Shed[Cause{"a", Slow}]; n != 1 {
			t.Errorf("%d slow clients are counted, want 1", n)
		}
	})
}
