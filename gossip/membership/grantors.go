package membership

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// This file chooses each region's grantors. They decide which nodes may answer `region` (package
// lease).
//
// One grantor joins or leaves at a time, with a majority's consent. So old and new majorities share
// a grantor, as in Raft's single-server changes (Ongaro, 2014, §4.1). If too few are left, all
// missing ones leave at once. By then they grant nothing any more (quorum.go).

// MaxGrantors bounds the grantors of a region.
const MaxGrantors = 5

// GrantorSet is up to five nodes of a region. A region of two nodes adds a tiebreaker from another
// region.
type GrantorSet struct {
	Region   string
	Grantors []store.NodeID // sorted
	Epoch    uint64         // of the last change
	// MinResolved is set if missing grantors were removed. The others grant nothing before they
	// have resolved it.
	MinResolved clock.Timestamp
}

// memberReport comes with a Promise.
type memberReport struct {
	node store.NodeID
	// grantsExpired was drawn once the node's leases under former grantors had expired, above all that
	// it held. It is zero before.
	grantsExpired clock.Timestamp
	resolved      clock.Timestamp
	held          []SeqRange // see Message.Held
	// maxTimestamp is above all that the node holds, zero if it has not reported held.
	maxTimestamp clock.Timestamp
}

// GrantorSet returns the grantors of a region, if any. The caller must not change them.
func (e *Epoch) GrantorSet(name string) GrantorSet {
	if i, has := e.findGrantorSet(name); has {
		return e.GrantorSets[i]
	}
	return GrantorSet{Region: name}
}

// Nodes returns the members of a region, sorted.
func (e *Epoch) Nodes(region string) []store.NodeID {
	return e.nodesWhere(func(m Member) bool { return m.Region == region })
}

func (e *Epoch) findGrantorSet(name string) (int, bool) {
	return slices.BinarySearchFunc(e.GrantorSets, name, func(r GrantorSet, name string) int { return strings.Compare(r.Region, name) })
}

func (e *Epoch) regions() []string {
	names := make([]string, len(e.Members))
	for i, m := range e.Members {
		names[i] = m.Region
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// setGrantors changes the grantors of now as the reports of a allow. It reports false if e removes
// too many for that.
func (e *Epoch) setGrantors(now *Epoch, a *proposal, horizon time.Duration) bool {
	e.GrantorSets = nil
	for _, name := range e.regions() {
		i, old := now.findGrantorSet(name)
		if !old || !slices.ContainsFunc(now.Nodes(name), e.hasMember) {
			// No remaining member has ever answered `region` there.
			e.GrantorSets = append(e.GrantorSets, GrantorSet{Region: name, Grantors: e.firstGrantors(name), Epoch: e.Number})
			continue
		}
		r := now.GrantorSets[i]
		if a.grantorsConsent(&r) {
			tiebreaker := a.tiebreakers[name]
			if !e.hasMember(tiebreaker) {
				tiebreaker = "" // removed by this epoch
			}
			r = r.changeOne(e, tiebreaker, a.outgoing)
		}
		if !r.hasMajority(e.hasMember) {
			if r = now.GrantorSets[i]; !a.replaceGrantors(&r, e, horizon) {
				return false
			}
		}
		e.GrantorSets = append(e.GrantorSets, r)
	}
	return true
}

// firstGrantors returns the grantors of a region that has none.
func (e *Epoch) firstGrantors(region string) []store.NodeID {
	own := e.Nodes(region)
	return own[:min(len(own), MaxGrantors)]
}

func (r *GrantorSet) hasMajority(is func(store.NodeID) bool) bool {
	n := 0
	for _, id := range r.Grantors {
		if is(id) {
			n++
		}
	}
	return n > len(r.Grantors)/2
}

// grantorsConsent reports whether a majority of r consents. Each must have adopted r, and its
// earlier leases must have expired. It must hold all that any of them held by then.
func (a *proposal) grantorsConsent(r *GrantorSet) bool {
	return slices.ContainsFunc(r.Grantors, func(id store.NodeID) bool {
		latest := a.reportOf(id).grantsExpired
		return r.hasMajority(func(id store.NodeID) bool {
			v := a.reportOf(id)
			return !v.grantsExpired.IsZero() && v.grantsExpired.Compare(latest) <= 0 && v.resolved.Compare(latest) >= 0
		})
	})
}

func (a *proposal) reportOf(id store.NodeID) memberReport {
	if i := slices.IndexFunc(a.reports, func(v memberReport) bool { return v.node == id }); i >= 0 {
		return a.reports[i]
	}
	return memberReport{}
}

// replaceGrantors removes all grantors that e lacks, unless most of r may still grant leases.
// MinResolved makes the others catch up with every remaining member.
func (a *proposal) replaceGrantors(r *GrantorSet, e *Epoch, horizon time.Duration) bool {
	offline := func(id store.NodeID) bool { return e.wasOffline(id) || a.isOffline(id, horizon) }
	if r.hasMajority(func(id store.NodeID) bool { return !e.hasMember(id) && !offline(id) }) {
		return false
	}
	remaining := slices.DeleteFunc(slices.Clone(r.Grantors), func(id store.NodeID) bool { return !e.hasMember(id) })
	if slices.ContainsFunc(remaining, func(id store.NodeID) bool { return a.reportOf(id).grantsExpired.IsZero() }) {
		return false
	}
	if len(remaining) == 0 {
		remaining = e.firstGrantors(r.Region)
	}
	*r = GrantorSet{Region: r.Region, Grantors: remaining, Epoch: e.Number}
	for _, v := range a.remainingReports() {
		r.MinResolved = clock.Later(r.MinResolved, v.maxTimestamp)
	}
	return true
}

// isOffline reports whether id, which a removes, grants nothing any more.
func (a *proposal) isOffline(id store.NodeID, horizon time.Duration) bool {
	return slices.Contains(a.removals, id) && (a.silence >= horizon || slices.Contains(a.offline, id))
}

// wasOffline reports whether id was offline when removed, or was replaced since, perhaps by a node
// that is gone too.
func (e *Epoch) wasOffline(id store.NodeID) bool {
	was, removed := e.WasRemoved(id)
	place := Member{Region: was.Region, Name: was.Name}
	return removed && (was.Offline ||
		slices.ContainsFunc(e.Members, func(m Member) bool { return m.replaces(place) }) ||
		slices.ContainsFunc(e.Removed, func(r Removed) bool {
			return r.Epoch > was.Epoch && Member{Region: r.Region, Name: r.Name}.replaces(place)
		}))
}

// changeOne adds or removes one grantor, if e calls for that. It adds no outgoing member, because
// each one would take further epochs to remove.
func (r GrantorSet) changeOne(e *Epoch, tiebreaker store.NodeID, outgoing []store.NodeID) GrantorSet {
	own := e.Nodes(r.Region)
	if i := slices.IndexFunc(r.Grantors, func(id store.NodeID) bool { return !e.hasMember(id) }); i >= 0 && len(r.Grantors) > 1 {
		return r.without(i, e)
	}
	if len(r.Grantors) < MaxGrantors {
		others := slices.DeleteFunc(slices.Clone(own), func(id store.NodeID) bool { return slices.Contains(r.Grantors, id) })
		if i := slices.IndexFunc(others, func(id store.NodeID) bool { return !slices.Contains(outgoing, id) }); i >= 0 {
			return r.with(others[i], e)
		}
		if len(others) > 0 {
			return r
		}
	}
	isTiebreaker := func(id store.NodeID) bool { return !slices.Contains(own, id) }
	spare := slices.IndexFunc(r.Grantors, func(id store.NodeID) bool { return isTiebreaker(id) && id != tiebreaker })
	switch {
	case len(own) != 2:
		if i := slices.IndexFunc(r.Grantors, isTiebreaker); i >= 0 {
			return r.without(i, e)
		}
	case tiebreaker == "": // unknown
	case len(r.Grantors) > 3:
		return r.without(spare, e)
	case !slices.Contains(r.Grantors, tiebreaker):
		return r.with(tiebreaker, e) // the first one, or a nearer one
	}
	return r
}

func (r GrantorSet) with(id store.NodeID, e *Epoch) GrantorSet {
	return GrantorSet{Region: r.Region, Grantors: insert(slices.Clone(r.Grantors), id), Epoch: e.Number, MinResolved: r.MinResolved}
}

func (r GrantorSet) without(i int, e *Epoch) GrantorSet {
	return GrantorSet{Region: r.Region, Grantors: slices.Delete(slices.Clone(r.Grantors), i, i+1), Epoch: e.Number, MinResolved: r.MinResolved}
}

// shouldChangeGrantors reports whether this node should propose other grantors. Only the first node
// of a region that is up does.
func (r *Membership) shouldChangeGrantors(peers []store.NodeID) bool {
	if r.leaving {
		return false // each change would delay this node's removal
	}
	e := &r.hardState.Epoch
	for _, id := range peers {
		if m, member := e.Member(id); member && m.Region == r.self.Region && id < r.self.Node {
			return false
		}
	}
	i, has := e.findGrantorSet(r.self.Region)
	return has && !slices.Equal(e.GrantorSets[i].changeOne(e, r.owner.Tiebreaker(), r.outgoing()).Grantors, e.GrantorSets[i].Grantors)
}

// SetSwitchedOff names all members that an operator has declared off. A message from one of them
// cancels that.
func (r *Membership) SetSwitchedOff(ids []store.NodeID) { r.switchedOff = slices.Clone(ids) }

// findOffline returns those of ids that grant nothing. An operator declared them off, a newcomer
// replaces them, or they stopped longer ago than a lease.
func (r *Membership) findOffline(ids []store.NodeID) []store.NodeID {
	stopped := r.owner.Stopped(r.removable())
	return slices.DeleteFunc(slices.Clone(ids), func(id store.NodeID) bool {
		m, _ := r.hardState.Epoch.Member(id)
		return !slices.Contains(r.switchedOff, id) && !slices.Contains(stopped, id) && !(r.silent(id) && r.isReplaced(m))
	})
}

// checkGrantorsRemain returns an error if ids has most grantors of a region, and these may still
// grant leases.
func (r *Membership) checkGrantorsRemain(ids []store.NodeID) error {
	e := &r.hardState.Epoch
	for i := range e.GrantorSets {
		g := &e.GrantorSets[i]
		goesOn := func(id store.NodeID) bool {
			return slices.Contains(ids, id) && r.silent(id) && !slices.Contains(r.switchedOff, id) && r.silence(id) < r.cfg.Horizon
		}
		if !g.hasMajority(goesOn) || !slices.ContainsFunc(e.Nodes(g.Region), func(id store.NodeID) bool { return !slices.Contains(ids, id) }) {
			continue
		}
		var names []string
		for _, id := range g.Grantors {
			if m, _ := e.Member(id); goesOn(id) {
				names = append(names, m.label())
			}
		}
		return fmt.Errorf("%w: %s are most grantors of region %s, and may be cut off and still serve reads: use --switched-off if they are off, or reconnect them", ErrForget, strings.Join(names, ", "), g.Region)
	}
	return nil
}

// removeFewer withdraws the last removal of a, which a region's grantors do not allow. It withdraws
// all if that member has not reported. Stopped members go together, because one that stays would
// report the others' writes. They also go first: they hold back the resolved timestamp, without which
// no grantor can consent to another removal.
func (r *Membership) removeFewer(a *proposal) {
	stopped := r.owner.Stopped(r.removable())
	switch {
	case len(stopped) == 0:
		a.removals = a.removals[:len(a.removals)-1]
	case len(stopped) < len(a.removals) && !slices.ContainsFunc(stopped, func(id store.NodeID) bool { return !slices.Contains(a.removals, id) }):
		a.removals = stopped
	default:
		a.removals = nil
	}
	if len(a.removals) > 0 && !a.awaitsReports(&r.hardState.Epoch) {
		return
	}
	a.removals = nil
	r.removal.notBefore = r.now + removalPause*r.cfg.RetryTimeout
	if a.silence < r.cfg.Horizon {
		r.removal.silentForAllAt = r.now + r.cfg.Horizon - a.silence
	}
	if r.checkGrantorsRemain(r.removal.forget) != nil {
		r.removal.forget = nil
	}
}

func (e *Epoch) same(f *Epoch) bool {
	return slices.Equal(e.Members, f.Members) && slices.EqualFunc(e.GrantorSets, f.GrantorSets, func(a, b GrantorSet) bool {
		return a.Region == b.Region && slices.Equal(a.Grantors, b.Grantors)
	})
}

// noteGrantsExpired also waits after changes of other regions' grantors, which costs little.
func (r *Membership) noteGrantsExpired() {
	if r.grantsExpired.IsZero() && r.grantorsAt > 0 && r.now-r.grantorsAt >= r.cfg.GrantExpiry {
		r.grantsExpired = r.owner.NextTimestamp()
	}
}
