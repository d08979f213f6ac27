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
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// namespacesPath is the path of the namespaces in the REST API.
const namespacesPath = "/client/v4/accounts/a/storage/kv/namespaces"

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

// dataDir returns the node's data directory.
func (v *nodeProcess) dataDir() string { return v.args[slices.Index(v.args, "--data")+1] }

// start starts the node and waits until it is ready. A node without --join creates its cluster.
func (proc *nodeProcess) start(t *testing.T) {
	t.Helper()
	proc.launch(t)
	if proc.join == "" {
		must(t, "cluster", "init", "--admin", proc.ready.Admin, "--wait", harness.Patience.String())
	}
	proc.awaitReady(t)
}

// reservePorts chooses the node's ports, unless it has some.
func (proc *nodeProcess) reservePorts(t *testing.T) {
	t.Helper()
	if proc.ready.API == "" {
		proc.ready = nodeReady{
			API:     "http://" + harness.ReservedAddr(t),
			Peer:    harness.ReservedAddr(t),
			Admin:   "http://" + harness.ReservedAddr(t),
			Monitor: "http://" + harness.ReservedAddr(t),
		}
	}
}

// launch starts the process and returns at once.
func (proc *nodeProcess) launch(t *testing.T) {
	t.Helper()
	proc.reservePorts(t)
	args := append(slices.Clone(proc.args),
		"--api", strings.TrimPrefix(proc.ready.API, "http://"),
		"--peer", proc.ready.Peer,
		"--admin", strings.TrimPrefix(proc.ready.Admin, "http://"),
		"--monitor", strings.TrimPrefix(proc.ready.Monitor, "http://"),
	)
	if proc.proxy != nil { // the later --peer overrides the first
		args = append(args, "--peer", proc.proxy.to, "--advertise", proc.proxy.addr)
	}
	if proc.join != "" {
		args = append(args, "--join", proc.join)
	}

	proc.cmd = process(context.WithoutCancel(t.Context()), t, args...)
	if proc.binary != "" {
		proc.cmd.Path = proc.binary
	}
	proc.stderr = &bytes.Buffer{}
	proc.cmd.Stderr = proc.stderr
	var err error
	if proc.stdout, err = proc.cmd.StdoutPipe(); err != nil {
		t.Fatal(err)
	}
	if err := proc.cmd.Start(); err != nil {
		t.Fatal(err)
	}
}

// awaitReady waits for the line by which the process says that it is ready.
func (proc *nodeProcess) awaitReady(t *testing.T) {
	t.Helper()
	cmd := proc.cmd
	defer time.AfterFunc(harness.Patience, func() { _ = cmd.Process.Kill() }).Stop()
	line, err := bufio.NewReader(proc.stdout).ReadBytes('\n')
	if err != nil {
		t.Fatalf("node did not become ready: %v: %s", err, errors.Join(proc.kill(), errors.New(proc.stderr.String())))
	}
	if proc.ready.ID != "" {
		return // a restart changes neither the name nor the ports
	}
	if err := json.Unmarshal(line, &proc.ready); err != nil {
		t.Fatal(err)
	}
}

// startProcesses starts three nodes of one region, behind proxies if these are given. It
// returns them with the path of values in a namespace.
func startProcesses(t *testing.T, proxies ...*proxy) (nodes []*nodeProcess, values string) {
	t.Helper()
	for i := range 3 {
		proc := &nodeProcess{args: []string{
			"node", "--cluster", "victims", "--region", "here", "--name", fmt.Sprint("here-", i+1),
			"--data", t.TempDir(), "--output", "json", "--log-level", "error",
		}}
		if i > 0 {
			proc.join = nodes[0].ready.Peer
		}
		if proxies != nil {
			proc.proxy = proxies[i]
		}
		proc.start(t)
		t.Cleanup(func() { _ = proc.kill() })
		nodes = append(nodes, proc)
	}
	nodes[0].join = nodes[1].ready.Peer
	for _, p := range proxies {
		p.setNodes(nodes)
	}

	id := strings.TrimSpace(must(t, "kv", "namespace", "create", "load", "--api", nodes[0].ready.API))
	must(t, "kv", "key", "put", "first", "-", "-n", "load", "--api", nodes[0].ready.API)
	for _, proc := range nodes { // every node needs the namespace before the first write
		must(t, "kv", "key", "get", "first", "-n", "load", "--api", proc.ready.API, "--wait", harness.Patience.String())
	}
	return nodes, namespacesPath + "/" + id + "/values/"
}

// kill ends the process with SIGKILL, and waits for it.
func (proc *nodeProcess) kill() error {
	err := proc.cmd.Process.Kill()
	_ = proc.cmd.Wait() // reports the kill
	return err
}

// awaitGet waits until the node has a key in the namespace load.
func awaitGet(t *testing.T, proc *nodeProcess, key string) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	err := harness.Await(ctx, func() error {
		if r := hearsay(t, "kv", "key", "get", key, "-n", "load", "--api", proc.ready.API); r.code != exitOK {
			return errors.New(r.stderr)
		}
		return nil
	})
	if err != nil {
		t.Fatalf("%s does not show %s: %v", proc.ready.Name, key, err)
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
		proc := &nodeProcess{args: []string{
			"node", "--ballast", "0", "--cluster", "shop", "--region", region, "--name", name, "--data", t.TempDir(), "--output", "json",
		}}
		proc.reservePorts(t)
		proc.ready.Name = name
		t.Cleanup(func() {
			if proc.cmd != nil {
				_ = proc.kill() // it may have ended
			}
			if proc.cmd != nil && t.Failed() {
				t.Logf("the log of %s:\n%s", name, proc.stderr)
			}
		})
		nodes = append(nodes, proc)
		join = append(join, proc.ready.Peer)
	}
	for _, proc := range nodes {
		proc.join = strings.Join(join, ",")
	}
	return nodes
}

// initProcesses starts nodes, creates their cluster, and creates the namespace load.
func initProcesses(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	launchAll(t, nodes...)
	must(t, "cluster", "init", "--admin", nodes[0].ready.Admin, "--wait", harness.Patience.String())
	for _, proc := range nodes {
		proc.awaitReady(t)
	}
	must(t, "kv", "namespace", "create", "load", "--api", nodes[0].ready.API)
	nodes[0].put(t, "first", "1")
	for _, proc := range nodes {
		awaitGet(t, proc, "first")
		proc.awaitStatus(t, "all members", func(s client.Status) bool { return len(s.Freshness.Members) == len(nodes) })
	}
}

func launchAll(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	for _, proc := range nodes {
		proc.launch(t)
	}
	for _, proc := range nodes {
		proc.awaitStatus(t, "a response", func(client.Status) bool { return true })
	}
}

func killAll(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	for _, proc := range nodes {
		if err := proc.kill(); err != nil {
			t.Fatal(err)
		}
	}
}

// loseDisks kills nodes and deletes their data.
func loseDisks(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	killAll(t, nodes...)
	for _, proc := range nodes {
		if err := os.RemoveAll(proc.dataDir()); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitStatus returns the first status of the node for which ok is true.
func (proc *nodeProcess) awaitStatus(t *testing.T, what string, ok func(client.Status) bool) (s client.Status) {
	t.Helper()
	var err error
	if !harness.AwaitTrue(func() bool {
		s, err = client.NewAdmin(proc.ready.Admin).Status(t.Context())
		return err == nil && ok(s)
	}) {
		t.Fatalf("waited for %s at %s, which is %s: %s %v", what, proc.ready.Name, s.State, s.NotReady, err)
	}
	return s
}

func (proc *nodeProcess) clusterID(t *testing.T) string {
	t.Helper()
	return proc.awaitStatus(t, "a response", func(client.Status) bool { return true }).ClusterID
}

// kv runs 'hearsay kv key' in the namespace load, once the node accepts writes.
func (proc *nodeProcess) kv(t *testing.T, args ...string) string {
	t.Helper()
	proc.awaitStatus(t, "writes", func(s client.Status) bool { return s.State == "active" })
	return must(t, append(append([]string{"kv", "key"}, args...), "-n", "load", "--api", proc.ready.API)...)
}

func (proc *nodeProcess) put(t *testing.T, key, value string) {
	t.Helper()
	proc.kv(t, "put", key, value)
}

// refusesReads checks that the node neither claims to be ready nor says that a key is absent.
func (proc *nodeProcess) refusesReads(t *testing.T) {
	t.Helper()
	if status, body := harness.Get(t, proc.ready.Monitor+"/readyz"); status != http.StatusServiceUnavailable {
		t.Errorf("GET /readyz at %s = %d %s, want 503", proc.ready.Name, status, body)
	}
	if status, body := harness.Get(t, proc.ready.API+namespacesPath); status != http.StatusServiceUnavailable {
		t.Errorf("a read at %s = %d %s, want 503", proc.ready.Name, status, body)
	}
}

// nodeReady is the line that 'hearsay node --output json' prints when it is ready.
type nodeReady struct{ Name, ID, API, Peer, Admin, Monitor string }
