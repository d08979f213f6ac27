package console

import (
	"context"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/server/chaos"
	"hearsay/node/server/guard"
)

// patience is how long a node may take to accept a connection or to answer a query. Without such a
// limit, a request to a container that is stopped or paused takes ten seconds or more to fail.
const patience = 3 * time.Second

// queries are the paths that the web UI polls, and that a healthy node serves at once.
var queries = []string{client.StatusPath, client.WhyPath, client.ConflictsPath}

// newTransport returns a transport that ignores the proxy in the environment, and passes bodies on
// unchanged.
func newTransport() *http.Transport {
	const idlePerNode = 16
	return &http.Transport{
		DialContext:         dial,
		DisableCompression:  true,
		MaxIdleConnsPerHost: idlePerNode,
		IdleConnTimeout:     time.Minute,
	}
}

// A remoteNode is a Node in another process.
type remoteNode struct {
	Ports
	name, region string
	shownAPI     string // the URL at which users reach the client port
	admin        *client.Admin
	client       *client.Client

	faults *chaos.Controller // the fault API of the whole cluster
	isUp   func() bool
	last   atomic.Pointer[client.Status] // identifies the node while it is down
}

func newRemoteNode(ports Ports, transport http.RoundTripper) *remoteNode {
	return &remoteNode{
		Ports:    ports,
		shownAPI: "http://" + ports.API,
		admin:    &client.Admin{URL: "http://" + ports.Admin, Transport: transport, Timeout: patience},
		client:   &client.Client{URL: "http://" + ports.API, Transport: transport, Timeout: patience},
	}
}

// hasLocalFault reports whether a fault other than one of the network applies to the node.
func (n *remoteNode) hasLocalFault() bool {
	return slices.ContainsFunc(n.faults.Faults(), func(f fault.Fault) bool {
		isTarget := slices.Contains(f.On, n.name) || slices.Contains(f.On, n.region)
		return isTarget && !f.Spec.Kind().IsNetwork()
	})
}

func (n *remoteNode) Endpoint() (string, client.NodeEndpoint) {
	return n.region, client.NodeEndpoint{ID: n.name, API: n.shownAPI}
}

func (n *remoteNode) Status(ctx context.Context) client.Status {
	if n.isUp() {
		if status, err := n.admin.Status(ctx); err == nil {
			n.last.Store(&status)
			return status
		}
	}
	stopped := *n.last.Load()
	stopped.State = client.Stopped
	stopped.Vector = nil
	return stopped
}

func (n *remoteNode) Conflicts(ctx context.Context) (conflicts client.Conflicts) {
	if n.isUp() {
		conflicts, _ = n.admin.Conflicts(ctx) // its status shows that it is down
	}
	return conflicts
}

func (n *remoteNode) Profile(ctx context.Context) (name string) {
	if n.isUp() {
		name, _ = n.client.Account().Profile(ctx, "") // its status shows that it is down or not ready
	}
	return name
}

func (n *remoteNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == client.FaultsPath {
		n.faults.ServeHTTP(w, r)
		return
	}
	if slices.Contains(queries, r.URL.Path) {
		ctx, cancel := context.WithTimeout(r.Context(), patience)
		defer cancel()
		r = r.WithContext(ctx)
	}
	n.relay(w, r, n.Admin)
}

// relay passes r on to one of the node's ports.
func (n *remoteNode) relay(w http.ResponseWriter, r *http.Request, port string) {
	if !n.isUp() {
		writeError(w, http.StatusServiceUnavailable,
			"%[1]s is down; start it, or read its log, as with 'docker compose logs %[1]s'", n.name)
		return
	}
	proxy := httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: port})
			r.Out.Header.Del("Origin") // the guard has checked it, and the node would take it for another site
		},
		Transport:      n.admin.Transport,
		ModifyResponse: guard.Relay(w),
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			writeError(w, http.StatusBadGateway, "%s did not respond: %v", n.name, err) // 503 would promise that nothing was applied
		},
	}
	proxy.ServeHTTP(w, r)
}
