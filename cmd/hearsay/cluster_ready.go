package main

import (
	"github.com/spf13/cobra"

	"hearsay/cmd/internal/operate"
)

func newClusterReady(ports *address) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ready",
		Short: "Check that all nodes in --admin serve reads and accept writes",
		Long: `Succeed if all nodes in --admin serve reads and accept writes, as /readyz?write does for one
node. A node with a full disk is not ready. A starting node waits up to 10 s for fresh data and
its lease. After that, a node that cannot reach other members counts as ready, because it still
accepts writes; 'hearsay cluster status' shows such problems. The command also fails if the nodes
belong to different clusters.

If the nodes have --tokens-file, an admin port needs a token with the scope metrics. Use --monitor to
ask the monitor ports instead, which needs no token and suits the health check of a container.`,
		Example: `  hearsay cluster ready --admin 127.0.0.1:8703
  hearsay cluster ready --admin 127.0.0.1:8721,127.0.0.1:8722 --wait 1m
  hearsay cluster ready --monitor 127.0.0.1:8704`,
	}
	wait := cmd.Flags().Duration("wait", 0, "how long to wait for the nodes to become ready")
	monitors := &address{several: true, credentials: ports.credentials}
	cmd.Flags().Var(monitors, "monitor",
		"monitor ports of the nodes, separated by commas, to ask instead of --admin; the clusters of the nodes are then not compared")
	annotate(cmd.Flag("monitor"), overruledBy, "admin")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := untilInterrupted(cmd.Context())
		defer stop()
		check := func() error { return operate.Ready(ctx, ports.admins()) }
		if monitors.hosts != nil {
			check = func() error { return operate.Probe(ctx, monitors.admins()) }
		}
		if err := newRetry(cmd, *wait).Do(ctx, check); err != nil {
			return err
		}
		return printResult(cmd, readiness{Ready: true})
	}
	return cmd
}

type readiness struct {
	Ready bool `json:"ready"`
}

func (readiness) String() string { return "ready" }
