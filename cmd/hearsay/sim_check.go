package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/sim/consistency"
)

func newSimCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check HISTORY",
		Short: "Check the guarantees in a recorded history",
		Long: `Check a history of client operations against the consistency guarantees. HISTORY is the
history.bin that 'hearsay sim run --report' writes. The run is not repeated, so you can apply
the current checks to a history that an older version recorded.

Only the properties marked as guaranteed affect the verdict: those that hearsay guarantees
for the run's clients and faults, and those that its scenario asserts with "always". The
other properties are shown for information.

Use --edn to export the history for Jepsen's checkers, Elle and Knossos.

Exit codes:
  0    passed
  10   a guaranteed property was violated
  13   not checked: the history is empty, its run was aborted, or an "always" examined nothing
  16   the file is not a history`,
		Example: "  hearsay sim check out/report-data/history.bin\n  hearsay sim check out/report-data/history.bin --edn out/history.edn",
	}
	edn := cmd.Flags().String("edn", "", "also write the history to this `FILE`, in the format of Elle's rw-register checker")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		h, o, err := experiment.ReadHistory(files[0])
		if err != nil {
			return err
		}
		if *edn != "" {
			if err := writeEDN(*edn, h); err != nil {
				return err
			}
		}
		result := experiment.CheckHistory(h, o)
		if err := printResult(cmd, historyReport(result)); err != nil || result.Passed {
			return err
		}
		return experiment.Errorf(result.Code, "%s: %s", files[0], result.Verdict)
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

type historyReport experiment.HistoryResult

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
