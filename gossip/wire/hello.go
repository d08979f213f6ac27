package wire

import (
	"fmt"

	"hearsay/gossip/bootcheck"
	"hearsay/store"
)

// Hello is the first frame on each connection, in both directions.
type Hello struct {
	Cluster     string // a node of another cluster is rejected
	Node        store.NodeID
	Name        string // a label for people
	Region      string
	Bulk        bool // for chunks of large values
	BootHistory bootcheck.History
}

const kindHello = 1

// AppendHello appends h to dst as Append does a message.
func (e *Encoder) AppendHello(dst []byte, h Hello) ([]byte, error) {
	e.c.start(dst)
	e.c.kind = kindHello
	e.c.hello("hello", &h)
	return e.c.finish(dst)
}

// IsHello reports whether frame, without its length prefix, is for DecodeHello.
func IsHello(frame []byte) bool { return len(frame) >= headLen && frame[1] == kindHello }

// DecodeHello returns the Hello in frame, which has no length prefix. Errors are as those of
// Decode.
func DecodeHello(frame []byte) (Hello, error) {
	var c codec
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
}

// nonces has those of the latest boots, the newest first.
func (c *codec) nonces(what string, h *bootcheck.History) {
	c.Repeat(what, int(min(h.Boots, bootcheck.MaxBoots)), func(i int) {
		c.Uint("nonce", &h.Nonces[(h.Boots-uint64(i))%bootcheck.MaxBoots])
	})
}
