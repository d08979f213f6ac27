package main

import (
	"context"
	"errors"
	"fmt"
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
because it still accepts writes; 'hearsay cluster status' shows such problems. The command
also fails if the nodes belong to different clusters.`,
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
// not count. The nodes must belong to one cluster.
func allReady(ctx context.Context, admin string) error {
	ports := adminPorts(ctx, admin)
	responses := make([]struct {
		readiness
		ClusterID string `json:"cluster_id"`
	}, len(ports))
	err := errors.Join(concurrently(ports, func(i int, port string) error {
		err := askAdmin(ctx, port, http.MethodGet, "/readyz?write", nil, &responses[i])
		if err == nil && !responses[i].Ready {
			return notAdminPort(port)
		}
		return err
	})...)
	if err != nil {
		return err
	}
	for i, r := range responses {
		if first := responses[0].ClusterID; r.ClusterID != first {
			return fmt.Errorf("%s and %s belong to different clusters (ids %s and %s); see 'hearsay cluster status'", ports[0], ports[i], first, r.ClusterID)
		}
	}
	return nil
}

type readiness struct {
	Ready bool `json:"ready"`
}

func (readiness) String() string { return "ready" }
