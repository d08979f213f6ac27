package main

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// sharedVariables lists the variables that set flags with different help texts, and the one meaning
// that these flags have.
var sharedVariables = map[string]string{
	"HEARSAY_ALLOW_HOST":   "further host names to accept",
	"HEARSAY_API":          "the client ports to contact",
	"HEARSAY_BY":           "the size of a fault",
	"HEARSAY_DATA":         "the directory for the data",
	"HEARSAY_DAYS":         "how long a new certificate is valid",
	"HEARSAY_DRY_RUN":      "change nothing",
	"HEARSAY_FAULTS":       "inject faults into a Worker's calls",
	"HEARSAY_FOR":          "how long the load or the faults last",
	"HEARSAY_FORCE":        "do not ask for confirmation",
	"HEARSAY_INSECURE":     "allow unprotected ports that other machines can reach",
	"HEARSAY_LISTEN":       "the address on which to serve the web page",
	"HEARSAY_NAMESPACE":    "the namespace to work on",
	"HEARSAY_NAMESPACE_ID": "the namespace to work on",
	"HEARSAY_NODES":        "the number of simulated nodes",
	"HEARSAY_PROFILE":      "the profile of reads",
	"HEARSAY_QUOTA":        "the daily limits",
	"HEARSAY_REGIONS":      "the number of regions",
	"HEARSAY_ROTATE":       "the step of a rotation",
	"HEARSAY_SEED":         "the seed of random choices",
	"HEARSAY_STRATEGY":     "how writes reach other regions",
	"HEARSAY_TIMEOUT":      "when to give up",
	"HEARSAY_TLS_CA_FILE":  "the CAs of the nodes' certificates",
	"HEARSAY_TOKENS_FILE":  "the token file",
	"HEARSAY_VERBOSE":      "print more",
	"HEARSAY_WAIT":         "how long to wait for the result",
	"HEARSAY_WAN":          "the latency between regions",
}

func TestEveryVariableHasOneMeaning(t *testing.T) {
	commands := make(map[string]map[string]string) // by variable and help text
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			name := envName(f)
			if commands[name] == nil {
				commands[name] = make(map[string]string)
			}
			commands[name][f.Usage] = cmd.CommandPath()
		})
		for _, c := range cmd.Commands() {
			visit(c)
		}
	}
	visit(newRoot())
	for name, byHelp := range commands {
		if len(byHelp) > 1 && sharedVariables[name] == "" {
			t.Errorf("%s sets different flags of %s: list it in sharedVariables if they mean the same, or one of them in ownVariables",
				name, strings.Join(slices.Sorted(maps.Values(byHelp)), " and "))
		}
	}
	for flag, name := range ownVariables {
		if commands[name] == nil {
			t.Errorf("ownVariables lists %q, but there is no such flag", flag)
		}
	}
}

func TestVariableWithoutFileSuffixIsRefused(t *testing.T) {
	for _, name := range []string{"TLS_CERT", "TLS_KEY", "TLS_CA", "API_TLS_CERT", "API_TLS_KEY", "CLUSTER_KEY", "TOKENS"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("HEARSAY_"+name, "hunter2")
			r := hearsay(t, "node")
			if !r.exited(exitUsage, "set HEARSAY_"+name+"_FILE") || strings.Contains(r.stderr, "hunter2") {
				t.Errorf("got %+v, want a usage error with the right name and without the value", r)
			}
		})
	}
}

// A container has many variables, and its user reads only the last lines of its log.
func TestUsageErrorListsOnlySuspectVariables(t *testing.T) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.String("propagation", "", "")
	flags.String("propagation-bound", "", "")
	if err := setFromEnv(flags, func(string) string { return "x" }); err != nil {
		t.Fatal(err)
	}
	for message, want := range map[string]int{"--propagation-bound is too short": 1, "something is wrong": 2} {
		if got := suspectVariables(flags, usageError("%s", message)); len(got) != want {
			t.Errorf("%s: got %d variables, want %d", message, len(got), want)
		}
	}
}
