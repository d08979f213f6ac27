package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/client"
)

func newClusterRecover(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Replace a cluster that has permanently lost its majority",
		Long: `Build a new cluster from the surviving members of a cluster that has permanently lost half
of its members or more. Without a majority, a cluster can neither admit nor remove nodes.
If a majority is reachable, use 'hearsay cluster forget' instead.

Run this against one surviving member. Every other member must be either reachable from
that node or named in --lost. The command shows its plan, asks for confirmation, and saves
a backup before it changes anything. If it is interrupted, run it again.

The new cluster has the same name and a new id. It has every write that any survivor had,
with its original timestamp, and a survivor serves no requests until it has all of them.
Writes that only lost members had are gone, and clients get status 412 for old bookmarks.
Nodes on empty directories join the new cluster by themselves.

Make sure that the lost members are switched off. A member that is only partitioned keeps
accepting writes until it meets the new cluster; it then stops serving and keeps its data.`,
		Example: `  hearsay cluster recover --lost eu-west-1,eu-west-2 --admin 127.0.0.1:8703 --dry-run
  hearsay cluster recover --lost eu-west-1,eu-west-2 --admin 127.0.0.1:8703`,
	}
	lost := cmd.Flags().StringSlice("lost", nil, "names or ids of the members that are permanently lost, separated by commas")
	completeFlag(cmd, "lost", memberNames(port))
	dryRun := cmd.Flags().Bool("dry-run", false, "only show the plan")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	backup := cmd.Flags().String("backup", "", "file for the backup of the node at --admin (default before-recovery-TIME.backup)")
	wait := cmd.Flags().Duration("wait", 5*time.Minute, "longest wait until the node at --admin has all data")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		request := client.RecoverRequest{Lost: *lost}
		r := recovery{DryRun: *dryRun}
		if err := askAdmin(cmd.Context(), *port, http.MethodPost, client.RecoverPath, request, &r.RecoverResponse); err != nil {
			return err
		}
		if *dryRun {
			return printResult(cmd, r)
		}
		if r.Earlier = r.ClusterID != ""; !r.Earlier {
			fmt.Fprintln(cmd.ErrOrStderr(), r.plan())
			if !*yes {
				if err := confirm(cmd, "\nRecover the cluster?", "--yes"); err != nil {
					return err
				}
			}
			r.Backup = cmp.Or(*backup, time.Now().UTC().Format("before-recovery-20060102-150405.backup"))
			if _, err := saveFile(cmd, *port, r.Backup); err != nil {
				return fmt.Errorf("back up before the recovery, which has not started: %w", err)
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "Saved a backup in %s.\n", r.Backup)
		}
		request.Replace, r.planned = r.Replaces, slices.Clone(r.Lost)
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		if err := retry(ctx, *wait, newTicker(cmd), func() error { return r.advance(ctx, *port, request) }); err != nil {
			return fmt.Errorf("the recovery is not complete: %w; check 'hearsay cluster status', and run this command again", err)
		}
		if r.deviates() {
			return errors.New("an earlier or concurrent recovery with other lost members was decided instead of this plan; " +
				"check 'hearsay cluster status' for members that are still lost, and for nodes in the state replaced")
		}
		return printResult(cmd, r)
	}
	return cmd
}

// A recovery is the result of 'cluster recover'.
type recovery struct {
	client.RecoverResponse
	DryRun  bool   `json:"dry_run"`
	Earlier bool   `json:"earlier"`          // an earlier command started it
	Backup  string `json:"backup,omitempty"` // the file that this command saved

	planned []client.RecoveryMember // the lost members, as the operator has confirmed them
}

// deviates reports whether the decided recovery is not the planned one.
func (r *recovery) deviates() bool { return r.ClusterID != "" && !slices.Equal(r.Lost, r.planned) }

// advance repeats the request, and returns nil once the recovery is complete or deviates from the plan.
func (r *recovery) advance(ctx context.Context, port string, request client.RecoverRequest) error {
	switch err := askAdmin(ctx, port, http.MethodPost, client.RecoverPath, request, &r.RecoverResponse); {
	case err != nil:
		return err
	case r.ClusterID == "":
		return errors.New("not all survivors have agreed on the new cluster yet")
	case !r.Complete && !r.deviates():
		return errors.New("the node does not have the writes of all survivors yet")
	}
	return nil
}

func (r recovery) plan() string {
	var rows []string
	for role, members := range map[string][]client.RecoveryMember{"survives": r.Survivors, "lost": r.Lost} {
		for _, m := range members {
			rows = append(rows, row(m.Region, m.Name, m.ID, role))
		}
	}
	slices.Sort(rows)
	return fmt.Sprintf(`Cluster %s (id %s) has no majority, and will be replaced by a new cluster.

%s

The new cluster will have every write that a survivor has. Writes that only the lost members
have will be gone, and all bookmarks will be invalid. Make sure that the lost members are off.`,
		r.Cluster, r.Replaces, table(slices.Insert(rows, 0, "REGION\tNODE\tID\tFATE")))
}

func (r recovery) String() string {
	switch {
	case r.ClusterID == "":
		return r.plan() + "\n\nThis was a dry run, and nothing was changed."
	case !r.Complete:
		return fmt.Sprintf("Cluster %s is being recovered: id %s replaces %s, but this node does not have all data yet.", r.Cluster, r.ClusterID, r.Replaces)
	case r.Earlier || r.DryRun:
		return hints(fmt.Sprintf("Cluster %s has already been recovered from the loss of these nodes: id %s replaces %s. Nothing was changed.\n"+
			"A node that has joined under one of their names is a new member. If that node is lost too, see 'hearsay cluster status'.", r.Cluster, r.ClusterID, r.Replaces))
	}
	return fmt.Sprintf("Recovered cluster %s from %s: id %s replaces %s. Start replacement nodes on empty directories.",
		r.Cluster, plural(len(r.Survivors), "survivor"), r.ClusterID, r.Replaces)
}
