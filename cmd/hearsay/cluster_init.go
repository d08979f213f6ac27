package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/operate"
	"hearsay/node/client"
)

func newClusterInit(ports *address) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create a new cluster from newly started nodes",
		Long: `Create a new cluster. Run this once, against any one node, after starting the first nodes on
empty directories. That node becomes the first member, and the others join it. Nodes and
regions that you add later need no init.

If the node, or a node at one of its --join addresses, already knows a cluster, init changes
nothing. It succeeds if the node reaches a member of that cluster, and fails otherwise. If there
is no cluster yet, init fails unless every address in --join responds, because a node that does
not respond might have the data of an existing cluster.

Concurrent calls create at most one cluster, provided that their nodes have an address in
--join in common. Giving all nodes the same --join list ensures that.

If a service manager runs init at every start, use --marker-file with a file that is stored apart
from the nodes' data. If all nodes then lose their disks, init still finds the file, and does
not create a new, empty cluster.`,
		Example: `  hearsay cluster init --admin 127.0.0.1:8703
  hearsay cluster init --admin 127.0.0.1:8703 --wait 2m --marker-file /var/lib/hearsay-init/done`,
	}
	wait := cmd.Flags().Duration("wait", 0, "how long to retry while nodes do not respond")
	marker := cmd.Flags().String("marker-file", "",
		"file in which to record that the cluster exists; if the file is already there, init does nothing")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		cluster, fromMarker, err := operate.Init(ctx, ports.admins(), *marker, newRetry(cmd, *wait))
		if errors.Is(err, operate.ErrBadMarker) {
			return usageError("--marker-file %s: %w; remove it, or choose another file", *marker, err)
		}
		if err != nil {
			return err
		}
		if cluster.Refused != "" {
			fmt.Fprintf(cmd.ErrOrStderr(),
				"warning: the node refused %s, which has the same name, because its --join does not lead there. "+
					"If the node belongs to that cluster, start it on an empty directory with a member in --join.\n", cluster.Refused)
		}
		result := initResult{InitResponse: cluster}
		if fromMarker {
			result.Marker = *marker
		}
		return printResult(cmd, result)
	}
	return cmd
}

type initResult struct {
	client.InitResponse
	Marker string `json:"marker,omitempty"` // path of the marker file, if the result was read from it
}

func (r initResult) String() string {
	switch {
	case r.Marker != "":
		return fmt.Sprintf("Cluster %s (id %s) was initialized earlier, according to %s. No node was contacted.",
			r.Cluster, r.ClusterID, r.Marker)
	case r.Created:
		return fmt.Sprintf("Created cluster %s (id %s). The other nodes are joining it; "+
			"'hearsay cluster ready --wait 1m' waits for them.", r.Cluster, r.ClusterID)
	}
	return fmt.Sprintf("Cluster %s (id %s) already exists. Nothing was changed.", r.Cluster, r.ClusterID)
}
