package e2e

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/testsupport/testenv"
)

var (
	linkKbit   = flag.Int("link.kbit", 0, "bandwidth of TestThinLink in kbit/s; by default each case has its own")
	linkValues = flag.Int("link.values", 0, "number of values in TestThinLink; by default each case has its own")
	linkBytes  = flag.Int("link.bytes", 0, "size of a value in TestThinLink; by default each case has its own")
	linkQueue  = flag.Duration("link.queue", 500*time.Millisecond, "length of the link's queue in TestThinLink")
	linkWAN    = flag.String("link.wan", "aws", "--wan of the nodes in TestThinLink, which are in us-east and eu-west")
	linkRatio  = flag.Float64("link.ratio", 1.15, "most bytes that TestThinLink allows on the link for each byte of a value")
)

// TestThinLink replicates between two processes over a link that the kernel shapes, and checks that
// the data crosses only once.
func TestThinLink(t *testing.T) {
	testenv.LongOnly(t, "needs tc, and waits for slow links")
	for _, tt := range []struct {
		name                string
		kbit, values, bytes int
		join                bool // the receiver starts after the writes
		json                bool // the values can be compressed
	}{
		{name: "burst", kbit: 2000, values: 1000, bytes: 4000},
		{name: "large", kbit: 512, values: 1, bytes: 1_000_000},
		{name: "join", kbit: 2000, values: 1000, bytes: 4000, join: true},
		{name: "json", kbit: 2000, values: 2500, bytes: 4000, json: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			if !inOwnNetwork(t) {
				return
			}
			kbit := cmp.Or(*linkKbit, tt.kbit)
			count := cmp.Or(*linkValues, tt.values)
			size := cmp.Or(*linkBytes, tt.bytes)
			shapeLink(t, kbit)
			sender.start(t)
			system(t, "hearsay cluster init --wait 2m --admin "+sender.address(adminPort))
			system(t, "hearsay kv namespace create data --api "+sender.client().URL)

			makeValue := randomBytes
			minRatio, maxRatio := 1.0, *linkRatio
			if tt.json {
				makeValue = shoppingCart
				minRatio, maxRatio = 0.1, 0.5
			}
			var values [][]byte
			var tr *transfer
			if tt.join {
				values = sender.putAll(t, count, size, makeValue)
				tr = beginTransfer(t, kbit, count*size)
				receiver.start(t)
			} else {
				receiver.start(t)
				const joinBytes = 1 << 20 // a generous allowance for joining an empty cluster
				beginTransfer(t, kbit, joinBytes).flush(t, "joined")
				tr = beginTransfer(t, kbit, count*size)
				values = sender.putAll(t, count, size, makeValue)
			}
			for i, value := range values {
				tr.await(t, fmt.Sprint("the value of ", benchKey(i)), func() bool { return receiver.shows(t, benchKey(i), value) })
			}
			took := time.Since(tr.began)

			tr.flush(t, "done")
			ratio := tr.checkBytes(t, minRatio, maxRatio)
			t.Logf("%d bytes at %d kbit/s took %.1f s, which is %.2f times the ideal, and %.2f times the bytes",
				tr.needed, kbit, took.Seconds(), took.Seconds()/tr.ideal.Seconds(), ratio)
			if tt.join && !receiver.installedSnapshot(t) {
				t.Error("the node has joined without a snapshot")
			}
		})
	}
}

// inOwnNetwork reports whether the test runs in a network namespace of its own. If not, it runs the
// test there, as a child process. That process also gets its own process IDs, so that the nodes end
// with it.
func inOwnNetwork(t *testing.T) bool {
	const marker = "HEARSAY_TEST_OWN_NETWORK"
	if os.Getenv(marker) != "" {
		return true
	}

	build(t)
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	flag.Visit(func(f *flag.Flag) {
		if strings.HasPrefix(f.Name, "link.") {
			cmd.Args = append(cmd.Args, fmt.Sprintf("-%s=%s", f.Name, f.Value))
		}
	})
	cmd.Env = append(os.Environ(), marker+"=1", "PATH="+binDir+":"+os.Getenv("PATH")+":/usr/sbin")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}

	out, err := cmd.CombinedOutput()
	if errors.Is(err, syscall.EPERM) {
		t.Skip("no permission to create a network namespace")
	}
	t.Logf("in its own network:\n%s", out)
	if err != nil {
		t.Error(err)
	}
	return false
}

// system runs a command line, and returns its standard output.
func system(t *testing.T, line string) string {
	t.Helper()
	return (&project{env: []string{"PATH=" + os.Getenv("PATH")}}).run(t, strings.Fields(line)...)
}

// A linkEnd is the node at one end of the link. Its number determines its ports, and the handle of
// the queue that it sends through.
type linkEnd struct {
	number int
	region string
}

var sender, receiver = linkEnd{number: 2, region: "us-east"}, linkEnd{number: 3, region: "eu-west"}

const (
	apiPort = 8701 + iota
	peerPort
	adminPort
	monitorPort
)

func (n linkEnd) port(base int) int { return base + 10*n.number }

func (n linkEnd) address(base int) string { return fmt.Sprint("127.0.0.1:", n.port(base)) }

func (n linkEnd) client() *client.Client { return client.New("http://" + n.address(apiPort)) }

// start runs the node until the test ends. The nodes emulate the delay themselves, because many
// kernels lack netem.
func (n linkEnd) start(t *testing.T) {
	cmd := exec.Command("hearsay", "node", "--cluster", "c", "--region", n.region, "--data", t.TempDir(), "--ballast", "0",
		"--api", n.address(apiPort), "--peer", n.address(peerPort), "--admin", n.address(adminPort), "--monitor", n.address(monitorPort),
		"--name", n.region+"-1", "--join", sender.address(peerPort), "--chaos", "--wan", *linkWAN)
	_, stdout := newPipe(t)
	cmd.Stdout = stdout
	cmd.Env = []string{}
	start(t, cmd, stdout)
}

func randomBytes(size int) []byte {
	value := make([]byte, size)
	rand.Read(value)
	return value
}

// shoppingCart returns JSON with random article numbers, prices and times, which is padded to the
// given size.
func shoppingCart(size int) []byte {
	const maxItem = 80
	cart := []byte(`[null`)
	for len(cart)+maxItem < size {
		cart = fmt.Appendf(cart, `,{"sku":"%x","quantity":%d,"cents":%d,"addedAt":%d}`,
			randomBytes(5), 1+mathrand.N(4), mathrand.N(20_000), 1_798_000_000+mathrand.N(1_000_000))
	}
	return fmt.Appendf(cart, "%*s", size-len(cart), "]")
}

// putAll writes new values, and returns them in the order of their keys.
func (n linkEnd) putAll(t *testing.T, count, size int, makeValue func(size int) []byte) (values [][]byte) {
	for i := range count {
		value := makeValue(size)
		n.put(t, benchKey(i), value)
		values = append(values, value)
	}
	return values
}

func (n linkEnd) put(t *testing.T, key string, value []byte) {
	c := n.client()
	c.Level = client.Local
	if _, err := c.Put(t.Context(), "data", key, value); err != nil {
		t.Fatal(err)
	}
}

func (n linkEnd) shows(t *testing.T, key string, value []byte) bool {
	e, err := n.client().Get(t.Context(), "data", key)
	return err == nil && bytes.Equal(e.Value, value)
}

func (n linkEnd) installedSnapshot(t *testing.T) bool {
	metrics := system(t, "curl --silent --fail http://"+n.address(monitorPort)+"/metrics")
	_, count, found := strings.Cut(metrics, `hearsay_events_total{event="snapshot_installed"} `)
	return found && !strings.HasPrefix(count, "0")
}

// shapeLink sends the traffic of the peer ports through a token bucket for each direction. Clients
// bypass them.
func shapeLink(t *testing.T, kbit int) {
	system(t, "ip link set lo up mtu 1500")
	system(t, "tc qdisc add dev lo root handle 1: htb")
	burst := max(4000, kbit) // bytes: a few packets, or what the link carries in 8 ms
	for from, to := range map[linkEnd]linkEnd{sender: receiver, receiver: sender} {
		system(t, fmt.Sprintf("tc class add dev lo parent 1: classid 1:%d htb rate 10gbit quantum 1500", from.number))
		system(t, fmt.Sprintf("tc qdisc add dev lo parent 1:%d handle %[1]d: tbf rate %dkbit burst %d latency %dms",
			from.number, kbit, burst, linkQueue.Milliseconds()))
		const filter = "tc filter add dev lo parent 1: protocol ip u32 match ip %s %d 0xffff flowid 1:%d"
		system(t, fmt.Sprintf(filter, "sport", from.port(peerPort), from.number))
		system(t, fmt.Sprintf(filter, "dport", to.port(peerPort), from.number))
	}
}

// linkCounters returns how many bytes have crossed from the sender to the receiver, including all
// headers, and how many are queued.
func linkCounters(t *testing.T) (sent, queued int) {
	var queues []struct {
		Handle         string
		Bytes, Backlog int
	}
	if err := json.Unmarshal([]byte(system(t, "tc -statistics -json qdisc show dev lo")), &queues); err != nil {
		t.Fatal(err)
	}
	for _, q := range queues {
		if q.Handle == fmt.Sprint(sender.number, ":") {
			return q.Bytes, q.Backlog
		}
	}
	t.Fatalf("the sender's queue is not among %v", queues)
	return 0, 0
}

// A transfer watches the link while it carries a known number of bytes.
type transfer struct {
	needed, sentBefore int
	began              time.Time
	ideal              time.Duration
}

func beginTransfer(t *testing.T, kbit, needed int) *transfer {
	sent, _ := linkCounters(t)
	bits := needed * 8
	ideal := time.Duration(bits) * time.Millisecond / time.Duration(kbit) // a kbit/s is a bit per millisecond
	return &transfer{needed: needed, sentBefore: sent, began: time.Now(), ideal: ideal}
}

// ratio returns the bytes that the link has carried so far, divided by those needed.
func (tr *transfer) ratio(t *testing.T) float64 {
	sent, _ := linkCounters(t)
	return float64(sent-tr.sentBefore) / float64(tr.needed)
}

// checkBytes returns the final ratio. A ratio below least means that the data has bypassed the
// link.
func (tr *transfer) checkBytes(t *testing.T, least, most float64) float64 {
	ratio := tr.ratio(t)
	if ratio < least || ratio > most {
		t.Errorf("the link has carried %.2f times the bytes needed, want %.2f to %.2f", ratio, least, most)
	}
	return ratio
}

// await waits until done returns true. It gives up as soon as the link has carried too much, or if
// the transfer hangs.
func (tr *transfer) await(t *testing.T, what string, done func() bool) {
	t.Helper()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for ; !done(); <-tick.C {
		ratio := tr.ratio(t)
		took := time.Since(tr.began)
		if ratio > *linkRatio || took > 2*tr.ideal+startTime {
			t.Fatalf("still waiting for %s after %.1f s and %.2f times the bytes needed", what, took.Seconds(), ratio)
		}
	}
}

// flush waits for a new key to cross and for the queue to empty, so that duplicates which are still
// on their way count too.
func (tr *transfer) flush(t *testing.T, key string) {
	t.Helper()
	sender.put(t, key, []byte(key))
	tr.await(t, "an idle link", func() bool {
		_, queued := linkCounters(t)
		return queued == 0 && receiver.shows(t, key, []byte(key))
	})
}
