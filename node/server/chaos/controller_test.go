package chaos_test

import (
	"encoding/json"
	"errors"
	"fmt"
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
	"hearsay/node/server/chaos"
	"hearsay/node/testsupport/bubble"
	"hearsay/node/wan"
)

// A recorder stores the faults that a Controller applies.
type recorder struct{ last atomic.Pointer[[]string] }

func (r *recorder) apply(faults []fault.Fault) {
	var ids []string
	for _, f := range faults {
		ids = append(ids, f.ID)
	}
	r.last.Store(&ids)
}

// ids returns the faults that were applied last.
func (r *recorder) ids() []string { return *r.last.Load() }

func newController(r *recorder) *chaos.Controller {
	return chaos.NewController([]string{"a"}, nil, func(f fault.Fault) error {
		if fault.Is[fault.ProcPause](f.Spec) {
			return errors.New("no pauses here")
		}
		return nil
	}, r.apply)
}

func kill(id string, d time.Duration) fault.Fault {
	return fault.Fault{ID: id, Spec: fault.ProcCrash{}, On: []string{"a"}, For: d}
}

func TestFaultsEnd(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var r recorder
		c := newController(&r)
		start := time.Now()
		want := func(ids ...string) {
			t.Helper()
			synctest.Wait()
			if !slices.Equal(r.ids(), ids) {
				t.Errorf("after %v the active faults are %v, want %v", time.Since(start), r.ids(), ids)
			}
		}
		for _, f := range []fault.Fault{kill("x", time.Second), kill("y", 2*time.Second), kill("x", 3*time.Second), kill("z", time.Hour)} {
			if _, err := c.Begin(f); err != nil {
				t.Fatal(err)
			}
		}
		want("y", "x", "z")
		<-time.After(2 * time.Second)
		want("x", "z") // the first x would have ended
		<-time.After(time.Second)
		want("z")
		c.Heal("nothing")
		want("z")
		c.Close()
		want()
		if _, err := c.Begin(kill("late", time.Second)); err == nil {
			t.Error("a closed Controller takes a fault")
		}
	})
}

func TestFaultsAreBounded(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var r recorder
		c := newController(&r)
		for i := range chaos.MaxFaults {
			if _, err := c.Begin(kill(fmt.Sprint(i), time.Hour)); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := c.Begin(kill("", time.Hour)); err == nil || !strings.Contains(err.Error(), "heal some") {
			t.Errorf("one more than the maximum: %v, want what to do", err)
		}
		if _, err := c.Begin(kill("7", time.Hour)); err != nil || len(r.ids()) != chaos.MaxFaults {
			t.Errorf("replacing one of the maximum: %v with %d active faults, want success and %d", err, len(r.ids()), chaos.MaxFaults)
		}
		c.Close()
	})
}

func TestControllerOverHTTP(t *testing.T) { bubble.Test(t, testControllerOverHTTP) }

func testControllerOverHTTP(t *testing.T) {
	var r recorder
	c := newController(&r)
	defer c.Close()
	for _, tt := range []struct {
		method, query, body string
		status              int
		want                string // part of the response
	}{
		{"GET", "", "", http.StatusOK, `"nodes":["a"],"faults":[]}`},
		{"POST", "", `{"id":"x","do":"proc.crash","on":["a"],"for":"1h"}`, http.StatusOK, `"id":"x"`},
		{"POST", "", `{"id":"y","do":"net.cut","for":"1h"}`, http.StatusOK, `"ends_in":"1h0m0s"`},
		{"POST", "", `{"do":"proc.pause","on":["a"],"for":"1h"}`, http.StatusBadRequest, "no pauses here"},
		{"POST", "", `{"do":"net.cut","where":"a"}`, http.StatusBadRequest, "where"},
		{"POST", "", `{"id":"` + strings.Repeat("x", 64<<10) + `"}`, http.StatusBadRequest, "too large"},
		{"PUT", "", "", http.StatusMethodNotAllowed, "PUT"},
		{"DELETE", "?id=x", "", http.StatusOK, `"id":"y"`},
		{"DELETE", "", "", http.StatusOK, `"faults":[]`},
	} {
		w := httptest.NewRecorder()
		c.ServeHTTP(w, httptest.NewRequest(tt.method, client.FaultsPath+tt.query, strings.NewReader(tt.body)))
		if w.Code != tt.status || !strings.Contains(w.Body.String(), tt.want) {
			t.Errorf("%s%s %.80s = %d %s, want %d with %s", tt.method, tt.query, tt.body, w.Code, w.Body, tt.status, tt.want)
		}
	}
}

func TestNamesOfActiveFaultsAreBounded(t *testing.T) {
	c := newController(new(recorder))
	defer c.Close()
	// Four faults with 1024 names each reach the limit. A fault that replaces another does not
	// count twice.
	for _, id := range []string{"1", "2", "3", "4", "4"} {
		f := kill(id, time.Hour)
		f.On = slices.Repeat(f.On, 1024)
		if _, err := c.Begin(f); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Begin(kill("5", time.Hour)); err == nil || !strings.Contains(err.Error(), "heal some") {
		t.Errorf("one more name than the maximum: %v, want what to do", err)
	}
}

func TestValidate(t *testing.T) {
	partition := func(groups int) string {
		names := make([]string, groups)
		for i := range names {
			names[i] = fmt.Sprintf(`"%064d"`, i)
		}
		return `{"do":"net.partition","groups":[` + strings.Join(names, ",") + `]}`
	}
	for _, tt := range []struct{ fault, want string }{
		{`{"do":"net.cut"}`, ""},
		{`{"do":"net.isolate","on":["a"]}`, ""},
		{`{"do":"proc.crash"}`, `in "on"`},
		{`{"do":"net.cut","for":"0s"}`, "for is 0s"},
		{`{"do":"net.cut","for":"24h1ns"}`, "at most 24h"},
		{`{"do":"net.cut","at":"1s"}`, "omit at"},
		{`{"do":"net.cut","id":"` + strings.Repeat("x", 65) + `"}`, "at most 64 bytes"},
		{`{"do":"net.cut","from":["a"` + strings.Repeat(`,"a"`, 1024) + `]}`, "at most 1024"},
		{`{"do":"net.cut","from":["` + strings.Repeat("x", 65) + `"]}`, "at most 64 bytes"},
		{partition(64), ""},
		{partition(65), "at most 64"},
		{`{"do":"net.dup","p":"5%"}`, "TCP"},
		{`{"do":"proc.suspend","on":["a"]}`, "only the simulator"},
	} {
		withDuration := strings.Replace(tt.fault, "{", `{"for":"1h",`, 1) // a later "for" replaces this one
		var f fault.Fault
		if err := json.Unmarshal([]byte(withDuration), &f); err != nil {
			t.Fatal(err)
		}
		switch err := chaos.Validate(f); {
		case tt.want == "" && err != nil:
			t.Errorf("%.80s: %v, want no error", tt.fault, err)
		case !strings.Contains(fmt.Sprint(err), tt.want):
			t.Errorf("%.80s: %v, want an error with %q", tt.fault, err, tt.want)
		}
	}
}

func TestPartitionCutsBetweenGroups(t *testing.T) {
	n := wan.New(wan.AWS(), func(string, uint64, uint64) uint64 { return 0 })
	n.SetFaults(chaos.NetFaults([]fault.Fault{{Spec: fault.NetPartition{}, Groups: [][]string{{"us", "eu"}, {"ap-1"}, {"sa"}}}}))
	const noGroup = 0
	groups := map[string]int{"us": 1, "eu": 1, "ap": 2, "sa": 3, "af": noGroup}
	for from, a := range groups {
		for to, b := range groups {
			got := n.IsCut(wan.Node{Region: from, Name: from + "-1"}, wan.Node{Region: to, Name: to + "-1"})
			if want := a != b && a != noGroup && b != noGroup; got != want {
				t.Errorf("from %s to %s: cut is %t, want %t", from, to, got, want)
			}
		}
	}
}

func TestIsolateCutsBothWays(t *testing.T) {
	n := wan.New(wan.AWS(), func(string, uint64, uint64) uint64 { return 0 })
	a := wan.Node{Region: "us", Name: "a"}
	near := wan.Node{Region: "us", Name: "b"}
	far := wan.Node{Region: "eu", Name: "c"}
	n.SetFaults(chaos.NetFaults([]fault.Fault{
		{Spec: fault.NetIsolate{}, On: []string{"us"}},
		{Spec: fault.ProcCrash{}, On: []string{"a"}},
	}))
	if !n.IsCut(a, far) {
		t.Error("messages leave the isolated region")
	}
	if !n.IsCut(far, a) {
		t.Error("messages enter the isolated region")
	}
	if n.IsCut(a, near) {
		t.Error("messages within the isolated region are blocked")
	}
}
