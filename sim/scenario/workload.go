package scenario

import (
	"slices"
	"time"

	"hearsay/node"
	"hearsay/node/profile"
	"hearsay/sim"
)

const (
	maxSessions = 100_000
	maxKeys     = 1_000_000
)

// workloads reads the workloads, or the default one.
func (o *object) workloads(regions []region) []sim.Workload {
	var all []sim.Workload
	for _, n := range o.list("workload") {
		all = append(all, o.src.object(n, "workload").workload(regions))
	}
	if all == nil {
		all = append(all, o.src.object(nil, "workload").workload(regions))
	}
	return all
}

func (o *object) workload(regions []region) sim.Workload {
	defer o.done()
	o.text("name") // for people
	l := sim.Workload{Sessions: int(o.number("sessions", 20, 1, maxSessions)), Begin: o.duration("from", 0), End: o.duration("until", 0)}
	if o.has("until") && l.End <= l.Begin {
		o.src.fail(o.fields["until"], "%s ends at %v, but begins at %v", o.path, l.End, l.Begin)
	}
	l.Weights = o.weights(regions)
	o.in("arrival").arrival(&l)
	keys := o.in("keys")
	l.Keys = int(keys.number("count", 100, 1, maxKeys))
	l.Popularity = keys.popularity("popularity", l.Keys)
	keys.done()
	l.Size = o.in("values").values(&l)
	l.Mix = o.in("mix").mix()
	if l.Counter = o.flag("counter", false); l.Counter && o.has("mix") {
		o.src.fail(o.fields["mix"], "%s.mix has no effect with counter: each session reads and writes in turn", o.path)
	}
	session := o.in("session")
	l.Token = session.choice("token", "none", "rw", "causal") != "none"
	l.Sticky = session.flag("sticky", true)
	l.Failover = time.Duration(session.value("failover", nanoseconds, 0, 0, int64(deadline)))
	session.done()
	o.in("roam").roam(&l)
	switch o.choice("write", "region", "local", "all") {
	case "region":
		l.Ack = node.AckRegion
	case "local":
		l.Ack = node.AckLocal
	case "all":
		l.Ack = node.AckAll
	}
	return l
}

// weights reads how many sessions start in each region. A region that weights omits has none.
func (o *object) weights(regions []region) []int {
	place := o.choice("place", "evenly", "by-node", "by-region-weight")
	given := o.in("weights")
	var all []int
	for _, r := range regions {
		weight := 1
		switch {
		case o.has("weights"):
			weight = 0
		case place == "by-node":
			weight = r.nodes
		}
		all = append(all, int(given.number(r.code, int64(weight), 0, 1<<20)))
	}
	given.done()
	if o.has("weights") && slices.Max(all) == 0 {
		o.src.fail(o.fields["weights"], "%s.weights has no weight above 0", o.path)
	}
	return all
}

// arrival reads when operations start: at a rate for all sessions, or after a pause.
func (o *object) arrival(l *sim.Workload) {
	defer o.done()
	if o.choice("model", "poisson", "closed") == "closed" {
		l.ClosedLoop = true
		l.Interval = exponential(int64(100 * time.Millisecond))
		if o.has("think") {
			l.Interval = o.distribution("think", nanoseconds)
		}
		return
	}
	rate := o.value("rate", perSecond, 20_000, 1, 1_000_000_000)
	l.Interval = exponential(int64(l.Sessions) * int64(time.Second) * 1000 / rate)
}

func (o *object) values(l *sim.Workload) sim.Distribution {
	defer o.done()
	sizes := constant(100)
	if o.has("bytes") {
		sizes = o.distribution("bytes", size)
	}
	if o.has("ttl") {
		l.TTL = o.distribution("ttl", nanoseconds)
	}
	most := o.value("max", size, 64<<10, 0, 64<<10)
	for i := range sizes {
		sizes[i].Value = min(sizes[i].Value, most)
	}
	return sizes
}

func (o *object) mix() [4]int {
	var mix [4]int
	sum := 0
	for i, name := range [...]string{"get", "put", "delete", "list"} {
		mix[i] = int(o.share(name, 0) / 1000)
		sum += mix[i]
	}
	o.done()
	if len(o.fields) == 0 {
		return [4]int{700, 250, 50, 0}
	}
	if sum != 1000 {
		o.src.fail(o.node, "the shares of %s add up to %d.%d%%, want 100%%", o.path, sum/10, sum%10)
	}
	return mix
}

func (o *object) roam(l *sim.Workload) {
	defer o.done()
	l.Near = o.choice("to", "other_region", "other_node") == "other_node"
	if o.has("every") {
		l.Roam = o.distribution("every", nanoseconds)
	}
	if l.Near && !l.Sticky {
		o.src.fail(o.fields["to"], "%s.to is other_node, which needs session: {sticky: true}", o.path)
	}
}

func (o *object) store(cfg *sim.Config) {
	defer o.done()
	cfg.MaxSkew = o.duration("max_skew", 500*time.Millisecond)
	cfg.PropagationBound = o.duration("bound", time.Minute)
	cfg.Profile, _ = profile.Parse(o.choice("profile", profile.Names()...)) // choice reports a wrong name
	cfg.SyncInterval = sim.SyncAlways
	if o.has("sync_interval") {
		cfg.SyncInterval = o.duration("sync_interval", 0)
	}
	cfg.Collection = sim.Collect
	if !o.flag("collect", true) {
		cfg.Collection = sim.KeepAll
	}
	status := o.duration("status_interval", 200*time.Millisecond)
	repair := o.duration("repair_interval", 0)
	gcMinAge, gcStep := o.duration("gc_min_age", 10*time.Minute), o.duration("gc_step", time.Minute)
	silence, horizon := o.duration("silence", 0), o.duration("horizon", 0)
	cfg.Tune = func(c *node.Config) {
		defaults := node.DefaultConfig()
		sweep := c.Gossip.Sweep
		c.Gossip = defaults.Gossip
		c.Gossip.StatusInterval, c.Gossip.GCMinAge, c.Gossip.GCStep = status, gcMinAge, gcStep
		c.Gossip.Sweep = sweep
		if repair > 0 {
			c.Gossip.RepairInterval = repair
		}
		if silence > 0 {
			c.Gossip.Membership.Silence = silence
		}
		if horizon > 0 {
			c.Gossip.Membership.Horizon = horizon
		}
	}
}
