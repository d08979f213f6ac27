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
	"hearsay/sim"
)

// TestRules gives the rules of container 0 to the kernel, and sends packets through them. Addresses on
// the loopback interface of a private network namespace stand for the containers.
func TestRules(t *testing.T) {
	if testing.Short() {
		t.Skip("needs nft and ip")
	}
	if !inOwnNetwork(t) {
		return
	}
	const self, one, two, bystander, stranger = "127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.9"
	addresses := [][]string{{self}, {one}, {two}, {bystander}}
	const clientPort = 8701
	peer := listen(t, peerPort)
	client := listen(t, clientPort)
	begin := func(name string, lasts time.Duration, spec fault.Spec, from, to int) *activeFault {
		return &activeFault{
			Fault:   sim.Fault{Spec: spec, From: []int{from}, To: []int{to}},
			ends:    time.Now().Add(lasts),
			counter: "fault_" + name,
		}
	}
	apply := func(faults ...*activeFault) {
		t.Helper()
		if _, err := run(script(faults, 0, addresses), "nft", "--file", "-"); err != nil {
			t.Fatal(err)
		}
	}
	// arrivals sends n datagrams, and then one that must arrive. It counts those that arrive before it.
	arrivals := func(to *net.UDPConn, from string, n int) (count int) {
		t.Helper()
		for range n {
			send(t, from, to, "x")
		}
		send(t, bystander, to, "end")
		if err := to.SetDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		for packet := make([]byte, 3); ; count++ {
			size, err := to.Read(packet)
			if err != nil {
				t.Fatal(err)
			}
			if string(packet[:size]) == "end" {
				return count
			}
		}
	}
	expect := func(when string, to *net.UDPConn, want map[string]int) {
		t.Helper()
		for from, n := range want {
			if got := arrivals(to, from, 1); got != n {
				t.Errorf("%s: %d datagrams from %s arrived at %v, want %d", when, got, from, to.LocalAddr(), n)
			}
		}
	}

	cut := begin("cut", time.Hour, fault.NetCut{}, 1, 0)
	other := begin("other", time.Hour, fault.NetCut{}, 2, 0)
	apply(cut)
	expect("one cut", peer, map[string]int{one: 0, two: 1, stranger: 0})
	expect("one cut", client, map[string]int{one: 1, stranger: 1})
	apply(cut, other)
	expect("two cuts", peer, map[string]int{one: 0, two: 0})
	apply(other)
	expect("the first cut has ended", peer, map[string]int{one: 1, two: 0})
	apply(begin("outward", time.Hour, fault.NetCut{}, 0, 1))
	expect("a cut in the other direction", peer, map[string]int{one: 1, stranger: 0})
	apply(begin("old", -2*grace, fault.NetCut{}, 1, 0))
	expect("nobody removed the rule", peer, map[string]int{one: 1, stranger: 1})
	apply(begin("all", time.Hour, fault.NetLoss{Probability: 1}, 1, 0), begin("half", time.Hour, fault.NetLoss{Probability: 0.5}, 2, 0))
	expect("loss", peer, map[string]int{one: 0, stranger: 1})
	arrived := arrivals(peer, two, 100)
	if arrived < 15 || arrived > 85 {
		t.Errorf("%d of 100 datagrams survived a loss of 50%%", arrived)
	}

	apply(begin("reset", time.Hour, fault.NetReset{}, 1, 0))
	l, err := net.Listen("tcp", peer.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for from, want := range map[string]error{one: syscall.ECONNREFUSED, two: nil} {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}, Timeout: time.Minute}
		if conn, err := dialer.Dial("tcp", l.Addr().String()); !errors.Is(err, want) {
			t.Errorf("reset: a connection from %s gives %v, want %v", from, err, want)
		} else if err == nil {
			conn.Close()
		}
	}

	counters := func() map[string]uint64 {
		out, err := run("", "nft", "--json", "list", "counters")
		all, parseErr := parseCounters(out)
		if err := errors.Join(err, parseErr); err != nil {
			t.Fatal(err)
		}
		return all
	}
	if got := counters(); got["fault_cut"] != 2 || got["fault_half"] != uint64(100-arrived) || got["fault_reset"] != 1 {
		t.Errorf("the counters are %v, want 2 for cut, %d for half and 1 for reset", got, 100-arrived)
	}
	if _, err := run(removeTable, "nft", "--file", "-"); err != nil || len(counters()) > 0 {
		t.Errorf("the table was not removed: %v", err)
	}
}

// inOwnNetwork reports whether the test runs in a network namespace of its own. If not, it runs the test
// there, as a child process.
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
