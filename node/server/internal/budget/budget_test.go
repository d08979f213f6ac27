package budget

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/node/testsupport/bubble"
)

const mib = 1 << 20

// A world has a budget with 256 MiB for reservations, which is two fifths of 640 MiB. It runs in
// virtual time.
type world struct {
	*Budget
	t   *testing.T
	log *observer.ObservedLogs
}

func inWorld(t *testing.T, test func(t *testing.T, w world)) {
	t.Helper()
	bubble.Test(t, func(t *testing.T) {
		core, log := observer.New(zap.WarnLevel)
		test(t, world{Budget: New(Limits{Bytes: 640 * mib, Conns: maxConns}, zap.New(core)), t: t, log: log})
	})
}

// begin starts a request of token on c.
func begin(c *Conn, token string, bytes int64) error {
	if err := c.Admit(c.Context(), token); err != nil {
		return err
	}
	if _, err := c.Begin(c.Context()); err != nil {
		return err
	}
	return Reserve(c.Context(), bytes)
}

// request begins a request on a new connection, which is released when it is shed or refused.
func (w world) request(token string, bytes int64) (*Conn, error) {
	c := w.Track(w.t.Context(), "192.0.2.1:1")
	context.AfterFunc(c.Context(), c.Release)
	err := begin(c, token, bytes)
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

func TestLargestReservation(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		w.want("a", w.MaxReservation()+1, ErrTooLarge, 0)
		first := w.want("a", w.MaxReservation(), nil, 0)
		w.want("a", CallBytes+1, ErrExhausted, MaxWait)
		w.want("a", CallBytes, nil, 0)
		time.AfterFunc(time.Second, first.End)
		w.want("a", 100*mib, nil, time.Second)
	})
}

func TestNewcomerWaitsForAnImport(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		running := w.want("import", 200*mib, nil, 0)
		w.want("other", 100*mib, ErrExhausted, MaxWait)
		w.want("other", 10*mib, nil, 0)
		if running.Context().Err() != nil {
			t.Error("the import was aborted")
		}
	})
}

func TestOneTokenLeavesAQuarter(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		if got := len(w.fill("greedy", mib)); got != 192 {
			t.Errorf("one token gets %d MiB of 256, want 192", got)
		}
		w.want("other", 25*mib, nil, 0)
	})
}

func TestManyTokensCannotLockOutAnother(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		for i := range 8 { // the first two leave only the headroom
			w.fill(fmt.Sprint("greedy", i), mib)
			w.fill(fmt.Sprint("greedy", i), 0)
		}
		w.want("modest", 2*mib, nil, 0)
	})
}

func TestTokenThatHoldsLeastGoesFirst(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		w.want("a", 20*mib, nil, 0)
		blocker := w.want("c", 200*mib, nil, 0)
		go w.want("a", 150*mib, ErrExhausted, MaxWait)
		synctest.Wait()
		time.AfterFunc(time.Second, blocker.End)
		w.want("b", 150*mib, nil, time.Second)
		<-time.After(MaxWait) // until the other request has been refused
	})
}

func TestSmallClaimPassesALargeOne(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		held := w.fill("a", 10*mib)
		go w.want("a", 150*mib, ErrExhausted, MaxWait)
		synctest.Wait()
		time.AfterFunc(time.Second, held[0].End)
		w.want("a", 10*mib, nil, time.Second)
		<-time.After(MaxWait) // until the other request has been refused
	})
}

func TestWaitsOfARequestAddUp(t *testing.T) {
	inWorld(t, func(_ *testing.T, w world) {
		w.want("a", w.MaxReservation(), nil, 0)
		calls := w.fill("a", 0)
		time.AfterFunc(MaxWait/2, calls[0].End)
		w.want("a", mib, ErrExhausted, MaxWait)
	})
}

func TestGrowingRequestsDoNotBlockEachOther(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		conns := w.fill("a", 60*mib)
		if TryReserve(conns[0].Context(), 200*mib) {
			t.Error("a request grows to 200 MiB beside two others of 60")
		}
		if got := w.Reserved(); got != 3*60*mib {
			t.Errorf("%d MiB are reserved after a failed attempt to grow, want 180", got/mib)
		}
		var requests sync.WaitGroup
		for _, c := range conns {
			requests.Go(func() {
				defer c.End()
				if err := Reserve(c.Context(), 200*mib); err != nil {
					t.Error(err)
				}
			})
		}
		requests.Wait()
	})
}

// Clients that keep their idle connections until Begin tells them to close leave room for the new
// connections of every token.
func TestIdleConnectionsBlockNobody(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		for _, tokens := range []int{1, 3} {
			for i := range 3000 {
				c := w.Track(t.Context(), "")
				if err := c.Admit(c.Context(), fmt.Sprint(i%tokens)); err != nil {
					t.Fatalf("connection %d of %d tokens: %v", i, tokens, err)
				}
				mustClose, _ := c.Begin(c.Context())
				c.End()
				if mustClose {
					c.Release()
				}
			}
		}
		if used := w.Stats("0").Used["0"]; used < 0.66 {
			t.Errorf("the first token keeps %.2f of the connection slots, want two thirds", used)
		}
	})
}

func TestRefusalsAreCountedAndLoggedOnce(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		w.fill("a", 0)
		w.want("a", 0, ErrExhausted, MaxWait)
		synctest.Wait()
		lines := w.log.FilterField(zap.String("token", "a")).FilterField(zap.String("remote", "192.0.2.1:1")).Len()
		if lines != 1 {
			t.Errorf("the log has %d lines about the refusals, want 1", lines)
		}
		if n := w.Stats().Shed[Cause{Token: "a", Reason: Refused}]; n != 2 {
			t.Errorf("%d refusals are counted, want 2, including the one that ends fill", n)
		}
	})
}

func TestRevokeEndsRequestsAndWaits(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		moved := w.want("a", 0, nil, 0)
		moved.End()
		if err := begin(moved, "b", 0); err != nil {
			t.Fatal(err)
		}
		conns := w.fill("a", 0)
		time.AfterFunc(time.Millisecond, func() { w.Revoke("a") })
		start := time.Now()
		waiter, _ := w.request("a", 0) // it may get the call of a closed connection first
		for _, c := range append(conns, waiter) {
			<-c.Context().Done()
		}
		if took := time.Since(start); took != time.Millisecond {
			t.Errorf("the connections were closed after %v, want 1ms", took)
		}
		if moved.Context().Err() != nil {
			t.Error("a connection that now shows another token was closed")
		}
	})
}

// The test keeps its own sum of what has been granted.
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
						token := fmt.Sprint(random.IntN(100))
						bytes := int64(2*CallBytes) << random.IntN(10)
						if begin(c, token, bytes) == nil {
							if sum := held.Add(bytes); sum > 256*mib {
								t.Errorf("%d bytes are held, want at most 256 MiB", sum)
							}
							<-time.After(time.Duration(random.IntN(2000)) * time.Millisecond)
							held.Add(-bytes)
							_ = AcquireCPU(c.Context()) // End must return it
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
		semaphores := map[string]*semaphore{
			"connection slots": &w.connSlots,
			"calls":            &w.calls,
			"memory":           &w.memory,
			"CPU slots":        &w.cpuSlots,
		}
		for name, s := range semaphores {
			if s.used != 0 || len(s.waiting) != 0 {
				t.Errorf("%s: %d units are still in use, and %d tokens wait", name, s.used, len(s.waiting))
			}
		}
	})
}

func TestOneTokenLeavesACPUSlotForOthers(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		w.cpuSlots.size = minCPUSlots
		var running atomic.Int64
		work := func() error {
			running.Add(1)
			<-t.Context().Done()
			return nil
		}
		for range 10 {
			go Compute(w.want("a", 0, nil, 0).Context(), work) //nolint:errcheck // the test counts the calls
		}
		synctest.Wait()
		if got := running.Load(); got != 2 {
			t.Errorf("one token runs %d computations, want 2", got)
		}
		if err := AcquireCPU(w.want("b", 0, nil, 0).Context()); err != nil {
			t.Error(err)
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
		if n := w.Stats().Shed[Cause{Token: "a", Reason: Slow}]; n != 1 {
			t.Errorf("%d slow clients are counted, want 1", n)
		}
	})
}

// Package net/http cancels the context of a request whose client has closed only its sending side.
func TestRequestThatNeedNotWaitIgnoresItsContext(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		c := w.Track(t.Context(), "192.0.2.1:1")
		ctx, cancel := context.WithCancel(c.Context())
		cancel()
		if err := c.Admit(ctx, "a"); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Begin(ctx); err != nil {
			t.Fatal(err)
		}
	})
}
