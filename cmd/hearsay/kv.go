package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/node/client"
	"hearsay/node/io/bounded"
)

func newKV() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Read and write keys, with the commands of 'wrangler kv'",
		Long: `Read and write keys through the REST API of one node, by default the first node of 'hearsay dev'.
The commands and flags match those of 'wrangler kv'.

On a terminal, listings are printed as tables. In a pipe or file they are printed in wrangler's
JSON format, unless you set --output.

By default, a write that its region does not confirm in time succeeds with a warning. With
--write region or --write all it fails instead, but may still take effect. You can then repeat it
at any node, with the same --request-id if it had one.`,
		Example: `  hearsay kv namespace create notes
  hearsay kv key put hello world --namespace notes
  hearsay kv key get hello --namespace notes --api 127.0.0.1:8709

  # Read your own write at another node. The read waits for the write to arrive.
  hearsay kv key put hello again --namespace notes --bookmark-file ./seen
  hearsay kv key get hello --namespace notes --bookmark-file ./seen --api 127.0.0.1:8709`,
	}
	flags := addKVFlags(cmd)
	cmd.PersistentFlags().Bool("remote", false, "ignored; accepted so that scripts written for wrangler work")
	return group(cmd, newNamespace(flags), newKey(flags), newBulk(flags), newWhy(flags), newImport(flags), newExport(flags))
}

// A target is the namespace that a command works on.
type target struct {
	*kvFlags
	id, title string
	writes    bool // the command writes, so an error suggests creating a missing namespace
}

func addTarget(cmd *cobra.Command, flags *kvFlags) *target {
	t := &target{kvFlags: flags}
	cmd.Flags().StringVar(&t.id, "namespace-id", "", "id of the namespace")
	cmd.Flags().StringVarP(&t.title, "namespace", "n", "", "title of the namespace, instead of its id")
	exclude(cmd, "namespace-id", "namespace")
	completeFlag(cmd, "namespace", namespaceNames(flags, title))
	completeFlag(cmd, "namespace-id", namespaceNames(flags, func(ns client.Namespace) string { return ns.ID + "\t" + ns.Title }))
	return t
}

// open returns the node's REST API, and sets t.id.
func (t *target) open(ctx context.Context) (*client.Account, error) {
	account, err := t.account()
	if err != nil {
		return nil, err
	}
	return account, t.resolve(ctx, account)
}

// resolve looks up t.title unless t.id is already set.
func (t *target) resolve(ctx context.Context, account *client.Account) error {
	switch {
	case t.id != "":
		return nil
	case t.title == "":
		return errNoNamespace()
	}
	ns, err := t.namespaceByTitle(ctx, account, t.title)
	if t.writes && errors.Is(err, client.ErrNoNamespace) {
		err = fmt.Errorf("%w; create it with 'hearsay kv namespace create %q --api %s'", err, t.title, &t.api)
	}
	t.id = ns.ID
	return err
}

func errNoNamespace() error {
	return usageError("no namespace given; add --namespace TITLE or --namespace-id ID ('hearsay kv namespace list' shows them)")
}

type namespace client.Namespace

func (ns namespace) String() string { return ns.ID }

type namespaces []client.Namespace

func (all namespaces) String() string {
	var rows []string
	for _, ns := range all {
		rows = append(rows, row(ns.ID, ns.Title))
	}
	return table(rows)
}

// namespaceByTitle returns the namespace with the given title. If there is none, the error suggests
// similar titles.
func (f *kvFlags) namespaceByTitle(ctx context.Context, account *client.Account, title string) (client.Namespace, error) {
	all, err := account.Namespaces(ctx)
	if err != nil {
		return client.Namespace{}, err
	}
	var titles []string
	for _, ns := range all {
		if ns.Title == title {
			return ns, nil
		}
		titles = append(titles, ns.Title)
	}
	for _, ns := range all {
		if ns.ID == title {
			return client.Namespace{}, usageError("%s is the id of the namespace %q; give that title, or use --namespace-id",
				title, ns.Title)
		}
	}
	return client.Namespace{}, fmt.Errorf("%w %q at %s%s", client.ErrNoNamespace, title, &f.api, didYouMean(similar(title, titles)))
}

func newNamespace(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "namespace",
		Short:   "Create, list, rename and delete namespaces, and set their profiles",
		Example: "  hearsay kv namespace create notes\n  hearsay kv namespace list",
	}
	return group(cmd, newNamespaceCreate(flags), newNamespaceList(flags), newNamespaceRename(flags), newNamespaceDelete(flags),
		newNamespaceProfile(flags))
}

func newNamespaceCreate(flags *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "create TITLE",
		Short:   "Create a namespace and print its id",
		Example: "  hearsay kv namespace create notes",
		RunE: func(cmd *cobra.Command, args []string) error {
			account, err := flags.account()
			if err != nil {
				return err
			}
			ns, err := account.CreateNamespace(cmd.Context(), args[0])
			if err != nil {
				return fmt.Errorf("create namespace %q: %w", args[0], err)
			}
			return printResult(cmd, namespace(ns))
		},
	}
}

func newNamespaceList(flags *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List all namespaces, with their ids",
		Example: "  hearsay kv namespace list\n  hearsay kv namespace list --output json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			account, err := flags.account()
			if err != nil {
				return err
			}
			all, err := account.Namespaces(cmd.Context())
			if err != nil {
				return fmt.Errorf("list namespaces: %w", err)
			}
			return printListing(cmd, namespaces(all))
		},
	}
}

// A namespaceFinder returns the node's REST API, and the namespace that a command's argument or its
// flag --namespace-id names.
type namespaceFinder func(ctx context.Context, args []string) (*client.Account, client.Namespace, error)

// addNamespace adds the flag --namespace-id to a command whose argument is the title of a
// namespace.
func addNamespace(cmd *cobra.Command, flags *kvFlags) namespaceFinder {
	cmd.ValidArgsFunction = firstArgs(1, namespaceNames(flags, title))
	id := cmd.Flags().String("namespace-id", "", "id of the namespace, instead of its title")
	return func(ctx context.Context, args []string) (*client.Account, client.Namespace, error) {
		account, err := flags.account()
		switch {
		case err != nil:
			return nil, client.Namespace{}, err
		case *id != "" && len(args) > 0:
			return nil, client.Namespace{}, usageError("%q and --namespace-id exclude each other; give one", args[0])
		case *id != "":
			return account, client.Namespace{ID: *id, Title: *id}, nil
		case len(args) == 0:
			return nil, client.Namespace{}, usageError("no namespace given; add its title or --namespace-id ID")
		default:
			ns, err := flags.namespaceByTitle(ctx, account, args[0])
			return account, ns, err
		}
	}
}

func newNamespaceRename(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "rename [TITLE]",
		Short:   "Change the title of a namespace, keeping its id and keys",
		Example: "  hearsay kv namespace rename notes --new-name letters",
	}
	find := addNamespace(cmd, flags)
	to := cmd.Flags().String("new-name", "", "the new title (required)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *to == "" {
			return usageError("no new title given; add --new-name TITLE")
		}
		account, ns, err := find(cmd.Context(), args)
		if err != nil {
			return err
		}
		renamed, err := account.RenameNamespace(cmd.Context(), ns.ID, *to)
		if err != nil {
			return fmt.Errorf("rename namespace %q: %w", ns.Title, err)
		}
		return printResult(cmd, namespace(renamed))
	}
	return cmd
}

func newNamespaceDelete(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "delete [TITLE]",
		Short: "Delete a namespace with all its keys, and print its id",
		Long: `Delete a namespace with all its keys, and print its id. The deletion is final: the id is never used
again, and a new namespace with the same title starts empty. A node that has not heard of the
deletion yet still acknowledges writes to the namespace, which are then discarded.

The keys are unreachable at once. Reclaiming their disk space on all nodes takes about 22 minutes,
and waits while any member is down.`,
		Example: "  hearsay kv namespace delete notes --skip-confirmation",
	}
	find := addNamespace(cmd, flags)
	yes := cmd.Flags().BoolP("skip-confirmation", "y", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		account, ns, err := find(cmd.Context(), args)
		if err != nil {
			return err
		}
		if !*yes {
			question := fmt.Sprintf("Delete namespace %s (%s) with all its keys?", ns.Title, ns.ID)
			if err := confirm(cmd, question, "--skip-confirmation"); err != nil {
				return err
			}
		}
		if err := account.DeleteNamespace(cmd.Context(), ns.ID); err != nil {
			return fmt.Errorf("delete namespace %q: %w", ns.Title, err)
		}
		return printResult(cmd, namespace(ns))
	}
	return cmd
}

// confirm returns an error unless the user answers yes. flag names the flag that skips the
// question.
func confirm(cmd *cobra.Command, question, flag string) error {
	fmt.Fprintf(cmd.ErrOrStderr(), "%s [y/N] ", question)
	const maxAnswer = 1024
	answer, _ := bufio.NewReader(bounded.Reader(cmd.InOrStdin(), maxAnswer)).ReadString('\n')
	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer == "y" || answer == "yes" {
		return nil
	}
	return fmt.Errorf("not confirmed, nothing was done; answer y or add %s", flag)
}
