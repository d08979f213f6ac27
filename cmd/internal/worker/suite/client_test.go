package suite

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"strings"
	"testing"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/kv/profile"
)

// missing is what a client gets for a key that has no value.
const missing = "null"

// A client makes KV calls as the hook's runtime does. Without a request, they are the calls of a
// test.
type client struct {
	hook    hook.Settings
	fatal   func(...any) // ends the test if the gateway cannot be reached
	storage string
	test    string
	request *worker.Request
	calls   int
	// location is the Location header of the response to request. A handler sets it to redirect.
	location string
}

// lastID is the last number that was used for the id of a request or for a ticket.
var lastID int

// requestIn returns a client for a new request in a region, which may be empty.
func (c *client) requestIn(region string) *client {
	lastID++
	r := &worker.Request{ID: fmt.Sprint(lastID), Label: "GET /", Region: region, Test: c.test}
	return &client{hook: c.hook, fatal: c.fatal, storage: c.storage, test: c.test, request: r}
}

// anywhere returns a client for a new request that names no region.
func (c *client) anywhere() *client { return c.requestIn("") }

// A handler is a route of a Worker. It returns the status.
type handler func(*client) int

// fetch sends a request to a handler, reports the outcome to the gateway, and returns the status.
func (c *client) fetch(label string, h handler) int {
	r := c.anywhere()
	r.request.Label = label
	status := h(r)
	outcome := worker.Outcome{Status: status, Location: r.location}
	r.tellGateway(map[string]any{"end": map[string]any{"request": r.request, "outcome": outcome}})
	return status
}

// reportEffect reports a call to something other than KV, such as a database.
func (c *client) reportEffect(shape string, writes bool) {
	c.tellGateway(map[string]any{"effects": []worker.Effect{{Request: c.request, Shape: shape, Writes: writes}}})
}

// send returns what the gateway has answered: the body after a success, which is empty for a write,
// missing for status 404, and otherwise the status line. It ends the test if there is no answer.
func (c *client) send(method, path, body string) string {
	r, err := http.NewRequest(method, "http://"+c.hook.Gateway+path, strings.NewReader(body))
	if err != nil {
		c.fatal(err)
	}
	r.Header = http.Header{"X-Kv-Namespace": {"notes"}, "Hearsay-Storage": {cmp.Or(c.storage, "none")}}
	r.Header.Set("Authorization", "Bearer "+c.hook.Secret)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		c.fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		c.fatal(err)
	}
	switch {
	case response.StatusCode == http.StatusNotFound:
		return missing
	case response.StatusCode != http.StatusOK:
		return response.Status
	}
	return string(text)
}

// tellGateway sends a message of the runtime to the gateway.
func (c *client) tellGateway(message map[string]any) string {
	text, _ := json.Marshal(message)
	return c.send(http.MethodPut, "/"+url.PathEscape(c.hook.Reserved), string(text))
}

// runAction makes the gateway carry out an action of the test runner. It returns "" or the status
// line of an error.
func (c *client) runAction(a worker.Action) string {
	return c.tellGateway(map[string]any{"action": a})
}

// ticket announces a call, and returns the ticket that stands for its key. The site of the call is
// the line that has called get, put, remove or list.
func (c *client) ticket(key string) string {
	lastID++
	c.calls++
	ticket := fmt.Sprint(c.hook.Reserved, lastID)
	_, file, line, _ := runtime.Caller(2)
	c.tellGateway(map[string]any{"call": map[string]any{
		"ticket": ticket, "key": key, "binding": "KV", "request": c.request, "number": c.calls, "test": c.test,
		"stack": hook.Stack{{File: file, Line: line}},
	}})
	return url.PathEscape(ticket)
}

func (c *client) get(key string, query ...string) string {
	return c.send(http.MethodGet, "/"+c.ticket(key)+"?"+strings.Join(query, "&"), "")
}

func (c *client) put(key, value string, query ...string) string {
	return c.send(http.MethodPut, "/"+c.ticket(key)+"?"+strings.Join(query, "&"), value)
}

func (c *client) remove(key string) string { return c.send(http.MethodDelete, "/"+c.ticket(key), "") }

// list returns the keys with a prefix in the form "[{a} {b}]", or the status of an error.
func (c *client) list(prefix string) string {
	var page struct{ Keys []struct{ Name string } }
	if text := c.send(http.MethodGet, "/?prefix="+c.ticket(prefix), ""); json.Unmarshal([]byte(text), &page) != nil {
		return text
	}
	return fmt.Sprint(page.Keys)
}

// open starts a gateway on a store in which the first writing request lags under a profile.
func open(t *testing.T, lag profile.Profile, limits worker.Limits) (*client, *run) {
	t.Helper()
	r := newRun(lagging(1, lag), sameName)
	return connect(t, r, limits), r
}

func sameName(name string) string { return name }

// lagging returns a plan in which the writing request with the given number lags.
func lagging(number int, p profile.Profile) plan {
	target := Target{Number: number}
	return plan{trials: map[Target]trial{target: {Lag: Lag{Target: target}, profile: p}}}
}

func connect(t *testing.T, r *run, limits worker.Limits) *client {
	t.Helper()
	g, err := worker.NewGateway(r.options(limits))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)
	return &client{hook: g.HookSettings(), fatal: t.Fatal}
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s is %.500q, want %.500q", what, fmt.Sprintf("%+v", got), fmt.Sprintf("%+v", want))
	}
}

func wantText(t *testing.T, what, got, part string) {
	t.Helper()
	if !strings.Contains(got, part) {
		t.Errorf("%s lacks %q:\n%.5000s", what, part, got)
	}
}

// wantFailure checks whether a report makes the command fail.
func wantFailure(t *testing.T, r *Report, fails bool) {
	t.Helper()
	if err := r.Err(); (err != nil) != fails {
		t.Errorf("the report has the error %v, want a failure: %t\n%v", err, fails, r)
	}
}

// kinds lists the kinds of a run's anomalies. It omits worker.WriteRate, which depends on the speed
// of the machine.
func kinds(r *run) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []string
	for _, a := range r.anomalies {
		if a.Kind != worker.WriteRate {
			all = append(all, string(a.Kind))
		}
	}
	return strings.Join(all, " ")
}
