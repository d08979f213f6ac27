package invariant

import (
	"time"

	"hearsay/sim"
	"hearsay/store"
)

// Expiration also means that no value is garbage collected before it has expired in true time. The
// only excuse is a clock that has stayed ahead for GCMinAge, because no node can tell that from a
// clock that was behind and has been corrected.

// leadResolution is the smallest rise of a clock's error that a lastingLead records.
const leadResolution = 10 * time.Millisecond

// A lastingLead measures how far a machine's wall clock has stayed ahead of the true time.
type lastingLead struct {
	// most is the greatest lead that the clock has had throughout GCMinAge of one process's life.
	most time.Duration
	// gained is the sum of all that the monotonic clock has gained. A node believes that at once.
	gained time.Duration
	// levels has the leads that have not lasted that long yet, in ascending order of both fields.
	levels []leadLevel
}

// A leadLevel says that a clock has been ahead by at least lead since a monotonic time.
type leadLevel struct{ lead, since time.Duration }

// note records that the wall clock is ahead by lead when the monotonic clock shows mono.
func (l *lastingLead) note(lead, mono, minAge time.Duration) {
	level := leadLevel{lead: lead, since: mono}
	for len(l.levels) > 0 && l.levels[len(l.levels)-1].lead > lead {
		level.since = l.levels[len(l.levels)-1].since
		l.levels = l.levels[:len(l.levels)-1]
	}
	below := l.most
	if len(l.levels) > 0 {
		below = l.levels[len(l.levels)-1].lead
	}
	if lead > below+leadResolution {
		l.levels = append(l.levels, level)
	}
	for len(l.levels) > 0 && mono-l.levels[0].since >= minAge {
		l.most = l.levels[0].lead
		l.levels = l.levels[1:]
	}
}

// checkExpiredInTrueTime checks that m has not collected the value e too early.
func (c *checker) checkExpiredInTrueTime(m sim.Machine, e *store.Entry) {
	at, expires := expiresAt(e)
	early := at - c.cluster.Now()
	if !expires || early <= 0 {
		return
	}
	// The stable timestamp may come from any machine, and stays GCMinAge behind the time that this
	// machine believes.
	var lead, gained time.Duration
	for i := range c.state {
		lead = max(lead, c.state[i].clock.lasting.most)
		gained += c.state[i].clock.lasting.gained
	}
	allowed := lead + gained + leadResolution - c.cfg.GCMinAge
	if c.isMember(m) { // the stable timestamp passes the wall clock of no member
		allowed = min(allowed, c.state[m.Index()].latestWall+c.cfg.MaxSkew-c.cluster.Now())
	}
	if early > allowed {
		c.violated(sim.Expiration, m, "collects %s, which expires only in %v; no clock has stayed more than %v ahead for %v",
			c.describe(e), early, lead, c.cfg.GCMinAge)
	}
}
