package experiment

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"hearsay/sim/consistency"
	"hearsay/sim/consistency/jsonl"
	"hearsay/sim/scenario"
)

// A History is a history that was read from a file, in one of two formats.
type History struct {
	binary  *consistency.History
	options consistency.Options // those with which the run of binary was checked
	lines   *jsonl.History
}

// ReadHistory reads the history.bin of a report, or a history in JSON Lines.
func ReadHistory(path string) (*History, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, Errorf(scenario.InvalidScenario, "%w", err)
	}
	defer f.Close()
	h := &History{}
	if in := bufio.NewReader(f); consistency.IsFile(in) {
		h.binary, h.options, err = consistency.Read(in)
	} else {
		h.lines, err = jsonl.Read(in)
	}
	if err != nil {
		return nil, Errorf(scenario.InvalidScenario, "%s: %w", path, err)
	}
	return h, nil
}

// WriteEDN exports h for Jepsen's checkers.
func (h *History) WriteEDN(path string) error {
	if h.binary == nil {
		return fmt.Errorf("only the %s of a report can be exported as EDN", HistoryFile)
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(h.binary.WriteEDN(f), f.Close())
}

// A HistoryResult is the result of checking a history.
type HistoryResult struct {
	Code       scenario.Code    `json:"-"`
	Passed     bool             `json:"passed"`
	Verdict    string           `json:"verdict"`
	Properties []PropertyResult `json:"properties"`
}

// A PropertyResult is the result of checking one consistency property.
type PropertyResult struct {
	Name string `json:"name"`
	// Guaranteed is set if the history had to satisfy the property. Only such properties affect the
	// verdict.
	Guaranteed bool   `json:"guaranteed"`
	Checked    uint64 `json:"checked"`
	Violations uint64 `json:"violations"`
	// Undecided counts the cases for which the check reached its limit on time or memory.
	Undecided uint64 `json:"undecided,omitempty"`
	// Message describes the first violation, or says why cases are undecided or nothing was checked.
	Message string `json:"message,omitempty"`
}

// Check checks every consistency property of h. The history passes only if no guaranteed property was
// violated, at least one of them examined an operation, and each one in required was decided.
//
// For a binary history, required adds to the guarantees of its run. For JSON Lines it lists all
// guarantees, and the default is no_thin_air_reads and linearizable. The search for linearizations ends
// after timeout, or when ctx does.
func (h *History) Check(ctx context.Context, required []consistency.Property, timeout time.Duration) HistoryResult {
	var all []PropertyResult
	if h.binary != nil {
		o := h.options
		o.Required = slices.Concat(o.Required, required)
		for _, f := range consistency.Check(h.binary, o).Findings {
			if f.Checked == 0 {
				f.Message = o.WhyUnchecked(f.Property)
			}
			all = append(all, PropertyResult{string(f.Property), o.Demands(f.Property), f.Checked, f.Violations, 0, f.Message})
		}
		return historyVerdict(all, o.Required)
	}
	if len(required) == 0 {
		required = []consistency.Property{consistency.NoThinAirReads, consistency.Linearizable}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("it needs more than %v; raise --timeout", timeout))
	defer cancel()
	for _, f := range h.lines.Check(ctx) {
		all = append(all, PropertyResult{string(f.Property), slices.Contains(required, f.Property), f.Checked, f.Violations, f.Undecided, f.Message})
	}
	return historyVerdict(all, required)
}

func historyVerdict(all []PropertyResult, required []consistency.Property) HistoryResult {
	r := HistoryResult{Properties: all}
	var violated, undecided, unchecked []string
	var cases uint64
	for _, p := range all {
		switch {
		case !p.Guaranteed:
		case p.Violations > 0:
			violated = append(violated, p.Name)
		case p.Undecided > 0:
			undecided = append(undecided, p.Name+": "+p.Message)
		case p.Checked == 0 && slices.Contains(required, consistency.Property(p.Name)):
			unchecked = append(unchecked, p.Name+": "+p.Message)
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
