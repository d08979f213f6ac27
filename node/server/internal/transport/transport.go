package transport

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"go.uber.org/zap"

	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// An Inbox receives the transport's events. Its methods are called concurrently, but PeerUp and
// PeerDown for one peer arrive in order, as do the messages of one stream. Close waits for calls in
// progress, so an Inbox must not block them once its owner has stopped.
type Inbox interface {
	// PeerUp reports that a stream to p has been opened.
	PeerUp(p gossip.Peer)
	// PeerDown reports that the stream to id has closed.
	PeerDown(id store.NodeID)
	// VerifyDisk checks the boot history of the peer id, to detect a peer that runs on a copy or an
	// old backup of its data directory. It is called before any other method for that peer. An
	// error rejects the stream, and clonecheck.ErrOtherDisk also makes the peer stop.
	VerifyDisk(id store.NodeID, history clonecheck.History) error
	// RejectedAsCopy reports that a peer has permanently rejected this node, because this node's
	// data directory is a copy or an old backup. The argument by is the ID of that peer.
	RejectedAsCopy(by store.NodeID, reason string)
	// RefusedByPeer reports that a peer has temporarily rejected this node.
	RefusedByPeer()
	// Receive delivers a message whose encoding had size bytes before compression. The stream is
	// not read while it blocks.
	Receive(from store.NodeID, m gossip.Message, size int)
}

// A Member is a peer that memberlist lists as alive or suspect, or whose stream is delivering
// bytes.
type Member struct {
	ID        store.NodeID
	Name      string
	Region    string
	Version   string
	Addr      string // address of its peer port
	API       string // address of its client port
	Connected bool   // this node's stream to it is up
	DialError string // error of the last dial; empty after a success
	Lossy     bool   // large messages to it are lost, although small ones arrive
}

// A Transport is the open peer port of one node.
type Transport struct {
	cfg   Config
	inbox Inbox
	log   *zap.Logger
	// limitedLog logs each message at most once a minute. It is for events that anyone on the
	// network can trigger.
	limitedLog  *zap.Logger
	ctx         context.Context // canceled by Close
	cancel      context.CancelFunc
	port        port
	dialer      dialer
	addr        atomic.Pointer[netip.AddrPort] // advertised address
	bootHistory atomic.Pointer[clonecheck.History]
	meta        []byte // encoded node metadata for memberlist
	list        atomic.Pointer[localMemberlist]
	stats       Stats
	// unreachableTicks counts the consecutive probe intervals in which this node had outbound
	// streams but no inbound ones.
	unreachableTicks atomic.Int64
	work             sync.WaitGroup

	seedDigest  atomic.Uint64 // see digestSeeds
	seedAnswers seedAnswers
	lastRefused atomic.Pointer[ForeignNode]

	keyring *memberlist.Keyring // nil without Config.Keys

	encoder *wire.Encoder // used only by Send

	closeMu sync.Mutex // serializes Leave, Close and changeAddress

	// mu guards the fields below. memberlist's callbacks take it while holding memberlist's locks,
	// so hold it only briefly and never call memberlist with it held.
	mu           sync.Mutex
	closing      bool // no new goroutines may start
	peers        map[store.NodeID]*peer
	inbound      map[inboundKey]*inbound
	trusted      map[net.Conn][][]*x509.Certificate // verified chains of the streams that use TLS
	knownPeers   []knownPeer                        // oldest first
	peersChanged chan struct{}                      // buffered; wakes savePeers
	seeds        []string

	joining chan struct{} // buffered; wakes rejoin
}

// Open binds the peer port and joins the seeds in the background.
func Open(cfg Config, in Inbox) (*Transport, error) {
	t := newTransport(cfg, in)
	if err := t.open(); err != nil {
		t.shut() // no need to wait: open starts its goroutines only once it cannot fail
		return nil, fmt.Errorf("open transport: %w", err)
	}
	t.work.Go(t.acceptLoop)
	t.work.Go(t.receivePackets)
	return t, nil
}

func newTransport(cfg Config, in Inbox) *Transport {
	cfg = cfg.withDefaults()
	t := &Transport{
		cfg:          cfg,
		inbox:        in,
		log:          cfg.Log.Named("transport"),
		dialer:       &net.Dialer{KeepAliveConfig: keepAlive},
		trusted:      make(map[net.Conn][][]*x509.Certificate),
		encoder:      wire.NewEncoder(),
		peers:        make(map[store.NodeID]*peer),
		inbound:      make(map[inboundKey]*inbound),
		seeds:        slices.Clone(cfg.Seeds),
		seedAnswers:  seedAnswers{bySeed: make(map[string]seedAnswer), rivals: rivalry{timeout: cfg.RivalTimeout}},
		joining:      make(chan struct{}, 1),
		peersChanged: make(chan struct{}, 1),
	}
	t.limitedLog = Sampled(t.log, 1)
	for _, m := range cfg.KnownPeers {
		t.knownPeers = append(t.knownPeers, knownPeer{id: m.ID, addr: m.Addr})
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t
}

func (t *Transport) open() error {
	t.SetBootHistory(t.cfg.BootHistory)
	var err error
	if t.meta, err = encodeMeta(t.cfg); err != nil {
		return err
	}
	if t.keyring, err = newKeyring(t.cfg.Keys); err != nil {
		return err
	}
	if err := t.listen(); err != nil {
		return err
	}
	if t.cfg.WAN != nil {
		t.cfg.WAN.Add(t.Addr(), t.self())
	}
	list, err := t.startMemberlist()
	if err != nil {
		return err
	}
	t.list.Store(list)

	t.work.Go(t.rejoin)
	t.every(t.cfg.ReconnectInterval, t.checkAddress)
	t.every(t.cfg.ProbeInterval, t.countUnreachable)
	t.every(t.cfg.ProbeInterval, t.introduce)
	if t.cfg.Identity != nil {
		t.every(t.cfg.ProbeInterval, t.checkTrust)
	}
	if t.cfg.SavePeers != nil {
		t.work.Go(t.savePeers)
	}
	return nil
}

// every calls f at the multiples of interval, in the background until Close.
func (t *Transport) every(interval time.Duration, f func()) {
	t.work.Go(func() {
		for {
			select {
			case <-time.After(roundUp(interval/2, interval)):
				f()
			case <-t.ctx.Done():
				return
			}
		}
	})
}

// Addr returns the advertised host:port.
func (t *Transport) Addr() string { return t.addr.Load().String() }

// Join adds a seed, and immediately starts joining it in the background.
func (t *Transport) Join(seed string) error {
	if err := CheckSeed(seed); err != nil {
		return fmt.Errorf("join: %w", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.seeds, seed) {
		if len(t.seeds) >= maxSeeds {
			return fmt.Errorf("join %s: there are already %d seeds, the maximum", seed, maxSeeds)
		}
		t.seeds = append(t.seeds, seed)
	}
	signal(t.joining)
	return nil
}

func (t *Transport) seedList() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.seeds
}

// Members returns the other nodes, sorted by ID.
func (t *Transport) Members() []Member {
	t.mu.Lock()
	defer t.mu.Unlock()
	var members []Member
	for _, p := range t.peers {
		if t.isPresent(p) {
			m := p.member
			m.Connected = p.connected()
			m.DialError = p.dialError
			m.Lossy = m.Connected && p.outbound.lossy.Load()
			members = append(members, m)
		}
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return members
}

// Send queues each message for its peer without blocking. It must not be called concurrently.
//
// Messages to a peer without a stream are dropped. If a peer's queue is full, a Status is dropped,
// and any other message breaks the stream. The inbox can tell that messages may have been lost from
// PeerDown and PeerUp.
//
// Chunks and their marks are sent on a separate stream, with the data from Config.LoadChunk. The
// receiver requests lost chunks again.
func (t *Transport) Send(envelopes []gossip.Envelope) {
	var last gossip.Message
	var plain, packed []byte // the frames of last; packed is nil until a stream needs it
	for _, e := range envelopes {
		if gossip.IsBulk(e.Message) {
			t.queueBulk(e)
			continue
		}
		s := t.streamTo(e.To)
		if s == nil {
			t.stats.Undelivered.Add(1)
			continue
		}
		if e.Message != last {
			last = e.Message
			plain = t.encode(e.Message)
			packed = nil
		}
		frame := plain
		if s.compresses {
			if packed == nil {
				packed = compress(plain)
			}
			frame = packed
		}
		if frame == nil {
			t.stats.Undelivered.Add(1)
			continue
		}

		queued := s.push(frame, gossip.CanWait(e.Message))
		_, isStatus := e.Message.(*gossip.Status)
		switch {
		case queued:
		case isStatus:
			t.stats.Dropped.Add(1)
		default:
			t.stats.Resets.Add(1)
			s.fail(errQueueFull)
		}
	}
}

func (t *Transport) streamTo(id store.NodeID) *stream {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[id]
	if p == nil || !p.connected() {
		return nil
	}
	return p.outbound
}

// encode returns the frame for m. If m cannot be encoded, it logs the error and returns nil.
func (t *Transport) encode(m gossip.Message) []byte {
	const smallFrame = 256 // bytes; enough for most messages, and for the overhead of a batch
	room := smallFrame
	if batch, ok := m.(*gossip.LogBatch); ok {
		room += batch.Size()
	}
	frame, err := t.encoder.Append(make([]byte, 0, room), m)
	if err != nil {
		t.log.Error("cannot encode a message", zap.Error(err))
		return nil
	}
	return frame
}

// Leave tells the peers that this node is shutting down, flushes the send queues, and closes the
// transport. If ctx is done first, the remaining messages are lost and Leave returns the cause.
func (t *Transport) Leave(ctx context.Context) error {
	t.closeMu.Lock()
	defer t.closeMu.Unlock()
	if t.ctx.Err() != nil {
		return net.ErrClosed
	}
	timeout := leaveRounds * t.cfg.GossipInterval
	if at, ok := ctx.Deadline(); ok {
		timeout = min(timeout, max(time.Until(at), time.Millisecond))
	}
	if err := t.list.Load().Leave(timeout); err != nil {
		// This is normal if the peers are leaving too. Peers that stay will detect by themselves
		// that this node is gone.
		t.log.Debug("left before all peers knew", zap.Error(err))
	}
	return errors.Join(t.drain(ctx), t.close())
}

// leaveRounds is how many gossip rounds Leave waits for its announcement to be sent. memberlist
// sends it four times per factor of ten in cluster size, to three nodes per round, so even a
// thousand nodes need only six rounds.
const leaveRounds = 10

// drain says goodbye on every stream, and waits until all of them have ended.
func (t *Transport) drain(ctx context.Context) error {
	t.mu.Lock()
	t.closing = true
	var streams []*stream
	for _, p := range t.peers {
		if p.outbound != nil {
			streams = append(streams, p.outbound)
		}
	}
	t.mu.Unlock()
	for _, s := range streams {
		s.push(goodbye, false)
		s.finish()
	}
	for _, s := range streams {
		select {
		case <-s.ctx.Done():
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// Close releases the port and waits for all goroutines to exit. Queued messages are lost. It is
// safe to call Close more than once.
func (t *Transport) Close() error {
	t.closeMu.Lock()
	defer t.closeMu.Unlock()
	return t.close()
}

func (t *Transport) close() error {
	t.shut()
	err := t.list.Load().Shutdown()
	t.work.Wait()
	return err
}

// shut closes the port and tells all goroutines to exit, without waiting for them.
func (t *Transport) shut() {
	t.mu.Lock()
	t.closing = true
	t.mu.Unlock()
	t.cancel()
	if t.port.tcp != nil {
		t.port.tcp.Close()
		t.port.udp.Close()
	}
}

// start runs f in a goroutine that Close waits for. It returns false without running f if the
// transport is closing. t.mu must be held.
func (t *Transport) start(f func()) bool {
	if t.closing {
		return false
	}
	t.work.Go(f)
	return true
}

// Stats counts events since Open.
type Stats struct {
	Dropped     atomic.Uint64 // Status messages dropped because a queue was full
	Undelivered atomic.Uint64 // messages dropped because they had no stream or could not be encoded
	Resets      atomic.Uint64 // streams closed because a queue was full
	Streams     atomic.Uint64 // outbound streams opened
	Refused     atomic.Uint64 // inbound connections rejected
	Malformed   atomic.Uint64 // inbound streams closed because of a malformed message
	BytesIn     atomic.Uint64 // bytes received on streams
	BytesOut    atomic.Uint64
}

// Stats returns the transport's counters, which continue to be updated.
func (t *Transport) Stats() *Stats { return &t.stats }
