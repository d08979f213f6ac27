// Package transport owns a node's peer port: memberlist, which finds other
// nodes, and the streams that carry messages.
//
// memberlist gossips on UDP. On TCP the first byte tells a stream from
// memberlist's connections. Each node dials one stream to every peer and only
// sends on it; it receives on the streams that its peers dialed.
//
// memberlist gives names and addresses only. A peer is up while the stream to
// it is up.
package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// An Inbox receives events from several goroutines. For one peer, PeerUp and
// PeerDown come in order, and so do the messages of one stream. Close waits for
// pending calls, so an inbox must release them when its owner stops.
type Inbox interface {
	// PeerUp reports that the stream to p is up, or up again.
	PeerUp(p gossip.Peer)
	// PeerDown reports that the stream to id broke.
	PeerDown(id store.NodeID)
	// VerifyDisk comes before any other call about id. An error forbids streams
	// with it; bootcheck.ErrOtherDisk also ends that node.
	VerifyDisk(id store.NodeID, history bootcheck.History) error
	// RejectedAsCopy reports that peer by rejected this node for good: its data
	// are a copy, or an old backup.
	RejectedAsCopy(by store.NodeID, reason string)
	// Deferred reports that a peer rejected this node for now.
	Deferred()
	// Receive takes a message of size bytes. It blocks its stream.
	Receive(from store.NodeID, m gossip.Message, size int)
}

// A Member is a peer that memberlist shows alive or suspect.
type Member struct {
	ID        store.NodeID
	Name      string
	Region    string
	Addr      string // of its peer port
	API       string // of its client port
	Connected bool   // by a stream from this node
	DialError string // of the last dial, empty after a success
	Lossy     bool   // large messages to it are lost, small ones arrive
}

// A Transport is the open peer port of one node.
type Transport struct {
	cfg   Config
	inbox Inbox
	log   *zap.Logger
	// limitedLog is for events that anybody can cause: one line a minute of
	// each kind.
	limitedLog  *zap.Logger
	ctx         context.Context // ends with Close
	cancel      context.CancelFunc
	port        port
	addr        atomic.Pointer[netip.AddrPort] // where peers reach the port
	bootHistory atomic.Pointer[bootcheck.History]
	meta        []byte // encoded, for memberlist
	list        atomic.Pointer[localMemberlist]
	count       Stats
	// unreachableTicks counts ticks in which this node reached others, but none
	// reached it.
	unreachableTicks atomic.Int64
	work             sync.WaitGroup

	sniffs chan struct{} // one slot for each unidentified connection

	encoder *wire.Encoder // for Send

	closeMu sync.Mutex // for Leave and Close

	// mu is locked under memberlist's locks: hold it briefly, and never call
	// memberlist under it.
	mu           sync.Mutex
	closing      bool // no new work
	peers        map[store.NodeID]*peer
	inbound      map[inboundKey]*inbound
	knownPeers   []knownPeer   // latest last
	peersChanged chan struct{} // one slot: savePeers has work
	seeds        []string

	joining chan struct{} // one slot: new seeds
}

// Open binds the peer port and joins the seeds in the background.
func Open(cfg Config, in Inbox) (*Transport, error) {
	cfg = cfg.withDefaults()
	t := &Transport{
		cfg:          cfg,
		inbox:        in,
		log:          cfg.Log.Named("transport"),
		sniffs:       make(chan struct{}, maxSniffs),
		encoder:      wire.NewEncoder(),
		peers:        make(map[store.NodeID]*peer),
		inbound:      make(map[inboundKey]*inbound),
		seeds:        slices.Clone(cfg.Seeds),
		joining:      make(chan struct{}, 1),
		peersChanged: make(chan struct{}, 1),
	}
	t.limitedLog = Sampled(t.log, 1)
	for _, m := range cfg.KnownPeers {
		t.knownPeers = append(t.knownPeers, knownPeer{id: m.ID, addr: m.Addr})
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	if err := t.open(); err != nil {
		t.shut() // open starts goroutines only after its last error
		return nil, fmt.Errorf("open transport: %w", err)
	}
	return t, nil
}

func (t *Transport) open() error {
	t.SetBootHistory(t.cfg.BootHistory)
	var err error
	if t.meta, err = encodeMeta(t.cfg); err != nil {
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
	t.work.Go(t.accept)
	t.work.Go(t.receivePackets)
	t.work.Go(t.rejoin)
	t.every(t.cfg.ReconnectInterval, t.checkAddress)
	t.every(t.cfg.ProbeInterval, t.countUnreachable)
	t.every(t.cfg.ProbeInterval, t.introduce)
	if t.cfg.SavePeers != nil {
		t.work.Go(t.savePeers)
	}
	return nil
}

// every runs f after each interval until Close.
func (t *Transport) every(interval time.Duration, f func()) {
	t.work.Go(func() {
		tick := time.Tick(interval)
		for {
			select {
			case <-tick:
				f()
			case <-t.ctx.Done():
				return
			}
		}
	})
}

// Addr returns the host:port for peers.
func (t *Transport) Addr() string { return t.addr.Load().String() }

// Join adds a seed and joins it at once.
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

// Members returns the other nodes, sorted by ID.
func (t *Transport) Members() []Member {
	t.mu.Lock()
	defer t.mu.Unlock()
	var members []Member
	for _, p := range t.peers {
		if p.alive {
			m := p.member
			m.Connected, m.DialError = p.connected(), p.dialError
			m.Lossy = m.Connected && p.outbound.lossy.Load()
			members = append(members, m)
		}
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return members
}

// Send queues each message for its peer and never blocks. Call it from one
// goroutine.
//
// Messages to a peer without a stream are dropped. If a queue is full, a Status
// is dropped; any other message breaks the stream. The inbox learns of both by
// PeerDown or PeerUp.
//
// Chunks travel separately, with the data of Config.LoadChunk. The receiver
// requests lost ones again.
func (t *Transport) Send(envelopes []gossip.Envelope) {
	var last gossip.Message
	var frame []byte
	for _, e := range envelopes {
		if c, ok := e.Message.(*gossip.Chunk); ok {
			t.sendChunk(e, c)
			continue
		}
		s := t.streamTo(e.To)
		if s == nil {
			t.count.Undelivered.Add(1)
			continue
		}
		if e.Message != last {
			last, frame = e.Message, t.encode(e.Message)
		}
		if frame == nil {
			t.count.Undelivered.Add(1)
			continue
		}
		_, status := e.Message.(*gossip.Status)
		switch {
		case s.push(frame):
		case status:
			t.count.Dropped.Add(1)
		default:
			t.count.Resets.Add(1)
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

// encode returns nil if m cannot be encoded.
func (t *Transport) encode(m gossip.Message) []byte {
	room := 256
	if f, ok := m.(*gossip.LogBatch); ok {
		room += f.Size()
	}
	frame, err := t.encoder.Append(make([]byte, 0, room), m)
	if err != nil {
		t.log.Error("cannot encode a message", zap.Error(err))
		return nil
	}
	return frame
}

// Leave tells the peers that this node leaves for good, sends what is queued,
// and closes. If ctx ends first, the rest is lost and Leave returns the cause.
func (t *Transport) Leave(ctx context.Context) error {
	t.closeMu.Lock()
	defer t.closeMu.Unlock()
	if t.ctx.Err() != nil {
		return net.ErrClosed
	}
	patience := leaveRounds * t.cfg.GossipInterval
	if at, ok := ctx.Deadline(); ok {
		patience = min(patience, max(time.Until(at), time.Millisecond))
	}
	if err := t.list.Load().Leave(patience); err != nil {
		// Peers that leave too stop answering. Others will notice the node's
		// absence.
		t.log.Debug("left before all peers knew", zap.Error(err))
	}
	return errors.Join(t.drain(ctx), t.close())
}

// leaveRounds is for more than a thousand nodes, which take six. The news is sent
// four times for each factor of ten in nodes, to three nodes a round.
const leaveRounds = 10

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
		s.push(goodbye)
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

// Close frees the port and waits for all goroutines. Queued messages are lost.
// It may be called twice.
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

// start runs f and makes Close wait for it. It returns false if the transport
// is closing. The caller holds mu.
func (t *Transport) start(f func()) bool {
	if t.closing {
		return false
	}
	t.work.Go(f)
	return true
}

// Stats counts events since Open.
type Stats struct {
	Dropped     atomic.Uint64 // statuses, because a queue was full
	Undelivered atomic.Uint64 // messages without a stream, or too large
	Resets      atomic.Uint64 // streams, because a queue was full
	Streams     atomic.Uint64 // outbound streams opened
	Refused     atomic.Uint64 // inbound connections rejected
	Malformed   atomic.Uint64 // inbound streams with a malformed message
	BytesIn     atomic.Uint64 // on streams
	BytesOut    atomic.Uint64
}

// Stats returns the running counts.
func (t *Transport) Stats() *Stats { return &t.count }
