package invariant

import (
	"time"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/store"
)

// This file is profiles: an answer may be older than what its machine holds, but keeps every promise.

// profileRule names the violation of a rule that only a profile has.
const profileRule = "profile"

// A lastGet is what the last get of a key showed at a machine, and how long a cache may show it.
type lastGet struct {
	version store.Version // zero for nothing
	filled  clock.Reading
	ttl     time.Duration
}

// Answered checks what a profile shows under one key.
func (c *checker) Answered(m sim.Machine, a *sim.Answer) {
	dead := a.Entry == nil || a.Entry.Tombstone || c.hasExpired(m, a.Now, a.Entry)
	switch {
	case a.Live && dead:
		c.violated(sim.Expiration, m, "shows %s as a value, which is deleted or has expired", describe(a.Entry))
	case a.Live:
		c.checkWritten(m, a.Key, a.Entry)
	case !dead:
		c.violated(profileRule, m, "shows no value for %s", describe(a.Entry))
	}
	if !a.List {
		c.checkCache(m, a)
	}
	if versionOf(a.Entry) != versionOf(shows(m, a.Key)) {
		c.checkStaleAnswer(m, a)
	}
}

// checkCache checks that a hit repeats the last miss, within the shortest cache TTL since.
func (c *checker) checkCache(m sim.Machine, a *sim.Answer) {
	gets := c.state[m.Index()].gets
	last := gets[a.Key]
	if a.CacheStatus != "HIT" {
		gets[a.Key] = lastGet{versionOf(a.Entry), a.Now, a.CacheTTL}
		return
	}
	last.ttl = min(last.ttl, a.CacheTTL)
	gets[a.Key] = last
	switch age := max(a.Now.Mono-last.filled.Mono, time.Duration(a.Now.Wall-last.filled.Wall)); {
	case versionOf(a.Entry) != last.version:
		c.violated(profileRule, m, "shows %s from its cache, which had %v", describe(a.Entry), last.version)
	case age >= last.ttl:
		c.violated(sim.PropagationBound, m, "shows %v from its cache after %v, but the cache TTL is %v", a.Key, age, last.ttl)
	}
}

// checkStaleAnswer checks an answer that differs from what m holds, and records its claims.
func (c *checker) checkStaleAnswer(m sim.Machine, a *sim.Answer) {
	if held := shows(m, a.Key); a.CacheStatus == "MISS" && held != nil && -a.Now.Ahead(held.Version.Timestamp) >= sim.MaxReplicationDelay {
		c.violated(profileRule, m, "answers a cache miss with %s, but holds %s, which is older than any replication delay", describe(a.Entry), describe(held))
	}
	stale, known := a.Claims.Staleness(a.Now)
	now, allowed := c.cluster.Now(), time.Duration(0)
	if known {
		allowed = now - c.claimedBefore(now, a.Now, stale)
	}
	c.noteClaims(m, a.Key, a.Entry, now, a.Claims.LeaseValid(a.Now), allowed)
	if known && a.CacheStatus != "HIT" && stale > c.cfg.PropagationBound {
		c.violated(sim.PropagationBound, m, "hides a write to %v, though that makes it stale by %v, beyond the bound of %v", a.Key, stale, c.cfg.PropagationBound)
	}
}

// checkHidden checks that the version which w takes for hidden is not the one that m showed last.
func (c *checker) checkHidden(m sim.Machine, w *sim.ClientWrite) {
	if w.Hidden != (store.Version{}) && w.Hidden == c.state[m.Index()].gets[w.Key].version {
		c.violated(sim.LostUpdatesReported, m, "takes %v of %v for hidden, but has shown it", w.Hidden, w.Key)
	}
}

// checkWriteInterval checks that m did not have to refuse w, which it has accepted. A large value is
// admitted in an earlier step, and a collected entry holds no write back.
func (c *checker) checkWriteInterval(m sim.Machine, w *sim.ClientWrite) {
	if first := c.writes[w.Shown]; first != nil && first.id == w.ID {
		return // a retry is not limited by its own first try
	}
	least, age := c.cfg.Profile.WriteInterval(), time.Duration(c.state[m.Index()].stepWall-w.Shown.Timestamp.Wall)
	if _, collectable := c.gcTimestamps[w.Shown]; least > 0 && age < least && !w.Large && !collectable {
		c.violated(profileRule, m, "accepts a write to %v only %v after %v", w.Key, age, w.Shown)
	}
}

func versionOf(e *store.Entry) store.Version {
	if e == nil {
		return store.Version{}
	}
	return e.Version
}
