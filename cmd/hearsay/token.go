package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/node/server/auth"
)

func newToken() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Create, list and revoke the tokens of clients",
		Long: `Edit a token file, which has the name, the scopes and the hash of each token. These commands
contact no node. Give every node a copy of the file with 'hearsay node --tokens-file'; a node applies
a change to its copy within about a second.

Scopes:
  read     read and list keys
  write    write and delete keys; create, rename and delete namespaces
  metrics  read metrics and status
  admin    everything, including backups and changes of membership`,
		Example: `  hearsay token create ops --scope admin --tokens-file tokens.json > ops.token
  hearsay token create shop --scope read,write --namespaces carts,sessions --tokens-file tokens.json
  hearsay token revoke shop --tokens-file tokens.json`,
	}
	file := cmd.PersistentFlags().String("tokens-file", "tokens.json", "the token file")
	return group(cmd, newTokenCreate(file), newTokenList(file), newTokenRevoke(file))
}

func newTokenCreate(file *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Add a token and print its secret",
		Long: `Add a token to the token file, which is created if necessary, and print the token's secret.
Only the hash of the secret is stored, so the secret cannot be shown again.

With --namespaces, the token can use only those namespaces, and cannot rename or delete any. An id
always means the same namespace. A title means the namespace that has the title at the time of
each request, and a token with the scope write may create that namespace.`,
		Example: `  hearsay token create ops --scope admin > ops.token
  export CLOUDFLARE_API_TOKEN=$(hearsay token create shop --scope read,write --namespaces carts)
  hearsay token create prometheus --scope metrics --output json`,
	}
	scopes := cmd.Flags().StringSlice("scope", nil, "what the token may do: read, write, metrics or admin, separated by commas (required)")
	completeFlag(cmd, "scope", cobra.FixedCompletions(scopeNames(auth.Scopes()), cobra.ShellCompDirectiveNoFileComp))
	namespaces := cmd.Flags().StringSlice("namespaces", nil,
		"ids or titles of the only namespaces that the token may use, separated by commas (default all)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		t := auth.Token{Name: args[0]}
		created := tokenSecret{Name: args[0]}
		for _, s := range *scopes {
			t.Scopes = append(t.Scopes, auth.Scope(s))
		}
		if cmd.Flags().Changed("namespaces") { // an empty list is an error, and must not mean all
			t.Namespaces = append([]string{}, *namespaces...)
		}
		if t.Scopes == nil {
			return usageError("no scope given; add --scope with read, write, metrics or admin")
		}
		create := func(f *auth.File) (err error) {
			if created.Secret, err = f.Create(t); err != nil {
				return usageError("%w", err)
			}
			return nil
		}
		if err := auth.UpdateFile(*file, create); err != nil {
			return err
		}
		return printData(cmd, created)
	}
	return cmd
}

type tokenSecret struct {
	Name   string `json:"name"`
	Secret string `json:"secret"`
}

func (t tokenSecret) String() string { return t.Secret }

func newTokenList(file *string) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the tokens, with their scopes and namespaces",
		Example: "  hearsay token list\n  hearsay token list --tokens-file /etc/hearsay/tokens.json --output json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			f, err := auth.ReadFile(*file)
			if err != nil {
				return fmt.Errorf("--tokens-file: %w", err)
			}
			return printResult(cmd, tokenList(f))
		},
	}
}

type tokenList auth.File

func (l tokenList) String() string {
	rows := []string{"NAME\tSCOPES\tNAMESPACES"}
	for _, t := range l.Tokens {
		namespaces := "(all)"
		if t.Limited() {
			namespaces = strings.Join(t.Namespaces, ",")
		}
		rows = append(rows, row(t.Name, strings.Join(scopeNames(t.Scopes), ","), namespaces))
	}
	return table(rows)
}

func scopeNames(scopes []auth.Scope) (names []string) {
	for _, s := range scopes {
		names = append(names, string(s))
	}
	return names
}

func newTokenRevoke(file *string) *cobra.Command {
	return &cobra.Command{
		Use:   "revoke NAME",
		Short: "Remove a token",
		Long: `Remove a token from the token file. A node accepts the token until its own copy of the file has
changed, so copy the file to every node.`,
		Example: "  hearsay token revoke shop",
		ValidArgsFunction: firstArgs(1, completeWith(func(context.Context, string) (names []string) {
			f, _ := auth.ReadFile(*file) // a shell cannot show the error
			for _, t := range f.Tokens {
				names = append(names, t.Name)
			}
			return names
		})),
		RunE: func(cmd *cobra.Command, args []string) error {
			err := auth.UpdateFile(*file, func(f *auth.File) error { return f.Revoke(args[0]) })
			if errors.Is(err, auth.ErrNoToken) {
				return notFound("%s has no token %q; 'hearsay token list' shows all", *file, args[0])
			}
			if err != nil {
				return err
			}
			return printResult(cmd, revokedToken{Name: args[0], File: *file})
		},
	}
}

type revokedToken struct {
	Name string `json:"name"`
	File string `json:"file"`
}

func (t revokedToken) String() string {
	return fmt.Sprintf("Removed %s from %s. Copy the file to every node.", t.Name, t.File)
}
