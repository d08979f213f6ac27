package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func newRoot() *cobra.Command {
	cobra.EnableCommandSorting = false // keep the order below, with the most important commands first
	root := group(&cobra.Command{
		Use:   "hearsay",
		Short: "A simulator of geo-distributed, eventually consistent replication",
		Long: `hearsay is a simulator of geo-distributed, eventually consistent replication, modeled on Cloudflare
Workers KV. The same code runs as a real cluster. Use hearsay to run a cluster on your machine (dev,
or 'docker compose up' in the repository), for chaos and partition experiments (chaos, sim), and to
teach consistency models (sim lesson). It also tests Workers (worker), and runs production clusters
(node).

Every flag can also be set as an environment variable; for example, --log-format is
HEARSAY_LOG_FORMAT. If a flag means something else in another command, its help names a variable
of its own. A flag overrides its variable, and an empty variable counts as unset.

Exit codes:
  0    success
  1    failure
  2    usage error; nothing was done
  3    no such key or namespace
  4    a node did not respond
  130  interrupted

A crash prints a stack trace, and also exits with 2 unless GOTRACEBACK=crash is set.`,
		Example: `  hearsay dev                                  # five regions on this machine
  hearsay kv namespace create notes            # in another terminal
  hearsay kv key put hello world --namespace notes
  hearsay kv key get hello --namespace notes --api 127.0.0.1:8705 --wait 10s
  hearsay chaos isolate ap-northeast --for 30s
  hearsay sim run sim/examples/both-sides-of-a-cut-write.yaml
  hearsay sim lesson the-reload`,
	},
		newDev(), newConsole(), newKV(), newChaos(), newSim(), newWorker(),
		newNode(), newCluster(), newCerts(), newToken(), newBench(), newVersion(),
	)
	root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: programName()}
	addVersionFlag(root)
	root.SetUsageFunc(printUsage)
	root.SilenceErrors = true
	root.SilenceUsage = true
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return setFromEnv(cmd.Flags(), os.Getenv) }
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if errors.Is(err, pflag.ErrHelp) {
			return err
		}
		if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
			return usageError("%w%s", err, didYouMean(similarFlags(cmd, unknown.GetSpecifiedName())))
		}
		return usageError("%w", plainFlagError(err))
	})
	nameVariables(root)
	finishSetup(root)
	return root
}

// finishSetup adds the argument check and --output to cmd and all its subcommands, except for
// groups.
func finishSetup(cmd *cobra.Command) {
	if isGroup := cmd.HasSubCommands() && cmd.Use == cmd.Name(); !isGroup {
		cmd.Args = checkArgs
		if cmd.Flags().Lookup("output") == nil {
			addOutput(cmd, "text", "json")
		}
	}
	for _, c := range cmd.Commands() {
		finishSetup(c)
	}
}

// group makes parent a command that has subcommands and does nothing itself.
func group(parent *cobra.Command, children ...*cobra.Command) *cobra.Command {
	parent.AddCommand(children...)
	parent.Args = cobra.ArbitraryArgs
	parent.SuggestionsMinimumDistance = maxTypos
	// Tolerate unknown flags. They may belong to the subcommand that the user mistyped, and an
	// error that suggests this subcommand helps more than one about its flags.
	parent.FParseErrWhitelist.UnknownFlags = true
	parent.RunE = func(cmd *cobra.Command, args []string) error {
		var names []string
		for _, c := range cmd.Commands() {
			if c.IsAvailableCommand() {
				names = append(names, c.Name())
			}
		}
		all := strings.Join(names, ", ")
		if len(args) == 0 {
			cmd.SetOut(cmd.ErrOrStderr())
			return errors.Join(cmd.Help(), usageError("%s needs a command: %s", cmd.CommandPath(), all))
		}
		advice := cmp.Or(didYouMean(similarCommands(cmd, args[0])), "; it has "+all)
		return usageError("%s has no command %q%s", cmd.CommandPath(), args[0], advice)
	}
	return parent
}

// checkArgs compares the number of arguments with cmd.Use, like "put KEY [VALUE]".
func checkArgs(cmd *cobra.Command, args []string) error {
	names := strings.Fields(cmd.Use)[1:]
	takes := cmp.Or(strings.Join(names, " "), "no arguments")
	required := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return strings.ContainsAny(name, "[]") })
	switch {
	case len(args) < len(required):
		return usageError("%s needs %s", cmd.CommandPath(), takes)
	case len(args) > len(names) && !strings.HasSuffix(cmd.Use, "..."):
		return usageError("unexpected argument %q: %s takes %s", args[len(names)], cmd.CommandPath(), takes)
	}
	return nil
}

// plainFlagError rewrites an error about a flag's value so that it says which values are allowed.
func plainFlagError(err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
		return err
	}
	name := invalid.GetFlag().Name
	value := invalid.GetValue()
	if errors.Is(err, errNoSecretFile) {
		return fmt.Errorf("--%s: %w", name, invalid.Unwrap())
	}
	want, ok := map[string]string{
		"uint64":         "a whole number of at least 0",
		"int":            "a whole number",
		"int64":          "a whole number",
		"float64":        "a number",
		"duration":       "a duration like 200ms, 1.5s or 10m",
		"bool":           "true or false",
		"stringToString": "NAME=VALUE",
	}[invalid.GetFlag().Value.Type()]
	if !ok { // the errors of this program's own flag types already list the allowed values
		return fmt.Errorf("--%s is %q, %w", name, value, invalid.Unwrap())
	}
	return fmt.Errorf("--%s is %q, want %s", name, value, want)
}
