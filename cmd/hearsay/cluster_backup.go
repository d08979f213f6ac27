package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/migrate"
	"hearsay/node/client"
	"hearsay/node/server/backup"
)

type backupReport struct {
	File string `json:"file"`
	backup.Header
	backup.Totals
}

func (s backupReport) String() string {
	text := fmt.Sprintf("%s: a complete backup of cluster %s, from node %s at %s: %d entries with %d bytes, %s",
		s.File, s.Cluster, s.Name, s.Taken.Format(time.RFC3339), s.Entries, s.Bytes, plural(s.Tombstones, "deleted key"))
	switch behind := s.Taken.Sub(time.Unix(0, s.Resolved.Wall)); {
	case s.Resolved.IsZero():
		text += "\nwarning: it may lack writes of other nodes, of any age"
	case behind > usualStaleness*time.Second:
		text += fmt.Sprintf("\nwarning: it may lack writes of other nodes from the %v before that, because its node had not heard from all members", behind.Round(time.Second))
	}
	return text
}

func newClusterBackup(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Write all data of a node to a file",
		Long: `Write all data that a node holds now to a file, or to standard output with -. That
includes namespaces, large values and deletions. The node keeps running. Recent writes
of other nodes may be missing.

The file gets its name once it is complete. 'hearsay cluster restore' restores it. A copy of a
data folder is no backup: its node takes over the identity of the original.`,
		Example: `  hearsay cluster backup all.backup
  hearsay cluster backup - --admin http://127.0.0.1:8703 | zstd > all.backup.zst
  hearsay cluster backup all.backup --check`,
	}
	check := cmd.Flags().Bool("check", false, "verify the backup in FILE, or in standard input with -, instead of writing one")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		var s backupReport
		var err error
		switch {
		case *check:
			s, err = checkFile(cmd, files[0])
		case files[0] == "-":
			s, err = saveTo(cmd, *port, files[0], cmd.OutOrStdout())
			cmd.SetOut(cmd.ErrOrStderr()) // standard output has the backup
		default:
			s, err = saveFile(cmd, *port, files[0])
		}
		if err != nil {
			return err
		}
		return printResult(cmd, s)
	}
	return cmd
}

// saveFile gives the file its name once it is complete and synced.
func saveFile(cmd *cobra.Command, port, file string) (s backupReport, err error) {
	if _, err := os.Lstat(file); err == nil {
		return s, usageError("%s exists already; choose another name, or remove it", file)
	}
	f, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+".part-*")
	if err != nil {
		return s, err
	}
	s, err = saveTo(cmd, port, file, f)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		return s, errors.Join(err, os.Remove(f.Name()))
	}
	return s, migrate.Sync(filepath.Dir(file))
}

// saveTo also verifies the backup.
func saveTo(cmd *cobra.Command, port, file string, out io.Writer) (backupReport, error) {
	in, err := sendAdmin(cmd.Context(), port, http.MethodGet, client.BackupPath, nil)
	if err != nil {
		return backupReport{}, err
	}
	defer in.Close()
	w := bufio.NewWriterSize(out, 1<<20)
	s, err := checkBackup(cmd, file, io.TeeReader(in, w))
	return s, errors.Join(err, w.Flush())
}

func checkFile(cmd *cobra.Command, file string) (backupReport, error) {
	in, err := openInput(cmd, file)
	if err != nil {
		return backupReport{}, err
	}
	defer in.Close()
	return checkBackup(cmd, file, in)
}

func checkBackup(cmd *cobra.Command, file string, in io.Reader) (backupReport, error) {
	h, t, err := backup.Check(&progressReader{in: in, tick: newTicker(cmd)})
	if err != nil {
		return backupReport{}, fmt.Errorf("%s: %w", file, err)
	}
	return backupReport{file, h, t}, nil
}

type restoreReport struct {
	File    string `json:"file"`
	Cluster string `json:"cluster"` // of the backup
	DryRun  bool   `json:"dry_run"`
	client.RestoreResponse
}

func newClusterRestore(port *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a backup into a cluster, as new writes",
		Long: `Restore a backup into a running cluster, through one of its nodes. The command first checks
the file, and lists the keys whose values it will replace. A damaged file changes nothing.

Each entry becomes a new write. These stay as they are:
  - keys that have a later write or deletion in the cluster (--overwrite replaces them,
    and brings deleted namespaces back)
  - keys that are not in the backup

An absent key counts as deleted if this cluster once had the backup's write. If the backup is
of another cluster, even one with the same name, absent keys are written. A removed node's
backup has writes that the cluster never had, so after about ten minutes the node cannot tell
whether such a key was deleted. The command then lists these keys, leaves them out and fails,
unless you add --revive.

Clients may keep writing. The restore never replaces a later write that its node has received,
but a write that is still in flight from another node can lose. The command waits until it
has heard from all members, and fails with a list of such keys. With --overwrite it does not wait.

Expired entries are left out. Namespaces keep their ids. If another namespace has the same
title now, the keys go there. An interrupted restore can be repeated.`,
		Example: `  hearsay cluster restore all.backup
  hearsay cluster restore removed-4f1c.backup --dry-run
  hearsay cluster restore all.backup --overwrite --admin http://127.0.0.1:8703`,
	}
	overwrite := cmd.Flags().Bool("overwrite", false, "replace later writes and deletions too")
	revive := cmd.Flags().Bool("revive", false, "also write absent keys that may have been deleted since the backup")
	wait := cmd.Flags().Duration("wait", client.DefaultRestoreWait, "longest wait for the writes of other nodes, before and after the restore")
	other := cmd.Flags().Bool("other-cluster", false, "accept a backup of a cluster with another name")
	dry := cmd.Flags().Bool("dry-run", false, "only show what would be written and replaced")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if files[0] == "-" {
			return usageError("%s cannot read standard input, because it reads FILE several times; save the backup to a file", cmd.CommandPath())
		}
		s, err := checkFile(cmd, files[0])
		if err != nil {
			return err
		}
		path := fmt.Sprintf("%s?overwrite=%t&revive=%t&other-cluster=%t&wait=%s&dry-run=", client.RestorePath, *overwrite, *revive, *other, url.QueryEscape(wait.String()))
		r, err := restore(cmd, *port, path+"true", files[0])
		if err == nil && r.Error != "" {
			return errors.New(r.Error)
		}
		if err == nil && !*dry {
			fmt.Fprint(cmd.ErrOrStderr(), r.preview())
			r, err = restore(cmd, *port, path+"false", files[0])
		}
		if err != nil {
			return err
		}
		r.Cluster, r.DryRun = s.Cluster, *dry
		if r.Error == "" {
			return printResult(cmd, r)
		}
		return errors.Join(printResult(cmd, r), errors.New(r.Error))
	}
	return cmd
}

// restore sends the file to the node. If the node responds that the restore has failed, the
// report has the reason and the error is nil.
func restore(cmd *cobra.Command, port, path, file string) (restoreReport, error) {
	r := restoreReport{File: file}
	f, err := os.Open(file)
	if err != nil {
		return r, err
	}
	defer f.Close()
	port, _, _ = strings.Cut(port, ",")
	req, err := http.NewRequestWithContext(cmd.Context(), http.MethodPost, port+path, &progressReader{in: f, tick: newTicker(cmd)})
	if err != nil {
		return r, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return r, noAnswer("no response from %s: %w; the restore is not confirmed, so check --admin and repeat it", port, cause(err))
	}
	defer resp.Body.Close()
	err = json.NewDecoder(io.LimitReader(resp.Body, maxAdminAnswer)).Decode(&r.RestoreResponse)
	if err != nil || resp.StatusCode != http.StatusOK && r.Error == "" {
		return r, fmt.Errorf("%s responded %s without the result of a restore; check --admin and repeat it", port, resp.Status)
	}
	return r, nil
}

// preview returns the lines that describe a restore before it happens.
func (r restoreReport) preview() (text string) {
	if r.Foreign {
		text += "the backup is of another cluster, so keys that are absent here are written\n"
	}
	if r.Replaced.Count > 0 {
		text += fmt.Sprintf("values of %s are replaced: %v\n", plural(r.Replaced.Count, "key"), r.Replaced)
	}
	if r.DryRun && r.MaybeDeleted.Count > 0 {
		text += fmt.Sprintf("only --revive writes %s that may have been deleted since the backup: %v\n", plural(r.MaybeDeleted.Count, "key"), r.MaybeDeleted)
	}
	return text
}

func (r restoreReport) String() string {
	text := fmt.Sprintf("%s: %s written, %d deleted", r.File, plural(r.Written, "key"), r.Deleted)
	if r.DryRun {
		text = fmt.Sprintf("%s%s: dry run; a restore writes %s and deletes %d", r.preview(), r.File, plural(r.Written, "key"), r.Deleted)
	}
	for _, part := range []struct {
		n         uint64
		one, what string
	}{
		{r.Kept, "key", "unchanged, because the cluster has the same write, or a later write or deletion"},
		{r.MaybeDeleted.Count, "key", "left out as possibly deleted"},
		{r.Expired, "key", "left out as expired"},
		{r.NoNamespace, "key", "left out, because the namespace is deleted"},
		{r.Namespaces, "namespace", "created"},
		{r.Merged, "namespace", "merged into another one with the same title"},
	} {
		if part.n > 0 {
			text += fmt.Sprintf("; %s %s", plural(part.n, part.one), part.what)
		}
	}
	return text
}

// A progressReader reports how much was read.
type progressReader struct {
	in   io.Reader
	done int64
	tick func(format string, args ...any)
}

func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	r.done += int64(n)
	r.tick("read %d MiB", r.done>>20)
	return n, err
}
