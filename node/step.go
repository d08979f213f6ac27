package node

import (
	"fmt"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/store"
)

// An Input is one thing that happens to a node. The types below, InitRequest and RecoverRequest are all there are. Those with a
// Ticket are requests: each gets one Reply.
type Input interface {
	apply(n *Node, now clock.Reading)
}

type (
	// WriteRequest has a client's writes. Write i gets a Reply under Ticket + i. If the node refuses
	// one, it refuses those after it too. The node keeps the writes and what they point to.
	WriteRequest struct {
		Ticket Ticket
		Writes []Write
	}
	// Received is a message from a peer. One that makes no sense is dropped and observed.
	Received struct {
		From    store.NodeID
		Message gossip.Message
	}
	// PeerUp says that a stream to the peer is open. A second one says that it broke, and is open again.
	PeerUp struct{ Peer gossip.Peer }
	// PeerDown says that the stream to a peer is gone.
	PeerDown struct{ ID store.NodeID }
	// VerifyDisk asks whether a peer is on the disk that the cluster knows under its id, before a
	// stream to it is used. If not, the Reply has bootcheck.ErrOtherDisk.
	VerifyDisk struct {
		Ticket  Ticket
		ID      store.NodeID
		History bootcheck.History // of the peer's disk
	}
	// RejectedAsCopy says that a peer knows another disk under this node's id. That ends the node.
	RejectedAsCopy struct {
		By     store.NodeID
		Reason string
	}
	// Deferred says that a peer refuses this node for now, because another process of the same id is
	// connected. If that one runs on, this one is on a copy of its disk, and ends.
	Deferred struct{}
	// DiskSpace says whether the disk has less room than the node is to keep free. Saying the same
	// twice does no harm.
	DiskSpace struct{ Full bool }
	// ForgetRequest has the cluster remove these members, which are silent unless Force is set.
	// SwitchedOff says that they are off. Epoch says when it is done. The Reply's error,
	// membership.ErrForget, says what stands against it.
	ForgetRequest struct {
		Ticket             Ticket
		IDs                []store.NodeID
		Force, SwitchedOff bool
	}
	// DrainRequest has the node leave the cluster. It takes no more writes. Once others hold all of its
	// own, the cluster removes it, and DrainResult says so. Until then it is a member. The Reply's
	// error is ErrDrain.
	DrainRequest struct{ Ticket Ticket }
	// CancelDrainRequest has a draining node stay. If the node has already asked for its removal, its
	// State remains Draining until the cluster has decided, and it may still be removed.
	CancelDrainRequest struct{ Ticket Ticket }
)

// Output is what a step sends to the outside world.
type Output struct {
	Messages []gossip.Envelope
	Replies  []Reply
	// Drop names uploads that nobody needs any more; see store.Staging.
	Drop []store.Upload
	// ReadView is what reads show from now on, nil if that has not changed. The receiver owns it.
	ReadView *ReadView
}

// Step applies inputs in their order, does what is due at now, commits, and returns what goes out.
// Without inputs it does only what is due: that is never wrong. After an error nothing goes out and
// the node must stop; every later call repeats the error.
func (n *Node) Step(now clock.Reading, inputs []Input) (Output, error) {
	n.Prepare(now, inputs)
	return n.Commit()
}

// Prepare is the first half of Step: all but the commit. It reports whether there is anything to
// commit. The simulator takes the halves one by one, since a commit takes virtual time there, and
// the machine may lose its power meanwhile.
func (n *Node) Prepare(now clock.Reading, inputs []Input) (pending bool) {
	for _, in := range inputs {
		in.apply(n, now)
	}
	if !n.step.dirty && now.Mono < n.due {
		return false
	}
	n.advanceTo(now)
	if n.err == nil {
		n.doDue(now)
	}
	return true
}

// doDue does what is due at now. It comes after the inputs, because the resolved timestamp counts
// what they brought.
func (n *Node) doDue(now clock.Reading) {
	n.bootstrap()
	n.acceptOffered(now)
	n.leave(now)
	n.watchLead(now)
	if err := n.engine.Tick(now); err != nil {
		n.failf("tick: %w", err)
	}
	n.replyToInit()
}

// Commit is the second half of Step. It commits all that the step wrote, and only then releases what
// the step caused. Messages wait until everything is synced, which may take another step; see sync.go.
func (n *Node) Commit() (Output, error) {
	if n.err != nil || !n.step.dirty {
		return Output{}, n.err
	}
	out, err := n.commit()
	if err != nil {
		n.err = err
		return Output{}, err
	}
	n.step.dirty, n.due = false, n.nextDue()
	return out, nil
}

func (n *Node) commit() (out Output, err error) {
	if n.saveState(); n.err != nil {
		return Output{}, n.err
	}
	wrote := n.step.batch != nil
	synced, err := n.commitBatch()
	if err != nil {
		return Output{}, fmt.Errorf("commit: %w", err)
	}
	if n.membership.removed != nil {
		return Output{}, n.membership.removed
	}
	if n.membership.restart {
		return Output{}, ErrRestart
	}
	if synced {
		if out.Messages, err = n.engine.Collect(); err != nil {
			return Output{}, fmt.Errorf("collect messages: %w", err)
		}
		out.Drop = n.uploadsToDrop()
	}
	n.watchClock()
	n.watchPropagationBound()
	n.acknowledge()
	if out.ReadView, err = n.nextReadView(wrote); err != nil {
		return Output{}, err
	}
	out.Replies, n.step.replies = n.step.replies, nil
	return out, nil
}

// NextStep returns the Reading.Mono at which the next step is due without any input. One that has
// passed means at once.
func (n *Node) NextStep() time.Duration { return n.due }

func (n *Node) nextDue() time.Duration {
	if n.unsynced.any {
		return n.pendingReplies.nextDue(n.syncDue()) // until then the engine sends nothing
	}
	return n.pendingReplies.nextDue(n.engine.NextTick())
}

// advanceTo notes the time of an input. Messages that were deferred come before it.
func (n *Node) advanceTo(now clock.Reading) {
	if n.step.now == (clock.Reading{}) {
		n.clocks.waitsSince = now.Mono
		if n.stopped != nil {
			n.stopped.at = now
		}
	}
	n.step.now = now
	n.clocks.wall = max(n.clocks.wall, now.Wall, now.Latest)
	if !n.step.dirty {
		n.step.dirty = true
		n.receiveDeferred(now)
	}
}

func (n *Node) reply(r Reply) { n.step.replies = append(n.step.replies, r) }

func (r Received) apply(n *Node, now clock.Reading) {
	if n.deferMessage(now, r) {
		return
	}
	n.advanceTo(now)
	n.receive(now, r)
}

func (n *Node) receive(now clock.Reading, r Received) {
	if n.err != nil {
		return
	}
	if err := n.engine.Receive(now, r.From, r.Message); err != nil {
		n.failf("receive from %s: %w", r.From, err)
	}
}

func (p PeerUp) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	n.engine.PeerUp(now, p.Peer)
}

func (p PeerDown) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	n.engine.PeerDown(now, p.ID)
}

func (v VerifyDisk) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	n.reply(Reply{Ticket: v.Ticket, Err: n.engine.VerifyDisk(v.ID, v.History)})
}

func (r RejectedAsCopy) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	reason := strings.TrimPrefix(r.Reason, bootcheck.ErrOtherDisk.Error()+": ")
	n.failf("%w: %s rejects it: %s", bootcheck.ErrOtherDisk, r.By, reason)
}

func (Deferred) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	n.clocks.waitsSince = now.Mono
	n.engine.Deferred(now)
}
