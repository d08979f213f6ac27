package main

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/spf13/cobra"
)

func newClusterReady(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ready",
		Short: "Succeed if all nodes in --admin serve reads and accept writes",
		Long: `Succeed if all nodes in --admin serve reads and accept writes, as /readyz?write does for one
node. A node with a full disk is not ready. A node that cannot reach other members is ready,
because it still accepts writes; 'hearsay cluster status' shows such problems.`,
		Example: "  hearsay cluster ready --admin 127.0.0.1:8703\n  hearsay cluster ready --admin 127.0.0.1:8721,127.0.0.1:8722 --wait 1m",
	}
	wait := cmd.Flags().Duration("wait", 0, "how long the nodes may take")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		ctx, cancel := context.WithTimeout(ctx, max(*wait, time.Millisecond))
		defer cancel()
		if err := await(ctx, func() error { return allReady(cmd.Context(), *port) }); err != nil {
			return err
		}
		return printResult(cmd, readiness{true})
	}
	return cmd
}

// allReady asks all nodes at once, so that a node that was ready earlier and has failed since does
// not count.
func allReady(ctx context.Context, ports string) error {
	return errors.Join(concurrently(adminPorts(ctx, ports), func(_ int, port string) error {
		var r readiness
		err := askAdmin(ctx, port, http.MethodGet, "/readyz?write", nil, &r)
		if err == nil && !r.Ready {
			return notAdminPort(port)
		}
		return err
	})...)
}

type readiness struct {
	Ready bool `json:"ready"`
}

func (readiness) String() string { return "ready" }
