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
		{"nil for a list", kindLogBatch, with(packedLogBatch, nil, 2), "log batch: row: expected an array, found nil"},
		{"nil for a number", kindLogBatch, with(packedLogBatch, nil, 1), "log batch: from: expected an unsigned number, found nil"},
		{
			name: "a negative number",
			kind: kindLogBatch,
			body: with(packedLogBatch, -1, 1),
			want: "expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "a number that wraps as int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, maxU64, 2, 0, 1),
			want: "log batch: row 0: timestamp: 18446744073709551615 exceeds the maximum of 9223372036854775807",
		},
		{"a number for a bool", kindHello, with(packedHello, 1, 4), "hello: bulk: expected a bool, found an unsigned number"},
		{
			name: "bytes for text",
			kind: kindLogBatch,
			body: with(packedLogBatch, []byte("one"), 3, 0, 2),
			want: "log batch: entry 0: name: expected a string, found bytes",
		},
		{"text for bytes", kindLogBatch, with(packedLogBatch, "1", 3, 0, 3), "log batch: entry 0: value: expected bytes, found a string"},
		{
			name: "a byte that begins no value",
			kind: kindLogBatch,
			body: with(packedLogBatch, raw{0xc1}, 1),
			want: "log batch: from: expected an unsigned number, found no value",
		},
		{"such a byte in an unknown field", kindPull, append(packedPull, raw{0xc1}), "pull: unknown field: expected a value, found none"},
		{"a log batch with a field too few", kindLogBatch, packedLogBatch[:3], "log batch: entry: missing"},
		{
			name: "an entry with a field too few",
			kind: kindLogBatch,
			body: with(packedLogBatch, packedEntry[:8], 3, 0),
			want: "log batch: entry 0: bookmark: missing",
		},

		{"no origin", kindLogBatch, with(packedLogBatch, list{}, 0), "log batch: origin: length 0, must be 1 to 8388608"},
		{
			name: "no origin, and none needed",
			kind: kindLogBatch,
			body: fields{list{}, 41, list{row}, list{packedEntry}},
			want: "log batch: origin: length 0, must be 1 to 8388608",
		},
		{"an empty node id", kindLogBatch, with(packedLogBatch, "", 0, 0, 0), "log batch: origin 0: node: length 0, must be 1 to 64"},
		{
			name: "a long node id",
			kind: kindLogBatch,
			body: with(packedLogBatch, strings.Repeat("n", store.MaxNodeID+1), 0, 0, 0),
			want: "log batch: origin 0: node: length 65, must be 1 to 64",
		},
		{
			name: "a nonce beyond 32 bits",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyond32Bits, 0, 0, 3),
			want: "log batch: origin 0: nonce: " + exceeds32Bits,
		},
		{
			name: "a logical time beyond 32 bits",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyond32Bits, 2, 0, 2),
			want: "log batch: row 0: timestamp: " + exceeds32Bits,
		},
		{
			name: "a wall time beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, 2, 0, 1),
			want: "log batch: row 0: timestamp: " + exceedsInt64,
		},

		{"no rows", kindLogBatch, with(with(packedLogBatch, list{}, 2), list{}, 3), "log batch: row: length 0, must be 1 to 8388608"},
		{"rows past the last number", kindLogBatch, with(packedLogBatch, maxU64-1, 1), "2 rows after number 18446744073709551614"},
		{"a row of an entry past the last", kindLogBatch, with(packedLogBatch, 2, 2, 1, 0), "log batch: row 1: entry 2 of at most 2"},
		{
			name: "a row of an entry beyond 32 bits",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyond32Bits, 2, 1, 0),
			want: "log batch: row 1: entry: 4294967296 exceeds the maximum of 2147483647",
		},
		{"an entry without a row", kindLogBatch, with(packedLogBatch, 0, 2, 1, 0), "log batch: entry: length 2, must be 1 to 1"},
		{"a first entry without a row", kindLogBatch, with(packedLogBatch, 1, 2, 0, 0), "log batch: entry 0: no row refers to it"},
		{"a key twice", kindLogBatch, with(packedLogBatch, "one", 3, 1, 2), "entry 1: duplicate key"},
		{
			name: "a version of an origin past the table",
			kind: kindLogBatch,
			body: with(packedLogBatch, 2, 3, 1, 0, 0),
			want: "log batch: entry 1: version: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "number 0",
			kind: kindLogBatch,
			body: with(packedLogBatch, 0, 3, 1, 0, 1),
			want: "log batch: entry 1: version: seq: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "no first namespace",
			kind: kindLogBatch,
			body: with(packedLogBatch, nil, 3, 0, 1),
			want: "log batch: entry 0: namespace: expected a string, found nil",
		},
		{
			name: "an expiration beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, 3, 0, 5),
			want: "log batch: entry 0: expires: " + exceedsInt64,
		},

		{
			name: "bytes for a request",
			kind: kindLogBatch,
			body: with(packedLogBatch, []byte("r1"), 3, 1, 6),
			want: "log batch: entry 1: request: expected a string, found bytes",
		},
		{
			name: "a context with a field too few",
			kind: kindLogBatch,
			body: with(packedLogBatch, packedContext[:4], 3, 1, 7),
			want: "log batch: entry 1: context: version: missing",
		},
		{
			name: "a context version of an origin past the table",
			kind: kindLogBatch,
			body: with(packedLogBatch, 2, 3, 1, 7, 4, 0, 0),
			want: "log batch: entry 1: context: version 0: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "context versions out of order",
			kind: kindLogBatch,
			body: with(packedLogBatch, 1, 3, 1, 7, 4, 0, 0),
			want: "log batch: entry 1: context: version 1: out of order",
		},
		{
			name: "a context wall time beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, 3, 1, 7, 4, 1, 1),
			want: "log batch: entry 1: context: version 1: timestamp: " + exceedsInt64,
		},

		{
			name: "a bookmark with a field too few",
			kind: kindLogBatch,
			body: with(packedLogBatch, packedBookmark[:2], 3, 1, 8),
			want: "log batch: entry 1: bookmark: stable: missing",
		},
		{
			name: "a bookmark dot of an origin past the table",
			kind: kindLogBatch,
			body: with(packedLogBatch, 2, 3, 1, 8, 4, 0, 0),
			want: "log batch: entry 1: bookmark: dot 0: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "bookmark dots out of order",
			kind: kindLogBatch,
			body: with(packedLogBatch, 1, 3, 1, 8, 4, 0, 0),
			want: "log batch: entry 1: bookmark: dot 1: out of order",
		},
		{
			name: "a bookmark wall time beyond int64",
			kind: kindLogBatch,
			body: with(packedLogBatch, beyondInt64, 3, 1, 8, 4, 1, 2),
			want: "log batch: entry 1: bookmark: dot 1: timestamp: " + exceedsInt64,
		},

		{"dots out of order", kindStatus, with(packedStatus, "c", 0, 0, 0, 0), "status: version vector 1: out of order"},
		{"a dot twice", kindStatus, with(packedStatus, "b", 0, 0, 0, 0), "status: version vector 1: out of order"},
		{
			name: "a dot of an empty node id",
			kind: kindStatus,
			body: with(packedStatus, "", 0, 0, 0, 0),
			want: "status: version vector 0: origin: node: length 0, must be 1 to 64",
		},
		{"a pull's dots out of order", kindPull, with(packedPull, sameOriginTwice, 0), "pull: from 1: out of order"},
		{"a number for held spans", kindPull, with(packedPull, 100, 1), "pull: held: expected an array, found an unsigned number"},
		{"held spans of no origin", kindPull, with(packedPull, list{}, 0), "pull: held: length 1, must be 0 to 0"},
		{"a span with a field too few", kindPull, with(packedPull, packedSpan[:1], 1, 0, 0), "through: missing"},
		{"a mark with a field too few", kindMark, packedMark[:2], "mark: patience: missing"},
		{"a negative patience", kindMark, with(packedMark, -1, 2), "mark: patience: expected an unsigned number"},
		{"an echo with a field too few", kindEcho, packedEcho[:1], "echo: at: missing"},
		{"an echo's time beyond int64", kindEcho, with(packedEcho, beyondInt64, 1), "echo: at: 9223372036854775808 exceeds the maximum"},
		{"a cancel with a field too few", kindCancel, packedCancel[:1], "cancel: snapshot: missing"},
		{"a cancel of an empty node id", kindCancel, with(packedCancel, "", 2, 0), "cancel: origin: node: length 0, must be 1 to 64"},
		{"an imported dot twice", kindImporting, fields{sameOriginTwice}, "writes 1: out of order"},
		{"a status with a field too few", kindStatus, packedStatus[:5], "status: tag: missing"},
		{"a boot history of too few nonces", kindHello, with(packedHello, list{7}, 6), "hello: nonces: length 1, must be 2 to 2"},
		{"a boot history of too many nonces", kindHello, with(packedHello, 1, 5), "hello: nonces: length 2, must be 1 to 1"},
		{
			name: "a negative nonce of a boot",
			kind: kindHello,
			body: with(packedHello, -1, 6, 1),
			want: "hello: nonce: expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "the receiver's closed timestamp beyond int64",
			kind: kindStatus,
			body: with(packedStatus, beyondInt64, 9),
			want: "status: receiver closed: " + exceedsInt64,
		},
		{"a wall clock beyond int64", kindStatus, with(packedStatus, beyondInt64, 8), "status: wall: " + exceedsInt64},

		{
			name: "a number for a progress report",
			kind: kindStatus,
			body: with(packedStatus, 1, 4),
			want: "status: progress: expected an array, found an unsigned number",
		},
		{"a progress report with a field too few", kindStatus, with(packedStatus, packedReport[:2], 4), "status: progress: lags: missing"},
		{"a closed wall time before 1970", kindStatus, with(packedStatus, 7, 4, 0), "closed: wall time -4 is negative"},
		{
			name: "a closed logical time beyond 32 bits",
			kind: kindStatus,
			body: with(packedStatus, beyond32Bits, 4, 1),
			want: "status: progress: closed: " + exceeds32Bits,
		},
		{"text for lags", kindStatus, with(packedStatus, "x", 4, 2), "status: progress: lags: expected bytes, found a string"},
		{
			name: "a progress report without lags",
			kind: kindStatus,
			body: with(packedStatus, []byte{}, 4, 2),
			want: "status: progress: lags: length 0, must be 1 to 512",
		},
		{"a comparison with a field too few", kindComparison, packedCheck[:10], "comparison: epoch: missing"},
		{"step 0 of a comparison", kindComparison, with(packedCheck, 0, 0), "comparison: step: 0, must be 1 to 3"},
		{"a step of a comparison past the last", kindComparison, with(packedCheck, 4, 0), "comparison: step: 4 exceeds the maximum of 3"},
		{"a check too deep", kindComparison, with(packedCheck, 4, 6), "comparison: depth: 4 exceeds the maximum of 3"},
		{"a check not deep enough", kindComparison, with(packedCheck, 2, 6), "comparison: depth: 2, must be 3 to 3"},
		{"a check beyond the last bucket", kindComparison, with(packedCheck, 0x1000, 5), "comparison: prefix: 0x1000 at depth 3"},
		{"a check without a sum", kindComparison, with(packedCheck, list{}, 7), "comparison: sum: length 0, must be 1 to 1"},
		{"sums too deep", kindComparison, with(packedCheck, int(compare.Sums), 0), "comparison: depth: 3 exceeds the maximum of 2"},
		{
			name: "too few sums",
			kind: kindComparison,
			body: with(with(with(packedCheck, int(compare.Sums), 0), 2, 6), 0, 5),
			want: "sum: length 1, must be 16 to 16",
		},
		{"a stub without an entry", kindLogBatch, with(packedLogBatch, list{2}, 5), "log batch: stub 0: 2 exceeds"},
		{"a snapshot request with a field too few", kindSnapshotRequest, packedSnapshotRequest[:2], "snapshot request: limit: missing"},
		{
			name: "a negative limit",
			kind: kindSnapshotRequest,
			body: with(packedSnapshotRequest, -1, 2),
			want: "snapshot request: limit: expected an unsigned number",
		},
		{
			name: "a snapshot request from a key that is too long",
			kind: kindSnapshotRequest,
			body: with(packedSnapshotRequest, strings.Repeat("k", store.MaxName+2), 1, 1),
			want: "snapshot request: from: name: length 514, must be 0 to 513",
		},
		{"a page with a field too few", kindSnapshotPage, packedSnapshotPage[:7], "snapshot page: total: missing"},
		{
			name: "a page that ends where it begins",
			kind: kindSnapshotPage,
			body: with(with(packedSnapshotPage, list{}, 4), "a", 2, 1),
			want: "snapshot page: next: not after from",
		},
		{"a key before its page", kindSnapshotPage, with(packedSnapshotPage, "p", 1, 1), "entry 0: its key is outside the page"},
		{"a key past its page", kindSnapshotPage, with(packedSnapshotPage, "p", 2, 1), "entry 1: its key is outside the page"},
		{"keys of a page out of order", kindSnapshotPage, with(packedSnapshotPage, "x", 4, 0, 2), "snapshot page: entry 1: out of order"},
		{
			name: "an entry of a page without a version",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, nil, 4, 0, 0),
			want: "snapshot page: entry 0: version: expected an array, found nil",
		},
		{
			name: "an entry of a page without a number",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, 0, 4, 0, 0, 1),
			want: "snapshot page: entry 0: version: seq: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "an entry of a page of an origin past the table",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, 2, 4, 0, 0, 0),
			want: "snapshot page: entry 0: version: origin: index 2 is outside the table of 2 origins",
		},
		{
			name: "dots of a page out of order",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, sameOriginTwice, 5),
			want: "snapshot page: version vector 1: out of order",
		},
		{
			name: "a number for needs snapshot",
			kind: kindSnapshotPage,
			body: with(packedSnapshotPage, 1, 6, 5),
			want: "snapshot page: facts: needs snapshot: expected a bool, found an unsigned number",
		},
		{
			name: "dots of a truncated log out of order",
			kind: kindLogTruncated,
			body: with(packedLogTruncated, sameOriginTwice, 0),
			want: "truncated log: version vector 1: out of order",
		},
		{
			name: "stable votes with a field too few",
			kind: kindStatus,
			body: with(packedStatus, packedStableVotes[:2], 6),
			want: "status: stable votes: have: missing",
		},
		{"text for stable votes", kindStatus, with(packedStatus, "x", 6, 2), "status: stable votes: have: expected bytes, found a string"},
		{
			name: "stable votes of nobody",
			kind: kindStatus,
			body: with(packedStatus, []byte{}, 6, 2),
			want: "status: stable votes: have: length 0, must be 1 to 128",
		},

		{"a membership message with a field too few", kindMembership, packedMembership[:12], "membership message: silence: missing"},
		{"step 0", kindMembership, with(packedMembership, 0, 0), "membership message: step: 0, must be 1 to 15"},
		{
			name: "a step past the last",
			kind: kindMembership,
			body: with(packedMembership, int(membership.Introduction)+1, 0),
			want: "membership message: step: 16 exceeds the maximum of 15",
		},
		{
			name: "an introduction without a cluster",
			kind: kindMembership,
			body: with(packedMembership, int(membership.Introduction), 0),
			want: "cluster: belongs to",
		},
		{
			name: "a range that ends before its start",
			kind: kindMembership,
			body: with(packedMembership, 3, 10, 0, 1),
			want: "membership message: held range 0: through: 3, but the range begins after 3",
		},
		{
			name: "ranges out of order",
			kind: kindMembership,
			body: with(packedMembership, 2, 4, 7, 0, 9, 1, 1),
			want: "membership message: epoch: removed member 0: range 1: out of order",
		},
		{
			name: "a range with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedRange[:2], 10, 0),
			want: "membership message: held range 0: through: missing",
		},
		{
			name: "a range of another node",
			kind: kindMembership,
			body: with(packedMembership, "c", 4, 7, 0, 9, 0, 0, 0),
			want: "membership message: epoch: removed member 0: range 0: of another node",
		},
		{
			name: "a removed member with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedRemoved[:9], 4, 7, 0),
			want: "membership message: epoch: removed member 0: range: missing",
		},
		{
			name: "a step beyond 8 bits",
			kind: kindMembership,
			body: with(packedMembership, 256+int(membership.JoinRequest), 0),
			want: "membership message: step: 257 exceeds the maximum of 15",
		},
		{
			name: "nil for a ballot",
			kind: kindMembership,
			body: with(packedMembership, nil, 3),
			want: "membership message: accepted ballot: expected an array, found nil",
		},
		{
			name: "a ballot with a field too few",
			kind: kindMembership,
			body: with(packedMembership, fields{1}, 2),
			want: "membership message: ballot: node: missing",
		},
		{
			name: "a proposal without an epoch",
			kind: kindMembership,
			body: with(with(packedMembership, nil, 4), int(membership.Accept), 0),
			want: "membership message: epoch: missing in a proposal or decision",
		},
		{
			name: "a decision without an epoch",
			kind: kindMembership,
			body: with(with(packedMembership, nil, 4), int(membership.Decided), 0),
			want: "membership message: epoch: missing in a proposal or decision",
		},
		{
			name: "an epoch with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedEpoch[:7], 4),
			want: "membership message: epoch: removed member: missing",
		},
		{
			name: "epoch 0",
			kind: kindMembership,
			body: with(packedMembership, 0, 4, 0),
			want: "membership message: epoch: number: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "an epoch of no cluster",
			kind: kindMembership,
			body: with(packedMembership, 0, 4, 1),
			want: "membership message: epoch: cluster: 0, must be 1 to 18446744073709551615",
		},
		{
			name: "an epoch without members",
			kind: kindMembership,
			body: with(packedMembership, list{}, 4, 2),
			want: "membership message: epoch: member: length 0, must be 1 to 1024",
		},
		{
			name: "an epoch without a proposer",
			kind: kindMembership,
			body: with(packedMembership, "", 4, 3),
			want: "membership message: epoch: proposer: length 0, must be 1 to 64",
		},
		{
			name: "a minimum timestamp beyond int64",
			kind: kindMembership,
			body: with(packedMembership, beyondInt64, 4, 4),
			want: "membership message: epoch: minimum timestamp: " + exceedsInt64,
		},
		{
			name: "a member with a field too few",
			kind: kindMembership,
			body: with(packedMembership, fields{"a", "r", "one", 1}, 4, 2, 0),
			want: "membership message: epoch: member 0: since: missing",
		},
		{
			name: "a member of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", 4, 2, 0, 0),
			want: "membership message: epoch: member 0: node: length 0, must be 1 to 64",
		},
		{
			name: "members out of order",
			kind: kindMembership,
			body: with(packedMembership, "c", 4, 2, 0, 0),
			want: "membership message: epoch: member 1: out of order",
		},
		{"a member twice", kindMembership, with(packedMembership, "a", 4, 2, 1, 0), "membership message: epoch: member 1: out of order"},
		{
			name: "a negative wall time of a member",
			kind: kindMembership,
			body: with(packedMembership, -1, 4, 2, 0, 3),
			want: "membership message: epoch: member 0: since: expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "a newcomer outside a join request",
			kind: kindMembership,
			body: with(packedMembership, packedJoinRequest[5], 5),
			want: "membership message: newcomer: belongs to a join request, and only there",
		},
		{
			name: "a join request without a newcomer",
			kind: kindMembership,
			body: with(packedJoinRequest, nil, 5),
			want: "membership message: newcomer: belongs to a join request, and only there",
		},
		{"a removal twice", kindMembership, with(packedMembership, "d", 9, 1), "membership message: removal 1: out of order"},
		{
			name: "a removal of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", 9, 0),
			want: "membership message: removal 0: length 0, must be 1 to 64",
		},
		{
			name: "held ranges out of order",
			kind: kindMembership,
			body: with(packedMembership, list{fields{fields{"e", 1, 0, 0}, 0, 3}, packedRange}, 10),
			want: "membership message: held range 1: out of order",
		},
		{
			name: "a removed member of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", 4, 7, 0, 0),
			want: "membership message: epoch: removed member 0: node: length 0, must be 1 to 64",
		},
		{
			name: "a removed member twice",
			kind: kindMembership,
			body: with(packedMembership, "d", 4, 7, 1, 0),
			want: "membership message: epoch: removed member 1: out of order",
		},

		{
			name: "a region with a field too few",
			kind: kindMembership,
			body: with(packedMembership, packedGrantorSet[:3], 4, 6, 0),
			want: "membership message: epoch: region 0: minimum resolved: missing",
		},
		{
			name: "regions out of order",
			kind: kindMembership,
			body: with(packedMembership, "t", 4, 6, 0, 0),
			want: "membership message: epoch: region 1: out of order",
		},
		{
			name: "grantors out of order",
			kind: kindMembership,
			body: with(packedMembership, "b", 4, 6, 0, 1, 0),
			want: "membership message: epoch: region 0: grantor 1: out of order",
		},
		{
			name: "a grantor of an empty node id",
			kind: kindMembership,
			body: with(packedMembership, "", 4, 6, 0, 1, 0),
			want: "membership message: epoch: region 0: grantor 0: length 0, must be 1 to 64",
		},
		{
			name: "a number for grants expired",
			kind: kindMembership,
			body: with(packedMembership, 1, 6),
			want: "membership message: grants expired: expected an array, found an unsigned number",
		},
		{
			name: "a resolved timestamp beyond int64",
			kind: kindMembership,
			body: with(packedMembership, fields{beyondInt64, 0}, 7),
			want: "membership message: resolved: " + exceedsInt64,
		},

		{"a tag with a field too few", kindStatus, with(packedStatus, packedTag[:2], 5), "status: tag: grantor epoch: missing"},
		{"a lease message with a field too few", kindLease, packedLease[:5], "lease message: grantor epoch: missing"},
		{"step 0 of a lease message", kindLease, with(packedLease, 0, 1), "lease message: step and flags: 0, must be 4 to 11"},
		{
			name: "a step of a lease message past the last",
			kind: kindLease,
			body: with(packedLease, 4*int(lease.Reply)+4, 1),
			want: "lease message: step and flags: 12 exceeds the maximum of 11",
		},
		{"holders out of order", kindLease, with(packedLease, "b", 6, 0), "lease message: holder 1: out of order"},
		{"unreachable nodes out of order", kindLease, with(packedLease, "d", 7, 0), "lease message: unreachable node 1: out of order"},
		{
			name: "a negative round",
			kind: kindLease,
			body: with(packedLease, -1, 4),
			want: "lease message: round: expected an unsigned number, found a signed or floating-point number",
		},
		{
			name: "a step of a lease message beyond 8 bits",
			kind: kindLease,
			body: with(packedLease, 1024, 1),
			want: "lease message: step and flags: 1024 exceeds the maximum of 11",
		},

		{"an empty node id in a hello", kindHello, with(packedHello, "", 1), "hello: node: length 0, must be 1 to 64"},

		{"a fetch of nothing", kindFetch, fields{list{}}, "fetch: piece: length 0, must be 1 to 256"},
		{"a probe with data", kindChunk, fields{with(packedPiece, 0, 2), []byte{}}, "chunk: data: the response to a probe has none"},
		{"a piece past the largest value", kindFetch, with(packedFetch, store.MaxValue-49, 0, 1, 1), "piece 1: 50 bytes from"},
		{"a long hash", kindFetch, with(packedFetch, make([]byte, 33), 0, 0, 3), "fetch: piece 0: hash: length 33, must be 32 to 32"},
		{"a short hash", kindChunk, with(packedChunk, make([]byte, 31), 0, 3), "chunk: piece: hash: length 31, must be 32 to 32"},
		{"a chunk of less than its piece", kindChunk, with(packedChunk, make([]byte, 49), 1), "chunk: data: length 49, must be 50 to 50"},
		{"a manifest that lacks a hash", kindOffer, with(packedOffer, make([]byte, 32), 0, 3), "do not add up"},
		{"a manifest with half a hash", kindOffer, with(packedOffer, make([]byte, 80), 0, 3), "not a multiple of 32"},
		{"a manifest of nothing", kindOffer, with(packedOffer, 0, 0, 1), "offer: manifest: size: 0, must be 1 to 26214400"},
		{"a manifest of an entry that lacks a hash", kindLogBatch, with(packedLarge, make([]byte, 32), 3, 0, 3, 3), "do not add up"},

		{"a byte after the body", kindPull, raw(append(withoutChecksum(pack(kindPull, packedPull))[2:], 0)), "1 bytes follow the body"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			m, err := decodeAny(pack(tt.kind, tt.body))
			if !errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Decode = %v, want ErrMalformed with %q", err, tt.want)
			}
			if h, ok := m.(wire.Hello); err != nil && m != nil && (!ok || h != wire.Hello{}) {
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
		frame[0] = 7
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
	deep := raw(append(bytes.Repeat([]byte{0x91}, 1<<20), 0xc0))
	later := []any{
		nil, true, -1, 1.5, "text", []byte("bytes"), list{1, list{2}}, map[string]int{"a": 1},
		raw{0xd4, 1, 2}, raw{0xd8, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, raw{0xc7, 2, 1, 8, 9},
	}
	rumor := slices.Concat(packedLogBatch, fields{true, 7}) // has every optional field
	bodies := map[byte]fields{
		kindHello: packedHello, kindLogBatch: rumor, kindStatus: packedStatus, kindPull: packedPull,
		kindMark: packedMark, kindEcho: packedEcho, kindCancel: packedCancel, kindImporting: packedImporting,
		kindMembership: packedMembership,
	}
	for kind, body := range bodies {
		want, err := decodeAny(pack(kind, body))
		if err != nil {
			t.Fatalf("kind %d: %v", kind, err)
		}
		for name, frame := range map[string][]byte{
			"a field more in each array": pack(kind, extended(body, later...)),
			"a field nested deep":        pack(kind, append(body[:len(body):len(body)], deep)),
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
