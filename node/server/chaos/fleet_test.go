package chaos

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/testsupport/bubble"
)

// A faultPort is an admin port that needs no network, so that tests can use virtual time.
type faultPort struct {
	atomic.Pointer[Controller]
	hangs   atomic.Bool
	applied atomic.Pointer[[]fault.Fault] // nil until it has had a fault
}

func newFaultPort() *faultPort {
	p := &faultPort{}
	p.restart()
	return p
}

func (p *faultPort) restart() {
	apply := func(faults []fault.Fault) { p.applied.Store(&faults) }
	p.Store(NewController([]string{"a", "b"}, nil, func(fault.Fault) error { return nil }, apply))
}

func (p *faultPort) RoundTrip(r *http.Request) (*http.Response, error) {
	if p.hangs.Load() {
		<-r.Context().Done()
		return nil, errors.New("no response")
	}
	w := httptest.NewRecorder()
	p.Load().ServeHTTP(w, r)
	return w.Result(), nil
}

func (p *faultPort) admin() *client.Admin {
	return &client.Admin{URL: "http://node", Transport: p, Timeout: time.Second}
}

// A testFleet has a console and two nodes.
type testFleet struct {
	*Fleet
	t             *testing.T
	console, a, b *faultPort
}

func withFleet(t *testing.T, test func(*testing.T, *testFleet)) {
	bubble.Test(t, func(t *testing.T) {
		f := &testFleet{t: t, console: newFaultPort(), a: newFaultPort(), b: newFaultPort()}
		f.connect()
		go f.Watch(t.Context())
		test(t, f)
	})
}

func (f *testFleet) connect() {
	f.Fleet = NewFleet(f.t.Context(), f.console.Load(), []*client.Admin{f.a.admin(), f.b.admin()})
}

func (f *testFleet) inject(at *faultPort, id string, spec fault.Spec, lasts time.Duration) {
	f.t.Helper()
	if err := at.admin().Inject(f.t.Context(), fault.Fault{ID: id, Spec: spec, On: []string{"a"}, For: lasts}); err != nil {
		f.t.Fatal(err)
	}
}

func (f *testFleet) heal(at *faultPort, ids ...string) {
	f.t.Helper()
	if err := at.admin().Heal(f.t.Context(), ids...); err != nil {
		f.t.Fatal(err)
	}
}

// settle waits for several polls, and returns between two of them.
func (f *testFleet) settle() {
	<-time.After(4 * pollInterval)
	synctest.Wait()
}

// want checks that each of the ports has exactly the faults in ids.
func (f *testFleet) want(ids string, ports ...*faultPort) {
	f.t.Helper()
	for i, p := range ports {
		var got []string
		for _, active := range p.Load().Faults() {
			got = append(got, active.ID)
		}
		slices.Sort(got)
		if strings.Join(got, " ") != ids {
			f.t.Errorf("port %d has the faults %q, want %q", i, got, ids)
		}
	}
}

func TestFleetReachesAllNodesBeforeItResponds(t *testing.T) {
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.inject(f.console, "brief", fault.ProcWipe{}, time.Millisecond)
		if f.b.applied.Load() == nil {
			t.Error("a very short fault did not arrive")
		}
		f.settle()
		f.inject(f.console, "cut", fault.NetIsolate{}, time.Minute)
		f.want("cut", f.a, f.b)
		f.heal(f.console)
		f.want("", f.a, f.b)
	})
}

func TestAnotherNodeAtTheAddressCountsAsDown(t *testing.T) {
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.b.Store(NewController([]string{"c"}, nil, func(fault.Fault) error { return nil }, func([]fault.Fault) {}))
		f.settle()
		if !f.IsUp(0) || f.IsUp(1) {
			t.Errorf("a is up: %v, b is up: %v; want only a", f.IsUp(0), f.IsUp(1))
		}
		f.inject(f.console, "cut", fault.NetIsolate{}, time.Minute)
		f.want("", f.b)

		f.b.restart()
		f.settle()
		f.want("cut", f.a, f.b)
	})
}

func TestRestartedNodeGetsItsFaultsAgain(t *testing.T) {
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.inject(f.console, "cut", fault.NetIsolate{}, time.Minute)
		f.inject(f.console, "full", fault.DiskFull{}, time.Minute)
		f.b.Load().Close()
		f.settle()
		f.want("", f.b)
		f.want("cut full", f.console, f.a)

		f.b.restart()
		f.settle()
		f.want("cut full", f.console, f.a, f.b)
		if got, want := f.b.Load().Faults()[0].EndsIn, f.a.Load().Faults()[0].EndsIn; got != want {
			t.Errorf("the fault ends in %v at the restarted node, and in %v at the other", got, want)
		}
	})
}

func TestNodeThatHangsDelaysNobodyAndCatchesUp(t *testing.T) {
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.inject(f.console, "old", fault.NetIsolate{}, time.Minute)
		f.b.hangs.Store(true)
		f.settle()
		if !f.IsUp(0) || f.IsUp(1) {
			t.Errorf("IsUp = %v and %v, want only the first node up", f.IsUp(0), f.IsUp(1))
		}
		if list, err := f.console.admin().Faults(t.Context()); !slices.Equal(list.Down, []string{"b"}) {
			t.Errorf("Down = %v, %v, want b", list.Down, err)
		}
		start := time.Now()
		f.heal(f.console)
		f.inject(f.console, "new", fault.NetIsolate{}, time.Minute)
		if took := time.Since(start); took > 0 {
			t.Errorf("two requests took %v of virtual time, want none", took)
		}
		f.b.hangs.Store(false)
		f.settle()
		f.want("new", f.console, f.a, f.b)
	})
}

func TestChangesAtANodeSpreadThroughTheFleet(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *testFleet) {
		f.inject(f.a, "cut", fault.NetIsolate{}, time.Minute)
		f.settle()
		f.want("cut", f.console, f.a, f.b)
		f.heal(f.b, "cut")
		f.settle()
		f.want("", f.console, f.a, f.b)
	})
}

func TestRestartedConsoleReadsTheFaults(t *testing.T) {
	f := &testFleet{t: t, console: newFaultPort(), a: newFaultPort(), b: newFaultPort()}
	f.inject(f.a, "cut", fault.NetIsolate{}, time.Hour)
	f.inject(f.b, "cut", fault.NetIsolate{}, time.Hour)
	f.connect()
	f.want("cut", f.console)
	f.heal(f.console)
	f.want("", f.a, f.b)
}

func TestStoppingNodeAppliesOnlyNetworkFaults(t *testing.T) {
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.inject(f.console, "early", fault.DiskFull{}, time.Minute)
		f.b.Load().prepareStop()
		f.inject(f.console, "late", fault.DiskFull{}, time.Minute)
		f.inject(f.console, "cut", fault.NetIsolate{}, time.Minute)
		if got := *f.b.applied.Load(); len(got) != 1 || got[0].ID != "cut" {
			t.Errorf("the stopping node applies %v, want only the partition", got)
		}
	})
}

// A container that was paused begins a fault late.
func TestNoFaultOutlastsThatOfTheConsole(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *testFleet) {
		f.inject(f.console, "cut", fault.NetIsolate{}, time.Second)
		f.inject(f.b, "cut", fault.NetIsolate{}, time.Hour)
		f.settle()
		f.settle()
		f.want("", f.console, f.a, f.b)
	})
}

// A restart between two polls leaves no other trace, because the node gets its faults again.
func TestFleetCountsRestarts(t *testing.T) {
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.b.restart()
		f.settle()
		list, err := f.console.admin().Faults(t.Context())
		if err != nil || len(list.Restarts) != 1 || list.Restarts["b"] != 1 {
			t.Errorf("the restarts are %v (%v), want one of b", list.Restarts, err)
		}
	})
}
