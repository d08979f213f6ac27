package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"hearsay/node/client"
	"hearsay/node/kv/profile"
)

// addProfileFlags adds --profile and its related flags to a command that runs nodes.
func addProfileFlags(cmd *cobra.Command, cfg *profile.Config) {
	cmd.Flags().Var(&cfg.Default, "profile", "how stale reads are: fast, workers-kv or adversarial; "+
		"'hearsay kv namespace profile' overrides this, and its --help explains the profiles")
	cmd.Flags().Var(&cfg.OwnWrites, "own-writes", "with the profile workers-kv, "+
		"whether a region reads its own writes at once (promised) or only when its cached reads expire (unpromised)")
	cmd.Flags().Var(&cfg.Quota, "quota", "daily limits of each node with the profile workers-kv: "+
		"'free' (those of Cloudflare's free plan), or any of reads=N,writes=N,deletes=N,lists=N (default none)")
	cmd.Flags().Uint64Var(&cfg.Seed, "profile-seed", 0, "seed that determines how long a profile hides each write")
	completeFlag(cmd, "profile", profileNames())
}

func addSimProfile(cmd *cobra.Command, p *profile.Profile) {
	cmd.Flags().Var(p, "profile", "how stale reads are in a run without a SCENARIO: fast, workers-kv or adversarial")
	completeFlag(cmd, "profile", profileNames())
}

func profileNames() cobra.CompletionFunc {
	return cobra.FixedCompletions(profile.Names(), cobra.ShellCompDirectiveNoFileComp)
}

type profileSetting struct {
	Profile string `json:"profile"`
}

func (s profileSetting) String() string { return s.Profile }

func newNamespaceProfile(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "profile [TITLE]",
		Short: "Show or change the profile, which sets how stale reads are",
		Long: `Show or change the profile of a namespace, or of the whole cluster if you name no namespace.
A profile makes reads staler on purpose. It never changes what is stored or replicated.

  fast          A node returns a write as soon as it arrives.
  workers-kv    A node caches each read, including "not found", for its cacheTtl (60 s by default).
                An uncached read can miss a write from another region for up to 6 s.
                A second write to a key within a second fails with status 429.
  adversarial   After a write in another region, a key keeps its old value for between half and all
                of the propagation bound. Then it jumps to its newest value, however recent.

Under workers-kv and adversarial, listings lag by between half and all of the propagation bound,
even in the writer's region. Under workers-kv they lag by at most 60 s.

A namespace without a profile uses the cluster's. If the cluster has none, each node uses its own
--profile. A change replicates like any write, survives restarts, and reveals all hidden writes.`,
		Example: `  hearsay kv namespace profile notes --set adversarial
  hearsay kv namespace profile notes --unset
  hearsay kv namespace profile --set workers-kv`,
	}
	find := addNamespace(cmd, flags)
	set := cmd.Flags().String("set", "", "the new profile: fast, workers-kv or adversarial")
	unset := cmd.Flags().Bool("unset", false, "remove the setting, so that the default applies again")
	exclude(cmd, "set", "unset")
	completeFlag(cmd, "set", profileNames())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, err := profile.Parse(*set); cmd.Flags().Changed("set") && err != nil {
			return usageError("--set is %q, %w", *set, err)
		}
		var ns client.Namespace // an empty id stands for the cluster
		account, err := flags.account()
		if len(args) > 0 || cmd.Flags().Changed("namespace-id") {
			account, ns, err = find(cmd.Context(), args)
		}
		if err != nil {
			return err
		}
		var result profileSetting
		if *unset || *set != "" {
			result.Profile, err = account.SetProfile(cmd.Context(), ns.ID, *set)
		} else {
			result.Profile, err = account.Profile(cmd.Context(), ns.ID)
		}
		if err != nil {
			return fmt.Errorf("profile: %w", err)
		}
		return printResult(cmd, result)
	}
	return cmd
}
