package main

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"hearsay/node/certs"
	"hearsay/node/secret"
)

// mayBeSecret lists the flags and arguments that accept anything: the token itself, the user's data, and
// the arguments of another program.
var mayBeSecret = []string{
	"--token", "KEY", "VALUE", "--metadata", "--prefix", "--until", "--request-id", "--trace", "--lag", commandArgument,
}

// commandArgument is the name of the arguments after the first one of a COMMAND.
const commandArgument = "ARGUMENT"

// secretFiles lists the flags that name a file with a secret. A key or token from another tool can have
// any form, so these flags treat every value as a secret unless it names a file.
var secretFiles = []string{"--tls-key-file", "--api-tls-key-file", "--cluster-key-file", "--token-file"}

// withPassword matches a list of addresses, with or without schemes, of which one has a password.
var withPassword = regexp.MustCompile(`(^|,)[\w.+%@-]*:.*@[\w\[]`)

// assignment matches NAME=VALUE, with which a COMMAND may start.
var assignment = regexp.MustCompile(`^\w+=[^=]`)

// refuseSecrets fails if the command line or the environment has a secret where none belongs. It runs before
// any value is parsed, so that the secret reaches no message, file name or DNS query. It also returns the
// command that args select.
func refuseSecrets(root *cobra.Command, args []string, getenv func(string) string) (*cobra.Command, error) {
	cmd, args, _ := root.Find(args) // cobra reports mistakes of syntax later
	cmd.InitDefaultHelpFlag()
	flags := cmd.Flags()
	var first error
	given := make(map[string]bool)
	_ = flags.ParseAll(args, func(f *pflag.Flag, value string) error { // this sets no flag
		given[f.Name] = true
		first = cmp.Or(first, refuseSecret("--"+f.Name, "--"+f.Name, value))
		return nil
	})
	if given["help"] {
		return cmd, first
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if readsEnv(f, given) {
			first = cmp.Or(first, refuseSecret("--"+f.Name, envName(f)+" in the environment", getenv(envName(f))))
		}
	})
	for i, value := range flags.Args() {
		name := argumentName(cmd, i)
		first = cmp.Or(first, refuseSecret(name, cmp.Or(name, "an argument"), value))
		if name == "" { // the error for an unexpected argument quotes only the first
			break
		}
	}
	return cmd, first
}

// refuseSecret checks the value of the flag or argument called name. source says where the user gave it.
func refuseSecret(name, source, value string) error {
	switch {
	case value == "" || slices.Contains(mayBeSecret, name):
	case name == "COMMAND" && assignment.MatchString(value):
	case strings.HasSuffix(name, "-file") && strings.ContainsAny(value, "\r\n"):
		return usageError("%s has a line break, so it is not shown; give the path of a file, not its contents", source)
	case name == "--token-file" && filepath.Base(value) == filepath.Base(certs.Dir("").ClusterKeyFile()): // a token can have any form
		return usageError("%s names the cluster key, which is only for nodes; give a file with a secret from 'hearsay token create'", source)
	case slices.Contains(secretFiles, name):
		if _, err := os.Stat(value); err != nil {
			return usageError("%s: %w; give the path of a file, not its contents (the value is not shown, because it may be a secret)",
				source, errors.Unwrap(err))
		}
	case withPassword.MatchString(value):
		return usageError("%s looks like an address with a password, so it is not shown; "+
			"leave the password out, and pass a token with HEARSAY_TOKEN or --token-file", source)
	case secret.In(value):
		return usageError("%s looks like a key or a token, so it is not shown; give a name or a path instead of the secret itself", source)
	}
	return nil
}

var placeholder = regexp.MustCompile(`[A-Z][A-Z|]*`)

// argumentName returns the name that cmd.Use gives to argument i, or "" if cmd takes fewer arguments.
func argumentName(cmd *cobra.Command, i int) string {
	names := placeholder.FindAllString(cmd.Use, -1)
	switch {
	case i < len(names):
		return names[i]
	case slices.Contains(names, "COMMAND"):
		return commandArgument
	case strings.HasSuffix(cmd.Use, "..."):
		return names[len(names)-1]
	}
	return ""
}
