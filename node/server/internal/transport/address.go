package transport

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/hashicorp/go-sockaddr"
	"go.uber.org/zap"

	"hearsay/store"
)

// A node's address may change while it runs. The addresses of its peers are saved, so that it can
// find them again after a restart.

var errReaddressed = errors.New("this node's address changed")

// checkAddress recomputes the advertised address, and switches to it if it has changed.
func (t *Transport) checkAddress() {
	current := *t.addr.Load()
	to, err := t.advertisedAddr(current)
	if err == nil && to != current {
		err = t.changeAddress(to)
	}
	if err != nil && t.ctx.Err() == nil {
		t.log.Warn("cannot determine the advertised address, retrying", zap.Stringer("addr", current), zap.Error(err))
	}
}

// advertisedAddr returns the address to advertise. It keeps the current address as long as that is
// still valid.
func (t *Transport) advertisedAddr(current netip.AddrPort) (netip.AddrPort, error) {
	switch {
	case t.cfg.Advertise != "":
		return t.resolveAdvertise(current)
	case !t.port.bound.Addr().IsUnspecified():
		return t.port.bound, nil
	case isOwn(current.Addr()):
		return current, nil
	}
	text, err := sockaddr.GetPrivateIP()
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("find a private address: %w", err)
	}
	ip, err := netip.ParseAddr(text)
	if err != nil {
		return netip.AddrPort{}, errors.New("no private address found, set --advertise to the address that peers should use")
	}
	return netip.AddrPortFrom(ip, t.port.bound.Port()), nil
}

// resolveAdvertise resolves Config.Advertise. If there are several addresses, it prefers the
// current address, and otherwise an IPv4 address.
func (t *Transport) resolveAdvertise(current netip.AddrPort) (netip.AddrPort, error) {
	addrs, err := resolve(t.ctx, t.cfg.Advertise)
	if err != nil || len(addrs) == 0 || addrs[0].Addr().IsUnspecified() {
		return netip.AddrPort{}, cmp.Or(err, fmt.Errorf("advertise %q: give the host:port that peers should use", t.cfg.Advertise))
	}
	for i, a := range addrs {
		if a.Port() == 0 {
			addrs[i] = netip.AddrPortFrom(a.Addr(), t.port.bound.Port())
		}
	}
	if slices.Contains(addrs, current) {
		return current, nil
	}
	firstIPv4 := slices.IndexFunc(addrs, func(a netip.AddrPort) bool { return a.Addr().Is4() })
	if firstIPv4 < 0 {
		return addrs[0], nil
	}
	return addrs[firstIPv4], nil
}

// isOwn reports whether a network interface of this machine has the address ip.
func isOwn(ip netip.Addr) bool {
	addrs, err := net.InterfaceAddrs()
	return err == nil && slices.ContainsFunc(addrs, func(a net.Addr) bool {
		prefix, err := netip.ParsePrefix(a.String())
		return err == nil && prefix.Addr().Unmap() == ip
	})
}

// changeAddress replaces the memberlist instance, because a running instance cannot change its
// address. The old instance leaves the cluster first, because peers reject a new address for a node
// that they consider alive.
func (t *Transport) changeAddress(to netip.AddrPort) error {
	t.closeMu.Lock()
	defer t.closeMu.Unlock()
	if t.ctx.Err() != nil {
		return nil
	}
	from := t.addr.Swap(&to)
	list, err := t.startMemberlist()
	if err != nil {
		t.addr.Store(from)
		return fmt.Errorf("change address to %v: %w", to, err)
	}
	t.log.Warn("advertised address changed", zap.Stringer("addr", to), zap.Stringer("before", from))
	if t.cfg.WAN != nil {
		t.cfg.WAN.Add(to.String(), t.self())
	}

	old := t.list.Load()
	if err := old.Leave(leaveRounds * t.cfg.GossipInterval); err != nil {
		t.log.Debug("address changed before all peers knew", zap.Error(err))
	}
	err = old.Shutdown()
	t.closeStreams()
	t.list.Store(list)
	signal(t.joining)
	return err
}

func (t *Transport) closeStreams() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.inbound {
		s.conn.Close()
	}
	for _, p := range t.peers {
		if p.cancel != nil {
			p.cancel(errReaddressed)
		}
		p.alive = false // the new memberlist has no members yet
		p.nudge()
	}
}

// A knownPeer is a peer that this node has seen, possibly before a restart.
type knownPeer struct {
	id   store.NodeID
	addr string
	left bool // the peer announced its shutdown, so rejoin does not dial it
}

// recordPeer records that m is at m.Addr, replacing older records of that ID or that address. t.mu
// must be held.
func (t *Transport) recordPeer(m Member) {
	at := knownPeer{id: m.ID, addr: m.Addr}
	if slices.Contains(t.knownPeers, at) {
		return
	}
	t.knownPeers = slices.DeleteFunc(t.knownPeers, func(k knownPeer) bool { return k.id == m.ID || k.addr == m.Addr })
	excess := max(0, len(t.knownPeers)+1-t.cfg.MaxPeers)
	t.knownPeers = append(t.knownPeers[excess:], at)
	signal(t.peersChanged)
}

// savePeers calls Config.SavePeers after each change until the transport closes. It does not batch
// changes, because the node may be killed at any time.
func (t *Transport) savePeers() {
	for {
		select {
		case <-t.peersChanged:
		case <-t.ctx.Done():
			return
		}
		t.mu.Lock()
		peers := make([]Member, len(t.knownPeers))
		for i, k := range t.knownPeers {
			peers[i] = Member{ID: k.id, Addr: k.addr}
		}
		t.mu.Unlock()
		t.cfg.SavePeers(peers)
	}
}

// signal does a non-blocking send on c, which must have a buffer of one.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
