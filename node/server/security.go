package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"hearsay/node/kv/bookmark"
	"hearsay/node/security/certs"
	"hearsay/node/server/internal/transport"
	"hearsay/node/server/reload"
)

// Security names the files with a node's certificates and keys. The node reloads them when they
// change, and keeps the previous contents if the new ones are unusable. The zero value means no
// encryption.
type Security struct {
	// Cert, Key and CA are PEM files with the node's certificate, its key and the cluster's CAs;
	// see certs.ParseIdentity. If they are set, all ports use TLS, and the peer port requires a
	// certificate from the other end too.
	Cert, Key, CA string
	// ClusterKey is a file with the secrets that encrypt memberlist's packets and sign bookmarks;
	// see certs.ParseKeys. TLS requires it. Without it, anyone can forge a bookmark that makes
	// clients wait.
	ClusterKey string
	// APICert and APIKey are an optional second certificate, usually from a public CA. The client
	// port presents it to clients that ask for one of its names.
	APICert, APIKey string
}

// SecurityIn returns the files that 'hearsay certs' creates in dir for a node.
func SecurityIn(dir certs.Dir, name string) Security {
	return Security{Cert: dir.CertFile(name), Key: dir.KeyFile(name), CA: dir.CAFile(), ClusterKey: dir.ClusterKeyFile()}
}

// URL returns the URL of the HTTP port at address, or "" if address is empty.
func (c Security) URL(address string) string {
	switch {
	case address == "":
		return ""
	case c.Cert != "":
		return "https://" + address
	}
	return "http://" + address
}

// missing returns the flags that a node lacks to secure all its traffic.
func (c Security) missing() (flags []string) {
	for _, f := range []struct{ flag, path string }{
		{"--tls-cert-file", c.Cert},
		{"--tls-key-file", c.Key},
		{"--tls-ca-file", c.CA},
		{"--cluster-key-file", c.ClusterKey},
	} {
		if f.path == "" {
			flags = append(flags, f.flag)
		}
	}
	return flags
}

func (c Security) validate() error {
	if (c.APICert == "") != (c.APIKey == "") {
		return errors.New("server: Security.APICert (--api-tls-cert-file) and Security.APIKey (--api-tls-key-file) must be set together")
	}
	wantsTLS := c.Cert != "" || c.Key != "" || c.CA != "" || c.APICert != ""
	if missing := c.missing(); wantsTLS && missing != nil {
		return fmt.Errorf("server: TLS also needs %s; 'hearsay certs' creates the files", strings.Join(missing, ", "))
	}
	return nil
}

// Check returns an error if a node could not start with these files.
func (c Security) Check() error {
	_, err := c.open("")
	return err
}

// credentials are the current contents of the files of a Security. A field is nil if its files are
// not set.
type credentials struct {
	identity   *reload.Value[*certs.Identity]
	public     *reload.Value[*tls.Certificate] // Security.APICert
	keys       *reload.Value[clusterKeys]
	defaultKey bookmark.Key  // signs bookmarks if keys is nil
	refusedTLS atomic.Uint64 // failed handshakes on the HTTP ports
}

// clusterKeys are the keys that are derived from the cluster key file.
type clusterKeys struct {
	ids        []string
	memberlist [][]byte
	bookmarks  bookmark.Key
}

func (c Security) open(cluster string) (*credentials, error) {
	creds := &credentials{defaultKey: bookmark.NewKey(cluster, nil)}
	var err error
	if c.Cert != "" {
		parse := func(files [][]byte) (*certs.Identity, error) {
			cert, key, ca := files[0], files[1], files[2]
			return certs.ParseIdentity(cert, key, ca)
		}
		if creds.identity, err = reload.Open(parse, c.Cert, c.Key, c.CA); err != nil {
			return nil, fmt.Errorf("--tls-cert-file %s, --tls-key-file %s, --tls-ca-file %s: %w", c.Cert, c.Key, c.CA, err)
		}
	}
	if c.APICert != "" {
		parse := func(files [][]byte) (*tls.Certificate, error) {
			cert, key := files[0], files[1]
			return certs.ParsePublic(cert, key)
		}
		if creds.public, err = reload.Open(parse, c.APICert, c.APIKey); err != nil {
			return nil, fmt.Errorf("--api-tls-cert-file %s, --api-tls-key-file %s: %w", c.APICert, c.APIKey, err)
		}
	}
	if c.ClusterKey != "" {
		parse := func(files [][]byte) (clusterKeys, error) {
			k, err := certs.ParseKeys(files[0])
			return clusterKeys{
				ids:        k.IDs(),
				memberlist: k.Derive("memberlist", cluster),
				bookmarks:  bookmark.NewKey(cluster, k.Derive("bookmark", cluster)...),
			}, err
		}
		if creds.keys, err = reload.Open(parse, c.ClusterKey); err != nil {
			return nil, fmt.Errorf("--cluster-key-file %s: %w", c.ClusterKey, err)
		}
	}
	return creds, nil
}

func (c *credentials) bookmarkKey() bookmark.Key {
	if c.keys == nil {
		return c.defaultKey
	}
	return c.keys.Get().bookmarks
}

// configure secures the peer port.
func (c *credentials) configure(cfg *transport.Config) {
	if c.identity != nil {
		cfg.Identity = c.identity.Get
	}
	if c.keys != nil {
		cfg.Keys = c.keys.Get().memberlist
	}
}

// watch reloads the files until ctx is done, and passes new keys for memberlist to setKeys.
func (c *credentials) watch(ctx context.Context, log *zap.Logger, setKeys func([][]byte) error) {
	var watches sync.WaitGroup
	defer watches.Wait()
	start := func(what string, watch func(context.Context, func(error)), describe func() zap.Field) {
		log.Info("loaded the "+what, describe())
		watches.Go(func() {
			watch(ctx, func(err error) {
				if err != nil {
					log.Error("cannot reload the "+what+"; the previous one stays in force", zap.Error(err))
					return
				}
				log.Info("reloaded the "+what, describe())
			})
		})
	}
	if c.identity != nil {
		start("certificate", c.identity.Watch, func() zap.Field { return zap.Time("expires", c.identity.Get().Expires) })
	}
	if c.public != nil {
		start("certificate of the client port", c.public.Watch, func() zap.Field {
			return zap.Time("expires", c.public.Get().Leaf.NotAfter)
		})
	}
	if c.keys != nil {
		watch := func(ctx context.Context, report func(error)) {
			c.keys.Watch(ctx, func(err error) { report(errors.Join(err, setKeys(c.keys.Get().memberlist))) })
		}
		start("cluster key", watch, func() zap.Field { return zap.Strings("keys", c.keys.Get().ids) })
	}
}

// Describe implements prometheus.Collector. Like collector, it describes nothing.
func (*credentials) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c *credentials) Collect(metrics chan<- prometheus.Metric) {
	out := metricWriter(metrics)
	expires := func(certificate string, at time.Time) {
		out.gauge("tls_certificate_expiry_timestamp_seconds", "Unix time at which a certificate in use expires.",
			float64(at.Unix()), prometheus.Labels{"certificate": certificate})
	}
	if c.identity != nil {
		id := c.identity.Get()
		expires("node", id.Expires)
		expires("ca", id.CAExpires)
		out.reloadFailing("tls", c.identity.Failing())
		out.counter("http_tls_failures_total", "TLS handshakes that failed on the HTTP ports.", c.refusedTLS.Load(), nil)
	}
	if c.public != nil {
		expires("api", c.public.Get().Leaf.NotAfter)
		out.reloadFailing("api-tls", c.public.Failing())
	}
	if c.keys != nil {
		for i, id := range c.keys.Get().ids {
			out.gauge("cluster_key_info", "Always 1, for each cluster key. The key at position 0 signs, and all are accepted.",
				1, prometheus.Labels{"key": id, "position": fmt.Sprint(i)})
		}
		out.reloadFailing("cluster-key", c.keys.Failing())
	}
}

func (w metricWriter) reloadFailing(file string, failing bool) {
	w.gauge("file_reload_failing", "1 while a file is unusable, so that its previous contents stay in force, else 0.",
		flagValue(failing), prometheus.Labels{"file": file})
}

// A securer adds TLS to a connection.
type securer func(conn net.Conn) net.Conn

// operatorSecurer returns the securer of the admin and monitor ports, or nil if the node has no
// certificate.
func (c *credentials) operatorSecurer() securer { return c.newSecurer(nil) }

// clientSecurer is like operatorSecurer, but also offers Security.APICert.
func (c *credentials) clientSecurer() securer { return c.newSecurer(c.public) }

// newSecurer returns a securer that presents the certificate public, unless that is nil, to clients
// that ask for one of its names, and the node's certificate to all others.
//
// The ports speak only HTTP/1.1. The budget assumes one request on each connection, whereas HTTP/2
// would allow hundreds.
func (c *credentials) newSecurer(public *reload.Value[*tls.Certificate]) securer {
	if c.identity == nil {
		return nil
	}
	config := &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: []string{"http/1.1"},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if public != nil {
				if cert := public.Get(); cert.Leaf.VerifyHostname(hello.ServerName) == nil {
					return cert, nil
				}
			}
			return c.identity.Get().Certificate, nil
		},
	}
	return func(conn net.Conn) net.Conn { return c.serveTLS(conn, config) }
}

func (c *credentials) serveTLS(conn net.Conn, config *tls.Config) net.Conn {
	secured := transport.NewTLSConn(conn, tls.Server, config)
	return &httpsConn{TLSConn: secured, handshake: sync.OnceValue(func() error {
		err := secured.Handshake()
		if err == nil || errors.Is(err, io.EOF) { // a health check may only connect
			return err
		}
		c.refusedTLS.Add(1)
		if plain, ok := errors.AsType[tls.RecordHeaderError](err); ok && plain.Conn != nil {
			fmt.Fprint(conn, plainHTTPResponse)
		}
		return io.EOF // net/http would try to respond to other errors
	})}
}

// plainHTTPResponse has the error format of both the client port and the admin port.
const plainHTTPResponse = "HTTP/1.0 400 This port requires TLS\r\nContent-Type: application/json\r\n\r\n" +
	`{"success":false,"error":"` + useTLS + `","errors":[{"code":10000,"message":"` + useTLS + `"}]}` + "\n"

const useTLS = "This port requires TLS. Use an https:// address, and --tls-ca-file if the cluster has its own CA."

// An httpsConn runs the handshake in its first Read, and so under the deadline for the header of
// the first request.
type httpsConn struct {
	*transport.TLSConn
	handshake func() error
}

func (c *httpsConn) Read(p []byte) (int, error) {
	if err := c.handshake(); err != nil {
		return 0, err
	}
	return c.TLSConn.Read(p)
}
