package main

import (
	"os/exec"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/live"
)

// commandHelp is the part of the help of 'chaos run' that describes COMMAND.
const commandHelp = `With a COMMAND after --, the run tests your own application. The command starts when the warmup
ends, and the times of the scenario count from its first request. It gets these environment variables:

  HEARSAY_URLS          the URLs of all nodes, separated by commas
  HEARSAY_URLS_REGION   those of one region, such as HEARSAY_URLS_US_EAST
  HEARSAY_REGION_NAMES  the names of the regions, separated by commas
  HEARSAY_API           the URL of the first node; wrangler and Cloudflare's SDKs are pointed there too
  HEARSAY_NAMESPACE_ID  the id of an empty namespace
  HEARSAY_RUN_SECONDS   how long the scenario lasts

The URLs belong to a proxy, which injects the faults named client.* and reports the anomalies that
the command observed. Name each of its clients in the header Hearsay-Session to have their sessions
checked. The run fails with code 12 if the command fails or outlasts --grace, and with code 13 if
it ends before the last fault begins or meets no fault. To meet a partition, it must use URLs on
both sides. The command has neither standard input nor a terminal, and its output goes to standard
error. Its no_proxy and NO_PROXY include this machine.`

// splitCommand separates the arguments before "--" from the command after it.
func splitCommand(cmd *cobra.Command, args []string) (before, command []string) {
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		return args[:dash], args[dash:]
	}
	return args, nil
}

// newApplication returns the application that the command line of 'chaos run' names, or nil if it
// names none. It fails if the program does not exist, so that no nodes are started in vain.
func newApplication(cmd *cobra.Command, args []string, grace time.Duration) (*live.Application, error) {
	switch {
	case cmd.ArgsLenAtDash() < 0:
		return nil, nil
	case len(args) == 0:
		return nil, usageError("name a COMMAND after --")
	case grace <= 0:
		return nil, usageError("--grace is %v, want a positive duration", grace)
	}
	if _, err := exec.LookPath(args[0]); err != nil {
		advice := "for a pipeline or a variable, use sh -c '...'"
		if _, err := exec.LookPath("sh"); err != nil {
			advice = "hearsay's image has no other programs, so add hearsay to your own image, as docs/compose.md shows"
		}
		return nil, usageError("cannot start the COMMAND: %w; %s", err, advice)
	}
	return &live.Application{Args: args, Grace: grace, Output: unescaped(cmd.ErrOrStderr())}, nil
}
