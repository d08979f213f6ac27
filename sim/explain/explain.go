// Package explain explains a failed run: with a sentence, a diagram of messages, and the moment
// when the failure became unavoidable.
//
// It runs the case again and follows one write. The path leads from the client that made the write
// to the machine that lacks it. Shrink the case first (package shrink). Start at Explain, then
// FailureChances.
package explain

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
	"hearsay/store"
)

// An Explanation describes how a case failed.
type Explanation struct {
	// Failure is the violated promise, invariant or property, as in scenario.Outcome.
	Failure  string
	At       time.Duration
	Sentence string
	// Diagram is an SVG. Notes are its texts, in the order of their numbers there.
	Diagram []byte
	Notes   []string

	moments       []time.Duration // of the diagram, sorted
	workloadStart time.Duration
}

// ErrPassed means that the case does not fail.
var ErrPassed = errors.New("explain: the run does not fail, so there is nothing to explain")

// Explain explains the failure of c. It runs c twice. Times in texts count from workloadStart.
func Explain(c *scenario.Case, workloadStart time.Duration) (*Explanation, error) {
	f, err := findFailure(c)
	if err != nil {
		return nil, err
	}
	t := watch(c.Config, f, workloadStart)
	s := t.scene()
	e := &Explanation{Failure: f.violated, At: f.at, workloadStart: workloadStart, Sentence: t.sentence(), Diagram: t.draw(s), moments: s.moments}
	for _, n := range s.notes {
		e.Notes = append(e.Notes, t.moment(n.at)+" "+n.text)
	}
	return e, nil
}

// A failure is the evidence of a failed run.
type failure struct {
	violated string
	message  string // from the checker
	at       time.Duration
	machine  int
	session  int // or sim.NoSession
	// missing is the write that machine lacks, or nil for another kind of failure.
	missing *sim.MissingWrite
	// read means that a client asked machine for the key, at since.
	read    bool
	since   time.Duration
	records []sim.Record // of the run
}

func findFailure(c *scenario.Case) (*failure, error) {
	f := &failure{session: sim.NoSession}
	part := *c
	part.Config.Record = func(r sim.Record) { f.records = append(f.records, r) }
	run, err := part.Run(nil)
	if err != nil {
		return nil, err
	}
	f.at, f.since = run.Result.At, run.Result.At
	if v := run.Result.Violation; v != nil {
		f.fromViolation(v, c.Config.NodeIDs())
		return f, nil
	}
	failed := run.Failed()
	if failed == nil {
		return nil, ErrPassed
	}
	f.violated, f.message = failed.Assertion.Subject, failed.Message
	if found := failed.Finding; found != nil && len(found.Witness) > 0 {
		f.message = found.Message
		f.fromFinding(found)
	}
	return f, nil
}

// fromViolation takes over a violation. ids are the nodes of the machines.
func (f *failure) fromViolation(v *sim.Violation, ids []string) {
	f.violated, f.message, f.at, f.since, f.missing = v.Invariant, v.Message, v.At, v.At, v.Missing
	for i, id := range ids {
		// A machine that lost its disk has node ids like name.1.
		if node := string(v.Machine); node == id || strings.HasPrefix(node, id+".") {
			f.machine = i
		}
	}
	if v.Missing != nil {
		f.machine, f.session = v.Missing.Machine, v.Missing.Session
		f.read = f.session != sim.NoSession && !f.losesToOlder()
	}
}

// fromFinding takes the missing write from the witness. The violating operation comes last.
func (f *failure) fromFinding(found *consistency.Finding) {
	witness := found.Witness
	last, before := &f.records[witness[len(witness)-1]], witness[:len(witness)-1]
	f.machine = last.Machine
	newest := store.Version{} // before last
	for _, op := range before {
		if r := &f.records[op]; r.Key == last.Key && r.Version.Compare(newest) > 0 {
			newest = r.Version
		}
	}
	missing := &sim.MissingWrite{Machine: last.Machine, Key: last.Key, Version: last.Version, Found: newest, Session: sim.NoSession}
	if found.Property == consistency.NoLostAckedWrite { // the machine lacks the last operation
		f.missing = missing
		return
	}
	f.at, f.since, f.session, f.read = last.Returned, last.Invoked, last.Session, !last.Operation.IsWrite()
	if newest.Compare(last.Version) <= 0 {
		return // another kind of failure
	}
	if missing.Session = last.Session; f.read {
		missing.Version, missing.Found = newest, last.Version
	}
	f.missing = missing
}

func (f *failure) losesToOlder() bool {
	return f.missing != nil && f.missing.Found.Compare(f.missing.Version) > 0
}

// newest returns the version that machine lacks, or the older one that won.
func (f *failure) newest() store.Version {
	if f.losesToOlder() {
		return f.missing.Found
	}
	return f.missing.Version
}

func (t *story) moment(at time.Duration) string { return seconds(at - t.workloadStart) }

func seconds(at time.Duration) string { return fmt.Sprintf("%.3f s", at.Seconds()) }

func formatDuration(d time.Duration) string {
	if d >= time.Second {
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%.3g ms", float64(d.Microseconds())/1000)
}
