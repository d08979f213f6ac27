package transport

import (
	"context"

	"hearsay/node/wan"
)

// A path is one direction of a link in the emulated network. A nil path is always open and has no
// delay.
type path struct {
	net      *wan.Network
	from, to wan.Node
}

func (t *Transport) self() wan.Node { return wan.Node{Region: t.cfg.Region, Name: t.cfg.Name} }

func (t *Transport) pathTo(region, name string) *path {
	if t.cfg.WAN == nil {
		return nil
	}
	return &path{net: t.cfg.WAN, from: t.self(), to: wan.Node{Region: region, Name: name}}
}

// pathToAddr returns the path to the node at addr. It looks the node up in the emulated network,
// and then among the peers in case the node runs in another process.
func (t *Transport) pathToAddr(addr string) *path {
	if t.cfg.WAN == nil {
		return nil
	}
	if to, ok := t.cfg.WAN.NodeAt(addr); ok {
		return t.pathTo(to.Region, to.Name)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.peers {
		if p.member.Addr == addr {
			return t.pathTo(p.member.Region, p.member.Name)
		}
	}
	return nil
}

func (p *path) back() *path {
	if p == nil {
		return nil
	}
	return &path{net: p.net, from: p.to, to: p.from}
}

// send returns the arrival time of a message of the given size that is sent now.
func (p *path) send(bytes int) (a wan.Arrival) {
	if p == nil {
		return a
	}
	return p.net.Send(p.from, p.to, bytes)
}

func (p *path) cut() bool { return p != nil && p.net.IsCut(p.from, p.to) }

// blocks reports whether await would wait.
func (p *path) blocks(a wan.Arrival) bool { return p != nil && !p.net.Arrived(p.from, p.to, a) }

// await waits until a message with arrival time a has arrived.
func (p *path) await(ctx context.Context, a wan.Arrival) error {
	if p == nil {
		return nil
	}
	return p.net.Await(ctx, p.from, p.to, a)
}
