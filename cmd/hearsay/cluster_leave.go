package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/client"
	"hearsay/store"
)

const leavePoll = 200 * time.Millisecond

// A removal is the result of forget and drain.
type removal struct {
	Left  []store.NodeID `json:"left"`
	Epoch uint64         `json:"epoch"` // an epoch without them
	names []string
}

func (r removal) String() string { return "removed: " + strings.Join(r.names, ", ") }

func newClusterForget(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "forget NAME...",
		Short: "Remove members that are gone for good",
		Long: `Remove members that are gone for good, by name or id. Until then they make reads staler and
keep deleted data on all disks. The cluster removes a silent member by itself after 7 days.

All remaining members must be up, because each reports which writes of the removed nodes
it has. If several members are gone, remove them together.

A removed node that starts again becomes a new member. Writes that no other node had go to
a backup file, which 'hearsay cluster status' names.

To remove most nodes of a region, but not all, add --switched-off. It confirms that they are
off. If they were only cut off, they would serve their region for another 3.5 days, and the
cluster would never get the writes that they acknowledge.`,
		Example: `  hearsay cluster forget us-east-2
  hearsay cluster forget us-east-2 us-east-3 --switched-off --admin http://127.0.0.1:8703`,
		ValidArgsFunction: memberNames(port),
	}
	force := cmd.Flags().Bool("force", false, "also remove members that are up; they join again at once, as new members")
	off := cmd.Flags().Bool("switched-off", false, "confirm that the nodes are off for good, and not only cut off")
	wait := cmd.Flags().Duration("wait", 30*time.Second, "longest wait for the removal")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		var forgotten client.ForgetResponse
		in := client.ForgetRequest{Nodes: names, Force: *force, SwitchedOff: *off}
		if err := askAdmin(cmd.Context(), *port, http.MethodPost, "/admin/v1/forget", in, &forgotten); err != nil {
			return err
		}
		epoch, err := awaitLeft(cmd.Context(), *port, forgotten, *wait)
		if err != nil {
			return fmt.Errorf("the removal is not confirmed: %w; the node at --admin keeps trying while it runs", err)
		}
		return printResult(cmd, removal{forgotten.IDs, epoch, names})
	}
	return cmd
}

func newClusterDrain(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "drain NAME",
		Short: "Remove a running node without losing its writes",
		Long: `Remove a running node from the cluster. It stops taking writes, waits until other nodes
have all of its writes, leaves, and exits. If it starts again on its data, it joins as a new
member.

The command succeeds only if the node confirms that it has left. If it fails, keep the node's
data directory, which may have the only copy of some writes. After --wait the node keeps trying,
and takes no writes. --cancel makes it stay, and so does a restart.

--admin must include the node's own admin port, or be the page of 'hearsay dev'. There, the
node keeps serving stale reads.`,
		Example: `  hearsay cluster drain us-east-2 --admin http://127.0.0.1:8713
  hearsay cluster drain us-east-2 --cancel --admin http://127.0.0.1:8713
  hearsay cluster drain us-east-2    # of 'hearsay dev'`,
		ValidArgsFunction: firstArgs(1, memberNames(port)),
	}
	wait := cmd.Flags().Duration("wait", time.Minute, "longest wait for the removal, or for the cancellation")
	cancel := cmd.Flags().Bool("cancel", false, "cancel the node's drain, so that it stays a member and takes writes again")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		if *wait <= 0 {
			return usageError("--wait is %v, want more than 0", *wait)
		}
		at, id, err := adminOf(cmd.Context(), *port, names[0])
		if err != nil {
			return err
		}
		if *cancel {
			if _, err := requestDrain(cmd.Context(), at, http.MethodDelete, *wait); err != nil {
				return fmt.Errorf("the drain of %s is not cancelled: %w", names[0], err)
			}
			return printResult(cmd, cancelledDrain{id, names[0]})
		}
		left, err := requestDrain(cmd.Context(), at, http.MethodPost, *wait)
		if err != nil {
			return fmt.Errorf("%s has not confirmed that it left: %w\nKeep its data directory, which may have the only copy of some writes. "+
				"'hearsay cluster status' shows whether it is a member. Start it if it is down, then repeat the command or add --cancel", names[0], err)
		}
		return printResult(cmd, removal{[]store.NodeID{id}, left.Epoch, names})
	}
	return cmd
}

type cancelledDrain struct {
	ID   store.NodeID `json:"cancelled"`
	name string
}

func (c cancelledDrain) String() string { return "drain cancelled: " + c.name + " stays a member" }

// requestDrain starts or cancels a drain, and returns an error unless the node confirms the result.
// It does not poll, because a node that has left exits and then looks like one that has crashed.
func requestDrain(ctx context.Context, at, method string, wait time.Duration) (result client.DrainResponse, err error) {
	ctx, stop := context.WithTimeout(ctx, wait+adminTimeout)
	defer stop()
	body, err := sendAdmin(ctx, at, method, client.DrainPath+"?wait="+url.QueryEscape(wait.String()), nil)
	if exitCode(err) == exitNoAnswer {
		return result, noAnswer("no response from %s", at)
	}
	if err != nil {
		return result, err
	}
	defer body.Close()
	if err := json.NewDecoder(io.LimitReader(body, maxAdminAnswer)).Decode(&result); err != nil {
		return result, fmt.Errorf("read the response of %s: %w", at, err)
	}
	if !result.Left && !result.Cancelled {
		return result, fmt.Errorf("the response of %s has no result", at)
	}
	return result, nil
}

func adminOf(ctx context.Context, port, name string) (at string, id store.NodeID, err error) {
	var others []string
	var silent error
	for _, at := range adminPorts(ctx, port) {
		var s client.Status
		if err := askAdmin(ctx, at, http.MethodGet, statusPath, nil, &s); err != nil {
			silent = errors.Join(silent, err)
			continue
		}
		if s.Name == name || string(s.ID) == name {
			namesakes := slices.DeleteFunc(s.Freshness.Members, func(m client.Member) bool { return m.Name != name })
			if len(namesakes) > 1 {
				return "", "", usageError("%d members have the name %q; give the id of one, as 'hearsay cluster status --output json' shows it", len(namesakes), name)
			}
			return at, s.ID, nil
		}
		others = append(others, s.Name)
	}
	if silent != nil {
		return "", "", silent
	}
	return "", "", notFound("no node %q at --admin, only %s; check the name, or set --admin to the node's own admin port", name, strings.Join(others, ", "))
}

// awaitLeft waits until the node at an admin port has a later epoch without the forgotten members,
// and returns that epoch. An earlier epoch proves nothing: the node may have restarted on an empty
// directory, or its status may not show a recent join yet.
func awaitLeft(ctx context.Context, at string, forgotten client.ForgetResponse, wait time.Duration) (epoch uint64, err error) {
	end := time.Now().Add(wait)
	for {
		var s client.Status
		if err := askAdmin(ctx, at, http.MethodGet, statusPath, nil, &s); err != nil {
			return 0, err
		}
		remains := slices.ContainsFunc(s.Freshness.Members, func(m client.Member) bool { return slices.Contains(forgotten.IDs, m.ID) })
		if s.Freshness.Epoch > forgotten.Epoch && !remains {
			return s.Freshness.Epoch, nil
		}
		if time.Now().After(end) {
			return 0, fmt.Errorf("not done after %v; 'hearsay cluster status' shows which nodes are down", wait)
		}
		<-time.After(leavePoll)
	}
}
