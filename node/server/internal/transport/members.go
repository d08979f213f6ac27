package transport

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/vmihailenco/msgpack/v5"
	"go.uber.org/zap"

	"hearsay/store"
)

// meta is the node metadata that memberlist gossips. It is encoded as a map, so that a later
// release can add keys, which this release skips.
type meta struct {
	Name    string `msgpack:"n"`
	Region  string `msgpack:"r"`
	API     string `msgpack:"a"`
	Version string `msgpack:"v"`
}

func encodeMeta(c Config) ([]byte, error) {
	b, err := msgpack.Marshal(&meta{Name: c.Name, Region: c.Region, API: c.API, Version: c.Version})
	if err != nil {
		return nil, fmt.Errorf("encode metadata: %w", err)
	}
	if len(b) > memberlist.MetaMaxSize {
		return nil, fmt.Errorf("name, region, version and API address take %d bytes, the maximum is %d: shorten them",
			len(b), memberlist.MetaMaxSize)
	}
	return b, nil
}

// decodeMeta decodes the metadata of a peer. memberlist does not limit its size, and msgpack skips
// an unknown field by recursion, so some megabytes of nested arrays would overflow the stack.
func decodeMeta(b []byte) (meta, error) {
	if len(b) > memberlist.MetaMaxSize {
		return meta{}, fmt.Errorf("metadata has %d bytes, the maximum is %d", len(b), memberlist.MetaMaxSize)
	}
	var m meta
	if err := msgpack.Unmarshal(b, &m); err != nil {
		return meta{}, fmt.Errorf("decode metadata: %w", err)
	}
	return m, nil
}

func parseMember(n *memberlist.Node) (Member, error) {
	if n.Name == "" || len(n.Name) > store.MaxNodeID {
		return Member{}, fmt.Errorf("node id has %d bytes, must have 1 to %d", len(n.Name), store.MaxNodeID)
	}
	m, err := decodeMeta(n.Meta)
	if err != nil {
		return Member{}, err
	}
	return Member{ID: store.NodeID(n.Name), Name: m.Name, Region: m.Region, Version: m.Version, Addr: n.Address(), API: m.API}, nil
}

type localMemberlist struct {
	*memberlist.Memberlist
	transport *memberlistTransport
}

func (t *Transport) startMemberlist() (*localMemberlist, error) {
	transport := newMemberlistTransport(t)
	if t.cfg.WAN != nil { // other nodes probably run in this process
		t.awaitRoundTime()
	}
	list, err := memberlist.Create(t.memberlistConfig(transport))
	if err != nil {
		transport.cancel()
		return nil, err
	}
	return &localMemberlist{Memberlist: list, transport: transport}, nil
}

func (t *Transport) memberlistConfig(transport *memberlistTransport) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = string(t.cfg.ID)
	// The label keeps clusters apart, but it is sent in the clear. Keys do the same without
	// revealing the name.
	c.Keyring = t.keyring
	if c.Keyring == nil {
		c.Label = t.cfg.Cluster
	}
	c.ProtocolVersion = memberlist.ProtocolVersionMax
	c.Transport = transport
	addr := t.addr.Load()
	c.BindAddr = addr.Addr().String()
	c.BindPort = int(addr.Port())
	c.AdvertisePort = c.BindPort
	c.Logger = memberlistLog(t.log)
	c.EnableCompression = false

	c.TCPTimeout = handshakeTimeout(t.cfg.DialTimeout)
	c.ProbeInterval = t.cfg.ProbeInterval
	c.ProbeTimeout = t.cfg.ProbeTimeout
	c.GossipInterval = t.cfg.GossipInterval
	// An unresponsive node is declared dead after three probe intervals if other nodes confirm the
	// suspicion, and otherwise after six.
	c.SuspicionMult = 3
	c.SuspicionMaxTimeoutMult = 2
	// Gossip about a new node reaches only a few others, so two groups of nodes rely on full state
	// exchanges to merge.
	c.PushPullInterval = 10 * t.cfg.ProbeInterval
	// Keep this short, because rejoin reconnects to dead nodes.
	c.GossipToTheDeadTime = 3 * t.cfg.ProbeInterval
	// Let a dead node return at a different address immediately.
	c.DeadNodeReclaimTime = time.Nanosecond

	d := delegate{owner: t, ctx: transport.ctx}
	c.Delegate = d
	c.Events = d
	c.Alive = d
	return c
}

// A delegate receives memberlist's callbacks. They run under memberlist's locks, so they must not
// block or call memberlist.
type delegate struct {
	owner *Transport
	ctx   context.Context // done when this memberlist instance shuts down
}

func (d delegate) NodeMeta(int) []byte             { return d.owner.meta }
func (d delegate) NotifyMsg([]byte)                {}
func (d delegate) GetBroadcasts(int, int) [][]byte { return nil }
func (d delegate) LocalState(bool) []byte          { return nil }
func (d delegate) MergeRemoteState([]byte, bool)   {}

// NotifyAlive rejects nodes whose ID or metadata is invalid. memberlist logs the reason.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	_, err := parseMember(n)
	return err
}

func (d delegate) NotifyJoin(n *memberlist.Node) { d.notify(func() { d.owner.memberAlive(n) }) }

func (d delegate) NotifyUpdate(n *memberlist.Node) { d.NotifyJoin(n) }

func (d delegate) NotifyLeave(n *memberlist.Node) {
	d.notify(func() { d.owner.memberDead(store.NodeID(n.Name)) })
}

// notify calls f with Transport.mu held, unless this memberlist instance has been shut down. The
// timers of a stopped instance still fire and declare peers dead, and the instance that replaced it
// would never report those peers alive again.
func (d delegate) notify(f func()) {
	d.owner.mu.Lock()
	defer d.owner.mu.Unlock()
	if d.ctx.Err() == nil {
		f()
	}
}

// memberAlive records that memberlist considers n alive, and starts to dial n if it is new. t.mu
// must be held.
func (t *Transport) memberAlive(n *memberlist.Node) {
	m, err := parseMember(n)
	if err != nil || m.ID == t.cfg.ID {
		return
	}
	t.recordPeer(m)
	if p := t.peers[m.ID]; p != nil {
		if p.cancel != nil && p.member.Addr != m.Addr {
			p.cancel(errPeerReaddressed)
		}
		p.member = m
		p.alive = true
		p.nudge()
		return
	}
	if len(t.peers) >= t.cfg.MaxPeers {
		t.log.Warn("ignored a member, too many peers", append(peerFields(m.ID, m.Name), zap.Int("limit", t.cfg.MaxPeers))...)
		return
	}
	p := &peer{id: m.ID, wake: make(chan struct{}, 1), chunks: make(chan chunkItem, maxBulk), member: m, alive: true}
	if t.start(func() { t.maintain(p) }) {
		t.peers[m.ID] = p
	}
}

// memberDead records that memberlist considers id dead, but leaves a working stream open. Unless
// the peer announced its shutdown, rejoin keeps trying its address, because memberlist by itself
// never reconnects after a partition. t.mu must be held.
func (t *Transport) memberDead(id store.NodeID) {
	if p := t.peers[id]; p != nil {
		p.alive = false
		p.nudge()
	}
}

// peerLeft records that the peer id has announced its shutdown with a goodbye frame. That frame is
// needed because memberlist's events do not distinguish leaving from failing. It may be called
// before or after memberDead.
func (t *Transport) peerLeft(id store.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.knownPeers {
		if t.knownPeers[i].id == id {
			t.knownPeers[i].left = true
		}
	}
}
