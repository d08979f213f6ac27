package cluster

import (
	"encoding/json"
	"io"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// Three nodes run with --chaos, so each has a child process that the faults strike.
func TestChaosNodes(t *testing.T) {
	t.Parallel()
	cc := startChaosCluster(t)
	t.Run("readyz warns that faults can be injected", func(t *testing.T) {
		_, body := harness.Get(t, cc.a.Monitor+"/readyz")
		wantText(t, body, `"chaos": true`)
	})
	t.Run("commands need all admin ports", cc.testMissingAdminPorts)
	t.Run("paused nodes still report their names", cc.testAllPaused)
	t.Run("kill and pause overlap", cc.testKillAndPause)
	t.Run("wipe", cc.testWipe)
	t.Run("clock step", func(t *testing.T) {
		cc.chaos(t, "clock.step", "c", "--by", "-1h")
		cc.c.awaitReadiness(t, exitFailed, "clock")
		cc.chaos(t, "heal")
		cc.c.awaitReadiness(t, exitOK, "")
	})
	t.Run("failing fsync", func(t *testing.T) {
		cc.chaos(t, "disk.fsync_fail", "c")
		hearsay(t, "kv", "namespace", "create", "notes", "--api", cc.c.API) // needs a sync
		cc.c.awaitReadiness(t, exitFailed, "down by a fault")
		cc.chaos(t, "heal")
		cc.c.awaitReadiness(t, exitOK, "")
	})
	t.Run("SIGTERM works during faults", cc.testTermination)
}

// A chaosNode is a running 'hearsay node --chaos'. Unlike a nodeProcess, it lets the system choose
// its ports, which must stay the same when a fault restarts the child process.
type chaosNode struct {
	nodeReady
	cmd    *exec.Cmd
	stdout io.Reader
}

func launchChaosNode(t *testing.T, name string, flags ...string) *chaosNode {
	t.Helper()
	args := []string{
		"node", "--chaos", "--cluster", "c", "--region", "r" + name, "--name", name, "--data", t.TempDir(),
		"--api", "127.0.0.1:0", "--peer", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--disk-reserve", "1", "-o", "json",
	}
	cmd := process(t.Context(), t, append(args, flags...)...)
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return &chaosNode{cmd: cmd, stdout: stdout}
}

// readAddresses waits for the line by which the node says that it is ready.
func (n *chaosNode) readAddresses(t *testing.T) {
	t.Helper()
	if err := json.NewDecoder(n.stdout).Decode(&n.nodeReady); err != nil {
		t.Fatalf("%v does not say that it is ready: %v", n.cmd, err)
	}
}

// awaitReadiness waits until 'cluster ready' exits with code for the node, and has want in its
// error.
func (n *chaosNode) awaitReadiness(t *testing.T, code int, want string) {
	t.Helper()
	var got result
	if !harness.AwaitTrue(func() bool {
		got = hearsay(t, "cluster", "ready", "--admin", n.Admin)
		return got.code == code && strings.Contains(got.stderr, want)
	}) {
		t.Fatalf("cluster ready at %s = %+v, want exit code %d with %q", n.Name, got, code, want)
	}
}

// currentID returns the id that the node has now, whereas n.ID is that of its first start.
func (n *chaosNode) currentID(t *testing.T) string {
	t.Helper()
	var s client.Status
	_, text := harness.Get(t, n.Admin+client.StatusPath)
	if err := json.Unmarshal([]byte(text), &s); err != nil || s.ID == "" {
		t.Fatalf("%s has no status: %s", n.Name, text)
	}
	return string(s.ID)
}

// A chaosCluster has the nodes a, b and c in the regions ra, rb and rc.
type chaosCluster struct{ a, b, c *chaosNode }

func startChaosCluster(t *testing.T) *chaosCluster {
	t.Helper()
	admin := harness.ReservedAddr(t) // init needs this port before the node reports it
	a := launchChaosNode(t, "a", "--admin", admin)
	must(t, "cluster", "init", "--admin", admin, "--wait", harness.Patience.String())
	a.readAddresses(t)
	b := launchChaosNode(t, "b", "--join", a.Peer)
	b.readAddresses(t)
	c := launchChaosNode(t, "c", "--join", a.Peer)
	c.readAddresses(t)
	if !harness.AwaitTrue(func() bool { return len(members(t, a.Admin)) == 3 }) {
		t.Fatal("a does not learn of all members")
	}
	return &chaosCluster{a: a, b: b, c: c}
}

func (cc *chaosCluster) admins() string { return cc.a.Admin + "," + cc.b.Admin + "," + cc.c.Admin }

// chaos runs 'hearsay chaos', which must succeed, with the admin ports of all nodes.
func (cc *chaosCluster) chaos(t *testing.T, args ...string) string {
	t.Helper()
	return must(t, slices.Concat([]string{"chaos"}, args, []string{"--admin", cc.admins()})...)
}

func (cc *chaosCluster) testMissingAdminPorts(t *testing.T) {
	const lacksPorts = "lacks the admin ports of b, c"
	r := hearsay(t, "chaos", "kill", "b", "--admin", cc.a.Admin)
	wantExit(t, r, exitUsage)
	wantText(t, r.stderr, lacksPorts)

	for _, command := range []string{"list", "heal"} {
		r := hearsay(t, "chaos", command, "--admin", cc.a.Admin)
		wantExit(t, r, exitUsage)
		wantText(t, r.stderr, lacksPorts)
		if r.stdout != "" {
			t.Errorf("%s with one admin port prints %q, want no claim about the other nodes", command, r.stdout)
		}
	}

	oneDead := cc.a.Admin + "," + cc.b.Admin + ",127.0.0.1:1"
	r = hearsay(t, "chaos", "kill", "b", "--admin", oneDead)
	wantExit(t, r, exitNoAnswer)
	rejectText(t, r.stderr, "lacks")

	r = hearsay(t, "chaos", "heal", "--admin", oneDead)
	wantExit(t, r, exitNoAnswer)
	wantText(t, r.stderr, "were healed", "no admin port answers for c")
	cc.b.awaitReadiness(t, exitOK, "") // none of the commands has killed b
}

func (cc *chaosCluster) testAllPaused(t *testing.T) {
	for _, region := range []string{"ra", "rb", "rc"} {
		cc.chaos(t, "pause", region)
	}
	r := hearsay(t, "chaos", "kill", "nosuchnode", "--admin", cc.admins())
	wantExit(t, r, exitUsage)
	wantText(t, r.stderr, "ra, rb, rc, a, b, c")
	cc.chaos(t, "heal")
	cc.b.awaitReadiness(t, exitOK, "")
}

func (cc *chaosCluster) testKillAndPause(t *testing.T) {
	cc.chaos(t, "kill", "b")
	cc.b.awaitReadiness(t, exitFailed, "down by a fault")
	cc.chaos(t, "pause", "rb")
	const headerWords = 5 // of the table, whose first cell is the id of the kill
	killID := strings.Fields(cc.chaos(t, "list"))[headerWords]
	cc.chaos(t, "heal", killID)
	cc.b.awaitReadiness(t, exitFailed, "paused by a fault")
	cc.chaos(t, "heal")
	cc.b.awaitReadiness(t, exitOK, "")
	if cc.b.currentID(t) != cc.b.ID {
		t.Error("a killed node has another id")
	}
}

func (cc *chaosCluster) testWipe(t *testing.T) {
	cc.chaos(t, "wipe", "b", "--for", "1ms")
	if !harness.AwaitTrue(func() bool {
		ready := hearsay(t, "cluster", "ready", "--admin", cc.b.Admin).code == exitOK
		return ready && cc.b.currentID(t) != cc.b.ID
	}) {
		t.Error("a wiped node did not start again without its data")
	}
}

func (cc *chaosCluster) testTermination(t *testing.T) {
	cc.chaos(t, "pause", "b")
	cc.chaos(t, "disk.stall", "c")
	for _, n := range []*chaosNode{cc.a, cc.b, cc.c} {
		if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
		if err := n.cmd.Wait(); err != nil {
			t.Errorf("%s after SIGTERM: %v, want exit code 0", n.Name, err)
		}
	}
}
