// Package explore runs many seeds in parallel until some fail, and shrinks each distinct failure.
// Start at Explore. The runs come from a scenario, or are drawn by Random, Calm or Churn.
//
// # From a failing seed to an explanation
//
// Exploration is the first of three steps:
//
//	seeds ──explore──▶ failure ──shrink──▶ plan ──explain──▶ sentence and diagram
//
// `hearsay sim explore` runs seeds until it has found the requested number of distinct failures.
// Two failures are the same if their messages are equal once names and numbers are left out (see
// sim.Violation.Format).
//
// Package shrink then reduces the first run of each failure. It removes faults, machines and
// operations through the Faults, Absent and Only fields of sim.Config, makes logs and batches
// smaller because some failures need full ones, and finally tries other random delays through
// NoiseSeed. The result is saved as a scenario.Plan, which `hearsay sim run` accepts.
//
// Package explain repeats the plan and follows the write that a client should have seen to the
// machine that lacks it. It then redraws all random delays from various moments on, to find out
// when the failure became unavoidable. To teach it a new cause, extend story.why in
// sim/explore/explain/sentence.go and TestWhy.
//
// For a closer look, `hearsay sim run PLAN --trace` prints the steps of a plan with package trace.
//
// # Testing the search itself
//
// The mutants in sim/internal/mutants plant known bugs, and check that the seeds find them. A bug
// that no seed finds reveals a gap in what the seeds cover. For example, a bug that accepts half a
// snapshot shows only if a message is lost between two batches, so some seeds use small batches.
package explore
