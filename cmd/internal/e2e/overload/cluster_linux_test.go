package overload

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// A port is one of a node's ports. Its value is the name of the flag that sets its address.
type port string

const (
	api     port = "api"
	admin   port = "admin"
	monitor port = "monitor"
	peer    port = "peer"
)

var (
	httpPorts = []port{api, admin, monitor}
	allPorts  = []port{api, admin, monitor, peer}
)

// A cluster is three secured nodes, each in its own process and region.
type cluster struct {
	dir    string
	nodes  []*node
	target *node // the first node, which runs in the cgroup
	cgroup cgroup

	// The secrets of the well-behaved clients, and those of the attackers.
	operator, app, prometheus  string
	readers, writers, scrapers []string
}

type node struct {
	name   string
	addrs  map[port]string
	tls    *tls.Config // for clients
	cmd    *exec.Cmd
	exited chan struct{}
}

func startCluster(t *testing.T) *cluster {
	harness.ResetEnvironment()
	c := &cluster{dir: t.TempDir(), cgroup: newCgroup(t, memoryLimit)}
	c.run(t, "certs ca")
	c.run(t, "certs key")
	c.run(t, "certs node node")
	secure, err := client.TLSConfig([]byte(readFile(t, filepath.Join(c.dir, "certs", "ca.crt"))))
	check(t, err)

	c.operator = c.run(t, "token create operator --scope admin")
	c.app = c.run(t, "token create app --scope read,write --namespaces app")
	c.prometheus = c.run(t, "token create prometheus --scope metrics")
	for i := range 3 {
		c.readers = append(c.readers, c.run(t, "token create reader-%d --scope read --namespaces hostile", i))
		c.writers = append(c.writers, c.run(t, "token create writer-%d --scope read,write", i))
		c.scrapers = append(c.scrapers, c.run(t, "token create scraper-%d --scope metrics", i))
	}

	var seeds []string
	for _, name := range []string{"target", "second", "third"} {
		n := &node{name: name, addrs: map[port]string{}, tls: secure, exited: make(chan struct{})}
		for _, p := range allPorts {
			n.addrs[p] = harness.ReservedAddr(t)
		}
		c.nodes = append(c.nodes, n)
		seeds = append(seeds, n.addrs[peer])
	}
	c.target = c.nodes[0]
	for _, n := range c.nodes {
		c.start(t, n, seeds)
	}
	t.Setenv("HEARSAY_TOKEN", c.operator)
	c.run(t, "cluster init --wait 2m --tls-ca-file certs/ca.crt --admin %s", c.target.addrs[admin])
	for _, n := range c.nodes {
		await(t, func() error { return c.connected(n) })
		await(t, func() error {
			_, err := n.call(monitor, "", get("/readyz?write"))
			return err
		})
	}
	return c
}

// run runs a command of hearsay, and returns its output.
func (c *cluster) run(t *testing.T, format string, args ...any) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.Command(*program, strings.Fields(fmt.Sprintf(format, args...))...)
	cmd.Dir = c.dir
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// start runs n until the test ends.
func (c *cluster) start(t *testing.T, n *node, seeds []string) {
	args := []string{
		*program, "node", "--cluster", "overload", "--name", n.name, "--region", n.name, "--data", n.name,
		"--tls-cert-file", "certs/node.crt", "--tls-key-file", "certs/node.key", "--tls-ca-file", "certs/ca.crt",
		"--cluster-key-file", "certs/cluster.key", "--tokens-file", "tokens.json", "--join", strings.Join(seeds, ","),
	}
	for p, addr := range n.addrs {
		args = append(args, "--"+string(p), addr)
	}
	if n == c.target {
		// A node reads its limits when it starts, so a shell sets them first.
		const confine = `echo $$ > "$1" && ulimit -n "$2" && shift 2 && exec "$@"`
		args = append([]string{"sh", "-c", confine, "sh", c.cgroup.path("cgroup.procs"), fmt.Sprint(*descriptors)}, args...)
	}
	log, err := os.Create(filepath.Join(t.ArtifactDir(), n.name+".log"))
	check(t, err)
	defer log.Close()

	n.cmd = exec.CommandContext(t.Context(), args[0], args[1:]...)
	n.cmd.Dir = c.dir
	n.cmd.Stderr = log
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, n.cmd.Start())
	go func() {
		_ = n.cmd.Wait() // ProcessState has the result
		close(n.exited)
	}()
	t.Cleanup(func() { <-n.exited })
}

// connected returns an error unless n has a stream to each of the other nodes.
func (c *cluster) connected(n *node) error {
	body, err := n.call(admin, c.operator, get(client.StatusPath))
	if err != nil {
		return err
	}
	var status client.Status
	if err := json.Unmarshal([]byte(body), &status); err != nil {
		return err
	}
	var names []string
	for _, p := range status.Peers {
		if p.Connected {
			names = append(names, p.Name)
		}
	}
	if len(names) != len(c.nodes)-1 {
		return fmt.Errorf("%s is connected only to %v", n.name, names)
	}
	return nil
}

// streams counts the streams that the nodes have opened. It reveals a reconnection that polling
// would miss.
func (c *cluster) streams(t *testing.T) (total int) {
	for _, n := range c.nodes {
		metrics, err := n.call(monitor, c.prometheus, get("/metrics"))
		check(t, err)
		total += number(t, metrics, "hearsay_transport_streams_total")
	}
	return total
}

// createNamespace returns the path of a new namespace in the REST API.
func (c *cluster) createNamespace(t *testing.T, title string) string {
	body, err := c.target.call(api, c.operator, post(namespaces, `{"title":"`+title+`"}`).with("Hearsay-Write: all"))
	check(t, err)
	var created struct{ Result struct{ ID string } }
	check(t, json.Unmarshal([]byte(body), &created))
	return namespaces + "/" + created.Result.ID
}

func await(t *testing.T, done func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), harness.Patience)
	defer cancel()
	check(t, harness.Await(ctx, done))
}
