package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"hearsay/node/client"
	"hearsay/node/io/bounded"
	"hearsay/node/security/secret"
)

// credentials are the flags with which a command and a node recognize each other.
type credentials struct {
	token string
	tls   *tls.Config // nil without --tls-ca-file
	// transport uses tls. It is nil, for the default, without --tls-ca-file.
	transport http.RoundTripper
}

// addCredentials adds --token, --token-file and --tls-ca-file to flags.
func addCredentials(flags *pflag.FlagSet) *credentials {
	c := &credentials{}
	flags.Var((*secretFlag)(&c.token), "token", "secret of a token, for nodes that have --tokens-file; "+
		"other users of this machine can see a command line, so prefer HEARSAY_TOKEN or --token-file")
	flags.Var(&fileFlag{secret: true, use: c.setToken}, "token-file", "file that contains the secret of a token")
	flags.Var(&fileFlag{use: c.setCA}, "tls-ca-file",
		"PEM file with the CA that signed the nodes' certificates; with it, an address without a scheme means https")
	flags.Lookup("token").Annotations = map[string][]string{insteadOf: {"token-file"}}
	flags.Lookup("token-file").Annotations = map[string][]string{insteadOf: {"token"}}
	return c
}

func (c *credentials) setToken(text []byte) error {
	c.token = strings.TrimSpace(string(text))
	if strings.HasPrefix(c.token, secret.ClusterKeyPrefix) {
		return errors.New("which has the cluster key; that is only for nodes, so give a file with a secret from 'hearsay token create'")
	}
	if c.token == "" || strings.ContainsAny(c.token, " \t\r\n") {
		return errors.New("want a file that contains only the secret that 'hearsay token create' printed")
	}
	return nil
}

func (c *credentials) setCA(pem []byte) (err error) {
	if c.tls, err = client.TLSConfig(pem); err != nil {
		return err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = c.tls.Clone() // the transport modifies it
	c.transport = transport
	return nil
}

// url adds the default scheme to an address that has none. A token leaves the machine unencrypted
// only if the address says http://, so that forgetting --tls-ca-file does not reveal the token to
// the network.
func (c *credentials) url(address string) string {
	switch {
	case strings.Contains(address, "://"):
		return address
	case c.tls != nil, c.token != "" && !isLoopback(address):
		return "https://" + address
	}
	return "http://" + address
}

// isLoopback reports whether an address without a scheme names the loopback interface.
func isLoopback(address string) bool {
	u, err := url.Parse("//" + address)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// A secretFlag is a flag whose value never appears in help or in errors.
type secretFlag string

func (s *secretFlag) Type() string { return "secret" }

func (s *secretFlag) String() string {
	if *s == "" {
		return ""
	}
	return secret.Hidden
}

// Set never fails, because the error for an invalid flag quotes its value.
func (s *secretFlag) Set(text string) error {
	*s = secretFlag(strings.TrimSpace(text))
	return nil
}

// A fileFlag is a flag that names a file.
type fileFlag struct {
	path   string
	secret bool                       // whether the file contains a secret
	use    func(content []byte) error // receives the content of the file
}

// errNoSecretFile means that the value of a flag for a secret file names no file. The value may
// then be the secret itself, in any form, so it must not be quoted.
var errNoSecretFile = errors.New("give the path of a file, not its contents (the value is not shown, because it may be a secret)")

func (f *fileFlag) Type() string   { return "file" }
func (f *fileFlag) String() string { return f.path }

func (f *fileFlag) Set(path string) error {
	if f.secret {
		if err := checkSecretFile(path); err != nil {
			return err
		}
	}
	f.path = path
	content, err := bounded.ReadText(path, bounded.MaxConfig)
	if err != nil {
		return err
	}
	return f.use(content)
}

// A keyFileFlag is a flag for the path of a key, which a node reads by itself and reloads.
type keyFileFlag string

func (f *keyFileFlag) Type() string   { return "file" }
func (f *keyFileFlag) String() string { return string(*f) }

func (f *keyFileFlag) Set(path string) error {
	*f = keyFileFlag(path)
	if path == "" {
		return nil
	}
	return checkSecretFile(path)
}

func checkSecretFile(path string) error {
	if _, err := os.Stat(path); err != nil {
		return fmt.Errorf("%w; %w", errors.Unwrap(err), errNoSecretFile)
	}
	return nil
}
