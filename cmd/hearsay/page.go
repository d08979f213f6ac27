package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/node/server"
	"hearsay/node/wan"
	"hearsay/sim/web"
	"hearsay/store"
)

const (
	pageHeaderTimeout = 10 * time.Second
	maxPageHeader     = 64 << 10 // bytes
	maxPageBody       = 16 << 10 // bytes
	// followWait is how long a key is followed to the other nodes. It leaves time to cut and
	// heal.
	followWait    = 2 * time.Minute
	followPoll    = time.Millisecond
	clusterPath   = "/v1/cluster"
	nodesPath     = "/nodes/" // before a node's name, and the path at its admin port
	pageNamespace = "page"
)

// A pageServer shows a cluster in the browser. It is also the gateway to the nodes' admin ports.
type pageServer struct {
	ln     net.Listener
	server *http.Server

	handlerMu sync.Mutex
	handler   atomic.Pointer[http.Handler]
}

// openPage only listens. Browsers wait for serve.
func openPage(addr string) (*pageServer, error) {
	ln, err := net.Listen("tcp", addr)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("the page: %w; stop the program that uses the port (another 'hearsay dev'?), or set another address with --listen", err)
	}
	if err != nil {
		return nil, fmt.Errorf("the page: %w", err)
	}
	p := &pageServer{ln: ln}
	p.server = &http.Server{Handler: p, ReadHeaderTimeout: pageHeaderTimeout, MaxHeaderBytes: maxPageHeader}
	return p, nil
}

func (p *pageServer) url() string { return "http://" + p.ln.Addr().String() }

// show makes p show the present nodes of c.
func (p *pageServer) show(c *cluster) {
	p.handlerMu.Lock() // so that the last call stores the newest handler
	defer p.handlerMu.Unlock()
	handler := c.pageHandler()
	p.handler.Store(&handler)
}

func (p *pageServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	(*p.handler.Load()).ServeHTTP(w, r)
}

// serve fails only after close.
func (p *pageServer) serve() { _ = p.server.Serve(p.ln) }

// close does not wait for browsers.
func (p *pageServer) close() {
	_ = p.server.Close()
	_ = p.ln.Close() // unless the server did
}

// pageHandler serves the page, the admin ports and, through the first node, clients.
func (c *cluster) pageHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", web.Handler(web.Cluster))
	mux.HandleFunc("GET "+clusterPath, func(w http.ResponseWriter, _ *http.Request) { showPage(w, c.pageStatus()) })
	mux.HandleFunc("GET /v1/lost", func(w http.ResponseWriter, _ *http.Request) { showPage(w, c.lostUpdates()) })
	mux.HandleFunc("POST /v1/put", c.servePut)
	for _, h := range c.nodes() {
		at := nodesPath + h.Identity().Name
		mux.Handle(at+"/", http.StripPrefix(at, adminUnlessDown(h)))
	}
	mux.Handle("/admin/v1/", c.nodes()[0].AdminHandler())
	// Other sites in the same browser must not read or change anything here.
	return c.nodes()[0].Gateway(http.NewCrossOriginProtection().Handler(mux))
}

// adminUnlessDown is the admin port of h. A killed node reports no status, because that would be
// from before its end.
func adminUnlessDown(h *server.Server) http.Handler {
	port := h.AdminHandler()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == statusPath && h.Alive() != nil {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusServiceUnavailable)
			showPage(w, map[string]string{"error": h.Identity().Name + " is down by a fault"})
			return
		}
		port.ServeHTTP(w, r)
	})
}

func showPage(w http.ResponseWriter, what any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_ = json.NewEncoder(w).Encode(what) // the browser may have gone away
}

// A pageCluster is the state of the cluster. The page's scripts derive what they show.
type pageCluster struct {
	endpoints
	Statuses map[string]client.Status `json:"statuses"` // by the node's name
	Links    []wan.Link               `json:"links"`
	Absent   []string                 `json:"absent"`
	Profile  string                   `json:"profile"`
}

func (c *cluster) pageStatus() pageCluster {
	p := pageCluster{c.endpoints(), make(map[string]client.Status), c.network.Links(), c.absent(), c.nodes()[0].Profiles().Of(profile.Cluster).String()}
	for _, h := range c.nodes() {
		p.Statuses[h.Identity().Name] = h.Status()
	}
	return p
}

const maxPageConflicts = 10

// lostUpdates returns the latest ones, the oldest first.
func (c *cluster) lostUpdates() conflicts {
	var all []conflictsAt
	for _, h := range c.nodes() {
		all = append(all, conflictsAt{Conflicts: h.Conflicts()})
	}
	merged := mergeConflicts(all)
	return conflicts{Conflicts: merged[max(0, len(merged)-maxPageConflicts):]}
}

// A putEvent is one line of the answer. "asked" names the nodes, the writing one first.
// "acknowledged" and "shown" say when a node had the write. The last event is "end" or "error".
type putEvent struct {
	Event   string   `json:"event"`
	Nodes   []string `json:"nodes,omitempty"`
	Node    string   `json:"node,omitempty"`
	MS      float64  `json:"ms"` // since the start of the write
	Message string   `json:"message,omitempty"`
}

// servePut writes a key at the first ready node of a region.
func (c *cluster) servePut(w http.ResponseWriter, r *http.Request) {
	var p struct{ Region, Key, Value string }
	dec := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxPageBody))
	if err := dec.Decode(&p); err != nil {
		http.Error(w, fmt.Sprintf(`body is not {"region": "…", "key": "…", "value": "…"}: %v`, err), http.StatusBadRequest)
		return
	}
	nodes := c.nodesOf(p.Region)
	if len(nodes) == 0 {
		http.Error(w, fmt.Sprintf("no region %q", p.Region), http.StatusBadRequest)
		return
	}
	ready := slices.IndexFunc(nodes, func(h *server.Server) bool { return h.Ready() == nil })
	ctx, stop := context.WithTimeout(r.Context(), followWait)
	defer stop()
	w.Header().Set("Content-Type", "application/jsonl")
	enc, flush := json.NewEncoder(w), http.NewResponseController(w).Flush
	report := func(e putEvent) {
		_ = enc.Encode(e) // a lost browser ends ctx
		_ = flush()
	}
	if err := c.follow(ctx, nodes[max(ready, 0)], p.Key, []byte(p.Value), report); err != nil {
		report(putEvent{Event: "error", Message: err.Error()})
	}
}

// follow writes key at writer, and reports when each node shows that write or a later one.
func (c *cluster) follow(ctx context.Context, writer *server.Server, key string, value []byte, report func(putEvent)) error {
	ns, err := ensureNamespace(ctx, writer, pageNamespace)
	if err != nil {
		return err
	}
	write, err := newPut(writer, kv.Put{Namespace: ns.ID, Key: key, Value: value})
	if err != nil {
		return err
	}
	waiting := slices.DeleteFunc(c.nodes(), func(h *server.Server) bool { return h == writer })
	started := putEvent{Event: "asked", Nodes: []string{writer.Identity().Name}}
	for _, h := range waiting {
		started.Nodes = append(started.Nodes, h.Identity().Name)
	}
	report(started)

	start := time.Now()
	replies, err := writer.Write(ctx, []node.Write{write})
	if err != nil {
		return err
	}
	report(putEvent{Event: "acknowledged", Node: writer.Identity().Name, MS: milliseconds(time.Since(start))})
	version := replies[0].Version
	tick := time.Tick(followPoll)
	for len(waiting) > 0 && ctx.Err() == nil {
		<-tick
		waiting = slices.DeleteFunc(waiting, func(h *server.Server) bool {
			if !shows(h, write.Key, version) {
				return false
			}
			report(putEvent{Event: "shown", Node: h.Identity().Name, MS: milliseconds(time.Since(start))})
			return true
		})
	}
	report(putEvent{Event: "end"})
	return nil
}

func newPut(h *server.Server, p kv.Put) (node.Write, error) {
	v := h.View()
	defer v.Close()
	return v.Put(p)
}

// shows reports whether h has version of key or a later one.
func shows(h *server.Server, key store.Key, version store.Version) bool {
	v := h.View()
	defer v.Close()
	e, err := v.ReadView.Entries.Get(key)
	return err == nil && e.Version.Compare(version) >= 0
}
