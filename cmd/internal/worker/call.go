// Package worker runs a project's own wrangler, Vite or test command, and serves the KV calls of
// its Workers.
//
// A [hook.Hook] in the command sends every KV call to a [Gateway], together with the request that
// made it. The gateway applies the limits of Workers KV, passes the call to a [Store], and reports
// each [Anomaly]. For 'hearsay worker dev' the store is a cluster of real [Nodes]. Package suite
// has the store for 'hearsay worker test'.
//
// Each region has a front (see [Fronts]), which is a reverse proxy that tells the Worker where a
// request runs. A native KV binding cannot say which request makes a call, so the hook replaces the
// key by a ticket, a unique placeholder, and sends the real key and the request in a separate
// message; see ticket.go.
//
// Read call.go first, and then gateway.go. DESIGN.md has the reasons.
package worker

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"hearsay/cmd/internal/worker/hook"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/store"
)

// A Request is one event that a Worker handles: an HTTP request with its calls over service
// bindings, a cron trigger, a batch of a queue, an alarm, a WebSocket message, or an RPC call from
// a test or to a Durable Object.
type Request struct {
	ID string
	// Runtime identifies the JavaScript runtime that handles the request. Started grows with each
	// request that starts there.
	Runtime string
	Started int
	// Label describes the event, for example "GET /me" or "scheduled()".
	Label string
	// Region is the region in which the request runs. It is empty if the sender did not choose one.
	Region string
	// Object identifies the Durable Object that handles the event. It is empty for a plain Worker.
	Object string
	// Test is the name of the test that sent the request, as in hook.Result. It is empty if that is
	// unknown.
	Test string
	// Attempt distinguishes the runs of a test that the test runner retries.
	Attempt int
	// Concurrent is true if the test runs concurrently with other tests. The hook then cannot tell
	// which of them sent the request, so Test names only their group.
	Concurrent bool
}

// An Outcome says how a request has ended. It is zero for an event without a response, such as an
// alarm, that has ended normally.
type Outcome struct {
	// Status is the status of the HTTP response, and Location is the header of that name.
	Status   int
	Location string
	// Error is the exception that the handler has thrown.
	Error string
}

// String returns a phrase such as "responded with 200".
func (o Outcome) String() string {
	switch {
	case o.Error != "":
		return "threw " + o.Error
	case o.Location != "" && o.Status >= http.StatusMultipleChoices:
		return "redirected to " + quoteKey(o.Location)
	case o.Status != 0:
		return fmt.Sprintf("responded with %d", o.Status)
	}
	return "returned"
}

// An Effect is a call that a request makes to something other than KV, such as D1, R2, a queue or
// another server.
type Effect struct {
	Request *Request
	// Shape describes the call without its values, so that it is the same in every run. Examples
	// are "D1 INSERT INTO payouts" and "POST api.example.com".
	Shape string
	// Writes is true if the call may change something.
	Writes bool
}

// An Op is a method of a KV binding. Get includes getWithMetadata and bulk reads.
type Op string

// The methods of a KV binding.
const (
	Get    Op = "get"
	List   Op = "list"
	Put    Op = "put"
	Delete Op = "delete"
)

// Writes reports whether o changes a key.
func (o Op) Writes() bool { return o == Put || o == Delete }

// A Call is one call of a method of a KV binding.
type Call struct {
	Op Op
	// Binding is the Worker's name for the namespace, and Namespace is its id in the project's
	// configuration.
	Binding, Namespace string
	// Storage identifies the set of data that the call works on: calls with different values share
	// no data. It is the directory in which Miniflare would have kept the namespace, followed by
	// "#" and a number that changes if the directory is deleted.
	Storage string
	// Keys has the key, the keys of a bulk read, or the prefix of a list.
	Keys []string
	// CacheTTL is how long the result of a get may be cached.
	CacheTTL time.Duration

	// Request is the request during which the Worker made the call. It is nil for a call outside
	// any request, such as one with which a test prepares its data or checks a result.
	Request *Request
	// Number is the position of the call among the KV calls of one invocation of the Worker,
	// starting at 1.
	Number int
	// Test is the name of the running test, if that is known.
	Test string
	// Setup is true if the call was made by setup code of the test runner, such as beforeEach, and
	// not by the test itself.
	Setup bool
	// Stack has the code that made the call. It is set only under hook.Settings.Trace.
	Stack hook.Stack

	fault fault.Spec // the fault that was injected into the call, or nil
}

// maxKeysShown is how many keys of a bulk read Call.String shows.
const maxKeysShown = 3

// String returns the call as the Worker might have written it, for example `SESSIONS.get("42")`.
func (c *Call) String() string {
	var args string
	switch {
	case c.Op == List && c.Keys[0] != "":
		args = fmt.Sprintf("{prefix: %s}", quoteKey(c.Keys[0]))
	case c.Op == List: // a list without a prefix has no arguments
	case len(c.Keys) == 1:
		args = quoteKey(c.Keys[0])
	default:
		args = "[" + quoteKeys(c.Keys) + "]"
	}
	return fmt.Sprintf("%s.%s(%s)", c.Binding, c.Op, args)
}

func quoteKeys(keys []string) string {
	var quoted []string
	for _, key := range keys[:min(len(keys), maxKeysShown)] {
		quoted = append(quoted, quoteKey(key))
	}
	if more := len(keys) - maxKeysShown; more > 0 {
		quoted = append(quoted, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(quoted, ", ")
}

// A Read is what a get or a list has seen of one key. The entries may be deleted or expired, and
// are nil for a key that was never written.
type Read struct {
	Key string
	// Shown is the entry that the Worker got, and Newest is the one that a strongly consistent
	// store would have returned.
	Shown, Newest *store.Entry
}

// Stale reports whether the Worker would have got a different result from op if it had seen Newest
// instead of Shown. A list shows no values, so for a list only existence and metadata count.
func (r Read) Stale(op Op) bool {
	if !Live(r.Shown) || !Live(r.Newest) {
		return Live(r.Shown) != Live(r.Newest)
	}
	if op == List {
		return !bytes.Equal(r.Shown.Metadata, r.Newest.Metadata)
	}
	return !sameContent(r.Shown, r.Newest)
}

// Live reports whether e, which may be nil, is a value that is neither deleted nor expired.
func Live(e *store.Entry) bool { return e != nil && e.Live(time.Now().UnixNano()) }

// versionOf returns the version of e, or the zero version if e is nil.
func versionOf(e *store.Entry) store.Version {
	if e == nil {
		return store.Version{}
	}
	return e.Version
}

// sameContent reports whether two entries have the same value and metadata. Large values are not in
// their entries, so they count as the same only if they come from the same write.
func sameContent(a, b *store.Entry) bool {
	if a.Manifest != nil || b.Manifest != nil {
		return a.Version == b.Version
	}
	return bytes.Equal(a.Value, b.Value) && bytes.Equal(a.Metadata, b.Metadata)
}

// An Action is an operation on all data of one storage directory (see Call.Storage).
type Action string

// The actions.
const (
	// Settle has the effect of waiting for a minute, after which reads see the earlier writes.
	Settle Action = "settle"
	// Push saves the state, Pop returns to the last saved state, and Reset deletes all keys. Test
	// runners use them to isolate tests.
	Push  Action = "push"
	Pop   Action = "pop"
	Reset Action = "reset"
)

// A Store keeps the data of a Worker. It is safe for concurrent use.
type Store interface {
	// Serve responds to r, the HTTP request by which a KV binding makes the call c. For a get, it
	// returns a Read for each key. For a list, it returns a Read for at least each key that is
	// stale.
	Serve(w http.ResponseWriter, r *http.Request, c *Call) ([]Read, error)
	// Newest returns the entry that was last written to a key of c's namespace in any region, or
	// nil.
	Newest(c *Call, key string) (*store.Entry, error)
	// Seed gives a namespace its first keys, which are visible everywhere at once. It does nothing
	// if the namespace exists. The Key.Namespace of the writes in ws is empty.
	Seed(ctx context.Context, storage, namespace string, ws []node.Write) error
	// Apply performs the action on a storage directory.
	Apply(ctx context.Context, a Action, storage string) error
}
