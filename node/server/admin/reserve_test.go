package admin_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/wire"
	core "hearsay/node"
	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/kv"
	"hearsay/node/server/admin"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/chaos"
	"hearsay/node/server/internal/budget/budgettest"
	"hearsay/store"
)

// escaped returns a new string of n bytes, each of which takes six in JSON.
func escaped(n int) string { return strings.Repeat("\x01", n) }

// A largeCluster allocates its results for each request, as a real node does.
type largeCluster struct {
	node
	nodes, origins int
}

func (c largeCluster) ClusterSize() (nodes, origins int) { return c.nodes, c.origins }

func (c largeCluster) Status() (s client.Status) {
	label := escaped(wire.MaxLabel)
	address := strings.Repeat("a", 260)
	for i := range c.nodes {
		id := store.NodeID(fmt.Sprintf("%032d", i))
		s.Freshness.Members = append(s.Freshness.Members, client.Member{ID: id, Name: label, Region: label, Unreachable: new(1.0)})
		s.Peers = append(s.Peers, client.Peer{ID: id, Name: label, Region: label, Peer: address, API: address, DialError: address})
		s.Links = append(s.Links, client.Link{Region: label})
		s.Mismatches = append(s.Mismatches, client.Mismatch{ID: id, Name: label})
		s.Network.Lossy = append(s.Network.Lossy, label)
	}
	id := store.NodeID(strings.Repeat("f", 32))
	for i := range c.origins {
		s.Vector = append(s.Vector, client.Dot{Node: id, Incarnation: fmt.Sprintf("%040d", i), Seq: 1 << 63})
	}
	return s
}

func (c largeCluster) Conflicts() (all []client.Conflict) {
	for range core.MaxConflicts {
		all = append(all, client.Conflict{Key: escaped(kv.MaxKey), Title: strings.Repeat("𝄞", kv.MaxTitle)})
	}
	return all
}

func TestReportsStayWithinTheirReservations(t *testing.T) {
	for _, tt := range []struct {
		name, path string
		cluster    largeCluster
	}{
		{name: "status of most members", path: client.StatusPath, cluster: largeCluster{nodes: wire.MaxMembers}},
		{name: "status of most origins", path: client.StatusPath, cluster: largeCluster{origins: gossip.DefaultConfig().MaxOrigins}},
		{name: "summary of most members", path: "/admin/v1/summary", cluster: largeCluster{nodes: wire.MaxMembers}},
		{name: "summary of most origins", path: "/admin/v1/summary", cluster: largeCluster{origins: gossip.DefaultConfig().MaxOrigins}},
		{name: "conflicts", path: client.ConflictsPath},
		{name: "why", path: client.WhyPath + "?namespace=n&key=" + strings.Repeat("<", 36<<10)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := httptest.NewRequest("GET", tt.path, nil)
			if status, _ := budgettest.Serve(t, admin.New(tt.cluster, admin.Options{}), r); status != http.StatusOK {
				t.Errorf("status %d, want 200", status)
			}
		})
	}
}

func TestFaultsStayWithinTheirReservation(t *testing.T) {
	c := chaos.NewController(nil, nil, func(fault.Fault) error { return nil }, func([]fault.Fault) {})
	defer c.Close()
	// Add faults with many names until the controller refuses more names, and then faults without
	// names until it refuses more faults.
	for _, names := range []int{128, 0} {
		f := fault.Fault{Spec: fault.NetCut{}, For: time.Hour, On: slices.Repeat([]string{escaped(wire.MaxLabel)}, names)}
		for i := range chaos.MaxFaults {
			f.ID = fmt.Sprint(escaped(56), names, i) // close to the longest ID
			_, _ = c.Begin(f)
		}
	}
	h := admin.New(node{}, admin.Options{Chaos: c})
	status, length := budgettest.Serve(t, h, httptest.NewRequest("GET", client.FaultsPath, nil))
	if status != http.StatusOK || length < 1<<20 {
		t.Errorf("the list has the status %d and %d bytes, want 200 and more than 1 MiB", status, length)
	}
}

func TestInvalidFaultsGetShortErrors(t *testing.T) {
	c := chaos.NewController(nil, nil, func(fault.Fault) error { return nil }, func([]fault.Fault) {})
	defer c.Close()
	h := admin.New(node{}, admin.Options{Chaos: c})
	for _, body := range []string{
		`{"do":"` + strings.Repeat("<", 65_000) + `"}`,
		`{"on":[` + strings.Repeat(`0,`, 32_000) + `0]}`,
		strings.Repeat(`{"":`, 256) + "0" + strings.Repeat("}", 256),
		strings.Repeat(`{"":`, 9_999) + "0" + strings.Repeat("}", 9_999),
	} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("POST", client.FaultsPath, strings.NewReader(body)))
		status, length := w.Code, w.Body.Len()
		if status != http.StatusBadRequest || length > 7<<10 {
			t.Errorf("%.20s gets the status %d and %d bytes, want 400 and a short error", body, status, length)
		}
	}
}

func TestArrivalsStayWithinTheirReservation(t *testing.T) {
	var arrivals chaos.Arrivals
	for range 1 << 15 { // more than a node keeps
		arrivals.Arrived(core.Arrival{Key: store.Key{Namespace: strings.Repeat("f", 32), Name: escaped(kv.MaxKey)}})
	}
	v := apitest.New(t).View()
	defer v.Close()
	arrivals.Published("a", v.ReadView)
	h := admin.New(node{}, admin.Options{Chaos: &arrivals})
	status, length := budgettest.Serve(t, h, httptest.NewRequest("GET", client.ArrivalsPath+"?from=0", nil))
	if status != http.StatusOK || length < 6<<20 {
		t.Errorf("status %d with %d bytes, want a full page", status, length)
	}
}
