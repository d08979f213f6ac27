package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/security/certs"
)

// The periods for which certificates are valid, in days.
const (
	defaultNodeDays = 365
	defaultCADays   = 10 * 365
	maxCertDays     = 100 * 365
)

func newCerts() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "certs",
		Short: "Create and rotate the certificates and the key of a cluster",
		Long: `Create and rotate the files that secure a cluster: a CA, certificates for the nodes, and the
cluster key. These commands only write files in --dir. Copy the files to the nodes, which
reload them when they change. No file is replaced without --renew or --rotate.

Keep ca.key off the nodes, because whoever has it can join the cluster. Certificates from
another tool work too, if they have the DNS name ` + certs.PeerName + `.`,
		Example: `  hearsay certs ca
  hearsay certs key
  hearsay certs node us-east-1 --host kv.example.com,10.0.0.1`,
	}
	dir := new(certs.Dir)
	cmd.PersistentFlags().StringVar((*string)(dir), "dir", "certs", "directory for the files")
	return group(cmd, newCertsCA(dir), newCertsNode(dir), newCertsKey(dir))
}

func newCertsCA(dir *certs.Dir) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ca",
		Short: "Create or rotate the cluster's certificate authority",
		Long: `Create the cluster's certificate authority (CA) as ca.crt and ca.key. Nodes and clients
need ca.crt, as --tls-ca-file.

To replace the CA without downtime, finish each of these steps everywhere before the next:
  1. --rotate add replaces ca.key, and lists both CAs in ca.crt. Give ca.crt to all nodes and clients.
  2. Renew the certificate of every node.
  3. --rotate retire removes the previous CA from ca.crt. Give ca.crt to all nodes and clients.`,
		Example: `  hearsay certs ca
  hearsay certs ca --rotate add`,
	}
	until := addDays(cmd, defaultCADays)
	step := cmd.Flags().String("rotate", "", "step of a rotation: add or retire")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		r := certsResult{Files: []string{dir.CAFile(), dir.CAKeyFile()}}
		var err error
		if r.Expires, err = until(); err != nil {
			return err
		}
		switch *step {
		case "":
			err = dir.CreateCA(r.Expires)
		case "add":
			err = dir.AddCA(r.Expires)
			r.Next = "Give ca.crt to all nodes and clients, and only then renew the certificates of the nodes."
		case "retire":
			r.Expires, err = dir.RetireCA()
			r.Files = r.Files[:1]
			r.Next = "Give ca.crt to all nodes and clients."
		default:
			return usageError("--rotate is %q, want add or retire", *step)
		}
		return r.print(cmd, err, "--rotate add")
	}
	return cmd
}

func newCertsNode(dir *certs.Dir) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "node NAME",
		Short: "Create or renew the certificate of a node",
		Long: `Create NAME.crt and NAME.key, which a node needs as --tls-cert-file and --tls-key-file. NAME only names
the files, and several nodes may share them.

The certificate is always valid for ` + certs.PeerName + `, which is all that other nodes and
the hearsay command check, and for localhost, 127.0.0.1 and ::1. Add the names and addresses
that other clients use with --host. Anyone who can connect to the node can read them.`,
		Example: `  hearsay certs node us-east-1 --host kv.example.com,10.0.0.1
  hearsay certs node pods --host '*.kv.default.svc' --days 90
  hearsay certs node us-east-1 --renew`,
	}
	hosts := cmd.Flags().StringSlice("host", nil,
		"DNS names, wildcards and IP addresses at which clients reach the node, separated by commas")
	until := addDays(cmd, defaultNodeDays)
	renew := cmd.Flags().Bool("renew", false, "replace the certificate and its key; without --host, keep its hosts")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name := args[0]
		if err := certs.CheckNode(name, *hosts); err != nil {
			return usageError("%w", err)
		}
		end, err := until()
		if err != nil {
			return err
		}
		issue := dir.CreateNode
		if *renew {
			issue = dir.RenewNode
		}
		r := certsResult{Files: []string{dir.CertFile(name), dir.KeyFile(name)}}
		cert, err := issue(name, *hosts, end)
		if err == nil {
			r.Hosts = certs.Hosts(cert)
			r.Expires = cert.NotAfter
		}
		return r.print(cmd, err, "--renew")
	}
	return cmd
}

func newCertsKey(dir *certs.Dir) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "key",
		Short: "Create or rotate the cluster key",
		Long: `Create cluster.key, which all nodes need as --cluster-key-file. It encrypts the UDP packets between
nodes, and signs bookmarks. The file may list several keys: the first one is used, and all are
accepted.

To replace the key without downtime, give the file to all nodes after each of these steps:
  1. --rotate add adds a new key, which the nodes accept but do not use yet.
  2. --rotate promote makes the nodes use the new key.
  3. --rotate retire removes the previous key. Bookmarks that it signed become invalid.`,
		Example: `  hearsay certs key
  hearsay certs key --rotate add`,
	}
	step := cmd.Flags().String("rotate", "", "step of a rotation: add, promote or retire")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		r := certsResult{Files: []string{dir.ClusterKeyFile()}}
		var keys certs.Keys
		var err error
		switch *step {
		case "":
			keys, err = dir.CreateKey()
		case "add":
			keys, err = dir.AddKey()
			r.Next = "Give the file to all nodes, and then continue with --rotate promote."
		case "promote":
			keys, err = dir.PromoteKey()
			r.Next = "Give the file to all nodes. Once clients no longer need their old bookmarks, finish with --rotate retire."
		case "retire":
			keys, err = dir.RetireKey()
			r.Next = "Give the file to all nodes."
		default:
			return usageError("--rotate is %q, want add, promote or retire", *step)
		}
		r.Keys = keys.IDs()
		return r.print(cmd, err, "--rotate add")
	}
	return cmd
}

// addDays adds the flag --days. The returned function gives the end of that period.
func addDays(cmd *cobra.Command, defaultDays int) func() (time.Time, error) {
	days := cmd.Flags().Int("days", defaultDays, "number of days for which the certificate is valid")
	return func() (time.Time, error) {
		if *days < 1 || *days > maxCertDays {
			return time.Time{}, usageError("--days is %d, want 1 to %d", *days, maxCertDays)
		}
		return time.Now().UTC().AddDate(0, 0, *days).Truncate(time.Second), nil
	}
}

type certsResult struct {
	Files   []string  `json:"files"`
	Hosts   []string  `json:"hosts,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
	Keys    []string  `json:"keys,omitempty"` // ids, as in a node's log and metrics
	Next    string    `json:"next,omitempty"` // what the operator has to do now
}

// print prints r, or returns err with advice. replace is the flag that replaces existing files.
func (r certsResult) print(cmd *cobra.Command, err error, replace string) error {
	switch {
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("%w; use %s to replace it, or choose another --dir", err, replace)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w; check --dir, or see 'hearsay certs --help' for how to create the file", err)
	case err != nil:
		return err
	}
	return printResult(cmd, r)
}

func (r certsResult) String() string {
	text := "Wrote " + strings.Join(r.Files, " and ") + "."
	if !r.Expires.IsZero() {
		text += " The certificate expires on " + r.Expires.Format(time.DateOnly) + "."
	}
	if r.Hosts != nil {
		text += "\nHosts: " + strings.Join(r.Hosts, ", ")
	}
	if r.Keys != nil {
		text += " Key ids: " + strings.Join(r.Keys, ", ") + "."
	}
	return strings.TrimSpace(text + "\n" + r.Next)
}
