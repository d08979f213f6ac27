package nodetest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server"
	"hearsay/store"
)

// The web UI writes a key and shows how the write spreads. This file is the server side of that.

const (
	// uiNamespace is the title of the namespace that the web UI writes to.
	uiNamespace = "page"
	maxPutBytes = 16 << 10
	// followWait is how long a write is followed. It leaves the user time to heal a partition.
	followWait = 2 * time.Minute
	followPoll = time.Millisecond
)

// A putEvent is one line of the streamed response to a put. The first event is
// "asked", which lists the nodes, starting with the writer. An "acknowledged"
// event says when the writer acknowledged the write, and a "shown" event says
// when another node had it. The last event is "end" or "error".
type putEvent struct {
	Event   string   `json:"event"`
	Nodes   []string `json:"nodes,omitempty"`
	Node    string   `json:"node,omitempty"`
	MS      float64  `json:"ms"` // milliseconds since the start of the write
	Message string   `json:"message,omitempty"`
}

// servePut writes a key at the first ready node of a region, and streams putEvents.
func (c *Cluster) servePut(w http.ResponseWriter, r *http.Request) {
	var put struct{ Region, Key, Value string }
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxPutBytes)).Decode(&put); err != nil {
		http.Error(w, fmt.Sprintf(`the body must be {"region": "…", "key": "…", "value": "…"}: %v`, err), http.StatusBadRequest)
		return
	}
	nodes := c.NodesOf(put.Region)
	if len(nodes) == 0 {
		http.Error(w, fmt.Sprintf("no region %q", put.Region), http.StatusBadRequest)
		return
	}
	ready := slices.IndexFunc(nodes, func(n *server.Server) bool { return n.Ready() == nil })
	ctx, cancel := context.WithTimeout(r.Context(), followWait)
	defer cancel()
	w.Header().Set("Content-Type", "application/jsonl")
	enc, flush := json.NewEncoder(w), http.NewResponseController(w).Flush
	report := func(e putEvent) {
		_ = enc.Encode(e) // if the browser has gone, ctx ends
		_ = flush()
	}
	if err := c.follow(ctx, nodes[max(ready, 0)], put.Key, []byte(put.Value), report); err != nil {
		report(putEvent{Event: "error", Message: err.Error()})
	}
}

// follow writes key at writer, and reports when each other node has that write or a later one.
func (c *Cluster) follow(ctx context.Context, writer *server.Server, key string, value []byte, report func(putEvent)) error {
	ns, err := EnsureNamespace(ctx, writer, uiNamespace)
	if err != nil {
		return err
	}
	v := writer.View()
	write, err := v.Put(kv.Put{Namespace: ns.ID, Key: key, Value: value})
	v.Close()
	if err != nil {
		return err
	}
	waiting := slices.DeleteFunc(c.Nodes(), func(n *server.Server) bool { return n == writer })
	asked := putEvent{Event: "asked", Nodes: []string{writer.Identity().Name}}
	for _, n := range waiting {
		asked.Nodes = append(asked.Nodes, n.Identity().Name)
	}
	report(asked)

	start := time.Now()
	reportAt := func(event string, n *server.Server) {
		report(putEvent{Event: event, Node: n.Identity().Name, MS: float64(time.Since(start).Microseconds()) / 1e3})
	}
	replies, err := writer.Write(ctx, []node.Write{write})
	if err != nil {
		return err
	}
	reportAt("acknowledged", writer)
	for tick := time.Tick(followPoll); len(waiting) > 0 && ctx.Err() == nil; {
		<-tick
		waiting = slices.DeleteFunc(waiting, func(n *server.Server) bool {
			arrived := Stores(n, write.Key, replies[0].Version)
			if arrived {
				reportAt("shown", n)
			}
			return arrived
		})
	}
	report(putEvent{Event: "end"})
	return nil
}

// EnsureNamespace returns the namespace with this title, and creates it at n if n does not have it.
func EnsureNamespace(ctx context.Context, n *server.Server, title string) (kv.Namespace, error) {
	v := n.View()
	defer v.Close()
	if ns, err := v.ByTitle(title); err == nil {
		return ns, nil
	}
	ns, writes, err := v.CreateNamespace(title)
	if err != nil {
		return kv.Namespace{}, err
	}
	_, err = n.Write(ctx, writes)
	return ns, err
}

// Stores reports whether n stores this version of key or a later one, even if a profile hides it.
func Stores(n *server.Server, key store.Key, version store.Version) bool {
	v := n.View()
	defer v.Close()
	e, err := v.ReadView.Entries.Get(key)
	return err == nil && e.Version.Compare(version) >= 0
}
