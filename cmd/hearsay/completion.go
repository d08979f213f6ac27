package main

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

const (
	completionWait = 3 * time.Second
	maxCompletions = 100
)

// completeWith completes with names from the running cluster. Without one, it offers nothing.
func completeWith(list func(ctx context.Context, typed string) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		if setFromEnv(cmd.Flags(), os.Getenv) != nil { // cobra skips this for completions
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
func firstArgs(n int, of cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) >= n {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return of(cmd, args, typed)
	}
}

func completeFlag(cmd *cobra.Command, flag string, with cobra.CompletionFunc) {
	if err := cmd.RegisterFlagCompletionFunc(flag, with); err != nil {
		panic("hearsay: completion of an unknown flag: " + err.Error())
	}
}

// The functions below ignore errors, because a shell cannot show them.

func namespaceNames(c *kvFlags, name func(namespace) string) cobra.CompletionFunc {
	return completeWith(func(ctx context.Context, _ string) (names []string) {
		all, _ := c.namespaces(ctx)
		for _, ns := range all {
			names = append(names, name(ns))
		}
		return names
	})
}

func title(ns namespace) string { return ns.Title }

func (t *target) keyNames() cobra.CompletionFunc {
	return firstArgs(1, completeWith(func(ctx context.Context, typed string) (names []string) {
		if t.find(ctx) != nil {
			return nil
		}
		var some listedKeys
		query := url.Values{"prefix": {typed}, "limit": {strconv.Itoa(maxCompletions)}}
		_, _ = t.call(ctx, request{method: http.MethodGet, path: []string{t.id, "keys"}, query: query}, &some)
		for _, k := range some {
			names = append(names, k.Name)
		}
		return names
	}))
}

func memberNames(port *string) cobra.CompletionFunc {
	return completeWith(func(ctx context.Context, _ string) []string {
		names, _ := listPlaces(ctx, *port)
		return names
	})
}
