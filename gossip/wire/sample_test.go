package wire_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/gossip/compare"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/gossip/wire"
	"hearsay/store"
)

const baseSecond = 1_760_000_000 // the Unix time to which the timestamps of the samples are relative

func at(offset int64, logical uint32) clock.Timestamp {
	return clock.Timestamp{Wall: clock.Time(baseSecond*1e9 + offset), Logical: logical}
}

func origin(node store.NodeID) store.Origin {
	return store.Origin{Node: node, Incarnation: store.Incarnation{Start: at(0, 0), Nonce: 0xfeed}}
}

// ownEntry returns write seq of o. A batch gives its version by its row.
func ownEntry(o store.Origin, seq uint64, t clock.Timestamp, name string) *store.Entry {
	return &store.Entry{
		Key:     store.Key{Namespace: "0123456789abcdef0123456789abcdef", Name: name},
		Value:   []byte("value of " + name),
		Version: store.Version{Timestamp: t, Origin: o},
		Seq:     seq,
	}
}

// versionsOf returns versions of n origins.
func versionsOf(n int) []store.Version {
	var vs []store.Version
	for i := range n {
		vs = append(vs, store.Version{Timestamp: at(int64(i), 0), Origin: origin(store.NodeID(fmt.Sprintf("node-%04d", i)))})
	}
	return vs
}

// seenDots returns dots of n origins.
func seenDots(n int) []store.SeenWrite {
	var dots []store.SeenWrite
	for i, v := range versionsOf(n) {
		dots = append(dots, store.SeenWrite{Dot: store.Dot{Origin: v.Origin, Seq: uint64(i)}, Timestamp: v.Timestamp})
	}
	return dots
}

func facts() gossip.Facts { return gossip.Facts{Resolved: at(3, 0), Stable: at(1, 0), Epoch: 7} }

// singleWrite returns a batch with one write.
func singleWrite() *gossip.LogBatch {
	o := origin("node-a")
	return &gossip.LogBatch{
		Origin:  o,
		From:    41,
		Rows:    []gossip.BatchRow{{Entry: 0, Timestamp: at(5, 1)}},
		Entries: []*store.Entry{ownEntry(o, 42, at(5, 1), "cart")},
	}
}

// batchOf returns n rows with as many entries in one namespace. Each has a value of 256 bytes and a
// name of 16.
func batchOf(n int) *gossip.LogBatch {
	o := origin("3f9c2b7a51d84e60")
	batch := &gossip.LogBatch{Origin: o, From: 100_000}
	for i := range n {
		t := at(int64(i)*1000, 0)
		e := ownEntry(o, batch.From+1+uint64(i), t, fmt.Sprintf("user/%011d", i))
		e.Value = make([]byte, 256)
		batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: i, Timestamp: t})
		batch.Entries = append(batch.Entries, e)
	}
	return batch
}

func vectorOf(n int) store.VersionVector {
	var vector store.VersionVector
	for i := range n {
		vector = append(vector, store.Dot{Origin: origin(store.NodeID(fmt.Sprintf("%016x", i))), Seq: 100_000 + uint64(i)})
	}
	return vector
}

// epoch returns an epoch of n members. The last one joined last.
func epoch(n int) membership.Epoch {
	e := membership.Epoch{Number: 8, Cluster: 0xc1a5, Proposer: "node-0000", MinTimestamp: at(9, 2)}
	for i := range n {
		e.Members = append(e.Members, membership.Member{
			Node:   store.NodeID(fmt.Sprintf("node-%04d", i)),
			Region: fmt.Sprint("region-", i%3),
			Name:   fmt.Sprint("n", i),
			Since:  at(int64(i), 0),
		})
	}
	e.Members[n-1].Since = e.MinTimestamp
	for i := range min(n, 3) {
		e.GrantorSets = append(e.GrantorSets, membership.GrantorSet{
			Region:   fmt.Sprint("region-", i),
			Grantors: []store.NodeID{e.Members[i].Node},
			Epoch:    uint64(i),
		})
	}
	e.GrantorSets[0].MinResolved = at(8, 2)
	e.Removed = []membership.Removed{
		{
			Node:         "node-a",
			Region:       "region-a",
			Name:         "a",
			Epoch:        7,
			Resolved:     at(8, 3),
			MaxTimestamp: at(9, 0),
			Offline:      true,
			Ranges:       heldRanges(),
		},
		{Node: "node-b", Epoch: 8},
	}
	return e
}

// heldRanges returns the first 40 writes of a node, and one above a gap.
func heldRanges() []membership.SeqRange {
	return []membership.SeqRange{{Origin: origin("node-a"), Through: 40}, {Origin: origin("node-a"), From: 41, Through: 42}}
}

func membershipMessage(m membership.Message) *gossip.MembershipMessage {
	return &gossip.MembershipMessage{Message: m}
}

func joinRequest(member membership.Member) *gossip.MembershipMessage {
	return membershipMessage(membership.Message{Step: membership.JoinRequest, Newcomer: member})
}

func decided(n int) *gossip.MembershipMessage {
	return membershipMessage(membership.Message{Step: membership.Decided, Value: epoch(n)})
}

// leaseReply is a grantor's first reply to a node.
func leaseReply() *gossip.LeaseMessage {
	return &gossip.LeaseMessage{Region: "region-1", Message: lease.Message{
		Step:         lease.Reply,
		Holders:      lease.HolderSet{ID: lease.ID{Number: 4, Proposer: "node-a"}, Nodes: []store.NodeID{"node-a", "node-b"}},
		Round:        0x0123456789abcdef,
		GrantorEpoch: 8,
		Unreachable:  []store.NodeID{"node-c"},
		Granted:      true,
		Vector:       vectorOf(1),
	}}
}

// manifest returns a manifest with n chunks. The last chunk has 10 bytes.
func manifest(n int) *store.Manifest {
	m := &store.Manifest{Upload: store.Upload{Boot: 0xfeedface, Number: 7}, Size: int64(n-1)<<20 + 10, ChunkBytes: 1 << 20}
	for i := range n {
		m.Hashes = append(m.Hashes, store.Hash{byte(i), 31: 0xff})
	}
	return m
}

// samples are the messages of the golden frames, by file name.
func samples() map[string]gossip.Message {
	a := origin("node-a")
	b := origin("node-b")
	c := origin("node-c")

	deleted := singleWrite()
	deleted.Entries[0].Value = nil
	deleted.Entries[0].Tombstone = true

	empty := singleWrite()
	empty.Entries[0].Value = []byte{}
	empty.Entries[0].Metadata = []byte(`{"kind":"flag"}`)
	empty.Entries[0].Expires = baseSecond + 60

	// Writes 11 and 13 are of one key. Node b has since written the key of write 12. A later batch
	// has another write for the key of 14. Write 15 is in a second namespace.
	mixed := &gossip.LogBatch{
		Origin: a,
		From:   10,
		Rows: []gossip.BatchRow{
			{Entry: 0, Timestamp: at(1, 0)}, {Entry: 1, Timestamp: at(2, 0)}, {Entry: 0, Timestamp: at(3, 0)},
			{Entry: 2, Timestamp: at(4, 0)}, {Entry: 3, Timestamp: at(5, 0)},
		},
		Entries: []*store.Entry{
			ownEntry(a, 13, at(3, 0), "twice"), ownEntry(b, 900, at(9, 2), "newer elsewhere"),
			ownEntry(a, 77, at(8, 0), "newer here"), ownEntry(c, 1, at(7, 0), "elsewhere"),
		},
	}
	mixed.Entries[3].Key.Namespace = "settings"
	mixed.Entries[1].Request = "retry-1"
	mixed.Entries[1].Context = store.CausalContext{Through: at(1, 0), MaybeThrough: at(6, 1), Versions: []store.Version{
		{Timestamp: at(2, 0), Origin: a}, {Timestamp: at(8, 0), Origin: origin("node-d")},
	}}
	mixed.Entries[2].Context.Through = at(5, 0)
	mixed.Entries[2].Bookmark = store.Bookmark{Through: at(2, 1), Stable: at(1, 3), Dots: []store.SeenWrite{
		{Dot: store.Dot{Origin: b, Seq: 899}, Timestamp: at(7, 0)}, {Dot: store.Dot{Origin: origin("node-e"), Seq: 3}, Timestamp: at(6, 0)},
	}}
	mixed.Entries[3].Bookmark.Through = at(6, 0)

	latest := clock.Timestamp{Wall: math.MaxInt64, Logical: math.MaxUint32}
	far := store.Origin{Node: "z", Incarnation: store.Incarnation{Start: latest, Nonce: math.MaxUint32}}
	largest := &gossip.LogBatch{
		Origin:  far,
		From:    math.MaxUint64 - 1,
		Rows:    []gossip.BatchRow{{Entry: 0, Timestamp: latest}},
		Entries: []*store.Entry{ownEntry(far, math.MaxUint64, latest, "")},
	}
	largest.Entries[0].Expires = math.MaxInt64

	pulled := singleWrite()
	pulled.Kind = gossip.PulledBatch
	rumor := *pulled
	rumor.Kind = gossip.OutOfOrderBatch
	rumor.IsRumor = true
	rumor.Tag = 7
	stubs := *pulled
	stubs.Stubs = []int{0}

	large := singleWrite()
	large.Entries[0].Value = nil
	large.Entries[0].Manifest = manifest(3)
	offset, size := manifest(3).Chunk(2)
	piece := gossip.Piece{Upload: manifest(3).Upload, Offset: offset, Size: size, Hash: manifest(3).Hashes[2]}

	ballot := membership.Ballot{Round: 300, Node: "node-0001"}
	lower := membership.Ballot{Round: 299, Node: "node-0002"}

	promise := decided(3)
	promise.Step = membership.Promise
	promise.Ballot = ballot
	promise.GrantsExpired = at(7, 0)
	promise.Resolved = at(6, 1)
	promise.Timestamp = at(8, 0)
	promise.Tiebreaker = "node-0002"

	unawaited := singleWrite()
	unawaited.Unawaited = true
	patient := &gossip.LeaseMessage{Region: "r", Step: lease.Request, Round: 9, Known: true, CanWait: true}

	renewal := leaseReply()
	renewal.Step = lease.Request
	renewal.Holders.Nodes = nil
	renewal.Granted = false
	renewal.Known = true
	renewal.Vector = nil

	return map[string]gossip.Message{
		"comparison-sums": &gossip.Comparison{
			Step:    compare.Sums,
			Epoch:   7,
			Stable:  at(1, 0),
			Through: at(2, 0),
			Prefix:  0xab,
			Depth:   2,
			Sums:    sums(),
		},
		"comparison-check": &gossip.Comparison{
			Step:    compare.Check,
			Prefix:  0xabc,
			Depth:   3,
			Sums:    []uint64{math.MaxUint64},
			Settled: true,
			Entries: 3100,
		},
		"snapshot-request": &gossip.SnapshotRequest{
			Number: math.MaxUint64,
			From:   store.Key{Namespace: "settings", Name: "elsewhere\x00"},
			Limit:  3 << 20,
		},
		"snapshot-page": &gossip.SnapshotPage{
			Number:  7,
			Next:    mixed.Entries[3].Key,
			Entries: []*store.Entry{large.Entries[0], mixed.Entries[1], mixed.Entries[2]},
			Vector:  vectorOf(2),
			Total:   1000,
			Facts:   facts(),
		},
		"snapshot-page-last":        &gossip.SnapshotPage{Number: 7, From: mixed.Entries[3].Key, Entries: mixed.Entries[3:]},
		"log-truncated":             &gossip.LogTruncated{Vector: vectorOf(2)},
		"status-needs-snapshot":     &gossip.Status{Hash: 1, Facts: gossip.Facts{Resolved: at(3, 0), NeedsSnapshot: true}},
		"status-lead":               &gossip.Status{Hash: 1, Facts: gossip.Facts{Resolved: at(3, 0), LeadEnd: int64(at(7200, 0).Wall)}},
		"lease-reply":               leaseReply(),
		"lease-request":             renewal,
		"lease-can-wait":            patient,
		"status-can-wait":           &gossip.Status{Hash: 1, Facts: gossip.Facts{Resolved: at(3, 0)}, CanWait: true},
		"batch-unawaited":           unawaited,
		"membership-grants-expired": promise,
		"status-tag":                &gossip.Status{Vector: vectorOf(1), Tag: lease.Tag{Granted: leaseReply().Holders.ID, GrantorEpoch: 8}},
		"batch-put":                 singleWrite(),
		"batch-delete":              deleted,
		"batch-empty-value":         empty,
		"batch-mixed":               mixed,
		"batch-large":               large,
		"batch-pulled":              pulled,
		"batch-largest":             largest,
		"status-idle":               &gossip.Status{Hash: 0x0123456789abcdef, Facts: gossip.Facts{Resolved: at(3, 0)}},
		"status-request-answer":     &gossip.Status{RequestAnswer: true, Facts: facts()},
		"membership-introduction":   membershipMessage(membership.Message{Step: membership.Introduction, Cluster: 7}),
		"status-full": &gossip.Status{
			Vector:      vectorOf(3),
			Full:        true,
			Hash:        math.MaxUint64,
			RequestFull: true,
			Facts:       facts(),
			Wall:        int64(at(2, 0).Wall),
		},
		"status-receiver-closed": &gossip.Status{Full: true, Hash: 1, Facts: facts(), ReceiverClosed: at(5, 1)},
		"status-closed": &gossip.Status{
			Hash:        1,
			Facts:       facts(),
			Progress:    &progress.Report{Closed: at(4, 1), Lags: []byte{0x10, 0x0f}, Acked: []byte{0x10, 0x02}},
			StableVotes: &progress.Votes{At: at(2, 0), Have: []byte{0x05}},
		},
		"status-applied":           &gossip.Status{Hash: 1, Facts: facts(), Applied: vectorOf(2)},
		"fetch":                    &gossip.Fetch{Pieces: []gossip.Piece{piece, piece}},
		"chunk":                    &gossip.Chunk{Piece: piece, Data: []byte("ten bytes.")},
		"fetch-probe":              &gossip.Fetch{Pieces: []gossip.Piece{{Upload: piece.Upload, Offset: 1}}},
		"batch-rumor":              &rumor,
		"signal":                   &gossip.Signal{Kind: 2, Tag: 7, Rumors: []gossip.Rumor{1, 1 << 63}},
		"batch-stubs":              &stubs,
		"chunk-probe":              &gossip.Chunk{Piece: gossip.Piece{Upload: piece.Upload, Offset: 1}, Missing: true},
		"chunk-missing":            &gossip.Chunk{Piece: piece, Missing: true},
		"offer":                    &gossip.Offer{Manifest: manifest(3)},
		"has":                      &gossip.Has{Upload: manifest(1).Upload},
		"pull":                     &gossip.Pull{From: vectorOf(2)},
		"pull-held":                &gossip.Pull{From: vectorOf(3), Held: [][]gossip.Span{nil, {{From: 1 << 20, Through: 1 << 21}}}},
		"mark":                     &gossip.Mark{Serial: 1 << 29, Patience: 900 * time.Millisecond},
		"mark-bulk":                &gossip.Mark{Serial: 7, Bulk: true, Patience: gossip.MaxPatience},
		"echo":                     &gossip.Echo{Serial: 1 << 29, At: 36 * time.Hour},
		"cancel-pull":              &gossip.Cancel{Origin: origin("node-a")},
		"cancel-fetch":             &gossip.Cancel{Upload: piece.Upload},
		"cancel-snapshot":          &gossip.Cancel{Snapshot: math.MaxUint64},
		"clock-probe":              &gossip.ClockProbe{Sent: 36 * time.Hour, Wall: 1_800_000_000e9},
		"fetching":                 &gossip.Fetching{Writes: vectorOf(2)},
		"fetching-with-rates":      &gossip.Fetching{Writes: vectorOf(2), Rates: []uint64{0, 16_000}},
		"membership-join-request":  joinRequest(membership.Member{Node: "node-0005", Region: "us-east", Name: "n5", Since: at(4, 1)}),
		"membership-leave-request": membershipMessage(membership.Message{Step: membership.LeaveRequest}),
		"membership-prepare": membershipMessage(membership.Message{
			Step:     membership.Prepare,
			Number:   8,
			Ballot:   ballot,
			Removals: []store.NodeID{"node-a"},
		}),
		"membership-promise": membershipMessage(membership.Message{
			Step:      membership.Promise,
			Number:    8,
			Ballot:    ballot,
			Accepted:  lower,
			Value:     epoch(3),
			Held:      heldRanges(),
			Timestamp: at(9, 0),
			Silence:   []time.Duration{0, time.Hour},
		}),
		"membership-reject": membershipMessage(membership.Message{Step: membership.Reject, Number: 8, Ballot: ballot}),
		"membership-accept": membershipMessage(membership.Message{
			Step:   membership.Accept,
			Number: 8,
			Ballot: ballot,
			Value:  epoch(3),
		}),
		"membership-accepted": membershipMessage(membership.Message{Step: membership.Accepted, Number: 8, Ballot: ballot}),
		"membership-decided":  decided(3),
	}
}

func bootHistoryOf(cluster uint64) clonecheck.History {
	history := clonecheck.History{}.Next(0xfeed).Next(0xbeef)
	history.Cluster = cluster
	return history
}

var hello = wire.Hello{Cluster: "c1", Node: "3f9c2b7a51d84e60", Name: "us-east-1", Region: "us-east", BootHistory: bootHistoryOf(0xc1a5)}

// encode returns m as a frame without its length prefix.
func encode(t testing.TB, m gossip.Message) []byte {
	t.Helper()
	b, err := wire.NewEncoder().Append(nil, m)
	if err != nil {
		t.Fatalf("Append(%T): %v", m, err)
	}
	return b[prefixLen:]
}

func encodeHello(t testing.TB, h wire.Hello) []byte {
	t.Helper()
	b, err := wire.NewEncoder().AppendHello(nil, h)
	if err != nil {
		t.Fatalf("AppendHello(%+v): %v", h, err)
	}
	return b[prefixLen:]
}

func sums() []uint64 {
	sums := make([]uint64, compare.Parts)
	for i := range sums {
		sums[i] = uint64(i) << 60
	}
	return sums
}
