package node

import (
	"fmt"
	"sort"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// Config is what makes one node differ from another. Start from DefaultConfig.
type Config struct {
	ID     store.NodeID
	Region string
	// Name is a label for people. A node that joins under the name of a silent member of its region
	// replaces it. A node without a name replaces none.
	Name string
	// MaxSkew bounds how far apart any two machines' clocks are. An entry with a timestamp further ahead
	// waits.
	MaxSkew time.Duration
	// PropagationBound is how long after its acknowledgement anywhere a write should be readable here.
	// The node reports when it cannot promise that.
	PropagationBound time.Duration
	// KeepSuperseded is how long the chunks of a superseded large value stay, for replicas that still
	// fetch them. Reads of a view that shows the value end sooner.
	KeepSuperseded time.Duration
	// SyncInterval is how long a commit may stay unsynced while no client waits for it, 0 for not at
	// all, at most MaxSyncInterval. A crash then takes back the last writes that were acknowledged
	// `local`, and nothing else.
	SyncInterval time.Duration
	Gossip       gossip.Config
	// Bootstrap makes the node create a cluster in its first step, unless its store knows one. It asks no
	// other node first, so it is only for clusters whose nodes are all started by one program, such as
	// tests and 'hearsay dev'. Operators create a cluster with an InitRequest.
	Bootstrap bool
	// InitialMembers are the nodes that bootstrap together, this node among them, sorted. Each of them has
	// the same list. Nil is this node alone.
	InitialMembers []membership.Member
	// Rand is the only source of chance; see gossip.Rand.
	Rand gossip.Rand
	// Observe receives the node's events in order. It must not block; nil is allowed.
	Observe func(Event)
	// Arrived receives each entry that came from a peer and won its key, in order. It must not block;
	// nil is allowed.
	Arrived func(Arrival)
}

// NewInitialMembers returns peers as InitialMembers. They give no timestamps at or below since.
func NewInitialMembers(peers []gossip.Peer, since clock.Timestamp) []membership.Member {
	members := make([]membership.Member, len(peers))
	for i, p := range peers {
		members[i] = membership.Member{Node: p.ID, Region: p.Region, Name: p.Name, Since: since}
	}
	sort.SliceStable(members, func(i, j int) bool { return members[i].Node < members[j].Node })
	return members
}

// DefaultConfig returns a config that lacks only ID, Region and Rand.
func DefaultConfig() Config {
	return Config{MaxSkew: 500 * time.Millisecond, PropagationBound: time.Minute, KeepSuperseded: 10 * time.Minute, Gossip: gossip.DefaultConfig()}
}

// Validate returns an error that names the first bound out of its range.
func (c Config) Validate() error {
	switch {
	case c.MaxSkew <= 0:
		return fmt.Errorf("node: MaxSkew is %v, must be positive", c.MaxSkew)
	case c.PropagationBound < MinPropagationBound:
		return fmt.Errorf("node: PropagationBound is %v, must be at least %v", c.PropagationBound, MinPropagationBound)
	case c.SyncInterval < 0 || c.SyncInterval > MaxSyncInterval:
		return fmt.Errorf("node: SyncInterval is %v, must be 0 to %v", c.SyncInterval, MaxSyncInterval)
	case c.KeepSuperseded <= 0:
		return fmt.Errorf("node: KeepSuperseded is %v, must be positive", c.KeepSuperseded)
	}
	return c.Gossip.Validate()
}
