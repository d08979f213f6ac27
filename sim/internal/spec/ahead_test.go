//go:build !race

package spec_test

import (
	"math/bits"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/internal/spec"
)

func TestAheadHolds(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	all := []spec.AheadBounds{
		{Writes: 3, Ahead: 1, Ballots: 2, Removes: 1},
		{Writes: 2, Ahead: 2, Ballots: 3, Removes: 2, Again: true},
		{Writes: 2, Ahead: 3, Ballots: 2, Removes: 2},
		{Writes: 2, Ahead: 1, Behind: 1, Ballots: 2, Removes: 1, Again: true},
		{Writes: 2, Ahead: 1, Behind: 2, Ballots: 2, Removes: 1},
	}
	if *wide {
		all = append(all,
			spec.AheadBounds{Writes: 3, Ahead: 2, Ballots: 3, Removes: 2},
			spec.AheadBounds{Writes: 3, Ahead: 3, Ballots: 2, Removes: 2},
			spec.AheadBounds{Writes: 4, Ahead: 2, Ballots: 2, Removes: 2})
	}
	for _, b := range all {
		holds(t, b, spec.Explore(spec.Ahead{On: spec.AllAheadClauses, Bounds: b}, limit))
	}
}

func TestEveryAheadClauseIsNeeded(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	one := spec.AheadBounds{Writes: 2, Ahead: 1, Ballots: 2, Removes: 1}
	two := spec.AheadBounds{Writes: 2, Ahead: 2, Ballots: 2, Removes: 1}
	all := spec.AheadBounds{Writes: 1, Ahead: 3, Ballots: 2, Removes: 1}
	behind := spec.AheadBounds{Writes: 2, Ahead: 1, Behind: 1, Ballots: 2, Removes: 1}
	again := spec.AheadBounds{Writes: 2, Ahead: 2, Ballots: 3, Removes: 2, Again: true}
	tests := []struct {
		name      string
		off       spec.AheadClause
		bounds    spec.AheadBounds
		invariant string
		steps     int
	}{
		{"RejectAhead", spec.RejectAhead, one, "NoWait", 5},
		{"FenceAhead", spec.FenceAhead, one, "LastWriterWins", 5},
		{"QuietAhead", spec.QuietAhead, again, "LastWriterWins", 6},
		{"RemovalInTime", spec.RemovalInTime, two, "ValidKept", 15},
		{"FenceEnds", spec.FenceEnds, all, "Progress", 8},
		{"WaitTogether", spec.WaitTogether, all, "TogetherStay", 9},
		{"MarkEnds", spec.MarkEnds, behind, "UnmarkedStay", 9},
		{"AllTogether", spec.AllTogether, two, "NoWait", 10},
		{"RemovedVote", spec.RemovedVote, two, "Progress", 6},
		{"SameClock", spec.SameClock, two, "NoWait", 9},
		{"FetchValid", spec.FetchValid, one, "ValidKept", 7},
		{"RejectAfterReport", spec.RejectAfterReport, one, "DiscardedHidden", 10},
		{"RemovedKeepArchive", spec.RemovedKeepArchive, one, "Durability", 8},
	}
	left := spec.AllAheadClauses
	for _, tt := range tests {
		left &^= tt.off
		t.Run(tt.name, func(t *testing.T) {
			r := spec.Explore(spec.Ahead{On: spec.AllAheadClauses &^ tt.off, Bounds: tt.bounds}, limit)
			breaks(t, tt.bounds, r, tt.invariant, tt.steps)
		})
	}
	if left != 0 {
		t.Errorf("%d clauses have no test case", bits.OnesCount32(uint32(left)))
	}
}
