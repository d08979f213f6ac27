package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
)

const (
	// maxJoins is the maximum number of concurrent joins. They run concurrently because a failing
	// join can take as long as DialTimeout.
	maxJoins = 16
	// maxIntroductions is the maximum number of joins per call to introduce. A few are enough,
	// because gossip spreads the result of one success.
	maxIntroductions = 4
	// aloneSpeedup is how many times more often a node without peers tries to join.
	aloneSpeedup = 10
	// unreachableAfter is the number of probe intervals that Unreachable waits for.
	unreachableAfter = 10
)

// rejoin periodically joins the seeds and known peers that memberlist does not list as alive.
func (t *Transport) rejoin() {
	warned := false
	for {
		begun := time.Now()
		err := t.joinMissing()
		wait := t.cfg.ReconnectInterval
		if len(t.Members()) == 0 {
			wait /= aloneSpeedup
			if err != nil && !warned && t.ctx.Err() == nil {
				t.log.Warn("no peer of this cluster responds, retrying: check --join, --cluster and --cluster-key-file (EOF usually means "+
					"that the node there belongs to another cluster, or expects TLS)", zap.String("cluster", t.cfg.Cluster), zap.Error(err))
				warned = true
			}
		} else {
			warned = false
		}
		remaining := addJitter(wait) - time.Since(begun)
		step := min(wait/10, wakeStep) // so that rounding adds at most a tenth
		select {
		case <-time.After(roundUp(remaining, step)):
		case <-t.joining:
		case <-t.ctx.Done():
			return
		}
	}
}

// introduce joins the peers to which this node has a stream but which have none to it, presumably
// because they do not know its address.
//
// This happens when a node crashes and returns at a different address. Its peers still consider it
// alive at the old address, and ignore the new one until they have declared it dead. By then
// nothing would send them the new address again. The peers cannot learn the new address in another
// way, because the handshake of a stream contains no address and gossip may still carry the old
// one.
func (t *Transport) introduce() {
	_ = t.joinAll(t.oneWayPeers()) // retried at the next tick
}

// countUnreachable updates t.unreachableTicks. It runs once per probe interval.
func (t *Transport) countUnreachable() {
	t.mu.Lock()
	defer t.mu.Unlock()
	hasOutbound := false
	for _, p := range t.peers {
		hasOutbound = hasOutbound || p.connected()
	}
	if hasOutbound && len(t.inbound) == 0 {
		t.unreachableTicks.Add(1)
	} else {
		t.unreachableTicks.Store(0)
	}
}

// Unreachable reports whether this node has been connected to others for ten probe intervals
// without any of them connecting to it.
func (t *Transport) Unreachable() bool { return t.unreachableTicks.Load() >= unreachableAfter }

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
		joins.Go(func() error { return t.join(addr) })
	}
	return joins.Wait()
}

func (t *Transport) join(addr string) error {
	if _, err := t.list.Load().Join([]string{addr}); err != nil {
		return cmp.Or(errors.Unwrap(err), err) // unwrap memberlist's list of one error
	}
	t.log.Debug("joined", zap.String("addr", addr))
	return nil
}

// joinMissing joins the known peers and the seeds that memberlist does not list as alive, and
// returns the first error. No address waits for the lookup of another, so a failure of DNS delays
// only the seeds that need it.
func (t *Transport) joinMissing() error {
	known := t.missingPeers()
	var both errgroup.Group
	both.Go(func() error { return t.joinAll(known) })
	both.Go(func() error { return t.joinSeeds(known) })
	return both.Wait()
}

// joinSeeds resolves all seeds concurrently, and joins each missing address as soon as it is known,
// unless it is in skip. It also updates seedDigest.
func (t *Transport) joinSeeds(skip []string) error {
	type lookup struct {
		addrs []netip.AddrPort
		err   error
	}
	seeds := t.seedList()
	lookups := make(chan lookup, len(seeds))
	for _, seed := range seeds {
		t.work.Go(func() {
			addrs, err := resolve(t.ctx, seed)
			if err != nil {
				err = fmt.Errorf("resolve %s: %w", seed, err)
			}
			lookups <- lookup{addrs: addrs, err: err}
		})
	}

	var joins errgroup.Group
	joins.SetLimit(maxJoins)
	var all []netip.AddrPort
	var unresolved error
	for range seeds {
		l := <-lookups
		unresolved = cmp.Or(unresolved, l.err)
		for _, addr := range l.addrs {
			text := addr.String()
			tried := slices.Contains(all, addr) || slices.Contains(skip, text)
			if !tried && t.isMissing(text) {
				joins.Go(func() error { return t.join(text) })
			}
			all = append(all, addr)
		}
	}
	if unresolved != nil {
		all = nil
	}
	t.seedDigest.Store(digestSeeds(all, t.addr.Load().Addr()))
	return cmp.Or(joins.Wait(), unresolved)
}

// missingPeers returns the addresses of the known peers that rejoin should try, in random order.
func (t *Transport) missingPeers() []string {
	t.mu.Lock()
	var addrs []string
	for _, k := range t.knownPeers {
		if !k.left {
			addrs = append(addrs, k.addr)
		}
	}
	t.mu.Unlock()
	addrs = slices.DeleteFunc(addrs, func(addr string) bool { return !t.isMissing(addr) })
	shuffle(addrs)
	return addrs
}

// isMissing reports whether neither this node nor a live peer has the address.
func (t *Transport) isMissing(addr string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.peers {
		if p.alive && p.member.Addr == addr {
			return false
		}
	}
	return addr != t.Addr()
}

// resolve returns the addresses of seed. It does not cache them, because they may change.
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
