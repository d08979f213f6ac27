package transport_test

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/gossip/wire"
	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

// openAs opens a stream to n as a process of node x with that boot history. It returns the verdict
// and the reason, if any. The connection ends with the test.
func openAs(t *testing.T, n *node, history clonecheck.History) (conn net.Conn, verdict byte, why string) {
	t.Helper()
	opening, err := wire.NewEncoder().AppendHello([]byte(magic), wire.Hello{Cluster: "c", Node: "x", Region: "here", BootHistory: history})
	if err != nil {
		t.Fatal(err)
	}
	conn = dial(t, n.Addr())
	t.Cleanup(func() { conn.Close() })
	if _, err := conn.Write(opening); err != nil {
		t.Fatal(err)
	}
	if verdict = readVerdict(t, conn); verdict == accept {
		return conn, accept, ""
	}
	reason, err := io.ReadAll(conn)
	if err != nil || len(reason) == 0 {
		t.Fatalf("reason %q, %v", reason, err)
	}
	return conn, verdict, string(reason[1:]) // after its length
}

// awaitVerdict connects as a process with that boot history until the verdict is want. It calls
// beforeRetry after each other verdict.
func awaitVerdict(t *testing.T, n *node, history clonecheck.History, want byte, beforeRetry func()) (reason string) {
	t.Helper()
	var verdict byte
	ok := eventually(func() bool {
		var conn net.Conn
		conn, verdict, reason = openAs(t, n, history)
		conn.Close()
		if verdict != want {
			beforeRetry()
		}
		return verdict == want
	})
	if !ok {
		t.Fatalf("verdict %d %q for %v, want %d", verdict, reason, patience, want)
	}
	return reason
}

func TestLaterProcessWaitsForTheEarlier(t *testing.T) {
	first := clonecheck.History{}.Next(1)
	a := open(t, config("a"))
	conn, verdict, _ := openAs(t, a, first)
	if verdict != accept {
		t.Fatalf("verdict %d on the first process, want accept", verdict)
	}
	if _, verdict, reason := openAs(t, a, first.Next(2)); verdict != reject || !strings.Contains(reason, "still connected") {
		t.Errorf("verdict %d %q on the next boot of its disk, want reject", verdict, reason)
	}
	_, verdict, reason := openAs(t, a, clonecheck.History{}.Next(3))
	if verdict != rejectFatal || !strings.Contains(reason, "already runs") {
		t.Errorf("verdict %d %q on a copy of its disk, want rejectFatal", verdict, reason)
	}
	conn.Close()
	awaitVerdict(t, a, first.Next(2), accept, func() {})
}

// A stream that outlasts IdleTimeout cannot be left over from a crash.
func TestEarlierProcessThatRunsWins(t *testing.T) {
	cfg := config("a")
	cfg.IdleTimeout = time.Second
	cfg.DialTimeout = 500 * time.Millisecond
	a := open(t, cfg)
	first := clonecheck.History{}.Next(1)
	conn, _, _ := openAs(t, a, first)
	heartbeat, err := wire.NewEncoder().AppendHello(nil, wire.Hello{Node: "beat", Seeds: 1}) // with every known field
	if err != nil {
		t.Fatal(err)
	}
	reason := awaitVerdict(t, a, first.Next(2), rejectFatal, func() {
		if _, err := conn.Write(heartbeat); err != nil {
			conn, _, _ = openAs(t, a, first) // this machine paused for longer than IdleTimeout
		}
	})
	if !strings.Contains(reason, "node x already runs") {
		t.Errorf("the later process was rejected with %q, want that another one runs", reason)
	}
}

// A temporary rejection is not reported as a copied disk.
func TestRefusedByPeer(t *testing.T) {
	a := open(t, config("a"))
	cfg := config("x", a.Addr())
	cfg.BootHistory = clonecheck.History{}.Next(1)
	if _, verdict, _ := openAs(t, a, cfg.BootHistory); verdict != accept {
		t.Fatalf("verdict %d on the first process, want accept", verdict)
	}
	cfg.BootHistory = cfg.BootHistory.Next(2)
	x := open(t, cfg)
	x.await(t, "a temporary rejection", func() bool { return x.refusals > 0 })
	if len(x.rejectedAsCopy) > 0 {
		t.Errorf("x is rejected as a copy: %q", x.rejectedAsCopy)
	}
}

// The inbox verifies a peer's disk, and a rejected peer is told the reason.
func TestOtherDiskIsRejectedForGood(t *testing.T) {
	cfg := config("a")
	in := newInbox()
	in.verifyDisk = func(id store.NodeID, _ clonecheck.History) error {
		return fmt.Errorf("%w: node %s", clonecheck.ErrOtherDisk, id)
	}
	tr, err := transport.Open(cfg, in)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tr.Close() })
	b := open(t, config("b", tr.Addr()))
	b.await(t, "a final rejection", func() bool { return len(b.rejectedAsCopy) > 0 })
	if got := b.rejectedAsCopy[0]; !strings.Contains(got, "not the disk") {
		t.Errorf("b got %q, want the reason", got)
	}
	for id, in := range map[string]*inbox{"a": in, "b": b.inbox} {
		in.mu.Lock()
		if in.ups > 0 {
			t.Errorf("%d streams of %s came up, want none", in.ups, id)
		}
		in.mu.Unlock()
	}
}

// A later release may send longer hellos and heartbeats, and unknown messages. They are accepted.
func TestMessagesOfALaterReleaseAreAccepted(t *testing.T) {
	const (
		sumBytes     = 4
		kind, fields = 5, 6 // offsets in a frame
		null         = 0xc0 // in MessagePack
	)
	heartbeat, err := wire.NewEncoder().AppendHello(nil, wire.Hello{Node: "beat", Seeds: 1}) // with every known field
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(heartbeat []byte){
		"heartbeat with another field": func(b []byte) { b[fields]++ },
		"message of an unknown kind":   func(b []byte) { b[kind] = 200 },
	} {
		t.Run(name, func(t *testing.T) {
			frame := append(slices.Clone(heartbeat[:len(heartbeat)-sumBytes]), null)
			change(frame)
			frame = binary.BigEndian.AppendUint32(frame, crc32.Checksum(frame[lengthBytes:], crc32.MakeTable(crc32.Castagnoli)))
			binary.BigEndian.PutUint32(frame, uint32(len(frame)-lengthBytes))
			frame, err := wire.NewEncoder().Append(frame, &gossip.Has{})
			if err != nil {
				t.Fatal(err)
			}
			a := open(t, config("a"))
			conn, _, _ := openAs(t, a, clonecheck.History{}.Next(1))
			if _, err := conn.Write(frame); err != nil {
				t.Fatal(err)
			}
			a.awaitMessages(t, "x", 1)
		})
	}
}
