package wire

import (
	"fmt"

	"hearsay/gossip/clonecheck"
	"hearsay/store"
)

// Hello is the first frame on each connection, in both directions.
type Hello struct {
	Cluster     string // the cluster's name; a node with a different one is rejected
	Node        store.NodeID
	Name        string // an optional human-readable name
	Region      string
	Bulk        bool // the connection carries the chunks of large values
	BootHistory clonecheck.History
	// Seeds is a digest of the addresses through which the node joins its cluster, or 0 if it has
	// none or cannot resolve all of them.
	Seeds uint64
}

const kindHello = 1

// KindCompressed is reserved for a frame that contains another frame in compressed form. The
// transport unwraps such a frame before it decodes the message.
const KindCompressed = 28

// AppendHello is like Append, for a Hello.
func (e *Encoder) AppendHello(dst []byte, h Hello) ([]byte, error) {
	e.c.start(dst)
	e.c.kind = kindHello
	e.c.hello("hello", &h)
	return e.c.finish(dst)
}

// IsHello reports whether frame, which must not include the length prefix, contains a Hello.
func IsHello(frame []byte) bool { return len(frame) >= headLen && frame[1] == kindHello }

// DecodeHello is like Decode, for a Hello.
func DecodeHello(frame []byte) (Hello, error) {
	c := readingCodec()
	if err := c.unwrap(frame); err != nil {
		return Hello{}, err
	}
	if c.kind != kindHello {
		return Hello{}, fmt.Errorf("%w: kind %d where a hello belongs", ErrMalformed, c.kind)
	}
	var h Hello
	c.hello("hello", &h)
	if err := c.done(); err != nil {
		return Hello{}, err
	}
	return h, nil
}

func (c *codec) hello(what string, h *Hello) {
	defer c.End(c.Begin(what))
	c.label("cluster", &h.Cluster)
	c.Node("node", &h.Node)
	c.label("name", &h.Name)
	c.label("region", &h.Region)
	c.Bool("bulk", &h.Bulk)
	c.Uint("boots", &h.BootHistory.Boots)
	c.nonces("nonces", &h.BootHistory)
	c.Uint("cluster's nonce", &h.BootHistory.Cluster)
	if c.More(h.Seeds != 0) {
		c.Uint("seeds", &h.Seeds)
	}
}

// nonces encodes the nonces of the most recent boots, newest first.
func (c *codec) nonces(what string, h *clonecheck.History) {
	c.Repeat(what, int(min(h.Boots, clonecheck.MaxBoots)), func(i int) {
		c.Uint("nonce", &h.Nonces[(h.Boots-uint64(i))%clonecheck.MaxBoots])
	})
}
