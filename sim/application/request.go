// Package application finds the anomalies that an application observed during
// `hearsay chaos run SCENARIO -- COMMAND`.
//
// Its input is the list of requests that cmd/internal/proxy recorded. [Analyze] finds the lost updates
// among them, and has package consistency check the other properties. A write is identified by its
// key and version alone, because an application may write the same value many times. Values are never
// recorded.
//
// A request that carries no version proves nothing, so it is counted and then left out of the checks.
// That can hide an anomaly, but never produces a false one.
package application

import (
	"time"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// HeaderSession is the optional request header with which an application names the session that a
// request belongs to.
const HeaderSession = "Hearsay-Session"

// An Op is the kind of a request.
type Op string

// The kinds of requests. Only the responses to the first three have a version.
const (
	Get       Op = "get" // a value or its metadata
	Put       Op = "put"
	Delete    Op = "delete"
	List      Op = "list"
	BulkGet   Op = "bulk get"
	BulkWrite Op = "bulk write" // a bulk put or a bulk delete
	Other     Op = "other"      // not about keys, such as a request for the list of namespaces
)

// Writes reports whether o changes keys.
func (o Op) Writes() bool { return o == Put || o == Delete || o == BulkWrite }

// A Request is one HTTP request of the application, with its result.
type Request struct {
	Op Op
	// Namespace is the ID or title that the request named. It is empty for the namespace that the run
	// created for the application.
	Namespace string
	Key       string // empty unless Op is Get, Put or Delete
	Session   string // the value of HeaderSession, or empty
	Machine   int    // the node that the request was sent to
	// Invoked and Returned are the times at which the proxy received the request and its response,
	// counted from the start of the run.
	Invoked, Returned time.Duration
	// Outcome is OK only if the application got the response. A write whose response was lost has the
	// outcome Info.
	Outcome consistency.Outcome
	// Version is the version that was read or written. It is zero if the node sent none. A write with
	// the outcome Info has a version if the proxy saw a response that the application did not get.
	Version store.Version
	Found   bool // a get returned a value
	Expires bool // a put set an expiration
	// Region is true if the response stated the consistency "region" or "all".
	Region bool
	// Staleness is the upper bound that the response to a read stated, or 0 if it stated none.
	Staleness time.Duration
	Faults    []string // the names of the faults that were injected into the request
	Error     string   // why the request did not succeed

	// inferred marks a write that the proxy did not see, but whose version a read returned.
	inferred bool
}

// Name returns the key of r, prefixed with its namespace unless that is the run's own.
func (r *Request) Name() string {
	if r.Namespace == "" {
		return r.Key
	}
	return r.Namespace + "/" + r.Key
}

func (r *Request) hasVersion() bool { return r.Version != store.Version{} }

// A key identifies a key across namespaces.
type key struct{ namespace, name string }

func (r *Request) key() key { return key{r.Namespace, r.Key} }

// A write identifies a write. A retry with the same Hearsay-Request is the same write.
type write struct {
	key
	version store.Version
}

func (r *Request) write() write { return write{r.key(), r.Version} }
