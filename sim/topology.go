package sim

import (
	"fmt"
	"time"

	"hearsay/node/wan/latency"
	"hearsay/store"
)

// A Topology says where machines stand.
type Topology struct {
	Regions []string // by name, no two alike
	Home    []int    // the region of each machine, by number
}

// A Network says how messages travel while no fault affects them.
type Network struct {
	// Paths are from region to region, and on the diagonal within one.
	Paths [][]Path
	// Offset bounds by how much a link between two machines is slower than others, for good.
	Offset time.Duration
	// Losses are of single messages. A stream sends a lost message again, which holds up the next
	// ones.
	Losses Losses
	// Rate is the bandwidth from one region to another in bytes a second, or 0 for no limit. All
	// machines of the two regions share it, and each direction has its own. Queue is how many bytes
	// may wait in one direction. A message that finds the queue full is lost.
	Rate, Queue int64
}

// A Path is how long messages are on their way from one region to another.
type Path struct {
	Least  time.Duration
	Jitter Distribution // on top of it, in permille of it
}

// Losses come alone or, with Bad, in bursts: a link is bad for a share of its 100 ms intervals.
// Gilbert (1960) and Elliott (1963) have a state that changes with each message instead.
type Losses struct {
	PerMillion    int // of all messages, while a link is good
	Bad           int // of all intervals, per million
	BadPerMillion int // of all messages, while a link is bad
}

// regionNames are the default regions: of AWS, and far apart.
var regionNames = [...]string{"us-east", "eu-central", "ap-northeast", "us-west", "sa-east"}

// zoneDelay is half the round trip between two zones of one region, according to IBM's published
// matrix.
const zoneDelay = 380 * time.Microsecond

// cloudJitter is the jitter of cloud networks. Up to the 99th percentile it is that of the worst
// tenth of Azure's pairs of regions in 2026, beyond that of AWS in 2013.
var cloudJitter = Distribution{{0, 0}, {32768, 20}, {58982, 190}, {62259, 250}, {64881, 400}, {65470, 1500}, {65536, 4000}}

// defaultTopology spreads the machines over the default regions in turn.
func defaultTopology(nodes, regions int) *Topology {
	names := regionNames
	t := &Topology{Regions: names[:regions], Home: make([]int, nodes)}
	for i := range t.Home {
		t.Home[i] = i % regions
	}
	return t
}

// defaultNetwork returns the network between the default regions.
func defaultNetwork(regions int) *Network {
	n := &Network{Paths: make([][]Path, regions)}
	for from := range n.Paths {
		for to := range regions {
			least := zoneDelay
			if rtt, ok := latency.RTT(regionNames[from], regionNames[to]); ok {
				least = rtt / 2
			}
			n.Paths[from] = append(n.Paths[from], Path{least, cloudJitter})
		}
	}
	return n
}

// MaxDelay is the longest that a message may take without faults and jitter.
const MaxDelay = time.Minute

// validate checks that no message takes for ever. Package scenario checks all else, because it knows
// the line of the file.
func (n *Network) validate() error {
	for from, paths := range n.Paths {
		for to, p := range paths {
			if p.Least+n.Offset > MaxDelay {
				return fmt.Errorf("sim: a message from region %d to %d takes %v, must take at most 1m", from, to, p.Least+n.Offset)
			}
		}
	}
	return nil
}

// Machines returns the machines that stand in a region.
func (t *Topology) Machines(region int) []int {
	var in []int
	for machine, home := range t.Home {
		if home == region {
			in = append(in, machine)
		}
	}
	return in
}

// NodeID returns the id of a machine's first node: the region, and the machine's number there.
func (t *Topology) NodeID(machine int) store.NodeID {
	region := t.Home[machine]
	n := 0
	for _, home := range t.Home[:machine+1] {
		if home == region {
			n++
		}
	}
	return store.NodeID(fmt.Sprintf("%s-%d", t.Regions[region], n))
}

// Delay turns a draw into the time that a message takes.
func (p *Path) Delay(random uint64) time.Duration {
	return p.Least + p.Least*time.Duration(p.Jitter.Sample(random))/1000
}
