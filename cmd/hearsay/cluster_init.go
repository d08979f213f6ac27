package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/client"
)

const (
	// initTimeout bounds one attempt. The node waits up to 5 s for its seeds and 5 s for its claims.
	initTimeout = 30 * time.Second
	// retryPause is the pause between the attempts of 'cluster init' and 'cluster recover'.
	retryPause = 250 * time.Millisecond
)

func newClusterInit(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create a new cluster from nodes that are waiting",
		Long: `Create a new cluster. Run this once, against any one node, after starting the first nodes on
empty directories. That node becomes the first member, and the others join it. Nodes and
regions that you add later need no init.

If the node, or any node that it reaches, already knows a cluster, init says so, changes
nothing and succeeds. Otherwise it fails unless every address in the node's --join responds,
because a silent node might have the data of an existing cluster.

Concurrent calls create at most one cluster, provided that their nodes have an address in
--join in common. Giving all nodes the same --join list ensures that.

If a service manager runs init at every start, use --marker with a file that is stored apart
from the nodes' data. The loss of all nodes' disks then does not create an empty cluster.`,
		Example: `  hearsay cluster init --admin 127.0.0.1:8703
  hearsay cluster init --admin 127.0.0.1:8703 --wait 2m --marker /var/lib/hearsay-init/done`,
	}
	wait := cmd.Flags().Duration("wait", 0, "how long to retry while nodes do not respond")
	marker := cmd.Flags().String("marker", "", "file that records the success; if it exists, init does nothing")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if recorded, err := readMarker(*marker); err != nil || recorded != nil {
			if err != nil {
				return err
			}
			return printResult(cmd, initResult{InitResponse: *recorded, Marker: *marker})
		}
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		var result initResult
		err := retry(ctx, *wait, newTicker(cmd), func() error { return requestInit(ctx, *port, &result.InitResponse) })
		if err != nil {
			return err
		}
		if err := writeMarker(*marker, result.InitResponse); err != nil {
			return fmt.Errorf("cluster %s exists, but --marker was not written: %w", result.Cluster, err)
		}
		return printResult(cmd, result)
	}
	return cmd
}

type initResult struct {
	client.InitResponse
	Marker string `json:"marker,omitempty"` // set if the result comes from this file
}

func (r initResult) String() string {
	switch {
	case r.Marker != "":
		return fmt.Sprintf("Cluster %s (id %s) was initialized earlier, according to %s. No node was contacted.", r.Cluster, r.ClusterID, r.Marker)
	case r.Created:
		return hints(fmt.Sprintf("Created cluster %s (id %s). The other nodes are joining it; 'hearsay cluster ready --wait 1m' waits for them.", r.Cluster, r.ClusterID))
	}
	return fmt.Sprintf("Cluster %s (id %s) already exists. Nothing was changed.", r.Cluster, r.ClusterID)
}

func requestInit(ctx context.Context, port string, out *client.InitResponse) error {
	ctx, stop := context.WithTimeout(ctx, initTimeout)
	defer stop()
	body, err := sendAdmin(ctx, port, http.MethodPost, client.InitPath, nil)
	if err != nil {
		return err
	}
	defer body.Close()
	if err := json.NewDecoder(io.LimitReader(body, maxAdminAnswer)).Decode(out); err != nil || out.ClusterID == "" {
		return fmt.Errorf("%s did not confirm a cluster; check that --admin is the admin port of a node", port)
	}
	return nil
}

// retry calls attempt until it succeeds or wait has passed, and at least once. It reports failed
// attempts to progress, and returns the last error.
func retry(ctx context.Context, wait time.Duration, progress func(string, ...any), attempt func() error) error {
	for end := time.Now().Add(wait); ; {
		err := attempt()
		if ctx.Err() != nil && err != nil {
			return &exitError{exitInterrupted, errors.New("interrupted; it is safe to repeat the command")}
		}
		if err == nil || time.Now().After(end) {
			return err
		}
		progress("waiting: %v", err)
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
		}
	}
}

// readMarker returns the cluster that the file at path records, or nil if there is no such file.
func readMarker(path string) (*client.InitResponse, error) {
	text, err := os.ReadFile(path)
	if path == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("--marker: %w", err)
	}
	var recorded client.InitResponse
	if json.Unmarshal(text, &recorded) != nil || recorded.ClusterID == "" {
		return nil, usageError("--marker: %s was not written by 'hearsay cluster init'; remove it, or choose another file", path)
	}
	return &recorded, nil
}

// writeMarker records the cluster durably at path, unless path is empty.
func writeMarker(path string, cluster client.InitResponse) error {
	if path == "" {
		return nil
	}
	cluster.Created = false
	f, err := os.Create(path + ".part")
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(f).Encode(cluster), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
