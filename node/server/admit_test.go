package server_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server"
	"hearsay/node/server/internal/budget"
	"hearsay/node/testsupport/race"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

func jsonList(n int, element func(i int) string) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = element(i)
	}
	return "[" + strings.Join(elements, ",") + "]"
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
	cfg.Store.EntryCacheBytes = 0 // so that requests share no entries
	s = open(t, cfg)
	awaitReady(t, s)
	var created struct{ Result struct{ ID string } }
	if err := json.Unmarshal(mustServe(t, s, "POST "+namespacesPath, `{"title":"n"}`), &created); err != nil {
		t.Fatal(err)
	}
	return s, namespacesPath + "/" + created.Result.ID
}

// A stalledClient calls stalled at the first byte of a response and after its first MiB, and
// discards it.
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

// fillWithWorstCases stores the keys, values and namespaces whose responses take the most memory.
func fillWithWorstCases(t *testing.T, s *server.Server, ns string) {
	t.Helper()
	// JSON takes six bytes for each of these characters.
	padding := strings.Repeat(`\u0001`, kv.MaxKey-len("k0000"))
	metadata := strings.Repeat("<", kv.MaxMetadata-len(`""`))
	mustServe(t, s, "PUT "+ns+"/bulk", jsonList(kv.MaxList, func(i int) string {
		return fmt.Sprintf(`{"key":"k%04d%s","value":"","metadata":%q}`, i, padding, metadata)
	}))
	mustServe(t, s, "PUT "+ns+"/bulk", jsonList(kv.MaxBulkKeys, func(i int) string {
		return fmt.Sprintf(`{"key":"%d","value":%q,"metadata":1}`, i, strings.Repeat("v", store.MaxInline))
	}))
	mustServe(t, s, "PUT "+ns+"/values/large", strings.Repeat("\x01", 4<<20))
	// These namespaces have the same title, so a list has to build a distinct title for each.
	var namesakes []node.Write
	for i := range 1000 {
		const recordOverhead = 30 // bytes
		ws := kv.Namespace{ID: fmt.Sprintf("%032x", i), Title: strings.Repeat("t", kv.MaxRecord-recordOverhead)}.Retitle()
		namesakes = append(namesakes, ws[len(ws)-1]) // only the record with the title
	}
	if _, err := s.Write(t.Context(), namesakes); err != nil {
		t.Fatal(err)
	}
}

// A largeRequest is a request whose memory is measured while its client stalls.
type largeRequest struct {
	name, request, header, body string
	refusal                     int  // the status of a request that must be refused, or 0
	stallsInBody                bool // the client stalls before the last byte of its body, instead of in the response
}

// measure returns the bytes that the request holds and those that it may hold. For a request that
// is refused, used is everything that it has allocated.
func (r largeRequest) measure(t *testing.T, s *server.Server) (used, allowed int64) {
	t.Helper()
	await(t, "the end of compactions, whose buffers would be measured too", s.StoreIsIdle)
	before := memStats()
	client := &stalledClient{ResponseRecorder: httptest.NewRecorder(), stalled: func() {
		now := memStats()
		used = max(used, int64(now.HeapAlloc-before.HeapAlloc))
		// Under the race detector, a sync.Pool drops a quarter of what it is given, so
		// encoding/json allocates decoders that a release reuses.
		if r.refusal != 0 && !race.Enabled() {
			used = int64(now.TotalAlloc - before.TotalAlloc)
		}
		allowed = s.Allowance()
	}}
	body := io.Reader(strings.NewReader(r.body))
	if r.stallsInBody {
		client.stalled = sync.OnceFunc(client.stalled)
		lastByte := watchedBody{Reader: body, read: client.stalled}
		body = io.MultiReader(io.LimitReader(body, int64(len(r.body)-1)), lastByte)
	}
	serveDirectly(s, client, r.request, body, r.header)
	if want := cmp.Or(r.refusal, http.StatusOK); client.Code != want {
		t.Fatalf("status %d, want %d", client.Code, want)
	}
	if r.refusal != 0 && client.bytes > 2<<10 {
		t.Fatalf("the error has %d bytes, want at most 2 KiB", client.bytes)
	}
	return used, allowed
}

// The Go runtime says what the largest requests really take. A response may hold no more than it
// has reserved while its client stalls, and a request that is refused may not even allocate more.
func TestRequestsStayWithinTheirReservations(t *testing.T) {
	s, ns := openWithNamespace(t, 1<<30)
	fillWithWorstCases(t, s, ns)

	const binding, form = "X-KV-Namespace: n", "Content-Type: multipart/form-data; boundary=b"
	var parameters strings.Builder
	for i := 0; parameters.Len() < 32<<10; i++ {
		fmt.Fprintf(&parameters, ";%x=a", i)
	}
	long := strings.Repeat("1", 4<<20)
	tooManyItems := func(n int) string { return "[" + strings.Repeat(`"k",`, n-1) + `""]` }
	for _, tt := range []largeRequest{
		// Large responses.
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

		// Large uploads.
		{name: "put of unknown length", request: "PUT " + ns + "/values/new", body: long[:store.MaxInline], stallsInBody: true},
		{name: "large put", request: "PUT " + ns + "/values/new", body: long, stallsInBody: true},
		{name: "form", request: "PUT " + ns + "/values/new", header: form, stallsInBody: true,
			body: strings.Repeat("--b\r\nX: "+long[:4000]+"\r\n\r\n\r\n", 998) + // just within the limits on parts
				"--b\r\nContent-Disposition: form-data; name=value\r\n\r\n" + long + "\r\n--b--"},

		// Requests that are expensive to refuse.
		{name: "many keys", request: "POST " + ns + "/bulk/get", body: `{"keys":` + tooManyItems(250_000) + "}", refusal: 400},
		{name: "long type", request: "POST /bulk/get", header: binding, body: `{"type":"` + long[:1e6] + `"}`, refusal: 400},
		{name: "invalid text", request: "POST " + ns + "/bulk/get", body: `{"keys":["` + strings.Repeat("\xff", 1e6) + `"]}`, refusal: 414},
		{name: "most items", request: "DELETE " + ns + "/bulk", body: tooManyItems(10_000), refusal: 400},
		{name: "too many items", request: "DELETE " + ns + "/bulk", body: tooManyItems(1e6), refusal: 400},
		{name: "long key", request: "DELETE " + ns + "/bulk", body: `["` + long + `"]`, refusal: 400},
		{name: "long name", request: "PUT " + ns + "/bulk", body: `[{"\n` + long + `":1}]`, refusal: 400},
		{name: "long number", request: "PUT " + ns + "/bulk", body: `[{"key":"k","value":"","expiration":` + long + `}]`, refusal: 400},
		{name: "long metadata", request: "PUT " + ns + "/bulk", body: `[{"key":"k","value":"","metadata":` + long + `}]`, refusal: 413},
		{name: "long value", request: "PUT " + ns + "/bulk", body: `[{"value":"\n` + long + `","base64":true}]`, refusal: 400},
		{name: "long part header", request: "PUT " + ns + "/values/k", header: form, body: "--b\r\nX: " + long, refusal: 400},
		{name: "long content type", request: "PUT " + ns + "/values/k", header: form + parameters.String(), refusal: 400},
		{name: "many parameters", request: "GET /mf/n", header: "MF-URL: /?" + strings.Repeat("a&", 64), refusal: 400},
		{name: "long option", request: "GET " + ns + "/keys", header: "Hearsay-Wait: " + long[:8<<10], refusal: 400},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var used, allowed int64
			for range 3 { // the first request that reads a table also fills the store's cache
				if used, allowed = tt.measure(t, s); used <= allowed {
					t.Logf("%d KiB of %d KiB", used>>10, allowed>>10)
					return
				}
			}
			t.Errorf("the request takes %d KiB, but may hold %d KiB", used>>10, allowed>>10)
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

// The body of a request that will be refused is only discarded. Any other body reserves memory, on
// each port.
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
		if w.Code != want {
			t.Errorf("%s: status %d, want %d", request, w.Code, want)
		}
		if accepted := want == http.StatusOK; reserved != accepted {
			t.Errorf("%s: memory was reserved: %v, want %v", request, reserved, accepted)
		}
	}
}

func TestLargestRequestsFitAnIdleNode(t *testing.T) {
	testenv.LongOnly(t, "sends 250 MB")
	const maxBulkBody = 100_000_000
	bulk := `[{"key":"k","value":"v"}]`
	bulk += strings.Repeat(" ", maxBulkBody-len(bulk))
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

// A departedClient has closed its connection by the time that the response begins.
type departedClient struct{ *httptest.ResponseRecorder }

func (departedClient) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

// The small values of these requests alone would fill the budget. The clients read no response,
// because a slow machine would need more than budget.MaxWait to encode all of them.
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
			w := departedClient{httptest.NewRecorder()}
			serveDirectly(s, w, "POST "+ns+"/bulk/get", strings.NewReader(body), "")
			if w.Code != http.StatusOK {
				t.Errorf("status %d, want 200", w.Code)
			}
		})
	}
	clients.Wait()
}
