// Package explore runs many seeds on all cores until some fail, and shrinks one failure of each
// kind. Start at Explore.
package explore

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"hearsay/node/profile"
	"hearsay/sim"
	"hearsay/sim/internal/parallel"
	"hearsay/sim/plan"
	"hearsay/sim/scenario"
	"hearsay/sim/shrink"
)

// A Space is a range of seeds, with one or more cases for each.
type Space struct {
	First, Seeds uint64
	// Cases is the number of cases for a seed. Case returns one of them; several goroutines call
	// it.
	Cases int
	Case  func(seed uint64, n int) (*scenario.Case, error)
	// Scenario is the text of the scenario file, or empty.
	Scenario string
}

// ExpectsMetrics reports whether a case has an "expect" assertion, which Explore does not check.
func (s Space) ExpectsMetrics() bool {
	for n := range s.Cases {
		c, err := s.Case(s.First, n) // Explore reports the error
		if err == nil && slices.ContainsFunc(c.Asserts, func(a scenario.Assertion) bool { return a.Verb == scenario.Expect }) {
			return true
		}
	}
	return false
}

// Options limit the work.
type Options struct {
	Jobs int // concurrent runs
	// Failures is the number of kinds of failures to find, 1 if 0. Two failures are of one kind if
	// they violate the same for the same reason.
	Failures int
	// Shrink limits the runs to shrink a failure; 0 means no shrinking.
	Shrink int
	// Progress may be nil. It is called after every run, never concurrently.
	Progress func(Progress)
	// Stop may be nil. If it returns true, the work ends early.
	Stop func() bool
}

// A Progress describes the work so far.
type Progress struct {
	Runs, Failed uint64
	Kinds        int    // of failures
	Events       uint64 // of all runs
	Shrinking    bool
	Shrunk       int // runs to shrink the failure
	Size         shrink.Size
}

// A Failure is a case that failed.
type Failure struct {
	Seed   uint64         // the lowest seed with this failure
	Cases  int            // failed cases of this kind, among those needed to find all kinds
	Case   *scenario.Case // not shrunk
	Shrunk shrink.Result
	Plan   *plan.Plan // of the shrunk run
}

// An Outcome is the result of Explore.
type Outcome struct {
	Runs     uint64
	Events   uint64
	Failures []*Failure // one of each kind, by seed
	// Missing has the sometimes assertions that held in no run. It is nil after a failure.
	Missing []string
	// Unchecked has the always and never assertions that examined nothing in any run, and says so if
	// every run skipped a fault of the scenario. It is nil after a failure.
	Unchecked []string
}

// Explore runs the cases in the order of seeds, until it has found enough kinds of failures. It
// shrinks the first failure of each kind. The result does not depend on the machine or on Jobs.
func Explore(s Space, o Options) (*Outcome, error) {
	o.Failures = max(o.Failures, 1)
	e := &explorer{Space: s, Options: o, end: s.Seeds * uint64(s.Cases), asserts: map[string]scenario.Verb{}, held: map[string]bool{}}
	parallel.Do(o.Jobs, e.end, e.run)
	out := &Outcome{Runs: e.progress.Runs, Events: e.progress.Events}
	if e.err != nil {
		return out, e.err
	}
	for _, kind := range e.kinds() {
		out.Failures = append(out.Failures, e.shrink(kind))
	}
	if len(out.Failures) > 0 {
		return out, nil
	}
	for _, text := range slices.Sorted(maps.Keys(e.asserts)) {
		switch verb := e.asserts[text]; {
		case e.held[text]:
		case verb == scenario.Sometimes:
			out.Missing = append(out.Missing, text)
		case verb == scenario.Always || verb == scenario.Never:
			out.Unchecked = append(out.Unchecked, text)
		}
	}
	if e.skipped > 0 && e.skipped == out.Runs {
		out.Unchecked = append(out.Unchecked, "a fault that the cluster could not recover from")
	}
	return out, nil
}

type explorer struct {
	Space
	Options

	mu       sync.Mutex
	end      uint64 // cases from here on are not needed
	failed   []failedCase
	asserts  map[string]scenario.Verb // of all runs, by text
	held     map[string]bool          // in at least one run
	skipped  uint64                   // runs that skipped a fault
	progress Progress
	err      error
}

type failedCase struct {
	number uint64
	scenario.Outcome
	*scenario.Case
}

// run runs a case, and reports whether more are needed.
func (e *explorer) run(n uint64) bool {
	e.mu.Lock()
	done := n >= e.end || e.err != nil
	e.mu.Unlock()
	if done || e.stopped() {
		return false
	}
	c, err := e.Case(e.First+n/uint64(e.Cases), int(n%uint64(e.Cases)))
	var o scenario.Outcome
	if err == nil {
		c.Stop = e.Stop
		o = c.Judge(c.Config)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.err = errors.Join(e.err, err); err != nil || e.stopped() {
		return false
	}
	for _, a := range c.Asserts {
		e.asserts[a.Text] = a.Verb
	}
	for _, text := range o.Held {
		e.held[text] = true
	}
	if o.SkippedFault {
		e.skipped++
	}
	e.progress.Runs++
	e.progress.Events += o.Events
	if o.Failure != "" {
		e.failed = append(e.failed, failedCase{n, o, c})
		e.progress.Failed++
		e.progress.Kinds = len(e.kinds())
	}
	if e.Progress != nil {
		e.Progress(e.progress)
	}
	return true
}

func (e *explorer) stopped() bool { return e.Stop != nil && e.Stop() }

// kinds groups the failures that violate the same for the same reason, in the order of cases. It
// ends at the first failure of the last kind that is needed.
func (e *explorer) kinds() [][]failedCase {
	slices.SortFunc(e.failed, func(a, b failedCase) int { return cmp.Compare(a.number, b.number) })
	var kinds [][]failedCase
	for _, f := range e.failed {
		i := slices.IndexFunc(kinds, func(k []failedCase) bool { return k[0].Failure == f.Failure && k[0].Kind == f.Kind })
		if i >= 0 {
			kinds[i] = append(kinds[i], f)
			continue
		}
		if kinds = append(kinds, []failedCase{f}); len(kinds) == e.Failures {
			e.end = f.number + 1
			break
		}
	}
	return kinds
}

func (e *explorer) shrink(kind []failedCase) *Failure {
	first := kind[0]
	c := first.Case
	c.Stop = nil // a stopped run would look like one that passed
	cfg := c.Config.Complete()
	f := &Failure{Seed: cfg.Seed, Case: c, Cases: len(kind)}
	f.Shrunk = shrink.Shrink(cfg, c.Fails, shrink.Options{
		Runs: e.Shrink, Jobs: e.Jobs, Stop: e.Stop, KnownFailure: shrink.KnownFailure{Failure: first.Failure, At: first.At, Witness: first.Witness},
		Progress: func(runs int, size shrink.Size) {
			if e.Progress != nil {
				e.progress.Shrinking, e.progress.Shrunk, e.progress.Size = true, runs, size
				e.Progress(e.progress)
			}
		},
	})
	if f.Shrunk.Failure != first.Failure {
		f.Shrunk.Failure = scenario.Nondeterminism
	}
	least := c.Judge(f.Shrunk.Config)
	f.Plan = plan.New(f.Shrunk.Config, plan.Source{Scenario: e.Scenario, Variant: c.Variant})
	f.Plan.Failure, f.Plan.Digest, f.Plan.Message = f.Shrunk.Failure, least.Digest, least.Message
	return f
}

// Random returns the space of random runs: the seed draws clients, faults and settings. If nodes is
// 0, it draws their number too. Each of events must occur in at least one run.
func Random(first, seeds uint64, nodes int, lasts time.Duration, p profile.Profile, events ...string) Space {
	asserts := []scenario.Assertion{scenario.AlwaysContract()}
	var wrong error
	for _, event := range events {
		wrong = errors.Join(wrong, scenario.CheckEvent(event))
		asserts = append(asserts, scenario.Assertion{Verb: scenario.Sometimes, Subject: "event." + event, Text: event})
	}
	return Space{First: first, Seeds: seeds, Cases: 1, Case: func(seed uint64, _ int) (*scenario.Case, error) {
		c := &scenario.Case{Config: sim.Config{Seed: seed, Nodes: cmp.Or(nodes, nodeCount(seed)), For: lasts, Profile: p}, Asserts: asserts}
		return c, errors.Join(wrong, c.Config.Validate())
	}}
}

// ScenarioSpace returns all variants and seeds of a scenario.
func ScenarioSpace(f *scenario.File, text string) Space {
	return Space{First: f.Seeds.From, Seeds: f.Seeds.Count, Cases: len(f.Variants), Scenario: text, Case: func(seed uint64, n int) (*scenario.Case, error) {
		return f.Case(f.Variants[n], seed)
	}}
}

// nodeCount draws the number of nodes. A few seeds have more nodes than a bookmark can list.
func nodeCount(seed uint64) int {
	if sim.Rand(seed, "crowd")%25 == 0 {
		return 36
	}
	return 6
}
