package server

import (
	"cmp"

	lru "github.com/hashicorp/golang-lru/v2"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"hearsay/gossip"
	"hearsay/store"
)

// nodeNames maps the IDs of nodes to their names and regions. It keeps nodes that are unreachable
// or were removed, because logs and stored writes still refer to them. It is safe for concurrent
// use.
type nodeNames struct {
	cache *lru.Cache[store.NodeID, gossip.Peer]
}

// maxNames is the capacity of nodeNames, several times the size of the largest cluster. Beyond it,
// the least recently used name is evicted.
const maxNames = 8192

func newNodeNames() nodeNames {
	cache, err := lru.New[store.NodeID, gossip.Peer](maxNames)
	if err != nil {
		panic(err) // the size is positive
	}
	return nodeNames{cache}
}

func (n nodeNames) add(p gossip.Peer) { n.cache.Add(p.ID, p) }

// lookup returns the node with the given ID. If the node is unknown, its name and region are empty.
func (n nodeNames) lookup(id store.NodeID) gossip.Peer {
	if p, known := n.cache.Get(id); known {
		return p
	}
	return gossip.Peer{ID: id}
}

// label returns the name of a node, or its ID if the name is unknown.
func (n nodeNames) label(id store.NodeID) string { return cmp.Or(n.lookup(id).Name, string(id)) }

// peerField returns a log field with both the name and the ID of a node. The name alone is
// ambiguous, because a replacement node reuses it.
func (n nodeNames) peerField(id store.NodeID) zap.Field {
	return inlineFields(zap.String("peer", n.label(id)), zap.String("peer_id", string(id)))
}

// originField returns a log field with an origin and the name of its node.
func (n nodeNames) originField(o store.Origin) zap.Field {
	return inlineFields(zap.String("writer", n.label(o.Node)), zap.Stringer("origin", o))
}

func inlineFields(fields ...zap.Field) zap.Field {
	return zap.Inline(zapcore.ObjectMarshalerFunc(func(enc zapcore.ObjectEncoder) error {
		for _, f := range fields {
			f.AddTo(enc)
		}
		return nil
	}))
}
