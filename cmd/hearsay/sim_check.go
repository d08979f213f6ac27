package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

func newSimCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check HISTORY",
		Short: "Check the guarantees in a recorded history",
		Long: `Check what clients saw in a run: the history.bin that 'hearsay sim run --report' writes.
Nothing runs again. So the current checks can judge runs of older code.

The verdict depends on the properties that are marked as guaranteed: those that hearsay guarantees
for the clients and faults of the run, and those that its scenario asserts with "always". The
others are shown for information.

--edn writes the history as Elle and Knossos, the checkers of Jepsen, read it.

Exit codes:
  0    passed
  10   a guaranteed property was violated
  13   not checked: the history is empty, its run was aborted, or an "always" examined nothing
  16   the file is not a history`,
		Example: "  hearsay sim check out/report-data/history.bin\n  hearsay sim check out/report-data/history.bin --edn out/history.edn",
	}
	edn := cmd.Flags().String("edn", "", "also write the history to this `FILE`, for Elle's rw-register")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		f, err := os.Open(files[0])
		if err != nil {
			return simError(scenario.InvalidScenario, "%w", err)
		}
		defer f.Close()
		h, o, err := consistency.Read(f)
		if err != nil {
			return simError(scenario.InvalidScenario, "%s: %w", files[0], err)
		}
		if *edn != "" {
			if err := writeEDN(*edn, h); err != nil {
				return err
			}
		}
		report, code := checkHistory(h, o)
		if err := printResult(cmd, report); err != nil || code == scenario.Passed {
			return err
		}
		return simError(code, "%s: %s", files[0], report.Verdict)
	}
	return cmd
}

func writeEDN(path string, h *consistency.History) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(h.WriteEDN(f), f.Close())
}

// A historyReport is the result of checking a history.
type historyReport struct {
	Passed     bool             `json:"passed"`
	Verdict    string           `json:"verdict"`
	Properties []propertyReport `json:"properties"`
}

type propertyReport struct {
	Name       string `json:"name"`
	Guaranteed bool   `json:"guaranteed"`
	Checked    uint64 `json:"checked"`
	Violations uint64 `json:"violations"`
	Message    string `json:"message,omitempty"` // the first violation, or why nothing was checked
}

func checkHistory(h *consistency.History, o consistency.Options) (r historyReport, code scenario.Code) {
	var violated, unchecked []string
	var cases uint64
	for _, f := range consistency.Check(h, o).Findings {
		p := propertyReport{string(f.Property), o.Demands(f.Property), f.Checked, f.Violations, f.Message}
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
		r.Verdict, code = "FAILED: violates "+strings.Join(violated, ", "), scenario.Safety
	case unchecked != nil:
		r.Verdict, code = "not checked: "+strings.Join(unchecked, "; "), scenario.Coverage
	case cases == 0:
		r.Verdict, code = "not checked: no guarantee applies to any operation of the history", scenario.Coverage
	default:
		r.Verdict, r.Passed = "passed: no guaranteed property was violated", true
	}
	return r, code
}

func (r historyReport) String() string {
	rows := []string{row("PROPERTY", "GUARANTEED", "RESULT", "")}
	for _, p := range r.Properties {
		guaranteed, result := "no", "not checked"
		if p.Guaranteed {
			guaranteed = "yes"
		}
		if p.Checked > 0 {
			result = fmt.Sprintf("%d of %d violated", p.Violations, p.Checked)
		}
		rows = append(rows, row(p.Name, guaranteed, result, p.Message))
	}
	return table(rows) + "\n\n" + r.Verdict
}
