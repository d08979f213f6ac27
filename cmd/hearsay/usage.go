package main

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// printUsage is cobra's own usage, without the "[=true|false]" that pflag adds to every switch.
//
// No command sets a template of cobra, because text/template makes the linker keep every exported
// method of the program.
func printUsage(cmd *cobra.Command) error {
	switches := map[*pflag.Flag]pflag.Value{}
	hide := func(f *pflag.Flag) {
		if f.Value.Type() == "bool" {
			switches[f] = f.Value
			f.Value = struct{ pflag.Value }{f.Value} // hides IsBoolFlag, by which pflag finds a switch
		}
	}
	cmd.LocalFlags().VisitAll(hide)
	cmd.InheritedFlags().VisitAll(hide)
	defer func() {
		for f, value := range switches {
			f.Value = value
		}
	}()
	return new(cobra.Command).UsageFunc()(cmd)
}
