//go:build !race

// The models are single-threaded, and the race detector would slow them to many minutes.

package spec_test

import (
	"flag"
	"math/bits"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/internal/spec"
)

var wide = flag.Bool("wide", false, "explore wider bounds, which takes a long time and gigabytes of memory")

// limit protects the machine's memory from a model that has grown too large.
const limit = 20_000_000

func report(t *testing.T, bounds any, r spec.Result) {
	t.Helper()
	t.Logf("%+v: %d states, %d steps, depth %d", bounds, r.States, r.Steps, r.Depth)
	if r.Invariant != "" {
		t.Logf("%s after %d steps: %s\n  %s", r.Invariant, len(r.Trace), r.Detail, strings.Join(r.Trace, "\n  "))
	}
}

// holds fails the test unless the search was complete and found no violation.
func holds(t *testing.T, bounds any, r spec.Result) {
	t.Helper()
	report(t, bounds, r)
	if r.Invariant != "" {
		t.Errorf("violated %s: %s", r.Invariant, r.Detail)
	} else if !r.Complete {
		t.Errorf("the search stopped at the limit of %d states", limit)
	}
}

// breaks fails the test unless the search found a violation of the invariant after the given number
// of steps.
func breaks(t *testing.T, bounds any, r spec.Result, invariant string, steps int) {
	t.Helper()
	report(t, bounds, r)
	if r.Invariant != invariant || len(r.Trace) != steps {
		t.Errorf("violated %q after %d steps, want %q after %d", r.Invariant, len(r.Trace), invariant, steps)
	}
}

// These are bounds for Replication, named after what happens within them. Each is just large enough
// to produce the counterexamples for some clauses.
var (
	oneRestart       = spec.Bounds{Keys: 1, Writes: 3, Closes: 1, Members: 2, Restarts: 1}
	threeMembers     = spec.Bounds{Keys: 2, Writes: 2, Closes: 1, Members: 3, Restarts: 1}
	fourWrites       = spec.Bounds{Keys: 1, Writes: 4, Deletes: 1, Closes: 1, Members: 2}
	stepwise         = spec.Bounds{Keys: 1, Writes: 1, Closes: 1, Members: 3, StepwiseClosed: true}
	stableAdvancing  = spec.Bounds{Keys: 1, Writes: 2, Deletes: 1, Closes: 1, Members: 3, StableAdvances: true}
	unsynced         = spec.Bounds{Keys: 1, Writes: 2, Deletes: 1, Closes: 1, Members: 2, Restarts: 1, StableAdvances: true, Unsynced: true}
	admitting        = spec.Bounds{Keys: 1, Writes: 1, Closes: 1, Members: 2, Admissions: 1}
	admitted         = spec.Bounds{Keys: 1, Writes: 1, Deletes: 1, Closes: 1, Members: 2, StableAdvances: true, Admitted: true}
	returning        = spec.Bounds{Keys: 1, Writes: 2, Deletes: 1, Closes: 1, Members: 2, StableAdvances: true, Returning: true}
	removalWithClose = spec.Bounds{Keys: 1, Writes: 2, Closes: 1, Members: 3, Removals: 1}
	removing         = spec.Bounds{Keys: 1, Writes: 2, Members: 3, Removals: 1}
	twoRemovals      = spec.Bounds{Keys: 1, Writes: 2, Members: 3, Removals: 2}
	removalWithCrash = spec.Bounds{Keys: 1, Writes: 2, Members: 3, Removals: 1, Restarts: 1, Unsynced: true}
	rejoining        = spec.Bounds{Keys: 1, Writes: 2, Members: 3, Removals: 1, Admissions: 1}
	rejoinWithClose  = spec.Bounds{Keys: 1, Writes: 1, Closes: 1, Members: 3, Removals: 1, Admissions: 1}
	removedTogether  = spec.Bounds{Keys: 1, Writes: 2, Members: 4, Removals: 2, RemovedAtOnce: 2}
	restoring        = spec.Bounds{Keys: 1, Writes: 1, Closes: 1, Members: 3, Restores: 1}
)

func TestReplicationHolds(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	all := []spec.Bounds{
		oneRestart, threeMembers, fourWrites, stepwise, stableAdvancing, unsynced, admitting, restoring,
		removing, twoRemovals, removalWithCrash, admitted, removalWithClose, rejoining, removedTogether,
	}
	if *wide {
		all = append(all, returning,
			spec.Bounds{Keys: 1, Writes: 2, Closes: 1, Members: 3, StepwiseClosed: true},
			spec.Bounds{Keys: 1, Writes: 3, Deletes: 1, Closes: 1, Members: 3, StableAdvances: true},
			spec.Bounds{Keys: 1, Writes: 2, Closes: 1, Members: 2, Admissions: 1},
			spec.Bounds{Keys: 1, Writes: 2, Closes: 1, Members: 3, Removals: 2},
			spec.Bounds{Keys: 2, Writes: 2, Closes: 1, Members: 3, Removals: 1},
			spec.Bounds{Keys: 1, Writes: 1, Closes: 1, Members: 4, Removals: 2},
			spec.Bounds{Keys: 1, Writes: 1, Closes: 1, Members: 2, Removals: 1, Admissions: 1},
			spec.Bounds{Keys: 1, Writes: 2, Deletes: 1, Closes: 1, Members: 3, Removals: 1, StableAdvances: true},
			spec.Bounds{Keys: 1, Writes: 1, Deletes: 1, Closes: 1, Members: 3, Removals: 1, Admissions: 1, StableAdvances: true})
	}
	for _, bounds := range all {
		holds(t, bounds, spec.Explore(spec.Replication{On: spec.AllClauses, Bounds: bounds}, limit))
	}
}

func TestEveryReplicationClauseIsNeeded(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	tests := []struct {
		name      string
		off       spec.Clause
		bounds    spec.Bounds
		invariant string
		steps     int
	}{
		{"StampAbove", spec.StampAbove, oneRestart, "LastWriterWins", 3},
		{"SendLatest", spec.SendLatest, oneRestart, "CompletePrefix", 3},
		{"NoGaps", spec.NoGaps, admitting, "CompletePrefix", 8},
		{"CloseEarlierIncarnations", spec.CloseEarlierIncarnations, threeMembers, "HonestStaleness", 5},
		{"StampAboveClosed", spec.StampAboveClosed, threeMembers, "HonestStaleness", 5},
		{"ResolvedIfCovered", spec.ResolvedIfCovered, stepwise, "HonestStaleness", 7},
		{"ClosedNeedsEpoch", spec.ClosedNeedsEpoch, admitting, "HonestStaleness", 10},
		{"CloseBelowMin", spec.CloseBelowMin, admitting, "HonestStaleness", 9},
		{"KeepMin", spec.KeepMin, admitting, "HonestStaleness", 10},
		{"StampAboveMin", spec.StampAboveMin, admitting, "HonestStaleness", 9},
		{"RejectBelowStable", spec.RejectBelowStable, stableAdvancing, "DeterministicMerge", 9},
		{"SnapshotIfBehind", spec.SnapshotIfBehind, admitted, "StableResolved", 10},
		{"StableSynced", spec.StableSynced, unsynced, "NoResurrection", 8},
		{"StableAllMembers", spec.StableAllMembers, stableAdvancing, "NoResurrection", 7},
		{"VectorBeforeScan", spec.VectorBeforeScan, admitting, "CompletePrefix", 7},
		{"StableAfterScan", spec.StableAfterScan, admitted, "CompletePrefix", 9},
		{"ScanCurrent", spec.ScanCurrent, admitted, "StableResolved", 9},
		{"ClearBelowStable", spec.ClearBelowStable, returning, "HonestStaleness", 9},
		{"ReportOutOfOrder", spec.ReportOutOfOrder, removing, "DiscardedHidden", 8},
		{"LogCarried", spec.LogCarried, removing, "DiscardedHidden", 8},
		{"ReportSynced", spec.ReportSynced, removalWithCrash, "CutoffHeld", 7},
		{"RejectRemoved", spec.RejectRemoved, removing, "DiscardedHidden", 7},
		{"RejectCarried", spec.RejectCarried, removing, "DiscardedHidden", 9},
		{"RejectRemovedBefore", spec.RejectRemovedBefore, twoRemovals, "DiscardedHidden", 12},
		{"CutoffIsUnion", spec.CutoffIsUnion, removing, "DiscardedHidden", 7},
		{"CutoffKeepsEarlier", spec.CutoffKeepsEarlier, twoRemovals, "CutoffHeld", 10},
		{"FetchToCutoff", spec.FetchToCutoff, rejoinWithClose, "HonestStaleness", 9},
		{"StartEmpty", spec.StartEmpty, rejoining, "DiscardedHidden", 13},
		{"NoReissue", spec.NoReissue, rejoining, "ReplacedHidden", 15},
		{"NewIdentity", spec.NewIdentity, rejoinWithClose, "HonestStaleness", 15},
		{"StartupCheck", spec.StartupCheck, restoring, "HonestStaleness", 7},
	}
	left := spec.AllClauses
	for _, tt := range tests {
		left &^= tt.off
		t.Run(tt.name, func(t *testing.T) {
			r := spec.Explore(spec.Replication{On: spec.AllClauses &^ tt.off, Bounds: tt.bounds}, limit)
			breaks(t, tt.bounds, r, tt.invariant, tt.steps)
		})
	}
	if left != 0 {
		t.Errorf("%d clauses have no test case", bits.OnesCount64(uint64(left)))
	}
}

// A restored node may have lost a write that another node holds above a gap. No node can fill the
// gap, and no version vector covers the write. No clause prevents this yet.
func TestOrphanOfRestoredBackupBreaksResolved(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	bounds := spec.Bounds{Keys: 1, Writes: 2, Closes: 1, Members: 2, Restores: 1}
	breaks(t, bounds, spec.Explore(spec.Replication{On: spec.AllClauses, Bounds: bounds}, limit), "HonestStaleness", 8)
}

func TestLeasesHold(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	all := []spec.LeaseBounds{
		{Writes: 1, HolderSets: 1, Crashes: 2},
		{Writes: 1, HolderSets: 1, Suspends: 1, Slow: 1},
		{Writes: 2, HolderSets: 1, Crashes: 1},
		{Writes: 1, HolderSets: 2, Crashes: 1},
		{Writes: 1, HolderSets: 1, Changes: 1, Stopped: 2},
		{Writes: 1, HolderSets: 1, Changes: 1, Stopped: 2, Grantors: 2},
	}
	if *wide {
		all = append(all,
			spec.LeaseBounds{Writes: 3, HolderSets: 1, Crashes: 1},
			spec.LeaseBounds{Writes: 2, HolderSets: 2, Crashes: 1},
			spec.LeaseBounds{Writes: 1, HolderSets: 1, Changes: 2, Stopped: 2},
			spec.LeaseBounds{Writes: 1, HolderSets: 2, Changes: 1},
			spec.LeaseBounds{Writes: 1, HolderSets: 2, Crashes: 1, Suspends: 1, Slow: 1})
	}
	for _, bounds := range all {
		holds(t, bounds, spec.Explore(spec.Leases{On: spec.AllLeaseClauses, Bounds: bounds}, limit))
	}
}

func TestEveryLeaseClauseIsNeeded(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	oneMore := spec.LeaseBounds{Writes: 1, HolderSets: 1}
	twoMore := spec.LeaseBounds{Writes: 1, HolderSets: 2}
	crash := spec.LeaseBounds{Writes: 1, HolderSets: 1, Crashes: 1}
	change := spec.LeaseBounds{Writes: 1, HolderSets: 1, Changes: 1}
	changes := spec.LeaseBounds{Writes: 1, HolderSets: 1, Changes: 2}
	stopped := spec.LeaseBounds{Writes: 1, HolderSets: 1, Changes: 1, Stopped: 2}
	tests := []struct {
		name   string
		off    spec.LeaseClause
		bounds spec.LeaseBounds
		steps  int // 0: no violation, the clause only serves progress
	}{
		{"HolderExpiresFirst", spec.HolderExpiresFirst, oneMore, 6},
		{"OneHolderSet", spec.OneHolderSet, oneMore, 6},
		{"PersistHighest", spec.PersistHighest, crash, 0},
		{"WaitAtStart", spec.WaitAtStart, crash, 7},
		{"VoidOnResume", spec.VoidOnResume, spec.LeaseBounds{Writes: 1, HolderSets: 1, Suspends: 1}, 8},
		{"GrantVector", spec.GrantVector, twoMore, 6},
		{"AckAllHolders", spec.AckAllHolders, oneMore, 4},
		{"AckMajority", spec.AckMajority, oneMore, 4},
		{"AckSynced", spec.AckSynced, spec.LeaseBounds{Writes: 1, Crashes: 1}, 6},
		{"AckTagged", spec.AckTagged, oneMore, 5},
		{"ClockFirst", spec.ClockFirst, spec.LeaseBounds{Writes: 1, HolderSets: 2, Slow: 1}, 9},
		{"OneGrantor", spec.OneGrantor, change, 6},
		{"Consent", spec.Consent, changes, 8},
		{"ConsentKnown", spec.ConsentKnown, changes, 8},
		{"ConsentFree", spec.ConsentFree, changes, 9},
		{"ConsentHeld", spec.ConsentHeld, changes, 10},
		{"StoppedGrantsNothing", spec.StoppedGrantsNothing, stopped, 6},
		{"StoppedConfirmsNothing", spec.StoppedConfirmsNothing, stopped, 7},
		{"RelearnGrantors", spec.RelearnGrantors, stopped, 8},
		{"UnionFirst", spec.UnionFirst, spec.LeaseBounds{Writes: 1, HolderSets: 1, Changes: 1, Stopped: 1, Grantors: 1}, 6},
		{"RejectBehind", spec.RejectBehind, changes, 9},
		{"ReportBehind", spec.ReportBehind, changes, 10},
		{"RegrantOnChange", spec.RegrantOnChange, spec.LeaseBounds{Writes: 1, HolderSets: 1, Changes: 2, Grantors: 1}, 10},
	}
	left := spec.AllLeaseClauses
	for _, tt := range tests {
		left &^= tt.off
		t.Run(tt.name, func(t *testing.T) {
			r := spec.Explore(spec.Leases{On: spec.AllLeaseClauses &^ tt.off, Bounds: tt.bounds}, limit)
			if tt.steps == 0 {
				holds(t, tt.bounds, r)
				return
			}
			breaks(t, tt.bounds, r, "RegionReadYourWrites", tt.steps)
		})
	}
	if left != 0 {
		t.Errorf("%d clauses have no test case", bits.OnesCount32(uint32(left)))
	}
}
