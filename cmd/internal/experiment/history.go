package experiment

import (
	"os"
	"slices"
	"strings"

	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

// ReadHistory reads a history file, together with the options that its run was checked with.
func ReadHistory(path string) (*consistency.History, consistency.Options, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, consistency.Options{}, Errorf(scenario.InvalidScenario, "%w", err)
	}
	defer f.Close()
	h, o, err := consistency.Read(f)
	if err != nil {
		return nil, o, Errorf(scenario.InvalidScenario, "%s: %w", path, err)
	}
	return h, o, nil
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
	// Message describes the first violation, or says why nothing was checked.
	Message string `json:"message,omitempty"`
}

// CheckHistory checks every consistency property of h. The history passes only if no guaranteed
// property was violated and at least one of them examined an operation.
func CheckHistory(h *consistency.History, o consistency.Options) (r HistoryResult) {
	var violated, unchecked []string
	var cases uint64
	for _, f := range consistency.Check(h, o).Findings {
		p := PropertyResult{string(f.Property), o.Demands(f.Property), f.Checked, f.Violations, f.Message}
		if f.Checked == 0 {
			p.Message = o.WhyUnchecked(f.Property)
		}
		r.Properties = append(r.Properties, p)
		switch {
		case !p.Guaranteed:
		case !f.Holds():
			violated = append(violated, p.Name)
		case f.Checked == 0 && slices.Contains(o.Required, f.Property):
			unchecked = append(unchecked, p.Name+": "+p.Message)
		default:
			cases += f.Checked
		}
	}
	switch {
	case violated != nil:
		r.Verdict, r.Code = "FAILED: violates "+strings.Join(violated, ", "), scenario.Safety
	case unchecked != nil:
		r.Verdict, r.Code = "not checked: "+strings.Join(unchecked, "; "), scenario.Coverage
	case cases == 0:
		r.Verdict, r.Code = "not checked: no guarantee applies to any operation in the history", scenario.Coverage
	default:
		r.Verdict, r.Passed = "passed: no guaranteed property was violated", true
	}
	return r
}
