package api_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/testsupport/bubble"
)

func TestParseAck(t *testing.T) {
	for _, tt := range []struct {
		sent, wait []string
		want       node.Ack
		timeout    time.Duration
		ok         bool
	}{
		{nil, nil, node.AckPreferRegion, 0, true},
		{[]string{"prefer-region"}, nil, node.AckPreferRegion, 0, true},
		{[]string{"region"}, nil, node.AckRegion, 0, true},
		{[]string{"local"}, nil, node.AckLocal, 0, true},
		{[]string{"all"}, nil, node.AckAll, 0, true},
		{[]string{"all"}, []string{"1.5"}, node.AckAll, 1500 * time.Millisecond, true},
		{[]string{"all"}, []string{"0"}, node.AckAll, time.Nanosecond, true},
		{[]string{"all"}, []string{"soon"}, 0, 0, false},
		{[]string{"ALL"}, nil, 0, 0, false},
		{[]string{"local", "all"}, nil, 0, 0, false},
	} {
		ack, timeout, err := api.ParseAck(http.Header{"Hearsay-Write": tt.sent, "Hearsay-Wait": tt.wait})
		if (err == nil) != tt.ok {
			t.Errorf("ParseAck(%q, %q) = %v, want accepted: %v", tt.sent, tt.wait, err, tt.ok)
		}
		if err == nil && (ack != tt.want || timeout != tt.timeout) {
			t.Errorf("ParseAck(%q, %q) = %v within %v, want %v within %v", tt.sent, tt.wait, ack, timeout, tt.want, tt.timeout)
		}
	}
}

func TestSetAckLevelTakesTheWeakest(t *testing.T) {
	for _, tt := range []struct {
		acks []node.Ack
		want string
	}{
		{nil, ""},
		{[]node.Ack{node.AckRegion}, "region"},
		{[]node.Ack{node.AckAll, node.AckAll}, "all"},
		{[]node.Ack{node.AckAll, node.AckRegion}, "region"},
		{[]node.Ack{node.AckLocal, node.AckRegion}, "local"},
	} {
		var replies []node.Reply
		for _, a := range tt.acks {
			replies = append(replies, node.Reply{Ack: a})
		}
		h := http.Header{}
		api.SetAckLevel(h, replies...)
		if got := h.Get("Hearsay-Consistency"); got != tt.want {
			t.Errorf("writes acknowledged %v have the consistency %s, want %s", tt.acks, got, tt.want)
		}
	}
}

func TestAwaitViewSetsConsistency(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := apitest.New(t)
		read := func(onStale string) viewResult { return awaitView(t.Context(), b, "Hearsay-On-Stale", onStale) }
		b.Advance(2 * time.Second) // the lease expires
		if got := read("flag"); got.err != nil || got.consistency != "stale" {
			t.Errorf("a node without a lease says %q, %v, want stale", got.consistency, got.err)
		}

		got := read("refuse")
		refusalReason(t, got.err, 503)
		if got.took != 2*time.Second {
			t.Errorf("a read that refuses stale responses fails after %v, want 2s", got.took)
		}

		time.AfterFunc(time.Second, b.AwaitLease)
		got = read("refuse")
		if got.err != nil || got.consistency != "region" {
			t.Errorf("a read that waits for the lease gets %q, %v, want region", got.consistency, got.err)
		}
		if got.took != time.Second {
			t.Errorf("a read that waits for the lease takes %v, want 1s", got.took)
		}

		if read("sometimes").err == nil {
			t.Error("Hearsay-On-Stale: sometimes is accepted")
		}
		b.Advance(time.Minute)
		if got := read("flag"); got.err != nil || got.consistency != "stale" {
			t.Errorf("a node whose lease has run out says %q, %v, want stale", got.consistency, got.err)
		}
	})
}

// A changedView is a backend whose read views are modified by change.
type changedView struct {
	*apitest.Backend
	change func(*node.ReadView)
}

func (b changedView) View() *kv.View {
	v := b.Backend.View()
	readView := *v.ReadView
	b.change(&readView)
	v.ReadView = &readView
	return v
}

// A replica that has not caught up may have deleted values, so it must not serve them by default.
func TestOnlyACaughtUpReplicaAnswers(t *testing.T) {
	for name, change := range map[string]func(*node.ReadView){
		"needs a snapshot":    func(view *node.ReadView) { view.NeedsSnapshot = true },
		"has just started":    func(view *node.ReadView) { view.AwaitingStatus = true },
		"is new to a cluster": func(view *node.ReadView) { view.Resolved = clock.Timestamp{} },
	} {
		t.Run(name, func(t *testing.T) {
			b := changedView{Backend: apitest.New(t), change: change}
			if err := awaitView(t.Context(), b, "Hearsay-On-Stale", "flag").err; err != nil {
				t.Errorf("a read that accepts any response is refused: %v", err)
			}
			_, _, writeErr := api.AwaitWriteView(newRequest(t.Context(), "PUT", "Hearsay-Wait", "0"), b)
			readErr := awaitView(t.Context(), b, "Hearsay-Wait", "0").err
			for _, err := range []error{writeErr, readErr} {
				const want = "does not have the data of its cluster yet"
				if reason := refusalReason(t, err, 503); !strings.Contains(reason, want) {
					t.Errorf("the reason is %q, want %q in it", reason, want)
				}
			}
		})
	}
}
