//go:build !race

package spec_test

import (
	"math/bits"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/internal/spec"
)

func TestInitHolds(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	m := spec.Init{On: spec.AllInitClauses, Rounds: 4}
	holds(t, m, spec.Explore(m, limit))
}

func TestEveryInitClauseIsNeeded(t *testing.T) {
	testenv.LongOnly(t, "explores every state of a model")
	tests := []struct {
		name  string
		off   spec.InitClause
		steps int
	}{
		{"AwaitGrant", spec.AwaitGrant, 4},
		{"OneClaim", spec.OneClaim, 6},
		{"ClaimKept", spec.ClaimKept, 7},
		{"NoExpiry", spec.NoExpiry, 7},
		{"GrantNamesRound", spec.GrantNamesRound, 9},
		{"ReleaseNamesRound", spec.ReleaseNamesRound, 9},
	}
	left := spec.AllInitClauses
	for _, tt := range tests {
		left &^= tt.off
		t.Run(tt.name, func(t *testing.T) {
			m := spec.Init{On: spec.AllInitClauses &^ tt.off, Rounds: 2}
			breaks(t, m, spec.Explore(m, limit), "OneCluster", tt.steps)
		})
	}
	if left != 0 {
		t.Errorf("%d clauses have no test case", bits.OnesCount32(uint32(left)))
	}
}
