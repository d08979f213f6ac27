package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

func TestWriteLevelsAtAnIsolatedNode(t *testing.T) {
	c := startDev(t, 1, 3)
	t.Setenv("HEARSAY_ADMIN", c.URL())
	nodes := c.Endpoints().Regions[0].Nodes
	isolated := nodes[2]
	other := nodes[0]
	id := strings.TrimSpace(must(t, "kv", "namespace", "create", "notes", "--api", isolated.API, "--write", "all"))
	if !harness.AwaitTrue(func() bool {
		v := c.Nodes()[2].View()
		defer v.Close()
		return len(v.ReadView.Epoch.GrantorSet(regionOf(isolated)).Grantors) == 3
	}) {
		t.Fatal("the region does not get three grantors")
	}
	must(t, "chaos", "isolate", isolated.ID)
	kv := func(at client.NodeEndpoint, args string) result {
		return hearsay(t, append(strings.Fields("kv "+args), "--api", at.API, "--namespace-id", id)...)
	}

	if r := kv(isolated, "key put a v"); !r.exited(exitOK, "warning: only "+isolated.ID) {
		t.Errorf("a put of the default level = %+v, want success with a warning", r)
	}
	if r := kv(isolated, "key put a v --write local"); r.code != exitOK || r.stderr != "" {
		t.Errorf("a local put = %+v, want success without a warning", r)
	}
	const put = "key put b v --ttl 600 --request-id first --write region"
	if r := kv(isolated, put); !r.exited(exitFailed, "may still take effect") {
		t.Errorf("a put that requires its region = %+v, want a failure that may still take effect", r)
	}
	_, metrics := harness.Get(t, c.URL()+"/nodes/"+isolated.ID+"/metrics")
	for _, event := range []string{"write_downgraded", "write_unconfirmed"} {
		if want := `hearsay_events_total{event="` + event + `"} 1` + "\n"; !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %q", want)
		}
	}

	must(t, "chaos", "heal")
	if r := kv(other, "key get b --wait 2m"); r.stdout != "v" {
		t.Fatalf("get of the unconfirmed write = %+v, want it to arrive", r)
	}
	if !harness.AwaitTrue(func() bool { return kv(other, put).code == exitOK }) {
		t.Errorf("the retry at another node = %+v, want success", kv(other, put))
	}
	if r := kv(other, "key delete b --request-id first"); !r.exited(exitFailed, "Choose another --request-id") {
		t.Errorf("a delete with the id of the put = %+v, want an error", r)
	}
}

func TestKVDoesNotSucceedFalsely(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	if r := hearsay(t, "kv", "namespace", "create", "notes"); r.code != exitOK || r.stderr != "" {
		t.Fatalf("the first write to a cluster of one node = %+v, want success without a warning", r)
	}
	must(t, "kv", "key", "put", "k", "v", "-n", "notes")
	redirects := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			http.Redirect(w, r, r.URL.Path, http.StatusMovedPermanently)
			return
		}
		w.Write([]byte(`{"success":true}`))
	}))
	defer redirects.Close()
	dies := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer dies.Close()
	for _, tt := range []struct{ args, stdin, want string }{
		{"bulk put - -n notes", `[{"key":"a","value":"v","expirationTtl":120}]`, `standard input:1:25: unknown field "expirationTtl"`},
		{"bulk put - -n notes", `null`, "not null"},
		{"bulk delete - -n notes --force", `["a\ud800"]`, "not valid Unicode"},
		{"bulk delete - -n notes --force", `[{"name":"a\ud800"}]`, "not valid Unicode"},
		{"key get k -n notes --wait 20ms --until=", "", "still has the value"},
		{"key get k -n notes --all-nodes --until w", "", "need --wait"},
		{"namespace delete -y --namespace-id n --api " + redirects.URL, "", "301"},
		{"key put k v --namespace-id n --api " + dies.URL, "", "may still take effect"},
	} {
		if r := hearsayIn(t, tt.stdin, strings.Fields("kv "+tt.args)...); r.code == exitOK || !strings.Contains(r.stderr, tt.want) {
			t.Errorf("kv %s with %s = %+v, want a failure that says %q", tt.args, tt.stdin, r, tt.want)
		}
	}
}
