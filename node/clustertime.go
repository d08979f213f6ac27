package node

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip"
)

// Timestamps come from the cluster time. It never goes back, and follows three rules:
//
//  1. It moves up to the time of day, unless the node rejects writes because of its clock.
//  2. It moves up to the timestamps of other members, so that no write ever waits for a clock
//     (Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", 1978, rule
//     IR2').
//  3. While it is ahead of the time of day, it runs at half speed, so that this lead wears off.
//
// A lead delays garbage collection, which never passes the wall clock of any member.

const (
	// longestUnagreedLead is how far a node's clock may move the cluster time beyond the last time
	// with which a majority has agreed. It limits how long one clock can stop garbage collection.
	longestUnagreedLead = 30 * 24 * time.Hour
	// longestAbsence is the longest downtime that a lead counts. The downtime is known only from
	// the wall clock, and the partial correction of a clock that was years behind would look like
	// one.
	longestAbsence = 24 * time.Hour
)

// clusterTime has the cluster time, and what the node knows about its leads.
type clusterTime struct {
	now   clock.Time
	leads leads
}

// leads says how to date the timestamps up to which the node has the writes of other members.
type leads struct {
	Current clock.Lead
	// Former applies to the timestamps up to FormerThrough. A jump of the time of day shortens the
	// current lead, which is right if the clock had been behind. If the machine was suspended
	// instead, the timestamps from before are as old as the former lead says.
	Former        clock.Lead
	FormerThrough clock.Time
}

// earliest returns the earliest time of day at which the cluster time can have reached t.
func (l *leads) earliest(t clock.Time) int64 {
	if t <= l.FormerThrough {
		return min(l.Former.Earliest(t), l.Current.Earliest(t))
	}
	return l.Current.Earliest(t)
}

// prolong makes the current lead last until end at least. wall is the time of day.
func (l *leads) prolong(end, wall int64) {
	if end <= l.Current.End {
		return
	}
	if l.Current.End <= wall {
		l.Current.From = wall
	}
	l.Current.End = end
}

// maxAhead returns the furthest that a timestamp can be ahead of a correct clock without a lead.
// That is twice the maximum skew, because its writer may have seen a timestamp of a third clock.
func (n *Node) maxAhead() time.Duration { return 2 * n.cfg.MaxSkew }

// currentTime returns the cluster time, after it has applied the first rule. The inputs of a step
// can change the verdict on the clock, so one call in each step would not do.
func (n *Node) currentTime() clock.Time {
	n.judgeClock()
	// A node that is waiting for its admission must not keep a time that the members would refuse.
	mayLead := n.membership.member || n.createsCluster()
	if mayLead && n.day.verdict != comparing && n.day.verdict != outvoted {
		n.moveUpByOwnClock(clock.TimeOf(n.day.wall))
	}
	n.watchLead()
	return n.cluster.now
}

// moveUpByOwnClock moves the cluster time up to t, which only this machine's clock vouches for.
func (n *Node) moveUpByOwnClock(t clock.Time) {
	limit := clock.TimeOf(n.day.agreed.WallAt(n.step.now.Mono)).Add(longestUnagreedLead)
	n.cluster.now = max(n.cluster.now, min(t, limit))
}

// follow moves the cluster time up to t, which another member or an earlier process has reached. It
// takes no lead that the skew of correct clocks can explain, because the counter of the hybrid
// clock covers that.
func (n *Node) follow(t clock.Time) {
	if t <= n.cluster.now {
		return
	}
	if wall := clock.TimeOf(n.wall()); t.Sub(wall) <= n.maxAhead() {
		t = min(t, wall)
	}
	n.cluster.now = max(n.cluster.now, t)
	n.watchLead()
}

// watchLead records when the current lead will end.
func (n *Node) watchLead() {
	c, wall := &n.cluster, n.wall()
	c.leads.Current.From = min(c.leads.Current.From, wall) // a clock that was ahead may have dated it
	switch end := clock.LeadEnd(c.now, wall); {
	case time.Duration(c.leads.Current.End-end) > n.maxAhead():
		c.leads.Former, c.leads.FormerThrough = c.leads.Current, max(c.now, n.engine.AckedThrough().Wall)
		c.leads.Current.End = end
	case c.now.Sub(clock.TimeOf(wall)) > n.cfg.MaxSkew/2:
		c.leads.prolong(end, wall)
	}
}

// Follow implements gossip.Clock.
//
// A member that learns of a lead from a message which took 4 s runs 2 s behind the sender for the
// rest of that lead. The sender's timestamps then seem new on arrival, although they are 4 s old.
// The ends of the two leads show that difference, because each is measured by its node's own clock.
func (r replica) Follow(peer gossip.PeerTime) (behind time.Duration) {
	n, wall := r.n, r.n.wall()
	n.follow(peer.Reached)
	if peer.Reached.Sub(clock.TimeDuring(peer.LeadEnd, wall)) > n.maxAhead() {
		// One of the two clocks is wrong right now, so only the round trip tells the age of the
		// status.
		peer.LeadEnd = clock.LeadEnd(peer.Reached, wall-int64(peer.RoundTrip))
	}
	n.cluster.leads.prolong(min(peer.LeadEnd, wall), wall) // this node may have missed all of it
	behind = time.Duration(peer.LeadEnd-n.cluster.leads.Current.End) / clock.Slowdown

	// A sender whose clock is an hour behind sees a lead of an hour, however fast its status is.
	// The age of the status limits the result then, unless a suspension has just voided all
	// readings.
	if peer.MaxAge > 0 && !n.day.justStepped(n.step.now.Mono) {
		behind = min(behind, peer.Reached.Add(max(peer.MaxAge, peer.RoundTrip)/clock.Slowdown).Sub(n.cluster.now))
	}
	return max(0, behind)
}

// Time implements gossip.Clock.
func (r replica) Time() clock.Time { return r.n.currentTime() }

// Lead implements gossip.Clock.
func (r replica) Lead() clock.Lead { return r.n.cluster.leads.Current }

// Age implements gossip.Clock.
func (r replica) Age(t clock.Time) time.Duration { return age(r.Lead(), t, r.n.wall()) }

// age returns about how long before the time of day wall the cluster time has reached t.
func age(lead clock.Lead, t clock.Time, wall int64) time.Duration {
	return time.Duration(max(0, wall-lead.Date(t)))
}

// Time returns the cluster time at now, with which timestamps may be compared.
func (view *ReadView) Time(now clock.Reading) clock.Time {
	elapsed := now.Mono - view.Clock.Mono
	return max(view.time.Add(elapsed/clock.Slowdown), min(view.time.Add(elapsed), clock.TimeOf(view.WallAt(now))))
}

// LeadAt returns how far the cluster time is ahead of the time of day at now.
func (view *ReadView) LeadAt(now clock.Reading) time.Duration {
	return max(0, view.Time(now).Sub(clock.TimeOf(view.WallAt(now))))
}

// Age returns about how long before now the timestamp t was issued, and never less than 0. It is
// for displays; see MaxAge for a figure that is never too small.
func (view *ReadView) Age(t clock.Timestamp, now clock.Reading) time.Duration {
	return age(view.Lead, t.Wall, view.WallAt(now))
}
