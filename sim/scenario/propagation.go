package scenario

import (
	"time"

	"hearsay/node/kv/profile"
	"hearsay/sim/consistency"
)

// This file measures the metric propagation. Under a profile, a node hides writes that it has, so
// a write has propagated only when readers no longer miss it.

const (
	// shownLabel replaces the label of propagation if some variant of the file has a profile. It
	// also fits the other variants, whose readers see a write when it arrives.
	shownLabel = "Time until readers on {nodes} see a write"
	// onlyArrived and notSeenSoon are what became of the writes whose time says nothing about
	// readers, or too little.
	onlyArrived = "were never read at another node, so this is only the arrival"
	notSeenSoon = "were still hidden at their last read, or read too late to tell"
	// longestReadPause is how soon after the time of a write some read must see it. It is a tenth
	// of the minute for which the profiles hide a write by default.
	longestReadPause = 6 * time.Second
)

// adviceOnReaders has the note for each of those fates.
var adviceOnReaders = map[string]string{
	onlyArrived: "most writes were never read at another node afterwards, so propagation is their arrival, " +
		"and not when readers see them: add reads in other regions, or use fewer keys",
	notSeenSoon: "propagation ends with the last read that misses a write, and for most writes no read in another region " +
		"followed soon, so it may be far too low: read more often and for longer, or use fewer keys",
}

// HidesWrites reports whether the run has a profile, under which reads miss writes that have
// arrived.
func (r *Run) HidesWrites() bool { return r.Case.Config.Profile != profile.Fast }

// Propagated returns the index whose times of arrival are those of the metric propagation.
func (r *Run) Propagated() *consistency.Index {
	if r.HidesWrites() {
		return r.Index.UntilShown()
	}
	return r.Index
}

// A propagationKey has the arguments of Index.Propagation.
type propagationKey struct {
	from       string
	reach      int64
	untilShown bool
}

// propagationTimes returns the result of Index.Propagation. That visits every write at every node,
// so all quantiles share the result.
func (r *Run) propagationTimes(key propagationKey) *consistency.Samples {
	if r.propagations == nil {
		r.propagations = map[propagationKey]*consistency.Samples{}
	}
	if r.propagations[key] == nil {
		index := r.Index
		if key.untilShown {
			index = index.UntilShown()
		}
		r.propagations[key] = index.Propagation(key.from, key.reach)
	}
	return r.propagations[key]
}

// arrivalTimes returns how long the writes took to arrive, whatever a profile hides.
func (r *Run) arrivalTimes(from string, reach int64) *consistency.Samples {
	return r.propagationTimes(propagationKey{from: from, reach: reach})
}

// propagation measures the metric of that name.
func (r *Run) propagation(a *Assertion) consistency.Statistic {
	key := propagationKey{from: a.From, reach: a.reach(), untilShown: r.HidesWrites()}
	return r.propagationTimes(key).Quantile(a.quantile())
}

// lacksReaders returns how many of the samples of a say too little about readers, and what became
// of them, if m is propagation under a profile and they are the majority. Otherwise it returns 0.
func (r *Run) lacksReaders(m metric, a *Assertion, samples uint64) (count uint64, fate string) {
	if m.name != propagation || !r.HidesWrites() || samples == 0 {
		return 0, ""
	}
	if unread := r.Index.Unread(a.From); 2*unread > samples {
		return unread, onlyArrived
	}
	if unconfirmed := r.Index.Unconfirmed(a.From, longestReadPause); 2*unconfirmed > samples {
		return unconfirmed, notSeenSoon
	}
	return 0, ""
}

// readerNotes says so if the file asks when readers see a write, and has too few reads to tell.
func (r *Run) readerNotes() []string {
	for _, v := range r.Verdicts {
		for _, m := range v.Measurements {
			if advice := adviceOnReaders[m.Fate]; advice != "" {
				return []string{advice}
			}
		}
	}
	return nil
}
