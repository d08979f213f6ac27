package transport

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay/node/wan"
	"hearsay/store"
)

func TestKnownPeersAreBounded(t *testing.T) {
	tr := &Transport{cfg: Config{ID: "self", MaxPeers: 2}}
	want := func(after string, peers ...knownPeer) {
		t.Helper()
		if !slices.Equal(tr.knownPeers, peers) {
			t.Errorf("after %s, the known peers are %v, want %v", after, tr.knownPeers, peers)
		}
	}
	tr.recordPeer(Member{ID: "a", Addr: "1"})
	tr.recordPeer(Member{ID: "b", Addr: "2"})
	want("a and b came", knownPeer{id: "a", addr: "1"}, knownPeer{id: "b", addr: "2"})
	tr.recordPeer(Member{ID: "a", Addr: "1"})
	want("a came again", knownPeer{id: "a", addr: "1"}, knownPeer{id: "b", addr: "2"})
	tr.recordPeer(Member{ID: "c", Addr: "3"})
	want("c came", knownPeer{id: "b", addr: "2"}, knownPeer{id: "c", addr: "3"})
	tr.recordPeer(Member{ID: "b", Addr: "4"})
	want("b moved", knownPeer{id: "c", addr: "3"}, knownPeer{id: "b", addr: "4"})
	tr.recordPeer(Member{ID: "d", Addr: "3"})
	want("d took the address of c", knownPeer{id: "b", addr: "4"}, knownPeer{id: "d", addr: "3"})
	tr.peerLeft("b")
	want("b left", knownPeer{id: "b", addr: "4", left: true}, knownPeer{id: "d", addr: "3"})
	tr.recordPeer(Member{ID: "b", Addr: "4"})
	want("b returned", knownPeer{id: "d", addr: "3"}, knownPeer{id: "b", addr: "4"})
}

func TestIntroductionsAreBounded(t *testing.T) {
	tr := &Transport{peers: make(map[store.NodeID]*peer), inbound: make(map[inboundKey]*inbound)}
	up := &stream{ctx: t.Context()}
	// None of these three needs an introduction.
	tr.peers["two-way"] = &peer{member: Member{Addr: "two-way"}, alive: true, outbound: up}
	tr.inbound[inboundKey{node: "two-way"}] = new(inbound)
	tr.peers["unconnected"] = &peer{member: Member{Addr: "unconnected"}, alive: true}
	tr.peers["dead"] = &peer{member: Member{Addr: "dead"}, outbound: up}
	for n := range maxIntroductions + 2 {
		got := tr.oneWayPeers()
		if want := min(n, maxIntroductions); len(got) != want {
			t.Errorf("of %d one-way peers, %q are to be joined, want %d of them", n, got, want)
		}
		for _, addr := range got {
			if !strings.HasPrefix(addr, "one-way") {
				t.Errorf("the peer %q is to be joined", addr)
			}
		}
		addr := fmt.Sprint("one-way ", n)
		tr.peers[store.NodeID(addr)] = &peer{member: Member{Addr: addr}, alive: true, outbound: up}
	}
}

func TestPacketsInFlightAreBounded(t *testing.T) {
	network := eastWest(t, 9*time.Second) // no packet arrives while the test is sending
	const addr = "127.0.0.1:1"
	network.Add(addr, wan.Node{Region: "west"})
	owner := &Transport{cfg: Config{Region: "east", WAN: network}, ctx: t.Context()}
	tr := newMemberlistTransport(owner)
	for range maxInFlight + 100 {
		if _, err := tr.WriteTo([]byte("packet"), addr); err != nil {
			t.Fatal(err)
		}
	}
	network.SetFaults([]wan.Fault{{Cut: true}}) // nor afterwards
	if got := tr.inFlight.Load(); got != maxInFlight {
		t.Errorf("%d packets in flight, want %d", got, maxInFlight)
	}
}

// eastWest returns a network of two regions, rtt apart.
func eastWest(t *testing.T, rtt time.Duration) *wan.Network {
	t.Helper()
	path := filepath.Join(t.TempDir(), "wan.csv")
	if err := os.WriteFile(path, fmt.Appendf(nil, "from,to,rtt_ms\neast,west,%d\n", rtt.Milliseconds()), 0o600); err != nil {
		t.Fatal(err)
	}
	m, err := wan.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	n := wan.New(m, func(string, uint64, uint64) uint64 { return 0 })
	n.Add("127.0.0.1:2", wan.Node{Region: "east"})
	n.Add("127.0.0.1:3", wan.Node{Region: "west"})
	return n
}

// Metadata is accepted up to memberlist's size limit, and rejected beyond it.
func TestMetaRoundTrip(t *testing.T) {
	tests := []struct {
		api int
		ok  bool
	}{{0, true}, {440, true}, {512, false}}
	for _, tt := range tests {
		t.Run(fmt.Sprint(tt.api), func(t *testing.T) {
			want := meta{Version: "0.1.0", Name: "n", Region: "r", API: string(make([]byte, tt.api))}
			b, err := encodeMeta(Config{Name: want.Name, Region: want.Region, API: want.API, Version: want.Version})
			if (err == nil) != tt.ok {
				t.Fatalf("encodeMeta with an API address of %d bytes: %v", tt.api, err)
			}
			if err != nil {
				return
			}
			if got, err := decodeMeta(b); err != nil || got != want {
				t.Errorf("decodeMeta = %+v, %v, want %+v", got, err, want)
			}
		})
	}
	for _, bad := range []string{ // in MessagePack
		"",
		"\x94\x02\xa0\xa0\xa0", // an array of a number and three strings
		"\xff",                 // a number
		"\xdd\xff\xff\xff\xff", // the start of an array of four billion elements
	} {
		if m, err := decodeMeta([]byte(bad)); err == nil {
			t.Errorf("decodeMeta(%q) = %+v, want an error", bad, m)
		}
	}
}

func TestSeedsAreBounded(t *testing.T) {
	tr := &Transport{joining: make(chan struct{}, 1)}
	for i := range maxSeeds {
		if err := tr.Join(fmt.Sprintf("10.0.0.1:%d", i+1)); err != nil {
			t.Fatalf("seed %d of %d: %v", i+1, maxSeeds, err)
		}
	}
	if err := tr.Join("10.0.0.1:1"); err != nil {
		t.Errorf("Join of a seed that is known = %v, want nil", err)
	}
	if err := tr.Join("10.0.0.2:1"); err == nil {
		t.Error("Join of one seed more = nil, want an error")
	}
	if err := tr.Join("nowhere"); err == nil {
		t.Error("Join(nowhere) = nil, want an error")
	}
}

// memberlist limits only the metadata of the local node, and msgpack skips an unknown field by
// recursion. A later release may add fields up to the limit.
func TestMetadataOfAPeerIsBounded(t *testing.T) {
	const head, tail = "\x81\xa1z", "\xc0" // a map with the field z, and nil
	for size, ok := range map[int]bool{memberlist.MetaMaxSize: true, memberlist.MetaMaxSize + 1: false} {
		nested := head + strings.Repeat("\x91", size-len(head)-len(tail)) + tail // arrays of one element
		if _, err := decodeMeta([]byte(nested)); (err == nil) != ok {
			t.Errorf("decodeMeta of %d bytes: %v, want success: %t", size, err, ok)
		}
	}
}
