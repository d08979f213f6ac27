package worker

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/node/server/api"
	"hearsay/node/server/binding"
	"hearsay/store"
)

const (
	// settleWait is far above the time that a write needs between connected regions.
	settleWait = 10 * time.Second
	// fastWait bounds the wait of a write for all regions under the profile fast. It runs out in a partition.
	fastWait = time.Second
	// A node hides no writes until it has heard from all regions. AwaitProfiles waits up to startWait for each
	// node to be no staler than startStaleness.
	startStaleness, startWait = 10 * time.Second, time.Minute
	// seedBatch bounds the keys of one write of Seed.
	seedBatch = 1000
)

// Nodes is a Store on a cluster that runs in this process. The function returns one node of each region, and the
// first of them also serves the calls that have no region. All storage directories share the cluster's namespaces,
// whose titles are the ids in the project's configuration.
type Nodes func() []api.Backend

func (n Nodes) of(r *Request) api.Backend {
	all := n()
	i := slices.IndexFunc(all, func(b api.Backend) bool { return r != nil && b.Identity().Region == r.Region })
	return all[max(i, 0)]
}

// Serve implements Store.
func (n Nodes) Serve(w http.ResponseWriter, r *http.Request, c *Call) ([]Read, error) {
	b := n.of(c.Request)
	var reads []Read
	if c.Op == Get {
		// A write that is still on its way makes a read stale too, so the newest entry is that of any region.
		for _, key := range c.Keys[:min(len(c.Keys), kv.MaxBulkKeys)] {
			newest, err := n.Newest(c, key)
			if err != nil {
				return nil, err
			}
			held, err := entryAt(b, c.Namespace, key)
			if err != nil {
				return nil, err
			}
			reads = append(reads, Read{Key: key, Shown: held, Newest: newest})
		}
	}
	hidden := func(s profile.StaleRead) {
		if i := slices.IndexFunc(reads, func(r Read) bool { return r.Key == s.Key.Name }); i >= 0 {
			reads[i].Shown, reads[i].LongCache = s.Shown, s.Profile == profile.WorkersKV && c.CacheTTL > profile.DefaultCacheTTL
		} else {
			reads = append(reads, Read{Key: s.Key.Name, Shown: s.Shown, Newest: s.Held})
		}
	}
	binding.New(unlimited{b, n}, api.Options{CreateNamespaces: true, StaleRead: hidden}).ServeHTTP(w, r)
	if shown, err := store.ParseVersion(w.Header().Get(api.HeaderVersion)); err == nil && c.Op == Get && shown != versionOf(reads[0].Shown) {
		// A write has arrived during the call.
		arrived, err := entryAt(b, c.Namespace, c.Keys[0])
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

// unlimited is a node that leaves the limit of one write a second to the gateway. Under the profile fast, its
// writes wait for all regions, so that no read is stale.
type unlimited struct {
	api.Backend
	cluster Nodes
}

func (u unlimited) Write(ctx context.Context, ws []node.Write) ([]node.Reply, error) {
	for i := range ws {
		ws[i].MinInterval = 0
	}
	replies, err := u.Backend.Write(ctx, ws)
	if err == nil && u.Profiles().Of(ws[0].Key.Namespace) == profile.Fast && !strings.HasPrefix(ws[0].Key.Namespace, store.SystemPrefix) {
		ctx, cancel := context.WithTimeout(ctx, fastWait)
		defer cancel()
		_ = u.cluster.awaitWritesOf(ctx, u.Backend) // in a partition, the write has still succeeded
	}
	return replies, err
}

// Newest implements Store.
func (n Nodes) Newest(c *Call, key string) (newest *store.Entry, err error) {
	for _, b := range n() {
		e, err := entryAt(b, c.Namespace, key)
		if err != nil {
			return nil, err
		}
		if e != nil && e.Supersedes(newest) {
			newest = e
		}
	}
	return newest, nil
}

// entryAt returns the entry that a node stores, whatever its profile shows, or nil.
func entryAt(b api.Backend, namespace, key string) (*store.Entry, error) {
	v := b.View()
	defer v.Close()
	id, err := v.Resolve(namespace)
	if _, unknown := errors.AsType[*kv.Error](err); unknown || errors.Is(err, api.ErrStopped) {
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
	b := n()[0]
	v := b.View()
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
		if _, err := b.Write(ctx, batch); err != nil {
			return err
		}
	}
	return n.Apply(ctx, Settle, "")
}

// Apply implements Store. Real nodes cannot undo a write, so they support only Settle. It ends hidden writes and
// ages caches, but keys expire by the real clock.
func (n Nodes) Apply(ctx context.Context, a Action, _ string) error {
	if a != Settle {
		return errors.New("'hearsay worker dev' cannot isolate tests; run them with 'hearsay worker test'")
	}
	ctx, cancel := context.WithTimeout(ctx, settleWait)
	defer cancel()
	for _, b := range n() {
		if err := n.awaitWritesOf(ctx, b); err != nil {
			return err
		}
	}
	for _, b := range n() {
		if err := b.Profiles().Age(time.Minute); err != nil {
			return fmt.Errorf("%s: %w", b.Identity().Name, err)
		}
	}
	return nil
}

// awaitWritesOf returns when every node has all writes that b has now.
func (n Nodes) awaitWritesOf(ctx context.Context, b api.Backend) error {
	v := b.View()
	held, now := v.ReadView.Vector, v.Now.Wall
	v.Close()
	return n.await(ctx, "lacks writes of "+b.Identity().Name, func(v *kv.View) bool {
		// The vector answers sooner, but it drops the origins of earlier starts.
		return v.ReadView.Vector.Covers(held) || v.ReadView.Resolved.Wall > now
	})
}

// AwaitProfiles returns when the profiles of all nodes have taken effect.
func (n Nodes) AwaitProfiles(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startWait)
	defer cancel()
	return n.await(ctx, "has not heard from all regions", func(v *kv.View) bool {
		stale, known := v.ReadView.Staleness(v.Now)
		return v.ReadView.CaughtUp() && known && stale <= startStaleness
	})
}

// await returns when each node has had a good view. Otherwise its error has the complaint about a node.
func (n Nodes) await(ctx context.Context, complaint string, good func(*kv.View) bool) error {
	for _, b := range n() {
		for {
			changed, v := b.ViewChanged(), b.View()
			done := good(v)
			v.Close()
			if done {
				break
			}
			select {
			case <-changed:
			case <-ctx.Done():
				return fmt.Errorf("%s %s (see 'hearsay cluster status'): %w", b.Identity().Name, complaint, ctx.Err())
			}
		}
	}
	return nil
}
