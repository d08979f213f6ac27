package e2e

import (
	"encoding/json"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A securedNode is a cluster of one 'hearsay node' with TLS and tokens.
type securedNode struct {
	API, Admin, Monitor string // URLs
	pid                 int
	ca                  string // path of the CA's certificate
	// The secrets of its tokens. The token app may read and write all namespaces, and reader may
	// only read the namespace "workers".
	ops, app, reader string
}

// startSecuredNode follows docs/security.md, and runs the node until the test ends.
func startSecuredNode(t testing.TB) *securedNode {
	t.Helper()
	build(t)
	operator := &project{dir: t.TempDir(), env: []string{"PATH=" + binDir}}
	hearsay := func(line string) string {
		return strings.TrimSpace(operator.run(t, strings.Fields("hearsay "+line)...))
	}
	hearsay("certs ca")
	hearsay("certs key")
	hearsay("certs node n")
	n := &securedNode{
		ca:     filepath.Join(operator.dir, "certs", "ca.crt"),
		ops:    hearsay("token create ops --scope admin"),
		app:    hearsay("token create app --scope read,write"),
		reader: hearsay("token create reader --scope read --namespaces workers"),
	}

	admin := freeAddress(t)
	args := strings.Fields(`node --cluster c --region r --data data --ballast 0 --output json
		--tls-cert-file certs/n.crt --tls-key-file certs/n.key --tls-ca-file certs/ca.crt
		--cluster-key-file certs/cluster.key --tokens-file tokens.json
		--api 127.0.0.1:0 --peer 127.0.0.1:0 --monitor 127.0.0.1:0 --admin ` + admin)
	cmd := exec.Command(filepath.Join(binDir, "hearsay"), args...)
	lines, stdout := newPipe(t)
	cmd.Dir = operator.dir
	cmd.Stdout = stdout
	start(t, cmd, stdout)

	operator.env = append(operator.env, "HEARSAY_TLS_CA_FILE="+n.ca, "HEARSAY_TOKEN="+n.ops)
	hearsay("cluster init --wait 2m --admin " + admin)
	if line := nextLine(t, cmd, lines); json.Unmarshal(line, n) != nil {
		t.Fatalf("hearsay node printed %q, want its addresses", line)
	}
	hearsay("kv namespace create workers --api " + n.API)
	n.pid = cmd.Process.Pid
	return n
}

func freeAddress(t testing.TB) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// project returns a project whose clients trust the node's CA and have the given secret.
func (n *securedNode) project(t *testing.T, modules, secret string) *project {
	p := newProject(t, modules, n.API)
	p.env = append(p.env, "NODE_EXTRA_CA_CERTS="+n.ca, "CLOUDFLARE_API_TOKEN="+secret, "HEARSAY_TLS_CA_FILE="+n.ca, "HEARSAY_TOKEN="+secret)
	return p
}

// wantFailure checks that a command line fails with an error that contains want.
func (p *project) wantFailure(t *testing.T, want string, args ...string) {
	t.Helper()
	if _, err := p.try(t, args...); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v: %v, want a failure with %q", args, err, want)
	}
}

// Unmodified clients work over TLS with scoped tokens, and explain a refusal.
func TestSecuredNode(t *testing.T) {
	t.Parallel()
	modules := pinned.install(t)
	n := startSecuredNode(t)
	app := n.project(t, modules, n.app)
	reader := n.project(t, modules, n.reader)
	wrongToken := n.project(t, modules, "wrong")

	t.Run("npm-sdk", func(t *testing.T) { testNpmSDK(t, app) })
	t.Run("wrangler", func(t *testing.T) {
		app.run(t, "wrangler", "kv", "namespace", "create", "private")
		visible := (&wrangler{reader}).namespaces(t)
		if len(visible) != 1 || visible[0].Title != "workers" {
			t.Fatalf("a token for the namespace workers lists %v, want only that namespace", visible)
		}
		key := func(args ...string) []string {
			return slices.Concat([]string{"wrangler", "kv", "key"}, args, []string{"--remote", "--namespace-id", visible[0].ID})
		}
		app.run(t, key("put", "k", "from wrangler")...)
		if got := reader.run(t, key("get", "k")...); got != "from wrangler" {
			t.Errorf("key get printed %q, want the value that wrangler has put", got)
		}
		reader.wantFailure(t, "needs the scope write", key("put", "k", "v")...)
		wrongToken.wantFailure(t, "Authentication error [code: 10000]", key("list")...)
	})
	t.Run("workerd", func(t *testing.T) {
		binding := func(p *project, secret string) worker {
			p.file(t, "ca.crt", readFile(t, n.ca))
			config := p.file(t, "config.capnp", strings.ReplaceAll(readFile(t, "secure.capnp"), "SECRET", secret))
			return startWorkerd(t, modules, filepath.Join(p.dir, config), "kv="+strings.TrimPrefix(n.API, "https://"))["main"]
		}
		binding(app, n.app).want(t, nil, "put", "w", "from a Worker")
		w := binding(reader, n.reader)
		w.want(t, "from a Worker", "get", "w")
		const refusal = "Error: KV PUT failed: 403 Authentication error: " +
			"the token reader is not allowed, because this request needs the scope write"
		w.wantError(t, refusal, "put", "w", "v")
		binding(wrongToken, "wrong").wantError(t, "Error: KV GET failed: 401 Unauthorized", "get", "w")
	})
	t.Run("hearsay", func(t *testing.T) {
		line := func(format string, args ...any) []string {
			return strings.Fields("hearsay " + fmt.Sprintf(format, args...))
		}
		ops := n.project(t, modules, n.ops)
		anonymous := n.project(t, modules, "")
		app.run(t, line("kv key put c v --namespace workers")...)
		app.run(t, line("bench --namespace workers --for 1s --rate 5")...)
		tokenFile := anonymous.file(t, "token", n.reader+"\n")
		anonymous.run(t, line("kv why c --namespace workers --admin %s --token-file %s", n.Admin, tokenFile)...)
		anonymous.run(t, line("cluster ready --monitor %s", strings.TrimPrefix(n.Monitor, "https://"))...)
		ops.run(t, line("cluster status --admin %s", n.Admin)...)
		ops.run(t, line("cluster backup saved --admin %s", n.Admin)...)
		app.wantFailure(t, "needs the scope admin", line("cluster backup saved --admin %s", n.Admin)...)
		anonymous.wantFailure(t, "Set HEARSAY_TOKEN", line("cluster status --admin %s", n.Admin)...)
		wrongToken.wantFailure(t, "does not know the token", line("kv namespace list")...)
	})
}
