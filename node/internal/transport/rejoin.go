package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
)

const (
	// maxJoins bounds concurrent joins. A failing one takes DialTimeout.
	maxJoins = 16
	// maxIntroductions bounds the joins of introduce, in each ProbeInterval. One
	// success spreads by gossip.
	maxIntroductions = 4
)

// rejoin joins the seeds and dead members that memberlist does not show alive.
func (t *Transport) rejoin() {
	warned := false
	for {
		begun := time.Now()
		addrs, err := t.missingAddrs()
		err = cmp.Or(t.joinAll(addrs), err)
		wait := t.cfg.ReconnectInterval
		if alone := len(t.Members()) == 0; alone {
			wait /= 10
			if err != nil && !warned && t.ctx.Err() == nil {
				t.log.Warn("no peer of this cluster answers, retrying: check --join and --cluster (a node of another cluster closes the connection: EOF)", zap.String("cluster", t.cfg.Cluster), zap.Error(err))
				warned = true
			}
		} else {
			warned = false
		}
		select {
		case <-time.After(addJitter(wait) - time.Since(begun)):
		case <-t.joining:
		case <-t.ctx.Done():
			return
		}
	}
}

// introduce joins peers to which this node has a stream, but which have none to
// it. They do not know its address.
//
// This happens after a crash and a return at another address. Peers hold the
// node alive at the old address, and take no other one before they notice its
// death. Then no node would send them the new address.
//
// The peers cannot correct it themselves. A hello names no address, and an
// address from gossip may be the old one.
func (t *Transport) introduce() {
	_ = t.joinAll(t.oneWayPeers()) // again at the next tick
}

func (t *Transport) countUnreachable() {
	t.mu.Lock()
	defer t.mu.Unlock()
	reached := len(t.inbound) > 0
	for _, p := range t.peers {
		if !reached && p.connected() {
			t.unreachableTicks.Add(1)
			return
		}
	}
	t.unreachableTicks.Store(0)
}

// Unreachable reports whether this node has reached others for ten
// ProbeIntervals, but none has reached it.
func (t *Transport) Unreachable() bool { return t.unreachableTicks.Load() >= 10 }

// oneWayPeers returns up to maxIntroductions random addresses for introduce.
func (t *Transport) oneWayPeers() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var addrs []string
	for id, p := range t.peers {
		if p.alive && p.connected() && t.inbound[inboundKey{node: id}] == nil {
			addrs = append(addrs, p.member.Addr)
		}
	}
	shuffle(addrs)
	return addrs[:min(len(addrs), maxIntroductions)]
}

func shuffle(addrs []string) {
	rand.Shuffle(len(addrs), func(i, j int) { addrs[i], addrs[j] = addrs[j], addrs[i] })
}

// joinAll returns the first error.
func (t *Transport) joinAll(addrs []string) error {
	var joins errgroup.Group
	joins.SetLimit(maxJoins)
	for _, addr := range addrs {
		joins.Go(func() error {
			if _, err := t.list.Load().Join([]string{addr}); err != nil {
				return cmp.Or(errors.Unwrap(err), err) // it is a list of one
			}
			t.log.Debug("joined", zap.String("addr", addr))
			return nil
		})
	}
	return joins.Wait()
}

// missingAddrs returns the addresses for rejoin in random order. The error is
// about a seed that could not be resolved.
func (t *Transport) missingAddrs() (missing []string, err error) {
	t.mu.Lock()
	seeds := t.seeds
	t.mu.Unlock()
	var addrs []string
	for _, seed := range seeds {
		found, e := resolve(t.ctx, seed)
		if e != nil {
			err = fmt.Errorf("resolve %s: %w", seed, e)
		}
		for _, a := range found {
			addrs = append(addrs, a.String())
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, k := range t.knownPeers {
		if !k.left {
			addrs = append(addrs, k.addr)
		}
	}
	seen := map[string]bool{t.Addr(): true}
	for _, p := range t.peers {
		if p.alive {
			seen[p.member.Addr] = true
		}
	}
	for _, addr := range addrs {
		if !seen[addr] {
			seen[addr] = true
			missing = append(missing, addr)
		}
	}
	shuffle(missing)
	return missing, err
}

// resolve looks a name up each time, because its addresses may change.
func resolve(ctx context.Context, seed string) ([]netip.AddrPort, error) {
	host, service, err := net.SplitHostPort(seed)
	if err != nil {
		return nil, err
	}
	port, err := net.DefaultResolver.LookupPort(ctx, "tcp", service)
	if err != nil {
		return nil, err
	}
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	addrs := make([]netip.AddrPort, len(ips))
	for i, ip := range ips {
		addrs[i] = netip.AddrPortFrom(ip.Unmap(), uint16(port))
	}
	return addrs, nil
}
