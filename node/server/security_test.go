package server_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/node/client"
	"hearsay/node/nodetest"
	"hearsay/node/security/certs"
	"hearsay/node/server"
	"hearsay/node/server/internal/transport"
	"hearsay/node/testsupport/testenv"
)

// overwrite copies a file in place, which is not atomic.
func overwrite(t *testing.T, to, from string) {
	t.Helper()
	if err := os.WriteFile(to, noError(os.ReadFile(from))(t), 0o600); err != nil {
		t.Fatal(err)
	}
}

// A securedNode serves its ports with its own copy of the files of a certs.Dir.
type securedNode struct {
	*server.Server
	files server.Security
	logs  *observer.ObservedLogs
}

func openSecured(t *testing.T, cfg server.Config, dir certs.Dir) securedNode {
	t.Helper()
	own := t.TempDir()
	if err := os.CopyFS(own, os.DirFS(string(dir))); err != nil {
		t.Fatal(err)
	}
	files := server.SecurityIn(certs.Dir(own), "node")
	files.APICert, files.APIKey = cfg.Security.APICert, cfg.Security.APIKey
	core, logs := observer.New(zap.InfoLevel)
	cfg.Security = files
	cfg.Log = zap.New(core)
	cfg.CreateNamespaces = true
	s := open(t, cfg)
	serve(t, s)
	return securedNode{Server: s, files: files, logs: logs}
}

// install overwrites one of the node's files, and waits until the node logs message.
func (n securedNode) install(t *testing.T, to, from, message string) {
	t.Helper()
	before := n.logs.FilterMessageSnippet(message).Len()
	overwrite(t, to, from)
	await(t, "the log line "+message, func() bool { return n.logs.FilterMessageSnippet(message).Len() > before })
}

func (n securedNode) wantMetric(t *testing.T, line string) {
	t.Helper()
	if !strings.Contains(getPath(n.Server, "/metrics"), "\n"+line+"\n") {
		t.Errorf("the metrics lack %s", line)
	}
}

// trusting returns a transport that trusts the current CAs of dir, and opens a connection for each
// request.
func trusting(t *testing.T, dir certs.Dir) *http.Transport {
	t.Helper()
	cas := noError(os.ReadFile(dir.CAFile()))(t)
	return &http.Transport{TLSClientConfig: noError(client.TLSConfig(cas))(t), DisableKeepAlives: true}
}

// Three nodes get a new CA, new certificates and a new cluster key, one node and one file at a
// time. Meanwhile, a session writes at level region to each node in turn, and reads from the next
// one.
func TestRotationUnderLoad(t *testing.T) {
	testenv.LongOnly(t, "waits for about twenty reloads")
	dir := nodetest.NewCerts(t)
	nodes := []securedNode{openSecured(t, config(t.TempDir()), dir)}
	for range 2 {
		nodes = append(nodes, openSecured(t, config(t.TempDir(), nodes[0].PeerAddr()), dir))
	}
	for _, n := range nodes {
		awaitReady(t, n.Server)
		await(t, "three members", func() bool { return len(n.Status().Freshness.Members) == 3 })
	}
	later := time.Now().AddDate(2, 0, 0)
	if err := dir.AddCA(later); err != nil {
		t.Fatal(err)
	}
	transport := trusting(t, dir)
	at := func(i int, session *client.Session) *client.Client {
		return &client.Client{
			URL: "https://" + nodes[i%len(nodes)].APIAddr(), Transport: transport, Session: session,
			Level: client.Region, ReadWait: 30 * time.Second, WriteWait: 30 * time.Second,
		}
	}
	var idle client.Session // its bookmark stays signed with the first cluster key
	noError(at(0, &idle).Put(t.Context(), "notes", "k", nil))(t)
	readAsIdle := func(i int) error {
		_, err := at(i, &client.Session{Bookmark: idle.Bookmark}).Get(t.Context(), "notes", "k")
		return err
	}

	var load sync.WaitGroup
	var rounds atomic.Int64
	running, stop := context.WithCancel(t.Context())
	defer load.Wait()
	defer stop()
	load.Go(func() {
		var session client.Session
		for i := 0; running.Err() == nil; i++ {
			value := fmt.Sprint(i)
			if _, err := at(i, &session).Put(t.Context(), "notes", value, []byte(value)); err != nil {
				t.Errorf("write %d: %v", i, err)
			} else if e, err := at(i+1, &session).Get(t.Context(), "notes", value); err != nil || string(e.Value) != value {
				t.Errorf("read %d: %q, %v", i, e.Value, err)
			}
			rounds.Add(1)
		}
	})
	// everywhere applies a step to the first node, and to the others only after the session has
	// visited the nodes in that mixed state.
	everywhere := func(step func(n securedNode)) {
		for _, group := range [][]securedNode{nodes[:1], nodes[1:]} {
			var steps sync.WaitGroup
			for _, n := range group {
				steps.Go(func() { step(n) })
			}
			steps.Wait()
			goal := rounds.Load() + 2*int64(len(nodes))
			await(t, "requests to all nodes", func() bool { return rounds.Load() >= goal })
		}
	}
	installCA := func(n securedNode) { n.install(t, n.files.CA, dir.CAFile(), "reloaded the certificate") }
	installKey := func(n securedNode) {
		n.install(t, n.files.ClusterKey, dir.ClusterKeyFile(), "reloaded the cluster key")
	}

	// Trust the new CA too, switch to certificates from it, and then stop trusting the old one.
	everywhere(installCA)
	renewed := noError(dir.RenewNode("node", nil, later))(t)
	everywhere(func(n securedNode) {
		n.install(t, n.files.Cert, dir.CertFile("node"), "cannot reload the certificate")
		n.wantMetric(t, `hearsay_file_reload_failing{file="tls"} 1`)
		n.install(t, n.files.Key, dir.KeyFile("node"), "reloaded the certificate")
		n.wantMetric(t, `hearsay_file_reload_failing{file="tls"} 0`)
		expires := float64(renewed.NotAfter.Unix())
		n.wantMetric(t, fmt.Sprintf(`hearsay_tls_certificate_expiry_timestamp_seconds{certificate="node"} %g`, expires))
	})
	noError(dir.RetireCA())(t)
	everywhere(installCA)
	await(t, "the streams of the old CA to close", func() bool { return nodes[0].logs.FilterMessageSnippet("closed a stream").Len() > 0 })

	// Accept the new cluster key too, sign with it, and then stop accepting the old one.
	noError(dir.AddKey())(t)
	everywhere(installKey)
	noError(dir.PromoteKey())(t)
	everywhere(installKey)
	for i := range nodes {
		if err := readAsIdle(i); err != nil {
			t.Errorf("a bookmark of the previous key: %v", err)
		}
	}
	keys := noError(dir.RetireKey())(t)
	everywhere(installKey)
	if err := readAsIdle(0); err == nil || !strings.Contains(err.Error(), "another key") {
		t.Errorf("a bookmark of the retired key: %v, want a rejection", err)
	}

	// Only the new files are enough to join.
	awaitReady(t, openSecured(t, config(t.TempDir(), nodes[0].PeerAddr()), dir).Server)
	for _, n := range nodes {
		n.wantMetric(t, fmt.Sprintf(`hearsay_cluster_key_info{key=%q,position="0"} 1`, keys.IDs()[0]))
		for _, text := range []string{"rejected a peer", "decrypt"} {
			if lines := n.logs.FilterMessageSnippet(text).All(); len(lines) > 0 {
				t.Errorf("logged %v", lines)
			}
		}
	}
	t.Logf("%d writes and as many reads", rounds.Load())
}

func TestHTTPPortsUseTLS(t *testing.T) {
	dir, public := nodetest.NewCerts(t), nodetest.NewCerts(t)
	noError(public.CreateNode("web", []string{"kv.example.com"}, time.Now().Add(time.Hour)))(t)
	cfg := config(t.TempDir())
	cfg.Monitor = "127.0.0.1:0"
	cfg.Security.APICert, cfg.Security.APIKey = public.CertFile("web"), public.KeyFile("web")
	n := openSecured(t, cfg, dir)
	for _, addr := range []string{n.APIAddr(), n.AdminAddr(), n.MonitorAddr()} {
		if _, err := client.NewAdmin("http://" + addr).Status(t.Context()); err == nil || !strings.Contains(err.Error(), "requires TLS") {
			t.Errorf("plain HTTP at %s: %v, want advice to use TLS", addr, err)
		}
		for _, tt := range []struct {
			name string
			ca   certs.Dir
			ok   bool
		}{
			{"127.0.0.1", dir, true},
			{"10.9.8.7", dir, true},
			{"pod.unknown.example", dir, true},
			{"127.0.0.1", public, false},
			{"kv.example.com", public, addr == n.APIAddr()},
		} {
			c := trusting(t, tt.ca).TLSClientConfig
			c.ServerName = tt.name
			c.NextProtos = []string{"h2", "http/1.1"}
			conn, err := tls.Dial("tcp", addr, c)
			if (err == nil) != tt.ok {
				t.Errorf("%s as %s: %v, want success %t", addr, tt.name, err, tt.ok)
			}
			if err == nil {
				if protocol := conn.ConnectionState().NegotiatedProtocol; protocol != "http/1.1" {
					t.Errorf("%s speaks %q, want http/1.1", addr, protocol)
				}
				conn.Close()
			}
		}
	}
	_, err := (&client.Client{URL: "https://" + n.APIAddr(), Transport: trusting(t, public)}).Put(t.Context(), "notes", "k", nil)
	if e, ok := errors.AsType[*client.NoResponseError](err); !ok || e.Sent {
		t.Errorf("a write to a node that is not trusted: %v, want an error that says that it was not sent", err)
	}
}

func TestClusterMovesToTLS(t *testing.T) {
	data := t.TempDir()
	inData := func(cfg *nodetest.Config) { cfg.Dir = data }
	plain := noError(nodetest.Start(t.Context(), nodetest.DefaultConfig(inData)))(t)
	_, err := plain.Client("us-east").Put(t.Context(), "notes", "old", []byte("v"))
	if err := errors.Join(err, plain.Close()); err != nil {
		t.Fatal(err)
	}
	c := nodetest.NewCluster(t, inData, nodetest.TLS(nodetest.NewCerts(t)))
	large := bytes.Repeat([]byte("v"), 3<<20) // travels on a bulk stream
	noError(c.Client("us-east").Put(t.Context(), "notes", "new", large))(t)
	if err := c.Settle(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]byte{"old": []byte("v"), "new": large} {
		if e, err := c.Client("eu-west").Get(t.Context(), "notes", name); err != nil || !bytes.Equal(e.Value, want) {
			t.Errorf("%s: got %d bytes, %v", name, len(e.Value), err)
		}
	}
}

func TestKeysAreNotWrittenAnywhere(t *testing.T) {
	dir := nodetest.NewCerts(t)
	cfg := config(t.TempDir())
	n := openSecured(t, cfg, dir)
	awaitReady(t, n.Server)
	const value = "a value that must be found"
	c := &client.Client{URL: "https://" + n.APIAddr(), Transport: trusting(t, dir), Session: &client.Session{}}
	noError(c.Put(t.Context(), "notes", "k", []byte(value)))(t)
	backup := noError((&client.Admin{URL: "https://" + n.AdminAddr(), Transport: c.Transport}).Backup(t.Context()))(t)
	defer backup.Close()
	written := map[string][]byte{"the backup": noError(io.ReadAll(backup))(t)}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if err := filepath.WalkDir(cfg.Dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			written["the data directory"] = append(written["the data directory"], noError(os.ReadFile(path))(t)...)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	for what, data := range written {
		if !bytes.Contains(data, []byte(value)) {
			t.Errorf("%s lacks the value, so a key could hide in it too", what)
		}
	}
	written["the log"] = fmt.Append(nil, n.logs.All())

	clusterKey := bytes.TrimSpace(noError(os.ReadFile(dir.ClusterKeyFile()))(t))
	keyPEM := noError(os.ReadFile(dir.KeyFile("node")))(t)
	keys := noError(certs.ParseKeys(clusterKey))(t)
	block, _ := pem.Decode(keyPEM)
	secrets := map[string][]byte{
		"the cluster key":       clusterKey,
		"the key of memberlist": keys.Derive("memberlist", cfg.Cluster)[0],
		"the key of bookmarks":  keys.Derive("bookmark", cfg.Cluster)[0],
		"the TLS key as PEM":    keyPEM,
		"the TLS key as DER":    block.Bytes,
	}
	for what, data := range written {
		for name, secret := range secrets {
			if bytes.Contains(data, secret) {
				t.Errorf("%s contains %s", what, name)
			}
		}
	}
}

// A session ticket is the only long message that crypto/tls can be made to send after a handshake.
func TestMessagesAfterTheHandshakeAreBounded(t *testing.T) {
	files := server.SecurityIn(nodetest.NewCerts(t), "node")
	cert, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	for size, accepted := range map[int]bool{31 << 10: true, 33 << 10: false} {
		near, far := net.Pipe()
		sender := tls.Server(far, &tls.Config{
			Certificates: []tls.Certificate{cert},
			ClientAuth:   tls.RequestClientCert, // delays the ticket until the handshake has ended
			WrapSession:  func(tls.ConnectionState, *tls.SessionState) ([]byte, error) { return make([]byte, size), nil },
		})
		go sender.Write([]byte("x")) //nolint:errcheck // the read would fail too
		receiver := &tls.Config{InsecureSkipVerify: true, ClientSessionCache: tls.NewLRUClientSessionCache(1)}
		conn := transport.NewTLSConn(near, tls.Client, receiver)
		if err := conn.Handshake(); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Read(make([]byte, 1)); (err == nil) != accepted {
			t.Errorf("Read after a message of %d bytes: %v, want success %t", size, err, accepted)
		}
		near.Close()
	}
}
