package invariant

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A vectorHistory says which writes a machine had at any time. It stores only the dots that have
// moved, because whole version vectors would double the memory of a run with many regions.
type vectorHistory struct {
	changes []vectorChange      // in the order of time
	latest  store.VersionVector // their result
}

type vectorChange struct {
	at     time.Duration
	moved  []store.Dot // a Seq of 0 removes the origin
	stable clock.Timestamp
}

// add records a vector, which the caller must not modify afterwards.
func (h *vectorHistory) add(now time.Duration, vector store.VersionVector, stable clock.Timestamp) {
	// Origins rarely come or go, so most have the same position in both vectors, and need no
	// search.
	var moved []store.Dot
	for i, old := range h.latest {
		inPlace := i < len(vector) && vector[i].Origin == old.Origin
		if !inPlace && vector.At(old.Origin) == 0 {
			moved = append(moved, store.Dot{Origin: old.Origin})
		}
	}
	for i, dot := range vector {
		unchanged := i < len(h.latest) && h.latest[i] == dot
		if !unchanged && h.latest.At(dot.Origin) != dot.Seq {
			moved = append(moved, dot)
		}
	}
	h.changes = append(h.changes, vectorChange{at: now, moved: moved, stable: stable})
	h.latest = vector
}

// at returns the version vector and the stable timestamp at a time.
func (h *vectorHistory) at(when time.Duration) (vector store.VersionVector, stable clock.Timestamp) {
	for _, change := range h.changes {
		if change.at > when {
			break
		}
		for _, dot := range change.moved {
			vector.Reset(dot.Origin, dot.Seq)
		}
		stable = change.stable
	}
	return vector, stable
}

// forgetBefore merges the changes until a time into one.
func (h *vectorHistory) forgetBefore(when time.Duration) {
	if len(h.changes) == 0 {
		return
	}
	vector, stable := h.at(when)
	rest := slices.DeleteFunc(h.changes, func(change vectorChange) bool { return change.at <= when })
	h.changes = slices.Insert(rest, 0, vectorChange{at: when, moved: vector, stable: stable})
}
