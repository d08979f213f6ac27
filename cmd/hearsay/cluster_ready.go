package main

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

func newClusterReady(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "ready",
		Short:   "Succeed if all nodes in --admin are ready for clients",
		Example: "  hearsay cluster ready --admin 127.0.0.1:8703\n  hearsay cluster ready --admin 127.0.0.1:8721,127.0.0.1:8722 --wait 1m",
	}
	wait := cmd.Flags().Duration("wait", 0, "how long the nodes may take")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		ctx, cancel := context.WithTimeout(ctx, max(*wait, time.Millisecond))
		defer cancel()
		for at := range strings.SplitSeq(*port, ",") {
			ready := func() error { return askAdmin(cmd.Context(), at, http.MethodGet, "/readyz", nil, &readiness{}) }
			if err := await(ctx, ready); err != nil {
				return err
			}
		}
		return printResult(cmd, readiness{true})
	}
	return cmd
}

type readiness struct {
	Ready bool `json:"ready"`
}

func (readiness) String() string { return "ready" }
