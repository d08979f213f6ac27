package cluster

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"os"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// A nodeProcess is a process of 'hearsay node' that can be killed and restarted on the same
// data and ports.
type nodeProcess struct {
	args   []string // all except --join
	join   string
	binary string    // another build to run, or "" for this one
	ready  nodeReady // of the first start; the ports stay the same
	proxy  *proxy    // in front of its peer port, or nil
	cmd    *exec.Cmd
	stdout io.Reader
	stderr *bytes.Buffer // may be read after kill
}

// start starts the node and waits until it is ready. A node without --join creates its cluster.
func (v *nodeProcess) start(t *testing.T) {
	t.Helper()
	v.launch(t)
	if v.join == "" {
		must(t, "cluster", "init", "--admin", v.ready.Admin, "--wait", harness.Patience.String())
	}
	v.awaitReady(t)
}

// reservePorts chooses the node's ports, unless it has some.
func (v *nodeProcess) reservePorts(t *testing.T) {
	t.Helper()
	if v.ready.API == "" {
		v.ready = nodeReady{API: "http://" + harness.ReservedAddr(t), Peer: harness.ReservedAddr(t), Admin: "http://" + harness.ReservedAddr(t), Monitor: "http://" + harness.ReservedAddr(t)}
	}
}

// launch starts the process and returns at once.
func (v *nodeProcess) launch(t *testing.T) {
	t.Helper()
	v.reservePorts(t)
	args := append(slices.Clone(v.args), "--api", strings.TrimPrefix(v.ready.API, "http://"), "--peer", v.ready.Peer, "--admin", strings.TrimPrefix(v.ready.Admin, "http://"),
		"--monitor", strings.TrimPrefix(v.ready.Monitor, "http://"))
	if v.proxy != nil { // only later output counts
		args = append(args, "--peer", v.proxy.to, "--advertise", v.proxy.addr)
	}
	if v.join != "" {
		args = append(args, "--join", v.join)
	}
	v.cmd = process(context.WithoutCancel(t.Context()), t, args...)
	if v.binary != "" {
		v.cmd.Path = v.binary
	}
	v.stderr = &bytes.Buffer{}
	v.cmd.Stderr = v.stderr
	var err error
	if v.stdout, err = v.cmd.StdoutPipe(); err != nil {
		t.Fatal(err)
	}
	if err := v.cmd.Start(); err != nil {
		t.Fatal(err)
	}
}

// awaitReady waits for the line by which the process says that it is ready.
func (v *nodeProcess) awaitReady(t *testing.T) {
	t.Helper()
	cmd := v.cmd
	defer time.AfterFunc(harness.Patience, func() { _ = cmd.Process.Kill() }).Stop()
	line, err := bufio.NewReader(v.stdout).ReadBytes('\n')
	if err != nil {
		t.Fatalf("node did not become ready: %v: %s", err, errors.Join(v.kill(), errors.New(v.stderr.String())))
	}
	if v.ready.ID != "" {
		return // as before
	}
	if err := json.Unmarshal(line, &v.ready); err != nil {
		t.Fatal(err)
	}
}

// startProcesses starts three nodes of one region, behind proxies if these are given. It
// returns them with the path of values in a namespace.
func startProcesses(t *testing.T, proxies ...*proxy) (nodes []*nodeProcess, values string) {
	t.Helper()
	for i := range 3 {
		v := &nodeProcess{args: []string{"node", "--cluster", "victims", "--region", "here", "--name", fmt.Sprint("here-", i+1), "--data", t.TempDir(), "--output", "json", "--log-level", "error"}}
		if i > 0 {
			v.join = nodes[0].ready.Peer
		}
		if proxies != nil {
			v.proxy = proxies[i]
		}
		v.start(t)
		t.Cleanup(func() { _ = v.kill() })
		nodes = append(nodes, v)
	}
	nodes[0].join = nodes[1].ready.Peer
	for _, r := range proxies {
		r.setNodes(nodes)
	}
	id := strings.TrimSpace(must(t, "kv", "namespace", "create", "load", "--api", nodes[0].ready.API))
	must(t, "kv", "key", "put", "first", "-", "-n", "load", "--api", nodes[0].ready.API)
	for _, v := range nodes { // every node needs the namespace before the first write
		must(t, "kv", "key", "get", "first", "-n", "load", "--api", v.ready.API, "--wait", harness.Patience.String())
	}
	return nodes, "/client/v4/accounts/a/storage/kv/namespaces/" + id + "/values/"
}

// kill ends the process like a power failure.
func (v *nodeProcess) kill() error {
	err := v.cmd.Process.Kill()
	_ = v.cmd.Wait() // reports the kill
	return err
}

func awaitGet(t *testing.T, v *nodeProcess, key string) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	err := harness.Await(ctx, func() error {
		if r := hearsay(t, "kv", "key", "get", key, "-n", "load", "--api", v.ready.API); r.code != exitOK {
			return errors.New(r.stderr)
		}
		return nil
	})
	if err != nil {
		t.Fatalf("%s does not show %s: %v", v.ready.Name, key, err)
	}
}

// newProcesses returns nodes that all have the same --join list, and starts none. A name such as a-1
// begins with the node's region.
func newProcesses(t *testing.T, names ...string) []*nodeProcess {
	t.Helper()
	var nodes []*nodeProcess
	var join []string
	for _, name := range names {
		region := strings.TrimRight(name, "-0123456789")
		v := &nodeProcess{args: []string{"node", "--ballast", "0", "--cluster", "shop", "--region", region, "--name", name, "--data", t.TempDir(), "--output", "json"}}
		v.reservePorts(t)
		v.ready.Name = name
		t.Cleanup(func() {
			if v.cmd != nil {
				_ = v.kill() // it may have ended
			}
			if v.cmd != nil && t.Failed() {
				t.Logf("the log of %s:\n%s", name, v.stderr)
			}
		})
		nodes = append(nodes, v)
		join = append(join, v.ready.Peer)
	}
	for _, v := range nodes {
		v.join = strings.Join(join, ",")
	}
	return nodes
}

// initProcesses starts nodes, creates their cluster, and creates the namespace load.
func initProcesses(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	launchAll(t, nodes...)
	must(t, "cluster", "init", "--admin", nodes[0].ready.Admin, "--wait", harness.Patience.String())
	for _, v := range nodes {
		v.awaitReady(t)
	}
	must(t, "kv", "namespace", "create", "load", "--api", nodes[0].ready.API)
	nodes[0].put(t, "first", "1")
	for _, v := range nodes {
		awaitGet(t, v, "first")
		v.awaitStatus(t, "all members", func(s client.Status) bool { return len(s.Freshness.Members) == len(nodes) })
	}
}

func launchAll(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	for _, v := range nodes {
		v.launch(t)
	}
	for _, v := range nodes {
		v.awaitStatus(t, "a response", func(client.Status) bool { return true })
	}
}

func killAll(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	for _, v := range nodes {
		if err := v.kill(); err != nil {
			t.Fatal(err)
		}
	}
}

// loseDisks kills nodes and deletes their data.
func loseDisks(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	killAll(t, nodes...)
	for _, v := range nodes {
		if err := os.RemoveAll(v.args[slices.Index(v.args, "--data")+1]); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitStatus returns the first status of the node for which ok is true.
func (v *nodeProcess) awaitStatus(t *testing.T, what string, ok func(client.Status) bool) (s client.Status) {
	t.Helper()
	var err error
	if !harness.AwaitTrue(func() bool {
		s = client.Status{}
		s, err = client.NewAdmin(v.ready.Admin).Status(t.Context())
		return err == nil && ok(s)
	}) {
		t.Fatalf("waited for %s at %s, which is %s: %s %v", what, v.ready.Name, s.State, s.NotReady, err)
	}
	return s
}

func (v *nodeProcess) clusterID(t *testing.T) string {
	t.Helper()
	return v.awaitStatus(t, "a response", func(client.Status) bool { return true }).ClusterID
}

// kv runs 'hearsay kv key' in the namespace load, once the node accepts writes.
func (v *nodeProcess) kv(t *testing.T, args ...string) string {
	t.Helper()
	v.awaitStatus(t, "writes", func(s client.Status) bool { return s.State == "active" })
	return must(t, append(append([]string{"kv", "key"}, args...), "-n", "load", "--api", v.ready.API)...)
}

func (v *nodeProcess) put(t *testing.T, key, value string) {
	t.Helper()
	v.kv(t, "put", key, value)
}

// refusesReads checks that the node neither claims to be ready nor says that a key is absent.
func (v *nodeProcess) refusesReads(t *testing.T) {
	t.Helper()
	if status, body := harness.Get(t, v.ready.Monitor+"/readyz"); status != http.StatusServiceUnavailable {
		t.Errorf("GET /readyz at %s = %d %s, want 503", v.ready.Name, status, body)
	}
	if status, body := harness.Get(t, v.ready.API+"/client/v4/accounts/a/storage/kv/namespaces"); status != http.StatusServiceUnavailable {
		t.Errorf("a read at %s = %d %s, want 503", v.ready.Name, status, body)
	}
}

// nodeReady is the line that 'hearsay node --output json' prints when it is ready.
type nodeReady struct{ Name, ID, API, Peer, Admin, Monitor string }
