package experiment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"hearsay/node/bounded"
	"hearsay/sim/consistency"
	"hearsay/sim/consistency/jsonl"
	"hearsay/sim/scenario"
)

// maxHistory limits the file of a history, in bytes.
const maxHistory = 4 << 30

// ReadHistory reads a history in JSON Lines.
func ReadHistory(path string) (*jsonl.File, error) { return readHistory(path, maxHistory) }

func readHistory(path string, limit int64) (*jsonl.File, error) {
	f, err := bounded.Open(path)
	if err != nil {
		return nil, Errorf(scenario.InvalidScenario, "%w", err)
	}
	defer f.Close()
	h, err := jsonl.Read(bounded.Reader(f, limit))
	if err != nil {
		return nil, Errorf(scenario.InvalidScenario, "%s: %w", path, err)
	}
	return h, nil
}

func writeHistory(path string, h *jsonl.File) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(h.Write(f), f.Close())
}

// A HistoryResult is the result of checking a history.
type HistoryResult struct {
	Code       scenario.Code         `json:"-"`
	Passed     bool                  `json:"passed"`
	Verdict    string                `json:"verdict"`
	Properties []consistency.Finding `json:"properties"`
	// Metrics is empty unless the history is that of a run.
	Metrics []scenario.Measurement `json:"metrics,omitempty"`
}

// CheckHistory checks every consistency property of h. The history passes only if no guaranteed property
// was violated, at least one of them examined an operation, and each required one was decided.
//
// For the history of a run, required adds to its guarantees. For any other it lists all guarantees, and
// the default is no_thin_air_reads and linearizable. The search for linearizations ends after timeout,
// or when ctx does.
func CheckHistory(ctx context.Context, h jsonl.File, required []consistency.Property, timeout time.Duration) HistoryResult {
	if len(required) == 0 && !h.IsRun() {
		required = []consistency.Property{consistency.NoThinAirReads, consistency.Linearizable}
	}
	h.Options.Required = slices.Concat(h.Options.Required, required)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("it needs more than %v; raise --timeout", timeout))
	defer cancel()
	result := historyVerdict(h.Check(ctx), h.Options.Required)
	if h.IsRun() {
		result.Metrics = scenario.HistoryOverview(h.History, h.Options)
	}
	return result
}

func historyVerdict(all []consistency.Finding, required []consistency.Property) HistoryResult {
	r := HistoryResult{Properties: all}
	var violated, undecided, unchecked []string
	var cases uint64
	for _, p := range all {
		switch {
		case !p.Guaranteed:
		case p.Violations > 0:
			violated = append(violated, p.Name())
		case p.Undecided > 0:
			undecided = append(undecided, p.Name()+": "+p.Message)
		case p.Checked == 0 && (p.Assertion != "" || slices.Contains(required, p.Property)):
			unchecked = append(unchecked, p.Name()+": "+p.Message)
		default:
			cases += p.Checked
		}
	}
	switch {
	case violated != nil:
		r.Verdict, r.Code = "FAILED: violates "+strings.Join(violated, ", "), scenario.Safety
	case undecided != nil:
		r.Verdict, r.Code = "unknown: "+strings.Join(undecided, "; "), scenario.Coverage
	case unchecked != nil:
		r.Verdict, r.Code = "not checked: "+strings.Join(unchecked, "; "), scenario.Coverage
	case cases == 0:
		r.Verdict, r.Code = "not checked: no guarantee applies to any operation in the history", scenario.Coverage
	default:
		r.Verdict, r.Passed = "passed: no guaranteed property was violated", true
	}
	return r
}
