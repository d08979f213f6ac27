package server_test

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server"
	"hearsay/node/server/auth"
	"hearsay/node/server/internal/budget"
	"hearsay/store"
)

const namespacesPath = "/client/v4/accounts/a/storage/kv/namespaces"

func jsonList(n int, element func(i int) string) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = element(i)
	}
	return "[" + strings.Join(elements, ",") + "]"
}

// serveDirectly passes a request such as "GET /" to the handler of the port that has its path.
func serveDirectly(s *server.Server, w http.ResponseWriter, request string, body io.Reader, header string) {
	method, path, _ := strings.Cut(request, " ")
	r := httptest.NewRequest(method, "http://localhost"+path, body)
	if name, value, ok := strings.Cut(header, ": "); ok {
		r.Header.Set(name, value)
	}
	switch {
	case strings.HasPrefix(path, "/admin/"), strings.HasPrefix(path, "/debug/"):
		s.AdminHandler().ServeHTTP(w, r)
	case path == "/metrics":
		s.MonitorHandler().ServeHTTP(w, r)
	default:
		s.ClientHandler().ServeHTTP(w, r)
	}
}

func mustServe(t *testing.T, s *server.Server, request, body string) []byte {
	t.Helper()
	w := httptest.NewRecorder()
	serveDirectly(s, w, request, strings.NewReader(body), "")
	if w.Code != http.StatusOK {
		t.Fatalf("%s: %d %s", request, w.Code, w.Body)
	}
	return w.Body.Bytes()
}

// openWithNamespace returns a node with the given memory limit, and the path of its namespace "n".
func openWithNamespace(t *testing.T, memory int64) (s *server.Server, path string) {
	t.Helper()
	cfg := config(t.TempDir())
	cfg.MemoryLimit = memory
	cfg.FileLimit = 1 << 20
	cfg.Store.CacheBytes = 64 << 20
	cfg.EntryCacheBytes = 0 // so that requests share no entries
	s = open(t, cfg)
	awaitReady(t, s)
	var created struct{ Result struct{ ID string } }
	if err := json.Unmarshal(mustServe(t, s, "POST "+namespacesPath, `{"title":"n"}`), &created); err != nil {
		t.Fatal(err)
	}
	return s, namespacesPath + "/" + created.Result.ID
}

// A stalledClient calls stalled at the first byte of a response and after its first MiB, and discards it.
type stalledClient struct {
	*httptest.ResponseRecorder
	stalled func()
	bytes   int
}

func (c *stalledClient) Write(p []byte) (int, error) {
	if c.bytes == 0 || (c.bytes <= 1<<20 && c.bytes+len(p) > 1<<20) {
		c.stalled()
	}
	runtime.KeepAlive(p) // a socket would still need it
	c.bytes += len(p)
	return len(p), nil
}

func memStats() (m runtime.MemStats) {
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&m)
	return m
}

// The Go runtime says what the largest requests really take. A response may hold no more than it has reserved
// while its client stalls, and a request that is refused may not even allocate more.
func TestRequestsStayWithinTheirReservations(t *testing.T) {
	s, ns := openWithNamespace(t, 1<<30)
	escaped := func(n int) string { return strings.Repeat(`\u0001`, n) }
	mustServe(t, s, "PUT "+ns+"/bulk", jsonList(kv.MaxList, func(i int) string {
		return fmt.Sprintf(`{"key":"k%04d%s","value":"","metadata":%q}`, i, escaped(kv.MaxKey-5), strings.Repeat("<", kv.MaxMetadata-2))
	}))
	mustServe(t, s, "PUT "+ns+"/bulk", jsonList(kv.MaxBulkKeys, func(i int) string {
		return fmt.Sprintf(`{"key":"%d","value":%q,"metadata":1}`, i, strings.Repeat("v", store.MaxInline))
	}))
	mustServe(t, s, "PUT "+ns+"/values/large", strings.Repeat("\x01", 4<<20))
	var rivals []node.Write // they have the same title, so a page needs a new one for each
	for i := range 1000 {
		rivals = append(rivals, kv.Namespace{ID: fmt.Sprintf("%032x", i), Title: strings.Repeat("t", kv.MaxRecord-30)}.Retitle()[1])
	}
	if _, err := s.Write(t.Context(), rivals); err != nil {
		t.Fatal(err)
	}

	const binding, form = "X-KV-Namespace: n", "Content-Type: multipart/form-data; boundary=b"
	var parameters strings.Builder
	for i := 0; parameters.Len() < 32<<10; i++ {
		fmt.Fprintf(&parameters, ";%x=a", i)
	}
	long := strings.Repeat("1", 4<<20)
	tooManyItems := func(n int) string { return "[" + strings.Repeat(`"k",`, n-1) + `""]` }
	for _, tt := range []struct {
		name, request, header, body string
		status                      int
		upload                      bool // the client stalls before the last byte of its body instead
	}{
		{name: "small value", request: "GET " + ns + "/values/1"},
		{name: "large value", request: "GET " + ns + "/values/large"},
		{name: "keys", request: "GET " + ns + "/keys?prefix=k"},
		{name: "keys of long values", request: "GET " + ns + "/keys?limit=100"},
		{name: "keys for a binding", request: "GET /?prefix=k", header: binding},
		{name: "namespaces", request: "GET " + namespacesPath + "?per_page=1000"},
		{name: "bulk get of a large value", request: "POST /bulk/get", header: binding, body: `{"keys":["large"]}`},
		{name: "bulk get of small values", request: "POST " + ns + "/bulk/get",
			body: `{"keys":` + jsonList(kv.MaxBulkKeys, func(i int) string { return fmt.Sprintf(`"%d"`, i) }) + "}"},
		{name: "status", request: "GET /admin/v1/status"},
		{name: "metrics", request: "GET /metrics", header: "Accept-Encoding: gzip"},

		{name: "put of unknown length", request: "PUT " + ns + "/values/new", body: long[:store.MaxInline], upload: true},
		{name: "large put", request: "PUT " + ns + "/values/new", body: long, upload: true},
		{name: "form", request: "PUT " + ns + "/values/new", header: form, upload: true,
			body: strings.Repeat("--b\r\nX: "+long[:4000]+"\r\n\r\n\r\n", 998) +
				"--b\r\nContent-Disposition: form-data; name=value\r\n\r\n" + long + "\r\n--b--"},

		{name: "many keys", request: "POST " + ns + "/bulk/get", body: `{"keys":` + tooManyItems(250_000) + "}", status: 400},
		{name: "long type", request: "POST /bulk/get", header: binding, body: `{"type":"` + long[:1e6] + `"}`, status: 400},
		{name: "invalid text", request: "POST " + ns + "/bulk/get", body: `{"keys":["` + strings.Repeat("\xff", 1e6) + `"]}`, status: 414},
		{name: "most items", request: "DELETE " + ns + "/bulk", body: tooManyItems(10_000), status: 400},
		{name: "too many items", request: "DELETE " + ns + "/bulk", body: tooManyItems(1e6), status: 400},
		{name: "long key", request: "DELETE " + ns + "/bulk", body: `["` + long + `"]`, status: 400},
		{name: "long name", request: "PUT " + ns + "/bulk", body: `[{"\n` + long + `":1}]`, status: 400},
		{name: "long number", request: "PUT " + ns + "/bulk", body: `[{"key":"k","value":"","expiration":` + long + `}]`, status: 400},
		{name: "long metadata", request: "PUT " + ns + "/bulk", body: `[{"key":"k","value":"","metadata":` + long + `}]`, status: 413},
		{name: "long value", request: "PUT " + ns + "/bulk", body: `[{"value":"\n` + long + `","base64":true}]`, status: 400},
		{name: "long part header", request: "PUT " + ns + "/values/k", header: form, body: "--b\r\nX: " + long, status: 400},
		{name: "long content type", request: "PUT " + ns + "/values/k", header: form + parameters.String(), status: 400},
		{name: "many parameters", request: "GET /mf/n", header: "MF-URL: /?" + strings.Repeat("a&", 64), status: 400},
		{name: "long option", request: "GET " + ns + "/keys", header: "Hearsay-Wait: " + long[:8<<10], status: 400},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var used, reserved int64
			for range 3 { // the first request that reads a table also fills the store's cache
				await(t, "the end of compactions, whose buffers would be measured too", s.StoreIsIdle)
				used = 0
				before := memStats()
				client := &stalledClient{ResponseRecorder: httptest.NewRecorder(), stalled: func() {
					now := memStats()
					used = max(used, int64(now.HeapAlloc-before.HeapAlloc))
					if tt.status != 0 {
						used = int64(now.TotalAlloc - before.TotalAlloc)
					}
					reserved = s.Allowance()
				}}
				body := io.Reader(strings.NewReader(tt.body))
				if tt.upload {
					client.stalled = sync.OnceFunc(client.stalled)
					last := watchedBody{Reader: body, read: client.stalled}
					body = io.MultiReader(io.LimitReader(body, int64(len(tt.body)-1)), last)
				}
				serveDirectly(s, client, tt.request, body, tt.header)
				if client.Code != cmp.Or(tt.status, 200) || (tt.status != 0 && client.bytes > 2<<10) {
					t.Fatalf("status %d with %d bytes, want %d and no long error", client.Code, client.bytes, cmp.Or(tt.status, 200))
				}
				if used <= reserved {
					t.Logf("%d KiB of %d KiB", used>>10, reserved>>10)
					return
				}
			}
			t.Errorf("the request takes %d KiB, but may hold %d KiB", used>>10, reserved>>10)
		})
	}
}

// A watchedBody calls read at each Read.
type watchedBody struct {
	io.Reader
	read func()
}

func (b watchedBody) Read(p []byte) (int, error) {
	b.read()
	return b.Reader.Read(p)
}

// The body of a request that will be refused is only discarded. Any other reserves memory, on each port.
func TestBodiesReserveMemoryUnlessRefused(t *testing.T) {
	s, ns := openWithNamespace(t, 1<<30)
	for request, want := range map[string]int{
		"PUT " + ns + "/values/k":                   200,
		"PUT /admin/v1" + ns + "/bulk":              200,
		"PUT " + ns + "/values/k?expiration_ttl=1":  400,
		"PUT " + namespacesPath + "/other/values/k": 404,
		"PUT " + namespacesPath + "/other/bulk":     404,
	} {
		w := httptest.NewRecorder()
		reserved := false
		body := watchedBody{Reader: strings.NewReader("[]" + strings.Repeat(" ", 1<<20)), read: func() {
			reserved = reserved || s.Allowance() > budget.CallBytes
		}}
		serveDirectly(s, w, request, body, "")
		if w.Code != want || reserved != (want == 200) {
			t.Errorf("%s: status %d and reserved is %v, want %d", request, w.Code, reserved, want)
		}
	}
}

func TestLargestRequestsFitAnIdleNode(t *testing.T) {
	if testing.Short() {
		t.Skip("sends 250 MB")
	}
	bulk := `[{"key":"k","value":"v"}]`
	bulk += strings.Repeat(" ", 100_000_000-len(bulk))
	for memory, want := range map[int64]int{128 << 20: http.StatusRequestEntityTooLarge, 512 << 20: http.StatusOK} {
		s, ns := openWithNamespace(t, memory)
		mustServe(t, s, "PUT "+ns+"/values/large", bulk[:kv.MaxValue])
		mustServe(t, s, "POST "+ns+"/bulk/get", `{"keys":["large"]}`)
		w := httptest.NewRecorder()
		serveDirectly(s, w, "PUT "+ns+"/bulk", strings.NewReader(bulk), "")
		if w.Code != want {
			t.Errorf("with %d MiB, the largest bulk put gets %d %s, want %d", memory>>20, w.Code, w.Body, want)
		}
	}
}

func TestRevocationClosesConnections(t *testing.T) {
	n := newGuardedNode(t)
	conn, err := tls.Dial("tcp", n.APIAddr(), n.tls)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "GET /client/v4/user HTTP/1.1\r\nHost: h\r\n%s\r\n\r\n", n.bearer("read"))
	await(t, "the metric of the token", func() bool {
		metrics := n.ask(t, n.MonitorAddr(), "GET /metrics", "", n.bearer("metrics")).body
		return strings.Contains(metrics, `hearsay_client_budget_used_ratio{token="read"} 0.`)
	})
	if err := auth.UpdateFile(n.cfg.TokensFile, func(f *auth.File) error { return f.Revoke("read") }); err != nil {
		t.Fatal(err)
	}
	_ = conn.SetDeadline(time.Now().Add(patience))
	if _, err := io.Copy(io.Discard, conn); os.IsTimeout(err) {
		t.Error("the connection stays open")
	}
}

func TestUnusedTokenHasItsSeries(t *testing.T) {
	n := newGuardedNode(t)
	metrics := n.ask(t, n.MonitorAddr(), "GET /metrics", "", n.bearer("metrics")).body
	for _, reason := range []string{"refused", "slow"} {
		if want := fmt.Sprintf(`hearsay_client_shed_total{reason=%q,token="write"} 0`, reason); !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

func TestProbeOfAStrangerEndsItsConnection(t *testing.T) {
	n := newGuardedNode(t)
	conn, err := tls.Dial("tcp", n.MonitorAddr(), n.tls)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, "GET /healthz HTTP/1.1\r\nHost: h\r\n\r\n")
	if resp, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil || !resp.Close {
		t.Errorf("the response is %v, %v; want the last of its connection", resp, err)
	}
}

func TestPaddingCannotHideAnAdminAction(t *testing.T) {
	n := newGuardedNode(t)
	padded := "DELETE /client/v4/accounts/" + strings.Repeat("a", 300) + "/storage/kv/namespaces/" + n.notes
	if got := n.ask(t, n.APIAddr(), padded, "", n.bearer("write")); got.status != http.StatusForbidden {
		t.Errorf("got %v, want 403", got)
	}
}

// The small values of these requests alone would fill the budget.
func TestBulkGetsDoNotBlockEachOther(t *testing.T) {
	s, ns := openWithNamespace(t, 128<<20)
	mustServe(t, s, "PUT "+ns+"/bulk", jsonList(kv.MaxBulkKeys, func(i int) string {
		return fmt.Sprintf(`{"key":"%d","value":%q}`, i, strings.Repeat("v", store.MaxInline))
	}))
	mustServe(t, s, "PUT "+ns+"/values/0", strings.Repeat("v", 2<<20))
	body := `{"keys":` + jsonList(kv.MaxBulkKeys, func(i int) string { return fmt.Sprintf(`"%d"`, i) }) + "}"
	var clients sync.WaitGroup
	for range 10 {
		clients.Go(func() {
			w := &stalledClient{ResponseRecorder: httptest.NewRecorder(), stalled: func() {}}
			serveDirectly(s, w, "POST "+ns+"/bulk/get", strings.NewReader(body), "")
			if w.Code != http.StatusOK {
				t.Errorf("status %d, want 200", w.Code)
			}
		})
	}
	clients.Wait()
}
