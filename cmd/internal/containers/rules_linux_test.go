package containers

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
)

// Addresses on the loopback interface of a private network namespace stand for the containers.
const (
	self      = "127.0.0.1" // container 0, whose rules are tested
	one       = "127.0.0.2"
	two       = "127.0.0.3"
	bystander = "127.0.0.4" // a container that no fault affects
	unknown   = "127.0.0.9" // not the address of any container
)

// TestRules gives the rules of container 0 to the kernel, and sends packets through them.
func TestRules(t *testing.T) {
	testenv.LongOnly(t, "needs nft and ip")
	if !inOwnNetwork(t) {
		return
	}
	const clientPort = 8701
	peer := listen(t, peerPort)
	client := listen(t, clientPort)
	cut := linkFault("cut", fault.NetCut{}, 1, 0)
	other := linkFault("other", fault.NetCut{}, 2, 0)
	var halfLost uint64

	t.Run("a cut blocks only the peer port", func(t *testing.T) {
		applyRules(t, cut)
		checkArrivals(t, peer, map[string]int{one: 0, two: 1, unknown: 0})
		checkArrivals(t, client, map[string]int{one: 1, unknown: 1})
	})
	t.Run("two cuts", func(t *testing.T) {
		applyRules(t, cut, other)
		checkArrivals(t, peer, map[string]int{one: 0, two: 0})
	})
	t.Run("the first cut has ended", func(t *testing.T) {
		applyRules(t, other)
		checkArrivals(t, peer, map[string]int{one: 1, two: 0})
	})
	t.Run("a cut in the other direction", func(t *testing.T) {
		applyRules(t, linkFault("outward", fault.NetCut{}, 0, 1))
		checkArrivals(t, peer, map[string]int{one: 1, unknown: 0})
	})
	t.Run("a rule that nobody removed expires", func(t *testing.T) {
		old := linkFault("old", fault.NetCut{}, 1, 0)
		old.ends = time.Now().Add(-2 * grace)
		applyRules(t, old)
		checkArrivals(t, peer, map[string]int{one: 1, unknown: 1})
	})
	t.Run("loss", func(t *testing.T) {
		applyRules(t, linkFault("all", fault.NetLoss{Probability: 1}, 1, 0), linkFault("half", fault.NetLoss{Probability: 0.5}, 2, 0))
		checkArrivals(t, peer, map[string]int{one: 0, unknown: 1})
		halfLost = uint64(100 - countArrivals(t, peer, two, 100))
		if halfLost < 15 || halfLost > 85 {
			t.Errorf("%d of 100 datagrams are lost, want about half", halfLost)
		}
	})
	t.Run("reset", func(t *testing.T) {
		applyRules(t, linkFault("reset", fault.NetReset{}, 1, 0))
		l, err := net.Listen("tcp", peer.LocalAddr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		for from, want := range map[string]error{one: syscall.ECONNREFUSED, two: nil} {
			dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}, Timeout: time.Minute}
			conn, err := dialer.Dial("tcp", l.Addr().String())
			if !errors.Is(err, want) {
				t.Errorf("a connection from %s gives %v, want %v", from, err, want)
			}
			if err == nil {
				conn.Close()
			}
		}
	})
	t.Run("the counters of earlier faults are kept", func(t *testing.T) {
		got := readCounters(t)
		for name, want := range map[string]uint64{"fault_cut": 2, "fault_half": halfLost, "fault_reset": 1} {
			if got[name] != want {
				t.Errorf("%s has counted %d packets, want %d", name, got[name], want)
			}
		}
	})
	t.Run("the table can be removed", func(t *testing.T) {
		if _, err := run(removeTable, "nft", "--file", "-"); err != nil {
			t.Fatal(err)
		}
		if left := readCounters(t); len(left) > 0 {
			t.Errorf("the counters %v are left", left)
		}
	})
}

// linkFault returns a fault on the link from one container to another, which outlasts the test.
func linkFault(name string, spec fault.Spec, from, to int) *activeFault {
	return &activeFault{
		Fault:   sim.Fault{Spec: spec, From: []int{from}, To: []int{to}},
		ends:    time.Now().Add(time.Hour),
		counter: "fault_" + name,
	}
}

func applyRules(t *testing.T, faults ...*activeFault) {
	t.Helper()
	addresses := [][]string{{self}, {one}, {two}, {bystander}}
	if _, err := run(script(faults, 0, addresses), "nft", "--file", "-"); err != nil {
		t.Fatal(err)
	}
}

func readCounters(t *testing.T) map[string]uint64 {
	t.Helper()
	out, err := run("", "nft", "--json", "list", "counters")
	if err != nil {
		t.Fatal(err)
	}
	counters, err := parseCounters(out)
	if err != nil {
		t.Fatal(err)
	}
	return counters
}

// countArrivals sends n datagrams, and then one that must arrive. It counts those that arrive
// before it.
func countArrivals(t *testing.T, to *net.UDPConn, from string, n int) int {
	t.Helper()
	const end = "end"
	for range n {
		send(t, from, to, "x")
	}
	send(t, bystander, to, end)
	if err := to.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	packet := make([]byte, len(end))
	for count := 0; ; count++ {
		size, err := to.Read(packet)
		if err != nil {
			t.Fatal(err)
		}
		if string(packet[:size]) == end {
			return count
		}
	}
}

// checkArrivals sends one datagram from each address in want, and compares how many arrive.
func checkArrivals(t *testing.T, to *net.UDPConn, want map[string]int) {
	t.Helper()
	for from, n := range want {
		if got := countArrivals(t, to, from, 1); got != n {
			t.Errorf("%d datagrams from %s arrived at %v, want %d", got, from, to.LocalAddr(), n)
		}
	}
}

// inOwnNetwork reports whether the test runs in a network namespace of its own. If not, it runs the
// test there, as a child process.
func inOwnNetwork(t *testing.T) bool {
	const marker = "HEARSAY_TEST_OWN_NETWORK"
	if os.Getenv(marker) != "" {
		if _, err := run("", "ip", "link", "set", "lo", "up"); err != nil {
			t.Fatal(err)
		}
		return true
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), marker+"=1", "PATH="+os.Getenv("PATH")+":/usr/sbin")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
	}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, syscall.EPERM) {
		t.Skip("no permission to create a network namespace")
	}
	if err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
	return false
}

func listen(t *testing.T, port int) *net.UDPConn {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func send(t *testing.T, from string, to *net.UDPConn, text string) {
	conn, err := net.DialUDP("udp", &net.UDPAddr{IP: net.ParseIP(from)}, to.LocalAddr().(*net.UDPAddr))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := fmt.Fprint(conn, text); err != nil {
		t.Fatal(err)
	}
}
