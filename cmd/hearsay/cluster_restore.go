package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/operate"
	"hearsay/node/client"
)

func newClusterRestore(ports *address) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Merge a backup into a cluster, or undo the changes to one namespace",
		Long: `Restore a backup into a running cluster, as new writes. A damaged file changes nothing, and an
interrupted restore can be repeated. There are two modes.

A merge, without --namespace, keeps the latest write or deletion of each key, and clients may keep
writing. It also applies the renames and deletions of namespaces that the cluster has missed. A
cluster forgets a deletion after about ten minutes, so a merge needs --revive to write keys that
may have been deleted here. That includes the backup of another cluster, unless this one has no
namespaces yet. A merge needs all members, and fails with a list of keys if it has overwritten a
write that was on its way from another node. To fill a new cluster, restore the newest backup
first, and the others with --revive.

An undo, with --namespace, makes the keys of that namespace exactly what they are in the backup,
and touches nothing else. It reverts later writes, and deletes the keys that were created since.
It shows what will change and asks first. It works while members are down, but then exits with 1,
because their latest writes may escape it. A deleted namespace returns under a new id, which the
command prints.`,
		Example: `  hearsay cluster restore all.backup
  hearsay cluster restore all.backup --namespace config --prefix flags/
  hearsay cluster restore all.backup --namespace config --as config-yesterday`,
	}
	var opt client.RestoreOptions
	cmd.Flags().StringVar(&opt.Namespace, "namespace", "", "undo the changes to the namespace that has this title or id in the backup")
	cmd.Flags().StringVar(&opt.Prefix, "prefix", "", "with --namespace, undo only the keys that begin with this")
	cmd.Flags().StringVar(&opt.As, "as", "", "with --namespace, write to this namespace instead, and create it if necessary")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&opt.Revive, "revive", false, "in a merge, also write absent keys that may have been deleted since the backup")
	cmd.Flags().DurationVar(&opt.Wait, "wait", client.DefaultRestoreWait, "how long to wait for the writes of other nodes")
	cmd.Flags().BoolVar(&opt.DryRun, "dry-run", false, "only show what would change")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if files[0] == "-" {
			return usageError("%s cannot read standard input, because it reads FILE several times; save the backup to a file",
				cmd.CommandPath())
		}
		if opt.Wait <= 0 {
			return usageError("--wait is %v, want more than 0", opt.Wait)
		}
		for _, name := range []string{"namespace", "prefix", "as"} {
			switch f := cmd.Flag(name); {
			case f.Changed && f.Value.String() == "": // as from an unset variable, which must not widen the restore
				return usageError("--%s is empty; give it a value, or leave it out", name)
			case f.Changed && opt.Namespace == "":
				return usageError("--%s needs --namespace", name)
			}
		}
		return runRestore(cmd, ports, files[0], opt, *yes)
	}
	return cmd
}

// runRestore verifies the file, previews the restore with a dry run, and then restores it.
func runRestore(cmd *cobra.Command, ports *address, file string, opt client.RestoreOptions, yes bool) error {
	b, err := checkBackup(cmd, file)
	if err != nil {
		return err
	}
	node, err := chooseNode(cmd, ports)
	if err != nil {
		return err
	}
	r := restoreReport{
		File:    file,
		Cluster: b.Cluster,
		Taken:   b.Taken,
		DryRun:  opt.DryRun,
		undo:    opt.Namespace != "",
		lacks:   backupWarning(b),
	}
	if r.undo {
		if r.Unheard, err = operate.AwaitWrites(cmd.Context(), node.Admin, opt.Wait); err != nil {
			return err
		}
	}

	send := func(label string, dryRun bool) error {
		opt.DryRun = dryRun
		return readWithProgress(cmd, label, file, func(in io.Reader) (err error) {
			r.RestoreReport, err = node.Restore(cmd.Context(), in, opt)
			return err
		})
	}
	if err := send("preview", true); err != nil {
		return err
	}
	if r.DryRun {
		return printResult(cmd, r)
	}
	fmt.Fprint(cmd.ErrOrStderr(), r.preview())
	changesExisting := r.Namespaces == 0 && r.Written+r.Deleted > 0
	if r.undo && changesExisting && !yes {
		if err := confirm(cmd, "Return these keys to their state at "+r.Taken.Format(time.RFC3339)+"?", "--yes"); err != nil {
			return err
		}
	}

	err = send("restore", false)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Message != "" {
		r.Error = e.Message // the node responded, so the report still says what it restored
	} else if err != nil {
		return fmt.Errorf("the restore is not confirmed, so repeat it: %w", err)
	}
	return errors.Join(printResult(cmd, r), cmp.Or(err, r.incomplete()))
}

// incomplete returns an error if writes may have escaped an undo. A namespace that the undo has
// created has no such writes.
func (r restoreReport) incomplete() error {
	if len(r.Unheard) == 0 || r.Namespaces > 0 {
		return nil
	}
	return fmt.Errorf("the undo may be incomplete without the latest writes of %s; repeat it once all members are up",
		strings.Join(r.Unheard, ", "))
}

type restoreReport struct {
	File    string    `json:"file"`
	Cluster string    `json:"cluster"` // name of the cluster in which the backup was taken
	Taken   time.Time `json:"taken"`
	DryRun  bool      `json:"dry_run"`
	// Unheard names the members whose latest writes an undo may have missed.
	Unheard []string `json:"unheard,omitempty"`
	client.RestoreResponse
	undo  bool   // false for a merge
	lacks string // see backupWarning
}

// preview returns the lines that describe a restore before it happens.
func (r restoreReport) preview() string {
	var text strings.Builder
	list := func(format string, keys client.KeyList) {
		if keys.Count > 0 {
			fmt.Fprintf(&text, format+": %v\n", plural(keys.Count, "key"), keys)
		}
	}
	if r.undo {
		list("returns %s to the saved value", r.Replaced)
		list("adds %s that only the backup has", r.Added)
		list("deletes %s for which the backup has no value", r.Removed)
		list("leaves out %s whose saved value has expired", r.Expired)
		if r.Foreign {
			fmt.Fprintf(&text, "warning: the backup is of another cluster, named %q\n", r.Cluster)
		}
		if r.lacks != "" {
			fmt.Fprintf(&text, "warning: the backup %s\n", r.lacks)
		}
		return text.String()
	}
	list("replaces or deletes %s", r.Replaced)
	if r.DryRun {
		list("only --revive writes %s that may have been deleted since the backup", r.MaybeDeleted)
	}
	return text.String()
}

func (r restoreReport) String() string {
	text := fmt.Sprintf("%s: %s written, %d deleted", r.File, plural(r.Written, "key"), r.Deleted)
	if r.DryRun {
		text = fmt.Sprintf("%s%s: dry run; a restore writes %s and deletes %d", r.preview(), r.File, plural(r.Written, "key"), r.Deleted)
	}

	kept := "unchanged, because the cluster has the same write, or a later write or deletion"
	expired := "restored as deleted"
	if r.undo {
		kept = "unchanged"
		expired = "left out"
	}
	for _, part := range []struct {
		n          uint64
		noun, what string
	}{
		{r.Kept, "key", kept},
		{r.MaybeDeleted.Count, "key", "left out as possibly deleted"},
		{r.Expired.Count, "key", expired + ", because the value has expired"},
		{r.NoNamespace, "key", "left out, because the namespace is deleted"},
		{r.Namespaces, "namespace", "created"},
		{r.Merged, "namespace", "merged into another one with the same title"},
	} {
		if part.n > 0 {
			text += fmt.Sprintf("; %s %s", plural(part.n, part.noun), part.what)
		}
	}

	lines := append([]string{text}, r.Notes.Lines()...)
	if r.Superseded.Count > 0 {
		lines = append(lines, fmt.Sprintf("left out, because the cluster has, or may have, a later or concurrent write or deletion: %v", r.Superseded))
	}
	if r.Expired.Count > 0 {
		lines = append(lines, fmt.Sprintf("expired: %v", r.Expired))
	}
	if !r.DeletionsSince.IsZero() {
		lines = append(lines, fmt.Sprintf("the backup contains no deletions from before %s, "+
			"so keys that its cluster deleted earlier may remain here", r.DeletionsSince.Format(time.RFC3339)))
	}
	if r.DryRun && len(r.Unheard) > 0 {
		lines = append(lines, fmt.Sprintf("warning: the latest writes of %s have not arrived, so they may escape the undo",
			strings.Join(r.Unheard, ", ")))
	}
	return strings.Join(lines, "\n")
}
