package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/store"
)

// A Workload is sessions of one kind, as a scenario describes them.
type Workload struct {
	Sessions   int
	Begin, End time.Duration // when the first and the last operations may come; End 0 is the end of the run
	// Weights has a weight for each region. Sessions begin in the regions in these proportions, and
	// move to them with these probabilities.
	Weights []int
	// Interval is the time between two operations of one session, in nanoseconds. In a closed loop
	// it begins with the answer.
	Interval   Distribution
	ClosedLoop bool
	// Keys is how many keys these sessions ask for: the first ones of those that all workloads
	// share. Key i has the chance of Popularity[i]-Popularity[i-1] in Popularity[Keys-1]. Nil makes
	// all equally likely.
	Keys       int
	Popularity []uint64
	// Mix is how many operations in a thousand are gets, puts, deletes and lists.
	Mix [4]int
	// Counter replaces Mix by increments: a session reads a key, and writes it as soon as it has the
	// response. Interval is then the time between two increments.
	Counter bool
	Size    Distribution // of values, in bytes
	// TTL is how long a value lasts, in nanoseconds. Nil is for ever.
	TTL Distribution
	// Token says that a session passes its bookmark along.
	Token bool
	// Sticky makes a session stay at one node of a region. Otherwise it asks any.
	Sticky bool
	// Roam is the time until a session moves, in nanoseconds. Nil is never. It moves to another
	// region or, with Near, to another node of its region.
	Roam Distribution
	Near bool
	// Failover is how long a session waits for an answer, up to 2 s. Then it turns to another node of
	// its region. 0 is never.
	Failover time.Duration
	// Ack is how far a write has to be before it is acknowledged.
	Ack node.Ack
}

// A Client is one session of a workload. It draws what the session asks, of
// which machine and when. The draws are keyed by the ordinal of the operation, so
// answers do not change them.
type Client struct {
	*Workload
	Number int // of the session

	seed    uint64
	regions [][]int // the machines of each
	region  int     // where it is for now
	home    uint64  // selects its machine there, if it is sticky
	steps   uint64  // to other machines of its region, by roaming near or without an answer
	moves   uint64
	until   time.Duration // the next move
}

// An Ask is what a client asks for.
type Ask struct {
	Kind Operation
	Key  string
	TTL  time.Duration // 0 for none
}

// Clients returns one client for each session of the workloads. It spreads them over the regions by
// the weights, and within each region evenly over the machines. The seed only breaks ties.
func (cfg Config) Clients() []*Client {
	cfg = cfg.Complete()
	regions := make([][]int, cfg.Regions)
	for region := range regions {
		regions[region] = cfg.Topology.Machines(region)
	}
	var all []*Client
	for i := range cfg.Workloads {
		w, placed := &cfg.Workloads[i], make([]int, cfg.Regions)
		first := int(Below(Rand(cfg.Seed, "first region", uint64(i)), uint64(cfg.Regions)))
		for range w.Sessions {
			region := nextRegion(w.Weights, placed, first)
			home := Below(Rand(cfg.Seed, "first home", uint64(i), uint64(region)), uint64(len(regions[region]))) + uint64(placed[region])
			all = append(all, &Client{Workload: w, Number: len(all), seed: cfg.Seed, regions: regions, region: region, home: home})
			placed[region]++
		}
	}
	return all
}

// nextRegion returns the region that is furthest below its share of sessions, by the Sainte-Laguë
// method. Among equal regions it returns the next one from first on.
func nextRegion(weights, placed []int, first int) int {
	best := first
	for i := range weights {
		r := (first + i) % len(weights)
		if int64(weights[r])*int64(2*placed[best]+1) > int64(weights[best])*int64(2*placed[r]+1) {
			best = r
		}
	}
	return best
}

func (c *Client) rand(purpose string, ordinal uint64) uint64 {
	return Rand(c.seed, purpose, uint64(c.Number), ordinal)
}

// Wait returns the time before an operation: since the last one was due or,
// in a closed loop, was answered.
func (c *Client) Wait(ordinal uint64) time.Duration {
	return max(time.Duration(c.Interval.Sample(c.rand("given gap", ordinal))), time.Microsecond)
}

// IsUpdate reports whether a counting client writes in that operation, after it
// has read the key in the one before.
func (c *Client) IsUpdate(ordinal uint64) bool { return c.Counter && ordinal%2 == 1 }

// Next returns the first operation after this one that comes after a Wait. An update does not,
// because it follows its read immediately.
func (c *Client) Next(ordinal uint64) uint64 {
	if c.IsUpdate(ordinal + 1) {
		return ordinal + 2
	}
	return ordinal + 1
}

// Operation returns what the client asks for.
func (c *Client) Operation(ordinal uint64) Ask {
	ask := Ask{Kind: c.kind(ordinal)}
	of := ordinal // that draws the key
	if c.IsUpdate(ordinal) {
		of--
	}
	ask.Key = fmt.Sprintf("key-%d", c.key(c.rand("given key", of)))
	if ask.Kind == Put && c.TTL != nil {
		ask.TTL = time.Duration(c.TTL.Sample(c.rand("given ttl", ordinal)))
	}
	return ask
}

func (c *Client) kind(ordinal uint64) Operation {
	switch {
	case c.IsUpdate(ordinal):
		return Put
	case c.Counter:
		return Get
	}
	return Operation(Pick(c.Mix[:], c.rand("given kind", ordinal)))
}

func (c *Client) key(random uint64) int {
	if c.Popularity == nil {
		return int(Below(random, uint64(c.Keys)))
	}
	at := Below(random, c.Popularity[c.Keys-1])
	i, _ := slices.BinarySearch(c.Popularity, at+1)
	return i
}

// Machine returns the machine that the client asks at a time, which never runs
// back.
func (c *Client) Machine(now time.Duration, ordinal uint64) int {
	for ; c.Roam != nil && now >= c.until; c.moves++ {
		c.move()
		c.until += max(time.Duration(c.Roam.Sample(c.rand("given stay", c.moves))), time.Millisecond)
	}
	in := c.regions[c.region]
	n := uint64(len(in))
	if c.Near || c.Sticky {
		return in[(c.home+c.steps)%n]
	}
	return in[(Below(c.rand("given node", ordinal), n)+c.steps)%n]
}

// Unanswered notes that an operation had no answer.
func (c *Client) Unanswered() {
	if c.Failover > 0 {
		c.steps++
	}
}

// Ended reports whether the client asks nothing more at that time.
func (c *Client) Ended(at time.Duration) bool { return c.End > 0 && at >= c.End }

// move brings the client to another region or, if it stays near, to another
// machine. The first call only begins its first stay.
func (c *Client) move() {
	switch others := uint64(len(c.regions[c.region]) - 1); {
	case c.moves == 0 || c.Near && others == 0:
	case c.Near:
		c.steps += 1 + Below(c.rand("given step", c.moves), others)
	default:
		c.region = c.chooseRegion(c.region)
		c.home = Below(c.rand("given home", c.moves), uint64(len(c.regions[c.region])))
	}
}

// chooseRegion draws the next region. It is not from if there are others.
func (c *Client) chooseRegion(from int) int {
	weights := slices.Clone(c.Weights)
	weights[from] = 0
	if to := Pick(weights, c.rand("given region", c.moves)); to >= 0 {
		return to
	}
	return from
}

// ValueSize returns the size of what the operation puts, in bytes.
func (c *Client) ValueSize(ordinal uint64) int {
	return int(c.Size.Sample(c.rand("given size", ordinal)))
}

// An Outcome is how an operation ended.
type Outcome uint8

// How an operation ends.
const (
	Done    Outcome = iota
	Failed          // surely not applied
	Unknown         // a write whose client never heard of its end
)

// An Operation is what a session asks for.
type Operation uint8

// What a session asks for, in the order of Workload.Mix.
const (
	Get Operation = iota
	Put
	Delete
	List // one record for each key that it shows
)

// MaxListed bounds the keys that a list visits.
const MaxListed = 8

// NoSession is the session of a machine's own clients, which remember nothing.
const NoSession = -1

// A Record is one operation of a client.
type Record struct {
	Session   int
	Ordinal   uint64
	Machine   int
	Operation Operation
	Key       store.Key
	Invoked   time.Duration
	Returned  time.Duration // when the client had the answer, or gave up
	Outcome   Outcome
	// Version is the version that was written or found, zero for none.
	Version store.Version
	// Live says that a read found a value.
	Live bool
	// Expires says that the value of a put does.
	Expires bool
	// Content is a hash of the value that was written or found, 0 for none.
	Content uint64
	// Stable is the stable timestamp of a machine whose read found nothing: the entry may have been
	// collected.
	Stable clock.Timestamp
	// Region says that the answer was consistent within its region.
	Region bool
	// Staleness is how stale the answer to a read said that it may be, 0 for unknown.
	Staleness time.Duration
	// Refusal is why the operation was not answered, nil for no reason given.
	Refusal error
	// Lost says that the session learned that its bookmark is lost. It begins again without one.
	Lost bool
	// In is the bookmark that the session passed, Out the one it was given.
	In, Out store.Bookmark
}

// A Replica is what one machine holds at the end of a run.
type Replica struct {
	Machine int
	Stable  clock.Timestamp // the stable timestamp
	Entries []Holding       // by the order in which their keys were first written
}

// A Holding is what a machine holds under one key.
type Holding struct {
	Key     store.Key
	Version store.Version
	Live    bool // by the true time
	Content uint64
}
