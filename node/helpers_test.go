package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

const nanosPerSecond = int64(time.Second)

// at returns a reading whose wall and monotonic clocks both show s seconds.
func at(s int64) clock.Reading {
	return clock.Reading{Wall: s * nanosPerSecond, Mono: time.Duration(s) * time.Second}
}

func key(name string) store.Key { return store.Key{Namespace: "n", Name: name} }

func put(name, value string) node.Write {
	return node.Write{Key: key(name), Value: []byte(value)}
}

// config returns the default configuration for a node in region r.
func config(id store.NodeID) node.Config {
	cfg := node.DefaultConfig()
	cfg.ID = id
	cfg.Region = "r"
	cfg.Rand = func(_ string, a, b uint64) uint64 { return a ^ b }
	return cfg
}

// open starts a node on st. The node creates a cluster if st does not belong to one.
func open(t *testing.T, id store.NodeID, st store.Store) *node.Node {
	t.Helper()
	cfg := config(id)
	cfg.Bootstrap = true
	n, err := node.New(cfg, st)
	if err != nil {
		t.Fatalf("New: %v", err)
	}
	return n
}

// bootstrapped returns the store of a node that has founded a cluster.
func bootstrapped(t *testing.T, id store.NodeID) *memstore.Store {
	t.Helper()
	st := memstore.New()
	n := open(t, id, st)
	step(t, n, at(0))
	return st
}

// commit commits the open step of n.
func commit(t *testing.T, n *node.Node) node.Output {
	t.Helper()
	out, err := n.Commit()
	if err != nil {
		t.Fatalf("Commit: %v", err)
	}
	return out
}

// step runs a step without further inputs, which also commits those that were applied before.
func step(t *testing.T, n *node.Node, now clock.Reading) node.Output {
	t.Helper()
	n.Prepare(now, nil)
	return commit(t, n)
}

// write applies w, which n must accept, and commits.
func write(t *testing.T, n *node.Node, now clock.Reading, w node.Write) node.Output {
	t.Helper()
	if err := n.Write(now, 1, w); err != nil {
		t.Fatalf("Write(%v): %v", w.Key, err)
	}
	return commit(t, n)
}

// absent is the result of value for a key that is missing, deleted or expired.
const absent = "(absent)"

// value returns the value of name in view at now, or absent if there is none.
func value(t *testing.T, now clock.Reading, view *node.ReadView, name string) string {
	t.Helper()
	e, err := node.Read(now, view, key(name))
	if errors.Is(err, store.ErrNotFound) {
		return absent
	}
	if err != nil {
		t.Fatalf("Read(%s): %v", name, err)
	}
	return string(e.Value)
}

// logBatches returns the log batches of out.
func logBatches(out node.Output) []*gossip.LogBatch {
	var batches []*gossip.LogBatch
	for _, env := range out.Messages {
		if batch, ok := env.Message.(*gossip.LogBatch); ok {
			batches = append(batches, batch)
		}
	}
	return batches
}

// later returns the reading d after at(s).
func later(s int64, d time.Duration) clock.Reading {
	now := at(s)
	now.Wall += int64(d)
	now.Mono += d
	return now
}

// timestamp returns the timestamp at s seconds.
func timestamp(s int64) clock.Timestamp {
	return clock.Timestamp{Wall: clock.TimeOf(s * nanosPerSecond)}
}

// origin returns the incarnation of a node that began at 1 s.
func origin(id store.NodeID) store.Origin {
	return store.Origin{Node: id, Incarnation: store.Incarnation{Start: timestamp(1)}}
}

// manifest returns the manifest of an upload of size bytes.
func manifest(size int64) *store.Manifest {
	chunks := (size + store.MaxChunk - 1) / store.MaxChunk
	return &store.Manifest{Size: size, ChunkBytes: store.MaxChunk, Hashes: make([]store.Hash, chunks)}
}

// installEpoch tells n of the next epoch, which has these members.
func installEpoch(n *node.Node, now clock.Reading, removed []membership.Removed, members ...store.NodeID) {
	next := *n.Epoch()
	next.Number++
	next.Members = nil
	next.Removed = removed
	for _, id := range members {
		next.Members = append(next.Members, membership.Member{Node: id, Region: "r"})
	}
	decided := membership.Message{Step: membership.Decided, Value: next}
	n.Apply(now, node.Received{From: members[0], Message: &gossip.MembershipMessage{Message: decided}})
}

// singleWrite returns the log batch of one write, which stores the key's name as its value.
func singleWrite(o store.Origin, seq uint64, written clock.Timestamp, name string) *gossip.LogBatch {
	e := &store.Entry{Key: key(name), Value: []byte(name), Version: store.Version{Timestamp: written, Origin: o}, Seq: seq}
	return &gossip.LogBatch{Origin: o, From: seq - 1, Rows: []gossip.BatchRow{{Timestamp: written}}, Entries: []*store.Entry{e}}
}

// onlyReply returns the reply in replies, and ends the test unless there is exactly one.
func onlyReply(t *testing.T, replies []node.Reply) node.Reply {
	t.Helper()
	if len(replies) != 1 {
		t.Fatalf("got the replies %+v, want exactly one", replies)
	}
	return replies[0]
}

// wantReply checks that replies has only the reply to ticket, and that its error is want, which may
// be nil.
func wantReply(t *testing.T, replies []node.Reply, ticket node.Ticket, want error) {
	t.Helper()
	reply := onlyReply(t, replies)
	if reply.Ticket != ticket {
		t.Errorf("the reply has the ticket %d, want %d", reply.Ticket, ticket)
	}
	if !errors.Is(reply.Err, want) {
		t.Errorf("the reply has the error %v, want %v", reply.Err, want)
	}
}
