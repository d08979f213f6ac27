package membership_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/store"
)

// The newcomer is connected to b at once, and c has proposed the current epoch.
func TestNewcomerWaitsForTheLastProposer(t *testing.T) {
	cfg := membership.DefaultConfig()
	for _, tt := range []struct {
		name       string
		connectsAt time.Duration // when c is connected
		asks       store.NodeID
		asksAt     time.Duration
	}{
		{"the proposer connects a moment later", 300 * time.Millisecond, "c", 300 * time.Millisecond},
		{"the proposer is cut off", time.Hour, "b", cfg.RetryTimeout / 2},
	} {
		a := newNodeA(cfg, membership.HardState{Epoch: epochOf(2, "c", "b", "c")})
		peers := []store.NodeID{"b"}
		var asked []store.NodeID
		for now := time.Duration(0); now <= tt.asksAt; now += cfg.BatchDelay {
			if len(asked) > 0 {
				t.Fatalf("%s: the newcomer asked %v before %v, want it to wait until %v", tt.name, asked, now, tt.asksAt)
			}
			if now == tt.connectsAt {
				peers = append(peers, "c")
				a.ObservePeer(now, "c", 2)
			}
			a.Tick(now, func() []store.NodeID { return peers })
			for _, env := range a.TakeMessages() {
				asked = append(asked, env.To...)
			}
		}
		if !slices.Equal(asked, []store.NodeID{tt.asks}) {
			t.Errorf("%s: the newcomer has asked %v after %v, want %s", tt.name, asked, tt.asksAt, tt.asks)
		}
	}
}

// Every epoch is sent to all members, so one for each of many newcomers would fill a thin link.
// The first epochs here are decided after 0.1, 0.2, 0.3, 0.5, 0.9 and 1.7 s.
func TestNewcomersShareEpochs(t *testing.T) {
	cfg := membership.DefaultConfig()
	for _, tt := range []struct {
		name               string
		members, newcomers int
		apart              time.Duration // the time between two newcomers
		epochs             int           // the most that may admit them
		wait               time.Duration // the longest that one of them may wait
	}{
		{"a region returns to a large cluster", 19, 17, 80 * time.Millisecond, 6, cfg.RetryTimeout / 2},
		{"nodes keep joining a large cluster", 100, 100, 100 * time.Millisecond, 15, cfg.RetryTimeout / 2},
		{"nodes join a large cluster one at a time", 100, 3, 5 * time.Second, 3, cfg.BatchDelay},
		{"a small cluster grows quickly", 1, 4, 200 * time.Millisecond, 4, cfg.BatchDelay},
	} {
		t.Run(tt.name, func(t *testing.T) {
			peers := []store.NodeID{"a"}
			for i := 1; i < tt.members; i++ {
				peers = append(peers, store.NodeID(fmt.Sprintf("m%03d", i)))
			}
			a := newNodeA(cfg, membership.HardState{Epoch: epochOf(1, "a", peers...)})
			askedAt := map[store.NodeID]time.Duration{}
			epochs := 0
			for now := time.Duration(0); len(a.Epoch().Members) < tt.members+tt.newcomers; now += 10 * time.Millisecond {
				if now%tt.apart == 0 && len(askedAt) < tt.newcomers {
					id := store.NodeID(fmt.Sprint("new", len(askedAt)))
					askedAt[id] = now
					peers = append(peers, id)
					a.Receive(now, id, &membership.Message{Step: membership.JoinRequest})
				}
				before := len(a.Epoch().Members)
				a.Tick(now, func() []store.NodeID { return peers })
				voteAtOnce(a, now)
				if len(a.Epoch().Members) > before {
					epochs++
				}
				for id, at := range askedAt {
					if _, admitted := a.Epoch().Member(id); !admitted && now-at >= tt.wait {
						t.Fatalf("%s is no member %v after its request", id, now-at)
					}
				}
			}
			if epochs > tt.epochs {
				t.Errorf("%d epochs admit %d nodes, want at most %d", epochs, tt.newcomers, tt.epochs)
			}
		})
	}
}

// voteAtOnce makes all members vote for the ballots of proposer, as if they were in its region.
func voteAtOnce(proposer *membership.Membership, now time.Duration) {
	votes := map[membership.Step]membership.Step{membership.Prepare: membership.Promise, membership.Accept: membership.Accepted}
	for out := proposer.TakeMessages(); len(out) > 0; out = proposer.TakeMessages() {
		for _, env := range out {
			for _, from := range env.To {
				if vote, isAsked := votes[env.Message.Step]; isAsked {
					proposer.Receive(now, from, &membership.Message{Step: vote, Number: env.Message.Number, Ballot: env.Message.Ballot})
				}
			}
		}
	}
}
