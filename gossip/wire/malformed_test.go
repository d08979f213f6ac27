package wire_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"hearsay/gossip/compare"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/gossip/wire"
	"hearsay/store"
)

func TestDecodeRejectsMalformed(t *testing.T) {
	const (
		maxU64       = uint64(math.MaxUint64)
		beyond32Bits = uint64(1) << 32
		beyondInt64  = uint64(1) << 63

		msgpackUnused = 0xc1 // the only byte that begins no value

		exceeds32Bits = "4294967296 exceeds the maximum of 4294967295"
		exceedsInt64  = "9223372036854775808 exceeds the maximum of 9223372036854775807"
	)
	row := fields{0, 5, 0}
	sameOriginTwice := list{fields{packedOrigin, 1}, fields{packedOrigin, 2}}
	tests := []struct {
		name string
		kind byte
		body any
		want string
	}{
		{"a body of another type", kindLogBatch, "text", "log batch: expected an array, found a string"},
		{"nil for a body", kindLogBatch, nil, "expected an array, found nil"},
		{"nil for a list", kindLogBatch, with(packedLogBatch, nil, batchRows), "log batch: row: expected an array, found nil"},
		{
			name: "nil for a number",
			kind: kindLogBatch,
			body: with(packedLogBatch, nil, batchFrom),
			want: "log batch: from: expected an unsigned number, found nil",
		},
		{
			name: "a negative number",
			kind: kindLogBatch,
			body: with(packedLogBatch, -1, batchFrom),
			want: "expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "a number that wraps as int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, maxU64, batchRows, 0, rowWall),
			want: "log batch: row 0: timestamp: 18446744073709551615 exceeds the maximum of 9223372036854775807",
		},
		{
			name: "a number for a bool",
			kind: kindHello,
			body: with(packedHello, 1, helloBulk),
			want: "hello: bulk: expected a bool, found an unsigned number",
		},
		{
			name: "bytes for text",
			kind: kindLogBatch,
			body: with(packedLogBatch, []byte("one"), batchEntries, 0, entryName),
			want: "log batch: entry 0: name: expected a string, found bytes",
		},
		{
			name: "text for bytes",
			kind: kindLogBatch,
			body: with(packedLogBatch, "1", batchEntries, 0, entryValue),
			want: "log batch: entry 0: value: expected bytes, found a string",
		},
		{
			name: "a byte that begins no value",
			kind: kindLogBatch,
			body: with(packedLogBatch, raw{msgpackUnused}, batchFrom),
			want: "log batch: from: expected an unsigned number, found no value",
		},
		{
			name: "such a byte in an unknown field",
			kind: kindPull,
			body: append(packedPull, raw{msgpackUnused}),
			want: "pull: unknown field: expected a value, found none",
		},
		{"a log batch with a field too few", kindLogBatch, packedLogBatch[:batchEntries], "log batch: entry: missing"},
		{
			name: "an entry with a field too few",
			kind: kindLogBatch,
			body: with(packedLogBatch, packedEntry[:entryBookmark], batchEntries, 0),
			want: "log batch: entry 0: bookmark: missing",
		},

		{
			name: "no origin",
			kind: kindLogBatch,
			body: with(packedLogBatch, list{}, batchOrigins),
			want: "log batch: origin: length 0, must be 1 to 8388608",
		},
		{
			name: "no origin, and none needed",
			kind: kindLogBatch,
			body: fields{list{}, 41, list{row}, list{packedEntry}},
			want: "log batch: origin: length 0, must be 1 to 8388608",
		},
		{
			name: "an empty node id",
			kind: kindLogBatch,
			body: with(packedLogBatch, "", batchOrigins, 0, originNode),
			want: "log batch: origin 0: node: length 0, must be 1 to 64",
		},
		{
			name: "a long node id",
			kind: kindLogBatch,
			body: with(packedLogBatch, strings.Repeat("n", store.MaxNodeID+1), batchOrigins, 0, originNode),
			want: "log batch: origin 0: node: length 65, must be 1 to 64",
		},
		{
			name: "a nonce beyond 32 bits",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyond32Bits, batchOrigins, 0, originNonce),
			want: "log batch: origin 0: nonce: " + exceeds32Bits,
		},
		{
			name: "a logical time beyond 32 bits",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyond32Bits, batchRows, 0, rowLogical),
			want: "log batch: row 0: timestamp: " + exceeds32Bits,
		},
		{
			name: "a wall time beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, batchRows, 0, rowWall),
			want: "log batch: row 0: timestamp: " + exceedsInt64,
		},

		{
			name: "no rows",
			kind: kindLogBatch,
			body: with(with(packedLogBatch, list{}, batchRows), list{}, batchEntries),
			want: "log batch: row: length 0, must be 1 to 8388608",
		},
		{
			name: "rows past the last number",
			kind: kindLogBatch,
			body: with(packedLogBatch, maxU64-1, batchFrom),
			want: "2 rows after number 18446744073709551614",
		},
		{
			name: "a row of an entry past the last",
			kind: kindLogBatch,
			body: with(packedLogBatch, 2, batchRows, 1, rowEntry),
			want: "log batch: row 1: entry 2 of at most 2",
		},
		{
			name: "a row of an entry beyond 32 bits",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyond32Bits, batchRows, 1, rowEntry),
			want: "log batch: row 1: entry: 4294967296 exceeds the maximum of 2147483647",
		},
		{
			name: "an entry without a row",
			kind: kindLogBatch,
			body: with(packedLogBatch, 0, batchRows, 1, rowEntry),
			want: "log batch: entry: length 2, must be 1 to 1",
		},
		{
			name: "a first entry without a row",
			kind: kindLogBatch,
			body: with(packedLogBatch, 1, batchRows, 0, rowEntry),
			want: "log batch: entry 0: no row refers to it",
		},
		{"a key twice", kindLogBatch, with(packedLogBatch, "one", batchEntries, 1, entryName), "entry 1: duplicate key"},
		{
			name: "a version of an origin past the table",
			kind: kindLogBatch,
			body: with(packedLogBatch, 2, batchEntries, 1, entryVersion, versionOrigin),
			want: "log batch: entry 1: version: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "number 0",
			kind: kindLogBatch,
			body: with(packedLogBatch, 0, batchEntries, 1, entryVersion, versionSeq),
			want: "log batch: entry 1: version: seq: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "no first namespace",
			kind: kindLogBatch,
			body: with(packedLogBatch, nil, batchEntries, 0, entryNamespace),
			want: "log batch: entry 0: namespace: expected a string, found nil",
		},
		{
			name: "an expiration beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, batchEntries, 0, entryExpires),
			want: "log batch: entry 0: expires: " + exceedsInt64,
		},

		{
			name: "bytes for a request",
			kind: kindLogBatch,
			body: with(packedLogBatch, []byte("r1"), batchEntries, 1, entryRequest),
			want: "log batch: entry 1: request: expected a string, found bytes",
		},
		{
			name: "a context with a field too few",
			kind: kindLogBatch,
			body: with(packedLogBatch, packedContext[:contextVersions], batchEntries, 1, entryContext),
			want: "log batch: entry 1: context: version: missing",
		},
		{
			name: "a context version of an origin past the table",
			kind: kindLogBatch,
			body: with(packedLogBatch, 2, batchEntries, 1, entryContext, contextVersions, 0, knownOrigin),
			want: "log batch: entry 1: context: version 0: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "context versions out of order",
			kind: kindLogBatch,
			body: with(packedLogBatch, 1, batchEntries, 1, entryContext, contextVersions, 0, knownOrigin),
			want: "log batch: entry 1: context: version 1: out of order",
		},
		{
			name: "a context wall time beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, batchEntries, 1, entryContext, contextVersions, 1, knownWall),
			want: "log batch: entry 1: context: version 1: timestamp: " + exceedsInt64,
		},

		{
			name: "a bookmark with a field too few",
			kind: kindLogBatch,
			body: with(packedLogBatch, packedBookmark[:bookmarkStableWall], batchEntries, 1, entryBookmark),
			want: "log batch: entry 1: bookmark: stable: missing",
		},
		{
			name: "a bookmark dot of an origin past the table",
			kind: kindLogBatch,
			body: with(packedLogBatch, 2, batchEntries, 1, entryBookmark, bookmarkDots, 0, seenOrigin),
			want: "log batch: entry 1: bookmark: dot 0: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "bookmark dots out of order",
			kind: kindLogBatch,
			body: with(packedLogBatch, 1, batchEntries, 1, entryBookmark, bookmarkDots, 0, seenOrigin),
			want: "log batch: entry 1: bookmark: dot 1: out of order",
		},
		{
			name: "a bookmark wall time beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, batchEntries, 1, entryBookmark, bookmarkDots, 1, seenWall),
			want: "log batch: entry 1: bookmark: dot 1: timestamp: " + exceedsInt64,
		},

		{
			name: "dots out of order",
			kind: kindStatus,
			body: with(packedStatus, "c", statusVector, 0, dotOrigin, originNode),
			want: "status: version vector 1: out of order",
		},
		{
			name: "a dot twice",
			kind: kindStatus,
			body: with(packedStatus, "b", statusVector, 0, dotOrigin, originNode),
			want: "status: version vector 1: out of order",
		},
		{
			name: "a dot of an empty node id",
			kind: kindStatus,
			body: with(packedStatus, "", statusVector, 0, dotOrigin, originNode),
			want: "status: version vector 0: origin: node: length 0, must be 1 to 64",
		},
		{"a pull's dots out of order", kindPull, with(packedPull, sameOriginTwice, pullFrom), "pull: from 1: out of order"},
		{
			name: "a number for held spans",
			kind: kindPull,
			body: with(packedPull, 100, pullHeld),
			want: "pull: held: expected an array, found an unsigned number",
		},
		{"held spans of no origin", kindPull, with(packedPull, list{}, pullFrom), "pull: held: length 1, must be 0 to 0"},
		{"a span with a field too few", kindPull, with(packedPull, packedSpan[:spanThrough], pullHeld, 0, 0), "through: missing"},
		{"a mark with a field too few", kindMark, packedMark[:markPatience], "mark: patience: missing"},
		{"a negative patience", kindMark, with(packedMark, -1, markPatience), "mark: patience: expected an unsigned number"},
		{"an echo with a field too few", kindEcho, packedEcho[:echoAt], "echo: at: missing"},
		{
			name: "an echo's time beyond int64",
			kind: kindEcho,
			body: with(packedEcho, beyondInt64, echoAt),
			want: "echo: at: 9223372036854775808 exceeds the maximum",
		},
		{"a cancel with a field too few", kindCancel, packedCancel[:cancelSnapshot], "cancel: snapshot: missing"},
		{
			name: "a cancel of an empty node id",
			kind: kindCancel,
			body: with(packedCancel, "", cancelOrigin, originNode),
			want: "cancel: origin: node: length 0, must be 1 to 64",
		},
		{"a fetched dot twice", kindFetching, fields{sameOriginTwice}, "writes 1: out of order"},
		{"a status with a field too few", kindStatus, packedStatus[:statusTag], "status: tag: missing"},
		{
			name: "a boot history of too few nonces",
			kind: kindHello,
			body: with(packedHello, list{7}, helloNonces),
			want: "hello: nonces: length 1, must be 2 to 2",
		},
		{
			name: "a boot history of too many nonces",
			kind: kindHello,
			body: with(packedHello, 1, helloBoots),
			want: "hello: nonces: length 2, must be 1 to 1",
		},
		{
			name: "a negative nonce of a boot",
			kind: kindHello,
			body: with(packedHello, -1, helloNonces, 1),
			want: "hello: nonce: expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "the receiver's closed timestamp beyond int64",
			kind: kindStatus,
			body: with(packedStatus, beyondInt64, statusClosedWall),
			want: "status: receiver closed: " + exceedsInt64,
		},
		{"a wall clock beyond int64", kindStatus, with(packedStatus, beyondInt64, statusWall), "status: wall: " + exceedsInt64},

		{
			name: "a number for a progress report",
			kind: kindStatus,
			body: with(packedStatus, 1, statusProgress),
			want: "status: progress: expected an array, found an unsigned number",
		},
		{
			name: "a progress report with a field too few",
			kind: kindStatus,
			body: with(packedStatus, packedReport[:reportLags], statusProgress),
			want: "status: progress: lags: missing",
		},
		{
			name: "a closed wall time before 1970",
			kind: kindStatus,
			body: with(packedStatus, 7, statusProgress, reportClosedOffset),
			want: "closed: wall time -4 is negative",
		},
		{
			name: "a closed logical time beyond 32 bits",
			kind: kindStatus,
			body: with(packedStatus, beyond32Bits, statusProgress, reportClosedLogical),
			want: "status: progress: closed: " + exceeds32Bits,
		},
		{
			name: "text for lags",
			kind: kindStatus,
			body: with(packedStatus, "x", statusProgress, reportLags),
			want: "status: progress: lags: expected bytes, found a string",
		},
		{
			name: "a progress report without lags",
			kind: kindStatus,
			body: with(packedStatus, []byte{}, statusProgress, reportLags),
			want: "status: progress: lags: length 0, must be 1 to 512",
		},
		{"a comparison with a field too few", kindComparison, packedCheck[:compareEpoch], "comparison: epoch: missing"},
		{"step 0 of a comparison", kindComparison, with(packedCheck, 0, compareStep), "comparison: step: 0, must be 1 to 3"},
		{
			name: "a step of a comparison past the last",
			kind: kindComparison,
			body: with(packedCheck, 4, compareStep),
			want: "comparison: step: 4 exceeds the maximum of 3",
		},
		{"a check too deep", kindComparison, with(packedCheck, 4, compareDepth), "comparison: depth: 4 exceeds the maximum of 3"},
		{"a check not deep enough", kindComparison, with(packedCheck, 2, compareDepth), "comparison: depth: 2, must be 3 to 3"},
		{
			name: "a check beyond the last bucket",
			kind: kindComparison,
			body: with(packedCheck, 0x1000, comparePrefix),
			want: "comparison: prefix: 0x1000 at depth 3",
		},
		{
			name: "a check without a sum",
			kind: kindComparison,
			body: with(packedCheck, list{}, compareSums),
			want: "comparison: sum: length 0, must be 1 to 1",
		},
		{
			name: "sums too deep",
			kind: kindComparison,
			body: with(packedCheck, int(compare.Sums), compareStep),
			want: "comparison: depth: 3 exceeds the maximum of 2",
		},
		{
			name: "too few sums",
			kind: kindComparison,
			body: with(with(with(packedCheck, int(compare.Sums), compareStep), 2, compareDepth), 0, comparePrefix),
			want: "sum: length 1, must be 16 to 16",
		},
		{"a stub without an entry", kindLogBatch, with(packedLogBatch, list{2}, batchStubs), "log batch: stub 0: 2 exceeds"},
		{
			name: "a snapshot request with a field too few",
			kind: kindSnapshotRequest,
			body: packedSnapshotRequest[:requestLimit],
			want: "snapshot request: limit: missing",
		},
		{
			name: "a negative limit",
			kind: kindSnapshotRequest,
			body: with(packedSnapshotRequest, -1, requestLimit),
			want: "snapshot request: limit: expected an unsigned number",
		},
		{
			name: "a snapshot request from a key that is too long",
			kind: kindSnapshotRequest,
			body: with(packedSnapshotRequest, strings.Repeat("k", store.MaxName+2), requestFrom, keyName),
			want: "snapshot request: from: name: length 514, must be 0 to 513",
		},
		{"a page with a field too few", kindSnapshotPage, packedSnapshotPage[:pageTotal], "snapshot page: total: missing"},
		{
			name: "a page that ends where it begins",
			kind: kindSnapshotPage,
			body: with(with(packedSnapshotPage, list{}, pageEntries), "a", pageNext, keyName),
			want: "snapshot page: next: not after from",
		},
		{
			name: "a key before its page",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, "p", pageFrom, keyName),
			want: "entry 0: its key is outside the page",
		},
		{
			name: "a key past its page",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, "p", pageNext, keyName),
			want: "entry 1: its key is outside the page",
		},
		{
			name: "keys of a page out of order",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, "x", pageEntries, 0, entryName),
			want: "snapshot page: entry 1: out of order",
		},
		{
			name: "an entry of a page without a version",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, nil, pageEntries, 0, entryVersion),
			want: "snapshot page: entry 0: version: expected an array, found nil",
		},
		{
			name: "an entry of a page without a number",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, 0, pageEntries, 0, entryVersion, versionSeq),
			want: "snapshot page: entry 0: version: seq: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "an entry of a page of an origin past the table",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, 2, pageEntries, 0, entryVersion, versionOrigin),
			want: "snapshot page: entry 0: version: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "dots of a page out of order",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, sameOriginTwice, pageVector),
			want: "snapshot page: version vector 1: out of order",
		},
		{
			name: "a number for needs snapshot",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, 1, pageFacts, factsNeedsSnapshot),
			want: "snapshot page: facts: needs snapshot: expected a bool, found an unsigned number",
		},
		{
			name: "dots of a truncated log out of order",
			kind: kindLogTruncated,
			body: with(packedLogTruncated, sameOriginTwice, truncatedVector),
			want: "truncated log: version vector 1: out of order",
		},
		{
			name: "stable votes with a field too few",
			kind: kindStatus,
			body: with(packedStatus, packedStableVotes[:votesHave], statusVotes),
			want: "status: stable votes: have: missing",
		},
		{
			name: "text for stable votes",
			kind: kindStatus,
			body: with(packedStatus, "x", statusVotes, votesHave),
			want: "status: stable votes: have: expected bytes, found a string",
		},
		{
			name: "stable votes of nobody",
			kind: kindStatus,
			body: with(packedStatus, []byte{}, statusVotes, votesHave),
			want: "status: stable votes: have: length 0, must be 1 to 128",
		},

		{
			name: "a membership message with a field too few",
			kind: kindMembership,
			body: packedMembership[:membershipSilence],
			want: "membership message: silence: missing",
		},
		{"step 0", kindMembership, with(packedMembership, 0, membershipStep), "membership message: step: 0, must be 1 to 13"},
		{
			name: "a step past the last",
			kind: kindMembership,
			body: with(packedMembership, int(membership.Introduction)+1, membershipStep),
			want: "membership message: step: 14 exceeds the maximum of 13",
		},
		{
			name: "an introduction without a cluster",
			kind: kindMembership,
			body: with(packedMembership, int(membership.Introduction), membershipStep),
			want: "cluster: belongs to",
		},
		{
			name: "a range that ends before its start",
			kind: kindMembership,
			body: with(packedMembership, 3, membershipHeld, 0, rangeFrom),
			want: "membership message: held range 0: through: 3, but the range begins after 3",
		},
		{
			name: "ranges out of order",
			kind: kindMembership,
			body: with(packedMembership, 2, membershipEpoch, epochRemoved, 0, removedRanges, 1, rangeFrom),
			want: "membership message: epoch: removed member 0: range 1: out of order",
		},
		{
			name: "a range with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedRange[:rangeThrough], membershipHeld, 0),
			want: "membership message: held range 0: through: missing",
		},
		{
			name: "a range of another node",
			kind: kindMembership,
			body: with(packedMembership, "c", membershipEpoch, epochRemoved, 0, removedRanges, 0, rangeOrigin, originNode),
			want: "membership message: epoch: removed member 0: range 0: of another node",
		},
		{
			name: "a removed member with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedRemoved[:removedRanges], membershipEpoch, epochRemoved, 0),
			want: "membership message: epoch: removed member 0: range: missing",
		},
		{
			name: "a step beyond 8 bits",
			kind: kindMembership,
			body: with(packedMembership, 256+int(membership.JoinRequest), membershipStep),
			want: "membership message: step: 257 exceeds the maximum of 13",
		},
		{
			name: "nil for a ballot",
			kind: kindMembership,
			body: with(packedMembership, nil, membershipAccepted),
			want: "membership message: accepted ballot: expected an array, found nil",
		},
		{
			name: "a ballot with a field too few",
			kind: kindMembership,
			body: with(packedMembership, fields{1}, membershipBallot),
			want: "membership message: ballot: node: missing",
		},
		{
			name: "a proposal without an epoch",
			kind: kindMembership,
			body: with(with(packedMembership, nil, membershipEpoch), int(membership.Accept), membershipStep),
			want: "membership message: epoch: missing in a proposal or decision",
		},
		{
			name: "a decision without an epoch",
			kind: kindMembership,
			body: with(with(packedMembership, nil, membershipEpoch), int(membership.Decided), membershipStep),
			want: "membership message: epoch: missing in a proposal or decision",
		},
		{
			name: "an epoch with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedEpoch[:epochRemoved], membershipEpoch),
			want: "membership message: epoch: removed member: missing",
		},
		{
			name: "epoch 0",
			kind: kindMembership,
			body: with(packedMembership, 0, membershipEpoch, epochNumber),
			want: "membership message: epoch: number: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "an epoch of no cluster",
			kind: kindMembership,
			body: with(packedMembership, 0, membershipEpoch, epochCluster),
			want: "membership message: epoch: cluster: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "an epoch without members",
			kind: kindMembership,
			body: with(packedMembership, list{}, membershipEpoch, epochMembers),
			want: "membership message: epoch: member: length 0, must be 1 to 1024",
		},
		{
			name: "an epoch without a proposer",
			kind: kindMembership,
			body: with(packedMembership, "", membershipEpoch, epochProposer),
			want: "membership message: epoch: proposer: length 0, must be 1 to 64",
		},
		{
			name: "a minimum timestamp beyond int64",
			kind: kindMembership,
			body: with(packedMembership, beyondInt64, membershipEpoch, epochMinWall),
			want: "membership message: epoch: minimum timestamp: " + exceedsInt64,
		},
		{
			name: "a member with a field too few",
			kind: kindMembership,
			body: with(packedMembership, fields{"a", "r", "one", 1}, membershipEpoch, epochMembers, 0),
			want: "membership message: epoch: member 0: since: missing",
		},
		{
			name: "a member of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", membershipEpoch, epochMembers, 0, memberNode),
			want: "membership message: epoch: member 0: node: length 0, must be 1 to 64",
		},
		{
			name: "members out of order",
			kind: kindMembership,
			body: with(packedMembership, "c", membershipEpoch, epochMembers, 0, memberNode),
			want: "membership message: epoch: member 1: out of order",
		},
		{
			name: "a member twice",
			kind: kindMembership,
			body: with(packedMembership, "a", membershipEpoch, epochMembers, 1, memberNode),
			want: "membership message: epoch: member 1: out of order",
		},
		{
			name: "a negative wall time of a member",
			kind: kindMembership,
			body: with(packedMembership, -1, membershipEpoch, epochMembers, 0, memberSinceWall),
			want: "membership message: epoch: member 0: since: expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "a newcomer outside a join request",
			kind: kindMembership,
			body: with(packedMembership, packedJoinRequest[membershipNewcomer], membershipNewcomer),
			want: "membership message: newcomer: belongs to a join request, and only there",
		},
		{
			name: "a join request without a newcomer",
			kind: kindMembership,
			body: with(packedJoinRequest, nil, membershipNewcomer),
			want: "membership message: newcomer: belongs to a join request, and only there",
		},
		{
			name: "a removal twice",
			kind: kindMembership,
			body: with(packedMembership, "d", membershipRemovals, 1),
			want: "membership message: removal 1: out of order",
		},
		{
			name: "a removal of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", membershipRemovals, 0),
			want: "membership message: removal 0: length 0, must be 1 to 64",
		},
		{
			name: "held ranges out of order",
			kind: kindMembership,
			body: with(packedMembership, list{fields{fields{"e", 1, 0, 0}, 0, 3}, packedRange}, membershipHeld),
			want: "membership message: held range 1: out of order",
		},
		{
			name: "a removed member of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", membershipEpoch, epochRemoved, 0, removedNode),
			want: "membership message: epoch: removed member 0: node: length 0, must be 1 to 64",
		},
		{
			name: "a removed member twice",
			kind: kindMembership,
			body: with(packedMembership, "d", membershipEpoch, epochRemoved, 1, removedNode),
			want: "membership message: epoch: removed member 1: out of order",
		},

		{
			name: "a region with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedGrantorSet[:setMinResolved], membershipEpoch, epochGrantorSets, 0),
			want: "membership message: epoch: region 0: minimum resolved: missing",
		},
		{
			name: "regions out of order",
			kind: kindMembership,
			body: with(packedMembership, "t", membershipEpoch, epochGrantorSets, 0, setRegion),
			want: "membership message: epoch: region 1: out of order",
		},
		{
			name: "grantors out of order",
			kind: kindMembership,
			body: with(packedMembership, "b", membershipEpoch, epochGrantorSets, 0, setGrantors, 0),
			want: "membership message: epoch: region 0: grantor 1: out of order",
		},
		{
			name: "a grantor of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", membershipEpoch, epochGrantorSets, 0, setGrantors, 0),
			want: "membership message: epoch: region 0: grantor 0: length 0, must be 1 to 64",
		},
		{
			name: "a number for grants expired",
			kind: kindMembership,
			body: with(packedMembership, 1, membershipGrantsExpired),
			want: "membership message: grants expired: expected an array, found an unsigned number",
		},
		{
			name: "a resolved timestamp beyond int64",
			kind: kindMembership,
			body: with(packedMembership, fields{beyondInt64, 0}, membershipResolved),
			want: "membership message: resolved: " + exceedsInt64,
		},

		{
			name: "a tag with a field too few",
			kind: kindStatus,
			body: with(packedStatus, packedTag[:tagGrantorEpoch], statusTag),
			want: "status: tag: grantor epoch: missing",
		},
		{
			name: "a lease message with a field too few",
			kind: kindLease,
			body: packedLease[:leaseGrantorEpoch],
			want: "lease message: grantor epoch: missing",
		},
		{
			name: "step 0 of a lease message",
			kind: kindLease,
			body: with(packedLease, 0, leaseStep),
			want: "lease message: step and flags: 0, must be 4 to 11",
		},
		{
			name: "a step of a lease message past the last",
			kind: kindLease,
			body: with(packedLease, int(lease.Reply+1)<<leaseFlagBits, leaseStep),
			want: "lease message: step and flags: 12 exceeds the maximum of 11",
		},
		{"holders out of order", kindLease, with(packedLease, "b", leaseHolders, 0), "lease message: holder 1: out of order"},
		{
			name: "unreachable nodes out of order",
			kind: kindLease,
			body: with(packedLease, "d", leaseUnreachable, 0),
			want: "lease message: unreachable node 1: out of order",
		},
		{
			name: "a negative round",
			kind: kindLease,
			body: with(packedLease, -1, leaseRound),
			want: "lease message: round: expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "a step of a lease message beyond 8 bits",
			kind: kindLease,
			body: with(packedLease, 1024, leaseStep),
			want: "lease message: step and flags: 1024 exceeds the maximum of 11",
		},

		{"an empty node id in a hello", kindHello, with(packedHello, "", helloNode), "hello: node: length 0, must be 1 to 64"},

		{"a fetch of nothing", kindFetch, fields{list{}}, "fetch: piece: length 0, must be 1 to 256"},
		{
			name: "a probe with data",
			kind: kindChunk,
			body: fields{with(packedPiece, 0, pieceSize), []byte{}},
			want: "chunk: data: the response to a probe has none",
		},
		{
			name: "a piece past the largest value",
			kind: kindFetch,
			body: with(packedFetch, store.MaxValue-49, fetchPieces, 1, pieceOffset),
			want: "piece 1: 50 bytes from",
		},
		{
			name: "a long hash",
			kind: kindFetch,
			body: with(packedFetch, make([]byte, 33), fetchPieces, 0, pieceHash),
			want: "fetch: piece 0: hash: length 33, must be 32 to 32",
		},
		{
			name: "a short hash",
			kind: kindChunk,
			body: with(packedChunk, make([]byte, 31), chunkPiece, pieceHash),
			want: "chunk: piece: hash: length 31, must be 32 to 32",
		},
		{
			name: "a chunk of less than its piece",
			kind: kindChunk,
			body: with(packedChunk, make([]byte, 49), chunkData),
			want: "chunk: data: length 49, must be 50 to 50",
		},
		{
			name: "a manifest that lacks a hash",
			kind: kindOffer,
			body: with(packedOffer, make([]byte, 32), offerManifest, manifestHashes),
			want: "do not add up",
		},
		{
			name: "a manifest with half a hash",
			kind: kindOffer,
			body: with(packedOffer, make([]byte, 80), offerManifest, manifestHashes),
			want: "not a multiple of 32",
		},
		{
			name: "a manifest of nothing",
			kind: kindOffer,
			body: with(packedOffer, 0, offerManifest, manifestSize),
			want: "offer: manifest: size: 0, must be 1 to 26214400",
		},
		{
			name: "a manifest of an entry that lacks a hash",
			kind: kindLogBatch,
			body: with(packedLarge, make([]byte, 32), batchEntries, 0, entryValue, manifestHashes),
			want: "do not add up",
		},

		{
			name: "a byte after the body",
			kind: kindPull,
			body: raw(append(withoutChecksum(pack(kindPull, packedPull))[headLen:], 0)),
			want: "1 bytes follow the body",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			m, err := decodeAny(pack(tt.kind, tt.body))
			if !errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Decode = %v, want ErrMalformed with %q", err, tt.want)
			}
			if isZero := m == nil || m == (wire.Hello{}); err != nil && !isZero {
				t.Errorf("Decode = %+v beside an error", m)
			}
		})
	}
}

// A later release may have other messages.
func TestUnknownKind(t *testing.T) {
	if m, err := wire.Decode(pack(200, fields{})); !errors.Is(err, wire.ErrKind) || m != nil {
		t.Errorf("Decode = %v, %v, want ErrKind", m, err)
	}
}

// A corrupted byte must never become a value.
func TestDecodeRejectsCorruptFrames(t *testing.T) {
	for name, frame := range valid() {
		for at := range frame {
			for _, flip := range []byte{1, 0x80, 0xff} {
				garbled := bytes.Clone(frame)
				garbled[at] ^= flip
				if m, err := decodeAny(garbled); err == nil {
					t.Errorf("%s: Decode = %+v with byte %d flipped by %#x, want an error", name, m, at, flip)
				}
			}
		}
	}
}

func TestOtherVersion(t *testing.T) {
	for name, frame := range valid() {
		frame[versionAt] = 7
		_, err := decodeAny(frame)
		if !errors.Is(err, wire.ErrVersion) {
			t.Errorf("%s: Decode = %v, want ErrVersion", name, err)
			continue
		}
		if !strings.Contains(err.Error(), fmt.Sprintf("another version of the format: %d here, 7 there", wire.Version)) {
			t.Errorf("%s: %q does not name both versions", name, err)
		}
	}
}

func TestKindsDoNotMix(t *testing.T) {
	if _, err := wire.Decode(encodeHello(t, hello)); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("Decode(hello) = %v, want ErrMalformed", err)
	}
	if _, err := wire.DecodeHello(encode(t, singleWrite())); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("DecodeHello(frame) = %v, want ErrMalformed", err)
	}
}

// A later release may add fields.
func TestUnknownFields(t *testing.T) {
	deep := raw(append(bytes.Repeat([]byte{msgpcode.FixedArrayLow | 1}, 1<<20), msgpcode.Nil)) // [[[...nil...]]]
	later := []any{
		nil, true, -1, 1.5, "text", []byte("bytes"), list{1, list{2}}, map[string]int{"a": 1},
		// These are extensions of type 1, with 1, 16 and 2 bytes of data.
		raw{msgpcode.FixExt1, 1, 0},
		append(raw{msgpcode.FixExt16, 1}, make([]byte, 16)...),
		raw{msgpcode.Ext8, 2, 1, 0, 0},
	}
	rumor := slices.Concat(packedLogBatch, fields{true, 7, false}) // has every optional field
	bodies := map[byte]fields{
		kindHello: packedHello, kindLogBatch: rumor, kindStatus: slices.Concat(packedStatus, fields{true}), kindPull: packedPull,
		kindMark: packedMark, kindEcho: packedEcho, kindCancel: packedCancel, kindFetching: packedFetching,
		kindMembership: packedMembership,
	}
	for kind, body := range bodies {
		want, err := decodeAny(pack(kind, body))
		if err != nil {
			t.Fatalf("kind %d: %v", kind, err)
		}
		for name, frame := range map[string][]byte{
			"a field more in each array": pack(kind, extended(body, later...)),
			"a field nested deep":        pack(kind, slices.Concat(body, fields{deep})),
		} {
			got, err := decodeAny(frame)
			if err != nil {
				t.Errorf("kind %d, %s: %v", kind, name, err)
			} else if !reflect.DeepEqual(got, want) {
				t.Errorf("kind %d, %s: %+v, want %+v", kind, name, got, want)
			}
		}
	}
}

func TestTruncated(t *testing.T) {
	frames := valid()
	for name, m := range samples() {
		frames[name] = encode(t, m)
	}
	for name, frame := range frames {
		for n := range frame {
			if _, err := decodeAny(frame[:n:n]); !errors.Is(err, wire.ErrMalformed) {
				t.Errorf("%s: Decode of %d of %d bytes = %v, want ErrMalformed", name, n, len(frame), err)
			}
		}
	}
}
