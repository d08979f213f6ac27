package live

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/server/chaos"
	"hearsay/node/testsupport/bubble"
	"hearsay/sim"
)

// A faultPort is an admin port in virtual time. It is down while it has no Controller.
type faultPort struct {
	atomic.Pointer[chaos.Controller]
}

func (p *faultPort) restart() {
	p.Store(chaos.NewController([]string{"a"}, nil, func(fault.Fault) error { return nil }, func([]fault.Fault) {}))
}

func (p *faultPort) RoundTrip(r *http.Request) (*http.Response, error) {
	c := p.Load()
	if c == nil {
		return nil, errors.New("connection refused")
	}
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	return w.Result(), nil
}

// A slowLink delays requests and responses, so that faults begin and end while a list is on its
// way.
type slowLink struct{ http.RoundTripper }

func (l slowLink) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet {
		<-time.After(70 * time.Millisecond)
		defer func() { <-time.After(70 * time.Millisecond) }()
	}
	return l.RoundTripper.RoundTrip(r)
}

func TestAudit(t *testing.T) {
	isolation := func(lasts time.Duration) sim.Fault {
		return sim.Fault{Spec: fault.NetIsolate{}, On: []int{0}, For: lasts}
	}
	foreign := fault.Fault{ID: "1", Spec: fault.DiskFull{}, On: []string{"a"}, For: time.Hour}
	for _, tt := range []struct {
		name        string
		act         func(t *testing.T, r *run, node *faultPort)
		want        string
		onlyConsole bool
		faultsLeft  int
	}{
		{name: "faults that end on time", act: func(t *testing.T, r *run, _ *faultPort) {
			for i := range time.Duration(100) {
				if err := r.send(t.Context(), isolation(i*7*time.Millisecond)); err != nil {
					t.Fatal(err)
				}
				<-time.After(33 * time.Millisecond)
			}
		}},
		{name: "a heal", want: "healed the fault net.isolate on a", act: func(_ *testing.T, _ *run, node *faultPort) {
			node.Load().Heal()
		}},
		{name: "a restart", want: "a" + wasRestarted, act: func(_ *testing.T, _ *run, node *faultPort) { node.restart() }},
		{name: "a stop", want: "a" + stoppedResponding, act: func(_ *testing.T, _ *run, node *faultPort) { node.Store(nil) }},
		{name: "a foreign fault", want: "added the fault disk.full", faultsLeft: 1, act: func(_ *testing.T, _ *run, node *faultPort) {
			sim.Must(node.Load().Begin(foreign))
		}},
		{name: "a real crash of the run", onlyConsole: true, act: func(_ *testing.T, r *run, node *faultPort) {
			r.audit.excuse([]string{"a"}, time.Minute)
			node.Store(nil)
			<-time.After(time.Minute + restartTimeout/2)
			node.restart()
		}},
		{name: "a container that stays down", want: stoppedResponding, act: func(_ *testing.T, r *run, node *faultPort) {
			r.audit.excuse([]string{"a"}, time.Second)
			node.Store(nil)
		}},
	} {
		for route, viaConsole := range map[string]bool{"at the node": false, "behind a console": true} {
			if tt.onlyConsole && !viaConsole {
				continue
			}
			t.Run(tt.name+" "+route, func(t *testing.T) {
				bubble.Test(t, func(t *testing.T) {
					r, node := auditedRun(t, viaConsole)
					stop := r.audit.start(t.Context())
					sendErr := r.send(t.Context(), isolation(time.Hour))
					tt.act(t, r, node)
					<-time.After(2 * restartTimeout)
					healErr := r.heal(t.Context())
					stop()
					if err := errors.Join(sendErr, healErr); err != nil {
						t.Errorf("the run cannot finish: %v", err)
					}
					if d := r.audit.disturbance(); (d == nil) != (tt.want == "") || (d != nil && !strings.Contains(d.reason, tt.want)) {
						t.Errorf("the disturbance is %v, want %q", d, tt.want)
					}
					if c := node.Load(); c != nil && len(c.Faults()) != tt.faultsLeft {
						t.Errorf("the node keeps the faults %v, want %d", c.Faults(), tt.faultsLeft)
					}
				})
			})
		}
	}
}

// auditedRun returns a run on one node, which is named a.
func auditedRun(t *testing.T, viaConsole bool) (*run, *faultPort) {
	t.Helper()
	node := &faultPort{}
	node.restart()
	port := node
	if viaConsole {
		port = &faultPort{}
		port.restart()
		go chaos.NewFleet(t.Context(), port.Load(), []*client.Admin{{URL: "http://a", Transport: node}}).Watch(t.Context())
	}
	c := &Cluster{Nodes: []Node{{Name: "a", Admin: "http://port", Transport: slowLink{port}}}, sharesFaults: viaConsole}
	return &run{cluster: c, audit: newAudit(c)}, node
}
