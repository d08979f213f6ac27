package stage_test

import (
	"slices"
	"testing"

	"hearsay/sim/stage"
)

// find returns the first message of a kind that was sent on a link after a time.
func find(t *testing.T, all []stage.Message, kind stage.MessageKind, from, to int, after stage.Millis) stage.Message {
	t.Helper()
	i := slices.IndexFunc(all, func(m stage.Message) bool {
		return m.Kind == kind && m.From == from && m.To == to && m.Sent >= after && !m.Routine
	})
	if i < 0 {
		t.Fatalf("node %d sends no %s to node %d after %v", from, kind, to, after)
	}
	return all[i]
}

func wantField(t *testing.T, r *stage.Recording, m stage.Message, name, value string) {
	t.Helper()
	if c := r.Contents[m.Content]; !slices.Contains(c.Fields, stage.Field{name, value}) {
		t.Errorf("the %s has %q, want %s: %s", m.Kind, c, name, value)
	}
}

func TestAWriteIsPushedAndAcknowledged(t *testing.T) {
	r := play(t)
	push := find(t, r.Messages, stage.Push, virginia, tokyo, 0)
	wantField(t, r, push, "Entries", r.Operations[push.Writes[0]].Key+" = “new”")
	wantField(t, r, push, "Origin", "Virginia")
	wantField(t, r, push, "From", "1")
	wantField(t, r, find(t, r.Protocol, stage.Ack, tokyo, virginia, push.Arrives), "Vector", "Virginia: 2")
	for _, m := range r.Protocol {
		if m.Kind == stage.Status && !m.Routine && m.Arrives > push.Arrives+10 {
			t.Errorf("all nodes have the write, but %+v counts as news", m)
		}
	}
}

func TestALostWriteIsNoticedAndPulled(t *testing.T) {
	push := find(t, play(t).Messages, stage.Push, virginia, tokyo, 0)
	r := play(t, stage.Action{Do: "net.cut", At: push.Sent - 1, Node: virginia, To: new(tokyo)})
	status := find(t, r.Protocol, stage.Status, frankfurt, tokyo, push.Sent)
	wantField(t, r, status, "Vector", "Virginia: 2")
	pull := find(t, r.Protocol, stage.Pull, tokyo, frankfurt, status.Arrives)
	wantField(t, r, pull, "From", "Virginia: 1")
	find(t, r.Messages, stage.Resend, frankfurt, tokyo, pull.Arrives)
}

func TestALongWaitHasNoRoutineMessages(t *testing.T) {
	r := play(t, stage.Action{Do: "get", At: 30_000, Key: "k"})
	between := func(from, to stage.Millis) bool {
		return slices.ContainsFunc(r.Protocol, func(m stage.Message) bool { return m.Routine && from < m.Sent && m.Sent < to })
	}
	if between(10_000, 28_000) || !between(29_000, 30_000) || r.ProtocolEnds != nil {
		t.Errorf("got %d messages, want those around the operations only", len(r.Protocol))
	}
}

func TestProtocolIsBounded(t *testing.T) {
	r := playIn(t, loadLesson("big-sandbox"), stage.Request{Seed: 1, Actions: []stage.Action{{Do: "get", At: 3000, Key: "k"}, {Do: "get", At: 6000, Key: "k"}}})
	if len(r.Protocol) != stage.MaxProtocol || r.ProtocolEnds == nil || *r.ProtocolEnds < r.Protocol[len(r.Protocol)-1].Sent {
		t.Errorf("got %d messages that end at %v", len(r.Protocol), r.ProtocolEnds)
	}
}
