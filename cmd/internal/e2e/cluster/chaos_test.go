package cluster

import (
	"bufio"
	"encoding/json"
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
	var nodes []nodeReady
	var processes []*exec.Cmd
	first := harness.ReservedAddr(t) // the admin port for init
	start := func(name string, args ...string) {
		common := []string{
			"node", "--chaos", "--cluster", "c", "--region", "r" + name, "--name", name, "--data", t.TempDir(),
			"--api", "127.0.0.1:0", "--peer", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--disk-reserve", "1", "-o", "json",
		}
		cmd := process(t.Context(), t, append(common, args...)...)
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if len(nodes) == 0 {
			must(t, "cluster", "init", "--admin", first, "--wait", harness.Patience.String())
		}
		line, err := bufio.NewReader(out).ReadBytes('\n')
		if err != nil {
			t.Fatalf("%s does not say that it is ready: %v", name, err)
		}
		var ready nodeReady
		if err := json.Unmarshal(line, &ready); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, ready)
		processes = append(processes, cmd)
	}
	start("a", "--admin", first)
	start("b", "--join", nodes[0].Peer)
	start("c", "--join", nodes[0].Peer)
	admins := strings.Join([]string{nodes[0].Admin, nodes[1].Admin, nodes[2].Admin}, ",")
	chaos := func(args ...string) string {
		t.Helper()
		return must(t, slices.Concat([]string{"chaos"}, args, []string{"--admin", admins})...)
	}

	// await waits until 'cluster ready' exits with code for a node, and has want in its error.
	await := func(node, code int, want string) {
		t.Helper()
		var got result
		if !harness.AwaitTrue(func() bool {
			got = hearsay(t, "cluster", "ready", "--admin", nodes[node].Admin)
			return got.code == code && strings.Contains(got.stderr, want)
		}) {
			t.Fatalf("cluster ready at %s = %+v, want exit code %d with %q", nodes[node].Name, got, code, want)
		}
	}
	if _, body := harness.Get(t, nodes[0].Monitor+"/readyz"); !strings.Contains(body, `"chaos": true`) {
		t.Errorf("GET /readyz = %s, want a warning that faults can be injected", body)
	}
	id := func(node int) string {
		t.Helper()
		var s client.Status
		if _, text := harness.Get(t, nodes[node].Admin+client.StatusPath); json.Unmarshal([]byte(text), &s) != nil || s.ID == "" {
			t.Fatalf("%s has no status: %s", nodes[node].Name, text)
		}
		return string(s.ID)
	}

	if !harness.AwaitTrue(func() bool {
		return len(members(t, nodes[0].Admin)) == len(nodes)
	}) {
		t.Fatal("a does not learn of all members")
	}
	const lacksPorts = "lacks the admin ports of b, c"
	if r := hearsay(t, "chaos", "kill", "b", "--admin", nodes[0].Admin); !r.failsWith(exitUsage, lacksPorts) {
		t.Errorf("with one admin port: exit code %d, %s, want %d and the nodes that are missing", r.code, r.stderr, exitUsage)
	}
	for _, command := range []string{"list", "heal"} {
		if r := hearsay(t, "chaos", command, "--admin", nodes[0].Admin); !r.failsWith(exitUsage, lacksPorts) || r.stdout != "" {
			t.Errorf("%s with one admin port: %+v, want exit code %d and no claim about the other nodes", command, r, exitUsage)
		}
	}
	oneDead := nodes[0].Admin + "," + nodes[1].Admin + ",127.0.0.1:1"
	if r := hearsay(t, "chaos", "kill", "b", "--admin", oneDead); r.code != exitNoAnswer || strings.Contains(r.stderr, "lacks") {
		t.Errorf("with a dead admin port: exit code %d, %s, want %d and no answer", r.code, r.stderr, exitNoAnswer)
	}
	await(1, exitOK, "")

	for _, region := range []string{"ra", "rb", "rc"} {
		chaos("pause", region)
	}
	if r := hearsay(t, "chaos", "kill", "nosuchnode", "--admin", admins); !r.failsWith(exitUsage, "ra, rb, rc, a, b, c") {
		t.Errorf("with all nodes paused: exit code %d, %s, want %d and the names", r.code, r.stderr, exitUsage)
	}
	chaos("heal")
	await(1, exitOK, "")

	chaos("kill", "b")
	await(1, exitFailed, "down by a fault")
	chaos("pause", "rb")
	killID := strings.Fields(chaos("list"))[5] // the first cell below the table's header
	chaos("heal", killID)
	await(1, exitFailed, "paused by a fault")
	chaos("heal")
	await(1, exitOK, "")
	if id(1) != nodes[1].ID {
		t.Error("a killed node has another id")
	}

	chaos("wipe", "b", "--for", "1ms")
	if !harness.AwaitTrue(func() bool {
		return hearsay(t, "cluster", "ready", "--admin", nodes[1].Admin).code == exitOK && id(1) != nodes[1].ID
	}) {
		t.Error("a wiped node did not start again without its data")
	}

	chaos("clock.step", "c", "--by", "-1h")
	await(2, exitFailed, "clock")
	chaos("heal")
	await(2, exitOK, "")

	chaos("disk.fsync_fail", "c")
	hearsay(t, "kv", "namespace", "create", "notes", "--api", nodes[2].API) // needs a sync
	await(2, exitFailed, "down by a fault")
	chaos("heal")
	await(2, exitOK, "")

	chaos("pause", "b")
	chaos("disk.stall", "c")
	for i, p := range processes {
		if err := p.Process.Signal(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
		if err := p.Wait(); err != nil {
			t.Errorf("%s after SIGTERM: %v, want exit code 0", nodes[i].Name, err)
		}
	}
}
