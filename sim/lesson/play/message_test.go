package play_test

import (
	"slices"
	"testing"

	"hearsay/sim/lesson/play"
)

// find returns the first message of a kind that was sent on a link after a time.
func find(t *testing.T, all []play.Message, kind play.MessageKind, from, to int, after play.Millis) play.Message {
	t.Helper()
	i := slices.IndexFunc(all, func(m play.Message) bool {
		return m.Kind == kind && m.From == from && m.To == to && m.Sent >= after && !m.Routine
	})
	if i < 0 {
		t.Fatalf("node %d sends no %s to node %d after %v", from, kind, to, after)
	}
	return all[i]
}

func wantField(t *testing.T, r *play.Recording, m play.Message, name, value string) {
	t.Helper()
	if c := r.Contents[m.Content]; !slices.Contains(c.Fields, play.Field{name, value}) {
		t.Errorf("the %s has %q, want %s: %s", m.Kind, c, name, value)
	}
}

func TestAWriteIsPushedAndAcknowledged(t *testing.T) {
	r := mustPlay(t)
	push := find(t, r.Messages, play.Push, virginia, tokyo, 0)
	wantField(t, r, push, "Entries", r.Operations[push.Writes[0]].Key+" = “new”")
	wantField(t, r, push, "Origin", "Virginia")
	wantField(t, r, push, "From", "1")
	wantField(t, r, find(t, r.Protocol, play.Ack, tokyo, virginia, push.Arrives), "Vector", "Virginia: 2")
	for _, m := range r.Protocol {
		if m.Kind == play.Status && !m.Routine && m.Arrives > push.Arrives+10 {
			t.Errorf("all nodes have the write, but %+v counts as news", m)
		}
	}
}

func TestALostWriteIsNoticedAndPulled(t *testing.T) {
	push := find(t, mustPlay(t).Messages, play.Push, virginia, tokyo, 0)
	r := mustPlay(t, play.Action{Do: "net.cut", At: push.Sent - 1, Node: virginia, To: new(tokyo)})
	status := find(t, r.Protocol, play.Status, frankfurt, tokyo, push.Sent)
	wantField(t, r, status, "Vector", "Virginia: 2")
	pull := find(t, r.Protocol, play.Pull, tokyo, frankfurt, status.Arrives)
	wantField(t, r, pull, "From", "Virginia: 1")
	find(t, r.Messages, play.Resend, frankfurt, tokyo, pull.Arrives)
}

func TestALongWaitHasNoRoutineMessages(t *testing.T) {
	r := mustPlay(t, play.Action{Do: "get", At: 30_000, Key: "k"})
	between := func(from, to play.Millis) bool {
		return slices.ContainsFunc(r.Protocol, func(m play.Message) bool { return m.Routine && from < m.Sent && m.Sent < to })
	}
	if between(10_000, 28_000) {
		t.Error("routine messages are recorded in the middle of the wait")
	}
	if !between(29_000, 30_000) {
		t.Error("no routine message is recorded in the second before the get")
	}
	if r.ProtocolEnds != nil {
		t.Errorf("the protocol ends at %v, want it to last for the whole run", *r.ProtocolEnds)
	}
}

func TestProtocolIsBounded(t *testing.T) {
	reads := []play.Action{{Do: "get", At: 3000, Key: "k"}, {Do: "get", At: 6000, Key: "k"}}
	r := playIn(t, loadLesson("pass-it-on"), play.Request{Seed: 1, Actions: reads})
	if len(r.Protocol) != play.MaxProtocol {
		t.Fatalf("got %d messages, want %d", len(r.Protocol), play.MaxProtocol)
	}
	if last := r.Protocol[len(r.Protocol)-1]; r.ProtocolEnds == nil || *r.ProtocolEnds < last.Sent {
		t.Errorf("the protocol ends at %v, want an end after its last message at %v", r.ProtocolEnds, last.Sent)
	}
}
