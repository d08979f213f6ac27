package main

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"hearsay/node/profile"
)

// addProfileFlags adds the flags of a command that runs nodes.
func addProfileFlags(cmd *cobra.Command, cfg *profile.Config) {
	cmd.Flags().Var(&cfg.Default, "profile", "how stale reads are: fast, workers-kv or adversarial; 'hearsay kv namespace profile' explains and overrules it")
	cmd.Flags().Var(&cfg.OwnWrites, "own-writes", "whether a region reads its own writes at once under workers-kv: promised or unpromised")
	cmd.Flags().Var(&cfg.Quota, "quota", "daily limits of each node under workers-kv: free, or some of reads=N,writes=N,deletes=N,lists=N (default none)")
	cmd.Flags().Uint64Var(&cfg.Seed, "profile-seed", 0, "seed that decides for how long a profile hides each key")
	completeFlag(cmd, "profile", profileNames())
}

func addSimProfile(cmd *cobra.Command, p *profile.Profile) {
	cmd.Flags().Var(p, "profile", "how stale reads are, without a SCENARIO: fast, workers-kv or adversarial")
	completeFlag(cmd, "profile", profileNames())
}

func profileNames() cobra.CompletionFunc {
	return cobra.FixedCompletions(profile.Names(), cobra.ShellCompDirectiveNoFileComp)
}

type profileSetting struct {
	Profile string `json:"profile"`
}

func (s profileSetting) String() string { return s.Profile }

func newNamespaceProfile(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "profile [TITLE]",
		Short: "Show or change how stale the reads of a namespace or of the cluster are",
		Long: `Show or change the profile of a namespace. Without a namespace, it is that of the cluster.

  fast          A node shows a write as soon as it arrives.
  workers-kv    A node caches each read for its cacheTtl, 60 s by default, also "not found".
                An uncached read can miss a write of another region for up to 6 s.
                A second write to a key within a second gets 429.
  adversarial   After a write in another region, a key keeps its old value for half to all of
                the propagation bound. Then it shows its newest value, however recent.

Under workers-kv and adversarial, lists lag by half to all of the propagation bound, even in
the region of the writer. Under workers-kv they lag by at most 60 s.

A namespace without a profile follows the cluster. A cluster without one follows --profile of
each node. A change spreads like any write, survives restarts, and shows all that was hidden.`,
		Example: `  hearsay kv namespace profile notes --set adversarial
  hearsay kv namespace profile notes --unset
  hearsay kv namespace profile --set workers-kv`,
	}
	find := addNamespace(cmd, c)
	set := cmd.Flags().String("set", "", "the new profile: fast, workers-kv or adversarial")
	unset := cmd.Flags().Bool("unset", false, "remove the profile")
	exclude(cmd, "set", "unset")
	completeFlag(cmd, "set", profileNames())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r := request{method: http.MethodGet, root: "profile"}
		switch {
		case *unset:
			r.method = http.MethodDelete
		case cmd.Flags().Changed("set"):
			if _, err := profile.Parse(*set); err != nil {
				return usageError("--set is %q, %w", *set, err)
			}
			r.method, r.json = http.MethodPut, profileSetting{*set}
		}
		if len(args) > 0 || cmd.Flags().Changed("namespace-id") {
			ns, err := find(cmd.Context(), args)
			if err != nil {
				return err
			}
			r.root, r.path = "", []string{ns.ID, "profile"}
		}
		var result profileSetting
		if _, err := c.call(cmd.Context(), r, &result); err != nil {
			return fmt.Errorf("profile: %w", err)
		}
		return printResult(cmd, result)
	}
	return cmd
}
