package api_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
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
		{[]string{"all"}, []string{"0"}, node.AckAll, 1, true},
		{[]string{"all"}, []string{"soon"}, 0, 0, false},
		{[]string{"ALL"}, nil, 0, 0, false},
		{[]string{"local", "all"}, nil, 0, 0, false},
	} {
		ack, timeout, err := api.ParseAck(http.Header{"Hearsay-Write": tt.sent, "Hearsay-Wait": tt.wait})
		if (err == nil) != tt.ok || (err == nil && (ack != tt.want || timeout != tt.timeout)) {
			t.Errorf("ParseAck(%q, %q) = %v within %v, %v, want %v within %v, accepted: %v",
				tt.sent, tt.wait, ack, timeout, err, tt.want, tt.timeout, tt.ok)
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

// awaitViewOf returns the result of a read with that Hearsay-On-Stale.
func awaitViewOf(t *testing.T, b api.Backend, onStale string) (consistency string, err error) {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), "GET", "/", nil)
	r.Header.Set("Hearsay-On-Stale", onStale)
	w := httptest.NewRecorder()
	v, err := api.AwaitView(w, r, b)
	if err == nil {
		v.Close()
	}
	return w.Header().Get("Hearsay-Consistency"), err
}

func TestAwaitViewSetsConsistency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := apitest.New(t)
		b.Advance(2 * time.Second) // the lease expires
		if got, err := awaitViewOf(t, b, "flag"); got != "stale" || err != nil {
			t.Errorf("a node without a lease says %q, %v, want stale", got, err)
		}
		start := time.Now()
		_, err := awaitViewOf(t, b, "refuse")
		var refusal *kv.Error
		if !errors.As(err, &refusal) || refusal.Status != 503 || time.Since(start) != 2*time.Second {
			t.Errorf("a read that refuses stale responses gets %v after %v, want a refusal after 2s", err, time.Since(start))
		}
		go func() {
			<-time.After(time.Second)
			b.AwaitLease()
		}()
		start = time.Now()
		if got, err := awaitViewOf(t, b, "refuse"); got != "region" || err != nil || time.Since(start) != time.Second {
			t.Errorf("a read that waits for the lease gets %q, %v after %v, want region after 1s", got, err, time.Since(start))
		}
		if _, err := awaitViewOf(t, b, "sometimes"); err == nil {
			t.Error("Hearsay-On-Stale: sometimes is accepted")
		}
		b.Advance(time.Minute)
		if got, err := awaitViewOf(t, b, "flag"); got != "stale" || err != nil {
			t.Errorf("a node whose lease has run out says %q, %v, want stale", got, err)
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

// A replica that has not caught up may have deleted values, so it must not
// serve them by default.
func TestOnlyACaughtUpReplicaAnswers(t *testing.T) {
	for name, change := range map[string]func(*node.ReadView){
		"needs a snapshot":    func(view *node.ReadView) { view.NeedsSnapshot = true },
		"has just started":    func(view *node.ReadView) { view.AwaitingStatus = true },
		"is new to a cluster": func(view *node.ReadView) { view.Resolved = clock.Timestamp{} },
	} {
		t.Run(name, func(t *testing.T) {
			b := changedView{Backend: apitest.New(t), change: change}
			if _, _, _, err := awaitView(t.Context(), b, "Hearsay-On-Stale", "flag"); err != nil {
				t.Errorf("a read that accepts any response is refused: %v", err)
			}
			r := httptest.NewRequestWithContext(t.Context(), "PUT", "/", nil)
			r.Header.Set("Hearsay-Wait", "0")
			_, _, write := api.AwaitWriteView(r, b)
			_, _, _, read := awaitView(t.Context(), b, "Hearsay-Wait", "0")
			for _, err := range []error{write, read} {
				var refusal *kv.Error
				const reason = "does not have the data of its cluster yet"
				if !errors.As(err, &refusal) || refusal.Status != 503 || !strings.Contains(refusal.Reason, reason) {
					t.Errorf("a node that %s says %v, want a 503", name, err)
				}
			}
		})
	}
}
