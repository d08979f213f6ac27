package wire_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// These are the sizes in bytes of a progress report and of the votes in the largest cluster.
const (
	maxLags  = (wire.MaxMembers + 1) / 2
	maxVotes = (wire.MaxMembers + 7) / 8
)

// Each case puts a value of the greatest valid size at path in a valid body, and then one that is
// just too large.
func TestDecodeAtBounds(t *testing.T) {
	text := func(n int) any { return strings.Repeat("x", n) }
	data := func(n int) any { return make([]byte, n) }
	number := func(n int) any { return n }
	members := func(n int) any {
		var l list
		for i := range n {
			l = append(l, fields{fmt.Sprintf("%04d", i), "", "", 0, 0})
		}
		return l
	}
	removed := func(n int) any {
		var l list
		for i := range n {
			l = append(l, fields{fmt.Sprintf("%04d", i), "", "", 1, 0, 0, 0, 0, false, list{}})
		}
		return l
	}
	ranges := func(n int) any {
		var l list
		for i := range n {
			l = append(l, fields{fields{"d", 1, 0, 0}, 2 * i, 2*i + 1})
		}
		return l
	}
	nodes := func(n int) any {
		var l list
		for i := range n {
			l = append(l, fmt.Sprintf("%04d", i))
		}
		return l
	}
	regions := func(n int) any {
		var l list
		for i := range n {
			l = append(l, fields{fmt.Sprintf("%04d", i), list{}, 0, nil})
		}
		return l
	}
	manifestWithChunkBytes := func(n int) any { return fields{packedUpload, n, n, packedHash} }
	manifestWithChunks := func(n int) any { return fields{packedUpload, n, 1, make([]byte, hashLen*n)} }
	manifestWithSize := func(n int) any {
		const chunks = store.MaxValue / store.MaxChunk
		return fields{packedUpload, n, store.MaxChunk, make([]byte, hashLen*chunks)}
	}
	pieces := func(n int) any { return slices.Repeat(list{packedPiece}, n) }
	chunkOfSize := func(n int) any { return fields{with(packedPiece, n, pieceSize), make([]byte, n)} }
	spans := func(n int) any { return slices.Repeat(list{packedSpan}, n) }
	pullOfOrigins := func(n int) any {
		var from list
		for _, id := range nodes(n).(list) {
			from = append(from, fields{with(packedOrigin, id, originNode), 1})
		}
		return fields{from, slices.Repeat(list{list{packedSpan}}, n)}
	}
	excessPatience := func(n int) any { return int64(gossip.MaxPatience) + int64(n) }
	tests := []struct {
		name  string
		limit int
		value func(n int) any
		kind  byte
		body  fields
		path  []int
	}{
		{"node id", store.MaxNodeID, text, kindLogBatch, packedLogBatch, []int{batchOrigins, 1, originNode}},
		{"namespace", store.MaxNamespace, text, kindLogBatch, packedLogBatch, []int{batchEntries, 0, entryNamespace}},
		{"name", store.MaxName, text, kindLogBatch, packedLogBatch, []int{batchEntries, 0, entryName}},
		{"value", store.MaxInline, data, kindLogBatch, packedLogBatch, []int{batchEntries, 0, entryValue}},
		{"large value", store.MaxValue, manifestWithSize, kindLogBatch, packedLogBatch, []int{batchEntries, 0, entryValue}},
		{"chunk bytes", store.MaxChunk, manifestWithChunkBytes, kindOffer, packedOffer, []int{offerManifest}},
		{"chunks", store.MaxChunks, manifestWithChunks, kindOffer, packedOffer, []int{offerManifest}},
		{"pieces", gossip.MaxPieces, pieces, kindFetch, packedFetch, []int{fetchPieces}},
		{"piece", store.MaxChunk, number, kindFetch, packedFetch, []int{fetchPieces, 0, pieceSize}},
		{"data", store.MaxChunk, chunkOfSize, kindChunk, packedChunk, nil},
		{"metadata", store.MaxMetadata, data, kindLogBatch, packedLogBatch, []int{batchEntries, 0, entryMetadata}},
		{"held spans", gossip.MaxSpans, spans, kindPull, packedPull, []int{pullHeld, 0}},
		{"origins with held spans", gossip.MaxHeldOrigins, pullOfOrigins, kindPull, packedPull, nil},
		{"excess patience", 0, excessPatience, kindMark, packedMark, []int{markPatience}},
		{"node id of a cancel", store.MaxNodeID, text, kindCancel, packedCancel, []int{cancelOrigin, originNode}},
		{"cluster", wire.MaxLabel, text, kindHello, packedHello, []int{helloCluster}},
		{"node id of a hello", store.MaxNodeID, text, kindHello, packedHello, []int{helloNode}},
		{"name of a hello", wire.MaxLabel, text, kindHello, packedHello, []int{helloName}},
		{"region", wire.MaxLabel, text, kindHello, packedHello, []int{helloRegion}},
		{"lags", maxLags, data, kindStatus, packedStatus, []int{statusProgress, reportLags}},
		{"stable votes", maxVotes, data, kindStatus, packedStatus, []int{statusVotes, votesHave}},
		{"node id of a ballot", store.MaxNodeID, text, kindMembership, packedMembership, []int{membershipBallot, ballotNode}},
		{
			name:  "node id of an accepted ballot",
			limit: store.MaxNodeID,
			value: text,
			kind:  kindMembership,
			body:  packedMembership,
			path:  []int{membershipAccepted, ballotNode},
		},
		{"proposer", store.MaxNodeID, text, kindMembership, packedMembership, []int{membershipEpoch, epochProposer}},
		{
			name:  "node id of a member",
			limit: store.MaxNodeID,
			value: text,
			kind:  kindMembership,
			body:  packedMembership,
			path:  []int{membershipEpoch, epochMembers, 1, memberNode},
		},
		{
			name:  "region of a member",
			limit: wire.MaxLabel,
			value: text,
			kind:  kindMembership,
			body:  packedMembership,
			path:  []int{membershipEpoch, epochMembers, 1, memberRegion},
		},
		{
			name:  "name of a member",
			limit: wire.MaxLabel,
			value: text,
			kind:  kindMembership,
			body:  packedMembership,
			path:  []int{membershipEpoch, epochMembers, 1, memberName},
		},
		{"region of a newcomer", wire.MaxLabel, text, kindMembership, packedJoinRequest, []int{membershipNewcomer, memberRegion}},
		{"removed members", membership.MaxRemoved, removed, kindMembership, packedMembership, []int{membershipEpoch, epochRemoved}},
		{
			name:  "ranges of a removed member",
			limit: membership.MaxRanges,
			value: ranges,
			kind:  kindMembership,
			body:  packedMembership,
			path:  []int{membershipEpoch, epochRemoved, 0, removedRanges},
		},
		{"ranges of a report", membership.MaxRanges, ranges, kindMembership, packedMembership, []int{membershipHeld}},
		{"removals", wire.MaxMembers, nodes, kindMembership, packedMembership, []int{membershipRemovals}},
		{"members", wire.MaxMembers, members, kindMembership, packedMembership, []int{membershipEpoch, epochMembers}},
		{"grantor sets", wire.MaxMembers, regions, kindMembership, packedMembership, []int{membershipEpoch, epochGrantorSets}},
		{
			name:  "grantors",
			limit: membership.MaxGrantors,
			value: nodes,
			kind:  kindMembership,
			body:  packedMembership,
			path:  []int{membershipEpoch, epochGrantorSets, 0, setGrantors},
		},
		{
			name:  "name of a region",
			limit: wire.MaxLabel,
			value: text,
			kind:  kindMembership,
			body:  packedMembership,
			path:  []int{membershipEpoch, epochGrantorSets, 1, setRegion},
		},
		{"node id of the tiebreaker", store.MaxNodeID, text, kindMembership, packedMembership, []int{membershipTiebreaker}},
		{"holders", wire.MaxHolders, nodes, kindLease, packedLease, []int{leaseHolders}},
		{"unreachable nodes", 2 * wire.MaxHolders, nodes, kindLease, packedLease, []int{leaseUnreachable}},
		{"region of a lease message", wire.MaxLabel, text, kindLease, packedLease, []int{leaseRegion}},
		{"proposer of a holder set", store.MaxNodeID, text, kindLease, packedLease, []int{leaseProposer}},
		{"proposer of a tag's holder set", store.MaxNodeID, text, kindStatus, packedStatus, []int{statusTag, tagProposer}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if _, err := decodeAny(pack(tt.kind, with(tt.body, tt.value(tt.limit), tt.path...))); err != nil {
				t.Errorf("Decode at %d: %v", tt.limit, err)
			}
			_, err := decodeAny(pack(tt.kind, with(tt.body, tt.value(tt.limit+1), tt.path...)))
			if !errors.Is(err, wire.ErrMalformed) {
				t.Errorf("Decode at %d = %v, want ErrMalformed", tt.limit+1, err)
			}
		})
	}
}

// rangesOf returns n ranges of an origin of id, with gaps between them.
func rangesOf(id store.NodeID, n int) (ranges []membership.SeqRange) {
	for i := range uint64(n) {
		ranges = append(ranges, membership.SeqRange{Origin: origin(id), From: 2 * i, Through: 2*i + 1})
	}
	return ranges
}

// pullOf returns a pull with the given number of held spans for each origin. Their numbers take the
// most space.
func pullOf(origins, spans int) *gossip.Pull {
	var held []gossip.Span
	for i := range uint64(spans) {
		held = append(held, gossip.Span{From: 1<<63 + 2*i, Through: 1<<63 + 2*i + 1})
	}
	return &gossip.Pull{From: vectorOf(origins), Held: slices.Repeat([][]gossip.Span{held}, origins)}
}

// The sender must check what the receiver checks. Each case builds a message from a number that is
// just valid, and from one that is just invalid.
func TestAppendAtBounds(t *testing.T) {
	bytesOf := func(n int) []byte { return make([]byte, n) }
	textOf := func(n int) string { return strings.Repeat("x", n) }
	entry := func(set func(e *store.Entry, n int)) func(int) gossip.Message {
		return func(n int) gossip.Message {
			batch := singleWrite()
			set(batch.Entries[0], n)
			return batch
		}
	}
	report := func(set func(r *progress.Report, n int)) func(int) gossip.Message {
		return func(n int) gossip.Message {
			s := &gossip.Status{Progress: &progress.Report{Closed: at(1, 0), Lags: []byte{0}}}
			set(s.Progress, n)
			return s
		}
	}
	stableVotes := func(set func(v *progress.Votes, n int)) func(int) gossip.Message {
		return func(n int) gossip.Message {
			s := &gossip.Status{StableVotes: &progress.Votes{At: at(1, 0), Have: []byte{0}}}
			set(s.StableVotes, n)
			return s
		}
	}
	decision := func(set func(m *membership.Message, n int)) func(int) gossip.Message {
		return func(n int) gossip.Message {
			m := decided(3)
			set(&m.Message, n)
			return m
		}
	}
	reply := func(set func(m *lease.Message, n int)) func(int) gossip.Message {
		return func(n int) gossip.Message {
			m := leaseReply()
			set(&m.Message, n)
			return m
		}
	}
	// twoDots returns a version vector of two origins, which are in order only if n is 1.
	twoDots := func(n int) store.VersionVector {
		second := []store.NodeID{"b", "c"}[n]
		return store.VersionVector{{Origin: origin("b")}, {Origin: origin(second)}}
	}
	ids := func(n int) (ids []store.NodeID) {
		for i := range n {
			ids = append(ids, store.NodeID(fmt.Sprintf("%04d", i)))
		}
		return ids
	}
	tests := []struct {
		name    string
		good    int
		bad     int
		message func(n int) gossip.Message
	}{
		{"node id", store.MaxNodeID, store.MaxNodeID + 1, entry(func(e *store.Entry, n int) {
			e.Version.Origin.Node = store.NodeID(textOf(n))
		})},
		{"minimum of node id", 1, 0, entry(func(e *store.Entry, n int) { e.Version.Origin.Node = store.NodeID(textOf(n)) })},
		{"namespace", store.MaxNamespace, store.MaxNamespace + 1, entry(func(e *store.Entry, n int) { e.Key.Namespace = textOf(n) })},
		{"name", store.MaxName, store.MaxName + 1, entry(func(e *store.Entry, n int) { e.Key.Name = textOf(n) })},
		{"value", store.MaxInline, store.MaxInline + 1, entry(func(e *store.Entry, n int) { e.Value = bytesOf(n) })},
		{"metadata", store.MaxMetadata, store.MaxMetadata + 1, entry(func(e *store.Entry, n int) { e.Metadata = bytesOf(n) })},
		{"value of a tombstone", 0, 1, entry(func(e *store.Entry, n int) {
			e.Tombstone = true
			e.Value = bytesOf(n)
		})},
		{"expires", 0, -1, entry(func(e *store.Entry, n int) { e.Expires = int64(n) })},
		{"seq", 1, 0, entry(func(e *store.Entry, n int) { e.Seq = uint64(n) })},
		{"wall of a version", 0, -1, entry(func(e *store.Entry, n int) { e.Version.Timestamp.Wall = clock.Time(n) })},
		{"wall of an incarnation", 0, -1, entry(func(e *store.Entry, n int) { e.Version.Origin.Incarnation.Start.Wall = clock.Time(n) })},
		{"request", store.MaxRequest, store.MaxRequest + 1, entry(func(e *store.Entry, n int) { e.Request = textOf(n) })},
		{"context versions", store.MaxContextVersions, store.MaxContextVersions + 1, entry(func(e *store.Entry, n int) {
			e.Context.Versions = versionsOf(n)
		})},
		{"wall of a context version", 0, -1, entry(func(e *store.Entry, n int) {
			e.Context.Versions = versionsOf(1)
			e.Context.Versions[0].Timestamp.Wall = clock.Time(n)
		})},
		{"node id of an original version", store.MaxNodeID, store.MaxNodeID + 1, entry(func(e *store.Entry, n int) {
			e.Restored = &store.Restoration{Original: store.Version{Origin: store.Origin{Node: store.NodeID(textOf(n))}}}
		})},
		{"wall of context through", 0, -1, entry(func(e *store.Entry, n int) { e.Context.Through.Wall = clock.Time(n) })},
		{"wall of context maybe through", 0, -1, entry(func(e *store.Entry, n int) { e.Context.MaybeThrough.Wall = clock.Time(n) })},
		{"bookmark dots", store.MaxDots, store.MaxDots + 1, entry(func(e *store.Entry, n int) { e.Bookmark.Dots = seenDots(n) })},
		{"wall of a bookmark dot", 0, -1, entry(func(e *store.Entry, n int) {
			e.Bookmark.Dots = seenDots(1)
			e.Bookmark.Dots[0].Timestamp.Wall = clock.Time(n)
		})},
		{"wall of bookmark through", 0, -1, entry(func(e *store.Entry, n int) { e.Bookmark.Through.Wall = clock.Time(n) })},
		{"wall of bookmark stable", 0, -1, entry(func(e *store.Entry, n int) { e.Bookmark.Stable.Wall = clock.Time(n) })},
		{"wall clock of a status", 0, -1, func(n int) gossip.Message { return &gossip.Status{Wall: int64(n)} }},
		{"wall of a row", 0, -1, func(n int) gossip.Message {
			batch := singleWrite()
			batch.Rows[0].Timestamp.Wall = clock.Time(n)
			return batch
		}},
		{"wall of a stable timestamp", 0, -1, func(n int) gossip.Message {
			s := &gossip.Status{}
			s.Facts.Stable.Wall = clock.Time(n)
			return s
		}},
		{"rows", 1, 0, func(n int) gossip.Message {
			batch := singleWrite()
			batch.Rows = batch.Rows[:n]
			batch.Entries = batch.Entries[:n]
			return batch
		}},
		{"numbers left for the rows", 1, 0, func(n int) gossip.Message {
			batch := singleWrite()
			batch.From = math.MaxUint64 - uint64(n)
			return batch
		}},
		{"minimum of entry of a row", 0, -1, func(n int) gossip.Message {
			batch := batchOf(2)
			batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: n})
			return batch
		}},
		{"entry of a row", 1, 2, func(n int) gossip.Message {
			batch := batchOf(2)
			batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: n})
			return batch
		}},
		{"entries for the rows", 2, 3, func(n int) gossip.Message {
			batch := batchOf(3)
			batch.Rows = batch.Rows[:2]
			batch.Entries = batch.Entries[:n]
			return batch
		}},
		{"entries of one key", 1, 2, func(n int) gossip.Message {
			batch := batchOf(2)
			for _, e := range batch.Entries[:n] {
				e.Key.Name = "same"
			}
			return batch
		}},
		{"dots in order", 1, 0, func(n int) gossip.Message { return &gossip.Status{Vector: twoDots(n)} }},
		{"a pull's dots in order", 1, 0, func(n int) gossip.Message { return &gossip.Pull{From: twoDots(n)} }},
		{"held spans", gossip.MaxSpans, gossip.MaxSpans + 1, func(n int) gossip.Message { return pullOf(1, n) }},
		{"origins with held spans", gossip.MaxHeldOrigins, gossip.MaxHeldOrigins + 1, func(n int) gossip.Message {
			return pullOf(n, gossip.MaxSpans)
		}},
		{"held spans of requested origins", 2, 3, func(n int) gossip.Message {
			return &gossip.Pull{From: vectorOf(2), Held: pullOf(n, 1).Held}
		}},
		{"patience", 0, 1, func(n int) gossip.Message { return &gossip.Mark{Patience: gossip.MaxPatience + time.Duration(n)} }},
		{"minimum of patience", 0, -1, func(n int) gossip.Message { return &gossip.Mark{Patience: time.Duration(n)} }},
		{"time of a clock probe", 0, -1, func(n int) gossip.Message { return &gossip.ClockProbe{Sent: time.Duration(n)} }},
		{"wall clock of a clock probe", 0, -1, func(n int) gossip.Message { return &gossip.ClockProbe{Wall: int64(n)} }},
		{"time of an echo", 0, -1, func(n int) gossip.Message { return &gossip.Echo{At: time.Duration(n)} }},
		{"node id of a cancel", store.MaxNodeID, store.MaxNodeID + 1, func(n int) gossip.Message {
			return &gossip.Cancel{Origin: origin(store.NodeID(textOf(n)))}
		}},
		{"fetched dots in order", 1, 0, func(n int) gossip.Message { return &gossip.Fetching{Writes: twoDots(n)} }},
		{"rates of fetched dots", 2, 3, func(n int) gossip.Message {
			return &gossip.Fetching{Writes: twoDots(1), Rates: make([]uint64, n)}
		}},
		{"wall of a closed timestamp", 0, -1, report(func(r *progress.Report, n int) { r.Closed.Wall = clock.Time(n) })},
		{"lags", maxLags, maxLags + 1, report(func(r *progress.Report, n int) {
			r.Lags = make([]byte, n)
		})},
		{"acknowledged lags", 1, 2, report(func(r *progress.Report, n int) { r.Acked = make([]byte, n) })},
		{"minimum of lags", 1, 0, report(func(r *progress.Report, n int) { r.Lags = make([]byte, n) })},
		{"stable votes", maxVotes, maxVotes + 1, stableVotes(func(v *progress.Votes, n int) {
			v.Have = make([]byte, n)
		})},
		{"minimum of stable votes", 1, 0, stableVotes(func(v *progress.Votes, n int) { v.Have = make([]byte, n) })},
		{"end of a lead", 0, -1, func(n int) gossip.Message { return &gossip.Status{Hash: 1, Facts: gossip.Facts{LeadEnd: int64(n)}} }},
		{"wall of stable votes", 0, -1, stableVotes(func(v *progress.Votes, n int) { v.At.Wall = clock.Time(n) })},
		{"minimum of step", int(membership.Prepare), 0, func(n int) gossip.Message {
			return &gossip.MembershipMessage{Message: membership.Message{Step: membership.Step(n)}}
		}},
		{"step", int(membership.Introduction), int(membership.Introduction) + 1, decision(func(m *membership.Message, n int) {
			m.Step = membership.Step(n)
			m.Cluster = 1
		})},
		{"step without an epoch", int(membership.Accepted), int(membership.Decided), func(n int) gossip.Message {
			return &gossip.MembershipMessage{Message: membership.Message{Step: membership.Step(n)}}
		}},
		{"node id of a ballot", store.MaxNodeID, store.MaxNodeID + 1, decision(func(m *membership.Message, n int) {
			m.Ballot.Node = store.NodeID(textOf(n))
		})},
		{"node id of an accepted ballot", store.MaxNodeID, store.MaxNodeID + 1, decision(func(m *membership.Message, n int) {
			m.Accepted.Node = store.NodeID(textOf(n))
		})},
		{"region of a newcomer", wire.MaxLabel, wire.MaxLabel + 1, func(n int) gossip.Message {
			return joinRequest(membership.Member{Node: "n", Region: textOf(n)})
		}},
		{"name of a newcomer", wire.MaxLabel, wire.MaxLabel + 1, func(n int) gossip.Message {
			return joinRequest(membership.Member{Node: "n", Name: textOf(n)})
		}},
		{"removals", wire.MaxMembers, wire.MaxMembers + 1, decision(func(m *membership.Message, n int) {
			for i := range n {
				m.Removals = append(m.Removals, store.NodeID(fmt.Sprintf("%05d", i)))
			}
		})},
		{"removed members", membership.MaxRemoved, membership.MaxRemoved + 1, decision(func(m *membership.Message, n int) {
			m.Value.Removed = nil
			for i := range n {
				m.Value.Removed = append(m.Value.Removed, membership.Removed{Node: store.NodeID(fmt.Sprintf("%05d", i))})
			}
		})},
		{"replaced clusters", membership.MaxReplaced, membership.MaxReplaced + 1, decision(func(m *membership.Message, n int) {
			m.Value.Recovery = membership.Recovery{Replaces: make([]uint64, n), Epoch: 1}
		})},
		{"ranges of all removed members", membership.MaxRanges - 1, membership.MaxRanges, decision(func(m *membership.Message, n int) {
			m.Value.Removed = []membership.Removed{{Node: "a", Ranges: rangesOf("a", n)}, {Node: "b", Ranges: rangesOf("b", 1)}}
		})},
		{"ranges of a report", membership.MaxRanges, membership.MaxRanges + 1, decision(func(m *membership.Message, n int) {
			m.Held = rangesOf("a", n)
		})},
		{"node of a range", 1, 0, decision(func(m *membership.Message, n int) {
			writer := []store.NodeID{"other", "a"}[n]
			m.Value.Removed = []membership.Removed{{Node: "a", Ranges: rangesOf(writer, 1)}}
		})},
		{"end of a range", 1, 0, decision(func(m *membership.Message, n int) {
			m.Held = rangesOf("a", 1)
			m.Held[0].Through = uint64(n)
		})},
		{"wall of a removed member's resolved", 0, -1, decision(func(m *membership.Message, n int) {
			m.Value.Removed[0].Resolved.Wall = clock.Time(n)
		})},
		{"wall of a removed member's maximum", 0, -1, decision(func(m *membership.Message, n int) {
			m.Value.Removed[0].MaxTimestamp.Wall = clock.Time(n)
		})},
		{"number of an epoch", 1, 0, decision(func(m *membership.Message, n int) { m.Value.Number = uint64(n) })},
		{"nonce of a cluster", 1, 0, decision(func(m *membership.Message, n int) { m.Value.Cluster = uint64(n) })},
		{"proposer", 1, 0, decision(func(m *membership.Message, n int) { m.Value.Proposer = store.NodeID(textOf(n)) })},
		{"wall of a minimum timestamp", 0, -1, decision(func(m *membership.Message, n int) { m.Value.MinTimestamp.Wall = clock.Time(n) })},
		{"members", wire.MaxMembers, wire.MaxMembers + 1, func(n int) gossip.Message { return decided(n) }},
		{"minimum of members", 1, 0, decision(func(m *membership.Message, n int) { m.Value.Members = m.Value.Members[:n] })},
		{"members in order", 1, 0, decision(func(m *membership.Message, n int) { m.Value.Members[1].Node = m.Value.Members[n].Node })},
		{"node id of a member", 1, 0, decision(func(m *membership.Message, n int) {
			m.Value.Members[0].Node = store.NodeID(strings.Repeat("a", n)) // it still sorts first
		})},
		{"region of a member", wire.MaxLabel, wire.MaxLabel + 1, decision(func(m *membership.Message, n int) {
			m.Value.Members[1].Region = textOf(n)
		})},
		{"grantors", membership.MaxGrantors, membership.MaxGrantors + 1, decision(func(m *membership.Message, n int) {
			m.Value.GrantorSets[0].Grantors = ids(n)
		})},
		{"regions in order", 1, 0, decision(func(m *membership.Message, n int) {
			m.Value.GrantorSets[1].Region = m.Value.GrantorSets[n].Region
		})},
		{"name of a region", wire.MaxLabel, wire.MaxLabel + 1, decision(func(m *membership.Message, n int) {
			m.Value.GrantorSets[2].Region = "z" + textOf(n-1)
		})},
		{"tiebreaker", store.MaxNodeID, store.MaxNodeID + 1, decision(func(m *membership.Message, n int) {
			m.Tiebreaker = store.NodeID(textOf(n))
		})},
		{"wall of grants expired", 0, -1, decision(func(m *membership.Message, n int) { m.GrantsExpired.Wall = clock.Time(n) })},
		{"wall of a region's minimum", 0, -1, decision(func(m *membership.Message, n int) {
			m.Value.GrantorSets[0].MinResolved.Wall = clock.Time(n)
		})},
		{"wall of a report", 0, -1, decision(func(m *membership.Message, n int) { m.Timestamp.Wall = clock.Time(n) })},
		{"wall of a resolved timestamp", 0, -1, decision(func(m *membership.Message, n int) { m.Resolved.Wall = clock.Time(n) })},
		{"proposer of a tag's holder set", store.MaxNodeID, store.MaxNodeID + 1, func(n int) gossip.Message {
			return &gossip.Status{Tag: lease.Tag{Granted: lease.ID{Number: 1, Proposer: store.NodeID(textOf(n))}}}
		}},
		{"minimum of step of a lease message", 1, 0, reply(func(m *lease.Message, n int) { m.Step = lease.Step(n) })},
		{"step of a lease message", int(lease.Reply), int(lease.Reply) + 1, reply(func(m *lease.Message, n int) {
			m.Step = lease.Step(n)
		})},
		{"region of a lease message", wire.MaxLabel, wire.MaxLabel + 1, func(n int) gossip.Message {
			m := leaseReply()
			m.Region = textOf(n)
			return m
		}},
		{"proposer of a holder set", store.MaxNodeID, store.MaxNodeID + 1, reply(func(m *lease.Message, n int) {
			m.Holders.Proposer = store.NodeID(textOf(n))
		})},
		{"holders", wire.MaxHolders, wire.MaxHolders + 1, reply(func(m *lease.Message, n int) { m.Holders.Nodes = ids(n) })},
		{"unreachable nodes", 2 * wire.MaxHolders, 2*wire.MaxHolders + 1, reply(func(m *lease.Message, n int) { m.Unreachable = ids(n) })},
		{"node id of an unreachable node", 1, 0, reply(func(m *lease.Message, n int) {
			m.Unreachable = []store.NodeID{store.NodeID(textOf(n))}
		})},
		{"wall of a member", 0, -1, decision(func(m *membership.Message, n int) { m.Value.Members[1].Since.Wall = clock.Time(n) })},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			enc := wire.NewEncoder()
			dst := []byte("dst")
			got, err := enc.Append(dst, tt.message(tt.bad))
			if !errors.Is(err, wire.ErrMalformed) {
				t.Errorf("Append at %d = %v, want ErrMalformed", tt.bad, err)
			}
			if !bytes.Equal(got, dst) {
				t.Errorf("Append at %d = %q beside its error, want the unchanged %q", tt.bad, got, dst)
			}
			// The rejected message left nothing in the encoder.
			b, err := enc.Append(nil, tt.message(tt.good))
			if err != nil {
				t.Fatalf("Append at %d: %v", tt.good, err)
			}
			if _, err := wire.Decode(b[prefixLen:]); err != nil {
				t.Errorf("Decode at %d: %v", tt.good, err)
			}
		})
	}
}

func TestAppendRejectsNil(t *testing.T) {
	if _, err := wire.NewEncoder().Append(nil, nil); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("Append(nil message) = %v, want ErrMalformed", err)
	}
}

func TestAppendHelloChecksBounds(t *testing.T) {
	long := wire.Hello{Node: "n", Region: strings.Repeat("x", wire.MaxLabel+1)}
	if _, err := wire.NewEncoder().AppendHello(nil, long); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("AppendHello(region of %d bytes) = %v, want ErrMalformed", len(long.Region), err)
	}
}

func TestMaxFrame(t *testing.T) {
	const each, overhead = store.MaxInline / 2, 100 // the bytes of a value, and more than the rest of its entry
	// filled returns a batch whose frame has exactly the given size. Its first two values take up
	// the difference.
	filled := func(size int) *gossip.LogBatch {
		batch := batchOf(wire.MaxFrame / (each + overhead))
		for _, e := range batch.Entries {
			e.Value = make([]byte, each)
		}
		rest := size - len(encode(t, batch))
		batch.Entries[0].Value = make([]byte, each+rest/2)
		batch.Entries[1].Value = make([]byte, each+rest-rest/2)
		return batch
	}
	frame := encode(t, filled(wire.MaxFrame))
	if len(frame) != wire.MaxFrame {
		t.Fatalf("the test filled %d bytes, want %d", len(frame), wire.MaxFrame)
	}
	if _, err := wire.Decode(frame); err != nil {
		t.Errorf("Decode of %d bytes: %v", len(frame), err)
	}
	if _, err := wire.Decode(append(frame, 0)); !errors.Is(err, wire.ErrTooLarge) {
		t.Errorf("Decode of %d bytes = %v, want ErrTooLarge", len(frame)+1, err)
	}
	dst := []byte("dst")
	got, err := wire.NewEncoder().Append(dst, filled(wire.MaxFrame+1))
	if !errors.Is(err, wire.ErrTooLarge) {
		t.Errorf("Append past MaxFrame = %v, want ErrTooLarge", err)
	}
	if !bytes.Equal(got, dst) {
		t.Errorf("Append past MaxFrame = %d bytes beside its error, want it unchanged", len(got))
	}
}

// allocated returns how many bytes f allocates.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// The header of a huge value is written at every position of a frame.
func TestClaimedLengthsAllocateNothing(t *testing.T) {
	var huge [][]byte
	for _, code := range []byte{msgpcode.Array32, msgpcode.Bin32, msgpcode.Str32, msgpcode.Map32, msgpcode.Ext32} {
		for _, n := range []uint32{1 << 20, 1<<31 - 1, 1 << 31, math.MaxUint32} {
			huge = append(huge, binary.BigEndian.AppendUint32([]byte{code}, n))
		}
	}
	frames := valid()
	frames["membership message with unknown fields"] = pack(kindMembership, extended(packedMembership, list{nil}))
	frames["log batch with unknown fields"] = pack(kindLogBatch, extended(packedLogBatch, list{nil}))
	for name, frame := range frames {
		for n := headLen; n <= len(frame); n++ {
			got := allocated(func() {
				for _, head := range huge {
					_, _ = decodeAny(append(frame[:n:n], head...))
				}
			})
			if got > 64<<10 {
				t.Errorf("%s: Decode of %x and a huge claim allocates %d bytes, want less than 64 KiB", name, frame[:n], got)
			}
		}
	}
}

// This frame has the most entries for its size.
func TestMemoryInProportion(t *testing.T) {
	const entries = 1 << 16
	batch := &gossip.LogBatch{Origin: origin("a")}
	for i := range entries {
		batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: i})
		e := ownEntry(batch.Origin, uint64(i)+1, batch.Rows[i].Timestamp, string([]byte{byte(i >> 8), byte(i)}))
		e.Key.Namespace = ""
		e.Value = nil
		e.Tombstone = true
		batch.Entries = append(batch.Entries, e)
	}
	frame := encode(t, batch)
	got := allocated(func() {
		if _, err := wire.Decode(frame); err != nil {
			t.Fatal(err)
		}
	})
	if most := 32 * uint64(len(frame)); got > most {
		t.Errorf("Decode of %d bytes allocates %d, want at most %d", len(frame), got, most)
	}
	t.Logf("%d bytes of frame, %d allocated: ×%.1f", len(frame), got, float64(got)/float64(len(frame)))
}

// This epoch claims far too many members, and its frame is long enough for them.
func TestMembersAreBoundedBeforeTheyAreAllocated(t *testing.T) {
	if got, most := membership.DefaultConfig().MaxMembers, wire.MaxMembers; got != most {
		t.Errorf("DefaultConfig has MaxMembers = %d, want %d as on the wire", got, most)
	}
	const claimed = 1 << 19
	header := raw(binary.BigEndian.AppendUint32([]byte{msgpcode.Array32}, claimed))
	frame := pack(kindMembership, with(packedMembership, header, membershipEpoch, epochMembers))
	frame = withChecksum(append(withoutChecksum(frame), make([]byte, 4<<20)...))
	var err error
	got := allocated(func() { _, err = wire.Decode(frame) })
	if !errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), fmt.Sprint("member: length ", claimed)) {
		t.Errorf("Decode of %d members = %v, want ErrMalformed with their number", claimed, err)
	}
	if got > 64<<10 {
		t.Errorf("Decode of %d members allocates %d bytes, want less than 64 KiB", claimed, got)
	}
}
