package api_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"unicode/utf8"

	"go.uber.org/zap"

	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/binding"
	"hearsay/node/server/internal/budget"
	"hearsay/node/server/rest"
)

// A statusWriter keeps only the status of a response.
type statusWriter struct{ *httptest.ResponseRecorder }

func (statusWriter) Write(p []byte) (int, error) { return len(p), nil }

// An observedBody calls a function before each read.
type observedBody struct {
	io.ReadCloser
	observe func()
}

func (b observedBody) Read(p []byte) (int, error) {
	b.observe()
	return b.ReadCloser.Read(p)
}

// serveWithinReservation serves r as the only request of a budget, and returns the status. It
// counts all that the request allocates, because garbage takes memory too until it is collected.
func serveWithinReservation(t *testing.T, h http.Handler, r *http.Request) int {
	t.Helper()
	b := budget.New(budget.Limits{Bytes: 2 << 30, Conns: 1 << 20}, zap.NewNop())
	conn := b.Track(t.Context(), "")
	defer conn.Release()
	if err := conn.Admit(conn.Context(), budget.Everyone); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Begin(conn.Context()); err != nil {
		t.Fatal(err)
	}

	w := statusWriter{httptest.NewRecorder()}
	var forBody int64 // a read replaces this reservation with that for its result
	r.Body = observedBody{r.Body, func() { forBody = b.Reserved() }}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&before)
	h.ServeHTTP(w, r.WithContext(conn.Context()))
	runtime.ReadMemStats(&after)

	const computeBytes = 8 << 20 // see budget.Compute
	allocated, allowed := int64(after.TotalAlloc-before.TotalAlloc), max(forBody, b.Reserved())+budget.CallBytes+computeBytes
	t.Logf("the request allocates %d KiB, and may allocate %d KiB", allocated>>10, allowed>>10)
	if allocated > allowed {
		t.Error("the reservation is too low")
	}
	return w.Code
}

// costlyObjects returns JSON objects of almost the given size, by name. The innermost value of each
// is the given text.
func costlyObjects(size int, innermost string) map[string]string {
	const depth = 5000
	size -= 100
	name := func(filler string, n int) string { return `{"` + strings.Repeat(filler, n/len(filler)) + `":` }
	return map[string]string{
		"long name":    name("/", size) + innermost + "}", // a path has two bytes for each slash
		"escaped name": name(`~\/`, size) + innermost + "}",
		"nested names": strings.Repeat(name("/", size/depth-len(`{"":}`)), depth) + innermost + strings.Repeat("}", depth),
		"long value":   `{"a":"` + strings.Repeat("/", size) + `","b":` + innermost + "}",
		"binary type":  `{"type":"` + strings.Repeat("\xff", size) + `","b":` + innermost + "}",
		"binary key":   `{"keys":["` + strings.Repeat("\xff", size) + `"],"b":` + innermost + "}",
		"binary name":  name("\xff", size) + innermost + "}",
	}
}

func TestJSONStaysWithinItsReservation(t *testing.T) {
	const large = 2 << 20
	backend := apitest.New(t)
	port := api.ClientPort(rest.New(backend, api.Options{}), binding.New(backend, api.Options{}))
	request := func(method, path, body string) *http.Request {
		return httptest.NewRequest(method, "/client/v4/accounts/a/storage/kv/namespaces"+path, strings.NewReader(body))
	}
	created := httptest.NewRecorder()
	port.ServeHTTP(created, request("POST", "", `{"title":"n"}`))
	var response struct{ Result struct{ ID string } }
	if err := json.Unmarshal(created.Body.Bytes(), &response); err != nil {
		t.Fatal(err)
	}
	ns := "/" + response.Result.ID

	for _, tt := range []struct {
		name    string
		size    int
		request func(object string) *http.Request
		status  int // if the object is valid JSON in UTF-8
	}{
		{"bulk write", large, func(object string) *http.Request {
			return request("PUT", ns+"/bulk", `[{"key":"k","value":"v","unknown":`+object+`}]`)
		}, http.StatusOK},
		{"bulk delete", large, func(object string) *http.Request {
			return request("POST", ns+"/bulk/delete", "["+object+"]")
		}, http.StatusBadRequest},
		{"bulk read", api.MaxBulkGetBody, func(object string) *http.Request {
			return request("POST", ns+"/bulk/get", `{"keys":["absent"],`+object[1:])
		}, http.StatusOK},
		{"key of a bulk read", api.MaxBulkGetBody, func(object string) *http.Request {
			return request("POST", ns+"/bulk/get", `{"keys":[`+object+`]}`)
		}, http.StatusBadRequest},
		{"stored value", large, func(object string) *http.Request {
			port.ServeHTTP(httptest.NewRecorder(), request("PUT", ns+"/values/k", object))
			return request("POST", ns+"/bulk/get", `{"keys":["k"],"type":"json"}`)
		}, http.StatusOK},
	} {
		for innermost, validity := range map[string]string{"0": "valid", "x": "invalid"} {
			for shape, object := range costlyObjects(tt.size, innermost) {
				t.Run(tt.name+"/"+validity+"/"+shape, func(t *testing.T) {
					switch got := serveWithinReservation(t, port, tt.request(object)); {
					case validity == "invalid" && got != http.StatusBadRequest:
						t.Errorf("status %d, want 400", got)
					case validity == "valid" && utf8.ValidString(object) && got != tt.status:
						t.Errorf("status %d, want %d", got, tt.status)
					}
				})
			}
		}
	}
}
