package gossip

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/store"
)

// An emptyReplica has an empty version vector, and supports no other call.
type emptyReplica struct{ BatchApplier }

func (emptyReplica) VersionVector() store.VersionVector { return nil }

// A detourRig has the detours of the node b2. Each node is in the region that its ID begins with.
// The writer is a1, and a round takes a second.
type detourRig struct {
	*detours
	emptyReplica
	origin store.Origin
	vector store.VersionVector
	epoch  membership.Epoch
	now    time.Duration
}

func (r *detourRig) VersionVector() store.VersionVector { return r.vector }

func (r *detourRig) Epoch() *membership.Epoch { return &r.epoch }

func (r *detourRig) Observe(Event) {}

func newDetourRig(others ...store.NodeID) *detourRig {
	cfg := DefaultConfig()
	cfg.StatusInterval = time.Second
	self := Peer{ID: "b2", Region: "b"}
	r := &detourRig{origin: store.Origin{Node: "a1"}}
	r.epoch.Members = []membership.Member{{Node: "a1", Region: "a"}}
	peers := newPeerSet(self, &cfg, func(string, uint64, uint64) uint64 { return 0 })
	for i, id := range others {
		peers.Add(Peer{ID: id, Region: string(id[:1])}, i)
	}
	routes := &routes{self: self, cfg: &cfg, membership: r, peers: peers}
	r.detours = &detours{
		cfg:      &cfg,
		out:      &outbox{Observer: r},
		replica:  r,
		peers:    peers,
		routes:   routes,
		applied:  newAppliedRows(&cfg, r),
		dedup:    &fetchDedup{cfg: &cfg, routes: routes, byOthers: map[store.Origin]fetcher{}},
		statuses: &statuses{cfg: &cfg, peers: peers},
		lags:     map[store.Origin]*lag{},
	}
	return r
}

// round lets the writer make a write that the holders get, while b2 waits for source. It returns
// the peer through which b2 then tries to get the writes, or the empty ID.
func (r *detourRig) round(source store.NodeID, holders ...store.NodeID) store.NodeID {
	for _, id := range holders {
		r.peers.NoteHeld(r.peers.Get(id), store.Dot{Origin: r.origin, Seq: uint64(r.now/time.Second) + 1})
	}
	r.Tick(r.now, sources{r.origin: source})
	r.now += time.Second
	if via := r.Via(r.origin); via != nil {
		return via.ID
	}
	return ""
}

// The usual path delivers 1,000 bytes a second.
func TestTriesBackOffUnlessTheyHelp(t *testing.T) {
	wasted := []int{10, 33, 76, 159, 242, 325}
	for _, tt := range []struct {
		name      string
		via       store.NodeID
		rate      int // of a try, in bytes per second
		catchesUp bool
		began     []int // the seconds at which the tries begin
		seconds   int   // that they take together
	}{
		{name: "the backoff doubles up to 80 s", via: "c1", began: wasted, seconds: 18},
		{name: "the usual rate is not enough", via: "c1", rate: 1000, began: wasted, seconds: 18},
		{name: "a faster try goes on", via: "c1", rate: 1001, began: []int{10}, seconds: 320},
		{name: "in the same region, twice that rate is not enough", via: "a2", rate: 2000, began: wasted, seconds: 18},
		{name: "but more than that is", via: "a2", rate: 2001, began: []int{10}, seconds: 320},
		{name: "a node that catches up waits for 10 s again", via: "c1", catchesUp: true, seconds: 30},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newDetourRig("a1", tt.via)
			var began []int
			var seconds int
			var via store.NodeID
			for second := range 330 {
				wasTrying := via != ""
				if via = r.round("a1", "a1", tt.via); via == "" {
					r.NoteData(r.peers.Get("a1"), r.origin, 1000)
					continue
				}
				seconds++
				if !wasTrying {
					began = append(began, second)
				}
				r.NoteData(r.peers.Get(via), r.origin, tt.rate)
				if tt.catchesUp {
					r.vector.Set(r.origin, uint64(second+1))
				}
			}
			for i := 0; tt.catchesUp && i < tt.seconds; i++ {
				tt.began = append(tt.began, 10+11*i)
			}
			if !slices.Equal(began, tt.began) || seconds != tt.seconds {
				t.Errorf("tries began after %v s and took %d s, want %v and %d s", began, seconds, tt.began, tt.seconds)
			}
			if got := len(r.lags[r.origin].missing); got > 11 {
				t.Errorf("the node remembers %d rounds, want at most those of one wait and the late ones", got)
			}
		})
	}
}

func TestDetourAvoidsTheSlowPath(t *testing.T) {
	type nodes = []store.NodeID
	for _, tt := range []struct {
		name           string
		source         store.NodeID
		holders, lacks nodes
		want           store.NodeID
		after          int // in seconds
	}{
		{name: "a local peer comes first", source: "a1", holders: nodes{"a1", "a2", "b1", "c1"}, want: "b1", after: 10},
		{name: "then a third region", source: "a1", holders: nodes{"a1", "a2", "c1"}, want: "c1", after: 10},
		{name: "then another node of the writer's region", source: "a1", holders: nodes{"a1", "a2"}, want: "a2", after: 10},
		{name: "the writer avoids the fetcher", source: "b1", holders: nodes{"a1"}, lacks: nodes{"b1"}, want: "a1", after: 10},
		{name: "a slow third region is left", source: "c1", holders: nodes{"a1", "c1", "c2"}, want: "a1", after: 10},
		{name: "a slow local peer is left", source: "b1", holders: nodes{"a1", "b1"}, want: "a1", after: 10},
		{name: "a third region gets 3 s to catch up", source: "a1", holders: nodes{"a1", "a2"}, lacks: nodes{"c1"}, want: "a2", after: 13},
		{name: "there is no other path", source: "a1", holders: nodes{"a1"}, lacks: nodes{"c1"}, after: 30},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newDetourRig(slices.Concat(tt.holders, tt.lacks)...)
			second := 0
			via := r.round(tt.source, tt.holders...)
			for ; via == "" && second < 30; second++ {
				via = r.round(tt.source, tt.holders...)
			}
			if via != tt.want || second != tt.after {
				t.Errorf("the detour leads through %q after %d s, want %q after %d s", via, second, tt.want, tt.after)
			}
		})
	}
}

// The usual path delivers nothing for 10 s, and then a great deal. The try through c1 stays empty.
func TestTryIsJudgedByItsOwnBytes(t *testing.T) {
	r := newDetourRig("a1", "c1")
	seconds := 0
	for range 20 {
		if r.round("a1", "a1", "c1") != "" {
			seconds++
			r.NoteData(r.peers.Get("a1"), r.origin, 100_000)
		}
	}
	if seconds != 3 {
		t.Errorf("the try took %d s, want 3 s", seconds)
	}
}

// The node asks c1 for a write, and then waits for a local peer.
func TestTryAvoidsARegionThatHasNotAnswered(t *testing.T) {
	for answers, want := range map[bool]store.NodeID{false: "a1", true: "c1"} {
		r := newDetourRig("a1", "b1", "c1")
		via := r.round("c1", "a1", "c1")
		if answers {
			r.NoteAnswer(r.peers.Get("c1"), r.origin)
		}
		for second := 0; via == "" && second < 12; second++ {
			via = r.round("b1", "a1", "c1")
		}
		if via != want {
			t.Errorf("c1 has answered: %v; the detour leads through %q, want %q", answers, via, want)
		}
	}
}

func TestRegionThatHasNotAnsweredIsTriedIfItIsTheOnlyOne(t *testing.T) {
	r := newDetourRig("a1", "c1")
	via := r.round("c1", "a1", "c1")
	for range 10 {
		via = r.round("a1", "a1", "c1")
	}
	if via != "c1" {
		t.Errorf("the detour leads through %q, want c1", via)
	}
}

// The try through c1 fails after 13 s. The node then happens to fetch from c1.
func TestBackoffDoesNotHoldANodeWhereItsTryFailed(t *testing.T) {
	r := newDetourRig("a1", "c1")
	for range 14 {
		r.round("a1", "a1", "c1")
	}
	var got []store.NodeID
	for range 8 {
		got = append(got, r.round("c1", "a1", "c1"))
	}
	got = append(got, r.round("a1", "a1", "c1"))
	if want := []store.NodeID{"a1", "a1", "a1", "", "", "", "", "", ""}; !slices.Equal(got, want) {
		t.Errorf("the detours of the next rounds lead through %q, want %q", got, want)
	}
}

func TestLagIsForgottenAfterItsBackoff(t *testing.T) {
	r := newDetourRig("a1", "c1")
	for range 14 {
		r.round("a1", "a1", "c1")
	}
	if r.Tick(32*time.Second, nil); len(r.lags) != 1 {
		t.Error("the origin is forgotten during its backoff")
	}
	if r.Tick(33*time.Second, nil); len(r.lags) != 0 {
		t.Error("the origin is remembered after its backoff, although none of its writes is awaited")
	}
}
