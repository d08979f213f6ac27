package gossip_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// awaitAll returns a writer that has just begun to wait until all members have its first write, and
// a remote node with which it exchanges no regular statuses.
func awaitAll(t *testing.T) (n *net, writer, remote *site) {
	t.Helper()
	n = newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3", "b1", "b2", "b3", "b4", "b5")
	n.run(5 * time.Second)
	n.sent = nil
	n.run(2 * time.Second)
	writer = n.sites[0]
	for _, s := range n.sites[3:] {
		if n.countStatuses(s, writer, anyStatus) == 0 {
			remote = s
		}
	}
	if remote == nil {
		t.Fatal("all remote nodes are neighbors of the writer")
	}
	n.sent = nil
	writer.AwaitAll(n.write(writer, "key", 10).Seq)
	return n, writer, remote
}

func anyStatus(*gossip.Status) bool { return true }

func TestConfirmationNeedsNoFullStatus(t *testing.T) {
	n, writer, remote := awaitAll(t)
	n.run(2 * n.cfg.StatusInterval)
	if writer.HeldByAll(clock.Reading{}, 1) != 1 {
		t.Error("the write was not confirmed")
	}
	if got := n.countStatuses(remote, writer, func(s *gossip.Status) bool { return s.Full }); got > 0 {
		t.Errorf("the confirmation took %d full statuses, want none", got)
	}
}

func TestConfirmationIsRequestedOncePerRoundTrip(t *testing.T) {
	n, writer, remote := awaitAll(t)
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool {
		return from == remote.peer.ID && to == writer.peer.ID
	}
	n.run(6 * n.cfg.StatusInterval) // an unmeasured round trip counts as three rounds
	if got := n.countStatuses(writer, remote, func(s *gossip.Status) bool { return s.RequestAnswer }); got != 2 {
		t.Errorf("the writer asked %d times in two round trips, want 2", got)
	}
	n.lose = nil
	n.run(3 * n.cfg.StatusInterval)
	if writer.HeldByAll(clock.Reading{}, 1) != 1 {
		t.Error("the lost confirmation was not requested again")
	}
}

func TestOneRequestIsAnsweredForFiveRounds(t *testing.T) {
	n, writer, remote := awaitAll(t)
	for range 20 {
		n.run(n.cfg.StatusInterval)
		n.write(writer, "key", 10)
	}
	if got := n.countStatuses(remote, writer, anyStatus); got < 5 || got > 6 {
		t.Errorf("one request got %d answers, want one at once and one in each round of the next second", got)
	}
}
