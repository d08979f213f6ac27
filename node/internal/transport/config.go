package transport

import (
	"cmp"
	"fmt"
	"net"
	"time"

	"go.uber.org/zap"

	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/node/wan"
	"hearsay/store"
)

// Config describes a node and its peer port. A zero bound is its default. The
// owner validates the rest.
type Config struct {
	Cluster     string // id
	ID          store.NodeID
	Name        string // a label for people
	Region      string
	BootHistory bootcheck.History // the boots of its disk, this one included

	// Bind is host:port of the peer port, UDP and TCP. Port 0 picks a free one.
	Bind string
	// Advertise is the host:port for peers. The default is Bind, or a private
	// address of the machine if Bind has no host. Port 0 is Bind's.
	Advertise string
	API       string // host:port of the client port
	// Seeds are host:port of peer ports. Names are resolved at each attempt.
	Seeds []string
	// KnownPeers are peers of an earlier run, with ID and Addr, to rejoin.
	// SavePeers, if not nil, receives changes from one goroutine.
	KnownPeers []Member
	SavePeers  func(peers []Member)
	// WAN is the emulated network, nil for none. The node stays in it after
	// Close.
	WAN *wan.Network
	Log *zap.Logger
	// LoadChunk returns the chunk to send for one without data. It must be safe
	// for concurrent use.
	LoadChunk func(*gossip.Chunk) *gossip.Chunk

	// QueueBytes bounds the queue of one peer, 8 MiB. A larger message fits an
	// empty queue.
	QueueBytes int
	// MaxPeers bounds live peers, and also dead ones to rejoin, 1024.
	MaxPeers int
	// DialTimeout includes the handshake, 5 s.
	DialTimeout time.Duration
	// WriteTimeout is for each 256 KiB, 10 s.
	WriteTimeout time.Duration
	// IdleTimeout breaks a silent stream, 15 s. Heartbeats come three times as
	// often.
	IdleTimeout time.Duration
	// BackoffMin and BackoffMax bound the pause between dials, 50 ms and 4 s.
	// Pauses are random, from half to all of their length.
	BackoffMin, BackoffMax time.Duration
	// ReconnectInterval is the random pause before missing addresses are joined
	// again, 5 s. Without any peer it is a tenth.
	ReconnectInterval time.Duration
	// ProbeInterval, ProbeTimeout and GossipInterval are memberlist's: 1 s, 700 ms
	// and 100 ms. ProbeTimeout must exceed the worst round trip, 409 ms in wan.AWS.
	ProbeInterval, ProbeTimeout, GossipInterval time.Duration
}

func (c Config) withDefaults() Config {
	c.QueueBytes = cmp.Or(c.QueueBytes, 8<<20)
	c.MaxPeers = cmp.Or(c.MaxPeers, 1024)
	c.DialTimeout = cmp.Or(c.DialTimeout, 5*time.Second)
	c.WriteTimeout = cmp.Or(c.WriteTimeout, 10*time.Second)
	c.IdleTimeout = cmp.Or(c.IdleTimeout, 15*time.Second)
	c.BackoffMin = cmp.Or(c.BackoffMin, 50*time.Millisecond)
	c.BackoffMax = cmp.Or(c.BackoffMax, 4*time.Second)
	c.ReconnectInterval = cmp.Or(c.ReconnectInterval, 5*time.Second)
	c.ProbeInterval = cmp.Or(c.ProbeInterval, time.Second)
	c.ProbeTimeout = cmp.Or(c.ProbeTimeout, 700*time.Millisecond)
	c.GossipInterval = cmp.Or(c.GossipInterval, 100*time.Millisecond)
	return c
}

const maxSeeds = 1024

// CheckSeed returns an error unless seed is host:port.
func CheckSeed(seed string) error {
	host, port, err := net.SplitHostPort(seed)
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	if err != nil || host == "" {
		return fmt.Errorf("seed %q: give host:port", seed)
	}
	return nil
}
