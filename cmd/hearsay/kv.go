package main

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

func newKV() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Read and write keys, with the commands of 'wrangler kv'",
		Long: `Read and write keys over the REST API of one node. Commands and options are those of
'wrangler kv'. The default node is the first one of 'hearsay dev'.

Listings are tables on a terminal. Elsewhere they are wrangler's JSON, unless --output is given.

By default a write that its region does not confirm succeeds with a warning. With --write region
or --write all it fails instead, but may still take effect. Repeat it at any node, with the same
--request-id if it had one.`,
		Example: `  hearsay kv namespace create notes
  hearsay kv key put hello world --namespace notes
  hearsay kv key get hello --namespace notes --api 127.0.0.1:8709

  # Read your own write at another node. It waits until the write arrives, or fails.
  hearsay kv key put hello again --namespace notes --bookmark ./seen
  hearsay kv key get hello --namespace notes --bookmark ./seen --api 127.0.0.1:8709`,
	}
	c := addClient(cmd)
	cmd.PersistentFlags().Bool("remote", false, "has no effect; scripts for wrangler pass it")
	return group(cmd, newNamespace(c), newKey(c), newBulk(c), newWhy(c), newImport(c), newExport(c))
}

// A target is the namespace of a command.
type target struct {
	*kvFlags
	id, title string
	writes    bool // suggest to create a missing namespace
}

func addTarget(cmd *cobra.Command, c *kvFlags) *target {
	t := &target{kvFlags: c}
	cmd.Flags().StringVar(&t.id, "namespace-id", "", "id of the namespace")
	cmd.Flags().StringVarP(&t.title, "namespace", "n", "", "title of the namespace, instead of its id")
	exclude(cmd, "namespace-id", "namespace")
	completeFlag(cmd, "namespace", namespaceNames(c, title))
	completeFlag(cmd, "namespace-id", namespaceNames(c, func(ns namespace) string { return ns.ID + "\t" + ns.Title }))
	return t
}

// find looks a title up only once. Then t.id is set.
func (t *target) find(ctx context.Context) error {
	switch {
	case t.id != "":
		return nil
	case t.title == "":
		return errNoNamespace()
	}
	ns, err := t.namespaceByTitle(ctx, t.title)
	if t.writes && exitCode(err) == exitNotFound {
		err = fmt.Errorf("%w; create it with 'hearsay kv namespace create %q --api %s'", err, t.title, t.api.url)
	}
	t.id = ns.ID
	return err
}

func errNoNamespace() error {
	return usageError("no namespace; add --namespace TITLE or --namespace-id ID ('hearsay kv namespace list' shows them)")
}

type namespace struct {
	ID                  string `json:"id"`
	Title               string `json:"title"`
	SupportsURLEncoding bool   `json:"supports_url_encoding"`
}

func (ns namespace) String() string { return ns.ID }

type namespaces []namespace

func (all namespaces) String() string {
	var rows []string
	for _, ns := range all {
		rows = append(rows, row(ns.ID, ns.Title))
	}
	return table(rows)
}

const namespacePage = 100

func (c *kvFlags) namespaces(ctx context.Context) (namespaces, error) {
	all := namespaces{}
	for page := 1; ; page++ {
		var some namespaces
		_, err := c.call(ctx, request{method: http.MethodGet, query: url.Values{
			"per_page": {strconv.Itoa(namespacePage)}, "page": {strconv.Itoa(page)}, "order": {"title"}, "direction": {"asc"},
		}}, &some)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
		if len(some) < namespacePage {
			return all, nil
		}
	}
}

func (c *kvFlags) namespaceByTitle(ctx context.Context, title string) (namespace, error) {
	all, err := c.namespaces(ctx)
	if err != nil {
		return namespace{}, err
	}
	var titles []string
	for _, ns := range all {
		if ns.Title == title {
			return ns, nil
		}
		titles = append(titles, ns.Title)
	}
	return namespace{}, notFound("%s has no namespace %q%s", c.api.url, title, didYouMean(similar(title, titles)))
}

func newNamespace(c *kvFlags) *cobra.Command {
	return group(&cobra.Command{
		Use:     "namespace",
		Short:   "Create, list, rename and delete namespaces, and set their profiles",
		Example: "  hearsay kv namespace create notes\n  hearsay kv namespace list",
	}, newNamespaceCreate(c), newNamespaceList(c), newNamespaceRename(c), newNamespaceDelete(c), newNamespaceProfile(c))
}

func newNamespaceCreate(c *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "create TITLE",
		Short:   "Create a namespace and print its id",
		Example: "  hearsay kv namespace create notes",
		RunE: func(cmd *cobra.Command, args []string) error {
			var ns namespace
			if _, err := c.call(cmd.Context(), request{method: http.MethodPost, json: map[string]string{"title": args[0]}}, &ns); err != nil {
				return fmt.Errorf("create namespace %q: %w", args[0], err)
			}
			return printResult(cmd, ns)
		},
	}
}

func newNamespaceList(c *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List all namespaces, with their ids",
		Example: "  hearsay kv namespace list\n  hearsay kv namespace list --output json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := c.namespaces(cmd.Context())
			if err != nil {
				return fmt.Errorf("list namespaces: %w", err)
			}
			return printListing(cmd, all)
		},
	}
}

// addNamespace returns the namespace whose title is the argument, or that of --namespace-id.
func addNamespace(cmd *cobra.Command, c *kvFlags) func(ctx context.Context, args []string) (namespace, error) {
	cmd.ValidArgsFunction = firstArgs(1, namespaceNames(c, title))
	id := cmd.Flags().String("namespace-id", "", "id of the namespace, instead of its title")
	return func(ctx context.Context, args []string) (namespace, error) {
		switch {
		case *id != "" && len(args) > 0:
			return namespace{}, usageError("%q and --namespace-id exclude each other; give one", args[0])
		case *id != "":
			return namespace{ID: *id, Title: *id}, nil
		case len(args) == 0:
			return namespace{}, usageError("no namespace; add its title or --namespace-id ID")
		}
		return c.namespaceByTitle(ctx, args[0])
	}
}

func newNamespaceRename(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "rename [TITLE]",
		Short:   "Change the title of a namespace; its id and keys stay",
		Example: "  hearsay kv namespace rename notes --new-name letters",
	}
	find := addNamespace(cmd, c)
	to := cmd.Flags().String("new-name", "", "the new title (required)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *to == "" {
			return usageError("no new title; add --new-name TITLE")
		}
		ns, err := find(cmd.Context(), args)
		if err != nil {
			return err
		}
		r := request{method: http.MethodPut, path: []string{ns.ID}, json: map[string]string{"title": *to}}
		if _, err := c.call(cmd.Context(), r, &ns); err != nil {
			return fmt.Errorf("rename namespace %q: %w", ns.Title, err)
		}
		return printResult(cmd, ns)
	}
	return cmd
}

func newNamespaceDelete(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "delete [TITLE]",
		Short:   "Delete a namespace with all its keys, and print its id",
		Example: "  hearsay kv namespace delete notes --skip-confirmation",
	}
	find := addNamespace(cmd, c)
	yes := cmd.Flags().BoolP("skip-confirmation", "y", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ns, err := find(cmd.Context(), args)
		if err != nil {
			return err
		}
		if !*yes {
			if err := confirm(cmd, fmt.Sprintf("Delete namespace %s (%s) with all its keys?", ns.Title, ns.ID), "--skip-confirmation"); err != nil {
				return err
			}
		}
		if _, err := c.call(cmd.Context(), request{method: http.MethodDelete, path: []string{ns.ID}}, nil); err != nil {
			return fmt.Errorf("delete namespace %q: %w", ns.Title, err)
		}
		return printResult(cmd, ns)
	}
	return cmd
}

// confirm asks the user. flag answers in advance.
func confirm(cmd *cobra.Command, question, flag string) error {
	fmt.Fprintf(cmd.ErrOrStderr(), "%s [y/N] ", question)
	answer, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
	if answer = strings.ToLower(strings.TrimSpace(answer)); answer == "y" || answer == "yes" {
		return nil
	}
	return fmt.Errorf("not confirmed, nothing was done; answer y or add %s", flag)
}
