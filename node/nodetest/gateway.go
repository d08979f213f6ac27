package nodetest

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/node/kv/profile"
	"hearsay/node/server"
	"hearsay/node/server/api"
	"hearsay/node/server/monitor"
	"hearsay/node/wan"
)

const (
	headerTimeout  = 10 * time.Second
	maxHeaderBytes = 64 << 10
	// maxShownConflicts is the number of conflicts that the web UI shows.
	maxShownConflicts = 10
)

// A gateway is the one port through which a browser or an operator reaches the whole cluster.
type gateway struct {
	cluster  *Cluster
	ui       http.Handler // nil for none
	listener net.Listener
	server   *http.Server

	mu      sync.Mutex
	nodes   []*server.Server // the nodes that handler routes to; it is rebuilt when they change
	handler http.Handler
}

// openGateway reserves the port. Connections wait until serve is called.
func openGateway(c *Cluster, addr string, ui http.Handler) (*gateway, error) {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("open the port of the web UI: %w", err)
	}
	g := &gateway{cluster: c, ui: ui, listener: listener}
	g.server = &http.Server{
		Handler:           g,
		ReadHeaderTimeout: headerTimeout,
		MaxHeaderBytes:    maxHeaderBytes,

		DisableGeneralOptionsHandler: true, // "OPTIONS *" would bypass the guard
	}
	return g, nil
}

func (g *gateway) serve() {
	go func() { _ = g.server.Serve(g.listener) }() // it returns only after close
}

// close does not wait for pending requests.
func (g *gateway) close() {
	_ = g.server.Close()
	_ = g.listener.Close() // in case serve was not called
}

func (g *gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	if nodes := g.cluster.Nodes(); !slices.Equal(nodes, g.nodes) { // a node has restarted
		g.nodes = nodes
		g.handler = g.routes(nodes)
	}
	handler := g.handler
	g.mu.Unlock()
	handler.ServeHTTP(w, r)
}

func (g *gateway) routes(nodes []*server.Server) http.Handler {
	c := g.cluster
	mux := http.NewServeMux()
	if g.ui != nil {
		mux.Handle("/", g.ui)
	}
	mux.HandleFunc("GET "+client.EndpointsPath, c.serveState)
	mux.HandleFunc("GET /v1/conflicts", c.serveConflicts)
	for _, n := range nodes {
		prefix := client.NodesPath + n.Identity().Name
		mux.Handle(prefix+"/", http.StripPrefix(prefix, adminPort(n)))
		probes := http.StripPrefix(prefix, n.MonitorHandler())
		for _, path := range []string{monitor.HealthPath, monitor.ReadyPath, monitor.MetricsPath} {
			mux.Handle(prefix+path, probes)
		}
	}
	mux.Handle("/admin/v1/", nodes[0].AdminHandler())
	return nodes[0].Gateway(mux) // this adds the guard against web pages
}

// adminPort returns the admin port of n. A crashed node reports no status, because the status would be
// from before the crash.
func adminPort(n *server.Server) http.Handler {
	port := n.AdminHandler()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == client.StatusPath && n.Alive() != nil {
			api.WriteJSON(w, http.StatusServiceUnavailable, map[string]string{
				"error": n.Identity().Name + " is down because of an injected fault",
			})
			return
		}
		port.ServeHTTP(w, r)
	})
}

// A state is everything that the web UI needs to draw the cluster.
type state struct {
	client.Endpoints
	Statuses []client.Status   `json:"statuses"`
	Links    []wan.Link        `json:"links"`
	Summary  diagnosis.Summary `json:"summary"`
	Profile  string            `json:"profile"`
}

func (c *Cluster) serveState(w http.ResponseWriter, _ *http.Request) {
	s := state{Endpoints: c.Endpoints(), Links: c.network.Links()}
	for _, n := range c.Nodes() {
		s.Statuses = append(s.Statuses, n.Status())
		if s.Profile == "" || n.Alive() == nil { // a node that is down may have missed a change
			s.Profile = n.Profiles().Of(profile.Cluster).String()
		}
	}
	var cuts []diagnosis.Cut
	for _, link := range s.Links {
		if len(link.CutBy) > 0 {
			cuts = append(cuts, diagnosis.Cut{From: link.From, To: link.To})
		}
	}
	s.Summary = diagnosis.Summarize(s.Statuses, cuts)
	api.WriteJSON(w, http.StatusOK, s)
}

// serveConflicts responds with the latest conflicts, oldest first.
func (c *Cluster) serveConflicts(w http.ResponseWriter, _ *http.Request) {
	var lists []client.Conflicts
	for _, n := range c.Nodes() {
		lists = append(lists, client.Conflicts{Node: n.Identity().Name, Conflicts: n.Conflicts()})
	}
	all := client.MergeConflicts(lists)
	latest := all[max(0, len(all)-maxShownConflicts):]
	api.WriteJSON(w, http.StatusOK, map[string]any{"conflicts": latest})
}
