package node_test

import (
	"cmp"
	"errors"
	"slices"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/store"
)

func TestRetryIsNotWrittenAgain(t *testing.T) {
	request := func(name, id string, deletes bool) node.Write {
		return node.Write{Key: key(name), Value: []byte(id), Request: id, Delete: deletes}
	}
	tests := []struct {
		name          string
		first, second node.Write
		same          bool
	}{
		{"put", request("k", "1", false), request("k", "1", false), true},
		{"delete", request("k", "1", true), request("k", "1", true), true},
		{"another request", request("k", "1", false), request("k", "2", false), false},
		{"another key", request("k", "1", false), request("l", "1", false), false},
		{"no request", request("k", "", false), request("k", "", false), false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			nodes := newTestNodes(t, "a", "b")
			first := write(t, nodes["a"].Node, at(10), tt.first)
			nodes["b"].Apply(at(11), node.Received{From: relay, Message: logBatches(first)[0]})
			commit(t, nodes["b"].Node)
			for _, id := range []store.NodeID{"a", "b"} {
				out := write(t, nodes[id].Node, at(12), tt.second)
				if same := out.Replies[0].Version == first.Replies[0].Version; same != tt.same {
					t.Errorf("retry at %s has the first one's version: %v, want %v", id, same, tt.same)
				}
				if sent := len(logBatches(out)) > 0; sent == tt.same {
					t.Errorf("retry at %s is sent: %v, want %v", id, sent, !tt.same)
				}
			}
		})
	}
}

// A retry counts as a new write if another write has replaced its first attempt.
func TestRetryAfterOverwrite(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	w := put("k", "v")
	w.Request = "1"
	first := write(t, n, at(10), w).Replies[0].Version
	between := write(t, n, at(11), put("k", "other")).Replies[0].Version
	if second := write(t, n, at(12), w).Replies[0].Version; second == first || second.Compare(between) <= 0 {
		t.Errorf("retry after another write has %v, want above %v", second, between)
	}
}

func TestRetryOfUnconfirmedWriteSucceedsAtAnyNode(t *testing.T) {
	const expires = 200
	retries := []struct {
		name        string
		at          store.NodeID
		restart     bool
		sameVersion bool // only the origin of the first attempt can confirm it without writing again
	}{
		{name: "at the same node", at: "a", sameVersion: true},
		{name: "at another node", at: "b"},
		{name: "after a restart", at: "a", restart: true},
	}
	for _, level := range []node.Ack{node.AckRegion, node.AckAll} {
		for _, tt := range retries {
			t.Run(level.String()+" "+tt.name, func(t *testing.T) {
				p := formedPair(t)
				p.partitioned = true
				w := put("k", "v")
				w.Ack = level
				w.AckTimeout = time.Second
				w.Request = "id"
				w.TTL = 100
				w.Expires = expires
				first := p.write("a", w)
				p.run(1100 * time.Millisecond)
				p.wantOutcome("the first attempt", first, "unconfirmed, write_unconfirmed")

				p.partitioned = false
				if tt.restart {
					p.start(tt.at)
					p.connect()
				}
				p.run(10 * time.Second)
				if got := value(t, p.now, p.views["b"], "k"); got != "v" {
					t.Fatalf("b has %q, want the first attempt", got)
				}

				w.Expires += 11 // the same TTL, counted from 11 s later
				retry := p.write(tt.at, w)
				p.run(time.Second)
				p.wantOutcome("the retry", retry, level.String())
				if same := p.replies[retry].Version == p.replies[first].Version; same != tt.sameVersion {
					t.Errorf("the retry has the version of the first attempt: %v, want %v", same, tt.sameVersion)
				}
				if e, err := node.Read(p.now, p.views["b"], w.Key); err != nil || e.Expires != expires {
					t.Errorf("after the retry b has %+v, %v, want the expiration of the first attempt", e, err)
				}
			})
		}
	}
}

func TestRequestIDIsNotReused(t *testing.T) {
	largeValue := func(hash byte) func(*node.Write) {
		return func(w *node.Write) {
			w.Value = nil
			w.Manifest = manifest(store.MaxInline + 1)
			w.Manifest.Upload = store.Upload{Boot: 1, Number: uint64(hash)}
			w.Manifest.Hashes[0][0] = hash
		}
	}
	same := func(*node.Write) {}
	remove := func(w *node.Write) { w.Delete = true }
	expire := func(ttl, at int64) func(*node.Write) {
		return func(w *node.Write) {
			w.TTL = ttl
			w.Expires = at
		}
	}
	for _, tt := range []struct {
		name          string
		first, second func(*node.Write)
		want          error
	}{
		{"the same put", same, same, nil},
		{"the same delete", remove, remove, nil},
		{"the same TTL later", expire(60, 160), expire(60, 161), nil},
		{"the same large value", largeValue(1), largeValue(1), nil},
		{"a delete after a put", same, remove, node.ErrRequestReused},
		{"a put after a delete", remove, same, node.ErrRequestReused},
		{"another value", same, func(w *node.Write) { w.Value = []byte("w") }, node.ErrRequestReused},
		{"other metadata", same, func(w *node.Write) { w.Metadata = []byte("1") }, node.ErrRequestReused},
		{"a new TTL", same, expire(60, 160), node.ErrRequestReused},
		{"another TTL", expire(60, 160), expire(59, 160), node.ErrRequestReused},
		{"another expiration", expire(0, 160), expire(0, 161), node.ErrRequestReused},
		{"another large value", largeValue(1), largeValue(2), node.ErrRequestReused},
		{"a large value after a small one", same, largeValue(1), node.ErrRequestReused},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := open(t, "a", bootstrapped(t, "a"))
			first, second := put("k", "v"), put("k", "v")
			first.Request, second.Request = "id", "id"
			tt.first(&first)
			tt.second(&second)
			// Both writes are in one step, so a large value conflicts with the other write only
			// after it has been offered.
			out, err := n.Step(at(100), []node.Input{
				node.WriteRequest{Ticket: 1, Writes: []node.Write{first}},
				node.WriteRequest{Ticket: 2, Writes: []node.Write{second}},
			})
			if err != nil || len(out.Replies) != 2 {
				t.Fatalf("Step = %+v, %v, want two replies", out.Replies, err)
			}
			slices.SortFunc(out.Replies, func(a, b node.Reply) int { return cmp.Compare(a.Ticket, b.Ticket) })
			a, b := out.Replies[0], out.Replies[1]
			if a.Err != nil {
				t.Errorf("the first write fails with %v", a.Err)
			}
			if !errors.Is(b.Err, tt.want) {
				t.Errorf("the second write has the error %v, want %v", b.Err, tt.want)
			}
			if b.Err == nil && b.Version != a.Version {
				t.Errorf("the retry has the version %v, want that of the first attempt, %v", b.Version, a.Version)
			}
		})
	}
}
