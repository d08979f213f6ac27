package experiment

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"hearsay/sim/explore"
	"hearsay/sim/explore/explain"
	"hearsay/sim/scenario"
)

// ExploreError returns the error that describes the outcome of an exploration, or nil if it passed.
// Of several failures, it reports the one with the lowest exit code.
func ExploreError(out *explore.Outcome) error {
	switch {
	case len(out.Failures) > 0:
		code := func(f *explore.Failure) scenario.Code { return scenario.FailureCode(f.Shrunk.Failure) }
		worst := slices.MinFunc(out.Failures, func(a, b *explore.Failure) int { return cmp.Compare(code(a), code(b)) })
		return Errorf(code(worst), "seed %d fails: %s", worst.Seed, worst.Shrunk.Failure)
	case out.Unchecked != nil:
		return Errorf(scenario.Coverage, "not checked in any run: %s; 'hearsay sim run' gives the reason", out.Unchecked[0])
	case out.Missing != nil:
		return Errorf(scenario.Coverage, "an expected event never happened; try more seeds")
	}
	return nil
}

// A SavedFailure is the smallest known reproduction of a failure, saved in its own directory.
type SavedFailure struct {
	// Plan is the path of the plan file.
	Plan string
	// Explanation is nil for a panic or a nondeterministic run, which cannot be explained.
	Explanation *explain.Explanation

	shrunk scenario.Case
}

// SaveFailure explains f, and writes its plan and a Go test that reproduces it to a subdirectory of
// parent. The subdirectory is named after the failure, its seed and its variant.
func SaveFailure(f *explore.Failure, parent string) (*SavedFailure, error) {
	name := fmt.Sprintf("%s-seed-%d", f.Shrunk.Failure, f.Seed)
	for _, s := range f.Case.Variant {
		name += "-" + strings.ReplaceAll(s.Value, "/", "-")
	}
	dir := filepath.Join(parent, name)
	text, planErr := f.Plan.Text()
	test, testErr := f.Plan.Test(fmt.Sprintf("Seed%d", f.Seed))
	s := &SavedFailure{Plan: filepath.Join(dir, PlanFile), shrunk: *f.Case}
	s.shrunk.Config = f.Shrunk.Config
	err := errors.Join(planErr, testErr,
		os.MkdirAll(dir, 0o755),
		os.WriteFile(s.Plan, text, 0o644),
		os.WriteFile(filepath.Join(dir, fmt.Sprintf("seed_%d_test.go", f.Seed)), test, 0o644),
	)
	if err != nil {
		return s, err
	}
	if code := scenario.FailureCode(f.Shrunk.Failure); code == scenario.Crashed || code == scenario.Nondeterministic {
		return s, nil
	}
	s.Explanation, err = explain.Explain(&s.shrunk)
	return s, err
}
