package engine

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/wire"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/generate"
	"hearsay/sim/invariant"
	"hearsay/sim/strategy"
)

// A sentLog has every message of a run, with its encoding at the time when it was sent.
type sentLog struct {
	sim.Observer
	encoder *wire.Encoder
	frames  map[gossip.Message][]byte
	shared  int // how often a node has received the sender's own message
}

func (l *sentLog) encode(m gossip.Message) []byte {
	frame, _ := l.encoder.Append(nil, m) // a Chunk has no encoding before its data is loaded
	return frame
}

func (l *sentLog) trace(s sim.Step) {
	if m, ok := s.Payload.(gossip.Message); ok && s.Kind == sim.Sent && l.frames[m] == nil {
		l.frames[m] = l.encode(m)
	}
}

func (l *sentLog) Received(m sim.Machine, message gossip.Message) {
	if l.frames[message] != nil {
		l.shared++
	}
	l.Observer.Received(m, message)
}

func runWithSentLog(cfg sim.Config, trustEncodings bool) (*sim.Result, *sentLog) {
	l := &sentLog{Observer: invariant.All(), encoder: wire.NewEncoder(), frames: map[gossip.Message][]byte{}}
	return New(cfg, l, sim.Hooks{Trace: l.trace, TrustEncodings: trustEncodings}).Run(), l
}

// With Hooks.TrustEncodings, the sender and all receivers share a message. A node that changed it
// later would reach into the others, and a field that is not encoded would get to the receiver.
func TestNoNodeChangesASentMessage(t *testing.T) {
	configs := []sim.Config{generate.Random(rotting(fault.DiskBitRot{}))}
	for i, spec := range []strategy.Spec{"", "", "epidemic", "plumtree"} {
		seed := uint64(i)
		configs = append(configs, generate.Random(sim.Config{Seed: seed, Nodes: 6, For: 6 * time.Second, Strategy: spec}), generate.Churn(seed))
	}
	kinds := map[reflect.Type]bool{}
	for i, cfg := range configs {
		got, l := runWithSentLog(cfg, true)
		for m, frame := range l.frames {
			kinds[reflect.TypeOf(m)] = true
			if !bytes.Equal(l.encode(m), frame) {
				t.Fatalf("run %d: a %T has changed since it was sent, to %+v", i, m, m)
			}
		}
		want := Run(cfg, invariant.All())
		if got.Digest != want.Digest || got.Violation != nil {
			t.Errorf("run %d: digest %v and violation %v, but %v if all messages are decoded", i, got.Digest, got.Violation, want.Digest)
		}
	}
	for _, m := range []gossip.Message{
		&gossip.LogBatch{}, &gossip.Status{}, &gossip.Pull{}, &gossip.MembershipMessage{}, &gossip.LeaseMessage{},
		&gossip.Mark{}, &gossip.Echo{}, &gossip.Signal{}, &gossip.Fetch{}, &gossip.Offer{}, &gossip.Has{},
		&gossip.Comparison{}, &gossip.SnapshotRequest{}, &gossip.SnapshotPage{},
	} {
		if !kinds[reflect.TypeOf(m)] {
			t.Errorf("no run has sent a %T", m)
		}
	}
}

func TestMessagesAreSharedOnlyIfEncodingsAreTrusted(t *testing.T) {
	for _, trust := range []bool{false, true} {
		_, l := runWithSentLog(generate.Random(sim.Config{Seed: 1, Nodes: 3, For: time.Second}), trust)
		if (l.shared > 0) != trust {
			t.Errorf("with TrustEncodings = %v, nodes have received %d messages that were not decoded", trust, l.shared)
		}
	}
}
