package wan

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A Network emulates the paths between nodes: their delays by region, and
// faults. It is safe for concurrent use.
type Network struct {
	rand   func(purpose string, a, b uint64) uint64
	paths  map[pair]*path // fixed at New
	faults atomic.Pointer[faults]
	draws  atomic.Uint64 // made for faults

	mu    sync.Mutex
	nodes map[string]Node // by address
}

// A Node is one end of a path.
type Node struct{ Region, Name string }

type path struct {
	queue
	number  uint64
	delay   time.Duration // half the round trip
	packets atomic.Uint64
}

// A queue sends packets one after the other.
type queue struct {
	rate int64 // bytes a second, 0 for no limit

	mu        sync.Mutex
	busyUntil time.Time
}

// add returns when the packet has left.
func (q *queue) add(now time.Time, bytes int) time.Duration {
	if q.rate == 0 {
		return 0
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.busyUntil.Before(now) {
		q.busyUntil = now
	}
	q.busyUntil = q.busyUntil.Add(time.Duration(int64(bytes) * int64(time.Second) / q.rate))
	return q.busyUntil.Sub(now)
}

// New returns a network without faults. The jitter of a direction's n-th packet
// is rand("wan jitter", direction, n).
func New(m Matrix, rand func(purpose string, a, b uint64) uint64) *Network {
	n := &Network{rand: rand, paths: make(map[pair]*path, len(m.rows)), nodes: make(map[string]Node)}
	n.SetFaults(nil)
	for p, row := range m.rows {
		number := slices.Index(m.regions, p.from)*MaxRegions + slices.Index(m.regions, p.to)
		n.paths[p] = &path{number: uint64(number), delay: row.rtt / 2, queue: queue{rate: row.rate}}
	}
	return n
}

// Add says which node listens at addr, an IP address with a port, as the other
// nodes write it.
func (n *Network) Add(addr string, node Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[addr] = node
}

// NodeAt returns the node that Add named for addr.
func (n *Network) NodeAt(addr string) (Node, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	node, ok := n.nodes[addr]
	return node, ok
}

// regions returns those of all addresses, sorted.
func (n *Network) regions() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var regions []string
	for _, node := range n.nodes {
		regions = append(regions, node.Region)
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}

// An Arrival is when a message arrives. It counts the delay of faults while one
// strikes the path, so that it does not outlast them.
type Arrival struct {
	Sent         time.Time
	Path, Faults time.Duration
}

// Send returns when a message arrives that enters a stream now. Its path takes half
// the round trip, jitter and the queue: nothing within a region, and from or to an
// unknown one. Faults also take the time to send lost packets again.
func (n *Network) Send(from, to Node, bytes int) Arrival {
	f := n.faults.Load()
	return Arrival{time.Now(), n.pathDelay(from, to, bytes), n.faultDelay(f, from, to, bytes) + n.resendDelay(f, from, to)}
}

func (n *Network) pathDelay(from, to Node, bytes int) time.Duration {
	p := n.paths[pair{from.Region, to.Region}]
	if p == nil {
		return 0
	}
	return p.add(time.Now(), bytes) + p.delay + Jitter(n.rand("wan jitter", p.number, p.packets.Add(1))%1_000_000)
}

// A Link is the state of one direction between two regions.
type Link struct {
	From, To string
	Delay    time.Duration // one way, without jitter and faults
	CutBy    []string      // ids of the faults that cut it for all nodes of both regions
}

// Links returns all directions between regions with an address, sorted.
func (n *Network) Links() []Link {
	regions := n.regions()
	var links []Link
	for _, from := range regions {
		for _, to := range regions {
			if from == to {
				continue
			}
			l := Link{From: from, To: to}
			for _, f := range n.faults.Load().list {
				if f.Cut && f.affects(Node{Region: from}, Node{Region: to}) {
					l.CutBy = append(l.CutBy, f.ID)
				}
			}
			if p := n.paths[pair{from, to}]; p != nil {
				l.Delay = p.delay
			}
			links = append(links, l)
		}
	}
	return links
}

// Arrived reports whether Await would not wait.
func (n *Network) Arrived(from, to Node, a Arrival) bool {
	d, cut := n.faults.Load().remaining(from, to, a)
	return d <= 0 && !cut
}

// Await returns nil at a, or the cause of ctx's end. A cut holds the message up.
func (n *Network) Await(ctx context.Context, from, to Node, a Arrival) error {
	for {
		f := n.faults.Load()
		d, cut := f.remaining(from, to, a)
		var arrived <-chan time.Time
		switch {
		case cut:
		case d <= 0:
			return nil
		default:
			arrived = time.After(d)
		}
		select {
		case <-arrived:
		case <-f.replaced:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
