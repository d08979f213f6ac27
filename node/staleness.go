package node

import (
	"time"

	"hearsay/clock"
)

// A moment is a point in the past, as both the time of day and the monotonic clock show it. The
// zero value is unknown.
type moment struct {
	Wall int64
	Mono time.Duration
}

// age returns the time since m, given the time of day and the monotonic clock. Each of the two may
// have missed some of that time: the time of day can be set back, and the monotonic clock stops in
// a suspension.
func (m moment) age(wall int64, mono time.Duration) time.Duration {
	return max(time.Duration(wall-m.Wall), mono-m.Mono)
}

// earlier returns a moment that is before both m and other. It is unknown if either is.
func (m moment) earlier(other moment) moment {
	if m == (moment{}) || other == (moment{}) {
		return moment{}
	}
	return moment{Wall: min(m.Wall, other.Wall), Mono: min(m.Mono, other.Mono)}
}

// Currency says up to which moments a replica has all writes. Both figures of staleness follow from
// it. The zero value says nothing.
type Currency struct {
	resolved, acked moment // for ReadView.Resolved and ReadView.AckedThrough
}

// NewCurrency returns the currency of a replica that has all writes up to the time resolved, and
// all that a region has acknowledged up to the time acked. It is for a view that no node has
// created.
func NewCurrency(resolved, acked clock.Reading) Currency {
	return Currency{resolved: moment{Wall: resolved.Wall, Mono: resolved.Mono}, acked: moment{Wall: acked.Wall, Mono: acked.Mono}}
}

// Earlier returns a currency that is true of both c and other.
func (c Currency) Earlier(other Currency) Currency {
	return Currency{resolved: c.resolved.earlier(other.resolved), acked: c.acked.earlier(other.acked)}
}

// updateCurrency dates the resolved timestamps of the current step.
func (n *Node) updateCurrency() {
	c, wall := &n.currency, n.wall()
	c.resolved = n.laterMoment(c.resolved, n.engine.Resolved(), wall)
	c.acked = n.laterMoment(c.acked, n.engine.AckedThrough(), wall)
}

// laterMoment returns the later of known and the moment at which the cluster time reached through.
// wall is the time of day.
//
// An earlier result can be the better one. If a member has been silent for a minute when a lead of
// a day begins, its last timestamp suddenly seems to be two days old.
func (n *Node) laterMoment(known moment, through clock.Timestamp, wall int64) moment {
	if through.IsZero() {
		return known
	}
	mono := n.step.now.Mono
	date := min(n.cluster.leads.earliest(through.Wall), wall)
	age := time.Duration(wall - date)
	switch {
	case known == moment{}:
		return moment{Wall: date, Mono: mono - age}
	case age < known.age(wall, mono):
		return moment{Wall: date, Mono: max(known.Mono, mono-age)} // the time of day may be ahead
	}
	known.Wall = min(known.Wall, wall-int64(mono-known.Mono)) // the time of day may have been set back
	return known
}

// MaxAge returns the longest time before now at which the cluster time can have reached t, by this
// node's clocks. It returns false if t is zero or the clock is outvoted.
func (view *ReadView) MaxAge(t clock.Timestamp, now clock.Reading) (time.Duration, bool) {
	if t.IsZero() || view.ClockSkewed {
		return 0, false
	}
	wall := view.WallAt(now)
	age := time.Duration(wall - view.leads.earliest(t.Wall))
	if resolved := view.Currency.resolved; resolved != (moment{}) && t.Compare(view.Resolved) >= 0 {
		age = min(age, resolved.age(wall, now.Mono)) // see laterMoment
	}
	return max(age, 0), true
}

// Staleness returns an upper bound on how stale the view is at now: every write that was
// acknowledged longer ago than that, at any level, is included. It returns false if no bound is
// known, for example because the clock is outvoted, or has been stepped since the view was created.
// The result is never negative.
//
// The bound holds as long as all clocks are within MaxSkew, even if they were wrong before. It
// grows while a member is unreachable, because that member may still be acknowledging writes at
// AckLocal.
//
// MaxSkew is added once, because a timestamp may pass through many nodes but stems from one clock,
// which is at most that far ahead of this one. A clock counts as correct within MaxSkew/2 of its
// peers' median, so a larger step since the view was created could make even a perfect clock wrong.
func (view *ReadView) Staleness(now clock.Reading) (time.Duration, bool) {
	return view.stalenessSince(view.Currency.resolved, now)
}

// RegionStaleness is like Staleness, but covers only the writes that were acknowledged at AckRegion
// or AckAll, in any region. It is never above Staleness, and does not grow while the region of an
// unreachable member continues without it. It therefore tells whether this node keeps up.
func (view *ReadView) RegionStaleness(now clock.Reading) (time.Duration, bool) {
	return view.stalenessSince(view.Currency.acked, now)
}

// StalenessOf returns RegionStaleness if region is true, and Staleness otherwise.
func (view *ReadView) StalenessOf(region bool, now clock.Reading) (time.Duration, bool) {
	if region {
		return view.RegionStaleness(now)
	}
	return view.Staleness(now)
}

// stalenessSince returns the staleness of a view that has all writes up to the moment m.
func (view *ReadView) stalenessSince(m moment, now clock.Reading) (time.Duration, bool) {
	if m == (moment{}) || view.NeedsSnapshot || view.ClockSkewed || now.StepSince(view.Clock).Abs() > view.MaxSkew/2 {
		return 0, false
	}
	age := m.age(view.WallAt(now), now.Mono)
	return max(age, 0) + view.MaxSkew, true
}
