package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/server/chaos"
)

func newChaos() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "chaos",
		Short: "Inject faults into a running cluster",
		Long: `Inject faults into the cluster of 'hearsay dev', or into nodes that were started with --chaos.
The faults have the same names and parameters as in scenario files, and the part after the dot
works as a short name, such as "isolate" for net.isolate. Each fault ends by itself after --for.

The default of --admin reaches all nodes of 'hearsay dev', 'docker compose up' or 'hearsay console'.
Otherwise it must list the admin ports of all nodes.`,
		Example: `  hearsay chaos net.isolate ap-northeast --for 30s
  hearsay chaos partition us-east,eu-west ap-northeast,ap-south,sa-east
  hearsay chaos net.loss us-east eu-west --p 20%
  hearsay chaos delay all --by 200ms
  hearsay chaos proc.crash eu-west-1
  hearsay chaos list
  hearsay chaos heal`,
	}
	ports := addAdmin(cmd, addCredentials(cmd.PersistentFlags()))
	var all []*cobra.Command
	for _, spec := range fault.Specs() {
		// member.leave gets no command here. On real nodes that fault only restarts a drained node,
		// and the drain itself is 'hearsay cluster drain'.
		if chaos.Supports(spec) == nil && !fault.Is[fault.MemberLeave](spec) {
			all = append(all, newFaultCommand(spec, ports))
		}
	}
	group(cmd, append(all, newChaosHeal(ports), newChaosList(ports), newChaosRun())...)

	// The name of a fault that has no command gets an explanation instead of "no such command".
	unknown := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		i := slices.IndexFunc(fault.Names(), func(name string) bool {
			return len(args) > 0 && (name == args[0] || strings.HasSuffix(name, "."+args[0]))
		})
		if i < 0 {
			return unknown(cmd, args)
		}
		if err := chaos.Supports(fault.Specs()[i]); errors.Is(err, fault.ErrNeedsApplication) {
			return usageError("%w", err)
		} else if err != nil {
			return usageError("%w; use it in a scenario with 'hearsay sim run'", err)
		}
		return usageError("%s has no command of its own; use it in a scenario with 'hearsay chaos run', or run 'hearsay cluster drain'",
			args[0])
	}
	return cmd
}

// describeFault returns a command with only the names and the help for faults of the same kind as
// spec.
func describeFault(spec fault.Spec) *cobra.Command {
	kind := spec.Kind()
	_, shortName, _ := strings.Cut(kind.Name, ".")
	cmd := &cobra.Command{
		Use:     kind.Name + " NAME",
		Aliases: []string{shortName},
		Short:   kind.Summary,
		Long:    kind.Summary + ".\n\nNAME is a node or a region.",
		Example: "  hearsay chaos " + kind.Name + " eu-west-1",
	}
	if !kind.IsNetwork() {
		cmd.Long += ` "all" selects all nodes.`
	}
	if kind.Target == fault.Links {
		cmd.Use += " [TO]"
		cmd.Long = kind.Summary + `.

NAME and TO are nodes or regions. With TO, the fault affects what NAME sends to TO. Without it,
the fault affects the traffic between NAME and all other nodes, in both directions. "all"
alone selects all links.`
		cmd.Example = "  hearsay chaos " + kind.Name + " us-east eu-west"
	}
	if kind.Target == fault.Groups {
		cmd.Use = kind.Name + " GROUP GROUP..."
		cmd.Long = kind.Summary + `.

Each GROUP is a list of nodes or regions, separated by commas. The nodes of a group can still reach
each other. A node that is in no group reaches all groups, and relays writes between them.`
		cmd.Example = "  hearsay chaos " + shortName + " us-east,eu-west ap-northeast,ap-south,sa-east"
	}
	if fault.Is[fault.ProcCrash](spec) {
		cmd.Aliases = append(cmd.Aliases, "kill")
	}
	return cmd
}

// faultIDLength is the number of random characters in the id of a fault.
const faultIDLength = 6

// newFaultCommand returns the command that injects faults of the same kind as spec.
func newFaultCommand(spec fault.Spec, ports *address) *cobra.Command {
	kind := spec.Kind()
	cmd := describeFault(spec)
	readSpec := addParamFlags(cmd, spec)
	lasts := cmd.Flags().Duration("for", time.Minute, "how long the fault lasts")
	cmd.Example += " --for 30s"
	cmd.ValidArgsFunction = completeWith(func(ctx context.Context, typed string) (words []string) {
		nodes, regions := listPlaces(ctx, ports)
		earlier := typed[:strings.LastIndex(typed, ",")+1] // the names that the group already has
		for _, name := range slices.Concat(nodes, regions) {
			words = append(words, earlier+name)
		}
		return words
	})
	if kind.Target != fault.Groups {
		maxArgs := len(strings.Fields(cmd.Use)) - 1
		cmd.ValidArgsFunction = firstArgs(maxArgs, cmd.ValidArgsFunction)
	}

	cmd.RunE = func(cmd *cobra.Command, names []string) (err error) {
		f := fault.Fault{ID: strings.ToLower(rand.Text()[:faultIDLength]), For: *lasts}
		switch {
		case kind.Target == fault.Groups:
			if f.Groups, err = parseGroups(names); err != nil {
				return err
			}
		case len(names) == 2:
			f.From, f.To = names[:1], names[1:]
		default:
			f.On = names
		}
		if f.Spec, err = readSpec(); err == nil {
			err = chaos.Validate(f)
		}
		if err != nil {
			return usageError("%w", err)
		}

		if slices.Equal(f.On, []string{everything}) {
			f.On = selectAll(cmd.Context(), ports, kind)
		}
		if err := checkPlaces(cmd, ports, f.Names()); err != nil {
			return err
		}
		if kind.Target == fault.Groups {
			if err := checkGroups(cmd, ports, f.Groups); err != nil {
				return err
			}
		}

		inject := func(_ int, admin *client.Admin) error { return admin.Inject(cmd.Context(), f) }
		if err := errors.Join(ports.admins().ForEach(inject)...); err != nil {
			_ = healFaults(cmd.Context(), ports, f.ID) // if this fails, the fault still ends by itself
			return err
		}
		return printFaults(cmd, ports)
	}
	return cmd
}

// everything is the argument that stands for all nodes, links or faults.
const everything = "all"

// selectAll returns the Fault.On for the argument "all".
func selectAll(ctx context.Context, ports *address, kind fault.Kind) []string {
	nodes, regions := listPlaces(ctx, ports)
	switch {
	case slices.Contains(nodes, everything), slices.Contains(regions, everything): // it is a name
	case kind.Target == fault.Links:
		return nil // a fault without names affects all links
	case !kind.IsNetwork() && regions != nil:
		return regions
	}
	return []string{everything}
}

// parseGroups splits each argument of a partition into the names of its nodes and regions.
func parseGroups(args []string) (groups [][]string, err error) {
	for _, group := range args {
		if trimmed := strings.Trim(group, ","); trimmed != group && trimmed != "" {
			return nil, usageError("the group %q begins or ends with a comma; "+
				"a space starts the next group, so write a group without spaces", group)
		}
		groups = append(groups, strings.FieldsFunc(group, func(r rune) bool { return r == ',' }))
	}
	return groups, nil
}

// addParamFlags adds a flag for each parameter of spec, and adds the required ones to the command's
// example. The returned function builds a spec from the flags.
func addParamFlags(cmd *cobra.Command, spec fault.Spec) func() (fault.Spec, error) {
	flags := cmd.Flags()
	params := fault.Params(spec)
	flagName := func(p fault.Param) string { return strings.ReplaceAll(p.Name, "_", "-") }
	for _, p := range params {
		usage := p.Help + "; a `value` from " + p.Range()
		switch {
		case p.Unit == fault.UnitBool:
			flags.Bool(flagName(p), false, p.Help)
		case p.Required:
			flags.String(flagName(p), "", usage+" (required)")
			cmd.Example += " --" + flagName(p) + " " + p.Unit.Example()
		default:
			flags.String(flagName(p), p.Unit.Format(p.Default), usage)
		}
	}
	return func() (fault.Spec, error) {
		values := map[string]string{}
		for _, p := range params {
			if text := flags.Lookup(flagName(p)).Value.String(); text != "" {
				values[p.Name] = text
			}
		}
		return fault.New(spec.Kind().Name, values)
	}
}

func newChaosHeal(ports *address) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "heal [FAULT]",
		Short:   "End one fault, or all of them",
		Example: "  hearsay chaos heal\n  hearsay chaos heal k3vq7a",
	}
	cmd.ValidArgsFunction = firstArgs(1, completeWith(func(ctx context.Context, _ string) (ids []string) {
		list, _ := ports.admins().First().Faults(ctx)
		for _, f := range list.Faults {
			ids = append(ids, f.ID)
		}
		return ids
	}))
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		if slices.Equal(ids, []string{everything}) {
			ids = nil
		}
		list, responded, err := listFaults(cmd, ports)
		if err != nil {
			return err
		}
		incomplete := checkPorts(cmd.Context(), ports, list, responded)
		if len(ids) > 0 && !slices.ContainsFunc(list.Faults, func(f fault.Fault) bool { return f.ID == ids[0] }) {
			return notFound("there is no fault %s; 'hearsay chaos list' shows all", ids[0])
		}
		healErr := healFaults(cmd.Context(), ports, ids...)
		if _, refused := errors.AsType[*client.Error](healErr); refused {
			return healErr
		}
		if incomplete := cmp.Or(incomplete, healErr); incomplete != nil {
			return fmt.Errorf("the nodes that responded were healed, but the others may still have faults: %w", incomplete)
		}
		if len(list.Faults) > 0 && outputFormat(cmd) != "json" {
			fmt.Fprintf(cmd.OutOrStdout(), "Healed %s.\n", plural(cmp.Or(len(ids), len(list.Faults)), "fault"))
		}
		return printFaults(cmd, ports)
	}
	return cmd
}

func newChaosList(ports *address) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the active faults",
		Example: "  hearsay chaos list\n  hearsay chaos list --output json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, responded, err := listFaults(cmd, ports)
			if err != nil {
				return err
			}
			if len(list.Faults) == 0 { // "No faults" is only true if every node responded
				if err := checkPorts(cmd.Context(), ports, list, responded); err != nil {
					return fmt.Errorf("the nodes that responded have no faults, but the others may have some: %w", err)
				}
			}
			return list.print(cmd)
		},
	}
}

// healFaults ends the faults with these ids, or all faults, at every admin port.
func healFaults(ctx context.Context, ports *address, ids ...string) error {
	heal := func(_ int, admin *client.Admin) error { return admin.Heal(ctx, ids...) }
	return errors.Join(ports.admins().ForEach(heal)...)
}

type faultList client.FaultList

// listFaults merges the fault lists of all admin ports, and counts the ports that responded.
func listFaults(cmd *cobra.Command, ports *address) (all faultList, responded int, err error) {
	lists, _, err := askAll(cmd, ports, (*client.Admin).Faults)
	all.Faults = []fault.Fault{}
	for _, l := range lists {
		all.Nodes = append(all.Nodes, l.Nodes...)
		all.Regions = append(all.Regions, l.Regions...)
		all.Down = append(all.Down, l.Down...)
		for _, f := range l.Faults {
			if !slices.ContainsFunc(all.Faults, func(other fault.Fault) bool { return other.ID == f.ID }) {
				all.Faults = append(all.Faults, f)
			}
		}
	}
	return all, len(lists), err
}

func printFaults(cmd *cobra.Command, ports *address) error {
	l, _, err := listFaults(cmd, ports)
	if err != nil {
		return err
	}
	return l.print(cmd)
}

// print prints the faults, and a warning for each node that may have others.
func (l faultList) print(cmd *cobra.Command) error {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(l.Down))) {
		fmt.Fprintf(cmd.ErrOrStderr(), "skipped: %s is down; when it returns, it gets the faults that are active then\n", name)
	}
	return printResult(cmd, faultList{Faults: l.Faults})
}

func (l faultList) String() string {
	if len(l.Faults) == 0 {
		return "No faults are active."
	}
	rows := []string{"FAULT\tKIND\tWHERE\tENDS IN"}
	for _, f := range l.Faults {
		rows = append(rows, row(f.ID, fault.Describe(f.Spec), f.Where(), f.EndsIn.Round(time.Second)))
	}
	return table(rows)
}

// listMembers returns the region of each member by its name, according to the first admin port that
// responds. It may have to try several, because a node that a fault has stopped does not respond.
func listMembers(ctx context.Context, ports *address) map[string]string {
	for _, admin := range ports.admins() {
		s, err := admin.Status(ctx)
		if err != nil {
			continue
		}
		members := map[string]string{}
		for _, m := range s.Freshness.Members {
			members[m.Name] = m.Region
		}
		return members
	}
	return nil
}

// listPlaces returns the sorted names of all members and regions.
func listPlaces(ctx context.Context, ports *address) (nodes, regions []string) {
	members := listMembers(ctx, ports)
	return slices.Sorted(maps.Keys(members)), slices.Compact(slices.Sorted(maps.Values(members)))
}

// checkGroups returns an error if a member is in two groups of a partition, once by its name and
// once by its region. It warns of members that are in no group, because writes pass through them.
func checkGroups(cmd *cobra.Command, ports *address, groups [][]string) error {
	members := listMembers(cmd.Context(), ports)
	var outside []string
	for _, name := range slices.Sorted(maps.Keys(members)) {
		count := 0
		for _, group := range groups {
			if slices.Contains(group, name) || slices.Contains(group, members[name]) {
				count++
			}
		}
		if count > 1 {
			return usageError("%s and its region %s are in different groups, "+
				"but a node can be in only one; list the region's other nodes instead", name, members[name])
		}
		if count == 0 {
			outside = append(outside, name)
		}
	}
	if len(outside) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: writes still pass between the groups through the nodes that are in no group: %s\n",
			strings.Join(outside, ", "))
	}
	return nil
}

// checkPlaces returns an error if one of names is unknown, or if ports lacks the admin port of a
// member, because that member would not learn of the fault.
func checkPlaces(cmd *cobra.Command, ports *address, names []string) error {
	list, responded, err := listFaults(cmd, ports)
	if err != nil {
		return err
	}
	nodes, regions := listPlaces(cmd.Context(), ports)
	if nodes == nil { // faults have stopped all nodes
		nodes = slices.Compact(slices.Sorted(slices.Values(list.Nodes)))
		regions = slices.Compact(slices.Sorted(slices.Values(list.Regions)))
	}
	known := slices.Concat(nodes, regions, list.Nodes) // a drained node runs, but is no member
	for _, name := range names {
		if !slices.Contains(known, name) {
			return usageError("there is no region or node %q; there are %s", name, strings.Join(slices.Concat(regions, nodes), ", "))
		}
	}
	return checkPorts(cmd.Context(), ports, list, responded)
}

// checkPorts returns an error unless the admin ports that responded account for every member of the
// cluster. list and responded are the results of listFaults.
func checkPorts(ctx context.Context, ports *address, list faultList, responded int) error {
	nodes, _ := listPlaces(ctx, ports)
	missing := slices.DeleteFunc(nodes, func(name string) bool { return slices.Contains(list.Nodes, name) })
	if len(missing) > 0 && responded < len(ports.hosts) {
		return noResponse("no admin port answers for %s: faults involve all nodes; start what is down, or fix --admin",
			strings.Join(missing, ", "))
	}
	if len(missing) > 0 {
		return usageError("--admin lacks the admin ports of %s: list those of all nodes, with commas, or give that of 'hearsay console'",
			strings.Join(missing, ", "))
	}
	return nil
}
