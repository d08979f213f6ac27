package engine

import (
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/gossip/wire"
	"hearsay/sim"
)

// A link leads from one machine to another.
type link struct{ from, to int }

// A network loses, duplicates and delays messages.
type network struct {
	*sim.Network
	seed        uint64
	noJitter    bool
	healAt      time.Duration   // when all faults end
	regions     []int           // of each machine
	faults      []*sim.Fault    // that last now, in the order in which they began
	core        []int           // sorted: no fault lasts between two of these machines
	lastArrival []time.Duration // by link, when its last message arrives; nil for datagrams
	busyUntil   []time.Duration // by pair of regions, when its queue is empty; nil for no bound
	encoder     *wire.Encoder
	encoded     []byte // the last message
}

func newNetwork(cfg config) network {
	n := network{Network: cfg.Network, seed: cfg.NoiseSeed, noJitter: cfg.NoJitter, healAt: cfg.For, regions: cfg.Topology.Home, encoder: wire.NewEncoder()}
	if cfg.Links == sim.Streams {
		n.lastArrival = make([]time.Duration, cfg.Nodes*cfg.Nodes)
	}
	if n.Rate > 0 {
		n.busyUntil = make([]time.Duration, cfg.Regions*cfg.Regions)
	}
	return n
}

// A delivery says when the copies of one message arrive, if any does.
type delivery struct {
	copies      int
	delays      [2]time.Duration
	corruptedBy *sim.Fault // flips bits in them
}

// randomDelivery draws what happens to message id, of size bytes, that enters l at now.
func (n *network) randomDelivery(l link, id uint64, now time.Duration, size int) delivery {
	a, b := uint64(l.from), uint64(l.to)
	f := delivery{copies: 1}
	var held, clogged time.Duration
	for _, x := range n.faults {
		if !x.AffectsLink(l.from, l.to) || n.withinCore(l.from, l.to) {
			continue
		}
		switch x.Kind {
		case sim.CutOneWay, sim.CutRegion:
			if x.BlocksLink(l.from, l.to) {
				return delivery{}
			}
		case sim.HalfOpen:
			return delivery{}
		case sim.Clog:
			clogged = max(clogged, min(x.At+x.For, n.healAt)-now)
		case sim.Delay:
			jitter := x.Amount / 1000 * time.Duration(x.Permille)
			held += sim.Between(sim.Rand(n.seed, "delayed", x.ID, a, b, id), x.Amount-jitter, x.Amount+jitter)
		case sim.Corrupt:
			if sim.Happens(sim.Rand(n.seed, "garbled", x.ID, a, b, id), x.Permille) {
				f.corruptedBy = x
			}
		case sim.Loss:
			if sim.Happens(sim.Rand(n.seed, "lost", x.ID, a, b, id), x.Permille) {
				return delivery{}
			}
		case sim.Duplicate:
			if sim.Happens(sim.Rand(n.seed, "repeated", x.ID, a, b, id), x.Permille) {
				f.copies = 2
			}
		case sim.Reorder:
			if sim.Happens(sim.Rand(n.seed, "held back", x.ID, a, b, id), x.Permille) {
				held += sim.Between(sim.Rand(n.seed, "held back for", x.ID, a, b, id), 0, x.Amount)
			}
		}
	}
	again, lost := n.randomLoss(l, id, now)
	queued, full := n.queue(l, now, size)
	if lost || full {
		return delivery{}
	}
	held += again + queued + clogged
	f.delays[0] = held + n.delay(l, sim.Rand(n.seed, "delay", a, b, id))
	if f.copies < 2 {
		return f
	}
	// The copy takes another route, up to a second longer.
	f.delays[1] = clogged + n.delay(l, sim.Rand(n.seed, "delay of copy", a, b, id)) + sim.Between(sim.Rand(n.seed, "copy", a, b, id), 0, time.Second)
	return f
}

// filters reports whether l loses m for its kind. Other faults hit all kinds alike, so one part of
// the protocol seldom falls behind the others.
func (n *network) filters(l link, m gossip.Message, now time.Duration) bool {
	var kind sim.FaultKind
	var subject uint64
	switch m := m.(type) {
	case *gossip.LeaseMessage:
		kind, subject = sim.LeaseLoss, uint64(now/leaseBurst)
	case *gossip.SnapshotPage:
		kind, subject = sim.PageLoss, messageID(m, now)
	case *gossip.MembershipMessage:
		if m.Step != membership.Accepted && m.Step != membership.Decided {
			return false
		}
		kind, subject = sim.EpochLoss, messageID(m, now)
	default:
		return false
	}
	return slices.ContainsFunc(n.faults, func(f *sim.Fault) bool {
		if f.Kind != kind || !f.AffectsLink(l.from, l.to) || n.withinCore(l.from, l.to) {
			return false
		}
		return sim.Happens(sim.Rand(n.seed, "filtered", f.ID, uint64(min(l.from, l.to)), uint64(max(l.from, l.to)), subject), f.Permille)
	})
}

// leaseBurst is how long both directions of a link lose the messages of leases, or do not.
const leaseBurst = 600 * time.Millisecond

// randomLoss draws whether message id is lost on l. A stream sends it again, and again says how
// long that takes.
func (n *network) randomLoss(l link, id uint64, now time.Duration) (again time.Duration, lost bool) {
	share := n.Losses.PerMillion
	a, b := uint64(l.from), uint64(l.to)
	if n.Losses.Bad > 0 && sim.Below(sim.Rand(n.seed, "bad", a, b, uint64(now/lossPeriod)), 1_000_000) < uint64(n.Losses.Bad) {
		share = n.Losses.BadPerMillion
	}
	if share == 0 {
		return 0, false
	}
	for try := range uint64(maxTries) {
		if sim.Below(sim.Rand(n.seed, "dropped", a, b, id, try), 1_000_000) >= uint64(share) {
			return again, false
		}
		if n.lastArrival == nil {
			break
		}
		again += min(n.timeout(l)<<try, maxTimeout)
	}
	return 0, true
}

// A stream sends a segment again that was not confirmed in time. Each try waits twice as long (RFC
// 6298), and the stream breaks after maxTries.
const (
	minTimeout = 200 * time.Millisecond // as Linux has it
	maxTimeout = 3 * time.Second
	maxTries   = 8
)

// timeout is how long a stream over l waits at first: the 99th percentile of the round trip. That
// stands for four deviations above the mean.
func (n *network) timeout(l link) time.Duration {
	there, back := &n.Paths[n.regions[l.from]][n.regions[l.to]], &n.Paths[n.regions[l.to]][n.regions[l.from]]
	const percentile99 = 64881 << 48
	return max(minTimeout, there.Delay(percentile99)+back.Delay(percentile99))
}

// queue puts a message of size bytes in the queue from the region of l.from to that of l.to, and
// returns how long it waits.
func (n *network) queue(l link, now time.Duration, size int) (queued time.Duration, full bool) {
	from, to := n.regions[l.from], n.regions[l.to]
	if n.busyUntil == nil || from == to {
		return 0, false
	}
	busy := &n.busyUntil[from*len(n.Paths)+to]
	begin := max(*busy, now)
	if n.Queue > 0 && begin > now && n.bytesIn(begin-now)+int64(size) > n.Queue {
		return 0, true
	}
	*busy = begin + time.Duration(int64(size)*int64(time.Second)/n.Rate)
	return *busy - now, false
}

func (n *network) bytesIn(d time.Duration) int64 {
	return d.Microseconds() * n.Rate / int64(time.Second/time.Microsecond)
}

func (n *network) index(l link) int { return l.from*len(n.regions) + l.to }

// arrival returns when a message arrives on l that would arrive at at if it were alone. On a stream
// it arrives after the one before it.
func (n *network) arrival(l link, at time.Duration) time.Duration {
	if n.lastArrival == nil {
		return at
	}
	last := &n.lastArrival[n.index(l)]
	*last = max(*last+1, at)
	return *last
}

// delay turns a draw into the time that a message travels.
func (n *network) delay(l link, random uint64) time.Duration {
	path := &n.Paths[n.regions[l.from]][n.regions[l.to]]
	if n.noJitter {
		return path.Least
	}
	d := path.Delay(random)
	if n.Offset > 0 {
		d += sim.Between(sim.Rand(n.seed, "offset", uint64(l.from), uint64(l.to)), 0, n.Offset)
	}
	return d
}

// withinCore reports whether both machines belong to the core, and that is healed.
func (n *network) withinCore(from, to int) bool {
	if n.core == nil {
		return false
	}
	_, a := slices.BinarySearch(n.core, from)
	_, b := slices.BinarySearch(n.core, to)
	return a && b
}

// isBlocked reports whether what machine from sends to machine to is lost now.
func (n *network) isBlocked(from, to int) bool {
	for _, f := range n.faults {
		if f.BlocksLink(from, to) && !n.withinCore(from, to) {
			return true
		}
	}
	return false
}

func (n *network) endFault(f *sim.Fault) {
	n.faults = slices.DeleteFunc(n.faults, func(g *sim.Fault) bool { return g == f })
}

// lossPeriod is how long a link stays good or bad.
const lossPeriod = 100 * time.Millisecond
