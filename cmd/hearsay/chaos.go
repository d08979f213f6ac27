package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/chaos"
	"hearsay/node/server/admin"
)

func newChaos() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "chaos",
		Short: "Inject faults into a running cluster",
		Long: `Inject faults into a running cluster: that of 'hearsay dev', or nodes that were started with
--chaos. NAME, FROM and TO are names of nodes or regions. Each fault ends by itself after --for.

One port is enough for 'hearsay dev'. Otherwise --admin needs the admin ports of all nodes. They
can also be set once, such as 'export HEARSAY_ADMIN=compose' for the containers of 'make cluster'.`,
		Example: `  hearsay chaos isolate ap-northeast --for 30s
  hearsay chaos kill eu-west-1
  hearsay chaos list
  hearsay chaos heal`,
	}
	port := addAdmin(cmd)
	var all []*cobra.Command
	for _, v := range faultCommands {
		all = append(all, v.command(port))
	}
	return group(cmd, append(all, newChaosHeal(port), newChaosList(port), newChaosRun())...)
}

// A faultCommand begins a fault.
type faultCommand struct {
	do                  chaos.Kind // unless --fault says another
	use, short, example string     // the example has only the arguments
}

var faultCommands = []faultCommand{
	{chaos.Isolate, "isolate NAME", "Cut a region or a node off from all others, in both directions", "ap-northeast --for 30s"},
	{chaos.Cut, "cut FROM TO", "Lose everything that one region or node sends to another", "us-east eu-west"},
	{chaos.Delay, "delay FROM TO", "Delay everything that one region or node sends to another", "us-east eu-west --by 500ms --jitter 100ms"},
	{chaos.Loss, "loss FROM TO", "Lose a share of the packets from one region or node to another", "us-east eu-west --share 0.2"},
	{chaos.Bandwidth, "bandwidth FROM TO", "Limit the bandwidth from one region or node to another", "us-east eu-west --rate 125000"},
	{chaos.Kill, "kill NAME", "Kill a node, or all nodes of a region, and start them again later", "eu-west-1 --for 5s"},
	{chaos.Wipe, "wipe NAME", "Kill a node, and start it again later without its data", "eu-west-1 --for 5s"},
	{chaos.Pause, "pause NAME", "Stop a node, or all nodes of a region, and resume them later", "eu-west-1 --for 20s"},
	{chaos.Step, "clock NAME", "Set the clock of a node wrong", "eu-west-1 --by 1h"},
	{chaos.Drift, "drift NAME", "Let the clock of a node run fast or slow", "eu-west-1 --ppm 500"},
	{chaos.SlowDisk, "disk NAME", "Let the disk of a node be slow, hang, fail or be full", "eu-west-1 --fault slow --by 200ms"},
}

var diskFaults = map[string]chaos.Kind{"slow": chaos.SlowDisk, "stall": chaos.StalledDisk, "full": chaos.FullDisk, "fail": chaos.FailedSync}

// addFaultFlags adds the flags that fit the kind of f.
func addFaultFlags(cmd *cobra.Command, f *chaos.Fault) {
	flags, by := cmd.Flags(), (*time.Duration)(&f.By)
	flags.DurationVar((*time.Duration)(&f.For), "for", time.Minute, "when the fault ends")
	switch f.Do {
	case chaos.Delay:
		flags.DurationVar(by, "by", 0, "additional delay (required)")
		flags.DurationVar((*time.Duration)(&f.Jitter), "jitter", 0, "the delay varies by up to this")
	case chaos.Loss:
		flags.Float64Var(&f.Share, "share", 0, "share of lost packets, from 0 to 1 (required)")
	case chaos.Bandwidth:
		flags.Int64Var(&f.Rate, "rate", 0, "bytes a second for each sending node (required)")
	case chaos.Step:
		flags.DurationVar(by, "by", 0, "how far the clock is ahead; -1m is behind (required)")
	case chaos.Drift:
		flags.Int64Var(&f.PPM, "ppm", 0, "microseconds that the clock gains in each second; with a minus, it loses them (required)")
	case chaos.SlowDisk:
		flags.DurationVar(by, "by", 0, "how much longer each sync takes, with --fault slow")
		kind := addChoice(cmd, "fault", "", "slow (each sync, by --by), stall (no sync ends), full, or fail (a sync fails, and the node stops)", "slow", "stall", "full", "fail")
		cmd.PreRun = func(*cobra.Command, []string) { f.Do = diskFaults[*kind] }
	}
}

func (v faultCommand) command(ports *string) *cobra.Command {
	cmd := &cobra.Command{Use: v.use, Short: v.short}
	cmd.Example = "  hearsay chaos " + cmd.Name() + " " + v.example
	f := chaos.Fault{Do: v.do}
	addFaultFlags(cmd, &f)
	names := len(strings.Fields(v.use)) - 1
	cmd.ValidArgsFunction = firstArgs(names, completeWith(func(ctx context.Context, _ string) []string {
		nodes, regions := listPlaces(ctx, *ports)
		return slices.Concat(nodes, regions)
	}))
	cmd.RunE = func(cmd *cobra.Command, at []string) error {
		f.ID = strings.ToLower(rand.Text()[:6])
		if f.On = at; names == 2 {
			f.On, f.From, f.To = nil, at[:1], at[1:]
		}
		if err := f.Validate(); err != nil {
			return usageError("%w", err)
		}
		if err := checkPlaces(cmd, *ports, at); err != nil {
			return err
		}
		if err := changeFaults(cmd.Context(), *ports, http.MethodPost, "", f); err != nil {
			_ = changeFaults(cmd.Context(), *ports, http.MethodDelete, "?id="+f.ID, nil) // it also ends by itself
			return err
		}
		return printFaults(cmd, *ports)
	}
	return cmd
}

func newChaosHeal(ports *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "heal [FAULT]",
		Short:   "End a fault, or all",
		Example: "  hearsay chaos heal\n  hearsay chaos heal k3vq7a",
	}
	cmd.ValidArgsFunction = firstArgs(1, completeWith(func(ctx context.Context, _ string) (ids []string) {
		var l faultList
		_ = askAdmin(ctx, *ports, http.MethodGet, chaos.Path, nil, &l)
		for _, f := range l.Faults {
			ids = append(ids, f.ID)
		}
		return ids
	}))
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		l, answered, err := listFaults(cmd, *ports)
		if err != nil {
			return err
		}
		incomplete := checkPorts(cmd.Context(), *ports, l, answered)
		query := ""
		if len(ids) > 0 {
			if !slices.ContainsFunc(l.Faults, func(f chaos.Fault) bool { return f.ID == ids[0] }) {
				return notFound("there is no fault %s; 'hearsay chaos list' shows all", ids[0])
			}
			query = "?" + url.Values{"id": ids}.Encode()
		}
		if err := changeFaults(cmd.Context(), *ports, http.MethodDelete, query, nil); err != nil {
			return err
		}
		if incomplete != nil {
			return fmt.Errorf("only some nodes were healed: %w", incomplete)
		}
		return printFaults(cmd, *ports)
	}
	return cmd
}

func newChaosList(ports *string) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Aliases: []string{"rules"},
		Short:   "Show the faults that last",
		Example: "  hearsay chaos list\n  hearsay chaos list --output json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, answered, err := listFaults(cmd, *ports)
			if err != nil {
				return err
			}
			if len(l.Faults) == 0 { // "No faults." needs a response of every node
				if err := checkPorts(cmd.Context(), *ports, l, answered); err != nil {
					return fmt.Errorf("only some nodes were checked, and they have no faults: %w", err)
				}
			}
			return printResult(cmd, faultList{Faults: l.Faults})
		},
	}
}

// changeFaults sends a change to all ports at once. Each node applies what concerns it.
func changeFaults(ctx context.Context, ports, method, query string, body any) error {
	errs := concurrently(strings.Split(ports, ","), func(_ int, port string) error {
		return askAdmin(ctx, port, method, chaos.Path+query, body, &faultList{})
	})
	return errors.Join(errs...)
}

type faultList chaos.List

// listFaults merges the lists of all ports, and counts the ports that answered.
func listFaults(cmd *cobra.Command, ports string) (all faultList, answered int, err error) {
	lists, _, err := askEach[faultList](cmd, ports, chaos.Path)
	all.Faults = []chaos.Fault{}
	for _, l := range lists {
		all.Nodes, all.Regions = append(all.Nodes, l.Nodes...), append(all.Regions, l.Regions...)
		for _, f := range l.Faults {
			if !slices.ContainsFunc(all.Faults, func(other chaos.Fault) bool { return other.ID == f.ID }) {
				all.Faults = append(all.Faults, f)
			}
		}
	}
	return all, len(lists), err
}

func printFaults(cmd *cobra.Command, ports string) error {
	l, _, err := listFaults(cmd, ports)
	if err != nil {
		return err
	}
	return printResult(cmd, faultList{Faults: l.Faults})
}

func (l faultList) String() string {
	if len(l.Faults) == 0 {
		return "No faults."
	}
	rows := []string{"FAULT\tKIND\tAT\tENDS IN"}
	for _, f := range l.Faults {
		at := strings.Join(f.On, ", ")
		if len(f.On) == 0 {
			at = others(f.From) + " → " + others(f.To)
		}
		rows = append(rows, row(f.ID, describe(f), at, time.Until(f.Ends.Time).Round(time.Second)))
	}
	return table(rows)
}

// describe returns the kind of a fault and how strong it is.
func describe(f chaos.Fault) string {
	text := string(f.Do)
	if f.By != 0 {
		text += " by " + f.By.String()
	}
	if f.Jitter != 0 {
		text += " ± " + f.Jitter.String()
	}
	switch f.Do {
	case chaos.Loss:
		text += fmt.Sprintf(" of %.4g %%", 100*f.Share)
	case chaos.Bandwidth:
		text += fmt.Sprintf(" of %d bytes/s", f.Rate)
	case chaos.Drift:
		text += fmt.Sprintf(" by %+d ppm", f.PPM)
	}
	return text
}

func others(names []string) string {
	if len(names) == 0 {
		return "all others"
	}
	return strings.Join(names, ", ")
}

// listPlaces returns the names of all members and regions, as the first port knows them that
// answers. A node that is down by a fault does not.
func listPlaces(ctx context.Context, ports string) (nodes, regions []string) {
	for port := range strings.SplitSeq(ports, ",") {
		var s admin.Status
		if askAdmin(ctx, port, http.MethodGet, statusPath, nil, &s) != nil {
			continue
		}
		for _, m := range s.Freshness.Members {
			nodes, regions = append(nodes, m.Name), append(regions, m.Region)
		}
		slices.Sort(nodes)
		slices.Sort(regions)
		return slices.Compact(nodes), slices.Compact(regions)
	}
	return nil, nil
}

// checkPlaces returns an error if a name is unknown, or if ports lacks that of a member, which would
// not learn of the fault.
func checkPlaces(cmd *cobra.Command, ports string, names []string) error {
	l, answered, err := listFaults(cmd, ports)
	if err != nil {
		return err
	}
	nodes, regions := listPlaces(cmd.Context(), ports)
	if nodes == nil { // all are down by faults
		nodes, regions = slices.Compact(slices.Sorted(slices.Values(l.Nodes))), slices.Compact(slices.Sorted(slices.Values(l.Regions)))
	}
	for _, name := range names {
		if !slices.Contains(nodes, name) && !slices.Contains(regions, name) {
			return usageError("there is no region or node %q; there are %s", name, strings.Join(slices.Concat(regions, nodes), ", "))
		}
	}
	return checkPorts(cmd.Context(), ports, l, answered)
}

// checkPorts returns an error unless every member contributed to l, which listFaults returned
// together with answered.
func checkPorts(ctx context.Context, ports string, l faultList, answered int) error {
	nodes, _ := listPlaces(ctx, ports)
	missing := slices.DeleteFunc(nodes, func(name string) bool { return slices.Contains(l.Nodes, name) })
	if len(missing) > 0 && answered <= strings.Count(ports, ",") {
		return noAnswer("no admin port answers for %s: faults involve all nodes; start what is down, or fix --admin", strings.Join(missing, ", "))
	}
	if len(missing) > 0 {
		return usageError("--admin lacks the admin ports of %s: list those of all nodes, with commas; 'make cluster' has --admin compose", strings.Join(missing, ", "))
	}
	return nil
}
