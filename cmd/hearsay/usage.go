package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func init() { cobra.AddTemplateFunc("flagUsages", flagUsages) }

// usageTemplate returns cobra's template for the usage of a command, with flagUsages in place of
// pflag's list of flags.
func usageTemplate() string {
	return strings.ReplaceAll(new(cobra.Command).UsageTemplate(), ".FlagUsages", " | flagUsages")
}

// flagUsages is like flags.FlagUsages, but omits the "[=true|false]" after every switch.
func flagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // hides IsBoolFlag, by which pflag finds a switch
		}
		shown.AddFlag(&plain)
	})
	return shown.FlagUsages()
}
