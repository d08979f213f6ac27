package node

import (
	"errors"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// savedWallLead is how far ahead of the time of day the node sets savedTimes.wall.
const savedWallLead = time.Second

// agreedResolution is how far savedTimes.agreed may fall behind. Nothing depends on the exact
// value.
const agreedResolution = time.Hour

// savedTimes is what the node has persisted about its times. Each field is saved only when it has
// changed by enough to matter, and all are zero on the first start.
type savedTimes struct {
	// wall is an upper bound on the time of day, so that expired values stay expired if the node
	// restarts with its clock behind.
	wall   int64
	lag    time.Duration // how far timeOfDay.steady is behind the time of day
	agreed int64         // see timeOfDay.agreed
	leads  leads
	// reached is a cluster time that the node has reached. It follows from the store's timestamps
	// and the clock bound.
	reached clock.Time
}

func (s *savedTimes) load(st store.Store) error {
	return errors.Join(
		readMeta(st, metaWall, &s.wall),
		readMeta(st, metaWallLag, &s.lag),
		readMeta(st, metaAgreedTime, &s.agreed),
		readMeta(st, metaLeads, &s.leads),
	)
}

// resumeTimes lets both times continue from where they were before the restart. It is part of the
// first step.
func (n *Node) resumeTimes() {
	now, saved := n.step.now, &n.savedTimes
	// Without subtracting savedWallLead, each quick restart would move the time of day further
	// ahead.
	stopped := max(0, saved.wall-int64(savedWallLead))
	n.day.wall, n.day.first = max(now.Wall, stopped), now
	if saved.wall == 0 { // the node has never run
		n.startSteady(n.day.wall)
	} else {
		n.startSteady(stopped - int64(saved.lag))
	}
	// A clock that was ahead and outvoted has reached the saved time of day, but no timestamp.
	n.day.lastBelieved = clock.Reading{Wall: min(stopped, int64(saved.reached)), Mono: now.Mono}
	switch self, isMember := n.Epoch().Member(n.cfg.ID); {
	case !isMember:
		n.day.agreed = now
	case saved.agreed == 0: // the node is a founder, or has run only with an earlier release
		n.day.agreed = clock.Reading{Wall: max(stopped, int64(self.Since.Wall)), Mono: now.Mono}
	default:
		n.day.agreed = clock.Reading{Wall: saved.agreed, Mono: now.Mono}
	}

	n.cluster.leads = saved.leads
	n.updateCurrency()
	n.follow(saved.reached)
	if saved.reached.Sub(n.cluster.now) > clockBoundLead { // a large MaxSkew must not prolong a restart
		n.cluster.now = saved.reached
	}
	// The other members have gone on at half speed while this node was down. If the wall clock has
	// reached the cluster time instead, it had been behind, and counting that step would cause a
	// lead.
	if saved.reached.Sub(clock.TimeOf(n.day.wall)) > n.maxAhead() {
		n.moveUpByOwnClock(min(clock.TimeDuring(saved.leads.Current.End, n.day.wall), saved.reached.Add(longestAbsence/clock.Slowdown)))
		n.cluster.leads = saved.leads
	}
}

// saveTimes adds the times that have changed to the step's batch. It saves the time of day early in
// a step that syncs anyway, so that it rarely causes a sync.
func (n *Node) saveTimes() {
	now, saved := n.step.now, &n.savedTimes
	minLead := savedWallLead / 4
	if n.step.mustSync {
		minLead = savedWallLead * 3 / 4
	}
	if lead := time.Duration(saved.wall - n.day.wall); lead < minLead || lead > savedWallLead {
		saved.wall = n.day.wall + int64(savedWallLead)
		n.saveMeta(metaWall, saved.wall)
	}
	if lag := time.Duration(n.day.wall - n.day.steady.At(now.Mono)); (lag - saved.lag).Abs() > savedWallLead {
		saved.lag = lag
		n.saveMeta(metaWallLag, lag)
	}
	if agreed := n.day.agreed.WallAt(now.Mono); saved.agreed == 0 || time.Duration(agreed-saved.agreed).Abs() > agreedResolution {
		saved.agreed = agreed
		n.saveMeta(metaAgreedTime, agreed)
	}
	if leads := n.cluster.leads; time.Duration(leads.Current.End-saved.leads.Current.End).Abs() > n.cfg.MaxSkew/2 {
		saved.leads = leads
		n.saveMeta(metaLeads, leads)
	}
}
