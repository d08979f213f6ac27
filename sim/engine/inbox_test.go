package engine

import (
	"testing"

	"hearsay/node"
	"hearsay/sim"
)

// fillInbox adds copies of in until b is full, and returns their number.
func fillInbox(b *inbox, in input) (added int) {
	for b.add(&in) {
		added++
	}
	return added
}

func TestInboxHasTheLimitsOfAServer(t *testing.T) {
	const small, large = 16, 2 * node.MaxStepBytes
	for _, c := range []struct{ size, writes, messages, firstStep int }{
		{size: small, writes: node.MaxQueuedWrites, messages: node.MaxQueuedMessages, firstStep: node.MaxStepBytes / small},
		{size: large, writes: node.MaxQueuedBytes / large, messages: node.MaxQueuedBytes / large, firstStep: 1},
	} {
		var b inbox
		for range 2 { // an emptied inbox has all of its room again
			if got := fillInbox(&b, input{kind: sim.ClientRequest, opSize: c.size}); got != c.writes {
				t.Errorf("the inbox holds %d writes of %d bytes, want %d", got, c.size, c.writes)
			}
			if got := fillInbox(&b, input{kind: sim.Arrived, packet: packet{size: c.size}}); got != c.messages {
				t.Errorf("the inbox also holds %d messages of %d bytes, want %d", got, c.size, c.messages)
			}
			if got := b.take(func(*input) {}); got != c.firstStep {
				t.Errorf("a step takes %d inputs of %d bytes, want %d", got, c.size, c.firstStep)
			}
			for b.len() > 0 {
				b.take(func(*input) {})
			}
		}
	}
}

func TestFullInboxKeepsLatestNewsOfAPeer(t *testing.T) {
	var b inbox
	full := fillInbox(&b, input{kind: sim.Arrived})
	for range 3 {
		b.add(&input{kind: sim.PeerDown, other: 1})
		b.add(&input{kind: sim.PeerUp, other: 1})
	}
	if added := b.len() - full; added != 1 {
		t.Errorf("three PeerDown and PeerUp for one peer add %d inputs, want 1", added)
	}
	if last := b.inputs[b.len()-1]; last.kind != sim.PeerUp {
		t.Errorf("the last input is %v, want %v", last.kind, sim.PeerUp)
	}
}
