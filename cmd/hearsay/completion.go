package main

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/client"
)

const (
	// completionWait is how long a completion waits for the cluster.
	completionWait = 3 * time.Second
	// maxCompletions is the number of keys that a completion offers at most.
	maxCompletions = 100
)

// completeWith returns a shell completion that offers the names which list fetches from the running
// cluster. If no cluster is running, it offers nothing.
func completeWith(list func(ctx context.Context, typed string) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		if setFromEnv(cmd.Flags(), os.Getenv) != nil { // cobra does not run PersistentPreRunE for completions
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, stop := context.WithTimeout(cmd.Context(), completionWait)
		defer stop()
		names := slices.DeleteFunc(list(ctx, typed), func(name string) bool { return !strings.HasPrefix(name, typed) })
		slices.Sort(names)
		return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp
	}
}

// firstArgs limits a completion to the first n arguments.
func firstArgs(n int, completion cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) >= n {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return completion(cmd, args, typed)
	}
}

func completeFlag(cmd *cobra.Command, flag string, completion cobra.CompletionFunc) {
	if err := cmd.RegisterFlagCompletionFunc(flag, completion); err != nil {
		panic("hearsay: completion of an unknown flag: " + err.Error())
	}
}

// The functions below ignore errors, because a shell cannot show them.

func namespaceNames(f *kvFlags, name func(client.Namespace) string) cobra.CompletionFunc {
	return completeWith(func(ctx context.Context, _ string) (names []string) {
		account, err := f.account()
		if err != nil {
			return nil
		}
		all, _ := account.Namespaces(ctx)
		for _, ns := range all {
			names = append(names, name(ns))
		}
		return names
	})
}

func title(ns client.Namespace) string { return ns.Title }

func (t *target) keyNames() cobra.CompletionFunc {
	return firstArgs(1, completeWith(func(ctx context.Context, typed string) (names []string) {
		account, err := t.open(ctx)
		if err != nil {
			return nil
		}
		keys, _, _ := account.List(ctx, t.id, typed, "")
		for _, k := range keys[:min(len(keys), maxCompletions)] {
			names = append(names, k.Name)
		}
		return names
	}))
}

func memberNames(ports *address) cobra.CompletionFunc {
	return completeWith(func(ctx context.Context, _ string) []string {
		names, _ := listPlaces(ctx, ports)
		return names
	})
}
