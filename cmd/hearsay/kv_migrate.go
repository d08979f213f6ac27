package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/migrate"
)

const copyHelp = `

cloudflare:ACCOUNT_ID needs CLOUDFLARE_API_TOKEN, and follows CLOUDFLARE_API_BASE_URL.
Missing namespaces are created. Keys are overwritten, and none is deleted. An interrupted
command prints the --resume that continues it.`

func newImport(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import SOURCE",
		Short: "Copy namespaces from wrangler's files, its local state or Cloudflare",
		Long: `Copy namespaces into the cluster, with metadata and expirations. SOURCE is one of:

  .wrangler/state        the local KV of wrangler or Miniflare; ids become titles
  TITLE.json             the input of 'wrangler kv bulk put', or the output of 'bulk get'
  FOLDER                 such files, as 'hearsay kv export' writes them
  cloudflare:ACCOUNT_ID  an account at Cloudflare

Files are checked before anything is written.` + copyHelp,
		Example: `  hearsay kv import .wrangler/state
  hearsay kv import cloudflare:$CLOUDFLARE_ACCOUNT_ID --namespace sessions

  wrangler kv key list --binding KV --remote > keys.json
  wrangler kv bulk get keys.json --binding KV --remote > values.json
  hearsay kv import values.json --keys keys.json --as notes`,
	}
	run := addCopy(cmd, c)
	listing := cmd.Flags().String("keys", "", "output of 'wrangler kv key list', with the metadata and expirations that 'bulk get' leaves out")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		account, err := c.cloudflare(args[0])
		var from []migrate.Source
		switch {
		case err != nil:
		case account != nil:
			from, err = account.Sources(cmd.Context())
		default:
			from, err = migrate.Open(args[0], *listing)
		}
		if err != nil {
			return err
		}
		return run(c.account(), from, false)
	}
	return cmd
}

func newExport(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export DESTINATION",
		Short: "Copy namespaces to files for wrangler, or to Cloudflare",
		Long: `Copy namespaces out of the cluster, with metadata and expirations. DESTINATION is one of:

  FOLDER                 a new folder, with a TITLE.json for 'wrangler kv bulk put' for each
  cloudflare:ACCOUNT_ID  an account at Cloudflare` + copyHelp,
		Example: `  hearsay kv export dump && wrangler kv bulk put dump/notes.json --binding KV --local
  hearsay kv export cloudflare:$CLOUDFLARE_ACCOUNT_ID --namespace notes --as notes-staging`,
	}
	run := addCopy(cmd, c)
	completeFlag(cmd, "namespace", namespaceNames(c, title))
	force := cmd.Flags().BoolP("force", "f", false, "do not ask before writing to Cloudflare")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		account, err := c.cloudflare(args[0])
		if err != nil {
			return err
		}
		node, warned := c.account(), false
		node.Do = func(r *http.Request) (*http.Response, error) {
			r.Header.Set("Hearsay-Max-Staleness", "604800") // any maximum shows the writes that a profile hides
			resp, err := c.do(r)
			if err == nil && !warned {
				warned = warnIfStale(c.stderr(), resp.Header.Get("Hearsay-Staleness"))
			}
			return resp, err
		}
		from, err := node.Sources(cmd.Context())
		if err != nil {
			return err
		}
		if account != nil {
			return run(account, from, !*force)
		}
		return run(migrate.Directory(args[0]), from, false)
	}
	return cmd
}

// usualStaleness is in seconds. A node that hears from all members stays below it.
const usualStaleness = 5

func warnIfStale(stderr io.Writer, staleness string) (warned bool) {
	missing := "writes of any age"
	if seconds, err := strconv.ParseFloat(staleness, 64); seconds > usualStaleness {
		missing = fmt.Sprintf("writes of the last %.0f seconds", seconds)
	} else if err == nil || staleness == "" {
		return false
	}
	fmt.Fprintf(stderr, "warning: the export may lack %s, because the node is behind; see %s\n", missing, hints("'hearsay cluster status'"))
	return true
}

func (c *kvFlags) account() *migrate.Account {
	return &migrate.Account{URL: c.api.url + accountPath, Do: c.do, Log: c.stderr()}
}

func cloudflareURL() string {
	return strings.TrimSuffix(cmp.Or(os.Getenv("CLOUDFLARE_API_BASE_URL"), "https://api.cloudflare.com/client/v4"), "/")
}

// cloudflare returns nil if arg is a path.
func (c *kvFlags) cloudflare(arg string) (*migrate.Account, error) {
	id, ok := strings.CutPrefix(arg, "cloudflare:")
	if !ok {
		return nil, nil
	}
	token := os.Getenv("CLOUDFLARE_API_TOKEN")
	switch {
	case id == "":
		return nil, usageError("want cloudflare:ACCOUNT_ID; 'wrangler whoami' shows the id")
	case token == "":
		return nil, usageError("CLOUDFLARE_API_TOKEN is empty; set it to a token for Workers KV")
	}
	base := cloudflareURL()
	fmt.Fprintf(c.stderr(), "using the account %s at %s\n", id, base) // the variable may still name a node
	return &migrate.Account{
		URL: base + "/accounts/" + url.PathEscape(id), Token: token, Do: (&http.Client{Timeout: c.timeout}).Do, Log: c.stderr(),
	}, nil
}

// addCopy adds the flags of both directions, and returns the function that copies.
func addCopy(cmd *cobra.Command, node *kvFlags) func(to migrate.Destination, from []migrate.Source, ask bool) error {
	var c copyReport
	only := cmd.Flags().StringP("namespace", "n", "", "title of the one namespace to copy (default all)")
	as := cmd.Flags().String("as", "", "another title for it at the destination")
	cmd.Flags().Var(&c.At, "resume", "continue after this position of an interrupted command")
	return func(to migrate.Destination, all []migrate.Source, ask bool) error {
		from, err := selectSources(all, *only, *as)
		if err != nil {
			return err
		}
		renamed := *as != "" && *as != cmp.Or(*only, all[0].Title)
		if !renamed && strings.HasPrefix(cmd.Flags().Arg(0), "cloudflare:") && cloudflareURL() == node.api.url+"/client/v4" {
			return usageError("source and destination are both %s; unset CLOUDFLARE_API_BASE_URL to reach Cloudflare", node.api.url)
		}
		if ask {
			if err := confirm(cmd, fmt.Sprintf("Overwrite keys of %q in this account?", from), "--force"); err != nil {
				return err
			}
		}
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		tick := newTicker(cmd)
		c.Progress = func() { tick("%s: %s, at %s", cmd.Name(), plural(c.Keys, "key"), &c.At) }
		if err = c.Run(ctx, to, from); err == nil {
			return printResult(cmd, c)
		}
		if ctx.Err() != nil {
			err = errors.New("interrupted")
		}
		switch {
		case errors.Is(err, migrate.ErrNoResume):
			return fmt.Errorf("%w; start again without --resume", err)
		case c.At != migrate.Position{}:
			return fmt.Errorf("%w\nThe %s is incomplete. To continue, repeat the command with --resume %s", err, cmd.Name(), &c.At)
		}
		return err
	}
}

func selectSources(all []migrate.Source, only, as string) ([]migrate.Source, error) {
	from := slices.DeleteFunc(slices.Clone(all), func(s migrate.Source) bool { return only != "" && s.Title != only })
	switch {
	case len(all) == 0:
		return nil, notFound("the source has no namespaces")
	case len(from) == 0:
		return nil, notFound("the source has no namespace %q, only %q; --as sets the title at the destination", only, all)
	case as != "" && len(from) > 1:
		return nil, usageError("--as needs one namespace; pick one of %q with --namespace", all)
	}
	from[0].Title = cmp.Or(as, from[0].Title)
	return from, nil
}

type copyReport struct{ migrate.Copy }

func (c copyReport) String() string {
	text := fmt.Sprintf("copied %s of %s", plural(c.Keys, "key"), strings.Join(c.Namespaces, ", "))
	if c.Expired > 0 {
		text += fmt.Sprintf("\nleft out %s, expired or about to expire", plural(c.Expired, "key"))
	}
	return text
}
