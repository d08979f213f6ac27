package proxy

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/binding"
	"hearsay/node/server/guard"
	"hearsay/node/server/rest"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// A fixture is a proxy with two ports, both in front of the client port of one node. The node uses
// TLS and requires a token. Faults affect only faultyPort.
type fixture struct {
	*Proxy
	t         *testing.T
	node      *httptest.Server
	namespace string // the path of the run's namespace in the REST API
	// hold, if not nil, is called for each request before the node gets it.
	hold func()
}

// The ports of a fixture, as indexes into Proxy.URLs.
const (
	healthyPort = 0
	faultyPort  = 1
)

// start returns a fixture in which each of the faults in specs lasts for the given time.
func start(t *testing.T, lasts time.Duration, specs ...fault.Spec) *fixture {
	t.Helper()
	f := &fixture{t: t}
	b := apitest.New(t)
	opt := api.Options{CreateNamespaces: true}
	port := api.ClientPort(rest.New(b, opt), binding.New(b, opt))
	f.node = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f.hold != nil {
			f.hold()
		}
		if r.Header.Get("Authorization") != "Bearer secret" {
			http.Error(w, "no token", http.StatusUnauthorized)
			return
		}
		port.ServeHTTP(w, r)
	}))
	t.Cleanup(f.node.Close)

	const namespaces = "/client/v4/accounts/a/storage/kv/namespaces"
	created := httptest.NewRecorder()
	port.ServeHTTP(created, httptest.NewRequest("POST", namespaces, strings.NewReader(`{"title": "own"}`)))
	var envelope struct{ Result struct{ ID string } }
	if err := json.Unmarshal(created.Body.Bytes(), &envelope); err != nil {
		t.Fatal(err)
	}
	id := envelope.Result.ID
	f.namespace = namespaces + "/" + id

	cfg := Config{Nodes: []string{f.node.URL, f.node.URL}, Transport: f.node.Client().Transport, Namespace: []string{id, "own"}}
	for i, spec := range specs {
		cfg.Faults = append(cfg.Faults, sim.Fault{ID: uint64(i), Spec: spec, For: lasts, On: []int{faultyPort}})
	}
	var err error
	if f.Proxy, err = Start(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Close)
	return f
}

// send sends a request to a port. A path that is not part of the REST API uses the binding
// protocol.
func (f *fixture) send(ctx context.Context, port int, method, path, body string, header ...string) (*http.Response, string, error) {
	r, err := http.NewRequestWithContext(ctx, method, f.URLs[port]+path, strings.NewReader(body))
	if err != nil {
		return nil, "", err
	}
	r.Close = true // net/http would repeat a get that fails on a connection that it had used before
	r.Header.Set("Authorization", "Bearer secret")
	if !strings.HasPrefix(path, "/client/") && !strings.HasPrefix(path, "/mf/") {
		r.Header.Set(api.HeaderNamespace, "own")
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return nil, "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return resp, string(text), err
}

// must sends a request to healthyPort, and ends the test if there is no response.
func (f *fixture) must(method, path, body string, header ...string) (*http.Response, string) {
	f.t.Helper()
	resp, text, err := f.send(f.t.Context(), healthyPort, method, path, body, header...)
	if err != nil {
		f.t.Fatalf("%s %s: %v", method, path, err)
	}
	return resp, text
}

func (f *fixture) last() request {
	all, _ := f.recorded()
	return all[len(all)-1]
}

// describe returns the kind and the key of a recorded request, followed by a word for each of its
// properties. The word "version" means that it has the version of the response resp.
func describe(r request, resp *http.Response) string {
	var words []string
	add := func(applies bool, word string) {
		if applies {
			words = append(words, word)
		}
	}
	add(r.target == noKey, "other")
	add(r.target == manyKeys, "bulk")
	add(r.target != noKey, r.Kind.String())
	name := strings.TrimPrefix(r.namespace+"/"+r.Key, "/")
	add(name != "", name)
	add(r.session != "", "session="+r.session)
	add(r.Version.String() == resp.Header.Get(api.HeaderVersion), "version")
	add(r.Kind == consistency.Get && r.Live(), "found")
	add(r.Expires, "expires")
	add(r.Outcome != consistency.OK, "failed")
	return strings.Join(words, " ")
}

func TestRecordsBothProtocols(t *testing.T) {
	const largeValue = 3 << 20 // bytes
	f := start(t, 0)
	ns := f.namespace
	for _, tt := range []struct {
		method, path, body string
		header             []string
		want               string
	}{
		{"GET", "/a%2Fb", "", nil, "get a/b"},
		{"PUT", "/a%2Fb?expiration_ttl=60", "1", []string{"Hearsay-Session", "s"}, "put a/b session=s version expires"},
		{"GET", ns + "/values/a/b", "", nil, "get a/b version found"},
		{"GET", ns + "/metadata/a%2Fb", "", nil, "get a/b version found"},
		{"DELETE", ns + "/values/a%2Fb", "", nil, "delete a/b version"},
		{"GET", ns + "/values/a%2Fb", "", nil, "get a/b version"},
		{"GET", "/a%2Fb", "", nil, "get a/b version"},
		{"PUT", ns + "/values/large", strings.Repeat("x", largeValue), nil, "put large version"},
		{"PUT", "/k", "1", []string{api.HeaderNamespace, "other"}, "put other/k version"},
		{"PUT", "/mf/own", "1", []string{"MF-URL", "http://kv/k", "MF-Header-Hearsay-Session", "m"}, "put k session=m version"},
		{"GET", "/?prefix=a;", "", nil, "bulk list"},
		{"GET", ns + "/keys", "", nil, "bulk list"},
		{"POST", "/bulk/get", `{"keys": ["k"]}`, nil, "bulk get"},
		{"POST", ns + "/bulk/get", `{"keys": ["k"]}`, nil, "bulk get"},
		{"PUT", ns + "/bulk", `[{"key": "k", "value": "2"}]`, nil, "bulk put"},
		{"POST", ns + "/bulk/delete", `["k"]`, nil, "bulk put"},
		{"GET", "/client/v4/accounts", "", nil, "other"},
		{"PUT", "/k?expiration_ttl=1", "1", nil, "put k expires failed"},
		{"GET", "/k", "", []string{"Authorization", "Bearer wrong"}, "get k failed"},
		{"GET", "/client/v4/accounts/a/storage/kv/namespaces/none/values/k", "", nil, "get none/k failed"},
	} {
		resp, _ := f.must(tt.method, tt.path, tt.body, tt.header...)
		if got := describe(f.last(), resp); got != tt.want {
			t.Errorf("%s %s (%s) is recorded as %q, want %q", tt.method, tt.path, resp.Status, got, tt.want)
		}
	}
	if _, value := f.must("GET", "/large", ""); len(value) != largeValue {
		t.Errorf("the large value has %d bytes, want %d", len(value), largeValue)
	}
}

// Two clients find a key missing. One then puts a raw value, and the other a form.
func TestCacheFillIsNoLostUpdate(t *testing.T) {
	large := strings.Repeat("x", store.MaxInline+1)
	for _, tt := range []struct {
		name, first, metadata, second string
		lost                          int
	}{
		{"cache fill", "page", "", "page", 0},
		{"other value", "page", "", "other", 1},
		{"other metadata", "page", "{}", "page", 1},
		{"counter", "1", "", "1", 1},
		{"large values", large + "a", "", large + "b", 1},
	} {
		f := start(t, 0)
		f.must("GET", "/k", "", "Hearsay-Session", "a")
		f.must("GET", "/k", "", "Hearsay-Session", "b")
		header := []string{"Hearsay-Session", "a"}
		if tt.metadata != "" {
			header = append(header, "CF-KV-Metadata", tt.metadata)
		}
		f.must("PUT", "/k", tt.first, header...)
		form := "--B\r\nContent-Disposition: form-data; name=value\r\n\r\n" + tt.second + "\r\n--B--\r\n"
		f.must("PUT", f.namespace+"/values/k", form, "Hearsay-Session", "b", "Content-Type", "multipart/form-data; boundary=B")
		f.must("GET", "/k", "")
		r := f.Recording(twoNodes()).Result
		checkNoThinAir(t, tt.name, r)
		if checked := r.Findings[lostUpdateFinding].Checked; checked != 2 {
			t.Errorf("%s: %d puts were checked, want 2", tt.name, checked)
		}
		if len(r.LostUpdates) != tt.lost {
			t.Errorf("%s: want %d lost updates:\n%v", tt.name, tt.lost, r)
		}
	}
}

// A Worker sees nothing of an error but the status line.
func TestKeepsTheReasonInTheStatusLine(t *testing.T) {
	resp, body := start(t, 0).must("PUT", "/k?expiration_ttl=1", "1")
	const reason = "Invalid expiration_ttl"
	if !strings.Contains(resp.Status, "400 "+reason) {
		t.Errorf("the status line is %q, want %q in it", resp.Status, reason)
	}
	if !strings.Contains(body, reason) {
		t.Errorf("the body is %s, want %q in it", body, reason)
	}
	if resp.Header.Get("Hearsay-Node") == "" {
		t.Errorf("the headers are %v, want those of the node", resp.Header)
	}
}

func TestFaultsThatBreakConnections(t *testing.T) {
	for _, tt := range []struct {
		spec    fault.Spec
		applied bool
		outcome consistency.Outcome
	}{
		{spec: fault.ClientReset{Probability: 1}, outcome: consistency.Fail},
		{spec: fault.ClientLostResponse{Probability: 1}, applied: true, outcome: consistency.Info},
	} {
		f := start(t, time.Hour, tt.spec)
		name := tt.spec.Kind().Name
		if _, _, err := f.send(t.Context(), faultyPort, "PUT", "/k", "v"); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("%s: the put ends with %v, want a reset", name, err)
		}
		put := f.last()
		_, value := f.must("GET", "/k", "")
		if applied := value == "v"; applied != tt.applied {
			t.Errorf("%s: the key has %q, want the put applied: %t", name, value, tt.applied)
		}
		if put.Outcome != tt.outcome {
			t.Errorf("%s: the put has the outcome %v, want %v", name, put.Outcome, tt.outcome)
		}
		if stored := f.last().Version; put.Version != stored {
			t.Errorf("%s: the put has the version %v, want the stored version %v", name, put.Version, stored)
		}
		if !slices.Equal(put.faults, []string{name}) {
			t.Errorf("%s: the put has the faults %q, want only this one", name, put.faults)
		}
		if _, _, err := f.send(t.Context(), faultyPort, "GET", "/k", ""); (err == nil) != tt.applied {
			t.Errorf("%s: a get ends with %v, want success: %t", name, err, tt.applied)
		}
	}
}

// await waits until the first request has a recorded result.
func (f *fixture) await() request {
	for tick := time.Tick(time.Millisecond); ; <-tick {
		if all, _ := f.recorded(); len(all) > 0 && all[0].Returned > all[0].Invoked {
			return all[0]
		}
	}
}

func TestTimeoutIsSilent(t *testing.T) {
	f := start(t, time.Hour, fault.ClientTimeout{Probability: 1})
	ctx, giveUp := context.WithCancel(t.Context())
	result := make(chan error)
	go func() {
		_, _, err := f.send(ctx, faultyPort, "PUT", "/k", "v")
		result <- err
	}()
	put := f.await()
	resp, _ := f.must("GET", "/k", "")
	giveUp()
	if err := <-result; !errors.Is(err, context.Canceled) {
		t.Errorf("the put ends with %v, want it to wait until the client gives up", err)
	}
	if put.Outcome != consistency.Fail {
		t.Errorf("the put has the outcome %v, want %v", put.Outcome, consistency.Fail)
	}
	if resp.StatusCode != http.StatusNotFound {
		t.Errorf("a get of the key returns %s, want 404", resp.Status)
	}
}

func TestTimeoutEndsWithItsFault(t *testing.T) {
	f := start(t, 300*time.Millisecond, fault.ClientTimeout{Probability: 1})
	if _, _, err := f.send(t.Context(), faultyPort, "GET", "/k", ""); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the get ends with %v, want a reset", err)
	}
	if _, _, err := f.send(t.Context(), faultyPort, "GET", "/k", ""); err != nil {
		t.Errorf("after the fault, a get ends with %v", err)
	}
}

func TestFaultsCombine(t *testing.T) {
	on := []int{0}
	cfg := Config{Faults: []sim.Fault{
		{ID: 1, For: 10, On: on, Spec: fault.ClientDelay{By: time.Second, Probability: 1}},
		{ID: 2, At: 5, For: 10, On: on, Spec: fault.ClientDelay{By: time.Minute, Probability: 1}},
		{ID: 3, At: 20, For: 10, On: on, Spec: fault.ClientReset{Probability: 0.25}},
	}}
	for at, want := range map[time.Duration]time.Duration{0: time.Second, 5: 61 * time.Second, 10: time.Minute, 15: 0} {
		if got, _ := cfg.failure(&request{Op: consistency.Op{Invoked: at}}, 0); got != (Failure{Delay: want}) {
			t.Errorf("at %v the failure is %+v, want a delay of %v", at, got, want)
		}
	}
	resets := 0
	for number := range uint64(1000) {
		if got, _ := cfg.failure(&request{Op: consistency.Op{Invoked: 20}}, number); got.Before != nil {
			resets++
		}
	}
	if resets < 200 || resets > 300 {
		t.Errorf("%d of 1000 requests are reset, want about 250", resets)
	}
}

func TestDelayedWriteOutlivesItsClient(t *testing.T) {
	f := start(t, time.Hour, fault.ClientDelay{By: time.Millisecond, Probability: 1})
	ctx, giveUp := context.WithCancel(t.Context())
	gone := make(chan struct{})
	f.hold = func() {
		giveUp()
		<-gone
	}
	_, _, err := f.send(ctx, faultyPort, "DELETE", "/k", "")
	close(gone)
	if err == nil {
		t.Error("the client gets a response although it has given up")
	}
	deletion := f.await()
	f.must("GET", "/k", "")
	if stored := f.last().Version; deletion.Version != stored || stored.Timestamp.IsZero() {
		t.Errorf("the delete has the version %v, want that of the stored tombstone, %v", deletion.Version, stored)
	}
	if want := []string{"client.delay"}; !slices.Equal(deletion.faults, want) {
		t.Errorf("the delete has the faults %q, want %q", deletion.faults, want)
	}
}

func TestNodeIsDown(t *testing.T) {
	f := start(t, 0)
	f.node.Close()
	if _, _, err := f.send(t.Context(), healthyPort, "PUT", "/k", "v"); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the put ends with %v, want a reset", err)
	}
	if got := f.last().Outcome; got != consistency.Fail {
		t.Errorf("the put has the outcome %v, want %v", got, consistency.Fail)
	}
}

func TestRecordingIsBounded(t *testing.T) {
	f := start(t, 0)
	f.room = 2*recordSize + 100 // too little for the second key; the third would fit, but must not leave a gap
	for _, key := range []string{"a", strings.Repeat("b", 200), "c"} {
		if resp, _ := f.must("PUT", "/"+key, "v"); resp.StatusCode != http.StatusOK {
			t.Errorf("the put of %s gets %s", key, resp.Status)
		}
	}
	all, omitted := f.recorded()
	if len(all) != 1 || all[0].Key != "a" {
		t.Errorf("the proxy recorded %+v, want only the first request", all)
	}
	if omitted != 2 {
		t.Errorf("the proxy omitted %d requests, want 2", omitted)
	}
}

func TestRequestsInFlightAreBounded(t *testing.T) {
	f := start(t, 0)
	for range maxInFlight {
		f.inFlight <- struct{}{}
	}
	if resp, _ := f.must("GET", "/k", ""); resp.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("one request too many gets %s, want 503", resp.Status)
	}
	<-f.inFlight
	if resp, _ := f.must("GET", "/k", ""); resp.StatusCode != http.StatusNotFound {
		t.Errorf("the last request that fits gets %s, want 404", resp.Status)
	}
}

func TestProxyRefusesWebPages(t *testing.T) {
	node := httptest.NewServer(guard.Policy{Hosts: []string{"kv.example"}}.Protect(http.NotFoundHandler()))
	defer node.Close()
	p, err := Start(Config{Nodes: []string{node.URL}, Transport: node.Client().Transport})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for _, tt := range []struct {
		host, site string
		want       int
	}{
		{host: "kv.example", want: 404},
		{host: "kv.example" + strings.TrimPrefix(p.URLs[0], "http://127.0.0.1"), want: 403},
		{site: "cross-site", want: 403},
	} {
		r, _ := http.NewRequest("GET", p.URLs[0]+"/k", nil)
		r.Host = tt.host
		r.Header = http.Header{"Sec-Fetch-Site": {tt.site}}
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != tt.want {
			t.Errorf("%+v gets the status %d", tt, resp.StatusCode)
		}
		if policies := resp.Header["Cross-Origin-Resource-Policy"]; len(policies) != 1 {
			t.Errorf("%+v gets the Cross-Origin-Resource-Policy %q, want exactly one", tt, policies)
		}
	}
	if recorded, _ := p.recorded(); len(recorded) != 1 {
		t.Errorf("%d requests were recorded, want only the accepted one", len(recorded))
	}
}

func TestRefusalCountsUntilARequestOfItsKindSucceeds(t *testing.T) {
	f := start(t, 0)
	recording := func() Recording {
		h := &consistency.History{}
		h.Node("a", "r")
		h.Node("b", "r")
		return f.Recording(h)
	}
	f.must("GET", "/absent", "")
	f.must("PUT", "/k?expiration_ttl=1", "1")
	if r := recording(); r.RefusedRead != nil || r.RefusedWrite == nil || !strings.Contains(r.RefusedWrite.Reason, "60") {
		t.Errorf("the refused read is %v and the write %v, want only a write with the lowest TTL", r.RefusedRead, r.RefusedWrite)
	}
	f.must("PUT", "/k", "1")
	if r := recording(); r.RefusedWrite != nil {
		t.Errorf("after a valid write, the refused write is %v, want none", r.RefusedWrite)
	}
}

func TestWriteWithTheWrongMethodIsRefused(t *testing.T) {
	const rest = "/client/v4/accounts/a/storage/kv/namespaces/n/"
	for request, want := range map[string]bool{
		"POST /k": true, "PATCH /k": true, "POST /": true, "HEAD /k": false, "POST /bulk/get": false,
		"POST " + rest + "values/k": true, "POST " + rest + "bulk": true, "PUT " + rest + "metadata/k": true,
		"PUT " + rest + "profile": false,
	} {
		method, path, _ := strings.Cut(request, " ")
		r := httptest.NewRequestWithContext(t.Context(), method, path, nil)
		if !strings.HasPrefix(path, rest) {
			r.Header.Set("X-KV-Namespace", "n")
		}
		if got := parseRequest(r).Kind.IsWrite(); got != want {
			t.Errorf("%s counts as a write: %t, want %t", request, got, want)
		}
	}

	f := start(t, 0)
	f.must("POST", "/k", "1")
	h := &consistency.History{}
	h.Node("a", "r")
	h.Node("b", "r")
	if refusal := f.Recording(h).RefusedWrite; refusal == nil || refusal.Status != http.StatusMethodNotAllowed {
		t.Errorf("the refused write is %v, want the status 405", refusal)
	}
}
