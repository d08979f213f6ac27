package nodetest

import (
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/node/client"
	"hearsay/node/kv/profile"
	"hearsay/node/server"
	"hearsay/node/server/api"
	"hearsay/node/server/console"
	"hearsay/node/server/monitor"
)

const (
	headerTimeout  = 10 * time.Second
	maxHeaderBytes = 64 << 10
)

// serveGateway starts to serve the port that start has reserved.
func (c *Cluster) serveGateway(ui http.Handler) {
	c.gateway = &console.Gateway{URL: c.URL(), UI: ui, Network: c.network}
	for i := range c.running {
		c.gateway.Nodes = append(c.gateway.Nodes, &localNode{running: &c.running[i], security: c.security})
	}
	c.gateway.Admin = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.running[0].Load().AdminHandler().ServeHTTP(w, r)
	})
	routes := c.gateway.Routes()
	guarded := func(w http.ResponseWriter, r *http.Request) { c.running[0].Load().Gateway(routes).ServeHTTP(w, r) }
	c.server = &http.Server{
		Handler:           http.HandlerFunc(guarded),
		ReadHeaderTimeout: headerTimeout,
		MaxHeaderBytes:    maxHeaderBytes,

		DisableGeneralOptionsHandler: true, // "OPTIONS *" would bypass the guard
	}
	go func() { _ = c.server.Serve(c.listener) }() // it returns only after Close
}

// A localNode is a console.Node for the current incarnation of a node in this process.
type localNode struct {
	running  *atomic.Pointer[server.Server]
	security server.Security
}

func (l *localNode) Endpoint() (string, client.NodeEndpoint) {
	n := l.running.Load()
	return n.Identity().Region, client.NodeEndpoint{ID: n.Identity().Name, API: l.security.URL(n.APIAddr())}
}

func (l *localNode) Status(context.Context) client.Status { return l.running.Load().Status() }

func (l *localNode) Conflicts(context.Context) client.Conflicts {
	n := l.running.Load()
	return client.Conflicts{Node: n.Identity().Name, Conflicts: n.Conflicts()}
}

func (l *localNode) Profile(context.Context) string {
	return l.running.Load().Profiles().Of(profile.Cluster).String()
}

// monitorPaths are served together with the admin port, because the nodes have no monitor ports of
// their own.
var monitorPaths = []string{monitor.HealthPath, monitor.ReadyPath, monitor.MetricsPath}

func (l *localNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch n := l.running.Load(); {
	case slices.Contains(monitorPaths, r.URL.Path):
		n.MonitorHandler().ServeHTTP(w, r)
	case r.URL.Path == client.StatusPath && n.Alive() != nil: // the status would be from before the crash
		api.WriteJSON(w, http.StatusServiceUnavailable, map[string]string{
			"error": n.Identity().Name + " is down because of an injected fault",
		})
	default:
		n.AdminHandler().ServeHTTP(w, r)
	}
}
