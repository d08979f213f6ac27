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

// metaVersion: nodes with another one are ignored.
const metaVersion = 1

// meta is spread by memberlist.
type meta struct {
	_msgpack struct{} `msgpack:",as_array"` //nolint:unused // read by the library
	Version  int
	Name     string
	Region   string
	API      string
}

func encodeMeta(c Config) ([]byte, error) {
	b, err := msgpack.Marshal(&meta{Version: metaVersion, Name: c.Name, Region: c.Region, API: c.API})
	if err != nil {
		return nil, fmt.Errorf("encode metadata: %w", err)
	}
	if len(b) > memberlist.MetaMaxSize {
		return nil, fmt.Errorf("name, region and API address take %d bytes, the maximum is %d: shorten them",
			len(b), memberlist.MetaMaxSize)
	}
	return b, nil
}

func decodeMeta(b []byte) (meta, error) {
	var m meta
	if err := msgpack.Unmarshal(b, &m); err != nil {
		return meta{}, fmt.Errorf("decode metadata: %w", err)
	}
	if m.Version != metaVersion {
		return meta{}, fmt.Errorf("metadata has version %d, this node reads %d", m.Version, metaVersion)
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
	return Member{ID: store.NodeID(n.Name), Name: m.Name, Region: m.Region, Addr: n.Address(), API: m.API}, nil
}

type localMemberlist struct {
	*memberlist.Memberlist
	transport *memberlistTransport
}

func (t *Transport) startMemberlist() (*localMemberlist, error) {
	transport := newMemberlistTransport(t)
	list, err := memberlist.Create(t.memberlistConfig(transport))
	if err != nil {
		transport.cancel()
		return nil, err
	}
	return &localMemberlist{list, transport}, nil
}

func (t *Transport) memberlistConfig(transport *memberlistTransport) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = string(t.cfg.ID)
	c.Label = t.cfg.Cluster
	c.ProtocolVersion = memberlist.ProtocolVersionMax
	c.Transport = transport
	addr := t.addr.Load()
	c.BindAddr, c.BindPort = addr.Addr().String(), int(addr.Port())
	c.AdvertisePort = c.BindPort
	c.Logger = memberlistLog(t.log)
	c.EnableCompression = false
	c.TCPTimeout = t.cfg.DialTimeout
	c.ProbeInterval, c.ProbeTimeout = t.cfg.ProbeInterval, t.cfg.ProbeTimeout
	c.GossipInterval = t.cfg.GossipInterval
	// A silent node is dead after three probe intervals if others confirm it,
	// else after six.
	c.SuspicionMult, c.SuspicionMaxTimeoutMult = 3, 2
	// Gossip about a new node reaches only a few. Two groups merge by
	// exchanging whole states.
	c.PushPullInterval = 10 * t.cfg.ProbeInterval
	// rejoin handles the dead.
	c.GossipToTheDeadTime = 3 * t.cfg.ProbeInterval
	// A dead node may return at another address at once.
	c.DeadNodeReclaimTime = time.Nanosecond
	d := delegate{t, transport.ctx}
	c.Delegate, c.Events, c.Alive = d, d, d
	return c
}

// A delegate gets calls under memberlist's locks: never block or call
// memberlist here.
type delegate struct {
	owner *Transport
	ctx   context.Context // ends with the memberlist
}

func (d delegate) NodeMeta(int) []byte             { return d.owner.meta }
func (d delegate) NotifyMsg([]byte)                {}
func (d delegate) GetBroadcasts(int, int) [][]byte { return nil }
func (d delegate) LocalState(bool) []byte          { return nil }
func (d delegate) MergeRemoteState([]byte, bool)   {}

// NotifyAlive rejects nodes that this one cannot talk to. memberlist logs the
// reason.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	_, err := parseMember(n)
	return err
}

func (d delegate) NotifyJoin(n *memberlist.Node) { d.notify(func() { d.owner.memberAlive(n) }) }

func (d delegate) NotifyUpdate(n *memberlist.Node) { d.NotifyJoin(n) }

func (d delegate) NotifyLeave(n *memberlist.Node) {
	d.notify(func() { d.owner.memberDead(store.NodeID(n.Name)) })
}

// notify calls f under Transport.mu, unless the memberlist was shut down. Its
// suspicion timers still fire then, and its successor would never correct them.
func (d delegate) notify(f func()) {
	d.owner.mu.Lock()
	defer d.owner.mu.Unlock()
	if d.ctx.Err() == nil {
		f()
	}
}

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
		p.member, p.alive = m, true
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

// memberDead keeps a working stream. Unless the peer left, rejoin keeps trying
// its address: after a partition, memberlist alone never reconnects.
func (t *Transport) memberDead(id store.NodeID) {
	if p := t.peers[id]; p != nil {
		p.alive = false
		p.nudge()
	}
}

// peerLeft records a goodbye, because memberlist does not tell leaving from
// dying. It may come before or after memberDead.
func (t *Transport) peerLeft(id store.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.knownPeers {
		t.knownPeers[i].left = t.knownPeers[i].left || t.knownPeers[i].id == id
	}
}
