package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/io/atomicfile"
	"hearsay/node/io/bounded"
	"hearsay/node/kv"
)

// defaultAPI is the client port of the first node of 'hearsay dev'.
const defaultAPI = "127.0.0.1:8701"

const writeLevelUsage = "how far a write must replicate before it succeeds; " +
	"if that takes too long, prefer-region settles for local, while region and all fail"

// kvFlags are the flags that all 'hearsay kv' commands share.
type kvFlags struct {
	api      address
	bookmark string // path of a file, or empty
	timeout  time.Duration
	level    choice
	stderr   func() io.Writer // receives warnings
}

func addKVFlags(cmd *cobra.Command) *kvFlags {
	f := &kvFlags{
		api:    address{hosts: []string{defaultAPI}, credentials: addCredentials(cmd.PersistentFlags())},
		level:  choice{value: node.AckPreferRegion.String(), allowed: node.AckNames()},
		stderr: cmd.ErrOrStderr,
	}
	cmd.PersistentFlags().Var(&f.api, "api", "client port of a node")
	cmd.PersistentFlags().StringVar(&f.bookmark, "bookmark-file", "",
		"file that records what earlier commands have read and written, so that this one sees at least as much at any node")
	cmd.PersistentFlags().DurationVar(&f.timeout, "timeout", time.Minute,
		"how long to wait for each response; with --write all, the node waits at most half of this time for the other regions")
	cmd.PersistentFlags().Var(&f.level, "write", writeLevelUsage)
	completeFlag(cmd, "write", cobra.FixedCompletions(node.AckNames(), cobra.ShellCompDirectiveNoFileComp))
	return f
}

// client returns a client for the first node in --api. The client keeps the bookmark file up to
// date. It also tells the user if a write fell back to level local, or if a profile hid a newer
// write from a read.
func (f *kvFlags) client() (*client.Client, error) {
	if f.timeout <= 0 {
		return nil, usageError("--timeout is %v, want more than 0", f.timeout)
	}
	c := &client.Client{
		URL:       f.api.urls()[0],
		Token:     f.api.token,
		Transport: f.api.transport,
		Timeout:   f.timeout,
		Level:     client.Level(f.level.value),
	}
	if c.Level == client.All { // the node must give up before the client does
		c.WriteWait = min(f.timeout/2, client.MaxWait)
	}
	if f.bookmark != "" {
		text, err := bounded.ReadText(f.bookmark, bounded.MaxConfig)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("--bookmark-file: %w", err)
		}
		c.Session = &client.Session{Bookmark: strings.TrimSpace(string(text))}
	}

	notedHidden := false
	c.OnResponse = func(info client.Info) error {
		if client.Level(info.Consistency) == client.Local && c.Level != client.Local {
			fmt.Fprintf(f.stderr(),
				"warning: only %s has confirmed the write, not its region; use --write region to make that an error, "+
					"and see 'hearsay cluster status'\n", info.Node)
		}
		if info.Hidden && !notedHidden {
			notedHidden = true
			fmt.Fprintf(f.stderr(), "note: the profile %s hides a newer write; see 'hearsay kv namespace profile --help'\n", info.Profile)
		}
		return f.saveBookmark(c.Session)
	}
	return c, nil
}

// account returns the REST API of the node.
func (f *kvFlags) account() (*client.Account, error) {
	c, err := f.client()
	if err != nil {
		return nil, err
	}
	return c.Account(), nil
}

// saveBookmark replaces the bookmark file atomically.
func (f *kvFlags) saveBookmark(session *client.Session) error {
	if session == nil || session.Bookmark == "" {
		return nil
	}
	err := atomicfile.Write(f.bookmark, func(file *os.File) error {
		_, err := file.WriteString(session.Bookmark + "\n")
		return err
	})
	if err != nil {
		return fmt.Errorf("--bookmark-file: %w", err)
	}
	return nil
}

// portFlags has the flag that selects each kind of port.
var portFlags = map[client.Endpoint]string{client.ClientPort: "--api", client.AdminPort: "--admin", client.MonitorPort: "--monitor"}

// findNodeAdvice says what to do if nothing responds at url, which should be a port of the given
// kind.
func findNodeAdvice(url string, port client.Endpoint) string {
	if url == "http://"+defaultAPI || url == defaultGateway {
		return fmt.Sprintf("If no cluster is running, start one with 'hearsay dev' or 'docker compose up'. Otherwise set %s to %s.",
			portFlags[port], port)
	}
	return fmt.Sprintf("Check that the node is running, and that %s is %s. By default a node listens only on loopback. "+
		"If the node has exited, its log says why.", portFlags[port], port)
}

// explainError returns the text of err. For an error of package client, it adds what to do about it
// on the command line.
func explainError(cmd *cobra.Command, err error) string {
	text := err.Error()
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && cmd.Flag("tls-ca-file") != nil {
		return text + "\nCheck that --tls-ca-file is the CA of this cluster, and that the node's certificate is current."
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return text + "\nThis port does not use TLS; start its address with http://."
	}
	if e, ok := errors.AsType[*client.NoResponseError](err); ok && !e.Sent && portFlags[e.Endpoint] != "" {
		return text + "\n" + findNodeAdvice(e.URL, e.Endpoint)
	}

	e, ok := errors.AsType[*client.Error](err)
	if !ok || portFlags[e.Endpoint] == "" {
		return text
	}
	hasToken := cmd.Flag("token") != nil && cmd.Flag("token").Value.String() != ""
	badBookmark := e.Code == kv.CodeBookmarkInvalid || errors.Is(e, client.ErrBookmarkLost)
	switch {
	case errors.Is(e, client.ErrWrongEndpoint):
		return text + "; check " + portFlags[e.Endpoint]
	case errors.Is(e, client.ErrUnauthenticated) && hasToken:
		text += "\nThe node does not know the token. Check that its --tokens-file has it."
	case errors.Is(e, client.ErrUnauthenticated):
		text += "\nThe node requires a token. Set HEARSAY_TOKEN or --token-file to a secret from 'hearsay token create'."
	case e.Status == http.StatusUnprocessableEntity && cmd.Flag("request-id") != nil:
		text += "\nChoose another --request-id."
	case e.Code == kv.CodeBehindBookmark:
		text += "\nThe node may be partitioned from another member. Choose another node with --api, or leave out --bookmark-file."
	case badBookmark && cmd.Flag("bookmark-file") != nil:
		text += fmt.Sprintf("\n--bookmark-file %s: the bookmark is not valid here; remove the file to start a new session",
			cmd.Flag("bookmark-file").Value)
	}
	return text
}
