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
	"syscall"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// namespacesPath is the path of the namespaces in the REST API.
const namespacesPath = "/client/v4/accounts/a/storage/kv/namespaces"

// nodeReady is the line that 'hearsay node --output json' prints when it is ready. Peer is an
// address, and the other ports are URLs.
type nodeReady struct{ Name, ID, API, Peer, Admin, Monitor string }

// A nodeProcess is a process of 'hearsay node' that can be killed and restarted on the same data
// and ports.
type nodeProcess struct {
	// nodeReady has the name and the ports from the beginning. The first awaitReady adds the ID.
	nodeReady
	cluster, region string
	dataDir         string

	// A test may change these before any start.
	join   string   // the value of --join, or ""
	flags  []string // additional flags
	binary string   // another build to run, or "" for this one
	proxy  *proxy   // in front of the peer port, or nil

	// These belong to the latest start.
	cmd    *exec.Cmd
	stdout io.Reader
	stderr *bytes.Buffer // may be read once the process has ended
}

// newProcess returns a node that has not been started. The node is killed when the test ends.
func newProcess(t *testing.T, cluster, region, name string) *nodeProcess {
	t.Helper()
	proc := &nodeProcess{
		nodeReady: nodeReady{
			Name:    name,
			API:     "http://" + harness.ReservedAddr(t),
			Peer:    harness.ReservedAddr(t),
			Admin:   "http://" + harness.ReservedAddr(t),
			Monitor: "http://" + harness.ReservedAddr(t),
		},
		cluster: cluster,
		region:  region,
		dataDir: t.TempDir(),
	}
	t.Cleanup(func() {
		if proc.cmd == nil {
			return
		}
		_ = proc.kill() // it may have ended
		if t.Failed() {
			t.Logf("the log of %s:\n%s", name, proc.stderr)
		}
	})
	return proc
}

// newProcesses returns nodes that all have the same --join list, and starts none. A name such as
// a-1 begins with the node's region.
func newProcesses(t *testing.T, names ...string) []*nodeProcess {
	t.Helper()
	var nodes []*nodeProcess
	var join []string
	for _, name := range names {
		region := strings.TrimRight(name, "-0123456789")
		proc := newProcess(t, "shop", region, name)
		proc.flags = []string{"--ballast", "0"}
		nodes = append(nodes, proc)
		join = append(join, proc.Peer)
	}
	for _, proc := range nodes {
		proc.join = strings.Join(join, ",")
	}
	return nodes
}

// initProcesses starts the nodes of newProcesses together, creates their cluster, and calls
// createNamespace.
func initProcesses(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	launchAll(t, nodes...)
	nodes[0].initCluster(t)
	for _, proc := range nodes {
		proc.awaitReady(t)
	}
	createNamespace(t, nodes)
	for _, proc := range nodes {
		proc.awaitStatus(t, "all members", func(s client.Status) bool { return len(s.Freshness.Members) == len(nodes) })
	}
}

// growRegion builds a region of three nodes as it would grow: the first node creates the cluster,
// and the others join it one by one. Each node knows only one other from --join, and runs behind a
// proxy if these are given. growRegion returns the nodes, and the result of createNamespace.
func growRegion(t *testing.T, proxies ...*proxy) (nodes []*nodeProcess, values string) {
	t.Helper()
	for i := range 3 {
		proc := newProcess(t, "victims", "here", fmt.Sprint("here-", i+1))
		proc.flags = []string{"--log-level", "error"}
		if i > 0 {
			proc.join = nodes[0].Peer
		}
		if proxies != nil {
			proc.proxy = proxies[i]
		}
		proc.start(t)
		nodes = append(nodes, proc)
	}
	nodes[0].join = nodes[1].Peer
	for _, p := range proxies {
		p.setNodes(nodes)
	}
	return nodes, createNamespace(t, nodes)
}

// createNamespace creates the namespace "load" with the key "first", and waits until all nodes have
// that key. It returns the path of the namespace's values in the REST API.
func createNamespace(t *testing.T, nodes []*nodeProcess) (values string) {
	t.Helper()
	id := strings.TrimSpace(must(t, "kv", "namespace", "create", "load", "--api", nodes[0].API))
	nodes[0].put(t, "first", "1")
	for _, proc := range nodes {
		proc.awaitGet(t, "first")
	}
	return namespacesPath + "/" + id + "/values/"
}

// launchAll launches nodes, and waits until their admin ports respond. The nodes need not become
// ready.
func launchAll(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	for _, proc := range nodes {
		proc.launch(t)
	}
	for _, proc := range nodes {
		proc.status(t)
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
		if err := os.RemoveAll(proc.dataDir); err != nil {
			t.Fatal(err)
		}
	}
}

// adminsOf returns the admin ports of nodes, as a value for --admin.
func adminsOf(nodes ...*nodeProcess) string {
	var ports []string
	for _, proc := range nodes {
		ports = append(ports, proc.Admin)
	}
	return strings.Join(ports, ",")
}

// start launches the node and waits until it is ready. A node without --join creates its cluster.
func (proc *nodeProcess) start(t *testing.T) {
	t.Helper()
	proc.launch(t)
	if proc.join == "" {
		proc.initCluster(t)
	}
	proc.awaitReady(t)
}

// launch starts the process and returns at once.
func (proc *nodeProcess) launch(t *testing.T) {
	t.Helper()
	proc.cmd = process(context.WithoutCancel(t.Context()), t, proc.args()...)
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

func (proc *nodeProcess) args() []string {
	args := []string{
		"node", "--output", "json",
		"--cluster", proc.cluster,
		"--region", proc.region,
		"--name", proc.Name,
		"--data", proc.dataDir,
		"--api", strings.TrimPrefix(proc.API, "http://"),
		"--admin", strings.TrimPrefix(proc.Admin, "http://"),
		"--monitor", strings.TrimPrefix(proc.Monitor, "http://"),
	}
	if proc.proxy == nil {
		args = append(args, "--peer", proc.Peer)
	} else {
		args = append(args, "--peer", proc.proxy.to, "--advertise", proc.proxy.addr)
	}
	if proc.join != "" {
		args = append(args, "--join", proc.join)
	}
	return append(args, proc.flags...)
}

func (proc *nodeProcess) initCluster(t *testing.T) {
	t.Helper()
	must(t, "cluster", "init", "--admin", proc.Admin, "--wait", harness.Patience.String())
}

// awaitReady waits for the line by which the process says that it is ready.
func (proc *nodeProcess) awaitReady(t *testing.T) {
	t.Helper()
	running := proc.cmd.Process
	timeout := time.AfterFunc(harness.Patience, func() { _ = running.Kill() }) // ends the read
	defer timeout.Stop()
	line, err := bufio.NewReader(proc.stdout).ReadBytes('\n')
	if err != nil {
		t.Fatalf("%s did not become ready: %v", proc.Name, err)
	}
	if proc.ID != "" {
		return // a restart changes neither the name nor the ports
	}
	if err := json.Unmarshal(line, &proc.nodeReady); err != nil {
		t.Fatal(err)
	}
}

// kill ends the process with SIGKILL, and waits for it.
func (proc *nodeProcess) kill() error {
	err := proc.cmd.Process.Kill()
	_ = proc.cmd.Wait() // reports the kill
	return err
}

// terminate ends the process with SIGTERM, and returns an error unless its exit code is 0.
func (proc *nodeProcess) terminate() error {
	return errors.Join(proc.cmd.Process.Signal(syscall.SIGTERM), proc.cmd.Wait())
}

// awaitStatus returns the first status of the node for which ok is true.
func (proc *nodeProcess) awaitStatus(t *testing.T, what string, ok func(client.Status) bool) (s client.Status) {
	t.Helper()
	var err error
	if !harness.AwaitTrue(func() bool {
		s, err = client.NewAdmin(proc.Admin).Status(t.Context())
		return err == nil && ok(s)
	}) {
		t.Fatalf("waited for %s at %s, which is %s: %s %v", what, proc.Name, s.State, s.NotReady, err)
	}
	return s
}

// status returns the status of the node, as soon as its admin port responds.
func (proc *nodeProcess) status(t *testing.T) client.Status {
	t.Helper()
	return proc.awaitStatus(t, "a response", func(client.Status) bool { return true })
}

// tryKV runs 'hearsay kv key' in the namespace "load".
func (proc *nodeProcess) tryKV(t *testing.T, args ...string) result {
	t.Helper()
	return hearsay(t, slices.Concat([]string{"kv", "key"}, args, []string{"-n", "load", "--api", proc.API})...)
}

// kv is like tryKV, but first waits until the node accepts writes. The command must succeed, and kv
// returns its output.
func (proc *nodeProcess) kv(t *testing.T, args ...string) string {
	t.Helper()
	proc.awaitStatus(t, "writes", func(s client.Status) bool { return s.State == "active" })
	r := proc.tryKV(t, args...)
	if r.code != exitOK {
		t.Fatalf("kv key %s at %s: exit code %d: %s", strings.Join(args, " "), proc.Name, r.code, r.stderr)
	}
	return r.stdout
}

func (proc *nodeProcess) put(t *testing.T, key, value string) {
	t.Helper()
	proc.kv(t, "put", key, value)
}

// awaitGet waits until the node has a key in the namespace "load".
func (proc *nodeProcess) awaitGet(t *testing.T, key string) {
	t.Helper()
	var r result
	if !harness.AwaitTrue(func() bool {
		r = proc.tryKV(t, "get", key)
		return r.code == exitOK
	}) {
		t.Fatalf("%s does not show %s: %s", proc.Name, key, r.stderr)
	}
}

// checkRefusesReads checks that the node neither claims to be ready nor says that a key is absent.
func (proc *nodeProcess) checkRefusesReads(t *testing.T) {
	t.Helper()
	if status, body := harness.Get(t, proc.Monitor+"/readyz"); status != http.StatusServiceUnavailable {
		t.Errorf("GET /readyz at %s = %d %s, want 503", proc.Name, status, body)
	}
	if status, body := harness.Get(t, proc.API+namespacesPath); status != http.StatusServiceUnavailable {
		t.Errorf("a read at %s = %d %s, want 503", proc.Name, status, body)
	}
}
