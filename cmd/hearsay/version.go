package main

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"hearsay/node/server/version"
)

type versionInfo struct {
	Version  string `json:"version"`
	Commit   string `json:"commit"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version and commit of this program",
		Example: "  hearsay version\n  hearsay version --output json",
		RunE:    func(cmd *cobra.Command, _ []string) error { return printResult(cmd, buildVersion()) },
	}
}

// addVersionFlag gives root a flag that prints what the command does. Cobra's has other words.
func addVersionFlag(root *cobra.Command) {
	asked := root.Flags().BoolP("version", "v", false, "print the version")
	_ = root.Flags().SetAnnotation("version", cobra.FlagSetByCobraAnnotation, []string{"true"}) // nothing completes after it
	run := root.RunE
	root.RunE = func(cmd *cobra.Command, args []string) error {
		if !*asked {
			return run(cmd, args)
		}
		_, err := fmt.Fprintln(cmd.OutOrStdout(), buildVersion())
		return err
	}
}

func (v versionInfo) String() string {
	return fmt.Sprintf("hearsay %s (commit %s, %s, %s)", v.Version, v.Commit, v.Go, v.Platform)
}

func buildVersion() versionInfo {
	return versionInfo{
		Version:  version.Number(),
		Commit:   version.Commit(),
		Go:       runtime.Version(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
}
