package nodetest

import (
	"net/http"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/io/bounded"
	"hearsay/node/security/certs"
	"hearsay/node/server"
)

// NewCerts creates a CA, a cluster key and a certificate named "node" in a temporary directory.
func NewCerts(t testing.TB) certs.Dir {
	t.Helper()
	dir := certs.Dir(t.TempDir())
	until := time.Now().AddDate(1, 0, 0)
	err := dir.CreateCA(until)
	if err == nil {
		_, err = dir.CreateKey()
	}
	if err == nil {
		_, err = dir.CreateNode("node", nil, until)
	}
	if err != nil {
		t.Fatalf("create certificates: %v", err)
	}
	return dir
}

// TLS secures the ports of all nodes with the files of NewCerts. Cluster.Client then trusts the CAs
// that dir had at the start. The gateway does not use TLS.
func TLS(dir certs.Dir) Option {
	return func(cfg *Config) { cfg.Node.Security = server.SecurityIn(dir, "node") }
}

// newTransport returns a transport for clients of nodes with these settings, or nil for the
// default.
func newTransport(s server.Security) (http.RoundTripper, error) {
	if s.CA == "" {
		return nil, nil
	}
	ca, err := bounded.ReadText(s.CA, bounded.MaxConfig)
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig, err = client.TLSConfig(ca)
	return transport, err
}
