// Package experiment is the logic behind `hearsay sim` and `hearsay chaos run`. It loads scenarios
// and plans, runs their cases, turns the results into exit codes, and writes reports and failure
// reproductions to disk. Flags and printing are left to the commands.
//
// Start at Runner, which runs a seed, a plan or a scenario and fills a Report. A Job can be split
// into shards, which ShardWriter prints and ReadShards puts together again.
package experiment

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"

	"hearsay/node/io/bounded"
	"hearsay/sim"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// An Error is a failure with one of the simulator's documented exit codes.
type Error struct {
	Code scenario.Code
	Err  error
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Errorf returns an *Error with the given code and a message formatted as by fmt.Errorf.
func Errorf(code scenario.Code, format string, args ...any) error {
	return &Error{Code: code, Err: fmt.Errorf(format, args...)}
}

// runError returns the error that describes the result of run, or nil if the run passed. name is
// the name of its scenario or plan, and replay is the command that repeats it.
func runError(run *scenario.Run, name, replay string) error {
	switch code := run.Code(); code {
	case scenario.Passed:
		return nil
	case scenario.Coverage:
		return Errorf(code, "%s was not checked: %s; replay it with: %s", name, run.Unchecked(), replay)
	default:
		return Errorf(code, "%s fails; replay it with: %s", name, replay)
	}
}

// summaryError is like runError, for all runs of a scenario.
func summaryError(s *report.Summary) error {
	switch f := s.Failure; {
	case s.Code == scenario.Passed:
		return nil
	case f == nil && s.Incomplete != nil:
		return Errorf(s.Code, "%s was not checked: %s", s.Name, s.Incomplete.Reason)
	case f == nil:
		missing := slices.IndexFunc(s.Checks, func(c report.Check) bool { return c.Missing })
		return Errorf(s.Code, "never happened in %d runs: %s", s.Runs, s.Checks[missing].Assertion)
	case s.Code == scenario.Coverage:
		return Errorf(s.Code, "%s was not checked; replay it with: %s", s.Name, f.Replay)
	default:
		return Errorf(s.Code, "%s fails; replay it with: %s", s.Name, f.Replay)
	}
}

// Disks names the storage engines that simulated nodes can use. The first is the default.
var Disks = []string{string(sim.MemoryDisk), string(sim.PebbleDisk)}

// ReadScenario reads a scenario file. A syntax error names the file, line and column.
func ReadScenario(path string) (*scenario.File, error) {
	return parseFile(path, scenario.MaxBytes, func(text []byte) (*scenario.File, error) {
		return scenario.ParseWith(text, scenario.Logs{Dir: filepath.Dir(path)})
	})
}

// IsPlan reports whether the file at path is a plan, as opposed to a scenario. A pipe can be read
// only once, so it counts as a scenario.
func IsPlan(path string) bool {
	f, err := bounded.OpenRegular(path)
	if err != nil {
		return false
	}
	defer f.Close()
	// A plan that is too large must get the message about the limit of plans.
	head, _ := io.ReadAll(io.LimitReader(bounded.TextReader(f), scenario.MaxPlanBytes)) // the reader of the file reports an error
	return planHeader.Match(head)
}

// planHeader matches the top-level field that gives the version of a plan's format.
var planHeader = regexp.MustCompile(`(?m)^plan: `)

// ReadPlan reads a plan file and returns the plan with the case that it describes.
func ReadPlan(path string) (*scenario.Plan, *scenario.Case, error) {
	p, err := parseFile(path, scenario.MaxPlanBytes, scenario.ParsePlan)
	if err != nil {
		return nil, nil, err
	}
	c, err := p.Case()
	if err != nil {
		return nil, nil, Errorf(scenario.InvalidScenario, "%s: %w", path, err)
	}
	return p, c, nil
}

// ReadReplay is like ReadPlan, but for a shrunk plan it keeps only two assertions: "contract",
// which checks hearsay's own guarantees, and the one that failed. Shrinking removed the operations
// that the other assertions would have examined.
func ReadReplay(path string) (*scenario.Plan, *scenario.Case, error) {
	p, c, err := ReadPlan(path)
	if err == nil && p.Only != nil {
		c.Asserts = slices.DeleteFunc(c.Asserts, func(a scenario.Assertion) bool {
			failed := a.Decides() && a.Subject == p.Failure
			return a.Subject != scenario.Contract && !failed
		})
	}
	return p, c, err
}

func parseFile[T any](path string, limit int64, parse func([]byte) (*T, error)) (*T, error) {
	text, err := bounded.ReadText(path, limit)
	if err != nil {
		return nil, Errorf(scenario.InvalidScenario, "%w", err)
	}
	parsed, err := parse(text)
	if err != nil {
		return nil, Errorf(scenario.InvalidScenario, "%s:%w", path, err)
	}
	return parsed, nil
}
