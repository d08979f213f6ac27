package chaos_test

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/clock"
	"hearsay/node/fault"
	"hearsay/node/server/chaos"
	"hearsay/node/testsupport/bubble"
	"hearsay/node/wan"
)

// A systemClock counts Mono from its start, and Wall from 1970. It reports a minute of sleep.
type systemClock struct{ start time.Time }

func (s systemClock) Read() clock.Reading {
	d := time.Since(s.start)
	return clock.Reading{Wall: int64(d), Mono: d, Slept: time.Minute}
}

func newMachine() *chaos.Machine {
	return chaos.NewMachine(wan.Node{Region: "eu", Name: "a"}, systemClock{time.Now()})
}

// at returns a fault that affects the machine of newMachine.
func at(s fault.Spec) fault.Fault { return fault.Fault{Spec: s, On: []string{"eu"}} }

func TestClock(t *testing.T) {
	step := at(fault.ClockStep{By: -time.Hour})
	fast := at(fault.ClockDrift{Rate: 100_000})
	slow := at(fault.ClockDrift{Rate: -100_000})
	other := fast
	other.On = []string{"us"}
	for _, tt := range []struct {
		name       string
		faults     []fault.Fault
		wall, mono time.Duration // gained after 10 s
	}{
		{"none", nil, 0, 0},
		{"at another node", []fault.Fault{other}, 0, 0},
		{"step", []fault.Fault{step}, -time.Hour, 0},
		{"two steps", []fault.Fault{step, step}, -2 * time.Hour, 0},
		{"fast", []fault.Fault{fast}, time.Second, time.Second},
		{"slow, and a step", []fault.Fault{slow, step}, -time.Hour - time.Second, -time.Second},
		{"more drift than the maximum", []fault.Fault{slow, slow, slow}, -time.Second, -time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				m := newMachine()
				m.Apply(tt.faults)
				<-time.After(10 * time.Second)
				r := m.Clock().Read()
				if wall, mono := time.Duration(r.Wall)-10*time.Second, r.Mono-10*time.Second; wall != tt.wall || mono != tt.mono {
					t.Errorf("after 10 s the clocks have gained %v and %v, want %v and %v", wall, mono, tt.wall, tt.mono)
				}
				if r.Slept != time.Minute {
					t.Errorf("Slept = %v, want the minute that the system reports", r.Slept)
				}
				m.Apply(nil)
				<-time.After(time.Second)
				if r := m.Clock().Read(); r.Wall != int64(11*time.Second) || r.Mono != 11*time.Second+tt.mono {
					t.Errorf("1 s after the faults: %+v, want the right wall clock, and %v gained by the other", r, tt.mono)
				}
			})
		})
	}
}

// The clock is monotonic across goroutines, even while the drift changes.
func TestMonotonicClockNeverRunsBack(t *testing.T) {
	m := newMachine()
	var mu sync.Mutex
	var last time.Duration
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for range 20_000 {
				mu.Lock()
				now := m.Clock().Read().Mono
				if now < last {
					t.Errorf("Mono is %v after %v", now, last)
				}
				last = now
				mu.Unlock()
			}
		})
	}
	for range 1000 {
		m.Apply([]fault.Fault{at(fault.ClockDrift{Rate: -100_000})})
		m.Apply([]fault.Fault{at(fault.ClockDrift{Rate: 100_000})})
	}
	readers.Wait()
}

func TestDisk(t *testing.T) {
	const wait = 10 * time.Second // until all faults end
	for _, tt := range []struct {
		name, file string
		spec       fault.Spec
		took       time.Duration
		err        error
	}{
		{"none", "1.log", fault.ProcCrash{}, 0, nil},
		{"slow", "1.log", fault.DiskSlow{By: time.Second}, time.Second, nil},
		{"slow until the fault ends", "1.log", fault.DiskSlow{By: time.Minute}, wait, nil},
		{"stalled", "1.log", fault.DiskStall{}, wait, nil},
		{"failing", "1.log", fault.DiskFsyncFail{}, 0, errorfs.ErrInjected},
		{"failing, but no log", "1.sst", fault.DiskFsyncFail{}, 0, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				m := newMachine()
				f, err := m.FS().Create(filepath.Join(t.TempDir(), tt.file), vfs.WriteCategoryUnspecified)
				if err != nil {
					t.Fatal(err)
				}
				defer f.Close()
				m.Apply([]fault.Fault{at(tt.spec)})
				time.AfterFunc(wait, func() { m.Apply(nil) })
				start := time.Now()
				if err := f.Sync(); !errors.Is(err, tt.err) || time.Since(start) != tt.took {
					t.Errorf("Sync took %v, %v, want %v, %v", time.Since(start), err, tt.took, tt.err)
				}
				if m.SyncFailed() != (tt.err != nil) {
					t.Errorf("SyncFailed = %t after %v", m.SyncFailed(), tt.err)
				}
				<-time.After(wait)
			})
		})
	}
}

func TestFullDisk(t *testing.T) {
	m := newMachine()
	free := func() uint64 {
		usage, err := m.FS().GetDiskUsage(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		return usage.AvailBytes
	}
	m.Apply([]fault.Fault{at(fault.DiskFull{})})
	if got := free(); got != 0 {
		t.Errorf("a full disk has %d free bytes", got)
	}
	m.Apply(nil)
	if free() == 0 {
		t.Error("the disk is full after the fault")
	}
}

func TestPower(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := chaos.NewPower()
		life, err := p.Await(t.Context())
		if err != nil || life.Err() != nil {
			t.Fatalf("a new switch is off: %v", err)
		}
		p.Set(false)
		p.Set(true) // a short kill counts too
		if life.Err() == nil {
			t.Error("the node's context is not canceled after the power was off")
		}
		p.Set(false)
		time.AfterFunc(time.Minute, func() { p.Set(true) })
		start := time.Now()
		life, err = p.Await(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if waited := time.Since(start); waited != time.Minute {
			t.Errorf("the node may start after %v, want 1m", waited)
		}
		if life.Err() != nil {
			t.Error("the node starts with a context that is canceled")
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := p.Await(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("Await after the end of its context: %v", err)
		}
	})
}
