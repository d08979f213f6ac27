package node_test

import (
	"cmp"
	"flag"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/compare"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/gossip/wire"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

// These generators draw from only a few nodes, keys and times, so that messages often collide. The
// numbers include the extremes of every range.
var (
	someIDs     = rapid.SampledFrom([]store.NodeID{"a", "b", "c", "d"})
	someNumbers = rapid.OneOf(
		rapid.Uint64Range(0, 9),
		rapid.Just(uint64(math.MaxUint64)),
		rapid.Just(uint64(math.MaxUint64-1)),
		rapid.Just(uint64(1)<<63),
		rapid.Just(uint64(1)<<32),
	)
	someInt64s     = rapid.Map(someNumbers, func(n uint64) int64 { return int64(n >> 1) }) // never negative
	someSizes      = rapid.Map(someNumbers, func(n uint64) int64 { return 1 + int64(n%9) })
	someTimestamps = rapid.OneOf(
		rapid.Map(rapid.Int64Range(0, 12), timestamp),
		rapid.Just(clock.Timestamp{}),
		rapid.Just(clock.Timestamp{Wall: math.MaxInt64, Logical: math.MaxUint32}),
	)
	someOrigins = rapid.Custom(func(t *rapid.T) store.Origin {
		return store.Origin{Node: someIDs.Draw(t, "node"), Incarnation: store.Incarnation{Start: someTimestamps.Draw(t, "start")}}
	})
	someVectors = rapid.Custom(func(t *rapid.T) store.VersionVector {
		var vector store.VersionVector
		for range rapid.IntRange(0, 3).Draw(t, "origins") {
			vector.Set(someOrigins.Draw(t, "origin"), max(1, someNumbers.Draw(t, "seq")))
		}
		return vector
	})
	someRanges = rapid.Custom(func(t *rapid.T) []membership.SeqRange {
		var ranges []membership.SeqRange
		for _, m := range someVectors.Draw(t, "ranges") {
			ranges = append(ranges, membership.SeqRange{Origin: m.Origin, From: someNumbers.Draw(t, "from") % m.Seq, Through: m.Seq})
		}
		return ranges
	})
	someEntries = rapid.Custom(func(t *rapid.T) *store.Entry {
		e := &store.Entry{
			Key:     key(rapid.SampledFrom([]string{"k", "l"}).Draw(t, "key")),
			Version: store.Version{Timestamp: someTimestamps.Draw(t, "timestamp"), Origin: someOrigins.Draw(t, "origin")},
			Seq:     max(1, someNumbers.Draw(t, "seq")),
			Expires: someInt64s.Draw(t, "expires"),
		}
		switch rapid.IntRange(0, 2).Draw(t, "kind") {
		case 0:
			e.Tombstone = true
		case 1:
			e.Manifest = manifest(someSizes.Draw(t, "size"))
			e.Manifest.Upload = someUploads.Draw(t, "upload")
		default:
			e.Value = []byte("v")
		}
		return e
	})
	someUploads = rapid.Map(someNumbers, func(n uint64) store.Upload { return store.Upload{Boot: n, Number: n} })
	somePieces  = rapid.Custom(func(t *rapid.T) gossip.Piece {
		return gossip.Piece{
			Upload: someUploads.Draw(t, "upload"),
			Offset: someInt64s.Draw(t, "offset"),
			Size:   someSizes.Draw(t, "size"),
		}
	})
	someBytes = rapid.SliceOfN(rapid.Byte(), 0, 4)
	someFacts = rapid.Custom(func(t *rapid.T) gossip.Facts {
		return gossip.Facts{
			Resolved: someTimestamps.Draw(t, "resolved"),
			Stable:   someTimestamps.Draw(t, "stable"),
			Epoch:    someNumbers.Draw(t, "epoch"),
		}
	})
	someHolderSets = rapid.Custom(func(t *rapid.T) lease.HolderSet {
		nodes := rapid.SliceOfNDistinct(someIDs, 0, 3, rapid.ID).Draw(t, "nodes")
		slices.Sort(nodes)
		return lease.HolderSet{ID: lease.ID{Number: someNumbers.Draw(t, "number"), Proposer: someIDs.Draw(t, "proposer")}, Nodes: nodes}
	})
	someBallots = rapid.Custom(func(t *rapid.T) membership.Ballot {
		return membership.Ballot{Round: someNumbers.Draw(t, "round"), Node: someIDs.Draw(t, "node")}
	})
	someMembers = rapid.Custom(func(t *rapid.T) membership.Member {
		return membership.Member{
			Node:   someIDs.Draw(t, "node"),
			Region: rapid.SampledFrom([]string{"r", "s"}).Draw(t, "region"),
			Since:  someTimestamps.Draw(t, "since"),
		}
	})
)

// These generators draw whole messages. The test discards those that the encoder refuses as
// invalid.
var (
	someLogBatches = rapid.Custom(func(t *rapid.T) gossip.Message {
		batch := &gossip.LogBatch{Origin: someOrigins.Draw(t, "origin"), From: someNumbers.Draw(t, "from")}
		for i := range rapid.IntRange(1, 2).Draw(t, "rows") {
			e := someEntries.Draw(t, "entry")
			batch.Entries = append(batch.Entries, e)
			batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: i, Timestamp: e.Version.Timestamp})
		}
		if len(batch.Rows) == 1 && rapid.Bool().Draw(t, "own") { // an entry of the batch's own origin
			e := batch.Entries[0]
			e.Version.Origin = batch.Origin
			e.Seq = batch.From + 1
		}
		return batch
	})
	someStatuses = rapid.Custom(func(t *rapid.T) gossip.Message {
		s := &gossip.Status{
			Vector:        someVectors.Draw(t, "vector"),
			Full:          rapid.Bool().Draw(t, "full"),
			Hash:          someNumbers.Draw(t, "hash"),
			RequestFull:   rapid.Bool().Draw(t, "request full"),
			RequestAnswer: rapid.Bool().Draw(t, "request answer"),
			Facts:         someFacts.Draw(t, "facts"),
			Tag:           lease.Tag{Granted: someHolderSets.Draw(t, "tag").ID, GrantorEpoch: someNumbers.Draw(t, "grantor epoch")},
			Applied:       someVectors.Draw(t, "applied"),
			Wall:          someInt64s.Draw(t, "wall"),
		}
		if rapid.Bool().Draw(t, "closed") {
			s.Progress = &progress.Report{Closed: someTimestamps.Draw(t, "closed"), Lags: someBytes.Draw(t, "lags")}
			s.StableVotes = &progress.Votes{At: someTimestamps.Draw(t, "candidate"), Have: someBytes.Draw(t, "have")}
		}
		if s.Full || (s.Hash != 0 && rapid.Bool().Draw(t, "correct hash")) {
			s.Hash = gossip.HashVector(s.Vector)
		}
		return s
	})
	someComparisons = rapid.Custom(func(t *rapid.T) gossip.Message {
		m := &gossip.Comparison{
			Step:    compare.Step(rapid.IntRange(1, int(compare.CheckReply)).Draw(t, "step")),
			Epoch:   1,
			Through: someTimestamps.Draw(t, "through"),
		}
		if m.Step == compare.Sums {
			m.Prefix = uint16(someNumbers.Draw(t, "prefix"))
			m.Depth = uint8(rapid.IntRange(0, compare.BucketDepth).Draw(t, "depth"))
			m.Sums = rapid.SliceOfN(someNumbers, compare.Parts, compare.Parts).Draw(t, "sums")
			return m
		}
		m.Prefix = uint16(someEntries.Draw(t, "entry").Key.Bucket())
		m.Depth = compare.BucketDepth
		m.Sums = []uint64{someNumbers.Draw(t, "sum")}
		m.Settled = rapid.Bool().Draw(t, "settled")
		return m
	})
	someMembershipMessages = rapid.Custom(func(t *rapid.T) gossip.Message {
		m := &gossip.MembershipMessage{Message: membership.Message{
			Step:          membership.Step(rapid.IntRange(1, int(membership.Introduction)).Draw(t, "step")),
			Number:        someNumbers.Draw(t, "number"),
			Ballot:        someBallots.Draw(t, "ballot"),
			Held:          someRanges.Draw(t, "held"),
			Timestamp:     someTimestamps.Draw(t, "timestamp"),
			Tiebreaker:    someIDs.Draw(t, "tiebreaker"),
			GrantsExpired: someTimestamps.Draw(t, "grants expired"),
			Resolved:      someTimestamps.Draw(t, "resolved"),
		}}
		if rapid.Bool().Draw(t, "accepted") {
			m.Accepted = someBallots.Draw(t, "accepted in")
		}
		m.Removals = rapid.SliceOfNDistinct(someIDs, 0, 2, rapid.ID).Draw(t, "removals")
		slices.Sort(m.Removals)
		switch m.Step {
		case membership.JoinRequest:
			m.Newcomer = someMembers.Draw(t, "newcomer")
		case membership.Promise, membership.Accept, membership.Decided:
			m.Value = someEpochs.Draw(t, "epoch")
		}
		return m
	})
	someEpochs = rapid.Custom(func(t *rapid.T) membership.Epoch {
		e := membership.Epoch{
			Number:       max(1, someNumbers.Draw(t, "number")),
			Cluster:      1,
			Proposer:     someIDs.Draw(t, "proposer"),
			MinTimestamp: someTimestamps.Draw(t, "min timestamp"),
		}
		e.Members = rapid.SliceOfNDistinct(someMembers, 1, 3, func(m membership.Member) store.NodeID { return m.Node }).Draw(t, "members")
		slices.SortFunc(e.Members, func(m, n membership.Member) int { return cmp.Compare(m.Node, n.Node) })
		if rapid.Bool().Draw(t, "removes") {
			r := membership.Removed{ // never a, because a removed node stops
				Node:         rapid.SampledFrom([]store.NodeID{"b", "c", "d"}).Draw(t, "removed"),
				Epoch:        someNumbers.Draw(t, "removed by"),
				Resolved:     someTimestamps.Draw(t, "removed through"),
				MaxTimestamp: someTimestamps.Draw(t, "last"),
				Ranges:       someRanges.Draw(t, "ranges"),
			}
			r.Ranges = slices.DeleteFunc(r.Ranges, func(run membership.SeqRange) bool { return run.Origin.Node != r.Node })
			e.Removed = []membership.Removed{r}
		}
		for _, name := range []string{"r", "s"}[:rapid.IntRange(0, 2).Draw(t, "regions")] {
			e.GrantorSets = append(e.GrantorSets, membership.GrantorSet{
				Region:   name,
				Grantors: someHolderSets.Draw(t, "grantors").Nodes,
				Epoch:    someNumbers.Draw(t, "grantor epoch"),
			})
		}
		return e
	})
	someLeaseMessages = rapid.Custom(func(t *rapid.T) gossip.Message {
		return &gossip.LeaseMessage{Region: rapid.SampledFrom([]string{"r", "s"}).Draw(t, "region"), Message: lease.Message{
			Step:         lease.Step(rapid.IntRange(1, int(lease.Reply)).Draw(t, "step")),
			Holders:      someHolderSets.Draw(t, "holders"),
			Round:        someNumbers.Draw(t, "round"),
			GrantorEpoch: someNumbers.Draw(t, "grantor epoch"),
			Unreachable:  someHolderSets.Draw(t, "unreachable").Nodes,
			Granted:      rapid.Bool().Draw(t, "granted"),
			Vector:       someVectors.Draw(t, "vector"),
		}}
	})
	// The spans of these pulls may be empty, reversed, unsorted or overlapping.
	somePulls = rapid.Custom(func(t *rapid.T) gossip.Message {
		spans := rapid.Custom(func(t *rapid.T) gossip.Span {
			return gossip.Span{From: someNumbers.Draw(t, "from"), Through: someNumbers.Draw(t, "through")}
		})
		from := someVectors.Draw(t, "from")
		return &gossip.Pull{From: from, Held: rapid.SliceOfN(rapid.SliceOfN(spans, 0, 3), 0, len(from)).Draw(t, "held")}
	})
	someCongestionMessages = rapid.Custom(func(t *rapid.T) gossip.Message {
		number := someNumbers.Draw(t, "number")
		switch rapid.IntRange(0, 4).Draw(t, "kind") {
		case 0:
			return &gossip.Echo{Serial: number, At: time.Duration(someInt64s.Draw(t, "at"))}
		case 1:
			patience := rapid.SampledFrom([]time.Duration{0, 1, gossip.MaxPatience}).Draw(t, "patience")
			return &gossip.Mark{Serial: number, Bulk: rapid.Bool().Draw(t, "bulk"), Patience: patience}
		case 2:
			return &gossip.Cancel{Origin: someOrigins.Draw(t, "origin"), Upload: someUploads.Draw(t, "upload"), Snapshot: number}
		case 3:
			return &gossip.ClockProbe{Sent: time.Duration(someInt64s.Draw(t, "sent")), Wall: someInt64s.Draw(t, "wall")}
		default:
			return &gossip.Fetching{Writes: someVectors.Draw(t, "writes"), Rates: rapid.SliceOfN(rapid.Uint64(), 0, 1).Draw(t, "rates")}
		}
	})
	someOthers = rapid.Custom(func(t *rapid.T) gossip.Message {
		switch rapid.IntRange(0, 11).Draw(t, "other") {
		case 0:
			return somePulls.Draw(t, "pull")
		case 1:
			return &gossip.Fetch{Pieces: rapid.SliceOfN(somePieces, 1, 3).Draw(t, "pieces")}
		case 2:
			return &gossip.Chunk{Piece: somePieces.Draw(t, "piece"), Missing: true}
		case 3:
			p := somePieces.Draw(t, "piece")
			return &gossip.Chunk{Piece: p, Data: make([]byte, p.Size)}
		case 4:
			return &gossip.LogTruncated{Vector: someVectors.Draw(t, "trimmed")}
		case 5:
			return &gossip.SnapshotRequest{Number: someNumbers.Draw(t, "number"), Limit: someNumbers.Draw(t, "limit")}
		case 6, 7, 8:
			p := &gossip.SnapshotPage{
				Vector: someVectors.Draw(t, "vector"),
				Total:  someNumbers.Draw(t, "total"),
				Facts:  someFacts.Draw(t, "facts"),
			}
			if rapid.Bool().Draw(t, "entries") {
				p.Entries = append(p.Entries, someEntries.Draw(t, "entry"))
			}
			return p
		case 9:
			return &gossip.Offer{Manifest: manifest(someSizes.Draw(t, "size"))}
		case 10:
			rumor := gossip.Rumor(someNumbers.Draw(t, "rumor"))
			return &gossip.Signal{Kind: rapid.Uint8().Draw(t, "kind"), Rumors: []gossip.Rumor{rumor}}
		default:
			return &gossip.Has{Upload: someUploads.Draw(t, "upload")}
		}
	})
)

// A batch is rejected if an entry is older than its row. Otherwise the version vector would cover a
// write that the node does not have.
func TestLogBatchMustMatchItsRows(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	n.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	n.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "far", Region: "s"}})
	commit(t, n)
	batch := &gossip.LogBatch{
		Origin: origin("far"), Rows: []gossip.BatchRow{{Timestamp: timestamp(2)}},
		Entries: []*store.Entry{{Key: key("k"), Version: store.Version{Timestamp: timestamp(1), Origin: origin("c")}, Seq: 1}},
	}
	n.Apply(at(3), node.Received{From: "far", Message: batch})
	if got := commit(t, n).ReadView; got != nil && got.Vector.At(batch.Origin) != 0 {
		t.Errorf("the version vector is %v, want it not to cover the row", got.Vector)
	}
}

// A hostileTarget is a node that receives random messages. It remembers the numbers in the node's
// own requests, because the node would ignore nearly all responses with random numbers.
type hostileTarget struct {
	*node.Node
	now      clock.Reading
	snapshot uint64                  // the number of the last snapshot that the node requested
	marks    map[store.NodeID]uint64 // the serial of the last gossip.Mark to each peer
}

// step runs a step, which must not fail, and advances the clock.
func (h *hostileTarget) step(t *rapid.T) {
	out, err := h.Step(h.now, nil)
	if err != nil {
		t.Fatalf("Step = %v", err)
	}
	for _, e := range out.Messages {
		switch m := e.Message.(type) {
		case *gossip.SnapshotRequest:
			h.snapshot = m.Number
		case *gossip.Mark:
			h.marks[e.To] = m.Serial
		}
	}
	h.now.Mono += 300 * time.Millisecond
	h.now.Wall += int64(300 * time.Millisecond)
}

// deliver decodes a frame, adapts the message so that the node takes it seriously, and applies it.
func (h *hostileTarget) deliver(t *rapid.T, from store.NodeID, frame []byte) {
	const lengthPrefix = 4
	message, err := wire.Decode(frame[lengthPrefix:])
	if err != nil {
		t.Fatalf("Decode of an encoded message: %v", err)
	}
	switch m := message.(type) {
	case *gossip.SnapshotPage:
		m.Number = h.snapshot
	case *gossip.Echo:
		m.Serial = h.marks[from] - m.Serial // often the last mark, or one just before it
	case *gossip.MembershipMessage:
		if h.Epoch().Number > 0 && m.Value.Number > 0 {
			m.Value.Cluster = h.Epoch().Cluster // a founding node would stop on meeting another cluster
		}
	}
	h.Apply(h.now, node.Received{From: from, Message: message})
}

// A peer announces an epoch in which the only grantor of a region is not a member. The node then
// tries to change the grantors.
func TestGrantorThatIsNoMemberDoesNotStopANode(t *testing.T) {
	n := open(t, "a", memstore.New())
	n.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	epoch := membership.Epoch{
		Number:      1,
		Cluster:     1,
		Proposer:    "a",
		Members:     []membership.Member{{Node: "a", Region: "r"}},
		GrantorSets: []membership.GrantorSet{{Region: "r", Grantors: []store.NodeID{"b"}}},
	}
	announcement := &gossip.MembershipMessage{Message: membership.Message{Step: membership.Decided, Value: epoch}}
	n.Apply(at(1), node.Received{From: "b", Message: announcement})
	for second := range int64(10) {
		step(t, n, at(2+second))
	}
	if got := n.Epoch().Number; got != epoch.Number {
		t.Errorf("the node is in epoch %d, want the announced epoch %d", got, epoch.Number)
	}
}

// No well-formed message may stop a node, because a relayed message could then stop every node.
func TestNoMessageStopsANode(t *testing.T) {
	messages := rapid.OneOf(
		someLogBatches, someStatuses, someComparisons, someMembershipMessages, someLeaseMessages, someCongestionMessages, someOthers,
	)
	// Use the same messages in every run, unless a flag sets the seed.
	if seed := flag.Lookup("rapid.seed"); seed.Value.String() == "0" {
		defer seed.Value.Set("0") //nolint:errcheck // restores a valid value
		if err := seed.Value.Set("1"); err != nil {
			t.Fatal(err)
		}
	}
	delivered := 0
	rapid.Check(t, func(t *rapid.T) {
		cfg := config("a")
		cfg.Bootstrap = rapid.Bool().Draw(t, "bootstrap")
		if rapid.Bool().Draw(t, "sweeps") {
			cfg.Gossip.Sweep = 2
			cfg.Gossip.GCMinAge = time.Second
			cfg.Gossip.GCStep = time.Second
		}
		n, err := node.New(cfg, memstore.New())
		if err != nil {
			t.Fatal(err)
		}
		target := &hostileTarget{Node: n, now: at(3), marks: map[store.NodeID]uint64{}}
		target.step(t)
		for _, p := range []gossip.Peer{{ID: "b", Region: "r"}, {ID: "c", Region: "s"}} {
			n.Apply(target.now, node.PeerUp{Peer: p})
		}

		encoder := wire.NewEncoder()
		for range rapid.IntRange(1, 30).Draw(t, "messages") {
			from := rapid.SampledFrom([]store.NodeID{"b", "c", "d"}).Draw(t, "from")
			if frame, err := encoder.Append(nil, messages.Draw(t, "message")); err == nil {
				target.deliver(t, from, frame)
				delivered++
			}
			if rapid.Bool().Draw(t, "write") {
				// The long value makes the node send a mark, to which a later echo can respond.
				value := strings.Repeat("own", rapid.SampledFrom([]int{1, 4000}).Draw(t, "length"))
				_ = n.Write(target.now, 1, put("k", value)) // a rejection is fine
			}
			target.step(t)
		}
	})
	if delivered < 100 {
		t.Errorf("only %d messages were valid enough to encode, want at least 100", delivered)
	}
}
