package transport

import (
	"context"
	"net/netip"
	"testing"

	"github.com/vmihailenco/msgpack/v5"

	"hearsay/store"
)

// memberlist must not carry any payload, because it may silently drop, reorder or delay messages.
func TestMemberlistCarriesNothing(t *testing.T) {
	d := delegate{owner: &Transport{}}
	if got := d.GetBroadcasts(0, 1400); len(got) != 0 {
		t.Errorf("%d messages are in gossip, want none", len(got))
	}
	for _, join := range []bool{true, false} {
		if got := d.LocalState(join); len(got) != 0 {
			t.Errorf("%d bytes are in an exchange of states, joining %v, want none", len(got), join)
		}
	}
}

// The keys of the metadata are fixed, and a later release may add more.
func TestMetaSkipsUnknownKeys(t *testing.T) {
	b, err := msgpack.Marshal(map[string]any{"n": "name", "r": "region", "a": "host:1", "v": "9.0.0", "zone": []int{1, 2}})
	if err != nil {
		t.Fatal(err)
	}
	want := meta{Name: "name", Region: "region", API: "host:1", Version: "9.0.0"}
	if got, err := decodeMeta(b); err != nil || got != want {
		t.Errorf("decodeMeta = %+v, %v, want %+v", got, err, want)
	}
}

// If memberlist loses packets and calls a peer dead, the stream stays up.
func TestStreamOutlivesAFalseDeath(t *testing.T) {
	ctx, fail := context.WithCancelCause(t.Context())
	p := &peer{
		id: "b", wake: make(chan struct{}, 1), member: Member{ID: "b", Addr: "1"}, alive: true,
		outbound: &stream{ctx: ctx, fail: fail}, cancel: fail,
	}
	tr := &Transport{cfg: Config{ID: "a", MaxPeers: 2}, peers: map[store.NodeID]*peer{"b": p}}
	tr.addr.Store(new(netip.AddrPort))
	tr.recordPeer(p.member)
	tr.memberDead("b")
	if tr.peers["b"] != p || !p.connected() {
		t.Errorf("the stream to a peer that is called dead ended: %v", context.Cause(ctx))
	}
	if got := tr.missingPeers(); len(got) != 1 || got[0] != "1" {
		t.Errorf("to rejoin: %q, want the address of the peer that is called dead", got)
	}
}

// A node that said goodbye is not rejoined, before or after memberlist reports it gone. If it
// returns and dies, it is.
func TestLeavingNodeIsNotRejoined(t *testing.T) {
	b := Member{ID: "b", Addr: "1"}
	for _, tt := range []struct {
		name string
		do   func(tr *Transport)
		want int
	}{
		{"goodbye, then dead", func(tr *Transport) {
			tr.peerLeft("b")
			tr.memberDead("b")
		}, 0},
		{"dead, then goodbye", func(tr *Transport) {
			tr.memberDead("b")
			tr.peerLeft("b")
		}, 0},
		{"returned, then dead", func(tr *Transport) {
			tr.peerLeft("b")
			tr.memberDead("b")
			tr.recordPeer(b)
			tr.memberDead("b")
		}, 1},
		{"dead", func(tr *Transport) { tr.memberDead("b") }, 1},
	} {
		p := &peer{id: "b", member: b, alive: true, wake: make(chan struct{}, 1)}
		tr := &Transport{cfg: Config{ID: "a", MaxPeers: 2}, peers: map[store.NodeID]*peer{"b": p}}
		tr.addr.Store(new(netip.AddrPort))
		tr.recordPeer(b)
		tt.do(tr)
		missing := tr.missingPeers()
		if got := len(missing); got != tt.want {
			t.Errorf("%s: %d addresses to rejoin, want %d", tt.name, got, tt.want)
		}
	}
}
