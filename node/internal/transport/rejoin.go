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
	// maxJoins is the maximum number of concurrent joins. They run concurrently
	// because a failing join can take as long as DialTimeout.
	maxJoins = 16
	// maxIntroductions is the maximum number of joins per call to introduce. A
	// few are enough, because gossip spreads the result of one success.
	maxIntroductions = 4
)

// rejoin periodically joins the seeds and known peers that memberlist does not
// list as alive.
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
				t.log.Warn("no peer of this cluster responds, retrying: check --join, --cluster and --cluster-key (EOF usually means that the node there belongs to another cluster, or expects TLS)", zap.String("cluster", t.cfg.Cluster), zap.Error(err))
				warned = true
			}
		} else {
			warned = false
		}
		select {
		case <-time.After(roundUp(addJitter(wait)-time.Since(begun), min(wait/10, wakeStep))):
		case <-t.joining:
		case <-t.ctx.Done():
			return
		}
	}
}

// introduce joins the peers to which this node has a stream but which have none
// to it, presumably because they do not know its address.
//
// This happens when a node crashes and returns at a different address. Its
// peers still consider it alive at the old address, and ignore the new one
// until they have declared it dead. By then nothing would send them the new
// address again. The peers cannot learn the new address in another way, because
// the handshake of a stream contains no address and gossip may still carry the
// old one.
func (t *Transport) introduce() {
	_ = t.joinAll(t.oneWayPeers()) // retried at the next tick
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

// Unreachable reports whether this node has been connected to others for ten
// probe intervals without any of them connecting to it.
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

// joinAll joins addrs concurrently, and returns the first error.
func (t *Transport) joinAll(addrs []string) error {
	var joins errgroup.Group
	joins.SetLimit(maxJoins)
	for _, addr := range addrs {
		joins.Go(func() error {
			if _, err := t.list.Load().Join([]string{addr}); err != nil {
				return cmp.Or(errors.Unwrap(err), err) // unwrap memberlist's list of one error
			}
			t.log.Debug("joined", zap.String("addr", addr))
			return nil
		})
	}
	return joins.Wait()
}

// missingAddrs returns the addresses that rejoin should try, in random order.
// If a seed cannot be resolved, it returns an error along with the other
// addresses.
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

// resolve returns the addresses of seed. It does not cache them, because they
// may change.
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
