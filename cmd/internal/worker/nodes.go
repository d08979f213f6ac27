package worker

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/kv/profile"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/server/api"
	"hearsay/node/server/binding"
	"hearsay/store"
)

const (
	// settleWait limits how long the action Settle waits for replication. It is far longer than a
	// write needs between regions that are not partitioned.
	settleWait = 10 * time.Second
	// faultWait limits how long a write under the profile "fast" waits to reach all regions while a
	// fault is active. Otherwise the limit is settleWait, so that a slow disk or a busy machine
	// does not cause stale reads.
	faultWait = time.Second
	// seedBatch is the maximum number of keys that Seed writes at a time.
	seedBatch = 1000
)

// Nodes is a Store on a cluster that runs in this process and has one node in each region. The
// first node also serves the calls that have no region. All storage directories share the cluster's
// namespaces, whose titles are the ids in the project's configuration.
type Nodes struct{ Cluster *nodetest.Cluster }

// of returns the node in the region of r, or the first node if there is none. r may be nil.
func (n Nodes) of(r *Request) *server.Server {
	all := n.Cluster.Nodes()
	i := slices.IndexFunc(all, func(s *server.Server) bool { return r != nil && s.Identity().Region == r.Region })
	return all[max(i, 0)]
}

// Serve implements Store.
func (n Nodes) Serve(w http.ResponseWriter, r *http.Request, c *Call) ([]Read, error) {
	local := n.of(c.Request)
	var reads []Read
	if c.Op == Get {
		// A read is also stale if it misses a write that has not reached this node yet, so compare
		// it with the newest entry in any region.
		for _, key := range c.Keys[:min(len(c.Keys), kv.MaxBulkKeys)] {
			newest, err := n.Newest(c, key)
			if err != nil {
				return nil, err
			}
			held, err := entryAt(local, c.Namespace, key)
			if err != nil {
				return nil, err
			}
			reads = append(reads, Read{Key: key, Shown: held, Newest: newest})
		}
	}

	// The node calls noteHidden for each entry that its profile hides from this call.
	noteHidden := func(s profile.StaleRead) {
		if i := slices.IndexFunc(reads, func(r Read) bool { return r.Key == s.Key.Name }); i >= 0 {
			reads[i].Shown = s.Shown
		} else {
			reads = append(reads, Read{Key: s.Key.Name, Shown: s.Shown, Newest: s.Held})
		}
	}
	backend := unlimited{Server: local, cluster: n.Cluster}
	binding.New(backend, api.Options{CreateNamespaces: true, StaleRead: noteHidden}).ServeHTTP(w, r)

	shown, err := store.ParseVersion(w.Header().Get(api.HeaderVersion))
	if err == nil && c.Op == Get && shown != versionOf(reads[0].Shown) {
		// The node returned a different version than the one looked up above, so a write arrived in
		// between.
		arrived, err := entryAt(local, c.Namespace, c.Keys[0])
		if err != nil || versionOf(arrived) != shown {
			return nil, err
		}
		reads[0].Shown = arrived
	}
	for i, r := range reads {
		if r.Shown != nil && r.Shown.Supersedes(r.Newest) {
			reads[i].Newest = r.Shown
		}
	}
	return reads, nil
}

// unlimited wraps a node so that it does not enforce the limit of one write per key per second,
// because the gateway does that. Under the profile "fast", it also makes each write wait for all
// regions, so that no read is stale.
type unlimited struct {
	*server.Server
	cluster *nodetest.Cluster
}

func (u unlimited) Write(ctx context.Context, ws []node.Write) ([]node.Reply, error) {
	for i := range ws {
		ws[i].MinInterval = 0
	}
	replies, err := u.Server.Write(ctx, ws)
	if err != nil {
		return replies, err
	}
	namespace := ws[0].Key.Namespace
	if u.Profiles().Of(namespace) == profile.Fast && !strings.HasPrefix(namespace, store.SystemPrefix) {
		wait := settleWait
		if len(u.cluster.Faults()) > 0 {
			wait = faultWait
		}
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		_ = u.cluster.AwaitWritesOf(ctx, u.Server) // this times out during a partition, but the write has succeeded anyway
	}
	return replies, nil
}

// Newest implements Store.
func (n Nodes) Newest(c *Call, key string) (newest *store.Entry, err error) {
	for _, srv := range n.Cluster.Nodes() {
		e, err := entryAt(srv, c.Namespace, key)
		if err != nil {
			return nil, err
		}
		if e != nil && e.Supersedes(newest) {
			newest = e
		}
	}
	return newest, nil
}

// entryAt returns the entry of key that the node b stores, even if a profile hides it from reads,
// or nil if there is none.
func entryAt(b api.Backend, namespace, key string) (*store.Entry, error) {
	v := b.View()
	defer v.Close()
	id, err := v.Resolve(namespace)
	if _, unknown := errors.AsType[*kv.Error](err); unknown || errors.Is(err, node.ErrStopping) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	e, err := v.ReadView.Entries.Get(store.Key{Namespace: id, Name: key})
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return e, err
}

// Seed implements Store.
func (n Nodes) Seed(ctx context.Context, _, namespace string, ws []node.Write) error {
	first := n.Cluster.Nodes()[0]
	v := first.View()
	ns, create, err := v.CreateNamespace(namespace)
	v.Close()
	if e, ok := errors.AsType[*kv.Error](err); ok && e.Code == kv.CodeTitleTaken {
		return nil
	}
	if err != nil {
		return err
	}
	for i := range ws {
		ws[i].Key.Namespace = ns.ID
	}
	for batch := range slices.Chunk(append(ws, create...), seedBatch) {
		if _, err := first.Write(ctx, batch); err != nil {
			return err
		}
	}
	return n.Apply(ctx, Settle, "")
}

// Apply implements Store. Real nodes cannot undo a write, so they support only Settle. That action
// reveals the writes that a profile is hiding and ages cached reads by a minute. It does not make
// keys expire sooner.
func (n Nodes) Apply(ctx context.Context, a Action, _ string) error {
	if a != Settle {
		return errors.New("'hearsay worker dev' cannot isolate tests; run them with 'hearsay worker test'")
	}
	ctx, cancel := context.WithTimeout(ctx, settleWait)
	defer cancel()
	return n.Cluster.Settle(ctx)
}
